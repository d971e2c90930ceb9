//! Reuse of obsolete segments.

use std::path::{Path, PathBuf};

use proofmark_impl::wal::testing::SimulatedDisk;
use proofmark_impl::wal::{Damage, Error, FileSystem, Wal};

use super::damage::{edit, refusal};
use super::{data_files, open, options, segment, write_group};

#[test]
fn a_stale_sector_is_a_torn_write_only_in_the_last_group() {
    let (disk, mut wal, old) = in_reused_segment(LARGE);
    let revert = || edit(&disk, 4, |file| file[512..1024].copy_from_slice(&old[512..1024]));
    assert_eq!(open(&revert()).unwrap().1.frames, [LARGE]);
    write_group(&mut wal, &[b"later"]);
    assert!(matches!(refusal(&revert()), Error::Corrupt { offset: 48, damage: Damage::Gap, .. }));
}

#[test]
fn a_flipped_bit_is_corruption_even_if_the_payload_repeats_the_old_one() {
    let disk = edit(&in_reused_segment(LARGE).0, 4, |file| file[700] ^= 1);
    assert!(matches!(refusal(&disk), Error::Corrupt { offset: 48, damage: Damage::Checksum, .. }));
}

#[test]
fn a_frame_can_end_in_a_stale_sector() {
    let recovered = (0..=255).map(|byte| {
        // The frame has one byte in the lost sector, and one of its values equals the old one.
        let (disk, _, old) = in_reused_segment(&[byte; 2049 - 48 - 24]);
        open(&edit(&disk, 4, |file| file[2048..4096].copy_from_slice(&old[2048..4096]))).unwrap().1
    });
    assert_eq!(recovered.filter(|recovered| recovered.frames.len() == 2).count(), 1);
}

#[test]
fn a_damaged_sector_table_is_corruption() {
    let disk = edit(&in_reused_segment(LARGE).0, 4, |file| file[4100] ^= 1);
    assert!(matches!(refusal(&disk), Error::Corrupt { offset: 4096, damage: Damage::Checksum, .. }));
}

#[test]
fn segments_of_any_size_are_reused_repeatedly() {
    for bytes in [256, 511, 512, 513, 516, 517, 1023, 1025, 5000] {
        let disk = SimulatedDisk::new(bytes);
        let (mut wal, _) = Wal::open(Path::new("log"), options(disk.clone(), bytes)).unwrap();
        let payload = vec![1; bytes as usize / 2];
        for _ in 0..12 {
            wal.begin_snapshot().unwrap().write(b"").unwrap();
            write_group(&mut wal, &[&payload]);
            let (_, recovered) = open(&disk.after_power_loss()).unwrap();
            assert!(recovered.frames == [&payload[..]] && recovered.torn_bytes == 0);
        }
        assert_eq!(disk.read(&segment(12)).unwrap().len() as u64, bytes + 4 * bytes.div_ceil(512));
    }
}

#[test]
fn the_pool_is_bounded_and_recovery_deletes_it() {
    let (disk, _) = with_full_pool();
    assert_eq!(free(&disk).iter().map(|path| disk.read(path).unwrap().len()).collect::<Vec<_>>(), [4096; 12]);
    assert_eq!(data_files(&disk).len(), 12 + 3);
    open(&disk).unwrap();
    assert_eq!(data_files(&disk).len(), 3);
}

#[test]
fn the_pool_gives_its_space_to_snapshots_and_frames() {
    let calls: [fn(&mut Wal) -> _; 3] =
        [|wal| wal.begin_snapshot()?.write(&vec![1; 49_000]), |wal| wal.append(&vec![1; 45_000]), append_many];
    for call in calls {
        let (disk, mut wal) = with_full_pool();
        disk.set_capacity(disk.files().values().map(|file| file.len() as u64).sum());
        call(&mut wal).unwrap();
    }
}

#[test]
fn free_segments_may_be_deleted_or_damaged() {
    let (disk, mut wal) = with_full_pool();
    for pair in free(&disk).chunks(2) {
        disk.remove(&pair[0]).unwrap();
        disk.create(&pair[1]).unwrap();
    }
    append_many(&mut wal).unwrap();
    assert_eq!(open(&disk.after_power_loss()).unwrap().1.frames, [LARGE; 13]);
}

fn append_many(wal: &mut Wal) -> Result<(), Error> {
    (0..13).try_for_each(|_| wal.append(LARGE))?;
    wal.sync()
}

/// Returns a log that ends with `payload` in segment 4, and the contents which that file had as segment 1.
fn in_reused_segment(payload: &[u8]) -> (SimulatedDisk, Wal, Vec<u8>) {
    let disk = SimulatedDisk::new(0);
    let (mut wal, _) = open(&disk).unwrap();
    write_group(&mut wal, &[LARGE, LARGE]);
    let old = disk.read(&segment(1)).unwrap();
    wal.begin_snapshot().unwrap().write(b"").unwrap();
    write_group(&mut wal, &[LARGE, payload]);
    (disk, wal, old)
}

/// Returns a log after the compaction of many segments, one of which was oversized.
fn with_full_pool() -> (SimulatedDisk, Wal) {
    let disk = SimulatedDisk::new(0);
    let (mut wal, _) = open(&disk).unwrap();
    wal.append(&[1; 5000]).unwrap();
    write_group(&mut wal, &[LARGE; 20]);
    wal.begin_snapshot().unwrap().write(b"").unwrap();
    (disk, wal)
}

fn free(disk: &SimulatedDisk) -> Vec<PathBuf> {
    disk.files().into_keys().filter(|path| path.extension().is_some_and(|extension| extension == "free")).collect()
}

/// Payload of which a segment holds only one.
const LARGE: &[u8] = &[3; 2500];

//! Torn tails and corruption.

use proofmark_impl::wal::testing::SimulatedDisk;
use proofmark_impl::wal::{Damage, Error, FileSystem};
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::Index;

use super::{data_files, open, segment, with_cases, write_group};

#[test]
fn a_torn_group_is_erased_and_its_intact_frames_never_return() {
    let disk = edit(&log(&[&[FIRST], &[SECTOR, b"stale"]]), 1, |file| file[512..1024].fill(0));
    let (mut wal, recovered) = open(&disk).unwrap();
    assert_eq!(recovered.frames, [FIRST]);
    assert_eq!(recovered.torn_bytes, 512 + 24 + 5);
    write_group(&mut wal, &[SECTOR]);
    assert_eq!(open(&disk.after_power_loss()).unwrap().1.frames, [FIRST, SECTOR]);
}

#[test]
fn a_lost_sector_before_a_later_group_is_corruption() {
    let disk = edit(&log(&[&[FIRST], &[SECTOR], &[b"later"]]), 1, |file| file[512..1024].fill(0));
    assert_eq!(
        refusal(&disk).to_string(),
        "log/00000000000000000001.wal is corrupt at offset 512: invalid frame before the end of the log; \
         the log cannot be repaired, so replace this node"
    );
}

#[test]
fn a_flipped_bit_in_the_last_frame_is_corruption() {
    let disk = edit(&log(&[&[FIRST], &[SECTOR]]), 1, |file| file[700] ^= 1);
    assert!(matches!(refusal(&disk), Error::Corrupt { offset: 512, damage: Damage::Checksum, .. }));
}

#[test]
fn frames_inside_a_torn_payload_are_not_taken_for_a_later_group() {
    // The copied frames keep their offsets, so only the salt gives them away.
    let other = log_with_seed(2, &[&[FIRST], &[SECTOR], &[b"later"]]).read(&segment(1)).unwrap();
    let disk = edit(&log(&[&[FIRST], &[&other[512 + 24..1100]]]), 1, |file| file[512..1024].fill(0));
    assert_eq!(open(&disk).unwrap().1.frames, [FIRST]);
}

#[test]
fn a_misdirected_sector_is_corruption() {
    let disk = edit(&log(&[&[FIRST, SECTOR]]), 1, |file| file.copy_within(512..1024, 1024));
    assert!(matches!(refusal(&disk), Error::Corrupt { offset: 1024, .. }));
}

#[test]
fn a_lost_seal_is_corruption_with_or_without_a_spare() {
    let disk = edit(&log(&[&[LARGE, LARGE]]), 1, |file| file[48..].fill(0));
    assert!(matches!(refusal(&disk), Error::Corrupt { offset: 48, damage: Damage::Gap, .. }));
    disk.remove(&segment(3)).unwrap();
    assert!(matches!(refusal(&disk), Error::Corrupt { offset: 48, damage: Damage::Gap, .. }));
}

#[test]
fn missing_segments_are_reported_at_the_start_middle_and_end() {
    for missing in [1..=1, 2..=2, 3..=3, 2..=4] {
        let disk = log(&[&[LARGE, LARGE, LARGE]]);
        missing.clone().for_each(|number| disk.remove(&segment(number)).unwrap());
        assert!(matches!(refusal(&disk), Error::Missing { path } if path == segment(*missing.start())));
    }
}

#[test]
fn a_segment_cut_between_frames_is_corruption() {
    let disk = edit(&log(&[&[FIRST], &[SECTOR]]), 1, |file| file.truncate(512));
    assert!(matches!(refusal(&disk), Error::Corrupt { offset: 512, damage: Damage::Length(4096), .. }));
}

#[test]
fn a_segment_of_another_log_is_corruption() {
    let other = log_with_seed(2, &[&[LARGE, LARGE]]).read(&segment(2)).unwrap();
    let disk = edit(&log(&[&[LARGE, LARGE]]), 2, |file| *file = other);
    assert!(matches!(refusal(&disk), Error::Corrupt { damage: Damage::WrongSegment, .. }));
}

#[test]
fn an_unknown_version_differs_from_a_damaged_one() {
    let disk = edit(&log(&[]), 1, |file| file[8] = 2);
    assert!(matches!(refusal(&disk), Error::Corrupt { offset: 0, damage: Damage::Header, .. }));
    let disk = edit(&disk, 1, |file| fix_checksum(file, 0, 44));
    assert!(matches!(refusal(&disk), Error::UnknownVersion { version: 2, .. }));
}

proptest! {
    #![proptest_config(with_cases(2000))]

    #[test]
    fn overwritten_bytes_are_reported_or_harmless(
        edits in vec((any::<Index>(), any::<Index>(), 1..600_usize, 1..=255_u8), 1..4),
    ) {
        let disk = compacted_log();
        let mut files: Vec<_> = data_files(&disk).into_iter().collect();
        for (file, offset, length, byte) in edits {
            let (_, file) = file.get_mut(&mut files);
            let offset = offset.index(file.len());
            file[offset..].iter_mut().take(length).for_each(|old| *old = byte);
        }
        let (_, expected) = open(&disk).unwrap();
        match open(&SimulatedDisk::from_files(0, files.into_iter().collect())) {
            Ok((_, found)) => prop_assert_eq!((found.snapshot, found.frames), (expected.snapshot, expected.frames)),
            Err(error) => prop_assert!(matches!(error, Error::Corrupt { .. }), "{error}"),
        }
    }

    #[test]
    fn wrong_fields_with_valid_checksums_cause_no_panic(
        file: Index,
        field in 0..18_usize,
        value in prop_oneof![0..100_u32, 3980..4100_u32, Just(u32::MAX), any::<u32>()],
    ) {
        let mut files: Vec<_> = data_files(&compacted_log()).into_iter().collect();
        let (_, file) = file.get_mut(&mut files);
        file[4 * field..][..4].copy_from_slice(&value.to_le_bytes());
        if field < 12 { fix_checksum(file, 0, 44) } else { fix_checksum(file, 48, 68) }
        if let Ok((mut wal, _)) = open(&SimulatedDisk::from_files(0, files.into_iter().collect())) {
            write_group(&mut wal, &[LARGE]);
        }
    }
}

fn log(groups: &[&[&[u8]]]) -> SimulatedDisk {
    log_with_seed(1, groups)
}

fn log_with_seed(seed: u64, groups: &[&[&[u8]]]) -> SimulatedDisk {
    let disk = SimulatedDisk::new(seed);
    let (mut wal, _) = open(&disk).unwrap();
    for group in groups {
        write_group(&mut wal, group);
    }
    disk
}

/// Returns a snapshot, a sealed segment, an open one and a spare.
fn compacted_log() -> SimulatedDisk {
    let disk = log(&[&[LARGE, LARGE]]);
    let (mut wal, _) = open(&disk).unwrap();
    wal.begin_snapshot().unwrap().write(SECTOR).unwrap();
    write_group(&mut wal, &[SECTOR, b"", LARGE]);
    write_group(&mut wal, &[b"last"]);
    disk
}

pub(crate) fn edit(disk: &SimulatedDisk, number: u64, change: impl FnOnce(&mut Vec<u8>)) -> SimulatedDisk {
    let mut files = disk.files();
    change(files.get_mut(&segment(number)).unwrap());
    SimulatedDisk::from_files(0, files)
}

/// Recomputes the checksum at `end` of the file or frame header at `start`.
fn fix_checksum(file: &mut [u8], start: usize, end: usize) {
    let checksum = crc32fast::hash(&file[start..end]) ^ start as u32;
    file[end..][..4].copy_from_slice(&checksum.to_le_bytes());
}

/// Returns the error of a recovery, which must not have touched the disk.
pub(crate) fn refusal(disk: &SimulatedDisk) -> Error {
    let before = disk.operations();
    let error = open(disk).unwrap_err();
    assert_eq!(disk.operations(), before);
    error
}

/// Payload of a frame that fills the rest of the first sector.
const FIRST: &[u8] = &[1; 512 - 48 - 24];
/// Payload of a frame of one sector.
const SECTOR: &[u8] = &[2; 512 - 24];
/// Payload of which a segment holds only one.
const LARGE: &[u8] = &[3; 2500];

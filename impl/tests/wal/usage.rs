//! Locking, group commit, full disks and snapshots.

use std::io::ErrorKind;
use std::time::Duration;
use std::{fs, thread};

use proofmark_impl::wal::testing::{Fault, SimulatedDisk};
use proofmark_impl::wal::{Disk, Error, MAX_FRAME_BYTES, Wal};

use super::{data_files, open, options, segment, write_group};

#[test]
fn the_directory_is_locked_until_the_log_and_its_snapshot_writer_are_dropped() {
    let root = tempfile::tempdir().unwrap();
    let open = || Wal::open(&root.path().join("new/log"), options(Disk, 4096));
    let (mut wal, _) = open().unwrap();
    assert!(matches!(open(), Err(Error::Locked { .. })));
    let writer = wal.begin_snapshot().unwrap();
    assert!(matches!(wal.begin_snapshot(), Err(Error::SnapshotInProgress)));
    drop(wal);
    assert!(matches!(open(), Err(Error::Locked { .. })));
    drop(writer);
    open().unwrap();
}

#[test]
fn compaction_runs_beside_appends_and_deletes_only_its_own_files() {
    let root = tempfile::tempdir().unwrap();
    let foreign = ["1.wal", "+0000000000000000001.wal", "notes.tmp", "snapshot"].map(|name| root.path().join(name));
    for path in &foreign {
        fs::write(path, "keep").unwrap();
    }
    let frames: [&[u8]; 9] = [&[7; 1000]; 9];
    let snapshot = vec![8; 3 << 20];
    let (mut wal, _) = Wal::open(root.path(), options(Disk, 4096)).unwrap();
    write_group(&mut wal, &frames);
    let writer = wal.begin_snapshot().unwrap();
    thread::scope(|scope| {
        scope.spawn(|| writer.write(&snapshot).unwrap());
        scope.spawn(move || write_group(&mut wal, &frames));
    });
    assert!(!root.path().join("00000000000000000002.wal").exists());

    let leftover = root.path().join("snapshot.wal.tmp");
    fs::write(&leftover, "incomplete").unwrap();
    let (_, recovered) = Wal::open(root.path(), options(Disk, 4096)).unwrap();
    assert!(recovered.snapshot == Some(snapshot) && recovered.frames == frames);
    assert!(!leftover.exists() && foreign.iter().all(|path| path.exists()));
}

#[test]
fn a_replaced_snapshot_is_freed_in_steps_unless_it_has_another_name() {
    let root = tempfile::tempdir().unwrap();
    let (path, backup) = (root.path().join("snapshot.wal"), root.path().join("backup"));
    let (mut wal, _) = Wal::open(root.path(), options(Disk, 4096)).unwrap();
    let mut replace = |bytes| wal.begin_snapshot().unwrap().write(&vec![8; bytes]).unwrap();
    replace(9 << 20);
    fs::hard_link(&path, &backup).unwrap();
    let linked = fs::read(&backup).unwrap();
    replace(17 << 20);
    assert!(fs::read(&backup).unwrap() == linked);

    let reader = fs::File::open(&path).unwrap();
    replace(1);
    assert_eq!(reader.metadata().unwrap().len(), 8 << 20);
}

#[test]
fn a_segment_that_an_append_waits_for_is_synced_only_once() {
    let disk = SimulatedDisk::new(0);
    let (mut wal, _) = open(&disk).unwrap();
    let mut operations = |bytes| {
        let before = disk.operations();
        write_group(&mut wal, &[&vec![1; bytes]]);
        disk.operations() - before
    };
    // Each frame needs a larger segment, whose zeros are written in pieces of 64 KiB.
    let small = operations(64 << 10);
    assert_eq!(operations(17 * (64 << 10)), small + 16);
}

#[test]
fn a_group_costs_one_write_and_one_sync_even_at_a_segment_change() {
    let disk = SimulatedDisk::new(0);
    let (mut wal, _) = open(&disk).unwrap();
    let before = disk.operations();
    for _ in 0..100 {
        write_group(&mut wal, &[&[1; 100], &[2; 100]]);
        wal.sync().unwrap();
    }
    let segments = data_files(&disk).len() as u64;
    assert!(segments > 5);
    // The background job renames the mark, and then creates, writes twice, syncs, renames and syncs the directory.
    let preallocation = 7;
    assert_eq!(disk.operations() - before, 2 * 100 + (segments - 2) * preallocation);
}

#[test]
fn payloads_around_the_size_of_a_segment_are_recovered() {
    for length in 3980..4100 {
        let disk = SimulatedDisk::new(0);
        let frames: [&[u8]; 3] = [&vec![1; length], b"", &vec![2; length]];
        write_group(&mut open(&disk).unwrap().0, &frames);
        assert_eq!(open(&disk.after_power_loss()).unwrap().1.frames, frames);
    }
}

#[test]
fn an_oversized_payload_is_refused_without_harm() {
    let (mut wal, _) = open(&SimulatedDisk::new(0)).unwrap();
    assert!(matches!(wal.append(&vec![0; MAX_FRAME_BYTES + 1]), Err(Error::TooLarge { .. })));
    write_group(&mut wal, &[b"small"]);
}

#[test]
fn the_reserve_is_lost_a_segment_early_and_returns_after_compaction() {
    let disk = SimulatedDisk::new(0);
    disk.set_capacity(3 * 4096 + 500);
    let (mut wal, _) = open(&disk).unwrap();
    assert!(wal.append(&[0; 5000]).unwrap_err().is_full());
    assert!(wal.has_reserve());
    while wal.has_reserve() {
        write_group(&mut wal, &[&[1; 76]]);
    }
    for _ in 0..40 {
        write_group(&mut wal, &[&[2; 76]]);
    }
    assert!(wal.append(&[3; 76]).unwrap_err().is_full());
    assert!(!open(&disk.after_power_loss()).unwrap().0.has_reserve());

    assert!(wal.begin_snapshot().unwrap().write(&[4; 1000]).unwrap_err().is_full());
    assert!(data_files(&disk).into_keys().eq((1..=3).map(segment)));
    wal.begin_snapshot().unwrap().write(b"small").unwrap();
    let returns = (0..6000).any(|_| {
        thread::sleep(Duration::from_millis(20));
        wal.has_reserve()
    });
    assert!(returns);
    write_group(&mut wal, &[&[3; 76]]);
    assert_eq!(open(&disk.after_power_loss()).unwrap().1.frames, [[3; 76]]);
}

#[test]
fn a_failed_sync_poisons_the_log_even_if_the_cause_is_lack_of_space() {
    let disk = SimulatedDisk::new(0);
    let (mut wal, _) = open(&disk).unwrap();
    let writer = wal.begin_snapshot().unwrap();
    wal.append(b"lost").unwrap();
    let sync = disk.operations() + 1;
    disk.inject(sync, Fault::Error(ErrorKind::StorageFull));
    for result in [wal.sync(), wal.sync(), wal.append(b""), writer.write(b""), wal.begin_snapshot().map(drop)] {
        let error = result.unwrap_err();
        assert!(!error.is_full());
        assert_eq!(error.to_string(), "cannot sync log/00000000000000000001.wal at offset 48: injected error");
    }
    assert!(!wal.has_reserve());
    drop(wal);
    assert_eq!(disk.operations(), sync + 1);
}

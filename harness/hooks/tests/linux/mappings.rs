//! Mapped files under faults, which the real kernel cannot show.

use crate::support::{Mapping, run};
use proofmark_sim::{FaultKind, Verdict};
use std::fs::{self, File};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use std::{mem, ptr, thread};

/// Creates a durable file of two pages, and maps it.
fn map(directory: &Path, flags: i32) -> (File, Mapping) {
    let file = File::create_new(directory.join("file")).unwrap();
    file.set_len(2 * PAGE as u64).unwrap();
    file.sync_all().unwrap();
    File::open(directory).unwrap().sync_all().unwrap();
    let mapping = Mapping::new(&file, 2 * PAGE, libc::PROT_READ | libc::PROT_WRITE, flags).unwrap();
    (file, mapping)
}

/// Stores 1 in both pages, calls a function, and checks their first bytes after a fault.
#[track_caller]
fn check(fault: FaultKind, flags: i32, then: fn(&File, &mut Mapping), expected: [u8; 2]) {
    let report = run(60, Some(fault), move |directory| {
        if let Ok(bytes) = fs::read(directory.join("file")) {
            return assert_eq!([bytes[0], bytes[PAGE]], expected);
        }
        assert!(proofmark_sim::now() < Duration::from_millis(30), "the file is lost");
        let (file, mut mapping) = map(directory, flags);
        mapping.store(0, 1).unwrap();
        mapping.store(PAGE, 1).unwrap();
        then(&file, &mut mapping);
        mem::forget(mapping);
    });
    assert_eq!(report.verdict(), Verdict::Ok, "{report}");
}

#[test]
fn stores_survive_a_kill_and_need_a_sync_to_survive_a_crash() {
    check(FaultKind::Kill, libc::MAP_SHARED, |_, _| {}, [1, 1]);
    check(FaultKind::Crash, libc::MAP_SHARED, |_, _| {}, [0, 0]);
    check(FaultKind::Crash, libc::MAP_SHARED, |file, _| file.sync_data().unwrap(), [1, 1]);
    check(FaultKind::Crash, libc::MAP_SHARED, |_, mapping| mapping.sync(PAGE).unwrap(), [0, 1]);
    check(FaultKind::Kill, libc::MAP_PRIVATE, |_, mapping| mapping.sync(PAGE).unwrap(), [0, 0]);
}

#[test]
fn a_mapping_can_lose_its_start_and_then_grow() {
    let change = |_: &File, mapping: &mut Mapping| {
        // SAFETY: The first page is not used again.
        assert_eq!(unsafe { libc::munmap(mapping.start, PAGE) }, 0);
        // SAFETY: The second page is used only at its new address.
        mapping.start =
            unsafe { libc::mremap(mapping.start.wrapping_byte_add(PAGE), PAGE, 2 * PAGE, libc::MREMAP_MAYMOVE) };
        mapping.sync(0).unwrap();
    };
    check(FaultKind::Crash, libc::MAP_SHARED, change, [0, 1]);
}

#[test]
fn a_thread_waits_for_a_mutex_in_a_mapped_file() {
    let report = run(40, None, |directory| {
        let (_, mapping) = map(directory, libc::MAP_SHARED);
        let address = mapping.start.expose_provenance();
        let hold = || {
            let mutex = ptr::with_exposed_provenance_mut(address);
            // SAFETY: The page is mapped, and zeros are a free mutex in glibc.
            assert_eq!(unsafe { libc::pthread_mutex_lock(mutex) }, 0);
            thread::sleep(Duration::from_millis(5));
            // SAFETY: This thread holds the mutex.
            unsafe { libc::pthread_mutex_unlock(mutex) };
        };
        let start = proofmark_sim::now();
        thread::scope(|scope| _ = [scope.spawn(hold), scope.spawn(hold)]);
        assert!(proofmark_sim::now() >= start + Duration::from_millis(10));
    });
    assert_eq!(report.verdict(), Verdict::Ok, "{report}");
}

#[test]
fn parallel_runs_do_not_meet_in_a_static_table_of_mapped_files() {
    static IS_OPEN: AtomicBool = AtomicBool::new(false);
    let open = |directory: &Path| {
        let _mapped = map(directory, libc::MAP_SHARED);
        assert!(!IS_OPEN.swap(true, Ordering::Relaxed));
        thread::sleep(Duration::from_millis(50));
        IS_OPEN.store(false, Ordering::Relaxed);
    };
    thread::scope(|scope| {
        for _ in 0..4 {
            scope.spawn(|| assert_eq!(run(70, None, open).verdict(), Verdict::Ok));
        }
    });
}

/// A multiple of every size of a page.
const PAGE: usize = 1 << 16;

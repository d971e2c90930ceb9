//! The fence in a file.

use proofmark_impl::locks::fence::{Fence, FenceError, Stale};
use proofmark_impl::locks::service::Issuer;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

/// The formats of versions 1 and 2. Never change them to make a test pass.
const FROZEN: &str = include_str!("../../../tests/data/store/fence/report.fence");
const FROZEN_2: &str = include_str!("../../../tests/data/store/fence/8e08cf60.fence");
const FROZEN_OWNER: &str = include_str!("../../../tests/data/store/fence/report.fence.owner");
const FROZEN_OWNER_WITH_LINEAGE: &str = include_str!("../../../tests/data/store/fence/lineage.fence.owner");

#[test]
fn the_greatest_sequencer_is_stored_and_admitted_again() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("fence");
    for sequencer in [0, 3, 7, 7] {
        drop(Fence::new(&path).enter_or_create(sequencer).unwrap());
    }
    assert!(matches!(Fence::new(&path).enter(6), Err(FenceError::Stale(Stale { sequencer: 6, greatest: 7 }))));
    assert_eq!(fs::read_to_string(&path).unwrap(), FROZEN);
    drop(Fence::new(&path).enter(u64::MAX).unwrap());
    assert!(Fence::new(&path).enter(u64::MAX - 1).is_err());
}

#[test]
fn a_damaged_file_admits_nobody_and_stays_as_it_is() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("fence");
    for text in [FROZEN, FROZEN_2] {
        let sound = text.as_bytes();
        let flipped = (0..sound.len() * 8).map(|bit| {
            let mut bytes = sound.to_vec();
            bytes[bit / 8] ^= 1 << (bit % 8);
            bytes
        });
        let shortened = (1..sound.len()).map(|length| sound[..length].to_vec());
        let others = [sound.repeat(2), text.replace('\n', "\r\n").into(), vec![0; 48], [sound, &[0; 512]].concat()];
        for damaged in flipped.chain(shortened).chain(others) {
            fs::write(&path, &damaged).unwrap();
            let result = Fence::new(&path).enter_or_create(8);
            assert!(matches!(result, Err(FenceError::Format(_))), "{}", damaged.escape_ascii());
            assert_eq!(fs::read(&path).unwrap(), damaged);
        }
    }
}

fn issuer(cluster: u32, lineage: Option<u64>) -> Issuer {
    Issuer { cluster, lineage }
}

/// Enters a fence as a holder in the cluster of the samples.
fn enter_as(lock: &str, path: &Path, sequencer: u64) -> Result<(), FenceError> {
    Fence::new(path).for_lock(lock, issuer(0xab, Some(0xcd))).enter(sequencer).map(drop)
}

fn is_other<T>(result: &Result<T, FenceError>) -> bool {
    matches!(result, Err(FenceError::OtherLock { .. }))
}

/// Returns the files of a directory with their contents.
fn contents(directory: &Path) -> Vec<(PathBuf, Vec<u8>)> {
    let paths = fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path());
    let mut files: Vec<_> = paths.map(|path| (path.clone(), fs::read(path).unwrap())).collect();
    files.sort();
    files
}

#[test]
fn a_lost_or_emptied_file_admits_nobody_until_a_holder_creates_it() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("fence");
    let fence = Fence::new(&path).for_lock("report", issuer(1, None));
    for is_empty in [false, true] {
        drop(fence.enter_or_create(8).unwrap());
        if is_empty { fs::write(&path, "") } else { fs::remove_file(&path) }.unwrap();
        let before = contents(directory.path());
        assert!(matches!(fence.enter(7), Err(FenceError::Missing(_))));
        assert_eq!(contents(directory.path()), before);

        drop(fence.enter_or_create(8).unwrap());
        assert!(matches!(fence.enter_or_create(7), Err(FenceError::Stale(_))));
    }
}

#[cfg(target_os = "linux")]
#[test]
fn a_caller_that_has_waited_for_a_deleted_file_meets_its_replacement() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().canonicalize().unwrap().join("fence");
    let fence = Fence::new(&path);
    let inside = fence.enter_or_create(7).unwrap();
    let is_fence = |descriptor: &fs::DirEntry| fs::read_link(descriptor.path()).is_ok_and(|target| target == path);
    std::thread::scope(|scope| {
        let waiter = scope.spawn(|| fence.enter(7));
        while fs::read_dir("/proc/self/fd").unwrap().flatten().filter(is_fence).count() < 2 {
            std::thread::yield_now();
        }
        fs::remove_file(&path).unwrap();
        drop(fence.enter_or_create(8).unwrap());
        drop(inside);
        assert!(matches!(waiter.join().unwrap(), Err(FenceError::Stale(_))));
    });
}

#[test]
fn without_a_lineage_a_fence_belongs_to_the_first_lock_and_cluster_and_to_later_restores() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("fence");
    let enter =
        |lock, cluster, sequencer| Fence::new(&path).for_lock(lock, issuer(cluster, None)).enter(sequencer).map(drop);
    fs::write(&path, FROZEN).unwrap();
    assert!(matches!(enter("other", 2, 6), Err(FenceError::Stale(_))));
    enter("a report", 0xab, 7).unwrap();
    let before = contents(directory.path());

    let restored = 1_800_000_000_000_000;
    for (lock, cluster, sequencer) in [("b", 0xab, 8), ("a report", 2, 7), ("a report", 2, 8), ("b", 2, restored)] {
        assert!(is_other(&enter(lock, cluster, sequencer)), "{lock} {cluster} {sequencer}");
    }
    drop(Fence::new(&path).enter(7).unwrap());
    assert_eq!(contents(directory.path()), before);

    enter("a report", 2, restored).unwrap();
    assert!(is_other(&enter("a report", 0xab, 8)) && is_other(&enter("a report", 3, restored)));

    // A new fence in the same place has no owner.
    fs::remove_file(&path).unwrap();
    drop(Fence::new(&path).enter_or_create(1).unwrap());
    enter("b", 4, 1).unwrap();
}

#[test]
fn with_a_lineage_a_fence_admits_exactly_the_restores_of_its_cluster() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("fence");
    let enter = |cluster, lineage, sequencer| {
        Fence::new(&path).for_lock("a report", issuer(cluster, lineage)).enter_or_create(sequencer).map(drop)
    };
    enter(0xab, Some(0xcd), 7).unwrap();
    let before = contents(directory.path());
    assert_eq!(before, [(path.clone(), FROZEN_2.into())]);

    // The first cluster was founded again with the same addresses, and the second is a restore of an unrelated one.
    let restored = 1_800_000_000_000_000;
    for (cluster, sequencer) in [(0xab, 8), (2, restored)] {
        assert!(matches!(enter(cluster, Some(1), sequencer), Err(FenceError::OtherLock { .. })));
    }
    assert_eq!(contents(directory.path()), before);

    drop(Fence::new(&path).enter(restored).unwrap());
    enter(2, Some(0xcd), restored).unwrap();
    assert!(matches!(enter(0xab, Some(0xcd), 8), Err(FenceError::Stale(_))));

    // A node that does not know the lineage leaves it recorded.
    enter(2, None, restored).unwrap();
    assert!(matches!(enter(2, Some(1), restored), Err(FenceError::OtherLock { .. })));
}

#[test]
fn a_renamed_or_copied_fence_keeps_its_owner() {
    let directory = tempfile::tempdir().unwrap();
    let [first, renamed, copied] = ["first", "renamed", "copied"].map(|name| directory.path().join(name));
    fs::write(&first, FROZEN).unwrap();
    enter_as("a report", &first, 7).unwrap();
    fs::copy(&first, &copied).unwrap();
    fs::rename(&first, &renamed).unwrap();

    for path in [renamed, copied] {
        let fence = || Fence::new(&path);
        assert!(is_other(&enter_as("other", &path, 8)) && is_other(&fence().for_lock_name("other").enter(8)));
        assert!(is_other(&fence().for_lock("a report", issuer(0xab, Some(1))).enter(8)));
        assert_eq!(fs::read_to_string(&path).unwrap(), FROZEN_2);

        enter_as("a report", &path, 8).unwrap();
        // Callers that know less about their lock leave the owner in the file.
        drop(fence().for_lock_name("a report").enter(9).unwrap());
        drop(fence().enter(10).unwrap());
        assert!(is_other(&enter_as("other", &path, 11)));
    }
}

#[test]
fn an_owner_in_a_second_file_moves_into_the_fence() {
    for owner in [FROZEN_OWNER, FROZEN_OWNER_WITH_LINEAGE] {
        let directory = tempfile::tempdir().unwrap();
        let [path, beside] = ["fence", "fence.owner"].map(|name| directory.path().join(name));
        fs::write(&path, FROZEN).unwrap();
        fs::write(&beside, &owner[1..]).unwrap();
        assert!(matches!(enter_as("a report", &path, 7), Err(FenceError::OwnerFormat(_))));
        fs::write(&beside, owner).unwrap();
        assert!(is_other(&enter_as("other", &path, 8)));
        assert!(is_other(&Fence::new(&path).for_lock("a report", issuer(2, None)).enter(8)));
        assert!(matches!(enter_as("a report", &path, 6), Err(FenceError::Stale(_))));
        assert_eq!(fs::read_to_string(&path).unwrap(), FROZEN);

        enter_as("a report", &path, 7).unwrap();
        assert_eq!(fs::read_to_string(&path).unwrap(), FROZEN_2);

        // A new fence in the same place does not inherit that owner.
        fs::remove_file(&path).unwrap();
        drop(Fence::new(&path).enter_or_create(1).unwrap());
        enter_as("other", &path, 1).unwrap();
    }
}

/// A file is extended with zeros before it gets a longer record.
#[test]
fn a_crash_while_the_file_grows_keeps_the_previous_record() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("fence");
    for (text, length) in [(FROZEN, 60), (FROZEN, 300), (FROZEN_2, 80)] {
        fs::write(&path, format!("{text:\0<length$}")).unwrap();
        assert!(matches!(enter_as("a report", &path, 6), Err(FenceError::Stale(Stale { greatest: 7, .. }))));
        enter_as("a report", &path, 7).unwrap();
        assert_eq!(fs::read_to_string(&path).unwrap().trim_end_matches('\0'), FROZEN_2);
        assert!(is_other(&enter_as("other", &path, 8)));
    }
}

#[test]
fn an_owner_can_have_any_name_of_a_lock() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("fence");
    let fence = |name: &str| Fence::new(&path).for_lock(name, issuer(u32::MAX, Some(u64::MAX)));
    for name in ["", " a\n b \0", &"é".repeat(128)] {
        fs::write(&path, FROZEN).unwrap();
        assert!(matches!(fence(&"n".repeat(500)).enter(7), Err(FenceError::Io(..))));
        assert_eq!(fs::read_to_string(&path).unwrap(), FROZEN);

        drop(fence(name).enter(7).unwrap());
        drop(fence(name).enter(u64::MAX).unwrap());
        assert!(matches!(fence("other").enter(u64::MAX), Err(FenceError::OtherLock { lock, .. }) if lock == name));
    }
}

#[test]
fn exactly_one_of_several_locks_becomes_the_owner() {
    let directory = tempfile::tempdir().unwrap();
    let path = &directory.path().join("fence");
    fs::write(path, FROZEN).unwrap();
    let results = std::thread::scope(|scope| {
        let holders = ["a", "bb", "ccc", "dddd"].map(|lock| scope.spawn(move || enter_as(lock, path, 8)));
        holders.map(|holder| holder.join().unwrap())
    });
    assert_eq!(results.iter().filter(|result| is_other(result)).count(), 3, "{results:?}");
    assert!(results.iter().any(Result::is_ok), "{results:?}");
}

#[test]
fn concurrent_holders_are_inside_one_at_a_time_and_in_order() {
    let directory = tempfile::tempdir().unwrap();
    let (fence, admitted) = (Fence::new(directory.path().join("fence")), Mutex::new(Vec::new()));
    let write = |sequencer| {
        let Ok(_inside) = fence.enter_or_create(sequencer) else { return };
        let mut admitted = admitted.try_lock().expect("nobody else is inside");
        std::thread::yield_now();
        admitted.push(sequencer);
    };
    std::thread::scope(|scope| {
        for thread in 0..4 {
            scope.spawn(move || (0..50).for_each(|round| write(4 * round + thread)));
        }
    });
    let admitted = admitted.into_inner().unwrap();
    assert!(admitted.is_sorted() && admitted.last() == Some(&199), "{admitted:?}");
}

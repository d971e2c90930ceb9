//! The fence in a file.

use proofmark_impl::locks::fence::{Fence, FenceError, Stale};
use std::fs;
use std::sync::Mutex;

/// The format of version 1. Never change it to make a test pass.
const FROZEN: &str = "proofmark-fence-1 00000000000000000007 6fe7d670\n";

#[test]
fn the_greatest_sequencer_is_stored_and_admitted_again() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("fence");
    for sequencer in [0, 3, 7, 7] {
        drop(Fence::new(&path).enter(sequencer).unwrap());
    }
    assert!(matches!(Fence::new(&path).enter(6), Err(FenceError::Stale(Stale { sequencer: 6, greatest: 7 }))));
    assert_eq!(fs::read_to_string(&path).unwrap(), FROZEN);
    drop(Fence::new(&path).enter(u64::MAX).unwrap());
    assert!(Fence::new(&path).enter(u64::MAX - 1).is_err());
}

#[test]
fn a_damaged_file_admits_nobody_and_stays_as_it_is() {
    let directory = tempfile::tempdir().unwrap();
    let (path, sound) = (directory.path().join("fence"), FROZEN.as_bytes());
    let flipped = (0..sound.len() * 8).map(|bit| {
        let mut bytes = sound.to_vec();
        bytes[bit / 8] ^= 1 << (bit % 8);
        bytes
    });
    let shortened = (1..sound.len()).map(|length| sound[..length].to_vec());
    for damaged in flipped.chain(shortened).chain([sound.repeat(2), FROZEN.replace('\n', "\r\n").into()]) {
        fs::write(&path, &damaged).unwrap();
        assert!(matches!(Fence::new(&path).enter(8), Err(FenceError::Format(_))), "{}", damaged.escape_ascii());
        assert_eq!(fs::read(&path).unwrap(), damaged);
    }
}

#[test]
fn concurrent_holders_are_inside_one_at_a_time_and_in_order() {
    let directory = tempfile::tempdir().unwrap();
    let (fence, admitted) = (Fence::new(directory.path().join("fence")), Mutex::new(Vec::new()));
    let write = |sequencer| {
        let Ok(_inside) = fence.enter(sequencer) else { return };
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

//! A store with bugs that only less obvious faults show. Its tests do not choose any fault.

use crate::report::fails;
use crate::stores::{Byte, Store, byte, sync, test_of};
use proofmark_testing::crash_points::CrashTest;
use std::fs;
use std::io::{ErrorKind, Result};
use std::path::Path;
use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::Duration;

#[derive(Clone, Copy, PartialEq)]
enum Bug {
    ParentNotSynced,
    RepeatsFailedSync,
    ErrorMeansMissing,
    CompactsInPlace,
}

#[test]
fn broken_timer_compacts_in_place() {
    fails(
        test(Some(Bug::CompactsInPlace), true),
        &["after a pause of the caller and a crash", "The power fails before `write 0..1 of /data/setting`"],
    );
}

/// Linux has dropped the data by the time of the second sync. PostgreSQL had this bug until 2018.
#[test]
fn broken_failed_sync_is_repeated() {
    fails(test(Some(Bug::RepeatsFailedSync), false), &["diverges", "/data/new: fails with EIO, and discards the data"]);
}

#[test]
fn broken_parent_directory_is_not_synced() {
    fails(test(Some(Bug::ParentNotSynced), false), &["diverges: after a crash", "the creation of /data"]);
}

#[test]
fn broken_error_is_taken_for_a_missing_file() {
    fails(test(Some(Bug::ErrorMeansMissing), false), &["diverges", "stat /data/setting: fails with EIO"]);
}

#[test]
fn correct_store() {
    assert!(test(None, false).assert_ok().failed_calls > 0);
}

#[test]
fn correct_store_with_timer() {
    assert!(test(None, true).assert_ok().pauses > 0);
}

#[test]
fn all_faults_finds_each_bug_and_raises_no_false_alarm() {
    for bug in [Bug::CompactsInPlace, Bug::RepeatsFailedSync, Bug::ParentNotSynced, Bug::ErrorMeansMissing] {
        fails(test(Some(bug), bug == Bug::CompactsInPlace).all_faults(), &["diverges"]);
    }
    for has_timer in [false, true] {
        assert!(test(None, has_timer).all_faults().assert_ok().failed_calls > 0);
    }
}

/// Returns the test of a store that replaces its file atomically at each change.
fn test(bug: Option<Bug>, has_timer: bool) -> CrashTest<Byte, Store> {
    test_of(byte(1), move || {
        fs::create_dir_all("/data")?;
        if bug != Some(Bug::ParentNotSynced) {
            sync("/")?;
        }
        sync("/data")?;

        let value = load(bug)?;
        let lock = Arc::new(Mutex::new(()));
        let timer = has_timer.then(|| start_timer(Arc::clone(&lock), bug));
        Ok(Store::new(value, move |value| {
            let _guards = (&timer, lock.lock().unwrap());
            replace(value, bug)
        }))
    })
}

/// Starts a thread that rewrites the file every minute, until the result is dropped.
fn start_timer(lock: Arc<Mutex<()>>, bug: Option<Bug>) -> Sender<()> {
    let (owner, dropped) = mpsc::channel();
    thread::spawn(move || {
        while dropped.recv_timeout(Duration::from_mins(1)) == Err(RecvTimeoutError::Timeout) {
            let _guard = lock.lock().unwrap();
            _ = compact(bug);
        }
    });
    owner
}

fn compact(bug: Option<Bug>) -> Result<()> {
    let value = load(bug)?;
    if bug != Some(Bug::CompactsInPlace) {
        return replace(value, bug);
    }
    fs::write(FILE, [value])?;
    sync(FILE)
}

fn load(bug: Option<Bug>) -> Result<u8> {
    let exists = if bug == Some(Bug::ErrorMeansMissing) { Path::new(FILE).exists() } else { fs::exists(FILE)? };
    if exists { fs::read(FILE)?.first().copied().ok_or(ErrorKind::InvalidData.into()) } else { Ok(0) }
}

fn replace(value: u8, bug: Option<Bug>) -> Result<()> {
    fs::write("/data/new", [value])?;
    match sync("/data/new") {
        Err(_) if bug == Some(Bug::RepeatsFailedSync) => sync("/data/new")?,
        result => result?,
    }
    fs::rename("/data/new", FILE)?;
    sync("/data")
}

const FILE: &str = "/data/setting";

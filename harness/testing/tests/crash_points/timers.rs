//! Stores that rewrite their file every five seconds.

use crate::report::fails;
use crate::stores::{Byte, Set, Store, byte, load, replace, sync, test_of};
use proofmark_test_support::reports::line_of;
use proofmark_testing::crash_points::{CrashTest, Reopen};
use proofmark_testing::drive;
use proofmark_testing::sim::FaultKind;
use std::io::Result;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use std::{fs, thread};

type Rewrite = fn() -> Result<()>;

fn in_place() -> Result<()> {
    fs::write("/value", [load("/value")?])?;
    sync("/value")
}

fn atomically() -> Result<()> {
    replace("/value", load("/value")?)
}

fn with_thread(rewrite: Rewrite) -> CrashTest<Byte, Store> {
    let open = move || {
        let lock = Arc::new(Mutex::new(()));
        let its_lock = Arc::clone(&lock);
        let (owner, dropped) = mpsc::channel::<()>();
        thread::spawn(move || {
            while dropped.recv_timeout(PERIOD) == Err(RecvTimeoutError::Timeout) {
                let _guard = its_lock.lock().unwrap();
                rewrite().unwrap();
            }
        });
        Ok(Store::new(load("/value")?, move |value| {
            let _guards = (&owner, lock.lock().unwrap());
            replace("/value", value)
        }))
    };
    test_of(byte(1), open).without(OTHER_FAULTS)
}

fn with_task(rewrite: Rewrite) -> CrashTest<Byte, ()> {
    let open = move || {
        tokio::spawn(async move {
            loop {
                tokio::time::sleep(PERIOD).await;
                // The pause must not make this timeout expire.
                let work = async {
                    tokio::task::spawn_blocking(|| sync("/")).await.unwrap()?;
                    tokio::task::spawn_blocking(|| sync("/")).await.unwrap()
                };
                tokio::time::timeout(Duration::from_millis(100), work).await.unwrap().unwrap();
                rewrite().unwrap();
            }
        });
        Ok(())
    };
    drive!(byte(1))
        .runtime(|run| tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap().block_on(run))
        .create(move |_| open())
        .perform(|(), &Set(value), _| Ok(replace("/value", value)?))
        .agree(|(), model| model.equals("value", load("/value")?, |value| *value))
        .walk_steps(0)
        .reopen(open)
        .without(OTHER_FAULTS)
}

#[test]
fn the_timer_of_a_thread_fires_in_a_pause() {
    let report = fails(with_thread(in_place), &REPORT);
    let pin = line_of(&report, "saved as: ");
    assert!(fs::read_to_string(pin).unwrap().contains("It needs the fault `PauseClient`."));

    assert_eq!(with_thread(in_place).without([FaultKind::PauseClient]).assert_ok().pauses, 0);
    assert!(with_thread(atomically).assert_ok().pauses > 0);
}

#[test]
fn the_timer_of_a_task_fires_too() {
    fails(with_task(in_place), &REPORT);
    assert!(with_task(atomically).assert_ok().pauses > 0);
}

const PERIOD: Duration = Duration::from_secs(5);
const REPORT: [&str; 4] = ["after a pause of the caller and a crash", "Set(1)", "the pause", "FaultKind::PauseClient"];
const OTHER_FAULTS: [FaultKind; 5] = [
    FaultKind::TornWrite,
    FaultKind::FailingDisk,
    FaultKind::FullDisk,
    FaultKind::DiscardingSync,
    FaultKind::WallClockJump,
];

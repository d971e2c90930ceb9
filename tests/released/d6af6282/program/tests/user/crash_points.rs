//! Tests a queue that replaces its file at each flush, with a crash at every point.

#![cfg(all(target_os = "linux", target_env = "gnu"))]

use crate::assert_fails;
use crate::queue::{Action, PATIENCE, Queue};
use proofmark_sim::crash_points::{Coverage, CrashTest, Reopen};
use proofmark_sim::{Durability, FaultKind};
use proofmark_testing::driver::Result;
use std::fs::{self, File};
use std::io::{ErrorKind, Write};

const PIN: &str = "pins/unsynced-rename.json";

#[derive(Default)]
struct Store {
    items: Vec<u8>,
    flushes: usize,
}

fn open() -> Result<Store> {
    match fs::read("/queue") {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Store::default()),
        items => Ok(Store { items: items?, flushes: 0 }),
    }
}

fn flush(items: &[u8], syncs_directory: bool) -> Result {
    let mut file = File::create("/queue.new")?;
    file.write_all(items)?;
    file.sync_all()?;
    fs::rename("/queue.new", "/queue")?;
    if syncs_directory {
        File::open("/")?.sync_all()?;
    }
    Ok(())
}

/// Returns the test of a queue that syncs its directory only in this many flushes after it was opened.
fn test(synced_flushes: usize) -> CrashTest<Queue, Store> {
    proofmark_testing::drive!(Queue { limit: 1 })
        .create(|_| open())
        .perform(move |Store { items, flushes }, action, step| match *action {
            Action::Push(item) => {
                items.push(item);
                Ok(())
            }
            Action::Pop => step.returns(items.remove(0), |model| model.before[0]),
            Action::Flush => {
                *flushes += 1;
                flush(items, *flushes <= synced_flushes)
            }
            Action::Restart => unreachable!(),
        })
        .agree(|store, model| model.equals("items", store.items.clone(), Vec::clone))
        .exclude(|action| matches!(action, Action::Push(2) | Action::Restart))
        .walk_steps(0)
        .step_timeout(PATIENCE)
        .pin(PIN)
        .reopen(open)
        .durable(|action| *action == Action::Flush)
        .restart(|action| *action == Action::Restart)
}

#[test]
fn the_queue_survives_crashes_and_errors() {
    let test = test(usize::MAX).durability(Durability::Ext4).atomic_sectors(true).states_per_point(4);
    let coverage: Coverage = test.all_faults().without([FaultKind::FullDisk]).skip_creation().stop_after_errors().run();
    assert_eq!(coverage.tour.taken, 4);
    assert!(coverage.points > 0 && coverage.states > 0 && coverage.failed_calls > 0, "{coverage}");
}

/// The tour has too few flushes and there are no walks, so only the pin reaches the bug.
#[test]
fn the_pin_catches_its_bug() {
    assert_fails(|| test(3).run(), &["Queue diverges", "`items`"]);
}

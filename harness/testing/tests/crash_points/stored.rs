//! The pins of crash points in `tests/data`, with a queue that replaces its file at each flush.

#[path = "../stored/queue.rs"]
mod queue;

use crate::report::fails;
use proofmark_testing::crash_points::{CrashTest, Reopen};
use proofmark_testing::drive;
use proofmark_testing::driver::Result;
use queue::{Action, Queue};
use std::fs::{self, File};
use std::io::{ErrorKind, Write};

const PINS: [&str; 2] = [
    "../../tests/data/crash-point-pins/d6af6282/unsynced-rename.json",
    "../../tests/data/crash-point-pins/4ea0f633/unsynced-rename.json",
];

#[test]
fn a_stored_pin_catches_its_bug() {
    // The tour has too few flushes and there are no walks, so only the pin reaches the bug.
    test(3).assert_ok();

    let rule = "Queue diverges: after a crash, `items` disagrees with the model once `reopen` has returned";
    let steps = "`create`\n  Flush\n  Flush\n  Flush\n  Push(1)\n  Flush\n";
    for pin in PINS {
        fails(test(3).pin_file(pin), &[rule, "code:  []", "model: [1]", steps]);
        test(usize::MAX).pin_file(pin).assert_ok();
    }
}

/// Returns the test of a queue that syncs its directory only in this many flushes after it was opened.
fn test(synced_flushes: usize) -> CrashTest<Queue, Store> {
    drive!(Queue { limit: 1 })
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
            Action::Restart => unreachable!("this action is excluded"),
        })
        .agree(|store, model| model.equals("items", store.items.clone(), Vec::clone))
        .exclude(|action| matches!(action, Action::Push(2) | Action::Restart))
        .walk_steps(0)
        .reopen(open)
        .durable(|action| *action == Action::Flush)
        .restart(|action| *action == Action::Restart)
        .without(crate::BEYOND_TORN_WRITES)
}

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

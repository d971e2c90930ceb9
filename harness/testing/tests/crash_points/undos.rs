//! Actions that undo a failed one, and find nothing to change in the code's memory.

use crate::OF_TIME;
use crate::report::fails;
use crate::stores::{load, replace, sync};
use proofmark_testing::crash_points::{CrashTest, Fault, Reopen};
use proofmark_testing::drive;
use proofmark_testing::driver::Result;
use proofmark_testing::sim::FaultKind;
use proofmark_testing::stateright::Model;
use std::fs::File;
use std::io::{BufWriter, Write};

#[test]
fn broken_remove_after_a_failed_put_is_skipped() {
    let parts = [
        "after a failed call and a crash, `is present` disagrees",
        "Put, which fails",
        "fails with EIO",
        "Remove has succeeded, and repeats or undoes an action that has failed",
        EXCLUSION,
    ];
    let report = fails(snapshot(Action::Remove, Absent::Skips), &parts);

    let excluding = || snapshot(Action::Remove, Absent::Skips).without([Fault::RetryOrUndoAfterError]);
    assert!(excluding().assert_ok().failed_calls > 0);
    let pin = report.lines().find_map(|line| line.strip_prefix("saved as: ")).unwrap();
    fails(excluding().pin_file(pin), &["is vacuous", "It needs the fault `RetryOrUndoAfterError`."]);
}

#[test]
fn correct_remove_after_a_failed_put_is_stored() {
    assert!(snapshot(Action::Remove, Absent::Stores).assert_ok().failed_calls > 0);
}

#[test]
fn correct_read_after_a_failed_put_stores_nothing() {
    // Each test has `Get`. `Take` also changes the model's state, but its result says that it has found nothing.
    assert!(snapshot(Action::Take, Absent::Skips).assert_ok().failed_calls > 0);
}

#[test]
fn a_flush_must_keep_a_remove_after_a_failed_put() {
    let test = |absent| snapshot(Action::Remove, absent).durable(|action| *action == Action::Get);
    fails(test(Absent::Skips), &["Put, which fails", "Remove", "Get", EXCLUSION]);
    assert!(test(Absent::Skips).without([Fault::RetryOrUndoAfterError]).assert_ok().failed_calls > 0);
    assert!(test(Absent::Stores).assert_ok().failed_calls > 0);
}

#[test]
fn the_drop_must_not_store_a_failed_put_that_was_undone() {
    // Each change appends a byte. The buffer keeps that of a failed write, and tries again when it is dropped.
    let open = || -> Result<_> {
        let file = File::options().append(true).create(true).open("/log")?;
        file.sync_all().and_then(|()| sync("/"))?;
        Ok((std::fs::read("/log")?.last() == Some(&1), BufWriter::new(file)))
    };
    let test = drive!(Key { removal: Action::Remove })
        .create(move |_| open())
        .perform(|(is_present, log), action, _| {
            if *action == Action::Put || *action == Action::Remove && *is_present {
                log.write_all(&[u8::from(*action == Action::Put)])?;
                log.flush().and_then(|()| log.get_ref().sync_data())?;
                *is_present = *action == Action::Put;
            }
            Ok(())
        })
        .agree(|(is_present, _), model| model.equals("is present", *is_present, |state| *state))
        .walk_steps(0)
        .reopen(open);
    // The check also follows a full disk, so it is no part of `FailingDisk`.
    let test = test.without([FaultKind::TornWrite, FaultKind::FailingDisk]).without(OF_TIME);
    fails(test, &["fails with ENOSPC", "Remove", "`drop`", EXCLUSION]);
}

/// A key that is present or absent.
struct Key {
    removal: Action,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Action {
    Put,
    Get,
    Remove,
    /// Removes the key, and returns whether it was present.
    Take,
}

impl Model for Key {
    type State = bool;
    type Action = Action;

    fn init_states(&self) -> Vec<bool> {
        vec![false]
    }

    fn actions(&self, _: &bool, actions: &mut Vec<Action>) {
        actions.extend([Action::Put, Action::Get, self.removal]);
    }

    fn next_state(&self, &is_present: &bool, action: Action) -> Option<bool> {
        Some(action == Action::Put || action == Action::Get && is_present)
    }
}

/// The work of a removal that does not find the key in memory.
#[derive(Clone, Copy, PartialEq)]
enum Absent {
    Skips,
    Stores,
}

/// Returns the test of a store that replaces its file at each change, and updates its memory afterwards.
fn snapshot(removal: Action, absent: Absent) -> CrashTest<Key, bool> {
    let open = || -> Result<bool> { Ok(sync("/").and_then(|()| load("/key"))? == 1) };
    drive!(Key { removal })
        .create(move |_| open())
        .perform(move |is_present, action, step| {
            let was_present = *is_present;
            let is_put = *action == Action::Put;
            if is_put || *action == removal && (was_present || absent == Absent::Stores) {
                replace("/key", is_put.into())?;
                *is_present = is_put;
            }
            match action {
                Action::Put | Action::Remove => Ok(()),
                Action::Get | Action::Take => step.returns(was_present, |model| *model.before),
            }
        })
        .agree(|is_present, model| model.equals("is present", *is_present, |state| *state))
        .walk_steps(0)
        .reopen(open)
        .without([FaultKind::TornWrite, FaultKind::FullDisk, FaultKind::DiscardingSync])
        .without(OF_TIME)
}

const EXCLUSION: &str = "`without([Fault::RetryOrUndoAfterError])`";

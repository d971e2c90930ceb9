//! Actions that undo a failed one, and find nothing to change in the code's memory.

use crate::OF_TIME;
use crate::machine::Machine;
use crate::report::fails;
use crate::stores::{load, replace, sync};
use proofmark_test_support::reports::line_of;
use proofmark_testing::crash_points::{CrashTest, Fault, Reopen};
use proofmark_testing::drive;
use proofmark_testing::driver::Result;
use proofmark_testing::sim::FaultKind;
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
    let pin = line_of(&report, "saved as: ");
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
    let test = drive!(key(Action::Remove))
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

#[test]
fn a_later_change_must_not_store_a_failed_put_that_was_undone() {
    let test = journal(Keys { puts_both: false }).without([FaultKind::FailingDisk]);
    fails(test, &["fails with ENOSPC", "RemoveFirst", "PutSecond", EXCLUSION]);
}

#[test]
fn correct_remove_of_a_part_of_a_failed_batch_is_skipped() {
    let test = journal(Keys { puts_both: true }).without([FaultKind::FullDisk]);
    assert!(test.assert_ok().failed_calls > 0);
}

/// Two keys, and a counter that has nothing to do with them.
#[derive(Clone, Copy)]
struct Keys {
    puts_both: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Values {
    first: bool,
    second: bool,
    count: u8,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Change {
    Put,
    PutSecond,
    RemoveFirst,
    Count,
}

impl Keys {
    fn changes(self, values: Values) -> Vec<Change> {
        let mut changes = vec![Change::RemoveFirst];
        if !values.first && !values.second {
            changes.extend([Change::Put, Change::PutSecond]);
        }
        // So a failed batch is followed by the removal, and a failed single put by counts, which reach new states.
        if !(self.puts_both && values.first) {
            changes.push(Change::Count);
        }
        changes
    }

    fn apply(self, values: Values, change: Change) -> Values {
        match change {
            Change::Put => Values { first: true, second: self.puts_both, ..values },
            Change::PutSecond => Values { second: true, ..values },
            Change::RemoveFirst => Values { first: false, ..values },
            Change::Count => Values { count: (values.count + 1) % 4, ..values },
        }
    }
}

/// A store that appends a byte for each change, and skips one that would leave its memory as it is.
struct Journal {
    values: Values,
    file: File,
    /// A failed write of a single `Put` leaves its byte here, until the next change of a key.
    buffer: Vec<u8>,
}

fn journal(keys: Keys) -> CrashTest<Machine<Values, Change>, Journal> {
    let open = move || -> Result<Journal> {
        let file = File::options().append(true).create(true).open("/log")?;
        file.sync_all().and_then(|()| sync("/"))?;
        let change = |byte: u8| [Change::Put, Change::PutSecond, Change::RemoveFirst, Change::Count][usize::from(byte)];
        let changes = std::fs::read("/log")?.into_iter().map(change);
        let values = changes.fold(Values::default(), |values, change| keys.apply(values, change));
        Ok(Journal { values, file, buffer: Vec::new() })
    };
    drive!(Machine::new(move |values| keys.changes(*values), move |&values, change| Some(keys.apply(values, change))))
        .create(move |_| open())
        .perform(move |journal, &change, _| {
            let next = keys.apply(journal.values, change);
            if next == journal.values {
                return Ok(());
            }
            let mut bytes = if change == Change::Count { Vec::new() } else { std::mem::take(&mut journal.buffer) };
            bytes.push(change as u8);
            if let Err(error) = journal.file.write_all(&bytes) {
                if change == Change::Put && !keys.puts_both {
                    journal.buffer.push(change as u8);
                }
                return Err(error.into());
            }
            journal.file.sync_data()?;
            journal.values = next;
            Ok(())
        })
        .agree(|journal, model| model.equals("values", journal.values, |values| *values))
        .walk_steps(0)
        .reopen(open)
        .without([FaultKind::TornWrite, FaultKind::DiscardingSync])
        .without(OF_TIME)
}

/// Returns a key that is present or absent.
fn key(removal: Action) -> Machine<bool, Action> {
    let next = |&is_present: &bool, action| Some(action == Action::Put || action == Action::Get && is_present);
    Machine::new(move |_| vec![Action::Put, Action::Get, removal], next)
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Action {
    Put,
    Get,
    Remove,
    /// Removes the key, and returns whether it was present.
    Take,
}

/// The work of a removal that does not find the key in memory.
#[derive(Clone, Copy, PartialEq)]
enum Absent {
    Skips,
    Stores,
}

/// Returns the test of a store that replaces its file at each change, and updates its memory afterwards.
fn snapshot(removal: Action, absent: Absent) -> CrashTest<Machine<bool, Action>, bool> {
    let open = || -> Result<bool> { Ok(sync("/").and_then(|()| load("/key"))? == 1) };
    drive!(key(removal))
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

//! The first steps of the runs that have passed them.
//!
//! If runs share a file or a global variable and nothing resets it, the first run passes and all later ones fail. That
//! repeats as reliably as a bug does, and only the earlier pass tells the two apart.

use super::record::{Cause, Record};
use foldhash::quality::FixedState;
use std::collections::HashSet;
use std::hash::BuildHasher;

/// The fingerprints of the short sequences of steps with which a run has started, and which have passed.
#[derive(Default)]
pub(super) struct Starts(HashSet<u64, FixedState>);

impl Starts {
    pub(super) fn add(&mut self, run: &Record) {
        // The visits do not identify generated actions.
        if run.is_generated {
            return;
        }
        // A step has passed if a visit follows it.
        self.0.extend(fingerprints(run).take(run.visits.len().min(MAX_STEPS + 1)));
    }

    /// Returns whether an earlier run has passed the steps of a failed one.
    pub(super) fn has_passed(&self, failed: &Record) -> bool {
        let is_in_step = match &failed.cause {
            Some(Cause::Differs(_) | Cause::Error(_) | Cause::Accepted) => true,
            Some(Cause::Panic(panic)) => !panic.is_in_thread,
            _ => false,
        };
        // A failure in the drop has a visit after its last step.
        is_in_step
            && !failed.is_generated
            && failed.visits.len() == failed.requests.len()
            && fingerprints(failed).last().is_some_and(|fingerprint| self.0.contains(&fingerprint))
    }
}

/// Returns a fingerprint for the creation of the code, and then one for the run up to each request.
fn fingerprints(run: &Record) -> impl Iterator<Item = u64> {
    let created = FixedState::default().hash_one((run.initial, run.pace as u8));
    let steps = run.visits.iter().scan(created, |fingerprint, visit| {
        *fingerprint = FixedState::default().hash_one((*fingerprint, visit.key, visit.chosen));
        Some(*fingerprint)
    });
    std::iter::once(created).chain(steps)
}

/// Length of the longest sequence that is kept. State from an earlier run usually shows at its first use.
const MAX_STEPS: usize = 4;

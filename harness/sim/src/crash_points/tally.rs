//! Remembers and counts the tests that have passed, or have ended with a known failure.
//!
//! Each test has a key, which is a hash of all that decides its result. Runs share their first steps, and many crashes
//! leave equal files, so most tests are recognised and not run. Each is counted once, whichever thread runs it.

use super::Coverage;
use super::causes::{cause_of_error, causes, lossless_causes};
use super::failure::Failure;
use super::host::Recording;
use super::passes::Pass;
use super::search::{Search, Stop};
use crate::util::hash;
use proofmark_base::lock;
use proofmark_engine::internal::link::{Pace, Stage, Start};
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::hash::{DefaultHasher, Hash, Hasher};

/// The tests that have passed.
#[derive(Default)]
pub(super) struct Tally {
    /// The keys, each with the pace of its test.
    keys: HashSet<(u64, Pace)>,
    /// The distinct stages so far. Keys have their indices, since actions need not implement `Hash`.
    stages: Vec<Stage>,
    pub(super) coverage: Coverage,
    /// The passes with a crash point for which the model does not say what may be recovered.
    pub(super) undecided_passes: HashSet<Pass>,
    /// A clause about the first run in which the code has panicked after a failed or slow call.
    pub(super) panic: Option<String>,
    /// Number of runs that have ended with each known failure.
    pub(super) known_failures: BTreeMap<String, usize>,
    /// Number of those runs that followed a single crash.
    pub(super) skipped_states: usize,
    /// The known failures that have accepted wrong data.
    pub(super) accepted_data: BTreeSet<String>,
}

impl Search<'_> {
    /// Returns whether a test has ended with one of the user's known failures, which it counts, or one of the filter.
    pub(super) fn skips_as_known(&self, key: u64, stop: &Stop) -> bool {
        let Stop::Failed(failure) = stop else { return false };
        let count = |tally: &mut Tally, known: &String| {
            *tally.known_failures.entry(known.clone()).or_default() += 1;
            tally.skipped_states += usize::from(self.pass == Pass::Crashes);
        };
        if let Some(known) = self.known_error(failure) {
            self.note_passed(key, |tally| count(tally, known));
            return true;
        }

        // The repetition without losses takes time, so it happens only if its causes could match.
        let is_named = |cause: &String| self.options.known_failures.contains(cause) || self.filter.has_group(cause);
        let may_match = lossless_causes(failure).iter().any(is_named);
        let causes = if may_match { self.all_causes(failure) } else { causes(failure) };

        // Other faults may leave the same files and then count as another cause, so the test's key does not pass.
        let Some(known) = self.options.known_failures.iter().find(|text| causes.contains(text)) else {
            return self.filter.skips(failure, &causes);
        };
        self.note_passed(hash((key, known)), |tally| {
            count(tally, known);
            tally.accepted_data.insert(known.clone());
        });
        true
    }

    /// Returns the known failure that accepts an error, a panic or an abort.
    pub(super) fn known_error(&self, failure: &Failure) -> Option<&String> {
        let cause = cause_of_error(failure)?;
        let details = &failure.symptom().details;
        let accepts = |text: &&String| cause.contains(*text) || details.iter().any(|line| line.contains(*text));
        self.options.known_failures.iter().find(accepts)
    }

    /// Returns for each stage of a run of the tour a hash of it and all earlier ones.
    pub(super) fn prefixes(&self, run: &Recording) -> Vec<u64> {
        let mut hasher = DefaultHasher::new();
        if let Start::Create(initial) = &run.trial.incarnation.start {
            initial.hash(&mut hasher);
        }

        let known = &mut lock(&self.tally).stages;
        let add = |stage: &Stage| {
            let number = known.iter().position(|other| other == stage).unwrap_or(known.len());
            if number == known.len() {
                known.push(stage.clone());
            }
            number.hash(&mut hasher);
            hasher.finish()
        };
        run.log.stages.iter().map(add).collect()
    }

    /// Returns the number of tests that have passed.
    pub(super) fn passed_tests(&self) -> usize {
        lock(&self.tally).keys.len()
    }

    pub(super) fn has_passed(&self, key: u64) -> bool {
        lock(&self.tally).keys.contains(&(key, self.pace))
    }

    /// Remembers a test, and counts it unless another thread has done the same meanwhile.
    pub(super) fn note_passed(&self, key: u64, count: impl FnOnce(&mut Tally)) {
        let mut tally = lock(&self.tally);
        if tally.keys.insert((key, self.pace)) {
            count(&mut tally);
        }
    }
}

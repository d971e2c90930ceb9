//! The layer that a test of crash points adds to the driver. `proofmark-sim` arranges the crashes themselves.
//!
//! The layer consists of this module, `simulator`, `recovery`, `symptom` and `incarnation`, and the driver imports none
//! of them. It gives the driver another machine and other tactics, and repeats the paths of its runs as incarnations.

use super::options::{Kept, Paces, Tactics, Walks};
use super::outcome::Outcome;
use super::simulator::{Simulated, Simulator};
use super::{Link, test};
use crate::report::gaps::{Accepted, FEW_TRANSITIONS, UNUSED_OPTION};
use proofmark_base::Verdict;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Instant;

impl Link {
    /// Lets all runs take place on simulated machines, and keeps their paths in the outcome.
    pub fn run_on(&mut self, simulator: Arc<dyn Simulator>) {
        self.machine = Arc::new(Simulated(simulator));
        self.options.tactics = TACTICS;
        let kinds_of_walk = if self.roles.generator.is_some() { 2 } else { 1 };
        self.options.walk_steps.get_or_insert(kinds_of_walk * WALK_STEPS);
    }

    /// Like [`test::run`], for the runs that later get faults. The caller judges the gaps after it has tried those,
    /// since a violation comes before a gap.
    ///
    /// A sample may walk until its time is over, and each step takes far longer with its faults. So it gets only a share of
    /// the time limit, and a larger one if it has left something out for lack of time.
    #[track_caller]
    pub fn run_before_faults(&self) -> Outcome {
        if let (Some(_), Some(timeout)) = (self.options.sample, self.options.timeout) {
            for share in [timeout / 10, timeout / 3] {
                let mut shorter = self.clone();
                shorter.options.timeout = Some(share);
                let start = Instant::now();
                let outcome = shorter.run_and_excuse_gaps();
                let has_omission = match outcome.verdict {
                    Verdict::Ok => self.accepted().check(&outcome.gaps).is_err(),
                    verdict => verdict == Verdict::Vacuous && outcome.wrong_model().is_none(),
                };
                if !has_omission || start.elapsed() < share {
                    return outcome;
                }
            }
        }
        self.run_and_excuse_gaps()
    }

    #[track_caller]
    fn run_and_excuse_gaps(&self) -> Outcome {
        let mut outcome = test::run_with(self, Self::run_ignoring_gaps);

        // `walk_steps` also sets the length of the long walk, and recovered code gets generated actions in any case.
        let mut excused = vec![UNUSED_OPTION.gap_of("walk_steps", ""), UNUSED_OPTION.gap_of("generate", "")];
        // Each step is repeated for hundreds of crashes, so a small sample is usual.
        if !outcome.coverage.is_complete {
            excused.push(FEW_TRANSITIONS.gap(""));
        }
        outcome.gaps.retain(|gap| excused.iter().all(|other| other.name() != gap.name()));
        outcome
    }

    /// Adds a pin before those of the test.
    pub fn pin_first(&mut self, file: PathBuf) {
        self.options.pins.insert(0, file);
    }

    /// Returns whether the code's tasks run between the steps, unless an incarnation is hurried.
    pub fn yields(&self) -> bool {
        self.code.yields()
    }

    /// Returns whether a thread of the code may end with a panic that has this text.
    pub fn accepts_panic(&self, text: &str) -> bool {
        self.code.panics.accepts(text)
    }

    /// Returns the gaps that the test accepts.
    pub fn accepted(&self) -> &Accepted {
        &self.config.accepted
    }
}

/// The runs are short and the walks few, since each step will be repeated for hundreds of crashes.
const TACTICS: Tactics = Tactics {
    tour_slack: 12,
    generated_walks: 1,
    // No walks come early, so one search has all the paths.
    early_transitions: u64::MAX,
    early_depth: u32::MAX,
    // With few and slow steps, it pays to choose them well.
    without_tour: Walks::Learning,
    // The incarnations vary their pace themselves.
    paces: Paces::OnlyYielding,
    kept: Kept::Requests,
};

/// Two walks of each kind, of 16 and 32 steps.
const WALK_STEPS: u64 = 48;

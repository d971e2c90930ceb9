//! The promises of a test that some run of a campaign must keep. One run may miss them by chance.

use crate::gaps::{INEFFECTIVE_FAULT, NO_LEADER, UNCHECKED_PROGRESS};
use crate::verdict::kind;
use crate::{Report, Test};
use proofmark_child::internal::gaps::Gap;
use proofmark_scenario::FaultKind;
use proofmark_scenario::run::kind_name;
use std::collections::BTreeSet;

/// The promises that no run has kept yet.
#[derive(Default)]
pub(super) struct Promises {
    /// The kinds of fault that have had no effect, and the names of such faults of the user.
    idle_kinds: BTreeSet<String>,
    lacks_progress_check: bool,
    /// Whether `role` has found a leader, if any fault has asked for one.
    has_found_leader: Option<bool>,
}

impl Promises {
    /// Returns the promises of a test's generated plans. Returns `None` if the test has its own plan, or a duration
    /// that is too short for each kind to have its turn. The user has then chosen a smaller sample.
    pub(super) fn of(test: &Test) -> Option<Self> {
        let nemesis = &test.nemesis;
        let is_short = test.duration.is_some_and(|duration| duration.as_millis() < nemesis.round_ms().into());
        if test.fixed_plan.is_some() || is_short {
            return None;
        }

        // The first two are properties of other faults.
        let is_counted =
            |kind: &FaultKind| !matches!(kind, FaultKind::TornWrite | FaultKind::DiscardingSync | FaultKind::Command);
        let kinds = nemesis.kinds.iter().copied().filter(is_counted).map(kind_name);
        Some(Self {
            idle_kinds: kinds.chain(test.own_faults.iter().map(|own| own.name.clone())).collect(),
            lacks_progress_check: nemesis.abilities.progress_ms.is_some() && test.asks_for_faults(),
            has_found_leader: None,
        })
    }

    /// Removes the promises that a run has kept.
    pub(super) fn add(&mut self, report: &Report) {
        let record = &report.record;
        for injected in record.faults.iter().filter(|injected| injected.had_effect) {
            self.idle_kinds.remove(&kind(&injected.fault));
        }
        // Those are gaps of the run itself.
        for kind in record.kinds_left_out() {
            self.idle_kinds.remove(kind);
        }
        self.lacks_progress_check &= report.progress.judged == 0;
        self.has_found_leader = self.has_found_leader.max(record.has_found_leader);
    }

    pub(super) fn gaps(&self) -> Vec<Gap> {
        let idle = |kind: &String| INEFFECTIVE_FAULT.gap_of(kind, format!("no `{kind}` had an effect"));
        let mut gaps: Vec<_> = self.idle_kinds.iter().map(idle).collect();
        if self.lacks_progress_check {
            gaps.push(UNCHECKED_PROGRESS.gap("progress was never checked under a fault"));
        }
        if self.has_found_leader == Some(false) {
            gaps.push(NO_LEADER.gap("`role` never found a leader, so the faults hit random nodes"));
        }
        gaps
    }
}

//! The promises of a test that some run of a campaign must keep. One run may miss them by chance.

use crate::config::Test;
use crate::gaps::{INEFFECTIVE_FAULT, MISSED_STEP, NO_LEADER, UNCHECKED_PROGRESS};
use crate::record::{Record, kind};
use crate::report::Report;
use crate::steps::{Pattern, waits_for_line};
use proofmark_base::gaps::Gap;
use proofmark_scenario::run::{ANY_STEP, kind_name};
use proofmark_scenario::{FaultKind, Plan};
use std::collections::BTreeSet;

/// The promises that no run has kept yet.
#[derive(Default)]
pub(super) struct Promises {
    /// The kinds of fault that have had no effect, and the names of such faults of the user.
    idle_kinds: BTreeSet<String>,
    lacks_progress_check: bool,
    /// Whether the faults are promised to hit the leader.
    aims_at_leader: bool,
    /// Whether `role` has found a leader, if any fault has asked for one.
    has_found_leader: Option<bool>,
    steps: Steps,
}

/// The lines of logs at which faults are promised to start.
#[derive(Default)]
struct Steps {
    /// The steps that no node has logged during the faults.
    unlogged: Vec<Pattern>,
    is_any_logged: bool,
    is_any_awaited: bool,
    is_any_met: bool,
}

impl Promises {
    /// Returns the promises of a test, whose runs may all have this plan.
    ///
    /// A written plan promises only its steps, and a duration that is too short for each kind to have its turn
    /// promises nothing. The user has then chosen a smaller sample.
    pub(super) fn of(test: &Test, plan: Option<&Plan>) -> Self {
        let nemesis = &test.nemesis;
        if let Some(plan) = plan.or(test.fixed_plan.as_ref()) {
            return Self { steps: Steps::of_plan(test, plan), ..Self::default() };
        }
        if test.duration.is_some_and(|duration| duration.as_millis() < nemesis.round_ms().into()) {
            return Self::default();
        }

        // The first two are properties of other faults.
        let is_counted =
            |kind: &FaultKind| !matches!(kind, FaultKind::TornWrite | FaultKind::DiscardingSync | FaultKind::Command);
        let kinds = nemesis.kinds.iter().copied().filter(is_counted).map(kind_name);
        Self {
            idle_kinds: kinds.chain(test.own_faults.iter().map(|own| own.name.clone())).collect(),
            lacks_progress_check: nemesis.abilities.progress_ms.is_some() && test.asks_for_faults(),
            aims_at_leader: true,
            has_found_leader: None,
            steps: if test.asks_for_faults() { Steps::new(test.steps.clone()) } else { Steps::default() },
        }
    }

    /// Removes the promises that a run has kept.
    pub(super) fn add(&mut self, report: &Report) {
        let record = &report.record;
        for injected in report.telling_faults() {
            self.idle_kinds.remove(&kind(&injected.fault));
        }
        // Those are gaps of the run itself.
        for kind in record.kinds_left_out() {
            self.idle_kinds.remove(kind);
        }
        self.lacks_progress_check &= report.progress.judged == 0;
        self.has_found_leader = self.has_found_leader.max(record.has_found_leader);
        self.steps.add(record);
    }

    pub(super) fn gaps(&self) -> Vec<Gap> {
        let idle = |kind: &String| INEFFECTIVE_FAULT.gap_of(kind, format!("no `{kind}` had an effect"));
        let mut gaps: Vec<_> = self.idle_kinds.iter().map(idle).collect();
        if self.lacks_progress_check {
            gaps.push(UNCHECKED_PROGRESS.gap("progress was never checked under a fault"));
        }
        if self.aims_at_leader && self.has_found_leader == Some(false) {
            gaps.push(NO_LEADER.gap("`role` never found a leader, so the faults hit random nodes"));
        }
        gaps.extend(self.steps.gaps());
        gaps
    }
}

impl Steps {
    fn new(mut steps: Vec<Pattern>) -> Self {
        steps.sort_by(|one, other| one.text().cmp(other.text()));
        steps.dedup_by(|one, other| one.text() == other.text());
        Self { unlogged: steps, ..Self::default() }
    }

    /// Returns the steps of a plan, except those with `step_within`, which may be omitted. The rare lines that a paced
    /// run has chosen are of that kind, and need not occur again.
    fn of_plan(test: &Test, plan: &Plan) -> Self {
        let mut steps = Vec::new();
        for fault in plan.faults.iter().filter(|fault| waits_for_line(fault) && fault.pace.step_within == 0) {
            if fault.step == ANY_STEP {
                steps.extend(test.steps.iter().cloned());
            } else {
                steps.push(Pattern::new(&fault.step));
            }
        }
        Self::new(steps)
    }

    fn add(&mut self, record: &Record) {
        let is_logged = |step: &Pattern| {
            let mut lines =
                record.logs.iter().filter(|log| record.nodes.contains(&log.host)).flat_map(|log| &log.lines);
            // A long log loses its middle, which may have had the line that a fault met.
            record.faults.iter().any(|injected| injected.fault.step == step.text())
                || lines.any(|(at, line)| *at >= record.faults_start && step.matches(line))
        };
        let before = self.unlogged.len();
        self.unlogged.retain(|step| !is_logged(step));
        self.is_any_logged |= self.unlogged.len() < before;
        self.is_any_awaited |= record.steps.awaited > 0;
        self.is_any_met |= record.steps.met > 0;
    }

    /// Returns a gap for each step that never occurred. Timing decides which of the others a fault meets, so one of
    /// those is enough.
    fn gaps(&self) -> Vec<Gap> {
        let unlogged = |step: &Pattern| {
            MISSED_STEP.gap_of(step.text(), format!("no node logged `{}` after the faults began", step.text()))
        };
        let mut gaps: Vec<_> = self.unlogged.iter().map(unlogged).collect();
        if self.is_any_logged && self.is_any_awaited && !self.is_any_met {
            gaps.push(MISSED_STEP.gap("no node logged a step while a fault waited for it"));
        }
        gaps
    }
}

#[cfg(test)]
mod tests {
    use super::{Gap, Steps};

    #[test]
    fn logged_steps_are_a_gap_only_if_faults_have_waited_for_them_in_vain() {
        let names = |is_any_awaited, is_any_met| {
            let steps = Steps { unlogged: Vec::new(), is_any_logged: true, is_any_awaited, is_any_met };
            steps.gaps().iter().map(Gap::name).collect::<Vec<_>>()
        };
        assert_eq!(names(true, false), ["missed-step"]);
        assert!(names(true, true).is_empty() && names(false, false).is_empty());
    }
}

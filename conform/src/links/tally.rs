//! Combines the verdicts on simulated runs (L2 and L5) of a system whose whole states are compared.

use super::{EXPLAINED, Fault, Link, Linkage, Plan, judge_seeds};
use crate::history::Drawing;
use crate::outcome::{ConformVerdict, Conformance, FoundDivergence};
use crate::sim::{self, Fired};
use crate::trace::Validated;
use proofmark_check::Watch;
use proofmark_check::saved::Saved;
use proofmark_input::names::InputError;
use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::time::Instant;

/// The simulated runs of a system, with its type erased.
pub(super) struct Seeds<'a> {
    pub(super) system: &'static str,
    /// The kinds of the model's actions that its constants do not switch off.
    pub(super) kinds: Vec<&'static str>,
    pub(super) faults: Vec<sim::Fault>,
    /// Judges the run of a seed.
    pub(super) judge: &'a (dyn Fn(u64) -> Result<Judged, InputError> + Sync),
    /// Shortens the run of a seed that has a fault.
    pub(super) shrink: &'a dyn Fn(u64, &Fault) -> Option<Shrunk>,
}

/// A counterexample with its ID, and the drawing of its history.
type Shrunk = ((String, Saved), Option<Drawing>);

/// The verdicts of the links on one run.
pub(super) struct Judged {
    pub(super) seed: u64,
    pub(super) events: u64,
    pub(super) fired: Fired,
    /// Whether a limit cut a run that need not come to rest.
    pub(super) is_cut: bool,
    pub(super) faults: Vec<Fault>,
    pub(super) found: Validated,
}

/// The verdict of one link on some runs.
#[derive(Default)]
struct Tally {
    runs: usize,
    steps: u64,
    found: Validated,
    fired: Fired,
    fault: Option<(u64, Fault)>,
    uncertain: bool,
}

impl Seeds<'_> {
    /// Judges the runs of a plan by some links.
    pub(super) fn judge(&self, plan: &Plan<'_>, links: &[Link], watch: &dyn Watch) -> Result<Vec<Linkage>, InputError> {
        let started = Instant::now();
        let mut tallies: BTreeMap<Link, Tally> = links.iter().map(|&link| (link, Tally::default())).collect();
        let stopped = judge_seeds(&plan.seeds, watch, self.judge, |batch| {
            for run in &batch {
                for (link, tally) in &mut tallies {
                    tally.add(*link, run);
                }
            }
            if tallies.values().all(|tally| tally.fault.is_some()) {
                return ControlFlow::Break(());
            }
            ControlFlow::Continue(tallies.values().map(|tally| tally.steps).max().unwrap_or_default())
        })?;
        let seconds = started.elapsed().as_secs_f64();
        Ok(tallies.into_iter().map(|(link, tally)| self.conclude(plan, link, tally, stopped, seconds)).collect())
    }

    fn conclude(&self, plan: &Plan<'_>, link: Link, tally: Tally, stopped: bool, seconds: f64) -> Linkage {
        let mut found = Conformance::begun(self.system, link, tally.runs, tally.steps);
        found.mutant = plan.mutant.map(ToOwned::to_owned);
        found.seconds = seconds;
        found.count_faults(&self.faults, &tally.fired);
        if link == Link::L2 {
            found.compared = tally.found.compared;
            if tally.fault.is_none() {
                found.count_actions(&self.kinds, tally.found.witnessed, plan.expects_coverage());
            }
        }
        if let Some((seed, fault)) = tally.fault {
            let (kept, drawing) = (self.shrink)(seed, &fault).unzip();
            found.verdict = if link == Link::L2 { ConformVerdict::Diverged } else { ConformVerdict::Violated };
            found.divergence = Some(FoundDivergence {
                property: if link == Link::L2 { EXPLAINED.to_owned() } else { fault.evidence.clone() },
                evidence: fault.evidence,
                at: format!("seed {seed}"),
                seed: Some(seed),
                id: kept.as_ref().map(|(id, _)| id.clone()).unwrap_or_default(),
                event: kept
                    .as_ref()
                    .map_or(fault.event, |(_, saved)| saved.steps.last().and_then(|s| s.action.clone())),
                explanation: kept.as_ref().map_or(Some(fault.why), |(_, saved)| saved.explanation.clone()),
                events: kept.as_ref().map_or(0, |(_, saved)| saved.steps.len() - 1),
                drawing: drawing.flatten(),
            });
            return (found, kept);
        }
        if stopped || tally.uncertain {
            found.verdict = ConformVerdict::Incomplete;
        } else if plan.expects_coverage() && found.lacks_coverage() {
            found.verdict = ConformVerdict::Vacuous;
        }
        (found, None)
    }
}

impl Tally {
    /// Adds a run, unless an earlier one has a fault.
    fn add(&mut self, link: Link, run: &Judged) {
        if self.fault.is_some() {
            return;
        }
        self.runs += 1;
        self.steps += run.events;
        self.fired.add(&run.fired);
        self.found.add(&run.found);
        self.uncertain |= run.is_cut;
        match run.faults.iter().find(|fault| fault.link == link) {
            Some(fault) if fault.certain => self.fault = Some((run.seed, fault.clone())),
            Some(_) => self.uncertain = true,
            None => {}
        }
    }
}

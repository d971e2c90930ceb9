//! Combines the verdicts on simulated runs (L2 and L5) of a protocol that is checked step by step.

use super::runs::{Judged, undecided};
use crate::links::{Link, Linkage, Plan, judge_seeds};
use crate::outcome::{ConformVerdict, Conformance};
use crate::sim::Fault;
use proofmark_check::Watch;
use proofmark_check::saved::Saved;
use proofmark_input::names::InputError;
use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

/// The simulated runs of a protocol, with its type erased.
pub(super) struct Seeds<'a> {
    pub(super) system: &'static str,
    /// The kinds of the model's actions that the code has.
    pub(super) kinds: Vec<&'static str>,
    pub(super) faults: Vec<Fault>,
    /// Judges the run of a seed, and compares its steps with the model if told to.
    pub(super) judge: &'a (dyn Fn(u64, bool) -> Result<Judged, InputError> + Sync),
    /// Shortens the run of a seed that diverges.
    pub(super) keep: &'a dyn Fn(u64) -> Result<Option<Kept>, InputError>,
}

/// A counterexample with its ID.
pub(super) type Kept = (String, Saved);

impl Seeds<'_> {
    /// Judges the runs of a plan by some links.
    pub(super) fn judge(&self, plan: &Plan<'_>, links: &[Link], watch: &dyn Watch) -> Result<Vec<Linkage>, InputError> {
        let started = Instant::now();
        let mut of_links: BTreeMap<Link, Judged> = links.iter().map(|&link| (link, Judged::default())).collect();
        // L2 ends with the first seed that diverges, while L5 may continue.
        let diverged = AtomicU64::new(u64::MAX);
        let judge = |seed| {
            let compares = links.contains(&Link::L2) && seed <= diverged.load(Ordering::Relaxed);
            let judged = (self.judge)(seed, compares)?;
            if judged.faults.contains_key(&Link::L2) {
                diverged.fetch_min(seed, Ordering::Relaxed);
            }
            Ok(judged)
        };
        let stopped = judge_seeds(&plan.seeds, watch, judge, |batch| {
            for run in &batch {
                for (_, all) in of_links.iter_mut().filter(|(link, all)| !all.faults.contains_key(link)) {
                    all.add(run);
                }
            }
            if of_links.iter().all(|(link, all)| all.faults.contains_key(link)) {
                return ControlFlow::Break(());
            }
            ControlFlow::Continue(of_links.values().map(|all| all.steps).max().unwrap_or_default())
        })?;
        let seconds = started.elapsed().as_secs_f64();
        of_links.into_iter().map(|(link, judged)| self.conclude(plan, link, judged, stopped, seconds)).collect()
    }

    fn conclude(
        &self,
        plan: &Plan<'_>,
        link: Link,
        mut judged: Judged,
        stopped: bool,
        seconds: f64,
    ) -> Result<Linkage, InputError> {
        let mut found = Conformance::begun(self.system, link, judged.runs, judged.steps);
        found.mutant = plan.mutant.map(ToOwned::to_owned);
        found.seconds = seconds;
        found.count_faults(&self.faults, &judged.fired);
        if link == Link::L2 {
            found.count_actions(&self.kinds, judged.witnessed, plan.expects_coverage());
            found.left_out = undecided(judged.undecided);
        }
        found.divergence = judged.faults.remove(&link);
        let mut kept = None;
        if let Some(divergence) = found.divergence.as_mut().filter(|_| link == Link::L2 && plan.shrink)
            && let Some(seed) = divergence.seed
            && let Some((id, saved)) = (self.keep)(seed)?
        {
            (divergence.id, divergence.events) = (id.clone(), saved.steps.len() - 1);
            divergence.event = saved.steps.last().and_then(|step| step.action.clone());
            divergence.explanation.clone_from(&saved.explanation);
            kept = Some((id, saved));
        }
        found.verdict = match found.divergence {
            Some(_) if link == Link::L2 => ConformVerdict::Diverged,
            Some(_) => ConformVerdict::Violated,
            None if stopped => ConformVerdict::Incomplete,
            None if plan.expects_coverage() && found.lacks_coverage() => ConformVerdict::Vacuous,
            None => ConformVerdict::Ok,
        };
        Ok((found, kept))
    }
}

//! Shrinks the fault plan of a failed run.

use super::{faults, run};
use crate::tally::{self, Checked, Part};
use proofmark_check::Watch;
use proofmark_conform::outcome::{Conformance, FoundDivergence};
use proofmark_scenario::Plan;
use std::panic::catch_unwind;

/// Replaces the failure of a link, if it has one, by that of a smaller plan with the same evidence.
pub(super) fn shrink(result: &mut Conformance, part: &Part<'_>, watch: &dyn Watch) {
    let Some(original) = result.divergence.clone().filter(|_| tally::is_failure(result)) else { return };
    let Some(seed) = original.seed else { return };
    let mut part = part.clone();
    part.plan.links = vec![result.link];
    // A candidate that panics or cannot be checked fails in another way.
    let failure_of = |plan: &Plan, part: &Part<'_>| {
        let mut checked = catch_unwind(|| Checked::new(seed, run(plan, part), part)).ok()?.ok()?;
        let found = checked.results.pop().filter(|found| found.verdict == result.verdict)?.divergence?;
        (found.evidence == original.evidence).then_some((found, checked.recording))
    };

    let mut plan = faults::plan(seed, part.load);
    let (planned, mut runs) = (plan.faults.len(), 0);
    part.plan.keeps_recordings = false;
    plan.shrink(|candidate| {
        runs += 1;
        runs <= MOST_RUNS && !watch.interrupted() && failure_of(candidate, &part).is_some()
    });
    part.plan.keeps_recordings = true;
    let Some((found, recording)) = failure_of(&plan, &part) else { return };

    let directory = tally::directory(&result.system, seed).join(format!("shrunk-{}", result.link.hyphenated()));
    let found = tally::located(found, seed, Some(tally::keep(&recording, &directory)));
    // A divergence cannot get a new field, so the plan follows the event. A page shows both on one line.
    let (event, kept) = (found.event.as_deref().unwrap_or("the start"), plan.faults.len());
    let lines = plan.to_string().replace('\n', ";\n  ");
    let event = format!("{event}\nwith the fault plan, shrunk to {kept} of {planned} faults:\n  {lines}");
    result.divergence = Some(FoundDivergence { event: Some(event), ..found });
}

/// The number of candidates. It is no time limit, so that a seed gives the same plan on every machine.
const MOST_RUNS: usize = 100;

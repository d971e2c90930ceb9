//! `check --simulate`: random walks.

use super::human::Extra;
use crate::report::format::{count, plural};
use proofmark_check::simulate::{Simulated, Walks, simulate};
use proofmark_check::verdict::Judgement;
use proofmark_check::{Options, Watch};
use proofmark_registry::Case;

/// Runs the walks, and judges their results.
pub(super) fn check(
    case: &Case,
    options: &Options,
    walks: &Walks,
    watch: &dyn Watch,
) -> Result<(Judgement, Extra), String> {
    let selected = |name: &str| case.checks(name);
    let Simulated { mut outcome, reason, summary, .. } =
        simulate(&case.subject.model(), &selected, &case.options(options), walks, watch)?;
    // Only actions that the constants allow can be missed.
    outcome.actions.retain(|action| !action.switched_off || action.generated > 0);
    let mut judgement = case.judge(options, outcome);
    judgement.cut = Some(reason);
    let mut extra = Extra::with_json("simulation", &summary);
    extra.shows_coverage = true;
    extra.remarks.push(format!(
        "{} of up to {} states, with seed {}{}",
        plural(summary.walks as usize, "random walk", "random walks"),
        count(walks.length),
        summary.seed,
        if summary.distinct_is_estimate { "; the number of distinct states is an estimate" } else { "" }
    ));
    extra.remarks.extend(summary.violations.iter().map(|found| {
        let (before, after) = (plural(found.found_steps as usize, "step", "steps"), count(found.steps));
        format!("{}: fails in walk {} after {before}, minimised to {after}", found.property, count(found.walk))
    }));
    Ok((judgement, extra))
}

//! Checks the invariants of a plain model at the bounds of its code.

use super::Protocol;
use super::links::build;
use crate::links::Plan;
use crate::outcome::{Conformance, FoundDivergence};
use proofmark_base::Verdict;
use proofmark_check::internal::MemoryLimit;
use proofmark_check::steps_text::UNSTYLED;
use proofmark_check::verdict::Judgement;
use proofmark_check::{Cut, Options, Outcome, Watch, check};
use proofmark_input::names::InputError;
use proofmark_vocabulary::{Catalogued, Describe, Formula};
use std::sync::Arc;

/// Number of states at which the search ends, since a model without a boundary may have infinitely many.
const MAX_STATES: u64 = 10_000_000;

/// Checks the invariants of [`Protocol::model`] with the constants of each explored cluster, and updates the result.
///
/// A model with constants of its own is skipped: `check` can explore it at any size.
pub(super) fn check_invariants<P: Protocol>(
    explored: &[Judgement],
    found: &mut Conformance,
    watch: &dyn Watch,
) -> Result<(), InputError> {
    if !P::Model::constants().is_empty() {
        return Ok(());
    }
    let bounds = P::Model::bounds();
    let must_hold = |name: &&str| {
        bounds.first().is_none_or(|bound| bound.properties.includes(name) && !bound.expected.contains(name))
    };
    let refused = |why: String| InputError::new(format!("{}: {why}", P::NAME));
    let mut options = Options { fail_fast: true, max_states: Some(MAX_STATES), ..Options::default() };
    MemoryLimit::new(None).apply_to(&mut options);
    for cluster in explored {
        let set: Vec<_> = cluster.constants.iter().map(|(name, value)| (name.clone(), value.to_string())).collect();
        let model = build::<P>(&Plan { set: &set, ..Plan::default() }, Vec::new())?.0.protocol().model();
        let invariants = model.claims().into_iter().filter(|claim| matches!(claim.formula, Formula::Always(_)));
        let names: Vec<_> = invariants.map(|claim| claim.name).filter(must_hold).collect();
        if names.is_empty() {
            continue;
        }
        let model = Arc::new(model);
        let outcome = check(&model, |name| names.contains(&name), &options, watch).map_err(refused)?;
        if conclude(&cluster.bound, &outcome, found) {
            break;
        }
    }
    Ok(())
}

/// Adds the outcome of the model's search at a bound to the result. Returns whether an invariant is violated.
fn conclude(bound: &str, outcome: &Outcome, found: &mut Conformance) -> bool {
    found.seconds += outcome.elapsed.as_secs_f64();
    let violated = outcome.properties.iter().find_map(|property| Some((&property.name, property.counterexample()?)));
    if let Some((name, behaviour)) = violated {
        let steps = UNSTYLED.behaviour(&behaviour.steps, None).join("\n  ");
        found.verdict = Verdict::Violated;
        let advice = "the code follows the model, so correct the model first".to_owned();
        let why = format!("the model violates its own property at this bound:\n  {steps}");
        let (at, events) = (bound.to_owned(), behaviour.steps.len() - 1);
        found.divergence = Some(FoundDivergence { at, events, ..FoundDivergence::new(name, advice, why) });
    } else if let Some(cut) = &outcome.cut {
        found.verdict = Verdict::Incomplete;
        if !matches!(cut, Cut::Interrupted) {
            *found
                .left_out
                .entry("bounds at which the model is too large (limit it in `within_boundary`)")
                .or_default() += 1;
        }
    }
    violated.is_some()
}

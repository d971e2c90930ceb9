//! The initial states of a search.

use super::failure::Failed;
use super::round::print_and_offer;
use super::state::SearchState;
use crate::identity::{Print, Selected};
use crate::model::{AnyState, Evidence, OrderedModel};
use crate::paths::ModelPanic;
use crate::runtime::panics::{isolate, tolerate};
use proofmark_vocabulary::Model;
use std::collections::HashSet;
use std::sync::atomic::Ordering::Relaxed;

/// An initial state within the boundary.
pub(crate) struct Initial {
    /// Its index among all initial states.
    pub(crate) index: usize,
    pub(crate) state: AnyState,
    pub(crate) print: Print,
}

/// Returns the distinct initial states within the boundary, up to the limit on states. Counts them as generated, and
/// judges the refinements in them.
pub(crate) fn initial_states(search: &mut SearchState<'_>) -> Result<Vec<Initial>, Failed> {
    let model = search.model();
    let states = initial_within_boundary(model)?;
    search.tally.generated += states.len() as u64;
    let limit = search.options.max_states.unwrap_or(u64::MAX).max(1);
    let round = search.round();
    let mut prints = HashSet::new();
    let mut distinct = Vec::new();
    let mut selected = Selected::new(round.rate);
    for (index, state) in states {
        if distinct.len() as u64 >= limit {
            break;
        }
        let print = examine(model, index, || print_and_offer(search.any, &round, &state, Some(&mut selected)))?;
        if prints.insert(print) {
            distinct.push(Initial { index, state, print });
        }
    }
    if let Some(collision) = search.sample.merge(selected) {
        return Err(Failed::Collided(collision));
    }
    if let Some(hold) = search.invariants_hold {
        hold.fetch_and(tolerate(|| judge_invariants(search, &distinct)) == Some(true), Relaxed);
    }
    for (number, Initial { index, state, .. }) in (0..).zip(&distinct) {
        examine(model, *index, || {
            for (claim, divergence) in search.claims.initial_divergences(state) {
                search.findings.offer(claim, || Evidence::State(number, Some(divergence)));
            }
        })?;
    }
    Ok(distinct)
}

/// Tests the invariants as the search does in each successor, and returns whether they hold.
fn judge_invariants(search: &mut SearchState<'_>, states: &[Initial]) -> bool {
    for invariant in search.claims.of_states(&search.findings).iter().filter(|claim| !claim.deciding) {
        if let Some(number) = states.iter().position(|initial| !(invariant.predicate)(search.any, &initial.state)) {
            search.of_successors.offer(invariant.claim, || Evidence::State(number as u64, None));
        }
    }
    search.of_successors.is_empty()
}

/// Returns the initial states within the boundary, each with its index among all initial states.
pub(crate) fn initial_within_boundary(model: OrderedModel<'_>) -> Result<Vec<(usize, AnyState)>, ModelPanic> {
    let states = isolate(|| model.initial());
    let states = states.map_err(|panic| ModelPanic::during("listing the initial states", panic))?;
    let mut within = Vec::new();
    for (index, state) in states.into_iter().enumerate() {
        if examine(model, index, || model.any.within_boundary(&state))? {
            within.push((index, state));
        }
    }
    Ok(within)
}

/// Asks the model about the initial state with this index.
fn examine<T>(model: OrderedModel<'_>, index: usize, ask: impl FnOnce() -> T) -> Result<T, ModelPanic> {
    isolate(ask).map_err(|panic| ModelPanic::in_initial_state(model, index, panic))
}

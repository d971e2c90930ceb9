//! The initial states of a search.

use crate::any_model::{AnyModel, AnyState};
use crate::claims::Evidence;
use crate::compare::sample::Selected;
use crate::crash::Crash;
use crate::fingerprint::Print;
use crate::found::{Failed, Found};
use crate::order::{Order, Unsteady};
use crate::panics::isolate;
use crate::stepper::print_and_offer;
use proofmark_vocabulary::Model;
use std::collections::HashSet;
use std::sync::OnceLock;

/// An initial state within the boundary.
pub(super) struct Initial {
    /// Its index among all initial states.
    pub(super) index: usize,
    pub(super) state: AnyState,
    pub(super) print: Print,
}

/// All initial states, from which paths are followed again. They are listed when the first one is needed.
pub(super) struct Roots {
    pub(super) model: AnyModel,
    pub(super) order: Order,
    states: OnceLock<Vec<AnyState>>,
}

impl Roots {
    pub(super) fn new(model: AnyModel, order: Order) -> Self {
        Self { model, order, states: OnceLock::new() }
    }

    pub(super) fn all(&self) -> &[AnyState] {
        self.states.get_or_init(|| self.order.initial(&self.model))
    }

    pub(super) fn get(&self, index: usize) -> Result<&AnyState, Unsteady> {
        self.all().get(index).ok_or_else(|| Unsteady::new("an initial state is missing"))
    }
}

/// Returns the distinct initial states within the boundary, up to the limit on states. Counts them as generated, and
/// judges the refinements in them.
pub(super) fn initial_states(found: &mut Found<'_>) -> Result<Vec<Initial>, Failed> {
    let asked = (found.any, found.order);
    let states = within_boundary(asked)?;
    found.tally.generated += states.len() as u64;
    let limit = found.options.max_states.unwrap_or(u64::MAX).max(1);
    let (round, mut prints, mut distinct) = (found.round(), HashSet::new(), Vec::new());
    let mut selected = Selected::new(round.rate);
    for (index, state) in states {
        if distinct.len() as u64 >= limit {
            break;
        }
        let print = examine(asked, index, || print_and_offer(found.any, &round, &state, Some(&mut selected)))?;
        if prints.insert(print) {
            distinct.push(Initial { index, state, print });
        }
    }
    if let Some(collision) = found.sample.merge(selected) {
        return Err(Failed::Collided(collision));
    }
    for (number, Initial { index, state, .. }) in (0..).zip(&distinct) {
        examine(asked, *index, || {
            for (claim, divergence) in found.claims.initial_divergences(state) {
                found.findings.offer(claim, || Evidence::State(number, Some(divergence)));
            }
        })?;
    }
    Ok(distinct)
}

/// Returns the initial states within the boundary, each with its index among all initial states.
pub(super) fn within_boundary((model, order): (&AnyModel, Order)) -> Result<Vec<(usize, AnyState)>, Crash> {
    let states = isolate(|| order.initial(model));
    let states = states.map_err(|panic| Crash::during("listing the initial states", panic))?;
    let mut within = Vec::new();
    for (index, state) in states.into_iter().enumerate() {
        if examine((model, order), index, || model.within_boundary(&state))? {
            within.push((index, state));
        }
    }
    Ok(within)
}

/// Asks the model about the initial state with this index.
fn examine<T>(asked: (&AnyModel, Order), index: usize, ask: impl FnOnce() -> T) -> Result<T, Crash> {
    isolate(ask).map_err(|panic| Crash::in_initial_state(asked, index, panic))
}

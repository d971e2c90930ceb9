//! The initial states of a search.

use crate::any_model::AnyState;
use crate::claims::Evidence;
use crate::crash::Crash;
use crate::fingerprint::Print;
use crate::found::Found;
use crate::panics::isolate;
use crate::stepper::print;
use proofmark_vocabulary::Model;
use std::collections::HashSet;

/// An initial state within the boundary.
pub(super) struct Initial {
    /// Its index among all initial states.
    pub(super) index: usize,
    pub(super) state: AnyState,
    pub(super) print: Print,
}

/// Returns the distinct initial states within the boundary, up to the limit on states. Counts them as generated, and
/// judges the refinements in them.
pub(super) fn initial_states(found: &mut Found<'_>) -> Result<Vec<Initial>, Crash> {
    let (model, order) = (found.any, found.order);
    let states = isolate(|| order.initial(model));
    let states = states.map_err(|panic| Crash::during("listing the initial states", panic))?;
    let limit = found.options.max_states.unwrap_or(u64::MAX).max(1);
    let (mut prints, mut distinct) = (HashSet::new(), Vec::new());
    for (index, state) in states.into_iter().enumerate() {
        let examined = isolate(|| {
            if !model.within_boundary(&state) {
                return;
            }
            found.tally.generated += 1;
            let number = distinct.len() as u64;
            if number >= limit {
                return;
            }
            let print = print(model, &found.round(), &state);
            if !prints.insert(print) {
                return;
            }
            for (claim, divergence) in found.claims.initial_divergences(&state) {
                found.findings.offer(claim, || Evidence::State(number, Some(divergence)));
            }
            distinct.push(Initial { index, state, print });
        });
        examined.map_err(|panic| Crash::in_initial_state((model, order), index, panic))?;
    }
    Ok(distinct)
}

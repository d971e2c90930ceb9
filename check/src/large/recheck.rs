//! Compares all states of a small search, which its workers cannot do: each sees only the states that it generates, and
//! none those from before a checkpoint.

use crate::Collision;
use crate::compare::sample::{MOST_STATES, Sample, Selected};
use crate::found::Found;
use crate::panics::isolate;
use crate::stepper::print_and_offer;
use proofmark_vocabulary::{Describe, Model};

/// Generates the states of a finished search again, in this process, if they are few. Returns whether it has compared
/// them all.
///
/// # Errors
/// When two of them are unequal and have the same fingerprint.
pub(super) fn recheck(found: &Found<'_>) -> Result<bool, Collision> {
    if found.distinct > MOST_STATES as u64 || found.any.hash_omits().is_some() {
        return Ok(false);
    }
    // The search has reported the panics that count.
    isolate(|| compare_all(found)).unwrap_or(Ok(false))
}

fn compare_all(found: &Found<'_>) -> Result<bool, Collision> {
    let (model, round, mut sample) = (found.any, found.round(), Sample::new(found.options.memory));
    let (mut states, mut expanded) = (Vec::new(), 0);
    let mut successors = found.order.initial(model);
    loop {
        for state in successors.drain(..).filter(|state| model.within_boundary(state)) {
            let mut selected = Selected::new(sample.rate());
            let print = print_and_offer(model, &round, &state, Some(&mut selected));
            let is_new = !sample.contains(print);
            sample.merge(selected).map_or(Ok(()), Err)?;
            if !sample.is_complete() || round.stop.now() {
                return Ok(false);
            }
            if is_new {
                states.push(state);
                // This lets the sample weigh the states as they grow.
                if states.len().is_power_of_two() {
                    sample.begin_level(0);
                }
            }
        }
        let Some(state) = states.get(expanded).filter(|_| (expanded as u64) < found.explored) else { return Ok(true) };
        expanded += 1;
        let mut actions = Vec::new();
        found.order.list(model, state, &mut actions);
        successors.extend(actions.into_iter().filter_map(|action| model.next_state(state, action)));
    }
}

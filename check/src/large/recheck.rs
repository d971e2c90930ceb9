//! Compares the first states of a search with each other, which its workers cannot do: each sees only the states that
//! it generates, and none those from before a checkpoint.

use crate::collections::distinct::Distinct;
use crate::identity::{Key, Sample, Selected};
use crate::results::{Collision, Compared};
use crate::runtime::panics::isolate;
use crate::search::{SearchState, print_and_offer};
use proofmark_vocabulary::Model;

/// The result of generating states again in this process.
pub(super) enum Rechecked {
    /// Two states have the same fingerprint exactly if they are equal.
    All,
    /// There are too many states to check again, or the search was stopped.
    Undecided,
    /// Two of them are unequal and have the same fingerprint.
    Collided(Collision),
    /// Two of them are equal and have different texts, so a search by text may never end.
    TextsDiffer,
}

/// Generates and compares the initial states, and the successors of the first `parents` states.
pub(super) fn recheck(search: &SearchState<'_>, parents: u64) -> Rechecked {
    let sample = Sample::new(search.any, search.options.memory);
    if !sample.may_hold(search.distinct) || search.any.compared() != Compared::Sample {
        return Rechecked::Undecided;
    }
    // The search reports the panics that count.
    isolate(|| compare(search, sample, parents as usize)).unwrap_or(Rechecked::Undecided)
}

fn compare(search: &SearchState<'_>, mut sample: Sample, parents: usize) -> Rechecked {
    let (model, round) = (search.any, search.round());
    let (mut states, mut expanded) = (Distinct::of([]), 0);
    let mut successors = search.order.initial(model);
    loop {
        for state in successors.drain(..).filter(|state| model.within_boundary(state)) {
            let mut selected = Selected::new(sample.rate());
            let is_new = !sample.contains(print_and_offer(model, &round, &state, Some(&mut selected)));
            if let Some(collision) = sample.merge(selected) {
                return Rechecked::Collided(collision);
            }
            if !sample.is_complete() || round.stop.now() {
                return Rechecked::Undecided;
            }
            let known = states.all().len();
            if is_new && (states.insert(state) as usize) < known && matches!(search.key, Key::Text) {
                return Rechecked::TextsDiffer;
            }
        }
        let Some(state) = states.all().get(expanded).filter(|_| expanded < parents) else { return Rechecked::All };
        expanded += 1;
        let actions = search.model().actions(state);
        successors.extend(actions.into_iter().filter_map(|action| model.next_state(state, action)));
    }
}

//! Generates the states of a small search on disk or with several processes again, and compares all of them with `==`.
//!
//! A worker of such a search sees only the states that it generates, and none from before a checkpoint.

use crate::collections::distinct::Distinct;
use crate::identity::{Key, Sample, Selected};
use crate::results::{Collision, Compared};
use crate::runtime::panics::isolate;
use crate::search::{SearchState, print_and_offer};
use proofmark_vocabulary::Model;
use std::collections::VecDeque;
use std::time::Instant;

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
    let sample = Sample::for_recheck(search.any, search.options.memory);
    if !sample.may_hold(search.distinct) || search.any.compared() != Compared::Sample {
        return Rechecked::Undecided;
    }
    // The search reports the panics that count.
    isolate(|| compare(search, sample, parents as usize)).unwrap_or(Rechecked::Undecided)
}

fn compare(search: &SearchState<'_>, mut sample: Sample, parents: usize) -> Rechecked {
    let model = search.any;
    let round = search.round();
    let mut with_distinct_texts = Distinct::of([]);
    let mut queue = VecDeque::new();
    let mut expanded = 0;
    let mut measured = Instant::now();
    let mut successors = search.order.initial(model);
    loop {
        for state in successors.drain(..).filter(|state| model.within_boundary(state)) {
            let mut selected = Selected::new(sample.rate());
            let is_new = !sample.contains(print_and_offer(model, &round, &state, Some(&mut selected)));
            if let Some(collision) = sample.merge(selected) {
                return Rechecked::Collided(collision);
            }
            if !sample.is_complete() || !sample.may_hold(search.distinct) || round.stop.now() {
                return Rechecked::Undecided;
            }
            if !is_new {
                continue;
            }

            let known = with_distinct_texts.all().len();
            if matches!(search.key, Key::Text) && (with_distinct_texts.insert(state.clone()) as usize) < known {
                return Rechecked::TextsDiffer;
            }
            queue.push_back(state);
        }

        if expanded == parents {
            return Rechecked::All;
        }
        // The sample's budget does not see the memory that states own on the heap.
        if round.stop.exceeds_memory(&mut measured) {
            return Rechecked::Undecided;
        }
        let Some(state) = queue.pop_front() else { return Rechecked::All };
        expanded += 1;
        let actions = search.model().actions(&state);
        successors.extend(actions.into_iter().filter_map(|action| model.next_state(&state, action)));
    }
}

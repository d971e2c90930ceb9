//! Judges properties that read a variable which `==` omits.
//!
//! A search expands one of the states that count as equal, and tests the invariants in all that it generates. So it
//! misses a violation that needs several steps through the others, such as a hidden counter that reaches three. Keeping
//! all those states apart may never end, since such a variable is often a history. So a small search does that, and
//! random walks go deeper. Any violation that they find is a real behaviour.
//!
//! Both ignore a panic of the model, since a variable that nothing reads may well overflow.

use super::Check;
use crate::control::{Engine, Identity, Options};
use crate::identity::{Key, Sample};
use crate::model::{Order, OrderedModel};
use crate::results::{Cut, Finding, Outcome};
use crate::runtime::panics::tolerate;
use crate::search::{BreadthFirst, Observed, SearchState, evaluation};
use crate::simulate::{Walks, simulate};

impl Check<'_> {
    /// If a search has merged states that differ, adds the discoveries that this has hidden.
    pub(super) fn judge_omitted_variables(&self, outcome: &mut Outcome) {
        let has_merged = outcome.comparison.is_equality_partial || outcome.comparison.hash_omits.is_some();
        let is_wanted = self.options.engine == Engine::Native && self.options.identity != Identity::Fingerprints;
        if !has_merged || !is_wanted || !Cut::is_bound_or_none(outcome.cut.as_ref()) {
            return;
        }

        if let Some(mut by_text) = self.search_by_text(LEAST_STATES + outcome.distinct / STATES_PER_FURTHER) {
            let cut = by_text.cut.take();
            outcome.add_discoveries(by_text);
            match cut {
                None => return,
                Some(Cut::Timeout(_) | Cut::Memory(_) | Cut::Interrupted) => outcome.cut = cut,
                Some(_) => {}
            }
        }
        // A walk would leave the test's bound.
        if outcome.cut.is_none()
            && let Some(walked) = self.walk(outcome)
        {
            outcome.cut = walked.cut.clone().filter(|cut| matches!(cut, Cut::Timeout(_) | Cut::Interrupted));
            outcome.add_discoveries(walked);
        }
    }

    /// Searches up to so many states, and keeps those apart whose `Debug` texts differ.
    fn search_by_text(&self, states: u64) -> Option<Outcome> {
        let max_states = Some(self.options.max_states.map_or(states, |limit| limit.min(states)));
        let options = &Options { max_states, symmetry: false, ..self.options.clone() };
        let search_in = |order| {
            self.once(&mut |stepper, of_graph| {
                let model = OrderedModel { any: self.any, order };
                let mut search = SearchState::new(model, Key::Text, self.claims, options, self.watch, self.started);
                search.sample = Sample::none();
                let mut breadth = BreadthFirst::new(stepper, search, &[])?;
                let ended = breadth.run();
                let (search, cut) = breadth.finish(ended);
                evaluation::outcome(search, cut?, stepper.witnessed(), of_graph, &mut Observed::default())
            })
        };
        [Order::Listed, Order::Sorted].into_iter().find_map(|order| tolerate(|| search_in(order))?.ok())
    }

    /// Tests the safety properties that still seem to hold in random walks.
    fn walk(&self, outcome: &Outcome) -> Option<Outcome> {
        let is_liveness = |at: usize| self.claims.list.get(at).is_some_and(|claim| claim.formula.needs_graph());
        let open: Vec<_> = (0..self.claims.len())
            .filter(|&at| matches!(outcome.properties[at].finding, Finding::Holds))
            .filter(|&at| !self.claims.is_can(at) && !is_liveness(at))
            .map(|at| self.claims.name(at))
            .collect();
        if open.is_empty() {
            return None;
        }

        let walks = Walks { count: Some(WALKS), compares_texts: true, ..Walks::default() };
        let walked =
            tolerate(|| simulate(self.any.original(), &|name| open.contains(&name), self.options, &walks, self.watch));
        Some(walked?.ok()?.outcome)
    }
}

/// The search by text has so many states, and one more for each [`STATES_PER_FURTHER`] of the complete search. Writing
/// and reading a text takes far longer than a step.
const LEAST_STATES: u64 = 2_048;
const STATES_PER_FURTHER: u64 = 16;

const WALKS: u64 = 64;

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
use crate::results::{Finding, Outcome};
use crate::runtime::panics::tolerate;
use crate::search::{BreadthFirst, Observed, SearchState, evaluation};
use crate::simulate::{Walks, simulate};
use std::time::Instant;

impl Check<'_> {
    /// If a complete search has merged states that differ, adds the violations of the properties that seemed to hold.
    pub(super) fn judge_omitted_variables(&self, outcome: &mut Outcome) {
        let has_merged = outcome.comparison.is_equality_partial || outcome.comparison.hash_omits.is_some();
        let is_wanted = self.options.engine == Engine::Native && self.options.identity != Identity::Fingerprints;
        if !has_merged || !is_wanted || outcome.cut.is_some() {
            return;
        }

        let by_text = self.search_by_text(LEAST_STATES + outcome.distinct / STATES_PER_FURTHER);
        let is_complete = by_text.as_ref().is_some_and(|by_text| by_text.cut.is_none());
        add_violations(outcome, by_text);
        if !is_complete {
            let walked = self.walk(outcome);
            add_violations(outcome, walked);
        }
    }

    /// Searches so many states, and keeps those apart whose `Debug` texts differ.
    fn search_by_text(&self, states: u64) -> Option<Outcome> {
        let options = &Options { max_states: Some(states), symmetry: false, ..self.options.clone() };
        let search_in = |order| {
            self.once(&mut |stepper, of_graph| {
                let model = OrderedModel { any: self.any, order };
                let mut search = SearchState::new(model, Key::Text, self.claims, options, &(), Instant::now());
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
            tolerate(|| simulate(self.any.original(), &|name| open.contains(&name), self.options, &walks, &()));
        Some(walked?.ok()?.outcome)
    }
}

/// Takes over the counterexamples of another outcome for the properties that have none.
fn add_violations(outcome: &mut Outcome, other: Option<Outcome>) {
    for found in other.into_iter().flat_map(|other| other.properties) {
        let property = outcome.properties.iter_mut().find(|property| property.name == found.name);
        if let Some(property) = property
            && property.counterexample().is_none()
            && found.counterexample().is_some()
        {
            property.finding = found.finding;
        }
    }
}

/// The search by text has so many states, and one more for each [`STATES_PER_FURTHER`] of the complete search. Writing
/// and reading a text takes far longer than a step.
const LEAST_STATES: u64 = 2_048;
const STATES_PER_FURTHER: u64 = 16;

const WALKS: u64 = 64;

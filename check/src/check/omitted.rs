//! Judges properties that read a variable which `==` omits.
//!
//! A search expands one of the states that count as equal, and tests the invariants in all that it generates. So it
//! misses a violation that needs several steps through the others, such as a hidden counter that reaches three. Random
//! walks never merge states, and any violation that they find is a real behaviour.

use super::Check;
use crate::control::{Engine, Identity};
use crate::results::{Finding, Outcome};
use crate::simulate::{Walks, simulate};

impl Check<'_> {
    /// Runs random walks if a complete search has merged states that differ, and adds their violations of the safety
    /// properties that seemed to hold.
    pub(super) fn judge_omitted_variables(&self, outcome: &mut Outcome) -> Result<(), String> {
        let has_merged = outcome.comparison.is_equality_partial || outcome.comparison.hash_omits.is_some();
        let is_wanted = self.options.engine == Engine::Native && self.options.identity != Identity::Fingerprints;
        if !has_merged || !is_wanted || outcome.cut.is_some() {
            return Ok(());
        }

        let is_liveness = |at: usize| self.claims.list.get(at).is_some_and(|claim| claim.formula.needs_graph());
        let open: Vec<_> = (0..self.claims.len())
            .filter(|&at| matches!(outcome.properties[at].finding, Finding::Holds))
            .filter(|&at| !self.claims.is_can(at) && !is_liveness(at))
            .map(|at| self.claims.name(at))
            .collect();
        if open.is_empty() {
            return Ok(());
        }

        let walks = Walks { count: Some(WALKS), compares_texts: true, ..Walks::default() };
        let walked = simulate(self.any.original(), &|name| open.contains(&name), self.options, &walks, &())?;
        for violated in walked.outcome.properties.into_iter().filter(|property| property.counterexample().is_some()) {
            if let Some(property) = outcome.properties.iter_mut().find(|property| property.name == violated.name) {
                property.finding = violated.finding;
            }
        }
        Ok(())
    }
}

const WALKS: u64 = 64;

//! Each liveness and `can` property is able to fail, so that its *holds* says something.
//!
//! `verify` shows this for a property that kills a mutant or that a bound expects to fail. Each other one needs a
//! [`Refutation`].

use super::{Claims, assert_no_flaws, case, check_property};
use proofmark_harness::registry::ModelEntry;
use proofmark_harness::verdict::PropertyVerdict;
use proofmark_vocabulary::Link;
use rayon::prelude::*;
use std::collections::BTreeSet;

/// A mutant or constants with which a property fails.
pub(crate) struct Refutation {
    property: &'static str,
    bound: Option<&'static str>,
    set: &'static str,
    mutant: Option<&'static str>,
}

impl Refutation {
    pub(crate) const fn of(property: &'static str) -> Self {
        Self { property, bound: None, set: "", mutant: None }
    }

    /// Chooses the bound. The default is that of the mutant, or else the first.
    pub(crate) const fn at(self, bound: &'static str) -> Self {
        Self { bound: Some(bound), ..self }
    }

    /// Changes constants, such as `terms=1 blank=false`.
    pub(crate) const fn set(self, set: &'static str) -> Self {
        Self { set, ..self }
    }

    pub(crate) const fn mutant(self, mutant: &'static str) -> Self {
        Self { mutant: Some(mutant), ..self }
    }

    fn flaw(&self, entry: &ModelEntry) -> Option<String> {
        let judged = check_property(&case(entry.name, self.bound, self.set, self.mutant), self.property);
        let failure = if judged.kind == "can" { PropertyVerdict::Unmet } else { PropertyVerdict::Violated };
        if judged.verdict == failure {
            return None;
        }
        Some(format!("`{}` should be {failure:?}, but is {:?}", self.property, judged.verdict))
    }
}

fn properties_that_never_fail(entry: &ModelEntry, claims: &Claims) -> Vec<String> {
    let stated = entry.bounds.iter().flat_map(|bound| case(entry.name, Some(bound.name), "", None).claims());
    let needing: BTreeSet<_> =
        stated.filter(|claim| claim.needs_graph || claim.kind == "can").map(|claim| claim.name).collect();

    let mut failing: BTreeSet<_> = claims.refutations.iter().map(|refutation| refutation.property).collect();
    failing.extend(entry.mutants.iter().flat_map(|mutant| mutant.evidence(Link::Model)));
    failing.extend(entry.bounds.iter().flat_map(|bound| bound.expected.iter().copied()));

    needing.difference(&failing).map(|name| format!("no mutant, bound or refutation makes `{name}` fail")).collect()
}

#[test]
fn each_liveness_and_can_property_has_a_way_to_fail() {
    assert_no_flaws(properties_that_never_fail);
}

#[test]
fn refutations_make_their_properties_fail() {
    assert_no_flaws(|entry, claims| claims.refutations.par_iter().filter_map(|row| row.flaw(entry)).collect());
}

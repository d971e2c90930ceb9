//! Each fault or feature that a bound switches on occurs at that bound.
//!
//! Random walks show most features. A search for the others ends as soon as it shows them, so the largest bounds are
//! tested too.

use super::{Claims, assert_no_flaws, case, options};
use proofmark_check::simulate::{Walks, simulate};
use proofmark_harness::check::{Finding, Options, Outcome};
use proofmark_harness::registry::{Case, ModelEntry};
use proofmark_test_support::{is_deep, leave_to_deep};
use proofmark_vocabulary::{Bound, Describe, Profile};
use rayon::prelude::*;

/// A constant of a model, and the evidence that it has an effect. A constant may have several rows.
pub(crate) struct Feature {
    constant: &'static str,
    /// The values that switch it off.
    off: &'static [&'static str],
    evidence: Evidence,
}

enum Evidence {
    None,
    Actions(&'static [&'static str]),
    Property(&'static str),
    OtherCounts,
}

impl Feature {
    /// Declares a constant that switches nothing on, such as the number of servers.
    pub(crate) const fn size(constant: &'static str) -> Self {
        Self::new(constant, Evidence::None)
    }

    /// Requires that each of these kinds of action fires, and that the model does not list it as switched off.
    pub(crate) const fn fires(constant: &'static str, kinds: &'static [&'static str]) -> Self {
        Self::new(constant, Evidence::Actions(kinds))
    }

    /// Requires that a state satisfies this `can` property.
    pub(crate) const fn reaches(constant: &'static str, property: &'static str) -> Self {
        Self::new(constant, Evidence::Property(property))
    }

    /// Requires other counts of actions than with the constant switched off. This is for a feature that only changes
    /// the guards or effects of other actions.
    pub(crate) const fn changes_counts(constant: &'static str) -> Self {
        Self::new(constant, Evidence::OtherCounts)
    }

    /// Names the values that switch the feature off, if they are not `0` and `false`.
    pub(crate) const fn unless(self, off: &'static [&'static str]) -> Self {
        Self { off, ..self }
    }

    const fn new(constant: &'static str, evidence: Evidence) -> Self {
        Self { constant, off: &["0", "false"], evidence }
    }

    fn is_on(&self, case: &Case) -> bool {
        let mut constants = case.constants.iter();
        constants.any(|(name, value)| name == self.constant && !self.off.contains(&value.to_string().as_str()))
    }

    /// Returns the reason why a search with this limit does not show the feature.
    fn missing(&self, entry: &ModelEntry, on: &Case, outcome: &Outcome, max_states: u64) -> Option<String> {
        match self.evidence {
            Evidence::None => None,
            Evidence::Actions(kinds) => {
                let has_fired = |kind| outcome.actions.iter().any(|action| action.name == kind && action.generated > 0);
                kinds.iter().find(|&&kind| !has_fired(kind)).map(|kind| format!("`{kind}` never fires"))
            }
            Evidence::Property(name) => {
                let property = outcome.properties.iter().find(|property| property.name == name);
                match property.map(|property| &property.finding) {
                    Some(Finding::Holds) => None,
                    _ => Some(format!("no state satisfies `{name}`")),
                }
            }
            Evidence::OtherCounts => {
                let Some(off) = self.switched_off(entry, &on.bound) else {
                    return Some("the model refuses to switch it off".to_owned());
                };
                if counts(&search(&off, max_states)) == counts(outcome) {
                    return Some("the counts of actions are the same without it".to_owned());
                }
                None
            }
        }
    }

    /// Returns the bound with the first value of `off` that the model accepts.
    fn switched_off(&self, entry: &ModelEntry, bound: &Bound) -> Option<Case> {
        let with = |value: &str| entry.case(Some(bound.name), &[(self.constant.to_owned(), value.to_owned())], None);
        self.off.iter().find_map(|value| with(value).ok())
    }
}

/// Searches some states, and judges only the `can` properties.
fn search(case: &Case, max_states: u64) -> Outcome {
    let options = Options { max_states: Some(max_states), ..options() };
    case.subject.check(&is_can(case), &options, &()).expect("the options fit")
}

/// Takes random walks with a fixed seed, and judges only the `can` properties.
fn walk(case: &Case, count: u64) -> Outcome {
    let mut walks = Walks::default();
    walks.count = Some(count);
    walks.length = WALK_LENGTH;
    simulate(&case.subject.model(), &is_can(case), &options(), &walks, &()).expect("the options fit").outcome
}

fn is_can(case: &Case) -> impl Fn(&str) -> bool {
    let claims = case.subject.claims();
    move |name| claims.iter().any(|claim| claim.name == name && claim.kind == "can")
}

fn counts(outcome: &Outcome) -> Vec<(u64, Option<u64>)> {
    outcome.actions.iter().map(|action| (action.generated, action.distinct)).collect()
}

fn missing_features(entry: &ModelEntry, claims: &Claims, bound: &Bound) -> Vec<String> {
    let on = case(entry.name, Some(bound.name), "", None);
    let flaw = |feature: &Feature, reason: &str| format!("`{}` sets `{}`, but {reason}", bound.name, feature.constant);
    let mut pending: Vec<_> = claims.features.iter().filter(|feature| feature.is_on(&on)).collect();

    let mut flaws = Vec::new();
    let excused = on.subject.model().switched_off();
    for feature in &pending {
        if let Evidence::Actions(kinds) = feature.evidence
            && let Some(kind) = kinds.iter().find(|kind| excused.contains(kind))
        {
            flaws.push(flaw(feature, &format!("the model lists `{kind}` as switched off")));
        }
    }

    let mut max_states = MIN_STATES;
    while flaws.is_empty() && !pending.is_empty() {
        if max_states > QUICK_STATES && bound.profile == Profile::Deep && !is_deep() {
            let constants: Vec<_> = pending.iter().map(|feature| feature.constant).collect();
            leave_to_deep(&[format!("{} of {} at {}", constants.join(" and "), entry.name, bound.name)]);
            break;
        }

        let outcome = search(&on, max_states);
        let is_last = outcome.cut.is_none() || max_states >= MAX_STATES;
        for feature in std::mem::take(&mut pending) {
            match feature.missing(entry, &on, &outcome, max_states) {
                Some(reason) if is_last => {
                    flaws.push(flaw(feature, &format!("{reason} ({} states)", outcome.distinct)));
                }
                Some(_) => pending.push(feature),
                None => {}
            }
        }

        // Walks soon reach depths for which a search needs millions of states. Their counts cannot be compared.
        let needs_counts = |feature: &&Feature| matches!(feature.evidence, Evidence::OtherCounts);
        if !pending.iter().all(needs_counts) {
            let walked = walk(&on, max_states / WALK_LENGTH);
            pending
                .retain(|feature| needs_counts(feature) || feature.missing(entry, &on, &walked, max_states).is_some());
        }
        max_states *= 4;
    }
    flaws
}

#[test]
fn each_constant_is_a_size_or_has_evidence() {
    assert_no_flaws(|entry, claims| {
        let constants: Vec<_> = entry.constants.iter().map(|constant| constant.name).collect();
        let rows: Vec<_> = claims.features.iter().map(|feature| feature.constant).collect();
        let unmatched = constants.iter().chain(&rows).filter(|name| constants.contains(name) != rows.contains(name));
        unmatched.map(|name| format!("`{name}` must be both a constant and a row of `features`")).collect()
    });
}

#[test]
fn each_feature_occurs_at_each_bound_that_switches_it_on() {
    assert_no_flaws(|entry, claims| {
        entry.bounds.par_iter().flat_map_iter(|bound| missing_features(entry, claims, bound)).collect()
    });
}

/// Maximum number of states in a random walk.
const WALK_LENGTH: u64 = 64;
/// Limit of the first search at a bound.
const MIN_STATES: u64 = 1 << 10;
/// Limit at a bound that only `.ci/deep` checks, unless that runs this test.
const QUICK_STATES: u64 = 1 << 14;
/// Limit after which a feature counts as missing.
const MAX_STATES: u64 = 1 << 22;

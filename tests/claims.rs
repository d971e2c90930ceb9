//! Our models show what they claim.
//!
//! `verify` checks whether a property fails. These tests check why it fails, that a bound exercises what it switches
//! on, and that a property could fail at all.
//!
//! Two programs include this module. `main_models.rs` has the tables in `claims/main_models`, and `all.rs` those in
//! `claims/models`.

mod features;
mod refutations;
mod stories;

pub(crate) use features::Feature;
use proofmark_harness::check::Options;
use proofmark_harness::registry::{Case, ModelEntry};
use proofmark_harness::verdict::{JudgedProperty, Judgement};
use rayon::prelude::*;
pub(crate) use refutations::Refutation;
pub(crate) use stories::Story;

/// The tables of one model.
pub(crate) struct Claims {
    pub(crate) model: &'static str,
    pub(crate) stories: &'static [Story],
    pub(crate) features: &'static [Feature],
    pub(crate) refutations: &'static [Refutation],
}

/// Fails with all flaws that `flaws_of` finds in the models.
fn assert_no_flaws(flaws_of: fn(&ModelEntry, &Claims) -> Vec<String>) {
    let named_flaws = |entry: &ModelEntry| {
        let flaws = match crate::tables::ALL.iter().find(|claims| claims.model == entry.name) {
            Some(claims) => flaws_of(entry, claims),
            None => vec!["add its tables to tests/claims".to_owned()],
        };
        flaws.iter().map(|flaw| format!("{}: {flaw}", entry.name)).collect::<Vec<_>>()
    };

    let registry = crate::registry();
    let entries = registry.models().par_iter().filter(|entry| crate::is_tested_here(entry.name));
    let flaws: Vec<_> = entries.flat_map_iter(named_flaws).collect();
    assert!(flaws.is_empty(), "\n{}", flaws.join("\n"));
}

/// Builds a model as `check` does. `set` has changed constants, such as `terms=1 blank=false`.
pub(crate) fn case(model: &str, bound: Option<&str>, set: &str, mutant: Option<&str>) -> Case {
    let pairs = set.split_whitespace().map(|pair| pair.split_once('=').expect("a constant is set by NAME=VALUE"));
    let set: Vec<_> = pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
    let registry = crate::registry();
    let case = registry.find(model).and_then(|entry| entry.case(bound, &set, mutant));
    case.unwrap_or_else(|error| panic!("{error}"))
}

/// Checks all properties of a case.
pub(crate) fn check(case: &Case) -> Judgement {
    case.check(&options(), &()).expect("the options fit")
}

/// Checks one property of a case, until it fails.
pub(crate) fn check_property(case: &Case, property: &str) -> JudgedProperty {
    search_property(case, property, &Options { fail_fast: true, ..options() })
}

fn search_property(case: &Case, property: &str, options: &Options) -> JudgedProperty {
    let is_checked = case.claims().iter().any(|claim| claim.name == property);
    assert!(is_checked, "{} does not check `{property}` at `{}`", case.model, case.bound.name);

    let outcome = case.subject.check(&|name| name == property, &case.options(options), &()).expect("the options fit");
    let mut judged = case.judge(options, outcome).properties.into_iter();
    judged.find(|judged| judged.name == property).expect("the property was selected")
}

/// Returns the options of a search. It has one thread, since the searches run in parallel.
fn options() -> Options {
    Options { threads: 1, ..Options::default() }
}

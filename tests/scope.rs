//! Scope of the tests.

use proofmark_harness::registry::{ModelEntry, Registry, SystemEntry};
use proofmark_test_support::leave_to_deep;
use proofmark_vocabulary::{Bound, Profile};
use std::env;

pub(crate) use proofmark_test_support::is_deep;

/// Returns the models and clusters that a test loops over: all, or those that `PROOFMARK_ONLY` names.
pub(crate) fn rows(registry: &Registry) -> Vec<&ModelEntry> {
    registry.models_and_clusters().filter(|row| includes(row.target.0)).collect()
}

/// Returns the bounds of the profile `ci` with at most `max_states`, for each of [`rows`]. If a model has none, a deep
/// run takes its smallest bound, and any other run reports the model as not tested.
pub(crate) fn small_bounds(registry: &Registry, max_states: u64) -> Vec<(&ModelEntry, &Bound)> {
    let states = |bound: &Bound| bound.counts.expect("each bound of the profile `ci` has counts").distinct;
    let mut selected = Vec::new();
    let mut left_out = Vec::new();
    for row in rows(registry) {
        let bounds = row.bounds.iter().filter(|bound| bound.profile == Profile::Ci);
        let smallest = bounds.clone().map(states).min().expect("each model has a bound of the profile `ci`");
        if smallest > max_states && !is_deep() {
            left_out.push(row.name.to_owned());
            continue;
        }
        selected.extend(bounds.filter(|bound| states(bound) <= max_states.max(smallest)).map(|bound| (row, bound)));
    }
    leave_to_deep(&left_out);
    selected
}

/// Returns the systems that a test loops over: all, or those that `PROOFMARK_ONLY` names.
pub(crate) fn systems(registry: &Registry) -> Vec<&SystemEntry> {
    registry.systems().iter().filter(|system| includes(system.name)).collect()
}

/// Returns whether the model or system of that name is tested.
pub(crate) fn includes(name: &str) -> bool {
    only().is_none_or(|only| only.iter().any(|named| named == name))
}

/// Returns the names in `PROOFMARK_ONLY`. If it is set and empty, no model is tested.
fn only() -> Option<Vec<String>> {
    let names: Vec<_> = env::var("PROOFMARK_ONLY").ok()?.split_whitespace().map(ToOwned::to_owned).collect();
    for name in &names {
        assert!(MODELS.contains(&format!("\n| [{name}](")), "PROOFMARK_ONLY: no model or system is named `{name}`");
    }
    Some(names)
}

/// The table of all models, which `pages.rs` compares with the registry. `main_models.rs` registers only a few of them.
const MODELS: &str = include_str!("../docs/reference/models.md");

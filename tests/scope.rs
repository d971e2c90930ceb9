//! How much the tests check.

use proofmark_harness::registry::{Registry, Row, SystemRow};
use std::env;

/// Returns whether `PROOFMARK_DEEP` is set, which asks for the slow and thorough form of each test.
pub(crate) fn is_deep() -> bool {
    env::var_os("PROOFMARK_DEEP").is_some()
}

/// Returns the models and clusters that a test loops over: all, or those that `PROOFMARK_ONLY` names.
pub(crate) fn rows(registry: &Registry) -> Vec<&Row> {
    registry.rows_and_clusters().filter(|row| includes(registry, row.target.0)).collect()
}

/// Returns the systems that a test loops over: all, or those that `PROOFMARK_ONLY` names.
pub(crate) fn systems(registry: &Registry) -> Vec<&SystemRow> {
    registry.systems().iter().filter(|system| includes(registry, system.name)).collect()
}

/// Returns whether the model or system of that name is tested.
pub(crate) fn includes(registry: &Registry, name: &str) -> bool {
    let only = env::var("PROOFMARK_ONLY").unwrap_or_default();
    let only: Vec<_> = only.split_whitespace().collect();
    for named in &only {
        let is_known = registry.rows_and_clusters().any(|row| row.target.0 == *named);
        assert!(is_known, "PROOFMARK_ONLY: no model or system is named `{named}`");
    }
    only.is_empty() || only.contains(&name)
}

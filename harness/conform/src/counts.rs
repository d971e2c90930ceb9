//! Counts by name, such as the steps of each kind of action.

use proofmark_check::internal::compact;
use std::collections::BTreeMap;

/// Number of occurrences of each name.
#[derive(Default)]
pub(crate) struct Counts(pub(crate) BTreeMap<&'static str, u64>);

impl Counts {
    /// Returns a count of zero for each kind, so that those that never occur are listed too.
    pub(crate) fn of_kinds(kinds: &[&'static str]) -> Self {
        Self(compact::collect(kinds.iter().map(|&kind| (kind, 0))))
    }

    /// Counts each of the names once more.
    pub(crate) fn add(&mut self, names: &[&'static str]) {
        for &name in names {
            *self.0.entry(name).or_default() += 1;
        }
    }

    /// Returns the counts, sorted by name.
    pub(crate) fn into_list(self) -> Vec<(&'static str, u64)> {
        self.0.into_iter().collect()
    }
}

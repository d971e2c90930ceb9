//! The saved failures in a report's directory, which `replay`, `pin` and the explorer read.

use crate::report::{WriteError, write_atomically};
use proofmark_conform::links::Link;
use proofmark_registry::internal::file_text;
use proofmark_registry::mutants::MutantResult;
use proofmark_registry::store::Saved;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// The failures whose files the pages link to.
#[derive(Clone, Debug, Default)]
pub struct Files {
    ids: BTreeSet<String>,
    of_mutants: BTreeMap<MutantKey, String>,
}

/// The result of one link for one mutant.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct MutantKey {
    target: String,
    mutant: String,
    link: Link,
}

impl MutantKey {
    fn of(result: &MutantResult) -> Self {
        Self { target: result.target.clone(), mutant: result.mutant.clone(), link: result.link }
    }
}

impl Files {
    /// Writes a failure into the directory of a report, so that the pages link to it.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn write(&mut self, report: &Path, id: &str, saved: &Saved) -> Result<(), WriteError> {
        write_atomically(&report.join(file_in_report(id)), file_text(saved))?;
        self.ids.insert(id.to_owned());
        Ok(())
    }

    /// Records the ID of a mutant's counterexample.
    pub fn add_mutant(&mut self, result: &MutantResult, id: String) {
        self.of_mutants.insert(MutantKey::of(result), id);
    }

    /// Returns the path of a failure below the report's directory, if it was written.
    pub(crate) fn of_id(&self, id: &str) -> Option<String> {
        if self.ids.contains(id) { Some(file_in_report(id)) } else { None }
    }

    /// Returns the path of a mutant's counterexample, if it was written.
    pub(crate) fn of_mutant(&self, result: &MutantResult) -> Option<String> {
        self.of_id(self.of_mutants.get(&MutantKey::of(result))?)
    }
}

/// Returns the path of a failure below the directory of a report.
pub fn file_in_report(id: &str) -> String {
    format!("counterexamples/{id}.json")
}

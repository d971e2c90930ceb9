//! The models and systems that a program offers, and the operations on them by name: checks, replays, mutants and
//! pinned counterexamples.

#![forbid(unsafe_code)]

pub mod corpus;
#[doc(hidden)]
pub mod internal;
pub mod itf;
pub mod mutants;
mod registry;
pub mod replay;
pub mod service;
pub mod store;
pub mod trace;

pub use proofmark_check::internal::{WriteError, write_atomically};
pub use proofmark_conform::internal::SystemEntry;
pub use proofmark_input::names::InputError;
pub use proofmark_row::{Case, Claim, ModelEntry, MutantEntry, Subject, labels};
pub use registry::Registry;

// Former names, which released programs use.
#[doc(hidden)]
pub use self::{ModelEntry as Row, MutantEntry as MutantRow, SystemEntry as SystemRow};

#[doc(hidden)]
impl Registry {
    #[must_use]
    pub fn row(self, entry: ModelEntry) -> Self {
        self.model_entry(entry)
    }

    #[must_use]
    pub fn system_row(self, entry: SystemEntry) -> Self {
        self.system_entry(entry)
    }

    #[must_use]
    pub fn service_row(self, entry: service::ServiceEntry) -> Self {
        self.service_entry(entry)
    }

    pub fn rows(&self) -> &[ModelEntry] {
        self.models()
    }

    pub fn rows_and_clusters(&self) -> impl Iterator<Item = &ModelEntry> + Clone {
        self.models_and_clusters()
    }
}

//! Counterexamples on disk, each named by a hash of its content.
//!
//! A counterexample is kept twice: as `<ID>.json`, which `replay` reads, and as `<ID>.itf.json` for other tools.

pub use proofmark_check::counterexample_file::{SCHEMA, Saved, counterexamples, id};

use crate::internal::itf_text;
use crate::{WriteError, write_atomically};
use proofmark_check::verdict::Judgement;
use proofmark_engine::internal::store;
use std::path::{Path, PathBuf};

/// A directory of stored counterexamples.
#[derive(Clone, Debug)]
pub struct Store {
    directory: PathBuf,
}

impl Store {
    /// Returns the store in `.proofmark/counterexamples` below `directory`.
    pub fn within(directory: &Path) -> Self {
        Self { directory: store::directory(directory) }
    }

    /// Stores every counterexample of a judgement, also in ITF.
    ///
    /// # Errors
    /// The first file that could not be written.
    pub fn keep(&self, judgement: &Judgement) -> Result<(), WriteError> {
        counterexamples(judgement).try_for_each(|(id, saved)| self.keep_one(&id, &saved))
    }

    /// Stores one counterexample, also in ITF.
    ///
    /// # Errors
    /// The first file that could not be written.
    pub fn keep_one(&self, id: &str, saved: &Saved) -> Result<(), WriteError> {
        store::write(&self.directory, id, saved)?;
        write_itf(&self.directory, id, saved)
    }

    /// Returns the path of the counterexample with that ID, whether or not it exists.
    pub fn path(&self, id: &str) -> PathBuf {
        store::path(&self.directory, id)
    }

    /// Returns the stored IDs in order.
    pub fn ids(&self) -> Vec<String> {
        let Ok(files) = std::fs::read_dir(&self.directory) else { return Vec::new() };
        let names = files.flatten().filter_map(|file| file.file_name().into_string().ok());
        let mut ids: Vec<_> = names
            .filter_map(|name| name.strip_suffix(".json").map(ToOwned::to_owned))
            .filter(|id| Path::new(id).extension().is_none_or(|extension| extension != "itf"))
            .collect();
        ids.sort();
        ids
    }
}

/// Writes one counterexample as ITF into `directory`.
///
/// # Errors
/// If the file could not be written.
pub fn write_itf(directory: &Path, id: &str, saved: &Saved) -> Result<(), WriteError> {
    write_atomically(&directory.join(format!("{id}.itf.json")), itf_text(saved))
}

//! Pinned counterexamples: regression tests, each a file in `corpus/`.
//!
//! A counterexample that was found with a bug planted must be reproduced with that bug, or the link that found it has
//! become blind; and the same events must do no harm without it. One that was found without a bug must do no harm.

use crate::internal::Status;
use crate::internal::driver::{self, ReplaySummary};
use crate::internal::pin::{self, Pin};
use crate::replay::load;
use crate::{InputError, Registry};
use proofmark_conform::outcome::ConformVerdict;
use proofmark_engine::internal::gaps::Accepted;
use proofmark_input::excerpt::FileError;
use std::path::{Path, PathBuf};

/// Result of checking a pinned counterexample.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PinnedResult {
    /// The counterexample fails with its planted bug, if it has one, and passes without.
    Holds,
    /// The counterexample fails without a planted bug.
    Fails {
        /// The property.
        property: String,
        /// The property's kind.
        kind: String,
        /// Explanation of the violation, if more is known.
        why: Option<String>,
    },
    /// The counterexample no longer fails with its planted bug, for this reason.
    Blind(String),
}

/// Directory of pinned counterexamples, below the one in which the program runs.
pub const CORPUS: &str = "corpus";

/// Returns the files of a corpus in order, or none if the directory does not exist.
pub fn files(directory: &Path) -> Vec<PathBuf> {
    let Ok(entries) = std::fs::read_dir(directory) else { return Vec::new() };
    let paths = entries.flatten().map(|entry| entry.path());
    let mut files: Vec<_> =
        paths.filter(|path| path.extension().is_some_and(|extension| extension == "json")).collect();
    files.sort();
    files
}

/// Judges a pinned counterexample.
///
/// # Errors
/// If the file is damaged, names what the registry does not have, or has a property that no behaviour can violate; if
/// one of its actions cannot be found; or if judging it would take too long.
pub fn judge(registry: &Registry, path: &Path) -> Result<PinnedResult, FileError> {
    let (saved, case) = load(registry, path)?;
    let refused = |error: InputError| FileError::new(format!("{}: {error}", path.display()));
    if saved.kind == driver::KIND {
        let ReplaySummary { verdict, reason, .. } = ReplaySummary::of_file(
            &driver::replay(registry, &saved, &()).map_err(refused)?,
            path,
            &Accepted::default(),
        );
        return match verdict {
            ConformVerdict::Ok => Ok(PinnedResult::Holds),
            ConformVerdict::Vacuous | ConformVerdict::Incomplete => Err(refused(InputError::new(reason))),
            _ => Ok(PinnedResult::Fails { property: saved.property, kind: saved.kind, why: Some(reason) }),
        };
    }
    match pin::judge(registry, &saved, &case).map_err(refused)? {
        Pin::Judged(Status::Passes { reservation: None }) => Ok(PinnedResult::Holds),
        Pin::Judged(Status::Fails(why)) => Ok(PinnedResult::Fails { property: saved.property, kind: saved.kind, why }),
        Pin::Judged(Status::Stale(why) | Status::Undecided(why) | Status::Passes { reservation: Some(why) }) => {
            Err(refused(InputError::new(why)))
        }
        Pin::Blind(why) => Ok(PinnedResult::Blind(why)),
    }
}

//! Pinned counterexamples: regression tests, each a file in `corpus/`.
//!
//! A counterexample that was found with a bug planted must be reproduced with that bug, or the link that found it has
//! become blind; and the same events must do no harm without it. One that was found without a bug must do no harm.

use crate::internal::driver::{self, ReplaySummary};
use crate::replay::{Replay, departed, load};
use crate::{InputError, Registry};
use proofmark_conform::outcome::ConformVerdict;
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
/// If the file is damaged, names what the registry does not have, or has a property that no behaviour can violate.
pub fn judge(registry: &Registry, path: &Path) -> Result<PinnedResult, FileError> {
    let (saved, case) = load(registry, path)?;
    let refused = |error: InputError| FileError::new(format!("{}: {error}", path.display()));
    if saved.kind == driver::KIND {
        let ReplaySummary { verdict, reason, .. } =
            ReplaySummary::of(&driver::replay(registry, &saved, &()).map_err(refused)?);
        return match verdict {
            ConformVerdict::Ok => Ok(PinnedResult::Holds),
            ConformVerdict::Vacuous | ConformVerdict::Incomplete => Err(refused(InputError::new(reason))),
            ConformVerdict::Violated | ConformVerdict::Diverged => {
                Ok(PinnedResult::Fails { property: saved.property, kind: saved.kind, why: Some(reason) })
            }
        };
    }
    if !case.subject.claims().iter().any(|claim| claim.name == saved.property && claim.kind != "can") {
        return Err(refused(InputError::new(format!(
            "with this file's constants, {} no longer requires `{}` of each behaviour, so the file tests nothing; \
             remove it, or pin a new counterexample",
            saved.model, saved.property
        ))));
    }

    if saved.mutant.is_some() {
        match case.subject.replay(&saved) {
            Replay::Reproduced(_) => {}
            Replay::Harmless(why) | Replay::Undecided(why) => return Ok(PinnedResult::Blind(why)),
            Replay::Changed { step, departure } => {
                let first = departed(&saved, step, &departure).into_iter().next().unwrap_or_default();
                return Ok(PinnedResult::Blind(format!("at step {step}, {}", first.trim_end_matches(':'))));
            }
        }
    }
    let set: Vec<_> = saved.constants.iter().map(|(name, value)| (name.clone(), value.to_string())).collect();
    let clean =
        registry.find(&saved.model).and_then(|entry| entry.case(Some(&saved.bound), &set, None)).map_err(refused)?;

    // Only a replay keeps the loop and the initial state. A rerun also works if the states have changed.
    let judged = match clean.subject.replay(&saved) {
        reproduced @ Replay::Reproduced(_) => reproduced,
        _ => clean.subject.rerun(&saved),
    };
    Ok(match judged {
        Replay::Reproduced(why) => PinnedResult::Fails { property: saved.property, kind: saved.kind, why },
        _ => PinnedResult::Holds,
    })
}

// Former names, which released programs use.
#[doc(hidden)]
pub use self::PinnedResult as Pinned;

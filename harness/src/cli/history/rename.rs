//! The option `--rename OLD=NEW`, which gives the functions of a history the names that a model knows.

#[cfg(test)]
mod tests;

use proofmark_conform::history::{HistoryError, RecordedHistory};
use std::fmt;
use std::str::FromStr;

/// Two names of a function, as a history keeps them: in lower case, and without the colon of a keyword.
#[derive(Clone, Debug)]
pub(super) struct Rename {
    old: String,
    new: String,
}

impl FromStr for Rename {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let name = |name: &str| name.strip_prefix(':').unwrap_or(name).to_ascii_lowercase();
        match text.split('=').map(|part| name(part.trim())).collect::<Vec<_>>().as_slice() {
            [old, new] if !old.is_empty() && !new.is_empty() => Ok(Self { old: old.clone(), new: new.clone() }),
            _ => Err("expected OLD=NEW, such as get=read; repeat the option for each function"),
        }
    }
}

impl fmt::Display for Rename {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}={}", self.old, self.new)
    }
}

/// Refuses two different new names for one function.
pub(super) fn refuse_repeated(renames: &[Rename]) -> Result<(), String> {
    for (at, rename) in renames.iter().enumerate() {
        if let Some(other) = renames[..at].iter().find(|other| other.old == rename.old && other.new != rename.new) {
            return Err(format!("--rename {other} and --rename {rename} contradict each other; remove one"));
        }
    }
    Ok(())
}

pub(super) fn apply(renames: &[Rename], history: RecordedHistory) -> RecordedHistory {
    let names: Vec<_> = renames.iter().map(|rename| (rename.old.as_str(), rename.new.as_str())).collect();
    history.rename_functions(&names)
}

/// Points to the option if the error is that a model does not know a function. Each model then lists the only ones that
/// it has.
pub(super) fn with_hint(error: HistoryError) -> HistoryError {
    if error.is_unknown_function() {
        HistoryError::new(format!("{error}; if the history has other names for them, use --rename OLD=NEW"))
    } else {
        error
    }
}

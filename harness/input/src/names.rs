//! Names and values that users type, and errors that list what there is.

use proofmark_vocabulary::{Constant, Constants, Value};
use std::fmt;

/// Error for a name or value that does not exist or does not fit. Its text says what is wrong and what exists.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InputError(String);

impl InputError {
    /// Returns an error with this text.
    pub fn new(text: impl Into<String>) -> Self {
        Self(text.into())
    }

    /// Returns an error for a name that does not exist. It lists those that do, and suggests a similar one.
    pub fn unknown<'a>(what: &str, name: &str, existing: impl Iterator<Item = &'a str>) -> Self {
        let existing: Vec<_> = existing.collect();
        let list = match existing.as_slice() {
            [] => "there are none".to_owned(),
            all if all.len() <= LISTED => format!("available: {}", all.join(", ")),
            all => format!("available: {}, and {} more", all[..LISTED].join(", "), all.len() - LISTED),
        };
        Self(format!("{}\n  {list}", none_named(what, name, &existing)))
    }

    /// A model has no constant of that name; tells what those are that it has.
    fn unknown_constant(model: &str, name: &str, declared: &[Constant]) -> Self {
        let names: Vec<_> = declared.iter().map(|constant| constant.name).collect();
        let mut list: Vec<_> = declared.iter().map(ToString::to_string).collect();
        if list.is_empty() {
            list.push("there are none".to_owned());
        }
        Self(format!("{}\n  {}", none_named(&format!("constant of {model}"), name, &names), list.join("\n  ")))
    }
}

/// That there is no `what` of that name, and which is near.
fn none_named(what: &str, name: &str, existing: &[&str]) -> String {
    let near = nearest(name, existing).map_or_else(String::new, |near| format!("; did you mean `{near}`?"));
    format!("no {what} is named `{name}`{near}")
}

/// The name most like the one given, if any is alike.
fn nearest<'a>(name: &str, existing: &[&'a str]) -> Option<&'a str> {
    let alike = existing.iter().map(|&other| (strsim::jaro_winkler(name, other), other));
    alike.filter(|(alike, _)| *alike > ALIKE).max_by(|a, b| a.0.total_cmp(&b.0)).map(|(_, other)| other)
}

/// Returns whether `name` is not `known`, but differs from it only in letter case and at most one typing mistake: a
/// wrong, missing or extra character, or two that are swapped.
pub fn is_misspelling(name: &str, known: &str) -> bool {
    name != known
        && name.len().abs_diff(known.len()) <= 1
        && strsim::osa_distance(&name.to_ascii_lowercase(), &known.to_ascii_lowercase()) <= 1
}

impl fmt::Display for InputError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

impl std::error::Error for InputError {}

/// Number of names that an error lists.
const LISTED: usize = 24;

/// Jaro and Winkler's measure, from 0 to 1, above which a name is worth suggesting.
const ALIKE: f64 = 0.8;

/// Returns the constants of a bound with the changes in `set`.
///
/// # Errors
/// Of a name that the model has not, all those that it has; of a value outside its domain, that constant alone.
pub fn choose(
    model: &str,
    declared: &[Constant],
    start: &[(&'static str, Value)],
    set: &[(String, String)],
) -> Result<Constants, InputError> {
    if let Some((unknown, _)) = set.iter().find(|(name, _)| declared.iter().all(|constant| constant.name != name)) {
        return Err(InputError::unknown_constant(model, unknown, declared));
    }
    let set = set.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    Constants::choose(declared, start, set).map_err(|refused| InputError(format!("{model}: {refused}")))
}

//! Names and values that users type, and errors that list what there is.

use std::fmt;

/// Error for a name or value that does not exist or does not fit. Its text says what is wrong and what exists.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InputError {
    problem: String,
    details: Vec<String>,
}

impl InputError {
    /// Returns an error with this text.
    pub fn new(text: impl Into<String>) -> Self {
        Self { problem: text.into(), details: Vec::new() }
    }

    /// Adds lines below the problem, such as what exists or what to do.
    #[must_use]
    pub fn with(mut self, details: impl IntoIterator<Item = String>) -> Self {
        self.details.extend(details);
        self
    }

    /// Returns the first line, which says what is wrong.
    pub fn problem(&self) -> &str {
        &self.problem
    }

    /// Returns the lines below the problem.
    pub fn details(&self) -> &[String] {
        &self.details
    }

    /// Returns an error for a name that does not exist. It lists those that do, and suggests a similar one.
    pub fn unknown<'a>(what: &str, name: &str, existing: impl Iterator<Item = &'a str>) -> Self {
        let existing: Vec<_> = existing.collect();
        let list = match existing.as_slice() {
            all if all.len() <= LISTED => format!("available: {}", all.join(", ")),
            all => format!("available: {}, and {} more", all[..LISTED].join(", "), all.len() - LISTED),
        };
        Self::unknown_with_list(what, name, &existing, &[list])
    }

    /// Returns an error like [`unknown`](Self::unknown), with lines that describe what exists in place of its names.
    pub fn unknown_with_list(what: &str, name: &str, existing: &[&str], lines: &[String]) -> Self {
        let near = nearest(name, existing).map_or_else(String::new, |near| format!("; did you mean `{near}`?"));
        let list = if existing.is_empty() { vec!["there are none".to_owned()] } else { lines.to_vec() };
        Self::new(format!("no {what} is named `{name}`{near}")).with(list)
    }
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
        f.write_str(&self.problem)?;
        self.details.iter().try_for_each(|line| write!(f, "\n  {line}"))
    }
}

impl std::error::Error for InputError {}

/// Number of names that an error lists.
const LISTED: usize = 24;

/// Jaro and Winkler's measure, from 0 to 1, above which a name is worth suggesting.
const ALIKE: f64 = 0.8;

//! The failure of an incarnation, in words. It has no transcript, since recovered code has no single initial state.

use super::record::{Cause, Fatal, FatalKind, Mismatch, Panicked};
use super::transcript::{RUNTIME_ADVICE, Rule, differences, name_of, on_one_line};
use crate::report::page::{Compared, Place, Value, value_of};
use proofmark_check::AnyState;
use proofmark_check::internal::debug_line;
use proofmark_check::text::{duration, plural};
use std::time::Duration;

/// The way in which an incarnation has failed.
#[derive(Clone, Debug)]
pub struct Symptom {
    /// The broken rule.
    pub rule: Rule,
    /// A clause such as `the code panics`.
    pub summary: String,
    /// The lines of the error, or the values that differ.
    pub details: Vec<String>,
    /// The line of the error or panic.
    pub place: Option<Place>,
    /// The values that differ, for a page.
    pub compared: Option<Compared>,
}

impl Symptom {
    /// Length to which a report abridges each line of the details.
    pub const MAX_CHARACTERS: usize = 400;

    /// Returns the symptom of a call that has not returned in time.
    pub fn hang(timeout: Duration) -> Self {
        Self::new(&Cause::Hang(timeout), &[])
    }

    /// Returns the symptom of a panic.
    pub fn panic(message: String) -> Self {
        Self::new(&Cause::Panic(Panicked::from(message)), &[])
    }

    /// Returns the symptom of a panic with which tokio asks for a runtime.
    pub(super) fn missing_runtime(panic: &str) -> Self {
        let details = panic.lines().take(1).chain(RUNTIME_ADVICE.lines()).map(str::to_owned).collect();
        Self {
            rule: Rule::Undecided,
            summary: "the code needs a tokio runtime".to_owned(),
            details,
            place: None,
            compared: None,
        }
    }

    /// Returns the symptom of a call that has ended its process.
    pub fn fatal(fatal: Fatal) -> Self {
        // An endless allocation is a call that does not return, and is as costly to repeat.
        let rule = if fatal.kind == FatalKind::OutOfMemory { Rule::NoHang } else { Rule::NoAbort };
        Self { rule, ..Self::new(&Cause::Fatal(fatal), &[]) }
    }

    /// Describes a cause. `states` are those that the model has allowed.
    pub(super) fn new(cause: &Cause, states: &[&AnyState]) -> Self {
        let new = |rule, summary: &str, details: &str| Self {
            rule,
            summary: summary.to_owned(),
            details: details.lines().map(str::to_owned).collect(),
            place: cause.place(),
            compared: None,
        };
        match cause {
            Cause::Differs(mismatch) => {
                let subject = mismatch.name.as_ref().map_or("a result".to_owned(), |name| format!("`{name}`"));
                let summary = format!("{subject} disagrees with the model");
                let values = nearest_values(mismatch);
                let details = compare(mismatch, &values, states);
                Self { compared: side_by_side(mismatch, &values), ..new(Rule::Agreement, &summary, &details) }
            }
            Cause::Error(error) => new(Rule::NoError, "the code returns an error", &error.to_string()),
            Cause::Panic(panic) => new(Rule::NoPanic, "the code panics", &panic.text),
            Cause::Hang(timeout) => {
                let limit = duration(timeout.as_secs_f64());
                let advice = format!("The call did not return within {limit}. If it is slow, raise `step_timeout`.");
                new(Rule::NoHang, "the code hangs", &advice)
            }
            Cause::Fatal(fatal) => new(Rule::NoAbort, &format!("the code {}", fatal.kind), &fatal.message),
            Cause::Accepted => new(Rule::Refusal, "the code accepts an action that the model forbids", ""),
            Cause::Violates(name) => new(Rule::Invariant, &format!("the model's invariant `{name}` is false"), ""),
            Cause::BeyondBoundary(_) | Cause::TooManyStates => new(
                Rule::Undecided,
                "the code cannot be judged",
                "Internal steps leave the model's boundary, or lead to too many states. Bound them in the model.",
            ),
        }
    }
}

/// Returns the values that the model expects, the nearest first. A relation has none.
fn nearest_values(mismatch: &Mismatch) -> Vec<&str> {
    let name = name_of(mismatch.name.as_ref());
    let mut values: Vec<_> = mismatch.candidates.iter().filter_map(|(_, value)| value.as_deref()).collect();
    values.sort_by_cached_key(|&model| (differences(name, &mismatch.code, model).len(), model));
    values.dedup();
    values
}

fn side_by_side(mismatch: &Mismatch, values: &[&str]) -> Option<Compared> {
    if values.is_empty() {
        return None;
    }
    // A string keeps its quotes, so that an empty one shows.
    let shown = |text: &str| match value_of(text) {
        Value::Text(_) => Value::Text(on_one_line(text)),
        value => value,
    };
    Some(Compared {
        name: name_of(mismatch.name.as_ref()).to_owned(),
        code: shown(&mismatch.code),
        expected: values.iter().take(MAX_ALLOWED).map(|model| shown(model)).collect(),
    })
}

/// Returns lines with the code's value, and with the nearest values or states of the model.
fn compare(mismatch: &Mismatch, values: &[&str], states: &[&AnyState]) -> String {
    let mut lines = Vec::new();
    let mut allowed: Vec<_> = values.iter().map(|model| on_one_line(model)).collect();
    if allowed.is_empty() {
        lines.push("The relation is false.".to_owned());
        allowed.extend(states.iter().map(|state| debug_line(state)));
    }

    let code = on_one_line(&mismatch.code);
    lines.push(format!("code:  {code}"));
    for (index, model) in allowed.iter().take(MAX_ALLOWED).enumerate() {
        lines.push(format!("{} {model}", if index == 0 { "model:" } else { "or:   " }));
    }
    if allowed.len() > MAX_ALLOWED {
        lines.push(format!("or {}", plural(allowed.len() - MAX_ALLOWED, "other", "others")));
    }
    if code.len() > Symptom::MAX_CHARACTERS
        && let Some(nearest) = values.first()
    {
        let changes = differences(name_of(mismatch.name.as_ref()), &mismatch.code, nearest);
        lines.push(format!("The first difference is at {}.", changes[0].path));
    }
    lines.join("\n")
}

const MAX_ALLOWED: usize = 4;

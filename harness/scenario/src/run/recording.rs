//! The clients' names and answers, the counts of their outcomes, and the file of their history.

use proofmark_history::{Operation, Outcome, Place, RecordedHistory, Value};
use serde::Serialize;
use serde_json::{Value as Json, json};
use std::collections::BTreeMap;
use std::fmt;

/// The end of an operation, as its client sees it.
#[derive(Debug, PartialEq)]
pub struct Answer {
    /// The outcome.
    pub outcome: Outcome,
    /// The result.
    pub value: Value,
    /// The client's description of an error.
    pub error: Option<String>,
}

/// The error of each operation that has one, by its index in the history.
pub type Errors = BTreeMap<usize, String>;

/// Numbers of operations by their outcomes. It prints `operations: 9 (6 ok, 2 fail, 1 info)`.
#[derive(Clone, Copy, Default, Serialize)]
pub struct Counts {
    /// Number of operations that took effect.
    pub ok: usize,
    /// Number of operations that did not.
    pub fail: usize,
    /// Number of operations whose outcome is unknown.
    pub info: usize,
}

impl Counts {
    /// Counts some further operations.
    pub fn add<'a>(&mut self, operations: impl IntoIterator<Item = &'a Operation>) {
        for operation in operations {
            match operation.outcome() {
                Outcome::Ok => self.ok += 1,
                Outcome::Fail => self.fail += 1,
                Outcome::Info => self.info += 1,
            }
        }
    }

    /// Returns the counts of each function of a history.
    pub fn by_function(history: &RecordedHistory) -> BTreeMap<&str, Self> {
        let mut counts = BTreeMap::<_, Self>::new();
        for operation in history.operations() {
            counts.entry(operation.function()).or_default().add([operation]);
        }
        counts
    }

    /// Returns the number of all operations.
    pub fn total(self) -> usize {
        self.ok + self.fail + self.info
    }
}

impl fmt::Display for Counts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "operations: {} ({} ok, {} fail, {} info)", self.total(), self.ok, self.fail, self.info)
    }
}

/// Returns the name of a client in plans and reports.
pub fn client_name(index: usize) -> String {
    format!("client-{index}")
}

/// Returns the index of a process's client. As in Jepsen, a client becomes a new process after each unknown outcome.
pub fn client_of(process: usize, clients: usize) -> usize {
    process % clients
}

/// Returns a history in the format that `proofmark history` reads, with the numbers that reports use.
pub fn history_lines(history: &RecordedHistory, errors: &Errors) -> String {
    let mut lines = BTreeMap::new();
    for (index, operation) in history.operations().iter().enumerate() {
        let event = |kind: &str, value: &Value, place: Place| {
            json!({
                "operation": index + 1,
                "process": to_json(&history.processes()[operation.process()]),
                "type": kind,
                "f": operation.function(),
                "key": to_json(operation.key()),
                "value": to_json(value),
                "time": place.time(),
            })
        };
        let invocation = event("invoke", operation.input(), operation.invocation());
        lines.insert(operation.invoked(), format!("{invocation}\n"));
        if let Some(position) = operation.completed() {
            let mut completion = event(operation.outcome().name(), operation.value(), operation.completion());
            if let Some(error) = errors.get(&index) {
                completion["error"] = error.as_str().into();
            }
            if operation.is_final() {
                completion["final"] = true.into();
            }
            lines.insert(position, format!("{completion}\n"));
        }
    }
    lines.into_values().collect()
}

/// Returns a value as JSON, in which a set is a list and each key of a map is text.
pub fn to_json(value: &Value) -> Json {
    if let Some(items) = value.items() {
        return items.map(|item| to_json(&item)).collect();
    }
    if let Some(entries) = value.entries() {
        let name = |key: &Value| key.as_text().map_or_else(|| key.to_string(), str::to_owned);
        return entries.iter().map(|(key, value)| (name(key), to_json(value))).collect();
    }
    // EDN writes numbers and Booleans as JSON does, and `nil` is no JSON.
    value.as_text().map_or_else(|| serde_json::from_str(&value.to_string()).unwrap_or(Json::Null), Json::from)
}

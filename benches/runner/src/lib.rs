//! The lines of JSON that benchmark suites print on standard output, and that `proofmark bench` reads. The modules have
//! the other parts that suites share. The program that runs the suites is in `bin/runner`.

pub mod child;
pub mod options;

use serde::{Deserialize, Serialize};
pub use serde_json::{Value as Json, json};

/// One figure of one subject. Measurements with the same `bench`, `params` and `metric` are compared with each other.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Measurement {
    /// The name of the suite, or `suite/part`.
    pub bench: String,
    /// The tool or library that was measured. The names of ours start with `proofmark`.
    pub subject: String,
    /// The parameters of the case, as a JSON object.
    #[serde(default)]
    pub params: Json,
    /// The measured quantity with its unit, such as `states/s`.
    pub metric: String,
    /// The median of all runs.
    pub median: f64,
    /// The lowest of all runs.
    pub low: f64,
    /// The highest of all runs.
    pub high: f64,
    /// The better direction. By default it is `Higher` if the metric ends in `/s`, and `Lower` otherwise.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub better: Option<Better>,
    /// Present if the subject reached a limit before it finished: a note such as `stopped at the time limit`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stopped: Option<String>,
}

/// The direction in which a metric improves.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Better {
    Higher,
    Lower,
}

impl Measurement {
    /// Summarises the values of all runs.
    ///
    /// # Panics
    /// If there are no values.
    pub fn of(bench: &str, subject: &str, params: Json, metric: &str, mut values: Vec<f64>) -> Self {
        let last = values.len().checked_sub(1).expect("there is at least one run");
        values.sort_by(f64::total_cmp);
        let [bench, subject, metric] = [bench, subject, metric].map(str::to_owned);
        let median = f64::midpoint(values[last / 2], values[last.div_ceil(2)]);
        Self { bench, subject, params, metric, median, low: values[0], high: values[last], better: None, stopped: None }
    }

    /// Sets the better direction, for a metric whose name suggests the wrong one.
    #[must_use]
    pub fn better(self, better: Better) -> Self {
        Self { better: Some(better), ..self }
    }

    /// Notes that the subject did not finish, if there is a note.
    #[must_use]
    pub fn stopped(self, note: Option<&str>) -> Self {
        Self { stopped: note.map(str::to_owned), ..self }
    }

    /// Returns the subject for people, with the note that it was stopped.
    pub fn label(&self) -> String {
        self.stopped.as_ref().map_or_else(|| self.subject.clone(), |note| format!("{}, {note}", self.subject))
    }

    /// Returns whether a higher value is better.
    pub fn is_higher_better(&self) -> bool {
        self.better.map_or_else(|| self.metric.ends_with("/s"), |better| better == Better::Higher)
    }

    /// Prints the measurement.
    pub fn print(&self) {
        print_line(self);
    }
}

/// A suite or a peer that was not measured, usually because a program is missing.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Skipped {
    /// The name of the suite.
    pub bench: String,
    /// The reason.
    pub skipped: String,
}

impl Skipped {
    /// Returns the notice. `reason` says what is missing and how to get it.
    pub fn new(bench: &str, reason: &str) -> Self {
        Self { bench: bench.to_owned(), skipped: reason.to_owned() }
    }

    /// Prints the notice.
    pub fn print(&self) {
        print_line(self);
    }
}

/// Prints a line of JSON.
///
/// # Panics
/// If the value has a map whose keys are not strings.
pub fn print_line(line: &impl Serialize) {
    println!("{}", serde_json::to_string(line).expect("all keys are strings"));
}

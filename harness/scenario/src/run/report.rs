//! The layout of a report's text.

use crate::Plan;
use proofmark_base::Verdict;
use std::fmt::{self, Display, Write};

/// The text of a report: a headline with the verdict and the broken rule, and sections of indented lines.
///
/// A tool adds the explanation first, then the events before the failure, the further findings, and at last the command
/// that repeats the run.
pub struct ReportText(String);

impl ReportText {
    /// Begins with a line such as `violated: G-single, in the run of seed 7`.
    pub fn new(verdict: Verdict, rule: Option<&str>, subject: &str) -> Self {
        let verdict = verdict.name();
        Self(match rule {
            Some(rule) => format!("{verdict}: {rule}, in {subject}"),
            None => format!("{verdict}: {subject}"),
        })
    }

    /// Adds lines to the current section.
    pub fn add_lines(&mut self, lines: impl IntoIterator<Item = impl Display>) {
        for line in lines {
            _ = write!(self.0, "\n  {line}");
        }
    }

    /// Adds a line that is not indented.
    pub fn add_heading(&mut self, heading: &str) {
        self.0.extend(["\n", heading]);
    }

    /// Adds a section, unless it has no lines.
    pub fn add_section(&mut self, heading: &str, lines: impl IntoIterator<Item = impl Display>) {
        let mut lines = lines.into_iter().peekable();
        if lines.peek().is_some() {
            self.add_heading(heading);
            self.add_lines(lines);
        }
    }

    /// Adds the plan of the run. `shrunk_from` is its number of faults before it was shrunk.
    pub fn add_plan(&mut self, plan: &Plan, shrunk_from: Option<usize>) {
        let heading = match shrunk_from {
            Some(count) => format!("The faults, shrunk from {count} to {}:", plan.faults.len()),
            None => "The faults:".to_owned(),
        };
        self.add_section(&heading, plan.to_string().lines());
    }

    /// Adds the events that led to the failure, in the order of their times.
    pub fn add_events(&mut self, events: impl IntoIterator<Item = impl Display>) {
        self.add_section("The main events before it:", events);
    }

    /// Adds a further finding of the run, with its rule or else its verdict.
    pub fn add_finding(&mut self, name: &str, explanation: impl IntoIterator<Item = impl Display>) {
        self.add_heading(&format!("Also {name}:"));
        self.add_lines(explanation);
    }
}

/// Begins with a text that has its own headline.
impl From<String> for ReportText {
    fn from(text: String) -> Self {
        Self(text)
    }
}

impl Display for ReportText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

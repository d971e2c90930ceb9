//! A failed run, as text and as a file.

use super::code::Code;
use super::generator;
use super::graph::Graph;
use super::record::{Cause, Record};
use super::transcript::{self, Failure, Rule, Transcript};
use crate::model::search::request;
use crate::report::steps::{self, plain, plain_lines};
use proofmark_check::counterexample_file::{self, Run, Saved};
use proofmark_check::text::{abridge, count, plural};
use proofmark_check::{Counterexample, Options, Step};
use proofmark_vocabulary::Value;
use std::fmt::Write as _;
use std::path::PathBuf;

/// The `kind` of a saved failure of a driver. Its steps are the requests, each with its `Debug` text as the action.
pub const KIND: &str = "driver";

/// The start of a remark about a failure that does not always repeat. A saved explanation ends with that remark.
const FLAKY: &str = "The code is flaky";

/// A failed run.
#[derive(Clone, Debug)]
pub struct Divergence {
    /// The steps.
    pub transcript: Transcript,
    /// The failure at the last step.
    pub failure: Failure,
    /// Sentences about its shrinking and its repetitions.
    pub remarks: Vec<String>,
    /// Sentences about its faults and causes, for the readers of its file.
    pub needs: Vec<String>,
    /// The file, if the run is one of the driver's pins.
    pub pinned_in: Option<PathBuf>,
    /// The part of its file that a pin needs besides the steps.
    pub run: Box<Run>,
    /// The remark that it does not always repeat, if there is one.
    pub(super) flakiness: Option<String>,
}

impl Divergence {
    /// Describes a run that has a cause.
    pub(super) fn new(graph: &Graph, code: &Code, record: &Record) -> Self {
        let cause = record.cause.as_ref().expect("the run has not passed");
        let (transcript, failure) = transcript::describe(graph, code, record, cause);
        let mut remarks = Vec::new();
        if failure.rule == Rule::Agreement && graph.omits_variables() && !graph.roles.is_deterministic() {
            remarks.push(OMITTED_VARIABLE.to_owned());
        }
        remarks.extend(possible_cause_in_test(code, cause).map(str::to_owned));
        let run = Box::new(Run { origins: generator::origins(&record.requests), ..Run::default() });
        Self { transcript, failure, remarks, needs: Vec::new(), pinned_in: None, run, flakiness: None }
    }

    /// Adds the remark that the failure does not always repeat. `evidence` continues its sentence.
    pub(super) fn note_flakiness(&mut self, evidence: &str) {
        let remark = format!("{FLAKY}: {evidence}");
        self.remarks.push(remark.clone());
        self.flakiness = Some(remark);
        self.run.is_flaky = true;
    }

    /// Returns the headline of the failure, and then indented lines with its differences or its message. The user's
    /// text in it is not escaped.
    pub fn explanation(&self) -> String {
        self.failure.headline.clone() + &self.details()
    }

    /// Returns the lines that follow the headline, each after a line break.
    pub(super) fn details(&self) -> String {
        let Failure { message, allowed, more_allowed, .. } = &self.failure;
        let shown = |value: &Option<Value>| {
            value.as_ref().map_or_else(|| "absent".to_owned(), |value| abridge(&value.to_string(), MAX_CHARACTERS))
        };

        let mut text = String::new();
        for line in message.iter().flat_map(|message| message.lines()) {
            let _ = write!(text, "\n  {}", abridge(line, MAX_CHARACTERS));
        }
        for (index, state) in allowed.iter().enumerate() {
            let mut indent = "  ";
            if allowed.len() > 1 {
                let actions = if state.actions.is_empty() { "no step".to_owned() } else { state.actions.join(", ") };
                let _ = write!(text, "\n  candidate {}, after {actions}", index + 1);
                indent = "    ";
            }
            for change in state.differences.iter().take(MAX_DIFFERENCES) {
                let _ = write!(text, "\n{indent}{}", change.path);
                let _ = write!(text, "\n{indent}  code:  {}", shown(&change.before));
                let _ = write!(text, "\n{indent}  model: {}", shown(&change.after));
            }
            if state.differences.len() > MAX_DIFFERENCES {
                let _ =
                    write!(text, "\n{indent}and {} more", count((state.differences.len() - MAX_DIFFERENCES) as u64));
            }
        }
        if *more_allowed > 0 {
            let others = plural(*more_allowed, "other state", "other states");
            let _ = write!(text, "\n  The model allows {others}, which the code does not fit either.");
        }
        text
    }

    /// Returns the whole report, which follows the model's name. It is safe for a terminal.
    pub fn text(&self) -> String {
        let verdict = match self.failure.rule {
            Rule::Invariant => format!("violates `{}` (always): ", plain(&self.failure.evidence)),
            _ => "diverges: ".to_owned(),
        };
        verdict + &self.text_after_verdict()
    }

    /// Returns the report without its first words, such as `diverges: `.
    pub fn text_after_verdict(&self) -> String {
        let mut text = plain_lines(&self.explanation());
        text += "\nThe model's steps, up to the one that fails:\n";
        text += &self.steps();
        if let Some(backtrace) = &self.failure.backtrace {
            let _ = writeln!(text, "The backtrace of the code:\n{}", plain_lines(backtrace));
        }
        for remark in &self.remarks {
            let _ = writeln!(text, "{remark}");
        }
        text
    }

    /// Returns the model's steps, each with the first of its changes.
    pub(super) fn steps(&self) -> String {
        steps::abridged(&self.transcript.behaviour(), None, MAX_CHANGES)
    }

    /// Returns the ID and the content of its file.
    pub fn saved(&self, name: &str) -> (String, Saved) {
        let mut steps = vec![Step { action: None, kind: None, state: self.transcript.initial.clone() }];
        for step in &self.transcript.steps[1..] {
            steps.push(Step { action: step.request.clone(), kind: step.kind.clone(), state: step.state.clone() });
        }

        // Failures that differ only in their runs must not replace each other's files.
        let mut identity = self.failure.rule.name().to_owned();
        let mut explanation = self.explanation();
        for need in &self.needs {
            identity += need;
            let _ = write!(explanation, "\n{need}");
        }
        if !self.run.origins.is_empty() {
            identity += "generated";
        }
        if let Some(remark) = &self.flakiness {
            identity += FLAKY;
            let _ = write!(explanation, "\n{remark}");
        }

        let request = request(name, &Options::default());
        let found = Counterexample { steps, back_to: None, explanation: Some(explanation) };
        let id = counterexample_file::id(&request, &identity, &found);
        let (_, saved) = counterexample_file::keep(&request, self.failure.rule.name(), KIND, found);
        (id, saved.with_run(Run::clone(&self.run)))
    }
}

/// Returns a remark about a failure that correct code can have too, because of the way in which it is tested.
fn possible_cause_in_test(code: &Code, cause: &Cause) -> Option<&'static str> {
    let has_runtime = code.runtime.is_some();
    match cause {
        Cause::Differs(mismatch) => {
            let looks_equal = mismatch.candidates.iter().any(|(_, model)| model.as_ref() == Some(&mismatch.code));
            looks_equal.then_some(SAME_TEXT)
        }
        Cause::Panic(panic) if has_runtime && panic.text.contains("from within a runtime") => Some(BLOCKING_CALL),
        Cause::Error(error) if has_runtime && error.text.contains("Elapsed(") => Some(PAUSED_CLOCK),
        _ => None,
    }
}

const SAME_TEXT: &str = "The two values have the same `Debug` text, but are not `==`. They may contain a NaN, or a \
    field that `Debug` omits. If that is intended, compare them with `allows`.";
const BLOCKING_CALL: &str = "All closures run inside the `runtime`, also those that are not async. If one of them \
    calls a blocking method, use its async form, or remove `runtime`.";
const PAUSED_CLOCK: &str = "A paused clock jumps to the next timeout whenever all tasks wait, even for a thread or a \
    socket. If the code waits for one of those, remove `start_paused` from the `runtime`.";
const OMITTED_VARIABLE: &str = "The model's `==` omits a variable, so choices and internal steps that differ only there \
    count as one. If this comparison reads that variable, add it to `PartialEq` and `Hash`.";

/// Limits on the text of one state's differences.
const MAX_DIFFERENCES: usize = 5;
const MAX_CHARACTERS: usize = 1_000;
/// Number of the changes that a step shows. A generated action can make thousands, and the saved file has them all.
const MAX_CHANGES: usize = 24;

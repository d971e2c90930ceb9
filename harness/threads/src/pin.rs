//! The scenarios that run before the search, and the files that store them.
//!
//! A file is a counterexample of the kind `threads`, whose steps are the rows of the report. Only its
//! [`ThreadsRun`] and the name of its test are read again.

use crate::failure::Failure;
use crate::scenario::{PinError, Scenario};
use crate::test::{Pin, Test};
use proofmark_check::counterexample_file::{self, Run, Saved, ThreadsRun};
use proofmark_check::{Counterexample, Options, Step};
use proofmark_engine::internal::page::Value;
use proofmark_engine::internal::search::request;
use proofmark_engine::internal::store::read_pin;
use std::collections::BTreeMap;
use std::fmt::{self, Display};
use std::path::Path;

/// A pin that fits the test.
pub(crate) struct Pinned {
    pub scenario: Scenario,
    pub seed: u64,
}

impl Pin {
    pub(crate) fn load(&self, test: &Test) -> Result<Pinned, PinError> {
        match self {
            Self::File(file) => Pinned::of_saved(&read_pin(file).map_err(PinError::Invalid)?, test),
            Self::Text(calls) => {
                let scenario = Scenario::parse(calls, test)?;
                if scenario.steps().next().is_none() {
                    return Err(PinError::invalid("it has no calls"));
                }
                Ok(Pinned { scenario, seed: test.options.seed })
            }
        }
    }

    pub(crate) fn file(&self) -> Option<&Path> {
        match self {
            Self::File(file) => Some(file),
            Self::Text(_) => None,
        }
    }
}

impl Display for Pin {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::File(file) => write!(formatter, "{}", file.display()),
            Self::Text(text) => write!(formatter, "{text:?}"),
        }
    }
}

impl Pinned {
    /// Reads a saved failure. Its scenario has no calls if the constructor or the drop fails.
    pub(crate) fn of_saved(saved: &Saved, test: &Test) -> Result<Self, PinError> {
        let Some(ThreadsRun { scenario, seed }) = &saved.run.threads else {
            return Err(PinError::invalid("it is not a failure of a `Threads` test"));
        };
        Ok(Self { scenario: Scenario::parse(scenario, test)?, seed: *seed })
    }
}

/// Returns the file of a failure, and its ID. Each test has IDs of its own, since the file names its test.
pub(crate) fn saved(test_name: &str, scenario: &str, seed: u64, failure: &Failure) -> (String, Saved) {
    let step = |action| Step { action, kind: None, state: Value::Record(BTreeMap::new()) };
    let mut steps = vec![step(None)];
    let mut explanation = format!("{test_name} {}: {}", failure.kind.verdict(), failure.text);
    if let Some(timeline) = &failure.evidence.timeline {
        steps.extend(
            timeline.rows.iter().map(|row| step(Some(format!("{}: {}", timeline.title(row.thread), row.text)))),
        );
        explanation.extend((1..).zip(&timeline.places).map(|(number, place)| format!("\n[{number}] {}", place.text)));
    }

    let request = request(KIND, &Options::default());
    let found = Counterexample { steps, back_to: None, explanation: Some(explanation) };
    let rule = failure.kind.rule();
    let id = counterexample_file::id(&request, &format!("{test_name} {rule} {scenario} {seed}"), &found);
    let (_, saved) = counterexample_file::keep(&request, rule, KIND, found);
    let threads = Some(ThreadsRun { scenario: scenario.to_owned(), seed });
    (id, saved.with_run(Run { test: Some(test_name.to_owned()), threads, ..Run::default() }))
}

pub(crate) const KIND: &str = "threads";

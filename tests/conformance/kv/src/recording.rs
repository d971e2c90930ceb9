//! The observations of one run.

use crate::locks::history::History;
use crate::specification::State;
use proofmark_check::internal::{WriteError, write_atomically};
use proofmark_conform::outcome::FoundDivergence;
use proofmark_conform::sim::FaultCounts;
use proofmark_impl::kv::{Outcome, Request, Response};
use std::collections::BTreeMap;
use std::fmt;
use std::path::Path;
use std::time::Duration;

/// The observations of one run.
#[derive(Default)]
pub(crate) struct Recording {
    /// The events of the protocol or the lock commands of all nodes, as JSON lines.
    pub(crate) trace: String,
    /// The specification at the start, with the founders and the quota.
    pub(crate) initial: State,
    /// The limits that decide the answers of a store with shards.
    pub(crate) shards: crate::shards::Limits,
    pub(crate) operations: Vec<Operation>,
    pub(crate) locks: History,
    /// The settings, the injected faults and the output of the nodes, for people.
    pub(crate) log: String,
    pub(crate) fired: FaultCounts,
    /// The disruptions for which the harness has no kind of fault.
    pub(crate) disruptions: Counts,
    /// A lack of progress, a wrong recovery, or a node that has failed by itself.
    pub(crate) failure: Option<FoundDivergence>,
}

/// A call of a client, including its retries. Times count from the start of the run.
#[derive(Clone, Debug)]
pub(crate) struct Operation {
    pub(crate) client: usize,
    pub(crate) request: Request,
    pub(crate) invoked: Duration,
    pub(crate) completion: Completion,
}

/// The end of an operation.
#[derive(Clone, Debug)]
pub(crate) enum Completion {
    /// The operation may take effect at any later time, or never.
    Pending,
    /// The client was told that it has no effect.
    Failed,
    /// The request was refused as invalid.
    Invalid,
    Answered(Duration, Outcome),
}

/// Numbers of occurrences by name.
pub(crate) type Counts = BTreeMap<&'static str, u64>;

impl Recording {
    /// Adds a pending operation, and returns its index.
    pub(crate) fn invoke(&mut self, client: usize, request: Request, invoked: Duration) -> usize {
        self.operations.push(Operation { client, request, invoked, completion: Completion::Pending });
        self.operations.len() - 1
    }

    pub(crate) fn count(&mut self, disruption: &'static str) {
        *self.disruptions.entry(disruption).or_default() += 1;
    }

    pub(crate) fn note(&mut self, now: Duration, text: impl fmt::Display) {
        self.log.extend([format!("{:.6} {text}\n", now.as_secs_f64())]);
    }

    pub(crate) fn save(&self, directory: &Path) -> Result<(), WriteError> {
        let lines =
            self.operations.iter().map(ToString::to_string).chain(self.locks.holdings.iter().map(ToString::to_string));
        let history: String = lines.map(|line| line + "\n").collect();
        let files = [(TRACE_FILE, &self.trace), ("history.txt", &history), ("log.txt", &self.log)];
        let mut files = files.into_iter().filter(|(name, text)| *name != TRACE_FILE || !text.is_empty());
        files.try_for_each(|(name, text)| write_atomically(&directory.join(name), text))
    }
}

impl Operation {
    pub(crate) fn outcome(&self) -> Option<&Outcome> {
        if let Completion::Answered(_, outcome) = &self.completion { Some(outcome) } else { None }
    }

    pub(crate) fn response(&self) -> Option<&Response> {
        self.outcome()?.as_ref().ok()
    }

    pub(crate) fn answered(&self) -> Option<Duration> {
        if let Completion::Answered(at, _) = self.completion { Some(at) } else { None }
    }

    /// Returns whether this operation has its answer when another one is invoked.
    pub(crate) fn precedes(&self, other: &Self) -> bool {
        self.answered().is_some_and(|answered| answered <= other.invoked)
    }
}

impl fmt::Display for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:.6} client {}: {:?} -> ", self.invoked.as_secs_f64(), self.client, self.request)?;
        match &self.completion {
            Completion::Pending => f.write_str("unknown"),
            Completion::Failed => f.write_str("failed"),
            Completion::Invalid => f.write_str("invalid"),
            Completion::Answered(at, outcome) => write!(f, "{:.6} {outcome:?}", at.as_secs_f64()),
        }
    }
}

/// Returns the violation of a property, with the observation that shows it.
pub(crate) fn violation(property: &str, observed: impl fmt::Display) -> FoundDivergence {
    FoundDivergence::new(property, observed.to_string(), format!("“{property}” is violated"))
}

pub(crate) const TRACE_FILE: &str = "trace.jsonl";

pub(crate) const PAUSE: &str = "paused node";
pub(crate) const POWER_LOSS: &str = "crash of all nodes";
pub(crate) const REMOVAL: &str = "removed node";

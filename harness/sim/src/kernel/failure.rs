//! The violation of a rule in a run.

use proofmark_scenario::run::{self, Rule};
use std::backtrace::Backtrace;

/// A [`run::Failure`] with its place in the simulation.
pub(crate) struct Failure {
    pub(crate) rule: Rule,
    pub(crate) explanation: Vec<String>,
    /// The operations that show it.
    pub(crate) operations: Box<[usize]>,
    /// The event that shows it.
    pub(crate) event: Option<usize>,
    /// The source line of a panic, or the reason of an exit. Shrinking keeps it.
    pub(crate) origin: Box<str>,
    pub(crate) panic: Option<Box<PanicDetails>>,
    /// The moment at which a host has panicked or exited.
    pub(crate) moment: Option<Box<Moment>>,
}

/// The facts that only a panic has. They are boxed, since each step returns a result with a failure.
pub(crate) struct PanicDetails {
    pub(crate) backtrace: Backtrace,
    /// Whether the host's disk had reported an error. The explanation then says how to exclude disk faults.
    pub(crate) follows_disk_error: bool,
}

/// The turn of a host in a millisecond. Earlier turns compare as less.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Moment {
    pub(crate) time_ms: u64,
    host: usize,
}

impl Moment {
    pub(crate) fn now(host: usize) -> Self {
        Self { time_ms: super::world::with(|world| world.now_ms), host }
    }
}

impl Failure {
    pub(crate) fn new(rule: Rule, explanation: String) -> Self {
        run::Failure::new(rule, explanation).into()
    }
}

impl From<run::Failure> for Failure {
    fn from(run::Failure { rule, explanation, operations }: run::Failure) -> Self {
        let operations = operations.into();
        Self { rule, explanation, operations, event: None, origin: Box::default(), panic: None, moment: None }
    }
}

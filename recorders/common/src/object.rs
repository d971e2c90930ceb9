//! A state machine as clients should see it: one object that does one thing at a time.

use crate::finding::UNDECIDED;
use crate::{Finding, Machine};
use proofmark_conform::history::{History, Linearizability, Part, Sequential, linearize};
use std::hash::Hash;

/// An operation of a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Operation {
    /// A command, which the state machine applies.
    Command(Vec<u8>),
    /// A query, which it answers without a change.
    Query(Vec<u8>),
}

/// The object that a state machine is if it has no copies.
struct Object<M>(M);

impl<M: Machine + Clone + Eq + Hash> Sequential for Object<M> {
    type State = M;
    type Operation = Operation;
    type Response = Vec<u8>;

    fn initial(&self) -> M {
        self.0.clone()
    }

    fn after(&self, state: &M, operation: &Operation, response: Option<&Vec<u8>>) -> Option<M> {
        let mut next = state.clone();
        let answer = match operation {
            Operation::Command(command) => next.apply(command),
            Operation::Query(query) => next.read(query),
        };
        response.is_none_or(|response| *response == answer).then_some(next)
    }

    fn only_reads(&self, operation: &Operation, _: Option<&Vec<u8>>) -> bool {
        matches!(operation, Operation::Query(_))
    }

    fn part(&self, operation: &Operation) -> Option<Part> {
        let (Operation::Command(request) | Operation::Query(request)) = operation;
        self.0.part(request).map(Part::of)
    }
}

/// Returns what is wrong with the answers to clients, if no order of the operations explains them (linearizability).
/// The machine is the initial one.
pub fn wrong_answer<M: Machine + Clone + Eq + Hash>(
    machine: M,
    history: &History<Operation, Vec<u8>>,
) -> Option<Finding> {
    let stuck = match linearize(&Object(machine), history, CONFIGURATIONS) {
        Linearizability::Linearizable(_) => return None,
        Linearizability::Unknown => {
            let explanation = format!("undecided after {CONFIGURATIONS} configurations");
            return Some(Finding { evidence: UNDECIDED.to_owned(), explanation });
        }
        Linearizability::NotLinearizable { stuck } => stuck,
    };
    let (asked, answered) = (history.operation(stuck.overdue), history.response(stuck.overdue));
    let explanation = format!(
        "operation {} ({asked:?}) is answered {answered:?}, which no order of the operations explains",
        stuck.overdue.index() + 1
    );
    Some(Finding { evidence: "linearizability".to_owned(), explanation })
}

/// Number of configurations that a search visits at most.
const CONFIGURATIONS: u64 = 1_000_000;

//! Specifications for tests. The tests of drawings in `proofmark-history` use them too.

use super::Sequential;
use std::collections::BTreeMap;

/// A register that holds 0 at first.
pub(super) struct Register;

#[derive(Clone, Copy, Debug)]
pub(super) enum Access {
    Read,
    Write(u8),
}
use Access::{Read, Write};

#[derive(Clone, Copy, Debug)]
pub(super) enum Reply {
    Value(u8),
    Written,
}
use Reply::{Value, Written};

impl Sequential for Register {
    type State = u8;
    type Operation = Access;
    type Response = Reply;

    fn initial(&self) -> u8 {
        0
    }

    fn after(&self, state: &u8, operation: &Access, response: Option<&Reply>) -> Option<u8> {
        match (operation, response) {
            (Read, Some(Value(seen))) => (seen == state).then_some(*state),
            (Read, None) => Some(*state),
            (Write(value), Some(Written) | None) => Some(*value),
            (Read, Some(Written)) | (Write(_), Some(Value(_))) => None,
        }
    }

    fn only_reads(&self, operation: &Access, _: Option<&Reply>) -> bool {
        matches!(operation, Read)
    }
}

/// A map of keys to values, all 0 at first, whose operations are transactions: they read, then they write.
pub(super) struct Store;

#[derive(Clone, Debug)]
pub(super) struct Transaction {
    pub reads: Vec<char>,
    pub writes: Vec<(char, u8)>,
}

#[derive(Clone, Debug)]
pub(super) enum Outcome {
    /// The transaction committed, and read these values.
    Committed(Vec<u8>),
    Aborted,
}
use Outcome::{Aborted, Committed};

impl Sequential for Store {
    type State = BTreeMap<char, u8>;
    type Operation = Transaction;
    type Response = Outcome;

    fn initial(&self) -> Self::State {
        BTreeMap::new()
    }

    fn after(&self, state: &Self::State, asked: &Transaction, outcome: Option<&Outcome>) -> Option<Self::State> {
        let read = |key| state.get(key).copied().unwrap_or(0);
        match outcome {
            Some(Aborted) => return Some(state.clone()),
            Some(Committed(seen)) if !asked.reads.iter().map(read).eq(seen.iter().copied()) => return None,
            Some(Committed(_)) | None => {}
        }
        let mut state = state.clone();
        state.extend(asked.writes.iter().copied());
        Some(state)
    }

    fn only_reads(&self, asked: &Transaction, outcome: Option<&Outcome>) -> bool {
        matches!(outcome, Some(Aborted)) || asked.writes.is_empty()
    }
}

pub(super) fn transaction(reads: &str, writes: &[(char, u8)]) -> Transaction {
    Transaction { reads: reads.chars().collect(), writes: writes.to_vec() }
}

//! Stores transactions in flat arrays, with an ID for each key and value. Keys are numbered from 0.

use super::Id;
use crate::Value;
use foldhash::fast::FixedState;
use std::collections::HashMap;
use std::ops::RangeInclusive;

/// The outcome of a transaction, as its client saw it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Status {
    /// It committed: Jepsen's `ok`.
    Committed,
    /// It had no effect: Jepsen's `fail`. Its reads are ignored.
    Failed,
    /// It may commit at any time after its invocation, or never: Jepsen's `info`. Its reads are ignored.
    Unknown,
}

/// Adds the steps of a transaction, in their order.
pub(super) struct Steps<'a>(&'a mut Table);

impl Steps<'_> {
    /// Adds a read. It returned the elements of a list, or the value of a register, if that has one.
    pub(super) fn read(&mut self, key: &Value, seen: impl IntoIterator<Item = Value>) {
        let Table { values, value_ids, .. } = &mut *self.0;
        let start = values.len() as Id;
        values.extend(seen.into_iter().map(|value| value_ids.of_value(&value)));
        let end = values.len() as Id;
        self.push(key, Access::Read { start, end });
    }

    /// Adds an append to a list, or a write to a register.
    pub(super) fn write(&mut self, key: &Value, value: &Value) {
        let value = self.0.value_ids.of_value(value);
        self.push(key, Access::Write(value));
    }

    fn push(&mut self, key: &Value, access: Access) {
        let Table { steps, key_ids, keys, .. } = &mut *self.0;
        steps.push(Step { key: key_ids.intern(key), access });
        *keys = key_ids.items.len() as Id;
    }
}

/// A history of transactions.
#[derive(Default)]
pub(super) struct Table {
    pub(super) transactions: Vec<Transaction>,
    /// The turn of each transaction within its process. It is empty if their times have the order of each process.
    pub(super) turns: Vec<Option<Id>>,
    pub(super) steps: Vec<Step>,
    /// The values of all reads.
    values: Vec<Id>,
    /// Number of keys.
    pub(super) keys: Id,
    /// The value of a register before its first write. A read of it has no values.
    pub(super) initial: Value,
    key_ids: Interner,
    value_ids: Interner,
}

pub(super) struct Transaction {
    number: usize,
    pub(super) process: Id,
    pub(super) status: Status,
    pub(super) invoked: u64,
    completed: u64,
    first_step: Id,
}

impl Transaction {
    /// Returns the time of the completion, or `u64::MAX` if the transaction is not known to have committed by then.
    pub(super) fn committed_by(&self) -> u64 {
        if self.status == Status::Committed { self.completed } else { u64::MAX }
    }
}

pub(super) struct Step {
    pub(super) key: Id,
    pub(super) access: Access,
}

#[derive(Clone, Copy)]
pub(super) enum Access {
    /// A read of this range of `Table::values`.
    Read {
        start: Id,
        end: Id,
    },
    Write(Id),
}

impl Table {
    /// Adds a transaction with the times of its invocation and completion. Explanations call it `T` and its number.
    pub(super) fn add(&mut self, number: usize, process: Id, status: Status, times: RangeInclusive<u64>) -> Steps<'_> {
        let (invoked, completed) = times.into_inner();
        let completed = completed.max(invoked);
        let first_step = self.steps.len() as Id;
        self.transactions.push(Transaction { number, process, status, invoked, completed, first_step });
        Steps(self)
    }

    /// Returns whether IDs may run out: the history has 2^28 transactions and steps, or 2^31 values in its reads.
    pub(super) fn is_too_large(&self) -> bool {
        self.transactions.len() + self.steps.len() >= 1 << 28
            || self.values.len() + self.steps.len() >= INTERNED as usize
    }

    /// Returns the cost of a pass over the history, in steps.
    pub(super) fn size(&self) -> usize {
        self.steps.len().max(self.transactions.len()).max(self.values.len() / VALUES_PER_STEP)
    }

    pub(super) fn key(&self, key: Id) -> &Value {
        &self.key_ids.items[key as usize]
    }

    pub(super) fn value(&self, value: Id) -> Value {
        let interned = value.checked_sub(INTERNED).map(|index| self.value_ids.items[index as usize].clone());
        interned.unwrap_or(i64::from(value).into())
    }

    pub(super) fn number(&self, transaction: Id) -> usize {
        self.transactions[transaction as usize].number
    }

    pub(super) fn status(&self, transaction: Id) -> Status {
        self.transactions[transaction as usize].status
    }

    /// Returns the transactions whose clients saw them commit.
    pub(super) fn committed(&self) -> impl Iterator<Item = Id> {
        (0..self.transactions.len() as Id).filter(|&id| self.status(id) == Status::Committed)
    }

    /// Returns the steps of a transaction, each with its index.
    pub(super) fn steps_of(&self, transaction: Id) -> impl Iterator<Item = (Id, &Step)> {
        let start = |id: Id| self.transactions.get(id as usize).map_or(self.steps.len() as Id, |of| of.first_step);
        (start(transaction)..start(transaction + 1)).map(|index| (index, &self.steps[index as usize]))
    }

    /// Returns the values that a step read. A write has none.
    pub(super) fn values_read(&self, step: Id) -> &[Id] {
        match self.steps[step as usize].access {
            Access::Read { start, end } => &self.values[start as usize..end as usize],
            Access::Write(_) => &[],
        }
    }
}

#[derive(Default)]
struct Interner {
    ids: HashMap<Value, Id, FixedState>,
    items: Vec<Value>,
}

impl Interner {
    fn intern(&mut self, item: &Value) -> Id {
        if let Some(&id) = self.ids.get(item) {
            return id;
        }
        let id = self.items.len() as Id;
        self.items.push(item.clone());
        self.ids.insert(item.clone(), id);
        id
    }

    /// Returns the ID of a value. Most are small integers, which are their own IDs and need no lookup.
    #[inline]
    fn of_value(&mut self, value: &Value) -> Id {
        let small = value.as_int().and_then(|int| Id::try_from(int).ok()).filter(|&id| id < INTERNED);
        small.unwrap_or_else(|| INTERNED | self.intern(value))
    }
}

/// Number of values in reads that cost about as much as a step.
const VALUES_PER_STEP: usize = 32;
/// The first ID of a value that is no small integer.
const INTERNED: Id = 1 << 31;

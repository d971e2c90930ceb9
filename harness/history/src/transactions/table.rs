//! Stores transactions in flat arrays, with a dense ID for each key and value.

use super::{Consistency, Id, RepeatedWrite, Verdict, Workload};
use foldhash::fast::FixedState;
use std::collections::HashMap;
use std::fmt::Display;
use std::hash::Hash;
use std::ops::RangeInclusive;

/// A history of transactions with keys `K` and values `V`.
pub(super) struct Transactions<K, V> {
    workload: Workload,
    table: Table,
    keys: Interner<K>,
    values: Interner<V>,
}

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
pub(super) struct Steps<'a, K, V>(&'a mut Transactions<K, V>);

impl<K: Clone + Eq + Hash + Display, V: Clone + Eq + Hash + Display> Transactions<K, V> {
    /// Returns an empty history.
    pub(super) fn new(workload: Workload) -> Self {
        Self { workload, table: Table::default(), keys: Interner::new(), values: Interner::new() }
    }

    /// Adds a transaction with the times of its invocation and completion. Explanations call it `T` and its number.
    pub(super) fn add(&mut self, number: usize, status: Status, times: RangeInclusive<u64>) -> Steps<'_, K, V> {
        let (invoked, completed) = times.into_inner();
        let (completed, first_step) = (completed.max(invoked), self.table.steps.len() as Id);
        self.table.transactions.push(Transaction { number, status, invoked, completed, first_step });
        Steps(self)
    }

    /// Checks the history. `must_stop` is called between phases and for each step of a search; it can enforce limits.
    /// A history with 2^28 transactions and steps, or 2^32 values in its reads, is too large to be decided.
    pub(super) fn check(&self, level: Consistency, must_stop: &dyn Fn() -> bool) -> Result<Verdict, RepeatedWrite> {
        let Table { transactions, steps, values, .. } = &self.table;
        if transactions.len() + steps.len() >= 1 << 28 || values.len() + steps.len() >= Id::MAX as usize {
            return Ok(Verdict::Undecided);
        }
        super::decide(&self.table, self, self.workload, level, must_stop)
    }
}

impl<K: Clone + Eq + Hash, V: Clone + Eq + Hash> Steps<'_, K, V> {
    /// Adds a read. It returned the elements of a list, or the value of a register, if that has one.
    pub(super) fn read(&mut self, key: K, values: impl IntoIterator<Item = V>) -> &mut Self {
        let Transactions { workload, table, values: ids, .. } = &mut *self.0;
        let start = table.values.len();
        table.values.extend(values.into_iter().map(|value| ids.intern(value)));
        let end = table.values.len();
        assert!(*workload == Workload::ListAppend || end - start <= 1, "a register has at most one value");
        self.push(key, Access::Read { start: start as Id, end: end as Id })
    }

    /// Adds an append to a list, or a write to a register.
    pub(super) fn write(&mut self, key: K, value: V) -> &mut Self {
        let value = self.0.values.intern(value);
        self.push(key, Access::Write(value))
    }

    fn push(&mut self, key: K, access: Access) -> &mut Self {
        let Transactions { table, keys, .. } = &mut *self.0;
        table.steps.push(Step { key: keys.intern(key), access });
        table.keys = keys.items.len() as Id;
        self
    }
}

/// Displays keys and values.
pub(super) trait Names {
    fn key(&self, key: Id) -> String;
    fn value(&self, value: Id) -> String;
}

impl<K: Display, V: Display> Names for Transactions<K, V> {
    fn key(&self, key: Id) -> String {
        self.keys.items[key as usize].to_string()
    }

    fn value(&self, value: Id) -> String {
        self.values.items[value as usize].to_string()
    }
}

#[derive(Default)]
pub(super) struct Table {
    pub(super) transactions: Vec<Transaction>,
    pub(super) steps: Vec<Step>,
    /// The values of all reads.
    values: Vec<Id>,
    /// Number of keys.
    pub(super) keys: Id,
}

pub(super) struct Transaction {
    number: usize,
    pub(super) status: Status,
    pub(super) invoked: u64,
    pub(super) completed: u64,
    first_step: Id,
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

struct Interner<T> {
    ids: HashMap<T, Id, FixedState>,
    items: Vec<T>,
}

impl<T: Clone + Eq + Hash> Interner<T> {
    fn new() -> Self {
        Self { ids: HashMap::default(), items: Vec::new() }
    }

    fn intern(&mut self, item: T) -> Id {
        if let Some(&id) = self.ids.get(&item) {
            return id;
        }
        let id = self.items.len() as Id;
        self.items.push(item.clone());
        self.ids.insert(item, id);
        id
    }
}

//! Transactions with all of etcd's options, since version 4. The order of fields and variants is part of the formats.

use super::{CompareResult, CompareTarget, KeyRange, KeyValue, PutRequest};
use crate::replicated::Bytes;
use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize};
use std::cell::Cell;
use std::sync::Arc;

/// The successor of [`TxnRequest`](super::TxnRequest), with nested transactions and options for each operation.
///
/// As in etcd, all conditions see the store before the first operation, also those of nested transactions. Each
/// operation sees those before it, and all changes have one revision. A key may change twice. An answer is complete, or
/// the whole transaction is rejected with [`AnswerTooLarge`](super::Rejection::AnswerTooLarge).
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Transaction {
    /// The conditions.
    pub conditions: Vec<Condition>,
    /// The operations if all conditions hold.
    pub success: Vec<Op>,
    /// The operations otherwise.
    pub failure: Vec<Op>,
    /// Whether the node answers from its own state, which may be stale. Only an outermost transaction that cannot
    /// write may set this.
    pub serializable: bool,
}

/// A condition on each key of a range. An empty range counts as one missing key: its numbers are 0, and no comparison
/// of its value holds.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Condition {
    /// The keys.
    pub range: KeyRange,
    /// The relation that each key's field must have to the target.
    pub result: CompareResult,
    /// The field, and the value to compare it with. As in etcd, leases are compared as signed numbers.
    pub target: CompareTarget,
}

/// An operation of a [`Transaction`].
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Op {
    /// Read keys.
    Range(RangeOp),
    /// Set a key.
    Put(PutOp),
    /// Delete keys.
    Delete(DeleteOp),
    /// Execute a nested transaction.
    Txn(#[serde(deserialize_with = "nested")] Transaction),
}

/// A read of keys.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RangeOp {
    /// The keys.
    pub range: KeyRange,
    /// The greatest number of keys, after filtering and sorting, or 0.
    pub limit: u64,
    /// The field by which the keys are sorted. Keys with equal fields are in ascending order.
    pub sort_by: SortTarget,
    /// Whether the greatest field comes first.
    pub descending: bool,
    /// Whether the values are left empty.
    pub keys_only: bool,
    /// Whether no keys are returned.
    pub count_only: bool,
    /// The least and the greatest `mod_revision` of a returned key. A bound of 0 is no bound.
    pub mod_revisions: (u64, u64),
    /// The least and the greatest `create_revision` of a returned key. A bound of 0 is no bound.
    pub create_revisions: (u64, u64),
}

/// A field of [`KeyValue`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum SortTarget {
    /// `key`
    #[default]
    Key,
    /// `version`
    Version,
    /// `create_revision`
    Create,
    /// `mod_revision`
    Mod,
    /// `value`
    Value,
}

/// The successor of [`PutRequest`].
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PutOp {
    /// The key, which is not empty.
    pub key: Bytes,
    /// The value. With `None`, the key must exist before the transaction, and gets the value that it had then.
    pub value: Option<Bytes>,
    /// The lease, or 0. `None` has the same meaning as for the value.
    pub lease: Option<u64>,
    /// Whether the answer has the key as it was before.
    pub prev_kv: bool,
}

/// A deletion of keys.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct DeleteOp {
    /// The keys.
    pub range: KeyRange,
    /// Whether the answer has the deleted keys.
    pub prev_kv: bool,
}

/// The result of a [`Transaction`].
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct TransactionResult {
    /// The revision of the store after its last operation.
    pub revision: u64,
    /// Whether all conditions held.
    pub succeeded: bool,
    /// The results of the operations.
    pub results: Vec<OpResult>,
}

/// The result of an [`Op`].
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum OpResult {
    /// Answers `Range`, `Put` and `Delete`.
    Keys(KeysResult),
    /// Answers `Txn`.
    Txn(#[serde(deserialize_with = "nested")] TransactionResult),
}

/// The result of an operation on keys.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct KeysResult {
    /// The revision of the store after the operation.
    pub revision: u64,
    /// The keys that were read. For a write with `prev_kv`, these are the keys as they were before.
    pub kvs: Vec<Arc<KeyValue>>,
    /// The number of keys that the range had, whatever the limit and the filters. A put counts the key if it existed.
    pub count: u64,
    /// Whether the limit has left keys out.
    pub more: bool,
}

impl Transaction {
    /// The greatest number of transactions that can be nested in the outermost one, each in the one before.
    pub const MAX_DEPTH: usize = 32;

    /// Returns a linearizable transaction.
    pub fn new(conditions: Vec<Condition>, success: Vec<Op>, failure: Vec<Op>) -> Self {
        Self { conditions, success, failure, serializable: false }
    }

    /// Returns whether any of its branches has a put or a deletion.
    pub fn writes(&self) -> bool {
        self.success.iter().chain(&self.failure).any(|op| match op {
            Op::Range(_) => false,
            Op::Put(_) | Op::Delete(_) => true,
            Op::Txn(nested) => nested.writes(),
        })
    }
}

impl From<Op> for Transaction {
    fn from(op: Op) -> Self {
        Self::new(Vec::new(), vec![op], Vec::new())
    }
}

impl Condition {
    /// Returns a condition.
    pub fn new(range: KeyRange, result: CompareResult, target: CompareTarget) -> Self {
        Self { range, result, target }
    }
}

impl From<KeyRange> for RangeOp {
    fn from(range: KeyRange) -> Self {
        Self { range, ..Self::default() }
    }
}

impl From<PutRequest> for PutOp {
    fn from(PutRequest { key, value, lease }: PutRequest) -> Self {
        Self { key, value: Some(value), lease: Some(lease), prev_kv: false }
    }
}

impl From<KeyRange> for DeleteOp {
    fn from(range: KeyRange) -> Self {
        Self { range, prev_kv: false }
    }
}

/// Reads a nested value. postcard has no limit of depth, so a frame could otherwise overflow the stack.
pub(super) fn nested<'de, D: Deserializer<'de>, T: Deserialize<'de>>(deserializer: D) -> Result<T, D::Error> {
    thread_local!(static DEPTH: Cell<usize> = const { Cell::new(0) });
    let depth = DEPTH.get();
    // A restricted request takes one more level. The exact limit is checked later.
    if depth > Transaction::MAX_DEPTH {
        return Err(D::Error::custom("transactions are nested too deeply"));
    }
    DEPTH.set(depth + 1);
    let value = T::deserialize(deserializer);
    DEPTH.set(depth);
    value
}

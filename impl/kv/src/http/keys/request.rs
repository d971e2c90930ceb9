//! etcd's requests for keys, its checks of them, and their translation into the store's.

use crate::http::decode::{Blob, Enum, Flag, Int, List, Object, Variants};
use crate::http::error::{
    COMPACTED, DUPLICATE_KEY, EMPTY_KEY, Error, KEY_NOT_FOUND, LEASE_PROVIDED, Result, TOO_MANY_OPS, VALUE_PROVIDED,
};
use proofmark_impl::kv::{
    CompareResult, CompareTarget, Condition, DeleteOp, KeyRange, Op, PutOp, RangeOp, SortTarget, Transaction,
};
use serde::Deserialize;
use std::collections::BTreeSet;

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(in crate::http) struct Range {
    key: Blob,
    #[serde(alias = "rangeEnd", rename = "range_end")]
    end: Blob,
    limit: Int,
    revision: Int,
    #[serde(alias = "sortOrder")]
    sort_order: Enum<SortOrder>,
    #[serde(alias = "sortTarget")]
    sort_target: Enum<SortTarget>,
    pub(super) serializable: Flag,
    #[serde(alias = "keysOnly")]
    keys_only: Flag,
    #[serde(alias = "countOnly")]
    count_only: Flag,
    #[serde(alias = "minModRevision")]
    min_mod_revision: Int,
    #[serde(alias = "maxModRevision")]
    max_mod_revision: Int,
    #[serde(alias = "minCreateRevision")]
    min_create_revision: Int,
    #[serde(alias = "maxCreateRevision")]
    max_create_revision: Int,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(in crate::http) struct Put {
    key: Blob,
    value: Blob,
    lease: Int,
    #[serde(alias = "prevKv")]
    prev_kv: Flag,
    #[serde(alias = "ignoreValue")]
    ignore_value: Flag,
    #[serde(alias = "ignoreLease")]
    ignore_lease: Flag,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(in crate::http) struct Delete {
    key: Blob,
    #[serde(alias = "rangeEnd")]
    range_end: Blob,
    #[serde(alias = "prevKv")]
    prev_kv: Flag,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(in crate::http) struct Txn {
    compare: List<Object<Box<Compare>>>,
    success: List<Object<RequestOp>>,
    failure: List<Object<RequestOp>>,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Compare {
    result: Enum<CompareResult>,
    target: Enum<Field>,
    key: Blob,
    #[serde(alias = "rangeEnd")]
    range_end: Blob,
    version: Int,
    #[serde(alias = "createRevision")]
    create_revision: Int,
    #[serde(alias = "modRevision")]
    mod_revision: Int,
    value: Blob,
    lease: Int,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct RequestOp {
    #[serde(rename = "request_range", alias = "requestRange")]
    range: Object<Box<Range>>,
    #[serde(rename = "request_put", alias = "requestPut")]
    put: Object<Box<Put>>,
    #[serde(rename = "request_delete_range", alias = "requestDeleteRange")]
    delete: Object<Box<Delete>>,
    #[serde(rename = "request_txn", alias = "requestTxn")]
    txn: Object<Box<Txn>>,
}

/// The one request of a [`RequestOp`].
#[derive(Clone, Copy)]
pub(super) enum Operation<'a> {
    Range(&'a Range),
    Put(&'a Put),
    Delete(&'a Delete),
    Txn(&'a Txn),
}

#[derive(Clone, Copy, PartialEq)]
enum SortOrder {
    None,
    Ascend,
    Descend,
}

/// The field of a key that a comparison looks at.
#[derive(Clone, Copy, PartialEq)]
enum Field {
    Version,
    Create,
    Mod,
    Value,
    Lease,
}

/// The keys that a branch of a transaction may change.
#[derive(Default)]
struct Changes<'a> {
    puts: BTreeSet<&'a [u8]>,
    deletions: Vec<&'a KeyRange>,
}

impl Range {
    pub(super) fn op(&self) -> Result<RangeOp> {
        let mut op = RangeOp::from(key_range(&self.key, &self.end)?);
        op.limit = self.limit.0.try_into().unwrap_or(0);
        (op.sort_by, op.descending) = (self.sort_target.0, self.sort_order.0 == SortOrder::Descend);
        (op.keys_only, op.count_only) = (self.keys_only.0, self.count_only.0);
        op.mod_revisions = bounds(self.min_mod_revision, self.max_mod_revision);
        op.create_revisions = bounds(self.min_create_revision, self.max_create_revision);
        Ok(op)
    }

    /// Returns the revision at which the keys must be read, unless any will do.
    pub(super) fn revision(&self) -> Option<u64> {
        self.revision.0.try_into().ok().filter(|&revision| revision > 0)
    }
}

impl Put {
    pub(super) fn op(&self) -> Result<PutOp> {
        let mut op = PutOp::default();
        op.key = key_range(&self.key, &Blob::default())?.key;
        if self.ignore_value.0 && !self.value.0.is_empty() {
            return Err(VALUE_PROVIDED);
        }
        if self.ignore_lease.0 && self.lease.0 != 0 {
            return Err(LEASE_PROVIDED);
        }
        op.value = (!self.ignore_value.0).then(|| self.value.0.clone());
        op.lease = (!self.ignore_lease.0).then_some(self.lease.0.cast_unsigned());
        op.prev_kv = self.prev_kv.0;
        Ok(op)
    }
}

impl Delete {
    pub(in crate::http) fn key(key: Blob) -> Self {
        Self { key, ..Self::default() }
    }

    pub(in crate::http) fn op(&self) -> Result<DeleteOp> {
        let mut op = DeleteOp::from(key_range(&self.key, &self.range_end)?);
        op.prev_kv = self.prev_kv.0;
        Ok(op)
    }
}

impl Txn {
    /// Checks and translates an outermost transaction. The checks come in etcd's order, so the errors are the same.
    pub(in crate::http) fn transaction(&self) -> Result<Transaction> {
        let mut transaction = self.translate(TXN_OPS)?;
        Changes::of(&transaction.success)?;
        Changes::of(&transaction.failure)?;
        // The revision of a read is checked after the transaction, which is too late if that has written something.
        if transaction.writes() && self.has_revision() {
            return Err(COMPACTED.because("a transaction that can write cannot name the revision of a read"));
        }
        let is_serializable = |operation| matches!(operation, Operation::Range(range) if range.serializable.0);
        transaction.serializable = self.operations().next().is_some() && self.operations().all(is_serializable);
        Ok(transaction)
    }

    /// Returns the operations of a branch, in a transaction that has passed the checks.
    pub(super) fn branch(&self, succeeded: bool) -> impl Iterator<Item = Operation<'_>> {
        let branch = if succeeded { &self.success } else { &self.failure };
        branch.0.iter().filter_map(|request| operation(request).ok())
    }

    fn operations(&self) -> impl Iterator<Item = Operation<'_>> {
        self.branch(true).chain(self.branch(false))
    }

    fn has_revision(&self) -> bool {
        self.operations().any(|operation| match operation {
            Operation::Range(range) => range.revision().is_some(),
            Operation::Txn(nested) => nested.has_revision(),
            Operation::Put(_) | Operation::Delete(_) => false,
        })
    }

    /// Translates a transaction whose lists may have `limit` items. Its longest list counts against those within it.
    fn translate(&self, limit: usize) -> Result<Transaction> {
        let longest = self.compare.0.len().max(self.success.0.len()).max(self.failure.0.len());
        let left = limit.checked_sub(longest).ok_or(TOO_MANY_OPS)?;
        let conditions = self.compare.0.iter().map(|compare| compare.0.as_ref().ok_or(EMPTY_KEY)?.condition());
        let translate = |request| match operation(request)? {
            Operation::Range(range) => range.op().map(Op::Range),
            Operation::Put(put) => put.op().map(Op::Put),
            Operation::Delete(delete) => delete.op().map(Op::Delete),
            Operation::Txn(nested) => nested.translate(left).map(Op::Txn),
        };
        Ok(Transaction::new(
            conditions.collect::<Result<_>>()?,
            self.success.0.iter().map(translate).collect::<Result<_>>()?,
            self.failure.0.iter().map(translate).collect::<Result<_>>()?,
        ))
    }
}

impl Compare {
    fn condition(&self) -> Result<Condition> {
        let range = key_range(&self.key, &self.range_end)?;
        let operands = [
            (Field::Version, "version", self.version.0 != 0),
            (Field::Create, "create_revision", self.create_revision.0 != 0),
            (Field::Mod, "mod_revision", self.mod_revision.0 != 0),
            (Field::Value, "value", !self.value.0.is_empty()),
            (Field::Lease, "lease", self.lease.0 != 0),
        ];
        if let Some((_, name, _)) = operands.iter().find(|&&(field, _, is_set)| is_set && field != self.target.0) {
            return Err(Error::invalid(format!("a comparison has `{name}`, but its `target` is another field")));
        }
        let unsigned = |target: fn(u64) -> CompareTarget, Int(number)| match (number.try_into(), self.result.0) {
            (Ok(number), result) => (result, target(number)),
            // These fields are never negative, so such a comparison always holds or never does.
            (Err(_), CompareResult::Greater | CompareResult::NotEqual) => (CompareResult::Less, target(u64::MAX)),
            (Err(_), CompareResult::Equal | CompareResult::Less) => (CompareResult::Less, target(0)),
        };
        let (result, target) = match self.target.0 {
            Field::Version => unsigned(CompareTarget::Version, self.version),
            Field::Create => unsigned(CompareTarget::Create, self.create_revision),
            Field::Mod => unsigned(CompareTarget::Mod, self.mod_revision),
            Field::Value => (self.result.0, CompareTarget::Value(self.value.0.clone())),
            Field::Lease => (self.result.0, CompareTarget::Lease(self.lease.0.cast_unsigned())),
        };
        Ok(Condition::new(range, result, target))
    }
}

impl<'a> Changes<'a> {
    /// Collects the changes of a branch, and refuses it if it could put a key that it also puts or deletes elsewhere.
    ///
    /// etcd overlooks two such cases, and so does this: a deletion without an end, and a deletion in a nested
    /// transaction after a put in an earlier one. The operations then take effect in order.
    fn of(branch: &'a [Op]) -> Result<Self> {
        let deletions = branch.iter().filter_map(|op| if let Op::Delete(op) = op { Some(&op.range) } else { None });
        let mut changes = Self { puts: BTreeSet::new(), deletions: deletions.collect() };
        for op in branch {
            if let Op::Txn(nested) = op {
                // Only one of the two branches is executed, so both may change the same key.
                let (mut success, mut failure) = (Self::of(&nested.success)?, Self::of(&nested.failure)?);
                success.puts.append(&mut failure.puts);
                changes.add(&success.puts)?;
                changes.deletions.extend(success.deletions.into_iter().chain(failure.deletions));
            }
        }
        for op in branch {
            if let Op::Put(put) = op {
                changes.add(&BTreeSet::from([&put.key[..]]))?;
            }
        }
        Ok(changes)
    }

    fn add(&mut self, puts: &BTreeSet<&'a [u8]>) -> Result {
        let deletes_one = |range: &&KeyRange| {
            let first = puts.range::<&[u8], _>(&range.key[..]..).next();
            range.range_end != [0][..] && first.is_some_and(|key| range.contains(key))
        };
        if self.deletions.iter().any(deletes_one) || !puts.iter().all(|key| self.puts.insert(key)) {
            return Err(DUPLICATE_KEY);
        }
        Ok(())
    }
}

fn operation(request: &Object<RequestOp>) -> Result<Operation<'_>> {
    let RequestOp { range, put, delete, txn } = request.0.as_ref().ok_or(KEY_NOT_FOUND)?;
    match (&range.0, &put.0, &delete.0, &txn.0) {
        (Some(range), None, None, None) => Ok(Operation::Range(range)),
        (None, Some(put), None, None) => Ok(Operation::Put(put)),
        (None, None, Some(delete), None) => Ok(Operation::Delete(delete)),
        (None, None, None, Some(txn)) => Ok(Operation::Txn(txn)),
        (None, None, None, None) => Err(KEY_NOT_FOUND),
        _ => Err(Error::invalid("an operation of a transaction has more than one request")),
    }
}

fn key_range(key: &Blob, range_end: &Blob) -> Result<KeyRange> {
    if key.0.is_empty() { Err(EMPTY_KEY) } else { Ok(KeyRange { key: key.0.clone(), range_end: range_end.0.clone() }) }
}

/// Returns the bounds of a filter. Every revision is above a negative number, and none is below it.
fn bounds(least: Int, greatest: Int) -> (u64, u64) {
    greatest.0.try_into().map_or((u64::MAX, 0), |greatest| (least.0.try_into().unwrap_or(0), greatest))
}

impl Variants for SortOrder {
    const ALL: &[(&str, Self)] = &[("NONE", Self::None), ("ASCEND", Self::Ascend), ("DESCEND", Self::Descend)];
}

impl Variants for SortTarget {
    const ALL: &[(&str, Self)] = &[
        ("KEY", Self::Key),
        ("VERSION", Self::Version),
        ("CREATE", Self::Create),
        ("MOD", Self::Mod),
        ("VALUE", Self::Value),
    ];
}

impl Variants for CompareResult {
    const ALL: &[(&str, Self)] =
        &[("EQUAL", Self::Equal), ("GREATER", Self::Greater), ("LESS", Self::Less), ("NOT_EQUAL", Self::NotEqual)];
}

impl Variants for Field {
    const ALL: &[(&str, Self)] = &[
        ("VERSION", Self::Version),
        ("CREATE", Self::Create),
        ("MOD", Self::Mod),
        ("VALUE", Self::Value),
        ("LEASE", Self::Lease),
    ];
}

/// etcd's default for `--max-txn-ops`.
const TXN_OPS: usize = 128;

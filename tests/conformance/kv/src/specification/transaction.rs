//! The requests `Transact`, as in etcd: the conditions at all depths choose a path through the operations, the
//! puts on that path are checked, and only then does any operation run.

use super::{State, covers, order, relates};
use proofmark_impl::kv::{
    CompareTarget, Condition, KeyValue, KeysResult, Op, OpResult, PutOp, PutRequest, RangeOp, Rejection, SortTarget,
    Transaction, TransactionResult,
};
use std::cmp::Ordering;
use std::sync::Arc;

impl State {
    pub(super) fn transact(&mut self, transaction: &Transaction) -> Result<TransactionResult, Rejection> {
        let (before, mut puts) = (self.clone(), Vec::new());
        for put in before.puts_on_path(transaction) {
            let put = before.complete(put).ok_or(Rejection::KeyNotFound)?;
            before.check_lease(&put)?;
            puts.push(put);
        }
        before.admit(&puts.iter().collect::<Vec<_>>())?;
        Ok(self.run(transaction, &before))
    }

    fn branch<'a>(&self, transaction: &'a Transaction) -> (bool, &'a [Op]) {
        let succeeded = transaction.conditions.iter().all(|condition| self.meets(condition));
        (succeeded, if succeeded { &transaction.success } else { &transaction.failure })
    }

    fn meets(&self, Condition { range, result, target, .. }: &Condition) -> bool {
        let holds = |kv: &KeyValue| match target {
            CompareTarget::Lease(lease) => relates(kv.lease.cast_signed().cmp(&lease.cast_signed()), *result),
            _ => order(kv, target).is_some_and(|order| relates(order, *result)),
        };
        let kvs = self.select(range);
        if kvs.is_empty() { holds(&KeyValue::default()) } else { kvs.iter().all(|kv| holds(kv)) }
    }

    fn puts_on_path<'a>(&self, transaction: &'a Transaction) -> Vec<&'a PutOp> {
        let puts = |op: &'a Op| match op {
            Op::Put(put) => vec![put],
            Op::Txn(nested) => self.puts_on_path(nested),
            _ => Vec::new(),
        };
        self.branch(transaction).1.iter().flat_map(puts).collect()
    }

    /// Fills in the value and the lease that a put keeps, if its key exists. They are those from before the transaction.
    fn complete(&self, PutOp { key, value, lease, .. }: &PutOp) -> Option<PutRequest> {
        let old = self.get(key);
        let value = value.clone().or(old.map(|old| old.value.clone()))?;
        Some(PutRequest { key: key.clone(), value, lease: lease.or(old.map(|old| old.lease))? })
    }

    fn run(&mut self, transaction: &Transaction, before: &Self) -> TransactionResult {
        let (mut result, (succeeded, ops)) = (TransactionResult::default(), before.branch(transaction));
        result.results = ops.iter().map(|op| self.run_op(op, before)).collect();
        (result.revision, result.succeeded) = (self.revision, succeeded);
        result
    }

    fn run_op(&mut self, op: &Op, before: &Self) -> OpResult {
        let (found, (kvs, more)) = match op {
            Op::Txn(nested) => return OpResult::Txn(self.run(nested, before)),
            Op::Range(read) => {
                let found = self.select(&read.range);
                (found.len(), arrange(found, read))
            }
            Op::Put(put) => {
                let old = Vec::from_iter(self.get(&put.key).cloned());
                self.put(&before.complete(put).expect("the put was checked"));
                (old.len(), (if put.prev_kv { old } else { Vec::new() }, false))
            }
            Op::Delete(delete) => {
                let old = self.select(&delete.range);
                self.delete(|kv| covers(&delete.range, kv));
                (old.len(), (if delete.prev_kv { old } else { Vec::new() }, false))
            }
            _ => unreachable!("the specification has no {op:?}"),
        };
        let mut result = KeysResult::default();
        (result.revision, result.kvs, result.count, result.more) = (self.revision, kvs, found as u64, more);
        OpResult::Keys(result)
    }
}

/// Filters, sorts and limits the keys of a range, in this order. Returns them, and whether the limit has left any out.
fn arrange(mut kvs: Vec<Arc<KeyValue>>, read: &RangeOp) -> (Vec<Arc<KeyValue>>, bool) {
    let within = |revision, (least, greatest): (u64, u64)| revision >= least && (greatest == 0 || revision <= greatest);
    kvs.retain(|kv| {
        !read.count_only
            && within(kv.mod_revision, read.mod_revisions)
            && within(kv.create_revision, read.create_revisions)
    });
    kvs.sort_by(|one, other| {
        let (first, second) = if read.descending { (other, one) } else { (one, other) };
        by_field(first, second, read.sort_by).then(one.key.cmp(&other.key))
    });
    let more = read.limit > 0 && kvs.len() as u64 > read.limit;
    if more {
        kvs.truncate(read.limit as usize);
    }
    if read.keys_only {
        for kv in &mut kvs {
            Arc::make_mut(kv).value.clear();
        }
    }
    (kvs, more)
}

fn by_field(one: &KeyValue, other: &KeyValue, field: SortTarget) -> Ordering {
    match field {
        SortTarget::Key => one.key.cmp(&other.key),
        SortTarget::Version => one.version.cmp(&other.version),
        SortTarget::Create => one.create_revision.cmp(&other.create_revision),
        SortTarget::Mod => one.mod_revision.cmp(&other.mod_revision),
        SortTarget::Value => one.value.cmp(&other.value),
        _ => unreachable!("the specification has no {field:?}"),
    }
}

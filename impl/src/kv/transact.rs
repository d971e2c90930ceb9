//! Executes a [`Transaction`]: first it chooses the branches, then it checks the puts, and then it changes the store.

use super::keyspace::positions;
use super::{
    ANSWER_BYTES, ANSWER_KEYS, Bug, CompareResult, CompareTarget, Condition, DeleteOp, KeyRange, KeyValue, KeysResult,
    Op, OpResult, PutOp, PutRequest, RangeOp, Rejection, SortTarget, Store, Transaction, TransactionResult,
};
use std::cmp::Ordering;
use std::sync::Arc;

/// The operations that the conditions of a transaction have chosen.
struct Plan<'a> {
    succeeded: bool,
    steps: Vec<Step<'a>>,
}

enum Step<'a> {
    Range(&'a RangeOp),
    Put { put: PutRequest, prev_kv: bool },
    Delete(&'a DeleteOp),
    Txn(Plan<'a>),
}

/// The keys that a transaction may still examine, and the bytes that it may still compare, keep or return.
struct Budget {
    keys: u64,
    bytes: u64,
}

type Result<T> = std::result::Result<T, Rejection>;

impl Store {
    /// Executes a transaction that cannot write.
    pub(super) fn read_transaction(&self, transaction: &Transaction) -> Result<TransactionResult> {
        let mut budget = Budget::new();
        self.read_plan(&self.plan(transaction, &mut budget)?, &mut budget)
    }

    /// Reads keys as they were at a revision that the store has reached.
    pub(super) fn read_at(&self, revision: u64, read: &RangeOp) -> Result<TransactionResult> {
        let transaction = Op::Range(read.clone()).into();
        if revision >= self.revision() {
            return self.read_transaction(&transaction);
        }
        let keys = self.history.keys_at(&self.keys, &read.range, revision)?;
        Self { changes: revision.saturating_sub(1), keys, ..Self::default() }.read_transaction(&transaction)
    }

    /// Executes a transaction whose changes get this revision.
    pub(super) fn transact(&mut self, transaction: &Transaction, revision: u64) -> Result<TransactionResult> {
        let mut budget = Budget::new();
        let plan = self.plan(transaction, &mut budget)?;
        let steps = plan.flatten();
        self.check_puts(steps.iter().filter_map(|step| step.put()))?;
        mutate!(self, NestedConditionsSeeWrites => return self.execute_in_turn(transaction, plan, revision));
        // The size of the answer depends on the changes. A copy shares the keys, but makes the next changes slower.
        let before = (!budget.is_enough_for(&steps)).then(|| self.clone());
        let result = self.execute_plan(&plan, revision, &mut budget);
        if result.is_err() {
            *self = before.expect("only a transaction that may exceed its budget fails after its checks");
        }
        result
    }

    fn plan<'a>(&self, transaction: &'a Transaction, budget: &mut Budget) -> Result<Plan<'a>> {
        let mut succeeded = true;
        for condition in &transaction.conditions {
            succeeded = succeeded && self.holds(condition, budget)?;
        }
        let steps = if succeeded { &transaction.success } else { &transaction.failure }.iter().map(|op| match op {
            Op::Range(range) => Ok(Step::Range(range)),
            Op::Put(put) => Ok(Step::Put { put: self.complete_put(put, budget)?, prev_kv: put.prev_kv }),
            Op::Delete(delete) => Ok(Step::Delete(delete)),
            Op::Txn(nested) => self.plan(nested, budget).map(Step::Txn),
        });
        Ok(Plan { succeeded, steps: steps.collect::<Result<_>>()? })
    }

    fn holds(&self, condition: &Condition, budget: &mut Budget) -> Result<bool> {
        let compared = if let CompareTarget::Value(value) = &condition.target { Some(value.len()) } else { None };
        let mut keys = self.keys.range(&condition.range).peekable();
        if keys.peek().is_none() {
            return Ok(compared.is_none() && condition.holds_for(&KeyValue::default()));
        }
        for kv in keys {
            budget.take(1, kv.value.len().min(compared.unwrap_or(0)))?;
            if !condition.holds_for(kv) {
                return Ok(false);
            }
            mutate!(self, ConditionChecksFirstKey => break);
        }
        Ok(true)
    }

    /// Fills in the value and the lease that a put keeps.
    fn complete_put(&self, put: &PutOp, budget: &mut Budget) -> Result<PutRequest> {
        let old = || self.keys.get(&put.key).ok_or(Rejection::KeyNotFound);
        let value = put.value.clone().map_or_else(|| old().map(|old| old.value.clone()), Ok)?;
        let lease = put.lease.map_or_else(|| old().map(|old| old.lease), Ok)?;
        // A kept value is not in the request, but its event has it, outside the quota.
        budget.take(0, if put.value.is_none() { value.len() } else { 0 })?;
        // As in etcd, the first put that fails gives the reason.
        if lease != 0 {
            self.leases.get(lease)?;
        }
        Ok(PutRequest { key: put.key.clone(), value, lease })
    }

    fn read_plan(&self, plan: &Plan, budget: &mut Budget) -> Result<TransactionResult> {
        let results = plan.steps.iter().map(|step| match step {
            Step::Range(range) => self.read_range(range, budget).map(OpResult::Keys),
            Step::Txn(nested) => self.read_plan(nested, budget).map(OpResult::Txn),
            Step::Put { .. } | Step::Delete(_) => unreachable!("the transaction cannot write"),
        });
        let results = results.collect::<Result<_>>()?;
        Ok(TransactionResult { revision: self.revision(), succeeded: plan.succeeded, results })
    }

    fn execute_plan(&mut self, plan: &Plan, revision: u64, budget: &mut Budget) -> Result<TransactionResult> {
        let results = plan.steps.iter().map(|step| match step {
            Step::Range(range) => self.read_range(range, budget).map(OpResult::Keys),
            Step::Put { put, prev_kv } => {
                let mut before = self.read_before_write(KeyRange::key(put.key.clone()), *prev_kv, budget)?;
                self.put(put, revision);
                mutate!(self, PreviousReadAfterPut => self.refresh(&mut before.kvs));
                Ok(OpResult::Keys(KeysResult { revision, ..before }))
            }
            Step::Delete(delete) => {
                let before = self.read_before_write(delete.range.clone(), delete.prev_kv, budget)?;
                self.delete_range(&delete.range, revision);
                Ok(OpResult::Keys(KeysResult { revision: self.revision(), ..before }))
            }
            Step::Txn(nested) => self.execute_plan(nested, revision, budget).map(OpResult::Txn),
        });
        let results = results.collect::<Result<_>>()?;
        Ok(TransactionResult { revision: self.revision(), succeeded: plan.succeeded, results })
    }

    fn read_before_write(&self, range: KeyRange, prev_kv: bool, budget: &mut Budget) -> Result<KeysResult> {
        self.read_range(&RangeOp { count_only: !prev_kv, ..range.into() }, budget)
    }

    fn read_range(&self, read: &RangeOp, budget: &mut Budget) -> Result<KeysResult> {
        let mut count = self.keys.count(&read.range);
        mutate!(self, CountIncludesHiddenKeys => count = positions(self.keys.with_hidden(), &read.range).len() as u64);
        let limit = if read.limit == 0 { usize::MAX } else { read.limit as usize };
        mutate!(self, CountCutByLimit => count = count.min(limit as u64));
        let mut most_sorted = usize::MAX;
        mutate!(self, LimitBeforeSort => most_sorted = limit);
        let mut kvs = match read.sort_by {
            _ if read.count_only => Vec::new(),
            SortTarget::Key if read.descending => read.select(self.keys.range(&read.range).rev(), limit, budget)?,
            SortTarget::Key => read.select(self.keys.range(&read.range), limit, budget)?,
            _ => read.sort(read.select(self.keys.range(&read.range), most_sorted, budget)?, budget)?,
        };
        let more = kvs.len() > limit;
        kvs.truncate(limit);
        let kvs = kvs.into_iter().map(|kv| {
            let kv = if read.keys_only { Arc::new(without_value(kv)) } else { kv.clone() };
            budget.take(0, kv.key.len() + kv.value.len()).map(|()| kv)
        });
        Ok(KeysResult { revision: self.revision(), kvs: kvs.collect::<Result<_>>()?, count, more })
    }
}

impl<'a> Plan<'a> {
    /// Returns the operations on keys, also those of nested transactions.
    fn flatten(&self) -> Vec<&Step<'a>> {
        let mut all = Vec::with_capacity(self.steps.len());
        for step in &self.steps {
            match step {
                Step::Txn(nested) => all.extend(nested.flatten()),
                step => all.push(step),
            }
        }
        all
    }
}

impl Step<'_> {
    fn put(&self) -> Option<&PutRequest> {
        if let Self::Put { put, .. } = self { Some(put) } else { None }
    }

    /// Returns the greatest number of keys that an operation examines.
    fn most_keys(&self) -> u64 {
        let of = |range: &KeyRange| if range.range_end.is_empty() { 1 } else { u64::MAX };
        match self {
            Self::Range(read) if !read.count_only => of(&read.range),
            Self::Delete(delete) if delete.prev_kv => of(&delete.range),
            Self::Put { prev_kv: true, .. } => 1,
            _ => 0,
        }
    }
}

impl Condition {
    fn holds_for(&self, kv: &KeyValue) -> bool {
        let order = match &self.target {
            CompareTarget::Value(value) => kv.value.cmp(value),
            CompareTarget::Version(version) => kv.version.cmp(version),
            CompareTarget::Create(revision) => kv.create_revision.cmp(revision),
            CompareTarget::Mod(revision) => kv.mod_revision.cmp(revision),
            CompareTarget::Lease(lease) => kv.lease.cast_signed().cmp(&lease.cast_signed()),
        };
        self.result.accepts(order)
    }
}

impl CompareResult {
    /// Returns whether a field that compares like this with its target has the relation.
    pub(super) fn accepts(self, order: Ordering) -> bool {
        match self {
            Self::Equal => order.is_eq(),
            Self::Greater => order.is_gt(),
            Self::Less => order.is_lt(),
            Self::NotEqual => order.is_ne(),
        }
    }
}

impl RangeOp {
    /// Returns the first keys that pass the filters. One more than the limit shows that there are more.
    fn select<'a>(
        &self,
        keys: impl Iterator<Item = &'a Arc<KeyValue>>,
        limit: usize,
        budget: &mut Budget,
    ) -> Result<Vec<&'a Arc<KeyValue>>> {
        let is_within = |revision, (least, most)| revision >= least && (most == 0 || revision <= most);
        let mut selected = Vec::new();
        for kv in keys {
            budget.take(1, 0)?;
            if is_within(kv.mod_revision, self.mod_revisions) && is_within(kv.create_revision, self.create_revisions) {
                selected.push(kv);
            }
            if selected.len() > limit {
                break;
            }
        }
        Ok(selected)
    }

    /// Sorts keys that are in ascending order. The sort is stable, so all replicas agree.
    fn sort<'a>(&self, mut kvs: Vec<&'a Arc<KeyValue>>, budget: &mut Budget) -> Result<Vec<&'a Arc<KeyValue>>> {
        if self.sort_by == SortTarget::Value {
            budget.take(0, kvs.iter().map(|kv| kv.value.len()).sum())?;
        }
        kvs.sort_by(|one, other| {
            let order = match self.sort_by {
                SortTarget::Key => one.key.cmp(&other.key),
                SortTarget::Version => one.version.cmp(&other.version),
                SortTarget::Create => one.create_revision.cmp(&other.create_revision),
                SortTarget::Mod => one.mod_revision.cmp(&other.mod_revision),
                SortTarget::Value => one.value.cmp(&other.value),
            };
            if self.descending { order.reverse() } else { order }
        });
        Ok(kvs)
    }
}

impl Budget {
    fn new() -> Self {
        Self { keys: ANSWER_KEYS, bytes: ANSWER_BYTES }
    }

    fn take(&mut self, keys: u64, bytes: usize) -> Result<()> {
        self.keys = self.keys.checked_sub(keys).ok_or(Rejection::AnswerTooLarge)?;
        self.bytes = self.bytes.checked_sub(bytes as u64).ok_or(Rejection::AnswerTooLarge)?;
        Ok(())
    }

    /// Returns whether these operations fit, whatever the store has. A key was put by one command, and its value may
    /// count twice: when it is sorted, and when it is returned.
    fn is_enough_for(&self, steps: &[&Step]) -> bool {
        let keys = steps.iter().map(|step| step.most_keys()).fold(0, u64::saturating_add);
        keys <= self.keys && keys * 2 * crate::drive::COMMAND_BYTES as u64 <= self.bytes
    }
}

/// Code that only planted bugs call.
impl Store {
    /// Executes a plan, but chooses the branch of each nested transaction again when its turn comes.
    fn execute_in_turn(&mut self, transaction: &Transaction, plan: Plan, revision: u64) -> Result<TransactionResult> {
        let (Plan { succeeded, steps }, mut results) = (plan, Vec::new());
        for (op, step) in if succeeded { &transaction.success } else { &transaction.failure }.iter().zip(steps) {
            let step = if let Op::Txn(nested) = op { Step::Txn(self.plan(nested, &mut Budget::new())?) } else { step };
            results.extend(
                self.execute_plan(&Plan { succeeded, steps: vec![step] }, revision, &mut Budget::new())?.results,
            );
        }
        Ok(TransactionResult { revision: self.revision(), succeeded, results })
    }

    /// Replaces keys by their current state.
    fn refresh(&self, kvs: &mut [Arc<KeyValue>]) {
        for kv in kvs {
            *kv = Arc::new(self.keys.get(&kv.key).cloned().unwrap_or_default());
        }
    }
}

fn without_value(kv: &KeyValue) -> KeyValue {
    KeyValue { key: kv.key.clone(), value: bytes::Bytes::new(), ..*kv }
}

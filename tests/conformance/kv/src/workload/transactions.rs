//! Draws the requests `Transact`.

use super::keys::{Writer, range};
use super::pick;
use proofmark_impl::kv::{Compare, Condition, DeleteOp, KeyRange, Op, PutOp, RangeOp, SortTarget, Transaction};

impl Writer {
    /// Draws one operation, as most requests over HTTP are, or a whole transaction.
    pub(super) fn transaction(&mut self) -> Transaction {
        let mut transaction = match self.rng.below(8) {
            0..3 => Op::Range(self.read()).into(),
            3..5 => self.op(0).into(),
            _ => self.branches(DEPTH),
        };
        transaction.serializable = !transaction.writes() && self.rng.per_mille(250);
        transaction
    }

    /// Draws a transaction, in which others can be nested to this depth.
    fn branches(&mut self, depth: u32) -> Transaction {
        let conditions = (0..self.rng.below(3)).map(|_| self.condition()).collect();
        let success = (0..self.rng.below(4)).map(|_| self.op(depth)).collect();
        let failure = (0..self.rng.below(3)).map(|_| self.op(depth)).collect();
        Transaction::new(conditions, success, failure)
    }

    fn condition(&mut self) -> Condition {
        let Compare { key, result, target } = self.compare();
        Condition::new(if self.rng.per_mille(500) { KeyRange::key(key) } else { range(&mut self.rng) }, result, target)
    }

    fn op(&mut self, depth: u32) -> Op {
        match self.rng.below(if depth > 0 { 10 } else { 7 }) {
            0..5 => {
                let mut put = PutOp::from(self.put());
                put.value.take_if(|_| self.rng.per_mille(120));
                put.lease.take_if(|_| self.rng.per_mille(120));
                put.prev_kv = self.rng.per_mille(500);
                Op::Put(put)
            }
            5 => Op::Range(self.read()),
            6 => {
                let mut delete = DeleteOp::from(range(&mut self.rng));
                delete.prev_kv = self.rng.per_mille(500);
                Op::Delete(delete)
            }
            _ => Op::Txn(self.branches(depth - 1)),
        }
    }

    fn read(&mut self) -> RangeOp {
        let rng = &mut self.rng;
        let mut read = RangeOp::from(if rng.per_mille(500) { KeyRange::prefix("") } else { range(rng) });
        (read.limit, read.sort_by) = (pick(rng, &[0, 0, 1, 2, 3, u64::MAX]), pick(rng, &FIELDS));
        (read.descending, read.keys_only, read.count_only) =
            (rng.per_mille(400), rng.per_mille(150), rng.per_mille(100));
        (read.mod_revisions, read.create_revisions) = ((self.bound(), self.bound()), (self.bound(), self.bound()));
        read
    }

    /// Draws a bound for the revisions of keys: none, or about that of a key that was read.
    fn bound(&mut self) -> u64 {
        if self.seen.is_empty() || self.rng.per_mille(880) {
            return 0;
        }
        let kv = pick(&mut self.rng, &self.seen);
        pick(&mut self.rng, &[kv.create_revision, kv.mod_revision]) + self.rng.below(3) - 1
    }
}

const DEPTH: u32 = 2;
const FIELDS: [SortTarget; 5] =
    [SortTarget::Key, SortTarget::Version, SortTarget::Create, SortTarget::Mod, SortTarget::Value];

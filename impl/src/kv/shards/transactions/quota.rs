//! The part of the quota that prepared transactions reserve. Their writes cannot be refused at the commit.

use super::{AttemptId, Command, Shard, Work};
use crate::kv::{PutRequest, Request, RequestOp, Store, TxnRequest};

impl Shard {
    /// Returns whether a write within the shard would take space that transactions have reserved, or may reserve with
    /// commands that are ahead of it in the log. The leader must then hold it back.
    ///
    /// The state machine cannot refuse such a write itself: it would then differ from replicas of earlier releases.
    pub fn takes_reserved_space<'a>(&self, write: &Command, ahead: impl Iterator<Item = &'a Command> + Clone) -> bool {
        let store = self.store();
        let has_prepare = || ahead.clone().any(|command| matches!(command, Command::Prepare(_)));
        if !matches!(write, Command::Execute(_)) || self.prepared.is_empty() && !has_prepare() {
            return false;
        }
        let own = growth_of(write, store);
        // The store refuses a write that does not fit even alone.
        if own == 0 || own > store.room() {
            return false;
        }
        let taken = ahead.map(|command| growth_of(command, store)).filter(|growth| *growth <= store.room());
        own + taken.sum::<u64>() + self.reserved(None) > store.room()
    }

    /// Returns the bytes by which the prepared transactions may still grow the store, without one of them.
    pub(super) fn reserved(&self, except: Option<AttemptId>) -> u64 {
        let store = self.store();
        let others = self.prepared.iter().filter(|(attempt, _)| Some(**attempt) != except);
        others.map(|(_, work)| work.growth(store)).sum()
    }
}

impl Work {
    /// Returns the greatest growth of a branch that can commit.
    fn growth(&self, store: &Store) -> u64 {
        growth_of_txn(&self.txn, store)
    }
}

fn growth_of(command: &Command, store: &Store) -> u64 {
    match command {
        Command::Prepare(prepare) => prepare.work.growth(store),
        Command::Execute(call) => match &*call.request {
            Request::Put(put) => store.growth([put].into_iter()),
            Request::Txn(txn) => growth_of_txn(txn, store),
            _ => 0,
        },
        _ => 0,
    }
}

/// A branch that does not fit even alone is refused, so it does not count.
fn growth_of_txn(txn: &TxnRequest, store: &Store) -> u64 {
    let branches = [&txn.success, &txn.failure].map(|ops| store.growth(puts(ops)));
    branches.into_iter().filter(|growth| *growth <= store.room()).max().unwrap_or(0)
}

/// Returns the puts among some operations.
pub(in crate::kv::shards) fn puts(ops: &[RequestOp]) -> impl Iterator<Item = &PutRequest> + Clone {
    ops.iter().filter_map(|op| if let RequestOp::Put(put) = op { Some(put) } else { None })
}

//! The part of the quota that prepared transactions reserve. Their writes cannot be refused at the commit.
//!
//! The state machine counts it when it votes. It cannot count it for a write within the shard, since stored logs
//! would then apply to another state. So the leader holds such a write back while it may take reserved space.

use super::{AttemptId, Command, Shard};
use crate::kv::size::Size;
use crate::kv::store::puts;
use crate::kv::{PutRequest, Request, TxnRequest};

/// The space that a leader may still give to writes within its shard.
pub(in crate::kv::shards) struct Allowance {
    /// The bytes that are left if all earlier commands add as much as they can. It is `None` if no transaction has
    /// reserved anything, so that the store's own check is enough.
    bytes: Option<u64>,
}

impl Allowance {
    /// Takes the commands that the leader has accepted and the shard has not applied, with those that it may hold back.
    /// It ignores the values that puts replace, since these commands may delete them.
    pub(in crate::kv::shards) fn new<'a>(shard: &Shard, pending: impl Iterator<Item = &'a Command> + Clone) -> Self {
        // A new leader may lack the prepares of its predecessor until it has taken over.
        if pending.clone().any(|command| matches!(command, Command::TakeOver(_))) {
            return Self { bytes: Some(0) };
        }
        let prepares = pending.filter(|command| matches!(command, Command::Prepare(_)));
        let reserved = shard.reserved(None) + prepares.map(bytes_of).sum::<u64>();
        Self { bytes: (reserved > 0).then(|| shard.store().room().saturating_sub(reserved)) }
    }

    pub(in crate::kv::shards) fn is_unlimited(&self) -> bool {
        self.bytes.is_none()
    }

    /// Counts a command that is in the log already, whether or not it fits.
    pub(in crate::kv::shards) fn count(&mut self, command: &Command) {
        if !self.take(command) {
            self.bytes = Some(0);
        }
    }

    /// Takes the space of a write within the shard, if that is left. Returns whether it is. Other commands need none.
    pub(in crate::kv::shards) fn take(&mut self, command: &Command) -> bool {
        let (Some(left), Command::Execute(_)) = (&mut self.bytes, command) else { return true };
        let Some(rest) = left.checked_sub(bytes_of(command)) else { return false };
        *left = rest;
        true
    }
}

impl Shard {
    /// Returns the bytes by which the prepared transactions may still grow the store, without one of them.
    pub(super) fn reserved(&self, except: Option<AttemptId>) -> u64 {
        let store = self.store();
        let growth = |txn: &TxnRequest| {
            let branches = [&txn.success, &txn.failure].map(|ops| store.growth(puts(ops)));
            // A branch that does not fit even alone was refused.
            branches.into_iter().filter(|growth| *growth <= store.room()).max().unwrap_or(0)
        };
        let others = self.prepared.iter().filter(|(attempt, _)| Some(**attempt) != except);
        others.map(|(_, work)| growth(&work.txn)).sum()
    }
}

/// Returns the greatest size of the keys that a command puts.
fn bytes_of(command: &Command) -> u64 {
    let of_put = |put: &PutRequest| Size::of_pair(&put.key, &put.value).bytes();
    let of_ops = |ops| puts(ops).map(of_put).sum::<u64>();
    let txn = match command {
        Command::Prepare(prepare) => &prepare.work.txn,
        Command::Execute(call) => match &*call.request {
            Request::Put(put) => return of_put(put),
            Request::Txn(txn) => txn,
            _ => return 0,
        },
        _ => return 0,
    };
    of_ops(&txn.success).max(of_ops(&txn.failure))
}

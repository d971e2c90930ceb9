//! Keeps transactions away from the locks if their comparisons are about to fail.
//!
//! When several clients read a key and then try to update it, all but one fail. Each failure would take locks for two
//! rounds of consensus. So a gateway holds a transaction back while a *rival*, another one that it has forwarded, may
//! change a key that it compares. Then it evaluates these comparisons with a linearizable read.
//!
//! If one is false and the branch `failure` is empty, the transaction has no effect, and that read is its linearization
//! point. Its answer must still be recorded in its session, since another copy of the request may have committed before,
//! or may commit later. A *substitute* does so: a write in the same session and shard whose comparison never holds.

use super::bundle::{Item, Step, Target};
use super::{Answer, Bug, ShardId, route, shard_of};
use crate::kv::store::puts;
use crate::kv::{Call, Compare, CompareResult, CompareTarget, PutRequest, Request, RequestOp, Response, TxnRequest};
use crate::replicated::Bytes;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The transactions over several shards that a gateway has forwarded or holds back. Operations name them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Rivals {
    /// The latest forwarded transaction without an answer that puts each key.
    writers: BTreeMap<Bytes, u64>,
    /// Invariant: there are at most `MOST_WAITERS`, and none of them was forwarded.
    waiters: BTreeMap<u64, Waiter>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Waiter {
    call: Call,
    /// The compared key that a rival writes.
    key: Bytes,
    /// The rival. Once that has ended, the waiter's comparisons of the key are being read.
    rival: Option<u64>,
    /// The number of rivals for which it has waited.
    turns: u8,
    /// The tick at which it is forwarded in any case.
    deadline: u64,
}

/// The next step of an operation.
pub(super) enum Next {
    /// The gateway forwards this call in the operation's name.
    Forward(u64, Call),
    /// The gateway sends this read once.
    Read(Target, Item),
}

impl Rivals {
    /// Takes a new transaction over several shards. Returns its call unless it waits.
    pub(super) fn admit(&mut self, id: u64, call: Call, step: &Step) -> Option<Next> {
        self.offer(id, call, 0, step.ticks + PATIENCE_TICKS)
    }

    /// Notes that a forwarded call has ended. Returns the reads of those that have waited for it.
    pub(super) fn end(&mut self, id: u64, call: &Call, shards: u16) -> Vec<Next> {
        let Request::Txn(txn) = &*call.request else { return Vec::new() };
        for put in puts(&txn.success) {
            if self.writers.get(&put.key) == Some(&id) {
                self.writers.remove(&put.key);
            }
        }
        let mut reads = Vec::new();
        for (&waiting, waiter) in self.waiters.iter_mut().filter(|(_, waiter)| waiter.rival == Some(id)) {
            waiter.rival = None;
            let to = Target::Shard(shard_of(&waiter.key, shards));
            reads.push(Next::Read(to, Item::Forward { to, id: waiting | READ, call: waiter.comparison() }));
        }
        reads
    }

    /// Takes the answer to a read. A late one counts too, since it was also read after the transaction's invocation.
    pub(super) fn handle_answer(&mut self, id: u64, answer: &Answer, step: &mut Step) -> Option<Next> {
        let id = id.checked_sub(READ)?;
        let Waiter { call, turns, deadline, .. } = self.waiters.remove(&id)?;
        let Answer::Done(Ok(Response::Txn(txn))) = answer else { return Some(self.forward(id, call)) };
        if txn.succeeded {
            return self.offer(id, call, turns, deadline);
        }
        let shards = step.settings.shards;
        let request = Arc::new(substitute(route(&call.request, shards), shards));
        mutate!(step.settings, FailsOutsideSession => return fail_at_once(id, txn, step));
        Some(Next::Forward(id, Call { session: call.session, request }))
    }

    /// Returns the calls that have waited too long, since their rival is stuck or their read is lost.
    pub(super) fn tick(&mut self, step: &Step) -> Vec<Next> {
        let overdue: Vec<_> = self.waiters.extract_if(.., |_, waiter| waiter.deadline <= step.ticks).collect();
        overdue.into_iter().map(|(id, waiter)| self.forward(id, waiter.call)).collect()
    }

    pub(super) fn waiting(&self) -> usize {
        self.waiters.len()
    }

    pub(super) fn check_invariants(&self, is_forwarded: impl Fn(u64) -> bool) {
        assert!(self.waiters.len() <= MOST_WAITERS, "too many transactions wait for rivals");
        assert!(self.writers.values().next().is_none_or(|id| is_forwarded(*id)), "a writer has ended");
        if let Some((id, waiter)) = self.waiters.last_key_value() {
            assert!(!is_forwarded(*id), "a waiting transaction was forwarded");
            assert!(waiter.rival.is_none_or(is_forwarded), "a transaction waits for a rival that has ended");
        }
    }

    fn offer(&mut self, id: u64, call: Call, turns: u8, deadline: u64) -> Option<Next> {
        let may_wait = turns < MOST_TURNS && self.waiters.len() < tuned!(RivalWaiters, MOST_WAITERS);
        let Some((key, rival)) = self.rival_of(&call.request).filter(|_| may_wait) else {
            return Some(self.forward(id, call));
        };
        self.waiters.insert(id, Waiter { call, key, rival: Some(rival), turns: turns + 1, deadline });
        None
    }

    /// Returns a key that a request compares and its writer, if a false comparison would leave nothing to do.
    fn rival_of(&self, request: &Request) -> Option<(Bytes, u64)> {
        let Request::Txn(txn) = request else { return None };
        let found = txn.compare.iter().find_map(|compare| self.writers.get_key_value(&compare.key));
        let (key, rival) = found.filter(|_| txn.failure.is_empty() && request.writes())?;
        Some((key.clone(), *rival))
    }

    fn forward(&mut self, id: u64, call: Call) -> Next {
        if let Request::Txn(txn) = &*call.request {
            self.writers.extend(puts(&txn.success).map(|put| (put.key.clone(), id)));
        }
        Next::Forward(id, call)
    }
}

impl Waiter {
    /// Returns a read that evaluates its comparisons of the contended key.
    fn comparison(&self) -> Call {
        let Request::Txn(txn) = &*self.call.request else { unreachable!("only transactions wait") };
        let compare = txn.compare.iter().filter(|compare| compare.key == self.key).cloned().collect();
        Request::Txn(TxnRequest { compare, ..TxnRequest::default() }).into()
    }
}

/// Returns a write within one shard that always fails its comparison. Its key is unlikely to be locked.
fn substitute(shard: ShardId, shards: u16) -> Request {
    let mut keys = (0..=u64::MAX).map(u64::to_be_bytes);
    let key = keys.find(|key| shard_of(key, shards) == shard).expect("each shard has keys");
    let key = Bytes::copy_from_slice(&key);
    let never = Compare { key: key.clone(), result: CompareResult::Less, target: CompareTarget::Version(0) };
    let put = RequestOp::Put(PutRequest { key, value: Bytes::new(), lease: 0 });
    Request::Txn(TxnRequest { compare: vec![never], success: vec![put], failure: Vec::new() })
}

/// Code that only planted bugs call.
fn fail_at_once(id: u64, read: &crate::kv::TxnResponse, step: &mut Step) -> Option<Next> {
    let output = Ok(Response::Txn(crate::kv::TxnResponse { revision: 0, ..read.clone() }));
    step.reply(crate::replicated::Response::Done { id, output });
    None
}

/// The bit that tells the read of an operation from the operation itself.
const READ: u64 = 1 << 63;
/// The number of waiting transactions at which others are forwarded at once.
const MOST_WAITERS: usize = 1_024;
/// The number of rivals for which a transaction waits. Without a limit, one whose comparisons hold could starve.
const MOST_TURNS: u8 = 3;
/// The ticks after which a waiting transaction is forwarded.
const PATIENCE_TICKS: u64 = 2;

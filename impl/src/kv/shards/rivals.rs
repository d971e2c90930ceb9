//! Keeps transactions away from the locks if their comparisons are about to fail.
//!
//! When several clients read a key and then try to update it, all but one fail. Each failure would take locks for two
//! rounds of consensus. So a gateway holds a transaction back while a *rival*, another one that it has forwarded, may
//! change a key that it compares. A comparison is *spent* if a rival has recently passed it and then changed its key.
//! Such a comparison is probably false now, so the gateway evaluates it with a linearizable read.
//!
//! If it is false and the branch `failure` is empty, the transaction has no effect, and that read is its linearization
//! point. Its answer must still be recorded in its session, since another copy of the request may have committed
//! before, or may commit later. A *substitute* does so: a write in the same session and shard that always fails.

use super::bundle::{Item, Step, Target};
use super::{Answer, Bug, ShardId, puts, route, shard_of};
use crate::kv::{
    CHECKED_ITEMS, Call, Compare, CompareResult, CompareTarget, PutRequest, Request, RequestOp, Response, TxnRequest,
    TxnResponse,
};
use crate::replicated::{self, Bytes};
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::sync::Arc;

/// The transactions over several shards that a gateway has forwarded or holds back. Operations name them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Rivals {
    /// The latest forwarded transaction without an answer that puts each key.
    writers: BTreeMap<Bytes, u64>,
    /// Invariant: there are at most `MOST_WAITERS`, and none of them was forwarded.
    waiters: BTreeMap<u64, Waiter>,
    /// The hashes of the comparisons that were spent since the last tick, and in the tick before.
    spent: [BTreeSet<u64>; 2],
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Waiter {
    call: Call,
    /// The rival for which it waits. Without one, it waits for its read.
    rival: Option<u64>,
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
    /// Takes a new transaction over several shards. Returns its next step unless it waits for a rival.
    pub(super) fn admit(&mut self, id: u64, call: Call, step: &Step) -> Option<Next> {
        self.offer(id, call, step.ticks + PATIENCE_TICKS, step)
    }

    /// Notes that a forwarded call has ended. Returns the next steps of those that have waited for it.
    pub(super) fn end(&mut self, id: u64, call: &Call, has_succeeded: bool, step: &Step) -> Vec<Next> {
        let Request::Txn(txn) = &*call.request else { return Vec::new() };
        for put in puts(&txn.success) {
            if self.writers.get(&put.key) == Some(&id) {
                self.writers.remove(&put.key);
            }
            let spent = txn.compare.iter().filter(|compare| has_succeeded && is_spent_by(compare, put));
            self.spent[0].extend(spent.map(hash));
        }
        let woken: Vec<_> = self.waiters.extract_if(.., |_, waiter| waiter.rival == Some(id)).collect();
        woken.into_iter().filter_map(|(id, waiter)| self.offer(id, waiter.call, waiter.deadline, step)).collect()
    }

    /// Takes the answer to a read. The gateway ignores other answers for which it has no call.
    pub(super) fn handle_answer(&mut self, id: u64, answer: &Answer, step: &mut Step) -> Option<Next> {
        let (id, Waiter { call, .. }) = self.waiters.remove_entry(&id.checked_sub(READ)?)?;
        if !matches!(answer, Answer::Done(Ok(Response::Txn(TxnResponse { succeeded: false, .. })))) {
            return Some(self.forward(id, call));
        }
        mutate!(step.settings, FailsOutsideSession => return fail_at_once(id, step));
        let shards = step.settings.shards;
        let request = Arc::new(substitute(route(&call.request, shards), shards));
        Some(Next::Forward(id, Call { session: call.session, request }))
    }

    /// Returns the calls that have waited too long, since their rival is stuck or their read is lost.
    pub(super) fn tick(&mut self, step: &Step) -> Vec<Next> {
        self.spent[1] = std::mem::take(&mut self.spent[0]);
        let overdue: Vec<_> = self.waiters.extract_if(.., |_, waiter| waiter.deadline <= step.ticks).collect();
        overdue.into_iter().map(|(id, waiter)| self.forward(id, waiter.call)).collect()
    }

    pub(super) fn waiting(&self) -> usize {
        self.waiters.len()
    }

    pub(super) fn check_invariants(&self, is_forwarded: impl Fn(&u64) -> bool) {
        assert!(self.waiters.len() <= MOST_WAITERS, "too many transactions wait for rivals");
        assert!(self.writers.values().take(CHECKED_ITEMS).all(&is_forwarded), "a writer has ended");
        for (id, waiter) in self.waiters.iter().take(CHECKED_ITEMS) {
            assert!(!is_forwarded(id), "a waiting transaction was forwarded");
            assert!(waiter.rival.iter().all(&is_forwarded), "a transaction waits for a rival that has ended");
        }
    }

    fn offer(&mut self, id: u64, call: Call, deadline: u64, step: &Step) -> Option<Next> {
        let has_room = self.waiters.len() < tuned!(RivalWaiters, MOST_WAITERS);
        let compares = match &*call.request {
            Request::Txn(txn) if has_room && txn.failure.is_empty() && call.request.writes() => &txn.compare[..],
            _ => &[],
        };
        let is_spent = |compare: &&Compare| self.spent.iter().any(|spent| spent.contains(&hash(compare)));
        let read = compares.iter().find(is_spent).map(|compare| read(id, compare, step.settings.shards));
        let rival = compares.iter().find_map(|compare| self.writers.get(&compare.key)).copied();
        if read.is_none() && rival.is_none() {
            return Some(self.forward(id, call));
        }
        self.waiters.insert(id, Waiter { call, rival: rival.filter(|_| read.is_none()), deadline });
        read
    }

    fn forward(&mut self, id: u64, call: Call) -> Next {
        if let Request::Txn(txn) = &*call.request {
            self.writers.extend(puts(&txn.success).map(|put| (put.key.clone(), id)));
        }
        Next::Forward(id, call)
    }
}

/// Returns whether a put is likely to make a true comparison false.
fn is_spent_by(compare: &Compare, put: &PutRequest) -> bool {
    compare.key == put.key && compare.result == CompareResult::Equal
}

/// A collision costs only a needless read. The hasher is fixed, so that a simulation can be repeated.
fn hash(compare: &Compare) -> u64 {
    BuildHasherDefault::<DefaultHasher>::default().hash_one(compare)
}

/// Returns a read that evaluates a comparison of an operation.
fn read(id: u64, compare: &Compare, shards: u16) -> Next {
    let to = Target::Shard(shard_of(&compare.key, shards));
    let call = Request::Txn(TxnRequest { compare: vec![compare.clone()], ..TxnRequest::default() }).into();
    Next::Read(to, Item::Forward { to, id: id | READ, call })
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
fn fail_at_once(id: u64, step: &mut Step) -> Option<Next> {
    let output = Ok(Response::Txn(TxnResponse { revision: 0, succeeded: false, responses: Vec::new() }));
    step.reply(replicated::Response::Done { id, output });
    None
}

/// The bit that tells the read of an operation from the operation itself.
const READ: u64 = 1 << 63;
/// The number of waiting transactions at which others are forwarded at once.
const MOST_WAITERS: usize = 1_024;
/// The ticks after which a waiting transaction is forwarded, so that none starves.
const PATIENCE_TICKS: u64 = 2;

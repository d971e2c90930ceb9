//! A client whose requests are at a limit or beyond it, or name something that does not exist.

use super::{NO_LEASES, Workload, millis, pick};
use crate::Load;
use crate::recording::Operation;
use proofmark_conform::sim::SimRng;
use proofmark_core::NodeId;
use proofmark_impl::kv::{
    Compare, CompareResult, CompareTarget, Condition, KeyRange, Op, PutOp, PutRequest, Request, RequestOp, Transaction,
    TxnRequest, WatchRequest,
};
use proofmark_impl::locks::service::{self, Acquire, Mode, SessionId, Ticket};
use proofmark_impl::replicated::Bytes;
use std::time::Duration;

/// Sends requests of which none may change anything.
pub(super) struct Prober {
    rng: SimRng,
    load: Load,
    /// The longest pause between two requests, in milliseconds.
    pace: u64,
}

impl Prober {
    pub(super) fn new(mut rng: SimRng, load: Load) -> Self {
        Self { pace: pick(&mut rng, &[120, 200, 500]), rng, load }
    }
}

impl Workload for Prober {
    fn next(&mut self, _: Option<&Operation>, faults_are_over: bool) -> Option<(Duration, Request)> {
        let request = match self.load {
            _ if faults_are_over => return None,
            Load::Store | Load::Shards => store_request(&mut self.rng),
            Load::Locks => Request::Lock(lock_request(&mut self.rng)),
        };
        Some((millis(&mut self.rng, 0..=self.pace), request))
    }
}

fn store_request(rng: &mut SimRng) -> Request {
    let put = |key, value, lease| PutRequest { key, value, lease };
    let (key, lease) = (bytes(pick(rng, &[0, 0, 16_384, 16_385])), pick(rng, &NO_LEASES));
    let orphan = put(bytes(1), Bytes::new(), pick(rng, &NO_LEASES[1..]));
    match rng.below(20) {
        0 => Request::Range(KeyRange::key(key).into()),
        1 => Request::Watch(WatchRequest { range: KeyRange::key(bytes(pick(rng, &[0, 16_385]))), start_revision: 1 }),
        2 => Request::DeleteRange(KeyRange::key(key)),
        // The longest key alone exceeds the quota.
        3 => Request::Put(put(key, Bytes::new(), 0)),
        4 | 5 => Request::Put(put(bytes(1), bytes(4_000), 0)),
        6 | 7 => Request::Put(orphan),
        8 => Request::LeaseGrant { ttl_ms: pick(rng, &[0, 3_650 * 86_400_000 + 1, u64::MAX]) },
        9 => pick(rng, &[Request::LeaseRevoke(lease), Request::LeaseKeepAlive(lease), Request::LeaseTimeToLive(lease)]),
        10 => Request::SnapshotPart { id: rng.below(u64::MAX), offset: rng.below(2) },
        11 => Request::SessionClose(u64::MAX - rng.below(2)),
        12 | 13 => Request::Txn(txn(rng, key, orphan)),
        14 => pick(
            rng,
            &[
                Request::LeaseGrantId { id: 0, ttl_ms: 1 },
                Request::LeaseGrantId { id: 1, ttl_ms: 0 },
                Request::LeaseDetails { id: lease, keys: true },
            ],
        ),
        15 => Request::SetClientUrl { id: NodeId(u16::MAX), url: Some(pick(rng, &URLS).to_owned()) },
        _ => Request::Transact(transaction(rng, key, orphan)),
    }
}

/// Draws a transaction that is about as deep or as large as it may be, or contains one that must be refused or rejected.
fn transaction(rng: &mut SimRng, key: Bytes, orphan: PutRequest) -> Transaction {
    let of = |success| Transaction::new(Vec::new(), success, Vec::new());
    let (read, wipe) = (Op::Range(KeyRange::key("k").into()), Op::Delete(KeyRange::prefix("").into()));
    let mut keep = PutOp::from(orphan.clone());
    (keep.value, keep.lease) = pick(rng, &[(None, Some(0)), (Some(Bytes::new()), None)]);
    let mut inner = match rng.below(12) {
        0 => return (0..pick(rng, &[32, 33])).fold(of(vec![read]), |nested, _| Op::Txn(nested).into()),
        // Most of it is in the branch that is not taken, so the answer is small.
        1 => {
            return Transaction::new(
                Vec::new(),
                vec![read.clone(); pick(rng, &[0, 1])],
                vec![Op::Txn(of(vec![read; 127])); 8],
            );
        }
        2 => Transaction::new(Vec::new(), Vec::new(), vec![read; pick(rng, &[128, 129])]),
        3 => Op::Delete(KeyRange::key(key).into()).into(),
        4 => Transaction::new(
            vec![Condition::new(KeyRange::key(key), CompareResult::Equal, CompareTarget::Version(0))],
            Vec::new(),
            Vec::new(),
        ),
        5..8 => of(vec![wipe, Op::Put(keep)]),
        _ => of(vec![wipe, Op::Put(orphan.into())]),
    };
    inner.serializable = rng.per_mille(200);
    if rng.per_mille(500) { inner } else { Op::Txn(inner).into() }
}

/// Draws a transaction that has a doubtful key, a put that must be rejected, or a list of about the greatest length.
fn txn(rng: &mut SimRng, key: Bytes, orphan: PutRequest) -> TxnRequest {
    let compare = |key| Compare { key, result: CompareResult::Equal, target: CompareTarget::Version(0) };
    let (mut txn, length) = (TxnRequest::default(), pick(rng, &[128, 129]));
    let operations = match rng.below(3) {
        0 => vec![RequestOp::Range(KeyRange::key("k")); length],
        1 => vec![RequestOp::DeleteRange(KeyRange::key(key.clone()))],
        _ => vec![RequestOp::DeleteRange(KeyRange::prefix("")), RequestOp::Put(orphan)],
    };
    match rng.below(4) {
        0 => txn.success = operations,
        1 => txn.failure = operations,
        2 => txn.compare = vec![compare(bytes(1)); length],
        _ => txn.compare = vec![compare(key)],
    }
    txn
}

/// Draws a request for a session that has the number of another client's, but not its nonce.
fn lock_request(rng: &mut SimRng) -> service::Request {
    let session = SessionId { number: rng.below(12), nonce: rng.below(u64::MAX) };
    let (handle, attempt) = (pick(rng, &[0, 0, 0, 1_023, 1_024]), pick(rng, &[0, 1, 2, u64::MAX]));
    let ticket = Ticket { session, handle, attempt };
    match rng.below(7) {
        0 => service::Request::Open { nonce: 0, lease_ms: pick(rng, &[0, 99, 3_600_001, u64::MAX]) },
        1 => service::Request::KeepAlive(session),
        2 => service::Request::Close(session),
        3 => service::Request::Release(ticket),
        4 => service::Request::Write { ticket, number: rng.below(3), data: bytes(pick(rng, &[0, 1_024, 1_025])) },
        _ => {
            let name = "a".repeat(pick(rng, &[0, 1, 1, 256, 257])).into();
            let (mode, waits) = (pick(rng, &[Mode::Exclusive, Mode::Shared]), rng.per_mille(500));
            service::Request::Acquire(
                ticket,
                Acquire { name, mode, waits, lock_delay_ms: pick(rng, &[0, 60_000, 60_001]) },
            )
        }
    }
}

fn bytes(length: usize) -> Bytes {
    vec![b'k'; length].into()
}

/// Valid and invalid URLs.
const URLS: [&str; 6] = ["https://node:1", "", "node:1", "ftp://node:1", "http://node", "http://node:1/v3"];

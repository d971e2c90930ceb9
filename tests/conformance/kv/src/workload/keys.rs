//! Clients that read, write and watch a few keys, so that their operations conflict.

use super::{Workload, below, millis, pick};
use crate::recording::Operation;
use proofmark_conform::sim::SimRng;
use proofmark_impl::kv::{
    Compare, CompareResult, CompareTarget, KeyRange, KeyValue, OpResult, PutRequest, RangeRequest, Rejection, Request,
    RequestOp, Response, TxnRequest, WatchRequest,
};
use std::sync::Arc;
use std::time::Duration;

/// Reads and writes keys. Each value is unique. It finishes with a put that it has begun after the last fault.
pub(super) struct Writer {
    number: usize,
    pub(super) rng: SimRng,
    pace: Duration,
    keys: &'static [&'static [u8]],
    /// The shares of its puts, per mille, that have a long value and that have a lease.
    long: u16,
    leased: u16,
    /// The share of its requests, per mille, that follow the last answer at once.
    hasty: u16,
    values: u64,
    /// The keys of the last read, with which transactions compare.
    pub(super) seen: Vec<Arc<KeyValue>>,
    is_finishing: bool,
    timeout: Option<Duration>,
}

/// Follows the changes of a range. At times it goes back, also to compacted revisions.
pub(super) struct Watcher {
    rng: SimRng,
    pace: Duration,
    request: WatchRequest,
    wants_previous: bool,
    /// The share of its watches, per mille, that have a new range and revision.
    jumps: u16,
}

impl Writer {
    pub(super) fn new(number: usize, mut rng: SimRng, pace: Duration, keys: &'static [&'static [u8]]) -> Self {
        // Each write that is given up can double the search for an order, so only one writer does that.
        let timeout = (number == 0).then(|| millis(&mut rng, 250..=700));
        let [long, leased, hasty] =
            [[0, 100, 100, 400], [0, 150, 150, 500], [0, 0, 100, 400]].map(|shares| pick(&mut rng, &shares));
        Self { number, rng, pace, keys, long, leased, hasty, values: 0, seen: Vec::new(), is_finishing: false, timeout }
    }

    fn request(&mut self) -> Request {
        match self.rng.below(20) {
            0..4 => Request::Range(RangeRequest {
                range: range(&mut self.rng),
                limit: pick(&mut self.rng, &[0, 0, 0, 1, 2, 3, u64::MAX]),
                serializable: self.rng.per_mille(250),
                count_only: self.rng.per_mille(100),
            }),
            4..7 => Request::Put(self.put()),
            7 => Request::DeleteRange(range(&mut self.rng)),
            8..10 => {
                let compare = Compare { result: CompareResult::Equal, ..self.compare() };
                let set = RequestOp::Put(PutRequest { key: compare.key.clone(), ..self.put() });
                Request::Txn(TxnRequest { compare: vec![compare], success: vec![set], failure: Vec::new() })
            }
            10..12 => Request::Txn(TxnRequest {
                compare: (0..self.rng.below(3)).map(|_| self.compare()).collect(),
                success: (0..self.rng.below(5)).map(|_| self.part()).collect(),
                failure: (0..self.rng.below(3)).map(|_| self.part()).collect(),
            }),
            _ => Request::Transact(self.transaction()),
        }
    }

    pub(super) fn put(&mut self) -> PutRequest {
        self.values += 1;
        let width = if self.rng.per_mille(self.long) { self.rng.below(600) as usize } else { 0 };
        let value = format!("{:width$}", format!("{}.{}", self.number, self.values)).into();
        // The lease is another client's, and may have ended.
        let lease = self.seen.iter().map(|kv| kv.lease).max().filter(|_| self.rng.per_mille(self.leased)).unwrap_or(0);
        PutRequest { key: pick(&mut self.rng, self.keys).into(), value, lease }
    }

    fn part(&mut self) -> RequestOp {
        match self.rng.below(6) {
            0..3 => RequestOp::Put(self.put()),
            3..5 => RequestOp::Range(range(&mut self.rng)),
            _ => RequestOp::DeleteRange(range(&mut self.rng)),
        }
    }

    pub(super) fn compare(&mut self) -> Compare {
        let key = pick(&mut self.rng, self.keys);
        let other = if self.rng.per_mille(200) { pick(&mut self.rng, self.keys) } else { key };
        let kv = self.seen.iter().find(|kv| kv.key == other).cloned().unwrap_or_default();
        let targets = [
            CompareTarget::Value(kv.value.clone()),
            CompareTarget::Version(kv.version),
            CompareTarget::Create(kv.create_revision),
            CompareTarget::Mod(kv.mod_revision),
            CompareTarget::Lease(kv.lease),
        ];
        let results = [CompareResult::Equal, CompareResult::NotEqual, CompareResult::Less, CompareResult::Greater];
        Compare { key: key.into(), result: pick(&mut self.rng, &results), target: pick(&mut self.rng, &targets) }
    }
}

impl Workload for Writer {
    fn next(&mut self, last: Option<&Operation>, faults_are_over: bool) -> Option<(Duration, Request)> {
        let outcome = last.and_then(Operation::outcome);
        match outcome {
            Some(Ok(Response::Put { .. })) if self.is_finishing => return None,
            // A slow machine may never answer within the timeout.
            _ if faults_are_over && self.timeout.is_some() => return None,
            Some(Ok(Response::Range(response))) => self.seen.clone_from(&response.kvs),
            Some(Ok(Response::Transact(result))) => {
                if let [OpResult::Keys(keys)] = &result.results[..]
                    && keys.kvs.len() > 1
                {
                    self.seen.clone_from(&keys.kvs);
                }
            }
            _ => {}
        }
        self.is_finishing = faults_are_over;
        let request = match outcome {
            _ if !faults_are_over => self.request(),
            Some(Err(Rejection::QuotaExceeded(_))) => Request::DeleteRange(KeyRange::prefix("")),
            _ => Request::Put(PutRequest { lease: 0, ..self.put() }),
        };
        let pause = if self.rng.per_mille(self.hasty) { Duration::ZERO } else { below(&mut self.rng, self.pace) };
        Some((pause, request))
    }

    fn timeout(&self) -> Option<Duration> {
        self.timeout
    }
}

impl Watcher {
    pub(super) fn new(mut rng: SimRng, pace: Duration, wants_previous: bool) -> Self {
        let jumps = pick(&mut rng, &[20, 100, 100, 400]);
        let request = WatchRequest { range: KeyRange::prefix(""), start_revision: 1 };
        Self { rng, pace, request, wants_previous, jumps }
    }
}

impl Workload for Watcher {
    fn next(&mut self, last: Option<&Operation>, faults_are_over: bool) -> Option<(Duration, Request)> {
        let Self { rng, pace, request, wants_previous, jumps } = self;
        match last.and_then(Operation::outcome) {
            Some(Ok(_)) if faults_are_over => return None,
            Some(Ok(Response::Watch(response) | Response::WatchWithPrevious(response, _))) => {
                request.start_revision = response.next_revision;
            }
            Some(Err(Rejection::Compacted { oldest })) => request.start_revision = *oldest,
            _ => {}
        }
        if rng.per_mille(*jumps) {
            let start_revision = (request.start_revision + 4).saturating_sub(rng.below(50));
            *request = WatchRequest { range: range(rng), start_revision };
        }
        let watch = if *wants_previous { Request::WatchWithPrevious } else { Request::Watch };
        Some((below(rng, *pace), watch(request.clone())))
    }
}

/// Draws the keys that the writers of a run share. Few keys give more conflicts, and many give longer ranges.
pub(super) fn draw_keys(rng: &mut SimRng) -> &'static [&'static [u8]] {
    &KEYS[..pick(rng, &[1, 2, 3, 4, 4, 4, 4, 6, 8])]
}

/// Draws a range. It may be empty, or end before it begins.
pub(super) fn range(rng: &mut SimRng) -> KeyRange {
    match rng.below(4) {
        0..2 => {
            let keys = draw_keys(rng);
            KeyRange::key(pick(rng, keys))
        }
        2 => KeyRange::prefix(pick(rng, &[&b""[..], b"a", b"b", b"b\xff"])),
        _ => KeyRange { key: pick(rng, &BOUNDS).into(), range_end: pick(rng, &BOUNDS[1..]).into() },
    }
}

const KEYS: [&[u8]; 8] = [b"a", b"c", b"a\0", b"b\xff", b"\0", b"b", b"b\xff\xff", b"\xff"];
const BOUNDS: [&[u8]; 8] = [b"", b"\0", b"a", b"a\0", b"b", b"b\xff", b"c", b"\xff"];

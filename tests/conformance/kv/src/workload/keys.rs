//! Clients that read, write and watch a few keys, so that their operations conflict.

use super::{Workload, below, pick};
use crate::recording::Operation;
use proofmark_conform::sim::SimRng;
use proofmark_impl::kv::{
    Compare, CompareResult, CompareTarget, KeyRange, KeyValue, PutRequest, RangeRequest, Rejection, Request, RequestOp,
    Response, TxnRequest, WatchRequest,
};
use std::sync::Arc;
use std::time::Duration;

/// Reads and writes keys. Each value is unique. It finishes with a put that it has begun after the last fault.
pub(super) struct Writer {
    number: usize,
    rng: SimRng,
    pace: Duration,
    values: u64,
    /// The keys of the last read, with which transactions compare.
    seen: Vec<Arc<KeyValue>>,
    is_finishing: bool,
}

/// Follows the changes of a range. At times it goes back, also to compacted revisions.
pub(super) struct Watcher {
    rng: SimRng,
    pace: Duration,
    request: WatchRequest,
}

impl Writer {
    pub(super) fn new(number: usize, rng: SimRng, pace: Duration) -> Self {
        Self { number, rng, pace, values: 0, seen: Vec::new(), is_finishing: false }
    }

    fn request(&mut self) -> Request {
        match self.rng.below(12) {
            0..4 => Request::Range(RangeRequest {
                range: range(&mut self.rng),
                limit: pick(&mut self.rng, &[0, 0, 1, 2]),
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
            _ => Request::Txn(TxnRequest {
                compare: (0..self.rng.below(3)).map(|_| self.compare()).collect(),
                success: (0..self.rng.below(5)).map(|_| self.part()).collect(),
                failure: (0..self.rng.below(3)).map(|_| self.part()).collect(),
            }),
        }
    }

    fn put(&mut self) -> PutRequest {
        self.values += 1;
        let value = format!("{}.{}", self.number, self.values).into();
        PutRequest { key: pick(&mut self.rng, &KEYS).into(), value, lease: 0 }
    }

    fn part(&mut self) -> RequestOp {
        match self.rng.below(6) {
            0..3 => RequestOp::Put(self.put()),
            3..5 => RequestOp::Range(range(&mut self.rng)),
            _ => RequestOp::DeleteRange(range(&mut self.rng)),
        }
    }

    fn compare(&mut self) -> Compare {
        let key = pick(&mut self.rng, &KEYS);
        let kv = self.seen.iter().find(|kv| kv.key == key).cloned().unwrap_or_default();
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
        match last.and_then(Operation::response) {
            Some(_) if self.is_finishing => return None,
            Some(Response::Range(response)) => self.seen.clone_from(&response.kvs),
            // A slow machine may never answer within the timeout.
            _ if faults_are_over && self.timeout().is_some() => return None,
            _ => {}
        }
        self.is_finishing = faults_are_over;
        let request = if faults_are_over { Request::Put(self.put()) } else { self.request() };
        Some((below(&mut self.rng, self.pace), request))
    }

    fn timeout(&self) -> Option<Duration> {
        (self.number == 0).then_some(Duration::from_millis(300))
    }
}

impl Watcher {
    pub(super) fn new(rng: SimRng, pace: Duration) -> Self {
        Self { rng, pace, request: WatchRequest { range: KeyRange::prefix(""), start_revision: 1 } }
    }
}

impl Workload for Watcher {
    fn next(&mut self, last: Option<&Operation>, faults_are_over: bool) -> Option<(Duration, Request)> {
        let Self { rng, pace, request } = self;
        match last.and_then(Operation::outcome) {
            Some(Ok(_)) if faults_are_over => return None,
            Some(Ok(Response::Watch(response))) => request.start_revision = response.next_revision,
            Some(Err(Rejection::Compacted { oldest })) => request.start_revision = *oldest,
            _ => {}
        }
        if rng.per_mille(100) {
            let start_revision = (request.start_revision + 4).saturating_sub(rng.below(50)).max(1);
            *request = WatchRequest { range: range(rng), start_revision };
        }
        Some((below(rng, *pace), Request::Watch(request.clone())))
    }
}

fn range(rng: &mut SimRng) -> KeyRange {
    match rng.below(4) {
        0..2 => KeyRange::key(pick(rng, &KEYS)),
        2 => KeyRange::prefix(pick(rng, &["", "a", "b"])),
        _ => KeyRange { key: pick(rng, &KEYS).into(), range_end: pick(rng, &["ab", "b", "c", "\0"]).into() },
    }
}

const KEYS: [&str; 4] = ["a", "ab", "b", "c"];

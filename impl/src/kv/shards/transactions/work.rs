//! Splits a request among shards, computes each shard's results, and merges them.

use super::{Branch, Decision};
use crate::kv::keyspace::Keyspace;
use crate::kv::shards::{ShardId, shard_of};
use crate::kv::size::{Page, Size};
use crate::kv::store::puts;
use crate::kv::{
    DeleteRangeResponse, KeyRange, KeyValue, Outcome, PutRequest, RangeResponse, Rejection, Request, RequestOp,
    Response, ResponseOp, Store, TxnRequest, TxnResponse,
};
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

/// The part of a request that concerns one shard.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Work {
    /// The comparisons and operations that may have keys in the shard.
    pub txn: TxnRequest,
    /// The greatest number of keys in the answer, or 0.
    pub limit: u64,
    /// The number of shards, among which the page for ranges is divided.
    pub shards: u16,
    /// Whether the request is a backup, which locks all keys.
    pub is_backup: bool,
}

/// A shard's results for both branches, since only the coordinator can tell which one takes effect.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Reads {
    /// The results of `success`, unless a comparison in this shard does not hold.
    pub success: Option<Result<Vec<ResponseOp>, Rejection>>,
    /// The results of `failure`.
    pub failure: Result<Vec<ResponseOp>, Rejection>,
}

/// The work of each participant.
pub(super) type Parts = BTreeMap<ShardId, Arc<Work>>;

/// Returns the shard whose leader takes a request: the only one that it concerns, or else its coordinator. It depends
/// only on the request, so all repetitions meet in one shard's sessions.
pub fn route(request: &Request, shards: u16) -> ShardId {
    let first = match request {
        Request::Range(read) => Some(&read.range.key),
        Request::Watch(watch) | Request::WatchWithPrevious(watch) => Some(&watch.range.key),
        Request::Put(put) => Some(&put.key),
        Request::DeleteRange(range) => Some(&range.key),
        // A coordinator that writes saves an entry and a message.
        Request::Txn(txn) => {
            let ops = || txn.success.iter().chain(&txn.failure);
            let op = ops().find(|op| writes(op)).or_else(|| ops().next());
            op.map(|op| keys_of(op).0).or_else(|| txn.compare.first().map(|compare| &compare.key))
        }
        _ => None,
    };
    first.map_or(ShardId(0), |key| shard_of(key, shards))
}

/// Returns whether a request needs no other shard than the one to which it is routed.
pub(in crate::kv::shards) fn is_local(request: &Request, shards: u16) -> bool {
    match request {
        Request::Range(read) => shards == 1 || read.range.range_end.is_empty(),
        Request::DeleteRange(range) => shards == 1 || range.range_end.is_empty(),
        Request::Txn(txn) => {
            let own = only(route(request, shards));
            let mut needed = shards_of_txn(txn, shards).peekable();
            // A transaction without keys must not report some shard's revision.
            needed.peek().is_some() && needed.all(|shards| shards == own)
        }
        Request::Snapshot => false,
        _ => true,
    }
}

/// Returns the shards of a request that is not local.
pub(in crate::kv::shards) fn participants(request: &Request, shards: u16) -> BTreeSet<ShardId> {
    match request {
        Request::Txn(txn) => shards_of_txn(txn, shards).flatten().map(ShardId).collect(),
        _ => (0..shards).map(ShardId).collect(),
    }
}

/// Returns the work of each shard for a request that is not local.
pub(super) fn split(request: &Request, shards: u16) -> Parts {
    let everywhere = |work| {
        let work = Arc::new(work);
        (0..shards).map(|shard| (ShardId(shard), Arc::clone(&work))).collect()
    };
    let txn = as_txn(request);
    match request {
        Request::Snapshot => return everywhere(Work { is_backup: true, ..Work::default() }),
        Request::Range(read) => {
            return everywhere(Work { txn: txn.into_owned(), limit: read.limit, shards, is_backup: false });
        }
        _ => {}
    }
    let mut parts = BTreeMap::<_, Work>::new();
    for compare in &txn.compare {
        parts.entry(shard_of(&compare.key, shards)).or_default().txn.compare.push(compare.clone());
    }
    for (branch, ops) in [(Branch::Success, &txn.success), (Branch::Failure, &txn.failure)] {
        for op in ops {
            for shard in shards_of(op, shards) {
                let TxnRequest { success, failure, .. } = &mut parts.entry(ShardId(shard)).or_default().txn;
                match branch {
                    Branch::Success => success.push(op.clone()),
                    Branch::Failure => failure.push(op.clone()),
                }
            }
        }
    }
    parts.into_iter().map(|(shard, work)| (shard, Arc::new(Work { shards, ..work }))).collect()
}

/// Returns the answer to a request and the writes that must take effect, from the results of all participants.
pub(super) fn merge(request: &Request, shards: u16, parts: &Parts, votes: &[(ShardId, &Reads)]) -> (Outcome, Decision) {
    let succeeded = votes.iter().all(|(_, reads)| reads.success.is_some());
    let branch = if succeeded { Branch::Success } else { Branch::Failure };
    let mut results = BTreeMap::new();
    for (shard, reads) in votes {
        let of_branch = match &reads.success {
            Some(success) if succeeded => success,
            _ => &reads.failure,
        };
        match of_branch {
            Ok(of_shard) => results.insert(shard.0, of_shard.iter()),
            Err(rejection) => return (Err(rejection.clone()), Decision::none()),
        };
    }
    let txn = as_txn(request);
    let mut page = Page::new(if let Request::Range(read) = request { read.limit } else { 0 });
    let responses = branch.of(&txn).iter().map(|op| {
        let of_op: Vec<_> = results.range_mut(shards_of(op, shards)).filter_map(|(_, rest)| rest.next()).collect();
        merge_op(op, &of_op, &mut page)
    });
    let response = respond(request, succeeded, responses.collect());
    let writers = parts.iter().filter(|(_, work)| branch.of(&work.txn).iter().any(writes));
    (Ok(response), Decision { branch, writers: writers.map(|(shard, _)| *shard).collect() })
}

impl Work {
    /// Returns the results that the work would have now, without changing anything. `reserved` returns the part of the
    /// quota that other transactions need.
    pub(super) fn preview(&self, store: &Store, reserved: impl Fn() -> u64) -> Reads {
        let (holds, _) = store.choose(&self.txn);
        let of = |ops| self.preview_branch(store, ops, &reserved);
        Reads { success: holds.then(|| of(&self.txn.success)), failure: of(&self.txn.failure) }
    }

    /// Executes the writes of a branch, at one revision. The quota was checked before the vote, and cannot stop them.
    pub(super) fn commit(&self, branch: Branch, store: &mut Store) {
        let revision = store.revision() + 1;
        for op in branch.of(&self.txn) {
            match op {
                // A shard has no leases, so no correct coordinator commits a put with one.
                RequestOp::Range(_) | RequestOp::Put(PutRequest { lease: 1.., .. }) => {}
                RequestOp::Put(put) => store.put(put, revision),
                RequestOp::DeleteRange(range) => drop(store.delete_range(range, revision)),
            }
        }
    }

    /// Returns whether either branch writes.
    pub(super) fn writes(&self) -> bool {
        self.txn.success.iter().chain(&self.txn.failure).any(writes)
    }

    fn preview_branch(
        &self,
        store: &Store,
        ops: &[RequestOp],
        reserved: impl Fn() -> u64,
    ) -> Result<Vec<ResponseOp>, Rejection> {
        store.check_puts(puts(ops))?;
        if let growth @ 1.. = store.growth(puts(ops)) {
            store.check_growth(growth + reserved())?;
        }
        // The keys are cloned only if a later result can depend on a write.
        let last_read = ops.iter().rposition(|op| !matches!(op, RequestOp::Put(_))).unwrap_or(0);
        let mut keys = Cow::<Keyspace>::Borrowed(&store.keys);
        let mut page = Page::new(self.limit);
        let mut share = page.share(self.shards);
        let results = ops.iter().enumerate().map(|(position, op)| match op {
            RequestOp::Range(range) => {
                let (kvs, more) = keys.read(range, if range.range_end.is_empty() { &mut page } else { &mut share });
                ResponseOp::Range { kvs, more }
            }
            RequestOp::Put(put) => {
                if position < last_read {
                    keys.to_mut().put(put, NO_REVISION);
                }
                ResponseOp::Put
            }
            RequestOp::DeleteRange(range) => {
                let count = keys.count(range);
                if position < last_read {
                    keys.to_mut().remove_range(range);
                }
                ResponseOp::DeleteRange(count)
            }
        });
        Ok(results.collect())
    }
}

impl Branch {
    fn of(self, txn: &TxnRequest) -> &[RequestOp] {
        if self == Self::Success { &txn.success } else { &txn.failure }
    }
}

impl Decision {
    /// Returns a decision without writes.
    pub(super) fn none() -> Self {
        Self { branch: Branch::Failure, writers: Vec::new() }
    }
}

/// Returns the first key of an operation, and the end as in [`KeyRange`].
pub(super) fn keys_of(op: &RequestOp) -> (&bytes::Bytes, &[u8]) {
    match op {
        RequestOp::Range(KeyRange { key, range_end }) | RequestOp::DeleteRange(KeyRange { key, range_end }) => {
            (key, range_end)
        }
        RequestOp::Put(put) => (&put.key, &[]),
    }
}

pub(super) fn writes(op: &RequestOp) -> bool {
    !matches!(op, RequestOp::Range(_))
}

/// Returns the shards of each comparison and of each operation.
fn shards_of_txn(txn: &TxnRequest, shards: u16) -> impl Iterator<Item = Range<u16>> {
    let compared = txn.compare.iter().map(move |compare| only(shard_of(&compare.key, shards)));
    compared.chain(txn.success.iter().chain(&txn.failure).map(move |op| shards_of(op, shards)))
}

fn shards_of(op: &RequestOp, shards: u16) -> Range<u16> {
    match keys_of(op) {
        (key, []) => only(shard_of(key, shards)),
        _ => 0..shards,
    }
}

fn only(shard: ShardId) -> Range<u16> {
    shard.0..shard.0 + 1
}

fn as_txn(request: &Request) -> Cow<'_, TxnRequest> {
    let success = match request {
        Request::Txn(txn) => return Cow::Borrowed(txn),
        Request::Range(read) => vec![RequestOp::Range(read.range.clone())],
        Request::DeleteRange(range) => vec![RequestOp::DeleteRange(range.clone())],
        _ => Vec::new(),
    };
    Cow::Owned(TxnRequest { success, ..TxnRequest::default() })
}

fn merge_op(op: &RequestOp, results: &[&ResponseOp], page: &mut Page) -> ResponseOp {
    let deleted = |result: &&ResponseOp| if let ResponseOp::DeleteRange(count) = result { *count } else { 0 };
    match op {
        RequestOp::Put(_) => ResponseOp::Put,
        RequestOp::DeleteRange(_) => ResponseOp::DeleteRange(results.iter().map(deleted).fold(0, u64::saturating_add)),
        RequestOp::Range(_) => merge_pages(results, page),
    }
}

/// Merges the pages of several shards. The result ends with the shortest page that has more, so that it has no gaps.
fn merge_pages(results: &[&ResponseOp], page: &mut Page) -> ResponseOp {
    let pages = results.iter().filter_map(|result| match result {
        ResponseOp::Range { kvs, more } => Some((kvs, *more)),
        _ => None,
    });
    let end = pages.clone().filter(|(_, more)| *more).map(|(kvs, _)| kvs.last().map(|kv| &kv.key)).min();
    let is_known = |kv: &&Arc<KeyValue>| end.is_none_or(|end| Some(&kv.key) <= end);
    let mut known: Vec<_> = pages.flat_map(|(kvs, _)| kvs).filter(is_known).collect();
    known.sort_by(|one, other| one.key.cmp(&other.key));
    let kvs: Vec<_> = known.iter().copied().take_while(|kv| page.take(Size::from(&***kv))).cloned().collect();
    ResponseOp::Range { more: end.is_some() || kvs.len() < known.len(), kvs }
}

fn respond(request: &Request, succeeded: bool, mut responses: Vec<ResponseOp>) -> Response {
    let revision = NO_REVISION;
    if let Request::Txn(_) = request {
        return Response::Txn(TxnResponse { revision, succeeded, responses });
    }
    match (request, responses.pop()) {
        (Request::Range(read), Some(ResponseOp::Range { kvs, more })) => {
            Response::Range(RangeResponse::of_page(revision, kvs, more, read.count_only))
        }
        (_, Some(ResponseOp::DeleteRange(deleted))) => Response::DeleteRange(DeleteRangeResponse { revision, deleted }),
        _ => Response::Done,
    }
}

/// The revision of an answer that spans shards, and of a key that such a transaction reads after writing it.
const NO_REVISION: u64 = 0;

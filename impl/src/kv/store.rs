//! The state machine of the store.

pub(super) mod floor;
mod invariants;
#[cfg(test)]
mod tests;

use super::contents::compare_by;
use super::history::{Change, History, Previous};
use super::keyspace::Keyspace;
use super::leases::{self, Leases};
use super::members::Members;
use super::size::{ITEM_BYTES, Page, Size};
use super::tail::Tail;
use super::watches::Detail;
use super::{
    ANSWER_BYTES, Bug, DeleteRangeResponse, KeyRange, Outcome, PutRequest, RangeRequest, RangeResponse, Rejection,
    Request, RequestOp, Response, ResponseOp, Role, SnapshotResponse, TxnRequest, TxnResponse, WatchRequest,
    WatchResponse,
};
use crate::Planted;
use crate::locks::service::{self, Locks};
use crate::replicated::StateMachine;
use invariants::Totals;
use proofmark_core::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The state machine of the store. Its revision begins at 1, and grows by 1 with each command that changes keys.
///
/// A clone shares the keys, leases, events and locks, so it is cheap.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(from = "Decoded")]
pub struct Store {
    /// The number of commands that have changed keys.
    ///
    /// Invariant: a command adds at most 1, except for the one that sets the floor of a restored store.
    pub(super) changes: u64,
    /// Invariant: no key was modified after the current revision.
    pub(super) keys: Keyspace,
    pub(super) leases: Leases,
    pub(super) history: History,
    pub(super) members: Members,
    /// Invariant: a command that makes the store larger leaves it within the quota. The store can still exceed that,
    /// since a leader may lower it, and a shard commits the transactions that it has prepared.
    pub(super) limits: Limits,
    pub(super) tail: Tail,
    #[serde(skip)]
    pub(super) planted: Planted<Bug>,
    #[serde(skip)]
    pub(super) step_keys: StepKeys,
}

/// The number of keys that a deletion handles at once. Larger ones are purged in steps. It changes no result, so it is
/// no part of the state.
#[derive(Clone, Copy)]
pub(super) struct StepKeys(pub(super) usize);

/// The fields of a snapshot, before the leases get their keys.
#[derive(Deserialize)]
#[serde(rename = "Store")]
struct Decoded {
    changes: u64,
    keys: Keyspace,
    leases: leases::Decoded,
    history: History,
    members: Members,
    limits: Limits,
    tail: Tail,
}

/// The limits of the store. They decide the results of commands, so the leader puts them into the log.
///
/// A key counts its value, three times its name, and 256 bytes. A lease counts 256 bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Limits {
    /// The size of all keys and leases, beyond which writes are rejected.
    pub quota_bytes: u64,
    /// The size of the latest events, which are kept for watches.
    pub history_bytes: u64,
}

/// A command in the log.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Command {
    /// A request of a client.
    Client(Arc<Request>),
    /// The first command of a leader.
    Configure {
        /// The first members. They count only if the store has none.
        founders: Arc<BTreeMap<NodeId, String>>,
        /// A random number. The first one identifies the cluster. In a restored cluster, it is the leader's clock in
        /// microseconds since 1970, and also the floor of the sequencers and of the revisions.
        incarnation: u64,
        /// The limits from now on.
        limits: Limits,
    },
    /// The time of the renewal with this number is over. Its lease ends, unless it was renewed again.
    Expire(u64),
    /// A member has acknowledged entries.
    Started(NodeId),
    /// A command of the lock service's master.
    Lock(service::Command),
}

impl Default for Limits {
    fn default() -> Self {
        Self { quota_bytes: 128 << 20, history_bytes: 16 << 20 }
    }
}

impl Default for StepKeys {
    fn default() -> Self {
        Self(512)
    }
}

compare_by!(StepKeys, |_| (std::iter::empty::<()>(), ()));

impl From<Decoded> for Store {
    fn from(Decoded { changes, keys, leases, history, members, limits, tail }: Decoded) -> Self {
        let leases = leases.with_keys(&keys);
        let mut store = Self { changes, keys, leases, history, members, limits, tail, ..Self::default() };
        store.repair();
        if store.checks_invariants() {
            store.check_invariants();
        }
        store
    }
}

impl StateMachine for Store {
    type Command = Command;
    type Output = Outcome;

    const CLONES_CHEAPLY: bool = true;

    fn apply(&mut self, command: &Command) -> Outcome {
        let before = self.checks_invariants().then(|| Totals {
            revision: self.revision(),
            size: self.size(),
            awaits_floor: self.awaits_revision_floor(),
        });
        let outcome = self.dispatch(command);
        if let Some(before) = before {
            self.check_step(before);
            self.check_invariants();
        }
        outcome
    }

    fn query(&self, command: &Command) -> Option<Outcome> {
        let Command::Client(request) = command else { return None };
        match &**request {
            Request::Lock(request) => self.locks().answer(request).map(|response| Ok(Response::Lock(response))),
            request => (!request.writes()).then(|| self.read(request)),
        }
    }

    fn is_query(&self, command: &Command) -> bool {
        let Command::Client(request) = command else { return false };
        match &**request {
            Request::Lock(request) => self.locks().answer(request).is_some(),
            request => !request.writes(),
        }
    }
}

impl Store {
    /// Returns the current revision.
    pub fn revision(&self) -> u64 {
        self.changes + 1
    }

    /// Returns the bytes that count against the quota.
    pub fn size(&self) -> u64 {
        self.keys.size().bytes() + self.leases.len() as u64 * ITEM_BYTES
    }

    /// Returns the state of the lock service.
    pub fn locks(&self) -> &Locks {
        &self.tail.locks
    }

    /// Returns the number that a new cluster shares with all that are restored from it: its incarnation. It is unknown
    /// after the restore of a snapshot file that has none.
    pub(super) fn lineage(&self) -> Option<u64> {
        if self.locks().is_restored() { self.tail.lineage } else { self.tail.incarnation }
    }

    /// Does a part of the work that large deletions have left. A node calls this with each tick.
    pub(super) fn tick(&mut self) {
        self.purge(8 * self.step_keys.0);
        self.history.purge();
        if self.checks_invariants() {
            self.check_invariants();
        }
    }

    fn dispatch(&mut self, command: &Command) -> Outcome {
        // Each command purges some deleted keys, so that these go faster than new ones come.
        self.purge(self.step_keys.0 / 64);
        match command {
            Command::Client(request) => return self.execute(request),
            Command::Configure { founders, incarnation, limits } => {
                self.tail.incarnation.get_or_insert(*incarnation);
                if std::mem::take(&mut self.tail.awaits_floor) {
                    self.tail.locks.set_floor(*incarnation);
                }
                self.set_revision_floor(*incarnation);
                self.limits = *limits;
                if self.members.0.is_empty() {
                    for (id, address) in founders.iter() {
                        self.members.insert(*id, address, Role::Voter);
                    }
                }
            }
            Command::Expire(renewal) => {
                if let Some(lease) = self.leases.renewed_by(*renewal) {
                    self.revoke(lease)?;
                }
            }
            Command::Started(id) => {
                if let Some(member) = self.members.0.get_mut(id) {
                    member.has_started = true;
                }
            }
            Command::Lock(command) => drop(self.tail.locks.apply(command)),
        }
        Ok(Response::Done)
    }

    fn purge(&mut self, mut keys: usize) {
        self.keys.purge(&mut keys);
        self.leases.purge(&mut keys);
    }

    fn watch(&self, watch: &WatchRequest, detail: Detail) -> Result<(WatchResponse, Previous), Rejection> {
        // A huge answer pauses the node, so it is given only where the quota limits it.
        let allows_any_deletion = detail == Detail::Events && self.limits.quota_bytes <= WATCHABLE_QUOTA_BYTES;
        let revision_bytes = if allows_any_deletion { WATCHABLE_QUOTA_BYTES + ANSWER_BYTES } else { ANSWER_BYTES };
        self.history.watch(watch, detail, self.revision(), revision_bytes)
    }

    pub(super) fn read(&self, request: &Request) -> Outcome {
        Ok(match request {
            Request::Range(range) => Response::Range(self.range(range)),
            Request::Watch(watch) => Response::Watch(self.watch(watch, Detail::Events)?.0),
            Request::Txn(txn) => {
                let (succeeded, ops) = self.choose(txn);
                let mut page = Page::new(0);
                let ranges =
                    ops.iter().filter_map(|op| if let RequestOp::Range(range) = op { Some(range) } else { None });
                let responses = ranges.map(|range| self.range_op(range, &mut page)).collect();
                Response::Txn(TxnResponse { revision: self.revision(), succeeded, responses })
            }
            Request::Transact(transaction) => Response::Transact(self.read_transaction(transaction)?),
            Request::RangeAt { revision, read } => Response::Transact(self.read_at(*revision, read)?),
            Request::WatchWithPrevious(watch) => {
                let (response, previous) = self.watch(watch, Detail::WithPrevious)?;
                Response::WatchWithPrevious(response, previous)
            }
            Request::LeaseList => Response::LeaseList(self.leases.ids()?),
            Request::ClientUrls { .. } => Response::ClientUrls(self.tail.urls.clone()),
            Request::Lineage => Response::Lineage(self.lineage()),
            // The node completes these four answers, and answers the other requests itself.
            Request::LeaseTimeToLive(id) => Response::LeaseTimeToLive(self.leases.get(*id)?),
            Request::LeaseDetails { id, keys } => Response::LeaseDetails(self.leases.details(*id, *keys)?),
            Request::MemberList => Response::Status(Box::default()),
            Request::Snapshot => Response::Snapshot(SnapshotResponse::default()),
            _ => Response::Done,
        })
    }

    fn execute(&mut self, request: &Request) -> Outcome {
        let next = self.revision() + 1;
        let done = |()| Response::Done;
        match request {
            Request::Put(put) => {
                self.check_puts([put].into_iter())?;
                self.put(put, next);
                Ok(Response::Put { revision: next })
            }
            Request::DeleteRange(range) => {
                let deleted = self.delete_range(range, next);
                Ok(Response::DeleteRange(DeleteRangeResponse { revision: self.revision(), deleted }))
            }
            Request::Txn(txn) => self.txn(txn, next).map(Response::Txn),
            Request::LeaseGrant { ttl_ms } => {
                self.check_growth(ITEM_BYTES)?;
                mutate!(self, AutomaticLeaseCollides => return self.leases.grant_next(*ttl_ms).map(Response::Lease));
                self.leases.grant(*ttl_ms).map(Response::Lease)
            }
            Request::Transact(transaction) if transaction.writes() => {
                self.transact(transaction, next).map(Response::Transact)
            }
            Request::LeaseGrantId { id, ttl_ms } => {
                self.check_growth(ITEM_BYTES)?;
                mutate!(self, ChosenLeaseReplacesOther => drop(self.leases.revoke(*id)));
                self.leases.grant_id(*id, *ttl_ms).map(Response::Lease)
            }
            Request::LeaseKeepAlive(id) => self.leases.renew(*id).map(Response::Lease),
            Request::LeaseRevoke(id) => self.revoke(*id).map(done),
            Request::MemberAdd { id, address, is_learner } => {
                let role = if *is_learner { Role::Learner } else { Role::Voter };
                self.members.add(*id, address, role, self.planted).map(done)
            }
            Request::MemberPromote(id) => self.members.set_role(*id, Role::Voter, self.planted).map(done),
            Request::MemberRemove(id) => {
                self.members.set_role(*id, Role::Removed, self.planted)?;
                self.tail.urls.remove(id);
                Ok(Response::Done)
            }
            Request::SetClientUrl { id, url } => {
                self.members.check_current(*id)?;
                self.tail.urls.remove(id);
                if let Some(url) = url {
                    self.tail.urls.insert(*id, url.clone());
                }
                Ok(Response::Done)
            }
            Request::Lock(request) => Ok(Response::Lock(self.tail.locks.execute(request))),
            _ => self.read(request),
        }
    }

    fn range(&self, request: &RangeRequest) -> RangeResponse {
        let (kvs, more) = self.keys.read(&request.range, &mut Page::new(request.limit));
        RangeResponse::of_page(self.revision(), kvs, more, request.count_only)
    }

    fn range_op(&self, range: &KeyRange, page: &mut Page) -> ResponseOp {
        let (kvs, more) = self.keys.read(range, page);
        ResponseOp::Range { kvs, more }
    }

    /// Returns whether the conditions of a transaction hold, and the operations for that case.
    pub(super) fn choose<'a>(&self, txn: &'a TxnRequest) -> (bool, &'a [RequestOp]) {
        let succeeded = txn.compare.iter().all(|compare| self.keys.holds(compare));
        (succeeded, if succeeded { &txn.success } else { &txn.failure })
    }

    fn txn(&mut self, txn: &TxnRequest, revision: u64) -> Result<TxnResponse, Rejection> {
        let (succeeded, ops) = self.choose(txn);
        let mut page = Page::new(0);
        self.check_puts(puts(ops))?;
        let responses = ops.iter().map(|op| match op {
            RequestOp::Range(range) => self.range_op(range, &mut page),
            RequestOp::DeleteRange(range) => ResponseOp::DeleteRange(self.delete_range(range, revision)),
            RequestOp::Put(put) => {
                self.put(put, revision);
                ResponseOp::Put
            }
        });
        Ok(TxnResponse { responses: responses.collect(), revision: self.revision(), succeeded })
    }

    /// Checks all puts of a request before the first one changes anything.
    pub(super) fn check_puts<'a>(&self, puts: impl Iterator<Item = &'a PutRequest> + Clone) -> Result<(), Rejection> {
        puts.clone().filter(|put| put.lease != 0).try_for_each(|put| self.leases.get(put.lease).map(drop))?;
        let new = |put: &PutRequest| Size::of_pair(&put.key, &put.value).bytes();
        let growth = |put: &PutRequest| self.growth([put].into_iter());
        mutate!(self, QuotaCheckedPerPut => return puts.map(growth).try_for_each(|bytes| self.check_growth(bytes)));
        // The old values are looked up only near the quota.
        self.check_growth(puts.clone().map(new).sum()).or_else(|_| self.check_growth(puts.map(growth).sum()))
    }

    /// Returns the greatest number of bytes that puts add to the size.
    pub(super) fn growth<'a>(&self, puts: impl Iterator<Item = &'a PutRequest>) -> u64 {
        let old = |put: &PutRequest| self.keys.get(&put.key).map_or(0, |kv| Size::from(kv).bytes());
        puts.map(|put| Size::of_pair(&put.key, &put.value).bytes().saturating_sub(old(put))).sum()
    }

    /// Returns the bytes that are left of the quota.
    pub(super) fn room(&self) -> u64 {
        self.limits.quota_bytes.saturating_sub(self.size())
    }

    pub(super) fn check_growth(&self, bytes: u64) -> Result<(), Rejection> {
        if bytes > self.room() { Err(Rejection::QuotaExceeded(self.limits.quota_bytes)) } else { Ok(()) }
    }

    pub(super) fn put(&mut self, put: &PutRequest, revision: u64) {
        let (kv, old) = self.keys.put(put, revision);
        if let Some(old) = &old
            && old.lease != kv.lease
        {
            self.leases.detach(old);
        }
        self.leases.attach(&kv);
        self.record(revision, Change::Put(kv, old));
    }

    pub(super) fn delete_range(&mut self, range: &KeyRange, revision: u64) -> u64 {
        let deleted = self.keys.remove_range(range);
        mutate!(self, DeletedKeysStayAttached => return self.record_deletion(revision, deleted));
        self.leases.detach_range(range, &deleted, self.step_keys.0);
        self.record_deletion(revision, deleted)
    }

    fn revoke(&mut self, lease: u64) -> Result<(), Rejection> {
        let keys = self.leases.revoke(lease)?;
        let revision = self.revision() + 1;
        self.keys.remove_leased(lease, &keys, revision, self.step_keys.0);
        self.record_deletion(revision, keys.into());
        Ok(())
    }

    /// Returns the number of keys. Without any, nothing has changed.
    fn record_deletion(&mut self, revision: u64, deleted: Keyspace) -> u64 {
        let count = deleted.size().keys;
        if count > 0 {
            self.record(revision, Change::Delete(Arc::new(deleted)));
        }
        count
    }

    /// Adds a change to the history, and makes its revision the current one.
    fn record(&mut self, revision: u64, change: Change) {
        let current = self.revision();
        assert!(revision == current || revision == current + 1, "a change must not skip a revision or go back");
        self.changes = revision - 1;
        self.history.push(revision, change, self.limits.history_bytes);
        mutate!(self, PreviousKeysAssumed => self.history.assume_previous_keys());
    }
}

/// Returns the puts among some operations.
pub(super) fn puts(ops: &[RequestOp]) -> impl Iterator<Item = &PutRequest> + Clone {
    ops.iter().filter_map(|op| if let RequestOp::Put(put) = op { Some(put) } else { None })
}

/// The greatest quota at which a watch gets the events of any deletion. Those take less than a third of the bytes that
/// they count, so they fit into the 256 MiB that a client accepts.
const WATCHABLE_QUOTA_BYTES: u64 = 512 << 20;

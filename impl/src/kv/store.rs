//! The state machine of the store.

use super::history::History;
use super::keyspace::{ITEM_BYTES, Keyspace, Page, size, size_of_pair};
use super::leases::Leases;
use super::members::Members;
use super::tail::Tail;
use super::{
    Bug, DeleteRangeResponse, Event, KeyRange, KeyValue, Outcome, PutRequest, RangeRequest, RangeResponse, Rejection,
    Request, RequestOp, Response, ResponseOp, Role, SnapshotResponse, TRANSACT_VERSION, TxnRequest, TxnResponse,
    WatchRequest, WatchResponse,
};
use crate::Planted;
use crate::locks::service::{self, Locks};
use crate::replicated::{Bytes, StateMachine};
use proofmark_core::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The state machine of the store. Its revision begins at 1, and grows by 1 with each command that changes keys.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Store {
    /// The number of commands that have changed keys.
    pub(super) changes: u64,
    pub(super) keys: Keyspace,
    pub(super) leases: Leases,
    pub(super) history: History,
    pub(super) members: Members,
    pub(super) limits: Limits,
    pub(super) tail: Tail,
    #[serde(skip)]
    pub(super) planted: Planted<Bug>,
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
        /// A random number. The first one identifies the cluster.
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

impl StateMachine for Store {
    type Command = Command;
    type Output = Outcome;

    const CLONES_CHEAPLY: bool = true;

    fn apply(&mut self, command: &Command) -> Outcome {
        match command {
            Command::Client(request) => return self.execute(request),
            Command::Configure { founders, incarnation, limits } => {
                self.tail.incarnation.get_or_insert(*incarnation);
                self.limits = *limits;
                if self.members.0.is_empty() {
                    founders.iter().for_each(|(id, address)| self.members.insert(*id, address, Role::Voter));
                }
            }
            Command::Expire(renewal) => self.leases.renewed_by(*renewal).map_or(Ok(()), |lease| self.revoke(lease))?,
            Command::Started(id) => drop(self.members.0.entry(*id).and_modify(|member| member.has_started = true)),
            Command::Lock(command) => drop(self.tail.locks.apply(command)),
        }
        Ok(Response::Done)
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
        self.keys.bytes() + self.leases.len() as u64 * ITEM_BYTES
    }

    /// Returns the state of the lock service.
    pub fn locks(&self) -> &Locks {
        &self.tail.locks
    }

    pub(super) fn watch(&self, watch: &WatchRequest) -> Result<WatchResponse, Rejection> {
        self.history.watch(watch, self.revision())
    }

    /// The history does not keep previous keys.
    fn watch_with_previous(&self, watch: &WatchRequest) -> Outcome {
        match self.watch(watch)? {
            response if response.events.is_empty() => Ok(Response::WatchWithPrevious(response, Vec::new())),
            _ => Err(Rejection::Compacted { oldest: self.revision() + 1 }),
        }
    }

    pub(super) fn read(&self, request: &Request) -> Outcome {
        Ok(match request {
            Request::Range(range) => Response::Range(self.range(range)),
            Request::Watch(watch) => Response::Watch(self.watch(watch)?),
            Request::Txn(txn) => {
                let ((succeeded, ops), mut page) = (self.choose(txn), Page::new(0));
                let ranges =
                    ops.iter().filter_map(|op| if let RequestOp::Range(range) = op { Some(range) } else { None });
                let responses = ranges.map(|range| self.range_op(range, &mut page)).collect();
                Response::Txn(TxnResponse { revision: self.revision(), succeeded, responses })
            }
            Request::Transact(transaction) => Response::Transact(self.read_transaction(transaction)?),
            Request::WatchWithPrevious(watch) => self.watch_with_previous(watch)?,
            Request::LeaseList => Response::LeaseList(self.leases.ids()?),
            Request::ClientUrls { .. } => Response::ClientUrls(self.tail.urls.clone()),
            // The node completes these four answers, and answers the other requests itself.
            Request::LeaseTimeToLive(id) => Response::LeaseTimeToLive(self.leases.get(*id)?),
            Request::LeaseDetails { id, keys } => Response::LeaseDetails(self.leases.details(*id, *keys)?),
            Request::MemberList => Response::Status(Box::default()),
            Request::Snapshot => Response::Snapshot(SnapshotResponse::default()),
            _ => Response::Done,
        })
    }

    fn execute(&mut self, request: &Request) -> Outcome {
        let (next, done) = (self.revision() + 1, |()| Response::Done);
        self.tail.uses_version_4 |= request.version() == TRANSACT_VERSION;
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
                self.leases.grant(*ttl_ms).map(Response::Lease)
            }
            Request::Transact(transaction) if transaction.writes() => {
                self.transact(transaction, next).map(Response::Transact)
            }
            Request::LeaseGrantId { id, ttl_ms } => {
                self.check_growth(ITEM_BYTES)?;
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
                self.tail.urls.extend(url.clone().map(|url| (*id, url)));
                Ok(Response::Done)
            }
            Request::Lock(request) => Ok(Response::Lock(self.tail.locks.execute(request))),
            _ => self.read(request),
        }
    }

    fn range(&self, request: &RangeRequest) -> RangeResponse {
        let (mut kvs, more) = self.keys.read(&request.range, &mut Page::new(request.limit));
        let count = request.count_only.then_some(kvs.len() as u64);
        if request.count_only {
            kvs = Vec::from_iter(kvs.pop().filter(|_| more));
        }
        RangeResponse { revision: self.revision(), kvs, more, count }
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
        let ((succeeded, ops), mut page) = (self.choose(txn), Page::new(0));
        self.check_puts(ops.iter().filter_map(|op| if let RequestOp::Put(put) = op { Some(put) } else { None }))?;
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
        let new = |put: &PutRequest| size_of_pair(&put.key, &put.value);
        let growth = |put: &PutRequest| new(put).saturating_sub(self.keys.get(&put.key).map_or(0, size));
        mutate!(self, QuotaCheckedPerPut => return puts.map(growth).try_for_each(|bytes| self.check_growth(bytes)));
        // The old values are looked up only near the quota.
        self.check_growth(puts.clone().map(new).sum()).or_else(|_| self.check_growth(puts.map(growth).sum()))
    }

    fn check_growth(&self, bytes: u64) -> Result<(), Rejection> {
        let quota = self.limits.quota_bytes;
        if bytes > quota.saturating_sub(self.size()) { Err(Rejection::QuotaExceeded(quota)) } else { Ok(()) }
    }

    pub(super) fn put(&mut self, put: &PutRequest, revision: u64) {
        let (kv, old_lease) = self.keys.put(put, revision);
        self.leases.move_key(&put.key, old_lease, put.lease);
        self.record(Event::Put(kv));
    }

    pub(super) fn delete_range(&mut self, range: &KeyRange, revision: u64) -> u64 {
        let keys: Vec<_> = self.keys.range(range).map(|kv| kv.key.clone()).collect();
        let deleted = keys.len() as u64;
        self.delete(keys, revision);
        deleted
    }

    fn revoke(&mut self, lease: u64) -> Result<(), Rejection> {
        let keys = self.leases.revoke(lease)?;
        self.delete(keys, self.revision() + 1);
        Ok(())
    }

    fn delete(&mut self, keys: impl IntoIterator<Item = Bytes>, mod_revision: u64) {
        for key in keys {
            if let Some(old) = self.keys.remove(&key) {
                self.leases.move_key(&key, old.lease, 0);
                self.record(Event::Delete(Arc::new(KeyValue { key, mod_revision, ..KeyValue::default() })));
            }
        }
    }

    /// Adds an event to the history, and makes its revision the current one.
    fn record(&mut self, event: Event) {
        self.changes = event.kv().mod_revision - 1;
        self.history.push(event, self.limits.history_bytes);
    }
}

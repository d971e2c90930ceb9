//! The store as one sequential object. It shares only the types of the API with the code under test.
//!
//! Omitted: sessions, and the limits on the size of an answer and on the number of members. The workload stays below
//! these limits.

mod members;
mod snapshot;
mod transaction;
mod validity;

pub(crate) use snapshot::SnapshotFile;
pub(crate) use validity::is_valid;

use members::Members;
use proofmark_core::NodeId;
use proofmark_impl::kv::{
    Compare, CompareResult, CompareTarget, DeleteRangeResponse, Event, KeyRange, KeyValue, LeaseDetails, LeaseResponse,
    Outcome, PutRequest, RangeRequest, RangeResponse, Rejection, Request, RequestOp, Response, ResponseOp,
    SnapshotResponse, StatusResponse, TxnRequest, TxnResponse,
};
use proofmark_impl::locks::service;
use proofmark_impl::replicated::Bytes;
use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

/// The state of the store.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct State {
    pub(crate) revision: u64,
    /// The changes that led to this revision.
    pub(crate) events: Vec<Event>,
    /// For each of them, the key as it was before.
    pub(crate) previous: Vec<Option<Arc<KeyValue>>>,
    /// The keys, in ascending order.
    keys: Vec<Arc<KeyValue>>,
    pub(crate) leases: BTreeMap<u64, Lease>,
    /// The identifiers that the store has chosen for leases. It never chooses one twice.
    granted: Vec<u64>,
    members: Arc<Members>,
    quota: u64,
    /// The number of keys in a full answer to a range, or to all ranges of a `Txn`.
    pub(crate) page_keys: usize,
}

/// A lease. Its keys are those that name it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Lease {
    ttl_ms: u64,
    /// The invocation of its grant or its last renewal. The specification has no clock, so its user sets this.
    pub(crate) renewed: Duration,
}

impl State {
    pub(crate) fn new(founders: &BTreeMap<NodeId, String>, quota: u64) -> Self {
        let (events, previous, keys, leases, granted) = Default::default();
        let members = Arc::new(Members::new(founders));
        Self { revision: 1, events, previous, keys, leases, granted, members, quota, page_keys: 1_000 }
    }

    /// Executes a request, and returns the next state with the answer. Where the store has a choice, it takes that of
    /// the `observed` answer if that is allowed.
    pub(crate) fn execute(&self, request: &Request, observed: Option<&Outcome>) -> (Self, Outcome) {
        let mut next = Self { events: Vec::new(), previous: Vec::new(), ..self.clone() };
        let outcome = next.apply(request, observed);
        if next.events.is_empty() {
            (next.events, next.previous) = (self.events.clone(), self.previous.clone());
        }
        (if outcome.is_ok() { next } else { self.clone() }, outcome)
    }

    fn read(&self, request: &RangeRequest) -> RangeResponse {
        let (mut kvs, revision) = (self.select(&request.range), self.revision);
        let all = kvs.len();
        kvs.truncate(self.page_keys);
        if request.limit > 0 {
            kvs.truncate(request.limit as usize);
        }
        let (more, count) = (kvs.len() < all, request.count_only.then_some(kvs.len() as u64));
        if request.count_only {
            // The client continues after the last counted key.
            kvs = kvs.pop().filter(|_| more).into_iter().collect();
        }
        RangeResponse { revision, kvs, more, count }
    }

    fn apply(&mut self, request: &Request, observed: Option<&Outcome>) -> Outcome {
        Ok(match *request {
            Request::Range(ref range) => Response::Range(self.read(range)),
            Request::Put(ref put) => {
                self.admit(&[put])?;
                self.put(put);
                Response::Put { revision: self.revision }
            }
            Request::DeleteRange(ref range) => {
                let deleted = self.delete(|kv| covers(range, kv));
                Response::DeleteRange(DeleteRangeResponse { revision: self.revision, deleted })
            }
            Request::Txn(ref txn) => Response::Txn(self.txn(txn)?),
            Request::Transact(ref transaction) => Response::Transact(self.transact(transaction)?),
            Request::LeaseGrant { .. }
            | Request::LeaseGrantId { .. }
            | Request::LeaseKeepAlive(_)
            | Request::LeaseTimeToLive(_)
            | Request::LeaseDetails { .. }
            | Request::LeaseRevoke(_) => self.apply_to_lease(request, observed)?,
            Request::LeaseList => Response::LeaseList(self.leases.keys().copied().collect()),
            Request::MemberAdd { .. }
            | Request::MemberRemove(_)
            | Request::MemberPromote(_)
            | Request::MoveLeader(_)
            | Request::SetClientUrl { .. } => {
                Arc::make_mut(&mut self.members).apply(request, observed)?;
                Response::Done
            }
            Request::MemberList => Response::Status(Box::new(self.status(observed))),
            Request::ClientUrls { serializable } => Response::ClientUrls(self.members.urls(serializable, observed)),
            // A client's history has the whole file as one part.
            Request::Snapshot => match observed {
                Some(Ok(Response::Snapshot(part)))
                    if SnapshotFile::read(&part.blob).is_some_and(|file| file.holds(self)) =>
                {
                    Response::Snapshot(part.clone())
                }
                _ => Response::Snapshot(SnapshotResponse::default()),
            },
            // Clients send these only for snapshots and sessions that never existed.
            Request::SnapshotPart { .. } => return Err(Rejection::SnapshotNotFound),
            Request::SessionClose(_) => Response::Done,
            Request::Lock(_) => Response::Lock(service::Response::SessionEnded),
            _ => unreachable!("the specification has no {request:?}"),
        })
    }

    /// The store chooses the identifier of a new lease, unless the client does, and estimates the time that is left.
    fn apply_to_lease(&mut self, request: &Request, observed: Option<&Outcome>) -> Outcome {
        let (chosen, left_ms) = match observed {
            Some(Ok(Response::Lease(lease) | Response::LeaseTimeToLive(lease))) => (lease.id, lease.ttl_ms),
            Some(Ok(Response::LeaseDetails(lease))) => (lease.id, lease.ttl_ms),
            _ => (0, 0),
        };
        Ok(match *request {
            Request::LeaseGrant { ttl_ms } => {
                let is_free = |id: &u64| !self.granted.contains(id) && !self.leases.contains_key(id);
                let id = (chosen.max(1)..u64::MAX).find(is_free).unwrap_or(u64::MAX);
                self.granted.push(id);
                self.grant(id, ttl_ms)?
            }
            Request::LeaseGrantId { id, ttl_ms } => self.grant(id, ttl_ms)?,
            Request::LeaseKeepAlive(id) => Response::Lease(LeaseResponse { id, ttl_ms: self.ttl(id)? }),
            Request::LeaseTimeToLive(id) => {
                Response::LeaseTimeToLive(LeaseResponse { id, ttl_ms: self.ttl(id)?.min(left_ms) })
            }
            Request::LeaseDetails { id, keys } => {
                let (mut lease, ttl_ms) = (LeaseDetails::default(), self.ttl(id)?);
                (lease.id, lease.granted_ttl_ms, lease.ttl_ms) = (id, ttl_ms, ttl_ms.min(left_ms));
                lease.keys = if keys { self.keys_of(id) } else { Vec::new() };
                Response::LeaseDetails(lease)
            }
            Request::LeaseRevoke(id) => {
                self.leases.remove(&id).ok_or(Rejection::LeaseNotFound(id))?;
                self.delete(|kv| kv.lease == id);
                Response::Done
            }
            _ => unreachable!("{request:?} is not about a lease"),
        })
    }

    fn grant(&mut self, id: u64, ttl_ms: u64) -> Outcome {
        self.check_room(ITEM_BYTES)?;
        if self.leases.insert(id, Lease { ttl_ms, renewed: Duration::ZERO }).is_some() {
            return Err(Rejection::LeaseExists(id));
        }
        Ok(Response::Lease(LeaseResponse { id, ttl_ms }))
    }

    /// Returns the view of the cluster. The fields that describe the answering node are those of the observed one.
    fn status(&mut self, observed: Option<&Outcome>) -> StatusResponse {
        let view =
            if let Some(Ok(Response::Status(view))) = observed { (**view).clone() } else { StatusResponse::default() };
        let members = Arc::make_mut(&mut self.members).list(&view.members);
        StatusResponse { revision: self.revision, db_size: self.size(), members, ..view }
    }

    fn txn(&mut self, txn: &TxnRequest) -> Result<TxnResponse, Rejection> {
        let succeeded = txn.compare.iter().all(|compare| self.holds(compare));
        let operations = if succeeded { &txn.success } else { &txn.failure };
        let puts = operations.iter().filter_map(|op| if let RequestOp::Put(put) = op { Some(put) } else { None });
        self.admit(&puts.collect::<Vec<_>>())?;
        let mut responses = Vec::new();
        let mut room = self.page_keys;
        for operation in operations {
            responses.push(match operation {
                RequestOp::Range(range) => {
                    let mut kvs = self.select(range);
                    let more = kvs.len() > room;
                    kvs.truncate(room);
                    room -= kvs.len();
                    ResponseOp::Range { kvs, more }
                }
                RequestOp::Put(put) => {
                    self.put(put);
                    ResponseOp::Put
                }
                RequestOp::DeleteRange(range) => ResponseOp::DeleteRange(self.delete(|kv| covers(range, kv))),
            });
        }
        Ok(TxnResponse { revision: self.revision, succeeded, responses })
    }

    fn holds(&self, Compare { key, result, target }: &Compare) -> bool {
        order(&self.get(key).cloned().unwrap_or_default(), target).is_some_and(|order| relates(order, *result))
    }

    /// Checks the puts of a request. Each needs room for its growth over the value before the request, and the room
    /// that the request frees does not count.
    fn admit(&self, puts: &[&PutRequest]) -> Result<(), Rejection> {
        let mut growth = 0;
        for put @ PutRequest { key, value, .. } in puts {
            self.check_lease(put)?;
            let old = self.get(key).map_or(0, |kv| size(key, &kv.value));
            growth += size(key, value).saturating_sub(old);
        }
        self.check_room(growth)
    }

    fn check_lease(&self, put: &PutRequest) -> Result<(), Rejection> {
        if put.lease == 0 { Ok(()) } else { self.ttl(put.lease).map(drop) }
    }

    fn check_room(&self, bytes: u64) -> Result<(), Rejection> {
        if self.size() + bytes <= self.quota { Ok(()) } else { Err(Rejection::QuotaExceeded(self.quota)) }
    }

    fn size(&self) -> u64 {
        self.bytes_of_keys() + self.leases.len() as u64 * ITEM_BYTES
    }

    fn bytes_of_keys(&self) -> u64 {
        self.keys.iter().map(|kv| size(&kv.key, &kv.value)).sum()
    }

    fn put(&mut self, put: &PutRequest) {
        let PutRequest { key, value, lease } = put.clone();
        let mod_revision = self.revision_of_change();
        let old = self.keys.extract_if(.., |kv| kv.key == key).next();
        let (create_revision, version) =
            old.as_ref().map_or((mod_revision, 1), |old| (old.create_revision, old.version + 1));
        let kv = Arc::new(KeyValue { key, value, create_revision, mod_revision, version, lease });
        self.keys.insert(self.keys.partition_point(|other| other.key < kv.key), kv.clone());
        self.events.push(Event::Put(kv));
        self.previous.push(old);
    }

    fn delete(&mut self, selects: impl Fn(&KeyValue) -> bool) -> u64 {
        let deleted: Vec<_> = self.keys.extract_if(.., |kv| selects(kv)).collect();
        for kv in &deleted {
            let (key, mod_revision) = (kv.key.clone(), self.revision_of_change());
            self.events.push(Event::Delete(Arc::new(KeyValue { key, mod_revision, ..KeyValue::default() })));
            self.previous.push(Some(kv.clone()));
        }
        deleted.len() as u64
    }

    /// Returns the revision of the next event. The first change of a request starts a new one.
    fn revision_of_change(&mut self) -> u64 {
        self.revision += u64::from(self.events.is_empty());
        self.revision
    }

    fn get(&self, key: &[u8]) -> Option<&Arc<KeyValue>> {
        self.keys.iter().find(|kv| kv.key == key)
    }

    fn keys_of(&self, lease: u64) -> Vec<Bytes> {
        self.keys.iter().filter(|kv| kv.lease == lease).map(|kv| kv.key.clone()).collect()
    }

    fn select(&self, range: &KeyRange) -> Vec<Arc<KeyValue>> {
        self.keys.iter().filter(|kv| covers(range, kv)).cloned().collect()
    }

    fn ttl(&self, lease: u64) -> Result<u64, Rejection> {
        self.leases.get(&lease).map(|lease| lease.ttl_ms).ok_or(Rejection::LeaseNotFound(lease))
    }
}

/// An empty store without members and without a quota.
impl Default for State {
    fn default() -> Self {
        Self::new(&BTreeMap::new(), u64::MAX)
    }
}

/// Returns whether a range has a key. `KeyRange::contains` is part of the code under test.
pub(crate) fn covers(KeyRange { key, range_end }: &KeyRange, kv: &KeyValue) -> bool {
    if range_end.is_empty() { kv.key == key } else { kv.key >= key && (range_end == "\0" || kv.key < range_end) }
}

/// Compares a field of a key with a target. A missing key has the version 0, and no value to compare.
fn order(kv: &KeyValue, target: &CompareTarget) -> Option<Ordering> {
    Some(match target {
        CompareTarget::Value(_) if kv.version == 0 => return None,
        CompareTarget::Value(value) => kv.value.cmp(value),
        CompareTarget::Version(version) => kv.version.cmp(version),
        CompareTarget::Create(revision) => kv.create_revision.cmp(revision),
        CompareTarget::Mod(revision) => kv.mod_revision.cmp(revision),
        CompareTarget::Lease(lease) => kv.lease.cmp(lease),
    })
}

fn relates(order: Ordering, relation: CompareResult) -> bool {
    matches!(
        (order, relation),
        (Ordering::Equal, CompareResult::Equal)
            | (Ordering::Less, CompareResult::Less | CompareResult::NotEqual)
            | (Ordering::Greater, CompareResult::Greater | CompareResult::NotEqual)
    )
}

/// Returns the bytes that a key counts against the quota.
fn size(key: &[u8], value: &[u8]) -> u64 {
    (3 * key.len() + value.len()) as u64 + ITEM_BYTES
}

const ITEM_BYTES: u64 = 256;

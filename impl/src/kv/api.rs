//! The API. The order of fields and variants is part of the wire format and of the log's format.

mod restricted;
mod shards;
mod transaction;

pub use restricted::*;
pub use shards::*;
pub use transaction::*;

use super::Member;
use crate::locks::service;
use crate::replicated::{Bytes, Status};
use proofmark_core::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

/// A request, as a node gets it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Call {
    /// The session, and the number of the request in it. With them, a repeated write takes effect once.
    pub session: Option<(u64, u64)>,
    /// The request.
    pub request: Arc<Request>,
}

/// The result of a [`Call`].
pub type Outcome = Result<Response, Rejection>;

/// A request of a client.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Request {
    /// Read one page of keys. Several pages need not show the same revision, so use `Client::range`.
    Range(RangeRequest),
    /// Set a key.
    Put(PutRequest),
    /// Delete keys.
    DeleteRange(KeyRange),
    /// Compare, read and write several keys atomically.
    Txn(TxnRequest),
    /// Return the next changes of some keys. Without any, the node answers after half a second.
    Watch(WatchRequest),
    /// Create a lease.
    LeaseGrant {
        /// The time to live, in milliseconds.
        ttl_ms: u64,
    },
    /// End a lease, and delete its keys.
    LeaseRevoke(u64),
    /// Restart the time to live of a lease.
    LeaseKeepAlive(u64),
    /// Return the time that a lease has left.
    LeaseTimeToLive(u64),
    /// Add a member. It is a learner at least until it has caught up.
    MemberAdd {
        /// An identifier that the cluster has never used.
        id: NodeId,
        /// Its address, as `host:port`.
        address: String,
        /// Whether it stays a learner.
        is_learner: bool,
    },
    /// Remove a member for good.
    MemberRemove(NodeId),
    /// Make a learner a voter, once it has caught up.
    MemberPromote(NodeId),
    /// Return the node's view of the cluster, after a quorum has confirmed that it is up to date.
    MemberList,
    /// Begin to transfer the leadership to a voter.
    MoveLeader(NodeId),
    /// Return the node's view of the cluster.
    Status,
    /// Take a snapshot of the keys and leases, and return its first part.
    Snapshot,
    /// Return another part of a snapshot that this node has taken.
    SnapshotPart {
        /// The snapshot.
        id: u64,
        /// The number of bytes before the part.
        offset: u64,
    },
    /// Open a session.
    SessionOpen,
    /// Close a session.
    SessionClose(u64),
    /// A request to the lock service. It needs no session of the store.
    Lock(service::Request),
    /// Compare, read and write keys atomically, with all of etcd's options.
    Transact(Transaction),
    /// Create a lease with an identifier that the client has chosen.
    LeaseGrantId {
        /// The identifier, which is not 0.
        id: u64,
        /// The time to live, in milliseconds.
        ttl_ms: u64,
    },
    /// Return the times of a lease.
    LeaseDetails {
        /// The lease.
        id: u64,
        /// Whether the answer has its keys.
        keys: bool,
    },
    /// Return the identifiers of all leases, in ascending order.
    LeaseList,
    /// Like `Watch`, but each event comes with the key as it was before. A node knows that only for the changes that it
    /// has applied itself. For those that it has from a snapshot, it answers `Compacted`.
    WatchWithPrevious(WatchRequest),
    /// Set or remove the URL at which a member serves HTTP. Each node does this for itself when it starts.
    SetClientUrl {
        /// The member, which must be a current one.
        id: NodeId,
        /// The URL.
        url: Option<String>,
    },
    /// Return the URLs of the current members that have one.
    ClientUrls {
        /// Whether the node answers from its own state, which may be stale, without asking a quorum.
        serializable: bool,
    },
    /// Return the node's view of the shards, without asking a quorum. Only a cluster with shards knows this request.
    Shards,
    /// Return the next keys of a range, as all shards had them at one moment. Only a cluster with shards knows this
    /// request.
    Scan(ScanRequest),
    /// Read keys as they were at an earlier revision. Any node answers from its own history, with the result of a
    /// `Transact` of this operation. It is busy until it has the revision.
    RangeAt {
        /// The revision.
        revision: u64,
        /// The keys.
        read: RangeOp,
    },
    /// Execute a request for a role that may write only some keys. Nodes make these requests from those of clients.
    Restricted(RestrictedRequest),
    /// Return the cluster's [lineage](service::Issuer::lineage).
    Lineage,
    /// Return the time for which this node's HTTP API must still grant no lock after a restore.
    RestoreDelay,
}

/// The answer to a request.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Response {
    /// Answers all requests that have no other answer.
    Done,
    /// Answers `Range`.
    Range(RangeResponse),
    /// Answers `Put`.
    Put {
        /// The revision of the change.
        revision: u64,
    },
    /// Answers `DeleteRange`.
    DeleteRange(DeleteRangeResponse),
    /// Answers `Txn`.
    Txn(TxnResponse),
    /// Answers `Watch`.
    Watch(WatchResponse),
    /// Answers `LeaseGrant`, `LeaseGrantId` and `LeaseKeepAlive`.
    Lease(LeaseResponse),
    /// Answers `LeaseTimeToLive`.
    LeaseTimeToLive(LeaseResponse),
    /// Answers `MemberList` and `Status`.
    Status(Box<StatusResponse>),
    /// Answers `Snapshot` and `SnapshotPart`.
    Snapshot(SnapshotResponse),
    /// Answers `SessionOpen`.
    Session(u64),
    /// Answers `Lock`.
    Lock(service::Response),
    /// Answers `Transact` and `RangeAt`.
    Transact(TransactionResult),
    /// Answers `LeaseDetails`.
    LeaseDetails(LeaseDetails),
    /// Answers `LeaseList`.
    LeaseList(Vec<u64>),
    /// Answers `WatchWithPrevious`. For each event, the list has the key as it was before, unless the event created it.
    WatchWithPrevious(WatchResponse, Vec<Option<Arc<KeyValue>>>),
    /// Answers `ClientUrls`.
    ClientUrls(BTreeMap<NodeId, String>),
    /// Answers `Shards`.
    Shards(Box<ShardsResponse>),
    /// Answers `Scan`.
    Scan(ScanResponse),
    /// Answers `Lineage`.
    Lineage(Option<u64>),
    /// Answers `RestoreDelay`.
    RestoreDelay(Duration),
}

/// The reason why the store rejects a request. The request has changed nothing.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, thiserror::Error)]
#[non_exhaustive]
pub enum Rejection {
    /// The lease has ended, or never existed.
    #[error("lease {0} does not exist or has expired")]
    LeaseNotFound(u64),
    /// The history no longer has the revision.
    #[error("the revision is compacted: the oldest one that can be watched is {oldest}")]
    Compacted {
        /// The oldest revision that it has.
        oldest: u64,
    },
    /// The store would grow beyond its quota.
    #[error("the store would exceed its quota of {0} bytes; delete some keys")]
    QuotaExceeded(u64),
    /// The change does not fit the current members.
    #[error("{0}")]
    Members(String),
    /// The session has ended, or has a later request. An earlier attempt may have taken effect.
    #[error("the session has ended")]
    SessionExpired,
    /// The node does not have the snapshot, or the clones of a scan.
    #[error("the transfer of the snapshot was interrupted; try again")]
    SnapshotNotFound,
    /// Another lease has the identifier.
    #[error("lease {0} already exists")]
    LeaseExists(u64),
    /// A put should keep the value or the lease of a key that does not exist.
    #[error("the key does not exist, so it has no value or lease to keep")]
    KeyNotFound,
    /// The request would examine or return too many keys at once.
    #[error("the request would examine more than 100,000 keys or 32 MiB; use smaller ranges, or a limit")]
    AnswerTooLarge,
    /// The cluster has never taken a write of version 4 of the protocol, such as `Transact`, and this member is down.
    /// Only a leader of release `f92a1dbb` gives this reason, so it can occur during an upgrade.
    #[error("the request needs version 4 of the protocol, but node {0} is down or runs an earlier version")]
    NotUpgraded(NodeId),
    /// A transaction over several shards has aborted for this reason. Only a cluster with shards gives it.
    #[error("the transaction has aborted: {0}")]
    Aborted(String),
    /// The role of a `Restricted` request does not allow it. A client gets this as `Refusal::Denied`.
    #[error("permission denied: {0}")]
    Denied(String),
}

/// The keys from `key` up to, but without, `range_end`.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct KeyRange {
    /// The first key.
    pub key: Bytes,
    /// The end. If it is empty, the range is `key` alone. If it is one zero byte, the range has no end.
    pub range_end: Bytes,
}

/// A key with its value.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct KeyValue {
    /// The key.
    pub key: Bytes,
    /// The value.
    pub value: Bytes,
    /// The revision that created the key.
    pub create_revision: u64,
    /// The revision of the last change.
    pub mod_revision: u64,
    /// The number of puts since it was created, including the first.
    pub version: u64,
    /// The lease with which it ends, or 0.
    pub lease: u64,
}

/// A read of keys, in ascending order.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct RangeRequest {
    /// The keys.
    pub range: KeyRange,
    /// The greatest number of keys, or 0. One page ends after 1,000 keys or 4 MiB in any case.
    pub limit: u64,
    /// Whether the node answers from its own state, which may be stale, without asking a quorum.
    pub serializable: bool,
    /// Whether the keys are counted instead of returned. If there are more, the answer has the last counted one.
    pub count_only: bool,
}

/// The keys that were read.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct RangeResponse {
    /// The revision of the store.
    pub revision: u64,
    /// The keys.
    pub kvs: Vec<Arc<KeyValue>>,
    /// Whether the range has more keys.
    pub more: bool,
    /// With `count_only`: the number of keys that the answer would have had.
    pub count: Option<u64>,
}

/// A write of one key.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct PutRequest {
    /// The key, which is not empty.
    pub key: Bytes,
    /// The value.
    pub value: Bytes,
    /// The lease with which the key ends, or 0.
    pub lease: u64,
}

/// The result of a deletion.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct DeleteRangeResponse {
    /// The revision of the store.
    pub revision: u64,
    /// The number of deleted keys.
    pub deleted: u64,
}

/// A transaction. Each operation sees those before it, and all changes have one revision.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct TxnRequest {
    /// The conditions.
    pub compare: Vec<Compare>,
    /// The operations if all conditions hold.
    pub success: Vec<RequestOp>,
    /// The operations otherwise.
    pub failure: Vec<RequestOp>,
}

/// The result of a transaction.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct TxnResponse {
    /// The revision of the store.
    pub revision: u64,
    /// Whether all conditions held.
    pub succeeded: bool,
    /// The results of the operations.
    pub responses: Vec<ResponseOp>,
}

/// A condition on a key. The numbers of a missing key are 0, and no comparison of its value holds.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Compare {
    /// The key.
    pub key: Bytes,
    /// The relation that the key's field must have to the target.
    pub result: CompareResult,
    /// The field, and the value to compare it with.
    pub target: CompareTarget,
}

/// The relation in a condition.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum CompareResult {
    /// `=`
    Equal,
    /// `>`
    Greater,
    /// `<`
    Less,
    /// `!=`
    NotEqual,
}

/// A field of [`KeyValue`], with a value for it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum CompareTarget {
    /// `version`
    Version(u64),
    /// `create_revision`
    Create(u64),
    /// `mod_revision`
    Mod(u64),
    /// `value`
    Value(Bytes),
    /// `lease`
    Lease(u64),
}

/// An operation of a transaction.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum RequestOp {
    /// Read keys. All reads of a transaction share the limits of one answer.
    Range(KeyRange),
    /// Set a key.
    Put(PutRequest),
    /// Delete keys.
    DeleteRange(KeyRange),
}

/// The result of an operation of a transaction.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum ResponseOp {
    /// Keys were read.
    Range {
        /// The keys.
        kvs: Vec<Arc<KeyValue>>,
        /// Whether the range has more keys.
        more: bool,
    },
    /// The key was set.
    Put,
    /// This number of keys was deleted.
    DeleteRange(u64),
}

/// A request for the changes of some keys.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct WatchRequest {
    /// The keys.
    pub range: KeyRange,
    /// The first revision.
    pub start_revision: u64,
}

/// All changes of some keys, from the requested revision up to, but without, `next_revision`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct WatchResponse {
    /// The changes, in order.
    pub events: Vec<Event>,
    /// The revision with which the watch continues.
    pub next_revision: u64,
}

/// A change of a key.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Event {
    /// The key was set.
    Put(Arc<KeyValue>),
    /// The key was deleted. Only `key` and `mod_revision` are set.
    Delete(Arc<KeyValue>),
}

/// A lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct LeaseResponse {
    /// Its identifier.
    pub id: u64,
    /// Its time to live, in milliseconds. For `LeaseTimeToLive`, this is the node's estimate of the time that is left.
    pub ttl_ms: u64,
}

/// The times and the keys of a lease.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct LeaseDetails {
    /// Its identifier.
    pub id: u64,
    /// The time to live with which it was granted, in milliseconds.
    pub granted_ttl_ms: u64,
    /// The node's estimate of the time that is left, in milliseconds.
    pub ttl_ms: u64,
    /// Its keys in ascending order, if they were asked for.
    pub keys: Vec<Bytes>,
}

/// A node's view of the cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct StatusResponse {
    /// The node.
    pub id: NodeId,
    /// The version of its program.
    pub version: String,
    /// The revision of its store.
    pub revision: u64,
    /// The bytes that count against the quota.
    pub db_size: u64,
    /// Whether its disk is full.
    pub is_disk_full: bool,
    /// The members that operators have asked for, including the removed ones.
    pub members: BTreeMap<NodeId, Member>,
    /// The state of its log, with the members that are in force.
    pub log: Status,
}

/// A part of a snapshot.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct SnapshotResponse {
    /// The snapshot.
    pub id: u64,
    /// The bytes of the part.
    pub blob: Bytes,
    /// A lower bound of the number of bytes after it. It is 0 only in the last part.
    pub remaining_bytes: u64,
}

impl Request {
    /// Returns whether the request takes an entry in the log.
    pub fn writes(&self) -> bool {
        match self {
            Self::Txn(txn) => txn.success.iter().chain(&txn.failure).any(|op| !matches!(op, RequestOp::Range(_))),
            Self::Transact(transaction) => transaction.writes(),
            Self::Lock(request) => request.writes(),
            Self::Restricted(restricted) => restricted.request.writes(),
            Self::Range(_)
            | Self::Watch(_)
            | Self::LeaseTimeToLive(_)
            | Self::MoveLeader(_)
            | Self::MemberList
            | Self::Status
            | Self::Snapshot
            | Self::SnapshotPart { .. }
            | Self::LeaseDetails { .. }
            | Self::LeaseList
            | Self::WatchWithPrevious(_)
            | Self::ClientUrls { .. }
            | Self::Shards
            | Self::Scan(_)
            | Self::RangeAt { .. }
            | Self::Lineage
            | Self::RestoreDelay => false,
            _ => true,
        }
    }

    /// Returns whether any node answers the request from its own state.
    pub(super) fn is_serializable(&self) -> bool {
        match self {
            Self::Range(RangeRequest { serializable, .. })
            | Self::Transact(Transaction { serializable, .. })
            | Self::ClientUrls { serializable } => *serializable,
            Self::RangeAt { .. } => true,
            _ => false,
        }
    }
}

impl From<Request> for Call {
    fn from(request: Request) -> Self {
        Self { session: None, request: Arc::new(request) }
    }
}

impl From<KeyRange> for RangeRequest {
    fn from(range: KeyRange) -> Self {
        Self { range, ..Self::default() }
    }
}

impl KeyRange {
    /// Returns the range of one key.
    pub fn key(key: impl Into<Bytes>) -> Self {
        Self { key: key.into(), range_end: Bytes::new() }
    }

    /// Returns the range of all keys with a prefix, which may be empty.
    pub fn prefix(prefix: impl Into<Bytes>) -> Self {
        let key = prefix.into();
        let last = key.iter().rposition(|&byte| byte < u8::MAX);
        let range_end = last.map_or(vec![0], |last| [&key[..last], &[key[last] + 1]].concat()).into();
        Self { key, range_end }
    }

    /// Returns whether the range has a key.
    pub fn contains(&self, key: &[u8]) -> bool {
        Self::spans(&self.key, &self.range_end, key)
    }

    /// Returns whether the range with this first key and this end has a key.
    pub(super) fn spans(first: &[u8], range_end: &[u8], key: &[u8]) -> bool {
        match range_end {
            [] => key == first,
            [0] => key >= first,
            end => key >= first && key < end,
        }
    }
}

impl RangeResponse {
    /// Returns the answer for a page of keys. A count has only the key after which it continues.
    pub(super) fn of_page(revision: u64, mut kvs: Vec<Arc<KeyValue>>, more: bool, count_only: bool) -> Self {
        let count = count_only.then_some(kvs.len() as u64);
        if count_only {
            kvs = Vec::from_iter(kvs.pop().filter(|_| more));
        }
        Self { revision, kvs, more, count }
    }
}

impl KeyValue {
    /// Returns the least key that is greater than this one.
    pub(super) fn successor(&self) -> Bytes {
        [&self.key[..], &[0]].concat().into()
    }
}

impl Event {
    /// Returns the key after the change.
    pub fn kv(&self) -> &KeyValue {
        let (Self::Put(kv) | Self::Delete(kv)) = self;
        kv
    }
}

/// The number of keys or leases that a request may examine for a whole answer. It limits the time of a step.
pub(super) const ANSWER_KEYS: u64 = 100_000;
/// The bytes of keys and values that it may compare, keep or return.
pub(super) const ANSWER_BYTES: u64 = 32 << 20;

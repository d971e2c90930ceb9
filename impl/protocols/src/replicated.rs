//! The interfaces of replicated logs, and of the state machines that they feed.
//!
//! [`Raft`](crate::raft::Raft) and [`Paxos`](crate::paxos::Paxos) implement [`ReplicatedLog`]. The `Server` of
//! `proofmark_impl::replicated` runs a [`StateMachine`] on either.

pub(crate) mod fingerprint;
pub(crate) mod garbage;
pub(crate) mod outbox;
mod parts;
pub(crate) mod proposal;
pub(crate) mod settings;
mod sizes;
pub(crate) mod storage;
pub(crate) mod suffix;

pub use bytes::Bytes;
pub use fingerprint::Fingerprint;
pub use proposal::{Operation, Proposal};
pub use settings::{ConfigError, ENTRY_BYTES, Limits};

pub(crate) use crate::internal::{MAX_COUNTER, VersionList, size};
pub(crate) use garbage::discard;
pub(crate) use outbox::Outbox;
pub(crate) use parts::{Assembly, Parts};
pub(crate) use sizes::Sizes;
pub(crate) use storage::{Commit, Deferred, SnapshotStorage};
pub(crate) use suffix::Suffix;

use crate::internal::Undecodable;
use proofmark_core::{Core, Effects, NodeId, Part, Time, Wait};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// A list that holds a single item without an allocation. Make one with `[item].into()`, `vec.into()` or `collect()`.
pub type Batch<T> = smallvec::SmallVec<T, 1>;

/// A node of a replicated log: it appends commands to a log that is the same on all nodes.
pub trait ReplicatedLog<C: Part>: Core<Request = Request<C>, Reply = Reply<C>> {
    /// Returns the node's identifier, so that a `Server` can refuse to run under another one. By default it is
    /// unknown.
    fn node_id(&self) -> Option<NodeId> {
        None
    }

    /// Returns whether the node leads, as far as it knows.
    fn leads(&self) -> bool;

    /// Returns the node's view of the cluster.
    fn status(&self) -> Status;

    /// Returns records that can replace all that the node has written so far. `snapshot` is the state of the
    /// application after the entry at `index`, the last one that the node has reported. Later records may be appended
    /// to them, also those of a [`Request::Compact`] with a smaller index.
    ///
    /// # Panics
    /// Raft and Multi-Paxos panic if that entry is not committed, or is before their snapshot.
    fn checkpoint(&self, index: u64, snapshot: Bytes) -> Vec<Self::Record>;

    /// Stops waiting for the leader, and starts an election after `wait` unless it hears from one. A wrong report is
    /// safe: it only makes timers fire early. By default it is ignored.
    fn leader_failed(&mut self, now: Time, wait: Wait) -> Effects<Self> {
        let _ = (now, wait);
        Effects::none()
    }

    /// Returns how many of this number of voters must be up to elect a leader and to commit. By default it is a
    /// majority.
    #[doc(hidden)]
    fn voters_needed(&self, voters: usize) -> usize {
        voters / 2 + 1
    }

    /// Returns the settings that must fit those of the other nodes. By default there are none.
    fn fingerprint(&self) -> Option<Fingerprint> {
        None
    }

    /// Returns the timers that expire when other nodes are silent. A driver may postpone them.
    #[doc(hidden)]
    fn election_timers(&self) -> Vec<Self::Timer> {
        Vec::new()
    }

    /// Removes the entries or the part of a snapshot from a message. Returns whether a heartbeat is left.
    #[doc(hidden)]
    fn strip_retransmission(message: &mut Self::Message) -> bool {
        let _ = message;
        true
    }

    /// Returns access to the snapshots in memory. Only the logs of this crate give it.
    #[doc(hidden)]
    fn snapshot_storage(&mut self) -> Option<&mut dyn SnapshotStorage<Self::Message, Self::Record>> {
        None
    }
}

/// A node's view of its cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Status {
    /// The leader, if the node knows one.
    pub leader: Option<NodeId>,
    /// The term, which grows with each new leader.
    pub term: u64,
    /// The index of the last entry.
    pub last_index: u64,
    /// The index of the last entry that the node knows to be committed.
    pub commit_index: u64,
    /// The members that vote. During a change, these are the old and the new ones.
    pub voters: BTreeSet<NodeId>,
    /// The members that only get the log.
    pub learners: BTreeSet<NodeId>,
    /// Whether these members are committed, and no change of the voters is half done.
    pub is_settled: bool,
    /// On the leader: the index up to which each member is known to have the log.
    pub match_index: BTreeMap<NodeId, u64>,
}

/// A request to a node of a replicated log.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Request<C> {
    /// Append commands to the log. Several at once share a write and a message. If the leader fails, Multi-Paxos may
    /// commit a command without those before it, or after commands of later leaders.
    Propose(Batch<C>),
    /// Confirm reads, so that the application can answer them from its state machine without an entry in the log. The
    /// application gives each read a number of its own, which it never uses again, even after a restart.
    Read(Vec<u64>),
    /// Replace the entries up to an index by a snapshot of the application, which has applied them. The node may keep
    /// them for others that lack them, until a later request of this kind.
    Compact {
        /// The index of the last entry that the snapshot replaces.
        index: u64,
        /// The snapshot.
        snapshot: Bytes,
    },
    /// Transfer the leadership to another node. Commands are refused until it leads or the transfer is aborted.
    Transfer(NodeId),
    /// Change the members of the cluster to these. Only the leader does that, in several steps. If it fails meanwhile,
    /// ask the next one again; the members tell when the change is complete.
    SetMembers {
        /// The nodes that vote. New ones first get the log.
        voters: BTreeSet<NodeId>,
        /// The nodes that only get the log.
        learners: BTreeSet<NodeId>,
    },
}

/// A reply to the application that runs on the node.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Reply<C> {
    /// The application must continue from this snapshot, of its own or another node. The next entry that the node
    /// reports follows it.
    Restored {
        /// The index of the last entry that the snapshot replaces.
        index: u64,
        /// The snapshot.
        snapshot: Bytes,
    },
    /// Entries are committed. Between two starts, a node reports each entry at most once, in the order of the log. It
    /// reports all but those that a snapshot replaces.
    Committed {
        /// The index of the first one.
        first: u64,
        /// The commands of the entries. Logs also have entries without one.
        commands: Batch<Option<C>>,
    },
    /// The node does not lead or is transferring its leadership, so it has not appended the commands.
    NotLeader {
        /// The commands.
        commands: Batch<C>,
        /// The leader or the next one, if the node knows it.
        leader: Option<NodeId>,
    },
    /// The node has not appended the commands, because too many others are not committed yet. Ask again later.
    Busy(Batch<C>),
    /// The node has not taken these reads, because too many others wait. Ask again later.
    ReadsBusy(Vec<u64>),
    /// The application can answer these reads now. It has applied all entries that it must show, if it has applied all
    /// that the node has reported.
    Readable(Vec<u64>),
    /// The node does not lead, or not any more, so it cannot confirm these reads.
    ReadRefused {
        /// The reads.
        reads: Vec<u64>,
        /// The leader, if the node knows one.
        leader: Option<NodeId>,
    },
}

/// A deterministic state machine. Its value, in the format of [`postcard`], is its snapshot.
///
/// postcard has no field names. It cannot read serde's `flatten`, `skip_serializing_if`, `tag` and `untagged`. A server
/// reads its first snapshot back, and panics if that fails. Unless [`Self::CLONES_CHEAPLY`] is set, the driver also
/// reads each checkpoint back, and stops instead of replacing the log with one that is unreadable.
///
/// To change its types or the results of its commands, add a version with `proofmark_impl::replicated::Upgrade`.
pub trait StateMachine: Part {
    /// A command, which may change the state or only read it.
    type Command: Part;
    /// The result of a command.
    type Output: Part;

    /// Whether a clone takes little time and memory at any size, because it shares its data with the original. On Raft
    /// and Multi-Paxos, a `Server` whose `snapshot_every` is `u64::MAX` then keeps clones instead of snapshots, and
    /// leaves encoding and decoding to its driver's other threads. A clone must encode to the same bytes each time.
    const CLONES_CHEAPLY: bool = false;

    /// Applies a command.
    fn apply(&mut self, command: &Self::Command) -> Self::Output;

    /// Returns the result of a command that changes nothing, and `None` for all others. Such commands take no entry in
    /// the log. By default, all commands do.
    fn query(&self, command: &Self::Command) -> Option<Self::Output> {
        let _ = command;
        None
    }

    /// Returns whether [`Self::query`] answers a command. Implement it if the answer is expensive.
    fn is_query(&self, command: &Self::Command) -> bool {
        self.query(command).is_some()
    }

    // `Upgrade` implements the remaining items, and the state machines that wrap another pass them on.

    /// The number of its versions.
    #[doc(hidden)]
    const LATEST_VERSION: u32 = 1;

    /// Lists its versions, from the first to the latest.
    #[doc(hidden)]
    fn list_versions(list: &mut impl VersionList) {
        list.add_version::<Self>();
    }

    /// Returns the version to which it has migrated.
    #[doc(hidden)]
    fn version_of_state(&self) -> u32 {
        1
    }

    /// Returns the first version that can read a command.
    #[doc(hidden)]
    fn version_of_command(command: &Self::Command) -> u32 {
        let _ = command;
        1
    }

    /// Appends the state, without its version, to a buffer.
    #[doc(hidden)]
    fn encode_state(&self, buffer: Vec<u8>) -> Vec<u8> {
        postcard::serialize_with_flavor(self, buffer).expect("a state machine can be serialised")
    }

    /// Reads a state of one of its versions, and also returns the bytes after it.
    #[doc(hidden)]
    fn decode_state(version: u32, bytes: &[u8]) -> Result<(Self, &[u8]), Undecodable> {
        let _ = version;
        postcard::take_from_bytes(bytes)
    }
}

//! Spreads keys over nodes, and moves them while they are in use.
//!
//! Each key holds a [`StateMachine`] of its own, and clients see each key as one linearizable object. The keys' hashes
//! are divided into a fixed number of *arcs*. A [`View`] names the owner of each arc. Sources: `MongoDB`'s manual,
//! "Chunk Migration Procedure", and Adya et al., *Slicer* (OSDI 2016). It refines the model `sharding`.
//!
//! | Part | Task |
//! | --- | --- |
//! | [`Views`] | numbers the views; a state machine for a replicated log |
//! | [`Shard`] | stores arcs, and hands them off as the views say; a sans-io core |
//! | [`Router`] | sends commands to owners, repeats them, and learns from refusals; a sans-io core |
//! | [`Node`] | all three, as a service for the driver |
//!
//! Omitted: replicas of an arc, and commands that span keys.
//!
#![doc = include_str!("sharding/README.md")]

mod bug;
mod config;
mod donor;
mod invariants;
mod node;
mod pairs;
mod receiver;
mod records;
mod router;
mod shard;
mod views;

pub use bug::Bug;
pub use config::{Config, Settings};
pub use donor::Outgoing;
pub use node::{Command, Node, NodeConfig, NodePart, Outcome, Progress};
pub use records::{Phase, Record, Role};
pub use router::{Call, Route, Router, RouterConfig};
pub use shard::{ArcState, Shard};
pub use views::{Publish, Published, View, Views};

use crate::replicated::{Bytes, StateMachine};
use proofmark_core::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The number of an arc, from 0.
pub type ArcId = u16;

/// A key.
pub type Key = Bytes;

/// Everything that is stored for a key. It moves as a whole, so a command that is repeated at the next owner still
/// takes effect once.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
#[non_exhaustive]
pub struct Entry<S: StateMachine> {
    /// The number of writes.
    pub version: u64,
    /// The state machine.
    pub state: S,
    /// The last write of each router, with its result.
    #[serde(with = "pairs")]
    pub last_writes: BTreeMap<NodeId, (Ticket, Result<S::Output, TooLarge>)>,
}

/// The identifier of a command at its router. Later commands have greater ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Ticket {
    /// The number of times that the router has started.
    pub start: u64,
    /// The number of commands since then.
    pub number: u64,
}

/// The refusal of a command whose key or answer would exceed [`Settings::entry_bytes`]. It never takes effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct TooLarge;

/// The identifier of a handoff.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Handoff {
    /// The arc.
    pub arc: ArcId,
    /// The view that gives it to the receiver.
    pub view: u64,
}

/// A range of keys within an arc.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Span {
    /// The first key.
    pub start: Key,
    /// The key after the range, or `None` if it has all later keys.
    pub end: Option<Key>,
}

/// A message between routers and shards.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Message<S: StateMachine> {
    /// A router's command.
    Request {
        /// The key.
        key: Key,
        /// The command's identifier.
        ticket: Ticket,
        /// The view in which the router believes the arc to be.
        view: u64,
        /// The command.
        command: S::Command,
    },
    /// The result of a command.
    Answer {
        /// The key.
        key: Key,
        /// The command's identifier.
        ticket: Ticket,
        /// The result.
        result: Result<S::Output, TooLarge>,
    },
    /// The shard does not serve the key in the view of a request.
    Refused {
        /// The key.
        key: Key,
        /// A later view of the arc, if the shard knows one. Otherwise the arc is being handed off.
        route: Option<Route>,
    },
    /// Keys for the receiver.
    Copy {
        /// The handoff.
        handoff: Handoff,
        /// A range of which `entries` has all keys.
        span: Option<Span>,
        /// The keys of the range, and others that were written after they were copied.
        #[serde(with = "pairs")]
        entries: BTreeMap<Key, Entry<S>>,
    },
    /// A copy is on the receiver's disk.
    Receipt {
        /// The handoff.
        handoff: Handoff,
        /// The range of the copy.
        span: Option<Span>,
        /// The versions of its keys.
        #[serde(with = "pairs")]
        versions: BTreeMap<Key, u64>,
    },
    /// The donor has given the arc away.
    Switch(Handoff),
    /// The receiver has taken it.
    Installed(Handoff),
    /// The donor keeps the arc.
    Abort(Handoff),
    /// The receiver has learned that.
    GaveUp(Handoff),
}

impl<S: StateMachine> Message<S> {
    /// Returns whether it goes to a router. All others go to a shard.
    fn is_for_router(&self) -> bool {
        matches!(self, Self::Answer { .. } | Self::Refused { .. })
    }
}

impl Span {
    /// Returns whether a key is in the range.
    pub fn contains(&self, key: &Key) -> bool {
        self.start <= *key && self.end.as_ref().is_none_or(|end| key < end)
    }

    fn of<'a, V>(&'a self, map: &'a BTreeMap<Key, V>) -> impl Iterator<Item = (&'a Key, &'a V)> {
        map.range::<Key, _>(&self.start..).take_while(|(key, _)| self.contains(key))
    }
}

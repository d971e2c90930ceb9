//! The consensus protocols on which the store runs. Another one needs an implementation of [`Consensus`] and a variant
//! of [`Protocol`].

use super::serve::{Boxed, Prepared, create_on, run_on};
use super::{Backup, Entry, Node, ServeError, ServeOptions, salvage::salvage_on};
use crate::drive::{Identity, Observer, Storage};
use crate::paxos::{self, Paxos};
use crate::raft::{self, Raft};
use crate::replicated::{Bytes, Limits, ReplicatedLog};
use proofmark_core::{NodeId, Wait};
use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

/// The consensus protocol of a cluster. It never changes, but a snapshot can start a cluster with another one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Protocol {
    /// [Raft](crate::raft).
    #[default]
    Raft,
    /// [Multi-Paxos](crate::paxos).
    Paxos,
}

/// A replicated log that the store can configure, restore and salvage.
pub trait Consensus: ReplicatedLog<Entry> {
    /// The timer that begins an election.
    const ELECTION: Self::Timer;

    /// Returns the configuration of a node.
    fn configure(settings: LogSettings) -> Self::Config;

    /// Returns the first records of a founder that begins with a snapshot of the state machine.
    fn restore(config: &Self::Config, snapshot: Bytes) -> Vec<Self::Record>;

    /// Returns records that follow a node's own, and make it the only member.
    fn continue_alone(config: &Self::Config, records: &[Self::Record]) -> Vec<Self::Record>;

    /// Returns the observer in the options, if they have one for this protocol.
    fn observer(_: &ServeOptions) -> Option<Arc<dyn Observer<Node<Self>>>> {
        None
    }
}

/// The settings that the logs of all protocols have.
#[derive(Clone, Debug)]
pub struct LogSettings {
    /// The node.
    pub id: NodeId,
    /// The first voters. A node that joins later has none.
    pub founders: Vec<NodeId>,
    /// The election timeout.
    pub election: Wait,
    /// The time between two heartbeats.
    pub heartbeat: Wait,
    /// The limits of messages and memory.
    pub limits: Limits,
}

/// The functions that are compiled for each protocol.
pub(super) struct Engine {
    pub(super) create: fn(&ServeOptions, &Identity, Option<Backup>) -> Result<(), ServeError>,
    pub(super) run: fn(Prepared) -> Boxed<Result<(), ServeError>>,
    pub(super) salvage: fn(Storage, &ServeOptions) -> Result<Vec<u8>, ServeError>,
}

impl Protocol {
    /// All protocols.
    pub const ALL: &[Self] = &[Self::Raft, Self::Paxos];

    /// Returns its name on the command line, in data directories and in handshakes.
    pub fn name(self) -> &'static str {
        match self {
            Self::Raft => "raft",
            Self::Paxos => "paxos",
        }
    }

    pub(super) fn engine(self) -> Engine {
        fn of<L: Consensus>() -> Engine {
            Engine { create: create_on::<L>, run: |prepared| Box::pin(run_on::<L>(prepared)), salvage: salvage_on::<L> }
        }
        match self {
            Self::Raft => of::<Raft<Entry>>(),
            Self::Paxos => of::<Paxos<Entry>>(),
        }
    }
}

impl fmt::Display for Protocol {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for Protocol {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        Self::ALL.iter().copied().find(|protocol| protocol.name() == name).ok_or_else(|| {
            let known: Vec<_> = Self::ALL.iter().map(|protocol| protocol.name()).collect();
            format!("unknown protocol `{}`; this program has {}", name.escape_debug(), known.join(", "))
        })
    }
}

impl Consensus for Raft<Entry> {
    const ELECTION: raft::Timer = raft::Timer::Election;

    fn configure(LogSettings { id, founders, election, heartbeat, limits }: LogSettings) -> raft::Config {
        let mut config = raft::Config::new(id, raft::Membership::new(founders, []));
        config.election = election;
        config.heartbeat = heartbeat;
        config.limits = limits;
        config
    }

    fn restore(config: &raft::Config, snapshot: Bytes) -> Vec<Self::Record> {
        vec![
            raft::Record::Vote { term: 1, voted_for: None },
            raft::Record::Snapshot { index: 1, term: 1, members: Box::new((0, config.members.clone())), snapshot },
        ]
    }

    fn continue_alone(config: &raft::Config, records: &[Self::Record]) -> Vec<Self::Record> {
        raft::replace_lost_quorum(config, records, raft::Membership::new([config.id], []))
    }

    fn observer(options: &ServeOptions) -> Option<Arc<dyn Observer<Node<Self>>>> {
        options.raft_observer.clone()
    }
}

impl Consensus for Paxos<Entry> {
    const ELECTION: paxos::Timer = paxos::Timer::Election;

    fn configure(LogSettings { id, founders, election, heartbeat, limits }: LogSettings) -> paxos::Config {
        let mut config = paxos::Config::new(id, paxos::Members::new(founders, []));
        config.election = election;
        config.heartbeat = heartbeat;
        config.limits = limits;
        config
    }

    fn restore(_: &paxos::Config, bytes: Bytes) -> Vec<Self::Record> {
        vec![paxos::Record::Snapshot(Box::new(paxos::Snapshot { slot: 1, stop: None, bytes }))]
    }

    fn continue_alone(config: &paxos::Config, records: &[Self::Record]) -> Vec<Self::Record> {
        paxos::replace_lost_quorum(records, paxos::Members::new([config.id], []))
    }

    fn observer(options: &ServeOptions) -> Option<Arc<dyn Observer<Node<Self>>>> {
        options.paxos_observer.clone()
    }
}

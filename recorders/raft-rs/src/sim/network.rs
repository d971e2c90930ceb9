//! A network that loses, delays and duplicates messages, and that can be cut.

use super::Simulation;
use crate::parts::Envelope;
use proofmark_conform::sim::SimRng;
use raft::SnapshotStatus;
use raft::eraftpb::MessageType;
use std::collections::{BTreeMap, BTreeSet};

pub(super) struct Network {
    dice: SimRng,
    now: u64,
    /// Messages on their way, by the time of their arrival and a number.
    underway: BTreeMap<(u64, u64), Delivery>,
    number: u64,
    /// Pairs of nodes between which nothing gets through, in that direction.
    pub(super) cut: BTreeSet<(u64, u64)>,
    pub(super) faults: Faults,
    pub(super) lost: u64,
    pub(super) duplicated: u64,
}

/// Rates of the faults of the network.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Faults {
    /// Lost messages of a thousand.
    pub(super) loss: u16,
    /// Duplicated messages of a thousand.
    pub(super) duplicates: u16,
    /// Ticks that a message takes at most.
    pub(super) delay: u64,
    /// Messages of a thousand that may take much longer.
    pub(super) late: u16,
}

/// Ticks that a late message takes at most.
const LATE: u64 = 4 * Simulation::ELECTION_TICKS;

/// Something that reaches a node.
#[derive(Clone, Debug)]
pub(super) enum Delivery {
    Message(Envelope),
    /// A node learns whether a snapshot has arrived at another one.
    Snapshot {
        at: u64,
        of: u64,
        status: SnapshotStatus,
    },
    /// A node learns that another one cannot be reached.
    Unreachable {
        at: u64,
        of: u64,
    },
}

impl Delivery {
    /// Returns the node that it reaches.
    pub(super) const fn node(&self) -> u64 {
        match self {
            Self::Message(Envelope { to: node, .. }) | Self::Snapshot { at: node, .. } => *node,
            Self::Unreachable { at, .. } => *at,
        }
    }
}

impl Network {
    pub(super) fn new(seed: u64, faults: Faults) -> Self {
        Self {
            dice: SimRng::of(seed, "network"),
            now: 0,
            underway: BTreeMap::new(),
            number: 0,
            cut: BTreeSet::new(),
            faults,
            lost: 0,
            duplicated: 0,
        }
    }

    pub(super) fn send(&mut self, from: u64, envelope: Envelope) {
        let (to, kind) = (envelope.to, envelope.message.get_msg_type());
        if self.cut.contains(&(from, to)) || self.dice.per_mille(self.faults.loss) {
            self.lost += 1;
            if kind == MessageType::MsgSnapshot {
                self.report(from, to, SnapshotStatus::Failure);
            } else if self.dice.per_mille(100) {
                self.put(Delivery::Unreachable { at: from, of: to });
            }
            return;
        }
        // The library has no sessions: a proposal that arrives twice is appended twice.
        if kind != MessageType::MsgPropose && self.dice.per_mille(self.faults.duplicates) {
            self.duplicated += 1;
            self.put(Delivery::Message(envelope.clone()));
        }
        self.put(Delivery::Message(envelope));
    }

    /// Tells the sender of a snapshot what has become of it.
    pub(super) fn report(&mut self, at: u64, of: u64, status: SnapshotStatus) {
        self.put(Delivery::Snapshot { at, of, status });
    }

    /// Delivers something again in the next tick, because its node is blocked.
    pub(super) fn defer(&mut self, delivery: Delivery) {
        self.number += 1;
        self.underway.insert((self.now + 1, self.number), delivery);
    }

    fn put(&mut self, delivery: Delivery) {
        let is_late = self.dice.per_mille(self.faults.late);
        let at = self.now + 1 + self.dice.below(if is_late { LATE } else { self.faults.delay });
        self.number += 1;
        self.underway.insert((at, self.number), delivery);
    }

    /// A tick passes. Returns what arrives.
    pub(super) fn tick(&mut self) -> Vec<Delivery> {
        self.now += 1;
        let later = self.underway.split_off(&(self.now + 1, 0));
        std::mem::replace(&mut self.underway, later).into_values().collect()
    }
}

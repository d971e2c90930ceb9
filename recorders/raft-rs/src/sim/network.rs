//! A network with the faults of a plan.

use crate::parts::Envelope;
use proofmark_raft_runs::sim::{Purpose, Schedule};
use raft::SnapshotStatus;
use raft::eraftpb::MessageType;
use std::collections::BTreeMap;

pub(super) struct Network {
    schedule: Schedule,
    now: u64,
    /// Messages on their way, by the time of their arrival and a number.
    underway: BTreeMap<(u64, u64), Delivery>,
    number: u64,
    /// Ticks that a message takes at most, unless a fault delays it.
    pub(super) latency: u64,
    pub(super) lost: u64,
    pub(super) duplicated: u64,
}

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
    pub(super) fn new(schedule: Schedule, latency: u64) -> Self {
        Self { schedule, now: 0, underway: BTreeMap::new(), number: 0, latency, lost: 0, duplicated: 0 }
    }

    pub(super) fn send(&mut self, from: u64, envelope: Envelope) {
        let to = envelope.to;
        let kind = envelope.message.get_msg_type();
        let transit = self.schedule.transit(from, to);
        let mut rng = self.schedule.rng(Purpose::Latency, &[from, to]);
        let latency = 1 + rng.below(self.latency);
        if transit.is_cut || transit.is_lost {
            self.lost += 1;
            if kind == MessageType::MsgSnapshot {
                self.report(from, to, SnapshotStatus::Failure);
            } else if rng.one_in(10) {
                self.deliver_after(latency, Delivery::Unreachable { at: from, of: to });
            }
            return;
        }
        // The library has no sessions: a proposal that arrives twice is appended twice.
        if transit.is_duplicated && kind != MessageType::MsgPropose {
            self.duplicated += 1;
            self.deliver_after(1 + rng.below(self.latency), Delivery::Message(envelope.clone()));
        }
        self.deliver_after(latency + transit.delay_ms, Delivery::Message(envelope));
    }

    /// Tells the sender of a snapshot what has become of it.
    pub(super) fn report(&mut self, at: u64, of: u64, status: SnapshotStatus) {
        let latency = 1 + self.schedule.rng(Purpose::Latency, &[of, at]).below(self.latency);
        self.deliver_after(latency + self.schedule.transit(of, at).delay_ms, Delivery::Snapshot { at, of, status });
    }

    pub(super) fn deliver_after(&mut self, ticks: u64, delivery: Delivery) {
        self.number += 1;
        self.underway.insert((self.now + ticks, self.number), delivery);
    }

    /// A tick passes. Returns what arrives.
    pub(super) fn tick(&mut self) -> Vec<Delivery> {
        self.now += 1;
        let later = self.underway.split_off(&(self.now + 1, 0));
        std::mem::replace(&mut self.underway, later).into_values().collect()
    }
}

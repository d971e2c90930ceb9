//! The active faults of a network, and the traffic that each has affected.

use proofmark_scenario::Rng;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

/// A fault of the links between some hosts and their peers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum LinkFault {
    /// Nothing passes.
    Partition,
    /// Nothing passes from the hosts to their peers.
    OneWayPartition,
    /// Data takes a random time longer, up to this one, in both directions. It stays in order.
    Delay(Duration),
}

/// A fault that has begun.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct FaultId(u64);

/// The traffic that a fault has dropped, held back, delayed or reset.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Effect {
    /// The bytes of connections through proxies, or of whole packets between namespaces.
    pub bytes: u64,
    /// The packets between namespaces.
    pub packets: u64,
    /// The connections that were reset, or that a proxy kept from opening or closing.
    pub connections: u64,
}

/// The links between each of some hosts and each of their peers.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Links {
    pub(super) hosts: Vec<usize>,
    pub(super) peers: Vec<usize>,
}

/// A sender and a receiver.
pub(super) type Link = (usize, usize);

#[derive(Debug)]
pub(super) struct Rules {
    active: BTreeMap<FaultId, Rule>,
    begun: u64,
    rng: Rng,
}

#[derive(Debug)]
struct Rule {
    fault: LinkFault,
    links: Links,
    effect: Effect,
}

/// An amount of traffic, which each partition counts only once.
#[derive(Debug)]
pub(super) struct Traffic {
    amount: Effect,
    /// The latest fault that has counted it.
    counted: Option<FaultId>,
}

impl Effect {
    /// Returns whether the fault has affected nothing.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub(super) fn of_connections(count: usize) -> Self {
        Self { connections: count as u64, ..Self::default() }
    }

    fn add(&mut self, other: Self) {
        self.bytes += other.bytes;
        self.packets += other.packets;
        self.connections += other.connections;
    }
}

/// Writes a phrase such as `3 packets, 180 bytes`, or `nothing`.
impl fmt::Display for Effect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let counts = [(self.connections, "connection"), (self.packets, "packet"), (self.bytes, "byte")];
        let phrase = |(count, unit)| format!("{count} {unit}{}", if count == 1 { "" } else { "s" });
        let phrases: Vec<_> = counts.into_iter().filter(|&(count, _)| count > 0).map(phrase).collect();
        if phrases.is_empty() { f.write_str("nothing") } else { f.write_str(&phrases.join(", ")) }
    }
}

impl Links {
    /// Returns whether this link or its reverse is among them.
    pub(super) fn join(&self, (from, to): Link) -> bool {
        self.lead((from, to)) || self.lead((to, from))
    }

    fn lead(&self, (from, to): Link) -> bool {
        from != to && self.hosts.contains(&from) && self.peers.contains(&to)
    }
}

impl Rules {
    pub(super) fn begin(&mut self, fault: LinkFault, links: Links) -> FaultId {
        self.begun += 1;
        self.active.insert(FaultId(self.begun), Rule { fault, links, effect: Effect::default() });
        FaultId(self.begun)
    }

    pub(super) fn end(&mut self, fault: FaultId) -> Effect {
        self.active.remove(&fault).map_or_default(|rule| rule.effect)
    }

    /// Returns whether a partition cuts the link. Each that does counts the traffic.
    pub(super) fn blocks(&mut self, link: Link, traffic: &mut Traffic) -> bool {
        let mut is_blocked = false;
        for (&id, rule) in self.active.iter_mut().filter(|(_, rule)| rule.cuts(link)) {
            is_blocked = true;
            if traffic.counted < Some(id) {
                traffic.counted = Some(id);
                rule.effect.add(traffic.amount);
            }
        }
        is_blocked
    }

    /// Draws the delay of traffic that enters a link. Each fault that adds to it counts the traffic.
    pub(super) fn delay(&mut self, link: Link, traffic: &Traffic) -> Duration {
        let mut delay = Duration::ZERO;
        for rule in self.active.values_mut() {
            if let Some(longest) = rule.delays(link) {
                delay += Duration::from_micros(1 + self.rng.below(longest.min(LONGEST_DELAY).as_micros() as u64));
                rule.effect.add(traffic.amount);
            }
        }
        delay
    }

    pub(super) fn is_delayed(&self, link: Link) -> bool {
        self.active.values().any(|rule| rule.delays(link).is_some())
    }
}

impl Default for Rules {
    /// The seed is fixed, since the order of the traffic is not repeatable anyway.
    fn default() -> Self {
        Self { active: BTreeMap::new(), begun: 0, rng: Rng::of(0, &[]) }
    }
}

impl Rule {
    fn cuts(&self, link: Link) -> bool {
        match self.fault {
            LinkFault::Partition => self.links.join(link),
            LinkFault::OneWayPartition => self.links.lead(link),
            LinkFault::Delay(_) => false,
        }
    }

    fn delays(&self, link: Link) -> Option<Duration> {
        match self.fault {
            LinkFault::Delay(longest) if self.links.join(link) => Some(longest),
            _ => None,
        }
    }
}

impl Traffic {
    pub(super) fn bytes(count: usize) -> Self {
        Self { amount: Effect { bytes: count as u64, ..Effect::default() }, counted: None }
    }

    #[cfg(target_os = "linux")]
    pub(super) fn packet(bytes: usize) -> Self {
        Self { amount: Effect { bytes: bytes as u64, packets: 1, connections: 0 }, counted: None }
    }

    /// Returns the opening or the closing of a connection.
    pub(super) fn connection() -> Self {
        Self { amount: Effect::of_connections(1), counted: None }
    }
}

const LONGEST_DELAY: Duration = Duration::from_hours(24);

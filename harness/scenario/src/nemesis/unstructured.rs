//! Draws faults that are independent of each other. They find what no shape of an episode foresees.

use super::{Nemesis, one_of};
use crate::kind::Target;
use crate::{Fault, FaultKind, Plan, Rng, odds};

impl Nemesis {
    /// Returns a plan without episodes and with the default traffic.
    ///
    /// It has a random subset of the kinds, since a fault that is always present hides other bugs (Groce et al., *Swarm
    /// Testing*, ISSTA 2012).
    pub fn unstructured(&self, seed: u64) -> Plan {
        let mut rng = Rng::of(seed, &[]);
        let mut kinds: Vec<_> = self.kinds.iter().copied().filter(|_| rng.chance(odds::ENABLED_KIND)).collect();
        if kinds.is_empty() {
            kinds.extend(rng.pick(&self.kinds));
        }
        Plan::new(seed, self.duration_ms, self.independent_faults(&kinds, &mut rng))
    }

    /// Draws a few faults of each kind, and returns them in the order of their starts.
    pub(super) fn independent_faults(&self, kinds: &[FaultKind], rng: &mut Rng) -> Vec<Fault> {
        let mut faults = Vec::new();
        for &kind in kinds {
            if kind.lasts_whole_run() {
                faults.push(Fault::new(kind, 0, 0));
                continue;
            }
            for _ in 0..=rng.below(MOST_OF_A_KIND) {
                faults.extend(self.fault(kind, &faults, rng));
            }
        }
        faults.sort_by_key(|fault| fault.start_ms);
        faults
    }

    fn fault(&self, kind: FaultKind, others: &[Fault], rng: &mut Rng) -> Option<Fault> {
        // Bugs hide in the handling of one fault, so a third of the faults follow the start or the end of another.
        let start_ms = match rng.pick(others) {
            Some(other) if rng.chance(odds::NEAR_OTHER_FAULT) => {
                (if rng.chance(odds::NEAR_START) { other.start_ms } else { other.end_ms })
                    .saturating_add(self.length(rng) / 8)
            }
            _ => rng.below(self.duration_ms),
        };
        let start_ms = start_ms.min(self.duration_ms.checked_sub(1)?);
        match kind.traits().target {
            Target::Clients => self.fault_at(kind, start_ms, |rng| one_of(&self.clients, rng), rng),
            // A command may need the other hosts, so it overlaps only in an episode, and only if it allows that.
            Target::UserDefined => None,
            Target::Servers | Target::Links | Target::OneWayLinks => {
                self.fault_at(kind, start_ms, |rng| self.victims(rng), rng)
            }
        }
    }

    /// Draws the rest of a fault that starts within the duration.
    pub(super) fn fault_at(
        &self,
        kind: FaultKind,
        start_ms: u64,
        victims: impl FnOnce(&mut Rng) -> Option<Vec<String>>,
        rng: &mut Rng,
    ) -> Option<Fault> {
        let length = if kind.has_duration() { self.length(rng) } else { 0 };
        let amount_ms = if kind.has_amount() { self.length(rng) } else { 0 };
        let mut hosts = victims(rng)?;
        let mut peers = Vec::new();
        if kind.is_of_network() {
            peers = self.peers(&hosts, rng)?;
            if kind.traits().target == Target::OneWayLinks && rng.chance(odds::REVERSED_DIRECTION) {
                (hosts, peers) = (peers, hosts);
            }
        }
        let end_ms = start_ms.saturating_add(length).min(self.duration_ms);
        Some(Fault { hosts, peers, amount_ms, ..Fault::new(kind, start_ms, end_ms) })
    }

    /// Draws a length between 1/32 of the timeout and 4 timeouts. Each doubling is equally likely.
    pub(super) fn length(&self, rng: &mut Rng) -> u64 {
        let least = self.timeout_ms.saturating_mul(1 << rng.below(7)) / 32;
        (least + rng.below(least)).max(1)
    }

    /// Draws one server half of the time, and otherwise several or all.
    pub(super) fn victims(&self, rng: &mut Rng) -> Option<Vec<String>> {
        let first = rng.pick(&self.servers)?;
        let quarters = rng.choose(odds::FURTHER_VICTIM_QUARTERS);
        Some(self.servers.iter().filter(|&name| name == first || rng.below(4) < quarters).cloned().collect())
    }

    /// Draws the other side of a network fault. It usually has all other servers, and each client half of the time. The
    /// other hosts reach both sides.
    fn peers(&self, hosts: &[String], rng: &mut Rng) -> Option<Vec<String>> {
        let is_partial = rng.chance(odds::PARTIAL_PEERS);
        let others: Vec<_> = self.servers.iter().chain(&self.clients).filter(|name| !hosts.contains(name)).collect();
        let first = *rng.pick(&others)?;
        let is_peer = |name: &&String| {
            *name == first || self.servers.contains(name) && !is_partial || rng.chance(odds::OPTIONAL_PEER)
        };
        Some(others.into_iter().filter(is_peer).cloned().collect())
    }
}

const MOST_OF_A_KIND: u64 = 4;

//! Generates fault plans.

use crate::kind::Target;
use crate::{Fault, FaultKind, Plan, Rng};

/// A generator of fault plans.
///
/// Each plan has a random subset of the kinds, since a fault that is always present hides other bugs (Groce et al.,
/// *Swarm Testing*, ISSTA 2012).
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Nemesis {
    /// Names of the servers.
    pub servers: Vec<String>,
    /// Names of the clients, which only faults of the network and [`FaultKind::PauseClient`] affect.
    pub clients: Vec<String>,
    /// The kinds to choose from. The default is [`FaultKind::ALL`].
    pub kinds: Vec<FaultKind>,
    /// The longest timeout of the program. Faults last from 1/32 of it to 4 times as long. The default is 1 s.
    pub timeout_ms: u64,
    /// The length of the phase with faults. The default is 10 s.
    pub duration_ms: u64,
    /// The user's own faults, each with its name and the servers that it can affect. Only [`rounds`](Self::rounds)
    /// use them, if the kinds include [`FaultKind::Command`].
    pub commands: Vec<(String, Vec<String>)>,
}

impl Nemesis {
    /// Returns a generator for these hosts.
    pub fn new(servers: &[impl ToString], clients: &[impl ToString]) -> Self {
        Self {
            servers: servers.iter().map(ToString::to_string).collect(),
            clients: clients.iter().map(ToString::to_string).collect(),
            kinds: FaultKind::ALL.to_vec(),
            timeout_ms: 1_000,
            duration_ms: 10_000,
            commands: Vec::new(),
        }
    }

    /// Returns the plan of a seed, with its faults in the order of their starts.
    pub fn plan(&self, seed: u64) -> Plan {
        let mut rng = Rng::of(seed, &[]);
        let mut kinds: Vec<_> = self.kinds.iter().copied().filter(|_| rng.one_in(2)).collect();
        if kinds.is_empty() {
            kinds.extend(rng.pick(&self.kinds));
        }
        let mut faults = Vec::new();
        for kind in kinds {
            if kind.lasts_whole_run() {
                faults.push(Fault::new(kind, 0, 0));
                continue;
            }
            for _ in 0..=rng.below(MOST_OF_A_KIND) {
                faults.extend(self.fault(kind, &faults, &mut rng));
            }
        }
        faults.sort_by_key(|fault| fault.start_ms);
        Plan::new(seed, self.duration_ms, faults)
    }

    fn fault(&self, kind: FaultKind, others: &[Fault], rng: &mut Rng) -> Option<Fault> {
        // Bugs hide in the handling of one fault, so a third of the faults follow the start or the end of another.
        let start_ms = match rng.pick(others) {
            Some(other) if rng.one_in(3) => {
                (if rng.one_in(2) { other.start_ms } else { other.end_ms }).saturating_add(self.length(rng) / 8)
            }
            _ => rng.below(self.duration_ms),
        };
        let start_ms = start_ms.min(self.duration_ms.checked_sub(1)?);
        match kind.traits().target {
            Target::Clients => self.fault_at(kind, start_ms, |rng| one_of(&self.clients, rng), rng),
            // A command may need the other hosts, so it overlaps with no other fault.
            Target::UserDefined => None,
            Target::Servers | Target::Links | Target::OneWayLinks => {
                self.fault_at(kind, start_ms, |rng| self.victims(rng), rng)
            }
        }
    }

    /// Draws the rest of a fault that starts within the duration.
    pub(crate) fn fault_at(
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
            if kind.traits().target == Target::OneWayLinks && rng.one_in(2) {
                (hosts, peers) = (peers, hosts);
            }
        }
        let end_ms = start_ms.saturating_add(length).min(self.duration_ms);
        Some(Fault { hosts, peers, amount_ms, ..Fault::new(kind, start_ms, end_ms) })
    }

    /// Draws a length between 1/32 of the timeout and 4 timeouts. Each doubling is equally likely.
    pub(crate) fn length(&self, rng: &mut Rng) -> u64 {
        let least = self.timeout_ms.saturating_mul(1 << rng.below(7)) / 32;
        (least + rng.below(least)).max(1)
    }

    /// Draws one server half of the time, and otherwise several or all.
    pub(crate) fn victims(&self, rng: &mut Rng) -> Option<Vec<String>> {
        let first = rng.pick(&self.servers)?;
        let quarters = *rng.pick(&[0, 0, 2, 4])?;
        Some(self.servers.iter().filter(|&name| name == first || rng.below(4) < quarters).cloned().collect())
    }

    /// Draws the other side of a network fault. It usually has all other servers, and each client half of the time. The
    /// other hosts reach both sides.
    fn peers(&self, hosts: &[String], rng: &mut Rng) -> Option<Vec<String>> {
        let is_partial = rng.one_in(4);
        let others: Vec<_> = self.servers.iter().chain(&self.clients).filter(|name| !hosts.contains(name)).collect();
        let first = *rng.pick(&others)?;
        let is_peer = |name: &&String| *name == first || self.servers.contains(name) && !is_partial || rng.one_in(2);
        Some(others.into_iter().filter(is_peer).cloned().collect())
    }
}

pub(crate) fn one_of(hosts: &[String], rng: &mut Rng) -> Option<Vec<String>> {
    rng.pick(hosts).map(|host| vec![host.clone()])
}

const MOST_OF_A_KIND: u64 = 4;

#[cfg(test)]
mod tests {
    use super::{FaultKind, Nemesis};

    #[test]
    fn every_plan_is_valid_and_has_faults() {
        for (servers, duration_ms) in [(&["a"][..], 1), (&["a", "b"], 70), (&["a", "b", "c"], 10_000)] {
            let nemesis = Nemesis { duration_ms, ..Nemesis::new(servers, &["client"]) };
            for seed in 0..200 {
                let plan = nemesis.plan(seed);
                assert_eq!(plan.validate(&nemesis.servers, &nemesis.clients), Ok(()));
                assert!(!plan.faults.is_empty());
                assert_eq!(plan, nemesis.plan(seed));
            }
        }
    }

    #[test]
    fn each_kind_is_in_about_half_of_the_plans_with_short_and_long_faults() {
        let nemesis = Nemesis::new(&["a", "b", "c"], &["client"]);
        let plans: Vec<_> = (0..400).map(|seed| nemesis.plan(seed)).collect();
        for &kind in FaultKind::ALL {
            let with = plans.iter().filter(|plan| plan.faults.iter().any(|fault| fault.kind == kind)).count();
            assert!((160..240).contains(&with), "{kind}: {with}");
            let faults = plans.iter().flat_map(|plan| &plan.faults).filter(|fault| fault.kind == kind);
            let lengths: Vec<_> = faults.map(|fault| fault.end_ms - fault.start_ms).collect();
            assert!(lengths.iter().any(|&length| length < 100));
            assert_eq!(lengths.iter().any(|&length| length > 3_000), kind.has_duration());
        }
    }
}

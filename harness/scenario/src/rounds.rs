//! Generates plans for runs that are too slow to be repeated with hundreds of seeds.

use crate::kind::Target;
use crate::nemesis::one_of;
use crate::{Fault, FaultKind, Nemesis, Plan, Rng};
use std::collections::BTreeSet;

impl Nemesis {
    /// Returns a plan of the seed that has every kind of fault and every command.
    ///
    /// A round first has each of them once, alone and in random order. Such a fault lasts 1.5 to 2.25 timeouts, and a
    /// fault of the network lies between one server and all others. A [`plan`](Self::plan) of five timeouts follows,
    /// whose faults overlap and include no commands. Rounds repeat until the duration is used up. If it is too short
    /// for each fault to occur alone, these faults become shorter.
    pub fn rounds(&self, seed: u64) -> Plan {
        let timeout_ms = self.timeout_ms.min(self.duration_ms / self.timeouts_alone().max(1)).max(1);
        let overlapping = Self { duration_ms: self.timeout_ms.max(1).saturating_mul(OVERLAPPING), ..self.clone() };
        let mut rng = Rng::of(seed, &[ROUNDS]);
        let mut faults = Vec::new();
        let mut now_ms = 0_u64;
        while now_ms < self.duration_ms {
            let mut turns = self.turns();
            turns.sort_by_cached_key(|_| rng.next_u64());
            for turn in turns {
                now_ms = now_ms.saturating_add(timeouts_of(turn.kind) * timeout_ms);
                faults.extend(self.alone(&turn, now_ms, timeout_ms, &mut rng));
            }
            // The system gets a timeout to recover from the last of them.
            now_ms = now_ms.saturating_add(self.timeout_ms);
            for mut fault in overlapping.plan(rng.next_u64()).faults {
                fault.start_ms = fault.start_ms.saturating_add(now_ms);
                fault.end_ms = fault.end_ms.saturating_add(now_ms);
                faults.push(fault);
            }
            now_ms = now_ms.saturating_add(overlapping.duration_ms);
        }
        faults.retain(|fault| fault.start_ms < self.duration_ms && !fault.kind.lasts_whole_run());
        for fault in &mut faults {
            fault.end_ms = fault.end_ms.min(self.duration_ms);
        }
        let permanent: BTreeSet<_> = self.kinds.iter().filter(|kind| kind.lasts_whole_run()).collect();
        faults.splice(..0, permanent.into_iter().map(|&kind| Fault::new(kind, 0, 0)));
        Plan::new(seed, self.duration_ms, faults)
    }

    /// Returns the length of one of the [`rounds`](Self::rounds) in milliseconds.
    pub fn round_ms(&self) -> u64 {
        self.timeout_ms.saturating_mul(self.timeouts_alone() + 1 + OVERLAPPING)
    }

    fn timeouts_alone(&self) -> u64 {
        self.turns().iter().map(|turn| timeouts_of(turn.kind)).sum()
    }

    fn turns(&self) -> Vec<Turn<'_>> {
        let mut turns = Vec::new();
        for &kind in self.kinds.iter().filter(|kind| !kind.lasts_whole_run()) {
            match kind.traits().target {
                Target::UserDefined => {
                    turns.extend(self.commands.iter().map(|(name, hosts)| Turn { kind, name, hosts }));
                }
                Target::Clients => turns.push(Turn { kind, name: "", hosts: &self.clients }),
                Target::Servers | Target::Links | Target::OneWayLinks => {
                    turns.push(Turn { kind, name: "", hosts: &self.servers });
                }
            }
        }
        turns
    }

    /// Draws a fault that is over at `end_ms`. The calm before it lets the system recover from the previous one.
    fn alone(&self, turn: &Turn<'_>, end_ms: u64, timeout_ms: u64, rng: &mut Rng) -> Option<Fault> {
        let Turn { kind, name, hosts } = *turn;
        let mut fault = if kind.has_duration() {
            Fault::new(kind, end_ms - timeout_ms * 3 / 2 - rng.below(timeout_ms * 3 / 4), end_ms)
        } else {
            Fault::new(kind, end_ms - 1, end_ms - 1)
        };
        name.clone_into(&mut fault.name);
        fault.hosts = if kind.traits().restarts { self.victims(rng)? } else { one_of(hosts, rng)? };
        if kind.has_amount() {
            fault.amount_ms = (timeout_ms / 8 + rng.below(timeout_ms / 2)).max(1);
        }
        if kind.is_of_network() {
            // By default a fault covers all links, since the generator does not know which of them are in use.
            let spares_clients = kind.traits().spares_clients && self.servers.len() > 1;
            let servers = self.servers.iter().filter(|name| !fault.hosts.contains(name));
            let clients = self.clients.iter().filter(|_| !spares_clients || rng.one_in(2));
            fault.peers = servers.chain(clients).cloned().collect();
            if kind.traits().target == Target::OneWayLinks && rng.one_in(2) {
                (fault.hosts, fault.peers) = (fault.peers, fault.hosts);
            }
        }
        (!kind.is_of_network() || !fault.hosts.is_empty() && !fault.peers.is_empty()).then_some(fault)
    }
}

/// A fault that occurs alone in each round, with the hosts that it can affect.
struct Turn<'a> {
    kind: FaultKind,
    name: &'a str,
    hosts: &'a [String],
}

/// Returns the timeouts that a fault takes together with the calm before it.
fn timeouts_of(kind: FaultKind) -> u64 {
    if kind.has_duration() { 3 } else { 2 }
}

/// The timeouts of a round in which faults overlap.
const OVERLAPPING: u64 = 5;
/// The key of the random stream.
const ROUNDS: u64 = u64::MAX - 2;

#[cfg(test)]
mod tests {
    use crate::{FaultKind, Nemesis, Plan};
    use std::collections::BTreeSet;

    fn nemesis(servers: &[&str]) -> Nemesis {
        let mut nemesis = Nemesis::new(servers, &["client-0", "client-1"]);
        nemesis.kinds.extend([FaultKind::Pause, FaultKind::PauseClient, FaultKind::Command]);
        nemesis.commands = ["promote", "compact"].map(|name| (name.to_owned(), vec!["a".to_owned()])).into();
        nemesis
    }

    #[test]
    fn every_plan_is_valid_and_has_every_kind_and_command() {
        for (servers, duration_ms) in [(&["a"][..], 100), (&["a", "b"], 10_000), (&["a", "b", "c"], 200_000)] {
            let nemesis = Nemesis { duration_ms, ..nemesis(servers) };
            for seed in 0..100 {
                let plan = nemesis.rounds(seed);
                assert_eq!(plan.validate(&nemesis.servers, &nemesis.clients), Ok(()));
                let kinds: BTreeSet<_> = plan.faults.iter().map(|fault| (fault.kind, &fault.name)).collect();
                assert_eq!(kinds.len(), nemesis.kinds.len() + 1, "{plan}");
                assert_eq!(Plan::from_json(&plan.to_json()), Ok(plan));
            }
        }
    }

    #[test]
    fn each_fault_first_occurs_alone_and_outlasts_the_timeout() {
        let mut nemesis = nemesis(&["a", "b", "c"]);
        nemesis.kinds.retain(|kind| kind.has_duration());
        nemesis.duration_ms = nemesis.round_ms();
        for seed in 0..100 {
            let faults = nemesis.rounds(seed).faults;
            for pair in faults[..nemesis.kinds.len() + 2].windows(2) {
                assert!((1_500..=2_250).contains(&(pair[0].end_ms - pair[0].start_ms)), "{}", pair[0]);
                assert!(pair[1].start_ms >= pair[0].end_ms + 750, "{}", pair[1]);
            }
        }
    }
}

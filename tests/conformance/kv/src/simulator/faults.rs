//! Carries out a fault plan.
//!
//! A plan names nodes by their roles at the start of each fault: `leader`, and the others from `follower-1` on. So a
//! fault still hits the leader when the shrinker has deleted the faults that decided the election.

use super::random::{Draw, Stream};
use super::settings::Settings;
use super::world::{Caller, Event, System, World};
use crate::Load;
use crate::recording::{PAUSE, POWER_LOSS};
use proofmark_conform::sim::Fault as Fired;
use proofmark_core::{NodeId, Wait};
use proofmark_scenario::{Fault, FaultKind, Nemesis, Plan, Rng};
use std::time::Duration;

/// The start or the end of a fault.
#[derive(Clone, Copy)]
pub(super) enum FaultEvent {
    /// The fault with this index in the plan.
    Start(usize),
    End(usize),
    /// The death of a node for good, which the plan does not have.
    Loss(NodeId),
}

/// A sender or a receiver of messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Endpoint {
    Node(NodeId),
    /// The group of clients with this index in [`CLIENTS`].
    Clients(usize),
}

/// A fault that has started and not ended, with its roles resolved.
pub(super) struct ActiveFault {
    index: usize,
    kind: FaultKind,
    hosts: Vec<Endpoint>,
    peers: Vec<Endpoint>,
    amount: Duration,
    rng: Rng,
}

/// Returns the fault plan of a seed.
pub(super) fn plan(seed: u64, load: Load) -> Plan {
    let mut nemesis = Nemesis::new(&ROLES[..Settings::draw(seed, load).node_count()], &CLIENTS);
    (nemesis.kinds, nemesis.timeout_ms, nemesis.duration_ms) = (KINDS.to_vec(), TIMEOUT_MS, DURATION_MS);
    let (mut plan, mut rng) = (nemesis.unstructured(seed), Stream::Targets.of(seed, 0));
    // The nemesis treats all servers alike, but the faults of a leader matter most.
    for fault in plan.faults.iter_mut().filter(|_| rng.one_in(2)) {
        aim_at_leader(fault);
    }
    plan
}

/// Lets the leader change places with the first node on the smaller side of a fault.
fn aim_at_leader(Fault { hosts, peers, .. }: &mut Fault) {
    let has_node = |side: &&Vec<String>| side.first().is_some_and(|name| ROLES.contains(&name.as_str()));
    let Some(side) = [&*hosts, &*peers].into_iter().filter(has_node).min_by_key(|side| side.len()) else { return };
    let victim = side[0].clone();
    for name in hosts.iter_mut().chain(peers) {
        if *name == victim {
            LEADER.clone_into(name);
        } else if name == LEADER {
            name.clone_from(&victim);
        }
    }
}

impl From<Caller> for Endpoint {
    fn from((Caller::Client(number) | Caller::Locker(number)): Caller) -> Self {
        Self::Clients(number % CLIENTS.len())
    }
}

impl ActiveFault {
    fn affects_node(&self, kind: FaultKind, id: NodeId) -> bool {
        self.kind == kind && self.hosts.contains(&Endpoint::Node(id))
    }

    fn affects_link(&self, from: Endpoint, to: Endpoint) -> bool {
        let leads = |from, to| self.hosts.contains(&from) && self.peers.contains(&to);
        leads(from, to) || self.kind != FaultKind::OneWayPartition && leads(to, from)
    }
}

impl<S: System> World<S> {
    pub(super) fn schedule_faults(&mut self) {
        for (index, fault) in self.plan.faults.clone().iter().enumerate() {
            if fault.kind.has_duration() {
                self.schedule(Duration::from_millis(fault.start_ms), Event::Fault(FaultEvent::Start(index)));
                self.schedule(Duration::from_millis(fault.end_ms), Event::Fault(FaultEvent::End(index)));
            }
        }
    }

    pub(super) fn end_of_faults(&self) -> Duration {
        Duration::from_millis(self.plan.duration_ms)
    }

    pub(super) fn faults_are_over(&self) -> bool {
        self.now >= self.end_of_faults()
    }

    pub(super) fn fault_event(&mut self, event: FaultEvent) {
        match event {
            FaultEvent::Start(index) => self.start_fault(index),
            FaultEvent::End(index) => {
                self.active_faults.retain(|fault| fault.index != index);
                self.restart_nodes();
            }
            FaultEvent::Loss(id) if self.hosts[id.index()].is_retired => {}
            FaultEvent::Loss(id) => {
                self.retire(id);
                self.recording.count(LOSS);
                self.recording.note(self.now, format_args!("node {id} is lost for good"));
            }
        }
    }

    /// Separates two groups outside the plan, until [`Self::heal`].
    pub(super) fn separate(&mut self, hosts: Vec<Endpoint>, peers: Vec<Endpoint>) {
        let (kind, rng) = (FaultKind::Partition, Stream::Fault.of(self.plan.seed, 0));
        self.active_faults.push(ActiveFault { index: usize::MAX, kind, hosts, peers, amount: Duration::ZERO, rng });
    }

    /// Ends all partitions and crashes.
    pub(super) fn heal(&mut self) {
        self.active_faults.clear();
        self.restart_nodes();
    }

    /// Starts the nodes that no fault of the plan keeps down.
    fn restart_nodes(&mut self) {
        for id in self.ids() {
            if !self.active_faults.iter().any(|fault| fault.affects_node(FaultKind::Crash, id)) {
                self.start(id);
            }
        }
    }

    /// Sends an event through the network, which may lose, duplicate or delay it. Returns the number of copies.
    pub(super) fn transmit(&mut self, from: Endpoint, to: Endpoint, event: &Event<S::Node>) -> usize {
        let mut latencies = vec![self.rng.wait(LATENCY)];
        for fault in self.active_faults.iter_mut().filter(|fault| fault.affects_link(from, to)) {
            let fired = match fault.kind {
                FaultKind::Partition => Fired::Partition,
                FaultKind::OneWayPartition => Fired::OneWayPartition,
                FaultKind::Loss if fault.rng.one_in(3) => Fired::Loss,
                FaultKind::Duplication if fault.rng.one_in(3) => Fired::Duplication,
                // The other messages overtake a delayed one.
                FaultKind::Delay if fault.rng.one_in(3) => Fired::Delay,
                _ => continue,
            };
            self.recording.fired.count(fired);
            match fired {
                Fired::Duplication => latencies.push(fault.rng.wait(LATENCY)),
                Fired::Delay => latencies[0] += fault.rng.time_below(fault.amount),
                _ => return 0,
            }
        }
        let is_call = matches!(from, Endpoint::Clients(_)) && !self.faults_are_over();
        if is_call && self.stragglers.per_mille(self.settings.stragglers) {
            let longest = Duration::from_millis(self.stragglers.one_of(&[30, 300, 1_500]));
            latencies.push(LATENCY.least + self.stragglers.time_below(longest));
        }
        for &latency in &latencies {
            self.schedule(latency, event.clone());
        }
        latencies.len()
    }

    /// Returns whether a partition separates two nodes, in either direction.
    pub(super) fn are_partitioned(&self, one: NodeId, other: NodeId) -> bool {
        let (one, other) = (Endpoint::Node(one), Endpoint::Node(other));
        let mut partitions = self
            .active_faults
            .iter()
            .filter(|fault| matches!(fault.kind, FaultKind::Partition | FaultKind::OneWayPartition));
        partitions.any(|fault| fault.affects_link(one, other) || fault.affects_link(other, one))
    }

    /// Draws the time that a node's next sync takes.
    pub(super) fn sync_time(&mut self, id: NodeId) -> Duration {
        let slow = self.active_faults.iter_mut().find(|fault| fault.affects_node(FaultKind::SlowDisk, id));
        self.rng.time_below(LONGEST_SYNC) + slow.map_or(Duration::ZERO, |fault| fault.rng.time_below(fault.amount))
    }

    /// Draws whether a write that a crash interrupts reaches the disk.
    pub(super) fn unsynced_write_survives(&mut self) -> bool {
        self.rng.per_mille(750) && self.plan.faults.iter().any(|fault| fault.kind == FaultKind::TornWrite)
    }

    fn start_fault(&mut self, index: usize) {
        let fault = self.plan.faults[index].clone();
        let mut rng = Stream::Fault.of(self.plan.seed, fault.start_ms);
        let nodes = self.nodes_by_role(&mut rng);
        let resolve = |name: &String| {
            let node = ROLES.iter().position(|role| role == name).map(|role| Endpoint::Node(nodes[role]));
            let clients = CLIENTS.iter().position(|group| group == name).map(Endpoint::Clients);
            node.or(clients).expect("a plan names only roles and groups of clients")
        };
        let [hosts, peers] = [&fault.hosts, &fault.peers].map(|names| names.iter().map(resolve).collect::<Vec<_>>());
        let roles: Vec<_> = ROLES.iter().zip(&nodes).map(|(role, id)| format!("{role} is node {id}")).collect();
        self.recording.note(self.now, format_args!("{fault} ({})", roles.join(", ")));
        for id in self.ids().filter(|&id| hosts.contains(&Endpoint::Node(id))) {
            let host = &mut self.hosts[id.index()];
            if fault.kind == FaultKind::Pause && host.node().is_some() {
                host.paused_until = host.paused_until.max(Duration::from_millis(fault.end_ms));
                self.recording.count(PAUSE);
            } else if fault.kind == FaultKind::Crash && self.crash(id) {
                self.recording.fired.count(Fired::Crash);
                if self.hosts.iter().all(|host| host.node().is_none()) {
                    self.recording.count(POWER_LOSS);
                }
            }
        }
        let amount = Duration::from_millis(fault.amount_ms);
        self.active_faults.push(ActiveFault { index, kind: fault.kind, hosts, peers, amount, rng });
    }

    /// Returns the nodes in the order of [`ROLES`]. While no node leads, any one stands for the leader.
    fn nodes_by_role(&self, rng: &mut Rng) -> Vec<NodeId> {
        let leads = |id: &NodeId| self.hosts[id.index()].node().is_some_and(S::leads);
        let (mut nodes, leaders): (Vec<_>, Vec<_>) = (self.ids().collect(), self.ids().filter(leads).collect());
        let leader = rng.one_of(if leaders.is_empty() { &nodes } else { &leaders });
        nodes.rotate_left(leader.index());
        nodes
    }
}

pub(super) const LOSS: &str = "lost node";

const LEADER: &str = "leader";
const ROLES: [&str; 6] = [LEADER, "follower-1", "follower-2", "follower-3", "follower-4", "follower-5"];
/// The clients with even and with odd numbers.
const CLIENTS: [&str; 2] = ["even-clients", "odd-clients"];

/// The kinds of fault. One that is listed twice occurs twice as often, and in three runs out of four.
const KINDS: [FaultKind; 13] = [
    FaultKind::Crash,
    FaultKind::Crash,
    FaultKind::TornWrite,
    FaultKind::Pause,
    FaultKind::Partition,
    FaultKind::Partition,
    FaultKind::OneWayPartition,
    FaultKind::Loss,
    FaultKind::Loss,
    FaultKind::Duplication,
    FaultKind::Delay,
    FaultKind::Delay,
    FaultKind::SlowDisk,
];
/// A long election timeout. Faults last up to four times as long.
const TIMEOUT_MS: u64 = 640;
const DURATION_MS: u64 = 5_500;
pub(super) const LATENCY: Wait = Wait { least: Duration::from_micros(200), most: Duration::from_millis(5) };
const LONGEST_SYNC: Duration = Duration::from_millis(12);

#[cfg(test)]
mod tests {
    use super::*;
    use crate::recording::Recording;
    use crate::simulator::unsharded::{Bugs, Unsharded};
    use proofmark_impl::kv::Entry;
    use proofmark_impl::raft::Raft;

    /// Runs a cluster of three founders and a spare node for 3 s, with these faults.
    fn run(faults: &str) -> Recording {
        let fits = |settings: Settings| settings.node_count() == 4;
        // Every fourth seed has no further faults after those of its plan.
        let seed = (0..400).step_by(4).find(|&seed| fits(Settings::draw(seed, Load::Store))).unwrap();
        let text = format!(r#"{{"version":1,"seed":{seed},"duration_ms":3000,"faults":[{faults}]}}"#);
        Unsharded::<Raft<Entry>>::world(&Plan::from_json(&text).unwrap(), Load::Store, Bugs::default(), None).run()
    }

    #[test]
    fn plans_are_valid_and_most_faults_of_one_node_hit_the_leader() {
        let (mut of_one_node, mut of_leader) = (0, 0);
        for seed in 0..200 {
            let (plan, nodes) = (plan(seed, Load::Store), Settings::draw(seed, Load::Store).node_count());
            assert_eq!(plan.validate(&ROLES.map(String::from)[..nodes], &CLIENTS.map(String::from)), Ok(()));
            assert!(plan.faults.iter().all(|fault| fault.hosts.iter().all(|name| !fault.peers.contains(name))));
            for fault in plan.faults.iter().filter(|fault| fault.hosts.len() == 1 && fault.peers.is_empty()) {
                (of_one_node, of_leader) = (of_one_node + 1, of_leader + u32::from(fault.hosts == [LEADER]));
            }
        }
        assert!(of_one_node < 2 * of_leader && of_leader < of_one_node, "{of_leader} of {of_one_node}");
    }

    #[test]
    fn a_run_has_only_the_faults_of_its_plan_and_roles_follow_the_leader() {
        assert_eq!(run("").fired.never_fired(), Fired::ALL);
        for (role, failovers) in [(LEADER, 1), ("follower-1", 0)] {
            let recording = run(&format!(r#"{{"kind":"crash","start_ms":2500,"end_ms":2600,"hosts":["{role}"]}}"#));
            let at_crash = recording.locks.failovers.iter().filter(|at| at.as_millis() == 2_500).count();
            assert_eq!((recording.fired.of(Fired::Crash), at_crash), (1, failovers), "{}", recording.log);
            assert!(recording.failure.is_none());
        }
    }
}

//! The faults of a plan while it runs, and all other random decisions of the run.
//!
//! Saved plans depend on how the decisions are drawn.

use super::NODES;
use super::gaps::Coverage;
use super::plans::{CRASH, CRASH_IN_CALL, LEADER, LEADER_REMOVAL, host, name_of};
use proofmark_base::lock;
use proofmark_conform::sim::SimRng;
use proofmark_scenario::{FaultKind, Plan, Rng};
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Arc, Mutex};

/// A running plan. Its clones share their state, also with a store's own threads.
///
/// Time passes in steps. Each decision is keyed by the seed, its purpose and the step, so deleting a fault changes no
/// decision that the fault did not affect.
#[derive(Clone)]
pub struct Schedule(Arc<Mutex<State>>);

struct State {
    plan: Plan,
    /// The longest time for which a node stays down after a crash inside a call.
    timeout_ms: u64,
    /// The start of the current step. It is `None` before and after the phase with faults.
    now_ms: Option<u64>,
    /// The faults that overlap with the current step.
    active: Vec<Active>,
    /// The seed of the decisions of the current step.
    step_seed: u64,
    /// Number of decisions in the current step, for each purpose and its nodes.
    decisions: BTreeMap<u64, u64>,
    partitions: u64,
    coverage: Coverage,
}

/// A fault that has started, with the IDs of its nodes.
struct Active {
    kind: FaultKind,
    name: &'static str,
    end_ms: u64,
    amount_ms: u64,
    hosts: Vec<u64>,
    peers: Vec<u64>,
}

/// The purpose of a random decision. New ones go at the end.
#[derive(Clone, Copy, Debug)]
pub enum Purpose {
    /// The settings of the run.
    Settings,
    /// The node that a fault of the leader hits if none leads.
    Leader,
    /// The latency of a message.
    Latency,
    /// The faults of a message.
    Transit,
    /// The course of a call of a storage.
    Call,
    /// The delay of a slow disk.
    DiskDelay,
    /// A crash inside a call of a storage.
    CrashPoint,
    /// The unsynced writes that survive a crash.
    Survivors,
    /// A tick of a node's clock and disk.
    Tick,
    /// An election timeout.
    Timeout,
    /// A change of members or of the leader.
    Members,
    /// Whether a client makes a request, and where.
    Client,
    /// The contents of a request.
    Request,
}

/// The faults of one message.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Transit {
    /// Whether a partition stops it.
    pub is_cut: bool,
    /// Whether it is lost.
    pub is_lost: bool,
    /// Whether it arrives twice.
    pub is_duplicated: bool,
    /// The time that it takes in addition to its latency.
    pub delay_ms: u64,
}

/// Loss, duplication, delay and a slow disk each hit one of this number of messages or calls.
const ONE_IN: u64 = 3;

impl Schedule {
    /// Returns the schedule of a valid plan, before its first step. `timeout_ms` is the longest election timeout.
    pub fn new(plan: &Plan, timeout_ms: u64) -> Self {
        Self(Arc::new(Mutex::new(State {
            plan: plan.clone(),
            timeout_ms,
            now_ms: None,
            active: Vec::new(),
            step_seed: plan.seed,
            decisions: BTreeMap::new(),
            partitions: 0,
            coverage: Coverage::default(),
        })))
    }

    /// Begins the next step, which starts where the previous one ended. A fault holds in each step that it overlaps.
    pub fn begin_step(&self, step_ms: Range<u64>, leader: Option<u64>) {
        let state = &mut *lock(&self.0);
        state.now_ms = Some(step_ms.start);
        state.step_seed = Rng::of(state.plan.seed, &[step_ms.start]).next_u64();
        state.decisions.clear();
        state.active.retain(|fault| fault.end_ms > step_ms.start);
        let leader = leader.unwrap_or_else(|| 1 + state.rng(Purpose::Leader, &[]).below(NODES));
        let nodes = |names: &[String]| {
            let is_named = |node: u64| names.iter().any(|name| *name == host(node) || name == LEADER && node == leader);
            (1..=NODES).filter(|&node| is_named(node)).collect()
        };
        for fault in state.plan.faults.iter().filter(|fault| step_ms.contains(&fault.start_ms)) {
            state.partitions += u64::from(matches!(fault.kind, FaultKind::Partition | FaultKind::OneWayPartition));
            if fault.kind == FaultKind::Crash {
                state.coverage.effects.insert(CRASH);
            }
            state.active.push(Active {
                kind: fault.kind,
                name: name_of(fault),
                end_ms: fault.end_ms,
                amount_ms: fault.amount_ms,
                hosts: nodes(&fault.hosts),
                peers: nodes(&fault.peers),
            });
        }
    }

    /// Ends the phase with faults, in which clients got so many answers.
    pub fn end_faults(&self, answered: u64) {
        let mut state = lock(&self.0);
        state.coverage.has_answered = answered > 0;
        state.now_ms = None;
        state.active.clear();
    }

    /// Returns whether the run is in the phase with faults.
    pub fn is_faulty(&self) -> bool {
        lock(&self.0).now_ms.is_some()
    }

    /// Returns the number of partitions that have started.
    pub fn partitions(&self) -> u64 {
        lock(&self.0).partitions
    }

    /// Returns the parts of the test that the run has reached so far.
    pub fn coverage(&self) -> Coverage {
        lock(&self.0).coverage.clone()
    }

    /// Adds to the coverage something that only the caller can see.
    pub fn note(&self, add: impl FnOnce(&mut Coverage)) {
        add(&mut lock(&self.0).coverage);
    }

    /// Returns the random numbers of the next decision with this purpose that concerns these nodes.
    pub fn rng(&self, purpose: Purpose, nodes: &[u64]) -> Rng {
        lock(&self.0).rng(purpose, nodes)
    }

    /// Like [`rng`](Self::rng), with the type of generator that users' systems take.
    pub fn dice(&self, purpose: Purpose) -> SimRng {
        SimRng::of(self.rng(purpose, &[]).next_u64(), "")
    }

    /// Returns whether a crash keeps a node down.
    pub fn is_down(&self, node: u64) -> bool {
        lock(&self.0).of_node(FaultKind::Crash, node).next().is_some()
    }

    /// Draws the faults of a message.
    pub fn transit(&self, from: u64, to: u64) -> Transit {
        let state = &mut *lock(&self.0);
        let mut rng = state.rng(Purpose::Transit, &[from, to]);
        let [loses, duplicates, delays] = [(); 3].map(|()| rng.one_in(ONE_IN));
        let mut transit = Transit::default();
        for fault in state.active.iter().filter(|fault| fault.lies_between(from, to)) {
            match fault.kind {
                FaultKind::Partition | FaultKind::OneWayPartition => transit.is_cut = true,
                FaultKind::Loss if loses => transit.is_lost = true,
                FaultKind::Duplication if duplicates => transit.is_duplicated = true,
                FaultKind::Delay if delays => {
                    transit.delay_ms = transit.delay_ms.max(1 + rng.clone().below(fault.amount_ms));
                }
                _ => continue,
            }
            state.coverage.effects.insert(fault.name);
        }
        transit
    }

    /// Draws the time by which a slow disk delays a call or a sync of a node.
    pub fn disk_delay_ms(&self, node: u64) -> u64 {
        let mut state = lock(&self.0);
        let longest = state.of_node(FaultKind::SlowDisk, node).map(|fault| (fault.amount_ms, fault.name)).max();
        let Some((longest, name)) = longest else { return 0 };
        let mut rng = state.rng(Purpose::DiskDelay, &[node]);
        if !rng.one_in(ONE_IN) {
            return 0;
        }
        state.coverage.effects.insert(name);
        1 + rng.below(longest)
    }

    /// Returns whether the plan lets this leader remove itself from the members now.
    pub fn may_remove_itself(&self, leader: u64) -> bool {
        lock(&self.0).has_command(LEADER_REMOVAL, leader)
    }

    /// Draws whether a node crashes at a point inside a call of its storage, which it does at `per_mille` of a thousand
    /// such points while the plan allows it. The node is then [down](Self::is_down) for a while.
    pub fn crashes_in_call(&self, node: u64, per_mille: u64) -> bool {
        let mut state = lock(&self.0);
        if !state.has_command(CRASH_IN_CALL, node) {
            return false;
        }
        let mut rng = state.rng(Purpose::CrashPoint, &[node]);
        if rng.below(1_000) >= per_mille {
            return false;
        }
        let end_ms = state.now_ms.expect("faults are active only in a step") + 1 + rng.below(state.timeout_ms);
        let (hosts, peers) = (vec![node], Vec::new());
        state.active.push(Active { kind: FaultKind::Crash, name: CRASH, end_ms, amount_ms: 0, hosts, peers });
        state.coverage.effects.insert(CRASH_IN_CALL);
        true
    }
}

impl State {
    fn rng(&mut self, purpose: Purpose, nodes: &[u64]) -> Rng {
        // Each node has a byte of the key.
        let key = nodes.iter().fold(0, |key: u64, node| key.rotate_left(8) ^ node).rotate_left(8) ^ purpose as u64;
        let number = self.decisions.entry(key).or_default();
        *number += 1;
        Rng::of(self.step_seed, &[key, *number])
    }

    fn has_command(&self, name: &str, node: u64) -> bool {
        self.of_node(FaultKind::Command, node).any(|fault| fault.name == name)
    }

    fn of_node(&self, kind: FaultKind, node: u64) -> impl Iterator<Item = &Active> {
        self.active.iter().filter(move |fault| fault.kind == kind && fault.hosts.contains(&node))
    }
}

impl Active {
    fn lies_between(&self, from: u64, to: u64) -> bool {
        let leads = |from, to| self.hosts.contains(&from) && self.peers.contains(&to);
        leads(from, to) || self.kind != FaultKind::OneWayPartition && leads(to, from)
    }
}

#[cfg(test)]
mod tests {
    use super::{Plan, Purpose, Schedule};

    const PLAN: &str = r#"{"version":1,"seed":7,"duration_ms":50,"faults":[
        {"kind":"crash","start_ms":12,"end_ms":14,"hosts":["leader"]},
        {"kind":"one-way-partition","start_ms":20,"end_ms":40,"hosts":["leader"],"peers":["node-1"]},
        {"kind":"loss","start_ms":0,"end_ms":20,"hosts":["node-1"],"peers":["node-2"]}
    ]}"#;

    #[test]
    fn a_fault_holds_in_each_step_that_it_overlaps_and_keeps_its_leader() {
        let schedule = Schedule::new(&Plan::from_json(PLAN).unwrap(), 10);
        for step in 0..5 {
            schedule.begin_step(10 * step..10 * (step + 1), Some(step + 1));
            assert_eq!((1..=5).find(|&node| schedule.is_down(node)), (step == 1).then_some(2));
            assert_eq!(schedule.transit(3, 1).is_cut, step == 2 || step == 3);
            assert!(!schedule.transit(1, 3).is_cut);
            assert_eq!((0..50).any(|_| schedule.transit(2, 1).is_lost), step < 2);
        }
    }

    #[test]
    fn a_decision_depends_on_no_other_step_purpose_or_node() {
        let plan = Plan::from_json(PLAN).unwrap();
        let decision = |others: u64| {
            let schedule = Schedule::new(&plan, 10);
            schedule.begin_step(0..10, None);
            (0..others).for_each(|_| _ = schedule.rng(Purpose::Call, &[1]));
            schedule.begin_step(10..20, None);
            (0..others).for_each(|_| _ = schedule.rng(Purpose::Call, &[2]));
            (0..others).for_each(|_| _ = schedule.rng(Purpose::Tick, &[1]));
            [(); 2].map(|()| schedule.rng(Purpose::Call, &[1]).next_u64())
        };
        assert_eq!(decision(0), decision(3));
        assert_ne!(decision(0)[0], decision(0)[1]);
    }
}

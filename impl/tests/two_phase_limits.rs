//! The growth of the costs of two-phase commit. Work is counted as steps, outputs, allocated bytes and
//! [`instructions`].

mod instructions;

use proofmark_core::{Core, Effects, Input, Log, NodeId, Output, Time, Wait};
use proofmark_impl::Planted;
use proofmark_impl::two_phase::resources::{self, ResourceCoordinator};
use proofmark_impl::two_phase::{
    Config, CoordinatorConfig, Decision, Message, Node, Operation, ParticipantConfig, Request, Timer, TransactionId,
};
use std::collections::VecDeque;
use std::io;
use std::time::Duration;

const COORDINATOR: NodeId = NodeId(0);
const ABSENT: NodeId = NodeId(3);
const FEW: u64 = 100;
const MANY: u64 = 10 * FEW;

/// Runs a scenario at two sizes. It returns its number of steps and outputs, and its nodes with nothing in doubt.
fn assert_linear<T>(scenario: impl Fn(u64) -> (usize, T)) {
    instructions::assert_linear(|size| drop(scenario(size)), || assert_linear_events_and_memory(&scenario));
}

fn assert_linear_events_and_memory<T>(scenario: impl Fn(u64) -> (usize, T)) {
    let measure = |size| {
        let mut result = None;
        let memory = allocation_counter::measure(|| result = Some(scenario(size)));
        (result.expect("the scenario has run").0, memory)
    };
    let (few_events, few) = measure(FEW);
    let (many_events, many) = measure(MANY);
    assert!(many_events <= 11 * few_events, "{many_events} steps and outputs, against {few_events}");
    assert!(many.bytes_total <= 12 * few.bytes_total, "{many:?}, against {few:?}");
    assert!(many.bytes_current <= few.bytes_current + 4_096, "memory does not return: {many:?}, against {few:?}");
}

/// A log that is compacted whenever it has doubled.
struct Disk<C: Core = Node> {
    records: Vec<C::Record>,
    compacted: usize,
}

impl<C: Core> Default for Disk<C> {
    fn default() -> Self {
        Self { records: Vec::new(), compacted: 0 }
    }
}

impl<C: Core> Disk<C> {
    fn compact(&mut self) {
        C::compact(&mut self.records);
        self.records.shrink_to_fit();
        self.compacted = self.records.len();
    }
}

impl<C: Core> Log<C::Record> for Disk<C> {
    fn append(&mut self, records: &[C::Record]) -> io::Result<()> {
        self.records.extend_from_slice(records);
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        if self.records.len() > 2 * self.compacted + 16 {
            self.compact();
        }
        Ok(())
    }
}

/// A coordinator and three participants.
#[derive(Default)]
struct Cluster {
    nodes: Vec<Node>,
    disks: [Disk; 4],
    network: VecDeque<(NodeId, NodeId, Message)>,
    /// Whether [`ABSENT`] hears no outcome.
    is_cut: bool,
    commits: u64,
    events: usize,
}

impl Cluster {
    fn new() -> Self {
        let (wait, planted) = (Wait::of(Duration::from_secs(1)), Planted::none());
        let mut configs = vec![Config::Participant(ParticipantConfig { inquire: wait, planted }); 4];
        configs[0] = Config::Coordinator(CoordinatorConfig { id: COORDINATOR, votes: wait, resend: wait, planted });
        let mut cluster = Self::default();
        for (id, config) in (0..).map(NodeId).zip(&configs) {
            let (node, effects) = Node::recover(config, &[]);
            cluster.nodes.push(node);
            cluster.carry_out(id, effects);
        }
        cluster
    }

    fn step(&mut self, node: NodeId, input: Input<Node>) {
        let effects = self.nodes[node.index()].step(Time::default(), input);
        self.carry_out(node, effects);
    }

    fn carry_out(&mut self, node: NodeId, effects: Effects<Node>) {
        self.events += 1 + effects.outputs();
        for output in effects.release(&mut self.disks[node.index()]).unwrap() {
            match output {
                Output::Send { to: ABSENT, message: Message::Outcome { .. } } if self.is_cut => {}
                Output::Send { to, message } => self.network.push_back((node, to, message)),
                Output::Reply(reply) => self.commits += u64::from(reply.committed.is_some()),
                Output::Arm { .. } | Output::Disarm(_) => {}
            }
        }
    }

    fn begin(&mut self, participants: [NodeId; 2], operation: &Operation) {
        let work = participants.map(|node| (node, vec![operation.clone()])).into();
        self.step(COORDINATOR, Input::Request(Request { ticket: 0, work }));
    }

    fn deliver(&mut self) {
        while let Some((from, to, message)) = self.network.pop_front() {
            self.step(to, Input::Receive { from, message });
        }
    }

    /// Commits writes of one key, one after the other.
    fn commit(&mut self, participants: [NodeId; 2], count: u64) {
        let before = self.commits;
        for _ in 0..count {
            self.begin(participants, &Operation::Put("k".into(), "v".into()));
            self.deliver();
        }
        assert_eq!(self.commits, before + count);
    }

    fn finish(mut self) -> (usize, Self) {
        self.network.shrink_to_fit();
        for disk in &mut self.disks {
            disk.compact();
            assert!(disk.records.len() < 10, "{} records", disk.records.len());
        }
        (self.events, self)
    }
}

fn read(number: u64) -> Operation {
    Operation::Get(format!("{number:04}"))
}

#[test]
fn finished_transactions_leave_nothing_in_logs_and_memory() {
    assert_linear(|size| {
        let mut cluster = Cluster::new();
        cluster.commit([NodeId(1), NodeId(2)], size);
        cluster.finish()
    });
}

#[test]
fn pending_transactions_cost_linear_work() {
    assert_linear(|size| {
        let mut cluster = Cluster::new();
        for number in 0..size {
            cluster.begin([NodeId(1), NodeId(2)], &read(number));
        }
        cluster.deliver();
        assert_eq!(cluster.commits, size);
        // The next prepare lets the participants forget.
        cluster.commit([NodeId(1), NodeId(2)], 1);
        cluster.finish()
    });
}

#[test]
fn an_absent_participant_does_not_keep_the_others_from_forgetting() {
    assert_linear(|size| {
        let mut cluster = Cluster { is_cut: true, ..Cluster::new() };
        cluster.commit([NodeId(1), ABSENT], 1);
        cluster.commit([NodeId(1), NodeId(2)], size);
        cluster.finish()
    });
}

#[test]
fn the_backlog_of_an_absent_participant_costs_linear_work() {
    assert_linear(|size| {
        let mut cluster = Cluster { is_cut: true, ..Cluster::new() };
        for number in 0..size {
            cluster.begin([NodeId(1), ABSENT], &read(number));
            cluster.deliver();
        }
        cluster.commit([NodeId(1), NodeId(2)], size);

        cluster.is_cut = false;
        for number in 0..size {
            let transaction = TransactionId { coordinator: COORDINATOR, incarnation: 1, number };
            cluster.step(COORDINATOR, Input::Fired(Timer::Resend(transaction)));
        }
        cluster.deliver();
        cluster.commit([NodeId(1), ABSENT], 1);
        cluster.finish()
    });
}

/// Each request is followed by a scan of the undecided transactions, which allocates nothing.
#[test]
fn only_the_count_of_instructions_shows_a_planted_scan() {
    let scenario = |size| {
        let mut cluster = Cluster::new();
        for number in 0..size {
            cluster.begin([NodeId(1), NodeId(2)], &read(number));
            let Node::Coordinator(coordinator) = &cluster.nodes[0] else { panic!("node 0 is the coordinator") };
            assert_eq!(coordinator.undecided().filter(|id| id.number == number).count(), 1);
        }
        cluster.deliver();
        cluster.commit([NodeId(1), NodeId(2)], 1);
        cluster.finish()
    };
    let growth = instructions::growth(|size| drop(scenario(size)), || assert_linear_events_and_memory(scenario));
    assert!(growth.is_none_or(|factor| factor > instructions::MAX_FACTOR), "the scan was missed: {growth:?}");
}

/// A coordinator of three resources that vote yes, and whose listings are too old to show anything.
struct Resources {
    core: ResourceCoordinator,
    disk: Disk<ResourceCoordinator>,
    answers: VecDeque<(NodeId, resources::Message)>,
    /// Whether [`ABSENT`] answers only prepares.
    is_cut: bool,
    commits: u64,
    events: usize,
    /// The greatest number of outputs of a step.
    max_outputs: usize,
}

impl Resources {
    fn new(is_cut: bool) -> Self {
        let config = resources::Config::new(COORDINATOR, [NodeId(1), NodeId(2), ABSENT]);
        let (core, effects) = ResourceCoordinator::recover(&config, &[]);
        let mut resources = Self {
            core,
            disk: Disk::default(),
            answers: VecDeque::new(),
            is_cut,
            commits: 0,
            events: 0,
            max_outputs: 0,
        };
        resources.carry_out(effects);
        resources.deliver();
        resources
    }

    fn step(&mut self, input: Input<ResourceCoordinator>) {
        let effects = self.core.step(Time::default(), input);
        self.carry_out(effects);
    }

    fn carry_out(&mut self, effects: Effects<ResourceCoordinator>) {
        use resources::Message::{Commit, Committed, List, Listed, Prepare, Started, Yes};
        self.events += 1 + effects.outputs();
        self.max_outputs = self.max_outputs.max(effects.outputs());
        for output in effects.release(&mut self.disk).unwrap() {
            match output {
                Output::Send { to, message: Prepare { transaction, .. } } => {
                    self.answers.push_back((to, Yes { transaction }));
                }
                Output::Send { to: ABSENT, .. } if self.is_cut => {}
                Output::Send { to, message: Commit { transaction } } => {
                    self.answers.push_back((to, Committed { transaction }));
                }
                Output::Send { to, message: List } => self.answers.push_back((to, Listed { transactions: Vec::new() })),
                Output::Send { to, message: Started } => self.answers.push_back((to, Started)),
                Output::Reply(reply) => self.commits += u64::from(reply.decision == Decision::Commit),
                _ => {}
            }
        }
    }

    fn deliver(&mut self) {
        while let Some((from, message)) = self.answers.pop_front() {
            self.step(Input::Receive { from, message });
        }
    }

    /// Commits this number of transactions at once, and lists every resource.
    fn commit(&mut self, resources: [NodeId; 2], count: u64) {
        let before = self.commits;
        for ticket in 0..count {
            self.step(Input::Request(resources::Request::new(ticket, resources)));
        }
        self.deliver();
        assert_eq!(self.commits, before + count);
        self.list();
    }

    fn list(&mut self) {
        for resource in [NodeId(1), NodeId(2), ABSENT] {
            self.step(Input::Fired(resources::Timer::Poll(resource)));
        }
        self.deliver();
    }

    fn finish(mut self) -> (usize, Self) {
        // The next commit logs the ends of the others.
        self.commit([NodeId(1), NodeId(2)], 1);
        self.answers.shrink_to_fit();
        self.disk.compact();
        assert_eq!(self.disk.records.len(), 3);
        let first = TransactionId { coordinator: COORDINATOR, incarnation: 1, number: 0 };
        let commits = resources::Record::Commits { first, count: self.commits };
        assert_eq!(self.core.checkpoint(), [resources::Record::Started { incarnation: 1 }, commits]);
        assert!(self.max_outputs <= 64, "a step has {} outputs", self.max_outputs);
        (self.events, self)
    }
}

#[test]
fn finished_and_pending_transactions_of_resources_cost_linear_work() {
    assert_linear(|size| {
        let mut resources = Resources::new(false);
        for _ in 0..size {
            resources.commit([NodeId(1), NodeId(2)], 1);
        }
        resources.commit([NodeId(1), NodeId(2)], size);
        resources.finish()
    });
}

#[test]
fn the_backlog_of_an_absent_resource_costs_linear_work() {
    assert_linear(|size| {
        let mut resources = Resources::new(true);
        resources.commit([NodeId(1), ABSENT], size);
        for _ in 0..size {
            resources.commit([NodeId(1), NodeId(2)], 1);
        }
        assert_eq!(resources.core.in_doubt().count() as u64, size);

        // One listing drains the whole backlog.
        resources.is_cut = false;
        resources.list();
        assert_eq!(resources.core.in_doubt().count(), 0);
        resources.finish()
    });
}

//! The nodes of the cluster: the coordinator inside a driver, and resources that behave like databases.
//!
//! The driver follows the rules in the documentation of `two_phase::resources`. Its syncs are timers and its
//! checkpoints are requests, so the conformance checks explore every moment for both, and a node really restarts from
//! a checkpoint.

use proofmark_core::{Core, Effects, Input, MemoryLog, NodeId, Output, Time, Wait};
use proofmark_protocols::two_phase::resources::{self, Message, Reply, ResourceCoordinator};
use proofmark_protocols::two_phase::{Decision, TransactionId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Node {
    Coordinator(Box<Driver>),
    Resource(Resource),
}

#[derive(Clone, Debug)]
pub(crate) enum Config {
    Coordinator(resources::Config, Budget),
    Resource(NodeId),
}

/// The numbers of transactions that the exhaustive search begins in the first incarnation, and in each later one.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Budget {
    pub(crate) first: u64,
    pub(crate) later: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum Record {
    /// Records that the driver appends to the coordinator's log.
    Batch(Vec<resources::Record>),
    /// Records that replace the coordinator's log.
    Checkpoint(Vec<resources::Record>),
    /// A resource's state of a transaction.
    Branch(TransactionId, Branch),
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum Request {
    Commit(resources::Request),
    Checkpoint,
    /// The coordinator drops all that it can from its history, and writes a checkpoint.
    Forget,
    /// The coordinator suspects that its log is an older one.
    Doubt,
    /// A resource loses the outcome of its last finished transaction, which is prepared again.
    Reappear,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum Timer {
    Core(resources::Timer),
    Sync,
}

impl Core for Node {
    type Config = Config;
    type Message = Message;
    type Record = Record;
    type Request = Request;
    type Reply = Reply;
    type Timer = Timer;

    fn recover(config: &Config, records: &[Record]) -> (Self, Effects<Self>) {
        match config {
            Config::Coordinator(config, budget) => {
                let (driver, effects) = Driver::recover(config, *budget, &coordinator_log(records));
                (Node::Coordinator(Box::new(driver)), effects)
            }
            Config::Resource(id) => {
                (Node::Resource(Resource { id: *id, branches: branches(records) }), Effects::none())
            }
        }
    }

    fn step(&mut self, _: Time, input: Input<Self>) -> Effects<Self> {
        match (self, input) {
            (Node::Coordinator(driver), Input::Receive { from, message }) => {
                driver.step(Input::Receive { from, message })
            }
            (Node::Coordinator(driver), Input::Request(Request::Commit(request))) => {
                driver.step(Input::Request(request))
            }
            (Node::Coordinator(driver), Input::Request(Request::Checkpoint)) => driver.checkpoint(),
            (Node::Coordinator(driver), Input::Request(Request::Forget)) => {
                driver.core.forget_oldest(0);
                driver.checkpoint()
            }
            (Node::Coordinator(driver), Input::Request(Request::Doubt)) => {
                let effects = driver.core.doubt_earlier_runs();
                driver.carry_out(effects)
            }
            (Node::Coordinator(driver), Input::Fired(Timer::Core(timer))) => driver.step(Input::Fired(timer)),
            (Node::Coordinator(driver), Input::Fired(Timer::Sync)) => driver.sync(),
            (Node::Resource(resource), Input::Receive { from, message }) => resource.answer(from, &message),
            (Node::Resource(resource), Input::Request(Request::Reappear)) => resource.reappear(),
            (Node::Coordinator(_), Input::Request(Request::Reappear)) | (Node::Resource(_), _) => Effects::none(),
        }
    }

    fn compact(records: &mut Vec<Record>) {
        let mut log = coordinator_log(records);
        ResourceCoordinator::compact(&mut log);
        *records = branches(records).into_iter().map(|(id, branch)| Record::Branch(id, branch)).collect();
        if !log.is_empty() {
            records.push(Record::Checkpoint(log));
        }
    }
}

/// Returns the last checkpoint and the records after it.
pub(crate) fn coordinator_log(records: &[Record]) -> Vec<resources::Record> {
    let mut log = Vec::new();
    for record in records {
        match record {
            Record::Batch(batch) => log.extend_from_slice(batch),
            Record::Checkpoint(checkpoint) => log.clone_from(checkpoint),
            Record::Branch(..) => {}
        }
    }
    log
}

fn branches(records: &[Record]) -> BTreeMap<TransactionId, Branch> {
    let mut branches = BTreeMap::new();
    for record in records {
        if let Record::Branch(transaction, branch) = record {
            branches.insert(*transaction, *branch);
        }
    }
    branches
}

/// The coordinator, with the records, messages and replies that wait for the sync of its log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Driver {
    pub(crate) core: ResourceCoordinator,
    pub(crate) unsynced: Vec<resources::Record>,
    /// The messages that wait for the sync. This is a set, so that retransmissions keep the number of states finite.
    messages: BTreeSet<(NodeId, Message)>,
    replies: BTreeSet<Reply>,
    /// The ID of the next transaction, as inferred from the last prepare that was sent.
    pub(crate) next: TransactionId,
    /// The resources that were asked to prepare each undecided transaction.
    pub(crate) asked: BTreeMap<TransactionId, BTreeSet<NodeId>>,
    /// Number of transactions that the exhaustive search begins in this incarnation.
    pub(crate) budget: u64,
}

impl Driver {
    fn recover(config: &resources::Config, budget: Budget, log: &[resources::Record]) -> (Self, Effects<Node>) {
        let (core, effects) = ResourceCoordinator::recover(config, log);
        let &[resources::Record::Started { incarnation }] = effects.records() else {
            panic!("recovery must write exactly one record, that of the new incarnation")
        };

        let mut driver = Self {
            core,
            unsynced: Vec::new(),
            messages: BTreeSet::new(),
            replies: BTreeSet::new(),
            next: TransactionId { coordinator: config.id, incarnation, number: 0 },
            asked: BTreeMap::new(),
            budget: if incarnation == 1 { budget.first } else { budget.later },
        };
        let effects = driver.carry_out(effects);
        (driver, effects)
    }

    fn step(&mut self, input: Input<ResourceCoordinator>) -> Effects<Node> {
        let effects = self.core.step(Time::default(), input);
        let effects = self.carry_out(effects);

        let undecided: Vec<_> =
            self.core.in_doubt().filter(|open| !open.is_committed).map(|open| open.transaction).collect();
        self.asked.retain(|transaction, _| undecided.contains(transaction));
        effects
    }

    /// Returns the outputs that may leave now. Early outputs and timers never wait. Other messages and replies wait
    /// while any record is not synced.
    fn carry_out(&mut self, mut effects: Effects<ResourceCoordinator>) -> Effects<Node> {
        let mut now = Effects::none();
        if self.unsynced.is_empty() && effects.writes() > 0 {
            now = now.arm(Timer::Sync, SYNC);
        }
        for output in effects.take_early() {
            now.push(self.translate(output));
        }

        self.unsynced.extend_from_slice(effects.records());
        for output in effects.release(&mut MemoryLog::new()).expect("a log in memory never fails") {
            match self.translate(output) {
                Output::Send { to, message } if !self.unsynced.is_empty() => drop(self.messages.insert((to, message))),
                Output::Reply(reply) if !self.unsynced.is_empty() => drop(self.replies.insert(reply)),
                output => now.push(output),
            }
        }
        now
    }

    /// Converts an output of the coordinator to one of its node, and records each prepare for the mapping.
    fn translate(&mut self, output: Output<ResourceCoordinator>) -> Output<Node> {
        match output {
            Output::Send { to, message } => {
                if let Message::Prepare { transaction, .. } = message {
                    self.next = TransactionId { number: transaction.number + 1, ..transaction };
                    self.asked.entry(transaction).or_default().insert(to);
                }
                Output::Send { to, message }
            }
            Output::Reply(reply) => Output::Reply(reply),
            Output::Arm { timer, wait } => Output::Arm { timer: Timer::Core(timer), wait },
            Output::Disarm(timer) => Output::Disarm(Timer::Core(timer)),
        }
    }

    fn sync(&mut self) -> Effects<Node> {
        let batch = std::mem::take(&mut self.unsynced);
        self.release(Record::Batch(batch))
    }

    fn checkpoint(&mut self) -> Effects<Node> {
        self.unsynced.clear();
        self.release(Record::Checkpoint(self.core.checkpoint())).disarm(Timer::Sync)
    }

    /// Makes a record durable, and sends the replies and messages that have waited for it.
    fn release(&mut self, record: Record) -> Effects<Node> {
        let mut effects = Effects::none().write(record);
        for reply in std::mem::take(&mut self.replies) {
            effects = effects.reply(reply);
        }
        for (to, message) in std::mem::take(&mut self.messages) {
            effects = effects.send(to, message);
        }
        effects
    }
}

/// A resource. It answers as if it had forgotten finished transactions, and keeps them only for the checks and to
/// ignore the network's duplicates of a prepare.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Resource {
    id: NodeId,
    pub(crate) branches: BTreeMap<TransactionId, Branch>,
}

/// A resource's part of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct Branch {
    pub(crate) ticket: u64,
    /// The outcome; `None` while the transaction is prepared.
    pub(crate) outcome: Option<Decision>,
}

/// The way in which the first resource treats a prepare. The others vote yes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Vote {
    Yes,
    No,
    FailsBeforePreparing,
    FailsAfterPreparing,
}

impl Vote {
    /// All votes. A ticket chooses one by its remainder.
    pub(crate) const ALL: [Self; 4] = [Self::Yes, Self::No, Self::FailsBeforePreparing, Self::FailsAfterPreparing];

    pub(crate) fn of(resource: NodeId, ticket: u64) -> Self {
        if resource == NodeId(1) { Self::ALL[ticket as usize % Self::ALL.len()] } else { Self::Yes }
    }
}

impl Resource {
    fn answer(&mut self, to: NodeId, call: &Message) -> Effects<Node> {
        match *call {
            Message::Prepare { transaction, ticket } if !self.branches.contains_key(&transaction) => {
                let (outcome, vote) = match Vote::of(self.id, ticket) {
                    Vote::Yes => (None, Message::Yes { transaction }),
                    Vote::No => (Some(Decision::Abort), Message::No { transaction }),
                    Vote::FailsBeforePreparing => (Some(Decision::Abort), Message::Unknown { transaction }),
                    Vote::FailsAfterPreparing => (None, Message::Unknown { transaction }),
                };
                self.set(transaction, Branch { ticket, outcome }).send(to, vote)
            }
            Message::Commit { transaction } => {
                self.finish(transaction, Decision::Commit).send(to, Message::Committed { transaction })
            }
            Message::Abort { transaction } => self.finish(transaction, Decision::Abort),
            Message::List => {
                let prepared = self.branches.iter().filter(|(_, branch)| branch.outcome.is_none()).map(|(id, _)| *id);
                Effects::none().send(to, Message::Listed { transactions: prepared.chain([FOREIGN]).collect() })
            }
            _ => Effects::none(),
        }
    }

    fn finish(&mut self, transaction: TransactionId, decision: Decision) -> Effects<Node> {
        match self.branches.get(&transaction) {
            Some(&Branch { ticket, outcome: None }) => {
                self.set(transaction, Branch { ticket, outcome: Some(decision) })
            }
            _ => Effects::none(),
        }
    }

    fn reappear(&mut self) -> Effects<Node> {
        match self.branches.iter().rfind(|(_, branch)| branch.outcome.is_some()) {
            Some((&transaction, &branch)) => self.set(transaction, Branch { outcome: None, ..branch }),
            None => Effects::none(),
        }
    }

    fn set(&mut self, transaction: TransactionId, branch: Branch) -> Effects<Node> {
        self.branches.insert(transaction, branch);
        Effects::none().write(Record::Branch(transaction, branch))
    }
}

/// A transaction of another coordinator, which every resource lists. Our coordinator never has its incarnation.
pub(crate) const FOREIGN: TransactionId = TransactionId { coordinator: NodeId(9), incarnation: 0, number: 0 };

/// The duration of a sync. It is long, so that listings and crashes often happen during it.
const SYNC: Wait = Wait { least: Duration::ZERO, most: Duration::from_millis(400) };

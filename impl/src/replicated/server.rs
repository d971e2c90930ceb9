//! A node of a replicated log with its state machine.

use super::{ReplicatedLog, Reply, Request, StateMachine};
use proofmark_core::{Core, Effects, Input, MemoryLog, NodeId, Output, Time};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;

/// A node of a replicated log with its state machine.
///
/// The answer to every operation is that of one state machine, which no fault splits or turns back: clients see a
/// linearizable object. An operation whose leader fails may stay without an answer, although it takes effect.
///
/// Commands that change nothing take no entry in the log, if [`StateMachine::query`] answers them.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server<L, S: StateMachine> {
    id: NodeId,
    snapshot_every: u64,
    log: L,
    machine: S,
    /// The index of the last entry that was applied.
    applied: u64,
    /// The index of the last snapshot that the log was given.
    saved: u64,
    /// The operations of clients that wait for an answer from this node.
    waiting: BTreeSet<u64>,
    /// Operations that change nothing and wait until the log confirms that this node leads.
    queries: BTreeMap<u64, S::Command>,
}

/// The configuration of a server.
#[derive(Clone, Debug)]
pub struct Config<L> {
    /// The node.
    pub id: NodeId,
    /// The configuration of its log.
    pub log: L,
    /// The number of entries after which the log is given a new snapshot of the state machine.
    pub snapshot_every: u64,
}

/// An operation of a client.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Operation<C> {
    /// The identifier. No other operation has it.
    pub id: u64,
    /// The command.
    pub command: C,
}

/// The answer to an operation.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Response<O> {
    /// The operation has taken effect.
    Done {
        /// Its identifier.
        id: u64,
        /// The result.
        output: O,
    },
    /// The node has too many operations without an answer. This one does not take effect.
    Busy {
        /// Its identifier.
        id: u64,
    },
    /// The node does not lead. The operation does not take effect.
    NotLeader {
        /// Its identifier.
        id: u64,
        /// The leader, if the node knows one.
        leader: Option<NodeId>,
    },
}

/// An operation in the log, with the node that answers the client.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Proposal<C> {
    node: NodeId,
    operation: Operation<C>,
}

impl<C> Proposal<C> {
    fn id(&self) -> u64 {
        self.operation.id
    }
}

/// An operation of a state machine in the log.
type ProposalOf<S> = Proposal<<S as StateMachine>::Command>;

impl<L: ReplicatedLog<ProposalOf<S>>, S: StateMachine + Default> Core for Server<L, S> {
    type Config = Config<L::Config>;
    type Message = L::Message;
    type Record = L::Record;
    type Request = Operation<S::Command>;
    type Reply = Response<S::Output>;
    type Timer = L::Timer;

    fn recover(config: &Self::Config, records: &[Self::Record]) -> (Self, Effects<Self>) {
        let (log, effects) = L::recover(&config.log, records);
        let mut server = Self {
            id: config.id,
            snapshot_every: config.snapshot_every,
            log,
            machine: S::default(),
            applied: 0,
            saved: 0,
            waiting: BTreeSet::new(),
            queries: BTreeMap::new(),
        };
        let effects = server.carry_out(effects);
        (server, effects)
    }

    fn step(&mut self, now: Time, input: Input<Self>) -> Effects<Self> {
        let input = match input {
            Input::Receive { from, message } => Input::Receive { from, message },
            Input::Fired(timer) => Input::Fired(timer),
            Input::Request(Operation { id, command }) if self.machine.query(&command).is_some() => {
                self.queries.insert(id, command);
                Input::Request(Request::Read(vec![id]))
            }
            Input::Request(operation) => {
                self.waiting.insert(operation.id);
                Input::Request(Request::Propose([Proposal { node: self.id, operation }].into()))
            }
        };
        self.step_log(now, input)
    }

    fn compact(records: &mut Vec<Self::Record>) {
        L::compact(records);
    }
}

impl<L: ReplicatedLog<ProposalOf<S>>, S: StateMachine + Default> Server<L, S> {
    /// Returns the state machine.
    pub fn machine(&self) -> &S {
        &self.machine
    }

    /// Returns the node of the log.
    pub fn log(&self) -> &L {
        &self.log
    }

    /// Hands the leadership over to another node, if this one leads. The effects are carried out like those of a step.
    pub fn transfer(&mut self, now: Time, to: NodeId) -> Effects<Self> {
        self.step_log(now, Input::Request(Request::Transfer(to)))
    }

    /// Changes the members of the cluster to these, if this node leads: see [`Request::SetMembers`]. The effects are
    /// carried out like those of a step.
    pub fn set_members(&mut self, now: Time, voters: BTreeSet<NodeId>, learners: BTreeSet<NodeId>) -> Effects<Self> {
        self.step_log(now, Input::Request(Request::SetMembers { voters, learners }))
    }

    fn step_log(&mut self, now: Time, input: Input<L>) -> Effects<Self> {
        let effects = self.log.step(now, input);
        let mut effects = self.carry_out(effects);
        if self.applied - self.saved >= self.snapshot_every.max(1) {
            self.saved = self.applied;
            let snapshot = postcard::to_allocvec(&self.machine).expect("a state machine can be serialised");
            postcard::from_bytes::<S>(&snapshot).expect("postcard can read the state machine: see `StateMachine`");
            let snapshot = snapshot.into();
            let compacted = self.log.step(now, Input::Request(Request::Compact { index: self.applied, snapshot }));
            effects = effects.then(self.carry_out(compacted));
        }
        if !self.log.leads() {
            // Another node may lose these operations, so they may never be answered.
            self.waiting.clear();
        }
        effects
    }

    /// Passes the effects of the log on, and applies what is committed.
    fn carry_out(&mut self, mut effects: Effects<L>) -> Effects<Self> {
        let early = effects.take_early();
        let mut written = MemoryLog::new();
        let outputs = effects.release(&mut written).unwrap_or_default();
        let records = written.durable().iter().cloned();
        let mut all = records.fold(Effects::none(), Effects::write);
        for output in early {
            all = match output {
                Output::Send { to, message } => all.send_early(to, message),
                output => self.pass_on(all, output),
            };
        }
        outputs.into_iter().fold(all, |all, output| self.pass_on(all, output))
    }

    fn pass_on(&mut self, effects: Effects<Self>, output: Output<L>) -> Effects<Self> {
        match output {
            Output::Send { to, message } => effects.send(to, message),
            Output::Arm { timer, wait } => effects.arm(timer, wait),
            Output::Disarm(timer) => effects.disarm(timer),
            Output::Reply(Reply::Restored { index, snapshot }) => {
                self.machine = postcard::from_bytes(&snapshot).expect("the snapshot is of this state machine");
                (self.applied, self.saved) = (index, index);
                effects
            }
            Output::Reply(Reply::Committed { first, commands }) => {
                (first..).zip(commands).fold(effects, |all, (index, proposal)| self.apply(all, index, proposal))
            }
            Output::Reply(Reply::NotLeader { commands, leader }) => {
                self.refuse(effects, commands.iter().map(Proposal::id), |id| Response::NotLeader { id, leader })
            }
            Output::Reply(Reply::Busy(commands)) => {
                self.refuse(effects, commands.iter().map(Proposal::id), |id| Response::Busy { id })
            }
            Output::Reply(Reply::ReadsBusy(reads)) => self.refuse(effects, reads, |id| Response::Busy { id }),
            Output::Reply(Reply::Readable(reads)) => {
                reads.into_iter().fold(effects, |all, id| self.answer_query(all, id))
            }
            Output::Reply(Reply::ReadRefused { reads, leader }) => {
                self.refuse(effects, reads, |id| Response::NotLeader { id, leader })
            }
        }
    }

    /// Forgets operations that the log has refused, and answers their clients.
    fn refuse(
        &mut self,
        effects: Effects<Self>,
        ids: impl IntoIterator<Item = u64>,
        response: impl Fn(u64) -> Response<S::Output>,
    ) -> Effects<Self> {
        ids.into_iter().fold(effects, |all, id| {
            self.waiting.remove(&id);
            self.queries.remove(&id);
            all.reply(response(id))
        })
    }

    /// Answers an operation that changes nothing.
    fn answer_query(&mut self, effects: Effects<Self>, id: u64) -> Effects<Self> {
        let Some(command) = self.queries.remove(&id) else { return effects };
        // By now, the command may change something. Then the client must ask again.
        effects
            .reply(self.machine.query(&command).map_or(Response::Busy { id }, |output| Response::Done { id, output }))
    }

    fn apply(&mut self, effects: Effects<Self>, index: u64, proposal: Option<ProposalOf<S>>) -> Effects<Self> {
        self.applied = index;
        let Some(Proposal { node, operation: Operation { id, command } }) = proposal else { return effects };
        let output = self.machine.apply(&command);
        if node == self.id && self.waiting.remove(&id) { effects.reply(Response::Done { id, output }) } else { effects }
    }
}

//! A node of a replicated log with its state machine.

mod background;
#[cfg(feature = "drive")]
mod change;

pub use background::Prepared;

use super::nested::{self, Names};
use super::upgrade::migration_by;
use super::{
    Batch, Bytes, Fingerprint, Operation, Proposal, ReplicatedLog, Reply, Request, Schema, Service, StateMachine,
    Status, Task, discard, snapshot,
};
use background::Snapshots;
use proofmark_core::{Core, Effects, Input, MemoryLog, NodeId, Time, Wait};
use proofmark_protocols::internal::{new_proposal, proposal_id, split_proposal};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::convert::identity;
use std::fmt::Debug;
use std::time::Duration;

/// A node of a replicated log with its state machine.
///
/// The answer to every operation is that of one state machine, which no fault splits or turns back: clients see a
/// linearizable object. Answers depend only on committed entries, so they do not wait for this node's disk.
///
/// Commands that change nothing take no entry in the log, if [`StateMachine::query`] answers them.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server<L, S: StateMachine> {
    id: NodeId,
    snapshot_every: u64,
    log: L,
    machine: S,
    /// The index of the last entry that was applied.
    ///
    /// Invariant: entries are applied in order, each once, and no snapshot takes it back. All builds assert that.
    applied: u64,
    /// The index of the last snapshot that the log was given.
    ///
    /// Invariant: `saved <= applied`.
    saved: u64,
    /// The size of the last snapshot. The first one is read back, unless one was restored.
    snapshot_bytes: Option<usize>,
    /// The work on snapshots in the background, if the log, the state machine and the configuration allow it.
    snapshots: Option<Box<Snapshots<S>>>,
    /// The operations of clients that wait for an answer from this node.
    waiting: BTreeSet<u64>,
    /// Operations that change nothing and wait until the log confirms that this node leads.
    queries: BTreeMap<u64, S::Command>,
}

/// The configuration of a server.
#[derive(Clone, Debug)]
pub struct Config<L> {
    /// The node. [`Core::recover`] refuses a log that is configured for another one.
    pub id: NodeId,
    /// The configuration of its log.
    pub log: L,
    /// The number of entries after which the log is given a new snapshot of the state machine. Any number is safe
    /// together with [`Service::checkpoint`]. Checkpoints compact the log too, so `u64::MAX` then saves work.
    pub snapshot_every: u64,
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
    /// The node has lost the leadership. The operation may still take effect.
    Unknown {
        /// Its identifier.
        id: u64,
    },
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

    /// # Panics
    /// If the configuration of the log is invalid, or is that of another node. Also if the versions of an
    /// [`Upgrade`](super::Upgrade) do not fit together, or the snapshot is of another state machine.
    fn recover(config: &Self::Config, records: &[Self::Record]) -> (Self, Effects<Self>) {
        Self::recover_with(config, records, None)
    }

    fn step(&mut self, now: Time, input: Input<Self>) -> Effects<Self> {
        let mut effects = Effects::none();
        self.step_into(now, input, &mut effects);
        effects
    }

    fn step_into(&mut self, now: Time, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Receive { from, message } => self.step_log(now, Input::Receive { from, message }, effects),
            Input::Fired(timer) => self.step_log(now, Input::Fired(timer), effects),
            Input::Request(operation) => self.submit(now, [operation], effects),
        }
    }

    fn compact(records: &mut Vec<Self::Record>) {
        L::compact(records);
    }
}

impl<L: ReplicatedLog<ProposalOf<S>>, S: StateMachine + Default> Service for Server<L, S> {
    type Command = S::Command;
    type Output = S::Output;

    fn recover_from_checkpoint<E>(
        config: &Self::Config,
        mut records: Vec<Self::Record>,
        read_log: impl FnOnce(&mut Vec<Self::Record>) -> Result<(), E>,
    ) -> Result<(Self, Effects<Self>), E> {
        let decoded = Self::take_snapshot(config, &mut records);
        read_log(&mut records)?;
        Ok(Self::recover_with(config, &records, decoded))
    }

    fn submit(&mut self, now: Time, operations: impl IntoIterator<Item = Self::Request>, effects: &mut Effects<Self>) {
        let mut reads = Vec::new();
        let mut proposals = Batch::new();
        for operation in operations {
            if self.writes(&operation.command) {
                self.waiting.insert(operation.id);
                proposals.push(new_proposal(self.id, operation));
            } else {
                reads.push(operation.id);
                self.queries.insert(operation.id, operation.command);
            }
        }
        // Reads go first, so that followers confirm them before they wait for their disks.
        if !reads.is_empty() {
            self.step_log(now, Input::Request(Request::Read(reads)), effects);
        }
        if !proposals.is_empty() {
            self.step_log(now, Input::Request(Request::Propose(proposals)), effects);
        }
    }

    fn writes(&self, command: &S::Command) -> bool {
        !self.machine.is_query(command)
    }

    fn status(&self) -> Status {
        self.log.status()
    }

    fn checkpoint(&mut self, now: Time, effects: &mut Effects<Self>) -> Vec<Self::Record> {
        self.checkpoint_with_snapshot(now, effects).0
    }

    fn begin_checkpoint(&mut self, now: Time, effects: &mut Effects<Self>) -> Task<Vec<Self::Record>> {
        self.checkpoint_task(now, effects).unwrap_or_else(|| {
            let (records, snapshot) = self.checkpoint_with_snapshot(now, effects);
            Box::new(move || {
                // The checkpoint replaces the log, and some serde attributes make only some states unreadable.
                read_back::<S>(&snapshot);
                records
            })
        })
    }

    fn postpones_checkpoint(&self) -> bool {
        self.is_replaying() || self.snapshots.as_deref().is_some_and(Snapshots::keeps_log)
    }

    fn maintain(&mut self, now: Time, effects: &mut Effects<Self>) -> Option<Task<Prepared<L::Message>>> {
        self.maintain_snapshots(now, effects)
    }

    fn screen(&mut self, now: Time, from: NodeId, message: &mut L::Message) -> Option<Task<Prepared<L::Message>>> {
        self.screen_message(now, from, message)
    }

    fn finish(&mut self, prepared: Prepared<L::Message>) -> Option<(NodeId, L::Message)> {
        self.finish_task(prepared)
    }

    fn take_installed(&mut self) -> Option<Vec<L::Record>> {
        self.installed_checkpoint()
    }

    fn configured_node(&self) -> Option<NodeId> {
        Some(self.id)
    }

    fn fingerprint(&self) -> Option<Fingerprint> {
        self.log.fingerprint()
    }

    fn schema() -> Option<Schema> {
        Some(Schema::of::<S>())
    }

    fn check_snapshot(config: &Self::Config, records: &[Self::Record]) -> Result<(), String> {
        let (mut log, _) = L::recover(&config.log, records);
        let Some((1.., snapshot)) = log.snapshot_storage().map(|storage| storage.current()) else { return Ok(()) };
        match snapshot::decode::<S>(snapshot)? {
            (_, []) => Ok(()),
            _ => Err("the snapshot is not of this state machine: bytes follow the state".to_owned()),
        }
    }

    fn version_of_state(&self) -> u32 {
        self.machine.version_of_state()
    }

    fn migration_by(&self, command: &S::Command) -> Option<u32> {
        migration_by(&self.machine, command)
    }

    /// A follower waits for its leader. A leader, and a node without one, wait for the voters.
    fn postpone_timeouts(&mut self, slow_peers: &BTreeSet<NodeId>, _: Duration) -> Vec<L::Timer> {
        let Status { leader, voters, .. } = self.status();
        let waits = match leader {
            Some(leader) if leader != self.id => slow_peers.contains(&leader),
            _ => !voters.is_disjoint(slow_peers),
        };
        if waits { self.log.election_timers() } else { Vec::new() }
    }

    fn strip_retransmission(message: &mut L::Message) -> bool {
        L::strip_retransmission(message)
    }

    fn hand_over(&mut self, now: Time, to: &[NodeId], effects: &mut Effects<Self>) -> bool {
        let Status { voters, match_index, .. } = self.status();
        let others = match_index.into_iter().filter(|(id, _)| *id != self.id && voters.contains(id) && to.contains(id));
        let Some((successor, _)) = others.max_by_key(|(_, index)| *index) else { return false };
        self.step_log(now, Input::Request(Request::Transfer(successor)), effects);
        true
    }

    fn leader_failed(&mut self, now: Time, wait: Wait, effects: &mut Effects<Self>) {
        let stepped = self.log.leader_failed(now, wait);
        self.carry_out(stepped, effects);
    }

    #[cfg(feature = "drive")]
    fn change_members(
        &mut self,
        now: Time,
        change: &mut super::Change,
        peers: &super::Peers,
        effects: &mut Effects<Self>,
    ) -> Result<std::task::Poll<()>, super::AdminError> {
        self.continue_change(now, change, peers, effects)
    }
}

impl<L: ReplicatedLog<ProposalOf<S>>, S: StateMachine + Default> Server<L, S> {
    /// Returns the state machine.
    pub fn machine(&self) -> &S {
        &self.machine
    }

    /// Returns the state machine, for work that changes no result, or to plant a bug.
    #[cfg(feature = "kv")]
    pub(crate) fn machine_mut(&mut self) -> &mut S {
        &mut self.machine
    }

    /// Returns the node of the log.
    pub fn log(&self) -> &L {
        &self.log
    }

    /// Hands the leadership over to another node, if this one leads. The effects are carried out like those of a step.
    pub fn transfer(&mut self, now: Time, to: NodeId) -> Effects<Self> {
        self.request(now, Request::Transfer(to))
    }

    /// Changes the members of the cluster to these, if this node leads: see [`Request::SetMembers`]. The effects are
    /// carried out like those of a step.
    pub fn set_members(&mut self, now: Time, voters: BTreeSet<NodeId>, learners: BTreeSet<NodeId>) -> Effects<Self> {
        self.request(now, Request::SetMembers { voters, learners })
    }

    /// Recovers from records whose snapshot may be a placeholder for the `decoded` state machine with its index.
    fn recover_with(
        config: &Config<L::Config>,
        records: &[L::Record],
        decoded: Option<(u64, S)>,
    ) -> (Self, Effects<Self>) {
        if const { S::LATEST_VERSION > 1 } {
            Schema::of::<S>().validate().unwrap_or_else(|problem| panic!("{problem}"));
        }
        let (mut log, effects) = L::recover(&config.log, records);
        // Two servers with one identifier would answer their clients with the results of each other's operations.
        if let Some(other) = log.node_id().filter(|id| *id != config.id) {
            panic!("invalid server configuration: `id` is {}, but `log` is for node {other}; use the same", config.id);
        }
        let in_background = Self::keeps_clones(config) && log.snapshot_storage().is_some();
        let mut server = Self {
            id: config.id,
            snapshot_every: config.snapshot_every,
            log,
            machine: S::default(),
            applied: 0,
            saved: 0,
            snapshot_bytes: None,
            snapshots: in_background.then(Box::default),
            waiting: BTreeSet::new(),
            queries: BTreeMap::new(),
        };
        let mut all = Effects::none();
        server.inspect_recovered();
        server.set_decoded(decoded);
        server.carry_out(effects, &mut all);
        server.set_decoded(None);
        // A follower that needs a snapshot gets no new entries until it has installed that.
        if let Some(storage) = server.log.snapshot_storage() {
            storage.free_compacted();
        }
        if cfg!(debug_assertions) {
            server.check_invariants();
        }
        (server, all)
    }

    pub(crate) fn request(&mut self, now: Time, request: Request<ProposalOf<S>>) -> Effects<Self> {
        let mut effects = Effects::none();
        self.step_log(now, Input::Request(request), &mut effects);
        effects
    }

    fn step_log(&mut self, now: Time, input: Input<L>, effects: &mut Effects<Self>) {
        let led = self.log.leads();
        let stepped = self.log.step(now, input);
        self.carry_out(stepped, effects);
        if self.applied - self.saved >= self.snapshot_every.max(1) {
            let request = Request::Compact { index: self.applied, snapshot: self.snapshot() };
            let compacted = self.log.step(now, Input::Request(request));
            self.carry_out(compacted, effects);
        }
        if led && !self.log.leads() {
            // The next leader may commit these operations or drop them.
            for id in std::mem::take(&mut self.waiting) {
                effects.push_early_reply(Response::Unknown { id });
            }
        }
        if cfg!(debug_assertions) {
            self.check_invariants();
        }
    }

    /// Checks the server without its log, which checks itself. No bug that is planted in the log breaks these.
    fn check_invariants(&self) {
        assert!(self.saved <= self.applied, "a snapshot is ahead of the state machine");
        if let Some(snapshots) = &self.snapshots {
            snapshots.check_invariants(self.applied);
        }
    }

    fn checkpoint_with_snapshot(&mut self, now: Time, effects: &mut Effects<Self>) -> (Vec<L::Record>, Bytes) {
        let index = self.applied;
        let snapshot = self.snapshot();
        self.compact_in_memory(now, snapshot.clone(), effects);
        (self.log.checkpoint(index, snapshot.clone()), snapshot)
    }

    fn snapshot(&mut self) -> Bytes {
        self.saved = self.applied;
        // A buffer that grows is copied several times, while the node takes no other step.
        let buffer = Vec::with_capacity(self.snapshot_bytes.map_or(0, |bytes| bytes + bytes / 4));
        let snapshot = snapshot::encode_into(&self.machine, buffer);
        if self.snapshot_bytes.replace(snapshot.len()).is_none() {
            read_back::<S>(&snapshot);
        }
        snapshot.into()
    }

    /// Gives the log a snapshot of the last applied entry. The records of that step are left out: until a checkpoint is
    /// durable, the disk keeps the entries instead.
    fn compact_in_memory(&mut self, now: Time, snapshot: Bytes, effects: &mut Effects<Self>) {
        let compacted = self.log.step(now, Input::Request(Request::Compact { index: self.applied, snapshot }));
        let mut outputs = Effects::none();
        compacted.release(&mut MemoryLog::new()).into_iter().flatten().for_each(|output| outputs.push(output));
        self.carry_out(outputs, effects);
        self.drop_old_clones();
    }

    /// Passes the effects of the log on, and applies what is committed.
    fn carry_out(&mut self, of_log: Effects<L>, effects: &mut Effects<Self>) {
        let filter = self.placeholder_filter();
        let message = |mut message| {
            if let Some(withhold) = filter {
                withhold(&mut message);
            }
            message
        };
        let names = Names { message, record: identity, timer: identity };
        nested::pass_on_as(of_log, effects, &names, |reply, effects| self.take_reply(reply, effects));
    }

    fn take_reply(&mut self, reply: Reply<ProposalOf<S>>, effects: &mut Effects<Self>) {
        match reply {
            Reply::Restored { index, snapshot } => {
                assert!(index >= self.applied, "a snapshot would undo applied entries");
                let machine = match &mut self.snapshots {
                    Some(snapshots) => snapshots.restore(index, &snapshot),
                    None => decode(&snapshot),
                };
                discard(std::mem::replace(&mut self.machine, machine));
                self.applied = index;
                self.saved = index;
                self.snapshot_bytes = Some(snapshot.len());
            }
            Reply::Committed { first, commands } => {
                assert!(first == self.applied + 1, "entries would be applied out of order");
                let backlog = self.snapshots.as_deref().map_or(0, Snapshots::backlog);
                for (index, proposal) in (first..).zip(commands) {
                    self.apply(index, proposal, effects);
                    if index < backlog {
                        self.trim_backlog(effects);
                    }
                }
                self.store_commit(effects);
            }
            Reply::NotLeader { commands, leader } => {
                self.refuse(commands.iter().map(proposal_id), |id| Response::NotLeader { id, leader }, effects);
            }
            Reply::Busy(commands) => {
                self.refuse(commands.iter().map(proposal_id), |id| Response::Busy { id }, effects);
            }
            Reply::ReadsBusy(reads) => self.refuse(reads, |id| Response::Busy { id }, effects),
            Reply::Readable(reads) => reads.into_iter().for_each(|id| self.answer_query(id, effects)),
            Reply::ReadRefused { reads, leader } => {
                self.refuse(reads, |id| Response::NotLeader { id, leader }, effects);
            }
        }
    }

    /// Forgets operations that the log has refused, and answers their clients.
    fn refuse(
        &mut self,
        ids: impl IntoIterator<Item = u64>,
        response: impl Fn(u64) -> Response<S::Output>,
        effects: &mut Effects<Self>,
    ) {
        for id in ids {
            self.waiting.remove(&id);
            self.queries.remove(&id);
            effects.push_early_reply(response(id));
        }
    }

    /// Answers an operation that changes nothing.
    fn answer_query(&mut self, id: u64, effects: &mut Effects<Self>) {
        let Some(command) = self.queries.remove(&id) else { return };
        // By now, the command may change something. Then the client must ask again.
        let output = self.machine.query(&command);
        effects.push_early_reply(output.map_or(Response::Busy { id }, |output| Response::Done { id, output }));
    }

    fn apply(&mut self, index: u64, proposal: Option<ProposalOf<S>>, effects: &mut Effects<Self>) {
        self.applied = index;
        let Some((node, Operation { id, command })) = proposal.map(split_proposal) else { return };
        let output = self.machine.apply(&command);
        if node == self.id && self.waiting.remove(&id) {
            effects.push_early_reply(Response::Done { id, output });
        }
    }
}

fn decode<S: StateMachine>(snapshot: &[u8]) -> S {
    snapshot::decode(snapshot).unwrap_or_else(|problem| panic!("{problem}")).0
}

fn read_back<S: StateMachine>(snapshot: &[u8]) {
    snapshot::decode::<S>(snapshot).expect("postcard can read the state machine: see `StateMachine`");
}

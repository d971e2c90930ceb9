//! A cluster that a test drives step by step, to show defects of raft-rs itself (`DEFECTS.md`).

use proofmark_conform::outcome::ConformVerdict;
use proofmark_raft_rs::parts::{Disk, Machine};
use proofmark_raft_rs::sample::{Registers, SampleDisk};
use proofmark_raft_rs::sim::{Finding, History, Operation, wrong_answer};
use proofmark_raft_rs::{Recorder, Trace};
use protobuf::Message as _;
use raft::eraftpb::{ConfChange, ConfState, Entry, EntryType, Message};
use raft::{Config, StateRole};
use slog::{Discard, Logger, o};

/// Recorded nodes, numbered from 1, and the history of their clients.
pub(crate) struct Cluster {
    /// Decides which messages are delivered.
    pub(crate) delivers: fn(&Message) -> bool,
    /// The messages that were not.
    pub(crate) undelivered: Vec<Message>,
    nodes: Vec<Node>,
    config: Config,
    trace: Trace,
    history: History<Operation, Vec<u8>>,
}

/// A node and its application.
pub(crate) struct Node {
    pub(crate) raft: Recorder<SampleDisk>,
    /// Whether the disk syncs. While it does not, only the messages of `Ready::messages` are sent.
    pub(crate) syncs: bool,
    /// The number of the last ready, if it is not synced.
    unsynced: Option<u64>,
    /// Messages that wait for the sync.
    waiting: Vec<Message>,
    registers: Registers,
    applied: u64,
    /// The answer to the latest command or query.
    answer: Option<Vec<u8>>,
}

impl Cluster {
    pub(crate) fn new(voters: &[u64], learners: &[u64], config: Config) -> Self {
        let trace = Trace::in_memory();
        let members = ConfState { voters: voters.to_vec(), learners: learners.to_vec(), ..ConfState::default() };
        let start = |id: &u64| Node::start(*id, &config, SampleDisk::with_members(members.clone()), &trace);
        let nodes = voters.iter().chain(learners).map(start).collect();
        Self { delivers: |_| true, undelivered: Vec::new(), nodes, config, trace, history: History::new() }
    }

    pub(crate) fn node(&mut self, id: u64) -> &mut Node {
        &mut self.nodes[id as usize - 1]
    }

    pub(crate) fn leaders(&self) -> Vec<u64> {
        let nodes = self.nodes.iter().map(|node| &node.raft.node().raft);
        nodes.filter(|raft| raft.state == StateRole::Leader).map(|raft| raft.id).collect()
    }

    /// Handles readies and delivers messages until there are none.
    pub(crate) fn settle(&mut self) {
        loop {
            let sent: Vec<_> = self.nodes.iter_mut().flat_map(Node::handle_readies).collect();
            if sent.is_empty() {
                return;
            }
            for message in sent {
                if (self.delivers)(&message) {
                    // A node refuses the responses of one that was removed.
                    self.node(message.to).raft.step(message).ok();
                } else {
                    self.undelivered.push(message);
                }
            }
        }
    }

    pub(crate) fn campaign(&mut self, id: u64) {
        self.node(id).raft.campaign().unwrap();
        self.settle();
        assert!(self.leaders().contains(&id));
    }

    /// Advances all clocks together, so there is no drift.
    pub(crate) fn tick(&mut self, ticks: usize) {
        for _ in 0..ticks {
            for node in &mut self.nodes {
                node.raft.tick();
            }
            self.settle();
        }
    }

    /// Crashes a node, which loses what it has not synced, and starts it again.
    pub(crate) fn restart(&mut self, id: u64) {
        let disk = self.node(id).raft.store().clone().crash(0);
        *self.node(id) = Node::start(id, &self.config, disk, &self.trace);
    }

    /// Sets a register to 1, and returns whether the write is acknowledged.
    pub(crate) fn write(&mut self, id: u64, register: u8) -> bool {
        let command = Registers::write(register, 1);
        let propose = |raft: &mut Recorder<_>| raft.propose(Vec::new(), command.clone()).unwrap();
        self.request(id, Operation::Command(command.clone()), propose).is_some()
    }

    /// Reads a register with `read_index`.
    pub(crate) fn read(&mut self, id: u64, register: u8) -> Option<u64> {
        let answer = self.request(id, Operation::Query(vec![register]), |raft| raft.read_index(vec![register]))?;
        Some(u64::from_le_bytes(answer.try_into().unwrap()))
    }

    /// Returns the evidence that our checks name: first that of the trace, then that of the history.
    pub(crate) fn evidence(&self) -> Vec<String> {
        let of_trace = Finding::of_trace(&self.trace.text());
        assert!(of_trace.is_some() || self.trace.check().unwrap().verdict == ConformVerdict::Ok);
        let findings = of_trace.into_iter().chain(wrong_answer(Registers::default(), &self.history));
        findings.inspect(|found| println!("{found:?}")).map(|found| found.evidence).collect()
    }

    fn request(
        &mut self,
        id: u64,
        operation: Operation,
        submit: impl FnOnce(&mut Recorder<SampleDisk>),
    ) -> Option<Vec<u8>> {
        let operation = self.history.invoke(operation);
        self.node(id).answer = None;
        submit(&mut self.node(id).raft);
        self.settle();
        let answer = self.node(id).answer.take()?;
        self.history.respond(operation, answer.clone());
        Some(answer)
    }
}

impl Node {
    fn start(id: u64, config: &Config, disk: SampleDisk, trace: &Trace) -> Self {
        let config = Config { id, ..config.clone() };
        let raft = Recorder::new(&config, disk, &Logger::root(Discard, o!()), trace).unwrap();
        let registers = Registers::default();
        Self { raft, syncs: true, unsynced: None, waiting: Vec::new(), registers, applied: 0, answer: None }
    }

    /// Returns the messages that may be sent.
    fn handle_readies(&mut self) -> Vec<Message> {
        let (mut sent, trace) = (Vec::new(), self.raft.trace());
        loop {
            if let Some(number) = self.unsynced.take_if(|_| self.syncs) {
                self.raft.mut_store().sync(number);
                trace.synced(number);
                self.raft.on_persist_ready(number);
                sent.append(&mut self.waiting);
            }
            if !self.raft.has_ready() {
                break;
            }
            let mut ready = self.raft.ready();
            sent.append(&mut ready.take_messages());
            self.waiting.append(&mut ready.take_persisted_messages());
            self.raft.mut_store().write(&ready);
            self.unsynced = Some(ready.number());
            let (committed, queries) = (ready.take_committed_entries(), ready.take_read_states());
            self.raft.advance_append_async(ready);
            for entry in &committed {
                self.apply(entry);
            }
            self.raft.advance_apply();
            for read in queries {
                assert!(read.index <= self.applied, "no schedule lets a read wait");
                self.answer = Some(self.registers.read(&read.request_ctx));
            }
        }
        for message in &sent {
            trace.sent(message);
        }
        sent
    }

    fn apply(&mut self, entry: &Entry) {
        if entry.get_entry_type() == EntryType::EntryConfChange {
            self.raft.apply_conf_change(&ConfChange::parse_from_bytes(&entry.data).unwrap()).unwrap();
        } else if !entry.data.is_empty() {
            self.answer = Some(self.registers.apply(&entry.data));
        }
        self.applied = entry.index;
        self.raft.trace().applied(entry.index, self.registers.digest());
    }
}

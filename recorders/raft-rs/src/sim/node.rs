//! A simulated node: it hands what is ready to its storage, its transport and its state machine.

use super::crash_points::{CrashPoints, Risk};
use crate::configuration::change_in;
use crate::parts::{Disk, Envelope, Machine, System, Transport};
use crate::recorder::Recorder;
use crate::trace::NodeTrace;
use proofmark_raft_runs::Trace;
use proofmark_raft_runs::sim::Purpose;

use raft::eraftpb::{ConfState, Entry, Message, Snapshot};
use raft::{Config, ReadState, Ready, StateRole};
use slog::{Discard, Logger, o};
use std::collections::VecDeque;

/// A node, and what it has done since it was last asked.
pub(super) struct Node<S: System> {
    pub(super) config: Config,
    /// Whether the node goes on while its disk syncs.
    pub(super) is_pipelined: bool,
    state: State<S::Disk>,
    transport: S::Transport,
    machine: S::Machine,
    trace: NodeTrace,
    /// The index of the last entry that the state machine has.
    applied: u64,
    /// The voters and learners at that entry.
    members: ConfState,
    /// Whether the members have changed since the latest snapshot. A new member refuses one that does not name it.
    is_outdated: bool,
    /// Readies that the disk has not synced.
    unsynced: VecDeque<(u64, Risk)>,
    crash_points: CrashPoints,
    /// Number of ticks until the disk can sync again.
    delay: u64,
    /// The ready whose sync the node waits for, if it is not pipelined. It does nothing else meanwhile.
    blocked_on: Option<Ready>,
    /// Reads that wait for the state machine.
    reads: Vec<ReadState>,
    timeout: Option<ElectionTimeout>,
    pub(super) done: Done,
}

/// The election timeout that a node has drawn for a term and a role.
#[derive(Clone, Copy)]
struct ElectionTimeout {
    term: u64,
    role: StateRole,
    ticks: usize,
}

enum State<D: Disk> {
    Up(Box<Recorder<D>>),
    /// A node that has never started has no disk.
    Down(Option<D>),
}

/// Steps that a node has taken.
#[derive(Default)]
pub(super) struct Done {
    /// Messages that have left.
    pub(super) sent: Vec<Envelope>,
    /// Commands that were applied, by the number of the operation, with the answers.
    pub(super) answers: Vec<(u64, Vec<u8>)>,
    /// Reads that can be answered now, by the number of the operation, with the index that they must see.
    pub(super) reads: Vec<u64>,
    pub(super) restored: u64,
    pub(super) changes: u64,
    pub(super) slow_writes: u64,
    pub(super) interrupted_writes: u64,
}

impl<S: System> Node<S> {
    /// Returns a node that has not started yet.
    pub(super) fn new(system: &S, config: Config, crash_points: CrashPoints, trace: &Trace) -> Self {
        let id = config.id;
        Self {
            is_pipelined: false,
            state: State::Down(None),
            transport: system.transport(id),
            machine: system.machine(id),
            trace: NodeTrace::new(trace, id),
            applied: 0,
            members: ConfState::default(),
            is_outdated: false,
            unsynced: VecDeque::new(),
            crash_points,
            delay: 0,
            blocked_on: None,
            reads: Vec::new(),
            timeout: None,
            done: Done::default(),
            config,
        }
    }

    /// Returns the node, if it runs.
    pub(super) fn up(&mut self) -> Option<&mut Recorder<S::Disk>> {
        match &mut self.state {
            State::Up(recorder) => Some(recorder),
            State::Down(_) => None,
        }
    }

    pub(super) const fn is_up(&self) -> bool {
        matches!(self.state, State::Up(_))
    }

    pub(super) const fn is_blocked(&self) -> bool {
        self.blocked_on.is_some()
    }

    pub(super) fn leads(&self) -> bool {
        matches!(&self.state, State::Up(recorder) if recorder.raft.state == StateRole::Leader)
    }

    /// Starts the node with what its disk has.
    pub(super) fn start(&mut self, system: &S, trace: &Trace) {
        let State::Down(disk) = &mut self.state else { return };
        let disk = disk.take().unwrap_or_else(|| system.disk(self.config.id, &super::VOTERS));
        let snapshot = disk.latest();
        self.transport = system.transport(self.config.id);
        self.applied = self.machine.restart(snapshot.get_metadata().index, &snapshot.data);
        let logger = Logger::root(Discard, o!());
        let config = Config { applied: self.applied, ..self.config.clone() };
        let recorder = Recorder::new(&config, disk, &logger, trace)
            .unwrap_or_else(|error| panic!("node {} cannot start: {error}", config.id));
        self.members = recorder.raft.prs().conf().to_conf_state();
        self.state = State::Up(Box::new(recorder));
        self.wait_for_leader();
    }

    /// Crashes the node. Up to two unsynced writes survive.
    pub(super) fn crash(&mut self) {
        self.stop(self.crash_points.schedule().rng(Purpose::Survivors, &[self.config.id]).below(3) as usize);
    }

    /// Stops the node. Its disk keeps what was synced, and so many of the writes after it.
    fn stop(&mut self, survivors: usize) {
        if let State::Up(recorder) = &self.state {
            self.state = State::Down(Some(recorder.store().clone().crash(survivors)));
            self.unsynced.clear();
            self.reads.clear();
            (self.delay, self.blocked_on) = (0, None);
        }
    }

    /// Calls the node, then does what is ready. Returns nothing if the node is down or blocked.
    pub(super) fn call<R>(&mut self, call: impl FnOnce(&mut Recorder<S::Disk>) -> R) -> Option<R> {
        if self.is_blocked() {
            return None;
        }
        let result = call(self.up()?);
        self.process();
        Some(result)
    }

    /// A message arrives. The library refuses some, which is no fault.
    pub(super) fn receive(&mut self, message: Message) {
        let message = self.transport.receive(message);
        self.call(|recorder| recorder.step(message).ok());
    }

    /// A tick passes for the disk. Unless it is slow, it syncs the oldest writes.
    pub(super) fn disk_syncs(&mut self, writes: usize) {
        self.delay = self.delay.saturating_sub(1);
        if self.delay > 0 {
            return;
        }
        if let Some(ready) = self.blocked_on.take() {
            self.finish(ready);
            return self.process();
        }
        let last = writes.min(self.unsynced.len());
        if let Some(number) = last.checked_sub(1).map(|at| self.unsynced[at].0) {
            self.sync(number);
            self.call(|recorder| recorder.on_persist_ready(number));
        }
    }

    /// Stores a snapshot of the state machine, once so many entries were applied or the members have changed.
    pub(super) fn compact(&mut self, after: u64) {
        if self.is_blocked() {
            return;
        }
        let after = if self.is_outdated { 1 } else { after };
        let (index, members) = (self.applied, self.members.clone());
        let data = self.machine.snapshot();
        let Some(recorder) = self.up() else { return };
        if index < recorder.store().latest().get_metadata().index + after {
            return;
        }
        let Ok(term) = recorder.raft.raft_log.term(index) else { return };
        let mut snapshot = Snapshot { data: data.into(), ..Snapshot::default() };
        let metadata = snapshot.mut_metadata();
        (metadata.index, metadata.term) = (index, term);
        metadata.set_conf_state(members);
        if self.with_disk(Risk::Compaction, |disk| disk.compact(snapshot)) {
            self.is_outdated = false;
        }
    }

    /// Answers a query from the state machine.
    pub(super) fn read(&self, query: &[u8]) -> Vec<u8> {
        self.machine.read(query)
    }

    fn process(&mut self) {
        while let Some(mut ready) = self.next_ready() {
            let (number, risk) = (ready.number(), Risk::of(&ready));
            // A leader's messages leave first, so that a crash can lose entries that it has sent.
            let sent = self.transport.ready(number, ready.take_messages(), ready.take_persisted_messages());
            self.send(sent);
            if !self.with_disk(risk, |disk| disk.write(&ready)) {
                break;
            }
            self.reads.append(&mut ready.take_read_states());
            self.unsynced.push_back((number, risk));
            if self.delay == 0 && risk != Risk::None {
                self.delay = self.crash_points.schedule().disk_delay_ms(self.config.id);
                self.done.slow_writes += u64::from(self.delay > 0);
            }
            if self.is_pipelined {
                self.continue_unsynced(ready);
            } else if self.delay > 0 {
                self.blocked_on = Some(ready);
            } else {
                self.finish(ready);
            }
        }
        self.answer_reads();
        self.wait_for_leader();
    }

    fn next_ready(&mut self) -> Option<Ready> {
        let is_blocked = self.is_blocked();
        self.up().filter(|recorder| !is_blocked && recorder.has_ready()).map(Recorder::ready)
    }

    /// Handles the rest of a ready that was written, without waiting for its sync.
    fn continue_unsynced(&mut self, mut ready: Ready) {
        let (number, snapshot) = (ready.number(), ready.snapshot().clone());
        self.apply(ready.take_committed_entries());
        self.advance(|recorder| recorder.advance_append_async(ready));
        self.advance_apply();
        if !snapshot.is_empty() {
            // Nothing can be applied to a snapshot that is not synced.
            self.sync(number);
            self.advance(|recorder| recorder.on_persist_ready(number));
            self.restore(&snapshot);
            self.advance_apply();
        }
    }

    /// Syncs a ready that was written, and handles the rest of it.
    fn finish(&mut self, mut ready: Ready) {
        let number = ready.number();
        self.sync(number);
        if !self.is_up() {
            return;
        }
        self.restore(ready.snapshot());
        self.apply(ready.take_committed_entries());
        if let Some(mut light) = self.advance(|recorder| recorder.advance_append(ready)) {
            let sent = self.transport.ready(number, light.take_messages(), Vec::new());
            self.send(sent);
            self.apply(light.take_committed_entries());
        }
        self.advance_apply();
    }

    /// Calls the disk. The node may crash before the call returns. Returns whether it still runs.
    fn with_disk(&mut self, risk: Risk, call: impl FnOnce(&mut S::Disk)) -> bool {
        let State::Up(recorder) = &mut self.state else { return false };
        if !self.crash_points.crashes_during(self.config.id, risk, || call(recorder.mut_store())) {
            return true;
        }
        self.crash();
        self.done.interrupted_writes += 1;
        false
    }

    fn advance_apply(&mut self) {
        let applied = self.applied;
        self.advance(|recorder| recorder.advance_apply_to(applied));
    }

    fn advance<R>(&mut self, call: impl FnOnce(&mut Recorder<S::Disk>) -> R) -> Option<R> {
        self.up().map(call)
    }

    fn sync(&mut self, number: u64) {
        let risk = self.unsynced.iter().filter(|(ready, _)| *ready <= number).map(|(_, risk)| *risk).max();
        if !self.with_disk(risk.unwrap_or(Risk::None), |disk| disk.sync(number)) {
            return;
        }
        self.trace.synced(number);
        self.unsynced.retain(|(ready, _)| *ready > number);
        let sent = self.transport.synced(number);
        self.send(sent);
    }

    fn send(&mut self, sent: Vec<Envelope>) {
        for envelope in sent {
            self.trace.sent(&envelope.message);
            self.done.sent.push(envelope);
        }
    }

    fn restore(&mut self, snapshot: &Snapshot) {
        if snapshot.is_empty() || !self.is_up() {
            return;
        }
        self.machine.restore(&snapshot.data);
        self.applied = snapshot.get_metadata().index;
        self.members = snapshot.get_metadata().get_conf_state().clone();
        self.trace.applied(self.applied, self.machine.digest());
        self.done.restored += 1;
    }

    fn apply(&mut self, entries: Vec<Entry>) {
        let id = self.config.id;
        for entry in entries {
            if let Some(change) = change_in(&entry) {
                if let Some(Ok(members)) = self.advance(|recorder| recorder.apply_conf_change(&change)) {
                    (self.members, self.is_outdated) = (members, true);
                    self.done.changes += 1;
                }
                // A leader that goes on after it was removed panics when its disk syncs.
                let is_member = |recorder: &mut Recorder<_>| recorder.raft.prs().get(id).is_some();
                if self.leads() && self.advance(is_member) == Some(false) {
                    return self.stop(usize::MAX);
                }
            } else if !entry.data.is_empty() {
                let answer = self.machine.apply(&entry.data);
                if let Ok(number) = entry.context.as_ref().try_into() {
                    self.done.answers.push((u64::from_le_bytes(number), answer));
                }
            }
            self.applied = entry.index;
            self.trace.applied(entry.index, self.machine.digest());
        }
    }

    /// A read is answered once the state machine has what was committed when it was asked.
    fn answer_reads(&mut self) {
        let applied = self.applied;
        for read in self.reads.extract_if(.., |read| read.index <= applied) {
            if let Ok(number) = read.request_ctx.as_slice().try_into() {
                self.done.reads.push(u64::from_le_bytes(number));
            }
        }
    }

    /// Draws how long the node waits for a leader, whenever its term or role is new. The library draws it too, from a
    /// random source.
    fn wait_for_leader(&mut self) {
        let State::Up(recorder) = &mut self.state else { return };
        let (term, role) = (recorder.raft.term, recorder.raft.state);
        let timeout =
            self.timeout.filter(|timeout| timeout.term == term && timeout.role == role).unwrap_or_else(|| {
                let (least, most) = (self.config.min_election_tick(), self.config.max_election_tick());
                let mut rng = self.crash_points.schedule().rng(Purpose::Timeout, &[self.config.id]);
                ElectionTimeout { term, role, ticks: least + rng.below((most - least) as u64) as usize }
            });
        self.timeout = Some(timeout);
        recorder.set_election_timeout(timeout.ticks);
    }
}

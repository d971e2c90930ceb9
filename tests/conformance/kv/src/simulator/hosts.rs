//! Simulated machines. As with the real driver, a node takes steps while its disk syncs, and they share the next write.

mod background;

pub(super) use background::{DECODED_SNAPSHOT, INSTALLED_SNAPSHOT, OVERTAKEN_CHECKPOINT};

use super::clients::ClientEvent;
use super::faults::Endpoint;
use super::lockers::LockerEvent;
use super::random::Draw;
use super::world::{Caller, Config, Event, Record, System, Timer, World};
use background::{Background, Checkpoint};
use proofmark_conform::sim::{Fault, SAME_RECOVERY, compare_recoveries};
use proofmark_core::{Core, Effects, Input, MemoryLog, NodeId, Output, Time};
use proofmark_impl::drive::Observer;
use proofmark_impl::kv::{Call, Outcome};
use proofmark_impl::replicated::{Operation, Response, Service};
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::time::Duration;

pub(super) struct Host<S: System> {
    pub(super) paused_until: Duration,
    /// Whether it was removed or lost, and never starts again.
    pub(super) is_retired: bool,
    pub(super) config: Config<S>,
    /// The last checkpoint, and the records after it.
    pub(super) disk: Vec<Record<S>>,
    /// The number of records of `disk` that belong to the checkpoint.
    checkpointed: usize,
    /// The disk as it would be without checkpoints.
    pub(super) full_log: Vec<Record<S>>,
    process: Option<Box<Process<S>>>,
}

#[derive(Clone)]
pub(super) enum HostEvent<N: Core> {
    Message(NodeId, N::Message),
    /// A call with its client and its number there.
    Call(Caller, u64, Call),
    Timer(N::Timer),
    Synced,
    TaskEnded,
    /// The end of a batch of messages.
    Flush,
}

/// The state that a crash loses.
pub(super) struct Process<S: System> {
    pub(super) id: NodeId,
    pub(super) node: S::Node,
    started: Duration,
    recorder: Option<Box<dyn Observer<S::Node>>>,
    /// The effects since the last write began.
    pub(super) effects: Effects<S::Node>,
    writing: Option<Write<S>>,
    /// The serial number of the event of each armed timer.
    timers: BTreeMap<Timer<S>, u64>,
    /// The client and the number of each unanswered call.
    callers: BTreeMap<u64, (Caller, u64)>,
    pub(super) knowledge: S::Knowledge,
    background: Background<S>,
}

/// A write that is not synced yet.
struct Write<S: System> {
    /// The serial number of the event that completes it.
    serial: u64,
    records: Vec<Record<S>>,
    outputs: Vec<Output<S::Node>>,
    checkpoint: Option<Checkpoint<S>>,
}

impl<S: System> Host<S> {
    pub(super) fn new(config: Config<S>) -> Self {
        Self {
            paused_until: Duration::ZERO,
            is_retired: false,
            config,
            disk: Vec::new(),
            checkpointed: 0,
            full_log: Vec::new(),
            process: None,
        }
    }

    pub(super) fn node(&self) -> Option<&S::Node> {
        self.process.as_ref().map(|process| &process.node)
    }

    /// Recovers as the driver does, which gives the node its checkpoint before it reads the log.
    fn recover(&self) -> (S::Node, Effects<S::Node>) {
        let (checkpoint, log) = self.disk.split_at(self.checkpointed);
        let Ok(recovered) = S::Node::recover_from_checkpoint(&self.config, checkpoint.to_vec(), |records| {
            records.extend_from_slice(log);
            Ok::<_, Infallible>(())
        });
        recovered
    }

    /// Checks that [`Self::recover`] gives the same log and the same keys as a recovery from all records at once.
    fn compare_recoveries(&self) -> Result<(), String> {
        let contents = |(mut node, mut effects): (S::Node, _)| node.checkpoint(Time::default(), &mut effects);
        compare_recoveries(&contents(S::Node::recover(&self.config, &self.disk)), &contents(self.recover()))
    }
}

impl<S: System> World<S> {
    /// Starts a node, unless it runs or is retired.
    pub(super) fn start(&mut self, id: NodeId) {
        let (host, trace) = (&self.hosts[id.index()], self.trace.0.clone());
        if host.process.is_some() || host.is_retired {
            return;
        }
        // The driver's recovery leaves a placeholder in the log, from which only a task makes a snapshot to send.
        let (node, effects) =
            if self.settings.in_background { host.recover() } else { S::Node::recover(&host.config, &host.disk) };
        if host.checkpointed > 0 {
            if let Err(difference) = host.compare_recoveries() {
                self.fail(SAME_RECOVERY, format_args!("node {id} reads its checkpoint first, and {difference}"));
            }
            self.recording.count(RECOVERED_CHECKPOINT);
        }
        S::check_recovery(self, id);
        let recorder = self.new_recorder.map(|new| new(id, trace));
        let (writing, timers, callers, knowledge, background) = Default::default();
        let mut process =
            Process { id, node, started: self.now, recorder, effects, writing, timers, callers, knowledge, background };
        S::inform(self, &mut process);
        process.record(|recorder| recorder.started(&process.node));
        process.flush(self);
        self.hosts[id.index()].process = Some(Box::new(process));
    }

    /// Stops a node, and returns whether it was running. A write that is not synced survives whole or not at all.
    pub(super) fn crash(&mut self, id: NodeId) -> bool {
        let Some(process) = self.hosts[id.index()].process.take() else { return false };
        if S::leads(&process.node) {
            self.recording.locks.failovers.push(self.now);
        }
        if let Some(write) = process.writing {
            self.recording.fired.count(Fault::TornWrite);
            if self.unsynced_write_survives() {
                let host = &mut self.hosts[id.index()];
                host.full_log.extend_from_slice(&write.records);
                host.disk.extend(write.records);
            }
        }
        true
    }

    /// Stops a node for good.
    pub(super) fn retire(&mut self, id: NodeId) {
        self.crash(id);
        self.hosts[id.index()].is_retired = true;
    }

    fn send_reply(&mut self, from: NodeId, to: Caller, number: u64, reply: Response<Outcome>) {
        let event = match to {
            Caller::Client(client) => {
                self.clients[client].count_refusal(number, &reply);
                Event::Client(client, ClientEvent::Reply(from, number, reply))
            }
            Caller::Locker(locker) => Event::Locker(locker, LockerEvent::Reply(from, number, reply)),
        };
        self.transmit(Endpoint::Node(from), to.into(), &event);
    }

    pub(super) fn host_event(&mut self, id: NodeId, serial: u64, event: HostEvent<S::Node>) {
        if self.faults_are_over() {
            self.tuning.end_overloads();
        }
        if let Some(mut process) = self.hosts[id.index()].process.take() {
            // Like the driver, a host may take several messages before it carries out their effects.
            let is_message = matches!(event, HostEvent::Message(..));
            if !is_message {
                process.flush(self);
            }
            process.handle(self, serial, event);
            if is_message && self.rng.per_mille(300) {
                self.schedule(Duration::from_millis(2), Event::Host(id, HostEvent::Flush));
            } else {
                process.flush(self);
            }
            self.hosts[id.index()].process = Some(process);
        }
    }
}

impl<S: System> Process<S> {
    fn handle(&mut self, world: &mut World<S>, serial: u64, event: HostEvent<S::Node>) {
        match event {
            HostEvent::Message(from, mut message) => {
                self.record(|recorder| recorder.receiving(from, &message));
                self.screen(world, from, &mut message);
                self.step(world, Input::Receive { from, message });
            }
            HostEvent::Call(client, number, command) => {
                let request = command.request.clone();
                self.callers.insert(serial, (client, number));
                self.step(world, Input::Request(Operation { id: serial, command }));
                S::called(world, self, serial, &request);
            }
            HostEvent::Timer(timer) => {
                if self.timers.get(&timer) == Some(&serial) {
                    if S::is_tick(&timer) {
                        S::inform(world, self);
                        self.background.is_due = true;
                    }
                    self.step(world, Input::Fired(timer));
                }
            }
            HostEvent::Flush => {}
            HostEvent::TaskEnded => self.end_task(world, serial),
            HostEvent::Synced => {
                let Some(write) = self.writing.take_if(|write| write.serial == serial) else { return };
                self.store(world, write.records, write.checkpoint);
                self.record(|recorder| recorder.synced(serial));
                self.carry_out(world, write.outputs);
            }
        }
    }

    fn step(&mut self, world: &mut World<S>, input: Input<S::Node>) {
        self.node.step_into(self.clock(world), input, &mut self.effects);
        self.record(|recorder| recorder.stepped(&self.node));
        S::stepped(world, self);
    }

    fn record(&self, tell: impl FnOnce(&dyn Observer<S::Node>)) {
        if let Some(recorder) = &self.recorder {
            tell(recorder.as_ref());
        }
    }

    pub(super) fn clock(&self, world: &World<S>) -> Time {
        Time::default() + world.now.saturating_sub(self.started)
    }

    /// Carries out the effects that need not wait, and begins the next write.
    fn flush(&mut self, world: &mut World<S>) {
        loop {
            let checkpoint = if self.writing.is_none() { self.maintain(world) } else { None };
            let writes = self.writing.is_none() && (self.effects.writes() > 0 || checkpoint.is_some());
            let early = self.effects.take_early();
            self.carry_out(world, early);
            if self.writing.is_some() || !writes && self.effects.outputs() == 0 {
                return;
            }
            let mut log = MemoryLog::new();
            let outputs = std::mem::take(&mut self.effects).release(&mut log).expect("a log in memory does not fail");
            if writes {
                let time = world.sync_time(self.id);
                let serial = world.schedule(time, Event::Host(self.id, HostEvent::Synced));
                self.record(|recorder| recorder.writing(serial));
                self.writing = Some(Write { serial, records: log.durable().to_vec(), outputs, checkpoint });
            } else {
                self.carry_out(world, outputs);
            }
        }
    }

    fn carry_out(&mut self, world: &mut World<S>, outputs: Vec<Output<S::Node>>) {
        for output in outputs {
            match output {
                Output::Send { to, message } if to == self.id => self.step(world, Input::Receive { from: to, message }),
                Output::Send { to, message } => {
                    self.record(|recorder| recorder.sending(to, &message));
                    S::sending(world, self.id, &message);
                    // A planted bug can make a member of a node that does not exist.
                    if to.index() < world.hosts.len() {
                        let event = Event::Host(to, HostEvent::Message(self.id, message));
                        world.transmit(Endpoint::Node(self.id), Endpoint::Node(to), &event);
                    }
                }
                Output::Reply(reply) => {
                    let (Response::Done { id, .. }
                    | Response::Busy { id }
                    | Response::NotLeader { id, .. }
                    | Response::Unknown { id }) = reply;
                    let (client, number) = self.callers.remove(&id).expect("a node answers each call only once");
                    if matches!(reply, Response::Busy { .. } | Response::NotLeader { .. }) {
                        S::refused(world, self.id, id);
                    }
                    world.send_reply(self.id, client, number, reply);
                }
                Output::Arm { timer, wait } => {
                    let time = world.rng.wait(wait);
                    let serial = world.schedule(time, Event::Host(self.id, HostEvent::Timer(timer.clone())));
                    self.timers.insert(timer, serial);
                }
                Output::Disarm(timer) => drop(self.timers.remove(&timer)),
            }
        }
    }
}

pub(super) const RECOVERED_CHECKPOINT: &str = "start from a checkpoint";

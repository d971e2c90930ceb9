//! Simulated machines. As with the real driver, a node takes steps while its disk syncs, and they share the next write.

use super::clients::ClientEvent;
use super::world::{Event, World};
use crate::trace::Recorder;
use crate::workload::{LIMITS, below};
use proofmark_conform::sim::Fault;
use proofmark_core::{Core, Effects, Input, MemoryLog, NodeId, Output, Time};
use proofmark_impl::Planted;
use proofmark_impl::drive::Observer;
use proofmark_impl::kv::{Bug, Call, Config, Entry, RaftNode, Timer};
use proofmark_impl::raft::{self, Membership, Message, Record};
use proofmark_impl::replicated::{self, Operation, Response, Service};
use std::collections::BTreeMap;
use std::time::Duration;

pub(super) struct Host {
    pub(super) paused_until: Duration,
    /// Whether it was replaced, and never starts again.
    pub(super) is_retired: bool,
    config: Config<raft::Config>,
    disk: Vec<Record<Entry>>,
    process: Option<Box<Process>>,
}

#[derive(Clone)]
pub(super) enum HostEvent {
    Message(NodeId, Message<Entry>),
    /// A call with its client and its number there.
    Call(usize, u64, Call),
    Timer(Timer<raft::Timer>),
    Synced,
    /// The end of a batch of messages.
    Flush,
}

/// The state that a crash loses.
struct Process {
    id: NodeId,
    node: RaftNode,
    started: Duration,
    recorder: Recorder,
    /// The effects since the last write began.
    effects: Effects<RaftNode>,
    writing: Option<Write>,
    /// The serial number of the event of each armed timer.
    timers: BTreeMap<Timer<raft::Timer>, u64>,
    /// The client and the number of each unanswered call.
    callers: BTreeMap<u64, (usize, u64)>,
}

/// A write that is not synced yet.
struct Write {
    /// The serial number of the event that completes it.
    serial: u64,
    records: Vec<Record<Entry>>,
    outputs: Vec<Output<RaftNode>>,
    checkpoint: Option<Vec<Record<Entry>>>,
}

impl Host {
    pub(super) fn new(id: NodeId, founders: BTreeMap<NodeId, String>, planted: Planted<Bug>) -> Self {
        let mut log = raft::Config::new(id, Membership::new(founders.keys().copied(), []));
        // A node that was down for a moment needs a snapshot, in several parts.
        (log.limits.keep_entries, log.limits.snapshot_part_bytes) = (8, 512);
        let server = replicated::Config { id, log, snapshot_every: u64::MAX };
        let config = Config { server, founders, limits: LIMITS, planted };
        Self { paused_until: Duration::ZERO, is_retired: false, config, disk: Vec::new(), process: None }
    }

    pub(super) fn node(&self) -> Option<&RaftNode> {
        self.process.as_ref().map(|process| &process.node)
    }
}

impl World {
    /// Starts a node, unless it runs or is retired.
    pub(super) fn start(&mut self, id: NodeId) {
        let (host, trace) = (&self.hosts[id.index()], self.trace.0.clone());
        if host.process.is_some() || host.is_retired {
            return;
        }
        let (node, effects) = RaftNode::recover(&host.config, &host.disk);
        let recorder = Recorder::new(id, move |line| drop(trace.send(line)));
        recorder.started(&node);
        let (timers, callers) = Default::default();
        let mut process = Process { id, node, started: self.now, recorder, effects, writing: None, timers, callers };
        process.flush(self);
        self.hosts[id.index()].process = Some(Box::new(process));
    }

    /// Stops a node, and returns whether it was running. A write that is not synced survives whole or not at all.
    pub(super) fn crash(&mut self, id: NodeId) -> bool {
        let host = &mut self.hosts[id.index()];
        let Some(process) = host.process.take() else { return false };
        if let Some(write) = process.writing {
            self.recording.fired.count(Fault::TornWrite);
            if self.dice.per_mille(500) {
                host.disk.extend(write.records);
            }
        }
        true
    }

    pub(super) fn host_event(&mut self, id: NodeId, serial: u64, event: HostEvent) {
        if let Some(mut process) = self.hosts[id.index()].process.take() {
            // Like the driver, a host may take several messages before it carries out their effects.
            let is_message = matches!(event, HostEvent::Message(..));
            if !is_message {
                process.flush(self);
            }
            process.handle(self, serial, event);
            if is_message && self.dice.per_mille(300) {
                self.schedule(Duration::from_millis(2), Event::Host(id, HostEvent::Flush));
            } else {
                process.flush(self);
            }
            self.hosts[id.index()].process = Some(process);
        }
    }
}

impl Process {
    fn handle(&mut self, world: &mut World, serial: u64, event: HostEvent) {
        match event {
            HostEvent::Message(from, message) => {
                if world.network.lets_through(from, self.id, &mut world.recording.fired) {
                    self.recorder.receiving(from, &message);
                    self.step(world, Input::Receive { from, message });
                }
            }
            HostEvent::Call(client, number, command) => {
                self.callers.insert(serial, (client, number));
                self.step(world, Input::Request(Operation { id: serial, command }));
            }
            HostEvent::Timer(timer) => {
                if self.timers.get(&timer) == Some(&serial) {
                    self.step(world, Input::Fired(timer));
                }
            }
            HostEvent::Flush => {}
            HostEvent::Synced => {
                let Some(write) = self.writing.take_if(|write| write.serial == serial) else { return };
                let disk = &mut world.hosts[self.id.index()].disk;
                // A driver may skip a checkpoint.
                match write.checkpoint.filter(|_| world.dice.per_mille(750)) {
                    Some(checkpoint) => *disk = checkpoint,
                    None => disk.extend(write.records),
                }
                self.recorder.synced(serial);
                self.carry_out(world, write.outputs);
            }
        }
    }

    fn step(&mut self, world: &World, input: Input<RaftNode>) {
        self.node.step_into(self.clock(world), input, &mut self.effects);
        self.recorder.stepped(&self.node);
    }

    fn clock(&self, world: &World) -> Time {
        Time::default() + world.now.saturating_sub(self.started)
    }

    /// Carries out the effects that need not wait, and begins the next write.
    fn flush(&mut self, world: &mut World) {
        loop {
            let writes = self.writing.is_none() && self.effects.writes() > 0;
            let is_due = writes && world.dice.per_mille(80);
            let checkpoint = is_due.then(|| self.node.checkpoint(self.clock(world), &mut self.effects));
            let early = self.effects.take_early();
            self.carry_out(world, early);
            if self.writing.is_some() || !writes && self.effects.outputs() == 0 {
                return;
            }
            let mut log = MemoryLog::new();
            let outputs = std::mem::take(&mut self.effects).release(&mut log).expect("a log in memory does not fail");
            if writes {
                let stalls = !world.faults_are_over() && world.dice.per_mille(10);
                let time = below(&mut world.dice, Duration::from_millis(if stalls { 600 } else { 12 }));
                let serial = world.schedule(time, Event::Host(self.id, HostEvent::Synced));
                self.recorder.writing(serial);
                self.writing = Some(Write { serial, records: log.durable().to_vec(), outputs, checkpoint });
            } else {
                self.carry_out(world, outputs);
            }
        }
    }

    fn carry_out(&mut self, world: &mut World, outputs: Vec<Output<RaftNode>>) {
        for output in outputs {
            match output {
                Output::Send { to, message } if to == self.id => self.step(world, Input::Receive { from: to, message }),
                Output::Send { to, message } => {
                    self.recorder.sending(to, &message);
                    world.transmit(&Event::Host(to, HostEvent::Message(self.id, message)));
                }
                Output::Reply(reply) => {
                    let (Response::Done { id, .. }
                    | Response::Busy { id }
                    | Response::NotLeader { id, .. }
                    | Response::Unknown { id }) = reply;
                    let (client, number) = self.callers.remove(&id).expect("a node answers each call only once");
                    world.transmit(&Event::Client(client, ClientEvent::Reply(number, reply)));
                }
                Output::Arm { timer, wait } => {
                    let time = Duration::from_nanos(world.dice.wait(wait));
                    self.timers.insert(timer, world.schedule(time, Event::Host(self.id, HostEvent::Timer(timer))));
                }
                Output::Disarm(timer) => drop(self.timers.remove(&timer)),
            }
        }
    }
}

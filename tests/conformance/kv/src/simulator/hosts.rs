//! Simulated machines. As with the real driver, a node takes steps while its disk syncs, and they share the next write.

mod background;

pub(super) use background::{DECODED_SNAPSHOT, OVERTAKEN_CHECKPOINT};

use super::clients::ClientEvent;
use super::faults::Endpoint;
use super::lockers::LockerEvent;
use super::random::Draw;
use super::settings::Settings;
use super::upgrade::Knowledge;
use super::world::{Bugs, Caller, Event, World};
use crate::recording::violation;
use crate::specification::needs_version_4;
use background::{Background, Checkpoint};
use proofmark_conform::sim::{Fault, SAME_RECOVERY};
use proofmark_core::{Core, Effects, Input, MemoryLog, NodeId, Output, Time};
use proofmark_impl::drive::Observer;
use proofmark_impl::kv::{Call, Config, Consensus, LogSettings, Node, Outcome, Timer};
use proofmark_impl::replicated::{self, Operation, Response};
use std::collections::BTreeMap;
use std::time::Duration;

pub(super) struct Host<L: Consensus> {
    pub(super) paused_until: Duration,
    /// Whether it was removed, and never starts again.
    pub(super) is_retired: bool,
    pub(super) config: Config<L::Config>,
    /// The last checkpoint, and the records after it.
    disk: Vec<L::Record>,
    /// The disk as it would be without checkpoints.
    full_log: Vec<L::Record>,
    process: Option<Box<Process<L>>>,
}

#[derive(Clone)]
pub(super) enum HostEvent<L: Consensus> {
    Message(NodeId, L::Message),
    /// A call with its client and its number there.
    Call(Caller, u64, Call),
    Timer(Timer<L::Timer>),
    Synced,
    TaskEnded,
    /// The end of a batch of messages.
    Flush,
}

/// The state that a crash loses.
struct Process<L: Consensus> {
    id: NodeId,
    node: Node<L>,
    started: Duration,
    recorder: Option<Box<dyn Observer<Node<L>>>>,
    /// The effects since the last write began.
    effects: Effects<Node<L>>,
    writing: Option<Write<L>>,
    /// The serial number of the event of each armed timer.
    timers: BTreeMap<Timer<L::Timer>, u64>,
    /// The client and the number of each unanswered call, and whether it is a write of version 4.
    callers: BTreeMap<u64, (Caller, u64, bool)>,
    versions: Knowledge,
    background: Background<L>,
}

/// A write that is not synced yet.
struct Write<L: Consensus> {
    /// The serial number of the event that completes it.
    serial: u64,
    records: Vec<L::Record>,
    outputs: Vec<Output<Node<L>>>,
    checkpoint: Option<Checkpoint<L>>,
}

impl<L: Consensus> Host<L> {
    pub(super) fn new(id: NodeId, founders: BTreeMap<NodeId, String>, settings: &Settings, bugs: Bugs) -> Self {
        let Settings { election, heartbeat, log: limits, snapshot_every, .. } = *settings;
        let log =
            L::configure(LogSettings { id, founders: founders.keys().copied().collect(), election, heartbeat, limits });
        let (server, (planted, planted_in_locks)) = (replicated::Config { id, log, snapshot_every }, bugs);
        let config = Config { server, founders, limits: settings.store, planted, planted_in_locks };
        Self {
            paused_until: Duration::ZERO,
            is_retired: false,
            config,
            disk: Vec::new(),
            full_log: Vec::new(),
            process: None,
        }
    }

    pub(super) fn node(&self) -> Option<&Node<L>> {
        self.process.as_ref().map(|process| &process.node)
    }
}

impl<L: Consensus> World<L> {
    /// Starts a node, unless it runs or is retired.
    pub(super) fn start(&mut self, id: NodeId) {
        let (host, trace) = (&self.hosts[id.index()], self.trace.0.clone());
        if host.process.is_some() || host.is_retired {
            return;
        }
        let (node, effects) = Node::recover(&host.config, &host.disk);
        self.check_recovery(id);
        let recorder = self.new_recorder.map(|new| new(id, trace));
        let (writing, timers, callers, versions, background) = Default::default();
        let mut process =
            Process { id, node, started: self.now, recorder, effects, writing, timers, callers, versions, background };
        self.report_versions(id, &mut process.node, &mut process.versions);
        process.draw_step_sizes(self);
        process.record(|recorder| recorder.started(&process.node));
        process.flush(self);
        self.hosts[id.index()].process = Some(Box::new(process));
    }

    /// Fails the run unless a node would recover the same state from its disk as from its full log.
    pub(super) fn check_recovery(&mut self, id: NodeId) {
        let Host { config, disk, full_log, .. } = &self.hosts[id.index()];
        if let Some(Err(difference)) =
            self.compare_disks.map(|compare| compare(config, &config.server.log, full_log, disk))
        {
            let observed = format!("node {id} at {:.6}: {difference}", self.now.as_secs_f64());
            self.recording.failure.get_or_insert(violation(SAME_RECOVERY, observed));
        }
    }

    /// Stops a node, and returns whether it was running. A write that is not synced survives whole or not at all.
    pub(super) fn crash(&mut self, id: NodeId) -> bool {
        let Some(process) = self.hosts[id.index()].process.take() else { return false };
        if process.node.log().leads() {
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

    pub(super) fn host_event(&mut self, id: NodeId, serial: u64, event: HostEvent<L>) {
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

impl<L: Consensus> Process<L> {
    fn handle(&mut self, world: &mut World<L>, serial: u64, event: HostEvent<L>) {
        match event {
            HostEvent::Message(from, mut message) => {
                self.screen(world, from, &mut message);
                self.record(|recorder| recorder.receiving(from, &message));
                self.step(world, Input::Receive { from, message });
            }
            // The client sees the version in the handshake, and tries another node.
            HostEvent::Call(Caller::Client(client), number, call)
                if needs_version_4(&call.request) && world.is_outdated(self.id) =>
            {
                world.send_reply(self.id, Caller::Client(client), number, Response::Busy { id: serial });
            }
            HostEvent::Call(client, number, command) => {
                let is_gated = needs_version_4(&command.request) && command.request.writes();
                self.callers.insert(serial, (client, number, is_gated));
                self.step(world, Input::Request(Operation { id: serial, command }));
                if is_gated {
                    world.check_first_use(self.id, &self.node, &self.versions);
                }
            }
            HostEvent::Timer(timer) => {
                if self.timers.get(&timer) == Some(&serial) {
                    if timer == Timer::Tick {
                        world.report_versions(self.id, &mut self.node, &mut self.versions);
                        self.background.is_due = true;
                        self.draw_step_sizes(world);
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

    /// With 0 keys, all deletions are put off and nothing is purged until the next draw.
    fn draw_step_sizes(&mut self, world: &mut World<L>) {
        let keys = if world.settings.deletes_in_steps { world.rng.one_of(&[0, 0, 0, 0, 1, 2]) } else { 512 };
        self.node.set_step_sizes(keys, world.settings.download_bytes);
    }

    fn step(&mut self, world: &World<L>, input: Input<Node<L>>) {
        self.node.step_into(self.clock(world), input, &mut self.effects);
        self.record(|recorder| recorder.stepped(&self.node));
    }

    fn record(&self, tell: impl FnOnce(&dyn Observer<Node<L>>)) {
        if let Some(recorder) = &self.recorder {
            tell(recorder.as_ref());
        }
    }

    fn clock(&self, world: &World<L>) -> Time {
        Time::default() + world.now.saturating_sub(self.started)
    }

    /// Carries out the effects that need not wait, and begins the next write.
    fn flush(&mut self, world: &mut World<L>) {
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

    fn carry_out(&mut self, world: &mut World<L>, outputs: Vec<Output<Node<L>>>) {
        for output in outputs {
            match output {
                Output::Send { to, message } if to == self.id => self.step(world, Input::Receive { from: to, message }),
                Output::Send { to, message } => {
                    self.record(|recorder| recorder.sending(to, &message));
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
                    let (client, number, is_gated) =
                        self.callers.remove(&id).expect("a node answers each call only once");
                    if is_gated && let Response::Done { output, .. } = &reply {
                        world.check_answer(self.id, output, &mut self.versions);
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Load;
    use crate::simulator::faults;
    use proofmark_impl::kv::Entry;
    use proofmark_impl::raft::{Raft, Record};

    #[test]
    fn a_node_that_starts_without_a_vote_of_its_full_log_fails_the_run() {
        let mut world = World::<Raft<Entry>>::new(&faults::plan(0, Load::Store), Load::Store, Bugs::default(), None);
        world.hosts[0].full_log.push(Record::Vote { term: 0, voted_for: Some(NodeId(2)) });
        let failure = world.run().failure.unwrap();
        assert_eq!(failure.evidence, SAME_RECOVERY);
        assert!(
            failure.event.as_ref().unwrap().starts_with("node 0 at 0.000000: `server.log.voted_for` is"),
            "{failure:?}"
        );
    }
}

//! A node of a cluster, and what it does with an event.

use super::Event;
use super::shared::Shared;
use crate::cluster::{Envelope, arrow};
use proofmark_core::{Core, Effects, Input, MemoryLog, NodeId, Output, Symmetric, Time};
use proofmark_vocabulary::{Message, Scene};
use std::collections::{BTreeSet, VecDeque};
use std::fmt::Debug;
use std::sync::Arc;

/// A node with its disk and its timers.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Node<C: Core> {
    core: Option<C>,
    /// Most steps write nothing.
    disk: Arc<Vec<C::Record>>,
    timers: BTreeSet<C::Timer>,
    unsynced: Effects<C>,
    /// The number of messages to other nodes in `unsynced`, as of the last [`Self::step`].
    pub(super) held_back: usize,
}

/// A node that many states share.
pub(super) type SharedNode<C> = Shared<Node<C>>;

/// A step of a node: its new state and its outputs.
pub(super) struct Step<C: Core> {
    /// The time by the node's clock.
    pub(super) now: Time,
    /// The node afterwards.
    pub(super) after: SharedNode<C>,
    /// The messages to other nodes, the answers to clients, and the changes of timers.
    pub(super) outputs: Vec<Output<C>>,
    /// The records that became durable, before compaction. Searches do not keep them.
    pub(super) synced: Vec<C::Record>,
}

/// The writes of one step.
pub(super) struct Writer<C: Core> {
    /// Whether records stay unsynced until [`Event::Sync`].
    syncs_later: bool,
    /// The records that became durable.
    synced: Vec<C::Record>,
}

impl<C: Core> Writer<C> {
    pub(super) fn new(syncs_later: bool) -> Self {
        Self { syncs_later, synced: Vec::new() }
    }
}

impl<C: Core> Node<C> {
    /// A node that is down, with these records on its disk. They are none if it has never started.
    pub(super) fn down(disk: Vec<C::Record>) -> Self {
        Self { core: None, disk: Arc::new(disk), timers: BTreeSet::new(), unsynced: Effects::none(), held_back: 0 }
    }

    /// Returns the code of the node; `None` while it is down.
    pub fn core(&self) -> Option<&C> {
        self.core.as_ref()
    }

    /// Returns the code of the node or, while it is down, the code as it will recover from its disk. So in
    /// [`Protocol::holds`](super::Protocol::holds) a crash loses the volatile state, and a restart changes nothing.
    pub fn core_or_recovered(&self, config: &C::Config) -> C {
        self.core.clone().unwrap_or_else(|| C::recover(config, &self.disk).0)
    }

    /// Returns the records on its disk.
    pub fn disk(&self) -> &[C::Record] {
        &self.disk
    }

    /// Returns the records on its disk, without a copy of them.
    pub(super) fn shared_disk(&self) -> Arc<Vec<C::Record>> {
        self.disk.clone()
    }

    /// Returns the armed timers.
    pub fn timers(&self) -> &BTreeSet<C::Timer> {
        &self.timers
    }

    /// Returns the messages to other nodes that wait for its disk. `id` is its own identifier.
    pub fn unsent(&self, id: NodeId) -> Vec<Envelope<C::Message>> {
        sent(id, &self.waiting()).collect()
    }

    /// Returns the outputs that wait for its disk.
    pub(super) fn waiting(&self) -> Vec<Output<C>> {
        if self.unsynced.outputs() == 0 {
            return Vec::new();
        }
        self.unsynced.clone().release(&mut MemoryLog::new()).unwrap_or_default()
    }

    /// Returns whether its disk has something to sync.
    pub(super) fn is_unsynced(&self) -> bool {
        self.unsynced.writes() > 0
    }

    /// Adds the events that need neither a message nor a client.
    pub(super) fn own_events(&self, id: NodeId, may_crash: bool, events: &mut Vec<Event<C>>) {
        events.extend(self.timers.iter().map(|timer| Event::Fire(id, timer.clone())));
        if self.is_unsynced() {
            events.push(Event::Sync(id));
        }
        if self.core.is_none() {
            events.push(Event::Restart(id));
        } else if may_crash {
            events.push(Event::Crash(id));
        }
    }

    /// Returns what the node does with an event, `None` if the event cannot happen. If `syncs_later`, what it writes
    /// stays unsynced until [`Event::Sync`].
    pub(super) fn step(&self, config: &C::Config, event: &Event<C>, syncs_later: bool, now: Time) -> Option<Step<C>> {
        let (mut after, mut writer) = (self.clone(), Writer::new(syncs_later));
        let outputs = after.take(config, event, &mut writer, now)?;
        after.held_back = after.unsent(event.node()).len();
        Some(Step { now, after: Shared::new(after), outputs, synced: writer.synced })
    }

    fn take(
        &mut self,
        config: &C::Config,
        event: &Event<C>,
        writer: &mut Writer<C>,
        now: Time,
    ) -> Option<Vec<Output<C>>> {
        match event {
            Event::Restart(node) => self.restart(config, *node, writer, now),
            event => self.happen(event, writer, now),
        }
    }

    /// Recovers from the disk. `None` if the node is up.
    pub(super) fn restart(
        &mut self,
        config: &C::Config,
        node: NodeId,
        writer: &mut Writer<C>,
        now: Time,
    ) -> Option<Vec<Output<C>>> {
        self.core.is_none().then_some(())?;
        let (core, effects) = C::recover(config, &self.disk);
        self.core = Some(core);
        let outputs = self.write(effects, writer);
        Some(self.apply_outputs(node, outputs, writer, now))
    }

    /// Takes any event but a restart.
    pub(super) fn happen(&mut self, event: &Event<C>, writer: &mut Writer<C>, now: Time) -> Option<Vec<Output<C>>> {
        let input = match event {
            Event::Receive(message) => Input::Receive { from: message.from, message: message.message.clone() },
            Event::Request(_, request) => Input::Request(request.clone()),
            Event::Fire(_, timer) => self.timers.remove(timer).then(|| Input::Fired(timer.clone()))?,
            Event::Sync(node) => {
                self.is_unsynced().then_some(())?;
                let effects = std::mem::take(&mut self.unsynced);
                let outputs = self.release(effects, writer);
                return Some(self.apply_outputs(*node, outputs, writer, now));
            }
            Event::Crash(_) => {
                self.core.take()?;
                self.timers.clear();
                self.unsynced = Effects::none();
                return Some(Vec::new());
            }
            Event::Restart(_) | Event::Lose(_) => return None,
        };
        let effects = self.core.as_mut()?.step(now, input);
        let outputs = self.write(effects, writer);
        Some(self.apply_outputs(event.node(), outputs, writer, now))
    }

    /// Writes the records of a step, and returns the outputs that need not wait for them any more.
    fn write(&mut self, mut effects: Effects<C>, writer: &mut Writer<C>) -> Vec<Output<C>> {
        if !writer.syncs_later {
            return self.release(effects, writer);
        }
        let mut outputs = effects.take_early();
        if effects.writes() == 0 && !self.is_unsynced() {
            outputs.extend(self.release(effects, writer));
        } else {
            self.unsynced = std::mem::take(&mut self.unsynced).then(effects);
        }
        outputs
    }

    /// Makes the records of some effects durable, and returns the outputs that follow.
    fn release(&mut self, effects: Effects<C>, writer: &mut Writer<C>) -> Vec<Output<C>> {
        let has_writes = effects.writes() > 0;
        let mut written = MemoryLog::new();
        let outputs = effects.release(&mut written).unwrap_or_default();
        if has_writes {
            let disk = Arc::make_mut(&mut self.disk);
            disk.extend_from_slice(written.durable());
            C::compact(disk);
            writer.synced.extend_from_slice(written.durable());
        }
        outputs
    }

    /// Sets the timers, and gives the node its messages to itself at once. Returns all other outputs.
    fn apply_outputs(
        &mut self,
        node: NodeId,
        outputs: Vec<Output<C>>,
        writer: &mut Writer<C>,
        now: Time,
    ) -> Vec<Output<C>> {
        let mut outputs = VecDeque::from(outputs);
        let mut leaving = Vec::new();
        while let Some(output) = outputs.pop_front() {
            match output {
                Output::Send { to, message } if to == node => {
                    if let Some(core) = &mut self.core {
                        let effects = core.step(now, Input::Receive { from: node, message });
                        outputs.extend(self.write(effects, writer));
                    }
                }
                Output::Send { .. } | Output::Reply(_) => leaving.push(output),
                Output::Arm { ref timer, .. } => {
                    self.timers.insert(timer.clone());
                    leaving.push(output);
                }
                Output::Disarm(ref timer) => {
                    self.timers.remove(timer);
                    leaving.push(output);
                }
            }
        }
        leaving
    }
}

/// Returns the messages to other nodes among the outputs of a node.
pub(super) fn sent<C: Core>(node: NodeId, outputs: &[Output<C>]) -> impl Iterator<Item = Envelope<C::Message>> {
    outputs.iter().filter_map(move |output| match output {
        Output::Send { to, message } if *to != node => Some(Envelope { from: node, to: *to, message: message.clone() }),
        _ => None,
    })
}

impl<C: Core> Step<C> {
    /// Returns who sends what to whom. The clients are one process; they ask, and get their answers, in the node's
    /// step.
    pub(super) fn scene(&self, event: &Event<C>, clients: usize) -> Scene {
        let node = event.node().index();
        let mut scene = Scene { fault: event.fault(), ..Scene::at(node) };
        for output in &self.outputs {
            match output {
                Output::Send { to, message } => scene.sent.push(scene_message(node, to.index(), message)),
                Output::Reply(reply) => {
                    let answer = scene_message(node, clients, reply);
                    scene.sent.push(answer.clone());
                    scene.received.push(answer);
                }
                Output::Arm { .. } | Output::Disarm(_) => {}
            }
        }
        match event {
            Event::Receive(received) => scene.received.push(arrow(received)),
            Event::Request(_, request) => {
                let invocation = scene_message(clients, node, request);
                scene.received.push(invocation.clone());
                scene.sent.push(invocation);
            }
            _ => {}
        }
        scene
    }
}

fn scene_message(from: usize, to: usize, what: &impl Debug) -> Message {
    Message { from, to: Some(to), text: format!("{what:?}") }
}

impl<C: Symmetric> Node<C> {
    /// Returns the node as it would be if node `i` were named `names[i]`.
    pub(super) fn renamed(&self, names: &[NodeId]) -> Self {
        Self {
            core: self.core.as_ref().map(|core| core.renamed(names)),
            disk: Arc::new(self.disk.iter().map(|record| C::renamed_record(record, names)).collect()),
            timers: self.timers.clone(),
            unsynced: self.unsynced.renamed(names),
            held_back: self.held_back,
        }
    }
}

//! A cluster of cores in virtual time, on a network that loses and reorders messages.

use fastrand::Rng;
use proofmark_core::{Core, Effects, Input, MemoryLog, NodeId, Output, Time};
use std::collections::BTreeMap;
use std::time::Duration;

pub(crate) struct Cluster<C: Core> {
    pub(crate) nodes: Vec<Host<C>>,
    pub(crate) random: Rng,
    /// The percentage of messages that are lost.
    pub(crate) loss: u8,
    /// The shortest latency. The longest is twice that.
    pub(crate) latency: Duration,
    /// Returns whether a sender reaches a receiver.
    pub(crate) reaches: fn(NodeId, NodeId) -> bool,
    pub(crate) replies: Vec<(NodeId, C::Reply)>,
    pub(crate) now: Time,
    messages: BTreeMap<(Time, u64), (NodeId, Input<C>)>,
    /// The number of messages that were not lost.
    pub(crate) sent: u64,
}

pub(crate) struct Host<C: Core> {
    pub(crate) config: C::Config,
    pub(crate) core: Option<C>,
    pub(crate) disk: Vec<C::Record>,
    timers: BTreeMap<C::Timer, Time>,
}

impl<C: Core> Cluster<C> {
    /// Starts a node for each configuration. Their identifiers begin with 0.
    pub(crate) fn start(seed: u64, configs: impl IntoIterator<Item = C::Config>) -> Self {
        let host = |config| Host { config, core: None, disk: Vec::new(), timers: BTreeMap::new() };
        let mut cluster = Self {
            nodes: configs.into_iter().map(host).collect(),
            random: Rng::with_seed(seed),
            loss: 0,
            latency: Duration::from_millis(1),
            reaches: |_, _| true,
            replies: Vec::new(),
            now: Time::default(),
            messages: BTreeMap::new(),
            sent: 0,
        };
        (0..cluster.nodes.len() as u16).for_each(|id| cluster.restart(NodeId(id)));
        cluster
    }

    pub(crate) fn core(&self, id: u16) -> &C {
        self.nodes[usize::from(id)].core.as_ref().expect("the node is up")
    }

    pub(crate) fn crash(&mut self, id: NodeId) {
        self.nodes[id.index()].core = None;
        self.nodes[id.index()].timers.clear();
    }

    pub(crate) fn restart(&mut self, id: NodeId) {
        self.crash(id);
        let host = &mut self.nodes[id.index()];
        let (core, effects) = C::recover(&host.config, &host.disk);
        host.core = Some(core);
        self.carry_out(id, effects);
    }

    pub(crate) fn input(&mut self, id: NodeId, input: Input<C>) {
        if let Some(core) = self.nodes.get_mut(id.index()).and_then(|host| host.core.as_mut()) {
            let effects = core.step(self.now, input);
            self.carry_out(id, effects);
        }
    }

    /// Returns a copy of a random message that is on its way, with its receiver.
    pub(crate) fn any_message(&mut self) -> Option<(NodeId, Input<C>)> {
        self.random.choice(self.messages.values()).cloned()
    }

    /// Returns a random node with the input of one of its armed timers.
    pub(crate) fn any_timer(&mut self) -> Option<(NodeId, Input<C>)> {
        let id = NodeId(self.random.u16(..self.nodes.len() as u16));
        let timer = self.random.choice(self.nodes[id.index()].timers.keys())?;
        Some((id, Input::Fired(timer.clone())))
    }

    pub(crate) fn run_for(&mut self, duration: Duration) {
        let end = self.now + duration;
        loop {
            let timers = (0..).map(NodeId).zip(&self.nodes);
            let timer = timers.flat_map(|(id, host)| host.timers.iter().map(move |(timer, at)| (*at, id, timer))).min();
            let next = timer.map_or(end, |(at, ..)| at.min(end));
            if let Some(first) = self.messages.first_entry().filter(|first| first.key().0 <= next) {
                let ((at, _), (to, input)) = first.remove_entry();
                self.now = at;
                self.input(to, input);
            } else if let Some((at, id, timer)) = timer.filter(|(at, ..)| *at <= end) {
                let timer = timer.clone();
                self.now = at;
                self.nodes[id.index()].timers.remove(&timer);
                self.input(id, Input::Fired(timer));
            } else {
                self.now = end;
                return;
            }
        }
    }

    pub(crate) fn carry_out(&mut self, from: NodeId, effects: Effects<C>) {
        let mut log = MemoryLog::new();
        let outputs = effects.release(&mut log).unwrap();
        self.nodes[from.index()].disk.extend_from_slice(log.durable());
        for output in outputs {
            match output {
                Output::Send { to, message } if to == from => self.input(to, Input::Receive { from, message }),
                Output::Send { to, .. } if !(self.reaches)(from, to) || self.random.u8(..100) < self.loss => {}
                Output::Send { to, message } => {
                    self.sent += 1;
                    let at = self.now + self.latency.mul_f64(1.0 + self.random.f64());
                    self.messages.insert((at, self.sent), (to, Input::Receive { from, message }));
                }
                Output::Reply(reply) => self.replies.push((from, reply)),
                Output::Arm { timer, wait } => {
                    let at = self.now + wait.least + wait.most.saturating_sub(wait.least).mul_f64(self.random.f64());
                    self.nodes[from.index()].timers.insert(timer, at);
                }
                Output::Disarm(timer) => drop(self.nodes[from.index()].timers.remove(&timer)),
            }
        }
    }
}

//! Turns a cluster of real cores into a model, so that the code can be explored exhaustively at a small bound.
//!
//! The state consists of the nodes, their disks and the network, and the actions are the events. A message that was
//! sent can arrive at any time, any number of times, or never, so no action is needed to lose, duplicate or delay it.
//! An armed timer can fire at any time, so the state has no clock. A crash never splits a step: the types ensure that
//! its records are written first, and losing its messages equals never receiving them.
//!
//! A run of the simulator is a behaviour of the same model, of a system that [is simulated](System::is_simulated):
//! there a disk may stop while records are written to it, and a client may leave requests out.
//!
//! A core's types rule out some events. For example, a core whose message type is [`Never`] receives no messages.

use crate::mutant::CodeMutant;
use proofmark_core::{Core, Effects, Input, Log, MemoryLog, Never, NodeId, Output, Time};
use proofmark_vocabulary::{
    Bound, Clause, Constant, ConstantError, Constants, Describe, Fault, Message, Model, Scene, Temporal, Value,
};
use serde::{Deserialize, Serialize};
use std::any::TypeId;
use std::collections::BTreeSet;
use std::fmt::Debug;
use std::io;
use std::sync::Arc;

/// The code under test: its nodes, the clients' requests, and the properties that must hold.
pub trait System: Clone + Send + Sync + 'static {
    /// The code of a node.
    type Core: Core;
    /// A bug that can be planted in it.
    type Bug: Copy + Send + Sync + 'static;

    /// The name on the command line.
    const NAME: &'static str;
    /// Description of the system in one or two sentences.
    const ABOUT: &'static str;
    /// The mutants, each with the evidence that must catch it.
    const MUTANTS: &'static [CodeMutant<Self::Bug>];

    /// The constants that it has.
    fn constants() -> Vec<Constant>;

    /// Returns the bounds at which the system is explored. The first is `ci`.
    fn bounds() -> Vec<Bound>;

    /// The system with these constants, and with a bug planted if one is named.
    ///
    /// # Errors
    /// If the constants, each within its domain, do not fit together.
    fn new(constants: &Constants, bug: Option<Self::Bug>) -> Result<Self, ConstantError>;

    /// Returns the configuration of each node.
    fn configs(&self) -> Vec<<Self::Core as Core>::Config>;

    /// Returns the clients' requests, each with its target node. They are made in this order and at most once, unless
    /// they are made [at any time](Self::at_any_time).
    fn requests(&self) -> Vec<(NodeId, <Self::Core as Core>::Request)>;

    /// Returns a filter if clients may make each of [`Self::requests`] at any time and any number of times. A request
    /// that the filter rejects for a node's current state does not happen.
    ///
    /// The states of such a system hold no replies, to which there is no end: links see those of each event.
    fn at_any_time(&self) -> Option<RequestFilter<Self::Core>> {
        None
    }

    /// Returns the maximum total number of crashes.
    fn crashes(&self) -> u32;

    /// Whether this is a run of the simulator: disks may stop while records are written to them, and clients may
    /// leave requests out. To explore that too would multiply the state space, and show little more: a crash before
    /// and a crash after the step are explored anyway.
    fn is_simulated(&self) -> bool {
        false
    }

    /// The constants of the simulated run of a seed, as changes to those of the first bound. With them, the system
    /// [is simulated](Self::is_simulated).
    fn simulated(seed: u64) -> Vec<(&'static str, Value)> {
        let _ = seed;
        Vec::new()
    }

    /// Returns the properties to check, including the refinement of the specification.
    fn claims(&self) -> Vec<Temporal<Cluster<Self>>>;

    /// Returns the clauses of a claim with their values in a state: see [`Describe::clauses`].
    fn clauses(&self, claim: &str, state: &State<Self::Core>) -> Vec<Clause> {
        let _ = (claim, state);
        Vec::new()
    }

    /// The source file that states the claims: `Some(file!())`.
    fn file(&self) -> Option<&'static str> {
        None
    }
}

/// A predicate that says whether a node can get a request in its current state.
pub type RequestFilter<C> = fn(&C, &<C as Core>::Request) -> bool;

/// A system as a model.
pub struct Cluster<S: System> {
    system: S,
    pub(crate) setup: Setup<S::Core>,
}

/// The part of a system that the simulator needs.
pub struct Setup<C: Core> {
    /// See [`System::configs`].
    pub configs: Vec<C::Config>,
    /// See [`System::requests`].
    pub requests: Vec<(NodeId, C::Request)>,
    /// See [`System::at_any_time`].
    pub at_any_time: Option<RequestFilter<C>>,
    /// See [`System::crashes`].
    pub crashes: u32,
}

/// State of a cluster between two events.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct State<C: Core> {
    /// The nodes, by their index.
    pub nodes: Vec<Arc<Member<C>>>,
    /// Every message that was ever sent.
    pub network: Arc<BTreeSet<Envelope<C::Message>>>,
    /// Number of requests that were made or skipped; 0 if they may be made at any time.
    pub requested: usize,
    /// Every reply so far, with the node that gave it. Empty if clients make requests at any time.
    pub replies: Arc<BTreeSet<(NodeId, C::Reply)>>,
    /// Number of crashes so far.
    pub crashes: u32,
}

/// A node with its disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Member<C: Core> {
    /// The node's state; `None` while it is down.
    pub core: Option<C>,
    /// The durable records.
    pub disk: Vec<C::Record>,
    /// The timers that are armed.
    pub timers: BTreeSet<C::Timer>,
}

/// A message with its sender and receiver.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Envelope<M> {
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// The payload.
    pub message: M,
}

/// An event of a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Event<C: Core> {
    /// A message arrives.
    Receive(Envelope<C::Message>),
    /// A client sends a request to a node.
    Request(NodeId, C::Request),
    /// A timer fires.
    Fire(NodeId, C::Timer),
    /// A node crashes, and loses everything that is not on its disk.
    Crash(NodeId),
    /// A node recovers from its disk.
    Restart(NodeId),
    /// A node crashes while it writes the records of an event. It sends nothing.
    Torn {
        /// The event that caused the write.
        cause: Box<Event<C>>,
        /// Length of the prefix of the records that reached the disk.
        kept: usize,
    },
}

impl<C: Core> Event<C> {
    /// Returns the index of the event's kind in [`EVENTS`].
    pub(crate) fn kind(&self) -> usize {
        match self {
            Event::Receive(_) => 0,
            Event::Request(..) => 1,
            Event::Fire(..) => 2,
            Event::Crash(_) => 3,
            Event::Restart(_) => 4,
            Event::Torn { .. } => 5,
        }
    }

    /// The name of its kind.
    pub(crate) fn name(&self) -> &'static str {
        EVENTS[self.kind()]
    }

    /// The node that it happens to.
    pub fn node(&self) -> NodeId {
        match self {
            Event::Receive(envelope) => envelope.to,
            Event::Request(node, _) | Event::Fire(node, _) | Event::Crash(node) | Event::Restart(node) => *node,
            Event::Torn { cause, .. } => cause.node(),
        }
    }

    /// Returns the event that the node handles: the cause of a torn write, or else the event itself.
    pub(crate) fn trigger(&self) -> &Self {
        match self {
            Event::Torn { cause, .. } => cause.trigger(),
            event => event,
        }
    }

    pub(crate) fn fault(&self) -> Option<Fault> {
        match self {
            Event::Crash(_) | Event::Torn { .. } => Some(Fault::Crash),
            Event::Restart(_) => Some(Fault::Restart),
            Event::Receive(_) | Event::Request(..) | Event::Fire(..) => None,
        }
    }

    /// Describes the event in a sentence.
    pub fn in_words(&self) -> String {
        match self {
            Event::Receive(Envelope { from, to, message }) => format!("node {to} receives from {from}: {message:?}"),
            Event::Request(to, request) => format!("a client asks node {to}: {request:?}"),
            Event::Fire(node, timer) => format!("at node {node} the timer fires: {timer:?}"),
            Event::Crash(node) => format!("node {node} crashes"),
            Event::Restart(node) => format!("node {node} restarts"),
            Event::Torn { cause, kept } => {
                let kept = match kept {
                    0 => "no record of it is kept".to_owned(),
                    1 => "1 record of it is kept".to_owned(),
                    more => format!("{more} records of it are kept"),
                };
                format!("node {}'s disk stops while {}; {kept}", cause.node(), cause.in_words())
            }
        }
    }
}

impl<S: System> Cluster<S> {
    /// The cluster of a system.
    pub fn of(system: S) -> Self {
        let (configs, requests, crashes) = (system.configs(), system.requests(), system.crashes());
        Self { setup: Setup { configs, requests, at_any_time: system.at_any_time(), crashes }, system }
    }

    /// The system.
    pub fn system(&self) -> &S {
        &self.system
    }

    /// Returns the state after an event, or `None` if it cannot happen. Passes each output of the node to `on_output`.
    pub(crate) fn apply(
        &self,
        state: &State<S::Core>,
        event: Event<S::Core>,
        on_output: impl FnMut(&Output<S::Core>),
    ) -> Option<State<S::Core>> {
        let node = event.node();
        let mut after = state.clone();
        match event {
            Event::Crash(_) => {
                let up = state.nodes.get(node.index())?.core.is_some();
                (up && state.crashes < self.setup.crashes).then_some(())?;
                Arc::make_mut(&mut after.nodes[node.index()]).stop();
                after.crashes += 1;
            }
            Event::Torn { cause, kept } => {
                (state.crashes < self.setup.crashes).then_some(())?;
                let effects = self.take(&mut after, *cause)?;
                let member = Arc::make_mut(&mut after.nodes[node.index()]);
                member.disk.extend_from_slice(unsynced(effects)?.get(..kept)?);
                member.stop();
                after.crashes += 1;
            }
            event => {
                let effects = self.take(&mut after, event)?;
                self.apply_outputs(&mut after, node, effects, on_output);
            }
        }
        Some(after)
    }

    /// Writes the records, then does what the outputs say, each of which is shown to `on_output`.
    fn apply_outputs(
        &self,
        state: &mut State<S::Core>,
        node: NodeId,
        effects: Effects<S::Core>,
        mut on_output: impl FnMut(&Output<S::Core>),
    ) {
        let mut written = MemoryLog::new();
        let outputs = effects.release(&mut written).unwrap_or_default();
        let member = Arc::make_mut(&mut state.nodes[node.index()]);
        member.disk.extend_from_slice(written.durable());
        for output in outputs {
            on_output(&output);
            match output {
                Output::Send { to, message } => {
                    let envelope = Envelope { from: node, to, message };
                    if !state.network.contains(&envelope) {
                        Arc::make_mut(&mut state.network).insert(envelope);
                    }
                }
                Output::Reply(_) if self.setup.at_any_time.is_some() => {}
                Output::Reply(reply) => {
                    Arc::make_mut(&mut state.replies).insert((node, reply));
                }
                Output::Arm { timer, .. } => {
                    member.timers.insert(timer);
                }
                Output::Disarm(timer) => {
                    member.timers.remove(&timer);
                }
            }
        }
    }

    /// Delivers an event to its node, and returns the effects. Returns `None` if the event cannot happen.
    fn take(&self, state: &mut State<S::Core>, event: Event<S::Core>) -> Option<Effects<S::Core>> {
        let node = event.node();
        let config = self.setup.configs.get(node.index())?;
        if let (Some(possible), Event::Request(to, request)) = (self.setup.at_any_time, &event) {
            self.setup.requests.iter().any(|(node, other)| node == to && other == request).then_some(())?;
            state.node(*to).core.as_ref().filter(|core| possible(core, request))?;
        } else if let Event::Request(to, request) = &event {
            let remaining = self.setup.requests.get(state.requested..)?;
            let left_out = remaining.iter().position(|(node, other)| node == to && other == request)?;
            state.requested += left_out + 1;
        }
        // No core that is checked compares moments.
        Arc::make_mut(&mut state.nodes[node.index()]).take(config, Time::default(), event)
    }

    /// Returns a torn write of this event for each number of records that may reach the disk.
    fn torn_writes(
        &self,
        state: &State<S::Core>,
        cause: &Event<S::Core>,
    ) -> impl Iterator<Item = Event<S::Core>> + use<S> {
        let written = self.take(&mut state.clone(), cause.clone()).and_then(unsynced);
        let kept = written.map_or(0..0, |records| 0..records.len() + 1);
        let cause = Box::new(cause.clone());
        kept.map(move |kept| Event::Torn { cause: cause.clone(), kept })
    }
}

impl<C: Core> Setup<C> {
    /// Returns the requests that the filter accepts now, each with its target node.
    pub(crate) fn offered<'a>(
        &'a self,
        possible: RequestFilter<C>,
        core: impl Fn(NodeId) -> Option<&'a C>,
    ) -> impl Iterator<Item = &'a (NodeId, C::Request)> {
        self.requests.iter().filter(move |(to, request)| core(*to).is_some_and(|core| possible(core, request)))
    }
}

impl<C: Core> Member<C> {
    pub(crate) fn empty() -> Self {
        Self { core: None, disk: Vec::new(), timers: BTreeSet::new() }
    }

    /// Delivers an event, and returns the effects. Returns `None` if the event is no input, or if the node is down, is
    /// restarted while up, or lacks the timer.
    pub(crate) fn take(&mut self, config: &C::Config, now: Time, event: Event<C>) -> Option<Effects<C>> {
        let input = match event {
            Event::Receive(Envelope { from, message, .. }) => Input::Receive { from, message },
            Event::Request(_, request) => Input::Request(request),
            Event::Fire(_, timer) => self.timers.remove(&timer).then_some(Input::Fired(timer))?,
            Event::Restart(_) if self.core.is_none() => {
                let (core, effects) = C::recover(config, &self.disk);
                self.core = Some(core);
                return Some(effects);
            }
            Event::Restart(_) | Event::Crash(_) | Event::Torn { .. } => return None,
        };
        Some(self.core.as_mut()?.step(now, input))
    }

    /// Crashes the node, which keeps only its disk.
    pub(crate) fn stop(&mut self) {
        self.core = None;
        self.timers.clear();
    }
}

impl<C: Core> State<C> {
    /// A node, with its disk.
    pub fn node(&self, node: NodeId) -> &Member<C> {
        &self.nodes[node.index()]
    }
}

/// The records that effects would write, when there are any; their outputs are lost.
fn unsynced<C: Core>(effects: Effects<C>) -> Option<Vec<C::Record>> {
    let mut disk = FailingDisk(Vec::new());
    effects.release(&mut disk).err().map(|_| disk.0)
}

/// A disk on which every sync fails.
struct FailingDisk<R>(Vec<R>);

impl<R: Clone> Log<R> for FailingDisk<R> {
    fn append(&mut self, records: &[R]) -> io::Result<()> {
        self.0.extend_from_slice(records);
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        Err(io::Error::other("the disk has stopped"))
    }
}

/// Returns a message between nodes, to be drawn.
pub(crate) fn arrow<M: Debug>(sent: &Envelope<M>) -> Message {
    Message { from: sent.from.index(), to: Some(sent.to.index()), text: format!("{:?}", sent.message) }
}

/// Returns whether `T` is the uninhabited type [`Never`].
pub(crate) fn is_never<T: 'static>() -> bool {
    TypeId::of::<T>() == TypeId::of::<Never>()
}

impl<S: System> Model for Cluster<S> {
    type State = State<S::Core>;
    type Action = Event<S::Core>;

    fn init_states(&self) -> Vec<State<S::Core>> {
        let mut state = State {
            nodes: self.setup.configs.iter().map(|_| Arc::new(Member::empty())).collect(),
            network: Arc::default(),
            requested: 0,
            replies: Arc::default(),
            crashes: 0,
        };
        for node in (0..).map(NodeId).take(self.setup.configs.len()) {
            if let Some(started) = self.next_state(&state, Event::Restart(node)) {
                state = started;
            }
        }
        vec![state]
    }

    fn actions(&self, state: &State<S::Core>, events: &mut Vec<Event<S::Core>>) {
        let first = events.len();
        let has_receiver = |envelope: &&Envelope<_>| state.nodes.get(envelope.to.index()).is_some();
        events.extend(state.network.iter().filter(has_receiver).cloned().map(Event::Receive));
        let request_event = |(to, request): &(NodeId, <S::Core as Core>::Request)| Event::Request(*to, request.clone());
        if let Some(possible) = self.setup.at_any_time {
            let core = |node: NodeId| state.nodes.get(node.index())?.core.as_ref();
            events.extend(self.setup.offered(possible, core).map(request_event));
        } else {
            let next = if self.system.is_simulated() { usize::MAX } else { 1 };
            events.extend(self.setup.requests.iter().skip(state.requested).take(next).map(request_event));
        }
        for (node, member) in (0..).map(NodeId).zip(&state.nodes) {
            events.extend(member.timers.iter().map(|timer| Event::Fire(node, timer.clone())));
            if member.core.is_none() {
                events.push(Event::Restart(node));
            } else if state.crashes < self.setup.crashes {
                events.push(Event::Crash(node));
            }
        }
        if self.system.is_simulated() && state.crashes < self.setup.crashes {
            let torn: Vec<_> = events[first..].iter().flat_map(|event| self.torn_writes(state, event)).collect();
            events.extend(torn);
        }
    }

    fn next_state(&self, state: &State<S::Core>, event: Event<S::Core>) -> Option<State<S::Core>> {
        self.apply(state, event, |_| ())
    }
}

impl<S: System> Describe for Cluster<S> {
    fn action_kinds(&self) -> &'static [&'static str] {
        EVENTS
    }

    fn action_kind(&self, event: &Event<S::Core>) -> usize {
        event.kind()
    }

    fn action_in_words(&self, event: &Event<S::Core>) -> String {
        event.in_words()
    }

    fn value(&self, state: &State<S::Core>) -> Value {
        let text = |what: &dyn Debug| Value::Text(format!("{what:?}"));
        let node = |member: &Arc<Member<S::Core>>| {
            Value::record([
                ("core", member.core.as_ref().map_or_else(|| "down".into(), |core| text(core))),
                ("disk", Value::list(member.disk.iter().map(|record| text(record)))),
                ("timers", Value::set(member.timers.iter().map(|timer| text(timer)))),
            ])
        };
        let envelope = |sent: &Envelope<_>| Value::Text(format!("{} to {}: {:?}", sent.from, sent.to, sent.message));
        Value::record([
            ("nodes", Value::list(state.nodes.iter().map(node))),
            ("network", Value::set(state.network.iter().map(envelope))),
            ("requested", state.requested.into()),
            ("replies", Value::set(state.replies.iter().map(|(_, reply)| text(reply)))),
            ("crashes", i64::from(state.crashes).into()),
        ])
    }

    /// Returns the nodes and, if there are requests, one process for all clients.
    fn processes(&self) -> Vec<String> {
        let nodes = (0..self.setup.configs.len()).map(|node| format!("node {node}"));
        nodes.chain((!self.setup.requests.is_empty()).then(|| "clients".into())).collect()
    }

    /// Shows a client's request and its reply as part of the node's step.
    fn scene(&self, before: &State<S::Core>, event: &Event<S::Core>, _: &State<S::Core>) -> Scene {
        let (node, clients) = (event.node().index(), self.setup.configs.len());
        let message = |from, to, text: &dyn Debug| Message { from, to: Some(to), text: format!("{text:?}") };
        let mut scene = Scene { fault: event.fault(), ..Scene::at(node) };
        let mut sent = Vec::new();
        let on_output = |output: &Output<S::Core>| match output {
            Output::Send { to, message: text } => sent.push(message(node, to.index(), text)),
            Output::Reply(reply) => sent.push(message(node, clients, reply)),
            Output::Arm { .. } | Output::Disarm(_) => {}
        };
        if self.apply(before, event.clone(), on_output).is_none() {
            return scene;
        }
        scene.received = sent.iter().filter(|message| message.to == Some(clients)).cloned().collect();
        match event.trigger() {
            Event::Receive(received) => scene.received.push(arrow(received)),
            Event::Request(_, request) => {
                let invocation = message(clients, node, request);
                scene.received.push(invocation.clone());
                scene.sent.push(invocation);
            }
            _ => {}
        }
        scene.sent.extend(sent);
        scene
    }

    fn clauses(&self, claim: &str, state: &State<S::Core>) -> Vec<Clause> {
        self.system.clauses(claim, state)
    }

    fn switched_off(&self) -> Vec<&'static str> {
        let never = [
            ("Receive", is_never::<<S::Core as Core>::Message>()),
            ("Fire", is_never::<<S::Core as Core>::Timer>()),
            ("Crash", self.setup.crashes == 0),
            ("Restart", self.setup.crashes == 0),
            ("Torn", self.setup.crashes == 0 || !self.system.is_simulated() || is_never::<<S::Core as Core>::Record>()),
        ];
        never.into_iter().filter(|(_, never)| *never).map(|(kind, _)| kind).collect()
    }

    fn file(&self) -> Option<&'static str> {
        self.system.file()
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        self.system.claims()
    }
}

/// The kinds of event.
pub(crate) const EVENTS: &[&str] = &["Receive", "Request", "Fire", "Crash", "Restart", "Torn"];

//! A cluster of nodes as a model, whose steps are checked.

use super::code::Stepped;
use super::event::EVENTS;
use super::judge::{Judge, Refines};
use super::missing::Missing;
use super::node::SharedNode;
use super::shared::{Renamed, Shared};
use super::{Event, MessageOf, Node, Protocol, REFINES, Scenario, TAKES_ALL};
use crate::cluster::{Envelope, arrow, is_never};
use proofmark_check::state_text::structured;
use proofmark_core::{Core, NodeId};
use proofmark_vocabulary::{Clause, Describe, Formula, Model, Scene, Temporal, Value};
use std::fmt::Debug;
use std::sync::Arc;

/// A protocol's cluster as a model.
pub struct Cluster<P: Protocol> {
    /// The code of the nodes, and the model by which it is judged.
    judge: Arc<Judge<P>>,
    /// All ways to rename the nodes.
    renamings: Vec<Renaming>,
}

/// New names for the nodes.
struct Renaming {
    /// The new name of each node.
    names: Vec<NodeId>,
    /// The node that gets each name.
    nodes: Vec<NodeId>,
}

/// A state of a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct State<C: Core> {
    nodes: Vec<SharedNode<C>>,
    /// The messages in flight, sorted and without duplicates.
    network: Vec<Shared<Envelope<C::Message>>>,
    crashes: u32,
}

impl<C: Core> State<C> {
    /// Returns a node.
    pub fn node(&self, node: NodeId) -> &Node<C> {
        &self.nodes[node.index()]
    }

    /// Returns all nodes in the order of their identifiers.
    pub fn nodes(&self) -> impl Iterator<Item = &Node<C>> {
        self.nodes.iter().map(|node| &**node)
    }

    /// Returns the messages in flight.
    pub fn network(&self) -> impl Iterator<Item = &Envelope<C::Message>> {
        self.network.iter().map(|message| &**message)
    }

    pub(super) fn shared(&self, node: NodeId) -> &SharedNode<C> {
        &self.nodes[node.index()]
    }
}

impl<P: Protocol> Cluster<P> {
    /// Returns the cluster of a protocol.
    pub fn of(protocol: P) -> Self {
        let model = protocol.model();
        Self::judged_by(protocol, model)
    }

    /// Returns the cluster of a protocol, whose steps are compared with this model.
    pub(super) fn judged_by(protocol: P, model: P::Model) -> Self {
        let judge = Arc::new(Judge::new(protocol, model));
        let scenario = &judge.code.scenario;
        let renamings = if scenario.rename.is_some() { renamings(scenario.configs.len()) } else { Vec::new() };
        Self { judge, renamings }
    }

    /// Returns the protocol.
    pub fn protocol(&self) -> &P {
        &self.judge.code.protocol
    }

    pub(super) fn judge(&self) -> &Judge<P> {
        &self.judge
    }

    pub(super) fn scenario(&self) -> &Scenario<P::Core> {
        &self.judge.code.scenario
    }

    /// Returns what a node does with an event, `None` if the event cannot happen.
    pub(super) fn step(&self, node: &SharedNode<P::Core>, event: &Event<P::Core>) -> Stepped<P::Core> {
        self.judge.code.step(node, event)
    }

    /// Returns the first step that the model allows a node and the code does not take.
    pub(super) fn missing(&self, state: &State<P::Core>) -> Option<Missing> {
        (0..).map(NodeId).zip(&state.nodes).find_map(|(id, node)| self.judge.missing(id, node))
    }

    /// Returns for each node whether it can take every step that the model allows it.
    fn takes_all(&self, state: &State<P::Core>) -> impl Iterator<Item = bool> {
        (0..).map(NodeId).zip(&state.nodes).map(|(id, node)| self.judge.missing(id, node).is_none())
    }
}

impl<P: Protocol> Model for Cluster<P> {
    type State = State<P::Core>;
    type Action = Event<P::Core>;

    fn init_states(&self) -> Vec<Self::State> {
        let nodes = self.scenario().configs.iter().map(|_| Shared::new(Node::down(Vec::new()))).collect();
        let down = State { nodes, network: Vec::new(), crashes: 0 };
        let ids = (0..).map(NodeId).take(self.scenario().configs.len());
        vec![ids.fold(down, |state, node| self.next_state(&state, Event::Restart(node)).unwrap_or(state))]
    }

    fn actions(&self, state: &Self::State, events: &mut Vec<Self::Action>) {
        let is_up = |node: NodeId| state.nodes.get(node.index()).is_some_and(|node| node.core().is_some());
        events.extend(state.network().filter(|message| is_up(message.to)).cloned().map(Event::Receive));
        if self.scenario().messages.is_some() {
            events.extend(state.network().cloned().map(Event::Lose));
        }
        for (to, request) in &self.scenario().requests {
            let node = state.nodes.get(to.index()).unwrap_or_else(|| {
                panic!("there is no node {to} for the request {request:?}: add its configuration to `Scenario::new`")
            });
            if node.core().is_some_and(|core| (self.scenario().accepts)(core, request)) {
                events.push(Event::Request(*to, request.clone()));
            }
        }
        for (id, node) in (0..).map(NodeId).zip(&state.nodes) {
            node.own_events(id, state.crashes < self.scenario().crashes, events);
        }
    }

    fn next_state(&self, state: &Self::State, event: Self::Action) -> Option<Self::State> {
        let gone = match &event {
            Event::Lose(message) => Some(state.network().position(|sent| sent == message)?),
            Event::Receive(message) => {
                self.scenario().messages.and_then(|_| state.network().position(|sent| sent == message))
            }
            _ => None,
        };
        let staying = state.network.iter().enumerate().filter(|(place, _)| Some(*place) != gone);
        let mut network = Vec::with_capacity(state.network.len() + 2);
        network.extend(staying.map(|(_, message)| message.clone()));
        let crashes = state.crashes + u32::from(matches!(event, Event::Crash(_)));
        if matches!(event, Event::Lose(_)) {
            return Some(State { nodes: state.nodes.clone(), network, crashes });
        }
        let acting = event.node().index();
        self.judge.code.read_step(state.nodes.get(acting)?, &event, |known| {
            for message in &known.sent {
                if let Err(place) = network.binary_search(message) {
                    network.insert(place, message.clone());
                }
            }
            let node = |(id, node)| if id == acting { &known.step.after } else { node };
            State { nodes: state.nodes.iter().enumerate().map(node).cloned().collect(), network, crashes }
        })
    }

    fn within_boundary(&self, state: &Self::State) -> bool {
        let held_back: usize = state.nodes().map(|node| node.held_back).sum();
        self.scenario().messages.is_none_or(|most| state.network.len() + held_back <= most)
            && state.nodes().filter_map(Node::core).all(|core| (self.scenario().within)(core))
    }
}

/// Returns a node as it is shown. Its configuration, which never changes, is left out.
fn value_of<C: Core>(node: &Node<C>, config: &C::Config) -> Value {
    let text = |what: &dyn Debug| Value::Text(format!("{what:?}"));
    Value::record([
        ("core", node.core().map_or_else(|| "down".into(), |core| fields_without(core, config))),
        ("disk", Value::list(node.disk().iter().map(|record| text(record)))),
        ("timers", Value::set(node.timers().iter().map(|timer| text(timer)))),
        ("unsynced", Value::list(node.waiting().iter().map(|output| text(output)))),
    ])
}

/// Returns the fields of a value, except those that equal the struct `omitted`.
fn fields_without(value: &dyn Debug, omitted: &dyn Debug) -> Value {
    let [mut value, omitted] = [value, omitted].map(|what| structured(&format!("{what:#?}")));
    // A configuration that is just a number, such as the node's ID, can equal any field by chance.
    if let (Value::Record(fields), Value::Record(_)) = (&mut value, &omitted) {
        fields.retain(|_, field| *field != omitted);
    }
    value
}

impl<P: Protocol> Describe for Cluster<P> {
    fn action_kinds(&self) -> &'static [&'static str] {
        EVENTS
    }

    fn action_kind(&self, event: &Event<P::Core>) -> usize {
        event.kind()
    }

    fn action_in_words(&self, event: &Event<P::Core>) -> String {
        event.in_words()
    }

    fn value(&self, state: &State<P::Core>) -> Value {
        let nodes = state.nodes().zip(&self.scenario().configs).map(|(node, config)| value_of(node, config));
        let envelope = |sent: &Envelope<_>| Value::Text(format!("{} to {}: {:?}", sent.from, sent.to, sent.message));
        Value::record([
            ("nodes", Value::list(nodes)),
            ("network", Value::set(state.network().map(envelope))),
            ("crashes", i64::from(state.crashes).into()),
        ])
    }

    fn processes(&self) -> Vec<String> {
        self.judge.code.processes()
    }

    fn scene(&self, before: &State<P::Core>, event: &Event<P::Core>, _: &State<P::Core>) -> Scene {
        if let Event::Lose(lost) = event {
            return Scene { lost: vec![arrow(lost)], fault: event.fault(), ..Scene::at(lost.to.index()) };
        }
        let impossible = || Scene { fault: event.fault(), ..Scene::at(event.node().index()) };
        let step = self.step(before.shared(event.node()), event);
        step.map_or_else(impossible, |step| step.scene(event, self.scenario().configs.len()))
    }

    fn switched_off(&self) -> Vec<&'static str> {
        let off = [
            ("Receive", is_never::<MessageOf<P>>()),
            ("Request", self.scenario().requests.is_empty()),
            ("Fire", is_never::<<P::Core as Core>::Timer>()),
            ("Sync", !self.scenario().syncs_later),
            ("Crash", self.scenario().crashes == 0),
            ("Restart", self.scenario().crashes == 0),
            ("Lose", self.scenario().messages.is_none()),
        ];
        off.into_iter().filter(|(_, off)| *off).map(|(kind, _)| kind).collect()
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        let refines = Formula::Refinement(Box::new(Refines(self.judge.clone())));
        let takes_all =
            Temporal::always(TAKES_ALL, |cluster: &Self, state| cluster.takes_all(state).all(|takes| takes));
        let all = [Temporal { name: REFINES, formula: refines }, takes_all];
        all.into_iter().chain(self.protocol().properties()).collect()
    }

    fn clauses(&self, claim: &str, state: &State<P::Core>) -> Vec<Clause> {
        if claim != TAKES_ALL {
            return Vec::new();
        }
        let clause =
            |(id, takes)| Clause::new(format!("node {id} can take every step that the model allows it"), takes);
        self.takes_all(state).enumerate().map(clause).collect()
    }

    /// The state under the names that give its nodes the least hashes; of several, those that give its messages the
    /// least sum of hashes.
    fn canonical(&self, state: &State<P::Core>) -> Option<State<P::Core>> {
        let rename = self.scenario().rename.as_ref()?;
        let (code, names) = (&self.judge.code, || self.renamings.iter().map(|renaming| &renaming.names));
        let nodes = |place: usize| {
            let nodes = self.renamings[place].nodes.iter().map(|&id| state.shared(id));
            nodes.map(move |node| &code.nodes.renamed(node, names().map(|names| (rename.node)(node, names)))[place])
        };
        let messages = |place: usize| {
            state.network.iter().map(move |sent| {
                let renamed = names().map(|names| Envelope {
                    from: names[sent.from.index()],
                    to: names[sent.to.index()],
                    message: (rename.message)(&sent.message, names),
                });
                &code.messages.renamed(sent, renamed)[place]
            })
        };
        let hashes = |place| nodes(place).map(|node| node.digest);
        let sum = |place| messages(place).map(|message| u128::from(message.digest[0])).sum::<u128>();
        let compare =
            |&one: &usize, &other: &usize| hashes(one).cmp(hashes(other)).then_with(|| sum(one).cmp(&sum(other)));
        let least = (0..self.renamings.len()).min_by(compare)?;
        let mut network: Vec<_> = messages(least).map(Renamed::get).collect();
        network.sort_unstable();
        Some(State { nodes: nodes(least).map(Renamed::get).collect(), network, crashes: state.crashes })
    }
}

/// All ways to rename some nodes.
fn renamings(nodes: usize) -> Vec<Renaming> {
    let mut all = vec![Vec::new()];
    for node in (0..).map(NodeId).take(nodes) {
        let longer = |order: &Vec<NodeId>| {
            let order = order.clone();
            (0..=order.len()).rev().map(move |at| {
                let mut order = order.clone();
                order.insert(at, node);
                order
            })
        };
        all = all.iter().flat_map(longer).collect();
    }
    let inverse = |names: &Vec<NodeId>| {
        let mut nodes = names.clone();
        for (node, name) in (0..).map(NodeId).zip(names) {
            nodes[name.index()] = node;
        }
        nodes
    };
    all.into_iter().map(|names| Renaming { nodes: inverse(&names), names }).collect()
}

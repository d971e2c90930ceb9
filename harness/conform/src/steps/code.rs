//! The code of a protocol's nodes, whose steps are computed once.

use super::node::{SharedNode, Step, sent};
use super::shared::{Pool, Shared};
use super::{Event, MessageOf, Node, Protocol, Scenario};
use crate::cluster::{Envelope, is_never};
use proofmark_check::intern::Memo;
use proofmark_core::{Core, NodeId, Time};
use std::sync::Arc;

/// The code of a protocol's nodes.
pub(super) struct Code<P: Protocol> {
    pub(super) protocol: P,
    pub(super) scenario: Scenario<P::Core>,
    /// A step depends only on the node and the event, and many states of a cluster share a node.
    steps: Steps<P::Core>,
    pub(super) nodes: Pool<Node<P::Core>>,
    pub(super) messages: Pool<Envelope<MessageOf<P>>>,
}

type Steps<C> = Memo<SharedNode<C>, Event<C>, Option<Known<C>>>;

/// A step of a node, with the messages that it sends.
pub(super) struct Known<C: Core> {
    pub(super) step: Arc<Step<C>>,
    pub(super) sent: Vec<Shared<Envelope<C::Message>>>,
}

/// A step of a node, `None` if the event cannot happen.
pub(super) type Stepped<C> = Option<Arc<Step<C>>>;

impl<P: Protocol> Code<P> {
    pub(super) fn new(protocol: P) -> Self {
        let scenario = protocol.scenario();
        Self { protocol, scenario, steps: Memo::default(), nodes: Pool::new(), messages: Pool::new() }
    }

    /// Returns what a node does with an event.
    pub(super) fn step(&self, node: &SharedNode<P::Core>, event: &Event<P::Core>) -> Stepped<P::Core> {
        self.read_step(node, event, |known| known.step.clone())
    }

    /// Reads what a node does with an event, without a copy of it.
    pub(super) fn read_step<R>(
        &self,
        node: &SharedNode<P::Core>,
        event: &Event<P::Core>,
        read: impl FnOnce(&Known<P::Core>) -> R,
    ) -> Option<R> {
        self.steps.get(node, event, || self.compute(node, event)).as_ref().map(read)
    }

    fn compute(&self, node: &Node<P::Core>, event: &Event<P::Core>) -> Option<Known<P::Core>> {
        let config = self.scenario.configs.get(event.node().index())?;
        // The clock stands still, or no two states would be equal.
        let mut step = node.step(config, event, self.scenario.syncs_later, Time::default())?;
        step.synced = Vec::new();
        step.after = self.nodes.share(step.after);
        let sent = sent(event.node(), &step.outputs).map(|message| self.messages.share(Shared::new(message))).collect();
        Some(Known { step: Arc::new(step), sent })
    }

    /// Returns the requests to a node, whether or not it accepts them now.
    pub(super) fn requests(&self, id: NodeId) -> impl Iterator<Item = Event<P::Core>> {
        let to_node = self.scenario.requests.iter().filter(move |(to, _)| *to == id);
        to_node.map(|(to, request)| Event::Request(*to, request.clone()))
    }

    /// Returns the names of the nodes and of the clients.
    pub(super) fn processes(&self) -> Vec<String> {
        let nodes = (0..self.scenario.configs.len()).map(|node| format!("node {node}"));
        nodes.chain((!is_never::<<P::Core as Core>::Reply>()).then(|| "clients".into())).collect()
    }
}

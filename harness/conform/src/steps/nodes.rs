//! The nodes of a run, whose events are replayed on the code.

use super::node::{SharedNode, Step};
use super::shared::Shared;
use super::{Event, Node, Scenario};
use proofmark_core::{Core, NodeId, Time};

/// The nodes of a run.
pub(super) struct Nodes<'a, C: Core> {
    scenario: &'a Scenario<C>,
    all: Vec<SharedNode<C>>,
}

impl<'a, C: Core> Nodes<'a, C> {
    /// Returns the nodes before any has started.
    pub(super) fn down(scenario: &'a Scenario<C>) -> Self {
        Self { scenario, all: scenario.configs.iter().map(|_| Shared::new(Node::down(Vec::new()))).collect() }
    }

    /// Returns the events by which all nodes start.
    pub(super) fn starts(&self) -> impl Iterator<Item = Event<C>> + use<C> {
        (0..).map(NodeId).take(self.all.len()).map(Event::Restart)
    }

    /// Takes an event. Returns the node as it was before, and the step, or `None` if the event cannot happen.
    pub(super) fn take(&mut self, clock: Time, event: &Event<C>) -> Option<(SharedNode<C>, Step<C>)> {
        let node = event.node().index();
        let step = self.all.get(node)?.step(&self.scenario.configs[node], event, self.scenario.syncs_later, clock)?;
        let before = std::mem::replace(&mut self.all[node], step.after.clone());
        Some((before, step))
    }

    /// Returns the code of a node that is up.
    pub(super) fn core(&self, node: NodeId) -> Option<&C> {
        self.all.get(node.index())?.core()
    }

    /// Returns the nodes as they are now.
    pub(super) fn into_all(self) -> Vec<Node<C>> {
        self.all.iter().map(|node| (**node).clone()).collect()
    }
}

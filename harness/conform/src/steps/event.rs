//! The events of a cluster.

use crate::cluster::Envelope;
use proofmark_core::{Core, NodeId};
use proofmark_vocabulary::Fault;
use serde::{Deserialize, Serialize};

/// An event of a cluster.
#[non_exhaustive]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Event<C: Core> {
    /// A node receives a message.
    Receive(Envelope<C::Message>),
    /// A client sends a request to a node.
    Request(NodeId, C::Request),
    /// A timer fires.
    Fire(NodeId, C::Timer),
    /// The disk of a node has synced all that was written.
    Sync(NodeId),
    /// A node crashes. It loses what is not on its disk.
    Crash(NodeId),
    /// A node recovers from its disk.
    Restart(NodeId),
    /// A message is lost.
    Lose(Envelope<C::Message>),
}

/// The names of the kinds of events, by [`Event::kind`].
pub(super) const EVENTS: &[&str] = &["Receive", "Request", "Fire", "Sync", "Crash", "Restart", "Lose"];

impl<C: Core> Event<C> {
    pub(super) fn kind(&self) -> usize {
        match self {
            Event::Receive(_) => 0,
            Event::Request(..) => 1,
            Event::Fire(..) => 2,
            Event::Sync(_) => 3,
            Event::Crash(_) => 4,
            Event::Restart(_) => 5,
            Event::Lose(_) => 6,
        }
    }

    /// Returns the node at which it happens. A message is lost at its receiver.
    pub fn node(&self) -> NodeId {
        match self {
            Event::Receive(message) | Event::Lose(message) => message.to,
            Event::Request(node, _)
            | Event::Fire(node, _)
            | Event::Sync(node)
            | Event::Crash(node)
            | Event::Restart(node) => *node,
        }
    }

    pub(super) fn fault(&self) -> Option<Fault> {
        match self {
            Event::Crash(_) => Some(Fault::Crash),
            Event::Restart(_) => Some(Fault::Restart),
            Event::Lose(_) => Some(Fault::Drop),
            Event::Receive(_) | Event::Request(..) | Event::Fire(..) | Event::Sync(_) => None,
        }
    }

    pub(super) fn in_words(&self) -> String {
        match self {
            Event::Receive(Envelope { from, to, message }) => format!("node {to} receives from {from}: {message:?}"),
            Event::Request(to, request) => format!("a client asks node {to}: {request:?}"),
            Event::Fire(node, timer) => format!("at node {node} the timer fires: {timer:?}"),
            Event::Sync(node) => format!("the disk of node {node} syncs"),
            Event::Crash(node) => format!("node {node} crashes"),
            Event::Restart(node) => format!("node {node} restarts"),
            Event::Lose(Envelope { from, to, message }) => format!("lost from {from} to {to}: {message:?}"),
        }
    }
}

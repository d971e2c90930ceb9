//! The network, as a driver sees it.

use super::Handle;
use crate::replicated::Service;
use proofmark_core::NodeId;
use std::collections::BTreeMap;

/// Carries a node's messages to the [`Handle`] of another node. No method may block.
pub trait Network<S: Service>: Send {
    /// Sends a message. It may be lost.
    fn send(&mut self, to: NodeId, message: S::Message);

    /// Takes [`Service::addresses`], and whether this node's disk is full. The driver calls it ten times a second.
    fn update(&mut self, addresses: &BTreeMap<NodeId, String>, is_full: bool) {
        let _ = (addresses, is_full);
    }

    /// Returns the address at which clients find a node.
    fn address(&self, node: NodeId) -> Option<String> {
        let _ = node;
        None
    }

    /// Returns whether another node has said that its disk is full.
    fn is_full(&self, node: NodeId) -> bool {
        let _ = node;
        false
    }
}

/// A network of nodes in one process.
pub struct InProcess<S: Service> {
    /// The node that sends.
    pub node: NodeId,
    /// The nodes that it can reach.
    pub peers: BTreeMap<NodeId, Handle<S>>,
}

impl<S: Service> Network<S> for InProcess<S> {
    fn send(&mut self, to: NodeId, message: S::Message) {
        if let Some(peer) = self.peers.get(&to) {
            peer.deliver(self.node, message);
        }
    }
}

//! The network, as a driver sees it.

use super::{Error, Handle};
use crate::failure_detector;
use crate::replicated::Service;
use proofmark_core::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// Carries a node's messages to the [`Handle`] of another node. No method may block.
pub trait Network<S: Service>: Send {
    /// Checks that the network has started. [`Driver::run`](super::Driver::run) calls it before the node's first step.
    ///
    /// # Errors
    /// The reason why the node must not run. By default there is none.
    fn check_started(&mut self) -> Result<(), Error> {
        Ok(())
    }

    /// Sends a message. It may be lost.
    fn send(&mut self, to: NodeId, message: S::Message);

    /// Sends a message of the [failure detector](super::Options::failure_detector), for [`Handle::deliver_probe`]. By
    /// default it is lost, so the detector never knows any member.
    fn send_probe(&mut self, to: NodeId, message: failure_detector::Message) {
        let _ = (to, message);
    }

    /// Takes [`Service::addresses`], and a ping for all peers. The driver calls it ten times a second.
    fn update(&mut self, addresses: &BTreeMap<NodeId, String>, ping: Ping) {
        let _ = (addresses, ping);
    }

    /// Returns the address at which clients find a node.
    fn address(&self, node: NodeId) -> Option<String> {
        let _ = node;
        None
    }

    /// Returns the last ping of a peer, or `None` if it seems to be down.
    fn ping(&self, node: NodeId) -> Option<Ping> {
        let _ = node;
        Some(Ping::default())
    }

    /// Returns whether a peer is up and has a [version](crate::replicated::Upgrade) of the state machine. By default
    /// all peers count as such. One that lacks it cannot follow the log after the migration, until it is upgraded.
    fn has_version(&self, node: NodeId, version: u32) -> bool {
        let _ = (node, version);
        true
    }

    /// Returns the peers with slow links, and the time for which those have delayed messages since the last call.
    #[doc(hidden)]
    fn take_delay(&mut self) -> Option<(BTreeSet<NodeId>, Duration)> {
        None
    }

    /// Returns the time since a partly delivered message to or from a peer has last advanced.
    #[doc(hidden)]
    fn since_progress(&self, node: NodeId) -> Option<Duration> {
        let _ = node;
        None
    }

    /// Learns that the last messages to a peer were large retransmissions.
    #[doc(hidden)]
    fn mark_retransmission(&mut self, to: NodeId) {
        let _ = to;
    }

    /// Returns whether those messages are still on their way.
    #[doc(hidden)]
    fn is_retransmitting(&self, to: NodeId) -> bool {
        let _ = to;
        false
    }
}

/// A sign of life from one driver to another.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ping {
    /// Whether the sender's disk is full.
    pub is_full: bool,
    /// The sender's [`Service::incarnation`].
    pub incarnation: Option<u64>,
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

    fn send_probe(&mut self, to: NodeId, message: failure_detector::Message) {
        if let Some(peer) = self.peers.get(&to) {
            peer.deliver_probe(self.node, message);
        }
    }
}

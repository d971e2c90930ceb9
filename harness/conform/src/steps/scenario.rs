//! The nodes of a cluster, and what can happen to them.

use super::Node;
use super::runs::REQUESTS;
use proofmark_core::{Core, NodeId, Symmetric};
use std::sync::Arc;

/// The nodes of a cluster, and what can happen to them.
#[derive(Clone)]
pub struct Scenario<C: Core> {
    pub(super) configs: Vec<C::Config>,
    pub(super) absent: usize,
    pub(super) requests: Vec<(NodeId, C::Request)>,
    pub(super) accepts: fn(&C, &C::Request) -> bool,
    pub(super) requests_per_run: usize,
    pub(super) crashes: u32,
    pub(super) messages: Option<usize>,
    pub(super) within: Arc<dyn Fn(&C) -> bool + Send + Sync>,
    pub(super) syncs_later: bool,
    pub(super) relies_on_clocks: bool,
    pub(super) rename: Option<Rename<C>>,
}

/// Functions that rename the nodes in a node and in a message.
#[derive(Clone)]
pub(super) struct Rename<C: Core> {
    pub(super) node: fn(&Node<C>, &[NodeId]) -> Node<C>,
    pub(super) message: fn(&C::Message, &[NodeId]) -> C::Message,
}

impl<C: Core> Scenario<C> {
    /// Returns a scenario with a node for each configuration, without faults or requests.
    pub fn new(configs: Vec<C::Config>) -> Self {
        Self {
            configs,
            absent: 0,
            requests: Vec::new(),
            accepts: |_, _| true,
            requests_per_run: REQUESTS,
            crashes: 0,
            messages: None,
            within: Arc::new(|_| true),
            syncs_later: false,
            relies_on_clocks: false,
            rename: None,
        }
    }

    /// This number of further nodes never start. They have the next IDs, and messages to them are lost.
    #[must_use]
    pub fn absent(mut self, nodes: usize) -> Self {
        self.absent = nodes;
        self
    }

    /// Clients make these requests, any number of times, whenever `accepts` is true for the node.
    #[must_use]
    pub fn requests(mut self, requests: Vec<(NodeId, C::Request)>, accepts: fn(&C, &C::Request) -> bool) -> Self {
        (self.requests, self.accepts) = (requests, accepts);
        self
    }

    /// Clients make this number of requests in a simulated run; by default 20.
    #[must_use]
    pub fn requests_in_run(mut self, number: usize) -> Self {
        self.requests_per_run = number;
        self
    }

    /// Allows up to this number of crashes.
    #[must_use]
    pub fn crashes(mut self, most: u32) -> Self {
        self.crashes = most;
        self
    }

    /// Up to this number of messages are in flight or wait for a disk. Each is received once or lost. Without this
    /// limit, every message that was ever sent can arrive at any time, any number of times.
    #[must_use]
    pub fn messages(mut self, most: usize) -> Self {
        self.messages = Some(most);
        self
    }

    /// The search does not continue from a state in which this is false for a node. It bounds what grows forever, such
    /// as terms.
    #[must_use]
    pub fn within(mut self, within: impl Fn(&C) -> bool + Send + Sync + 'static) -> Self {
        self.within = Arc::new(within);
        self
    }

    /// Sets whether nodes take further steps while their disks sync.
    #[must_use]
    pub fn syncs_later(mut self, later: bool) -> Self {
        self.syncs_later = later;
        self
    }

    /// Declares that the protocol relies on clocks, as leases do. In simulated runs, clocks then drift but never jump,
    /// and the check of each step gets the time.
    #[must_use]
    pub fn relies_on_clocks(mut self) -> Self {
        self.relies_on_clocks = true;
        self
    }

    /// The nodes are alike, and `--symmetry` makes use of it.
    #[must_use]
    pub fn symmetric(mut self) -> Self
    where
        C: Symmetric,
    {
        self.rename = Some(Rename { node: Node::renamed, message: C::renamed_message });
        self
    }
}

//! The nodes of a cluster, and what can happen to them.

use super::Node;
use super::runs::REQUESTS;
use crate::sim::SimRng;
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
    pub(super) number: Option<Number<C>>,
    pub(super) crashes: u32,
    pub(super) messages: Option<usize>,
    pub(super) within: Arc<dyn Fn(&C) -> bool + Send + Sync>,
    pub(super) syncs_later: bool,
    pub(super) relies_on_clocks: bool,
    pub(super) rename: Option<Rename<C>>,
}

/// A function that puts a number into a request.
type Number<C> = fn(&<C as Core>::Request, u64) -> <C as Core>::Request;

/// Functions that rename the nodes in a node and in a message.
#[derive(Clone)]
pub(super) struct Rename<C: Core> {
    pub(super) node: fn(&Node<C>, &[NodeId]) -> Node<C>,
    pub(super) message: fn(&C::Message, &[NodeId]) -> C::Message,
}

impl<C: Core> Scenario<C> {
    /// Returns a scenario in which node `i` has the configuration `configs[i]`. The network may lose, repeat and
    /// reorder messages. There are no requests, and the exhaustive search has no crashes.
    pub fn new(configs: Vec<C::Config>) -> Self {
        Self {
            configs,
            absent: 0,
            requests: Vec::new(),
            accepts: |_, _| true,
            requests_per_run: REQUESTS,
            number: None,
            crashes: 0,
            messages: None,
            within: Arc::new(|_| true),
            syncs_later: false,
            relies_on_clocks: false,
            rename: None,
        }
    }

    /// Adds this number of nodes that never start. They have the next IDs, and messages to them are lost.
    #[must_use]
    pub fn absent(mut self, nodes: usize) -> Self {
        self.absent = nodes;
        self
    }

    /// Lets clients send each of these requests to its node, any number of times. The exhaustive search tries a request
    /// only if `accepts` is true for the node; simulated runs ignore `accepts`.
    #[must_use]
    pub fn requests(mut self, requests: Vec<(NodeId, C::Request)>, accepts: fn(&C, &C::Request) -> bool) -> Self {
        (self.requests, self.accepts) = (requests, accepts);
        self
    }

    /// Sets the number of requests in a simulated run; by default 20.
    #[must_use]
    pub fn requests_in_run(mut self, number: usize) -> Self {
        self.requests_per_run = number;
        self
    }

    /// Makes each request of a simulated run unique, so that a reply can name its request. `number` gets one of the
    /// scenario's requests and a number that counts from 1, and returns the request to send.
    ///
    /// Such runs ignore [`Protocol::is_possible`](super::Protocol::is_possible). A divergence in them is reproduced by
    /// its seed, because the cluster of a stored counterexample does not have these requests.
    #[must_use]
    pub fn numbered(mut self, number: fn(&C::Request, u64) -> C::Request) -> Self {
        self.number = Some(number);
        self
    }

    /// Draws the requests for the run of a seed, if they are numbered.
    pub(super) fn numbered_requests(&self, seed: u64) -> Option<Vec<(NodeId, C::Request)>> {
        let (number, mut rng) = (self.number?, SimRng::of(seed, "requests"));
        let draw = |count| {
            let (to, request) = &self.requests[rng.index(self.requests.len())?];
            Some((*to, number(request, count)))
        };
        (1..=self.requests_per_run as u64).map(draw).collect()
    }

    /// Allows up to this number of crashes in the exhaustive search. Simulated runs have any number.
    #[must_use]
    pub fn crashes(mut self, most: u32) -> Self {
        self.crashes = most;
        self
    }

    /// Limits the exhaustive search to this number of messages in flight or waiting for a disk. Each is received once
    /// or lost. Without this limit, every message that was ever sent can arrive at any time, any number of times.
    #[must_use]
    pub fn messages(mut self, most: usize) -> Self {
        self.messages = Some(most);
        self
    }

    /// Limits the exhaustive search to states in which `within` is true for every running node. Use it for each number
    /// that can grow for ever, such as a term, or the search does not end. Several calls add up.
    #[must_use]
    pub fn within(mut self, within: impl Fn(&C) -> bool + Send + Sync + 'static) -> Self {
        let earlier = self.within;
        self.within = Arc::new(move |node| earlier(node) && within(node));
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

    /// Declares that the nodes are interchangeable, which `--symmetry` exploits.
    #[must_use]
    pub fn symmetric(mut self) -> Self
    where
        C: Symmetric,
    {
        self.rename = Some(Rename { node: Node::renamed, message: C::renamed_message });
        self
    }
}

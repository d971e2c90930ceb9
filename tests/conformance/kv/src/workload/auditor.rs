//! A client that looks at the whole store.

use super::{Nodes, Workload, millis, pick};
use crate::recording::Operation;
use proofmark_conform::sim::SimRng;
use proofmark_core::NodeId;
use proofmark_impl::kv::Request;
use std::time::Duration;

/// Downloads snapshots, and sets and lists the URLs of the nodes. Each URL is unique.
pub(super) struct Auditor {
    rng: SimRng,
    /// The founders and the spare node, whether they are members or not.
    nodes: Vec<NodeId>,
    sets_urls: bool,
    urls: u64,
    /// The longest pause between two requests, in milliseconds.
    pace: u64,
}

impl Auditor {
    pub(super) fn new(mut rng: SimRng, Nodes { founders, spare, is_simulated }: &Nodes) -> Self {
        let nodes = founders.keys().copied().chain(spare.iter().map(|(id, _)| *id)).collect();
        let pace = pick(&mut rng, &[200, 400, 800]);
        Self { rng, pace, nodes, sets_urls: *is_simulated, urls: 0 }
    }
}

impl Workload for Auditor {
    fn next(&mut self, _: Option<&Operation>, faults_are_over: bool) -> Option<(Duration, Request)> {
        let request = match self.rng.below(8) {
            _ if faults_are_over => return None,
            0..2 => Request::Snapshot,
            2..5 if self.sets_urls => {
                self.urls += 1;
                let url = self.rng.per_mille(800).then(|| format!("http://node:{}", self.urls));
                Request::SetClientUrl { id: pick(&mut self.rng, &self.nodes), url }
            }
            _ => Request::ClientUrls { serializable: self.rng.per_mille(400) },
        };
        Some((millis(&mut self.rng, 0..=self.pace), request))
    }
}

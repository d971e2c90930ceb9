//! A client that changes the members.

use super::{Workload, below, pick};
use crate::recording::Operation;
use proofmark_conform::sim::SimRng;
use proofmark_core::NodeId;
use proofmark_impl::kv::{Request, Response};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// Transfers the leadership, replaces a founder with the spare node, and waits until that is complete.
pub(super) struct Operator {
    /// The remaining requests with their pauses, the next one last. Each is repeated until it succeeds.
    script: Vec<(Duration, Request)>,
    old: NodeId,
    /// The voters after the replacement.
    voters: BTreeSet<NodeId>,
}

impl Operator {
    pub(super) fn new(mut rng: SimRng, addresses: &BTreeMap<NodeId, String>) -> Self {
        let ids: Vec<_> = addresses.keys().copied().collect();
        let (&id, founders) = ids.split_last().expect("a cluster has nodes");
        let old = pick(&mut rng, founders);
        let add = Request::MemberAdd { id, address: addresses[&id].clone(), is_learner: false };
        let mut requests = [Request::MemberRemove(old), add, Request::MoveLeader(pick(&mut rng, founders))];
        if rng.per_mille(300) {
            requests.swap(0, 1);
        }
        let mut script = vec![(Duration::from_millis(100), Request::MemberList)];
        script.extend(requests.map(|request| (below(&mut rng, Duration::from_millis(1_500)), request)));
        Self { script, old, voters: ids.into_iter().filter(|&id| id != old).collect() }
    }
}

impl Workload for Operator {
    fn next(&mut self, last: Option<&Operation>, _: bool) -> Option<(Duration, Request)> {
        let has_succeeded = match last.and_then(Operation::response) {
            Some(Response::Status(view)) => view.log.is_settled && view.log.voters == self.voters,
            response => response.is_some(),
        };
        self.script.pop_if(|_| has_succeeded);
        self.script.last().cloned()
    }

    fn removed(&self) -> Option<NodeId> {
        self.script.is_empty().then_some(self.old)
    }
}

//! A client that changes the members, so that replicas move.

use crate::history::refuses_last_voter;
use crate::recording::Operation;
use crate::workload::{Nodes, Workload, below, is_settled};
use proofmark_conform::sim::SimRng;
use proofmark_core::NodeId;
use proofmark_impl::kv::{Request, Response, Role};
use std::collections::BTreeSet;
use std::time::Duration;

/// Adds the spare node and removes some others, in any order. It then waits until they are no members.
pub(crate) struct Operator {
    rng: SimRng,
    /// The remaining requests, the next one last.
    script: Vec<Request>,
    /// The nodes whose removal it waits for.
    removed: Vec<NodeId>,
    /// The one that it leaves to the failure detector.
    lost: Option<NodeId>,
    /// The voters in the last list of members.
    voters: BTreeSet<NodeId>,
}

impl Operator {
    /// Returns an operator that asks for the removal of `leaving`, and expects that of `lost` without asking.
    pub(crate) fn new(seed: u64, nodes: &Nodes, leaving: &[NodeId], lost: Option<NodeId>) -> Self {
        let mut rng = SimRng::of(seed, "operator");
        let add = nodes.spare.clone().map(|(id, address)| Request::MemberAdd { id, address, is_learner: false });
        let mut script: Vec<_> = leaving.iter().copied().map(Request::MemberRemove).chain(add).collect();
        script.sort_by_cached_key(|_| rng.below(u64::MAX));
        Self { rng, script, removed: lost.into_iter().collect(), lost, voters: BTreeSet::new() }
    }
}

impl Workload for Operator {
    fn next(&mut self, last: Option<&Operation>, faults_are_over: bool) -> Option<(Duration, Request)> {
        // That refusal holds only until another voter is known to have started.
        if let Some(refused) = last.filter(|last| refuses_last_voter(last)) {
            self.script.insert(0, refused.request.clone());
        }
        match last.and_then(|last| Some((&last.request, last.response()?))) {
            Some((Request::MemberRemove(id), _)) if !self.removed.contains(id) => self.removed.push(*id),
            Some((_, Response::Status(view))) if is_settled(view) => {
                let is_removed = |id| view.members.get(id).is_some_and(|member| member.role == Role::Removed);
                let &awaited = self.removed.iter().find(|id| !is_removed(*id))?;
                // The failure detector leaves three voters, so after wrong suspicions it may keep the lost node.
                if view.log.voters.len() <= 3 && self.lost.take().is_some() {
                    self.script.push(Request::MemberRemove(awaited));
                } else if faults_are_over && self.lost.is_some() {
                    self.voters.clone_from(&view.log.voters);
                    return Some((Duration::ZERO, Request::Shards));
                }
            }
            // Those three do not include a member that it is removing, even if that waits for the lost node.
            Some((_, Response::Shards(view))) if self.voters.difference(&view.draining).count() <= 3 => {
                self.script.extend(self.lost.take_if(|lost| !view.draining.contains(lost)).map(Request::MemberRemove));
            }
            _ => {}
        }
        Some(self.script.pop().map_or((POLL, Request::MemberList), |request| (below(&mut self.rng, PACE), request)))
    }

    fn removed(&self) -> &[NodeId] {
        &self.removed
    }
}

/// The longest pause before a change of the members.
const PACE: Duration = Duration::from_secs(2);
const POLL: Duration = Duration::from_millis(100);

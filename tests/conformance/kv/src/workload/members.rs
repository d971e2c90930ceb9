//! A client that changes the members.

use super::{Nodes, Workload, below, pick};
use crate::recording::Operation;
use proofmark_conform::sim::SimRng;
use proofmark_core::NodeId;
use proofmark_impl::kv::{Request, Response, Role, StatusResponse};
use std::collections::BTreeMap;
use std::time::Duration;

/// Adds the spare node and removes a founder, or tries to remove all nodes. In between, it sends random requests about
/// members, many of which must be rejected. It then waits until the log has the members of the store.
pub(super) struct Operator {
    rng: SimRng,
    /// The nodes that run. No request has another valid address, so nothing connects to a stranger.
    nodes: BTreeMap<NodeId, String>,
    /// The remaining requests, the next one last. Each `None` stands for a random one.
    script: Vec<Option<Request>>,
    /// The longest pause before a request of the script.
    pace: Duration,
    /// The founders and the added node, without the removed ones.
    members: Vec<NodeId>,
    removed: Vec<NodeId>,
}

impl Operator {
    pub(super) fn new(mut rng: SimRng, Nodes { founders, spare, is_simulated }: &Nodes) -> Self {
        let members: Vec<_> = founders.keys().copied().collect();
        let nodes: BTreeMap<_, _> = founders.clone().into_iter().chain(spare.clone()).collect();
        let shrinks = *is_simulated && rng.per_mille(150);
        let leaving = if shrinks { nodes.keys().copied().collect() } else { vec![pick(&mut rng, &members)] };
        let mut script: Vec<_> = leaving.into_iter().map(|id| Some(Request::MemberRemove(id))).collect();
        if let Some((id, address)) = spare.clone() {
            let is_learner = rng.per_mille(300);
            script.push(Some(Request::MemberAdd { id, address, is_learner }));
            script.extend(is_learner.then_some(Some(Request::MemberPromote(id))));
        }
        script.push(Some(Request::MoveLeader(pick(&mut rng, &members))));
        script.extend(vec![None; pick(&mut rng, &[3, 8, 8, 16])]);
        script.sort_by_cached_key(|_| rng.below(u64::MAX));
        // A read could come before the command that names the founders, but no answered write can.
        script.push(Some(Request::MemberRemove(STRANGER)));
        let pace = Duration::from_millis(4_500) / script.len() as u32;
        Self { rng, nodes, script, pace, members, removed: Vec::new() }
    }

    /// Draws a request that adds and removes no member.
    fn random_request(&mut self) -> Request {
        let Self { rng, nodes, members, removed, .. } = self;
        let any = pick(rng, &nodes.keys().copied().chain([STRANGER]).collect::<Vec<_>>());
        let (member, is_learner) = (pick(rng, members), rng.per_mille(500));
        let (old, taken) = (removed.last().copied(), nodes[&member].to_uppercase());
        match rng.below(8) {
            0 => Request::MemberAdd { id: STRANGER, address: taken, is_learner },
            1 => Request::MemberAdd { id: member, address: nodes[&old.unwrap_or(member)].clone(), is_learner },
            2 => Request::MemberAdd {
                id: old.unwrap_or(member),
                address: nodes[&old.unwrap_or(member)].clone(),
                is_learner,
            },
            3 => Request::MemberAdd { id: member, address: pick(rng, &NO_ADDRESSES).to_owned(), is_learner },
            4 => Request::MemberRemove(old.unwrap_or(STRANGER)),
            5 => Request::MemberPromote(any),
            6 => Request::MoveLeader(any),
            _ => Request::MemberList,
        }
    }
}

impl Workload for Operator {
    fn next(&mut self, last: Option<&Operation>, _: bool) -> Option<(Duration, Request)> {
        match last.and_then(|last| Some((&last.request, last.response()?))) {
            Some((Request::MemberAdd { id, .. }, _)) if self.nodes.contains_key(id) => self.members.push(*id),
            // Only a faulty store removes its last member, or a stranger.
            Some((Request::MemberRemove(id), _)) if self.members != [*id] && self.nodes.contains_key(id) => {
                self.members.retain(|member| member != id);
                self.removed.push(*id);
            }
            Some((_, Response::Status(view))) if self.script.is_empty() && is_settled(view) => return None,
            _ => {}
        }
        let Some(request) = self.script.pop() else { return Some((Duration::from_millis(100), Request::MemberList)) };
        Some((below(&mut self.rng, self.pace), request.unwrap_or_else(|| self.random_request())))
    }

    fn removed(&self) -> &[NodeId] {
        &self.removed
    }
}

/// Returns whether the log has the voters and the learners that the store has.
pub(crate) fn is_settled(StatusResponse { members, log, .. }: &StatusResponse) -> bool {
    let with = |role| members.iter().filter(move |(_, member)| member.role == role).map(|(id, _)| id);
    log.is_settled && with(Role::Voter).eq(&log.voters) && with(Role::Learner).eq(&log.learners)
}

/// A node that is never a member.
const STRANGER: NodeId = NodeId(u16::MAX);
/// Invalid addresses. They come with an identifier that is taken, so that no node would connect to them anyway.
const NO_ADDRESSES: [&str; 7] = ["", "node", ":1", "node:0", "node:65536", "no de:1", "0.0.0.0:1"];

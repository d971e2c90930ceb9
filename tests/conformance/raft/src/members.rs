//! The mapping of the code's memberships to the model's configurations.

use proofmark_core::NodeId;
use proofmark_model_raft::{Action, Configuration, Servers, State};
use proofmark_protocols::raft::{Membership, Request};
use std::collections::BTreeSet;
use std::sync::Arc;

/// The memberships that a cluster can have, without the joint ones. Their indexes are the model's numbers.
///
/// Clients ask for either the first half of the servers or all of them to be voters. In between, the servers that join
/// are learners.
#[derive(Clone, Debug)]
pub(crate) struct Members(Arc<[Membership]>);

/// The initial voters of a cluster whose members change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum First {
    Half,
    All,
}

impl Members {
    /// Returns the members of a cluster with this number of servers. If they do not change, all servers vote.
    pub(crate) fn of(servers: u16, first: Option<First>) -> Self {
        let ids = |from, to| (from..to).map(NodeId);
        let half = servers.div_ceil(2);
        let all = Membership::new(ids(0, servers), []);
        let (voters, learners) = (Membership::new(ids(0, half), []), Membership::new(ids(0, half), ids(half, servers)));
        Self(match first {
            None => Arc::new([all]),
            Some(First::Half) => Arc::new([voters, learners, all]),
            Some(First::All) => Arc::new([all, voters, learners]),
        })
    }

    /// Returns the initial membership.
    pub(crate) fn first(&self) -> Membership {
        self.0[0].clone()
    }

    /// Returns the requests for other members.
    pub(crate) fn requests(&self) -> impl Iterator<Item = Request<u8>> {
        let can_change = self.0.len() > 1;
        let asked = self.0.iter().filter(move |members| can_change && members.learners().is_empty());
        asked.map(|members| Request::SetMembers {
            voters: members.voters().iter().copied().collect(),
            learners: BTreeSet::new(),
        })
    }

    /// Returns the members as configurations of the model, in the order of their numbers.
    pub(crate) fn configurations(&self) -> Vec<Configuration> {
        let set = |servers: &[NodeId]| servers.iter().map(|id| id.index()).collect::<Servers>();
        self.0.iter().map(|members| Configuration::new(set(members.voters()), set(members.learners()))).collect()
    }

    /// Returns the model's number of a membership. Joint ones are numbered after all others.
    pub(crate) fn number(&self, members: &Membership) -> u8 {
        let simple = self.0.len();
        let is_new = |other: &Membership| other.voters() == members.voters() && other.learners() == members.learners();
        let new = self.0.iter().position(is_new).expect("nobody asks for other members");
        // New voters are learners before the change.
        let is_old = |other: &Membership| other.voters() == members.outgoing();
        let old = self.0.iter().rposition(is_old).filter(|_| members.is_joint());
        old.map_or(new, |old| simple + old * simple + new) as u8
    }

    /// Returns the actions by which a leader may take the next step of a change.
    pub(crate) fn steps(&self, from: &State, i: usize) -> Vec<Action> {
        let (current, simple) = (usize::from(from.configuration.get(i)), self.0.len());
        if simple == 1 {
            return Vec::new();
        }
        if current >= simple {
            return vec![Action::LeaveJoint(i)];
        }
        let next = (0..simple).filter(|&next| self.is_next(current, next));
        let change = next.map(|next| Action::ChangeConfiguration(i, next as u8));
        change.chain([Action::StepDown(i)]).collect()
    }

    /// Returns the number of the membership that has learners.
    pub(crate) fn with_learners(&self) -> u8 {
        self.0.iter().position(|members| !members.learners().is_empty()).unwrap_or_default() as u8
    }

    /// Returns whether one membership may follow another. A server must be a learner before it becomes a voter.
    pub(crate) fn is_next(&self, current: usize, next: usize) -> bool {
        let (current, next) = (&self.0[current], &self.0[next]);
        if next.learners().is_empty() {
            next.voters().iter().all(|&voter| current.is_member(voter))
        } else {
            next.voters() == current.voters()
        }
    }
}

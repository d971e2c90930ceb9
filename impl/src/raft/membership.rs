//! How the members of a cluster change (thesis, chapter 4): by joint consensus, with learners.
//!
//! The leader appends a joint membership, in which the old and the new voters must both agree, and when that is
//! committed, the new one. A server goes by the latest membership in its log, whether or not that is committed.

use super::node::Effects;
use super::replication::SendIf;
use super::{Bug, Entry, IndexedMembership, Payload, Progress, ProgressState, Raft, Role};
use proofmark_core::{NodeId, Part};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The members of a cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Membership {
    voters: BTreeSet<NodeId>,
    /// In a joint membership, the voters of the old one.
    outgoing: BTreeSet<NodeId>,
    learners: BTreeSet<NodeId>,
}

impl Membership {
    /// Returns members that vote, and others that only get the log.
    pub fn new(voters: impl IntoIterator<Item = NodeId>, learners: impl IntoIterator<Item = NodeId>) -> Self {
        let voters = BTreeSet::from_iter(voters);
        let learners = learners.into_iter().filter(|learner| !voters.contains(learner)).collect();
        Self { voters, outgoing: BTreeSet::new(), learners }
    }

    /// Returns the voters.
    pub fn voters(&self) -> &BTreeSet<NodeId> {
        &self.voters
    }

    /// Returns the old voters, of which a majority is needed too while a change is under way. Otherwise there are none.
    pub fn outgoing(&self) -> &BTreeSet<NodeId> {
        &self.outgoing
    }

    /// Returns the members that do not vote.
    pub fn learners(&self) -> &BTreeSet<NodeId> {
        &self.learners
    }

    /// Returns whether a change of the voters is under way.
    pub fn is_joint(&self) -> bool {
        !self.outgoing.is_empty()
    }

    /// Returns whether a server votes, in the old membership or the new one.
    pub fn is_voter(&self, server: NodeId) -> bool {
        self.voters.contains(&server) || self.outgoing.contains(&server)
    }

    /// Returns whether a server gets the log.
    pub fn is_member(&self, server: NodeId) -> bool {
        self.is_voter(server) || self.learners.contains(&server)
    }

    /// Returns the voters, old and new.
    pub(super) fn all_voters(&self) -> BTreeSet<NodeId> {
        self.voters.union(&self.outgoing).copied().collect()
    }

    /// Returns all that get the log.
    pub fn members(&self) -> BTreeSet<NodeId> {
        let mut members = self.all_voters();
        members.extend(&self.learners);
        members
    }

    /// Returns whether the servers that `agrees` names are a majority of the voters and, in a joint membership, of the old
    /// ones.
    pub fn is_quorum(&self, agrees: impl Fn(NodeId) -> bool) -> bool {
        let is_majority =
            |voters: &BTreeSet<_>| 2 * voters.iter().filter(|&&voter| agrees(voter)).count() > voters.len();
        is_majority(&self.voters) && (self.outgoing.is_empty() || is_majority(&self.outgoing))
    }

    /// The next membership on the way to another one. Without other voters, that is the other one.
    fn towards(&self, target: Self) -> Self {
        let outgoing = if target.voters == self.voters { BTreeSet::new() } else { self.voters.clone() };
        Self { outgoing, ..target }
    }
}

impl<C: Part> Raft<C> {
    /// The members of which a quorum is needed.
    pub(super) fn membership(&self) -> &Membership {
        let last = if self.config.planted.is(Bug::UncommittedIgnored) { self.commit } else { u64::MAX };
        &self.log.membership_at(last).1
    }

    pub(super) fn is_quorum(&self, agrees: impl Fn(NodeId) -> bool) -> bool {
        let members = self.membership();
        if self.config.planted.is(Bug::JointQuorumOfUnion) {
            let all = members.all_voters();
            return 2 * all.iter().filter(|&&voter| agrees(voter)).count() > all.len();
        }
        members.is_quorum(agrees)
    }

    /// Whether the server stands for election: as a voter, or as one that the latest change removes. Until that is
    /// committed, no other server may have a log that wins (section 4.2.2).
    pub(super) fn may_stand(&self) -> bool {
        let (index, members) = self.log.membership();
        let is_needed = || {
            let is_pending = *index > self.commit && !self.config.planted.is(Bug::RemovedStandsNoMore);
            is_pending && self.log.membership_at(index - 1).1.is_voter(self.config.id)
        };
        members.is_voter(self.config.id) || is_needed()
    }

    /// A leader changes the members in steps. Each begins when the one before is committed.
    pub(super) fn set_members(&mut self, voters: BTreeSet<NodeId>, learners: BTreeSet<NodeId>) -> Effects<C> {
        if matches!(self.role, Role::Leader(_)) && self.transferee.is_none() && !voters.is_empty() {
            self.target = Some(Membership::new(voters, learners));
        }
        self.continue_change(Effects::none())
    }

    /// Takes the next step of a change, if there is one: the leader leaves a joint membership, also that of an earlier
    /// leader, steps down if it is removed, or appends the next members.
    pub(super) fn continue_change(&mut self, effects: Effects<C>) -> Effects<C> {
        let (index, members) = self.log.membership();
        let is_settled = *index <= self.commit;
        // Until then, the leader may not know whether another change is committed (Ongaro, raft-dev, July 2015).
        let is_in_own_term = self.is_in_own_term() || self.config.planted.is(Bug::ChangesEarly);
        if !matches!(self.role, Role::Leader(_)) || !is_settled || !is_in_own_term {
            return effects;
        }
        if members.is_joint() {
            let is_own = self.log.term(*index) == self.term || !self.config.planted.is(Bug::JointNotLeft);
            let next = Membership { outgoing: BTreeSet::new(), ..members.clone() };
            return if is_own { self.append_members(next, effects) } else { effects };
        }
        if !members.is_voter(self.config.id) {
            return effects.then(self.step_down());
        }
        match self.next_members() {
            Some(next) => self.append_members(next, effects),
            None => effects,
        }
    }

    /// The next members on the way to those that the leader was asked for. New voters first get the log as learners, so
    /// that the cluster need not wait for them.
    fn next_members(&mut self) -> Option<Membership> {
        let (Role::Leader(progress), Some(target)) = (&self.role, &self.target) else { return None };
        let members = self.members();
        if target == members {
            self.target = None;
            return None;
        }
        let has_log = |known: &Progress| {
            known.state == ProgressState::Replicate && known.matched + self.config.window >= self.log.last()
        };
        let is_behind = |voter: &&NodeId| !progress.get(voter).is_some_and(has_log);
        let behind: Vec<_> = target.voters.difference(&members.voters).filter(is_behind).copied().collect();
        let next = if behind.is_empty() {
            members.towards(target.clone())
        } else {
            Membership::new(members.voters.clone(), members.learners.iter().copied().chain(behind))
        };
        (self.transferee.is_none() && next != *members).then_some(next)
    }

    /// Appends new members, by which the leader acts at once. It knows nothing yet of those that join.
    fn append_members(&mut self, members: Membership, effects: Effects<C>) -> Effects<C> {
        let all = members.members();
        let payload = Payload::Membership(Box::new(members));
        let appended = self.append(vec![Entry { term: self.term, payload }]);
        let (id, new) = (self.config.id, Progress::new(self.log.last()));
        if let Role::Leader(progress) = &mut self.role {
            progress.retain(|member, _| *member == id || all.contains(member));
            for member in all {
                progress.entry(member).or_insert(new);
            }
        }
        self.replicate(SendIf::LacksEntries, effects.then(appended))
    }

    /// The members that a server takes from a snapshot.
    pub(super) fn restored_members(&self, (index, members): IndexedMembership) -> IndexedMembership {
        let own = self.log.membership();
        if self.config.planted.is(Bug::SnapshotWithoutMembers) {
            (own.0.min(index), own.1.clone())
        } else if self.config.planted.is(Bug::SnapshotDropsJoint) {
            (index, Membership { outgoing: BTreeSet::new(), ..members })
        } else {
            (index, members)
        }
    }
}

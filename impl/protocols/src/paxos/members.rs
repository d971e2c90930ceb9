//! Members, their quorums, and their change by a stop sign.

use super::leader::IfNoValues;
use super::{Batch, Bug, Outbox, Paxos, Role, Value};
use proofmark_core::{NodeId, Part};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The members of a cluster, and their quorums.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Members {
    voters: BTreeSet<NodeId>,
    learners: BTreeSet<NodeId>,
    pub(super) accept_quorum: Option<usize>,
}

/// The last value that some members choose. It names those that choose the slots after it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct StopSign {
    /// One more than the number of the stop sign before it. The first is 1.
    pub number: u64,
    /// The slot that holds the stop sign.
    pub slot: u64,
    /// The new members.
    pub members: Members,
    /// The old voters.
    pub outgoing: BTreeSet<NodeId>,
}

impl Members {
    /// Returns members whose quorums are majorities of the voters. Learners only get the log.
    pub fn new(voters: impl IntoIterator<Item = NodeId>, learners: impl IntoIterator<Item = NodeId>) -> Self {
        let voters = BTreeSet::from_iter(voters);
        let learners = learners.into_iter().filter(|learner| !voters.contains(learner)).collect();
        Self { voters, learners, accept_quorum: None }
    }

    /// Sets the number of voters that choose a value. The fewer they are, the more promises a new leader needs. The
    /// number stays when the members change; with fewer voters, all are needed.
    #[must_use]
    pub fn with_accept_quorum(self, size: usize) -> Self {
        Self { accept_quorum: Some(size), ..self }
    }

    /// Returns the members that count for quorums.
    pub fn voters(&self) -> &BTreeSet<NodeId> {
        &self.voters
    }

    /// Returns the members that only get the log.
    pub fn learners(&self) -> &BTreeSet<NodeId> {
        &self.learners
    }

    /// Returns the number of votes that choose a value.
    pub fn accept_quorum(&self) -> usize {
        self.accept_quorum.map_or(self.voters.len() / 2 + 1, |size| size.min(self.voters.len()).max(1))
    }

    /// Returns the number of promises that make a leader. They meet every accept quorum.
    pub fn prepare_quorum(&self) -> usize {
        let accept = self.accept_quorum();
        if self.accept_quorum.is_some() { self.voters.len() + 1 - accept } else { accept }
    }

    /// Returns the size of the larger quorum, if there were this number of voters.
    pub(super) fn voters_needed(&self, voters: usize) -> usize {
        let resized = Self { voters: (0..voters as u16).map(NodeId).collect(), ..self.clone() };
        resized.prepare_quorum().max(resized.accept_quorum())
    }

    fn contains(&self, id: NodeId) -> bool {
        self.voters.contains(&id) || self.learners.contains(&id)
    }
}

impl<C: Part> Paxos<C> {
    pub(super) fn set_members(&mut self, voters: BTreeSet<NodeId>, learners: BTreeSet<NodeId>, out: &mut Outbox<C>) {
        let target = Members { accept_quorum: self.members().accept_quorum, ..Members::new(voters, learners) };
        if let Role::Leader(leader) = &mut self.role
            && leader.transferee.is_none()
            && !target.voters.is_empty()
            && self.target.as_ref() != Some(&target)
        {
            for peer in &mut leader.progress {
                peer.is_alive = false;
            }
            self.target = Some(target);
        }
        self.continue_change(out);
    }

    /// Proposes the next stop sign on the way to the target. New voters first get the log as learners.
    pub(super) fn continue_change(&mut self, out: &mut Outbox<C>) {
        let (Role::Leader(leader), Some(target), members) = (&self.role, &self.target, self.members()) else { return };
        if self.is_stopping() || self.unsettled().is_some() || leader.transferee.is_some() {
            return;
        }
        if target == members {
            self.target = None;
            return;
        }
        let mut promoted = leader.progress.iter().filter(|peer| !peer.is_voter && target.voters.contains(&peer.id));
        let next = if target.voters.iter().any(|&voter| !members.contains(voter)) {
            Members { learners: &(&target.voters | &target.learners) - &members.voters, ..members.clone() }
        } else if promoted.all(|peer| peer.is_caught_up(&self.log, &self.config.limits)) {
            target.clone()
        } else {
            return;
        };
        let (number, slot) = (self.next_stop_number(), self.log.accepted() + 1);
        let stop = StopSign { number, slot, members: next, outgoing: members.voters.clone() };
        self.propose([Value::Stop(Box::new(stop))].into(), out);
    }

    /// The leader's stop sign is chosen. It tells the members that leave, and asks the new ones for a ballot.
    pub(super) fn end_ballot(&mut self, out: &mut Outbox<C>) {
        let Role::Leader(leader) = &self.role else { return };
        let leaves = |&position: &usize| !self.members().contains(leader.progress[position].id);
        for position in (1..leader.progress.len()).filter(leaves).collect::<Vec<_>>() {
            self.send_accept(position, IfNoValues::SendEmpty, out);
        }
        let target = self.target.take().filter(|target| target != self.members());
        self.step_down(out);
        self.target = target;
        mutate!(self.config, KeepsBallotAfterStop => return self.become_leader(Batch::new(), out));
        self.campaign(out);
    }

    /// Whether the server may begin a ballot. An old voter may be the only one that knows of the new members, so it
    /// may until they have chosen a value.
    pub(super) fn promotable(&self) -> bool {
        let id = &self.config.id;
        self.members().voters.contains(id) || self.unsettled().is_some_and(|stop| stop.outgoing.contains(id))
    }

    /// Returns the last stop sign, if no later slot is known to be chosen.
    pub(super) fn unsettled(&self) -> Option<&StopSign> {
        self.log.stop().filter(|stop| stop.slot == self.log.chosen())
    }

    /// Whether the last value of the promised ballot is a stop sign that is not known to be chosen.
    #[inline]
    pub(super) fn is_stopping(&self) -> bool {
        let last = self.log.accepted();
        last > self.log.chosen() && self.log.last_stop(last - 1, last).is_some()
    }

    pub(super) fn next_stop_number(&self) -> u64 {
        self.log.stop().map_or(1, |stop| stop.number + 1)
    }
}

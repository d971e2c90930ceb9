//! The invariants that the fields of a server state, checked after each step in builds with debug assertions.
//!
//! They hold for any input. No check allocates, or reads more of the log than single slots.

use super::{Ballot, Leader, Paxos, Role};
use proofmark_core::Part;

/// The numbers of a server that [`Paxos::check_step`] compares.
pub(super) struct Summary {
    promised: Ballot,
    chosen: u64,
    accepted: u64,
}

impl<C: Part> Paxos<C> {
    pub(super) fn check_invariants(&self) {
        self.log.check_invariants();
        if let Some(deferred) = &self.deferred {
            assert!(self.log.start() < deferred.index, "the deferred snapshot is obsolete");
            assert!(deferred.index <= self.log.chosen(), "the deferred snapshot replaces slots that are not chosen");
        }

        let id = self.config.id;
        let is_leader = matches!(self.role, Role::Leader(_));
        assert!(is_leader == (self.leader == Some(id)), "the role contradicts the known leader");
        if matches!(self.role, Role::Candidate(_) | Role::Leader(_)) {
            assert!(self.log.promised().proposer() == id, "a proposer has promised another's ballot");
            assert!(self.incoming.is_none(), "a proposer receives a snapshot");
        }
        let is_voter = |server| self.members().voters().contains(server);
        match &self.role {
            Role::Follower => {}
            Role::PreCandidate(granted) => {
                assert!(self.leader.is_none(), "a pre-candidate knows a leader");
                assert!(granted.iter().all(is_voter), "a pre-vote is not from a voter");
            }
            Role::Candidate(reports) => {
                assert!(self.leader.is_none(), "a candidate knows a leader");
                assert!(reports.keys().all(is_voter), "a promise is not from a voter");
                assert!(self.log.accepted() == self.log.chosen(), "a candidate has voted in its ballot");
            }
            Role::Leader(leader) => self.check_leader(leader),
        }
    }

    pub(super) fn summary(&self) -> Summary {
        Summary { promised: self.log.promised(), chosen: self.log.chosen(), accepted: self.log.accepted() }
    }

    /// Checks what no step may change, given the server before the step.
    pub(super) fn check_step(&self, before: &Summary) {
        assert!(self.log.promised() >= before.promised, "the promise has decreased");
        assert!(self.log.chosen() >= before.chosen, "the chosen prefix has shrunk");
        if self.log.promised() == before.promised {
            assert!(self.log.accepted() >= before.accepted, "votes of the promised ballot are lost");
        }
    }

    fn check_leader(&self, leader: &Leader) {
        let id = self.config.id;
        assert!(leader.progress[0].id == id, "the leader's own progress is not the first");
        assert!(leader.recovered() <= self.log.accepted(), "a recovered slot was not proposed");
        assert!(leader.transferee != Some(id), "the leader hands over to itself");
        assert!(leader.reads.round() > 0 || leader.reads.waiting().is_empty(), "reads wait for no round");
        for peer in &leader.progress {
            assert!(peer.is_voter == self.members().voters().contains(&peer.id), "the voters have changed in a ballot");
            assert!(peer.round <= leader.reads.rounds(), "a round of reads is confirmed before it has begun");
            peer.check_invariants(&self.log, &self.config.limits);
        }
    }
}

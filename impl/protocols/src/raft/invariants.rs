//! The invariants that the fields of a server state, checked after each step in builds with debug assertions.
//!
//! They hold for any input, and for a disk that has lost records. No check allocates, or reads more of the log than its
//! ends.

use super::node::Summary;
use super::{Progress, Raft, Role};
use proofmark_core::Part;

impl<C: Part> Raft<C> {
    pub(super) fn check_invariants(&self) {
        self.log.check_invariants();
        assert!(self.log.start() <= self.commit, "the snapshot replaces uncommitted entries");
        assert!(self.commit <= self.log.last(), "the log lacks committed entries");
        if let Some(deferred) = &self.deferred {
            assert!(self.log.start() < deferred.index, "the deferred snapshot is obsolete");
            assert!(deferred.index <= self.commit, "the deferred snapshot replaces uncommitted entries");
        }
        self.check_role();
        self.check_reads();
        if let Role::Leader(progress) = &self.role {
            self.check_leader(progress);
        }
    }

    /// Checks what no step may change, given the server before the step.
    pub(super) fn check_step(&self, before: &Summary) {
        assert!(self.term >= before.term, "the term has decreased");
        assert!(self.commit >= before.commit, "the commit index has decreased");
        if self.term == before.term {
            assert!(before.voted_for.is_none() || self.voted_for == before.voted_for, "the vote has changed");
        }
        if self.log.last_term() != before.last.term {
            assert!(self.log.last_term() <= self.term, "a new entry is of a future term");
        }
        if before.is_leader && matches!(self.role, Role::Leader(_)) {
            assert!(self.log.last() >= before.last.index, "the leader has removed entries");
        }
    }

    fn check_role(&self) {
        let id = self.config.id;
        let is_leader = matches!(self.role, Role::Leader(_));
        let is_candidate = matches!(self.role, Role::Candidate(_));
        assert!(is_leader == (self.leader == Some(id)), "the role contradicts the known leader");
        if is_leader || is_candidate {
            assert!(self.voted_for == Some(id), "a candidate or leader has not voted for itself");
        }
        if !matches!(self.role, Role::Follower) {
            assert!(is_leader || self.leader.is_none(), "a candidate knows a leader");
            assert!(!self.hears_leader, "a candidate or leader hears from a leader");
        }
        assert!(is_candidate || !self.is_successor, "a successor is not a candidate");
        if !is_leader {
            assert!(self.transferee.is_none() && !self.yielded, "a server hands over without leading");
            assert!(self.target.is_none(), "a server changes the members without leading");
        }
    }

    fn check_reads(&self) {
        let reads = &self.reads;
        if !matches!(self.role, Role::Leader(_)) {
            assert!(reads.asked().is_empty() && reads.waiting().is_empty(), "a server confirms reads without leading");
        }
        if reads.asked().is_empty() {
            assert!(reads.index() == 0 && reads.confirmed().is_empty(), "a round of reads has left state behind");
        } else {
            assert!(reads.index() <= self.commit, "the read index is not committed");
            assert!(self.has_committed_in_term(), "a round of reads began before a commit in this term");
        }

        let reads = &self.follower_reads;
        if reads.asked.is_empty() {
            assert!(reads.waiting.is_empty() && reads.index().is_none(), "reads wait for no request");
        } else {
            assert!(self.leader.is_some_and(|leader| leader != self.config.id), "reads wait for no leader");
            assert!(reads.index().is_none_or(|index| index > self.commit), "confirmed reads were not answered");
        }
    }

    fn check_leader(&self, progress: &[Progress]) {
        let id = self.config.id;
        assert!(self.log.last_term() == self.term, "the leader's log does not end in its term");
        assert!(self.transferee != Some(id), "the leader hands over to itself");
        assert!(progress.is_sorted_by(|one, next| one.id < next.id), "the progress is not in order");

        let members = self.members();
        for &member in members.voters().iter().chain(members.outgoing()).chain(members.learners()).chain([&id]) {
            assert!(self.progress(member).is_some(), "a member has no progress");
        }
        for peer in progress {
            assert!(peer.matched <= self.log.last(), "a match index is beyond the log");
            if peer.id != id {
                assert!(members.is_member(peer.id), "a removed server has a progress");
                peer.check_invariants(&self.log, &self.config.limits);
                peer.parts.check_invariants(&self.snapshot);
            }
        }
    }
}

#[cfg(all(test, debug_assertions))]
mod tests {
    use crate::raft::{Config, Membership, Raft, Timer};
    use proofmark_core::{Core, Input, NodeId, Time};

    #[test]
    #[should_panic(expected = "the log lacks committed entries")]
    fn a_step_reports_a_broken_invariant() {
        let (mut server, _) = Raft::<u8>::recover(&Config::new(NodeId(0), Membership::default()), &[]);
        server.commit = 1;
        let _ = server.step(Time::default(), Input::Fired(Timer::Heartbeat));
    }
}

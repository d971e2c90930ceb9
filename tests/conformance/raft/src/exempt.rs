//! The steps of the model that the code never takes on purpose, each with its reason.

use crate::Raft;
use proofmark_model_raft::{self as model, Action};

/// The kinds of action that the code lacks.
pub(crate) const ABSENT: &[(&str, &str)] = &[
    ("Lose", "losing a message is a step of the network and not of a server"),
    ("ExpireLease", "a server takes no step when its lease expires because it only reads the clock"),
    ("ReportUnreachable", "the code's transport never reports that a follower is unreachable"),
];

impl Raft {
    /// Returns the reason why the code does not take a step that the model allows, if it has one.
    pub(crate) fn exemption(&self, state: &model::State, action: &Action) -> Option<&'static str> {
        match *action {
            Action::Timeout(i) if state.fresh.contains(i) => {
                Some("a server starts no election within the minimum election timeout after it hears from a leader")
            }
            Action::RequestVote(i, _) if self.has_asked(state, i) => {
                Some("a candidate asks each server for its vote only once")
            }
            Action::BecomeLeader(i) if self.async_disk && !is_vote_durable(state, i) => {
                Some("a candidate does not become leader until its own vote is durable")
            }
            Action::Compact(..) if self.keep > 0 => {
                Some("a server does not compact the entries that it keeps for slow followers")
            }
            Action::Compact(..) if self.cut_logs => {
                Some("compaction cannot be compared because the model sees only a part of the log")
            }
            Action::ReportSnapshot(_, _, false) => {
                Some("a snapshot counts as failed only when the follower reports missing parts")
            }
            Action::ChangeConfiguration(i, next) if !self.is_next(state, i, next) => {
                Some("a server becomes a voter only after it has caught up as a learner")
            }
            Action::ChangeConfiguration(i, _) if state.transferee.get(i).is_some() => {
                Some("a leader starts no membership change during a leadership transfer")
            }
            Action::LeaveJoint(i) | Action::StepDown(i) if !has_committed_in_term(state, i) => {
                Some("a new leader continues a membership change only after it commits an entry of its term")
            }
            Action::ReadIndex(i) if state.reading.get(i) > 0 => {
                Some("new reads wait until the previous round of reads has ended")
            }
            Action::ClientRequest(i) if state.transferee.get(i).is_some() => {
                Some("a leader refuses requests during a leadership transfer")
            }
            _ => None,
        }
    }

    /// Returns whether the code can append a configuration without a message. New voters must first catch up.
    fn is_next(&self, state: &model::State, i: usize, next: u8) -> bool {
        let current = state.configuration.get(i);
        let voters = |number: u8| self.members.configurations()[usize::from(number)].voters;
        self.members.is_next(current.into(), next.into()) && voters(next).iter().all(|j| voters(current).contains(j))
    }

    /// A candidate asks for votes when its own is durable. A pre-candidate asks at once.
    fn has_asked(&self, state: &model::State, i: usize) -> bool {
        state.role.get(i) == model::Role::PreCandidate || is_vote_durable(state, i) || !self.async_disk
    }
}

/// Whether the disk of a candidate has its vote for itself.
fn is_vote_durable(state: &model::State, i: usize) -> bool {
    state.disk.current_term.get(i) == state.current_term.get(i)
}

/// Whether a leader has committed an entry of its own term.
pub(crate) fn has_committed_in_term(state: &model::State, i: usize) -> bool {
    state.log[i].term(state.commit_index.get(i)) == state.current_term.get(i)
}

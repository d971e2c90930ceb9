//! Extension: pre-vote (section 9.6).
//!
//! A server increments its term only after a majority has said that it would vote for it. So a server that cannot win
//! an election does not disrupt the leader.

use super::{Bug, Guard, Kind, Message, Raft, Role, State};
use proofmark_model_parts::mutate;

impl Raft {
    /// Converts to pre-candidate, without changing the term or the vote. `request_vote` sends the requests.
    pub(super) fn pre_campaign(&self, s: &mut State, i: usize) {
        Self::change_role(s, i, Role::PreCandidate);
        s.votes.set(i, self.own_vote(s, i));
    }

    /// Grants a pre-vote for a later term to a server whose log is up-to-date. The receiver's state does not change.
    pub(super) fn handle_pre_vote(&self, s: &mut State, request: Message) {
        let i = request.to();
        let is_later = request.term() > s.current_term.get(i);
        if is_later && self.has_recent_leader(s, i) {
            return;
        }

        let vote_granted = is_later && self.is_up_to_date(s, request);
        mutate!(self, PreVoteIsVote if vote_granted => Self::vote_in_later_term(s, request));

        // A grant names the term that was asked for, and a refusal the receiver's own.
        let term = if vote_granted { request.term() } else { s.current_term.get(i) };
        self.reply(s, request.response(Kind::PreVoteResponse, term).with_vote_granted(vote_granted));
    }

    /// Counts a pre-vote, or adopts the later term of a refusal. Otherwise a server with a longer log and an earlier
    /// term would block all elections.
    pub(super) fn handle_pre_vote_response(&self, s: &mut State, response: Message) {
        let i = response.to();
        let term = s.current_term.get(i);
        if !response.vote_granted() && response.term() > term {
            mutate!(self, RefusedTermIgnored => return);
            return Self::become_follower(s, i, response.term());
        }

        if s.role.get(i) == Role::PreCandidate && response.term() == term + 1 && response.vote_granted() {
            s.votes.set(i, s.votes.get(i).with(response.from()));
        }
    }

    /// Starts the election if a majority has granted its pre-vote.
    pub(super) fn become_candidate(&self, s: &mut State, i: usize) -> Result<(), Guard> {
        self.require(self.is_quorum(s, i, s.votes.get(i)), Guard::QuorumPreVoted)?;

        self.campaign(s, i);
        Ok(())
    }
}

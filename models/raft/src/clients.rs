//! Responses of a server to the client whose request it accepted.
//!
//! The server remembers the index at which it appended the request. When it has applied that index, it compares the
//! entry there with the request: if they are the same, the request is committed; if not, another leader has replaced
//! it, and it never will be. A server that has lost its leadership answers in the same way, once it has applied the
//! index. A server that crashes forgets the request and never answers.

use super::{Bug, Command, Entry, Raft, State};
use proofmark_model_parts::Small;

/// The latest request that a server took from a client. A later one takes its place, and its client is not answered.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Proposal {
    /// Number of the request; 0 if there is none.
    pub request: u8,
    /// Index at which the server appended it.
    pub index: u8,
    /// Response to the client.
    pub answer: Answer,
}

/// Response to a client's request.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Answer {
    /// Nothing yet.
    #[default]
    Pending,
    /// The request is committed.
    Committed,
    /// The request is not committed and never will be.
    Rejected,
}

impl Answer {
    /// The word for it.
    pub const fn name(self) -> &'static str {
        match self {
            Answer::Pending => "pending",
            Answer::Committed => "committed",
            Answer::Rejected => "rejected",
        }
    }
}

/// Three bits for the request, four for the index and two for the answer.
impl Small for Proposal {
    const BITS: u32 = 9;

    #[inline]
    fn bits(self) -> u64 {
        u64::from(self.request) | u64::from(self.index) << 3 | (self.answer as u64) << 7
    }

    #[inline]
    fn of(bits: u64) -> Self {
        let answer = [Answer::Pending, Answer::Committed, Answer::Rejected][(bits >> 7) as usize];
        Self { request: (bits & 7) as u8, index: (bits >> 3 & 15) as u8, answer }
    }
}

impl Raft {
    /// A client waits for the answer to the request that the server has just appended.
    pub(super) fn await_answer(&self, s: &mut State, i: usize, request: u8) {
        if self.answers {
            let answer = if self.bug == Some(Bug::AnswersAtAppend) { Answer::Committed } else { Answer::Pending };
            s.proposals.set(i, Proposal { request, index: s.log[i].last_index(), answer });
        }
    }

    /// Answers the client once the index of its request is applied. If a snapshot has replaced the entry there, the
    /// server cannot tell, and the client waits on.
    #[inline]
    pub(super) fn answer_client(&self, s: &mut State, i: usize) {
        let proposal = s.proposals.get(i);
        if !self.answers || proposal.request == 0 || proposal.answer != Answer::Pending {
            return;
        }
        if proposal.index <= self.applied(s, i)
            && let Some(entry) = s.log[i].get(proposal.index)
        {
            let is_same = entry.command() == Command::Request(proposal.request);
            let is_taken_for_it = is_same || self.bug == Some(Bug::AnswersByIndex);
            let answer = if is_taken_for_it { Answer::Committed } else { Answer::Rejected };
            s.proposals.set(i, Proposal { answer, ..proposal });
        }
    }

    /// Tells the client that its request is not committed, which the server cannot know.
    pub(super) fn reject_pending(s: &mut State, i: usize) {
        let proposal = s.proposals.get(i);
        if proposal.request > 0 && proposal.answer == Answer::Pending {
            s.proposals.set(i, Proposal { answer: Answer::Rejected, ..proposal });
        }
    }
}

/// A request is committed if the client was told so, and if it was told the opposite, another entry is committed at
/// its index.
pub(super) fn answers_truly(s: &State, i: usize) -> bool {
    let Proposal { request, index, answer } = s.proposals.get(i);
    let committed = s.committed.get(index).map(Entry::command);
    match answer {
        Answer::Pending => true,
        Answer::Committed => committed == Some(Command::Request(request)),
        Answer::Rejected => committed.is_some_and(|command| command != Command::Request(request)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_proposal_fits_its_bits() {
        for answer in [Answer::Pending, Answer::Committed, Answer::Rejected] {
            let proposal = Proposal { request: 7, index: 8, answer };
            assert_eq!(Proposal::of(proposal.bits()), proposal);
            assert!(proposal.bits() < 1 << Proposal::BITS);
        }
        assert_eq!(Proposal::default().bits(), 0);
    }
}

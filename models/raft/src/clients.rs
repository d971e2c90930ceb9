//! Extension: responses to clients, which Figure 2 sends after the entry is applied (section 3.5).
//!
//! The server remembers the index at which it appended the request. When it has applied that index, it compares the
//! entry there with the request: if they are the same, the request is committed; if not, another leader has replaced
//! it, and it never will be. A server that has lost its leadership answers in the same way, once it has applied the
//! index. A server that crashes forgets the request and never answers.

use super::{Bug, Command, Entry, Raft, State};
use proofmark_model_parts::{Small, mutate};

/// The latest request that a server accepted. A later one replaces it, and its client then gets no answer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Proposal {
    /// Number of the request; 0 if there is none.
    pub request: u8,
    /// Index at which the server appended it.
    pub index: u8,
    /// Response to the client.
    pub answer: Answer,
}

impl Proposal {
    /// Returns whether there is a request whose client waits for the answer.
    #[inline]
    pub(super) fn is_pending(self) -> bool {
        self.request > 0 && self.answer == Answer::Pending
    }
}

/// Response to a client's request.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Answer {
    /// The client is still waiting.
    #[default]
    Pending,
    /// The request is committed.
    Committed,
    /// The request is not committed and never will be.
    Rejected,
}

impl Answer {
    /// Returns the name that reports show.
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
    /// Records that a client waits for the answer to the request that the server has just appended.
    pub(super) fn await_answer(&self, s: &mut State, i: usize, request: u8) {
        if self.answers {
            let mut proposal = Proposal { request, index: s.log[i].last_index(), answer: Answer::Pending };
            mutate!(self, AnswersAtAppend => proposal.answer = Answer::Committed);
            s.proposals.set(i, proposal);
        }
    }

    /// Answers the client once the index of its request is applied.
    #[inline]
    pub(super) fn answer_client(&self, s: &mut State, i: usize) {
        let proposal = s.proposals.get(i);
        if !self.answers || !proposal.is_pending() || proposal.index > self.applied(s, i) {
            return;
        }

        // If a snapshot has replaced the entry, the server cannot tell the outcome, and the client keeps waiting.
        let Some(entry) = s.log[i].get(proposal.index) else { return };
        let mut is_committed = entry.command() == Command::Request(proposal.request);
        mutate!(self, AnswersByIndex => is_committed = true);

        let answer = if is_committed { Answer::Committed } else { Answer::Rejected };
        s.proposals.set(i, Proposal { answer, ..proposal });
    }
}

/// Returns whether a server's answer is true: the request is committed at its index or, if it was rejected, another
/// entry is.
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

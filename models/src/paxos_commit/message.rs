//! The messages of Paxos Commit. Each has a number, so that a set of messages is a set of bits.

use super::{PaxosCommit, Report, State, Vote};
use proofmark_vocabulary::BitSet;

/// A set of messages.
pub type Messages = BitSet<3>;

/// A message. The fields are the instance, the acceptor (in 1b and 2b), the ballot, and the report or value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Message {
    /// 1a: the leader of the ballot asks for promises.
    Prepare(usize, u8),
    /// 1b: the acceptor promises the ballot, and reports what it has accepted.
    Promise(usize, usize, u8, Report),
    /// 2a: the ballot's leader, or in ballot 0 the resource manager, proposes the value.
    Accept(usize, u8, Vote),
    /// 2b: the acceptor has accepted the value in the ballot.
    Accepted(usize, usize, u8, Vote),
    /// The outcome if every instance has chosen `Prepared`.
    Commit,
    /// The outcome if some instance has chosen `Aborted`.
    Abort,
}

impl PaxosCommit {
    /// Returns the number of a message. The two outcomes come first, and then a block for each instance. A block has
    /// the messages of phases 1a and 2a, followed by each acceptor's messages of phases 1b and 2b.
    #[inline]
    pub fn number(&self, message: Message) -> usize {
        let ballots = usize::from(self.ballots);
        let proposal = |b: u8, vote: Vote| 2 * usize::from(b) + vote as usize;
        match message {
            Message::Commit => 0,
            Message::Abort => 1,
            Message::Prepare(rm, b) => self.first_of_instance(rm) + usize::from(b),
            Message::Accept(rm, b, vote) => self.first_of_instance(rm) + ballots + proposal(b, vote),
            Message::Promise(rm, a, b, report) => {
                let report = report.map_or(0, |(c, vote)| 1 + proposal(c, vote));
                self.first_of_acceptor(rm, a) + usize::from(b) * (1 + 2 * ballots) + report
            }
            Message::Accepted(rm, a, b, vote) => {
                self.first_of_acceptor(rm, a) + ballots * (1 + 2 * ballots) + proposal(b, vote)
            }
        }
    }

    /// Returns all possible messages.
    pub(super) fn all_messages(&self) -> Vec<Message> {
        let mut all = vec![Message::Commit, Message::Abort];
        let proposals = || (0..self.ballots).flat_map(|b| Vote::ALL.map(|vote| (b, vote)));
        for rm in 0..self.managers {
            all.extend((0..self.ballots).map(|b| Message::Prepare(rm, b)));
            all.extend(proposals().map(|(b, vote)| Message::Accept(rm, b, vote)));
            for a in 0..self.acceptors {
                for b in 0..self.ballots {
                    let reports = [None].into_iter().chain(proposals().map(Some));
                    all.extend(reports.map(|report| Message::Promise(rm, a, b, report)));
                }
                all.extend(proposals().map(|(b, vote)| Message::Accepted(rm, a, b, vote)));
            }
        }
        all
    }

    /// Returns the number of possible messages.
    pub(super) fn message_count(&self) -> usize {
        self.first_of_instance(self.managers)
    }

    fn first_of_instance(&self, rm: usize) -> usize {
        2 + rm * (3 * usize::from(self.ballots) + self.acceptors * self.messages_per_acceptor())
    }

    fn first_of_acceptor(&self, rm: usize, a: usize) -> usize {
        self.first_of_instance(rm) + 3 * usize::from(self.ballots) + a * self.messages_per_acceptor()
    }

    fn messages_per_acceptor(&self) -> usize {
        let ballots = usize::from(self.ballots);
        ballots * (1 + 2 * ballots) + 2 * ballots
    }

    /// Returns whether a message has been sent.
    #[inline]
    pub fn is_sent(&self, s: &State, message: Message) -> bool {
        s.msgs.contains(self.number(message))
    }

    /// `Send`: returns the state in which the message has been sent.
    #[inline]
    pub(super) fn send(&self, s: &State, message: Message) -> State {
        State { msgs: s.msgs.with(self.number(message)), ..*s }
    }
}

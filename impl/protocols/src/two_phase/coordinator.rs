//! The coordinator, which collects the votes and decides.

use super::{Bug, Decision, Message, Node, Reads, Record, Reply, Request, Timer, TransactionId, Work};
use crate::Planted;
use proofmark_core::{NodeId, Wait};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// The configuration of a coordinator.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct CoordinatorConfig {
    /// Its identifier.
    pub id: NodeId,
    /// The time for which it waits for votes before it aborts.
    pub votes: Wait,
    /// The time after which it repeats an unanswered message.
    pub resend: Wait,
    /// The planted bug.
    pub planted: Planted<Bug>,
}

/// A coordinator of any number of transactions at once.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Coordinator {
    pub(super) config: CoordinatorConfig,
    incarnation: u64,
    /// Number of transactions that it has begun in this incarnation.
    begun: u64,
    /// The transactions that wait for votes. They are only in memory, so a crash aborts them.
    ///
    /// Invariant: each was begun in this incarnation, and none is in `committed`.
    undecided: BTreeMap<TransactionId, Undecided>,
    /// The committed transactions, each with the participants that have not acknowledged it. Each has a record.
    ///
    /// Invariant: each is before the next transaction, so no identifier is used twice.
    committed: BTreeMap<TransactionId, BTreeSet<NodeId>>,
}

/// A transaction whose votes are collected.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Undecided {
    ticket: u64,
    work: BTreeMap<NodeId, Work>,
    /// The participants that have voted yes, and what they have read.
    ///
    /// Invariant: each has work, and some participant is still missing.
    votes: BTreeMap<NodeId, Reads>,
}

type Effects = proofmark_core::Effects<Node>;

impl Coordinator {
    /// Rebuilds a coordinator. Whatever was undecided is aborted: there is no record of it.
    pub(super) fn recover(config: &CoordinatorConfig, records: &[Record]) -> (Self, Effects) {
        let mut committed = BTreeMap::new();
        let mut incarnation = 0;
        for record in records {
            match record {
                Record::Started { incarnation: started } => incarnation = *started,
                Record::Committed { transaction, participants } => {
                    committed.insert(*transaction, participants.iter().copied().collect());
                }
                Record::Ended { transaction } => {
                    committed.remove(transaction);
                }
                // Records of participants: a log that is not this node's.
                Record::Prepared { .. } | Record::Finished { .. } => {}
            }
        }
        incarnation += 1;
        let mut effects = Effects::none().write(Record::Started { incarnation });
        mutate!(config, ReusedIdentifier => (incarnation, effects) = ((incarnation - 1).max(1), Effects::none()));
        mutate!(config, DecisionLostAtRecovery => committed.clear());
        let coordinator = Self { config: config.clone(), incarnation, begun: 0, undecided: BTreeMap::new(), committed };
        for &transaction in coordinator.committed.keys() {
            effects = effects.then(coordinator.send_commit(transaction));
        }
        (coordinator, effects)
    }

    /// Begins a transaction: asks every participant for its vote.
    pub(super) fn begin(&mut self, request: Request) -> Effects {
        let Request { ticket, work } = request;
        let transaction = self.transaction_id(self.begun);
        self.begun += 1;
        self.undecided.insert(transaction, Undecided { ticket, work, votes: BTreeMap::new() });
        let asked = self.send_prepare(transaction).arm(Timer::Votes(transaction), self.config.votes);
        // A transaction without participants waits for nobody.
        asked.then(self.commit_if_unanimous(transaction))
    }

    /// The participants whose yes it has counted, while a transaction is undecided.
    pub fn votes(&self, transaction: TransactionId) -> Option<impl Iterator<Item = NodeId>> {
        self.undecided.get(&transaction).map(|undecided| undecided.votes.keys().copied())
    }

    /// Returns the transactions that wait for votes.
    pub fn undecided(&self) -> impl Iterator<Item = TransactionId> {
        self.undecided.keys().copied()
    }

    /// Returns the committed transactions that wait for acknowledgements.
    pub fn unacknowledged(&self) -> impl Iterator<Item = TransactionId> {
        self.committed.keys().copied()
    }

    /// Returns whether a transaction has committed and a participant may still inquire about it.
    pub fn remembers_commit(&self, transaction: TransactionId) -> bool {
        self.committed.contains_key(&transaction)
    }

    pub(super) fn receive(&mut self, from: NodeId, message: Message) -> Effects {
        match message {
            Message::Yes { transaction, reads } => self.handle_yes(from, transaction, reads),
            Message::No { transaction } => self.handle_no(from, transaction),
            Message::Inquiry { transaction } => self.answer_inquiry(from, transaction),
            Message::Acknowledged { transaction } => self.handle_acknowledged(from, transaction),
            // Messages to participants: this node is none.
            Message::Prepare { .. } | Message::Outcome { .. } => Effects::none(),
        }
    }

    /// Aborts a transaction whose votes have not all arrived in time.
    pub(super) fn handle_vote_timeout(&mut self, transaction: TransactionId) -> Effects {
        self.abort(transaction)
    }

    /// Repeats the unanswered messages of a transaction.
    pub(super) fn resend(&mut self, transaction: TransactionId) -> Effects {
        if self.undecided.contains_key(&transaction) {
            self.send_prepare(transaction)
        } else if self.committed.contains_key(&transaction) {
            self.send_commit(transaction)
        } else {
            Effects::none()
        }
    }

    /// Checks the latest transactions, so that the time does not depend on their number.
    pub(super) fn check_invariants(&self) {
        let next = self.transaction_id(self.begun);
        if let Some((transaction, Undecided { work, votes, .. })) = self.undecided.last_key_value() {
            assert!((self.transaction_id(0)..next).contains(transaction), "an undecided transaction was not begun");
            assert!(!self.committed.contains_key(transaction), "a committed transaction is undecided");
            assert!(votes.keys().all(|voter| work.contains_key(voter)), "a vote is not from a participant");
            assert!(votes.len() < work.len(), "a unanimous transaction is undecided");
        }
        if let Some((transaction, _)) = self.committed.last_key_value() {
            assert!(*transaction < next, "the identifier of a committed transaction would be used again");
        }
    }

    fn handle_yes(&mut self, mut from: NodeId, transaction: TransactionId, reads: Reads) -> Effects {
        match self.undecided.get_mut(&transaction) {
            Some(undecided) if undecided.work.contains_key(&from) => {
                mutate!(self.config, RepeatedVoteCounts => from = undecided.miscounted_voter(from));
                undecided.votes.insert(from, reads);
                self.commit_if_unanimous(transaction)
            }
            // The sender is not a participant of this transaction.
            Some(_) => Effects::none(),
            // A participant that votes does not know the outcome yet.
            None => self.answer_inquiry(from, transaction),
        }
    }

    fn commit_if_unanimous(&mut self, transaction: TransactionId) -> Effects {
        let Some(undecided) = self.undecided.get(&transaction) else { return Effects::none() };
        let mut needed = undecided.work.len();
        mutate!(self.config, CommitOnMajority => needed = needed / 2 + 1);
        if undecided.votes.len() < needed {
            return Effects::none();
        }
        let Some(Undecided { ticket, work, votes }) = self.undecided.remove(&transaction) else {
            return Effects::none();
        };
        let participants: Vec<_> = work.into_keys().collect();
        self.committed.insert(transaction, participants.iter().copied().collect());
        let told = Effects::none()
            .write(Record::Committed { transaction, participants })
            .disarm(Timer::Votes(transaction))
            .reply(Reply { ticket, committed: Some(votes) })
            .then(self.send_commit(transaction));
        told.then(self.end_if_acknowledged(transaction))
    }

    /// Aborts an undecided transaction at its first no. A no after the decision is ignored.
    fn handle_no(&mut self, from: NodeId, transaction: TransactionId) -> Effects {
        mutate!(self.config, AbortOnLateNo => if let Some(aborts) = self.revoke_commit(transaction) { return aborts });
        match self.undecided.get(&transaction) {
            Some(undecided) if undecided.work.contains_key(&from) => self.abort(transaction),
            _ => Effects::none(),
        }
    }

    /// Aborts an undecided transaction and forgets it. A transaction without a record is presumed aborted.
    fn abort(&mut self, transaction: TransactionId) -> Effects {
        let Some(Undecided { ticket, work, .. }) = self.undecided.remove(&transaction) else {
            return Effects::none();
        };
        Effects::none()
            .disarm(Timer::Votes(transaction))
            .disarm(Timer::Resend(transaction))
            .reply(Reply { ticket, committed: None })
            .then(send_outcome(work.into_keys(), transaction, Decision::Abort))
    }

    /// Sends a participant the outcome of a transaction, unless it is undecided.
    fn answer_inquiry(&self, to: NodeId, transaction: TransactionId) -> Effects {
        let mut is_undecided = self.undecided.contains_key(&transaction);
        mutate!(self.config, InquiryFromMemory => is_undecided = false);
        if transaction.coordinator != self.config.id || is_undecided {
            return Effects::none();
        }
        let decision = if self.committed.contains_key(&transaction) { Decision::Commit } else { Decision::Abort };
        Effects::none().send(to, Message::Outcome { transaction, decision })
    }

    fn handle_acknowledged(&mut self, from: NodeId, transaction: TransactionId) -> Effects {
        let Some(waited_for) = self.committed.get_mut(&transaction) else { return Effects::none() };
        waited_for.remove(&from);
        mutate!(self.config, ForgetsBeforeAcknowledged => waited_for.clear());
        self.end_if_acknowledged(transaction)
    }

    /// Forgets a commit that all participants have acknowledged, since none of them will ask again.
    fn end_if_acknowledged(&mut self, transaction: TransactionId) -> Effects {
        if self.committed.get(&transaction).is_none_or(|waited_for| !waited_for.is_empty()) {
            return Effects::none();
        }
        self.committed.remove(&transaction);
        Effects::none().write(Record::Ended { transaction }).disarm(Timer::Resend(transaction))
    }

    fn send_prepare(&self, transaction: TransactionId) -> Effects {
        let Some(Undecided { work, votes, .. }) = self.undecided.get(&transaction) else { return Effects::none() };
        let ended_before = self.ended_before();
        let mut effects = Effects::none();
        for (&to, work) in work.iter().filter(|(to, _)| !votes.contains_key(to)) {
            effects = effects.send(to, Message::Prepare { transaction, work: work.clone(), ended_before });
        }
        effects.arm(Timer::Resend(transaction), self.config.resend)
    }

    fn send_commit(&self, transaction: TransactionId) -> Effects {
        let waited_for = self.committed.get(&transaction).into_iter().flatten().copied();
        send_outcome(waited_for, transaction, Decision::Commit).arm(Timer::Resend(transaction), self.config.resend)
    }

    /// The first transaction that has not ended, or the one that will begin next.
    fn ended_before(&self) -> TransactionId {
        let undecided = self.undecided.keys().next();
        let committed = self.committed.keys().next();
        undecided.into_iter().chain(committed).min().copied().unwrap_or_else(|| self.transaction_id(self.begun))
    }

    fn transaction_id(&self, mut number: u64) -> TransactionId {
        mutate!(self.config, NumberWraps => number %= 4);
        TransactionId { coordinator: self.config.id, incarnation: self.incarnation, number }
    }
}

fn send_outcome(
    participants: impl IntoIterator<Item = NodeId>,
    transaction: TransactionId,
    decision: Decision,
) -> Effects {
    let outcome = Message::Outcome { transaction, decision };
    participants.into_iter().fold(Effects::none(), |effects, to| effects.send(to, outcome.clone()))
}

/// Omits the configuration, which never changes.
impl fmt::Debug for Coordinator {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { config: _, incarnation, begun, undecided, committed } = self;
        let mut shown = f.debug_struct("Coordinator");
        shown.field("incarnation", incarnation).field("begun", begun);
        shown.field("undecided", undecided).field("committed", committed).finish()
    }
}

/// Code that only planted bugs call.
impl Coordinator {
    fn revoke_commit(&mut self, transaction: TransactionId) -> Option<Effects> {
        self.committed.remove(&transaction).map(|participants| send_outcome(participants, transaction, Decision::Abort))
    }
}

/// Code that only planted bugs call.
impl Undecided {
    /// Takes a repeated vote for that of a participant that has not voted.
    fn miscounted_voter(&self, from: NodeId) -> NodeId {
        let silent = self.work.keys().copied().find(|other| !self.votes.contains_key(other));
        silent.filter(|_| self.votes.contains_key(&from)).unwrap_or(from)
    }
}

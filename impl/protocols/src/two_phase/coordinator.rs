//! The coordinator, which collects the votes and decides.

use super::{Bug, Decision, Message, Node, Reads, Record, Reply, Request, Timer, TransactionId, Work};
use crate::Planted;
use proofmark_core::{NodeId, Wait};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::hash::{Hash, Hasher};
use std::ops::Bound;

/// The configuration of a coordinator.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct CoordinatorConfig {
    /// The coordinator's ID.
    pub id: NodeId,
    /// The time for which it waits for votes before it aborts.
    pub votes: Wait,
    /// The time after which it repeats an unanswered message.
    pub resend: Wait,
    /// The planted bug.
    pub planted: Planted<Bug>,
}

/// A coordinator of any number of transactions at once.
///
/// Each unacknowledged commit has its own timer, so an absent participant costs one message for each of its commits in
/// every [`resend`](CoordinatorConfig::resend) interval. The successor of this type,
/// [`ResourceCoordinator`](super::resources::ResourceCoordinator), sends an absent resource one message per interval,
/// and commits across resources of your own.
#[derive(Clone, PartialEq, Eq)]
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
    /// An index of `committed` by participant.
    ///
    /// Invariant: it has exactly the pairs of `committed`.
    awaited: BTreeSet<(NodeId, TransactionId)>,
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

/// A decision to commit.
pub(super) struct Commit {
    pub(super) ticket: u64,
    pub(super) participants: Vec<NodeId>,
    reads: BTreeMap<NodeId, Reads>,
}

type Effects = proofmark_core::Effects<Node>;

impl Coordinator {
    /// Rebuilds a coordinator. Whatever was undecided is aborted: there is no record of it.
    pub(super) fn recover(config: &CoordinatorConfig, records: &[Record]) -> (Self, Effects) {
        let (coordinator, started) = Self::restore(config, records);
        let mut effects = Effects::none().write(started);
        mutate!(config, ReusedIdentifier => effects = Effects::none());
        for &transaction in coordinator.committed.keys() {
            effects = effects.then(coordinator.send_commit(transaction));
        }
        (coordinator, effects)
    }

    /// Begins a transaction: asks every participant for its vote.
    pub(super) fn begin(&mut self, request: Request) -> Effects {
        let transaction = self.open(request.ticket, request.work);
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
        if let Some((&transaction, waited_for)) = self.committed.last_key_value() {
            assert!(transaction < next, "the identifier of a committed transaction would be used again");
            assert!(
                waited_for.iter().all(|&node| self.awaited.contains(&(node, transaction))),
                "the index lacks a commit"
            );
        }
        if let Some((node, transaction)) = self.awaited.last() {
            let is_awaited = self.committed.get(transaction).is_some_and(|waited_for| waited_for.contains(node));
            assert!(is_awaited, "the index has a commit that was acknowledged");
        }
    }

    fn handle_yes(&mut self, from: NodeId, transaction: TransactionId, reads: Reads) -> Effects {
        if !self.is_asked(from, transaction) {
            // A participant that votes does not know the outcome yet.
            return self.answer_inquiry(from, transaction);
        }
        self.count_yes(from, transaction, reads);
        self.commit_if_unanimous(transaction)
    }

    fn commit_if_unanimous(&mut self, transaction: TransactionId) -> Effects {
        let Some(Commit { ticket, participants, reads }) = self.decide_commit(transaction) else {
            return Effects::none();
        };
        let told = Effects::none()
            .write(Record::Committed { transaction, participants })
            .disarm(Timer::Votes(transaction))
            .reply(Reply { ticket, committed: Some(reads) })
            .then(self.send_commit(transaction));
        told.then(self.end_if_acknowledged(transaction))
    }

    /// Aborts an undecided transaction at its first no. A no after the decision is ignored.
    fn handle_no(&mut self, from: NodeId, transaction: TransactionId) -> Effects {
        mutate!(self.config, AbortOnLateNo => if let Some(aborts) = self.revoke_commit(transaction) { return aborts });
        if self.is_asked(from, transaction) { self.abort(transaction) } else { Effects::none() }
    }

    /// Aborts an undecided transaction and forgets it. A transaction without a record is presumed aborted.
    fn abort(&mut self, transaction: TransactionId) -> Effects {
        let Some((ticket, participants)) = self.decide_abort(transaction) else { return Effects::none() };
        Effects::none()
            .disarm(Timer::Votes(transaction))
            .disarm(Timer::Resend(transaction))
            .reply(Reply { ticket, committed: None })
            .then(send_outcome(participants, transaction, Decision::Abort))
    }

    /// Sends a participant the outcome of a transaction, unless it is undecided.
    fn answer_inquiry(&self, to: NodeId, transaction: TransactionId) -> Effects {
        let Some(decision) = self.decision(transaction) else { return Effects::none() };
        Effects::none().send(to, Message::Outcome { transaction, decision })
    }

    fn handle_acknowledged(&mut self, from: NodeId, transaction: TransactionId) -> Effects {
        self.acknowledge(from, transaction);
        self.end_if_acknowledged(transaction)
    }

    fn end_if_acknowledged(&mut self, transaction: TransactionId) -> Effects {
        if !self.forget_if_acknowledged(transaction) {
            return Effects::none();
        }
        Effects::none().write(Record::Ended { transaction }).disarm(Timer::Resend(transaction))
    }

    fn send_prepare(&self, transaction: TransactionId) -> Effects {
        let Some(Undecided { work, votes, .. }) = self.undecided.get(&transaction) else { return Effects::none() };
        let mut effects = Effects::none();
        for (&to, work) in work.iter().filter(|(to, _)| !votes.contains_key(to)) {
            let ended_before = self.ended_before(to);
            effects = effects.send(to, Message::Prepare { transaction, work: work.clone(), ended_before });
        }
        effects.arm(Timer::Resend(transaction), self.config.resend)
    }

    fn send_commit(&self, transaction: TransactionId) -> Effects {
        let waited_for = self.committed.get(&transaction).into_iter().flatten().copied();
        send_outcome(waited_for, transaction, Decision::Commit).arm(Timer::Resend(transaction), self.config.resend)
    }

    /// Returns the first transaction that is undecided or that this participant has not acknowledged. So an absent
    /// participant does not keep the others from forgetting.
    fn ended_before(&self, participant: NodeId) -> TransactionId {
        let undecided = self.undecided().next();
        let committed = self.unacknowledged_by(participant, None).next();
        undecided.into_iter().chain(committed).min().unwrap_or_else(|| self.transaction_id(self.begun))
    }
}

/// The rules of presumed abort, without messages and timers. The coordinator of resources follows them too.
impl Coordinator {
    /// Returns the next incarnation of a coordinator, and the record of its start.
    pub(super) fn restore(config: &CoordinatorConfig, records: &[Record]) -> (Self, Record) {
        let mut coordinator = Self {
            config: config.clone(),
            incarnation: 1,
            begun: 0,
            undecided: BTreeMap::new(),
            committed: BTreeMap::new(),
            awaited: BTreeSet::new(),
        };
        for record in records {
            match record {
                Record::Started { incarnation } => coordinator.incarnation = incarnation + 1,
                Record::Committed { transaction, participants } => {
                    mutate!(config, DecisionLostAtRecovery => continue);
                    coordinator.remember(*transaction, participants);
                }
                Record::Ended { transaction } => drop(coordinator.forget(*transaction)),
                // Records of participants: a log that is not this node's.
                Record::Prepared { .. } | Record::Finished { .. } => {}
            }
        }
        mutate!(config, ReusedIdentifier => coordinator.incarnation = (coordinator.incarnation - 1).max(1));
        let started = Record::Started { incarnation: coordinator.incarnation };
        (coordinator, started)
    }

    /// Returns the record of this start, and one for each commit with the participants that it still waits for.
    pub(super) fn checkpoint(&self) -> Vec<Record> {
        let mut records = vec![Record::Started { incarnation: self.incarnation }];
        for (&transaction, waited_for) in &self.committed {
            records.push(Record::Committed { transaction, participants: waited_for.iter().copied().collect() });
        }
        records
    }

    /// Gives a transaction its ID, and starts to collect its votes.
    pub(super) fn open(&mut self, ticket: u64, work: BTreeMap<NodeId, Work>) -> TransactionId {
        let transaction = self.transaction_id(self.begun);
        self.begun += 1;
        self.undecided.insert(transaction, Undecided { ticket, work, votes: BTreeMap::new() });
        transaction
    }

    /// Returns whether a transaction is undecided, and this node takes part in it.
    pub(super) fn is_asked(&self, node: NodeId, transaction: TransactionId) -> bool {
        self.undecided.get(&transaction).is_some_and(|undecided| undecided.work.contains_key(&node))
    }

    /// Counts the vote of a participant that [is asked](Self::is_asked).
    pub(super) fn count_yes(&mut self, mut from: NodeId, transaction: TransactionId, reads: Reads) {
        if let Some(undecided) = self.undecided.get_mut(&transaction) {
            mutate!(self.config, RepeatedVoteCounts => from = undecided.miscounted_voter(from));
            undecided.votes.insert(from, reads);
        }
    }

    /// Commits an undecided transaction if all of its participants have voted yes.
    pub(super) fn decide_commit(&mut self, transaction: TransactionId) -> Option<Commit> {
        let undecided = self.undecided.get(&transaction)?;
        let mut needed = undecided.work.len();
        mutate!(self.config, CommitOnMajority => needed = needed / 2 + 1);
        if undecided.votes.len() < needed {
            return None;
        }
        let Undecided { ticket, work, votes } = self.undecided.remove(&transaction)?;
        let participants: Vec<_> = work.into_keys().collect();
        self.remember(transaction, &participants);
        Some(Commit { ticket, participants, reads: votes })
    }

    /// Aborts an undecided transaction, and returns its ticket and its participants.
    pub(super) fn decide_abort(
        &mut self,
        transaction: TransactionId,
    ) -> Option<(u64, impl Iterator<Item = NodeId> + use<>)> {
        let Undecided { ticket, work, .. } = self.undecided.remove(&transaction)?;
        Some((ticket, work.into_keys()))
    }

    /// Returns the decision for a participant in doubt, or `None` if the transaction is undecided or belongs to another
    /// coordinator.
    pub(super) fn decision(&self, transaction: TransactionId) -> Option<Decision> {
        let mut is_undecided = self.undecided.contains_key(&transaction);
        mutate!(self.config, InquiryFromMemory => is_undecided = false);
        if transaction.coordinator != self.config.id || is_undecided {
            return None;
        }
        Some(if self.committed.contains_key(&transaction) { Decision::Commit } else { Decision::Abort })
    }

    pub(super) fn acknowledge(&mut self, from: NodeId, transaction: TransactionId) {
        let Some(waited_for) = self.committed.get_mut(&transaction) else { return };
        waited_for.remove(&from);
        self.awaited.remove(&(from, transaction));
        mutate!(self.config, ForgetsBeforeAcknowledged => self.remember(transaction, &[]));
    }

    /// Forgets a commit if all participants have acknowledged it, since none of them will ask again.
    pub(super) fn forget_if_acknowledged(&mut self, transaction: TransactionId) -> bool {
        let is_acknowledged = self.committed.get(&transaction).is_some_and(BTreeSet::is_empty);
        if is_acknowledged {
            self.forget(transaction);
        }
        is_acknowledged
    }

    /// Returns whether a transaction has committed, and this participant has not acknowledged it.
    pub(super) fn awaits(&self, participant: NodeId, transaction: TransactionId) -> bool {
        self.awaited.contains(&(participant, transaction))
    }

    /// Returns the participants whose vote or acknowledgement a transaction lacks.
    pub(super) fn waits_for(&self, transaction: TransactionId) -> Vec<NodeId> {
        match self.undecided.get(&transaction) {
            Some(Undecided { work, votes, .. }) => {
                work.keys().copied().filter(|node| !votes.contains_key(node)).collect()
            }
            None => self.committed.get(&transaction).into_iter().flatten().copied().collect(),
        }
    }

    /// Returns in order the commits that a participant has not acknowledged: all of them, or those after a transaction.
    pub(super) fn unacknowledged_by(
        &self,
        participant: NodeId,
        after: Option<TransactionId>,
    ) -> impl Iterator<Item = TransactionId> {
        let start = match after {
            Some(transaction) => Bound::Excluded((participant, transaction)),
            None => Bound::Included((participant, TransactionId { coordinator: NodeId(0), incarnation: 0, number: 0 })),
        };
        let later = self.awaited.range((start, Bound::Unbounded));
        later.take_while(move |(node, _)| *node == participant).map(|&(_, transaction)| transaction)
    }

    /// Sets the participants that a commit waits for.
    fn remember(&mut self, transaction: TransactionId, participants: &[NodeId]) {
        self.forget(transaction);
        self.committed.insert(transaction, participants.iter().copied().collect());
        self.awaited.extend(participants.iter().map(|&participant| (participant, transaction)));
    }

    /// Forgets a commit, and returns the participants that it waited for.
    fn forget(&mut self, transaction: TransactionId) -> Option<BTreeSet<NodeId>> {
        let waited_for = self.committed.remove(&transaction)?;
        for &participant in &waited_for {
            self.awaited.remove(&(participant, transaction));
        }
        Some(waited_for)
    }

    pub(super) fn transaction_id(&self, mut number: u64) -> TransactionId {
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

/// Omits the index, since saved links of the explorer contain the hashes of states.
impl Hash for Coordinator {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let Self { config, incarnation, begun, undecided, committed, awaited: _ } = self;
        (config, incarnation, begun, undecided, committed).hash(state);
    }
}

/// Omits the configuration, which never changes, and the index.
impl fmt::Debug for Coordinator {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { config: _, incarnation, begun, undecided, committed, awaited: _ } = self;
        let mut shown = f.debug_struct("Coordinator");
        shown.field("incarnation", incarnation).field("begun", begun);
        shown.field("undecided", undecided).field("committed", committed).finish()
    }
}

/// Code that only planted bugs call.
impl Coordinator {
    fn revoke_commit(&mut self, transaction: TransactionId) -> Option<Effects> {
        self.forget(transaction).map(|participants| send_outcome(participants, transaction, Decision::Abort))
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

//! A participant: a small store whose keys are locked from its vote to the outcome.

use super::{
    Bug, Decision, Key, Message, Node, Operation, Reads, Record, Timer, TransactionId, Value, Work, compaction,
};
use crate::Planted;
use proofmark_core::{NodeId, Wait};
use std::collections::BTreeMap;
use std::fmt;

/// The configuration of a participant.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ParticipantConfig {
    /// The time between inquiries while a transaction is in doubt.
    pub inquire: Wait,
    /// The planted bug.
    pub planted: Planted<Bug>,
}

/// A participant in any number of transactions at once, of any number of coordinators.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Participant {
    pub(super) config: ParticipantConfig,
    store: BTreeMap<Key, Value>,
    /// The locked keys, each with the prepared transaction that holds it.
    ///
    /// Invariant: a prepared transaction holds all keys of its work, and no other transaction holds any.
    locks: BTreeMap<Key, TransactionId>,
    /// The prepared transactions, which it may not abort on its own. Each has a record.
    ///
    /// Invariant: none is in `finished`.
    prepared: BTreeMap<TransactionId, Prepared>,
    /// The outcomes of finished transactions, kept to answer late messages. Each has a record.
    finished: BTreeMap<TransactionId, Decision>,
    /// For each coordinator, the first transaction that may still be prepared. Older outcomes are forgotten.
    ended_before: BTreeMap<NodeId, TransactionId>,
}

/// A transaction that waits for its outcome.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Prepared {
    work: Work,
    reads: Reads,
}

type Effects = proofmark_core::Effects<Node>;

impl Participant {
    /// Rebuilds a participant. Prepared transactions get their locks back and are in doubt.
    pub(super) fn recover(config: &ParticipantConfig, records: &[Record]) -> (Self, Effects) {
        let mut participant = Self {
            config: config.clone(),
            store: BTreeMap::new(),
            locks: BTreeMap::new(),
            prepared: BTreeMap::new(),
            finished: BTreeMap::new(),
            ended_before: BTreeMap::new(),
        };
        for record in records {
            match record {
                Record::Prepared { transaction, work } => participant.lock(*transaction, work),
                Record::Finished { transaction, decision } => {
                    mutate!(config, OrphanPrepared => continue);
                    participant.finish(*transaction, *decision);
                }
                // Records of a coordinator: a log that is not this node's.
                _ => {}
            }
        }
        for horizon in compaction::horizons(&participant.finished).into_values() {
            participant.forget(horizon);
        }
        mutate!(config, NoHorizonAtRecovery => participant.ended_before.clear());

        let in_doubt: Vec<_> = participant.prepared.keys().copied().collect();
        let effects = in_doubt
            .into_iter()
            .fold(Effects::none(), |effects, transaction| effects.then(participant.send_inquiry(transaction)));
        (participant, effects)
    }

    pub(super) fn receive(&mut self, message: Message) -> Effects {
        match message {
            Message::Prepare { transaction, work, ended_before } => {
                self.forget(ended_before);
                self.prepare(transaction, work)
            }
            Message::Outcome { transaction, decision } => self.handle_outcome(transaction, decision),
            // Messages to a coordinator: this node is none.
            Message::Yes { .. } | Message::No { .. } | Message::Acknowledged { .. } | Message::Inquiry { .. } => {
                Effects::none()
            }
        }
    }

    /// Asks the coordinator again for the outcome of a transaction that is still in doubt.
    pub(super) fn inquire(&mut self, transaction: TransactionId) -> Effects {
        if !self.prepared.contains_key(&transaction) {
            return Effects::none();
        }
        mutate!(self.config, VoteBeforeSync => return self.write_prepared_late(transaction));
        mutate!(self.config, HeuristicDecision => return self.finish_durably(transaction, Decision::Abort));
        mutate!(self.config, UnlocksInDoubt => self.unlock(transaction, &self.prepared[&transaction].work.clone()));
        self.send_inquiry(transaction)
    }

    /// Returns the committed value of a key.
    pub fn get(&self, key: &str) -> Option<&Value> {
        self.store.get(key)
    }

    /// Whether every key of every prepared transaction is locked by it, and no other key is.
    pub fn locks_are_those_of_the_prepared(&self) -> bool {
        let keys =
            |prepared: &Prepared| prepared.work.iter().map(|operation| operation.key().clone()).collect::<Vec<_>>();
        let due = self.prepared.iter().flat_map(|(&id, prepared)| keys(prepared).into_iter().map(move |key| (key, id)));
        due.collect::<BTreeMap<_, _>>() == self.locks
    }

    /// The transactions that it has voted yes for and that wait for their outcome.
    pub fn in_doubt(&self) -> impl Iterator<Item = TransactionId> {
        self.prepared.keys().copied()
    }

    /// Returns the outcome of a transaction, if it has finished here and is not forgotten.
    pub fn outcome_of(&self, transaction: TransactionId) -> Option<Decision> {
        self.finished.get(&transaction).copied()
    }

    /// Checks one transaction and one lock, so that the time does not depend on their number.
    pub(super) fn check_invariants(&self) {
        if let Some((transaction, Prepared { work, .. })) = self.prepared.last_key_value() {
            assert!(!self.finished.contains_key(transaction), "a finished transaction is in doubt");
            let is_locked = |operation: &Operation| self.locks.get(operation.key()) == Some(transaction);
            assert!(work.iter().all(is_locked), "a prepared transaction has lost a lock");
        }
        if let Some((_, holder)) = self.locks.last_key_value() {
            assert!(self.prepared.contains_key(holder), "a lock has outlived its transaction");
        }
    }

    /// Votes on a transaction. A repeated request gets the same vote.
    fn prepare(&mut self, transaction: TransactionId, work: Work) -> Effects {
        let to = transaction.coordinator;
        if let Some(Prepared { reads, .. }) = self.prepared.get(&transaction) {
            return Effects::none().send(to, Message::Yes { transaction, reads: reads.clone() });
        }
        let mut outcome = self.outcome_of(transaction);
        mutate!(self.config, AbortOnLateNo if outcome == Some(Decision::Commit) => outcome = Some(Decision::Abort));
        mutate!(self.config, CommitTwice if outcome == Some(Decision::Commit) => outcome = None);
        match outcome {
            // A coordinator that has committed has every vote.
            Some(Decision::Commit) => return Effects::none(),
            Some(Decision::Abort) => return Effects::none().send(to, Message::No { transaction }),
            None => {}
        }
        if self.ended_before.get(&to).is_some_and(|&first| transaction < first) {
            // Its outcome may be forgotten, so it must not be prepared again.
            return Effects::none();
        }
        if work.iter().any(|operation| self.locks.contains_key(operation.key())) {
            return self.finish_durably(transaction, Decision::Abort).send(to, Message::No { transaction });
        }
        self.lock(transaction, &work);
        let reads = self.prepared[&transaction].reads.clone();
        let mut written = Effects::none().write(Record::Prepared { transaction, work });
        mutate!(self.config, PreparedInMemory | VoteBeforeSync => written = Effects::none());
        written.send(to, Message::Yes { transaction, reads }).arm(Timer::Inquire(transaction), self.config.inquire)
    }

    fn handle_outcome(&mut self, transaction: TransactionId, decision: Decision) -> Effects {
        let known = self.finished.contains_key(&transaction);
        let ended = self.ended_before.get(&transaction.coordinator).is_some_and(|&first| transaction < first);
        let effects = if known || ended && !self.prepared.contains_key(&transaction) {
            Effects::none()
        } else {
            self.finish_durably(transaction, decision)
        };
        match decision {
            // Until it hears of this, the coordinator repeats itself.
            Decision::Commit => effects.send(transaction.coordinator, Message::Acknowledged { transaction }),
            Decision::Abort => effects,
        }
    }

    /// Finishes a transaction and writes its outcome. An abort that overtakes its prepare is recorded too, so that
    /// the prepare is refused.
    fn finish_durably(&mut self, transaction: TransactionId, decision: Decision) -> Effects {
        let was_prepared = self.prepared.contains_key(&transaction);
        self.finish(transaction, decision);
        mutate!(self.config, ForgottenRollback if decision == Decision::Abort => self.finished.remove(&transaction));
        let effects = Effects::none().write(Record::Finished { transaction, decision });
        if was_prepared { effects.disarm(Timer::Inquire(transaction)) } else { effects }
    }

    fn lock(&mut self, transaction: TransactionId, work: &Work) {
        let mut reads = Reads::new();
        let mut seen = BTreeMap::new();
        for operation in work {
            self.locks.insert(operation.key().clone(), transaction);
            match operation {
                // A transaction reads what it has written itself.
                Operation::Get(key) => reads.push(seen.get(key).copied().or_else(|| self.store.get(key)).cloned()),
                Operation::Put(key, value) => {
                    seen.insert(key, value);
                }
            }
        }
        self.prepared.insert(transaction, Prepared { work: work.clone(), reads });
    }

    fn finish(&mut self, transaction: TransactionId, decision: Decision) {
        self.finished.insert(transaction, decision);
        let Some(Prepared { work, .. }) = self.prepared.remove(&transaction) else { return };
        mutate!(self.config, RollbackLeavesLocks if decision == Decision::Abort => return);
        self.unlock(transaction, &work);
        if decision == Decision::Commit {
            for operation in work {
                if let Operation::Put(key, value) = operation {
                    self.store.insert(key, value);
                }
            }
        }
    }

    fn unlock(&mut self, transaction: TransactionId, work: &Work) {
        for key in work.iter().map(Operation::key) {
            if self.locks.get(key) == Some(&transaction) {
                self.locks.remove(key);
            }
        }
    }

    fn send_inquiry(&self, transaction: TransactionId) -> Effects {
        Effects::none()
            .send(transaction.coordinator, Message::Inquiry { transaction })
            .arm(Timer::Inquire(transaction), self.config.inquire)
    }

    /// Forgets the outcomes of transactions that have ended. Late messages about them are recognized by their number.
    fn forget(&mut self, ended_before: TransactionId) {
        let first = self.ended_before.entry(ended_before.coordinator).or_insert(ended_before);
        *first = ended_before.max(*first);
        let ended = TransactionId { incarnation: 0, number: 0, ..*first }..*first;
        while let Some((&transaction, _)) = self.finished.range(ended.clone()).next() {
            self.finished.remove(&transaction);
        }
    }
}

/// Code that only planted bugs call.
impl Participant {
    fn write_prepared_late(&self, transaction: TransactionId) -> Effects {
        let work = self.prepared[&transaction].work.clone();
        self.send_inquiry(transaction).write(Record::Prepared { transaction, work })
    }
}

/// Omits the configuration, which never changes.
impl fmt::Debug for Participant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { config: _, store, locks, prepared, finished, ended_before } = self;
        let mut shown = f.debug_struct("Participant");
        shown.field("store", store).field("locks", locks).field("prepared", prepared);
        shown.field("finished", finished).field("ended_before", ended_before).finish()
    }
}

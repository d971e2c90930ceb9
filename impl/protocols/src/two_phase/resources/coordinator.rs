//! The coordinator of resources.

use super::history::History;
use super::{Bug, Config, InDoubt, Message, Record, Reply, Request, Timer};
use crate::Planted;
use crate::two_phase::coordinator::Commit;
use crate::two_phase::{self, Coordinator, CoordinatorConfig, Decision, Reads, TransactionId, Work, compaction};
use proofmark_core::{Core, Input, NodeId, Output, Time};
use std::collections::BTreeMap;

/// A coordinator of any number of transactions at once, across resources. [The module](super) says how to drive it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ResourceCoordinator {
    config: Config,
    /// The votes and the decisions.
    decisions: Coordinator,
    /// The commits, also those that have ended.
    ///
    /// Invariant: it has each commit of `decisions`.
    history: History,
    /// Whether the record of this start is durable. Until then, a crash would let the next start use the same IDs.
    ///
    /// Invariant: no transaction is undecided before that.
    is_started: bool,
    /// The commits that have ended since the last commit. Their records are written with the next one, so they need no
    /// sync of their own. If a crash loses them, the commits are sent again.
    ///
    /// Invariant: none is in `decisions`.
    ended: Vec<TransactionId>,
    /// For each resource whose commits did not all fit into the window, the last one that was sent again.
    resent_up_to: BTreeMap<NodeId, TransactionId>,
}

type Effects = proofmark_core::Effects<ResourceCoordinator>;

impl ResourceCoordinator {
    /// Returns the transactions that wait for votes or acknowledgements, the committed ones first. The coordinator
    /// keeps nothing of an aborted transaction, so only a resource can tell whether that is still prepared.
    pub fn in_doubt(&self) -> impl Iterator<Item = InDoubt> {
        let committed = self.decisions.unacknowledged().map(|transaction| (transaction, true));
        let undecided = self.decisions.undecided().map(|transaction| (transaction, false));
        committed.chain(undecided).map(|(transaction, is_committed)| InDoubt {
            transaction,
            is_committed,
            waits_for: self.decisions.waits_for(transaction),
        })
    }

    /// Returns whether the coordinator cannot tell if a past transaction of its own has committed. If a resource lists
    /// such a transaction, it stays prepared until someone else finishes it.
    pub fn is_unknown(&self, transaction: TransactionId) -> bool {
        self.decisions.decision(transaction).is_some()
            && !self.history.is_complete_at(transaction)
            && !self.history.has_commit(transaction)
    }

    /// Stops presuming aborts in earlier incarnations, because the log may lack some of their commits.
    pub fn doubt_earlier_runs(&mut self) -> Effects {
        let before = self.decisions.transaction_id(0);
        let mut effects = Effects::none();
        if self.history.doubt_before(before) {
            effects.push_record(Record::Incomplete { before });
        }
        effects
    }

    /// Drops all but the latest `ranges` ranges of consecutive commits from the history. The outcomes up to the last
    /// dropped commit become unknown, except for the commits that some resource has not acknowledged.
    pub fn forget_oldest(&mut self, ranges: usize) {
        let Some(end) = self.history.drop_oldest(ranges) else { return };
        for transaction in self.decisions.unacknowledged().take_while(|&transaction| transaction < end) {
            self.history.add_commit(transaction);
        }
        mutate!(self.config, ForgetsSilently => return);
        self.history.doubt_before(end);
    }

    /// Returns records that can replace all that the steps so far have written, durable or not. There is one for the
    /// incarnation, and one for each commit that some resource has not acknowledged. The history follows them.
    pub fn checkpoint(&self) -> Vec<Record> {
        let mut records = with_history(self.decisions.checkpoint(), &self.history);
        mutate!(self.config, CheckpointDropsIncarnation => records.remove(0));
        mutate!(self.config, CheckpointDropsPartialCommits => records.retain(|record| !self.is_partial(record)));
        records
    }

    fn handle_started(&mut self, effects: &mut Effects) {
        self.is_started = true;
        for &resource in &self.config.resources {
            self.poll(resource, effects);
        }
    }

    /// Begins a transaction, and asks each of its resources once to prepare.
    fn begin(&mut self, Request { ticket, resources }: Request, effects: &mut Effects) {
        let mut can_begin = self.is_started && resources.is_subset(&self.config.resources);
        mutate!(self.config, BeginsBeforeSync => can_begin = true);
        if !can_begin {
            return effects.push_early_reply(Reply { ticket, decision: Decision::Abort });
        }
        if resources.is_empty() {
            return effects.push_early_reply(Reply { ticket, decision: Decision::Commit });
        }

        let work = resources.iter().map(|&resource| (resource, Work::new())).collect();
        let transaction = self.decisions.open(ticket, work);
        for resource in resources {
            effects.push_early(resource, Message::Prepare { transaction, ticket });
        }
        effects.push(Output::Arm { timer: Timer::Votes(transaction), wait: self.config.votes });
    }

    fn receive(&mut self, from: NodeId, message: Message, effects: &mut Effects) {
        match message {
            Message::Started if from == self.config.id => self.handle_started(effects),
            Message::Yes { transaction } => self.handle_yes(from, transaction, effects),
            Message::No { transaction } if self.decisions.is_asked(from, transaction) => {
                mutate!(self.config, NoCountsAsYes => return self.handle_yes(from, transaction, effects));
                self.abort(transaction, Some(from), effects);
            }
            Message::Unknown { transaction } if self.decisions.is_asked(from, transaction) => {
                mutate!(self.config, UnknownCountsAsYes => return self.handle_yes(from, transaction, effects));
                self.abort(transaction, None, effects);
            }
            Message::Committed { transaction } => self.handle_committed(from, transaction, effects),
            Message::Listed { transactions } => self.handle_listed(from, &transactions, effects),
            // The rest are calls of resources, and votes that no transaction waits for.
            _ => {}
        }
    }

    fn handle_yes(&mut self, from: NodeId, transaction: TransactionId, effects: &mut Effects) {
        if !self.decisions.is_asked(from, transaction) {
            // The prepare may have taken effect after the abort.
            return self.resolve(from, transaction, effects);
        }
        self.decisions.count_yes(from, transaction, Reads::new());
        let Some(Commit { ticket, participants, .. }) = self.decisions.decide_commit(transaction) else { return };
        self.history.add_commit(transaction);

        for ended in std::mem::take(&mut self.ended) {
            effects.push_record(Record::Ended { transaction: ended });
        }
        effects.push(Output::Disarm(Timer::Votes(transaction)));
        effects.push(Output::Reply(Reply { ticket, decision: Decision::Commit }));
        for &to in &participants {
            effects.push(Output::Send { to, message: Message::Commit { transaction } });
        }
        effects.push_record(Record::Committed { transaction, participants });
    }

    /// Aborts an undecided transaction. That needs no record, so nothing waits for the log.
    fn abort(&mut self, transaction: TransactionId, refuser: Option<NodeId>, effects: &mut Effects) {
        let Some((ticket, resources)) = self.decisions.decide_abort(transaction) else { return };
        effects.push(Output::Disarm(Timer::Votes(transaction)));
        effects.push_early_reply(Reply { ticket, decision: Decision::Abort });
        for resource in resources.filter(|&resource| Some(resource) != refuser) {
            effects.push_early(resource, Message::Abort { transaction });
        }
    }

    fn handle_committed(&mut self, from: NodeId, transaction: TransactionId, effects: &mut Effects) {
        self.acknowledge(from, transaction);
        if self.resent_up_to.contains_key(&from) {
            self.resend_commits(from, 1, effects);
        }
    }

    fn acknowledge(&mut self, from: NodeId, transaction: TransactionId) {
        self.decisions.acknowledge(from, transaction);
        if self.decisions.forget_if_acknowledged(transaction) {
            self.ended.push(transaction);
        }
    }

    /// Lists a resource. An absent resource gets nothing else again, however many transactions wait for it.
    fn poll(&self, resource: NodeId, effects: &mut Effects) {
        effects.push_early(resource, Message::List);
        effects.push(Output::Arm { timer: Timer::Poll(resource), wait: self.config.poll });
    }

    /// Finishes what a resource should not have prepared, and sends its commits again. A commit that the list lacks is
    /// sent too, because the list may be older than the prepare.
    fn handle_listed(&mut self, from: NodeId, transactions: &[TransactionId], effects: &mut Effects) {
        for &transaction in transactions {
            self.resolve(from, transaction, effects);
        }
        mutate!(self.config, ListsOnce => effects.push(Output::Disarm(Timer::Poll(from))));
        mutate!(self.config, UnlistedCountsAsCommitted => self.acknowledge_unlisted(from, transactions));
        mutate!(self.config, NeverResends => return);
        self.resend_commits(from, self.config.window.get(), effects);
    }

    /// Tells a resource the outcome of a transaction that it reports as prepared, if the history proves one. If the
    /// report is merely old, the call has no effect.
    fn resolve(&self, resource: NodeId, transaction: TransactionId, effects: &mut Effects) {
        let decision = self.decisions.decision(transaction);
        let is_committed = self.history.has_commit(transaction);
        let mut aborts = decision.is_some() && !is_committed && self.history.is_complete_at(transaction);
        mutate!(self.config, PresumesAbort => aborts = decision == Some(Decision::Abort));
        mutate!(self.config, AbortsListedUndecided => aborts |= self.decisions.votes(transaction).is_some());
        mutate!(self.config, AbortsListedCommit => aborts |= decision == Some(Decision::Commit));
        mutate!(self.config, AbortsForeign => aborts |= transaction.coordinator != self.config.id);
        if aborts {
            effects.push_early(resource, Message::Abort { transaction });
        } else if is_committed && !self.decisions.awaits(resource, transaction) {
            mutate!(self.config, NeverRecommits => return);
            // The resource has acknowledged this commit before, so its record is durable.
            effects.push_early(resource, Message::Commit { transaction });
        }
    }

    /// Sends up to `limit` unacknowledged commits again. It continues where it stopped, so commits that always fail
    /// cannot starve the others.
    fn resend_commits(&mut self, to: NodeId, limit: usize, effects: &mut Effects) {
        let mut last = self.resent_up_to.remove(&to);
        let mut backlog = self.decisions.unacknowledged_by(to, last);
        for transaction in backlog.by_ref().take(limit) {
            last = Some(transaction);
            mutate!(self.config, ResendsBeforeSync => effects.push_early(to, Message::Commit { transaction }));
            effects.push(Output::Send { to, message: Message::Commit { transaction } });
        }
        if let Some(last) = last
            && backlog.next().is_some()
        {
            self.resent_up_to.insert(to, last);
        }
    }

    fn check_invariants(&self) {
        self.decisions.check_invariants();
        assert!(self.is_started || self.decisions.undecided().next().is_none(), "a transaction began before the start");
        if let Some(commit) = self.decisions.unacknowledged().next() {
            assert!(self.history.has_commit(commit), "the history lacks an unacknowledged commit");
        }
        if let Some(&ended) = self.ended.last() {
            assert!(!self.decisions.remembers_commit(ended), "a commit has ended without all acknowledgements");
        }
    }
}

impl Core for ResourceCoordinator {
    type Config = Config;
    type Message = Message;
    type Record = Record;
    type Request = Request;
    type Reply = Reply;
    type Timer = Timer;

    fn recover(config: &Config, records: &[Record]) -> (Self, Effects) {
        let &Config { id, votes, poll, .. } = config;
        let rules = CoordinatorConfig { id, votes, resend: poll, planted: Planted::none() };
        let (decisions, started) = Coordinator::restore(&rules, &without_history(records));
        let coordinator = Self {
            config: config.clone(),
            decisions,
            history: History::of(records),
            is_started: false,
            ended: Vec::new(),
            resent_up_to: BTreeMap::new(),
        };
        (coordinator, Effects::none().write(from_decisions(started)).send(id, Message::Started))
    }

    fn step(&mut self, now: Time, input: Input<Self>) -> Effects {
        let mut effects = Effects::none();
        self.step_into(now, input, &mut effects);
        effects
    }

    fn step_into(&mut self, _: Time, input: Input<Self>, effects: &mut Effects) {
        match input {
            Input::Request(request) => self.begin(request, effects),
            Input::Receive { from, message } => self.receive(from, message, effects),
            Input::Fired(Timer::Votes(transaction)) => self.abort(transaction, None, effects),
            Input::Fired(Timer::Poll(resource)) => self.poll(resource, effects),
        }
        if cfg!(debug_assertions) && self.config.planted.is_none() {
            self.check_invariants();
        }
    }

    fn compact(records: &mut Vec<Record>) {
        let mut decisions = without_history(records);
        compaction::compact(&mut decisions, Planted::none());
        *records = with_history(decisions, &History::of(records));
    }
}

/// Returns the records that [`Coordinator`] recovers its decisions from.
fn without_history(records: &[Record]) -> Vec<two_phase::Record> {
    let convert = |record: &Record| match record.clone() {
        Record::Started { incarnation } => Some(two_phase::Record::Started { incarnation }),
        Record::Committed { transaction, participants } => {
            Some(two_phase::Record::Committed { transaction, participants })
        }
        Record::Ended { transaction } => Some(two_phase::Record::Ended { transaction }),
        Record::Commits { .. } | Record::Incomplete { .. } => None,
    };
    records.iter().filter_map(convert).collect()
}

fn with_history(decisions: Vec<two_phase::Record>, history: &History) -> Vec<Record> {
    decisions.into_iter().map(from_decisions).chain(history.records()).collect()
}

fn from_decisions(record: two_phase::Record) -> Record {
    match record {
        two_phase::Record::Started { incarnation } => Record::Started { incarnation },
        two_phase::Record::Committed { transaction, participants } => Record::Committed { transaction, participants },
        _ => unreachable!("a start or a checkpoint has no {record:?}"),
    }
}

/// Code that only planted bugs call.
impl ResourceCoordinator {
    fn acknowledge_unlisted(&mut self, from: NodeId, listed: &[TransactionId]) {
        let unlisted: Vec<_> = self.decisions.unacknowledged_by(from, None).filter(|id| !listed.contains(id)).collect();
        for transaction in unlisted {
            self.acknowledge(from, transaction);
        }
    }

    fn is_partial(&self, record: &Record) -> bool {
        matches!(record, Record::Committed { participants, .. } if participants.len() < self.config.resources.len())
    }
}

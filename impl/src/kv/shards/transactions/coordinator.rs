//! The coordinator, which collects votes and decides.
//!
//! The first attempt of a request asks all participants at once, and never waits for a lock. If one votes no, a second
//! attempt asks them one by one in ascending order, and waits in their queues. So no attempt waits at a shard while it
//! has locks at a later one, which rules out deadlocks without clocks or priorities.

use super::work::{Parts, merge, split};
use super::{
    Actions, Answer, AttemptId, Branch, Command, Decision, Finish, LeaderConfig, Message, Origin, Output, Prepare,
    Reads, Shard, Vote,
};
use crate::kv::shards::{Bug, ShardId};
use crate::kv::{CHECKED_ITEMS, Call, Outcome, Rejection, Request};
use proofmark_core::NodeId;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

/// The coordinator of one epoch. All that it loses in a failover has aborted, or is in [`Shard`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Coordinator {
    config: LeaderConfig,
    /// The ID of the next attempt.
    pub(super) next: AttemptId,
    /// The attempts without an outcome.
    ///
    /// Invariant: there are at most `MOST_ATTEMPTS`. All have the coordinator and the epoch of `next`, and precede it.
    /// No two are for the same request of a session.
    pub(super) attempts: BTreeMap<AttemptId, Attempt>,
    /// The writers that have acknowledged each decision.
    pub(super) acknowledged: BTreeSet<(AttemptId, ShardId)>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Attempt {
    pub(super) origin: Origin,
    pub(super) call: Call,
    pub(super) parts: Parts,
    /// The participants that have voted yes.
    ///
    /// Invariant: they are among `parts`, and are its first ones if the attempt is ordered. A vote is missing unless
    /// the attempt is deciding.
    votes: BTreeMap<ShardId, YesVote>,
    /// Whether it asks the participants in order, and waits for locks.
    pub(super) is_ordered: bool,
    /// Whether it has stopped collecting votes, and waits for its own log.
    pub(super) is_deciding: bool,
    /// Whether it has begun or got a vote since the last call of `expire`.
    pub(super) has_news: bool,
}

/// The contents of [`Vote::Yes`].
#[derive(Clone, PartialEq, Eq, Hash)]
struct YesVote {
    reads: Arc<Reads>,
    pinned_at: Option<NodeId>,
}

impl Coordinator {
    pub(super) fn new(config: LeaderConfig, epoch: u64) -> Self {
        let next = AttemptId { coordinator: config.shard, epoch, number: 0 };
        Self { config, next, attempts: BTreeMap::new(), acknowledged: BTreeSet::new() }
    }

    /// Begins an attempt, unless the request has one already, which then keeps its place in the queues. If a
    /// participant is unavailable, the new attempt has none, and aborts at once.
    pub(super) fn handle_request(
        &mut self,
        origin: Origin,
        call: Call,
        unavailable: Option<ShardId>,
        actions: &mut Actions,
    ) {
        // A read may only share the attempt of the same operation, since an earlier one can return stale values.
        let is_same = |other: &&mut Attempt| {
            other.call.session == call.session && (call.session.is_some() || other.origin == origin)
        };
        if let Some(running) = self.attempts.values_mut().find(is_same) {
            running.origin = origin;
        } else if self.attempts.len() >= tuned!(Attempts, MOST_ATTEMPTS) {
            actions.answers.push((origin, Answer::Busy));
        } else {
            let parts = if unavailable.is_some() { Parts::new() } else { split(&call.request, self.config.shards) };
            let votes = BTreeMap::new();
            let attempt = Attempt { origin, call, parts, votes, is_ordered: false, is_deciding: false, has_news: true };
            match unavailable {
                Some(shard) => {
                    let id = self.add(attempt);
                    self.time_out(id, shard, actions);
                }
                None => self.begin(attempt, actions),
            }
        }
    }

    pub(super) fn handle_vote(&mut self, from: ShardId, id: AttemptId, vote: Vote, actions: &mut Actions) {
        let Some(attempt) = self.attempts.get_mut(&id).filter(|attempt| attempt.awaits(from)) else { return };
        attempt.has_news = true;
        match vote {
            Vote::No => self.abort_and_retry(id, actions),
            Vote::Yes { reads, pinned_at } => {
                attempt.votes.insert(from, YesVote { reads, pinned_at });
                let mut is_complete = attempt.votes.len() == attempt.parts.len();
                mutate!(self.config, DecidesAtFirstVote => is_complete = true);
                if is_complete {
                    self.conclude(id, actions);
                } else if attempt.is_ordered {
                    self.send_prepares(id, actions);
                }
            }
        }
    }

    /// Handles the result of `Decide` or `Confirm`, and answers the client.
    pub(super) fn handle_output(&mut self, command: Command, output: Option<Output>, actions: &mut Actions) {
        let (id, decision) = match command {
            Command::Decide { attempt, decision, .. } => (attempt, decision),
            Command::Confirm(attempt) => (attempt, Decision::none()),
            _ => return,
        };
        let Some(attempt) = self.attempts.remove(&id) else { return };
        let commit = matches!(output, Some(Output::Answered(_))).then_some(decision.branch);
        let others = decision.writers.into_iter().filter(|writer| commit.is_none() || *writer != id.coordinator);
        self.send_finish(id, commit, others, actions);
        let answer = match output {
            Some(Output::Answered(outcome) | Output::AnsweredBefore(outcome)) => Answer::Done(outcome),
            Some(Output::Done) if *attempt.call.request == Request::Snapshot => Answer::Pinned {
                attempt: id,
                nodes: attempt.votes.values().filter_map(|vote| vote.pinned_at).collect(),
            },
            Some(Output::Done) => {
                let (outcome, _) = attempt.merge(self.config.shards);
                Answer::Done(outcome)
            }
            _ => Answer::Busy,
        };
        actions.answers.push((attempt.origin, answer));
    }

    pub(super) fn handle_acknowledgement(&mut self, shard: &Shard, from: ShardId, id: AttemptId) {
        if shard.decisions.contains_key(&id) {
            self.acknowledged.insert((id, from));
        }
    }

    /// Tells a participant the outcome of an attempt, if that is certain.
    ///
    /// An attempt of this epoch or an earlier one that has no decision and is not running can never commit. A forgotten
    /// commit is reported as an abort too, which is harmless, since all its writers have logged the commit.
    pub(super) fn handle_inquiry(&self, shard: &Shard, from: ShardId, id: AttemptId, actions: &mut Actions) {
        let mut may_commit = id >= self.next || self.attempts.contains_key(&id);
        mutate!(self.config, InquiryAbortsUndecided => may_commit = id >= self.next);
        mutate!(self.config, SuccessorIgnoresInquiries if id.epoch < self.next.epoch => return);
        let commit = shard.decisions.get(&id).map(|decision| decision.branch);
        if commit.is_some() || !may_commit {
            self.send_finish(id, commit, [from], actions);
        }
    }

    /// Repeats unanswered prepares and unacknowledged commits, and forgets the commits that all writers have.
    pub(super) fn retransmit(&mut self, shard: &Shard, actions: &mut Actions) {
        for &id in self.attempts.keys() {
            self.send_prepares(id, actions);
        }
        self.acknowledged.retain(|(id, _)| shard.decisions.contains_key(id));
        let mut ended = Vec::new();
        for (&id, Decision { branch, writers }) in &shard.decisions {
            let missing = writers.iter().copied().filter(|&writer| !self.acknowledged.contains(&(id, writer)));
            let mut has_ended = missing.clone().next().is_none();
            mutate!(self.config, ForgetsBeforeAcknowledged => has_ended = true);
            if has_ended {
                ended.push(id);
            } else {
                self.send_finish(id, Some(*branch), missing, actions);
            }
        }
        if !ended.is_empty() {
            actions.operations.push(Command::Forget(ended).into());
        }
    }

    /// Aborts the attempts that have got no vote since the last call. They must not keep their locks in other shards
    /// while a participant is unavailable, or is blocked by a coordinator that is.
    pub(super) fn expire(&mut self, actions: &mut Actions) {
        let mut silent = Vec::new();
        for (&id, attempt) in self.attempts.iter_mut().filter(|(_, attempt)| !attempt.is_deciding) {
            if !std::mem::take(&mut attempt.has_news)
                && let Some(shard) = attempt.awaited().next()
            {
                silent.push((id, shard));
            }
        }
        for (id, shard) in silent {
            self.time_out(id, shard, actions);
        }
    }

    pub(super) fn check_invariants(&self) {
        assert!(self.attempts.len() <= MOST_ATTEMPTS, "too many attempts are running");
        let first = AttemptId { number: 0, ..self.next };
        let latest = || self.attempts.iter().rev().take(CHECKED_ITEMS);
        for (position, (id, attempt)) in latest().enumerate() {
            assert!((first..self.next).contains(id), "an attempt was not begun in this epoch");
            let is_same = |other: &Attempt| other.call.session.is_some() && other.call.session == attempt.call.session;
            assert!(!latest().take(position).any(|(_, other)| is_same(other)), "a request has two attempts");
            attempt.check_invariants();
        }
    }

    fn begin(&mut self, attempt: Attempt, actions: &mut Actions) {
        let has_participants = !attempt.parts.is_empty();
        let id = self.add(attempt);
        if has_participants { self.send_prepares(id, actions) } else { self.conclude(id, actions) }
    }

    fn add(&mut self, attempt: Attempt) -> AttemptId {
        let id = self.next;
        self.next.number += 1;
        self.attempts.insert(id, attempt);
        id
    }

    fn time_out(&mut self, id: AttemptId, silent: ShardId, actions: &mut Actions) {
        let reason = format!("shard {silent} does not answer, or its keys stay locked");
        self.decide(id, Err(Rejection::Aborted(reason)), Decision::none(), actions);
    }

    /// Aborts an attempt after a no vote, and begins an ordered one. If it was ordered already, the cause is a full
    /// queue or a takeover, and the client is told to repeat its request.
    fn abort_and_retry(&mut self, id: AttemptId, actions: &mut Actions) {
        let Some(attempt) = self.attempts.remove(&id) else { return };
        // The shard that has refused may accept another copy of the prepare, so it is told too.
        self.send_finish(id, None, attempt.asked(), actions);
        let mut gives_up = attempt.is_ordered;
        mutate!(self.config, NeverWaits => gives_up = true);
        if gives_up {
            actions.answers.push((attempt.origin, Answer::Busy));
        } else {
            self.begin(Attempt { votes: BTreeMap::new(), is_ordered: true, ..attempt }, actions);
        }
    }

    /// Continues with an attempt that has all its locks.
    fn conclude(&mut self, id: AttemptId, actions: &mut Actions) {
        let attempt = &self.attempts[&id];
        let has_all_votes = attempt.votes.len() == attempt.parts.len();
        assert!(has_all_votes || !self.config.planted.is_none(), "an attempt must not commit without all votes");
        if attempt.call.request.writes() {
            let (outcome, decision) = attempt.merge(self.config.shards);
            return self.decide(id, outcome, decision, actions);
        }
        // A successor may have released some of the locks before the last one was taken. Confirming rules that out.
        self.release(id, &[], actions);
        let confirm = Command::Confirm(id);
        mutate!(self.config, ReadNotConfirmed => return self.handle_output(confirm, Some(Output::Done), actions));
        actions.operations.push(confirm.into());
    }

    /// Logs the outcome. An abort is logged only for the client's sake: a repetition must not commit after it.
    fn decide(&mut self, id: AttemptId, outcome: Outcome, decision: Decision, actions: &mut Actions) {
        self.release(id, &decision.writers, actions);
        let Attempt { origin, call: Call { session, .. }, .. } = self.attempts[&id];
        mutate!(self.config, AnswersBeforeDecision => actions.answers.push((origin, Answer::Done(outcome.clone()))));
        actions.operations.push(Command::Decide { attempt: id, session, outcome: Arc::new(outcome), decision }.into());
    }

    /// Stops collecting votes, and releases the participants that write nothing.
    fn release(&mut self, id: AttemptId, writers: &[ShardId], actions: &mut Actions) {
        let attempt = self.attempts.get_mut(&id).expect("the attempt is running");
        assert!(!attempt.is_deciding, "an attempt must not be decided twice");
        attempt.is_deciding = true;
        self.send_finish(id, None, self.attempts[&id].asked().filter(|shard| !writers.contains(shard)), actions);
    }

    fn send_prepares(&self, id: AttemptId, actions: &mut Actions) {
        let attempt = &self.attempts[&id];
        if attempt.is_deciding {
            return;
        }
        let horizon = self.horizon();
        let mut waits = attempt.is_ordered;
        mutate!(self.config, WaitsInParallel => waits = true);
        for shard in attempt.awaited() {
            let prepare = Prepare { attempt: id, work: attempt.parts[&shard].clone(), waits, horizon };
            actions.messages.push((shard, Message::Prepare(prepare)));
        }
    }

    fn send_finish(
        &self,
        attempt: AttemptId,
        commit: Option<Branch>,
        to: impl IntoIterator<Item = ShardId>,
        actions: &mut Actions,
    ) {
        let finish = Finish { attempt, commit, horizon: self.horizon() };
        actions.messages.extend(to.into_iter().map(|shard| (shard, Message::Finish(finish))));
    }

    /// Returns the first attempt without an outcome, which may be the next one.
    fn horizon(&self) -> AttemptId {
        self.attempts.first_key_value().map_or(self.next, |(id, _)| *id)
    }
}

impl Attempt {
    /// Returns the participants that have voted yes, with their results.
    pub(super) fn reads(&self) -> Vec<(ShardId, &Reads)> {
        self.votes.iter().map(|(shard, vote)| (*shard, &*vote.reads)).collect()
    }

    fn check_invariants(&self) {
        assert!(self.is_deciding || self.votes.len() < self.parts.len(), "an attempt waits although all have voted");
        for (voter, in_order) in self.votes.keys().zip(self.parts.keys()).take(CHECKED_ITEMS) {
            assert!(self.parts.contains_key(voter), "a shard has voted that is no participant");
            assert!(!self.is_ordered || voter == in_order, "a participant has voted out of order");
        }
    }

    /// Returns whether the attempt has asked a shard for its vote, and still needs it.
    fn awaits(&self, shard: ShardId) -> bool {
        if self.is_deciding {
            false
        } else if self.is_ordered {
            self.awaited().next() == Some(shard)
        } else {
            self.parts.contains_key(&shard) && !self.votes.contains_key(&shard)
        }
    }

    /// Returns the participants that were asked, and have not voted.
    fn awaited(&self) -> impl Iterator<Item = ShardId> {
        self.asked().filter(|shard| !self.votes.contains_key(shard))
    }

    fn asked(&self) -> impl Iterator<Item = ShardId> {
        self.parts.keys().copied().take(if self.is_ordered { self.votes.len() + 1 } else { usize::MAX })
    }

    fn merge(&self, shards: u16) -> (Outcome, Decision) {
        merge(&self.call.request, shards, &self.parts, &self.reads())
    }
}

/// Prints a tuple, as stored counterexamples have it.
impl fmt::Debug for YesVote {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (&self.reads, self.pinned_at).fmt(f)
    }
}

/// The number of attempts at which a coordinator is busy.
const MOST_ATTEMPTS: usize = 512;

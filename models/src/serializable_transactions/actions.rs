//! The guard and the effect of each action.

use super::shard::{find, insert};
use super::{
    Action, Attempt, AttemptId, Body, Branch, Bug, Coordinator, Decision, Guard, MOST_SHARDS, Message, Outcome, Phase,
    Request, SerializableTransactions, Shard, State, Step, Value, Work,
};
use proofmark_model_parts::{Few, conditions};
use std::sync::Arc;

conditions! {
    /// The shard has the coordinator for this step.
    LEADS = "leads",
    /// The attempt is in the phase for this step.
    PHASE = "phase",
    /// The constants allow one more step of this kind.
    BUDGET = "budget",
    /// The message was sent.
    SENT = "sent",
    /// The shard has the record that this step acts on.
    PENDING = "pending",
    /// The prepare does not wait, or its attempt has ended here. The participant has no lock for it.
    MAY_REFUSE = "may-refuse",
}

/// The next state, or the name of the guard or condition that does not hold.
type Next = Result<State, &'static str>;

/// A shard before its step. Guards read nothing else, except for messages and budgets.
struct At<'a> {
    m: &'a SerializableTransactions,
    s: &'a State,
    i: usize,
    shard: &'a Shard,
}

/// The state that a step of a shard changes.
struct Effect<'a> {
    m: &'a SerializableTransactions,
    s: State,
    i: usize,
}

impl SerializableTransactions {
    pub(super) fn take(&self, s: &State, Action(i, step): Action) -> Next {
        let at = At { m: self, s, i, shard: &s.shards[i] };
        match step {
            Step::Execute(request) => at.execute(request),
            Step::Recall(request) => at.recall(request),
            Step::TakeOver => at.take_over(),
            Step::Begin(epoch, request) => at.begin(epoch, request),
            Step::Prepare(id, work) => at.prepare(id, work),
            Step::Refuse(id) => at.refuse(id),
            Step::Count(id, from, value) => at.count(id, from, value),
            Step::Retry(id, from) => at.retry(id, from),
            Step::Conclude(id) => at.conclude(id),
            Step::TimeOut(id) => at.time_out(id),
            Step::Decide(id) => at.decide(id),
            Step::Confirm(id) => at.confirm(id),
            Step::Abandon(id) => at.abandon(id),
            Step::Finish(id, commit) => at.finish(id, commit),
            Step::RaiseHorizon(horizon) => at.raise_horizon(horizon),
            Step::Forget(id) => at.forget(id),
            Step::Resolve(epoch, id, to) => at.resolve(epoch, id, to),
            Step::Resend(id) => at.voting(id).map(|attempt| at.then(|e| e.ask(&attempt))),
            Step::Tell(epoch, id) => at.tell(epoch, id),
            Step::Inquire(id) => at.inquire(id),
            Step::Crash => at.crash(),
        }
    }

    fn has(&self, bug: Bug) -> bool {
        self.bug == Some(bug)
    }
}

/// Requests within one shard, and the steps of a participant.
impl At<'_> {
    fn execute(&self, request: Request) -> Next {
        need(request.is_local() && self.s.network.contains(Message::Request(request)), SENT)?;
        self.require(self.answer(request).is_none(), Guard::NotAnswered)?;
        // Even a read waits: the client of a prepared write may already have its answer.
        self.require(self.shard.rivals(request.work(self.i)).next().is_none(), Guard::Unlocked)?;
        let outcome = request.outcome([self.shard.value; MOST_SHARDS]);
        Ok(self.then(|e| {
            e.note_begin(request);
            if !request.writers(outcome).is_empty() {
                e.write(request.id);
            }
            e.record(request, outcome);
        }))
    }

    fn recall(&self, request: Request) -> Next {
        need(self.s.network.contains(Message::Request(request)), SENT)?;
        let outcome = self.answer(request).ok_or(PENDING)?;
        Ok(self.then(|e| e.s.network.insert(Message::Answer(request.id, outcome))))
    }

    /// A repeated prepare reads the same value, since the key is locked.
    fn prepare(&self, id: AttemptId, work: Work) -> Next {
        need(self.s.network.prepares(id, self.i).any(|(sent, _)| sent == work), SENT)?;
        let is_new = !self.shard.is_prepared(id);
        if is_new {
            self.require(!self.shard.finished.contains(&id), Guard::NotFinished)?;
            self.require(!self.shard.is_behind_horizon(id), Guard::NotBehindHorizon)?;
            self.require(self.shard.rivals(work).next().is_none(), Guard::NoConflict)?;
        }
        Ok(self.then(|e| {
            if is_new && (work.is_exclusive() || !self.m.has(Bug::ReadLocksReleasedEarly)) {
                insert(&mut e.shard().prepared, (id, work));
            }
            e.reply(id, Body::Yes(self.shard.value));
            // The inquiry is sent at once. That covers every later inquiry, since a message may arrive at any time.
            e.reply(id, Body::Inquire);
        }))
    }

    /// A prepare that does not wait may be refused although the key is free, since others may be queued for it.
    fn refuse(&self, id: AttemptId) -> Next {
        let (_, waits) = self.s.network.prepares(id, self.i).next().ok_or(SENT)?;
        need(!self.shard.is_prepared(id) && (!waits || self.shard.has_ended(id)), MAY_REFUSE)?;
        Ok(self.then(|e| e.reply(id, Body::No)))
    }

    /// Aborts are presumed, so only commits are acknowledged.
    fn finish(&self, id: AttemptId, commit: Option<Branch>) -> Next {
        self.received(id, self.i, Body::Finish(commit))?;
        Ok(self.then(|e| {
            e.finish(id, commit);
            if commit.is_some() {
                e.reply(id, Body::Acknowledge);
            }
        }))
    }

    fn raise_horizon(&self, horizon: AttemptId) -> Next {
        let (of, new) = (usize::from(horizon.coordinator), (horizon.epoch, horizon.number));
        need(self.s.network.contains(Message::Horizon(horizon)), SENT)?;
        need(self.shard.horizons[of] < new, PENDING)?;
        Ok(self.then(|e| {
            e.shard().horizons[of] = new;
            e.shard().finished.retain(|id| id.coordinator != horizon.coordinator || *id >= horizon);
        }))
    }

    fn inquire(&self, id: AttemptId) -> Next {
        need(self.shard.is_prepared(id), PENDING)?;
        Ok(self.then(|e| if self.m.has(Bug::HeuristicAbort) { e.finish(id, None) } else { e.reply(id, Body::Inquire) }))
    }
}

/// The steps of a coordinator.
impl At<'_> {
    fn take_over(&self) -> Next {
        let deposes = !self.shard.coordinators.is_empty();
        let may_depose = self.s.spent.deposals < self.m.budget.deposals;
        need(self.m.coordinators.contains(self.i) && (!deposes || may_depose), BUDGET)?;
        let epoch = if self.m.has(Bug::EpochReused) { 1 } else { self.shard.epoch + 1 };
        let next = AttemptId { coordinator: self.i as u8, epoch, number: 0 };
        Ok(self.then(|e| {
            e.s.spent.deposals += u8::from(deposes);
            e.shard().epoch = epoch;
            e.shard().coordinators.push(Coordinator { next, attempts: Vec::new() });
        }))
    }

    /// A crash matters only at a shard with a coordinator, since all other state is in the log.
    fn crash(&self) -> Next {
        need(!self.shard.coordinators.is_empty() || self.m.has(Bug::PreparedInMemory), LEADS)?;
        need(self.s.spent.crashes < self.m.budget.crashes, BUDGET)?;
        Ok(self.then(|e| {
            e.s.spent.crashes += 1;
            e.shard().coordinators.clear();
            if self.m.has(Bug::PreparedInMemory) {
                e.shard().prepared.clear();
            }
        }))
    }

    /// The leader's state machine may be stale, so it may begin a request that already has an answer.
    fn begin(&self, epoch: u8, request: Request) -> Next {
        need(!request.is_local() && self.s.network.contains(Message::Request(request)), SENT)?;
        let coordinator = self.shard.coordinator(epoch).ok_or(LEADS)?;
        need(coordinator.attempts.iter().all(|attempt| attempt.request != request), PENDING)?;
        let is_retry = self.m.position(request.id).is_some_and(|position| self.s.begun.contains(position));
        need(!is_retry || self.s.spent.retries < self.m.budget.retries, BUDGET)?;
        Ok(self.then(|e| {
            e.s.spent.retries += u8::from(is_retry);
            e.note_begin(request);
            e.begin(epoch, request, false);
        }))
    }

    fn count(&self, id: AttemptId, from: u8, value: Value) -> Next {
        let mut attempt = self.awaiting(id, from, Body::Yes(value))?;
        attempt.votes[usize::from(from)] = Some(value);
        Ok(self.then(|e| {
            e.update(attempt);
            e.ask(&attempt);
        }))
    }

    /// The participant that has refused is told too, since it may still take the lock for a copy of the prepare.
    fn retry(&self, id: AttemptId, from: u8) -> Next {
        let attempt = self.awaiting(id, from, Body::No)?;
        Ok(self.then(|e| {
            e.end(id, None, attempt.asked());
            if !attempt.is_ordered {
                e.begin(id.epoch, attempt.request, true);
            }
        }))
    }

    /// The attempt has all its locks, so those that protect no write can go: this is two-phase locking.
    fn conclude(&self, id: AttemptId) -> Next {
        let attempt = self.voting(id)?;
        self.require(attempt.awaited().is_empty(), Guard::AllVoted)?;
        let (request, outcome) = (attempt.request, attempt.outcome());
        let phase = if request.writes() { Phase::Deciding(outcome) } else { Phase::Confirming };
        Ok(self.then(|e| {
            e.update(Attempt { phase, ..attempt });
            let readers = attempt.asked().iter().filter(|&i| !request.writers(outcome).contains(i));
            e.announce(id.epoch, id, None, readers.collect());
            if self.m.has(Bug::AnswersBeforeDecision) {
                e.s.network.insert(Message::Answer(request.id, outcome));
            }
        }))
    }

    /// The abort is logged for the client alone: no retry may commit after it has been told.
    fn time_out(&self, id: AttemptId) -> Next {
        let attempt = self.voting(id)?;
        need(!attempt.awaited().is_empty(), PENDING)?;
        need(self.s.spent.timeouts < self.m.budget.timeouts, BUDGET)?;
        Ok(self.then(|e| {
            e.s.spent.timeouts += 1;
            e.update(Attempt { phase: Phase::Deciding(Outcome::Aborted), ..attempt });
            e.announce(id.epoch, id, None, attempt.asked());
        }))
    }

    /// One entry has the decision, the session's answer, and the write of the coordinator's own shard.
    fn decide(&self, id: AttemptId) -> Next {
        let Some(Attempt { request, phase: Phase::Deciding(outcome), .. }) = self.shard.attempt(id) else {
            return Err(PHASE);
        };
        self.require(id.epoch == self.shard.epoch, Guard::CurrentEpoch)?;
        self.require(self.answer(request).is_none(), Guard::NotAnswered)?;
        let writers = request.writers(outcome).without(self.i);
        Ok(self.then(|e| {
            e.record(request, outcome);
            if request.writers(outcome).contains(self.i) {
                e.finish(id, outcome.branch());
            }
            if let Some(branch) = outcome.branch().filter(|_| !writers.is_empty()) {
                insert(&mut e.shard().decisions, (id, Decision { branch, writers }));
            }
            e.end(id, outcome.branch(), writers);
        }))
    }

    /// A successor may have released one of the locks before the last was taken.
    fn confirm(&self, id: AttemptId) -> Next {
        let attempt = self.shard.attempt(id).filter(|attempt| attempt.phase == Phase::Confirming).ok_or(PHASE)?;
        self.require(id.epoch == self.shard.epoch, Guard::StillLeads)?;
        Ok(self.then(|e| {
            e.record(attempt.request, attempt.outcome());
            e.end(id, None, Few::NONE);
        }))
    }

    /// A log may also refuse an entry without a reason in the model, which counts as a timeout.
    fn abandon(&self, id: AttemptId) -> Next {
        let attempt = self.shard.attempt(id).filter(|attempt| attempt.phase != Phase::Voting).ok_or(PHASE)?;
        let is_forced = id.epoch != self.shard.epoch || self.answer(attempt.request).is_some();
        need(is_forced || self.s.spent.timeouts < self.m.budget.timeouts, BUDGET)?;
        let writers = match attempt.phase {
            Phase::Deciding(outcome) => attempt.request.writers(outcome),
            _ => Few::NONE,
        };
        Ok(self.then(|e| {
            e.s.spent.timeouts += u8::from(!is_forced);
            e.end(id, None, writers);
        }))
    }

    /// Without a decision, abort is presumed. If the decision is forgotten, the participant no longer needs it.
    fn resolve(&self, epoch: u8, id: AttemptId, to: u8) -> Next {
        self.received(id, to.into(), Body::Inquire)?;
        let coordinator = self.shard.coordinator(epoch).ok_or(LEADS)?;
        need(id.epoch == epoch || !self.m.has(Bug::SuccessorIgnoresInquiries), LEADS)?;
        let commit = find(&self.shard.decisions, &id).map(|decision| decision.branch);
        if commit.is_none() {
            self.require(coordinator.attempts.iter().all(|attempt| attempt.id != id), Guard::NotRunning)?;
            self.require(id < coordinator.next, Guard::OfThePast)?;
        }
        Ok(self.then(|e| e.announce(epoch, id, commit, Few::one(to.into()))))
    }

    fn tell(&self, epoch: u8, id: AttemptId) -> Next {
        self.shard.coordinator(epoch).ok_or(LEADS)?;
        let Decision { branch, writers } = find(&self.shard.decisions, &id).ok_or(PENDING)?;
        Ok(self.then(|e| e.announce(epoch, id, Some(branch), writers)))
    }

    fn forget(&self, id: AttemptId) -> Next {
        let Decision { writers, .. } = find(&self.shard.decisions, &id).ok_or(PENDING)?;
        let has_acknowledged = |i| self.received(id, i, Body::Acknowledge).is_ok();
        self.require(writers.iter().all(has_acknowledged), Guard::AllAcknowledged)?;
        Ok(self.then(|e| e.shard().decisions.retain(|(other, _)| *other != id)))
    }
}

/// Parts of guards.
impl At<'_> {
    fn require(&self, holds: bool, guard: Guard) -> Result<(), &'static str> {
        self.m.require(holds, guard).map_err(Guard::name)
    }

    fn received(&self, id: AttemptId, participant: usize, body: Body) -> Result<(), &'static str> {
        need(self.s.network.contains(Message::About(id, participant as u8, body)), SENT)
    }

    fn answer(&self, request: Request) -> Option<Outcome> {
        find(&self.shard.sessions, &request.id)
    }

    fn voting(&self, id: AttemptId) -> Result<Attempt, &'static str> {
        self.shard.attempt(id).filter(|attempt| attempt.phase == Phase::Voting).ok_or(PHASE)
    }

    /// Returns an attempt that can count this vote.
    fn awaiting(&self, id: AttemptId, from: u8, vote: Body) -> Result<Attempt, &'static str> {
        self.received(id, from.into(), vote)?;
        let attempt = self.voting(id)?;
        need(attempt.awaited().contains(from.into()), PENDING).map(|()| attempt)
    }

    /// Returns the state after an effect.
    fn then(&self, change: impl FnOnce(&mut Effect<'_>)) -> State {
        let mut effect = Effect { m: self.m, s: self.s.clone(), i: self.i };
        change(&mut effect);
        let mut s = effect.s;
        if self.m.prunes {
            // With one of these bugs, a prepare is useful after its attempt has ended.
            let keeps_prepares = matches!(
                self.m.bug,
                Some(Bug::Drop(Guard::NotFinished | Guard::NotBehindHorizon) | Bug::AbortRecordCollapsed)
            );
            let is_kept = |message| keeps_prepares && matches!(message, Message::About(_, _, Body::Prepare { .. }));
            s.network.retain(|message| is_kept(message) || message.is_useful(&s.shards));
        }
        s
    }
}

impl Effect<'_> {
    fn shard(&mut self) -> &mut Shard {
        Arc::make_mut(&mut self.s.shards[self.i])
    }

    fn coordinator(&mut self, epoch: u8) -> &mut Coordinator {
        let mut coordinators = self.shard().coordinators.iter_mut();
        coordinators.find(|coordinator| coordinator.next.epoch == epoch).expect("the guard has found it")
    }

    /// Sends a participant's message to the coordinator.
    fn reply(&mut self, id: AttemptId, body: Body) {
        self.s.network.insert(Message::About(id, self.i as u8, body));
    }

    /// Answers a request. Only one that can write needs its session.
    fn record(&mut self, request: Request, outcome: Outcome) {
        if request.writes() {
            self.shard().sessions.retain(|(id, _)| *id != request.id);
            insert(&mut self.shard().sessions, (request.id, outcome));
        }
        self.s.network.insert(Message::Answer(request.id, outcome));
    }

    /// Ends an attempt at a participant. An abort that overtakes its prepare is recorded too.
    fn finish(&mut self, id: AttemptId, commit: Option<Branch>) {
        let (m, work) = (self.m, find(&self.shard().prepared, &id));
        if m.has(Bug::AbortLeavesLocks) && commit.is_none() || m.has(Bug::LatePrepareAccepted) && work.is_none() {
            return;
        }
        if let Some(value) = work.zip(commit).and_then(|(work, branch)| work.write(branch)) {
            self.write(value);
        }
        let shard = self.shard();
        shard.prepared.retain(|(other, _)| *other != id);
        if m.has(Bug::AbortRecordCollapsed) && commit.is_none() {
            shard.finished.clear();
        }
        if !(shard.is_behind_horizon(id) || m.has(Bug::CommitsTwice) && commit.is_some()) {
            insert(&mut shard.finished, id);
        }
    }

    fn write(&mut self, value: Value) {
        self.shard().value = value;
        if let Some(position) = self.m.position(value) {
            let history = &mut self.s.history;
            if history.written[position].contains(self.i) {
                history.repeated = history.repeated.with(position);
            }
            history.written[position] = history.written[position].with(self.i);
        }
    }

    /// A request counts as invoked only now. An earlier invocation would allow more orders.
    fn note_begin(&mut self, request: Request) {
        if let Some(position) = self.m.position(request.id).filter(|&position| !self.s.begun.contains(position)) {
            let is_answered = |other: &usize| self.s.network.answers(self.m.requests[*other].id).next().is_some();
            self.s.history.follows[position] = (0..self.m.requests.len()).filter(is_answered).collect();
            self.s.begun = self.s.begun.with(position);
        }
    }

    fn begin(&mut self, epoch: u8, request: Request, is_ordered: bool) {
        let coordinator = self.coordinator(epoch);
        let id = coordinator.next;
        let attempt = Attempt { id, request, is_ordered, votes: [None; MOST_SHARDS], phase: Phase::Voting };
        coordinator.next.number += 1;
        coordinator.attempts.push(attempt);
        self.ask(&attempt);
    }

    fn update(&mut self, attempt: Attempt) {
        let attempts = self.coordinator(attempt.id.epoch).attempts.iter_mut();
        attempts.filter(|old| old.id == attempt.id).for_each(|old| *old = attempt);
    }

    /// Ends an attempt at its coordinator, and tells these participants.
    fn end(&mut self, id: AttemptId, commit: Option<Branch>, to: Few) {
        self.coordinator(id.epoch).attempts.retain(|attempt| attempt.id != id);
        self.announce(id.epoch, id, commit, to);
    }

    fn ask(&mut self, attempt: &Attempt) {
        let waits = attempt.is_ordered || self.m.has(Bug::WaitsInParallel);
        for i in attempt.awaited().iter() {
            let prepare = Body::Prepare { work: attempt.request.work(i), waits };
            self.s.network.insert(Message::About(attempt.id, i as u8, prepare));
        }
        self.send_horizon(attempt.id.epoch);
    }

    fn announce(&mut self, epoch: u8, id: AttemptId, commit: Option<Branch>, to: Few) {
        to.iter().for_each(|i| self.s.network.insert(Message::About(id, i as u8, Body::Finish(commit))));
        self.send_horizon(epoch);
    }

    fn send_horizon(&mut self, epoch: u8) {
        if let Some(coordinator) = self.s.shards[self.i].coordinator(epoch).filter(|_| self.m.horizons) {
            self.s.network.insert(Message::Horizon(coordinator.horizon()));
        }
    }
}

fn need(holds: bool, condition: &'static str) -> Result<(), &'static str> {
    if holds { Ok(()) } else { Err(condition) }
}

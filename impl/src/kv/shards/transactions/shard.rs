//! The replicated state of a shard.

use super::locks::Locks;
use super::sessions::Sessions;
use super::{AttemptId, Branch, Command, Decision, Finish, Output, Prepare, Work};
use crate::Planted;
use crate::kv::shards::{Bug, ShardId};
use crate::kv::{self, CHECKED_ITEMS, Call, MAX_STORED_COUNTER, Outcome, Store};
use crate::replicated::StateMachine;
use proofmark_core::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The state machine of a shard: its keys, and all that a transaction needs after a failover or a move.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(from = "Decoded")]
pub struct Shard {
    store: Store,
    pub(super) sessions: Sessions,
    /// The attempts that have their locks.
    ///
    /// Invariant: no command gives conflicting locks to two of them, or changes the work of one.
    pub(super) prepared: BTreeMap<AttemptId, Arc<Work>>,
    /// The attempts that have ended here, unless they are behind their coordinator's horizon.
    ///
    /// Invariant: none of them is prepared, and none is behind its horizon.
    pub(super) finished: BTreeSet<AttemptId>,
    /// The latest horizon of each coordinator.
    ///
    /// Invariant: each is an attempt of that coordinator.
    pub(super) horizons: BTreeMap<ShardId, AttemptId>,
    /// The number of takeovers.
    pub(super) epoch: u64,
    /// The commits of this coordinator that a writer may not have yet.
    ///
    /// Invariant: each has a writer, and the coordinator is not among its writers.
    pub(super) decisions: BTreeMap<AttemptId, Decision>,
    /// The version and the IDs of the replicas that the shard should have.
    placed: (u64, BTreeSet<NodeId>),
    #[serde(skip)]
    planted: Planted<Bug>,
}

/// The fields of a snapshot, whose invariants may not hold.
#[derive(Deserialize)]
#[serde(rename = "Shard")]
struct Decoded {
    store: Store,
    sessions: Sessions,
    prepared: BTreeMap<AttemptId, Arc<Work>>,
    finished: BTreeSet<AttemptId>,
    horizons: BTreeMap<ShardId, AttemptId>,
    epoch: u64,
    decisions: BTreeMap<AttemptId, Decision>,
    placed: (u64, BTreeSet<NodeId>),
}

impl StateMachine for Shard {
    type Command = Command;
    type Output = Output;

    const CLONES_CHEAPLY: bool = true;

    fn apply(&mut self, command: &Command) -> Output {
        let is_checked = cfg!(debug_assertions) && self.planted.is_none();
        // The locks of a snapshot are taken as they are, so the check is that the command adds no conflict.
        let had_conflict = is_checked && self.has_conflict(command);
        let output = self.dispatch(command);
        if is_checked {
            assert!(had_conflict || !self.has_conflict(command), "two attempts have conflicting locks");
            self.check_invariants();
        }
        output
    }

    fn query(&self, command: &Command) -> Option<Output> {
        match command {
            Command::Execute(call) if !call.request.writes() => {
                // The writer's client may already have its answer, so the old value may be stale.
                let mut is_locked = self.is_locked(command);
                mutate!(self, ReadsIgnoreLocks => is_locked = false);
                Some(if is_locked { Output::Locked } else { Output::Answered(self.store.read(&call.request)) })
            }
            Command::Confirm(attempt) => Some(self.confirm(*attempt)),
            _ => None,
        }
    }

    fn is_query(&self, command: &Command) -> bool {
        match command {
            Command::Execute(call) => !call.request.writes(),
            command => matches!(command, Command::Confirm(_)),
        }
    }
}

impl From<Decoded> for Shard {
    fn from(Decoded { store, sessions, prepared, finished, horizons, epoch, decisions, placed }: Decoded) -> Self {
        let mut shard =
            Self { store, sessions, prepared, finished, horizons, epoch, decisions, placed, planted: Planted::none() };
        shard.repair();
        if cfg!(debug_assertions) {
            shard.check_invariants();
        }
        shard
    }
}

impl From<Store> for Shard {
    fn from(store: Store) -> Self {
        Self { store, ..Self::default() }
    }
}

impl Shard {
    /// Returns its keys, without the writes of prepared transactions.
    pub fn store(&self) -> &Store {
        &self.store
    }

    /// Returns the version and the IDs of the replicas that the shard should have. Version 0 has none.
    pub fn placed(&self) -> &(u64, BTreeSet<NodeId>) {
        &self.placed
    }

    /// Returns the attempts that have locks here, with their work.
    pub fn prepared(&self) -> &BTreeMap<AttemptId, Arc<Work>> {
        &self.prepared
    }

    /// Returns the commits that it keeps for other shards.
    pub fn decisions(&self) -> &BTreeMap<AttemptId, Decision> {
        &self.decisions
    }

    /// Does a part of the work that large deletions have left. A node calls this with each tick.
    pub fn tick(&mut self) {
        self.store.tick();
    }

    /// Plants a bug. Snapshots do not have it, so it must be planted again after each.
    pub fn plant(&mut self, planted: Planted<Bug>) {
        mutate!(in planted, SnapshotOmitsPrepared if self.planted != planted => self.prepared.clear());
        self.planted = planted;
    }

    /// Returns whether a prepared transaction has a lock that conflicts with those of a command.
    pub(super) fn is_locked(&self, command: &Command) -> bool {
        if self.prepared.is_empty() {
            return false;
        }
        let needed = Locks::of_command(command);
        self.prepared.values().any(|work| {
            let mut held = Locks::of_work(work);
            mutate!(self, RangesNotLocked => held.drop_ranges());
            held.conflict_with(&needed)
        })
    }

    /// Returns whether a request of a session has an answer, which a repetition gets without any locks.
    pub fn has_answered(&self, call: &Call) -> bool {
        call.request.writes() && call.session.is_some_and(|session| self.sessions.answer(session).is_some())
    }

    /// Returns whether an attempt has no locks here, and never gets any.
    pub(in crate::kv::shards) fn has_ended(&self, attempt: AttemptId) -> bool {
        !self.prepared.contains_key(&attempt) && (self.finished.contains(&attempt) || self.is_behind_horizon(attempt))
    }

    fn dispatch(&mut self, command: &Command) -> Output {
        match command {
            Command::Execute(call) => return self.execute(command, call),
            Command::Prepare(prepare) => return self.prepare(command, prepare),
            Command::Finish(Finish { attempt, commit, horizon }) => {
                self.finish(*attempt, *commit);
                self.raise_horizon(*horizon);
            }
            Command::TakeOver(limits) => {
                self.store.limits = *limits;
                mutate!(self, EpochReused if self.epoch > 0 => return Output::Epoch(self.epoch));
                self.epoch += 1;
                return Output::Epoch(self.epoch);
            }
            Command::Decide { attempt, session, outcome, decision } => {
                return self.decide(*attempt, *session, outcome, decision);
            }
            Command::Confirm(attempt) => return self.confirm(*attempt),
            Command::Forget(attempts) => {
                for attempt in attempts {
                    self.decisions.remove(attempt);
                }
            }
            Command::Place { version, voters } if *version > self.placed.0 => self.placed = (*version, voters.clone()),
            Command::Place { .. } => {}
            Command::SetFloor(clock) => self.store.set_revision_floor(*clock),
        }
        Output::Done
    }

    fn is_behind_horizon(&self, attempt: AttemptId) -> bool {
        self.horizons.get(&attempt.coordinator).is_some_and(|horizon| attempt < *horizon)
    }

    fn execute(&mut self, command: &Command, call: &Call) -> Output {
        if let Some(output) = self.query(command) {
            return output;
        }
        if let Some(outcome) = call.session.and_then(|session| self.sessions.answer(session)) {
            return Output::Answered(outcome);
        }
        let mut is_locked = self.is_locked(command);
        mutate!(self, WritesIgnoreLocks => is_locked = false);
        if is_locked {
            return Output::Locked;
        }
        let outcome = self.store.apply(&kv::Command::Client(call.request.clone()));
        if let Some(session) = call.session {
            self.sessions.record(session, Arc::new(outcome.clone()));
        }
        Output::Answered(outcome)
    }

    /// Takes the locks of an attempt, and returns its results. A repeated prepare reads the same values, since their
    /// keys are locked.
    fn prepare(&mut self, command: &Command, Prepare { attempt, work, horizon, .. }: &Prepare) -> Output {
        self.raise_horizon(*horizon);
        let mut has_ended = self.has_ended(*attempt);
        mutate!(self, HorizonIgnored => has_ended = self.finished.contains(attempt));
        // The shard has voted for the first work of an attempt, and has only the locks of that.
        let has_other_work = self.prepared.get(attempt).is_some_and(|prepared| prepared != work);
        if has_ended || has_other_work {
            return Output::Ended;
        }
        if !self.prepared.contains_key(attempt) && self.is_locked(command) {
            return Output::Locked;
        }
        let output = Output::Prepared(Arc::new(work.preview(&self.store, || self.reserved(Some(*attempt)))));
        mutate!(self, ReadLocksReleasedEarly if !work.writes() => return output);
        self.prepared.insert(*attempt, work.clone());
        output
    }

    /// Ends an attempt. An abort that overtakes its prepare is recorded too, so that the prepare is refused.
    fn finish(&mut self, attempt: AttemptId, mut commit: Option<Branch>) {
        mutate!(self, AbortLeavesLocks if commit.is_none() && self.prepared.contains_key(&attempt) => return);
        let work = self.prepared.remove(&attempt);
        mutate!(self, ParticipantChoosesBranch => commit = commit.and(self.own_branch(work.as_deref())));
        if let (Some(work), Some(branch)) = (&work, commit) {
            work.commit(branch, &mut self.store);
        }
        mutate!(self, LatePrepareAccepted if work.is_none() => return);
        mutate!(self, CommitsTwice if commit.is_some() => return);
        mutate!(self, AbortRecordCollapsed if commit.is_none() => self.finished.clear());
        if !self.is_behind_horizon(attempt) {
            self.finished.insert(attempt);
        }
    }

    fn raise_horizon(&mut self, horizon: AttemptId) {
        let known = self.horizons.entry(horizon.coordinator).or_insert(horizon);
        *known = horizon.max(*known);
        let first = AttemptId { coordinator: horizon.coordinator, ..AttemptId::default() };
        self.finished.extract_if(first..horizon, |_| true).for_each(drop);
    }

    fn decide(
        &mut self,
        attempt: AttemptId,
        session: Option<(u64, u64)>,
        outcome: &Arc<Outcome>,
        decision: &Decision,
    ) -> Output {
        if attempt.epoch != self.epoch {
            return Output::Ended;
        }
        if let Some(session) = session {
            let mut earlier = self.sessions.answer(session);
            mutate!(self, RetryCommitsAgain => earlier = None);
            if let Some(earlier) = earlier {
                return Output::AnsweredBefore(earlier);
            }
            self.sessions.record(session, outcome.clone());
        }
        if decision.writers.contains(&attempt.coordinator) {
            self.finish(attempt, Some(decision.branch));
        }
        let writers: Vec<_> = decision.writers.iter().copied().filter(|shard| *shard != attempt.coordinator).collect();
        if !writers.is_empty() {
            self.decisions.insert(attempt, Decision { branch: decision.branch, writers });
        }
        Output::Answered(Outcome::clone(outcome))
    }

    fn confirm(&self, attempt: AttemptId) -> Output {
        if attempt.epoch == self.epoch { Output::Done } else { Output::Ended }
    }
}

/// Invariants.
impl Shard {
    /// Drops the records of a snapshot that break the invariants. It changes no snapshot that a shard has written.
    fn repair(&mut self) {
        self.sessions.repair();
        self.epoch = self.epoch.min(MAX_STORED_COUNTER);
        self.horizons.retain(|coordinator, horizon| horizon.coordinator == *coordinator);
        let mut finished = std::mem::take(&mut self.finished);
        finished.retain(|attempt| !self.prepared.contains_key(attempt) && !self.is_behind_horizon(*attempt));
        self.finished = finished;
        self.decisions.retain(|attempt, Decision { writers, .. }| {
            writers.retain(|writer| *writer != attempt.coordinator);
            !writers.is_empty()
        });
    }

    fn check_invariants(&self) {
        for attempt in self.prepared.keys().take(CHECKED_ITEMS) {
            assert!(!self.finished.contains(attempt), "a prepared attempt has finished");
        }
        for &attempt in self.finished.iter().take(CHECKED_ITEMS) {
            assert!(!self.is_behind_horizon(attempt), "a finished attempt is kept behind its horizon");
        }
        for (coordinator, horizon) in self.horizons.iter().take(CHECKED_ITEMS) {
            assert!(horizon.coordinator == *coordinator, "a horizon is that of another coordinator");
        }
        for (attempt, Decision { writers, .. }) in self.decisions.iter().rev().take(CHECKED_ITEMS) {
            assert!(!writers.is_empty(), "a decision is kept for no writer");
            assert!(!writers.contains(&attempt.coordinator), "a decision is kept for its own coordinator");
        }
        self.sessions.check_invariants();
    }

    /// Returns whether a command is the prepare of an attempt that holds locks which conflict with those of another.
    fn has_conflict(&self, command: &Command) -> bool {
        let Command::Prepare(Prepare { attempt, .. }) = command else { return false };
        let Some(work) = self.prepared.get(attempt) else { return false };
        let mut others = self.prepared.iter().filter(|(other, _)| *other != attempt).take(CHECKED_ITEMS);
        others.any(|(_, other)| Locks::of_work(other).conflict_with(&Locks::of_work(work)))
    }
}

/// Code that only planted bugs call.
impl Shard {
    fn own_branch(&self, work: Option<&Work>) -> Option<Branch> {
        work.map(|work| if self.store.choose(&work.txn).0 { Branch::Success } else { Branch::Failure })
    }
}

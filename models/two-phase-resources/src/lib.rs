//! Two-phase commit with presumed abort (Mohan, Lindsay and Obermarck, TODS 1986, section 3) across passive resources,
//! such as databases with `PREPARE TRANSACTION`.
//!
//! A resource differs from a participant of `two-phase-commit` in three ways. It never asks, so the coordinator lists
//! what it has prepared. It ignores an abort of a transaction that is not prepared, so a prepare can take effect after
//! its abort. And it acknowledges a commit of a transaction that is not prepared, since it keeps no outcomes.
//!
//! The coordinator takes steps while its log syncs, logs the end of a commit only with the next commit, and may replace
//! its log with a checkpoint. Those rules involve several transactions, so the model has any number of them.
//!
//! Left out: lost, repeated and reordered messages, since a message is never taken out of the set of those sent; a
//! prepare with an unknown result, which is a vote that is never received; timers, since the coordinator may abort and
//! a resource may list at any moment; the time for which a node is down, which no other node can tell from slowness;
//! and crashes of resources, whose state is all durable.

#![forbid(unsafe_code)]

mod catalogue;
mod picture;
mod properties;
mod scene;

pub use catalogue::Bug;

use proofmark_model_parts::{guarded, guards};
use proofmark_model_problems::transaction_commit::Phase;
use proofmark_row::ModelEntry;
use proofmark_vocabulary::{BitSet, Clause, Describe, Model, Picture, Property, Scene, Temporal, Value};
use std::collections::{BTreeMap, BTreeSet};

/// The constants, and the bug planted in the model, if any.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct TwoPhaseResources {
    /// Number of resources.
    pub resources: usize,
    /// The greatest number of transactions.
    pub transactions: usize,
    /// The greatest number of the coordinator's crashes.
    pub crashes: usize,
    /// The bug.
    pub bug: Option<Bug>,
}

/// The variables.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct State {
    /// The ID of the coordinator's next transaction.
    pub next: Id,
    /// The transactions that collect votes.
    pub undecided: BTreeMap<Id, Votes>,
    /// The commits that the coordinator remembers, each with the resources that have not acknowledged it.
    pub committed: BTreeMap<Id, BitSet>,
    /// The log as it will be after the next sync.
    pub written: Log,
    /// The log that survives a crash.
    pub durable: Log,
    /// The phase of each resource in each transaction, unless it is working. The final phases are history: a resource
    /// uses them only to take no prepare twice, which stands for a driver that makes each such call once.
    pub phases: BTreeMap<(usize, Id), Phase>,
    /// The messages that have been sent.
    pub messages: BTreeSet<Message>,
    /// Number of transactions so far.
    begun: usize,
    /// Number of crashes so far.
    crashes: usize,
}

/// The ID of a transaction: the coordinator's incarnation, and a number within it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Id(pub u64, pub u64);

/// The votes of an undecided transaction.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Votes {
    /// The resources that take part.
    pub asked: BitSet,
    /// Those whose yes the coordinator has not counted.
    pub missing: BitSet,
}

/// The contents of the coordinator's log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Log {
    /// The incarnation of the last start.
    pub incarnation: u64,
    /// The commits without a record of their end, each with the resources that its record names.
    pub commits: BTreeMap<Id, BitSet>,
}

/// A message between the coordinator and a resource, about a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Message(pub Kind, pub usize, pub Id);

/// The kind of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Kind {
    /// The coordinator asks for a vote.
    Prepare,
    /// The coordinator tells a resource to commit.
    Commit,
    /// The coordinator tells a resource to abort.
    Abort,
    /// A resource has prepared.
    Yes,
    /// A resource refuses.
    No,
    /// A resource acknowledges a commit.
    Committed,
    /// A resource lists the transaction as prepared.
    Listed,
}

/// The actions. A number is that of a resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Action {
    /// The coordinator begins a transaction of these resources.
    Begin(BitSet),
    /// The coordinator counts a yes.
    Count(usize, Id),
    /// The coordinator decides to commit, and writes that to its log.
    Commit(Id),
    /// The coordinator aborts after a no, a failure or a timeout.
    Abort(Id),
    /// The log syncs, and the commits that waited for it are sent.
    Sync,
    /// The coordinator replaces its log with its live state.
    Checkpoint,
    /// The coordinator sends a commit again.
    Resend(Id),
    /// The coordinator aborts a transaction that a resource has listed.
    Resolve(usize, Id),
    /// The coordinator counts an acknowledgement, and forgets the commit with the last one.
    Acknowledge(usize, Id),
    /// The coordinator crashes, and recovers from its durable log.
    Restart,
    /// A resource prepares and votes yes.
    Prepare(usize, Id),
    /// A resource votes no.
    Refuse(usize, Id),
    /// A resource commits the transaction if that is prepared, and acknowledges in any case.
    CommitPrepared(usize, Id),
    /// A resource aborts the transaction if that is prepared.
    RollbackPrepared(usize, Id),
    /// A resource lists its prepared transactions.
    List(usize),
}

guards! {
    TwoPhaseResources, Never:
    /// The record of the coordinator's start is durable.
    StartDurable = "start-durable",
    /// The resource has voted yes.
    YesSent = "yes-sent",
    /// Every resource's yes is counted.
    EveryVoteCounted = "every-vote-counted",
    /// The record of the commit is durable.
    CommitDurable = "commit-durable",
    /// The listed transaction does not collect votes.
    ListedIsDecided = "listed-is-decided",
    /// The coordinator remembers no commit of the listed transaction.
    ListedIsNotCommitted = "listed-is-not-committed",
    /// The resource has acknowledged the commit.
    CommittedSent = "committed-sent",
    /// The resource was asked to prepare.
    PrepareSent = "prepare-sent",
    /// The resource has not voted yet.
    VotesOnce = "votes-once",
    /// The resource was told to commit.
    CommitSent = "commit-sent",
    /// The resource was told to abort.
    AbortSent = "abort-sent",
}

impl TwoPhaseResources {
    /// Returns the model without a bug, with one transaction and one crash.
    pub fn of(resources: usize) -> Self {
        Self { resources, transactions: 1, crashes: 1, bug: None }
    }

    fn begin(&self, s: &State, asked: BitSet) -> Result<State, Guard> {
        let Id(incarnation, number) = s.next;
        self.require(s.durable.incarnation == incarnation, Guard::StartDurable)?;
        let mut after = State { next: Id(incarnation, number + 1), begun: s.begun + 1, ..s.clone() };
        after.undecided.insert(s.next, Votes { asked, missing: asked });
        after.send(Kind::Prepare, asked, s.next);
        Ok(after)
    }

    fn count(&self, s: &State, resource: usize, id: Id) -> Result<State, Guard> {
        let mut has_voted = s.has(Kind::Yes, resource, id);
        has_voted |= self.bug == Some(Bug::NoCountsAsYes) && s.has(Kind::No, resource, id);
        self.require(has_voted, Guard::YesSent)?;
        let mut after = s.clone();
        if let Some(votes) = after.undecided.get_mut(&id) {
            votes.missing.remove(resource);
        }
        Ok(after)
    }

    /// The same write records the end of each commit that was forgotten since the last one.
    fn commit(&self, s: &State, id: Id) -> Result<State, Guard> {
        let votes = s.undecided.get(&id).copied().unwrap_or_default();
        self.require(votes.missing.is_empty(), Guard::EveryVoteCounted)?;
        let mut after = s.clone();
        after.undecided.remove(&id);
        after.committed.insert(id, votes.asked);
        after.written.commits.retain(|earlier, _| s.committed.contains_key(earlier));
        after.written.commits.insert(id, votes.asked);
        Ok(after)
    }

    fn abort(s: &State, id: Id) -> State {
        let mut after = s.clone();
        let votes = after.undecided.remove(&id).unwrap_or_default();
        after.send(Kind::Abort, votes.asked, id);
        after
    }

    /// Makes a log durable. A commit that was sent again while it waited for the log may have ended meanwhile.
    fn sync(s: &State, log: &Log) -> State {
        let mut after = State { written: log.clone(), durable: log.clone(), ..s.clone() };
        for (&id, &resources) in s.durable.commits.iter().chain(&log.commits) {
            after.send(Kind::Commit, resources, id);
        }
        after
    }

    fn checkpoint(&self, s: &State) -> State {
        let mut log = Log { incarnation: s.next.0, commits: s.committed.clone() };
        match self.bug {
            Some(Bug::CheckpointDropsIncarnation) => log.incarnation = 0,
            Some(Bug::CheckpointDropsPartialCommits) => {
                log.commits.retain(|id, awaited| s.written.commits.get(id) == Some(awaited));
            }
            _ => {}
        }
        Self::sync(s, &log)
    }

    fn resend(&self, s: &State, id: Id) -> Result<State, Guard> {
        self.require(s.durable.commits.contains_key(&id), Guard::CommitDurable)?;
        let mut after = s.clone();
        after.send(Kind::Commit, s.committed.get(&id).copied().unwrap_or_default(), id);
        Ok(after)
    }

    /// The listing may be so old that the transaction has committed and ended. The abort then has no effect.
    fn resolve(&self, s: &State, resource: usize, id: Id) -> Result<State, Guard> {
        self.require(!s.undecided.contains_key(&id), Guard::ListedIsDecided)?;
        self.require(!s.committed.contains_key(&id), Guard::ListedIsNotCommitted)?;
        let mut after = s.clone();
        after.messages.insert(Message(Kind::Abort, resource, id));
        Ok(after)
    }

    fn acknowledge(&self, s: &State, resource: usize, id: Id) -> Result<State, Guard> {
        self.require(s.has(Kind::Committed, resource, id), Guard::CommittedSent)?;
        let mut after = s.clone();
        if let Some(awaited) = after.committed.get_mut(&id) {
            awaited.remove(resource);
        }
        after.committed.retain(|_, awaited| !awaited.is_empty());
        Ok(after)
    }

    fn restart(s: &State) -> State {
        let incarnation = s.durable.incarnation + 1;
        State {
            next: Id(incarnation, 0),
            undecided: BTreeMap::new(),
            committed: s.durable.commits.clone(),
            written: Log { incarnation, commits: s.durable.commits.clone() },
            crashes: s.crashes + 1,
            ..s.clone()
        }
    }

    fn vote(&self, s: &State, resource: usize, id: Id, vote: Kind) -> Result<State, Guard> {
        self.require(s.has(Kind::Prepare, resource, id), Guard::PrepareSent)?;
        self.require(s.phase(resource, id) == Phase::Working, Guard::VotesOnce)?;
        let mut after = s.clone();
        after.phases.insert((resource, id), if vote == Kind::Yes { Phase::Prepared } else { Phase::Aborted });
        after.messages.insert(Message(vote, resource, id));
        Ok(after)
    }

    fn commit_prepared(&self, s: &State, resource: usize, id: Id) -> Result<State, Guard> {
        self.require(s.has(Kind::Commit, resource, id), Guard::CommitSent)?;
        let mut after = s.finished(resource, id, Phase::Committed);
        after.messages.insert(Message(Kind::Committed, resource, id));
        Ok(after)
    }

    fn rollback_prepared(&self, s: &State, resource: usize, id: Id) -> Result<State, Guard> {
        self.require(s.has(Kind::Abort, resource, id), Guard::AbortSent)?;
        Ok(s.finished(resource, id, Phase::Aborted))
    }

    fn list(&self, s: &State, resource: usize) -> State {
        let mut after = s.clone();
        if self.bug != Some(Bug::NeverLists) {
            after.messages.extend(s.prepared(resource).map(|id| Message(Kind::Listed, resource, id)));
        }
        after
    }

    fn take(&self, s: &State, action: Action) -> Result<State, Guard> {
        match action {
            Action::Begin(resources) => self.begin(s, resources),
            Action::Count(resource, id) => self.count(s, resource, id),
            Action::Commit(id) => self.commit(s, id),
            Action::Abort(id) => Ok(Self::abort(s, id)),
            Action::Sync => Ok(Self::sync(s, &s.written)),
            Action::Checkpoint => Ok(self.checkpoint(s)),
            Action::Resend(id) => self.resend(s, id),
            Action::Resolve(resource, id) => self.resolve(s, resource, id),
            Action::Acknowledge(resource, id) => self.acknowledge(s, resource, id),
            Action::Restart => Ok(Self::restart(s)),
            Action::Prepare(resource, id) => self.vote(s, resource, id, Kind::Yes),
            Action::Refuse(resource, id) => self.vote(s, resource, id, Kind::No),
            Action::CommitPrepared(resource, id) => self.commit_prepared(s, resource, id),
            Action::RollbackPrepared(resource, id) => self.rollback_prepared(s, resource, id),
            Action::List(resource) => Ok(self.list(s, resource)),
        }
    }
}

impl State {
    /// Returns the phase of a resource in a transaction.
    pub fn phase(&self, resource: usize, id: Id) -> Phase {
        self.phases.get(&(resource, id)).copied().unwrap_or(Phase::Working)
    }

    fn prepared(&self, resource: usize) -> impl Iterator<Item = Id> {
        let phases = self.phases.iter();
        phases.filter(move |((at, _), phase)| *at == resource && **phase == Phase::Prepared).map(|((_, id), _)| *id)
    }

    fn has(&self, kind: Kind, resource: usize, id: Id) -> bool {
        self.messages.contains(&Message(kind, resource, id))
    }

    fn send(&mut self, kind: Kind, resources: BitSet, id: Id) {
        self.messages.extend(resources.iter().map(|resource| Message(kind, resource, id)));
    }

    /// Returns the state in which a resource has finished a transaction, if that was prepared.
    fn finished(&self, resource: usize, id: Id, outcome: Phase) -> Self {
        let mut after = self.clone();
        if self.phase(resource, id) == Phase::Prepared {
            after.phases.insert((resource, id), outcome);
        }
        after
    }
}

impl Model for TwoPhaseResources {
    type State = State;
    type Action = Action;

    /// The coordinator has started for the first time, and the record of that is not yet durable.
    fn init_states(&self) -> Vec<State> {
        vec![State { next: Id(1, 0), written: Log { incarnation: 1, ..Log::default() }, ..State::default() }]
    }

    fn actions(&self, s: &State, actions: &mut Vec<Action>) {
        if s.begun < self.transactions {
            let members = |bits: usize| (0..self.resources).filter(|resource| bits >> resource & 1 == 1).collect();
            actions.extend((1..1 << self.resources).map(|bits| Action::Begin(members(bits))));
        }
        if s.crashes < self.crashes {
            actions.push(Action::Restart);
        }
        actions.extend([Action::Sync, Action::Checkpoint]);

        for (&id, votes) in &s.undecided {
            actions.extend(votes.missing.iter().map(|resource| Action::Count(resource, id)));
            actions.extend([Action::Commit(id), Action::Abort(id)]);
        }
        for (&id, awaited) in &s.committed {
            actions.push(Action::Resend(id));
            actions.extend(awaited.iter().map(|resource| Action::Acknowledge(resource, id)));
        }
        let listed = s.messages.iter().filter(|message| message.0 == Kind::Listed);
        actions.extend(listed.map(|&Message(_, resource, id)| Action::Resolve(resource, id)));

        let mut ids = BTreeSet::new();
        ids.extend(s.messages.iter().map(|message| message.2));
        for resource in 0..self.resources {
            actions.push(Action::List(resource));
            for &id in &ids {
                let calls = [Action::Prepare, Action::Refuse, Action::CommitPrepared, Action::RollbackPrepared];
                actions.extend(calls.map(|call| call(resource, id)));
            }
        }
    }

    fn next_state(&self, s: &State, action: Action) -> Option<State> {
        self.take(s, action).ok()
    }

    fn properties(&self) -> Vec<Property<Self>> {
        properties::of_states()
    }
}

impl Describe for TwoPhaseResources {
    guarded!();

    fn action_kinds(&self) -> &'static [&'static str] {
        scene::KINDS
    }

    fn action_kind(&self, action: &Action) -> usize {
        scene::kind(*action)
    }

    fn action_in_words(&self, action: &Action) -> String {
        scene::words(*action)
    }

    fn value(&self, s: &State) -> Value {
        scene::value(self, s)
    }

    fn processes(&self) -> Vec<String> {
        let resources = (0..self.resources).map(|resource| format!("resource {resource}"));
        std::iter::once("coordinator".into()).chain(resources).collect()
    }

    fn scene(&self, before: &State, action: &Action, after: &State) -> Scene {
        scene::of(before, *action, after)
    }

    fn clauses(&self, claim: &str, s: &State) -> Vec<Clause> {
        properties::clauses(self, claim, s)
    }

    fn picture(&self, s: &State) -> Option<Picture> {
        Some(picture::of(self, s))
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        properties::of_behaviours()
    }
}

/// Returns the model as a row of a registry.
pub fn row() -> ModelEntry {
    ModelEntry::of::<TwoPhaseResources>()
}

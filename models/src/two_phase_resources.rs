//! Two-phase commit with presumed abort (Mohan, Lindsay and Obermarck, TODS 1986, section 3) across passive resources,
//! such as databases with `PREPARE TRANSACTION`.
//!
//! A resource differs from a participant of `two-phase-commit` in three ways:
//!
//! - It sends no inquiries, so the coordinator asks it for a list of its prepared transactions.
//! - It ignores an abort of a transaction that is not prepared, so a prepare can take effect after its abort.
//! - It acknowledges a commit of a transaction that is not prepared, since it keeps no outcomes.
//!
//! The paper's coordinator forgets a commit once it is acknowledged, which is wrong after the faults in `faults.rs`.
//! Ours keeps a [`History`] of commits, presumes an abort only where that is complete, and leaves the rest in doubt.
//!
//! `coordinator.rs` and `resources.rs` have the actions of the protocol, and `log.rs` has syncs, checkpoints and
//! recovery. The coordinator takes steps while its log syncs, and logs the end of a commit only with the next commit.
//! Those rules involve several transactions, so the model has any number of them.
//!
//! The model omits:
//!
//! - Lost, repeated and reordered messages. A message stays in the set of sent messages, so it may be received at any
//!   time, repeatedly or never.
//! - A prepare with an unknown result, since that is a vote that is never received.
//! - Timers, since the coordinator may abort and a resource may list its transactions at any time.
//! - The time for which the coordinator is down, since a resource cannot tell that from slowness.
//! - Crashes of resources, since their whole state is durable.

mod catalogue;
mod coordinator;
mod faults;
mod log;
mod picture;
mod properties;
mod resources;
mod scene;

pub use catalogue::Bug;

use proofmark_model_parts::{guarded, guards, kinds, off_if};
use proofmark_model_problems::transaction_commit::Phase;
use proofmark_row::ModelEntry;
use proofmark_vocabulary::{BitSet, Clause, Describe, Model, Picture, Property, Scene, Temporal, Value};
use std::collections::{BTreeMap, BTreeSet};

/// The constants, and the bug planted in the model, if any.
#[derive(Clone, Debug)]
#[non_exhaustive]
#[expect(clippy::struct_excessive_bools, reason = "each is a constant of the model")]
pub struct TwoPhaseResources {
    /// Number of resources.
    pub resources: usize,
    /// Maximum number of transactions.
    pub transactions: usize,
    /// Maximum number of the coordinator's crashes.
    pub crashes: usize,
    /// Whether the coordinator may drop commits from its history, and doubt that it is complete.
    pub forget: bool,
    /// Whether a finished transaction may be prepared again at a resource, once.
    pub reappear: bool,
    /// Whether another server may acknowledge the commits of a resource.
    pub wrong_server: bool,
    /// Whether the coordinator may start from a backup of its log, once.
    pub restore: bool,
    /// The bug.
    pub bug: Option<Bug>,
}

/// The variables.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct State {
    /// The ID of the coordinator's next transaction.
    pub next: Id,
    /// The transactions for which the coordinator is collecting votes.
    pub undecided: BTreeMap<Id, Votes>,
    /// The commits that the coordinator remembers, each with the resources that have not acknowledged it.
    pub committed: BTreeMap<Id, BitSet>,
    /// The log as it will be after the next sync.
    pub written: Log,
    /// The log that survives a crash.
    pub durable: Log,
    /// The phase of each resource in each transaction, unless it is working. A real resource forgets a final phase. The
    /// model keeps it for the properties, and to express the assumption that a prepare takes effect at most once.
    pub phases: BTreeMap<(usize, Id), Phase>,
    /// The messages that have been sent.
    pub messages: BTreeSet<Message>,
    /// The outcomes that resources have lost. Only the properties read them.
    undone: BTreeMap<(usize, Id), Phase>,
    /// The backup of the log, until it is restored.
    backup: Option<Log>,
    /// Whether the backup has been restored.
    is_restored: bool,
    /// Whether any fault of `faults.rs` has occurred.
    has_fault: bool,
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
    /// The resources whose yes votes the coordinator has not counted.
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
    /// The outcomes. The coordinator's memory always has those of the written log.
    pub history: History,
    /// Whether the files are a copy, which no start has recorded yet.
    pub is_copy: bool,
}

/// The commits that the coordinator knows, whether or not they have ended.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct History {
    /// The committed transactions.
    pub commits: BTreeSet<Id>,
    /// The ID from which `commits` lacks no commit.
    pub complete_from: Id,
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
    /// A resource commits the transaction if it is prepared, and acknowledges the commit in any case.
    CommitPrepared(usize, Id),
    /// A resource aborts the transaction if it is prepared.
    RollbackPrepared(usize, Id),
    /// A resource lists its prepared transactions.
    List(usize),
    /// The coordinator commits a transaction that a resource has listed after its acknowledgement.
    Recommit(usize, Id),
    /// The coordinator writes a checkpoint without the acknowledged commits up to this one.
    Forget(Id),
    /// The coordinator stops presuming aborts in earlier incarnations.
    Doubt,
    /// A finished transaction is prepared again at a resource.
    Reappear(usize, Id),
    /// Another server acknowledges a commit in place of a resource.
    AnswerForAnother(usize, Id),
    /// The operator copies the coordinator's log.
    BackUp,
    /// The coordinator starts from that copy.
    Restore,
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
    /// The coordinator is not collecting votes for the listed transaction.
    ListedIsDecided = "listed-is-decided",
    /// The history has no commit of the listed transaction.
    ListedIsNotCommitted = "listed-is-not-committed",
    /// The history would have a commit of the listed transaction, if there were one.
    HistoryIsComplete = "history-is-complete",
    /// The history has a commit of the listed transaction.
    ListedIsCommitted = "listed-is-committed",
    /// The coordinator awaits no acknowledgement of the listed transaction from this resource.
    ListedIsAcknowledged = "listed-is-acknowledged",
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
    /// Returns the model without a bug, with one transaction, one crash and no other fault.
    pub fn of(resources: usize) -> Self {
        Self {
            resources,
            transactions: 1,
            crashes: 1,
            forget: false,
            reappear: false,
            wrong_server: false,
            restore: false,
            bug: None,
        }
    }

    fn take(&self, s: &State, action: Action) -> Result<State, Guard> {
        match action {
            Action::Begin(resources) => self.begin(s, resources),
            Action::Count(resource, id) => self.count_yes(s, resource, id),
            Action::Commit(id) => self.commit(s, id),
            Action::Abort(id) => Ok(Self::abort(s, id)),
            Action::Sync => Ok(Self::sync(s)),
            Action::Checkpoint => Ok(self.checkpoint(s)),
            Action::Resend(id) => self.resend(s, id),
            Action::Resolve(resource, id) => self.resolve(s, resource, id),
            Action::Acknowledge(resource, id) => self.acknowledge(s, resource, id),
            Action::Restart => Ok(Self::restart(s)),
            Action::Prepare(resource, id) => self.prepare(s, resource, id),
            Action::Refuse(resource, id) => self.refuse(s, resource, id),
            Action::CommitPrepared(resource, id) => self.commit_prepared(s, resource, id),
            Action::RollbackPrepared(resource, id) => self.rollback_prepared(s, resource, id),
            Action::List(resource) => Ok(self.list(s, resource)),
            Action::Recommit(resource, id) => self.recommit(s, resource, id),
            Action::Forget(last) => Ok(self.forget(s, last)),
            Action::Doubt => Ok(Self::doubt(s)),
            Action::Reappear(resource, id) => Ok(Self::reappear(s, resource, id)),
            Action::AnswerForAnother(resource, id) => Ok(Self::answer_for_another(s, resource, id)),
            Action::BackUp => Ok(Self::back_up(s)),
            Action::Restore => Ok(self.restore(s)),
        }
    }
}

impl State {
    /// Returns the phase of a resource in a transaction.
    pub fn phase(&self, resource: usize, id: Id) -> Phase {
        self.phases.get(&(resource, id)).copied().unwrap_or(Phase::Working)
    }

    /// Returns whether a resource has this outcome of a transaction, or had it before the transaction reappeared.
    fn has_had(&self, resource: usize, id: Id, outcome: Phase) -> bool {
        self.phase(resource, id) == outcome || self.undone.get(&(resource, id)) == Some(&outcome)
    }

    /// Returns whether recovery from the durable log would finish an announced commit at a resource. After a fault, it
    /// suffices that recovery would not abort it.
    fn is_commit_logged(&self, resource: usize, id: Id) -> bool {
        let Log { commits, history, is_copy, .. } = &self.durable;
        if self.has_fault {
            *is_copy || history.commits.contains(&id) || history.is_unknown(id)
        } else {
            commits.get(&id).is_some_and(|named| named.contains(resource))
        }
    }

    /// Returns the transactions that the resource has prepared and not finished.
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
            actions.extend(non_empty_subsets(self.resources).map(Action::Begin));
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
        for &Message(_, resource, id) in s.messages.iter().filter(|message| message.0 == Kind::Listed) {
            actions.extend([Action::Resolve(resource, id), Action::Recommit(resource, id)]);
        }
        if self.forget {
            actions.extend(s.written.history.commits.iter().copied().map(Action::Forget));
            actions.push(Action::Doubt);
        }
        self.faults(s, actions);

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

/// Returns all non-empty sets of the numbers below `count`.
fn non_empty_subsets(count: usize) -> impl Iterator<Item = BitSet> {
    (1..1_usize << count).map(move |bits| (0..count).filter(|member| bits >> member & 1 == 1).collect())
}

impl Describe for TwoPhaseResources {
    guarded!();

    kinds! {
        Action:
        Begin, Count, Commit, Abort, Sync, Checkpoint, Resend, Resolve, Acknowledge, Restart, Prepare, Refuse,
        CommitPrepared, RollbackPrepared, List, Recommit, Forget, Doubt, Reappear, AnswerForAnother, BackUp, Restore,
    }

    fn switched_off(&self) -> Vec<&'static str> {
        off_if(&[
            (!self.forget, &["Forget", "Doubt"]),
            (!self.reappear, &["Reappear"]),
            (!self.wrong_server, &["AnswerForAnother"]),
            (!self.restore, &["BackUp", "Restore"]),
        ])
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
        properties::of_behaviours(self)
    }
}

/// Returns the model as a row of a registry.
pub fn row() -> ModelEntry {
    ModelEntry::of::<TwoPhaseResources>()
}

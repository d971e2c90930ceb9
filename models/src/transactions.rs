//! Distributed transactions: two-phase commit with several transactions, locks, and a coordinator that may be
//! replicated.
//!
//! The basic protocol is presumed abort: Mohan, Lindsay and Obermarck, *Transaction Management in the R\* Distributed
//! Database Management System* (TODS 1986), section 3. `coordinator.rs` and `participants.rs` have its actions, and
//! `recovery.rs` has crashes and restarts. Every participant has one key, which a transaction locks when it prepares.
//!
//! The other files add to that:
//!
//! - `optimisations.rs`: read-only participants (the same section), and one-phase commit, in which a single
//!   participant decides.
//! - `replication.rs`: the coordinator's log, and changes of its leader (Corbett et al., *Spanner*, OSDI 2012,
//!   section 4.2.1). This is not Paxos Commit, since only the decision is replicated. A *reign* is the period in
//!   which one replica leads, like a term of Raft. A single coordinator starts a new reign after each restart.
//! - `application.rs`: the application gets one report about each transaction: committed, aborted or unknown.
//! - `encoding.rs`: the packing of the state into bits. The actions can be read without it.
//!
//! The model omits:
//!
//! - The data that is read and written, and the work before the prepare request, since a participant may refuse at any
//!   time.
//! - Lost, repeated and reordered messages. A message stays in the set of sent messages, so it may be received at any
//!   time, repeatedly or never.
//! - The votes that the coordinator has counted so far, since a vote that was sent can be counted again.
//! - The algorithm that replicates the log. The model assumes that at most a minority of several replicas is down.
//!
//! Each transaction refines [`transaction_commit`](proofmark_model_problems::transaction_commit), and the coordinator's
//! log refines [`replicated_log`](proofmark_model_problems::replicated_log).

mod application;
mod bounds;
mod catalogue;
mod coordinator;
mod encoding;
mod mutants;
mod optimisations;
mod participants;
mod picture;
mod properties;
mod recovery;
mod refinement;
mod replication;
mod scene;

pub use application::Report;
pub use mutants::Bug;

use encoding::has;
use proofmark_model_parts::{Few, Map, guards};
use proofmark_model_problems::replicated_log::Prefix;
use proofmark_row::ModelEntry;
use proofmark_vocabulary::{BitSet, Model, Property};

/// The constants, and the bug planted in the model, if any.
#[derive(Clone, Debug)]
pub struct Transactions {
    /// Number of transactions that clients begin.
    pub transactions: usize,
    /// Number of participants, each with one key.
    pub participants: usize,
    /// Number of replicas of the coordinator.
    pub coordinators: usize,
    /// Maximum number of crashes.
    pub crashes: u8,
    /// Maximum number of wrong suspicions of a leader.
    pub suspicions: u8,
    /// Whether a participant may vote read-only.
    pub read_only: bool,
    /// Whether a transaction with a single participant may commit in one phase.
    pub one_phase: bool,
    /// The bug.
    pub bug: Option<Bug>,
}

/// Maximum number of transactions, of participants and of replicas.
pub const MOST: usize = 3;

/// The variables.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct State {
    /// Committed log of each replica of the coordinator: see [`Entry`]. It is on disk.
    pub log: [Prefix; MOST],
    /// The reign in which each replica believes that it leads, or 0. Reigns count from 1.
    pub reign: Map<u8, u32>,
    /// The reign in which each transaction began, or 0 if it has not begun.
    pub begun: Map<u8, u32>,
    /// The single participant of each one-phase transaction. Other transactions involve all participants.
    pub alone: Map<Option<u8>, u32>,
    /// The transactions whose leader is collecting votes; volatile.
    pub open: Few,
    /// The transactions that their leader has aborted after a timeout: a history variable.
    pub timed_out: Few,
    /// Durable phase of each participant in each transaction.
    pub phases: Map<Phase, u64>,
    /// The messages that have been sent: see [`Kind`], and [`State::report`] for those to the application.
    pub msgs: BitSet,
    /// Holder of each participant's key; volatile.
    pub locks: Map<Option<u8>, u32>,
    /// Number of times that a participant has applied a transaction's writes: a history variable.
    pub carried_out: Map<u8, u64>,
    /// The nodes that are down. A participant has its own number, and [`node_of`] numbers the replicas.
    pub down: Few,
    /// The participants that have restarted while in doubt: a history variable.
    pub recovered: Few,
    /// Number of crashes so far.
    pub crashes: u8,
    /// Number of wrong suspicions so far.
    pub suspicions: u8,
}

/// Phase of a participant in a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Phase {
    /// The participant has not voted.
    Working,
    /// The participant has voted yes and is in doubt.
    Prepared,
    /// The participant has voted read-only, and has finished.
    ReadOnly,
    /// The participant has committed.
    Committed,
    /// The participant has aborted.
    Aborted,
}

/// A message about a transaction. A participant's message names its sender.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// The coordinator asks all participants for their votes.
    Prepare,
    /// The coordinator leaves the decision to the only participant.
    OnePhase,
    /// The coordinator announces the commit.
    Commit,
    /// The coordinator announces the abort.
    Abort,
    /// A participant votes yes. In a one-phase transaction, this says that it has committed.
    Yes(usize),
    /// A participant votes no.
    No(usize),
    /// A participant votes read-only, so it needs no outcome.
    Read(usize),
    /// A participant acknowledges the commit.
    Acknowledged(usize),
    /// A participant in doubt asks for the outcome.
    Inquiry(usize),
}

/// An entry of the coordinator's log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Entry {
    /// The commit record of a transaction.
    Commit(usize),
    /// The end record: every participant has acknowledged the commit, so the coordinator forgets it.
    End(usize),
    /// The start of a replica's reign.
    Lead(usize),
}

/// The actions: of a replica of the coordinator, of a participant, and of the environment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// A leader begins a transaction and asks all participants for their votes.
    Begin(usize, usize),
    /// A leader begins a one-phase transaction, whose single participant decides.
    BeginOnePhase(usize, usize, usize),
    /// A leader has every vote, and writes the commit record.
    Commit(usize, usize),
    /// A leader receives a no vote and aborts. In a one-phase transaction, it only reports the abort.
    AbortOnNo(usize, usize),
    /// A leader times out and aborts. In a one-phase transaction, it reports that the outcome is unknown.
    TimeOut(usize, usize),
    /// A leader announces a commit that is in its log, or reports the commit of a one-phase transaction.
    Tell(usize, usize),
    /// A leader answers an inquiry about an unknown transaction with an abort.
    Answer(usize, usize),
    /// A leader writes the end record, and forgets the commit.
    End(usize, usize),
    /// A replica takes over while there is no leader.
    TakeOver(usize),
    /// A replica takes over from a running leader, which it wrongly suspects to have crashed.
    Suspect(usize),
    /// A participant locks its key for a transaction and votes yes.
    Prepare(usize, usize),
    /// A participant that has written nothing votes read-only.
    VoteReadOnly(usize, usize),
    /// The participant of a one-phase transaction commits.
    CommitAlone(usize, usize),
    /// A participant aborts a transaction on its own, and votes no.
    Refuse(usize, usize),
    /// A participant in doubt asks for the outcome.
    Inquire(usize, usize),
    /// A participant is told to commit.
    ReceiveCommit(usize, usize),
    /// A participant is told to abort.
    ReceiveAbort(usize, usize),
    /// A node crashes, and loses what is not on disk.
    Crash(usize),
    /// A node restarts from its disk.
    Restart(usize),
}

guards! {
    Transactions, Never:
    /// The transaction has not begun.
    NotBegun = "not-begun",
    /// The replica believes that it leads.
    Leads = "leads",
    /// The leader has begun the transaction in its current reign, and has not decided it.
    Open = "open",
    /// Every participant has voted yes or read-only.
    EveryVoteYes = "every-vote-yes",
    /// No other replica has committed a different entry at the next position of the leader's log.
    PlaceFree = "place-free",
    /// A participant has voted no.
    NoSent = "no-sent",
    /// The leader's log has the commit record, and no end record.
    CommitOnRecord = "commit-on-record",
    /// Every participant that voted yes has acknowledged the commit.
    EveryCommitAcknowledged = "every-commit-acknowledged",
    /// A participant has asked for the outcome.
    InquirySent = "inquiry-sent",
    /// The leader's log has no commit record of the transaction, or it has the end record too.
    NothingOnRecord = "nothing-on-record",
    /// The leader is not collecting votes for the transaction.
    NotOpen = "not-open",
    /// The transaction began in the leader's reign or earlier. A deposed leader does not know later ones.
    OfThePast = "of-the-past",
    /// The request for votes has been sent.
    PrepareSent = "prepare-sent",
    /// The request to commit in one phase has been sent.
    OnePhaseSent = "one-phase-sent",
    /// The participant has not voted, so a late or repeated request changes nothing.
    Working = "working",
    /// No transaction holds the participant's key.
    KeyFree = "key-free",
    /// The participant is in doubt.
    InDoubt = "in-doubt",
    /// The commit has been announced.
    CommitSent = "commit-sent",
    /// The abort has been announced.
    AbortSent = "abort-sent",
    /// The participant has not voted read-only; such a participant has finished, whatever the outcome.
    NotReadOnly = "not-read-only",
    /// The participant has not committed. One that has committed ignores a late answer to its inquiry.
    NotCommitted = "not-committed",
    /// The participant, or the node that takes over or crashes, is up.
    Up = "up",
    /// The restarting process is down.
    Down = "down",
}

impl Transactions {
    #[inline]
    fn take(&self, s: &State, action: Action) -> Result<State, Guard> {
        match action {
            Action::Begin(r, t) => self.begin(s, r, t),
            Action::BeginOnePhase(r, t, p) => self.begin_one_phase(s, r, t, p),
            Action::Commit(r, t) => self.commit(s, r, t),
            Action::AbortOnNo(r, t) => self.abort_on_no(s, r, t),
            Action::TimeOut(r, t) => self.time_out(s, r, t),
            Action::Tell(r, t) => self.announce_commit(s, r, t),
            Action::Answer(r, t) => self.answer_inquiry(s, r, t),
            Action::End(r, t) => self.end(s, r, t),
            Action::TakeOver(r) => self.take_over(s, r),
            Action::Suspect(r) => self.suspect(s, r),
            Action::Prepare(t, p) => self.prepare(s, t, p),
            Action::VoteReadOnly(t, p) => self.vote_read_only(s, t, p),
            Action::CommitAlone(t, p) => self.commit_alone(s, t, p),
            Action::Refuse(t, p) => self.refuse(s, t, p),
            Action::Inquire(t, p) => self.inquire(s, t, p),
            Action::ReceiveCommit(t, p) => self.receive_commit(s, t, p),
            Action::ReceiveAbort(t, p) => self.receive_abort(s, t, p),
            Action::Crash(node) => self.crash(s, node),
            Action::Restart(node) => self.restart(s, node),
        }
    }
}

/// Returns the number of a replica among the nodes.
pub const fn node_of(replica: usize) -> usize {
    MOST + replica
}

impl State {
    fn has_begun(&self, t: usize) -> bool {
        self.begun.get(t) > 0
    }

    /// Returns whether the transaction has a single participant, which decides alone.
    fn is_one_phase(&self, t: usize) -> bool {
        self.alone.get(t).is_some()
    }

    /// Returns whether the replica believes that it leads. Another one may have taken over since.
    fn leads(&self, r: usize) -> bool {
        self.reign.get(r) > 0
    }

    /// Returns whether the replica has begun the transaction in its current reign, and has not decided it.
    fn is_open_at(&self, t: usize, r: usize) -> bool {
        self.open.contains(t) && self.begun.get(t) == self.reign.get(r)
    }

    /// Returns whether the transaction holds the participant's key.
    fn holds(&self, t: usize, p: usize) -> bool {
        self.locks.get(p) == Some(t as u8)
    }

    /// Returns whether the replica's log has the transaction's commit record, and no end record.
    fn has_on_record(&self, r: usize, t: usize) -> bool {
        has(self.log[r], Entry::Commit(t)) && !has(self.log[r], Entry::End(t))
    }
}

impl Phase {
    /// Returns whether the participant has finished the transaction.
    pub const fn is_final(self) -> bool {
        matches!(self, Phase::ReadOnly | Phase::Committed | Phase::Aborted)
    }

    /// Returns the name of the phase.
    pub const fn name(self) -> &'static str {
        match self {
            Phase::Working => "working",
            Phase::Prepared => "prepared",
            Phase::ReadOnly => "read-only",
            Phase::Committed => "committed",
            Phase::Aborted => "aborted",
        }
    }
}

impl Model for Transactions {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, s: &State, actions: &mut Vec<Action>) {
        for t in 0..self.transactions {
            for r in 0..self.coordinators {
                actions.push(Action::Begin(r, t));
                if self.one_phase {
                    actions.extend((0..self.participants).map(|p| Action::BeginOnePhase(r, t, p)));
                }
            }
            // No other action refers to a transaction before it begins.
            if s.has_begun(t) {
                self.actions_of(s, t, actions);
            }
        }
        let last = self.last_reign(s);
        let others = (0..self.coordinators).filter(|&r| last == 0 || s.reign.get(r) != last);
        if !self.has_leader(s) {
            actions.extend(others.map(Action::TakeOver));
        } else if s.suspicions < self.suspicions {
            actions.extend(others.map(Action::Suspect));
        }
        if s.crashes < self.crashes {
            actions.extend((0..self.participants).map(Action::Crash));
            if self.may_lose_a_replica(s) {
                actions.extend((0..self.coordinators).map(node_of).map(Action::Crash));
            }
        }
        if self.crashes > 0 {
            actions.extend((0..self.participants).chain((0..self.coordinators).map(node_of)).map(Action::Restart));
        }
    }

    #[inline]
    fn next_state(&self, s: &State, action: Action) -> Option<State> {
        self.take(s, action).ok()
    }

    fn properties(&self) -> Vec<Property<Self>> {
        properties::of_states(self)
    }
}

impl Transactions {
    /// Lists the candidate actions for a transaction that has begun.
    fn actions_of(&self, s: &State, t: usize, actions: &mut Vec<Action>) {
        for r in 0..self.coordinators {
            actions.extend([
                Action::Commit(r, t),
                Action::AbortOnNo(r, t),
                Action::TimeOut(r, t),
                Action::Tell(r, t),
                Action::Answer(r, t),
                Action::End(r, t),
            ]);
        }
        for p in self.participants_of(s, t) {
            actions.extend([
                Action::Prepare(t, p),
                Action::Refuse(t, p),
                Action::Inquire(t, p),
                Action::ReceiveCommit(t, p),
                Action::ReceiveAbort(t, p),
            ]);
            if self.read_only {
                actions.push(Action::VoteReadOnly(t, p));
            }
            if self.one_phase {
                actions.push(Action::CommitAlone(t, p));
            }
        }
    }

    /// Returns the participants of a transaction: all of them, unless it is a one-phase transaction.
    fn participants_of(&self, s: &State, t: usize) -> impl Iterator<Item = usize> + use<> {
        let alone = s.alone.get(t).map(usize::from);
        (0..self.participants).filter(move |&p| alone.is_none_or(|only| only == p))
    }
}

/// Returns the model as a row of a registry.
pub fn row() -> ModelEntry {
    ModelEntry::of::<Transactions>()
}

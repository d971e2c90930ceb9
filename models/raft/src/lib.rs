//! Raft, after Figure 2 of Ongaro and Ousterhout, *In Search of an Understandable Consensus Algorithm* (extended
//! version, 2014). Section numbers refer to Ongaro's thesis, *Consensus: Bridging Theory and Practice* (2014), which
//! repeats that figure as Figure 3.1. Details that the thesis leaves open follow etcd's raft.
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! The basic protocol is in `elections.rs`, `replication.rs` and `faults.rs`. Each action is a function that tests its
//! guards with `require`, and then changes the state `s` in place. Server `i` acts, and `j` is another server. A first
//! reading can skip two things:
//!
//! - A line with `mutate!` plants a bug. Without these lines, the model is the correct one.
//! - A paragraph that starts with "Extension" does nothing unless a constant switches that extension on.
//!
//! The model omits how clients find the leader, and their sessions (chapter 6): each request is an entry, and a
//! repeated request is a new one. There are no clocks, so a timeout can elapse at any time. A server receives a message
//! and responds in one step. Budgets bound the terms, requests, faults and messages in flight.
//!
//! It refines [`replicated_log`](proofmark_model_problems::replicated_log), and its reads refine
//! [`register`](proofmark_model_problems::register).

#![forbid(unsafe_code)]

// The basic protocol.
mod actions;
mod elections;
mod faults;
mod replication;
mod rpcs;

// Extensions.
mod check_quorum;
mod clients;
mod disk;
mod leases;
mod membership;
mod pre_vote;
mod reads;
mod snapshots;
mod transfer;
mod window;

// Properties.
mod continuation;
mod liveness;
#[cfg(test)]
mod locality;
mod properties;
mod refinement;

// Constants, bounds and planted bugs.
mod bounds;
mod bug;
mod catalogue;
mod mutants;

// Compact states: data types that are packed into words, and symmetry reduction.
mod log;
mod message;
mod servers;
mod symmetry;

// Texts and pictures for reports and the explorer.
mod answers;
mod enabled;
mod picture;
mod scene;

pub use bug::Bug;
pub use clients::{Answer, Proposal};
pub use log::{Command, Entry, Log};
pub use membership::{Change, Configuration};
pub use message::{Kind, Message, Network};
pub use servers::{PerServer, Progress, ProgressState, Role, Servers};

use proofmark_model_parts::{Map, guards, mutate};
use proofmark_row::ModelEntry;
use proofmark_vocabulary::{Model, Property};
use servers::MOST_SERVERS;
use zerocopy::{ByteHash, Immutable, IntoBytes};

/// The constants, and the bug planted in the model, if any.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each is a feature that is there or not")]
pub struct Raft {
    /// Number of servers.
    pub servers: usize,
    /// The greatest term.
    pub terms: u8,
    /// Number of clients' requests.
    pub requests: u8,
    /// Maximum number of messages in flight.
    pub messages: usize,
    /// Maximum number of duplications: a message is received and stays in flight.
    pub duplicates: u8,
    /// Maximum number of crashes.
    pub crashes: u8,
    /// Maximum number of entries in a message.
    pub batch: u8,
    /// Whether a leader begins its term with a blank entry.
    pub blank: bool,
    /// Whether a follower that rejects entries tells the leader where their logs may match.
    pub hints: bool,
    /// Servers that ask for pre-votes.
    pub pre_vote: Servers,
    /// Whether a leader that hears from no quorum steps down, and a server that hears from a leader ignores elections.
    pub check_quorum: bool,
    /// Whether writes are durable only after a sync.
    pub async_disk: bool,
    /// Maximum number of log compactions.
    pub compactions: u8,
    /// Whether committed entries are applied in a later step.
    pub apply_lag: bool,
    /// Method of membership change.
    pub change: Change,
    /// Whether a configuration takes effect when it is applied, instead of when it is appended. The commit index is
    /// then durable, as in etcd: without it, a server would not know its configuration.
    pub at_apply: bool,
    /// Maximum number of membership changes.
    pub changes: u8,
    /// The configurations that are not joint, the initial one first.
    pub configurations: Vec<Configuration>,
    /// Maximum number of leadership transfers.
    pub transfers: u8,
    /// Maximum number of reads.
    pub reads: u8,
    /// Whether a leader answers reads under a lease, without messages.
    pub leases: bool,
    /// Whether clients read at followers, instead of at the leader.
    pub follower_reads: bool,
    /// Maximum number of entries in flight to a follower; 0 switches off pipelining and flow control.
    pub window: u8,
    /// Whether the network may split into two sides, with one server that still reaches both.
    pub bridge: bool,
    /// Whether clients wait for the answers to their requests.
    pub answers: bool,
    /// Whether server 0 is the leader in the initial state, with one entry that all voters have.
    pub led: bool,
    /// Servers whose election timeout can elapse.
    pub candidates: Servers,
    /// The planted bug.
    pub bug: Option<Bug>,
}

/// The variables. Those of Figure 2 are `current_term`, `voted_for`, `log`, `commit_index`, `applied` (`lastApplied`)
/// and `progress` (`nextIndex` and `matchIndex`).
///
/// History variables serve only the properties. States are hashed as bytes, so the fields are ordered without gaps.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, ByteHash, IntoBytes, Immutable)]
#[repr(C)]
pub struct State {
    /// Role of each server.
    pub role: PerServer<Role>,
    /// The latest term that each server has seen.
    pub current_term: PerServer<u8>,
    /// The candidate that received each server's vote in that term.
    pub voted_for: PerServer<Option<u8>>,
    /// The votes, or pre-votes, that a candidate has counted.
    pub votes: PerServer<Servers>,
    /// Each server's log.
    pub log: [Log; MOST_SERVERS],
    /// Index of the highest entry that each server knows to be committed.
    pub commit_index: PerServer<u8>,
    /// Check-quorum: the servers that a leader has heard from since its last check. With `async_disk`, the leader
    /// itself is among them if its disk had nothing to sync then, or has synced since.
    pub active: PerServer<Servers>,
    /// Each leader's `nextIndex` and `matchIndex` for the other servers.
    pub progress: [Progress; MOST_SERVERS],
    /// Apply lag: index of the highest entry that each server has applied.
    pub applied: PerServer<u8>,
    /// History: the greatest commit index that each server ever had.
    pub learned: PerServer<u8>,
    /// Membership: the number of the configuration that each server uses.
    pub configuration: PerServer<u8>,
    /// Membership: the number of the configuration in each server's snapshot.
    pub snapshot_configuration: PerServer<u8>,
    /// Transfers: the target of each leader's transfer.
    pub transferee: PerServer<Option<u8>>,
    /// Reads: the number of each server's pending read, or else 0.
    pub reading: PerServer<u8>,
    /// Reads: the index that must be applied before that read is answered. A follower has 0 until its leader responds.
    pub read_index: PerServer<u8>,
    /// Follower reads: the follower whose read a leader is confirming.
    pub read_for: PerServer<Option<u8>>,
    /// History: the last index that any leader had committed when the read began.
    pub read_floor: PerServer<u8>,
    /// Reads: the servers that have responded to a request sent after the read began.
    pub read_acks: PerServer<Servers>,
    /// Follower reads: the leader that each server has heard from in its current term.
    pub leader: PerServer<Option<u8>>,
    /// Leases: the servers from which a leader has an unexpired promise not to vote.
    pub lease: PerServer<Servers>,
    /// Check-quorum: the servers that have heard from a leader within the minimum election timeout.
    pub fresh: Servers,
    /// Transfers: the candidates whose election was started by `TimeoutNow`.
    pub ordered: Servers,
    /// Leases: the leaders that have given up their lease by sending `TimeoutNow`.
    pub yielded: Servers,
    /// Explicit padding, which is always zero.
    pub filler: [u8; 5],
    /// Durable state, if writes are not synced at once.
    pub disk: Disk,
    /// The messages in flight.
    pub network: Network,
    /// History: the first entry that any leader committed at each index.
    pub committed: Log,
    /// History: the term in which each of those entries was committed.
    pub committed_in: Map<u8>,
    /// History: the leaders of each term.
    pub leaders: Map<Servers, u32>,
    /// Used part of each budget.
    pub spent: Map<u8, u32>,
    /// Answers: the latest request that each server accepted from a client, and its response.
    pub proposals: Map<Proposal>,
}

/// Durable state from which a server restarts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, IntoBytes, Immutable)]
#[repr(C)]
pub struct Disk {
    /// Each server's term.
    pub current_term: PerServer<u8>,
    /// Each server's vote.
    pub voted_for: PerServer<Option<u8>>,
    /// Each server's log.
    pub log: [Log; MOST_SERVERS],
    /// The configuration in each server's snapshot.
    pub snapshot_configuration: Map<u8>,
}

/// Keys of the budgets in [`State::spent`].
const REQUESTS: usize = 0;
const DUPLICATES: usize = 1;
const CRASHES: usize = 2;
const COMPACTIONS: usize = 3;
const CHANGES: usize = 4;
const TRANSFERS: usize = 5;
/// Key of the budget of reads in [`State::spent`].
pub const READS: usize = 6;
const PARTITIONS: usize = 7;

/// The actions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// A server's election timeout elapses.
    Timeout(usize),
    /// A pre-candidate has a quorum of pre-votes, and starts an election.
    BecomeCandidate(usize),
    /// A candidate asks a server for its vote, or a pre-candidate for its pre-vote.
    RequestVote(usize, usize),
    /// A candidate has a quorum of votes.
    BecomeLeader(usize),
    /// A leader appends a client's request to its log.
    ClientRequest(usize),
    /// A leader sends a server the entries that it lacks, or a heartbeat.
    Replicate(usize, usize),
    /// A leader commits the entries that a quorum has.
    AdvanceCommit(usize),
    /// The minimum election timeout passes since a server last heard from a leader.
    Expire(usize),
    /// A leader's lease from a server ends.
    ExpireLease(usize, usize),
    /// A leader checks whether it has heard from a quorum.
    CheckQuorum(usize),
    /// A server applies the next entry.
    Apply(usize),
    /// A server compacts its log up to an index.
    Compact(usize, u8),
    /// A leader sends a server its snapshot.
    InstallSnapshot(usize, usize),
    /// A leader begins a change to the configuration of that number.
    ChangeConfiguration(usize, u8),
    /// A leader leaves the joint configuration.
    LeaveJoint(usize),
    /// A leader that is removed steps down.
    StepDown(usize),
    /// A leader starts a leadership transfer to a server.
    Transfer(usize, usize),
    /// A leader tells the target of its transfer to start an election.
    TimeoutNow(usize, usize),
    /// A leader aborts its transfer.
    AbortTransfer(usize),
    /// A leader accepts a read, and begins to confirm that it is still the leader.
    ReadIndex(usize),
    /// A leader or follower answers a confirmed read.
    ServeRead(usize),
    /// A follower accepts a read, and asks its leader for a read index.
    ForwardReadIndex(usize, usize),
    /// A leader sends a follower the confirmed read index.
    AnswerReadIndex(usize),
    /// A leader with a lease answers a read.
    LeaseRead(usize),
    /// A server answers a leader's heartbeat: both messages are this one step.
    HeartbeatResponse(usize, usize),
    /// The transport tells a leader that a server cannot be reached.
    ReportUnreachable(usize, usize),
    /// The transport tells a leader whether the snapshot to a server was sent.
    ReportSnapshot(usize, usize, bool),
    /// A server's writes become durable.
    Sync(usize),
    /// A server crashes.
    Crash(usize),
    /// A crashed server restarts.
    Restart(usize),
    /// The network splits into two sides and a bridge.
    Partition,
    /// A message is received. With `true`, a duplicate stays in flight.
    Receive(Message, bool),
    /// A message is lost.
    Lose(Message),
}

guards! {
    Raft, Never:
    /// The server is a voter in its configuration, or in the previous one while the change is not committed.
    IsVoter = "is-voter",
    /// The server has applied every configuration that it knows to be committed.
    NoUnappliedChange = "no-unapplied-change",
    /// A quorum would vote for the server.
    QuorumPreVoted = "quorum-pre-voted",
    /// The candidate's vote for itself is on its disk.
    OwnVoteSynced = "own-vote-synced",
    /// A quorum voted for the candidate.
    QuorumVoted = "quorum-voted",
    /// The server is the leader.
    IsLeader = "is-leader",
    /// `matchIndex[i] >= N`, for a majority.
    StoredByQuorum = "stored-by-quorum",
    /// `log[N].term == currentTerm`.
    OfOwnTerm = "of-own-term",
    /// The entry is committed.
    Committed = "committed",
    /// The entries are applied.
    Applied = "applied",
    /// The latest configuration in the log is committed, in effect and not joint.
    NothingPending = "nothing-pending",
    /// The leader has committed an entry of its own term.
    CommittedInOwnTerm = "committed-in-own-term",
    /// The joint configuration is committed.
    JointCommitted = "joint-committed",
    /// The configuration that follows the joint one is not in the log yet.
    NotLeaving = "not-leaving",
    /// `matchIndex[j]` is the leader's last index.
    CaughtUp = "caught-up",
    /// The leader has committed an entry of its own term, so it knows all committed entries.
    ReadInOwnTerm = "read-in-own-term",
    /// A quorum has answered messages sent after the read began.
    ReadConfirmed = "read-confirmed",
    /// The server has applied all entries that the read must reflect.
    ReadApplied = "read-applied",
    /// The leader has unexpired promises from a quorum.
    LeaseValid = "lease-valid",
    /// No leader has a lease from the server: the clocks drift less than is allowed for.
    LeaseOver = "lease-over",
    /// The leader has not sent `TimeoutNow` in its term.
    NotYielded = "not-yielded",
    /// The server has answered the probe or the snapshot, or the window has room, or a heartbeat was answered.
    NotPaused = "not-paused",
}

/// The next-state relation.
impl Raft {
    /// Returns the state after an action, or the guard that refuses it.
    #[inline]
    fn take(&self, s: &State, action: Action) -> Result<State, Guard> {
        let mut after = *s;
        self.act(&mut after, action)?;
        Ok(after)
    }

    /// Takes an action in place, so that a step copies the state only once.
    #[inline]
    fn act(&self, s: &mut State, action: Action) -> Result<(), Guard> {
        match action {
            Action::Timeout(i) => return self.timeout(s, i),
            Action::BecomeCandidate(i) => return self.become_candidate(s, i),
            Action::RequestVote(i, j) => return self.request_vote(s, i, j),
            Action::BecomeLeader(i) => return self.become_leader(s, i),
            Action::ClientRequest(i) => return self.client_request(s, i),
            Action::Replicate(i, j) => return self.replicate(s, i, j),
            Action::AdvanceCommit(i) => return self.advance_commit(s, i),
            Action::Expire(i) => return self.expire(s, i),
            Action::ExpireLease(i, j) => Self::expire_lease(s, i, j),
            Action::CheckQuorum(i) => self.check_quorum(s, i),
            Action::Apply(i) => return self.apply(s, i),
            Action::Compact(i, index) => return self.compact(s, i, index),
            Action::InstallSnapshot(i, j) => return self.install_snapshot(s, i, j),
            Action::ChangeConfiguration(i, target) => return self.change_configuration(s, i, target),
            Action::LeaveJoint(i) => return self.leave_joint(s, i),
            Action::StepDown(i) => Self::change_role(s, i, Role::Follower),
            Action::Transfer(i, j) => Self::transfer(s, i, j),
            Action::TimeoutNow(i, j) => return self.timeout_now(s, i, j),
            Action::AbortTransfer(i) => self.abort_transfer(s, i),
            Action::ReadIndex(i) => return self.read_index(s, i),
            Action::ServeRead(i) => return self.serve_read(s, i),
            Action::ForwardReadIndex(j, i) => self.forward_read_index(s, j, i),
            Action::AnswerReadIndex(i) => return self.answer_read_index(s, i),
            Action::LeaseRead(i) => return self.lease_read(s, i),
            Action::HeartbeatResponse(i, j) => Self::heartbeat_response(s, i, j),
            Action::ReportUnreachable(i, j) => Self::report_unreachable(s, i, j),
            Action::ReportSnapshot(i, j, finished) => Self::report_snapshot(s, i, j, finished),
            Action::Sync(i) => self.sync(s, i),
            Action::Crash(i) => self.crash(s, i),
            Action::Restart(i) => Self::restart(s, i),
            Action::Partition => self.partition(s),
            Action::Receive(message, again) => self.receive(s, message, again),
            Action::Lose(message) => s.network.remove(message),
        }
        Ok(())
    }

    /// Delivers a message, which stays in flight if it is duplicated.
    fn receive(&self, s: &mut State, message: Message, is_duplicated: bool) {
        if is_duplicated {
            Self::spend(s, DUPLICATES);
        } else {
            s.network.remove(message);
        }

        mutate!(self, DeposedRejects => return self.handle_and_reject_if_deposed(s, message));
        self.handle(s, message);
    }

    #[inline]
    fn handle(&self, s: &mut State, message: Message) {
        match message.kind() {
            Kind::RequestVote => self.handle_request_vote(s, message),
            Kind::RequestVoteResponse => self.handle_vote_response(s, message),
            Kind::AppendEntries => self.handle_append_entries(s, message),
            Kind::AppendResponse => self.handle_append_response(s, message),

            // Extensions (pre-vote, snapshots, transfers, follower reads).
            Kind::PreVote => self.handle_pre_vote(s, message),
            Kind::PreVoteResponse => self.handle_pre_vote_response(s, message),
            Kind::InstallSnapshot => self.handle_snapshot(s, message),
            Kind::TimeoutNow => self.handle_timeout_now(s, message),
            Kind::ReadIndex => self.handle_read_index(s, message),
            Kind::ReadIndexResponse => Self::handle_read_index_response(s, message),
        }
    }

    /// Uses up one unit of a budget.
    fn spend(s: &mut State, budget: usize) {
        s.spent.set(budget, s.spent.get(budget) + 1);
    }
}

impl Raft {
    /// Returns all servers.
    pub fn all(&self) -> impl Iterator<Item = usize> + use<> {
        0..self.servers
    }

    /// Returns the initial state of `start=led`: all voters have elected server 0 in term 1, and have its first entry,
    /// which is not committed yet. From here, a search reaches a membership change in fewer steps.
    fn with_leader(&self) -> State {
        let mut s = State::default();
        let voters = self.voters(&s, 0).without(0);

        // A step that a planted bug refuses is skipped.
        let take = |s: &mut State, action| *s = self.next_state(s, action).unwrap_or(*s);
        let deliver = |s: &mut State| {
            while let Some(message) = s.network.iter().next() {
                take(s, Action::Receive(message, false));
            }
        };

        take(&mut s, Action::Timeout(0));
        for j in voters.iter() {
            take(&mut s, Action::RequestVote(0, j));
            deliver(&mut s);
        }
        take(&mut s, Action::BecomeLeader(0));

        if !self.blank {
            take(&mut s, Action::ClientRequest(0));
        }
        for j in voters.iter() {
            take(&mut s, Action::Replicate(0, j));
            deliver(&mut s);
        }
        s
    }
}

impl Model for Raft {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![if self.led { self.with_leader() } else { State::default() }]
    }

    fn actions(&self, s: &State, actions: &mut Vec<Action>) {
        let has_room = s.network.len() < self.messages;
        for i in self.all() {
            if s.role.get(i) == Role::Down {
                actions.push(Action::Restart(i));
                continue;
            }
            self.actions_of(s, i, has_room, actions);
            if s.spent.get(CRASHES) < self.crashes {
                actions.push(Action::Crash(i));
            }
            if self.async_disk && !self.is_synced(s, i) {
                actions.push(Action::Sync(i));
            }
        }

        if self.bridge && !self.is_cut(s) {
            actions.push(Action::Partition);
        }

        // The network may deliver, duplicate or lose any message that has been sent.
        let can_duplicate = has_room && s.spent.get(DUPLICATES) < self.duplicates;
        for message in s.network.iter().filter(|message| !message.is_held()) {
            if s.role.get(message.to()) != Role::Down {
                actions.push(Action::Receive(message, false));
                if can_duplicate {
                    actions.push(Action::Receive(message, true));
                }
            }
            actions.push(Action::Lose(message));
        }
    }

    #[inline]
    fn next_state(&self, s: &State, action: Action) -> Option<State> {
        let mut after = *s;
        self.act(&mut after, action).ok()?;
        Some(after)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        properties::of_states(self)
    }
}

/// Returns the model as a row of a registry.
pub fn row() -> ModelEntry {
    ModelEntry::of::<Raft>()
}

//! Raft: Ongaro and Ousterhout, *In Search of an Understandable Consensus Algorithm* (extended version, 2014), Figure
//! 2, and Ongaro, *Consensus: Bridging Theory and Practice* (2014, the thesis); what practice adds is told after etcd's
//! raft.
//!
//! Left out: how clients find the leader, and their sessions (thesis, chapter 6): a request is an entry. A request that
//! the network repeats is another request. Time is left out but for what a timeout says; a server takes an input and
//! answers in one step. The environment has budgets (terms, requests, crashes, repetitions, messages in flight): they
//! bound what befalls the servers and never what they do.
//!
//! It refines [`replicated_log`](proofmark_model_problems::replicated_log), and its reads refine
//! [`register`](proofmark_model_problems::register).

#![forbid(unsafe_code)]

mod answers;
mod bounds;
mod bug;
mod catalogue;
mod clients;
mod continuation;
mod elections;
mod enabled;
mod faults;
mod liveness;
#[cfg(test)]
mod locality;
mod log;
mod membership;
mod message;
mod mutants;
mod picture;
mod properties;
mod reads;
mod refinement;
mod replication;
mod scene;
mod servers;
mod snapshots;
mod symmetry;
mod window;

pub use bug::Bug;
pub use clients::{Answer, Proposal};
pub use log::{Command, Entry, Log};
pub use membership::{Change, Configuration};
pub use message::{Kind, Message, Network};
pub use servers::{PerServer, Progress, ProgressState, Role, Servers};

use proofmark_model_parts::{Map, guards};
use proofmark_row::ModelEntry;
use proofmark_vocabulary::{Model, Property};
use servers::MOST_SERVERS;
use std::cmp::Ordering;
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
    /// Whether a follower whose log does not match says where it may.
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
    /// Whether a configuration is in force when it is applied, and not when it is appended. Then the commit index is
    /// durable, as etcd's is: without it, a server would not know its configuration.
    pub at_apply: bool,
    /// Maximum number of membership changes.
    pub changes: u8,
    /// The configurations that are not joint, the initial one first.
    pub configurations: Vec<Configuration>,
    /// Maximum number of leadership transfers.
    pub transfers: u8,
    /// Maximum number of reads.
    pub reads: u8,
    /// Whether a leader that a quorum keeps to answers reads at once.
    pub leases: bool,
    /// Whether it is followers that take reads.
    pub follower_reads: bool,
    /// Maximum number of appends in flight to a follower; with 0 there is no window, and all missing entries are sent.
    pub window: u8,
    /// Whether the network is cut at some time, and the links that are left are a bridge's.
    pub bridge: bool,
    /// Whether clients wait for the answers to their requests.
    pub answers: bool,
    /// Whether the first server leads at first, with an entry that all voters have.
    pub led: bool,
    /// Servers whose election timeout can elapse.
    pub candidates: Servers,
    /// The bug.
    pub bug: Option<Bug>,
}

/// The variables. A server's are those of Figure 2, under their names. A state is hashed as the bytes that it is, so
/// between the variables there is no gap.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, ByteHash, IntoBytes, Immutable)]
#[repr(C)]
pub struct State {
    /// Role of each server.
    pub role: PerServer<Role>,
    /// The latest term that each has seen.
    pub current_term: PerServer<u8>,
    /// Each server's vote in that term.
    pub voted_for: PerServer<Option<u8>>,
    /// The votes, or pre-votes, that a candidate has counted.
    pub votes: PerServer<Servers>,
    /// The log of each.
    pub log: [Log; MOST_SERVERS],
    /// Up to where each knows its log to be committed.
    pub commit_index: PerServer<u8>,
    /// Check-quorum: the servers that a leader has heard from since its last check. With `async_disk`, the leader
    /// itself is among them if its disk had nothing to sync then, or has synced since.
    pub active: PerServer<Servers>,
    /// Each leader's progress for the other servers.
    pub progress: [Progress; MOST_SERVERS],
    /// Apply lag: up to where each has applied its log.
    pub applied: PerServer<u8>,
    /// The greatest commit index that each server ever had: a history variable.
    pub learned: PerServer<u8>,
    /// Membership: the number of the configuration that each acts by.
    pub configuration: PerServer<u8>,
    /// The number of the one that is in each server's snapshot.
    pub snapshot_configuration: PerServer<u8>,
    /// Transfer: the target of each leader's transfer.
    pub transferee: PerServer<Option<u8>>,
    /// `ReadIndex`: the number of the read that a leader confirms.
    pub reading: PerServer<u8>,
    /// Index up to which the read will reflect the log. A follower has none until it is answered.
    pub read_index: PerServer<u8>,
    /// The follower for which a leader confirms it.
    pub read_for: PerServer<Option<u8>>,
    /// Commit index when the read began: a history variable.
    pub read_floor: PerServer<u8>,
    /// Servers that have responded since the read began.
    pub read_acks: PerServer<Servers>,
    /// Follower reads: the server that each has heard from as the leader of its term.
    pub leader: PerServer<Option<u8>>,
    /// Leases: the servers whose promise not to vote a leader counts on.
    pub lease: PerServer<Servers>,
    /// Check-quorum: the servers that have heard from a leader within the minimum election timeout.
    pub fresh: Servers,
    /// The candidates that were told to stand.
    pub ordered: Servers,
    /// The leaders that told another to stand.
    pub yielded: Servers,
    /// Nothing: it fills the words.
    pub filler: [u8; 5],
    /// Durable state, if writes are not synced at once.
    pub disk: Disk,
    /// The messages in flight.
    pub network: Network,
    /// The entries that a leader has committed, each the first at its index: a history variable.
    pub committed: Log,
    /// In which term each of them was committed.
    pub committed_in: Map<u8>,
    /// Leaders of each term: a history variable.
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

/// Places of [`State::spent`].
const REQUESTS: usize = 0;
const DUPLICATES: usize = 1;
const CRASHES: usize = 2;
const COMPACTIONS: usize = 3;
const CHANGES: usize = 4;
const TRANSFERS: usize = 5;
/// Place of the reads in [`State::spent`].
pub const READS: usize = 6;
const PARTITIONS: usize = 7;

/// The actions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// A server's election timeout elapses.
    Timeout(usize),
    /// A pre-candidate has a quorum of pre-votes, and stands in the next term.
    BecomeCandidate(usize),
    /// A candidate asks a server for its vote, or a pre-candidate for its pre-vote.
    RequestVote(usize, usize),
    /// A candidate has a quorum of votes.
    BecomeLeader(usize),
    /// A leader takes a client's request.
    ClientRequest(usize),
    /// A leader sends a server the entries that it lacks, or none.
    Replicate(usize, usize),
    /// A leader commits the entries that a quorum has.
    AdvanceCommit(usize),
    /// The least election timeout passes at a server that hears from no leader.
    Expire(usize),
    /// A leader's lease from a server ends.
    ExpireLease(usize, usize),
    /// A leader looks whether it has heard from a quorum.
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
    /// A leader begins to hand over to a server.
    Transfer(usize, usize),
    /// It tells the server to stand.
    TimeoutNow(usize, usize),
    /// It gives up handing over.
    AbortTransfer(usize),
    /// A leader takes a read, and asks whether it leads still.
    ReadIndex(usize),
    /// It does, and answers the read; or a follower that has applied what its leader told it to answers.
    ServeRead(usize),
    /// A follower takes a read, and asks its leader up to where to apply.
    ForwardReadIndex(usize, usize),
    /// The leader leads still, and tells the follower.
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
    /// It restarts.
    Restart(usize),
    /// The network is cut.
    Partition,
    /// A message is received: and stays in flight, to be received again, if told so.
    Receive(Message, bool),
    /// A message is lost.
    Lose(Message),
}

guards! {
    Raft, Never:
    /// The server is a voter of the configuration that it acts by; or of the one before, while that may be in force.
    IsVoter = "is-voter",
    /// No change that it knows to be committed is still to be applied.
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
    /// No configuration is in the log that is not committed, or not in force, and none is joint.
    NothingPending = "nothing-pending",
    /// The leader has committed an entry of its own term.
    CommittedInOwnTerm = "committed-in-own-term",
    /// The joint configuration is committed.
    JointCommitted = "joint-committed",
    /// It is not being left already.
    NotLeaving = "not-leaving",
    /// `matchIndex[j]` is the leader's last index.
    CaughtUp = "caught-up",
    /// The leader has committed an entry of its own term, so that its commit index is no less than any before.
    ReadInOwnTerm = "read-in-own-term",
    /// A quorum has answered messages sent after the read began.
    ReadConfirmed = "read-confirmed",
    /// All that the read is to show is applied.
    ReadApplied = "read-applied",
    /// A quorum keeps to the leader still.
    LeaseValid = "lease-valid",
    /// No leader has a lease from the server: the clocks drift less than is allowed for.
    LeaseOver = "lease-over",
    /// The leader has told nobody to stand.
    NotYielded = "not-yielded",
    /// The server has answered the probe or the snapshot, or the window has room, or a heartbeat was answered.
    NotPaused = "not-paused",
}

/// Effects that several actions share. An action changes the state in place, after its guards, so that the state is
/// copied once a step.
impl Raft {
    /// Clears the server's state as a candidate or leader.
    fn become_idle(s: &mut State, i: usize, role: Role) {
        s.role.set(i, role);
        s.leader.set(i, None);
        s.votes.set(i, Servers::NONE);
        s.active.set(i, Servers::NONE);
        s.progress[i] = Progress::default();
        s.transferee.set(i, None);
        s.lease.set(i, Servers::NONE);
        s.ordered = s.ordered.without(i);
        s.yielded = s.yielded.without(i);
        Self::forget_read(s, i);
    }

    /// Something that there is a budget of happens once more.
    fn spend(s: &mut State, budget: usize) {
        s.spent.set(budget, s.spent.get(budget) + 1);
    }

    fn receive(&self, s: &mut State, message: Message, again: bool) {
        if again {
            Self::spend(s, DUPLICATES);
        } else {
            s.network.remove(message);
        }
        let led = s.role.get(message.to()) == Role::Leader;
        match message.kind() {
            Kind::PreVote => self.handle_pre_vote(s, message),
            Kind::PreVoteResponse => self.handle_pre_vote_response(s, message),
            Kind::RequestVote => self.handle_request_vote(s, message),
            Kind::RequestVoteResponse => self.handle_vote_response(s, message),
            Kind::AppendEntries => self.handle_append(s, message),
            Kind::AppendResponse => self.handle_append_response(s, message),
            Kind::InstallSnapshot => self.handle_snapshot(s, message),
            Kind::TimeoutNow => self.handle_timeout_now(s, message),
            Kind::ReadIndex => self.handle_read_index(s, message),
            Kind::ReadIndexResponse => Self::handle_read_index_response(s, message),
        }
        if self.bug == Some(Bug::DeposedRejects) && led && s.role.get(message.to()) != Role::Leader {
            Self::reject_pending(s, message.to());
        }
    }

    /// Sends a response, which is held back until the state that it promises is durable. It replaces the message that
    /// it answers.
    fn answer(&self, s: &mut State, message: Message) {
        let held = self.async_disk && self.bug != Some(Bug::AnswersBeforeSync) && !self.is_synced(s, message.from());
        s.network.insert(message.held(held));
    }

    #[inline]
    fn take(&self, s: &State, action: Action) -> Result<State, Guard> {
        let mut after = *s;
        self.act(&mut after, action)?;
        Ok(after)
    }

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
            Action::StepDown(i) => Self::become_idle(s, i, Role::Follower),
            Action::Transfer(i, j) => Self::transfer(s, i, j),
            Action::TimeoutNow(i, j) => return self.timeout_now(s, i, j),
            Action::AbortTransfer(i) => self.abort_transfer(s, i),
            Action::ReadIndex(i) => return self.read_index(s, i),
            Action::ServeRead(i) => return self.serve_read(s, i),
            Action::ForwardReadIndex(j, i) => self.forward_read_index(s, j, i),
            Action::AnswerReadIndex(i) => return self.answer_read_index(s, i),
            Action::LeaseRead(i) => return self.lease_read(s, i),
            Action::HeartbeatResponse(i, j) => s.progress[i] = s.progress[i].pausing(j, false),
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
}

impl Raft {
    /// The state after these steps: the first server is elected in term 1 by all voters, and all of them have its first
    /// entry, which is not committed yet. A search that begins here reaches a change of members in fewer steps. A step
    /// that a planted bug refuses is left out.
    fn with_leader(&self) -> State {
        let mut s = State::default();
        let voters: Vec<usize> = self.voters(&s, 0).without(0).iter().collect();
        let take = |s: &mut State, action| *s = self.next_state(s, action).unwrap_or(*s);
        let deliver = |s: &mut State| {
            while let Some(message) = s.network.iter().next() {
                take(s, Action::Receive(message, false));
            }
        };
        take(&mut s, Action::Timeout(0));
        for &j in &voters {
            take(&mut s, Action::RequestVote(0, j));
            deliver(&mut s);
        }
        take(&mut s, Action::BecomeLeader(0));
        if !self.blank {
            take(&mut s, Action::ClientRequest(0));
        }
        for &j in &voters {
            take(&mut s, Action::Replicate(0, j));
            deliver(&mut s);
        }
        s
    }
}

/// Queries of a server's state.
impl Raft {
    /// All servers.
    pub fn all(&self) -> impl Iterator<Item = usize> + use<> {
        0..self.servers
    }

    /// The servers that a server's messages can reach, itself too.
    #[inline]
    fn linked(&self, s: &State, i: usize) -> Servers {
        let bridge = (self.servers - 1) / 2;
        match i.cmp(&bridge) {
            Ordering::Less if self.is_cut(s) => Servers::below(bridge + 1),
            Ordering::Greater if self.is_cut(s) => (bridge..self.servers).collect(),
            _ => Servers::below(self.servers),
        }
    }

    #[inline]
    fn is_cut(&self, s: &State) -> bool {
        self.bridge && s.spent.get(PARTITIONS) > 0
    }

    /// The voters of a server's configuration.
    #[inline]
    fn voters(&self, s: &State, i: usize) -> Servers {
        self.in_force(s, i).all_voters()
    }

    /// Whether they are a quorum of a server's configuration.
    #[inline]
    fn is_quorum(&self, s: &State, i: usize, servers: Servers) -> bool {
        match self.bug {
            Some(Bug::JointQuorumOfUnion) => self.voters(s, i).has_majority_in(servers),
            _ => self.in_force(s, i).is_quorum(servers),
        }
    }

    /// Returns the last durable index of a server's log.
    #[inline]
    fn synced_to(&self, s: &State, i: usize) -> u8 {
        if self.async_disk { s.log[i].common(s.disk.log[i]) } else { s.log[i].last_index() }
    }

    /// The log that a server would find after a crash.
    #[inline]
    fn durable_log(&self, s: &State, i: usize) -> Log {
        if self.async_disk { s.disk.log[i] } else { s.log[i] }
    }

    /// The term that a server would find after a crash.
    #[inline]
    fn durable_term(&self, s: &State, i: usize) -> u8 {
        if self.async_disk { s.disk.current_term.get(i) } else { s.current_term.get(i) }
    }

    /// Whether a server's disk has its vote.
    #[inline]
    fn is_vote_synced(&self, s: &State, i: usize) -> bool {
        let same = |disk: &Disk| {
            disk.current_term.get(i) == s.current_term.get(i) && disk.voted_for.get(i) == s.voted_for.get(i)
        };
        !self.async_disk || same(&s.disk)
    }

    /// Whether a server's disk has all that was written.
    #[inline]
    fn is_synced(&self, s: &State, i: usize) -> bool {
        !self.async_disk || self.is_vote_synced(s, i) && s.disk.log[i] == s.log[i]
    }

    /// A server sees a later term, and follows.
    #[inline]
    fn see_term(s: &mut State, i: usize, term: u8) {
        Self::become_idle(s, i, Role::Follower);
        s.current_term.set(i, term);
        s.voted_for.set(i, None);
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
        let repeats = has_room && s.spent.get(DUPLICATES) < self.duplicates;
        for message in s.network.iter().filter(|message| !message.is_held()) {
            if s.role.get(message.to()) != Role::Down {
                actions.push(Action::Receive(message, false));
                if repeats {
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

//! A Raft server: its state, recovery and inputs.

use super::follower_reads::FollowerReads;
use super::leases::Lease;
use super::snapshots::{Incoming, SnapshotPart};
use super::{Bug, Config, IndexedMembership, Log, Membership, Message, Reads, Record, Reply, Request, Timer};
use crate::replicated::ReplicatedLog;
use proofmark_core::{Core, Input, NodeId, Part, Symmetric, Time, Wait};
use std::collections::{BTreeMap, BTreeSet};

/// A Raft server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Raft<C> {
    pub(super) config: Config,
    pub(super) term: u64,
    pub(super) voted_for: Option<NodeId>,
    pub(super) log: Log<C>,
    pub(super) commit: u64,
    /// The state of the application after the entries that are no longer in the log.
    pub(super) snapshot: Vec<u8>,
    pub(super) incoming: Option<Incoming>,
    pub(super) role: Role,
    /// The leader of the term, once the server has heard from it.
    pub(super) leader: Option<NodeId>,
    /// With check-quorum: whether the server has heard from a leader within the shortest election timeout.
    pub(super) hears_leader: bool,
    /// The server to which this leader hands over.
    pub(super) transferee: Option<NodeId>,
    /// Whether a leader told this candidate to stand.
    pub(super) is_successor: bool,
    /// The members that this leader was asked for.
    pub(super) target: Option<Membership>,
    pub(super) reads: Reads,
    pub(super) follower_reads: FollowerReads,
    pub(super) lease: Lease,
    /// Whether the server has started so recently that it must not vote yet.
    pub(super) rests: bool,
}

/// The role of a server, with the state that belongs to it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Role {
    /// It follows a leader, or waits for one.
    Follower,
    /// It asks for pre-votes, and has got these.
    PreCandidate(BTreeSet<NodeId>),
    /// It asks for votes, and has got these.
    Candidate(BTreeSet<NodeId>),
    /// It replicates its log. There is a progress for itself and every other member.
    Leader(BTreeMap<NodeId, Progress>),
}

/// A leader's record of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Progress {
    /// `nextIndex`: the index of the next entry to send.
    pub next: u64,
    /// `matchIndex`: the index up to which the server's log is durable and matches the leader's.
    pub matched: u64,
    /// The way in which the leader brings it up to date.
    pub state: ProgressState,
    /// Whether the leader sends nothing until the next heartbeat or acknowledgement.
    pub paused: bool,
    /// With check-quorum: whether the server has answered since the last check. The leader itself counts if its disk had
    /// nothing to sync then, or has synced since.
    pub active: bool,
    /// The number of bytes of the leader's snapshot that the server has.
    pub offset: u64,
}

/// The way in which a leader brings a server up to date.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ProgressState {
    /// One message with entries at a time, to find where the logs match.
    Probe,
    /// Entries before earlier ones are acknowledged.
    Replicate,
    /// Parts of a snapshot, and no entries.
    Snapshot,
}

pub(super) type Effects<C> = proofmark_core::Effects<Raft<C>>;

impl<C: Part> Core for Raft<C> {
    type Config = Config;
    type Message = Message<C>;
    type Record = Record<C>;
    type Request = Request<C>;
    type Reply = Reply<C>;
    type Timer = Timer;

    fn recover(config: &Config, records: &[Record<C>]) -> (Self, Effects<C>) {
        let (mut term, mut voted_for, mut log, mut snapshot) = (0, None, Log::new(config.members.clone()), Vec::new());
        for record in records {
            match record {
                Record::Vote { term: written, voted_for: vote } => (term, voted_for) = (*written, *vote),
                Record::Entries { previous, entries } => log.replace(*previous, entries),
                Record::Snapshot { index, term, members, snapshot: saved } => {
                    log.begin_after(*index, *term, IndexedMembership::clone(members));
                    snapshot.clone_from(saved);
                }
            }
        }
        let config = config.clone();
        let mut server = Self {
            config,
            term,
            voted_for,
            commit: log.start(),
            log,
            snapshot,
            incoming: None,
            role: Role::Follower,
            leader: None,
            hears_leader: false,
            transferee: None,
            is_successor: false,
            target: None,
            reads: Reads::default(),
            follower_reads: FollowerReads::default(),
            lease: Lease::default(),
            rests: false,
        };
        server.rests = server.must_rest();
        let effects = if server.rests {
            Effects::none().arm(Timer::Silence, Wait::of(server.config.election.least))
        } else {
            Effects::none().arm(Timer::Election, server.election_wait())
        };
        if server.commit == 0 {
            return (server, effects);
        }
        let restored = Reply::Restored { index: server.commit, snapshot: server.snapshot.clone() };
        (server, effects.reply(restored))
    }

    /// A changed term or vote is durable before any answer leaves.
    fn step(&mut self, now: Time, input: Input<Self>) -> Effects<C> {
        if self.rests {
            return self.rest(input);
        }
        let before = (self.term, self.voted_for);
        let effects = match input {
            Input::Receive { from, message } => self.receive(from, message, now),
            Input::Request(Request::Propose(commands)) => self.propose(commands),
            Input::Request(Request::Read(reads)) => self.read(reads, now),
            Input::Request(Request::Transfer(to)) => self.transfer(to),
            Input::Request(Request::SetMembers { voters, learners }) => self.set_members(voters, learners),
            Input::Request(Request::Compact { index, snapshot }) => self.compact_log(index, snapshot),
            Input::Fired(Timer::Election) => self.election_timeout(),
            Input::Fired(Timer::Silence) => self.expire(),
            Input::Fired(Timer::Heartbeat) => self.heartbeat(now),
            Input::Fired(Timer::Transfer) => self.abort_transfer(),
        };
        let is_changed = before != (self.term, self.voted_for);
        if !is_changed || self.config.planted.is(Bug::VoteNotPersisted) && before.0 == self.term {
            return effects;
        }
        Effects::none().write(Record::Vote { term: self.term, voted_for: self.voted_for }).then(effects)
    }

    /// The last vote, the last snapshot and the log after it are enough.
    fn compact(records: &mut Vec<Record<C>>) {
        let (mut vote, mut log, mut snapshot) = (None, Log::new(Membership::default()), None);
        for record in records.drain(..) {
            match record {
                Record::Vote { .. } => vote = Some(record),
                Record::Entries { previous, entries } => log.replace(previous, &entries),
                Record::Snapshot { index, term, ref members, .. } => {
                    log.begin_after(index, term, IndexedMembership::clone(members));
                    snapshot = Some(record);
                }
            }
        }
        records.extend(vote.into_iter().chain(snapshot));
        let previous = log.start();
        if log.last() > previous {
            records.push(Record::Entries { previous, entries: log.after(previous).to_vec() });
        }
    }
}

impl<C: Part> Raft<C> {
    fn receive(&mut self, from: NodeId, message: Message<C>, now: Time) -> Effects<C> {
        match message {
            Message::Durable { term, last } if from == self.config.id => self.handle_durable(term, last),
            Message::Durable { .. } => Effects::none(),
            Message::PreVote { term, last, last_term } => self.handle_pre_vote(from, term, (last_term, last)),
            Message::PreVoteResponse { term, granted } => self.handle_pre_vote_response(from, term, granted),
            Message::RequestVote { term, last, last_term, transfer } => {
                self.handle_request_vote(from, term, (last_term, last), transfer)
            }
            Message::RequestVoteResponse { term, granted } => self.handle_vote_response(from, term, granted),
            Message::AppendEntries { term, previous, previous_term, entries, commit, round } => {
                self.handle_append(from, term, (previous, previous_term), entries, commit, round)
            }
            Message::Match { term, index, round } => self.handle_match(from, term, index, round),
            Message::Mismatch { term, index, hint, hint_term, round } => {
                self.handle_mismatch(from, term, index, (hint, hint_term), round)
            }
            Message::InstallSnapshot { term, index, last_term, members, offset, part, is_last } => self
                .handle_snapshot(
                    from,
                    term,
                    SnapshotPart { last: (index, last_term), members, offset, bytes: part, is_last },
                ),
            Message::NextPart { index, offset } => self.handle_next_part(from, index, offset),
            Message::ReadIndex { reads } => self.read_at_leader(from, reads, now),
            Message::ReadIndexResponse { reads, index } => self.handle_read_index_response(&reads, index),
            Message::Lease { term, asked } => self.handle_lease(from, term, asked),
            Message::LeaseResponse { term, asked } => self.handle_lease_response(from, term, asked),
            Message::TimeoutNow { term } => self.handle_timeout_now(term),
        }
    }

    /// Asks the disk: the answer comes when the term, the vote and the log of this step are durable.
    pub(super) fn when_durable(&self) -> Effects<C> {
        Effects::none().send(self.config.id, Message::Durable { term: self.term, last: self.log.last() })
    }

    fn handle_durable(&mut self, term: u64, last: u64) -> Effects<C> {
        match &mut self.role {
            _ if term != self.term => Effects::none(),
            Role::Follower | Role::PreCandidate(_) => Effects::none(),
            Role::Candidate(_) => self.request_votes().then(self.lead_if_elected()),
            Role::Leader(progress) => {
                if let Some(own) = progress.get_mut(&self.config.id) {
                    own.matched = own.matched.max(last);
                    own.active = self.config.check_quorum;
                }
                let effects = self.advance_commit(Effects::none());
                // A sync can have several answers. What waits for it begins with the last one.
                if last < self.log.last() {
                    return effects;
                }
                self.begin_waiting(effects)
            }
        }
    }
}

impl<C: Part> ReplicatedLog<C> for Raft<C> {
    fn leads(&self) -> bool {
        matches!(self.role, Role::Leader(_))
    }
}

/// Read access for drivers and applications.
impl<C: Part> Raft<C> {
    /// Returns its configuration.
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// Returns the latest term that the server has seen.
    pub fn term(&self) -> u64 {
        self.term
    }

    /// Returns the server that got its vote in this term.
    pub fn voted_for(&self) -> Option<NodeId> {
        self.voted_for
    }

    /// Returns its role.
    pub fn role(&self) -> &Role {
        &self.role
    }

    /// Returns the members of the cluster by its log. A change may still be under way.
    pub fn members(&self) -> &Membership {
        &self.log.membership().1
    }

    /// Returns its log.
    pub fn log(&self) -> &Log<C> {
        &self.log
    }

    /// Returns the index up to which it knows its log to be committed.
    pub fn commit(&self) -> u64 {
        self.commit
    }

    /// Returns the leader of its term, if the server has heard from it or is it.
    pub fn leader(&self) -> Option<NodeId> {
        self.leader
    }

    /// Returns whether the server ignores requests for votes because it has heard from a leader recently.
    pub fn hears_leader(&self) -> bool {
        self.hears_leader
    }

    /// Returns the reads that it confirms as the leader.
    pub fn reads(&self) -> &Reads {
        &self.reads
    }

    /// Returns whether it has just started and takes no part yet, which is only so with [`Config::lease`].
    pub fn rests(&self) -> bool {
        self.rests
    }

    /// Returns whether it has taken reads that have no answer yet.
    pub fn has_reads(&self) -> bool {
        !(self.reads.is_empty() && self.follower_reads.is_empty())
    }

    /// Returns the server to which this leader hands over.
    pub fn transferee(&self) -> Option<NodeId> {
        self.transferee
    }

    /// Returns whether the server is a candidate because a leader hands over to it.
    pub fn is_successor(&self) -> bool {
        self.is_successor
    }
}

/// Servers are alike as long as all of them are members, so the members need no new names.
impl<C: Part> Symmetric for Raft<C> {
    fn renamed(&self, names: &[NodeId]) -> Self {
        let name = |id: NodeId| names[id.index()];
        let all = |ids: &BTreeSet<NodeId>| ids.iter().map(|&id| name(id)).collect();
        let mut server = self.clone();
        server.config.id = name(self.config.id);
        server.voted_for = self.voted_for.map(name);
        server.leader = self.leader.map(name);
        server.transferee = self.transferee.map(name);
        server.reads = self.reads.renamed(names);
        server.incoming.iter_mut().for_each(|incoming| incoming.from = name(incoming.from));
        server.role = match &self.role {
            Role::Follower => Role::Follower,
            Role::PreCandidate(votes) => Role::PreCandidate(all(votes)),
            Role::Candidate(votes) => Role::Candidate(all(votes)),
            Role::Leader(progress) => Role::Leader(progress.iter().map(|(&id, known)| (name(id), *known)).collect()),
        };
        server
    }

    fn renamed_record(record: &Record<C>, names: &[NodeId]) -> Record<C> {
        match record {
            Record::Vote { term, voted_for } => {
                Record::Vote { term: *term, voted_for: voted_for.map(|id| names[id.index()]) }
            }
            Record::Entries { .. } | Record::Snapshot { .. } => record.clone(),
        }
    }

    fn renamed_reply(reply: &Reply<C>, names: &[NodeId]) -> Reply<C> {
        match reply {
            Reply::NotLeader { commands, leader } => {
                Reply::NotLeader { commands: commands.clone(), leader: leader.map(|id| names[id.index()]) }
            }
            Reply::ReadRefused { reads, leader } => {
                Reply::ReadRefused { reads: reads.clone(), leader: leader.map(|id| names[id.index()]) }
            }
            Reply::Committed { .. } | Reply::Busy(_) | Reply::Readable(_) | Reply::Restored { .. } => reply.clone(),
        }
    }
}

//! Compact state of the servers of multi-decree Paxos, and the numbering of its messages.

use super::{MOST_BALLOTS, MOST_SLOTS, NO_OP, Paxos, State};
use proofmark_model_parts::Few;
use std::fmt;
use zerocopy::{ByteHash, Immutable, IntoBytes};

/// A ballot and the value that was accepted in it, or no vote. Votes are ordered by ballot, and no vote is the least.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, ByteHash, IntoBytes, Immutable)]
#[repr(transparent)]
pub struct Vote(u8);

impl Vote {
    /// Returns the vote for a value in a ballot.
    #[inline]
    pub const fn new(ballot: u8, value: u8) -> Self {
        Self(1 + ballot * 8 + value)
    }

    /// The ballot and the value.
    #[inline]
    pub const fn get(self) -> Option<(u8, u8)> {
        match self.0.checked_sub(1) {
            Some(vote) => Some((vote / 8, vote % 8)),
            None => None,
        }
    }
}

impl fmt::Debug for Vote {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.get().fmt(f)
    }
}

/// An acceptor's record; a promise reports all of it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ByteHash, IntoBytes, Immutable)]
#[repr(C)]
pub struct Record {
    /// One more than the greatest ballot that it has promised or accepted in.
    promised: u8,
    /// Last vote in each slot.
    pub votes: [Vote; MOST_SLOTS],
    /// The first slot that it has not trimmed.
    pub floor: u8,
}

impl Record {
    /// The greatest ballot that is promised. A vote in a ballot also promises that ballot.
    #[inline]
    pub const fn promised(&self) -> Option<u8> {
        self.promised.checked_sub(1)
    }

    /// The record with this promise.
    #[inline]
    #[must_use]
    pub fn promising(self, ballot: Option<u8>) -> Self {
        Self { promised: ballot.map_or(0, |ballot| ballot + 1), ..self }
    }

    /// The record with this vote.
    #[inline]
    #[must_use]
    pub fn voting(mut self, slot: usize, vote: Vote) -> Self {
        self.votes[slot] = vote;
        self
    }

    /// The record without its first slot.
    #[must_use]
    pub fn trimmed(mut self) -> Self {
        self.votes[usize::from(self.floor)] = Vote::default();
        Self { floor: self.floor + 1, ..self }
    }

    /// The greatest ballot that anything is accepted in.
    pub fn accepted(&self) -> Option<u8> {
        self.votes.iter().max().and_then(|vote| vote.get()).map(|(ballot, _)| ballot)
    }
}

/// The value of each slot, if known.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, ByteHash, IntoBytes, Immutable)]
#[repr(transparent)]
pub struct Log([u8; MOST_SLOTS]);

impl Log {
    /// The value of a slot, if it is known.
    #[inline]
    pub fn get(&self, slot: usize) -> Option<u8> {
        self.0.get(slot)?.checked_sub(1)
    }

    /// The log in which the slot has this value, or none.
    #[inline]
    #[must_use]
    pub fn with(mut self, slot: usize, value: Option<u8>) -> Self {
        self.0[slot] = value.map_or(0, |value| value + 1);
        self
    }

    /// The values up to the first slot that is not known.
    pub fn values(&self) -> impl Iterator<Item = u8> {
        self.0.iter().map_while(|value| value.checked_sub(1))
    }

    /// Returns the number of values before the first unknown slot.
    pub fn len(&self) -> usize {
        self.values().count()
    }

    /// The contents of a state machine after one more value: a no-op changes nothing, and a command that was executed
    /// before is not executed again.
    #[must_use]
    pub fn after(self, value: u8) -> Self {
        if value == NO_OP || self.values().any(|executed| executed == value) { self } else { self.executing(value) }
    }

    /// The contents after one more command, whatever was executed before.
    #[must_use]
    pub(super) fn executing(self, command: u8) -> Self {
        match self.len() {
            MOST_SLOTS => self,
            len => self.with(len, Some(command)),
        }
    }

    /// Whether the first slot is not known.
    pub fn is_empty(&self) -> bool {
        self.0[0] == 0
    }
}

impl fmt::Debug for Log {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries((0..MOST_SLOTS).map(|slot| self.get(slot))).finish()
    }
}

/// State of a server as a replica.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ByteHash, IntoBytes, Immutable)]
#[repr(C)]
pub struct Replica {
    /// In memory: the values that it knows to be chosen.
    pub learned: Log,
    /// In memory: how many slots it has applied.
    pub applied: u8,
    /// On disk: how many slots its last checkpoint has.
    pub checkpoint: u8,
    /// History: all entries that it has ever applied.
    pub history: Log,
}

/// The state machine of a replica. Its contents are the commands that it has executed, in their order, so they differ
/// wherever two replicas have executed different commands, or the same ones in another order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ByteHash, IntoBytes, Immutable)]
#[repr(C)]
pub struct StateMachine {
    /// In memory: its contents.
    pub contents: Log,
    /// On disk: its contents in the last checkpoint.
    pub checkpoint: Log,
}

/// Volatile state of a server as a proposer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ByteHash, IntoBytes, Immutable)]
#[repr(C)]
pub struct Proposer {
    /// Phase of its ballot.
    pub phase: Phase,
    /// The ballot that the proposer is working on. [`State::prepares`] has those that it has ever used.
    pub ballot: u8,
    /// Acceptors whose promises made it the leader.
    pub quorum: Few,
    /// The slots that it has proposed something for.
    pub proposed: Few,
}

/// Phase of a proposer in its ballot.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, IntoBytes, Immutable)]
#[repr(u8)]
pub enum Phase {
    /// The proposer has no ballot.
    #[default]
    Idle,
    /// The proposer waits for promises.
    Preparing,
    /// The proposer has the promises of a quorum and acts as the leader, although another may have replaced it.
    Leading,
}

/// A read that a client waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Read {
    /// The server that was asked.
    pub server: u8,
    /// The ballot that it led then.
    pub ballot: u8,
    /// Number of slots that it must apply before it answers.
    pub needs: u8,
    /// History: how many slots some replica had applied, and so may have answered for, when the read began.
    pub due: u8,
    /// The acceptors that have since confirmed that they promised no later ballot.
    pub confirmed: Few,
}

/// The numbers of the messages that are kept as bits.
impl Paxos {
    /// Returns the number of values, including the no-op.
    pub(super) fn values(&self) -> usize {
        self.commands + 1
    }

    /// The number of a triple of a ballot, a slot and a value.
    #[inline]
    pub(super) fn triple(&self, ballot: u8, slot: usize, value: u8) -> usize {
        (usize::from(ballot) * self.slots + slot) * self.values() + usize::from(value)
    }

    /// Whether the ballot's proposer has asked to accept the value in the slot.
    #[inline]
    pub fn is_proposed(&self, s: &State, ballot: u8, slot: usize, value: u8) -> bool {
        s.accepts.contains(self.triple(ballot, slot, value))
    }

    /// Whether the acceptor has said that it accepted, in the ballot, the value in the slot.
    #[inline]
    pub fn is_accepted(&self, s: &State, a: usize, ballot: u8, slot: usize, value: u8) -> bool {
        s.accepted[a].contains(self.triple(ballot, slot, value))
    }

    /// Sends an accept request (2a).
    pub(super) fn send_accept(&self, s: &mut State, ballot: u8, slot: usize, value: u8) {
        s.accepts.insert(self.triple(ballot, slot, value));
    }

    /// Sends an acceptor's vote (2b).
    pub(super) fn send_accepted(&self, s: &mut State, a: usize, ballot: u8, slot: usize, value: u8) {
        s.accepted[a].insert(self.triple(ballot, slot, value));
    }
}

/// The promises that were sent, by ballot and acceptor. Each is a copy of the acceptor's record at that time. A record
/// without a promised ballot means that none was sent.
pub type Promises = [[Record; super::MOST_SERVERS]; MOST_BALLOTS];

//! An acceptor's promise and votes, and the prefix that it knows to be chosen.

use super::votes::Votes;
use super::{Ballot, Batch, Bytes, Limits, StopSign, Values};
use crate::replicated::{ENTRY_BYTES, Sizes, discard, size};
use proofmark_core::Part;
use serde::{Deserialize, Serialize};

/// A server's promise and votes. `start() <= chosen() <= accepted() <= last()`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Log<C> {
    /// Invariant: it never decreases, and no vote has a higher ballot.
    promised: Ballot,
    snapshot: Snapshot,
    /// Invariant: they are for the slots after the snapshot.
    votes: Votes<C>,
    /// The size of each slot up to [`Self::accepted`].
    ///
    /// Invariant: each of these slots is chosen, or has a vote of the promised ballot. Only a new promise shortens that
    /// prefix.
    sizes: Sizes,
    /// Invariant: `start() <= chosen <= accepted()`, and it never decreases.
    chosen: u64,
    /// The last chosen stop sign.
    ///
    /// Invariant: `stop.slot <= chosen`.
    stop: Option<StopSign>,
}

/// An acceptor's last vote for a slot. Without one, it is a no-op of [`Ballot::NONE`].
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Vote<C> {
    /// The ballot.
    pub ballot: Ballot,
    /// The value.
    pub value: Value<C>,
}

/// The value of a slot.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Value<C> {
    /// A value that fills a gap.
    NoOp,
    /// A command of the application.
    Command(C),
    /// The end of the current members.
    Stop(Box<StopSign>),
}

/// The state of the application after a slot.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Snapshot {
    /// The last slot that it replaces.
    pub slot: u64,
    /// The last stop sign up to that slot.
    pub stop: Option<StopSign>,
    /// The state.
    pub bytes: Bytes,
}

impl<C: Part> Log<C> {
    pub(super) fn new() -> Self {
        Self {
            promised: Ballot::NONE,
            snapshot: Snapshot::default(),
            votes: Votes::new(),
            sizes: Sizes::default(),
            chosen: 0,
            stop: None,
        }
    }

    /// Returns the highest ballot that the server has promised.
    pub fn promised(&self) -> Ballot {
        self.promised
    }

    /// Returns the snapshot that replaces the trimmed slots.
    pub fn snapshot(&self) -> &Snapshot {
        &self.snapshot
    }

    /// Returns the last trimmed slot.
    pub fn start(&self) -> u64 {
        self.snapshot.slot
    }

    /// Returns the slot up to which the server knows all to be chosen.
    pub fn chosen(&self) -> u64 {
        self.chosen
    }

    /// Returns the slot up to which all are known to be chosen, or accepted in the promised ballot. For a leader, this
    /// is the last one that it has proposed.
    pub fn accepted(&self) -> u64 {
        self.start() + self.sizes.len() as u64
    }

    /// Returns the last slot that has a vote or is trimmed.
    pub fn last(&self) -> u64 {
        self.votes.last()
    }

    /// Returns the last chosen stop sign.
    pub fn stop(&self) -> Option<&StopSign> {
        self.stop.as_ref()
    }

    /// Returns a copy of the votes for the slots after one that are not trimmed.
    pub fn after(&self, slot: u64) -> Vec<Vote<C>> {
        self.votes.after(slot).map(|(ballot, value)| Vote { ballot, value: value.clone() }).collect()
    }

    /// Returns the values of the slots after one, up to another.
    #[inline]
    pub(super) fn values(&self, after: u64, last: u64) -> Values<C> {
        self.votes.values(after, last)
    }

    /// Returns the commands of the chosen slots after one.
    #[inline]
    pub(super) fn commands(&self, after: u64) -> Batch<Option<C>> {
        if after + 1 == self.chosen {
            return [self.votes.after(after).next().and_then(|(_, value)| value.command().cloned())].into();
        }
        let mut commands = Vec::with_capacity((self.chosen - after) as usize);
        for (_, values) in self.votes.slices(after, self.chosen) {
            commands.extend(values.iter().map(|value| value.command().cloned()));
        }
        commands.into()
    }

    /// Returns the last stop sign in the slots after one, up to another.
    #[inline]
    pub(super) fn last_stop(&self, after: u64, last: u64) -> Option<&StopSign> {
        self.votes.slices(after, last).filter_map(|(_, values)| values.iter().rev().find_map(Value::stop)).last()
    }

    /// Returns the size of the slots after one, up to another that is not after [`Self::accepted`].
    #[inline]
    pub(super) fn bytes(&self, after: u64, last: u64) -> u64 {
        let count = |slot: u64| slot.saturating_sub(self.start()) as usize;
        if after < last { self.sizes.between(count(after), count(last)) } else { 0 }
    }

    /// Returns the votes after a slot that fit into a message.
    pub(super) fn page(&self, after: u64, limits: &Limits) -> Vec<Vote<C>> {
        let mut bytes = 0;
        let fits = |vote: &Vote<C>| {
            let is_first = bytes == 0;
            bytes += vote.value.size();
            is_first || bytes <= limits.message_bytes
        };
        let votes = self.votes.after(after).map(|(ballot, value)| Vote { ballot, value: value.clone() });
        votes.take(limits.message_entries as usize).take_while(fits).collect()
    }

    /// Returns the snapshot of a chosen slot that is not before [`Self::start`].
    pub(super) fn snapshot_at(&self, slot: u64, bytes: Bytes) -> Snapshot {
        assert!((self.start()..=self.chosen).contains(&slot), "slot {slot} is trimmed or not chosen");
        let stop = if self.stop().is_some_and(|stop| stop.slot > slot) {
            self.last_stop(self.start(), slot).or(self.snapshot.stop.as_ref())
        } else {
            self.stop()
        };
        Snapshot { slot, stop: stop.cloned(), bytes }
    }

    /// Sets the promise. Slots up to `keep` still count as accepted.
    pub(super) fn promise(&mut self, ballot: Ballot, keep: u64) {
        self.promised = ballot;
        self.sizes.truncate((keep - self.start()) as usize);
        self.advance();
    }

    /// Votes for the slots after one, which is not before [`Self::accepted`].
    #[inline]
    pub(super) fn vote(&mut self, ballot: Ballot, after: u64, values: &Values<C>) {
        assert!(after >= self.accepted(), "a slot has one value in a ballot");
        self.votes.set(ballot, after, values.clone());
        self.advance();
    }

    /// Marks the slots up to one as chosen.
    #[inline]
    pub(super) fn learn(&mut self, slot: u64) {
        let known = self.chosen;
        self.chosen = known.max(slot);
        if self.chosen > self.accepted() {
            self.advance();
        }
        if let Some(stop) = self.last_stop(known, self.chosen) {
            self.stop = Some(stop.clone());
        }
    }

    /// Replaces slots by a later snapshot than the current one.
    pub(super) fn trim(&mut self, snapshot: Snapshot) {
        assert!(snapshot.slot > self.start(), "a snapshot would replace a later one");
        let count = (snapshot.slot - self.start()) as usize;
        self.votes.trim(snapshot.slot);
        self.sizes.remove_first(count);
        if snapshot.slot >= self.chosen {
            (self.chosen, self.stop) = (snapshot.slot, snapshot.stop.clone());
        }
        discard(std::mem::replace(&mut self.snapshot, snapshot));
        self.advance();
    }

    pub(super) fn free_trimmed(&mut self) {
        self.votes.free_trimmed();
    }

    /// Replaces the bytes of the snapshot, and returns the old ones.
    pub(super) fn replace_snapshot(&mut self, bytes: Bytes) -> Bytes {
        std::mem::replace(&mut self.snapshot.bytes, bytes)
    }

    /// Removes the votes after [`Self::accepted`]. Only a planted bug does that.
    pub(super) fn drop_later_votes(&mut self) {
        self.votes.truncate(self.accepted());
    }

    pub(super) fn check_invariants(&self) {
        let accepted = self.accepted();
        assert!(self.start() <= self.chosen, "the snapshot replaces slots that are not chosen");
        assert!(self.chosen <= accepted, "the log lacks chosen slots");
        assert!(accepted <= self.last(), "an accepted slot has no vote");
        assert!(self.votes.start() == self.start(), "the votes do not begin after the snapshot");
        assert!(self.stop().is_none_or(|stop| stop.slot <= self.chosen), "the stop sign is not chosen");
        if self.last() > self.start() {
            assert!(self.votes.ballot(self.last()) <= self.promised, "a vote is above the promise");
        }
        if accepted > self.chosen {
            assert!(self.votes.ballot(accepted) == self.promised, "a vote of an earlier ballot counts as accepted");
        }
    }

    /// Moves [`Self::accepted`] as far as possible.
    #[inline]
    fn advance(&mut self) {
        for (ballot, values) in self.votes.slices(self.accepted(), u64::MAX) {
            let is_current = ballot == self.promised && ballot != Ballot::NONE;
            let most = if is_current { usize::MAX } else { self.chosen.saturating_sub(self.accepted()) as usize };
            self.sizes.extend(values.iter().take(most).map(Value::size));
            if most < values.len() {
                break;
            }
        }
    }
}

impl<C> Vote<C> {
    /// No vote.
    pub const NONE: Self = Self { ballot: Ballot::NONE, value: Value::NoOp };
}

impl<C: Part> Value<C> {
    /// Returns the command, if this is one.
    pub fn command(&self) -> Option<&C> {
        if let Self::Command(command) = self { Some(command) } else { None }
    }

    /// Returns the stop sign, if this is one.
    pub fn stop(&self) -> Option<&StopSign> {
        if let Self::Stop(stop) = self { Some(stop) } else { None }
    }

    #[inline]
    fn size(&self) -> u64 {
        ENTRY_BYTES + self.command().map_or(0, size)
    }
}

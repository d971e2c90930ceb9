//! A node's membership list, its rumours and its probe.

use proofmark_model_parts::Few;
use std::fmt;
use zerocopy::{Immutable, IntoBytes};

/// Status of a node in another node's list. Within one incarnation, a later variant overrides an earlier one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Status {
    /// The list's owner has not heard of the node since it last started.
    Unknown,
    /// The node is believed to be running.
    Alive,
    /// A probe has failed, and the node can still refute the suspicion.
    Suspect,
    /// The suspicion has expired without a refutation.
    Dead,
    /// The node was dead, and has been removed from the member list.
    Removed,
}

const STATUSES: [Status; 5] = [Status::Unknown, Status::Alive, Status::Suspect, Status::Dead, Status::Removed];

/// The greatest incarnation that an entry can hold. The budgets keep every incarnation below it.
pub(super) const MOST_INCARNATION: u8 = 15;

/// An entry of a node's table: a status and an incarnation, packed into a byte.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, IntoBytes, Immutable)]
#[repr(transparent)]
pub struct Entry(u8);

impl Entry {
    /// Creates an entry.
    #[inline]
    pub const fn new(status: Status, incarnation: u8) -> Self {
        Self(status as u8 | incarnation << 3)
    }

    /// Returns the status.
    #[inline]
    pub const fn status(self) -> Status {
        STATUSES[(self.0 & 7) as usize]
    }

    /// Returns the incarnation.
    #[inline]
    pub const fn incarnation(self) -> u8 {
        self.0 >> 3
    }

    /// Returns the entry with the same incarnation and another status.
    #[inline]
    #[must_use]
    pub const fn to(self, status: Status) -> Self {
        Self::new(status, self.incarnation())
    }

    /// Returns whether the node is a member: neither removed nor unknown.
    #[inline]
    pub fn is_member(self) -> bool {
        matches!(self.status(), Status::Alive | Status::Suspect | Status::Dead)
    }

    /// Returns whether the status is alive.
    #[inline]
    pub fn is_alive(self) -> bool {
        self.status() == Status::Alive
    }

    /// Returns whether the status is suspect, dead or removed.
    #[inline]
    pub fn accuses(self) -> bool {
        self.status() >= Status::Suspect
    }
}

impl Status {
    /// Returns the name of the status.
    pub const fn name(self) -> &'static str {
        match self {
            Status::Unknown => "unknown",
            Status::Alive => "alive",
            Status::Suspect => "suspect",
            Status::Dead => "dead",
            Status::Removed => "removed",
        }
    }
}

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.status() {
            Status::Unknown => write!(f, "unknown"),
            status => write!(f, "{} {}", status.name(), self.incarnation()),
        }
    }
}

impl fmt::Debug for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self}")
    }
}

/// A rumour in flight: its sender, its receiver, its subject and the reported entry. The value 0 means no rumour.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, IntoBytes, Immutable)]
#[repr(transparent)]
pub struct Rumour(u16);

impl Rumour {
    /// Returns a rumour about a node from `from` to `to`.
    #[inline]
    pub const fn new(from: usize, to: usize, about: usize, says: Entry) -> Self {
        Self(says.0 as u16 | (from as u16) << 7 | (to as u16) << 9 | (about as u16) << 11)
    }

    /// Returns the sender.
    #[inline]
    pub const fn from(self) -> usize {
        (self.0 >> 7 & 3) as usize
    }

    /// Returns the receiver.
    #[inline]
    pub const fn to(self) -> usize {
        (self.0 >> 9 & 3) as usize
    }

    /// Returns the subject.
    #[inline]
    pub const fn about(self) -> usize {
        (self.0 >> 11 & 3) as usize
    }

    /// Returns the reported entry.
    #[inline]
    pub const fn says(self) -> Entry {
        Entry((self.0 & 0x7f) as u8)
    }

    /// Returns whether this is the placeholder for no rumour.
    #[inline]
    pub fn is_none(self) -> bool {
        self == Self::default()
    }
}

impl fmt::Display for Rumour {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "node {} is {}", self.about(), self.says())
    }
}

impl fmt::Debug for Rumour {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} to {}: {self}", self.from(), self.to())
    }
}

/// A probe whose direct ping has timed out: its target, the helpers that are still probing, and those that have reached
/// the target. The value 0 means no probe; a ping that is answered in time is not recorded.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, IntoBytes, Immutable)]
#[repr(transparent)]
pub struct Probe(u16);

impl Probe {
    /// Creates a probe that waits for these helpers.
    #[inline]
    pub fn new(target: usize, waiting: Few) -> Self {
        Self::with(target, waiting, Few::NONE)
    }

    #[inline]
    pub(super) fn with(target: usize, waiting: Few, reached: Few) -> Self {
        Self((1 + target as u16) | u16::from(waiting.mask()) << 4 | u16::from(reached.mask()) << 8)
    }

    /// Returns the probed node; `None` if there is no probe.
    #[inline]
    pub fn target(self) -> Option<usize> {
        usize::from(self.0 & 0xf).checked_sub(1)
    }

    /// Returns the helpers that are still probing.
    #[inline]
    pub const fn waiting(self) -> Few {
        Few::of_mask((self.0 >> 4 & 0xf) as u8)
    }

    /// Returns the helpers that have reached the target, and not yet relayed its acknowledgement.
    #[inline]
    pub const fn reached(self) -> Few {
        Few::of_mask((self.0 >> 8 & 0xf) as u8)
    }

    /// Returns the probe after a helper has reached the target. The placeholder for no probe is unchanged.
    #[inline]
    #[must_use]
    pub fn reaches(self, helper: usize) -> Self {
        let Some(target) = self.target() else { return self };
        Self::with(target, self.waiting().without(helper), self.reached().with(helper))
    }

    /// Returns the probe after a helper has failed. The placeholder for no probe is unchanged.
    #[inline]
    #[must_use]
    pub fn fails(self, helper: usize) -> Self {
        let Some(target) = self.target() else { return self };
        Self::with(target, self.waiting().without(helper), self.reached().without(helper))
    }
}

impl fmt::Debug for Probe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.target() {
            Some(target) => write!(f, "of {target}, waits for {:?}, reached by {:?}", self.waiting(), self.reached()),
            None => write!(f, "none"),
        }
    }
}

//! The type of the model's actions.

use super::Mode;
use std::fmt;

/// The actions. If an action has both an owner and a key as arguments, the owner is the first.
#[derive(Clone, Copy, Eq)]
pub enum Action {
    /// Rule 1: an owner asks for a key.
    Request(usize, usize, Mode),
    /// Rule 2: an owner asks for a key that it need not wait for.
    Try(usize, usize, Mode),
    /// Rule 3: a holder asks for a stronger mode.
    Upgrade(usize, usize, Mode),
    /// Rule 4: a holder changes to a weaker mode.
    Downgrade(usize, usize, Mode),
    /// Rule 5: a holding ends.
    Release(usize, usize),
    /// Rule 5, by an owner that waits for another key. Rule 5 allows this, but a blocked thread never does it, so
    /// fairness must not demand it. Fairness sees only actions, hence the variant. It equals [`Self::Release`], so that
    /// a refinement mapping need not know whether the owner waits.
    BlockedRelease(usize, usize),
    /// Rule 6: a grant arrives.
    Learn(usize),
    /// Rule 7: an owner cancels its request.
    Cancel(usize),
    /// Rule 7: a waiter times out.
    TimeOut(usize),
    /// Rule 8: the youngest on a cycle leaves.
    Victim(usize),
    /// Wound-wait: a wounded waiter leaves.
    Die(usize),
    /// Rule 12: a woken waiter tries to take its key.
    Retry(usize),
    /// Rule 13: a waiter reaches its time limit, and may no longer be overtaken.
    Expire(usize),
}

impl Action {
    /// Returns the index of the action's kind in [`KINDS`].
    pub(super) const fn kind(self) -> usize {
        match self {
            Self::Request(..) => 0,
            Self::Try(..) => 1,
            Self::Upgrade(..) => 2,
            Self::Downgrade(..) => 3,
            Self::Release(..) | Self::BlockedRelease(..) => 4,
            Self::Learn(_) => 5,
            Self::Cancel(_) => 6,
            Self::TimeOut(_) => 7,
            Self::Victim(_) => 8,
            Self::Die(_) => 9,
            Self::Retry(_) => 10,
            Self::Expire(_) => 11,
        }
    }

    /// Returns the owner, and the key and the mode if the action has them.
    pub(super) const fn arguments(self) -> (usize, Option<usize>, Option<Mode>) {
        match self {
            Self::Request(o, k, mode)
            | Self::Try(o, k, mode)
            | Self::Upgrade(o, k, mode)
            | Self::Downgrade(o, k, mode) => (o, Some(k), Some(mode)),
            Self::Release(o, k) | Self::BlockedRelease(o, k) => (o, Some(k), None),
            Self::Learn(o)
            | Self::Cancel(o)
            | Self::TimeOut(o)
            | Self::Victim(o)
            | Self::Die(o)
            | Self::Retry(o)
            | Self::Expire(o) => (o, None, None),
        }
    }
}

impl PartialEq for Action {
    #[inline]
    fn eq(&self, other: &Self) -> bool {
        self.kind() == other.kind() && self.arguments() == other.arguments()
    }
}

/// Writes both forms of a release as `Release`.
impl fmt::Debug for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (owner, key, mode) = self.arguments();
        let mut tuple = f.debug_tuple(KINDS[self.kind()]);
        tuple.field(&owner);
        if let Some(key) = key {
            tuple.field(&key);
        }
        if let Some(mode) = mode {
            tuple.field(&mode);
        }
        tuple.finish()
    }
}

/// The names of the kinds of action. Strict order has only the first [`STRICT_KINDS`].
pub(super) const KINDS: [&str; 12] = [
    "Request",
    "Try",
    "Upgrade",
    "Downgrade",
    "Release",
    "Learn",
    "Cancel",
    "TimeOut",
    "Victim",
    "Die",
    "Retry",
    "Expire",
];

pub(super) const STRICT_KINDS: usize = 10;

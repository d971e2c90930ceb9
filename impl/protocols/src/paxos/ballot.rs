//! Ballot numbers.

use proofmark_core::NodeId;
use serde::{Deserialize, Serialize};
use std::fmt;

/// A ballot: a round and its proposer, ordered by round first. No two proposers share one.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Ballot(u64);

impl Ballot {
    /// Lower than all ballots, whose rounds begin at 1.
    pub const NONE: Self = Self(0);

    /// Returns the ballot of a proposer in a round.
    pub fn new(round: u64, proposer: NodeId) -> Self {
        Self(round * PER_ROUND + u64::from(proposer.0))
    }

    /// Returns the round.
    pub fn round(self) -> u64 {
        self.0 / PER_ROUND
    }

    /// Returns the proposer.
    pub fn proposer(self) -> NodeId {
        NodeId((self.0 % PER_ROUND) as u16)
    }

    /// Returns the ballot as one number: 300,002 is round 3 of proposer 2.
    pub fn number(self) -> u64 {
        self.0
    }

    /// Returns the ballot with this [number](Self::number).
    pub fn from_number(number: u64) -> Self {
        Self(number)
    }
}

impl fmt::Debug for Ballot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if *self == Self::NONE { f.write_str("none") } else { write!(f, "{}.{}", self.round(), self.proposer()) }
    }
}

/// The first power of ten above all identifiers, so that operators can read the number.
const PER_ROUND: u64 = 100_000;

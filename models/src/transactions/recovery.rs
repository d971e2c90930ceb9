//! Crashes and restarts, which the constant `crashes` allows.

use super::{Bug, Guard, MOST, Phase, State, Transactions, node_of};
use proofmark_model_parts::mutate;

impl Transactions {
    /// A node crashes. A participant loses its lock table, and a replica of the coordinator stops leading.
    ///
    /// `actions` lists this action only while fewer than `crashes` have happened, and for a replica only if
    /// `may_lose_a_replica` allows it.
    pub(super) fn crash(&self, s: &State, node: usize) -> Result<State, Guard> {
        self.require_up(s, node)?;

        let next = State { down: s.down.with(node), crashes: s.crashes.saturating_add(1), ..*s };
        Ok(match replica_of(node) {
            Some(r) => self.end_reign(&next, r),
            None => State { locks: s.locks.with(node, None), ..next },
        })
    }

    /// A node restarts. A participant that finds a prepared transaction on its disk locks its key again. A replica of
    /// the coordinator does nothing until it takes over.
    ///
    /// R\* also aborts the transactions that have not prepared, whereas here they may still vote either way.
    pub(super) fn restart(&self, s: &State, node: usize) -> Result<State, Guard> {
        self.require(s.down.contains(node), Guard::Down)?;

        let mut next = State { down: s.down.without(node), ..*s };
        if replica_of(node).is_none()
            && let Some(t) = (0..self.transactions).find(|&t| s.phase(t, node) == Phase::Prepared)
        {
            next.recovered = s.recovered.with(node);
            mutate!(self, RecoveryForgetsLocks => return Ok(next));
            next.locks.set(node, Some(t as u8));
        }
        Ok(next)
    }

    pub(super) fn require_up(&self, s: &State, node: usize) -> Result<(), Guard> {
        self.require(!s.down.contains(node), Guard::Up)
    }

    /// Returns whether one more replica may crash. A single coordinator always may, but several must keep a majority.
    pub(super) fn may_lose_a_replica(&self, s: &State) -> bool {
        let down = (0..self.coordinators).filter(|&r| s.down.contains(node_of(r))).count();
        self.coordinators == 1 || 2 * (down + 1) < self.coordinators
    }
}

/// Returns the replica that has this number among the nodes, or `None` for a participant.
const fn replica_of(node: usize) -> Option<usize> {
    node.checked_sub(MOST)
}

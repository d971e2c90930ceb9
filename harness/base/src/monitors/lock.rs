//! Mutual exclusion with fencing tokens: Burrows, *The Chubby Lock Service for Loosely-Coupled Distributed Systems*
//! (OSDI 2006), section 2.4, which calls them sequencers.

use crate::monitors::Violation;
use std::collections::BTreeMap;
use std::fmt::Display;

/// The mode in which a lock is held.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Mode {
    /// By one node alone.
    Exclusive,
    /// By any number of nodes.
    Shared,
}

/// Requires that the holders of one lock do not conflict, and that its fencing tokens rise.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Lock<N = usize> {
    holders: BTreeMap<N, Mode>,
    /// The greatest token so far in each mode.
    last_exclusive: Option<u64>,
    last_shared: Option<u64>,
    /// The node that got `last_exclusive`, until it releases the lock or another node acquires it.
    may_resume: Option<N>,
}

impl<N: Copy + Display + Ord> Lock<N> {
    /// Returns the monitor of a free lock.
    pub fn new() -> Self {
        Self { holders: BTreeMap::new(), last_exclusive: None, last_shared: None, may_resume: None }
    }

    /// Observes that a node acquires the lock, with its fencing token if the lock has any.
    ///
    /// # Errors
    /// `mutual exclusion` if the node holds the lock already, or another node does in a conflicting mode.
    /// `rising tokens` unless the token is greater than that of every earlier holder in a conflicting mode.
    pub fn acquire(&mut self, node: N, mode: Mode, token: Option<u64>) -> Result<(), Violation> {
        for (&holder, &held) in &self.holders {
            if holder == node || mode == Mode::Exclusive || held == Mode::Exclusive {
                let detail = format!("node {node} acquires the lock while node {holder} holds it");
                return Err(Violation { rule: "mutual exclusion", detail });
            }
        }

        let resumes = mode == Mode::Exclusive && self.may_resume == Some(node) && token == self.last_exclusive;
        let conflicting = match mode {
            Mode::Exclusive => self.last_exclusive.max(self.last_shared),
            Mode::Shared => self.last_exclusive,
        };
        if let (Some(token), Some(earlier)) = (token, conflicting)
            && token <= earlier
            && !resumes
        {
            let detail =
                format!("node {node} acquires the lock with token {token}, but an earlier holder had {earlier}");
            return Err(Violation { rule: "rising tokens", detail });
        }

        self.holders.insert(node, mode);
        if mode == Mode::Exclusive {
            self.last_exclusive = self.last_exclusive.max(token);
            self.may_resume = if token.is_some() { Some(node) } else { None };
        } else {
            self.last_shared = self.last_shared.max(token);
            self.may_resume = None;
        }
        Ok(())
    }

    /// Observes that a node gives the lock up. This changes nothing if it does not hold it.
    pub fn release(&mut self, node: N) {
        self.holders.remove(&node);
        if self.may_resume == Some(node) {
            self.may_resume = None;
        }
    }

    /// Observes that a node stops relying on the lock without releasing it, as in a crash or when its lease is in doubt.
    /// It may acquire the lock with the same token again, unless another node has held it meanwhile.
    pub fn suspend(&mut self, node: N) {
        self.holders.remove(&node);
    }
}

impl<N: Copy + Display + Ord> Default for Lock<N> {
    fn default() -> Self {
        Self::new()
    }
}

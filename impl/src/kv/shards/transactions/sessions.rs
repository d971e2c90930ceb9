//! The last answer of each session in one shard, so that a repeated request takes effect once.
//!
//! The control group gives out the IDs of sessions in ascending order, and a shard first hears of a session with its
//! first write. When it has too many, it ends the one that has not written for the longest time. It remembers only the
//! greatest ID that has ended, and refuses all unknown sessions up to that one.

use crate::kv::{CHECKED_ITEMS, MAX_STORED_COUNTER, Outcome, Rejection};
use crate::replicated::size;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) struct Sessions {
    /// The last request of each session.
    ///
    /// Invariant: there are at most `MOST_SESSIONS`.
    pub(super) last: BTreeMap<u64, LastRequest>,
    /// The sessions in the order of their last requests.
    ///
    /// Invariant: it has exactly the sessions of `last`, each at its `position`.
    order: BTreeMap<u64, u64>,
    /// All unknown sessions before this one may have ended.
    first: u64,
    /// The size of the answers.
    ///
    /// Invariant: it is the sum over `last`, and at most `MOST_BYTES`.
    bytes: u64,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) struct LastRequest {
    /// Its number in its session.
    number: u64,
    pub(super) outcome: Arc<Outcome>,
    /// The session's key in `order`.
    position: u64,
}

impl Sessions {
    /// Returns the answer to a request that must not be executed, because it was before or may have been.
    pub(super) fn answer(&self, (session, number): (u64, u64)) -> Option<Outcome> {
        match self.last.get(&session) {
            Some(last) if last.number == number => Some(Outcome::clone(&last.outcome)),
            Some(last) => (last.number > number).then_some(Err(Rejection::SessionExpired)),
            None => (session < self.first).then_some(Err(Rejection::SessionExpired)),
        }
    }

    pub(super) fn record(&mut self, (session, number): (u64, u64), outcome: Arc<Outcome>) {
        self.bytes += size(&outcome);
        let position = self.order.last_key_value().map_or(0, |(latest, _)| latest + 1);
        self.order.insert(position, session);
        if let Some(old) = self.last.insert(session, LastRequest { number, outcome, position }) {
            self.bytes -= size(&old.outcome);
            self.order.remove(&old.position);
        }
        while (self.last.len() > tuned!(ShardSessions, MOST_SESSIONS) || self.bytes > MOST_BYTES)
            && let Some((_, idle)) = self.order.pop_first()
        {
            self.bytes -= self.last.remove(&idle).map_or(0, |last| size(&last.outcome));
            self.first = self.first.max(idle.saturating_add(1));
        }
    }

    /// Ends all sessions if those of a snapshot break the invariants, which none does that a shard has written. Only
    /// this replica ends them, so it may then skip writes that the others apply.
    pub(super) fn repair(&mut self) {
        if !(self.has_valid_sizes()
            && self.matches_answers()
            && self.order.keys().next_back() <= Some(&MAX_STORED_COUNTER))
        {
            let after_last = self.last.keys().next_back().map_or(0, |session| session.saturating_add(1));
            *self = Self { first: self.first.max(after_last), ..Self::default() };
        }
    }

    pub(super) fn check_invariants(&self) {
        assert!(self.has_valid_sizes(), "the sessions exceed their limits, or their order has another length");
        assert!(
            self.last.len() > CHECKED_ITEMS || self.matches_answers(),
            "the order or the size of sessions is wrong"
        );
    }

    fn has_valid_sizes(&self) -> bool {
        self.last.len() <= MOST_SESSIONS && self.bytes <= MOST_BYTES && self.order.len() == self.last.len()
    }

    /// Returns whether `order` and `bytes` agree with `last`.
    fn matches_answers(&self) -> bool {
        self.last.iter().all(|(session, last)| self.order.get(&last.position) == Some(session))
            && self.bytes == self.last.values().map(|last| size(&last.outcome)).sum::<u64>()
    }
}

/// Prints a tuple, as stored counterexamples have it.
impl fmt::Debug for LastRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (self.number, &self.outcome, self.position).fmt(f)
    }
}

const MOST_SESSIONS: usize = 4_096;
/// The limit for all answers. It has room for the largest one.
const MOST_BYTES: u64 = 16 << 20;

#[cfg(all(test, feature = "mutants"))]
mod tests {
    use super::*;
    use crate::kv::Response;
    use crate::tuning::Tunable;
    use proptest::prelude::*;
    use std::collections::BTreeSet;

    proptest! {
        /// A simulation seldom has a copy of a write that arrives just after its session has ended.
        #[test]
        fn no_request_is_executed_twice_whichever_sessions_end(
            most in 1..4_u64,
            requests in prop::collection::vec((0..8_u64, 1..4_u64), 0..60),
        ) {
            Tunable::ShardSessions.set(Some(most));
            let (mut sessions, mut executed) = (Sessions::default(), BTreeSet::new());
            for request in requests {
                if sessions.answer(request).is_none() {
                    prop_assert!(executed.insert(request), "{request:?}");
                    sessions.record(request, Arc::new(Ok(Response::Done)));
                }
            }
            Tunable::ShardSessions.set(None);
        }
    }
}

//! The last answer of each session in one shard, so that a repeated request takes effect once.
//!
//! The control group gives out the IDs of sessions in ascending order, and a shard first hears of a session with its
//! first write. So it ends the oldest sessions when it has too many, and remembers only the greatest ID that has ended.

use crate::kv::{Outcome, Rejection};
use crate::replicated::size;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) struct Sessions {
    /// The number of each session's last request, with its answer.
    last: BTreeMap<u64, (u64, Arc<Outcome>)>,
    /// All sessions before this one have ended.
    first: u64,
    /// The size of the answers.
    bytes: u64,
}

impl Sessions {
    /// Returns the answer to a request that must not be executed, because it was before or may have been.
    pub(super) fn answer(&self, (session, number): (u64, u64)) -> Option<Outcome> {
        match self.last.get(&session) {
            Some((last, outcome)) if *last == number => Some(Outcome::clone(outcome)),
            Some((last, _)) if *last > number => Some(Err(Rejection::SessionExpired)),
            _ => (session < self.first).then_some(Err(Rejection::SessionExpired)),
        }
    }

    pub(super) fn record(&mut self, (session, number): (u64, u64), outcome: Arc<Outcome>) {
        self.bytes += size(&outcome);
        self.bytes -= self.last.insert(session, (number, outcome)).map_or(0, |(_, old)| size(&old));
        while (self.last.len() > MOST || self.bytes > MOST_BYTES)
            && let Some((oldest, (_, outcome))) = self.last.pop_first()
        {
            (self.first, self.bytes) = (oldest.saturating_add(1), self.bytes - size(&outcome));
        }
    }
}

const MOST: usize = 4_096;
/// The limit for all answers. It has room for the largest one.
const MOST_BYTES: u64 = 16 << 20;

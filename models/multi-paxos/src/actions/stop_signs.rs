//! Extension: reconfiguration by stop signs (Lamport, Malkhi and Zhou). The numbers are those of the README's rules.

use super::At;
use crate::{Bug, Configuration, Slot, Value};
use proofmark_model_parts::mutate;

impl At<'_> {
    /// Rule 1: returns whether the leader's last proposal is a stop sign, after which it may propose nothing.
    pub(super) fn is_stopping(&self, last: Slot) -> bool {
        last > self.server.chosen && self.server.memory.vote(last).value.stop().is_some()
    }

    /// Rule 1: returns whether a new leader that adopts this value must ignore the reports for later slots.
    pub(super) fn ends_recovery(&self, adopted: Value) -> bool {
        let mut is_stop = adopted.stop().is_some();
        mutate!(self.m, RecoversPastStop => is_stop = false);
        is_stop
    }

    /// Rule 2: returns whether the leader's ballot ends when it learns that this value is chosen.
    pub(super) fn ends_ballot(&self, chosen: Value) -> bool {
        let mut is_stop = chosen.stop().is_some();
        mutate!(self.m, KeepsBallotAfterStop => is_stop = false);
        is_stop
    }

    /// Rule 3: returns whether a reported value is a stop sign of another configuration, which becomes a no-op.
    pub(super) fn is_stale_stop(&self, reported: Value, current: Configuration) -> bool {
        let mut is_stale = reported.stop().is_some_and(|next| next.number != current.number + 1);
        mutate!(self.m, StaleStopAdopted => is_stale = false);
        is_stale
    }
}

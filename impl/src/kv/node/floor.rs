//! The floor of the sequencers and revisions in a restored cluster, which keeps it from repeating those of any earlier
//! cluster, including another restore of the same file.
//!
//! Founders must begin in the same state, so the floor cannot be part of the restore. They begin in a state that awaits
//! it, and the first `Configure` that is committed carries its leader's clock. No message or command is new.
//!
//! The old cluster's holders stop only when their leases end, so the restored one also delays its first grants.

#[cfg(test)]
mod tests;

use super::{Entry, Node, Reply};
use crate::replicated::ReplicatedLog;
use proofmark_core::Time;
use std::time::Duration;

/// Returns the microseconds since 1970 at a node whose own time began at `epoch`.
pub(in crate::kv) fn clock(epoch: Duration, now: Time) -> u64 {
    (epoch + (now - Time::default())).as_micros() as u64
}

impl<L: ReplicatedLog<Entry>> Node<L> {
    /// Returns the number for a leader's `Configure`. The election timeout is random, so the number is too.
    pub(super) fn new_incarnation(&self, now: Time) -> u64 {
        if self.store().tail.awaits_floor { clock(self.host.epoch, now) } else { now.as_nanos() }
    }

    /// Logs a warning if the `Configure` that this leader has proposed cannot use its clock as the floor.
    pub(super) fn warn_of_wrong_clock(&self, clock: u64) {
        let tail = &self.store().tail;
        let floor = tail.locks.floor(clock);
        if !tail.awaits_floor || floor == clock {
            return;
        }
        let saved = tail.locks.saved_generation();
        let problem = if clock <= saved {
            format!("is behind the snapshot's greatest sequencer, {saved}")
        } else {
            "is before 2020".to_owned()
        };
        tracing::warn!(
            "this machine's clock ({clock} microseconds since 1970) {problem}, so the sequencers of locks skip ahead, \
             and continue above {floor}; check the clock, and save a new snapshot now, since another restore of an \
             older one could issue lower sequencers and revisions"
        );
    }

    /// Returns how long a holder of the cluster before a restore may still rely on a lease of this length. That cluster
    /// has stopped before this node's start, so the node counts from there. The first leader's clock spares later
    /// restarts the wait.
    pub(super) fn restore_delay(&self, lease: Duration, now: Time) -> Duration {
        let tail = &self.store().tail;
        if !tail.awaits_floor && !tail.locks.is_restored() {
            return Duration::ZERO;
        }
        let since_floor = |floor| Duration::from_micros(clock(self.host.epoch, now).saturating_sub(floor));
        let by_clock = tail.incarnation.map_or_default(since_floor).saturating_sub(CLOCK_SKEW);
        lease.saturating_sub(by_clock.max(now - Time::default()))
    }

    /// Returns the answer to a request for the log while this node has not applied the floor. Proposing it after the
    /// `Configure` would not be enough: Multi-Paxos may choose it, and lose the command before.
    pub(super) fn refuse_before_floor(&self, id: u64) -> Reply {
        if self.leads { Reply::Busy { id } } else { self.not_leader(id) }
    }
}

/// The greatest difference between the clocks of two leaders that cannot shorten the delay of the locks.
const CLOCK_SKEW: Duration = Duration::from_hours(1);

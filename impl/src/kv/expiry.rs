//! The deadlines of leases, by one node's clock.
//!
//! A node counts the time to live from when it learns of a renewal, which is after the client sent it. So a lease never
//! ends early by the client's count, unless clocks run at different rates. Followers count too, so a new leader
//! does not extend leases unless it has restarted.

use super::LeaseResponse;
use super::leases::Leases;
use proofmark_core::Time;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Expiry {
    /// The deadlines by the number of the renewal.
    deadlines: BTreeMap<u64, Time>,
    /// The renewals by the time at which the leader proposes their end.
    queue: BTreeSet<(Time, u64)>,
    /// The latest renewal that has got a deadline.
    seen: u64,
}

impl Expiry {
    /// Starts the time of new renewals.
    pub(super) fn update(&mut self, now: Time, leases: &Leases) {
        for (renewal, ttl_ms) in leases.renewals_after(self.seen) {
            let deadline = now + Duration::from_millis(ttl_ms);
            self.deadlines.insert(renewal, deadline);
            self.queue.insert((deadline, renewal));
            self.seen = renewal;
        }
        if self.deadlines.len() > 2 * leases.len() {
            self.deadlines.retain(|renewal, _| leases.renewed_by(*renewal).is_some());
            self.queue.retain(|(_, renewal)| self.deadlines.contains_key(renewal));
        }
    }

    /// Returns renewals whose time is over. A proposal can be lost, so each comes again until its lease is gone.
    pub(super) fn expired(&mut self, now: Time, leases: &Leases) -> Vec<u64> {
        let expired = self.take(now, leases);
        self.queue.extend(expired.iter().map(|&renewal| (now + RETRY, renewal)));
        expired
    }

    /// Removes and returns renewals whose time is over.
    pub(super) fn take(&mut self, now: Time, leases: &Leases) -> Vec<u64> {
        let due = self.queue.extract_if(..=(now, u64::MAX), |_| true).map(|(_, renewal)| renewal);
        due.filter(|&renewal| leases.renewed_by(renewal).is_some()).take(BATCH).collect()
    }

    /// Returns the milliseconds that a lease has left.
    pub(super) fn left(&self, now: Time, lease: LeaseResponse, leases: &Leases) -> u64 {
        let deadline = leases.renewal(lease.id).and_then(|renewal| self.deadlines.get(&renewal));
        deadline.map_or(lease.ttl_ms, |deadline| (*deadline - now).as_millis() as u64)
    }
}

const RETRY: Duration = Duration::from_millis(500);
/// The number of leases that end with one tick, so that clients are served in between.
const BATCH: usize = 4_096;

//! The deadlines of leases. All times are by one node's clock, which stops while the cluster has no quorum.
//!
//! A node counts the time to live from when it learns of a renewal, which is after the client sent it. So a lease never
//! ends early by the client's count, unless clocks run at different rates. Followers count too, so a new leader
//! continues their count unless it has restarted.
//!
//! After an outage, clients need time to find the leader. So the leases from before it do not end in a *grace period*.
//! But none lasts longer than one such period beyond its deadline, or repeated elections would keep it for ever.

use super::leases::Leases;
use super::{Bug, LeaseResponse, Store};
use crate::Planted;
use proofmark_core::Time;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::time::Duration;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Expiry {
    /// The deadlines by the number of the renewal.
    deadlines: BTreeMap<u64, Time>,
    /// The renewals by the time at which the leader proposes their end.
    ///
    /// Invariant: it has one entry for each deadline, and that entry is not earlier than the deadline.
    queue: BTreeSet<(Time, u64)>,
    /// The latest renewal that has got a deadline.
    ///
    /// Invariant: `deadlines` has no later one.
    seen: u64,
    /// The place in the queue at which the search for outdated renewals continues.
    swept: (Time, u64),
    /// The start of the last grace period, and the latest renewal that it protects.
    resumed: (Time, u64),
    planted: Planted<Bug>,
}

impl Expiry {
    pub(super) fn new(planted: Planted<Bug>) -> Self {
        Self { planted, ..Self::default() }
    }

    /// Starts a grace period for the current leases.
    pub(super) fn begin_grace(&mut self, now: Time, leases: &Leases) {
        self.resumed = (now, leases.by_renewal().1);
    }

    /// Returns the earliest time at which a lease may end.
    pub(super) fn next(&self) -> Option<Time> {
        self.queue.first().map(|(time, _)| *time)
    }

    /// Starts the time of new renewals, and forgets outdated ones. After a restart with millions of leases, this takes
    /// many calls, and the last leases end that much later.
    pub(super) fn update(&mut self, now: Time, leases: &Leases) {
        for (renewal, ttl_ms) in leases.renewals_after(self.seen).take(STARTED) {
            let deadline = now + Duration::from_millis(ttl_ms);
            self.deadlines.insert(renewal, deadline);
            self.queue.insert((deadline, renewal));
            self.seen = renewal;
        }
        if self.queue.len() > 2 * leases.len() {
            let end = self.queue.range(self.swept..).nth(tuned!(ExaminedRenewals, EXAMINED)).copied();
            let range = (Bound::Included(self.swept), end.map_or(Bound::Unbounded, Bound::Excluded));
            for (_, renewal) in self.queue.extract_if(range, |(_, renewal)| leases.renewed_by(*renewal).is_none()) {
                self.deadlines.remove(&renewal);
            }
            self.swept = end.unwrap_or_default();
        }
    }

    /// Returns renewals whose time is over. A proposal can be lost, so each comes again until its lease is gone.
    pub(super) fn expired(&mut self, now: Time, store: &Store) -> Vec<u64> {
        let expired = self.take(now, store);
        self.queue.extend(expired.iter().map(|&renewal| (now + RETRY, renewal)));
        expired
    }

    /// Removes and returns renewals whose time is over. The end of a lease with many keys only hides them, which slows
    /// reads down until they are purged. So such leases wait while too many others are hidden.
    pub(super) fn take(&mut self, now: Time, store: &Store) -> Vec<u64> {
        let mut expired = Vec::new();
        let mut waiting = Vec::new();
        let mut removed_keys = 0;
        let mut hidden_leases = store.keys.hidden_leases();
        let (resumed, protected) = self.resumed;
        let grace = tuned!(LeaseGrace, GRACE);
        for (_, renewal) in self.queue.extract_if(..=(now, u64::MAX), |_| true).take(EXAMINED) {
            let Some(id) = store.leases.renewed_by(renewal) else {
                self.deadlines.remove(&renewal);
                continue;
            };
            let mut end_of_grace = resumed.min(self.deadlines[&renewal]) + grace;
            mutate!(self, GraceRepeats => end_of_grace = resumed + grace);
            if renewal <= protected && now < end_of_grace {
                waiting.push((end_of_grace, renewal));
                continue;
            }
            match store.leases.most_keys(id) {
                keys if keys <= store.step_keys.0 => removed_keys += keys,
                _ if hidden_leases < tuned!(HiddenLeases, HIDDEN_LEASES) => hidden_leases += 1,
                _ => {
                    waiting.push((now + RETRY, renewal));
                    continue;
                }
            }
            expired.push(renewal);
            if expired.len().max(removed_keys) >= tuned!(ExpiredLeases, BATCH) {
                break;
            }
        }
        self.queue.extend(waiting);
        expired
    }

    /// Returns the milliseconds that a lease has left.
    pub(super) fn left(&self, now: Time, lease: LeaseResponse, leases: &Leases) -> u64 {
        let deadline = leases.renewal(lease.id).and_then(|renewal| self.deadlines.get(&renewal));
        deadline.map_or(lease.ttl_ms, |deadline| (*deadline - now).as_millis() as u64)
    }

    pub(super) fn check_invariants(&self) {
        assert!(self.queue.len() == self.deadlines.len(), "a deadline is not queued exactly once");
        assert!(self.deadlines.keys().next_back() <= Some(&self.seen), "a renewal would get a second deadline");
        if let Some((time, renewal)) = self.queue.first() {
            assert!(self.deadlines.get(renewal).is_some_and(|deadline| deadline <= time), "a lease would end early");
        }
    }
}

/// Code that only planted bugs call.
impl Expiry {
    pub(super) fn forget(&mut self) {
        *self = Self::new(self.planted);
    }
}

/// The grace period. It is longer than a client's attempt at a node that does not answer.
const GRACE: Duration = Duration::from_secs(3);
const RETRY: Duration = Duration::from_millis(500);
/// The number of leases, or of their keys, that end with one tick, so that clients are served in between.
const BATCH: usize = 4_096;
/// The number of leases with hidden keys at which no more of them expire.
const HIDDEN_LEASES: usize = 64;
/// The number of renewals that get their deadlines with one tick.
const STARTED: usize = 16_384;
/// The number of renewals that one search examines. If half of them are outdated, it keeps up with the new ones.
const EXAMINED: usize = 2 * STARTED;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kv::store::StepKeys;
    use crate::kv::{Command, PutRequest};
    use crate::replicated::StateMachine;

    #[test]
    fn many_leases_end_in_batches_and_none_ends_early() {
        let (mut leases, mut expiry, mut now) = (Leases::default(), Expiry::default(), Time::default());
        (0..STARTED + 10).for_each(|_| assert!(leases.grant(1_000).is_ok()));
        expiry.update(now, &leases);
        assert_eq!(expiry.deadlines.len(), STARTED);
        for tick in 1..=15 {
            now = now + Duration::from_millis(100);
            expiry.update(now, &leases);
            let expired = expiry.expired(now, &Store { leases: leases.clone(), ..Store::default() });
            assert!(expired.len() <= if tick < 10 { 0 } else { BATCH });
            assert!(expired.into_iter().all(|id| leases.revoke(id).is_ok()));
        }
        expiry.update(now, &leases);
        assert_eq!((leases.len(), expiry.queue.len(), expiry.deadlines.len()), (0, 0, 0));
    }

    #[test]
    fn leases_with_many_keys_expire_as_fast_as_they_are_purged_and_delay_no_others() {
        let mut store = Store { step_keys: StepKeys(1), ..Store::default() };
        let (mut expiry, mut now) = (Expiry::default(), Time::default());
        for keys in [2; 200].into_iter().chain([1]) {
            let lease = store.leases.grant(1).unwrap().id;
            for number in 0..keys {
                let key = format!("{lease}/{number}").into();
                store.put(&PutRequest { key, lease, ..PutRequest::default() }, store.revision() + 1);
            }
        }
        expiry.update(now, &store.leases);
        for _ in 0..50 {
            now = now + Duration::from_millis(100);
            store.tick();
            for renewal in expiry.expired(now, &store) {
                store.apply(&Command::Expire(renewal)).unwrap();
            }
            assert!(store.keys.hidden_leases() <= HIDDEN_LEASES && store.leases.get(201).is_err());
        }
        assert_eq!(store.size(), 0);
    }

    /// Returns the seconds after which a lease ends, if outages end at some seconds. It is granted at second 1.
    fn end_of_lease(ttl: u64, outages: &[u64]) -> Option<u64> {
        let (mut store, mut expiry) = (Store::default(), Expiry::new(Planted::none()));
        (0..100).find(|second| {
            let now = Time::default() + Duration::from_secs(*second);
            if *second == 1 {
                store.leases.grant(1_000 * ttl).unwrap();
            }
            if outages.contains(second) {
                expiry.begin_grace(now, &store.leases);
            }
            expiry.update(now, &store.leases);
            !expiry.expired(now, &store).is_empty()
        })
    }

    #[test]
    fn a_lease_lasts_for_the_grace_period_after_an_outage_but_only_once() {
        assert_eq!(end_of_lease(9, &[]), Some(10));
        assert_eq!(end_of_lease(9, &[5]), Some(10));
        assert_eq!(end_of_lease(9, &[9]), Some(12));
        assert_eq!(end_of_lease(9, &(0..100).collect::<Vec<_>>()), Some(13));
        assert_eq!(end_of_lease(1, &[0]), Some(2));
    }

    #[test]
    fn outdated_renewals_are_forgotten_in_steps() {
        let (mut leases, mut expiry, now) = (Leases::default(), Expiry::default(), Time::default());
        (0..EXAMINED + 10).for_each(|_| assert!(leases.grant(1_000).is_ok()));
        (0..3).for_each(|_| expiry.update(now, &leases));
        (2..=leases.len() as u64).for_each(|id| assert!(leases.revoke(id).is_ok()));
        expiry.update(now, &leases);
        assert_eq!(expiry.deadlines.len(), 11);
        expiry.update(now, &leases);
        assert!(expiry.deadlines.keys().eq(&[1]) && expiry.queue.len() == 1);
    }
}

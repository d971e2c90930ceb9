//! The leases in the state machine. It has no clock: the leader proposes their expiry.
//!
//! The keys in a deleted range can belong to millions of leases. So a large deletion is only noted, and
//! [`Leases::purge`] takes its keys out of their leases in steps. Until then, the range is removed from the keys of a
//! lease whenever they are used.

use super::contents::{Map, Seq, compare_by};
use super::keyspace::{Keys, Keyspace, positions};
use super::{
    ANSWER_BYTES, ANSWER_KEYS, CHECKED_ITEMS, KeyRange, KeyValue, LeaseDetails, LeaseResponse, MAX_STORED_COUNTER,
    Rejection,
};
use crate::replicated::Bytes;
use crate::tree::Tree;
use serde::{Deserialize, Serialize, Serializer};
use std::sync::Arc;

/// The leases. All grants and renewals are numbered. The number of its grant is the identifier of a lease, unless
/// its client chooses one.
#[derive(Clone, Default)]
pub(super) struct Leases {
    by_id: Tree<u64, Lease>,
    /// The identifiers by the number of the last renewal.
    ///
    /// Invariant: it has each lease once, under its `renewal`.
    by_renewal: Tree<u64, u64>,
    /// The number of the last grant or renewal.
    ///
    /// Invariant: the `renewal` of each lease is between 1 and this.
    renewals: u64,
    deletions: Deletions,
}

#[derive(Clone, Default)]
struct Lease {
    ttl_ms: u64,
    renewal: u64,
    /// Invariant: unless a deletion is pending, each is a current key of the store that names this lease.
    keys: Keys,
    /// The number of the first deletion whose keys may still be in `keys`.
    next_deletion: u64,
}

/// The large deletions whose keys are not all purged. They are numbered.
#[derive(Clone, Default)]
struct Deletions {
    /// The range of each one, and the keys that are left.
    pending: Tree<u64, (KeyRange, Keys)>,
    next: u64,
}

/// The format of the leases in snapshots.
#[derive(Serialize, Deserialize)]
#[serde(rename = "Leases")]
struct Stored<I> {
    by_id: I,
    by_renewal: Tree<u64, u64>,
    renewals: u64,
}

/// The format of a lease in snapshots.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename = "Lease")]
pub(super) struct StoredLease<K> {
    pub(super) ttl_ms: u64,
    pub(super) renewal: u64,
    pub(super) keys: K,
}

/// The leases of a snapshot, before they get their keys from the keyspace.
#[derive(Deserialize)]
#[serde(transparent)]
pub(super) struct Decoded(Stored<Tree<u64, StoredLease<Vec<Skipped>>>>);

/// The name of a key, which is read and dropped.
#[derive(Clone, Deserialize)]
#[serde(from = "Bytes")]
struct Skipped;

/// Reads.
impl Leases {
    pub(super) fn len(&self) -> usize {
        self.by_id.len()
    }

    pub(super) fn get(&self, id: u64) -> Result<LeaseResponse, Rejection> {
        self.by_id.get(&id).map(|lease| LeaseResponse { id, ttl_ms: lease.ttl_ms }).ok_or(Rejection::LeaseNotFound(id))
    }

    /// Returns a lease as if it had just been renewed.
    pub(super) fn details(&self, id: u64, with_keys: bool) -> Result<LeaseDetails, Rejection> {
        let lease = self.by_id.get(&id).ok_or(Rejection::LeaseNotFound(id))?;
        let keys = if with_keys { self.current(lease).keys } else { Keys::default() };
        if keys.weight().keys > ANSWER_KEYS || keys.weight().key_bytes > ANSWER_BYTES {
            return Err(Rejection::AnswerTooLarge);
        }
        let keys = keys.iter().map(|(key, _)| key.clone()).collect();
        Ok(LeaseDetails { id, granted_ttl_ms: lease.ttl_ms, ttl_ms: lease.ttl_ms, keys })
    }

    /// Returns the keys of a lease. One that does not exist has none.
    pub(super) fn keys(&self, id: u64) -> Keys {
        self.by_id.get(&id).map_or_default(|lease| self.current(lease).keys)
    }

    pub(super) fn ids(&self) -> Result<Vec<u64>, Rejection> {
        (self.len() as u64 <= ANSWER_KEYS)
            .then(|| self.by_id.iter().map(|(id, _)| *id).collect())
            .ok_or(Rejection::AnswerTooLarge)
    }

    /// Returns the number of the last renewal of a lease.
    pub(super) fn renewal(&self, id: u64) -> Option<u64> {
        self.by_id.get(&id).map(|lease| lease.renewal)
    }

    /// Returns the lease whose last renewal has this number.
    pub(super) fn renewed_by(&self, renewal: u64) -> Option<u64> {
        self.by_renewal.get(&renewal).copied()
    }

    /// Returns the numbers of later renewals that are in force, with their times to live.
    pub(super) fn renewals_after(&self, renewal: u64) -> impl Iterator<Item = (u64, u64)> {
        self.by_renewal.iter_from(&(renewal + 1)).map(|(renewal, id)| (*renewal, self.by_id[id].ttl_ms))
    }

    /// Returns the number of keys of a lease, which may include deleted ones.
    pub(super) fn most_keys(&self, id: u64) -> usize {
        self.by_id.get(&id).map_or(0, |lease| lease.keys.len())
    }

    /// Returns the leases in the order of their identifiers, without the first `skipped`.
    pub(super) fn by_id(&self, skipped: usize) -> impl Iterator<Item = (u64, StoredLease<Keys>)> {
        self.by_id.slice(skipped..self.len()).map(|(id, lease)| (*id, self.current(lease)))
    }

    /// Returns the identifiers by the number of the last renewal, and the number of all renewals.
    pub(super) fn by_renewal(&self) -> (&Tree<u64, u64>, u64) {
        (&self.by_renewal, self.renewals)
    }

    /// Returns the number of ranges that each use of a lease's keys may have to remove.
    pub(super) fn pending_deletions(&self) -> usize {
        self.deletions.pending.len()
    }

    pub(super) fn check_invariants(&self, keys: &Keyspace) {
        assert!(self.is_indexed(CHECKED_ITEMS), "the index of renewals does not match the leases");
        if self.pending_deletions() > 0 {
            return;
        }
        for (id, lease) in self.by_id.iter().take(CHECKED_ITEMS) {
            if let Some((key, _)) = lease.keys.at(0) {
                assert!(
                    keys.get(key).is_some_and(|kv| kv.lease == *id),
                    "a lease would delete a key that is not its own"
                );
            }
        }
    }

    /// Returns whether `by_renewal` and `renewals` agree with the first `count` leases.
    fn is_indexed(&self, count: usize) -> bool {
        let is_listed = |(id, lease): (&u64, &Lease)| {
            (1..=self.renewals).contains(&lease.renewal) && self.by_renewal.get(&lease.renewal) == Some(id)
        };
        self.by_renewal.len() == self.len() && self.by_id.iter().take(count).all(is_listed)
    }

    fn current(&self, lease: &Lease) -> StoredLease<Keys> {
        let mut lease = lease.clone();
        self.deletions.apply_to(&mut lease);
        StoredLease { ttl_ms: lease.ttl_ms, renewal: lease.renewal, keys: lease.keys }
    }
}

/// Changes.
impl Leases {
    pub(super) fn grant(&mut self, ttl_ms: u64) -> Result<LeaseResponse, Rejection> {
        // Clients may have chosen the next numbers. They are consecutive as far as their positions are.
        let (first, position) = (self.renewals + 1, self.by_id.rank(&(self.renewals + 1)));
        let is_taken = |count: usize| self.by_id.at(position + count).is_some_and(|(id, _)| id - first == count as u64);
        let (mut taken, mut beyond) = (0, self.len() - position);
        while taken < beyond {
            let middle = taken.midpoint(beyond);
            (taken, beyond) = if is_taken(middle) { (middle + 1, beyond) } else { (taken, middle) };
        }
        self.renewals += taken as u64;
        self.grant_id(self.renewals + 1, ttl_ms)
    }

    /// Makes later grants and renewals get numbers above this one.
    pub(super) fn skip_to(&mut self, number: u64) {
        self.renewals = self.renewals.max(number);
    }

    pub(super) fn grant_id(&mut self, id: u64, ttl_ms: u64) -> Result<LeaseResponse, Rejection> {
        if self.by_id.get(&id).is_some() {
            return Err(Rejection::LeaseExists(id));
        }
        self.by_id.insert(id, Lease { ttl_ms, ..Lease::default() });
        self.renew(id)
    }

    pub(super) fn renew(&mut self, id: u64) -> Result<LeaseResponse, Rejection> {
        let lease = self.by_id.get_mut(&id).ok_or(Rejection::LeaseNotFound(id))?;
        self.renewals += 1;
        self.by_renewal.remove(&std::mem::replace(&mut lease.renewal, self.renewals));
        self.by_renewal.insert(self.renewals, id);
        Ok(LeaseResponse { id, ttl_ms: lease.ttl_ms })
    }

    /// Numbers the last renewals from 1, in the order of the identifiers.
    fn renumber(&mut self) {
        self.by_renewal = (1..).zip(self.by_id.iter().map(|(id, _)| *id)).collect();
        self.renewals = self.len() as u64;
        for (renewal, id) in self.by_renewal.iter() {
            self.by_id.get_mut(id).expect("the lease exists").renewal = *renewal;
        }
    }

    /// Ends a lease, and returns its keys.
    pub(super) fn revoke(&mut self, id: u64) -> Result<Keys, Rejection> {
        let mut lease = self.by_id.remove(&id).ok_or(Rejection::LeaseNotFound(id))?;
        self.by_renewal.remove(&lease.renewal);
        self.deletions.apply_to(&mut lease);
        Ok(lease.keys)
    }

    /// Adds a key to its lease, if it has one.
    pub(super) fn attach(&mut self, kv: &Arc<KeyValue>) {
        if kv.lease != 0
            && let Some(lease) = self.by_id.get_mut(&kv.lease)
        {
            self.deletions.apply_to(lease);
            lease.keys.insert(kv.key.clone(), kv.clone());
        }
    }

    /// Removes a key from its lease, unless the lease has a later version of it.
    pub(super) fn detach(&mut self, kv: &Arc<KeyValue>) {
        if kv.lease != 0
            && let Some(lease) = self.by_id.get_mut(&kv.lease)
            && lease.keys.get(&kv.key).is_some_and(|attached| Arc::ptr_eq(attached, kv))
        {
            lease.keys.remove(&kv.key);
        }
    }

    /// Removes the keys of a deleted range from their leases. If they are more than `at_once`, `purge` does the rest.
    pub(super) fn detach_range(&mut self, range: &KeyRange, deleted: &Keyspace, mut at_once: usize) {
        let keys = deleted.with_hidden();
        if deleted.size().leased == 0 {
            return;
        }
        if keys.len() <= at_once {
            keys.iter().for_each(|(_, kv)| self.detach(kv));
        } else {
            self.deletions.pending.insert(self.deletions.next, (range.clone(), keys.clone()));
            self.deletions.next += 1;
            self.purge(&mut at_once);
        }
    }

    /// Removes deleted keys from their leases, and subtracts their number from the budget.
    pub(super) fn purge(&mut self, budget: &mut usize) {
        while *budget > 0
            && let Some((&number, _)) = self.deletions.pending.at(0)
            && let Some((range, mut keys)) = self.deletions.pending.remove(&number)
        {
            let purged = keys.drain(0..*budget);
            purged.iter().for_each(|(_, kv)| self.detach(kv));
            *budget -= purged.len();
            if !keys.is_empty() {
                self.deletions.pending.insert(number, (range, keys));
            }
        }
    }
}

/// Code that only planted bugs call.
impl Leases {
    pub(super) fn grant_next(&mut self, ttl_ms: u64) -> Result<LeaseResponse, Rejection> {
        self.grant_id(self.renewals + 1, ttl_ms)
    }
}

impl Deletions {
    /// Removes the deleted keys from a lease. It gets no key before that, so all its keys in the ranges are deleted.
    fn apply_to(&self, lease: &mut Lease) {
        for (_, (range, _)) in self.pending.iter_from(&std::mem::replace(&mut lease.next_deletion, self.next)) {
            if lease.keys.is_empty() {
                break;
            }
            lease.keys.drain(positions(&lease.keys, range));
        }
    }
}

impl Decoded {
    /// Returns the leases with the keys that name them. If the numbers of their renewals are inconsistent, which they
    /// are in no snapshot that a store has written, the leases get new ones.
    pub(super) fn with_keys(self, keys: &Keyspace) -> Leases {
        let Stored { by_id, by_renewal, renewals } = self.0;
        let by_id = by_id
            .iter()
            .map(|(id, &StoredLease { ttl_ms, renewal, .. })| (*id, Lease { ttl_ms, renewal, ..Lease::default() }));
        let mut leases = Leases { by_id: by_id.collect(), by_renewal, renewals, deletions: Deletions::default() };
        if renewals > MAX_STORED_COUNTER || !leases.is_indexed(leases.len()) {
            leases.renumber();
        }
        keys.iter().for_each(|kv| leases.attach(kv));
        leases
    }
}

impl From<Bytes> for Skipped {
    fn from(_: Bytes) -> Self {
        Self
    }
}

compare_by!(Leases, |leases| (leases.by_id(0), leases.renewals));

impl Serialize for Leases {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        struct Names(Keys);

        impl Serialize for Names {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                Seq(self.0.len(), || self.0.iter().map(|(key, _)| key)).serialize(serializer)
            }
        }

        let with_names =
            |(id, StoredLease { ttl_ms, renewal, keys })| (id, StoredLease { ttl_ms, renewal, keys: Names(keys) });
        let by_id = Map(self.len(), || self.by_id(0).map(with_names));
        Stored { by_id, by_renewal: self.by_renewal.clone(), renewals: self.renewals }.serialize(serializer)
    }
}

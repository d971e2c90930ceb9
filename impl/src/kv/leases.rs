//! The leases in the state machine. It has no clock: the leader proposes their expiry.

use super::{ANSWER_BYTES, ANSWER_KEYS, LeaseDetails, LeaseResponse, Rejection};
use crate::replicated::Bytes;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The leases. All grants and renewals are numbered. The number of its grant is the identifier of a lease, unless
/// its client chooses one.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) struct Leases {
    by_id: BTreeMap<u64, Lease>,
    /// The identifiers by the number of the last renewal.
    by_renewal: BTreeMap<u64, u64>,
    renewals: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct Lease {
    ttl_ms: u64,
    renewal: u64,
    keys: BTreeSet<Bytes>,
}

impl Leases {
    pub(super) fn len(&self) -> usize {
        self.by_id.len()
    }

    pub(super) fn get(&self, id: u64) -> Result<LeaseResponse, Rejection> {
        self.by_id.get(&id).map(|lease| LeaseResponse { id, ttl_ms: lease.ttl_ms }).ok_or(Rejection::LeaseNotFound(id))
    }

    /// Returns a lease as if it had just been renewed.
    pub(super) fn details(&self, id: u64, with_keys: bool) -> Result<LeaseDetails, Rejection> {
        let Lease { ttl_ms, keys, .. } = self.by_id.get(&id).ok_or(Rejection::LeaseNotFound(id))?;
        let is_too_large =
            || keys.len() as u64 > ANSWER_KEYS || keys.iter().map(|key| key.len() as u64).sum::<u64>() > ANSWER_BYTES;
        if with_keys && is_too_large() {
            return Err(Rejection::AnswerTooLarge);
        }
        let keys = if with_keys { keys.iter().cloned().collect() } else { Vec::new() };
        Ok(LeaseDetails { id, granted_ttl_ms: *ttl_ms, ttl_ms: *ttl_ms, keys })
    }

    pub(super) fn ids(&self) -> Result<Vec<u64>, Rejection> {
        (self.len() as u64 <= ANSWER_KEYS)
            .then(|| self.by_id.keys().copied().collect())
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
        self.by_renewal.range(renewal + 1..).map(|(renewal, id)| (*renewal, self.by_id[id].ttl_ms))
    }

    pub(super) fn grant(&mut self, ttl_ms: u64) -> Result<LeaseResponse, Rejection> {
        while self.by_id.contains_key(&(self.renewals + 1)) {
            self.renewals += 1;
        }
        self.grant_id(self.renewals + 1, ttl_ms)
    }

    pub(super) fn grant_id(&mut self, id: u64, ttl_ms: u64) -> Result<LeaseResponse, Rejection> {
        if self.by_id.contains_key(&id) {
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
        self.get(id)
    }

    /// Ends a lease, and returns its keys.
    pub(super) fn revoke(&mut self, id: u64) -> Result<BTreeSet<Bytes>, Rejection> {
        let lease = self.by_id.remove(&id).ok_or(Rejection::LeaseNotFound(id))?;
        self.by_renewal.remove(&lease.renewal);
        Ok(lease.keys)
    }

    /// Moves a key from one lease to another. Either may be 0.
    pub(super) fn move_key(&mut self, key: &Bytes, from: u64, to: u64) {
        if let Some(lease) = self.by_id.get_mut(&from) {
            lease.keys.remove(key);
        }
        if let Some(lease) = self.by_id.get_mut(&to) {
            lease.keys.insert(key.clone());
        }
    }
}

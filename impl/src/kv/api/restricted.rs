//! Requests with the rights of a role, since version 5. The order of fields is part of the wire format.

use super::transaction::nested;
use super::{KeyRange, Op, Request, RequestOp, Transaction};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A request whose permission depends on the state of the store. The leader checks it, and logs only the inner request.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RestrictedRequest {
    /// The names in the client's certificate, for the text of a denial.
    pub names: String,
    /// The keys that the client may write.
    pub writable: Vec<KeyRange>,
    /// The client's request, which is not restricted itself.
    #[serde(deserialize_with = "nested")]
    pub request: Arc<Request>,
}

impl Request {
    /// Returns the request without the rights that a node has added to it.
    pub(in crate::kv) fn unrestricted(&self) -> &Self {
        if let Self::Restricted(restricted) = self { &restricted.request } else { self }
    }

    /// Returns the leases that the request renews, or to which any of its branches attaches a key.
    pub(in crate::kv) fn used_leases(&self) -> Vec<u64> {
        let mut leases = Vec::new();
        match self {
            Self::LeaseKeepAlive(id) => add_lease(&mut leases, *id),
            Self::Put(put) => add_lease(&mut leases, put.lease),
            Self::Txn(txn) => {
                for op in txn.success.iter().chain(&txn.failure) {
                    if let RequestOp::Put(put) = op {
                        add_lease(&mut leases, put.lease);
                    }
                }
            }
            Self::Transact(transaction) => add_leases_of(&mut leases, transaction),
            _ => {}
        }
        leases
    }
}

fn add_leases_of(leases: &mut Vec<u64>, transaction: &Transaction) {
    for op in transaction.success.iter().chain(&transaction.failure) {
        match op {
            // A put that keeps the lease of its key attaches nothing.
            Op::Put(put) => add_lease(leases, put.lease.unwrap_or(0)),
            Op::Txn(nested) => add_leases_of(leases, nested),
            Op::Range(_) | Op::Delete(_) => {}
        }
    }
}

fn add_lease(leases: &mut Vec<u64>, id: u64) {
    if id != 0 && !leases.contains(&id) {
        leases.push(id);
    }
}

//! Allows a role to revoke a lease if it may write all keys of the lease.
//!
//! The log has no roles, and no command that revokes a lease on a condition. So the check is a linearizable read before
//! the revocation, and a key that joins the lease between the two is deleted unchecked.

use super::{Access, Permissions};
use crate::kv::{ClientError, KeyRange, Rejection, Request, Response, wrong_response};

impl Permissions {
    /// Checks a revocation against the current keys of its lease. `read` executes a request without any check of
    /// rights. It is not called if the keys do not matter.
    ///
    /// # Errors
    /// A denial, which names no key, since the client may not be allowed to read it. Otherwise the error of `read`.
    #[doc(hidden)]
    pub async fn check_revocation<F>(&self, id: u64, read: impl FnOnce(Request) -> F) -> Result<(), ClientError>
    where
        F: Future<Output = Result<Response, ClientError>>,
    {
        if self.check(&Request::LeaseRevoke(id)).is_ok() {
            return Ok(());
        }
        // A role that may not even renew leases must not learn whether this one exists.
        self.check(&Request::LeaseKeepAlive(id))?;
        let keys = match read(Request::LeaseDetails { id, keys: true }).await {
            Ok(Response::LeaseDetails(lease)) => lease.keys,
            Ok(_) => return Err(wrong_response()),
            Err(ClientError::Rejected(Rejection::AnswerTooLarge)) => {
                let action = "revoke a lease with this many keys, which needs the right to write all keys";
                return Ok(self.require(|_| Err(action.to_owned()))?);
            }
            Err(error) => return Err(error),
        };
        Ok(self.require(|holder| {
            if keys.into_iter().all(|key| holder.covers(Access::Write, &KeyRange::key(key))) {
                Ok(())
            } else {
                Err("revoke this lease, which has a key that it may not write".to_owned())
            }
        })?)
    }
}

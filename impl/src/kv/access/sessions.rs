//! Applies the permissions to the calls of a connection, and keeps the sessions of different names apart.
//!
//! Sessions have no owner, and their identifiers are easy to guess. A client that repeated the number of another one's
//! last write would get its answer. One that used the next number would make the other's next write seem done.
//!
//! So the upper half of a write's number is a tag of the certificate's names. A foreign write can then only make a
//! session outdated, and its owner opens another. The same tag is mixed into the identifier that the client sees. So a
//! session is unknown at a node that would number its writes differently, such as one without roles, and no write takes
//! effect twice.

use super::{Permissions, Roles};
use crate::drive::{Answer, Gate, Gates, PendingCheck, Refusal};
use crate::kv::serve::Boxed;
use crate::kv::{Call, ClientError, Outcome, Rejection, Request, Response};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;

/// Calls the node without any check of rights.
type LocalNode = Arc<dyn Fn(Call) -> Boxed<Answer<Outcome>> + Send + Sync>;

struct Guard {
    permissions: Permissions,
    /// The tag, in the upper 32 bits. It is 0 only for nodes.
    tag: u64,
    node: LocalNode,
}

impl Roles {
    pub(in crate::kv) fn gates(self, node: LocalNode) -> Gates<Call, Outcome> {
        Arc::new(move |certificate| {
            let permissions = self.permissions(certificate);
            // All versions of the program must compute the same tags, or an upgrade ends the sessions.
            let tag = permissions.0.as_ref().map_or(0, |(_, names)| crc32fast::hash(names.join(",").as_bytes()).max(1));
            Arc::new(Guard { permissions, tag: u64::from(tag) << 32, node: node.clone() })
        })
    }
}

impl Guard {
    fn check_revocation(&self, id: u64) -> PendingCheck {
        let (permissions, node) = (self.permissions.clone(), self.node.clone());
        let read = move |request: Request| {
            let answer = timeout(READ_TIME, node(request.into()));
            async { Ok(answer.await.unwrap_or(Err(Refusal::Busy))??) }
        };
        Box::pin(async move {
            match permissions.check_revocation(id, read).await {
                // The call may repeat a revocation that has taken effect. Only its session knows the right answer.
                Ok(()) | Err(ClientError::Rejected(Rejection::LeaseNotFound(_))) => Ok(()),
                Err(ClientError::Refused(refusal)) if refusal != Refusal::Unknown => Err(refusal),
                // Only the read has failed, so the revocation has certainly had no effect.
                Err(_) => Err(Refusal::Busy),
            }
        })
    }
}

impl Gate<Call, Outcome> for Guard {
    fn is_operator(&self) -> bool {
        self.permissions.check(&Request::Snapshot).is_ok()
    }

    fn admit(&self, call: &mut Call) -> Result<Option<PendingCheck>, Refusal> {
        let pending = match (self.permissions.check(&call.request), &*call.request) {
            (Ok(()), _) => None,
            (Err(_), Request::LeaseRevoke(id)) => Some(self.check_revocation(*id)),
            (Err(refusal), _) => return Err(refusal),
        };
        if self.tag == 0 {
            return Ok(pending);
        }
        call.session = call.session.map(|(id, number)| match u32::try_from(number) {
            Ok(_) => (id ^ self.tag, number | self.tag),
            Err(_) => (NO_SESSION, 0),
        });
        if let Request::SessionClose(id) = *call.request {
            call.request = Arc::new(Request::SessionClose(id ^ self.tag));
        }
        Ok(pending)
    }

    fn adapt(&self, outcome: &mut Outcome) {
        if let Ok(Response::Session(id)) = outcome {
            *id ^= self.tag;
        }
    }
}

/// An identifier that no session has. A client that has used up its numbers learns that its session has ended.
const NO_SESSION: u64 = u64::MAX;
/// The time for which the read of a lease's keys may hold up the later calls of a connection.
const READ_TIME: Duration = Duration::from_secs(5);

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
use crate::drive::{Answer, Gate, Gates, Refusal};
use crate::kv::{Call, Outcome, Rejection, Request, Response};
use std::sync::Arc;

struct Guard {
    permissions: Permissions,
    /// The tag, in the upper 32 bits. It is 0 only for nodes.
    tag: u64,
}

impl Roles {
    pub(in crate::kv) fn gates(self) -> Gates<Call, Outcome> {
        Arc::new(move |certificate| {
            let permissions = self.permissions(certificate);
            // All versions of the program must compute the same tags, or an upgrade ends the sessions.
            let tag = permissions.0.as_ref().map_or(0, |(_, names)| crc32fast::hash(names.join(",").as_bytes()).max(1));
            Arc::new(Guard { permissions, tag: u64::from(tag) << 32 })
        })
    }
}

impl Gate<Call, Outcome> for Guard {
    fn is_operator(&self) -> bool {
        self.permissions.check(&Request::Snapshot).is_ok()
    }

    fn admit(&self, call: &mut Call) -> Result<(), Refusal> {
        call.request = self.permissions.restrict(call.request.clone())?;
        if self.tag == 0 {
            return Ok(());
        }
        call.session = call.session.map(|(id, number)| match u32::try_from(number) {
            Ok(_) => (id ^ self.tag, number | self.tag),
            Err(_) => (NO_SESSION, 0),
        });
        if let Request::SessionClose(id) = *call.request {
            call.request = Arc::new(Request::SessionClose(id ^ self.tag));
        }
        Ok(())
    }

    fn adapt(&self, answer: &mut Answer<Outcome>) {
        match answer {
            Ok(Ok(Response::Session(id))) => *id ^= self.tag,
            Ok(Err(Rejection::Denied(reason))) => *answer = Err(Refusal::Denied(std::mem::take(reason))),
            _ => {}
        }
    }
}

/// An identifier that no session has. A client that has used up its numbers learns that its session has ended.
const NO_SESSION: u64 = u64::MAX;

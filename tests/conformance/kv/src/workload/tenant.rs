//! A client that has one lease until it ends.

use super::Workload;
use crate::Load;
use crate::recording::Operation;
use proofmark_impl::kv::{KeyRange, Rejection, Request, Response};
use proofmark_impl::locks::service::{self, Acquire, Mode, Ticket};
use std::time::Duration;

/// Takes the lease of keys, or a session with a lock. It then renews it or only looks at it, and finishes at its end.
pub(crate) struct Tenant {
    load: Load,
    ttl: Duration,
    renews: bool,
    /// The request that it repeats.
    repeated: Option<Request>,
}

impl Tenant {
    pub(crate) fn new(load: Load, ttl: Duration, renews: bool) -> Self {
        Self { load, ttl, renews, repeated: None }
    }

    /// Returns whether an operation has given its client a lease.
    pub(crate) fn is_grant(operation: &Operation) -> bool {
        matches!(operation.response(), Some(Response::Lease(_) | Response::Lock(service::Response::Opened(_))))
    }
}

impl Workload for Tenant {
    fn next(&mut self, last: Option<&Operation>, _: bool) -> Option<(Duration, Request)> {
        let ttl_ms = self.ttl.as_millis() as u64;
        match last.and_then(Operation::outcome) {
            Some(Err(Rejection::LeaseNotFound(_)) | Ok(Response::Lock(service::Response::SessionEnded))) => {
                return None;
            }
            Some(Err(Rejection::QuotaExceeded(_))) => {
                return Some((Duration::ZERO, Request::DeleteRange(KeyRange::prefix(""))));
            }
            Some(Ok(Response::Lease(lease))) => {
                let request = if self.renews { Request::LeaseKeepAlive } else { Request::LeaseTimeToLive };
                self.repeated = Some(request(lease.id));
            }
            Some(&Ok(Response::Lock(service::Response::Opened(session)))) => {
                let name = "tenant".to_owned().into();
                let acquire = Acquire { name, mode: Mode::Exclusive, waits: false, lock_delay_ms: 0 };
                // A repeated request for a lock only asks whether the session still has it.
                let look = service::Request::Acquire(Ticket { session, handle: 0, attempt: 1 }, acquire);
                let request = if self.renews { service::Request::KeepAlive(session) } else { look };
                self.repeated = Some(Request::Lock(request));
            }
            _ => {}
        }
        let waited = last.and_then(|last| last.answered()?.checked_sub(last.invoked)).unwrap_or_default();
        Some(match (&self.repeated, self.load) {
            (Some(request), _) => ((self.ttl / 4).saturating_sub(waited), request.clone()),
            (None, Load::Locks) => {
                (Duration::ZERO, Request::Lock(service::Request::Open { nonce: 1, lease_ms: ttl_ms }))
            }
            (None, _) => (Duration::ZERO, Request::LeaseGrant { ttl_ms }),
        })
    }

    fn tries_nodes_in_turn(&self) -> bool {
        true
    }
}

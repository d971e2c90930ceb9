//! A client that holds leases.

use super::{Workload, pick};
use crate::recording::Operation;
use proofmark_conform::sim::SimRng;
use proofmark_impl::kv::{LeaseResponse, PutRequest, Rejection, Request, RequestOp, Response, TxnRequest};
use std::time::Duration;

/// Takes one lease after another, attaches keys to it and renews it. It then revokes the lease or waits for its end.
pub(super) struct Holder {
    rng: SimRng,
    lease: Option<u64>,
    /// The remaining requests for this lease, each with its pause in milliseconds.
    script: std::vec::IntoIter<(u64, Request)>,
}

impl Holder {
    pub(super) fn new(rng: SimRng) -> Self {
        Self { rng, lease: None, script: Vec::new().into_iter() }
    }

    fn begin(&mut self, LeaseResponse { id, ttl_ms }: LeaseResponse) {
        let put = |key: &'static str, lease| PutRequest { key: key.into(), value: format!("lease {id}").into(), lease };
        // Other clients write `c` too, which detaches it. If the lease has ended, neither put may take effect.
        let success = vec![RequestOp::Put(put("a", 0)), RequestOp::Put(put("c", id))];
        let mut script = vec![
            (0, Request::Put(put(pick(&mut self.rng, &["L1", "L2", "L3"]), id))),
            (self.rng.below(20), Request::Txn(TxnRequest { success, ..TxnRequest::default() })),
        ];
        for _ in 0..self.rng.below(4) {
            // A late renewal races with the expiry.
            let pause = if self.rng.per_mille(500) { ttl_ms / 3 } else { ttl_ms + self.rng.below(100) };
            script.extend([(pause, Request::LeaseKeepAlive(id)), (20, Request::LeaseTimeToLive(id))]);
        }
        script.extend(self.rng.per_mille(400).then_some((0, Request::LeaseRevoke(id))));
        (self.lease, self.script) = (Some(id), script.into_iter());
    }
}

impl Workload for Holder {
    fn next(&mut self, last: Option<&Operation>, faults_are_over: bool) -> Option<(Duration, Request)> {
        match last.and_then(Operation::outcome) {
            Some(Ok(Response::Lease(lease))) if self.lease.is_none() => self.begin(*lease),
            Some(Ok(Response::Done) | Err(Rejection::LeaseNotFound(_))) => self.lease = None,
            _ => {}
        }
        let (pause, request) = match self.lease {
            Some(id) => self.script.next().unwrap_or((60, Request::LeaseTimeToLive(id))),
            None if faults_are_over => return None,
            None => {
                let ttl_ms = if self.rng.per_mille(100) { 1 } else { 50 + self.rng.below(350) };
                (self.rng.below(40), Request::LeaseGrant { ttl_ms })
            }
        };
        Some((Duration::from_millis(pause), request))
    }

    fn awaits_expiry(&self) -> bool {
        self.lease.is_some() && self.script.len() == 0
    }
}

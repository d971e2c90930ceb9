//! A client that watches one key after another.

use super::{Family, KEYS};
use crate::recording::Operation;
use crate::workload::{Workload, below, pick};
use proofmark_conform::sim::SimRng;
use proofmark_impl::kv::{KeyRange, Rejection, Request, Response, WatchRequest};
use std::time::Duration;

/// Follows the changes of a register or an account. At times it begins again with another.
pub(crate) struct Watcher {
    rng: SimRng,
    request: WatchRequest,
}

impl Watcher {
    pub(crate) fn new(seed: u64) -> Self {
        let mut rng = SimRng::of(seed, "watcher");
        Self { request: first_request(&mut rng), rng }
    }
}

impl Workload for Watcher {
    fn next(&mut self, last: Option<&Operation>, faults_are_over: bool) -> Option<(Duration, Request)> {
        match last.and_then(Operation::outcome) {
            Some(Ok(_)) if faults_are_over => return None,
            _ if !faults_are_over && self.rng.per_mille(100) => self.request = first_request(&mut self.rng),
            Some(Ok(Response::Watch(response))) => self.request.start_revision = response.next_revision,
            Some(Err(Rejection::Compacted { oldest })) => self.request.start_revision = *oldest,
            _ => {}
        }
        Some((below(&mut self.rng, PACE), Request::Watch(self.request.clone())))
    }
}

fn first_request(rng: &mut SimRng) -> WatchRequest {
    let family = pick(rng, &[Family::Registers, Family::Registers, Family::Accounts]);
    WatchRequest { range: KeyRange::key(family.key(rng.below(KEYS as u64).cast_signed())), start_revision: 1 }
}

/// The longest pause between two requests.
const PACE: Duration = Duration::from_millis(200);

//! The sequential specification that clients rely on.

use super::replica::{Reply, Request};
use proofmark_harness::history::Sequential;

pub struct Register;

impl Sequential for Register {
    type State = u64;
    type Operation = Request;
    type Response = Reply;

    fn initial(&self) -> u64 {
        0
    }

    fn after(&self, current: &u64, request: &Request, reply: Option<&Reply>) -> Option<u64> {
        match (request, reply) {
            (Request::Write { value }, _) => Some(*value),
            (Request::Read { .. }, Some(Reply::Value { value, .. })) if value != current => None,
            (Request::Read { .. }, _) => Some(*current),
        }
    }
}

/// Returns whether a reply belongs to a request.
pub fn answers(request: &Request, reply: &Reply) -> bool {
    match (request, reply) {
        (Request::Write { value }, Reply::Written { value: written }) => value == written,
        (Request::Read { id }, Reply::Value { id: read, .. }) => id == read,
        _ => false,
    }
}

//! Compares the events of watches with the writes and the reads of other clients.

use super::steps::{Effect, Step};
use crate::recording::Operation;
use crate::shards::clients::keys_of;
use crate::shards::decode;
use proofmark_impl::kv::{Event, KeyValue, Rejection, Request, Response, WatchRequest, WatchResponse};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Checks the answers to all watches. Each is for a single key, so its revisions are those of one shard.
pub(super) fn check(operations: &[Operation], effects: &[(usize, Effect)]) -> Result<(), String> {
    let seen: BTreeSet<_> = operations.iter().filter_map(Operation::response).flat_map(keys_of).collect();
    let writes: Vec<_> = effects.iter().flat_map(|(_, effect)| &effect.taken).filter(|step| step.is_write).collect();
    for operation in operations {
        let (Request::Watch(request), Some(outcome)) = (&operation.request, operation.outcome()) else { continue };
        let problem = match outcome {
            Ok(Response::Watch(response)) => find_problem(request, response, &seen, &writes),
            Err(Rejection::Compacted { oldest }) if request.start_revision < *oldest => None,
            _ => Some("a valid request is refused".to_owned()),
        };
        if let Some(problem) = problem {
            return Err(format!("{operation}: {problem}"));
        }
    }
    Ok(())
}

fn find_problem(
    request: &WatchRequest,
    WatchResponse { events, next_revision }: &WatchResponse,
    seen: &BTreeSet<Arc<KeyValue>>,
    writes: &[&Step],
) -> Option<String> {
    let revisions = request.start_revision..*next_revision;
    let is_covered = |kv: &KeyValue| kv.key == request.range.key && revisions.contains(&kv.mod_revision);
    let is_ordered = events.is_sorted_by_key(|event| event.kv().mod_revision);
    if *next_revision < request.start_revision || !is_ordered || !events.iter().all(|event| is_covered(event.kv())) {
        return Some("the events are not those of the key and the revisions, in order".to_owned());
    }
    let mut last_version = None;
    for event in events {
        let value = if let Event::Put(kv) = event { Some(decode(&kv.value)) } else { None };
        if !writes.iter().any(|step| step.family.key(step.number) == request.range.key && step.value == value) {
            return Some(format!("no request has made the change {event:?}"));
        }
        let version = value.map(|_| event.kv().version);
        if version.zip(last_version).is_some_and(|(version, last)| version != last + 1) {
            return Some(format!("{event:?} does not follow from the event before it"));
        }
        last_version = Some(version.unwrap_or(0));
    }
    let missed = seen.iter().find(|kv| is_covered(kv) && !events.contains(&Event::Put(Arc::clone(kv))));
    missed.map(|kv| format!("a read has seen {kv:?}, but there is no event for it"))
}

//! The latest changes of keys, for watches.

use super::keyspace::{Page, size};
use super::{Event, Rejection, WatchRequest, WatchResponse};
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;

/// The events of the latest revisions. It is part of the state machine, so a watch can continue at any node.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) struct History {
    events: VecDeque<Event>,
    bytes: u64,
    /// The oldest revision whose events are all there.
    oldest: u64,
}

impl History {
    /// Returns a history without the revisions up to this one.
    pub(super) fn after(revision: u64) -> Self {
        Self { oldest: revision + 1, ..Self::default() }
    }

    /// Adds an event, and drops the oldest ones beyond `limit` bytes. The latest revision stays whole, so that a large
    /// deletion does not end the watches that are up to date.
    pub(super) fn push(&mut self, event: Event, limit: u64) {
        self.bytes += size(event.kv());
        let latest = event.kv().mod_revision;
        self.events.push_back(event);
        while self.bytes > limit
            && let Some(dropped) = self.events.pop_front_if(|oldest| oldest.kv().mod_revision < latest)
        {
            self.bytes -= size(dropped.kv());
            self.oldest = dropped.kv().mod_revision + 1;
        }
    }

    pub(super) fn oldest(&self) -> u64 {
        self.oldest
    }

    /// Returns the next events of a watch, in a store at `revision`. An answer has all events of a revision or none.
    pub(super) fn watch(&self, watch: &WatchRequest, revision: u64) -> Result<WatchResponse, Rejection> {
        if watch.start_revision < self.oldest {
            return Err(Rejection::Compacted { oldest: self.oldest });
        }
        let first = self.events.partition_point(|event| event.kv().mod_revision < watch.start_revision);
        let (mut events, mut page, mut last) = (Vec::new(), Page::new(0), 0);
        for (scanned, event) in self.events.range(first..).enumerate() {
            let (next_revision, matches) = (event.kv().mod_revision, watch.range.contains(&event.kv().key));
            if (matches && !page.take(event.kv()) || scanned >= SCAN) && next_revision > last {
                return Ok(WatchResponse { events, next_revision });
            }
            events.extend(matches.then(|| event.clone()));
            last = next_revision;
        }
        Ok(WatchResponse { events, next_revision: watch.start_revision.max(revision + 1) })
    }
}

/// The number of events after which an answer ends, also if none matches. It limits the time of a step.
const SCAN: usize = 4_096;

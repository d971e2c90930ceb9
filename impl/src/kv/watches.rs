//! Watches that wait at a node for their next events.
//!
//! A client asks again after each answer. So a slow client takes no memory here, and needs nothing but its next
//! revision to continue at another node.
//!
//! The events of a large deletion are made for each watch anew. So only one watch gets them with each tick.

use super::{Bug, CHECKED_ITEMS, Outcome, Request, Response, Store, WatchRequest};
use crate::Planted;
use crate::replicated::discard;
use proofmark_core::Time;
use std::collections::VecDeque;
use std::time::Duration;

/// The contents of a watch's answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Detail {
    Events,
    /// Each event comes with the key as it was before.
    WithPrevious,
}

/// Invariant: there are at most `MOST` in all.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Watches {
    /// The watches without events, in the order in which they began.
    ///
    /// Invariant: each starts after the store's revision, so it has missed no event.
    waiting: Vec<Watch>,
    /// The watches that wait for their turn, each with the store that has its events.
    large: VecDeque<(Watch, Store)>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Watch {
    id: u64,
    request: WatchRequest,
    detail: Detail,
    deadline: Time,
}

impl Watches {
    pub(super) fn len(&self) -> usize {
        self.waiting.len() + self.large.len()
    }

    pub(super) fn is_full(&self) -> bool {
        self.len() >= tuned!(Watches, MOST)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    /// Returns the answer to a watch, or lets it wait.
    pub(super) fn start(
        &mut self,
        id: u64,
        request: WatchRequest,
        detail: Detail,
        now: Time,
        store: &Store,
    ) -> Option<Outcome> {
        let mut watch = Watch { id, request, detail, deadline: now + tuned!(WatchWait, WAIT) };
        if store.history.has_large_deletion(&watch.request) {
            self.large.push_back((watch, store.clone()));
            return None;
        }
        let outcome = watch.poll(store);
        if outcome.is_none() {
            self.waiting.push(watch);
        }
        outcome
    }

    /// Makes the oldest watch overdue.
    pub(super) fn end_oldest(&mut self, now: Time) {
        if let Some(oldest) = self.waiting.first_mut() {
            oldest.deadline = now;
        }
    }

    /// Removes and returns the watches that have waited long enough.
    pub(super) fn overdue(&mut self, now: Time) -> impl Iterator<Item = (u64, Request)> {
        self.waiting.extract_if(.., move |watch| watch.deadline <= now).map(|watch| (watch.id, watch.to_request()))
    }

    /// Answers the watches that have events.
    pub(super) fn poll(&mut self, store: &Store, planted: Planted<Bug>, mut answer: impl FnMut(u64, Outcome)) {
        let large = self.waiting.extract_if(.., |watch| store.history.has_large_deletion(&watch.request));
        self.large.extend(large.map(|watch| (watch, store.clone())));
        self.waiting.retain_mut(|watch| {
            mutate!(in planted, WatchSkipsEvents => watch.skip_to(store.revision()));
            watch.poll(store).map(|outcome| answer(watch.id, outcome)).is_none()
        });
    }

    /// Answers the next watch of a large deletion.
    pub(super) fn take_turn(&mut self) -> Option<(u64, Outcome)> {
        let (watch, store) = self.large.pop_front()?;
        let outcome = store.read(&watch.to_request());
        discard(store);
        Some((watch.id, outcome))
    }

    pub(super) fn check_invariants(&self, store: &Store) {
        assert!(self.len() <= MOST, "too many watches wait");
        for watch in self.waiting.iter().take(CHECKED_ITEMS) {
            assert!(watch.request.start_revision > store.revision(), "a watch waits for a past revision");
        }
    }
}

impl Watch {
    fn poll(&mut self, store: &Store) -> Option<Outcome> {
        match store.read(&self.to_request()) {
            Ok(Response::Watch(response) | Response::WatchWithPrevious(response, _))
                if response.events.is_empty() && response.next_revision > store.revision() =>
            {
                self.request.start_revision = response.next_revision;
                None
            }
            outcome => Some(outcome),
        }
    }

    fn to_request(&self) -> Request {
        let request = self.request.clone();
        if self.detail == Detail::WithPrevious { Request::WatchWithPrevious(request) } else { Request::Watch(request) }
    }
}

/// Code that only planted bugs call.
impl Watch {
    fn skip_to(&mut self, revision: u64) {
        self.request.start_revision = self.request.start_revision.max(revision);
    }
}

/// The number of waiting watches at which more are refused as busy.
const MOST: usize = 2_048;
/// The time after which a watch is answered without events, which tells its client that the node is up to date.
pub(super) const WAIT: Duration = Duration::from_millis(500);

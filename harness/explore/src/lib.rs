//! The web explorer, in which users step through the states of a model.
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! A [`Walk`] is a type-erased model whose states are explored on demand. [`ExplorerState`] holds the loaded models,
//! and answers requests with the types of [`view`]. The module `server` serves it over HTTP, together with the page.
//!
//! The default feature `server` enables the server and the parts that only it needs: predicates, path searches, graph
//! views, live checks and the `OpenAPI` schemas of the views. Without it, an [`ExplorerState`] still writes pages that
//! open from a file.
//!
//! The feature `light-server` enables the same, but builds faster: it omits the schemas, and CEL's functions for times
//! and regular expressions.

mod compare;
pub mod export;
#[cfg(feature = "light-server")]
mod find;
#[cfg(feature = "light-server")]
mod graph;
#[cfg(feature = "light-server")]
mod live;
mod loaded;
#[cfg(feature = "light-server")]
pub mod predicate;
#[cfg(feature = "light-server")]
pub mod server;
pub mod state;
#[cfg(all(test, feature = "server"))]
mod tests;
pub mod view;

pub use proofmark_check::state_space::{Breadth, Disabled, Edge, StateId, Step, Truth, Walk};
pub use state::ExplorerState;

use proofmark_check::memory;
use std::cell::Cell;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// The reason why a request failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RequestError {
    /// The request is invalid, or names something that the model lacks.
    Wrong(String),
    /// The resource does not exist, or no longer exists.
    Missing(String),
    /// The server cannot handle the request now.
    Busy(String),
    /// A mistake of this program or of the model.
    Broken(String),
}

impl RequestError {
    /// Returns the error for an invalid request.
    pub fn wrong(text: impl Into<String>) -> Self {
        Self::Wrong(text.into())
    }
}

impl fmt::Display for RequestError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Self::Wrong(text) | Self::Missing(text) | Self::Busy(text) | Self::Broken(text)) = self;
        f.write_str(text)
    }
}

impl std::error::Error for RequestError {}

/// Limits on the states, time and memory for one request.
#[derive(Clone, Debug)]
pub struct Budget {
    pub(crate) states: usize,
    until: Instant,
    memory: Option<u64>,
    /// Set when the client has disconnected.
    cancelled: Arc<AtomicBool>,
    /// Number of calls of `is_spent`.
    polls: Cell<u32>,
}

impl Budget {
    /// Returns a budget of this number of states and this time. Setting `cancelled` ends it early.
    pub fn new(states: usize, time: Duration, cancelled: Arc<AtomicBool>) -> Self {
        let now = Instant::now();
        Self {
            states,
            until: now.checked_add(time).unwrap_or(now),
            memory: memory::safe_share(),
            cancelled,
            polls: Cell::new(0),
        }
    }

    /// Returns whether the time is up or the request was cancelled.
    pub(crate) fn is_expired(&self) -> bool {
        Instant::now() >= self.until || self.cancelled.load(Ordering::Relaxed)
    }

    /// Returns whether a search that has found `met` states must stop.
    pub(crate) fn is_spent(&self, met: usize, walk: &Walk) -> bool {
        // The memory is asked now and then only.
        let polls = self.polls.replace(self.polls.get().wrapping_add(1));
        let is_full = polls.is_multiple_of(4096) && !self.has_room(walk);
        met >= self.states || walk.met() >= MAX_STATES || is_full || self.is_expired()
    }

    /// Returns whether there is memory for more states.
    pub(crate) fn has_room(&self, walk: &Walk) -> bool {
        walk.met() < MAX_STATES && self.memory.is_none_or(|most| memory::resident() <= most)
    }
}

/// Exclusive access to a walk. A long search releases it regularly for other requests, which share the explored states.
pub type WalkGuard<'a> = parking_lot::MutexGuard<'a, Walk>;

/// The state of that name.
pub(crate) fn known(walk: &Walk, name: &str) -> Result<StateId, RequestError> {
    let fingerprint = view::fingerprint_in(name)
        .ok_or_else(|| RequestError::Wrong(format!("invalid state `{name}`: write its 16 hexadecimal digits")))?;
    walk.find(fingerprint)
        .ok_or_else(|| RequestError::Missing(format!("unknown state {name}: follow the path to it again")))
}

/// Maximum number of states that are kept for one case. Large states need several gigabytes at this limit.
const MAX_STATES: usize = 4_000_000;

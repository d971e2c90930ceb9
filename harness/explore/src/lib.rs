//! Models to be walked through, state by state, by people who look: the web explorer.
//!
//! A [`Walk`] is a model whose states were met one after the other, with its type forgotten. A [`ExplorerState`] has the cases
//! that are open, and answers in the words of [`view`]. The module `server` puts that on the network, with the page.
//!
//! The default feature `server` enables the server and what only it needs: predicates, path searches, graph views, live
//! checks and the `OpenAPI` schemas of the views. Without it, a [`ExplorerState`] still writes pages that open from a file.

pub mod compare;
pub mod export;
#[cfg(feature = "server")]
pub mod find;
#[cfg(feature = "server")]
pub mod graph;
#[cfg(feature = "server")]
pub mod live;
pub mod loaded;
#[cfg(feature = "server")]
pub mod predicate;
#[cfg(feature = "server")]
pub mod server;
pub mod state;
#[cfg(all(test, feature = "server"))]
mod tests;
pub mod view;

pub use proofmark_check::walk::{Breadth, Disabled, Edge, Space, StateId, Step, Truth, Walk};
pub use state::ExplorerState;

use proofmark_check::memory;
use std::cell::Cell;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// Why something is not answered.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RequestError {
    /// What was asked is wrong, or the model has no such thing.
    Wrong(String),
    /// It is not there, or not any more.
    Missing(String),
    /// It cannot be done now.
    Busy(String),
    /// A mistake of this program or of the model.
    Broken(String),
}

impl RequestError {
    /// What was asked is wrong.
    pub fn wrong(text: impl Into<String>) -> Self {
        Self::Wrong(text.into())
    }
}

impl fmt::Display for RequestError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            RequestError::Wrong(text)
            | RequestError::Missing(text)
            | RequestError::Busy(text)
            | RequestError::Broken(text) => {
                write!(f, "{text}")
            }
        }
    }
}

impl std::error::Error for RequestError {}

/// How much may be looked at for one answer.
#[derive(Clone, Debug)]
pub struct Budget {
    pub(crate) states: usize,
    until: Instant,
    memory: Option<u64>,
    /// Whoever asked has gone.
    cancelled: Arc<AtomicBool>,
    /// How often it was asked.
    polls: Cell<u32>,
}

impl Budget {
    /// So many states and so much time.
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

    /// Whether the time is over, or whoever asked has gone.
    pub(crate) fn is_expired(&self) -> bool {
        Instant::now() >= self.until || self.cancelled.load(Ordering::Relaxed)
    }

    /// Whether no more is to be looked at, so many states having been met.
    pub(crate) fn is_spent(&self, met: usize, walk: &dyn Walk) -> bool {
        // The memory is asked now and then only.
        let polls = self.polls.replace(self.polls.get().wrapping_add(1));
        let is_full = polls.is_multiple_of(4096) && self.memory.is_some_and(|most| memory::resident() > most);
        met >= self.states || walk.met() >= MAX_STATES || is_full || self.is_expired()
    }
}

/// A walk while somebody uses it. Whoever uses it long lets others in between: what they meet is met for all.
pub type WalkGuard<'a> = parking_lot::MutexGuard<'a, Box<dyn Walk>>;

/// The state of that name.
pub(crate) fn known(walk: &dyn Walk, name: &str) -> Result<StateId, RequestError> {
    let fingerprint = view::fingerprint_in(name)
        .ok_or_else(|| RequestError::Wrong(format!("invalid state `{name}`: write its 16 hexadecimal digits")))?;
    walk.find(fingerprint)
        .ok_or_else(|| RequestError::Missing(format!("unknown state {name}: follow the path to it again")))
}

/// States that are kept of one case, at the most: some gigabytes where states are large.
const MAX_STATES: usize = 4_000_000;

// Former names, which released programs use.
#[doc(hidden)]
pub use self::{ExplorerState as Desk, RequestError as Refused, WalkGuard as Leased, loaded as open, state as desk};

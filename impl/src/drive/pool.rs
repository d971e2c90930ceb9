//! A limit on the number of connections of one kind. When it is reached, idle connections make room for new ones.

use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore};
use tokio::time::Instant;

/// The slots for connections of one kind.
pub(super) struct Pool {
    /// The kind of connection, in the plural, for messages.
    kind: &'static str,
    limit: usize,
    /// The idle time after which a connection can be evicted.
    grace: Duration,
    free: Arc<Semaphore>,
    state: Mutex<State>,
    evictions: metrics::Counter,
}

#[derive(Default)]
struct State {
    last_id: u64,
    /// The connections that have a slot and are not being evicted.
    connections: BTreeMap<u64, Arc<Activity>>,
    last_warning: Option<Instant>,
}

struct Activity {
    last: Mutex<Instant>,
    evicted: Notify,
}

/// The slot of a connection. Drop it after the socket, so that the pool limits the file descriptors too.
pub(super) struct Slot {
    pool: Arc<Pool>,
    id: u64,
    activity: Arc<Activity>,
    _permit: OwnedSemaphorePermit,
}

impl Pool {
    pub(super) fn new(kind: &'static str, limit: usize, grace: Duration) -> Arc<Self> {
        let (free, evictions) = (Arc::new(Semaphore::new(limit)), metrics::counter!(EVICTIONS));
        Arc::new(Self { kind, limit, grace, free, state: Mutex::default(), evictions })
    }

    /// Takes a free slot, or that of the connection that has been idle the longest. Fails if all are active.
    pub(super) async fn try_enter(self: &Arc<Self>) -> Result<Slot, String> {
        let permit = match self.free.clone().try_acquire_owned() {
            Ok(permit) => permit,
            // The semaphore is fair, so no later caller can take the slot that this eviction frees.
            Err(_) if self.evict() => self.next_permit().await,
            Err(_) => return Err(format!("the node is busy: it has {} {}", self.limit, self.kind)),
        };
        Ok(self.occupy(permit))
    }

    /// Takes a slot. If all connections are active, it waits until one ends or becomes idle.
    pub(super) async fn enter(self: &Arc<Self>) -> Slot {
        loop {
            if let Ok(slot) = self.try_enter().await {
                return slot;
            }
            if let Ok(permit) = tokio::time::timeout(self.grace / 8, self.next_permit()).await {
                return self.occupy(permit);
            }
        }
    }

    async fn next_permit(&self) -> OwnedSemaphorePermit {
        self.free.clone().acquire_owned().await.expect("the semaphore is never closed")
    }

    fn occupy(self: &Arc<Self>, permit: OwnedSemaphorePermit) -> Slot {
        let activity = Arc::new(Activity { last: Mutex::new(Instant::now()), evicted: Notify::new() });
        let State { last_id, connections, .. } = &mut *self.state.lock();
        *last_id += 1;
        connections.insert(*last_id, activity.clone());
        Slot { pool: self.clone(), id: *last_id, activity, _permit: permit }
    }

    /// Tells the connection that has been idle the longest to close, if its grace time is over. Returns whether it is.
    fn evict(&self) -> bool {
        let State { connections, last_warning, .. } = &mut *self.state.lock();
        let oldest = connections.iter().map(|(id, activity)| (*activity.last.lock(), *id)).min();
        let idle = oldest.filter(|(last, _)| last.elapsed() >= self.grace);
        let Some(activity) = idle.and_then(|(_, id)| connections.remove(&id)) else { return false };
        activity.evicted.notify_one();
        self.evictions.increment(1);
        if last_warning.is_none_or(|at| at.elapsed() >= WARNING_PERIOD) {
            *last_warning = Some(Instant::now());
            tracing::warn!("the limit of {} {} is reached; closing idle connections", self.limit, self.kind);
        }
        true
    }
}

impl Slot {
    /// Records that the connection is active.
    pub(super) fn touch(&self) {
        *self.activity.last.lock() = Instant::now();
    }

    /// Runs the work that owns the socket, until it ends or the connection is evicted.
    pub(super) async fn run<T>(&self, work: impl Future<Output = io::Result<T>>) -> io::Result<T> {
        tokio::select! {
            biased;
            result = work => result,
            () = self.activity.evicted.notified() => {
                Err(io::Error::new(ErrorKind::ConnectionAborted, "it was idle, and another connection needed its slot"))
            }
        }
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        self.pool.state.lock().connections.remove(&self.id);
    }
}

const EVICTIONS: &str = "proofmark_evicted_connections_total";
/// The shortest time between two warnings of a pool, so that a flood of connections does not fill the disk.
const WARNING_PERIOD: Duration = Duration::from_secs(10);

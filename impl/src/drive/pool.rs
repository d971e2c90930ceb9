//! A limit on the number of connections of one kind. When it is reached, idle connections make room for new ones.
//!
//! This module is for the listeners of our own programs, and may change in any release.

use super::host::{Listener, Stream};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore};
use tokio::task::JoinSet;
use tokio::time::Instant;
use tracing::Instrument;

/// The slots for connections of one kind.
pub struct Pool {
    /// The kind of connection, in the plural, for messages.
    kind: &'static str,
    limit: usize,
    /// The idle time after which a connection can be evicted.
    grace: Duration,
    free: Arc<Semaphore>,
    state: Mutex<State>,
    open: metrics::Gauge,
    evictions: metrics::Counter,
    refusals: metrics::Counter,
}

#[derive(Default)]
struct State {
    last_id: u64,
    /// The connections that have a slot and are not being evicted.
    connections: BTreeMap<u64, Arc<Activity>>,
    /// The times of the last warnings.
    warned_of_eviction: Option<Instant>,
    warned_of_refusal: Option<Instant>,
}

struct Activity {
    /// The time of the last activity, and the number of [`Busy`] guards.
    state: Mutex<(Instant, usize)>,
    evicted: Notify,
}

/// The slot of a connection. Drop it after the socket, so that the pool limits the file descriptors too.
pub struct Slot {
    pool: Arc<Pool>,
    id: u64,
    activity: Arc<Activity>,
    _permit: OwnedSemaphorePermit,
}

/// Keeps a connection from being evicted, however long it is silent.
pub struct Busy(Arc<Activity>);

/// The recent warnings of a listener. A client that is set up wrongly fails in the same way many times a second.
#[derive(Default)]
pub struct Warnings(Mutex<BTreeMap<String, Instant>>);

impl Pool {
    /// Returns an empty pool. `label` names it in the metrics, and `kind` in messages.
    pub fn new(label: &'static str, kind: &'static str, limit: usize, grace: Duration) -> Arc<Self> {
        metrics::gauge!("proofmark_connections_limit", "kind" => label).set(limit as f64);
        Arc::new(Self {
            kind,
            limit,
            grace,
            free: Arc::new(Semaphore::new(limit)),
            state: Mutex::default(),
            open: metrics::gauge!("proofmark_connections", "kind" => label),
            evictions: metrics::counter!("proofmark_evicted_connections_total"),
            refusals: metrics::counter!("proofmark_refused_connections_total", "kind" => label),
        })
    }

    /// Returns a pool for connections whose other side has not introduced itself yet.
    pub fn for_handshakes(label: &'static str, kind: &'static str, limit: usize) -> Arc<Self> {
        Self::new(label, kind, limit, HANDSHAKE_GRACE_PER_SLOT * limit.clamp(1, 256) as u32)
    }

    /// Accepts connections, and serves each in a task of its own once it has a slot. Dropping the future closes all.
    pub async fn accept<F>(self: Arc<Self>, listener: Box<dyn Listener>, serve: impl Fn(Box<dyn Stream>, Slot) -> F)
    where
        F: Future<Output = ()> + Send + 'static,
    {
        let mut connections = JoinSet::new();
        loop {
            while connections.try_join_next().is_some() {}
            match listener.accept().await {
                Ok((stream, from)) => {
                    let slot = self.enter().await;
                    connections.spawn(serve(stream, slot).instrument(tracing::info_span!("connection", %from)));
                }
                Err(error) => {
                    tracing::warn!("cannot accept a connection: {error}");
                    tokio::time::sleep(Duration::from_millis(100)).await;
                }
            }
        }
    }

    /// Takes a free slot, or that of the connection that has been idle the longest. Returns `None` if all are active.
    pub async fn try_enter(self: &Arc<Self>) -> Option<Slot> {
        let permit = match self.free.clone().try_acquire_owned() {
            Ok(permit) => permit,
            // The semaphore is fair, so no later caller can take the slot that this eviction frees.
            Err(_) if self.evict() => self.next_permit().await,
            Err(_) => return None,
        };
        Some(self.occupy(permit))
    }

    /// Counts a connection that has found no slot, and returns the reason to give it.
    pub fn refuse(&self) -> String {
        let Self { limit, kind, .. } = self;
        self.refusals.increment(1);
        if is_due(&mut self.state.lock().warned_of_refusal) {
            tracing::warn!("the limit of {limit} {kind} is reached, and none is idle; refusing new ones");
        }
        format!("the node is busy: it has {limit} {kind}, which is its limit, and none is idle")
    }

    /// Takes a slot. If all connections are active, it waits until one ends or becomes idle.
    async fn enter(self: &Arc<Self>) -> Slot {
        loop {
            if let Some(slot) = self.try_enter().await {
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
        let activity = Arc::new(Activity { state: Mutex::new((Instant::now(), 0)), evicted: Notify::new() });
        let State { last_id, connections, .. } = &mut *self.state.lock();
        *last_id += 1;
        connections.insert(*last_id, activity.clone());
        self.open.increment(1);
        Slot { pool: self.clone(), id: *last_id, activity, _permit: permit }
    }

    /// Tells the connection that has been idle the longest to close, if its grace time is over. Returns whether it is.
    fn evict(&self) -> bool {
        let State { connections, warned_of_eviction, .. } = &mut *self.state.lock();
        let oldest = connections.iter().filter_map(|(id, activity)| Some((activity.idle_since()?, *id))).min();
        let idle = oldest.filter(|(last, _)| last.elapsed() >= self.grace);
        let Some(activity) = idle.and_then(|(_, id)| connections.remove(&id)) else { return false };
        activity.evicted.notify_one();
        self.evictions.increment(1);
        if is_due(warned_of_eviction) {
            tracing::warn!("the limit of {} {} is reached; closing idle connections", self.limit, self.kind);
        }
        true
    }
}

impl Activity {
    fn idle_since(&self) -> Option<Instant> {
        let (last, guards) = *self.state.lock();
        (guards == 0).then_some(last)
    }
}

impl Slot {
    /// Records that the connection is active.
    pub fn touch(&self) {
        self.activity.state.lock().0 = Instant::now();
    }

    /// Counts the connection as active until the result is dropped.
    pub fn busy(&self) -> Busy {
        self.activity.state.lock().1 += 1;
        Busy(self.activity.clone())
    }

    /// Runs the work that owns the socket.
    ///
    /// # Errors
    /// If the work fails, or the connection is evicted.
    pub async fn run<T>(&self, work: impl Future<Output = io::Result<T>>) -> io::Result<T> {
        tokio::select! {
            biased;
            result = work => result,
            () = self.activity.evicted.notified() => {
                Err(io::Error::new(ErrorKind::ConnectionAborted, "it was idle, and another connection needed its slot"))
            }
        }
    }
}

impl Warnings {
    /// Logs a message as a warning, or for debugging if the same one was a warning a few seconds ago.
    pub fn log(&self, message: String) {
        let mut recent = self.0.lock();
        recent.retain(|_, at| at.elapsed() < WARNING_PERIOD);
        if recent.contains_key(&message) {
            return tracing::debug!("{message}");
        }
        tracing::warn!("{message}");
        if recent.len() < RECENT_WARNINGS {
            recent.insert(message, Instant::now());
        }
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        self.pool.state.lock().connections.remove(&self.id);
        self.pool.open.decrement(1);
    }
}

impl Drop for Busy {
    fn drop(&mut self) {
        let mut state = self.0.state.lock();
        *state = (Instant::now(), state.1 - 1);
    }
}

/// Returns whether a warning may be repeated now, and if so, records that.
fn is_due(last: &mut Option<Instant>) -> bool {
    let is_due = last.is_none_or(|at| at.elapsed() >= WARNING_PERIOD);
    if is_due {
        *last = Some(Instant::now());
    }
    is_due
}

/// The age at which a handshake gives way to a new one, divided by their limit. So with any limit, 250 connections per
/// second leave the kernel's queue of 128, and a peer does not wait there for long.
const HANDSHAKE_GRACE_PER_SLOT: Duration = Duration::from_millis(4);
/// The shortest time between two like warnings of a pool, so that a flood of connections does not fill the disk.
const WARNING_PERIOD: Duration = Duration::from_secs(10);
/// The number of different warnings that a listener remembers.
const RECENT_WARNINGS: usize = 32;

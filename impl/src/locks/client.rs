//! The async client of the lock service, which every cluster of the [store](crate::kv) runs.
//!
//! ```no_run
//! # async fn work(_sequencer: u64) {}
//! # async fn example() -> Result<(), proofmark_impl::locks::client::Error> {
//! use proofmark_impl::locks::client::{Client, Options};
//!
//! let client = Client::connect(["127.0.0.1:7001", "127.0.0.1:7002"], Options::default()).await?;
//! let guard = client.lock("nightly-report").await?;
//! tokio::select! {
//!     biased;
//!     status = guard.endangered() => eprintln!("stopped, the lock is {status:?}"),
//!     () = work(guard.sequencer()) => {}
//! }
//! guard.release().await?;
//! # Ok(()) }
//! ```

mod clock;
mod guard;
mod keeper;

pub use super::service::{Holders, Issuer, Mode, Status, View};
pub use guard::Guard;

use super::service::{Acquire, Bug, HANDLES, Request, Response, Session};
use crate::drive::host;
use crate::{Planted, kv};
use keeper::{Keeper, OnTimeout};
use std::hash::{BuildHasher, RandomState};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep_until, timeout};

/// A session with the lock service. A task renews its lease until all clones and guards are dropped.
///
/// Locks are not reentrant: a second request for the same lock waits for the first, also within one session. Once the
/// session is lost, all requests fail; connect again.
#[derive(Clone)]
pub struct Client {
    keeper: Arc<Keeper>,
    /// The task closes the session when this is dropped.
    _alive: Arc<oneshot::Sender<()>>,
}

/// The settings of a session.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Options {
    /// The time after its last renewal at which the session expires. The default is 10 seconds.
    pub lease: Duration,
    /// The time in jeopardy after which the client gives the session up. The default is 45 seconds.
    pub grace: Duration,
    /// The certificates and timeouts.
    pub network: kv::ClientOptions,
    /// The planted bug.
    pub planted: Planted<Bug>,
}

/// The settings of a request for a lock. The default is to wait for exclusive mode, without a lock-delay.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct LockOptions {
    /// The mode.
    pub mode: Mode,
    /// The longest wait for a lock that is taken. With zero, the request does not join the queue.
    pub wait: Option<Duration>,
    /// The time for which nobody gets the lock if the session expires while it holds it. This gives late writes time to
    /// arrive at a resource that has no [fence](super::fence).
    pub lock_delay: Duration,
}

/// The reason why a call has failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The lock was not granted in time.
    #[error("the lock is taken")]
    Taken,
    /// The session has expired or was closed. The request may have taken effect before that.
    #[error("the session is lost")]
    SessionLost,
    /// An argument is wrong, or beyond a limit.
    #[error("{0}")]
    Invalid(String),
    /// The service has too many sessions, requests for locks, or data.
    #[error("the lock service is full; close some sessions, or clear the data of some locks")]
    Full,
    /// The cluster is unavailable, or has rejected the request. After [`kv::ClientError::Unknown`], the request may
    /// have taken effect, or still do so.
    #[error(transparent)]
    Cluster(#[from] kv::ClientError),
}

/// The states of a lock. It needs no session.
pub struct Watcher {
    cluster: kv::Client,
    request: Request,
}

type Result<T> = std::result::Result<T, Error>;

impl Default for Options {
    fn default() -> Self {
        let (lease, grace) = (Duration::from_secs(10), Duration::from_secs(45));
        Self { lease, grace, network: kv::ClientOptions::default(), planted: Planted::none() }
    }
}

#[expect(clippy::missing_errors_doc, reason = "all calls fail in the ways that `Error` describes")]
impl Client {
    /// Opens a session with the cluster that has a node at one of these addresses.
    pub async fn connect(endpoints: impl IntoIterator<Item = impl Into<String>>, options: Options) -> Result<Self> {
        let Options { lease, grace, mut network, planted } = options;
        // A leader that does not answer must not use up the lease.
        network.attempt_timeout = network.attempt_timeout.min((lease / 8).max(Duration::from_millis(250)));
        let (cluster, sent) = (kv::Client::new(endpoints, network), clock::now());
        let open = Request::Open { nonce: nonce(), lease_ms: millis(lease) };
        let id = match call(&cluster, open).await? {
            Response::Opened(id) => id,
            other => return Err(failure(&other)),
        };
        let keeper = Arc::new(Keeper::new(cluster, Session::new(id, sent, lease, grace, planted), planted));
        let (alive, dropped) = oneshot::channel();
        tokio::spawn(keeper.clone().run(dropped));
        Ok(Self { keeper, _alive: Arc::new(alive) })
    }

    /// Waits for a lock in exclusive mode. Dropping the future leaves the queue.
    pub async fn lock(&self, name: &str) -> Result<Guard> {
        self.lock_with(name, LockOptions::default()).await
    }

    /// Takes a lock in exclusive mode, or fails with [`Error::Taken`].
    pub async fn try_lock(&self, name: &str) -> Result<Guard> {
        self.lock_with(name, LockOptions { wait: Some(Duration::ZERO), ..LockOptions::default() }).await
    }

    /// Asks for a lock. Requests are served in their order. Dropping the future leaves the queue.
    ///
    /// A request that fails is withdrawn in the background. Until then, it may hold the lock or wait for it.
    pub async fn lock_with(&self, name: &str, options: LockOptions) -> Result<Guard> {
        let acquire = options.request(name);
        acquire.validate().map_err(Error::Invalid)?;
        let Some(limit) = options.wait.filter(|_| acquire.waits) else { return self.acquire(acquire).await };
        // A free lock is granted even if that takes longer than the limit.
        let start = Instant::now();
        match self.acquire(Acquire { waits: false, ..acquire.clone() }).await {
            Err(Error::Taken) => {}
            // A cluster that renews the lease can still be too busy for this request, as after a restore.
            Err(Error::Cluster(kv::ClientError::Unavailable(_)))
                if self.status() == Status::Held && start.elapsed() < limit => {}
            result => return result,
        }
        timeout(limit.saturating_sub(start.elapsed()), self.acquire(acquire)).await.map_err(|_| {
            match self.status() {
                Status::Held => Error::Taken,
                _ => kv::ClientError::Unknown("the lease was not renewed during the wait".to_owned()).into(),
            }
        })?
    }

    /// Returns the state of the session's lease.
    pub fn status(&self) -> Status {
        self.keeper.status()
    }

    /// Asks the cluster for its identity, which a [fence](super::fence::Fence::for_lock) records.
    pub async fn issuer(&self) -> Result<Issuer> {
        Ok(self.keeper.cluster.issuer().await?)
    }

    /// Returns a watcher of a lock.
    pub fn watch(&self, name: &str) -> Watcher {
        Watcher::new(self.keeper.cluster.clone(), name)
    }

    /// Ends the session, and releases all its locks at once. Their guards report that they are lost.
    pub async fn close(self) -> Result<()> {
        self.keeper.close().await
    }

    async fn acquire(&self, acquire: Acquire) -> Result<Guard> {
        let ticket = loop {
            self.keeper.until_held().await?;
            let (mut session, now) = (self.keeper.session.lock(), clock::now());
            if let Some(ticket) = session.acquire(now, acquire.clone()) {
                break ticket;
            } else if session.status(now) == Status::Held {
                return Err(Error::Invalid(format!("a session can hold or wait for {HANDLES} locks at a time")));
            }
        };
        // From here on, dropping the guard withdraws the request.
        let mut guard = Guard::new(self.clone(), ticket);
        let on_timeout = if acquire.waits { OnTimeout::Retry } else { OnTimeout::Fail };
        match self.keeper.complete(ticket, on_timeout).await? {
            Response::Granted { sequencer, data } => guard.grant(sequencer, data),
            Response::Over if acquire.waits => return Err(Error::Full),
            other => return Err(failure(&other)),
        }
        mutate!(self.keeper, ReturnsLapsedLock => return Ok(guard));
        // The grant may have been delayed for longer than the lease.
        self.keeper.until_held().await?;
        Ok(guard)
    }
}

impl LockOptions {
    /// Returns the parameters of the request for a lock.
    pub fn request(&self, name: &str) -> Acquire {
        let waits = self.wait != Some(Duration::ZERO);
        Acquire { name: name.into(), mode: self.mode, waits, lock_delay_ms: millis(self.lock_delay) }
    }
}

impl Watcher {
    /// Returns a watcher of a lock.
    pub fn new(cluster: kv::Client, name: &str) -> Self {
        Self { cluster, request: Request::Read(name.into()) }
    }

    /// Returns the current state at first, and then waits for one that differs. States never go back in time, but those
    /// between two calls are skipped. It is safe to cancel, and to call again after an error.
    ///
    /// # Errors
    /// If the name is invalid, or the cluster is unavailable.
    pub async fn next(&mut self) -> Result<View> {
        loop {
            let next_poll = Instant::now() + POLL;
            match call(&self.cluster, self.request.clone()).await? {
                Response::View(view) => {
                    self.request = Request::Watch(view.clone());
                    return Ok(view);
                }
                Response::Unchanged(_) => sleep_until(next_poll).await,
                other => return Err(failure(&other)),
            }
        }
    }
}

/// Sends a request, and repeats it until the client's timeout.
async fn call(cluster: &kv::Client, request: Request) -> Result<Response> {
    request.validate().map_err(Error::Invalid)?;
    match cluster.call(kv::Request::Lock(request)).await? {
        kv::Response::Lock(response) => Ok(response),
        _ => Err(kv::wrong_response().into()),
    }
}

/// Returns the error for a response that is not a success.
fn failure(response: &Response) -> Error {
    match response {
        Response::Over => Error::Taken,
        Response::SessionEnded => Error::SessionLost,
        Response::Full => Error::Full,
        _ => kv::wrong_response().into(),
    }
}

/// Returns a number that other clients cannot guess, since it is all that keeps them from using a session.
fn nonce() -> u64 {
    // A simulation must be repeatable.
    if host::simulated().is_some() { fastrand::u64(..) } else { RandomState::new().hash_one(()) }
}

/// Rounds up, so that the service never counts less than the client.
fn millis(duration: Duration) -> u64 {
    duration.as_nanos().div_ceil(1_000_000).try_into().unwrap_or(u64::MAX)
}

/// The shortest time between two requests of a waiter or watcher. The leader normally holds each back for longer.
const POLL: Duration = Duration::from_millis(250);

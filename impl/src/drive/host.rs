//! The calls by which the driver and the clients reach the operating system, and their replacement in a simulation.
//!
//! A simulation runs all its hosts on one thread, so the replacement belongs to the thread, like tokio's runtime. It
//! also pauses tokio's clock, seeds `fastrand`, and gives the log a [file system](crate::wal::FileSystem). Code that
//! it runs must have no other source of nondeterminism: no `select!` without `biased`, no `std::time::Instant`, and no
//! hash map with a random state.
//!
//! This module is for our own tests, and may change in any release.

use super::wire::configure;
use std::cell::Cell;
use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::thread::{self, JoinHandle};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpListener;

/// The simulated host whose task is running.
pub trait Host: Sync {
    /// Connects to `host:port`.
    fn connect<'a>(&self, address: &'a str) -> IoFuture<'a, Box<dyn Stream>>;

    /// Listens on `host:port`.
    fn bind<'a>(&self, address: &'a str) -> IoFuture<'a, Box<dyn Listener>>;

    /// Returns the time that the next sync of the log takes.
    fn sync_time(&self) -> Duration;

    /// Returns the time by a clock that keeps running while the host is suspended.
    fn uptime(&self) -> Duration;
}

/// A listening socket.
pub trait Listener: Send + Sync {
    /// Waits for a connection, and returns it with the address of the other side.
    fn accept(&self) -> IoFuture<'_, (Box<dyn Stream>, SocketAddr)>;

    /// Returns the address on this machine. A simulated listener has none, so nobody outside can reach it.
    ///
    /// # Errors
    /// If the operating system does not tell it.
    fn real_address(&self) -> io::Result<Option<SocketAddr>> {
        Ok(None)
    }
}

/// A connection with or without TLS.
pub trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

/// An operation on a socket.
pub type IoFuture<'a, T> = Pin<Box<dyn Future<Output = io::Result<T>> + Send + 'a>>;

/// A job that has a thread of its own. In a simulation, it runs when it is joined.
pub(super) enum Background<T> {
    Thread(JoinHandle<T>),
    Deferred(Box<dyn FnOnce() -> T + Send>),
}

/// Makes all nodes and clients on this thread use `host`. They then start no threads.
pub fn simulate(host: &'static dyn Host) {
    HOST.set(Some(host));
}

/// Returns the host, if this thread runs a simulation.
pub(crate) fn simulated() -> Option<&'static dyn Host> {
    HOST.get()
}

pub(super) async fn connect(address: &str) -> io::Result<Box<dyn Stream>> {
    if let Some(host) = simulated() {
        return host.connect(address).await;
    }
    let stream = super::dial::connect(address).await?;
    configure(&stream)?;
    Ok(Box::new(stream))
}

#[cfg(feature = "kv")]
pub(crate) async fn bind(address: &str) -> io::Result<Box<dyn Listener>> {
    match simulated() {
        Some(host) => host.bind(address).await,
        None => Ok(Box::new(TcpListener::bind(address).await?)),
    }
}

/// Runs a job that blocks, without blocking the runtime.
pub(crate) async fn blocking<T: Send + 'static>(job: impl FnOnce() -> T + Send + 'static) -> T {
    if simulated().is_some() {
        return job();
    }
    match tokio::task::spawn_blocking(job).await.map_err(tokio::task::JoinError::try_into_panic) {
        Ok(result) => result,
        Err(Ok(panic)) => std::panic::resume_unwind(panic),
        // The runtime is shutting down, and will drop this task.
        Err(Err(_)) => std::future::pending().await,
    }
}

impl<T: Send + 'static> Background<T> {
    pub(super) fn spawn(name: &str, job: Box<dyn FnOnce() -> T + Send>) -> io::Result<Self> {
        if simulated().is_some() {
            return Ok(Self::Deferred(job));
        }
        thread::Builder::new().name(name.to_owned()).spawn(job).map(Self::Thread)
    }

    /// Returns whether it can be joined without waiting.
    pub(super) fn is_finished(&self) -> bool {
        match self {
            Self::Thread(thread) => thread.is_finished(),
            // So the job overlaps with some steps of its caller.
            Self::Deferred(_) => fastrand::u8(..4) == 0,
        }
    }

    pub(super) fn join(self) -> thread::Result<T> {
        match self {
            Self::Thread(thread) => thread.join(),
            Self::Deferred(job) => Ok(job()),
        }
    }
}

impl Listener for TcpListener {
    fn accept(&self) -> IoFuture<'_, (Box<dyn Stream>, SocketAddr)> {
        Box::pin(async {
            loop {
                let (stream, from) = Self::accept(self).await?;
                match configure(&stream) {
                    Ok(()) => return Ok((Box::new(stream) as _, from)),
                    Err(error) => tracing::debug!(%from, "closed: {error}"),
                }
            }
        })
    }

    fn real_address(&self) -> io::Result<Option<SocketAddr>> {
        self.local_addr().map(Some)
    }
}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

thread_local! {
    static HOST: Cell<Option<&'static dyn Host>> = const { Cell::new(None) };
}

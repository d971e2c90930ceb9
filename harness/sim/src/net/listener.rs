//! Listeners. turmoil's completes a connection only in `accept`, so a task accepts into a backlog, as a kernel does.

use super::{TcpStream, ToSocketAddrs, lookup_host};
use crate::world;
use futures_core::Stream;
use std::collections::VecDeque;
use std::future::poll_fn;
use std::io::{self, ErrorKind};
use std::net::{Ipv4Addr, SocketAddr};
use std::pin::Pin;
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll, Waker};

/// Replaces `tokio::net::TcpListener`.
pub struct TcpListener {
    address: SocketAddr,
    backlog: Arc<Mutex<Backlog>>,
    /// The loop that fills the backlog. Its task does not own it, so that the port is free as soon as this is dropped.
    _accepting: Arc<Mutex<Pin<Box<dyn Future<Output = ()> + Send>>>>,
}

/// Replaces `tokio_stream::wrappers::TcpListenerStream`.
#[derive(Debug)]
pub struct TcpListenerStream(TcpListener);

#[derive(Default)]
struct Backlog {
    accepted: VecDeque<io::Result<(TcpStream, SocketAddr)>>,
    waiting: Vec<Waker>,
}

#[expect(clippy::missing_errors_doc, reason = "the errors are those of tokio")]
impl TcpListener {
    /// Listens on a port of the current host. The address must be `0.0.0.0`, `127.0.0.1` or that of the host.
    pub async fn bind(address: impl ToSocketAddrs) -> io::Result<Self> {
        let mut address = lookup_host(address).await?.next().ok_or(ErrorKind::AddrNotAvailable)?;
        // turmoil refuses the address of the host.
        let is_own = world::with_host(|world, host| world.host_at(address.ip()) == Some(host));
        let ip = if is_own { Ipv4Addr::UNSPECIFIED.into() } else { address.ip() };
        let listener = turmoil::net::TcpListener::bind((ip, address.port())).await?;
        address.set_port(listener.local_addr()?.port());

        let backlog = Arc::default();
        let accepting: Pin<Box<dyn Future<Output = ()> + Send>> = Box::pin(fill(listener, Arc::clone(&backlog)));
        let accepting = Arc::new(Mutex::new(accepting));
        let weak = Arc::downgrade(&accepting);
        tokio::spawn(poll_fn(move |context| {
            let Some(accepting) = weak.upgrade() else { return Poll::Ready(()) };
            accepting.lock().unwrap_or_else(PoisonError::into_inner).as_mut().poll(context)
        }));
        Ok(Self { address, backlog, _accepting: accepting })
    }

    /// Waits for a connection, and returns it with the address of its peer.
    pub async fn accept(&self) -> io::Result<(TcpStream, SocketAddr)> {
        poll_fn(|context| self.poll_accept(context)).await
    }

    /// Returns a connection if there is one, and otherwise wakes the task at the next.
    pub fn poll_accept(&self, context: &mut Context<'_>) -> Poll<io::Result<(TcpStream, SocketAddr)>> {
        let mut backlog = self.backlog.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(accepted) = backlog.accepted.pop_front() {
            return Poll::Ready(accepted);
        }
        // `will_wake` may miss an equal waker. That costs only a second call, which does not change the run.
        if !backlog.waiting.iter().any(|waker| waker.will_wake(context.waker())) {
            backlog.waiting.push(context.waker().clone());
        }
        Poll::Pending
    }

    /// Returns the address that it is bound to.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.address)
    }
}

impl std::fmt::Debug for TcpListener {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("TcpListener").field(&self.address).finish()
    }
}

impl TcpListenerStream {
    /// Returns the stream of the connections that a listener accepts.
    pub fn new(listener: TcpListener) -> Self {
        Self(listener)
    }
}

impl Stream for TcpListenerStream {
    type Item = io::Result<TcpStream>;

    fn poll_next(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        self.0.poll_accept(context).map_ok(|(stream, _)| stream).map(Some)
    }
}

async fn fill(listener: turmoil::net::TcpListener, backlog: Arc<Mutex<Backlog>>) {
    loop {
        let accepted = listener.accept().await.and_then(|(stream, peer)| Ok((TcpStream::new(stream)?, peer)));
        let mut backlog = backlog.lock().unwrap_or_else(PoisonError::into_inner);
        backlog.accepted.push_back(accepted);
        backlog.waiting.drain(..).for_each(Waker::wake);
    }
}

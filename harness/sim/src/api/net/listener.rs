//! Listeners, and TCP sockets that have no role yet.

#![expect(clippy::redundant_closure_for_method_calls, reason = "a path would fix the lifetime of `Stack`")]

use super::{Handle, TcpStream, ToSocketAddrs};
use futures_core::Stream;
use std::future::poll_fn;
use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

/// Replaces `tokio::net::TcpListener`.
#[derive(Debug)]
pub struct TcpListener(Handle);

/// Replaces `tokio_stream::wrappers::TcpListenerStream`.
#[derive(Debug)]
pub struct TcpListenerStream(TcpListener);

/// Replaces `tokio::net::TcpSocket`. Its options have no effect.
#[derive(Debug)]
pub struct TcpSocket(Handle);

impl TcpListener {
    /// Listens on a port of the current host. The address must be unspecified, local or that of the host.
    #[expect(clippy::unused_async, reason = "this is the signature of tokio")]
    pub async fn bind(address: impl ToSocketAddrs) -> io::Result<Self> {
        Self::at(address.resolve()?)
    }

    /// Closes a listener of the standard library, and listens at its address.
    pub fn from_std(listener: std::net::TcpListener) -> io::Result<Self> {
        let address = listener.local_addr()?;
        drop(listener);
        Self::at(address)
    }

    /// Waits for a connection, and returns it with the address of its peer.
    pub async fn accept(&self) -> io::Result<(TcpStream, SocketAddr)> {
        poll_fn(|context| self.poll_accept(context)).await
    }

    /// Returns a connection if there is one, and otherwise wakes the task at the next.
    pub fn poll_accept(&self, context: &mut Context<'_>) -> Poll<io::Result<(TcpStream, SocketAddr)>> {
        let stream = TcpStream::new(Handle(ready!(self.0.poll(context, |stack, id| stack.accept(id)))?));
        Poll::Ready(stream.peer_addr().map(|peer| (stream, peer)))
    }

    /// Returns the address that it is bound to.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        self.0.local_address()
    }

    fn at(address: SocketAddr) -> io::Result<Self> {
        let socket = TcpSocket::like(address);
        socket.bind(address)?;
        socket.listen(0)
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

#[cfg(feature = "axum")]
impl axum::serve::Listener for TcpListener {
    type Io = TcpStream;
    type Addr = SocketAddr;

    async fn accept(&mut self) -> (TcpStream, SocketAddr) {
        Self::accept(self).await.expect("a listener fails only after the end of its process")
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        Self::local_addr(self)
    }
}

impl TcpSocket {
    /// Returns a socket for IPv4.
    pub fn new_v4() -> io::Result<Self> {
        Ok(Self(Handle::new(true, false)))
    }

    /// Returns a socket for IPv6, which also works with IPv4.
    pub fn new_v6() -> io::Result<Self> {
        Ok(Self(Handle::new(true, true)))
    }

    /// Does nothing, since a port is free as soon as its listener is closed.
    pub fn set_reuseaddr(&self, _: bool) -> io::Result<()> {
        Ok(())
    }

    /// Does nothing, since each write is sent at once.
    pub fn set_nodelay(&self, _: bool) -> io::Result<()> {
        Ok(())
    }

    /// Does nothing.
    pub fn set_keepalive(&self, _: bool) -> io::Result<()> {
        Ok(())
    }

    /// Gives it an address.
    pub fn bind(&self, address: SocketAddr) -> io::Result<()> {
        self.0.call(|stack, id| stack.bind(id, address))
    }

    /// Returns the address that it is bound to.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        self.0.local_address()
    }

    /// Turns it into a listener, whose backlog has no limit.
    pub fn listen(self, _backlog: u32) -> io::Result<TcpListener> {
        self.0.call(|stack, id| stack.listen(id)).map(|()| TcpListener(self.0))
    }

    /// Turns it into a connection.
    pub async fn connect(self, address: SocketAddr) -> io::Result<TcpStream> {
        self.0.call(|stack, id| stack.connect(id, address))?;
        self.0.wait(|stack, id| stack.finish_connecting(id)).await?;
        Ok(TcpStream::new(self.0))
    }

    /// Returns a socket for the family of an address.
    pub(super) fn like(address: SocketAddr) -> Self {
        Self(Handle::new(true, address.is_ipv6()))
    }
}

//! Replaces `tokio::net`.
//!
//! The TCP types wrap turmoil's, and add resets and short writes. A program that uses `turmoil::net` directly gets all
//! other faults of the network.

use crate::FaultKind;
use crate::event::EventKind;
use crate::world::{self, World};
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll, Waker};
use tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

pub use turmoil::ToSocketAddrs;
pub use turmoil::net::{UdpSocket, lookup_host};

/// Replaces `tokio::net::TcpListener`.
pub struct TcpListener(turmoil::net::TcpListener);

/// Replaces `tokio::net::TcpStream`.
#[derive(Debug)]
pub struct TcpStream {
    read: OwnedReadHalf,
    write: OwnedWriteHalf,
}

/// Replaces `tokio::net::tcp`.
pub mod tcp {
    use super::{Arc, Connection};

    /// The reading half of a stream.
    #[derive(Debug)]
    pub struct OwnedReadHalf(pub(super) turmoil::net::tcp::OwnedReadHalf, pub(super) Arc<Connection>);

    /// The writing half of a stream.
    #[derive(Debug)]
    pub struct OwnedWriteHalf(pub(super) turmoil::net::tcp::OwnedWriteHalf, pub(super) Arc<Connection>);
}

/// One end of a connection.
#[derive(Debug)]
pub(crate) struct Connection {
    host: usize,
    peer: usize,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    is_reset: bool,
    reader: Option<Waker>,
}

#[expect(clippy::missing_errors_doc, reason = "the errors are those of tokio")]
impl TcpListener {
    /// Listens on a port of the current host. The address must be `0.0.0.0` or `127.0.0.1`.
    pub async fn bind(address: impl ToSocketAddrs) -> io::Result<Self> {
        turmoil::net::TcpListener::bind(address).await.map(Self)
    }

    /// Waits for a connection, and returns it with the address of its peer.
    pub async fn accept(&self) -> io::Result<(TcpStream, SocketAddr)> {
        let (stream, peer) = self.0.accept().await?;
        Ok((TcpStream::new(stream)?, peer))
    }

    /// Returns the address that it is bound to.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        self.0.local_addr()
    }
}

impl std::fmt::Debug for TcpListener {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("TcpListener").field(&self.local_addr()).finish()
    }
}

#[expect(clippy::missing_errors_doc, reason = "the errors are those of tokio")]
impl TcpStream {
    /// Connects to an address such as `"server:7000"`.
    pub async fn connect(address: impl ToSocketAddrs) -> io::Result<Self> {
        Self::new(turmoil::net::TcpStream::connect(address).await?)
    }

    fn new(stream: turmoil::net::TcpStream) -> io::Result<Self> {
        let address = stream.peer_addr()?.ip();
        let connection = world::with_host(|world, host| {
            let peer = world.host_at(address).unwrap_or(host);
            let connection = Arc::new(Connection { host, peer, state: Mutex::default() });
            if world.connections.len() == world.connections.capacity() {
                world.connections.retain(|connection| connection.strong_count() > 0);
            }
            world.connections.push(Arc::downgrade(&connection));
            connection
        });
        let (read, write) = stream.into_split();
        Ok(Self { read: OwnedReadHalf(read, Arc::clone(&connection)), write: OwnedWriteHalf(write, connection) })
    }

    /// Returns the address of this end.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        self.read.0.local_addr()
    }

    /// Returns the address of the other end.
    pub fn peer_addr(&self) -> io::Result<SocketAddr> {
        self.read.0.peer_addr()
    }

    /// Does nothing, since each write is sent at once.
    pub fn set_nodelay(&self, _: bool) -> io::Result<()> {
        Ok(())
    }

    /// Borrows the two halves.
    pub fn split(&mut self) -> (&mut OwnedReadHalf, &mut OwnedWriteHalf) {
        (&mut self.read, &mut self.write)
    }

    /// Returns the two halves.
    pub fn into_split(self) -> (OwnedReadHalf, OwnedWriteHalf) {
        (self.read, self.write)
    }
}

impl AsyncRead for OwnedReadHalf {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.1.ensure_open(Some(context.waker()))?;
        Pin::new(&mut self.0).poll_read(context, buffer)
    }
}

impl AsyncWrite for OwnedWriteHalf {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.1.ensure_open(None)?;
        let length = self.1.accepted_length(bytes.len());
        Pin::new(&mut self.0).poll_write(context, &bytes[..length])
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.1.ensure_open(None)?;
        Pin::new(&mut self.0).poll_shutdown(context)
    }
}

impl AsyncRead for TcpStream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.read).poll_read(context, buffer)
    }
}

impl AsyncWrite for TcpStream {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.write).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.write).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.write).poll_shutdown(context)
    }
}

impl Connection {
    /// Fails after a reset. Otherwise a reset will wake `reader`. Writers never wait.
    fn ensure_open(&self, reader: Option<&Waker>) -> io::Result<()> {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(reader) = reader {
            state.reader.get_or_insert_with(|| reader.clone()).clone_from(reader);
        }
        if state.is_reset { Err(ErrorKind::ConnectionReset.into()) } else { Ok(()) }
    }

    fn accepted_length(&self, offered: usize) -> usize {
        world::with(|world| {
            if offered < 2 || !world.fires_on_link(FaultKind::ShortWrite, self.host, self.peer) {
                return offered;
            }
            1 + world.rng(self.host).below(offered as u64 - 1) as usize
        })
    }
}

/// Resets the connections that an active fault affects.
pub(crate) fn reset_connections(world: &mut World) {
    if !world.is_active(FaultKind::Reset) {
        return;
    }
    for connection in world.connections.clone().iter().filter_map(std::sync::Weak::upgrade) {
        let mut state = connection.state.lock().unwrap_or_else(PoisonError::into_inner);
        if !state.is_reset && world.fires_on_link(FaultKind::Reset, connection.host, connection.peer) {
            state.is_reset = true;
            state.reader.take().into_iter().for_each(Waker::wake);
            world.record(connection.host, EventKind::Status("loses a connection"));
        }
    }
}

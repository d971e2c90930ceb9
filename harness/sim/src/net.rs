//! Replaces `tokio::net`.
//!
//! The TCP types wrap turmoil's. They add resets and short writes, and behave like those of a kernel where turmoil's do
//! not: a listener has a backlog, a read can return several segments, and a dropped read half closes nothing.

mod listener;

use crate::FaultKind;
use crate::event::EventKind;
use crate::world::{self, World};
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker, ready};
use tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

pub use listener::{TcpListener, TcpListenerStream};
pub use turmoil::ToSocketAddrs;
pub use turmoil::net::{UdpSocket, lookup_host};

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
    pub struct OwnedReadHalf(pub(super) Arc<Connection>);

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

#[derive(Debug)]
struct State {
    /// turmoil may reset the connection when this is dropped, so it lives as long as either half.
    read: turmoil::net::tcp::OwnedReadHalf,
    is_reset: bool,
    reader: Option<Waker>,
}

#[expect(clippy::missing_errors_doc, reason = "the errors are those of tokio")]
impl TcpStream {
    /// Connects to an address such as `"server:7000"`.
    pub async fn connect(address: impl ToSocketAddrs) -> io::Result<Self> {
        Self::new(turmoil::net::TcpStream::connect(address).await?)
    }

    fn new(stream: turmoil::net::TcpStream) -> io::Result<Self> {
        let address = stream.peer_addr()?.ip();
        let (read, write) = stream.into_split();
        let state = Mutex::new(State { read, is_reset: false, reader: None });
        let connection = world::with_host(|world, host| {
            let peer = world.host_at(address).unwrap_or(host);
            let connection = Arc::new(Connection { host, peer, state });
            if world.connections.len() == world.connections.capacity() {
                world.connections.retain(|connection| connection.strong_count() > 0);
            }
            world.connections.push(Arc::downgrade(&connection));
            connection
        });
        Ok(Self { read: OwnedReadHalf(Arc::clone(&connection)), write: OwnedWriteHalf(write, connection) })
    }

    /// Returns the address of this end.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        self.write.0.local_addr()
    }

    /// Returns the address of the other end.
    pub fn peer_addr(&self) -> io::Result<SocketAddr> {
        self.write.0.peer_addr()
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
    fn poll_read(self: Pin<&mut Self>, context: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let mut state = self.0.open_state()?;
        state.reader.get_or_insert_with(|| context.waker().clone()).clone_from(context.waker());
        let mut before = buffer.remaining();
        ready!(Pin::new(&mut state.read).poll_read(context, buffer))?;
        // turmoil returns one segment at a time. It repeats an end or an error at the next call.
        while (1..before).contains(&buffer.remaining()) {
            before = buffer.remaining();
            _ = Pin::new(&mut state.read).poll_read(context, buffer);
        }
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for OwnedWriteHalf {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        drop(self.1.open_state()?);
        let length = self.1.accepted_length(bytes.len());
        Pin::new(&mut self.0).poll_write(context, &bytes[..length])
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        // Like tokio, this succeeds if the connection is already closed.
        if self.1.open_state().is_ok() {
            _ = ready!(Pin::new(&mut self.0).poll_shutdown(context));
        }
        Poll::Ready(Ok(()))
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
    /// Fails after a reset.
    fn open_state(&self) -> io::Result<MutexGuard<'_, State>> {
        let state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        if state.is_reset { Err(ErrorKind::ConnectionReset.into()) } else { Ok(state) }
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
        if let Ok(mut state) = connection.open_state()
            && world.fires_on_link(FaultKind::Reset, connection.host, connection.peer)
        {
            state.is_reset = true;
            // Writers never wait.
            state.reader.take().into_iter().for_each(Waker::wake);
            world.record(connection.host, EventKind::Status("loses a connection"));
        }
    }
}

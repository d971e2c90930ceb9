//! Replaces `tokio::net`, where the [hooks](crate#hooks) are not available.
//!
//! With them, tokio's own sockets are simulated too, and can talk to these.

#![expect(clippy::missing_errors_doc, reason = "the errors are those of tokio")]

mod address;
#[cfg(feature = "hyper")]
mod connector;
mod listener;
mod stream;
mod udp;

pub use address::{ToSocketAddrs, lookup_host};
#[cfg(feature = "hyper")]
pub use connector::Connector;
pub use listener::{TcpListener, TcpListenerStream, TcpSocket};
pub use stream::TcpStream;
pub use udp::UdpSocket;

/// Replaces `tokio::net::tcp`.
pub mod tcp {
    pub use super::stream::{OwnedReadHalf, OwnedWriteHalf};
}

use crate::kernel::socket::{SocketId, Stack};
use crate::kernel::world;
use proofmark_hooks::Readiness;
use std::future::poll_fn;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::task::{Context, Poll};

/// An open socket, which is closed when this is dropped.
#[derive(Debug)]
struct Handle(SocketId);

impl Handle {
    fn new(is_stream: bool, is_ipv6: bool) -> Self {
        Self(world::with_host(|world, host| world.stack().create_socket(host, is_stream, is_ipv6)))
    }

    fn call<R>(&self, function: impl FnOnce(&mut Stack<'_>, SocketId) -> io::Result<R>) -> io::Result<R> {
        world::with(|world| function(&mut world.stack(), self.0))
    }

    /// Makes a call. If that would block, the task is woken at the socket's next change.
    fn poll<R>(
        &self,
        context: &mut Context<'_>,
        function: impl FnOnce(&mut Stack<'_>, SocketId) -> io::Result<R>,
    ) -> Poll<io::Result<R>> {
        world::with(|world| match function(&mut world.stack(), self.0) {
            Err(error) if error.kind() == ErrorKind::WouldBlock => {
                world.stack().socket_mut(self.0)?.register(context.waker());
                Poll::Pending
            }
            result => Poll::Ready(result),
        })
    }

    /// Repeats a call until it does not block.
    async fn wait<R>(&self, mut function: impl FnMut(&mut Stack<'_>, SocketId) -> io::Result<R>) -> io::Result<R> {
        poll_fn(|context| self.poll(context, &mut function)).await
    }

    async fn ready(&self, is_ready: fn(Readiness) -> bool) -> io::Result<()> {
        self.wait(|stack, id| if is_ready(stack.readiness(id)) { Ok(()) } else { Err(ErrorKind::WouldBlock.into()) })
            .await
    }

    fn local_address(&self) -> io::Result<SocketAddr> {
        self.call(|stack, id| Ok(stack.socket_mut(id)?.local_address()))
    }

    fn peer_address(&self) -> io::Result<SocketAddr> {
        self.call(|stack, id| stack.socket_mut(id)?.peer_address())
    }
}

impl Drop for Handle {
    fn drop(&mut self) {
        world::try_with(|world| world.stack().close(self.0));
    }
}

/// Copies bytes to the start of a buffer, and returns their number.
fn fill(buffer: &mut [u8], bytes: &[u8]) -> usize {
    buffer[..bytes.len()].copy_from_slice(bytes);
    bytes.len()
}

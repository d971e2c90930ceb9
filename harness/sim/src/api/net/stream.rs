//! The ends of TCP connections.

use super::{Handle, TcpSocket, ToSocketAddrs, fill};
use crate::kernel::world;
use std::io;
use std::net::{Shutdown, SocketAddr};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// Replaces `tokio::net::TcpStream`.
#[derive(Debug)]
pub struct TcpStream {
    /// It is dropped first, so that the other half closes the socket without a shutdown.
    read: OwnedReadHalf,
    write: OwnedWriteHalf,
}

/// The reading half of a stream.
#[derive(Debug)]
pub struct OwnedReadHalf(Arc<Handle>);

/// The writing half of a stream. Dropping it ends its direction.
#[derive(Debug)]
pub struct OwnedWriteHalf(Arc<Handle>);

/// Defines the methods that a stream and its halves share, with the field that has the handle.
macro_rules! methods {
    (addresses $($field:tt).+) => {
        /// Returns the address of this end.
        pub fn local_addr(&self) -> io::Result<SocketAddr> {
            self.$($field).+.local_address()
        }

        /// Returns the address of the other end.
        pub fn peer_addr(&self) -> io::Result<SocketAddr> {
            self.$($field).+.peer_address()
        }
    };
    (reads $($field:tt).+) => {
        /// Waits until a read would not block.
        pub async fn readable(&self) -> io::Result<()> {
            self.$($field).+.ready(|state| state.is_readable).await
        }

        /// Reads what has arrived, or fails with `WouldBlock`.
        pub fn try_read(&self, buffer: &mut [u8]) -> io::Result<usize> {
            let bytes = self.$($field).+.call(|stack, id| stack.read_stream(id, buffer.len(), false))?;
            Ok(fill(buffer, &bytes))
        }

        /// Waits for data, and leaves it for the next read.
        pub async fn peek(&self, buffer: &mut [u8]) -> io::Result<usize> {
            let bytes = self.$($field).+.wait(|stack, id| stack.read_stream(id, buffer.len(), true)).await?;
            Ok(fill(buffer, &bytes))
        }
    };
    (writes $($field:tt).+) => {
        /// Waits until a write would not block.
        pub async fn writable(&self) -> io::Result<()> {
            self.$($field).+.ready(|state| state.is_writable).await
        }

        /// Writes what fits, or fails with `WouldBlock`.
        pub fn try_write(&self, bytes: &[u8]) -> io::Result<usize> {
            self.$($field).+.call(|stack, id| stack.write_stream(id, bytes))
        }
    };
}

impl TcpStream {
    /// Connects to an address such as `"server:7000"`.
    pub async fn connect(address: impl ToSocketAddrs) -> io::Result<Self> {
        let address = address.resolve()?;
        TcpSocket::like(address).connect(address).await
    }

    pub(super) fn new(handle: Handle) -> Self {
        let handle = Arc::new(handle);
        Self { read: OwnedReadHalf(Arc::clone(&handle)), write: OwnedWriteHalf(handle) }
    }

    methods!(addresses read.0);
    methods!(reads read.0);
    methods!(writes write.0);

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

impl OwnedReadHalf {
    methods!(addresses 0);
    methods!(reads 0);
}

impl OwnedWriteHalf {
    methods!(addresses 0);
    methods!(writes 0);
}

impl Drop for OwnedWriteHalf {
    fn drop(&mut self) {
        if Arc::strong_count(&self.0) > 1 {
            world::try_with(|world| world.stack().shutdown(self.0.0, Shutdown::Write));
        }
    }
}

impl AsyncRead for OwnedReadHalf {
    fn poll_read(self: Pin<&mut Self>, context: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let read = self.0.poll(context, |stack, id| stack.read_stream(id, buffer.remaining(), false));
        read.map_ok(|bytes| buffer.put_slice(&bytes))
    }
}

impl AsyncWrite for OwnedWriteHalf {
    fn poll_write(self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.0.poll(context, |stack, id| stack.write_stream(id, bytes))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(self.0.call(|stack, id| stack.shutdown(id, Shutdown::Write)))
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

#[cfg(feature = "tonic")]
impl tonic::transport::server::Connected for TcpStream {
    type ConnectInfo = tonic::transport::server::TcpConnectInfo;

    fn connect_info(&self) -> Self::ConnectInfo {
        Self::ConnectInfo { local_addr: self.local_addr().ok(), remote_addr: self.peer_addr().ok() }
    }
}

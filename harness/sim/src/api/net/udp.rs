//! Sockets for datagrams.

use super::{Handle, ToSocketAddrs, fill};
use proofmark_hooks::SocketOption;
use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};

/// Replaces `tokio::net::UdpSocket`. Sending never waits.
#[derive(Debug)]
pub struct UdpSocket(Handle);

#[expect(clippy::unused_async, reason = "these are the signatures of tokio")]
impl UdpSocket {
    /// Opens a port of the current host. The address must be unspecified, local or that of the host.
    pub async fn bind<A: ToSocketAddrs>(address: A) -> io::Result<Self> {
        let address = address.resolve()?;
        let handle = Handle::new(false, address.is_ipv6());
        handle.call(|stack, id| stack.bind(id, address)).map(|()| Self(handle))
    }

    /// Sets its only peer.
    pub async fn connect<A: ToSocketAddrs>(&self, address: A) -> io::Result<()> {
        let address = address.resolve()?;
        self.0.call(|stack, id| stack.connect(id, address))
    }

    /// Returns the address that it is bound to.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        self.0.local_address()
    }

    /// Returns the address of its peer.
    pub fn peer_addr(&self) -> io::Result<SocketAddr> {
        self.0.peer_address()
    }

    /// Sends a datagram to its peer.
    pub async fn send(&self, bytes: &[u8]) -> io::Result<usize> {
        self.try_send(bytes)
    }

    /// Does the same as [`send`](Self::send).
    pub fn try_send(&self, bytes: &[u8]) -> io::Result<usize> {
        self.0.call(|stack, id| stack.send_datagram(id, bytes, None))
    }

    /// Sends a datagram to an address.
    pub async fn send_to<A: ToSocketAddrs>(&self, bytes: &[u8], address: A) -> io::Result<usize> {
        self.try_send_to(bytes, address)
    }

    /// Does the same as [`send_to`](Self::send_to).
    pub fn try_send_to<A: ToSocketAddrs>(&self, bytes: &[u8], address: A) -> io::Result<usize> {
        let address = address.resolve()?;
        self.0.call(|stack, id| stack.send_datagram(id, bytes, Some(address)))
    }

    /// Returns at once.
    pub async fn writable(&self) -> io::Result<()> {
        Ok(())
    }

    /// Waits for a datagram, and returns its length. The bytes that do not fit are lost.
    pub async fn recv(&self, buffer: &mut [u8]) -> io::Result<usize> {
        Ok(self.recv_from(buffer).await?.0)
    }

    /// Like [`recv`](Self::recv), and also returns the sender.
    pub async fn recv_from(&self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        let (bytes, sender) = self.0.wait(|stack, id| stack.read_datagram(id, buffer.len(), false)).await?;
        Ok((fill(buffer, &bytes), sender))
    }

    /// Like [`recv`](Self::recv), but fails with `WouldBlock` instead of waiting.
    pub fn try_recv(&self, buffer: &mut [u8]) -> io::Result<usize> {
        Ok(self.try_recv_from(buffer)?.0)
    }

    /// Like [`recv_from`](Self::recv_from), but fails with `WouldBlock` instead of waiting.
    pub fn try_recv_from(&self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        let (bytes, sender) = self.0.call(|stack, id| stack.read_datagram(id, buffer.len(), false))?;
        Ok((fill(buffer, &bytes), sender))
    }

    /// Waits until a datagram has arrived.
    pub async fn readable(&self) -> io::Result<()> {
        self.0.ready(|state| state.is_readable).await
    }

    /// Returns whether it may send to `255.255.255.255`.
    pub fn broadcast(&self) -> io::Result<bool> {
        self.0.call(|stack, id| Ok(stack.socket_mut(id)?.datagrams()?.may_broadcast))
    }

    /// Sets whether it may send to `255.255.255.255`.
    pub fn set_broadcast(&self, is_on: bool) -> io::Result<()> {
        self.set(SocketOption::Broadcast(is_on))
    }

    /// Returns whether its own host gets the datagrams that it sends to a group.
    pub fn multicast_loop_v4(&self) -> io::Result<bool> {
        self.0.call(|stack, id| Ok(!stack.socket_mut(id)?.datagrams()?.skips_own_host))
    }

    /// Does the same as [`multicast_loop_v4`](Self::multicast_loop_v4).
    pub fn multicast_loop_v6(&self) -> io::Result<bool> {
        self.multicast_loop_v4()
    }

    /// Sets whether its own host gets the datagrams that it sends to a group.
    pub fn set_multicast_loop_v4(&self, is_on: bool) -> io::Result<()> {
        self.set(SocketOption::MulticastLoop(is_on))
    }

    /// Does the same as [`set_multicast_loop_v4`](Self::set_multicast_loop_v4).
    pub fn set_multicast_loop_v6(&self, is_on: bool) -> io::Result<()> {
        self.set_multicast_loop_v4(is_on)
    }

    /// Joins a group of IPv4.
    pub fn join_multicast_v4(&self, group: Ipv4Addr, _interface: Ipv4Addr) -> io::Result<()> {
        self.set(SocketOption::Join(group.into()))
    }

    /// Joins a group of IPv6.
    pub fn join_multicast_v6(&self, group: &Ipv6Addr, _interface: u32) -> io::Result<()> {
        self.set(SocketOption::Join((*group).into()))
    }

    /// Leaves a group of IPv4.
    pub fn leave_multicast_v4(&self, group: Ipv4Addr, _interface: Ipv4Addr) -> io::Result<()> {
        self.set(SocketOption::Leave(group.into()))
    }

    /// Leaves a group of IPv6.
    pub fn leave_multicast_v6(&self, group: &Ipv6Addr, _interface: u32) -> io::Result<()> {
        self.set(SocketOption::Leave((*group).into()))
    }

    fn set(&self, option: SocketOption) -> io::Result<()> {
        self.0.call(|stack, id| stack.set_option(id, option))
    }
}

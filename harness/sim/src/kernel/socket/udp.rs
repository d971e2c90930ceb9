//! UDP, with broadcasts and multicast groups.

use super::{Role, Socket, SocketId, Stack, covers};
use crate::kernel::event::Message;
use crate::kernel::network::Packet;
use bytes::Bytes;
use proofmark_hooks::{Errno, SocketOption};
use std::collections::{BTreeSet, VecDeque};
use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

/// The state of a socket for datagrams.
#[derive(Default)]
pub(crate) struct Datagrams {
    /// The only address from which it receives.
    pub(super) peer: Option<SocketAddr>,
    received: VecDeque<(Bytes, SocketAddr)>,
    /// The refusal by the peer, until a call reports it.
    pub(super) error: Option<ErrorKind>,
    groups: BTreeSet<IpAddr>,
    pub(crate) may_broadcast: bool,
    /// Whether its own host is left out when it sends to a group.
    pub(crate) skips_own_host: bool,
}

impl Stack<'_> {
    /// Sends a datagram to an address, or else to the peer. One for an unknown host is lost.
    pub(crate) fn send_datagram(&mut self, id: SocketId, bytes: &[u8], to: Option<SocketAddr>) -> io::Result<usize> {
        let local = self.ensure_port(id)?;
        let &mut Datagrams { peer, may_broadcast, skips_own_host, .. } = self.socket_mut(id)?.datagrams()?;
        let address = to.or(peer).ok_or(Errno::NoDestination)?;
        if bytes.len() > if address.ip().to_canonical().is_ipv4() { MAX_IPV4_PAYLOAD } else { MAX_IPV6_PAYLOAD } {
            return Err(Errno::MessageTooLong.into());
        }
        if let Some(error) = self.socket_mut(id)?.take_error() {
            return Err(error);
        }

        let is_broadcast = address.ip() == Ipv4Addr::BROADCAST;
        if is_broadcast && !may_broadcast {
            return Err(io::Error::new(ErrorKind::PermissionDenied, "the socket may not broadcast"));
        }
        let message = Message::Datagram(Bytes::copy_from_slice(bytes));
        if is_broadcast || address.ip().is_multicast() {
            let source = SocketAddr::new(self.roster.addresses[id.host], local.port());
            for host in (0..self.hosts.len()).filter(|&host| is_broadcast || host != id.host || !skips_own_host) {
                if self.receiver(host, [source, address]).is_some() {
                    self.send(id, host, None, [source, address], message.clone());
                }
            }
        } else if let Some(route) = self.route(id.host, local, address) {
            self.send(id, route.host, None, [route.source, route.destination], message);
        }
        Ok(bytes.len())
    }

    /// Returns at most `length` bytes of the next datagram, and its sender.
    pub(crate) fn read_datagram(
        &mut self,
        id: SocketId,
        length: usize,
        peeks: bool,
    ) -> io::Result<(Vec<u8>, SocketAddr)> {
        let socket = self.socket_mut(id)?;
        if let Some(error) = socket.take_error() {
            return Err(error);
        }
        let received = &mut socket.datagrams()?.received;
        let next = if peeks { received.front().cloned() } else { received.pop_front() };
        let (bytes, sender) = next.ok_or(ErrorKind::WouldBlock)?;
        Ok((bytes[..length.min(bytes.len())].to_vec(), socket.present(sender)))
    }

    pub(super) fn set_peer(&mut self, id: SocketId, address: SocketAddr) -> io::Result<()> {
        let local = self.ensure_port(id)?;
        let route = self.route(id.host, local, address);
        let socket = self.socket_mut(id)?;
        socket.local = route.as_ref().map_or(local, |route| route.source);
        socket.datagrams()?.peer = Some(route.map_or(address, |route| route.destination));
        Ok(())
    }

    pub(super) fn receive_datagram(&mut self, packet: &Packet, bytes: Bytes) {
        let Some(id) = self.receiver(packet.to, packet.addresses) else { return self.refuse_datagram(packet) };
        if let Ok(datagrams) = self.socket_mut(id).and_then(Socket::datagrams) {
            datagrams.received.push_back((bytes, packet.addresses[0]));
        }
        self.notify(id);
    }

    /// Tells the sender at once that the port is closed. As on Linux, only a socket with that peer learns it.
    fn refuse_datagram(&mut self, packet: &Packet) {
        let [_, destination] = packet.addresses;
        let is_for_many = destination.ip().is_multicast() || destination.ip() == Ipv4Addr::BROADCAST;
        if let Ok(datagrams) = self.socket_mut(packet.sender).and_then(Socket::datagrams)
            && datagrams.peer == Some(destination)
            && !is_for_many
        {
            datagrams.error = Some(ErrorKind::ConnectionRefused);
            self.notify(packet.sender);
        }
    }

    fn receiver(&self, host: usize, [source, destination]: [SocketAddr; 2]) -> Option<SocketId> {
        let accepts = |socket: &Socket| {
            let Role::Datagrams(Datagrams { peer, groups, .. }) = &socket.role else { return false };
            let is_member = !destination.ip().is_multicast() || groups.contains(&destination.ip());
            is_member && covers(socket.local, destination) && peer.is_none_or(|peer| peer == source)
        };
        let (&number, _) = self.hosts[host].sockets.open.iter().find(|(_, socket)| accepts(socket))?;
        Some(SocketId { host, number })
    }
}

impl Socket {
    pub(crate) fn datagrams(&mut self) -> io::Result<&mut Datagrams> {
        if let Role::Datagrams(datagrams) = &mut self.role {
            Ok(datagrams)
        } else {
            Err(ErrorKind::InvalidInput.into())
        }
    }
}

impl Datagrams {
    pub(super) fn has_any(&self) -> bool {
        !self.received.is_empty()
    }

    pub(super) fn set_option(&mut self, option: SocketOption) -> io::Result<()> {
        match option {
            SocketOption::Broadcast(is_on) => self.may_broadcast = is_on,
            SocketOption::MulticastLoop(is_on) => self.skips_own_host = !is_on,
            SocketOption::Join(group) if group.is_multicast() => _ = self.groups.insert(group),
            SocketOption::Leave(group) if group.is_multicast() => {
                self.groups.take(&group).ok_or(ErrorKind::AddrNotAvailable)?;
            }
            _ => return Err(ErrorKind::InvalidInput.into()),
        }
        Ok(())
    }
}

const MAX_IPV4_PAYLOAD: usize = 65_507;
const MAX_IPV6_PAYLOAD: usize = 65_527;

//! TCP, without retransmissions: the network delivers the segments of a connection in order, or holds them.
//!
//! The answer to a `SYN` and the acknowledgement of a read reach the other end at once.

use super::{FAILED, Role, Socket, SocketId, Stack, covers};
use crate::kernel::event::{EventKind, Message};
use crate::kernel::network::Packet;
use bytes::Bytes;
use proofmark_hooks::{Errno, Readiness};
use proofmark_scenario::FaultKind;
use std::collections::VecDeque;
use std::io::{self, ErrorKind};
use std::net::{Shutdown, SocketAddr};

/// One end of a connection.
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(super) struct Stream {
    pub(super) remote: SocketAddr,
    /// The other end, once the connection is established. It may be gone.
    peer: Option<SocketId>,
    received: VecDeque<u8>,
    /// The number of bytes that it has sent and that the peer's program has not read.
    unread: usize,
    /// Whether it has begun the connection, and `connect` has not succeeded yet.
    is_connecting: bool,
    /// Whether the peer's `FIN` has arrived.
    has_ended: bool,
    /// Whether the program has shut down reading. Data still arrives, but reads no longer wait.
    is_read_shut: bool,
    /// Whether it has sent its `FIN`.
    is_shut: bool,
    /// The reason why the connection no longer exists.
    error: Option<ErrorKind>,
    /// The same reason, until a call reports it. Linux does that once.
    pub(super) unreported: Option<ErrorKind>,
}

impl Stack<'_> {
    pub(crate) fn listen(&mut self, id: SocketId) -> io::Result<()> {
        self.ensure_port(id)?;
        let socket = self.socket_mut(id)?;
        match socket.role {
            Role::Unused => socket.role = Role::Listener(VecDeque::new()),
            Role::Listener(_) => {}
            Role::Stream(_) => return Err(ErrorKind::InvalidInput.into()),
            Role::Datagrams(_) => return Err(ErrorKind::Unsupported.into()),
        }
        Ok(())
    }

    pub(crate) fn accept(&mut self, id: SocketId) -> io::Result<SocketId> {
        match &mut self.socket_mut(id)?.role {
            Role::Listener(backlog) => Ok(backlog.pop_front().ok_or(ErrorKind::WouldBlock)?),
            Role::Datagrams(_) => Err(ErrorKind::Unsupported.into()),
            Role::Unused | Role::Stream(_) => Err(ErrorKind::InvalidInput.into()),
        }
    }

    /// Succeeds if the connection that a socket has begun is established. After a refusal, it can connect again.
    pub(crate) fn finish_connecting(&mut self, id: SocketId) -> io::Result<()> {
        let socket = self.socket_mut(id)?;
        match &mut socket.role {
            Role::Stream(Stream { peer: None, error: None, .. }) => Err(ErrorKind::WouldBlock.into()),
            &mut Role::Stream(Stream { peer: None, error: Some(error), .. }) => {
                socket.role = Role::Unused;
                Err(error.into())
            }
            Role::Stream(stream) => {
                stream.is_connecting = false;
                Ok(())
            }
            _ => Ok(()),
        }
    }

    /// Returns at most `length` bytes, and none at the end of the stream.
    pub(crate) fn read_stream(&mut self, id: SocketId, length: usize, peeks: bool) -> io::Result<Vec<u8>> {
        let stream = self.socket_mut(id)?.stream()?;
        if stream.received.is_empty() && !stream.has_ended && length > 0 {
            if let Some(error) = stream.unreported.take() {
                return Err(error.into());
            }
            if stream.error.is_none() && !stream.is_read_shut {
                return Err(ErrorKind::WouldBlock.into());
            }
        }
        let length = length.min(stream.received.len());
        let (front, back) = stream.received.as_slices();
        let of_front = length.min(front.len());
        let bytes = [&front[..of_front], &back[..length - of_front]].concat();
        if !peeks {
            stream.received.drain(..length);
            if let Some(peer) = stream.peer {
                self.acknowledge(peer, length);
            }
        }
        Ok(bytes)
    }

    /// Sends the first bytes, and returns their number.
    pub(crate) fn write_stream(&mut self, id: SocketId, bytes: &[u8]) -> io::Result<usize> {
        let limit = self.buffer_bytes;
        let stream = self.socket_mut(id)?.stream().map_err(|_| ErrorKind::BrokenPipe)?;
        if let Some(error) = stream.unreported.take() {
            return Err(error.into());
        }
        let peer = match (stream.error, stream.peer) {
            (None, Some(peer)) if !stream.is_shut => peer,
            (None, None) => return Err(ErrorKind::WouldBlock.into()),
            _ => return Err(ErrorKind::BrokenPipe.into()),
        };
        let mut length = bytes.len().min(limit.saturating_sub(stream.unread));
        if length == 0 {
            return if bytes.is_empty() { Ok(0) } else { Err(ErrorKind::WouldBlock.into()) };
        }
        let kinds: &[_] = if length > 1 { &[FaultKind::Reset, FaultKind::ShortWrite] } else { &[FaultKind::Reset] };
        self.faults.note_link_occasion(kinds, id.host, peer.host, self.now_ms);
        if length > 1 && self.faults.fires_on_link(FaultKind::ShortWrite, id.host, peer.host) {
            let mut rng = self.hosts[id.host].randomness.stream(self.faults.plan.seed, id.host, self.now_ms);
            length = 1 + rng.below(length as u64 - 1) as usize;
            // tokio concludes that the buffer is full, and waits for an event.
            self.notify(id);
        }
        self.socket_mut(id)?.stream()?.unread += length;
        self.send_segment(id, Message::Data(Bytes::copy_from_slice(&bytes[..length])));
        Ok(length)
    }

    /// Like tokio, it succeeds if the connection is already closed.
    pub(crate) fn shutdown(&mut self, id: SocketId, how: Shutdown) -> io::Result<()> {
        let stream = self.socket_mut(id)?.stream()?;
        stream.is_read_shut |= how != Shutdown::Write;
        if how != Shutdown::Read && !std::mem::replace(&mut stream.is_shut, true) {
            self.send_segment(id, Message::Fin);
        }
        self.notify(id);
        Ok(())
    }

    /// Resets the connections that an active fault affects. Their unread data is lost.
    pub(crate) fn reset_connections(&mut self) {
        if !self.faults.is_active(FaultKind::Reset) {
            return;
        }
        for id in (0..self.hosts.len()).flat_map(|host| self.sockets_of(host)).collect::<Vec<_>>() {
            let Some(&mut Stream { peer: Some(peer), error: None, .. }) = self.stream(id) else { continue };
            if self.faults.fires_on_link(FaultKind::Reset, id.host, peer.host)
                && let Some(stream) = self.stream(id)
            {
                stream.received.clear();
                stream.has_ended = false;
                stream.fail(ErrorKind::ConnectionReset);
                self.notify(id);
                self.shared.record(self.now_ms, Some(id.host), EventKind::Status("loses a connection"));
            }
        }
    }

    pub(super) fn connect_stream(&mut self, id: SocketId, address: SocketAddr) -> io::Result<()> {
        let socket = self.socket_mut(id)?;
        match socket.role {
            Role::Unused => {}
            Role::Stream(Stream { peer: None, error: None, .. }) if socket.is_nonblocking => {
                return Err(Errno::AlreadyConnecting.into());
            }
            Role::Stream(Stream { is_connecting: true, .. }) => return Ok(()),
            _ => return Err(Errno::IsConnected.into()),
        }

        let local = self.ensure_port(id)?;
        let nobody = || io::Error::new(ErrorKind::ConnectionRefused, format!("no simulated host is at {address}"));
        let route = self.route(id.host, local, address).ok_or_else(nobody)?;
        let socket = self.socket_mut(id)?;
        (socket.local, socket.role) = (route.source, Role::Stream(Stream::new(route.destination, None)));
        self.send(id, route.host, None, [route.source, route.destination], Message::Syn);
        Ok(())
    }

    pub(super) fn receive_connection(&mut self, packet: &Packet) {
        let (client, [source, destination]) = (packet.sender, packet.addresses);
        if self.socket(client).is_none() {
            return;
        }
        let listens = |socket: &Socket| matches!(socket.role, Role::Listener(_)) && covers(socket.local, destination);
        let found = self.hosts[packet.to].sockets.open.iter().find(|(_, socket)| listens(socket));
        let listener = found.map(|(&number, socket)| (SocketId { host: packet.to, number }, socket.is_ipv6));
        let accepted = listener.map(|(listener, is_ipv6)| {
            let accepted = self.create_socket(packet.to, true, is_ipv6);
            self.inherit_options(listener, accepted);
            if let Ok(socket) = self.socket_mut(accepted) {
                (socket.local, socket.role) = (destination, Role::Stream(Stream::new(source, Some(client))));
            }
            if let Ok(Socket { role: Role::Listener(backlog), .. }) = self.socket_mut(listener) {
                backlog.push_back(accepted);
            }
            self.notify(listener);
            accepted
        });
        if let Some(stream) = self.stream(client) {
            stream.peer = accepted;
            if accepted.is_none() {
                stream.fail(ErrorKind::ConnectionRefused);
            }
        }
        self.notify(client);
    }

    pub(super) fn receive_segment(&mut self, Packet { sender, receiver, addresses, message, .. }: Packet) {
        let Some(id) = receiver else { return };
        match (self.stream(id), message) {
            (None | Some(Stream { error: Some(_), .. }), Message::Rst) => {}
            (None | Some(Stream { error: Some(_), .. }), _) => {
                self.send(id, sender.host, Some(sender), [addresses[1], addresses[0]], Message::Rst);
            }
            // Linux resets a connection that gets data after both of its directions were shut down.
            (Some(stream), Message::Data(bytes)) if stream.is_shut && stream.is_read_shut && !bytes.is_empty() => {
                stream.fail(ErrorKind::ConnectionReset);
                self.send(id, sender.host, Some(sender), [addresses[1], addresses[0]], Message::Rst);
            }
            (Some(stream), Message::Data(bytes)) => stream.received.extend(&bytes[..]),
            (Some(stream), Message::Fin) => stream.has_ended = true,
            (Some(stream), _) => stream.receive_reset(),
        }
        self.notify(id);
    }

    /// Tells the peer that a socket is closed. As on Linux, that is a reset if the socket has unread data.
    pub(super) fn end_stream(&mut self, id: SocketId) {
        match self.stream(id) {
            Some(stream) if !stream.received.is_empty() => self.abort(id),
            _ => _ = self.shutdown(id, Shutdown::Write),
        }
    }

    pub(super) fn abort(&mut self, id: SocketId) {
        self.send_segment(id, Message::Rst);
        self.hosts[id.host].sockets.open.remove(&id.number);
    }

    /// Lets the peer of a socket probe it, if that peer waits for room. Otherwise it could never learn of a crash.
    pub(super) fn probe(&mut self, id: SocketId) {
        let limit = self.buffer_bytes;
        if let Some(peer) = self.stream(id).and_then(|stream| stream.peer)
            && self.stream(peer).is_some_and(|stream| stream.unread >= limit)
        {
            self.send_segment(peer, Message::Data(Bytes::new()));
        }
    }

    /// Gives a new connection the options of its listener, as Linux does.
    fn inherit_options(&mut self, listener: SocketId, accepted: SocketId) {
        let Some(&Socket { ref options, read_timeout, write_timeout, .. }) = self.socket(listener) else { return };
        let options = options.clone();
        if let Ok(socket) = self.socket_mut(accepted) {
            socket.options = options;
            socket.read_timeout = read_timeout;
            socket.write_timeout = write_timeout;
        }
    }

    /// Notes that the peer of a socket has read some bytes.
    fn acknowledge(&mut self, id: SocketId, length: usize) {
        let limit = self.buffer_bytes;
        let Some(stream) = self.stream(id) else { return };
        let was_full = stream.unread >= limit;
        stream.unread -= length;
        if was_full {
            self.notify(id);
        }
    }

    /// Does nothing unless the connection exists.
    fn send_segment(&mut self, id: SocketId, message: Message) {
        if let Some(&Socket { local, role: Role::Stream(ref stream), .. }) = self.socket(id)
            && let Stream { remote, peer: Some(peer), error: None, .. } = *stream
        {
            self.send(id, peer.host, Some(peer), [local, remote], message);
        }
    }

    fn stream(&mut self, id: SocketId) -> Option<&mut Stream> {
        self.socket_mut(id).and_then(Socket::stream).ok()
    }
}

impl Socket {
    fn stream(&mut self) -> io::Result<&mut Stream> {
        if let Role::Stream(stream) = &mut self.role { Ok(stream) } else { Err(ErrorKind::NotConnected.into()) }
    }
}

impl Stream {
    fn new(remote: SocketAddr, peer: Option<SocketId>) -> Self {
        Self {
            remote,
            peer,
            received: VecDeque::new(),
            unread: 0,
            is_connecting: peer.is_none(),
            has_ended: false,
            is_read_shut: false,
            is_shut: false,
            error: None,
            unreported: None,
        }
    }

    /// Returns whether it is connected, and neither a reset nor a `FIN` in each direction has ended that.
    pub(super) fn is_established(&self) -> bool {
        self.peer.is_some() && self.error.is_none() && !(self.has_ended && self.is_shut)
    }

    /// Follows `tcp_reset` of Linux.
    fn receive_reset(&mut self) {
        self.fail(if self.has_ended { ErrorKind::BrokenPipe } else { ErrorKind::ConnectionReset });
        // The connection had already ended in order.
        if self.has_ended && self.is_shut {
            self.unreported = None;
        }
    }

    fn fail(&mut self, reason: ErrorKind) {
        self.error = Some(reason);
        self.unreported = Some(reason);
    }

    pub(super) fn readiness(&self, limit: usize) -> Readiness {
        if self.error.is_some() {
            return FAILED;
        }
        let has_ended = self.has_ended || self.is_read_shut;
        Readiness {
            is_readable: has_ended || !self.received.is_empty(),
            is_writable: self.peer.is_some() && (self.is_shut || self.unread < limit),
            has_ended,
            has_failed: false,
        }
    }
}

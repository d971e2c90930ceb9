//! The sockets of the hosts, as their kernels see them. The types of [`net`](crate::net) and the descriptors of the C
//! library are handles for them.
//!
//! No call waits. One that would has the error `WouldBlock`, and may succeed after the socket's next change.

mod tcp;
mod udp;

use crate::faults::schedule::Schedule;
use crate::kernel::event::Message;
use crate::kernel::network::Packet;
use crate::kernel::roster::Roster;
use crate::kernel::shared::Shared;
use crate::kernel::world::{self, Host};
use proofmark_hooks::{Readiness, SocketOption};
use std::collections::{BTreeMap, VecDeque};
use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::ops::RangeInclusive;
use std::task::Waker;
use std::time::Duration;
use tcp::Stream;
use udp::Datagrams;

/// The network stack of all hosts. It is borrowed from the world for one call.
pub(crate) struct Stack<'a> {
    pub(super) hosts: &'a mut [Host],
    pub(super) roster: &'a Roster,
    pub(super) faults: &'a mut Schedule,
    pub(super) outbox: &'a mut Vec<Packet>,
    pub(super) wakers: &'a mut Vec<Waker>,
    pub(super) shared: &'a Shared,
    pub(super) now_ms: u64,
    /// The most bytes of a connection that are written and not read.
    pub(super) buffer_bytes: usize,
}

/// The name of a socket. No other socket of the run ever has it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct SocketId {
    pub(crate) host: usize,
    number: u64,
}

/// The sockets of one host.
#[derive(Default)]
pub(crate) struct Sockets {
    open: BTreeMap<u64, Socket>,
    created: u64,
    /// The number of ephemeral ports that it has tried.
    ports: usize,
}

pub(crate) struct Socket {
    /// Its port is 0 until it is bound. An address of IPv4 is never mapped into IPv6 here.
    local: SocketAddr,
    is_ipv6: bool,
    role: Role,
    /// The number of times that it may have become more ready.
    pub(crate) changes: u64,
    /// The tasks that wait for the next change.
    wakers: Vec<Waker>,
    shares_port: bool,
    /// The values that the program has set, by level and name.
    pub(crate) options: BTreeMap<(i32, i32), Vec<u8>>,
    pub(crate) is_nonblocking: bool,
    pub(crate) read_timeout: Option<Duration>,
    pub(crate) write_timeout: Option<Duration>,
}

enum Role {
    /// A TCP socket that neither listens nor connects.
    Unused,
    /// A listener, with the connections that it has not accepted.
    Listener(VecDeque<SocketId>),
    Stream(Stream),
    Datagrams(Datagrams),
}

/// The way from a socket to an address.
struct Route {
    host: usize,
    source: SocketAddr,
    destination: SocketAddr,
}

impl Stack<'_> {
    pub(crate) fn create_socket(&mut self, host: usize, is_stream: bool, is_ipv6: bool) -> SocketId {
        let any: IpAddr = if is_ipv6 { Ipv6Addr::UNSPECIFIED.into() } else { Ipv4Addr::UNSPECIFIED.into() };
        let socket = Socket {
            local: (any, 0).into(),
            is_ipv6,
            role: if is_stream { Role::Unused } else { Role::Datagrams(Datagrams::default()) },
            changes: 0,
            wakers: Vec::new(),
            shares_port: false,
            options: BTreeMap::new(),
            is_nonblocking: false,
            read_timeout: None,
            write_timeout: None,
        };
        let sockets = &mut self.hosts[host].sockets;
        sockets.created += 1;
        sockets.open.insert(sockets.created, socket);
        SocketId { host, number: sockets.created }
    }

    fn socket(&self, id: SocketId) -> Option<&Socket> {
        id.find(self.hosts)
    }

    pub(crate) fn socket_mut(&mut self, id: SocketId) -> io::Result<&mut Socket> {
        let socket = self.hosts.get_mut(id.host).and_then(|host| host.sockets.open.get_mut(&id.number));
        socket.ok_or_else(|| ErrorKind::NotConnected.into())
    }

    /// Gives a socket its address, with a free port instead of 0. Every socket has `SO_REUSEADDR`.
    pub(crate) fn bind(&mut self, id: SocketId, address: SocketAddr) -> io::Result<()> {
        let ip = address.ip().to_canonical();
        let socket = self.socket_mut(id)?;
        if socket.local.port() != 0 {
            return Err(io::Error::new(ErrorKind::InvalidInput, "the socket is already bound"));
        }
        let (is_stream, shares_port) = (socket.is_stream(), socket.shares_port);
        let is_own = ip.is_unspecified() || ip.is_loopback() || ip == self.roster.addresses[id.host];
        if !is_own && (is_stream || !ip.is_multicast()) {
            return Err(io::Error::new(ErrorKind::AddrNotAvailable, format!("{ip} is not an address of this host")));
        }
        let sockets = &mut self.hosts[id.host].sockets;
        let local = SocketAddr::new(ip, if address.port() == 0 { sockets.free_port()? } else { address.port() });
        let collides = |other: &Socket| {
            let holds_port = other.is_stream() == is_stream && !matches!(other.role, Role::Stream(_));
            holds_port
                && !shares_port
                && !other.shares_port
                && (covers(other.local, local) || covers(local, other.local))
        };
        if sockets.open.values().any(collides) {
            return Err(io::Error::new(ErrorKind::AddrInUse, format!("{local} is in use")));
        }
        self.socket_mut(id)?.local = local;
        Ok(())
    }

    /// Begins a connection, or sets the only peer of a socket for datagrams.
    pub(crate) fn connect(&mut self, id: SocketId, address: SocketAddr) -> io::Result<()> {
        if self.socket_mut(id)?.is_stream() { self.connect_stream(id, address) } else { self.set_peer(id, address) }
    }

    /// Takes a packet that arrives.
    pub(crate) fn receive(&mut self, packet: Packet) {
        match &packet.message {
            Message::Datagram(bytes) => self.receive_datagram(&packet, bytes.clone()),
            Message::Syn => self.receive_connection(&packet),
            Message::Data(_) | Message::Fin | Message::Rst => self.receive_segment(packet),
        }
    }

    pub(crate) fn close(&mut self, id: SocketId) {
        match self.socket(id).map(|socket| &socket.role) {
            None => return,
            Some(Role::Listener(backlog)) => backlog.clone().into_iter().for_each(|waiting| self.abort(waiting)),
            Some(Role::Stream(_)) => self.end_stream(id),
            Some(Role::Unused | Role::Datagrams(_)) => {}
        }
        self.notify(id);
        self.hosts[id.host].sockets.open.remove(&id.number);
    }

    /// Closes the sockets of a process that has ended. A host without power tells nobody.
    pub(crate) fn close_all(&mut self, host: usize) {
        for id in self.sockets_of(host) {
            if self.hosts[host].is_crashed { self.probe(id) } else { self.close(id) }
        }
        self.hosts[host].sockets.open.clear();
    }

    pub(crate) fn readiness(&self, id: SocketId) -> Readiness {
        id.readiness(self.hosts, self.buffer_bytes)
    }

    pub(crate) fn set_option(&mut self, id: SocketId, option: SocketOption) -> io::Result<()> {
        let socket = self.socket_mut(id)?;
        match option {
            SocketOption::ReadTimeout(timeout) => socket.read_timeout = timeout,
            SocketOption::WriteTimeout(timeout) => socket.write_timeout = timeout,
            SocketOption::SharedPort(is_on) => socket.shares_port = is_on,
            _ => socket.datagrams()?.set_option(option)?,
        }
        Ok(())
    }

    /// Hands a message to the network.
    fn send(
        &mut self,
        sender: SocketId,
        to: usize,
        receiver: Option<SocketId>,
        addresses: [SocketAddr; 2],
        message: Message,
    ) {
        self.shared.check_memory();
        let sent_ms = self.hosts[sender.host].clock.reached_ms(self.now_ms);
        self.outbox.push(Packet { sender, to, receiver, addresses, message, sent_ms });
    }

    /// Wakes those who wait for a change of a socket.
    fn notify(&mut self, id: SocketId) {
        let host = &mut self.hosts[id.host];
        if let Some(socket) = host.sockets.open.get_mut(&id.number) {
            socket.changes += 1;
            host.changes += 1;
            self.wakers.append(&mut socket.wakers);
        }
    }

    fn sockets_of(&self, host: usize) -> Vec<SocketId> {
        self.hosts[host].sockets.open.keys().map(|&number| SocketId { host, number }).collect()
    }

    /// Returns the address of a socket, after giving it a port if it has none.
    fn ensure_port(&mut self, id: SocketId) -> io::Result<SocketAddr> {
        let local = self.socket_mut(id)?.local;
        if local.port() == 0 {
            self.bind(id, local)?;
        }
        Ok(self.socket_mut(id)?.local)
    }

    /// Returns `None` if no host has the address.
    fn route(&self, host: usize, mut source: SocketAddr, address: SocketAddr) -> Option<Route> {
        let ip = match address.ip().to_canonical() {
            IpAddr::V4(Ipv4Addr::UNSPECIFIED) => Ipv4Addr::LOCALHOST.into(),
            IpAddr::V6(Ipv6Addr::UNSPECIFIED) => Ipv6Addr::LOCALHOST.into(),
            ip => ip,
        };
        if source.ip().is_unspecified() || source.ip().is_multicast() {
            source.set_ip(if ip.is_loopback() { ip } else { self.roster.addresses[host] });
        }
        let host = if ip.is_loopback() { host } else { self.roster.addresses.iter().position(|&known| known == ip)? };
        Some(Route { host, source, destination: (ip, address.port()).into() })
    }
}

impl SocketId {
    /// Returns `None` if the socket is closed, or its process has ended.
    pub(crate) fn find(self, hosts: &[Host]) -> Option<&Socket> {
        hosts.get(self.host)?.sockets.open.get(&self.number)
    }

    /// Returns the state of the socket. One that is gone has failed.
    pub(crate) fn readiness(self, hosts: &[Host], buffer_bytes: usize) -> Readiness {
        let idle = Readiness::default();
        match self.find(hosts).map(|socket| &socket.role) {
            None | Some(Role::Unused) => FAILED,
            Some(Role::Listener(backlog)) => Readiness { is_readable: !backlog.is_empty(), ..idle },
            Some(Role::Stream(stream)) => stream.readiness(buffer_bytes),
            Some(Role::Datagrams(datagrams)) => Readiness {
                is_readable: datagrams.has_any(),
                is_writable: true,
                has_failed: datagrams.error.is_some(),
                ..idle
            },
        }
    }
}

impl Sockets {
    fn free_port(&mut self) -> io::Result<u16> {
        let count = EPHEMERAL_PORTS.len();
        for _ in 0..count {
            let port = EPHEMERAL_PORTS.start() + (self.ports % count) as u16;
            self.ports += 1;
            if self.open.values().all(|socket| socket.local.port() != port) {
                return Ok(port);
            }
        }
        Err(io::Error::new(ErrorKind::AddrNotAvailable, "all ports of this host are in use"))
    }
}

impl Socket {
    pub(crate) fn is_stream(&self) -> bool {
        !matches!(self.role, Role::Datagrams(_))
    }

    pub(crate) fn local_address(&self) -> SocketAddr {
        self.present(self.local)
    }

    pub(crate) fn peer_address(&self) -> io::Result<SocketAddr> {
        let peer = match &self.role {
            Role::Stream(stream) => Some(stream.remote),
            Role::Datagrams(datagrams) => datagrams.peer,
            Role::Unused | Role::Listener(_) => None,
        };
        Ok(self.present(peer.ok_or(ErrorKind::NotConnected)?))
    }

    /// Fails unless it has a peer, and its connection still exists.
    pub(crate) fn require_peer(&self) -> io::Result<()> {
        match &self.role {
            Role::Stream(stream) if !stream.is_established() => Err(ErrorKind::NotConnected.into()),
            _ => self.peer_address().map(drop),
        }
    }

    /// Returns the pending error, and clears it.
    pub(crate) fn take_error(&mut self) -> Option<io::Error> {
        self.pending_error()?.take().map(Into::into)
    }

    /// Returns the place of the error that no call has reported yet, if the socket can have a peer.
    pub(crate) fn pending_error(&mut self) -> Option<&mut Option<ErrorKind>> {
        match &mut self.role {
            Role::Stream(stream) => Some(&mut stream.unreported),
            Role::Datagrams(datagrams) => Some(&mut datagrams.error),
            Role::Unused | Role::Listener(_) => None,
        }
    }

    /// Wakes a task at the next change.
    pub(crate) fn register(&mut self, waker: &Waker) {
        world::add_waker(&mut self.wakers, waker);
    }

    /// Returns an address in the family of the socket.
    fn present(&self, address: SocketAddr) -> SocketAddr {
        match address.ip() {
            IpAddr::V4(ip) if self.is_ipv6 => (ip.to_ipv6_mapped(), address.port()).into(),
            _ => address,
        }
    }
}

/// Returns whether a socket that is bound to one address gets the packets for another. `[::]` covers IPv4 too.
fn covers(bound: SocketAddr, address: SocketAddr) -> bool {
    let is_any = bound.ip().is_unspecified() && (bound.is_ipv6() || address.is_ipv4());
    bound.port() == address.port() && (is_any || bound.ip() == address.ip())
}

const FAILED: Readiness = Readiness { is_readable: true, is_writable: true, has_ended: true, has_failed: true };
const EPHEMERAL_PORTS: RangeInclusive<u16> = 10_000..=65_535;

//! The network between the hosts of a test, and its faults.
//!
//! | Network | Hosts have | Faults act on |
//! | --- | --- | --- |
//! | [`Network::proxies`] | ports on loopback, behind a proxy for each other host | the bytes of TCP connections |
//! | [`Network::shared_proxies`] | ports on loopback, each behind one proxy | the same |
//! | [`Network::namespaces`] | an IP address in a private network | IP packets |
//! | [`Network::direct`] | ports on loopback | nothing |

#[cfg(target_os = "linux")]
mod namespaces;
mod ports;
mod proxy;
mod rules;

#[cfg(target_os = "linux")]
pub(crate) use namespaces::run_switch;
pub use rules::{Effect, FaultId, LinkFault};

use crate::process::Launch;
use ports::Port;
use proxy::{Proxies, Sender};
use rules::Links;
use serde::{Deserialize, Serialize};
use std::fmt::{self, Debug};
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpStream};
use std::path::PathBuf;
use std::time::Duration;

/// A member of a network.
#[derive(Clone, Debug)]
pub struct Host {
    name: String,
    ports: usize,
}

/// A network of hosts. Dropping it closes its connections.
///
/// Ports are numbered from 0 for each host. Methods panic if they are given a host or a port that does not exist.
#[derive(Debug)]
pub struct Network {
    names: Vec<String>,
    /// The IP address of each host, and the ports on which it listens.
    addresses: Vec<(IpAddr, Vec<u16>)>,
    /// `None` if hosts reach each other directly.
    carrier: Option<Box<dyn Carrier>>,
    _reserved: Vec<Port>,
}

/// The thing that a system lacks for [`Network::namespaces`], with the reason.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Lack {
    Namespaces(String),
    /// Only the access to `/dev/net/tun` is missing.
    Tun(String),
}

/// The part of a network that carries the traffic, and so can inject faults. Hosts are given by their indices.
trait Carrier: Debug + Send + Sync {
    fn begin(&self, fault: LinkFault, links: Links) -> io::Result<FaultId>;

    fn end(&self, fault: FaultId) -> io::Result<Effect>;

    fn reset(&self, links: Links) -> io::Result<Effect>;

    /// Returns the address at which a host reaches a port of another.
    fn address(&self, _from: usize, port: SocketAddr) -> SocketAddr {
        port
    }

    fn is_listening(&self, _host: usize, port: SocketAddr) -> bool {
        accepts(port)
    }

    fn namespaces_of(&self, _host: usize) -> Vec<PathBuf> {
        Vec::new()
    }
}

impl Host {
    /// Returns a host that listens on a number of ports. A client has none.
    pub fn new(name: impl Into<String>, ports: usize) -> Self {
        Self { name: name.into(), ports }
    }
}

impl Network {
    /// Returns a network without faults, whose hosts reach each other directly on loopback.
    ///
    /// # Errors
    /// If there are too few free ports.
    pub fn direct(hosts: &[Host]) -> io::Result<Self> {
        let reserved = ports::reserve(hosts.iter().map(|host| host.ports).sum())?;
        let mut numbers = reserved.iter().map(Port::number);
        let addresses = hosts.iter().map(|host| (LOOPBACK, numbers.by_ref().take(host.ports).collect())).collect();
        Ok(Self { names: names(hosts), addresses, carrier: None, _reserved: reserved })
    }

    /// Returns a network on loopback in which each host reaches each port of the others through a proxy of its own.
    ///
    /// A partition holds bytes back, as TCP does when packets are lost. They arrive when it ends, unless their
    /// connection is reset. A proxy accepts connections while its port is closed, and then resets them.
    ///
    /// # Errors
    /// If there are too few free ports or file descriptors.
    pub fn proxies(hosts: &[Host]) -> io::Result<Self> {
        let others = |to| (0..hosts.len()).filter(|&from| from != to).map(Sender::Known).collect();
        Self::direct(hosts)?.with_proxies(others)
    }

    /// Returns a network like that of [`proxies`](Self::proxies), but all hosts reach a port at the same address.
    ///
    /// `sender` gets the first bytes of each connection, and returns the index of the host that has opened it, or
    /// `None` if it needs more bytes.
    ///
    /// # Errors
    /// If there are too few free ports or file descriptors.
    pub fn shared_proxies(hosts: &[Host], sender: fn(&[u8]) -> Option<usize>) -> io::Result<Self> {
        Self::direct(hosts)?.with_proxies(|_| vec![Sender::Announced(sender)])
    }

    /// Returns a private IPv4 network with no route out, in which each host has a network namespace.
    ///
    /// A partition drops packets. Only processes that are started [`on`](Launch::on) a host can use
    /// the network. It carries neither broadcasts nor multicasts.
    ///
    /// # Errors
    /// Of the kind [`Unsupported`](io::ErrorKind::Unsupported), with the reason, if this system or user cannot create
    /// user namespaces, network namespaces or TUN devices.
    pub fn namespaces(hosts: &[Host]) -> io::Result<Self> {
        #[cfg(target_os = "linux")]
        {
            let carrier = Box::new(namespaces::Namespaces::create(hosts.len())?);
            let address = |(index, host): (usize, &Host)| {
                (namespaces::ip(index).into(), (namespaces::FIRST_PORT..).take(host.ports).collect())
            };
            let addresses = hosts.iter().enumerate().map(address).collect();
            Ok(Self { names: names(hosts), addresses, carrier: Some(carrier), _reserved: Vec::new() })
        }
        #[cfg(not(target_os = "linux"))]
        {
            let _ = hosts;
            Err(io::Error::new(io::ErrorKind::Unsupported, "only Linux has network namespaces"))
        }
    }

    /// Returns the IP address of a host.
    pub fn ip(&self, host: &str) -> IpAddr {
        self.addresses[self.index(host)].0
    }

    /// Returns the address on which a host must listen.
    pub fn listen_address(&self, host: &str, port: usize) -> SocketAddr {
        let (ip, ports) = &self.addresses[self.index(host)];
        SocketAddr::new(*ip, ports[port])
    }

    /// Returns the address at which one host reaches a port of another. Except with shared proxies, a host reaches
    /// its own ports where it listens.
    pub fn address(&self, from: &str, to: &str, port: usize) -> SocketAddr {
        let (from, port) = (self.index(from), self.listen_address(to, port));
        self.carrier.as_ref().map_or(port, |carrier| carrier.address(from, port))
    }

    /// Returns whether a host accepts TCP connections on a port, whatever the faults.
    pub fn is_listening(&self, host: &str, port: usize) -> bool {
        let (host, port) = (self.index(host), self.listen_address(host, port));
        self.carrier.as_ref().map_or_else(|| accepts(port), |carrier| carrier.is_listening(host, port))
    }

    /// Begins a fault between each of `hosts` and each of `peers`. Faults may overlap.
    ///
    /// # Errors
    /// If the network has no faults, or its helper process has ended.
    pub fn begin(&self, fault: LinkFault, hosts: &[impl AsRef<str>], peers: &[impl AsRef<str>]) -> io::Result<FaultId> {
        self.carrier()?.begin(fault, self.links(hosts, peers))
    }

    /// Ends a fault, and returns the traffic that it has affected. Data that only this fault has held back goes on.
    ///
    /// # Errors
    /// If the network has no faults, or its helper process has ended.
    pub fn end(&self, fault: FaultId) -> io::Result<Effect> {
        self.carrier()?.end(fault)
    }

    /// Resets the TCP connections between `hosts` and `peers`, whichever side has opened them, and counts them.
    ///
    /// # Errors
    /// If the network has no faults, or its helper process has ended.
    pub fn reset(&self, hosts: &[impl AsRef<str>], peers: &[impl AsRef<str>]) -> io::Result<Effect> {
        self.carrier()?.reset(self.links(hosts, peers))
    }

    /// Puts a proxy in front of each port, for each of the senders to its host.
    fn with_proxies(mut self, senders_to: impl Fn(usize) -> Vec<Sender>) -> io::Result<Self> {
        let mut routes = Vec::new();
        for (to, (ip, ports)) in self.addresses.iter().enumerate() {
            for port in ports.iter().map(|&port| SocketAddr::new(*ip, port)) {
                routes.extend(senders_to(to).into_iter().map(|sender| proxy::Route { sender, to, port }));
            }
        }
        self.carrier = Some(Box::new(Proxies::start(routes)?));
        Ok(self)
    }

    fn carrier(&self) -> io::Result<&dyn Carrier> {
        self.carrier.as_deref().ok_or_else(|| io::Error::new(io::ErrorKind::Unsupported, "this network has no faults"))
    }

    fn links(&self, hosts: &[impl AsRef<str>], peers: &[impl AsRef<str>]) -> Links {
        Links {
            hosts: hosts.iter().map(|name| self.index(name.as_ref())).collect(),
            peers: peers.iter().map(|name| self.index(name.as_ref())).collect(),
        }
    }

    fn index(&self, host: &str) -> usize {
        self.names.iter().position(|name| name == host).unwrap_or_else(|| panic!("the network has no host `{host}`"))
    }
}

impl Launch {
    /// Runs the command on a host of a network.
    ///
    /// # Panics
    /// If the network has no such host.
    pub fn on(self, network: &Network, host: &str) -> Self {
        let host = network.index(host);
        self.in_namespaces(network.carrier.as_ref().map_or_default(|carrier| carrier.namespaces_of(host)))
    }
}

impl fmt::Display for Lack {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Self::Namespaces(reason) | Self::Tun(reason)) = self;
        f.write_str(reason)
    }
}

impl std::error::Error for Lack {}

fn names(hosts: &[Host]) -> Vec<String> {
    hosts.iter().map(|host| host.name.clone()).collect()
}

fn accepts(port: SocketAddr) -> bool {
    TcpStream::connect_timeout(&port, Duration::from_secs(1)).is_ok()
}

const LOOPBACK: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);

//! The names and addresses of the hosts.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr};

/// The servers, and then the clients.
#[derive(Default)]
pub(crate) struct Roster {
    pub(crate) names: Vec<String>,
    pub(crate) addresses: Vec<IpAddr>,
    /// The number of servers.
    pub(crate) servers: usize,
    /// Whether the only host runs outside of a cluster. Its main thread may then wait for sockets, since that delays no
    /// other host, fault or invariant.
    pub(crate) is_standalone: bool,
}

impl Roster {
    /// Gives each host whose name is no address the next one of 192.168.0.0/16.
    pub(super) fn new(names: &[String], servers: usize) -> Self {
        let given: Vec<_> = names.iter().map(|name| name.parse::<IpAddr>().ok()).collect();
        let private =
            (1..).map(|number| IpAddr::from((Ipv4Addr::new(192, 168, 0, 0).to_bits() + number).to_be_bytes()));
        let mut free = private.filter(|address| !given.contains(&Some(*address)));
        let addresses = given.iter().filter_map(|address| address.or_else(|| free.next())).collect();
        Self { names: names.to_vec(), addresses, servers, is_standalone: false }
    }

    /// Returns the address of a host's name, or the one that a text spells.
    pub(crate) fn resolve(&self, name: &str) -> io::Result<IpAddr> {
        let host = self.names.iter().position(|known| known.eq_ignore_ascii_case(name));
        let local = name.eq_ignore_ascii_case("localhost").then_some(Ipv4Addr::LOCALHOST.into());
        let address = host.map(|host| self.addresses[host]).or(local).or_else(|| name.parse().ok());
        address.ok_or_else(|| io::Error::new(ErrorKind::NotFound, format!("no simulated host has the name `{name}`")))
    }
}

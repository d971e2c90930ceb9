//! Reserves ports on loopback for nodes, which bind them later and again after each restart.
//!
//! To keep a port bound would lock out nodes that do not set `SO_REUSEADDR`. Instead, ports lie outside the range from
//! which the kernel assigns them, so only a program that asks for that very number can take one. Tests that run at the
//! same time avoid each other: nodes get even ports, and a test claims one by binding the next port.

use super::LOOPBACK;
use proofmark_scenario::Rng;
use socket2::{Domain, Socket, Type};
use std::hash::{BuildHasher, RandomState};
use std::net::SocketAddr;
use std::ops::RangeInclusive;
use std::{fs, io};

/// A port that is reserved until this is dropped.
#[derive(Debug)]
pub(super) struct Port {
    number: u16,
    _claim: Socket,
}

impl Port {
    pub(super) fn number(&self) -> u16 {
        self.number
    }
}

/// Reserves ports that are free for both TCP and UDP.
pub(super) fn reserve(count: usize) -> io::Result<Vec<Port>> {
    let ephemeral = ephemeral_range().unwrap_or(USUAL_EPHEMERAL);
    let (mut candidates, last_resort): (Vec<_>, Vec<_>) = RANGE.step_by(2).partition(|port| !ephemeral.contains(port));
    // A port that a test has just released is seldom chosen again, so late clients of that test reach nobody.
    let start = Rng::of(RandomState::new().hash_one(()), &[]).below(candidates.len() as u64);
    candidates.rotate_left(start as usize);
    let (mut candidates, mut ports) = (candidates.into_iter().chain(last_resort), Vec::new());
    while ports.len() < count {
        let number = candidates.next().ok_or_else(|| io::Error::other("there are too few free ports on loopback"))?;
        let claim = || {
            let claim = bind(Type::STREAM, number + 1)?;
            bind(Type::STREAM, number).and(bind(Type::DGRAM, number)).and(Ok(Port { number, _claim: claim }))
        };
        match claim() {
            Ok(port) => ports.push(port),
            Err(error) if error.kind() == io::ErrorKind::AddrInUse => {}
            Err(error) => return Err(error),
        }
    }
    Ok(ports)
}

/// Binds a socket without `SO_REUSEADDR`, which the standard library would set. It does not listen.
fn bind(kind: Type, port: u16) -> io::Result<Socket> {
    let socket = Socket::new(Domain::IPV4, kind, None)?;
    socket.bind(&SocketAddr::new(LOOPBACK, port).into())?;
    Ok(socket)
}

fn ephemeral_range() -> Option<RangeInclusive<u16>> {
    let text = fs::read_to_string("/proc/sys/net/ipv4/ip_local_port_range").ok()?;
    let mut bounds = text.split_whitespace().map(str::parse);
    Some(bounds.next()?.ok()?..=bounds.next()?.ok()?)
}

const RANGE: RangeInclusive<u16> = 12_000..=32_766;
const USUAL_EPHEMERAL: RangeInclusive<u16> = 32_768..=65_535;

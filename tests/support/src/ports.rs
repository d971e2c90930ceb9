//! Ports on loopback for servers that take a number and bind it themselves, perhaps again after a restart.
//!
//! A port that the kernel has chosen can be given to any other socket as soon as it is closed. These ports are below
//! that range, and below those that `proofmark faults` reserves. Each process claims whole blocks of them, by keeping a
//! UDP socket on the first port of each, so tests in different processes never get the same port either.

use socket2::{Domain, Socket, Type};
use std::collections::VecDeque;
use std::net::{Ipv4Addr, SocketAddr, UdpSocket};
use std::ops::Range;
use std::process;
use std::sync::{Mutex, PoisonError};

/// Returns an address on loopback whose TCP port is free, and which no other test gets.
pub fn reserve_address() -> SocketAddr {
    (Ipv4Addr::LOCALHOST, reserve_ports(1)).into()
}

/// Returns the first of some consecutive TCP ports on loopback that are free, and which no other test gets.
///
/// A process that has used about a thousand ports gets its oldest ones again, if they are free.
///
/// # Panics
///
/// Panics if there are no such ports.
pub fn reserve_ports(count: u16) -> u16 {
    static POOL: Mutex<Pool> = Mutex::new(Pool { blocks: VecDeque::new(), unused: 0..0 });
    let mut pool = POOL.lock().unwrap_or_else(PoisonError::into_inner);
    let mut candidates = std::iter::repeat_with(|| pool.take(count)).take(PORTS.len());
    candidates.find(|ports| ports.clone().all(is_free)).expect("too few ports are free on loopback").start
}

/// The ports of this process.
struct Pool {
    /// The blocks in the order of their use.
    blocks: VecDeque<Block>,
    /// The rest of the last block.
    unused: Range<u16>,
}

struct Block {
    ports: Range<u16>,
    _claim: UdpSocket,
}

impl Pool {
    fn take(&mut self, count: u16) -> Range<u16> {
        assert!(count < BLOCK_SIZE, "a block has fewer than {count} ports");
        if self.unused.len() < count.into() {
            let new = if self.blocks.len() < MOST_BLOCKS { Block::claim() } else { None };
            let block = new.or_else(|| self.blocks.pop_front()).expect("other processes have claimed all ports");
            self.unused = block.ports.clone();
            self.blocks.push_back(block);
        }
        let first = self.unused.start;
        self.unused.start += count;
        first..self.unused.start
    }
}

impl Block {
    fn claim() -> Option<Self> {
        let mut starts: Vec<_> = PORTS.step_by(BLOCK_SIZE.into()).collect();
        // Each process starts elsewhere, since the clients of one that has just ended may still be connecting.
        let offset = process::id() as usize % starts.len();
        starts.rotate_left(offset);
        starts.into_iter().find_map(|start| {
            let claim = UdpSocket::bind((Ipv4Addr::LOCALHOST, start)).ok()?;
            Some(Self { ports: start + 1..start + BLOCK_SIZE, _claim: claim })
        })
    }
}

/// Returns whether a server can bind a port.
///
/// The probe can live on in a process that another test is starting. It does not listen and lets others reuse its
/// address, so it does not lock the server out.
fn is_free(port: u16) -> bool {
    let probe = Socket::new(Domain::IPV4, Type::STREAM, None).expect("cannot open a socket");
    // On Windows, this option would let the probe share the port of a listener.
    probe.set_reuse_address(cfg!(unix)).expect("cannot set SO_REUSEADDR");
    probe.bind(&SocketAddr::from((Ipv4Addr::LOCALHOST, port)).into()).is_ok()
}

/// The ports that tests reserve, which are above those that the documentation uses.
const PORTS: Range<u16> = 9_200..12_000;
const BLOCK_SIZE: u16 = 50;
const MOST_BLOCKS: usize = 20;

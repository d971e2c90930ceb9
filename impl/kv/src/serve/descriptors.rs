//! Divides the file descriptors of a node, so that connections cannot take those of the write-ahead log.

use crate::{Result, usage};
use proofmark_impl::drive::TcpOptions;

/// The number of connections of each kind that a node can have.
#[derive(Debug, PartialEq, Eq)]
struct Budget {
    peers: usize,
    handshakes: usize,
    clients: usize,
    metrics: usize,
}

/// Raises the limit on open files, and fits the limits of `network` into it. Returns the limit for `--metrics`.
pub(super) fn divide(network: &mut TcpOptions) -> Result<usize> {
    let limit = rlimit::increase_nofile_limit(WANTED)?.min(WANTED) as usize;
    // The runtime has opened some, and the parent process may have left any number open.
    let open = std::fs::read_dir("/dev/fd").map_or(0, Iterator::count).max(10);
    let divide = |limit: usize| Budget::new(limit.saturating_sub(open), network);
    let Some(Budget { peers, handshakes, clients, metrics }) = divide(limit) else {
        return Err(usage(format!(
            "the limit of {limit} open files, of which {open} are in use, is too low for the log and the connections; \
             raise it to {WANTED}, with `ulimit -n` or systemd's LimitNOFILE"
        )));
    };
    if clients < network.max_clients {
        tracing::warn!(
            "the limit of {limit} open files allows only {clients} clients and {peers} peers; raise it to {WANTED}"
        );
    }
    (network.max_peers, network.max_handshakes, network.max_clients) = (peers, handshakes, clients);
    Ok(metrics)
}

impl Budget {
    /// Divides a number of unused descriptors. Returns `None` if they are too few.
    fn new(unused: usize, wanted: &TcpOptions) -> Option<Self> {
        let shared = unused.checked_sub((unused / 16).clamp(RESERVED, 64))?;
        let peers = (shared / 8).clamp(8, PEERS).max(wanted.addresses.len());
        let handshakes = (shared / 4).min(wanted.max_handshakes);
        let metrics = (shared / 16).clamp(2, 16);
        // A peer has a connection in each direction. Each listener holds one connection that waits for a slot.
        let clients = shared.checked_sub(2 * peers + handshakes + metrics + 2).filter(|&clients| clients >= 2)?;
        Some(Self { peers, handshakes, clients: clients.min(wanted.max_clients), metrics })
    }
}

/// A limit on open files that leaves room for all connections.
const WANTED: u64 = 2_048;
/// The fewest descriptors that are kept for the log, the two listeners and name lookups. The log needs about ten.
const RESERVED: usize = 24;
/// The other members of the largest cluster, and some that were removed but still run.
const PEERS: usize = 40;

#[cfg(test)]
mod tests {
    use super::*;
    use proofmark_core::NodeId;

    fn cluster(size: u16) -> TcpOptions {
        TcpOptions::new((1..=size).map(|id| (NodeId(id), String::new())).collect())
    }

    #[test]
    fn every_budget_leaves_the_reserve_and_has_room_for_all_members() {
        for size in [1, 3, 9, 32] {
            let wanted = cluster(size);
            for unused in 0..WANTED as usize {
                let Some(Budget { peers, handshakes, clients, metrics }) = Budget::new(unused, &wanted) else {
                    assert!(unused < if size <= 3 { 54 } else { 128 }, "{size} nodes, {unused} descriptors");
                    continue;
                };
                assert!(2 * peers + handshakes + clients + metrics + 2 + RESERVED <= unused);
                assert!(peers >= size.into() && handshakes >= 2 && clients >= 2);
            }
        }
    }

    #[test]
    fn the_wanted_limit_allows_all_connections() {
        let all = Budget { peers: 40, handshakes: 256, clients: 1_024, metrics: 16 };
        assert_eq!(Budget::new(WANTED as usize - 100, &cluster(32)), Some(all));
    }
}

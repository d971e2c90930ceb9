//! Divides the file descriptors of a node, so that connections cannot take those of the write-ahead log.

use crate::{Result, usage};
use proofmark_impl::drive::TcpOptions;

/// The number of connections of each kind that a node can have.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Budget {
    peers: usize,
    handshakes: usize,
    operators: usize,
    clients: usize,
    pub(crate) metrics: usize,
    pub(crate) http_handshakes: usize,
    pub(crate) http_clients: usize,
}

/// Raises the limit on open files, and fits the limits of `network` into it. HTTP gets as many clients again.
pub(super) fn divide(network: &mut TcpOptions, has_http: bool) -> Result<Budget> {
    let wanted = wanted_limit(network.max_clients, has_http);
    let limit = rlimit::increase_nofile_limit(wanted as u64)?.min(wanted as u64) as usize;
    // The runtime has opened some, and the parent process may have left any number open.
    let open = std::fs::read_dir("/dev/fd").map_or(0, Iterator::count).max(10);
    let Some(budget) = Budget::new(limit.saturating_sub(open), network, has_http) else {
        return Err(usage(format!(
            "the limit of {limit} open files, of which {open} are in use, is too low for the log and the connections; \
             raise it to {wanted}, with `ulimit -n` or systemd's LimitNOFILE"
        )));
    };
    let Budget { peers, handshakes, operators, clients, http_clients, .. } = budget;
    if clients < network.max_clients || has_http && http_clients < network.max_clients {
        let http = if has_http { format!(", {http_clients} HTTP clients") } else { String::new() };
        tracing::warn!(
            "the limit of {limit} open files allows only {clients} clients{http} and {peers} peers; raise it to {wanted}"
        );
    }
    (network.max_peers, network.max_handshakes) = (peers, handshakes);
    (network.max_operators, network.max_clients) = (operators, clients);
    Ok(budget)
}

/// Returns a limit on open files that leaves room for all connections.
fn wanted_limit(clients: usize, has_http: bool) -> usize {
    let for_clients = if has_http { 2 * (clients + 512) } else { clients };
    1_024 + for_clients.max(1_024)
}

impl Budget {
    /// Divides a number of unused descriptors. Returns `None` if they are too few.
    fn new(unused: usize, wanted: &TcpOptions, has_http: bool) -> Option<Self> {
        let shared = unused.checked_sub((unused / 16).clamp(RESERVED, 64))?;
        let peers = (shared / 8).clamp(8, PEERS).max(wanted.addresses.len());
        let handshakes = (shared / 4).min(wanted.max_handshakes);
        let metrics = (shared / 16).clamp(2, 16);
        // A peer has a connection in each direction. Each listener holds one connection that waits for a slot.
        let rest = shared.checked_sub(2 * peers + handshakes + metrics + 2)?;
        let operators = (shared / 16).min(rest / 3).min(wanted.max_operators);
        let rest = rest - operators;
        let (clients, http) = if has_http { (rest / 2, (rest / 2).checked_sub(GATEWAY)?) } else { (rest, 0) };
        let http_handshakes = http.div_ceil(5).min(wanted.max_handshakes);
        let http_clients = http - http_handshakes;
        (clients >= 2 && (http_clients >= 2 || !has_http)).then(|| Self {
            peers,
            handshakes,
            operators,
            clients: clients.min(wanted.max_clients),
            metrics,
            http_handshakes,
            http_clients: http_clients.min(wanted.max_clients),
        })
    }
}

/// The fewest descriptors that are kept for the log, the two listeners and name lookups. The log needs about ten.
const RESERVED: usize = 24;
/// The descriptors of the HTTP gateway itself: its runtime, its listener and its connection to the leader.
const GATEWAY: usize = 8;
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
        for (size, has_http) in [1, 3, 9, 32].into_iter().flat_map(|size| [(size, false), (size, true)]) {
            let wanted = cluster(size);
            for unused in 0..wanted_limit(wanted.max_clients, has_http) {
                let Some(budget) = Budget::new(unused, &wanted, has_http) else {
                    let least = if size <= 3 { 54 } else { 128 } + if has_http { 48 } else { 0 };
                    assert!(unused < least, "{size} nodes, {unused} descriptors");
                    continue;
                };
                let Budget { peers, handshakes, operators, clients, metrics, http_handshakes, http_clients } = budget;
                let http = http_handshakes + http_clients + if has_http { GATEWAY } else { 0 };
                assert!(2 * peers + handshakes + operators + clients + metrics + http + 2 + RESERVED <= unused);
                assert!(peers >= size.into() && handshakes >= 2 && clients >= 2);
                assert!(operators >= 6 || unused < 160, "{size} nodes, {unused} descriptors");
                assert_eq!((http_handshakes >= 1, http_clients >= 2), (has_http, has_http));
            }
        }
    }

    #[test]
    fn the_wanted_limit_allows_all_connections() {
        for (clients, has_http) in [(1, false), (1_024, false), (1_024, true), (50_000, false), (50_000, true)] {
            let mut wanted = cluster(32);
            wanted.max_clients = clients;
            let (http_handshakes, http_clients) = if has_http { (256, clients) } else { (0, 0) };
            let all = Budget {
                peers: 40,
                handshakes: 256,
                operators: 48,
                clients,
                metrics: 16,
                http_handshakes,
                http_clients,
            };
            assert_eq!(Budget::new(wanted_limit(clients, has_http) - 100, &wanted, has_http), Some(all));
        }
    }
}

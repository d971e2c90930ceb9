//! Parts for the command line and for `explore!`. They are not public API.

use super::{Access, Server};
use crate::ExplorerState;
use crate::view::CommandsView;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use std::{future, io};

/// Listens on loopback: on the usual port or, if that is taken, on a free one.
///
/// # Errors
/// If nothing can listen there.
pub fn bind_to_loopback() -> io::Result<Server> {
    bind_preferring(PORT)
}

fn bind_preferring(port: u16) -> io::Result<Server> {
    match Server::bind((Ipv4Addr::LOCALHOST, port).into()) {
        Err(cause) if cause.kind() == io::ErrorKind::AddrInUse => Server::bind((Ipv4Addr::LOCALHOST, 0).into()),
        server => server,
    }
}

/// Gives the page other commands to offer than those of the command line.
pub fn with_commands(mut explorer: ExplorerState, commands: CommandsView) -> ExplorerState {
    explorer.commands = Some(commands);
    explorer
}

/// Serves requests until the process ends. Returns only if no client connects within `patience`.
///
/// # Errors
/// If the network fails.
pub fn run_if_visited(server: Server, explorer: ExplorerState, access: Access, patience: Duration) -> io::Result<()> {
    let stop = stays_unvisited(Arc::clone(&server.is_visited), patience);
    server.run(explorer, access, stop)
}

/// Completes after `patience`, or never if a client has connected by then.
async fn stays_unvisited(is_visited: Arc<AtomicBool>, patience: Duration) {
    tokio::time::sleep(patience).await;
    if is_visited.load(Ordering::Relaxed) {
        future::pending::<()>().await;
    }
}

/// The usual port of the server.
const PORT: u16 = 7070;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::view::StartView;
    use proofmark_registry::store::Store;
    use std::collections::BTreeMap;
    use std::net::TcpStream;
    use std::path::Path;
    use tokio::time::{sleep, timeout};

    fn explorer() -> ExplorerState {
        let start =
            StartView { model: String::new(), bound: None, set: BTreeMap::new(), mutant: None, counterexample: None };
        ExplorerState::new(Arc::default(), Store::within(Path::new("unused")), String::new(), start)
    }

    #[test]
    fn a_free_port_replaces_one_that_is_taken() {
        let first = bind_preferring(0).unwrap();
        let second = bind_preferring(first.address().port()).unwrap();
        assert!(second.address().ip().is_loopback());
        assert_ne!(second.address(), first.address());
    }

    #[test]
    fn a_server_without_a_client_ends() {
        let server = bind_preferring(0).unwrap();
        let access = Access::to(server.address()).unwrap();
        let is_visited = Arc::clone(&server.is_visited);

        run_if_visited(server, explorer(), access, Duration::ZERO).unwrap();
        assert!(!is_visited.load(Ordering::Relaxed));
    }

    #[test]
    fn a_client_keeps_the_server_running() {
        let server = bind_preferring(0).unwrap();
        let access = Access::to(server.address()).unwrap();
        let is_visited = Arc::clone(&server.is_visited);
        let _client = TcpStream::connect(server.address()).unwrap();

        let tick = Duration::from_millis(10);
        let test = async move {
            let visit = async {
                while !is_visited.load(Ordering::Relaxed) {
                    sleep(tick).await;
                }
            };
            timeout(Duration::from_mins(2), visit).await.expect("the server notices the client");
            assert!(timeout(tick, stays_unvisited(is_visited, Duration::ZERO)).await.is_err());
        };
        server.run(explorer(), access, test).unwrap();
    }
}

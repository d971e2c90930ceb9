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

/// Makes a page without a link show the start page, which lists all models with their first stories.
pub fn with_start_page(mut explorer: ExplorerState) -> ExplorerState {
    explorer.opens_start_page = true;
    explorer
}

/// Serves requests until the process ends. Returns only if no client uses the API within `patience`.
///
/// # Errors
/// If the network fails.
pub fn run_if_visited(server: Server, explorer: ExplorerState, access: Access, patience: Duration) -> io::Result<()> {
    let stop = stays_unvisited(Arc::clone(&server.is_visited), patience);
    server.run(explorer, access, stop)
}

/// Completes after `patience`, or never if a client has used the API by then.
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
    use std::io::{Read as _, Write as _};
    use std::net::{SocketAddr, TcpStream};
    use std::path::Path;
    use tokio::task::spawn_blocking;
    use tokio::time::timeout;

    fn explorer() -> ExplorerState {
        ExplorerState::new(Arc::default(), Store::within(Path::new("unused")), String::new(), StartView::default())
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

    /// Sends a request with these further headers, and returns the response.
    async fn get(address: SocketAddr, path: &str, headers: &str) -> String {
        let request = format!("GET {path} HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\n{headers}\r\n");
        let exchange = spawn_blocking(move || {
            let mut stream = TcpStream::connect(address).unwrap();
            stream.set_read_timeout(Some(Duration::from_mins(2))).unwrap();
            stream.write_all(request.as_bytes()).unwrap();
            let mut response = Vec::new();
            stream.read_to_end(&mut response).unwrap();
            String::from_utf8_lossy(&response).into_owned()
        });
        exchange.await.unwrap()
    }

    #[test]
    fn only_an_allowed_request_to_the_api_keeps_the_server_running() {
        let server = bind_preferring(0).unwrap();
        let address = server.address();
        let is_visited = Arc::clone(&server.is_visited);
        let access = Access::to(address).unwrap();
        let bearer = format!("Authorization: Bearer {}\r\n", access.token());

        let test = async move {
            get(address, "/", "").await;
            let refused = get(address, "/api/v1/start-page", "").await;
            assert!(refused.starts_with("HTTP/1.1 401"), "{refused}");
            let refused = get(address, "/api/v1/start-page", &format!("{bearer}Origin: null\r\n")).await;
            assert!(refused.starts_with("HTTP/1.1 403"), "{refused}");
            assert!(!is_visited.load(Ordering::Relaxed));

            get(address, "/api/v1/start-page", &bearer).await;
            assert!(timeout(Duration::from_millis(10), stays_unvisited(is_visited, Duration::ZERO)).await.is_err());
        };
        server.run(explorer(), access, test).unwrap();
    }
}

//! The HTTP server for an [`ExplorerState`] and the page.
//!
//! The server listens on loopback by default, and its API always requires a token. Pages of other sites cannot use it:
//! `Host` must be an address that it listens on, which prevents DNS rebinding, and `Origin`, if present, must be its
//! own. No request names a file.

mod access;
mod assets;
mod compression;
#[doc(hidden)]
pub mod internal;
mod requests;
mod routes;

pub use access::Access;
#[cfg(feature = "server")]
pub use routes::document;

use super::ExplorerState;
use axum::Router;
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use proofmark_check::memory;
use std::future::Future;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::sync::Semaphore;

/// State that all requests share.
pub(crate) struct ServerState {
    pub(crate) explorer: ExplorerState,
    access: Access,
    is_visited: Arc<AtomicBool>,
    /// Concurrency limits for look-ups, searches, and cases of concurrent code.
    looks: Arc<Semaphore>,
    searches: Arc<Semaphore>,
    cases: Arc<Semaphore>,
}

/// A server that listens and does not answer yet.
pub struct Server {
    runtime: tokio::runtime::Runtime,
    listener: TcpListener,
    address: SocketAddr,
    /// Whether a request to the API has passed the access check.
    is_visited: Arc<AtomicBool>,
}

impl Server {
    /// Listens on an address.
    ///
    /// # Errors
    /// If nothing can listen there.
    pub fn bind(address: SocketAddr) -> io::Result<Self> {
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(2)
            .max_blocking_threads(MAX_LOOKS + MAX_SEARCHES + MAX_CASES + MAX_CHECKS)
            // A predicate within a predicate is evaluated within its evaluation.
            .thread_stack_size(STACK)
            .enable_all()
            .build()?;
        let listener = runtime.block_on(TcpListener::bind(address))?;
        let address = listener.local_addr()?;
        Ok(Self { runtime, listener, address, is_visited: Arc::default() })
    }

    /// The address that it listens on, with the port that it was given.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Serves requests until `stop` completes. Does not wait for requests in progress.
    ///
    /// # Errors
    /// If the network fails.
    pub fn run(
        self,
        explorer: ExplorerState,
        access: Access,
        stop: impl Future<Output = ()> + Send + 'static,
    ) -> io::Result<()> {
        let turns = [MAX_LOOKS, MAX_SEARCHES, MAX_CASES];
        let [looks, searches, cases] = turns.map(|most| Arc::new(Semaphore::new(most)));
        let Self { runtime, listener, is_visited, .. } = self;
        let site = Arc::new(ServerState { explorer, access, is_visited, looks, searches, cases });
        let ended = runtime.block_on(async move {
            tokio::select! {
                ended = serve(listener, router(Arc::clone(&site))) => ended,
                () = stop => {
                    // A check that waits would wait for ever.
                    site.explorer.stop_checks();
                    Ok(())
                }
            }
        });
        runtime.shutdown_timeout(Duration::from_millis(100));
        ended
    }
}

/// Accepts a limited number of connections at a time, and closes silent ones.
async fn serve(listener: TcpListener, router: Router) -> io::Result<()> {
    let connections = Arc::new(Semaphore::new(MAX_CONNECTIONS));
    loop {
        let Ok(turn) = Arc::clone(&connections).acquire_owned().await else { return Ok(()) };
        let Ok((stream, _)) = listener.accept().await else {
            // One that is gone again is no fault of the server's; without descriptors, some will be free in a while.
            tokio::time::sleep(Duration::from_millis(100)).await;
            continue;
        };
        let service = TowerToHyperService::new(router.clone());
        tokio::spawn(async move {
            let mut http = http1::Builder::new();
            http.timer(TokioTimer::new()).header_read_timeout(HEADER_TIMEOUT);
            // Whoever breaks a connection off knows it.
            let _ = http.serve_connection(TokioIo::new(stream), service).await;
            drop(turn);
        });
    }
}

/// Returns the routes of the API and of the page.
fn router(site: Arc<ServerState>) -> Router {
    let guarded = axum::middleware::from_fn_with_state(Arc::clone(&site), access::guard);
    let compressed = axum::middleware::from_fn(compression::gzip);
    Router::new()
        .nest("/api/v1", routes::api())
        .fallback(assets::file)
        .layer(compressed)
        .layer(guarded)
        .with_state(site)
}

/// A refusal, as every answer with a status of 4xx or 5xx is.
fn refuse(status: StatusCode, why: impl Into<String>) -> Response {
    let mut response = (status, axum::Json(super::view::RefusalView { error: why.into() })).into_response();
    secure(&mut response);
    response
}

/// Adds the security headers to a response.
fn secure(response: &mut Response) {
    let headers = response.headers_mut();
    let set = [
        (header::CONTENT_SECURITY_POLICY, CONTENT_SECURITY_POLICY),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::X_FRAME_OPTIONS, "DENY"),
        (header::REFERRER_POLICY, "no-referrer"),
    ];
    for (name, value) in set {
        headers.insert(name, HeaderValue::from_static(value));
    }
    headers.insert("cross-origin-resource-policy", HeaderValue::from_static("same-origin"));
    headers.insert("cross-origin-opener-policy", HeaderValue::from_static("same-origin"));
    headers.entry(header::CACHE_CONTROL).or_insert(HeaderValue::from_static("no-store"));
}

/// Allows only the server's own files and responses, and no inline scripts or styles.
const CONTENT_SECURITY_POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data: \
    blob:; font-src 'self'; connect-src 'self'; worker-src 'self'; base-uri 'none'; form-action 'none'; \
    frame-ancestors 'none'";

/// Maximum numbers of concurrent look-ups and searches. Further requests wait.
const MAX_LOOKS: usize = 16;
const MAX_SEARCHES: usize = 4;
/// Cases of threads at a time, each a process.
const MAX_CASES: usize = 2;
/// Checks that run at a time: one of each open case.
const MAX_CHECKS: usize = 8;
/// Connections at a time; a page has half a dozen.
const MAX_CONNECTIONS: usize = 256;
/// Time limit for reading the headers of a request.
const HEADER_TIMEOUT: Duration = Duration::from_secs(10);
/// Bytes of a thread's stack.
const STACK: usize = 32 << 20;

/// Default limits of a search, in time and in states.
const SEARCH_TIME: Duration = Duration::from_secs(30);
const SEARCH_STATES: usize = 1_000_000;

/// Whether there is memory for more.
fn has_room() -> bool {
    memory::safe_share().is_none_or(|most| memory::resident() < most)
}

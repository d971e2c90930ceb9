//! `serve --http`: etcd's v3 JSON gateway, on top of the client inside the node's process.
//!
//! The reference is etcd 3.4. `docs/reference/http-api.md` lists the differences. The gateway has its own thread, so
//! that no request or answer, however large, delays the node.

mod body;
mod cluster;
mod decode;
mod encode;
mod error;
mod keys;
mod leases;
mod listener;
mod locks;
mod watch;

use crate::serve::descriptors::Budget;
use body::{Body, Memory, json_response, text_response};
use decode::{BodyError, Input};
use encode::Header;
use error::{AUTH_NOT_ENABLED, Code, Error, PERMISSION_DENIED, Result};
use hyper::body::Bytes;
use hyper::header::{ALLOW, HeaderValue};
use hyper::http::request::Parts;
use hyper::{Method, StatusCode};
use listener::Listener;
use proofmark_core::NodeId;
use proofmark_impl::kv::{Client, Permissions, Request, Response, ServeOptions, StatusResponse};
use std::net::SocketAddr;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::sync::{Mutex, Semaphore};
use tokio::time::{Instant, timeout};

#[derive(clap::Args)]
#[group(skip)]
pub(crate) struct Flags {
    /// Serve etcd's HTTP API at this address; with --cluster, the other nodes use the following ports
    #[arg(long, value_name = "IP:PORT", value_parser = crate::serve::ip_and_port)]
    pub(crate) http: Option<SocketAddr>,
    /// URL of --http that the member list gives to clients, such as https://a.example.com:2379
    #[arg(long, value_name = "URL", requires = "http", conflicts_with = "cluster")]
    #[allow(clippy::doc_markdown, rustdoc::bare_urls, reason = "this is the help")]
    http_url: Option<String>,
    /// Further names by which clients may address --http without TLS, such as etcd,etcd.default.svc
    #[arg(long, value_name = "NAME,...", requires = "http", value_parser = listener::host_names)]
    http_hosts: Option<listener::HostNames>,
    /// Allow --http without TLS at an address that other machines can reach
    #[arg(long, requires = "http")]
    pub(crate) http_insecure: bool,
}

/// The state that all connections share.
struct Gateway {
    client: Client,
    id: NodeId,
    url: String,
    /// The scheme of the peers' URLs.
    scheme: &'static str,
    /// The least time to live of a lease, in seconds. As in etcd, a lease must outlast an election.
    shortest_ttl: u64,
    /// The node's term and revision, and when they were asked for.
    progress: Mutex<Progress>,
    /// The greatest revision in any header so far.
    reported: AtomicU64,
    /// The cluster's revision, from the first time after the start that a quorum has confirmed one.
    first_revision: OnceLock<u64>,
    memory: Memory,
    watches: Arc<Semaphore>,
    lock_waiters: Arc<Semaphore>,
}

#[derive(Clone, Copy, Default)]
struct Progress {
    term: u64,
    revision: u64,
    time: Option<Instant>,
}

/// The gateway, with the permissions of one client.
#[derive(Clone)]
struct Caller {
    gateway: Arc<Gateway>,
    permissions: Permissions,
}

/// Starts the gateway if the flags ask for it. It answers once the node with these options runs.
pub(crate) fn start(flags: &Flags, options: &mut ServeOptions, budget: &Budget) -> crate::Result {
    let Some(address) = flags.http else { return Ok(()) };
    let listener = Listener::bind(address, flags, options, budget)?;
    options.client_url = Some(listener.url.clone());
    options.validate().map_err(crate::usage)?;
    let gateway = Arc::new(Gateway::new(options, listener.url.clone()));
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.spawn(gateway.clone().learn_first_revision());
    let handle = move |request, permissions| {
        let gateway = gateway.clone();
        async move { gateway.handle(request, permissions).await }
    };
    let connections = {
        let _runtime = runtime.enter();
        listener.serve(handle)?
    };
    let serve = move || runtime.block_on(connections);
    std::thread::Builder::new().name("http".to_owned()).spawn(serve)?;
    Ok(())
}

impl Gateway {
    fn new(options: &mut ServeOptions, url: String) -> Self {
        Self {
            client: options.client(),
            id: options.id,
            url,
            scheme: if options.network.tls.is_some() { "https" } else { "http" },
            shortest_ttl: (options.election_timeout.as_millis() as u64 * 3).div_ceil(2_000),
            progress: Mutex::default(),
            reported: AtomicU64::new(0),
            first_revision: OnceLock::new(),
            memory: Memory::new(),
            watches: Arc::new(Semaphore::new(WATCHES)),
            lock_waiters: Arc::new(Semaphore::new(LOCK_WAITERS)),
        }
    }

    /// Answers a request. A client that goes away is noticed when this future or the answer's body is dropped.
    async fn handle<B>(self: &Arc<Self>, request: hyper::Request<B>, permissions: Permissions) -> hyper::Response<Body>
    where
        B: hyper::body::Body<Data = Bytes, Error: Into<BodyError>> + Send + 'static,
    {
        let (head, body) = request.into_parts();
        let caller = Caller { gateway: self.clone(), permissions };
        caller.route(&head, Input::new(body)).await.unwrap_or_else(|error| error.response())
    }

    async fn learn_first_revision(self: Arc<Self>) {
        while self.client.revision().await.map(|revision| self.first_revision.set(revision)).is_err() {
            tokio::time::sleep(RETRY).await;
        }
    }

    /// Returns the header of an answer at a revision.
    async fn header(&self, revision: u64) -> Header {
        self.reported.fetch_max(revision, Ordering::Relaxed);
        let raft_term = self.progress().await.term;
        let cluster_id = self.client.cluster_id().map_or(0, |cluster| cluster.0.into());
        Header { cluster_id, member_id: self.id.0.into(), revision, raft_term }
    }

    /// Returns a header with the latest revision that this node knows of.
    async fn latest_header(&self) -> Header {
        self.header(self.progress().await.revision.max(self.reported())).await
    }

    /// Returns a header with the cluster's revision or, if no quorum confirms that soon, with this node's.
    async fn confirmed_header(&self) -> Header {
        match timeout(CATCH_UP, self.client.revision()).await {
            Ok(Ok(revision)) => self.header(revision).await,
            _ => self.latest_header().await,
        }
    }

    fn reported(&self) -> u64 {
        self.reported.load(Ordering::Relaxed)
    }

    /// Returns the node's term and revision. Requests that come close together share one question to the node.
    async fn progress(&self) -> Progress {
        let mut progress = self.progress.lock().await;
        if progress.time.is_none_or(|time| time.elapsed() > PROGRESS_AGE) {
            if let Some(status) = self.status().await {
                (progress.term, progress.revision) = (status.log.term, status.revision);
            }
            progress.time = Some(Instant::now());
        }
        *progress
    }

    /// Returns the node's status, unless it is starting, stopping or overloaded.
    async fn status(&self) -> Option<Box<StatusResponse>> {
        match timeout(CATCH_UP, self.client.call(Request::Status)).await {
            Ok(Ok(Response::Status(status))) => Some(status),
            _ => None,
        }
    }
}

impl Caller {
    async fn route(self, head: &Parts, mut input: Input) -> Result<hyper::Response<Body>> {
        let (path, query) = (head.uri.path(), head.uri.query().unwrap_or_default());
        let path = match (PREFIXES.iter().find_map(|prefix| path.strip_prefix(prefix)), path, &head.method) {
            (Some(path), _, &Method::POST) => path,
            (Some(_), ..) => return Ok(only_allows("POST")),
            (_, "/version", &Method::GET) => return Ok(cluster::version()),
            (_, "/health", &Method::GET) => return self.gateway.health(query).await,
            (_, "/version" | "/health", _) => return Ok(only_allows("GET")),
            _ => return Ok(text_response(StatusCode::NOT_FOUND, "404 page not found\n")),
        };
        if !query.is_empty() {
            return Err(Error::invalid("the URL has parameters; give the fields as JSON in the body"));
        }
        let answer = match path {
            "kv/range" => self.range(input.only().await?).await,
            "kv/put" => self.put(input.only().await?).await,
            "kv/deleterange" => self.delete(input.only().await?).await,
            "kv/txn" => self.txn(input.only().await?).await,
            "lease/grant" => self.grant(input.only().await?).await,
            "lease/revoke" | "kv/lease/revoke" => self.revoke(input.only().await?).await,
            "lease/timetolive" | "kv/lease/timetolive" => self.time_to_live(input.only().await?).await,
            "lease/leases" | "kv/lease/leases" => self.leases(input.only().await?).await,
            "lock/lock" => self.lock(input.only().await?).await,
            "lock/unlock" => self.unlock(input.only().await?).await,
            "cluster/member/list" => self.members(input.only().await?).await,
            "maintenance/status" => self.status(input.only().await?).await,
            // A stream has no time limit, so a certificate without a role must not open one.
            "lease/keepalive" | "watch" if let Err(denied) = self.check(&Request::Status) => Err(denied),
            "lease/keepalive" => {
                let (first, memory) = (input.next().await.map_err(Error::without_code)?, self.gateway.memory.clone());
                return Ok(memory.stream(|output| self.keep_alive(first, input, output)).await);
            }
            "watch" => {
                let (first, memory) = (input.next().await.map_err(Error::without_code)?, self.gateway.memory.clone());
                let needs_leader = head.headers.get("grpc-metadata-hasleader").is_some_and(|value| value == "true");
                let run = |output| watch::Stream::new(self, output, needs_leader).run(first, input);
                return Ok(memory.stream(run).await);
            }
            _ => match unsupported(path) {
                Some(error) => Err(error),
                None => return Ok(text_response(StatusCode::NOT_FOUND, "Not Found\n")),
            },
        };
        Ok(json_response(StatusCode::OK, answer?.into()))
    }

    /// Sends a request on the client's behalf.
    async fn call(&self, request: Request) -> Result<Response> {
        Ok(self.gateway.client.call(self.restrict(request)?).await?)
    }

    fn restrict(&self, request: Request) -> Result<Request> {
        let restricted = self.permissions.restrict(Arc::new(request));
        restricted.map(Arc::unwrap_or_clone).map_err(|reason| PERMISSION_DENIED.because(reason))
    }

    fn check(&self, request: &Request) -> Result {
        self.permissions.check(request).map_err(|reason| PERMISSION_DENIED.because(reason))
    }
}

/// Returns the error for a path that etcd has, but the gateway does not.
fn unsupported(path: &str) -> Option<Error> {
    let advice = match path.split_once('/')? {
        // Clients that have a password go on without it after this error.
        ("auth", "authenticate") => return Some(AUTH_NOT_ENABLED),
        ("auth", _) => "use client certificates and `serve --roles`",
        ("kv", "compaction") => "`serve --history` limits the changes that the store keeps",
        ("election", "campaign" | "proclaim" | "leader" | "observe" | "resign") => "use /v3/lock/lock",
        ("cluster", "member/add" | "member/remove" | "member/update" | "member/promote") => "use `kv member`",
        ("maintenance", "snapshot") => "use `kv snapshot save`",
        ("maintenance", "transfer-leadership") => "use `kv move-leader`",
        ("maintenance", "alarm" | "defragment" | "hash") => "the store has no such operation",
        _ => return None,
    };
    Some(Error::new(Code::Unimplemented, format!("/v3/{path:.80} is not supported: {advice}")))
}

fn only_allows(method: &'static str) -> hyper::Response<Body> {
    let mut response = text_response(StatusCode::METHOD_NOT_ALLOWED, "Method Not Allowed\n");
    response.headers_mut().insert(ALLOW, HeaderValue::from_static(method));
    response
}

/// The prefixes of etcd 3.4, 3.3 and 3.2. Some clients still default to the oldest.
const PREFIXES: [&str; 3] = ["/v3/", "/v3beta/", "/v3alpha/"];
/// The greatest size of a request's JSON. The largest request of the store takes 2 MiB in Base64.
const MESSAGE_BYTES: usize = 3 << 20;
/// The limits on watches and on requests for locks. Together they leave a quarter of the node's watches to others.
const WATCHES: usize = 1_024;
const LOCK_WAITERS: usize = 512;
/// The time for which a request waits for a more recent revision, if it can also do without.
const CATCH_UP: Duration = Duration::from_secs(1);
/// The pause after which a watch or a lock tries again when the cluster was unavailable.
const RETRY: Duration = Duration::from_millis(100);
/// The age up to which the term in a header is good enough.
const PROGRESS_AGE: Duration = Duration::from_millis(10);

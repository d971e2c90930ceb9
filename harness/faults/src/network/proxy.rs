//! TCP proxies on loopback, which hold bytes back, delay them and reset connections. All run on one thread.

use super::rules::{Effect, FaultId, Link, LinkFault, Links, Rules, Traffic};
use super::{Carrier, LOOPBACK};
use proofmark_base::lock;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use socket2::SockRef;
use std::collections::VecDeque;
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{ReadHalf, WriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{oneshot, watch};
use tokio::time::{Instant, sleep, sleep_until};

/// The proxies of a network.
#[derive(Debug)]
pub(super) struct Proxies {
    /// Each route, with the address of its proxy.
    routes: Vec<(Route, SocketAddr)>,
    shared: Arc<Shared>,
    /// The thread, which ends when the sender is dropped.
    thread: Option<(oneshot::Sender<()>, JoinHandle<()>)>,
}

/// The connections that one proxy forwards.
#[derive(Clone, Copy, Debug)]
pub(super) struct Route {
    pub(super) sender: Sender,
    pub(super) to: usize,
    pub(super) port: SocketAddr,
}

/// The host that opens the connections of a route.
#[derive(Clone, Copy, Debug)]
pub(super) enum Sender {
    Known(usize),
    /// A function finds it in the first bytes of each connection.
    Announced(fn(&[u8]) -> Option<usize>),
}

#[derive(Debug, Default)]
struct Shared {
    rules: Mutex<Rules>,
    /// Tells the connections that the rules have changed.
    changes: watch::Sender<()>,
    /// The connections. Dropping its sender resets one.
    connections: Mutex<Vec<(Link, oneshot::Sender<()>)>>,
}

/// Something that a proxy has received, and not yet passed on.
struct Piece {
    /// Bytes, the end of the stream if there are none, or the error that has broken it.
    content: io::Result<Vec<u8>>,
    traffic: Traffic,
    due: Instant,
}

impl Proxies {
    pub(super) fn start(routes: Vec<Route>) -> io::Result<Self> {
        allow_files(OTHER_FILES + FILES_OF_ROUTE * routes.len() as u64)?;
        let mut listeners = Vec::new();
        for route in routes {
            let listener = std::net::TcpListener::bind((LOOPBACK, 0))?;
            listener.set_nonblocking(true)?;
            listeners.push((route, listener.local_addr()?, listener));
        }
        let routes = listeners.iter().map(|&(route, address, _)| (route, address)).collect();
        let (shared, (stop, stopped)) = (Arc::<Shared>::default(), oneshot::channel());
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        for (route, _, listener) in listeners {
            let _context = runtime.enter();
            runtime.spawn(shared.clone().accept(TcpListener::from_std(listener)?, route));
        }
        let thread = std::thread::Builder::new().spawn(move || drop(runtime.block_on(stopped)))?;
        Ok(Self { routes, shared, thread: Some((stop, thread)) })
    }
}

impl Carrier for Proxies {
    fn begin(&self, fault: LinkFault, links: Links) -> io::Result<FaultId> {
        let id = lock(&self.shared.rules).begin(fault, links);
        self.shared.changes.send_replace(());
        Ok(id)
    }

    fn end(&self, fault: FaultId) -> io::Result<Effect> {
        let effect = lock(&self.shared.rules).end(fault);
        self.shared.changes.send_replace(());
        Ok(effect)
    }

    fn reset(&self, links: Links) -> io::Result<Effect> {
        let mut connections = lock(&self.shared.connections);
        let chosen = connections.extract_if(.., |(link, _)| links.join(*link));
        Ok(Effect::of_connections(chosen.filter(|(_, reset)| !reset.is_closed()).count()))
    }

    fn address(&self, from: usize, port: SocketAddr) -> SocketAddr {
        let is_for = |route: &Route| route.port == port && !matches!(route.sender, Sender::Known(host) if host != from);
        self.routes.iter().find(|(route, _)| is_for(route)).map_or(port, |&(_, address)| address)
    }
}

impl Drop for Proxies {
    fn drop(&mut self) {
        if let Some((stop, thread)) = self.thread.take() {
            drop(stop);
            let _ = thread.join();
        }
    }
}

impl Shared {
    async fn accept(self: Arc<Self>, listener: TcpListener, route: Route) {
        loop {
            match listener.accept().await {
                Ok((caller, _)) => drop(tokio::spawn(self.clone().serve(caller, route))),
                // There may be no file descriptor until another connection closes.
                Err(_) => sleep(ACCEPT_RETRY).await,
            }
        }
    }

    /// Forwards a connection. If it breaks on one side or is reset, both sides see a reset.
    async fn serve(self: Arc<Self>, mut caller: TcpStream, route: Route) {
        let Some((from, first_bytes)) = route.sender.identify(&mut caller).await else { return };
        let (link, (reset, is_reset), mut server) = ((from, route.to), oneshot::channel(), None);
        {
            let mut connections = lock(&self.connections);
            connections.retain(|(_, reset)| !reset.is_closed());
            connections.push((link, reset));
        }
        let forward = async {
            self.wait_until_open(link).await;
            let server = server.insert(TcpStream::connect(route.port).await?);
            caller.set_nodelay(true)?;
            server.set_nodelay(true)?;
            let ((from_caller, to_caller), (from_server, to_server)) = (caller.split(), server.split());
            tokio::try_join!(
                self.forward(link, first_bytes, from_caller, to_server),
                self.forward((route.to, from), Vec::new(), from_server, to_caller),
            )
        };
        let is_closed = tokio::select! {
            biased;
            _ = is_reset => false,
            result = forward => result.is_ok(),
        };
        if !is_closed {
            for stream in server.iter().chain([&caller]) {
                let _ = SockRef::from(stream).set_linger(Some(Duration::ZERO));
            }
        }
    }

    async fn wait_until_open(&self, link: Link) {
        let (mut changes, mut traffic) = (self.changes.subscribe(), Traffic::connection());
        while lock(&self.rules).blocks(link, &mut traffic) {
            let _ = changes.changed().await;
        }
    }

    /// Forwards one direction of a connection until it ends. It reads ahead, so that delays do not add up.
    async fn forward(
        &self,
        link: Link,
        first: Vec<u8>,
        mut from: ReadHalf<'_>,
        mut to: WriteHalf<'_>,
    ) -> io::Result<()> {
        let (mut changes, mut queue) = (self.changes.subscribe(), VecDeque::new());
        queue.extend((!first.is_empty()).then(|| self.receive(link, Ok(first))));
        let mut buffer = vec![0; PIECE_BYTES];
        loop {
            let due = self.next_due(link, &mut queue);
            if due.is_some_and(|due| due <= Instant::now())
                && let Some(piece) = queue.pop_front()
            {
                match piece.content? {
                    bytes if bytes.is_empty() => return to.shutdown().await,
                    bytes => to.write_all(&bytes).await?,
                }
                continue;
            }
            let may_read = queue.len() < MOST_PIECES && !queue.back().is_some_and(Piece::is_last);
            tokio::select! {
                length = from.read(&mut buffer), if may_read => {
                    queue.push_back(self.receive(link, length.map(|length| buffer[..length].to_vec())));
                }
                () = sleep_until(due.unwrap_or_else(Instant::now)), if due.is_some() => {}
                _ = changes.changed() => {}
            }
        }
    }

    fn receive(&self, link: Link, content: io::Result<Vec<u8>>) -> Piece {
        let length = content.as_ref().map_or(0, Vec::len);
        let traffic = if length > 0 { Traffic::bytes(length) } else { Traffic::connection() };
        Piece { due: Instant::now() + lock(&self.rules).delay(link, &traffic), content, traffic }
    }

    /// Returns when the first piece may pass, or `None` if there is none or a partition holds it back.
    fn next_due(&self, link: Link, queue: &mut VecDeque<Piece>) -> Option<Instant> {
        let mut rules = lock(&self.rules);
        if queue.iter_mut().map(|piece| rules.blocks(link, &mut piece.traffic)).take_while(|&held| held).count() > 0 {
            return None;
        }
        queue.front().map(|piece| if rules.is_delayed(link) { piece.due } else { Instant::now() })
    }
}

impl Sender {
    /// Returns the host that has opened a connection, and the bytes that were read to find it.
    async fn identify(self, caller: &mut TcpStream) -> Option<(usize, Vec<u8>)> {
        let find = match self {
            Self::Known(host) => return Some((host, Vec::new())),
            Self::Announced(find) => find,
        };
        let mut bytes = Vec::with_capacity(PIECE_BYTES);
        while bytes.len() < PIECE_BYTES && caller.read_buf(&mut bytes).await.ok()? > 0 {
            if let Some(host) = find(&bytes) {
                return Some((host, bytes));
            }
        }
        None
    }
}

impl Piece {
    fn is_last(&self) -> bool {
        !self.content.as_ref().is_ok_and(|bytes| !bytes.is_empty())
    }
}

/// Raises the soft limit of open files as far as is needed. A proxy without them would act as a fault.
fn allow_files(count: u64) -> io::Result<()> {
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let Some(current) = current.filter(|&current| current < count) else { return Ok(()) };
    setrlimit(Resource::Nofile, Rlimit { current: Some(count), maximum }).map_err(|_| {
        io::Error::other(format!("the proxies need {count} open files, but the limit is {current}; raise `ulimit -n`"))
    })
}

/// A listener, and both ends of two connections.
const FILES_OF_ROUTE: u64 = 5;
/// The files for everything else, above all for the pipes and sockets of processes.
const OTHER_FILES: u64 = 512;
const PIECE_BYTES: usize = 16 << 10;
/// The most pieces that one direction of a connection holds. Beyond that, the sender's buffers fill.
const MOST_PIECES: usize = 256;
const ACCEPT_RETRY: Duration = Duration::from_millis(10);

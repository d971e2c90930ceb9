//! Three nodes on one runtime with a paused clock, whose connections have a limited bandwidth. The simulator's network
//! has no bandwidth, and a proxy in it would make long transfers slow to simulate.

use super::{PROTOCOLS, Store, node_options};
use proofmark_core::NodeId;
use proofmark_impl::drive::Hello;
use proofmark_impl::drive::host::{self, Host, IoFuture, Listener, Stream};
use proofmark_impl::kv::{Protocol, ServeOptions};
use proofmark_impl::wal::testing::SimulatedDisk;
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, DuplexStream, duplex, split};
use tokio::sync::mpsc;
use tokio::task::{LocalSet, spawn_local};
use tokio::time::{Instant, sleep, timeout};

/// The network. Each connection between two nodes has the whole bandwidth, in the direction of its messages.
#[derive(Clone, Copy)]
pub(super) struct Links(&'static Mutex<State>);

pub(super) struct State {
    pub(super) bytes_per_second: usize,
    /// The bytes that nodes have sent to each other.
    pub(super) sent_bytes: usize,
    /// A node whose messages no longer arrive.
    pub(super) silenced: Option<NodeId>,
    listeners: BTreeMap<String, mpsc::UnboundedSender<DuplexStream>>,
    start: Instant,
}

struct Listening(tokio::sync::Mutex<mpsc::UnboundedReceiver<DuplexStream>>);

/// Runs a script on a store whose links are fast at first.
pub(super) fn run(protocol: Protocol, change: impl Fn(&mut ServeOptions), script: impl AsyncFnOnce(Store, Links)) {
    let runtime = crate::paused_runtime();
    LocalSet::new().block_on(&runtime, async {
        let state = State {
            bytes_per_second: usize::MAX,
            sent_bytes: 0,
            silenced: None,
            listeners: BTreeMap::new(),
            start: Instant::now(),
        };
        let links = Links(Box::leak(Box::new(Mutex::new(state))));
        host::simulate(Box::leak(Box::new(links)));
        fastrand::seed(0);

        let mut store = Store::default();
        for mut options in node_options(protocol, 3) {
            options.listen = None;
            change(&mut options);
            let node = store.add(&options);
            spawn_local(async move { node.run(options, SimulatedDisk::new(0)).await.expect("no node fails") });
        }
        timeout(Duration::from_mins(2), script(store, links)).await.expect("the script finishes");
    });
}

/// Runs a script with each protocol, and with the usual settings.
pub(super) fn run_each(script: impl AsyncFn(Store, Links, Protocol)) {
    for protocol in PROTOCOLS {
        run(protocol, |_| {}, async |store, links| script(store, links, protocol).await);
    }
}

impl Links {
    pub(super) fn state(self) -> MutexGuard<'static, State> {
        self.0.lock().unwrap()
    }

    async fn carry(self, mut caller: DuplexStream, mut node: DuplexStream) -> io::Result<()> {
        let mut hello = vec![0; caller.read_u32().await? as usize];
        caller.read_exact(&mut hello).await?;
        node.write_all(&[&(hello.len() as u32).to_be_bytes(), &hello[..]].concat()).await?;
        let Some(peer) = postcard::from_bytes::<Hello>(&hello).unwrap().peer else {
            return tokio::io::copy_bidirectional(&mut caller, &mut node).await.map(drop);
        };

        let (from_peer, mut to_peer) = split(caller);
        let (mut from_node, to_node) = split(node);
        tokio::select! {
            biased;
            result = tokio::io::copy(&mut from_node, &mut to_peer) => result.map(drop),
            result = self.throttle(peer.from, from_peer, to_node) => result,
        }
    }

    async fn throttle(
        self,
        sender: NodeId,
        mut from: impl AsyncRead + Unpin,
        mut to: impl AsyncWrite + Unpin,
    ) -> io::Result<()> {
        let mut packet = vec![0; PACKET_BYTES];
        while let bytes @ 1.. = from.read(&mut packet).await? {
            self.state().sent_bytes += bytes;
            let millis = 1_000 * bytes / self.state().bytes_per_second;
            if millis > 0 {
                sleep(Duration::from_millis(millis as u64)).await;
            }
            if self.state().silenced != Some(sender) {
                to.write_all(&packet[..bytes]).await?;
            }
        }
        Ok(())
    }
}

impl Host for Links {
    fn connect<'a>(&self, address: &'a str) -> IoFuture<'a, Box<dyn Stream>> {
        let links = *self;
        Box::pin(async move {
            let (caller, near_end) = duplex(BUFFER_BYTES);
            let (far_end, node) = duplex(BUFFER_BYTES);
            if links.state().listeners.get(address).is_none_or(|listener| listener.send(node).is_err()) {
                return Err(ErrorKind::ConnectionRefused.into());
            }
            tokio::spawn(links.carry(near_end, far_end));
            Ok(Box::new(caller) as _)
        })
    }

    fn bind<'a>(&self, address: &'a str) -> IoFuture<'a, Box<dyn Listener>> {
        let (sender, connections) = mpsc::unbounded_channel();
        self.state().listeners.insert(address.to_owned(), sender);
        Box::pin(async { Ok(Box::new(Listening(connections.into())) as _) })
    }

    fn sync_time(&self) -> Duration {
        Duration::from_millis(2)
    }

    fn uptime(&self) -> Duration {
        self.state().start.elapsed()
    }
}

impl Listener for Listening {
    fn accept(&self) -> IoFuture<'_, (Box<dyn Stream>, SocketAddr)> {
        Box::pin(async {
            let stream = self.0.lock().await.recv().await.ok_or(ErrorKind::NotConnected)?;
            Ok((Box::new(stream) as _, SocketAddr::from(([127, 0, 0, 1], 0))))
        })
    }
}

const PACKET_BYTES: usize = 4 << 10;
/// The bytes that a connection holds before its sender must wait.
const BUFFER_BYTES: usize = 64 << 10;

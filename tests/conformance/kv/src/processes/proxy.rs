//! A TCP proxy in front of each node, so that partitions need no privileges.
//!
//! A partition holds bytes back, as TCP does when packets are lost. They arrive late, unless their connection is reset.
//! Clients reach all nodes, so they can ask a leader that is cut off.

use proofmark_core::NodeId;
use proofmark_impl::drive::Hello;
use std::cell::Cell;
use std::io;
use std::net::SocketAddr;
use std::rc::Rc;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{ReadHalf, WriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

/// The state that all proxies share.
#[derive(Default)]
pub(super) struct Network {
    blocked: watch::Sender<Vec<Route>>,
    /// Whether the current partition has held bytes back.
    has_held: Cell<bool>,
    /// Each open connection has a receiver.
    resets: watch::Sender<()>,
}

/// A sender and a receiver.
pub(super) type Route = (NodeId, NodeId);

impl Network {
    pub(super) fn block(&self, routes: Vec<Route>) {
        self.blocked.send_replace(routes);
    }

    /// Ends the partition, and returns whether it has had an effect.
    pub(super) fn heal(&self) -> bool {
        self.block(Vec::new());
        self.has_held.take()
    }

    /// Closes all connections, including those of clients, and returns whether there were any.
    pub(super) fn reset(&self) -> bool {
        self.resets.send(()).is_ok()
    }

    /// Forwards connections to a node.
    pub(super) async fn serve(self: Rc<Self>, listener: TcpListener, node: SocketAddr) {
        loop {
            let Ok((stream, _)) = listener.accept().await else { continue };
            let (network, mut resets) = (self.clone(), self.resets.subscribe());
            tokio::task::spawn_local(async move {
                tokio::select! {
                    biased;
                    _ = resets.changed() => {}
                    _ = network.connect(stream, node) => {}
                }
            });
        }
    }

    async fn connect(&self, mut caller: TcpStream, node: SocketAddr) -> io::Result<()> {
        let length = caller.read_u32().await?;
        let mut frame = length.to_be_bytes().to_vec();
        (&mut caller).take(u64::from(length).min(BUFFER_BYTES as u64)).read_to_end(&mut frame).await?;
        let hello: Hello = postcard::from_bytes(&frame[4..]).map_err(io::Error::other)?;
        let mut node = TcpStream::connect(node).await?;
        caller.set_nodelay(true)?;
        node.set_nodelay(true)?;
        node.write_all(&frame).await?;
        let ((from_caller, to_caller), (from_node, to_node)) = (caller.split(), node.split());
        // A node sends messages only on the connections that it has opened.
        tokio::select! {
            result = self.forward(from_caller, to_node, hello.peer.map(|peer| (peer.from, peer.to))) => result,
            result = self.forward(from_node, to_caller, None) => result,
        }
    }

    async fn forward(&self, mut from: ReadHalf<'_>, mut to: WriteHalf<'_>, route: Option<Route>) -> io::Result<()> {
        let (mut buffer, mut blocked) = (vec![0; BUFFER_BYTES], self.blocked.subscribe());
        while let length @ 1.. = from.read(&mut buffer).await? {
            while route.is_some_and(|route| blocked.borrow_and_update().contains(&route)) {
                self.has_held.set(true);
                blocked.changed().await.map_err(io::Error::other)?;
            }
            to.write_all(&buffer[..length]).await?;
        }
        Ok(())
    }
}

const BUFFER_BYTES: usize = 16 << 10;

//! Connections from peers and clients. An error closes only its own connection.
//!
//! Handshakes, peers and clients each have their own limit, so that no kind of connection can keep another out.

use super::handle::{COMMAND_BYTES, Route};
use super::host::{Listener, Stream};
use super::pool::{Pool, Slot};
use super::tcp::{Frame, Heard, Shared};
use super::wire::{Wire, in_time, invalid};
use super::{Handle, Hello, Peer, TcpOptions, Welcome};
use crate::replicated::Service;
use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout};
use tracing::Instrument;

/// The other side of a connection.
enum Guest {
    /// A peer, with the version that both sides speak.
    Peer(Peer, u16),
    Client,
}

/// The slots for connections that have finished their handshake.
#[derive(Clone)]
struct Pools {
    peers: Arc<Pool>,
    clients: Arc<Pool>,
}

pub(super) async fn run<S: Service>(listener: Box<dyn Listener>, shared: Arc<Shared>, handle: Handle<S>) {
    let TcpOptions { max_clients, max_peers, max_handshakes, .. } = shared.options;
    let grace = HANDSHAKE_GRACE_PER_SLOT * max_handshakes.clamp(1, 256) as u32;
    let handshakes = Pool::new("unfinished handshakes", max_handshakes, grace);
    let pools = Pools {
        peers: Pool::new("peers", max_peers, PEER_GRACE),
        clients: Pool::new("clients", max_clients, CLIENT_GRACE),
    };
    let mut connections = JoinSet::new();
    metrics::counter!(BAD_CONNECTIONS).increment(0);
    loop {
        while connections.try_join_next().is_some() {}
        match listener.accept().await {
            Ok((stream, from)) => {
                let connection = serve(stream, handshakes.enter().await, shared.clone(), handle.clone(), pools.clone());
                connections.spawn(connection.instrument(tracing::info_span!("connection", %from)));
            }
            Err(error) => {
                tracing::warn!("cannot accept a connection: {error}");
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        }
    }
}

async fn serve<S: Service>(
    stream: Box<dyn Stream>,
    handshake: Slot,
    shared: Arc<Shared>,
    handle: Handle<S>,
    pools: Pools,
) {
    let greeted = handshake.run(in_time("no handshake", Box::pin(greet(stream, &shared, &pools)))).await;
    drop(handshake);
    let result = match greeted {
        Ok((wire, Guest::Peer(peer, version), slot)) => {
            slot.run(serve_peer(wire, &slot, &peer, version, &shared, &handle)).await
        }
        Ok((wire, Guest::Client, slot)) => slot.run(serve_client(wire, &slot, &handle)).await,
        Err(error) => Err(error),
    };
    match result {
        Err(error) if matches!(error.kind(), ErrorKind::InvalidData | ErrorKind::TimedOut) => {
            metrics::counter!(BAD_CONNECTIONS).increment(1);
            tracing::warn!("closed: {error}");
        }
        Err(error) => tracing::debug!("closed: {error}"),
        Ok(()) => {}
    }
}

async fn greet(stream: Box<dyn Stream>, shared: &Shared, pools: &Pools) -> io::Result<(Wire, Guest, Slot)> {
    let (mut wire, certificate) = match &shared.options.tls {
        Some(tls) => tls.accept(stream).await.map(|(stream, certificate)| (Wire::new(stream), Some(certificate)))?,
        None => (Wire::new(stream), None),
    };
    let hello = Hello::read(&mut wire.reader).await?;
    let admit = async {
        let version = hello.check(shared.cluster, shared.node, &shared.protocol)?;
        let (guest, pool) = if let Some(peer) = hello.peer {
            certificate.map_or(Ok(()), |certificate| certificate.check_node(peer.from))?;
            shared.check_incarnation(peer.from, peer.incarnation)?;
            (Guest::Peer(peer, version), &pools.peers)
        } else {
            (Guest::Client, &pools.clients)
        };
        let slot = pool.try_enter().await?;
        let addresses = shared.peers.lock().clone();
        Ok((Welcome { version, cluster: shared.cluster, addresses, protocol: shared.protocol.clone() }, guest, slot))
    };
    let admitted: Result<_, String> = admit.await;
    wire.writer.write(&admitted.as_ref().map(|(welcome, ..)| welcome)).await?;
    let (_, guest, slot) = admitted.map_err(invalid)?;
    Ok((wire, guest, slot))
}

async fn serve_peer<S: Service>(
    mut wire: Wire,
    slot: &Slot,
    peer: &Peer,
    version: u16,
    shared: &Shared,
    handle: &Handle<S>,
) -> io::Result<()> {
    let silent = |_| io::Error::new(ErrorKind::TimedOut, format!("the peer has sent nothing for {PEER_TIMEOUT:?}"));
    while let Some(frame) = timeout(PEER_TIMEOUT, wire.reader.read(PEER_FRAME_BYTES)).await.map_err(silent)?? {
        slot.touch();
        match frame {
            Frame::Message(message) => handle.messages.send((peer.from, message)).await.map_err(io::Error::other)?,
            Frame::Probe(message) => handle.deliver_probe(peer.from, message),
            Frame::Ping(ping) => {
                shared.check_incarnation(peer.from, ping.incarnation).map_err(invalid)?;
                shared
                    .heard
                    .lock()
                    .insert(peer.from, Heard { at: Instant::now(), address: peer.address.clone(), ping, version });
            }
        }
    }
    Ok(())
}

async fn serve_client<S: Service>(
    Wire { mut reader, mut writer }: Wire,
    slot: &Slot,
    handle: &Handle<S>,
) -> io::Result<()> {
    let (answers, mut queue) = mpsc::channel(CALLS);
    let room = Arc::new(handle.room_for_connection());
    let read = async {
        // A client that reads no answers gets no more places, so its requests stay in its socket.
        while let Ok(place) = answers.clone().reserve_owned().await
            && let Some((number, command)) = reader.read(CLIENT_FRAME_BYTES).await?
        {
            slot.touch();
            handle.submit(command, Route::Remote { number, place, room: room.clone() });
        }
        Ok(())
    };
    tokio::select! {
        biased;
        result = writer.forward(&mut queue) => result,
        result = read => result,
    }
}

const BAD_CONNECTIONS: &str = "proofmark_bad_connections_total";
/// The age at which a handshake gives way to a new one, divided by their limit. So with any limit, 250 connections per
/// second leave the kernel's queue of 128, and a peer does not wait there for long.
const HANDSHAKE_GRACE_PER_SLOT: Duration = Duration::from_millis(4);
/// The silence after which a peer gives way to a new one. A running peer sends ten pings per second.
const PEER_GRACE: Duration = Duration::from_secs(1);
/// The silence after which a peer's connection is closed.
const PEER_TIMEOUT: Duration = Duration::from_secs(10);
/// The time without a request after which a client gives way to a new one. While there is room, an idle client stays,
/// since a [`Connection`](super::Connection) does not connect again.
const CLIENT_GRACE: Duration = Duration::from_secs(5);
/// The number of unanswered calls on a connection.
const CALLS: usize = 4_096;
const PEER_FRAME_BYTES: usize = 4 << 20;
/// A command and its number.
const CLIENT_FRAME_BYTES: usize = COMMAND_BYTES + 10;

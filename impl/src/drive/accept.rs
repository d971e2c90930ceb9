//! Connections from peers and clients. An error closes only its own connection.

use super::handle::{COMMAND_BYTES, Route};
use super::tcp::{Frame, Heard, Shared};
use super::wire::{self, Wire, in_time, invalid};
use super::{Handle, Hello, Peer, Welcome};
use crate::replicated::Service;
use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio::task::JoinSet;
use tracing::Instrument;

/// The other side of a connection.
enum Guest {
    /// A peer, with the version that both sides speak.
    Peer(Peer, u16),
    /// A client, with its place among the connections.
    Client(OwnedSemaphorePermit),
}

pub(super) async fn run<S: Service>(listener: TcpListener, shared: Arc<Shared>, handle: Handle<S>) {
    let (mut connections, clients) = (JoinSet::new(), Arc::new(Semaphore::new(shared.options.max_clients)));
    metrics::counter!(BAD_CONNECTIONS).increment(0);
    loop {
        while connections.try_join_next().is_some() {}
        if connections.len() >= shared.options.max_clients + OTHER_CONNECTIONS {
            connections.join_next().await;
        }
        match listener.accept().await {
            Ok((stream, from)) => {
                let connection = serve(stream, shared.clone(), handle.clone(), clients.clone());
                connections.spawn(connection.instrument(tracing::info_span!("connection", %from)));
            }
            Err(error) => {
                tracing::warn!("cannot accept a connection: {error}");
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        }
    }
}

async fn serve<S: Service>(stream: TcpStream, shared: Arc<Shared>, handle: Handle<S>, clients: Arc<Semaphore>) {
    let result = match in_time("no handshake", Box::pin(greet(stream, &shared, clients))).await {
        Ok((wire, Guest::Peer(peer, version))) => serve_peer(wire, &peer, version, &shared, &handle).await,
        Ok((wire, Guest::Client(_place))) => serve_client(wire, &handle).await,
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

async fn greet(stream: TcpStream, shared: &Shared, clients: Arc<Semaphore>) -> io::Result<(Wire, Guest)> {
    wire::configure(&stream)?;
    let (mut wire, certificate) = match &shared.options.tls {
        Some(tls) => tls.accept(stream).await.map(|(stream, certificate)| (Wire::new(stream), Some(certificate)))?,
        None => (Wire::new(Box::new(stream)), None),
    };
    let hello = Hello::read(&mut wire.reader).await?;
    let admitted = hello.check(shared.cluster, shared.node, &shared.protocol).and_then(|version| {
        let guest = if let Some(peer) = hello.peer {
            certificate.map_or(Ok(()), |certificate| certificate.check_node(peer.from))?;
            shared.check_incarnation(peer.from, peer.incarnation)?;
            Guest::Peer(peer, version)
        } else {
            let busy = |_| format!("the node is busy: it has {} clients", shared.options.max_clients);
            Guest::Client(clients.try_acquire_owned().map_err(busy)?)
        };
        let addresses = shared.peers.lock().clone();
        Ok((Welcome { version, cluster: shared.cluster, addresses, protocol: shared.protocol.clone() }, guest))
    });
    wire.writer.write(&admitted.as_ref().map(|(welcome, _)| welcome)).await?;
    Ok((wire, admitted.map_err(invalid)?.1))
}

async fn serve_peer<S: Service>(
    mut wire: Wire,
    peer: &Peer,
    version: u16,
    shared: &Shared,
    handle: &Handle<S>,
) -> io::Result<()> {
    while let Some(frame) = wire.reader.read(PEER_FRAME_BYTES).await? {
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

async fn serve_client<S: Service>(Wire { mut reader, mut writer }: Wire, handle: &Handle<S>) -> io::Result<()> {
    let (answers, mut queue) = mpsc::channel(CALLS);
    let room = Arc::new(handle.room_for_connection());
    let read = async {
        // A client that reads no answers gets no more places, so its requests stay in its socket.
        while let Ok(place) = answers.clone().reserve_owned().await
            && let Some((number, command)) = reader.read(CLIENT_FRAME_BYTES).await?
        {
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
/// The number of connections that are left for peers and handshakes.
const OTHER_CONNECTIONS: usize = 256;
/// The number of unanswered calls on a connection.
const CALLS: usize = 4_096;
const PEER_FRAME_BYTES: usize = 4 << 20;
/// A command and its number.
const CLIENT_FRAME_BYTES: usize = COMMAND_BYTES + 10;

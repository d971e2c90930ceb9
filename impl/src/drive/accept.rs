//! Connections from peers and clients. An error closes only its own connection.
//!
//! Handshakes, peers, operators and clients each have their own limit, so that no kind of connection can keep another out.

use super::admission::Credentials;
use super::handle::{Adapter, COMMAND_BYTES, Gate, Route};
use super::host::{Listener, Stream};
use super::pool::{Pool, Slot, Warnings};
use super::progress::{Meter, Receipt};
use super::rollback::Witness;
use super::tcp::{Frame, Heard, Shared};
use super::wire::{Wire, decode, in_time, invalid};
use super::{Handle, Hello, Peer, TcpOptions, Welcome};
use crate::replicated::Service;
use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout};

/// The other side of a connection.
enum Guest<S: Service> {
    Peer(Peer),
    /// A client, with the check of its commands.
    Client(Option<ClientGate<S>>),
}

type ClientGate<S> = Arc<dyn Gate<<S as Service>::Command, <S as Service>::Output>>;

/// The slots for connections that have finished their handshake.
#[derive(Clone)]
struct Pools {
    peers: Arc<Pool>,
    operators: Arc<Pool>,
    clients: Arc<Pool>,
    warnings: Arc<Warnings>,
}

pub(super) async fn run<S: Service>(listener: Box<dyn Listener>, shared: Arc<Shared>, handle: Handle<S>) {
    let TcpOptions { max_clients, max_operators, max_peers, max_handshakes, .. } = shared.options;
    let pools = Pools {
        peers: Pool::new("peer", "peers", max_peers, PEER_GRACE),
        operators: Pool::new("operator", "operators and members", max_operators, CLIENT_GRACE),
        clients: Pool::new("client", "clients", max_clients, CLIENT_GRACE),
        warnings: Arc::default(),
    };
    metrics::counter!(BAD_CONNECTIONS).increment(0);
    Pool::for_handshakes("handshake", "unfinished handshakes", max_handshakes)
        .accept(listener, move |stream, slot| serve(stream, slot, shared.clone(), handle.clone(), pools.clone()))
        .await;
}

async fn serve<S: Service>(
    stream: Box<dyn Stream>,
    handshake: Slot,
    shared: Arc<Shared>,
    handle: Handle<S>,
    pools: Pools,
) {
    let greeted = handshake.run(in_time("no handshake", Box::pin(greet(stream, &shared, &handle, &pools)))).await;
    drop(handshake);
    let result = match greeted {
        Ok((wire, Guest::Peer(peer), slot)) => slot.run(serve_peer(wire, &slot, peer, &shared, &handle)).await,
        Ok((wire, Guest::Client(gate), slot)) => slot.run(serve_client(wire, &slot, gate, &handle)).await,
        Err(error) => Err(error),
    };
    match result {
        Err(error) if matches!(error.kind(), ErrorKind::InvalidData | ErrorKind::TimedOut) => {
            metrics::counter!(BAD_CONNECTIONS).increment(1);
            pools.warnings.log(format!("closed: {error}"));
        }
        Err(error) => tracing::debug!("closed: {error}"),
        Ok(()) => {}
    }
}

async fn greet<S: Service>(
    stream: Box<dyn Stream>,
    shared: &Shared,
    handle: &Handle<S>,
    pools: &Pools,
) -> io::Result<(Wire, Guest<S>, Slot)> {
    let (mut wire, certificate) = match &shared.options.tls {
        Some(tls) => tls.accept(stream).await.map(|(stream, certificate)| (Wire::new(stream), Some(certificate)))?,
        None => (Wire::new(stream), None),
    };
    let hello = Hello::read(&mut wire.reader).await;
    if hello.is_err() && wire.reader.has_http_request() {
        let _ = wire.writer.refuse_http().await;
    }
    let hello = hello?;
    let admit = async {
        let version = hello.check(shared.cluster, shared.node, &shared.protocol).map_err(invalid)?;
        let (guest, slot) = if let Some(peer) = hello.peer {
            certificate.map_or(Ok(()), |certificate| certificate.check_node(peer.from)).map_err(invalid)?;
            let credentials = hello.credentials.expect("the check has refused a peer without credentials");
            if shared.is_only_member() {
                shared.admission.stop_if_known_otherwise(peer.from, &credentials).await;
            }
            shared.check_incarnation(peer.from, peer.incarnation).map_err(invalid)?;
            let has_roles = credentials.has_roles;
            // A node that is being prepared has no credentials yet, and must not count as one without roles.
            let states_roles = version >= ROLES_VERSION && *credentials != Credentials::default();
            shared.admission.admit(peer.from, *credentials).await?;
            shared.check_not_running(peer.from).map_err(invalid)?;
            if states_roles {
                let members = 1 + shared.peers.lock().len();
                shared.admission.compare_roles(peer.from, has_roles, members).await?;
            }
            (Guest::Peer(peer), enter(&pools.peers).await?)
        } else {
            let gate = handle.gates.as_ref().map(|gates| gates(certificate.as_ref()));
            let is_operator = hello.is_operator && gate.as_ref().is_none_or(|gate| gate.is_operator());
            (Guest::Client(gate), pools.enter_client(is_operator).await?)
        };
        let addresses = shared.peers.lock().clone();
        let (protocol, incarnation) = (shared.protocol.clone(), shared.incarnation.get().copied());
        Ok((Welcome { version, cluster: shared.cluster, addresses, protocol, incarnation }, guest, slot))
    };
    let admitted: io::Result<_> = admit.await;
    let answer = admitted.as_ref().map(|(welcome, ..)| welcome).map_err(ToString::to_string);
    Welcome::write(&mut wire.writer, answer, shared.versions.schema.as_ref()).await?;
    admitted.map(|(_, guest, slot)| (wire, guest, slot))
}

impl Pools {
    async fn enter_client(&self, is_operator: bool) -> io::Result<Slot> {
        if !is_operator {
            return enter(&self.clients).await;
        }
        match self.operators.try_enter().await {
            Some(slot) => Ok(slot),
            None => self.clients.try_enter().await.ok_or_else(|| refuse(&self.operators)),
        }
    }
}

async fn enter(pool: &Arc<Pool>) -> io::Result<Slot> {
    pool.try_enter().await.ok_or_else(|| refuse(pool))
}

/// The pool counts and logs this, so it does not count as a bad connection too.
fn refuse(pool: &Pool) -> io::Error {
    io::Error::new(ErrorKind::ConnectionRefused, pool.refuse())
}

async fn serve_peer<S: Service>(
    Wire { mut reader, mut writer, .. }: Wire,
    slot: &Slot,
    peer: Peer,
    shared: &Shared,
    handle: &Handle<S>,
) -> io::Result<()> {
    let silent = |_| io::Error::new(ErrorKind::TimedOut, format!("the peer has sent nothing for {PEER_TIMEOUT:?}"));
    let mut meter = Meter::new();
    let connection = Arc::new(());
    let mut witness = Witness::new(shared.admission.rollback.as_deref(), peer.from);
    writer.write(&Receipt::Delivered).await?;
    loop {
        while let Some(frame) = reader.take_frame(S::MESSAGE_BYTES.saturating_add(STAMP_BYTES))? {
            match decode(&frame)? {
                Frame::Message(message) => {
                    drop(frame);
                    handle.messages.send((peer.from, message)).await.map_err(io::Error::other)?;
                }
                Frame::Stamped(synced, message) => {
                    drop(frame);
                    witness.advance(synced);
                    handle.messages.send((peer.from, message)).await.map_err(io::Error::other)?;
                }
                Frame::Compare(sightings) => witness.answer(sightings, &mut writer).await?,
                Frame::Sightings(sightings) => witness.take(sightings)?,
                Frame::Probe(message) => handle.deliver_probe(peer.from, message),
                Frame::Ping(ping) => {
                    shared.check_incarnation(peer.from, ping.incarnation).map_err(invalid)?;
                    meter.record_ping();
                    let connection = Arc::downgrade(&connection);
                    let heard = Heard { at: Instant::now(), address: peer.address.clone(), ping, connection };
                    shared.heard.lock().insert(peer.from, heard);
                }
                Frame::Marker => writer.write(&Receipt::Delivered).await?,
            }
        }

        let is_within_frame = reader.has_unread_bytes();
        if !timeout(PEER_TIMEOUT, reader.fill()).await.map_err(silent)?? {
            return Ok(());
        }
        slot.touch();
        if let Some(delay) = meter.record_read(is_within_frame) {
            shared.transfers.lock().record(peer.from, delay);
            // The next ping is behind this frame.
            shared.heard.lock().entry(peer.from).and_modify(|heard| heard.at = Instant::now());
            writer.write(&Receipt::Progress { delay_micros: delay.as_micros() as u32 }).await?;
        }
    }
}

async fn serve_client<S: Service>(
    Wire { mut reader, mut writer, .. }: Wire,
    slot: &Slot,
    gate: Option<ClientGate<S>>,
    handle: &Handle<S>,
) -> io::Result<()> {
    let (answers, mut queue) = mpsc::channel(CALLS);
    let room = Arc::new(handle.room_for_connection());
    let adapter = gate.clone().map(|gate| Arc::new(move |answer: &mut _| gate.adapt(answer)) as Adapter<S::Output>);
    let read = async {
        // A client that reads no answers gets no more places, so its requests stay in its socket.
        while let Ok(place) = answers.clone().reserve_owned().await
            && let Some((number, mut command)) = reader.read(CLIENT_FRAME_BYTES).await?
        {
            slot.touch();
            let route = Route::Remote { number, place, room: room.clone(), adapter: adapter.clone() };
            match gate.as_ref().map_or(Ok(()), |gate| gate.admit(&mut command)) {
                Ok(()) => handle.submit(command, route),
                Err(refusal) => route.refuse(refusal),
            }
        }
        Ok(())
    };
    tokio::select! {
        biased;
        result = writer.forward(&mut queue) => result,
        result = read => result,
    }
}

/// The first version of the protocol in which peers say whether they have roles.
const ROLES_VERSION: u16 = 5;
const BAD_CONNECTIONS: &str = "proofmark_bad_connections_total";
/// The silence after which a peer gives way to a new one. A running peer sends ten pings per second.
const PEER_GRACE: Duration = Duration::from_secs(1);
/// The silence after which a peer's connection is closed.
const PEER_TIMEOUT: Duration = Duration::from_secs(10);
/// The time without a request after which a client gives way to a new one. While there is room, an idle client stays,
/// since a [`Connection`](super::Connection) does not connect again.
const CLIENT_GRACE: Duration = Duration::from_secs(5);
/// The number of unanswered calls on a connection.
const CALLS: usize = 4_096;
/// The position in front of a message.
const STAMP_BYTES: usize = 10;
/// A command and its number.
const CLIENT_FRAME_BYTES: usize = COMMAND_BYTES + 10;

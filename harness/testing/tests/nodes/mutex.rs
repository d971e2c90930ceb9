//! Locks without timers: that of Ricart and Agrawala, and a token ring.

use super::{is_vacuous, passes, violates};
use proofmark_testing::nodes::{Fault, LockState, Network, Nodes};
use std::mem::take;

#[test]
fn ricart_agrawala_must_break_ties() {
    // The paper's cost is 2 (N - 1) messages.
    assert_eq!(passes(ricart_agrawala(|own, other| own < other)).messages_per_decision, Some(4.0));
    violates(ricart_agrawala(|(own, _), (other, _)| own < other), "mutual exclusion");
    violates(ricart_agrawala(|(own, _), (other, _)| own <= other).sizes([2]), "progress");
}

#[test]
fn a_ring_passes_although_it_never_falls_silent() {
    passes(ring(|count| LockState::Exclusive(Some(count))));
}

#[test]
fn tokens_must_not_wrap_around() {
    violates(ring(|count| LockState::Exclusive(Some(count % 2))), "rising tokens");
}

#[test]
fn each_kind_of_request_must_get_the_lock() {
    let ignores_odd = |station: &mut Station, random: u64| station.wants_lock = random.is_multiple_of(2);
    violates(ring_with(ignores_odd, |_| LockState::Exclusive(None)), "progress");
}

#[test]
fn a_lock_that_is_always_shared_is_vacuous() {
    is_vacuous(ring(|_| LockState::Shared(None)), "never held in exclusive mode");
}

/// The logical time of a request, and its node.
type Stamp = (u64, usize);

#[derive(Clone, Debug)]
enum Message {
    Request(u64),
    Reply,
}

#[derive(Default)]
struct Peer {
    id: usize,
    nodes: usize,
    time: u64,
    request: Option<Stamp>,
    missing_replies: usize,
    deferred: Vec<(usize, Message)>,
    outbox: Vec<(usize, Message)>,
}

fn ricart_agrawala(precedes: fn(Stamp, Stamp) -> bool) -> Nodes<Peer, ()> {
    let receive = move |peer: &mut Peer, from, message| match message {
        Message::Request(time) => {
            peer.time = peer.time.max(time);
            if peer.request.is_some_and(|own| precedes(own, (time, from))) {
                peer.deferred.push((from, Message::Reply));
            } else {
                peer.outbox.push((from, Message::Reply));
            }
        }
        Message::Reply => peer.missing_replies -= 1,
    };
    let acquire = |peer: &mut Peer, _| {
        assert!(peer.request.is_none());
        peer.time += 1;
        peer.request = Some((peer.time, peer.id));
        peer.missing_replies = peer.nodes - 1;
        peer.outbox.extend((0..peer.nodes).filter(|&to| to != peer.id).map(|to| (to, Message::Request(peer.time))));
    };
    let release = |peer: &mut Peer| {
        assert!(peer.request.is_some() && peer.missing_replies == 0);
        peer.request = None;
        peer.outbox.append(&mut peer.deferred);
    };

    Nodes::new(
        Network::Reliable,
        |start, ()| Peer { id: start.id, nodes: start.nodes, ..Peer::default() },
        |peer| take(&mut peer.outbox),
        receive,
    )
    .without([Fault::Restart])
    .lock(acquire, release, |peer| match peer.request {
        None => LockState::Idle,
        Some(_) if peer.missing_replies > 0 => LockState::Waiting,
        Some(_) => LockState::Exclusive(None),
    })
}

struct Station {
    next: usize,
    wants_lock: bool,
    /// The token counts its moves.
    token: Option<u64>,
}

fn ring(held: fn(u64) -> LockState) -> Nodes<Station, ()> {
    ring_with(|station, _| station.wants_lock = true, held)
}

fn ring_with(acquire: fn(&mut Station, u64), held: fn(u64) -> LockState) -> Nodes<Station, ()> {
    Nodes::new(
        Network::Reliable,
        |start, ()| Station {
            next: (start.id + 1) % start.nodes,
            wants_lock: false,
            token: (start.id == 0).then_some(0),
        },
        |station| match station.token.take_if(|_| !station.wants_lock) {
            Some(count) => vec![(station.next, count + 1)],
            None => Vec::new(),
        },
        |station, _, count| station.token = Some(count),
    )
    .sizes([2])
    .without([Fault::Restart, Fault::Reordering])
    .lock(
        acquire,
        |station| station.wants_lock = false,
        move |station| {
            if station.wants_lock { station.token.map_or(LockState::Waiting, held) } else { LockState::Idle }
        },
    )
}

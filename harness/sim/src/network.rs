//! Decides when each message arrives.
//!
//! turmoil's partitions drop TCP segments and never send them again, and it cannot hold one direction of a link. So all
//! its links are held all the time, and this module releases each message when it is due.

use crate::FaultKind;
use crate::event::{EventKind, Message};
use crate::world::World;
use turmoil::{Protocol, Segment, SentRef, Sim};

pub(crate) struct Network {
    /// The messages that each link holds. Links and messages are in turmoil's order.
    links: Vec<Vec<Held>>,
}

struct Held {
    from: usize,
    to: usize,
    ports: [u16; 2],
    /// The index of its `Send` event.
    send: usize,
    due_ms: u64,
    state: State,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Segment,
    Datagram,
    /// A segment that a process sent as it was killed.
    Closing,
    /// turmoil cannot drop a single message, so this waits until its direction of the link has no others.
    Lost,
}

/// The cause of new messages.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cause {
    Step,
    Kill,
    /// The crash of a host.
    Crash(usize),
}

impl Network {
    pub(crate) fn new(sim: &Sim, world: &mut World, names: &[String]) -> Self {
        let addresses: Vec<_> = names.iter().map(|name| sim.lookup(name.as_str())).collect();
        let mut links = Vec::new();
        for (index, &address) in addresses.iter().enumerate() {
            for &other in &addresses[..index] {
                sim.hold(address, other);
                links.push(Vec::new());
            }
        }
        world.addresses = addresses;
        Self { links }
    }

    /// Schedules the messages that were sent since the last call.
    pub(crate) fn collect(&mut self, sim: &Sim, world: &mut World, cause: Cause) {
        sim.links(|links| {
            for (link, held) in links.zip(&mut self.links) {
                let known = held.len();
                let mut messages = Vec::new();
                for sent in link.skip(known) {
                    let (source, destination) = sent.pair();
                    let [from, to] = [source, destination].map(|it| world.host_at(it.ip()).expect("links join hosts"));
                    let ports = [source.port(), destination.port()];
                    held.push(Held { from, to, ports, send: 0, due_ms: 0, state: State::Lost });
                    messages.push((held.len() - 1, message(&sent)));
                }
                match cause {
                    Cause::Step if messages.is_empty() => continue,
                    Cause::Step => {}
                    Cause::Kill => keep_one_for_each_connection(held, &mut messages),
                    Cause::Crash(host) => {
                        // turmoil closes the sockets, but a host without power tells nobody.
                        messages.clear();
                        lose_unsent(held, host, world);
                    }
                }
                for (index, message) in messages {
                    schedule(held, index, message, world, cause);
                }
            }
        });
        self.drop_lost(sim, world);
    }

    /// Lets the next step deliver the messages that are due.
    pub(crate) fn release(&mut self, sim: &Sim, world: &mut World) {
        // In most milliseconds nothing is due, and turmoil's iterator is slow.
        let is_due = |held: &Held| held.due_ms <= world.now_ms;
        let Some(last) = self.links.iter().rposition(|held| held.iter().any(is_due)) else { return };
        sim.links(|links| {
            for (held, mut link) in self.links[..=last].iter_mut().zip(links).filter(|(held, _)| !held.is_empty()) {
                // Their order in the link is random, so they arrive one at a time.
                let closing = held.iter().filter(|it| it.state == State::Closing).map(|it| it.send).min();
                held.retain_mut(|held| {
                    let sent = link.next().expect("turmoil holds each message until it is released");
                    let is_next = held.state != State::Closing || Some(held.send) == closing;
                    let arrives = is_next && held.arrives(world);
                    if arrives {
                        sent.deliver();
                        world.record(held.to, EventKind::Receive { send: held.send });
                    }
                    !arrives
                });
            }
        });
    }

    fn drop_lost(&mut self, sim: &Sim, world: &World) {
        for held in &mut self.links {
            let Some(&Held { from, to, .. }) = held.iter().find(|it| it.state == State::Lost) else { continue };
            for (from, to) in [(from, to), (to, from)] {
                if held.iter().all(|it| it.from != from || it.state == State::Lost) {
                    held.retain(|it| it.from != from);
                    sim.partition_oneway(world.addresses[from], world.addresses[to]);
                    sim.hold(world.addresses[from], world.addresses[to]);
                }
            }
        }
    }
}

impl Held {
    /// Returns whether the message arrives now. A datagram that cannot arrive in time is lost.
    fn arrives(&mut self, world: &mut World) -> bool {
        if self.state == State::Lost || self.due_ms > world.now_ms {
            return false;
        }
        let Self { from, to, .. } = *self;
        let is_cut = self.is_cut(world);
        if self.state != State::Datagram {
            return !is_cut;
        }
        if is_cut || world.rng(to).one_in(3) && world.fires_on_link(FaultKind::Loss, from, to) {
            self.state = State::Lost;
            world.record(to, EventKind::Lose { send: self.send });
        }
        self.state != State::Lost
    }

    fn is_cut(&self, world: &mut World) -> bool {
        let kinds = [FaultKind::Partition, FaultKind::OneWayPartition];
        world.hosts[self.to].is_crashed || kinds.into_iter().any(|kind| world.fires_on_link(kind, self.from, self.to))
    }
}

fn schedule(held: &mut [Held], index: usize, message: Message, world: &mut World, cause: Cause) {
    let Held { from, to, ports, .. } = held[index];
    let mut rng = world.rng(from);
    let mut due_ms = world.now_ms + 1 + rng.below(LONGEST_LATENCY_MS);
    if let Some(fault) = world.link_fault(FaultKind::Delay, from, to) {
        due_ms += 1 + rng.below(fault.fire());
        world.delayed_until_ms = world.delayed_until_ms.max(due_ms);
    }
    let state = match message {
        Message::Datagram(_) => State::Datagram,
        _ if cause == Cause::Kill => State::Closing,
        _ => State::Segment,
    };
    if state != State::Datagram {
        // The segments of a connection arrive in order.
        let previous = held[..index].iter().rfind(|it| (it.from, it.ports, it.state) == (from, ports, State::Segment));
        due_ms = due_ms.max(previous.map_or(0, |it| it.due_ms));
    }
    let send = world.record(from, EventKind::Send { to, ports, message });
    held[index] = Held { from, to, ports, send, due_ms, state };
}

/// Loses the segments that were still in the kernel of a host when it crashed: those that cannot pass, and those that
/// are due after a random time. They are a suffix of each connection.
fn lose_unsent(held: &mut [Held], host: usize, world: &mut World) {
    let last_ms = world.now_ms + world.rng(host).below(2 * LONGEST_LATENCY_MS);
    for held in held.iter_mut().filter(|it| it.from == host && it.state == State::Segment) {
        if held.due_ms > last_ms || held.is_cut(world) {
            held.state = State::Lost;
            world.record(held.to, EventKind::Lose { send: held.send });
        }
    }
}

/// Sorts the last messages of a killed process by their ports, and prefers a reset to the other messages of its
/// connection. tokio drops tasks in an order that depends on their IDs, which all threads draw from one counter.
fn keep_one_for_each_connection(held: &[Held], messages: &mut Vec<(usize, Message)>) {
    messages.retain(|(_, message)| matches!(message, Message::Fin | Message::Rst));
    messages.sort_by_key(|(index, message)| (held[*index].ports, *message != Message::Rst));
    messages.dedup_by_key(|(index, _)| held[*index].ports);
}

fn message(sent: &SentRef) -> Message {
    match sent.protocol() {
        Protocol::Tcp(Segment::Syn(_)) => Message::Syn,
        Protocol::Tcp(Segment::Data(_, bytes)) => Message::Data(bytes.clone()),
        Protocol::Tcp(Segment::Fin(_)) => Message::Fin,
        Protocol::Tcp(Segment::Rst) => Message::Rst,
        Protocol::Udp(datagram) => Message::Datagram(datagram.0.clone()),
    }
}

const LONGEST_LATENCY_MS: u64 = 4;

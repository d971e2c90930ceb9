//! Decides when each message arrives.

use crate::kernel::event::{EventKind, Message};
use crate::kernel::socket::SocketId;
use crate::kernel::world::World;
use proofmark_scenario::FaultKind;
use std::collections::BTreeMap;
use std::mem::take;
use std::net::SocketAddr;

/// The messages that are under way, for each pair of hosts that has any.
#[derive(Default)]
pub(crate) struct Network(BTreeMap<Link, Queue>);

/// A segment or a datagram.
#[derive(Clone)]
pub(crate) struct Packet {
    pub(crate) sender: SocketId,
    /// The index of the receiving host.
    pub(crate) to: usize,
    /// The other end of an established connection.
    pub(crate) receiver: Option<SocketId>,
    /// The addresses of the sender and of the receiver.
    pub(crate) addresses: [SocketAddr; 2],
    pub(crate) message: Message,
    /// This lies in the future if the sender has blocked its thread.
    pub(super) sent_ms: u64,
}

/// The indices of two hosts, the higher first.
type Link = (usize, usize);

/// The messages between two hosts. A millisecond costs time only for those that become due or leave in it.
#[derive(Default)]
struct Queue {
    /// The messages that are not yet due, by that time and by their `Send` events.
    travelling: BTreeMap<(u64, usize), Held>,
    /// The time at which the last segment of each sender among those is due.
    last_due_ms: BTreeMap<SocketId, u64>,
    /// The segments that are due but cannot pass, for each direction.
    waiting: [Vec<Held>; 2],
}

struct Held {
    packet: Packet,
    /// The index of its `Send` event.
    send: usize,
    due_ms: u64,
    /// Whether it repeats a datagram that has arrived.
    is_copy: bool,
}

impl Network {
    /// Schedules the messages that were sent since the last call.
    pub(crate) fn collect(&mut self, world: &mut World) {
        let mut packets = take(&mut world.outbox);
        packets.sort_by_key(Packet::link);
        for packet in packets {
            let (from, to) = (packet.sender.host, packet.to);
            if packet.is_datagram() && from != to {
                world.aiming.note_datagram(&mut world.faults, world.now_ms);
            }
            let due_ms = packet.sent_ms + if from == to { 1 } else { latency_ms(world, from, to) };
            let ports = packet.addresses.map(|address| address.port());
            let send = world.record(from, EventKind::Send { to, ports, message: packet.message.clone() });
            self.0.entry(packet.link()).or_default().add(Held { packet, send, due_ms, is_copy: false });
        }
    }

    /// Delivers the messages that are due. A segment that cannot pass waits, and such a datagram is lost.
    pub(crate) fn release(&mut self, world: &mut World) {
        for queue in self.0.values_mut() {
            for Held { packet, send, is_copy, .. } in queue.take_leaving(world) {
                if packet.is_datagram() && (packet.is_cut(world) || packet.is_dropped(world)) {
                    world.record(packet.to, EventKind::Lose { send });
                    continue;
                }
                if packet.is_datagram() && !is_copy && packet.is_duplicated(world) {
                    let due_ms = world.now_ms + latency_ms(world, packet.sender.host, packet.to);
                    queue.add(Held { packet: packet.clone(), send, due_ms, is_copy: true });
                }

                world.record(packet.to, EventKind::Receive { send });
                if matches!(packet.message, Message::Data(_) | Message::Datagram(_)) {
                    world.aiming.leader.note_data(packet.sender.host, packet.to);
                }
                world.stack().receive(packet);
            }
        }
        self.0.retain(|_, queue| !queue.is_empty());
    }

    /// Loses the segments that were still in the kernel of a host when it crashed: those that cannot pass, and those
    /// that are due after a random time. They are a suffix of each connection.
    pub(crate) fn lose_unsent(&mut self, host: usize, world: &mut World) {
        for other in (0..world.hosts.len()).filter(|&other| other != host) {
            let last_ms = world.now_ms + world.rng(host).below(2 * LONGEST_LATENCY_MS);
            let Some(queue) = self.0.get_mut(&link(host, other)) else { continue };
            for held in take(queue).into_messages() {
                let is_segment = held.packet.sender.host == host && !held.packet.is_datagram();
                if is_segment && (held.due_ms > last_ms || held.packet.is_cut(world)) {
                    world.record(held.packet.to, EventKind::Lose { send: held.send });
                } else {
                    queue.add(held);
                }
            }
        }
        self.0.remove(&link(host, host));
    }
}

impl Queue {
    /// Adds a message. A segment becomes due no earlier than the previous one of its connection.
    fn add(&mut self, mut held: Held) {
        if !held.packet.is_datagram() {
            let last_ms = self.last_due_ms.entry(held.packet.sender).or_default();
            held.due_ms = held.due_ms.max(*last_ms);
            *last_ms = held.due_ms;
        }
        self.travelling.insert((held.due_ms, held.send), held);
    }

    /// Takes the datagrams that are due and the segments that can pass, in the order of their sending.
    fn take_leaving(&mut self, world: &mut World) -> Vec<Held> {
        let mut leaving = Vec::new();
        while let Some(first) = self.travelling.first_entry()
            && first.get().due_ms <= world.now_ms
        {
            let held = first.remove();
            let Packet { sender, to, .. } = held.packet;
            if held.packet.is_datagram() {
                leaving.push(held);
                continue;
            }
            if self.last_due_ms.get(&sender) == Some(&held.due_ms) {
                self.last_due_ms.remove(&sender);
            }
            self.waiting[usize::from(sender.host < to)].push(held);
        }

        for segments in &mut self.waiting {
            if segments.first().is_some_and(|first| !first.packet.is_cut(world)) {
                leaving.append(segments);
            }
        }
        leaving.sort_by_key(|held| held.send);
        leaving
    }

    fn is_empty(&self) -> bool {
        self.travelling.is_empty() && self.waiting.iter().all(Vec::is_empty)
    }

    /// Returns all its messages, in the order of their sending.
    fn into_messages(self) -> Vec<Held> {
        let mut messages: Vec<_> = self.waiting.into_iter().flatten().chain(self.travelling.into_values()).collect();
        messages.sort_by_key(|held| held.send);
        messages
    }
}

impl Packet {
    fn link(&self) -> Link {
        link(self.sender.host, self.to)
    }

    fn is_datagram(&self) -> bool {
        matches!(self.message, Message::Datagram(_))
    }

    fn is_cut(&self, world: &mut World) -> bool {
        let mut kinds = [FaultKind::Partition, FaultKind::OneWayPartition].into_iter();
        world.hosts[self.to].is_crashed || kinds.any(|kind| world.faults.fires_on_link(kind, self.sender.host, self.to))
    }

    fn is_dropped(&self, world: &mut World) -> bool {
        world.faults.note_link_occasion(&[FaultKind::Loss], self.sender.host, self.to, world.now_ms);
        world.rng(self.to).one_in(3) && world.faults.fires_on_link(FaultKind::Loss, self.sender.host, self.to)
    }

    fn is_duplicated(&self, world: &mut World) -> bool {
        let (from, to) = (self.sender.host, self.to);
        world.faults.note_link_occasion(&[FaultKind::Duplication], from, to, world.now_ms);
        // Saved plans depend on the number of random streams, so only an active fault draws one.
        world.faults.link_fault(FaultKind::Duplication, from, to).is_some()
            && world.rng(to).one_in(3)
            && world.faults.fires_on_link(FaultKind::Duplication, from, to)
    }
}

fn link(one: usize, other: usize) -> Link {
    (one.max(other), one.min(other))
}

fn latency_ms(world: &mut World, from: usize, to: usize) -> u64 {
    let kinds = [FaultKind::Partition, FaultKind::OneWayPartition, FaultKind::Delay];
    world.faults.note_link_occasion(&kinds, from, to, world.now_ms);

    let mut rng = world.rng(from);
    let mut latency_ms = 1 + rng.below(LONGEST_LATENCY_MS);
    if let Some(fault) = world.faults.link_fault(FaultKind::Delay, from, to) {
        latency_ms += 1 + rng.below(fault.fire());
        world.faults.delayed_until_ms = world.faults.delayed_until_ms.max(world.now_ms + latency_ms);
    }
    latency_ms
}

const LONGEST_LATENCY_MS: u64 = 4;

//! Decides when each message arrives.

use crate::kernel::event::{EventKind, Message};
use crate::kernel::socket::SocketId;
use crate::kernel::world::World;
use proofmark_scenario::FaultKind;
use std::collections::BTreeMap;
use std::mem::take;
use std::net::SocketAddr;

/// The messages that are under way, in the order of their sending, for each pair of hosts.
#[derive(Default)]
pub(crate) struct Network(BTreeMap<Link, Vec<Held>>);

/// A segment or a datagram.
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

struct Held {
    packet: Packet,
    /// The index of its `Send` event.
    send: usize,
    due_ms: u64,
}

impl Network {
    /// Schedules the messages that were sent since the last call.
    pub(crate) fn collect(&mut self, world: &mut World) {
        let mut packets = take(&mut world.outbox);
        packets.sort_by_key(Packet::link);
        for packet in packets {
            let (from, to) = (packet.sender.host, packet.to);
            let held = self.0.entry(packet.link()).or_default();
            let mut due_ms = packet.sent_ms + if from == to { 1 } else { latency_ms(world, from, to) };
            if !packet.is_datagram() {
                // The segments of a connection arrive in order.
                due_ms =
                    due_ms.max(held.iter().rfind(|it| it.packet.sender == packet.sender).map_or(0, |it| it.due_ms));
            }
            let ports = packet.addresses.map(|address| address.port());
            let send = world.record(from, EventKind::Send { to, ports, message: packet.message.clone() });
            held.push(Held { packet, send, due_ms });
        }
    }

    /// Delivers the messages that are due. A segment that cannot pass waits, and such a datagram is lost.
    pub(crate) fn release(&mut self, world: &mut World) {
        let now_ms = world.now_ms;
        for held in self.0.values_mut() {
            let leaves = |it: &mut Held| it.due_ms <= now_ms && (it.packet.is_datagram() || !it.packet.is_cut(world));
            for Held { packet, send, .. } in held.extract_if(.., leaves).collect::<Vec<_>>() {
                if packet.is_datagram() && (packet.is_cut(world) || packet.is_dropped(world)) {
                    world.record(packet.to, EventKind::Lose { send });
                } else {
                    world.record(packet.to, EventKind::Receive { send });
                    if matches!(packet.message, Message::Data(_) | Message::Datagram(_)) {
                        world.aiming.leader.note_data(packet.sender.host, packet.to);
                    }
                    world.stack().receive(packet);
                }
            }
        }
    }

    /// Loses the segments that were still in the kernel of a host when it crashed: those that cannot pass, and those
    /// that are due after a random time. They are a suffix of each connection.
    pub(crate) fn lose_unsent(&mut self, host: usize, world: &mut World) {
        for other in (0..world.hosts.len()).filter(|&other| other != host) {
            let last_ms = world.now_ms + world.rng(host).below(2 * LONGEST_LATENCY_MS);
            let Some(held) = self.0.get_mut(&link(host, other)) else { continue };
            held.retain(|Held { packet, send, due_ms }| {
                let is_segment = packet.sender.host == host && !packet.is_datagram();
                let is_lost = is_segment && (*due_ms > last_ms || packet.is_cut(world));
                if is_lost {
                    world.record(packet.to, EventKind::Lose { send: *send });
                }
                !is_lost
            });
        }
        self.0.remove(&link(host, host));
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

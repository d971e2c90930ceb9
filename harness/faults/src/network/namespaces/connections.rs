//! Follows the TCP connections that pass the switch, so that it can reset them as a firewall does.

use etherparse::{IpNumber, Ipv4Slice, PacketBuilder, TcpSlice};
use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, SocketAddrV4};

#[derive(Default)]
pub(super) struct Connections {
    /// Both directions of each connection that has not ended, by their sender and receiver.
    open: BTreeMap<Ends, Direction>,
    /// The directions of the connections that were reset, until their ports are used again.
    reset: BTreeSet<Ends>,
}

type Ends = (SocketAddrV4, SocketAddrV4);

struct Direction {
    /// The sequence number after the last one that was sent.
    sent: u32,
    /// The sequence number that the receiver has last asked for.
    acknowledged: u32,
    has_finished: bool,
}

/// A TCP segment.
pub(super) struct Segment<'a> {
    ends: Ends,
    tcp: TcpSlice<'a>,
}

impl Connections {
    /// Notes a segment, and returns whether it may pass. Those of a connection that was reset may not.
    pub(super) fn admit(&mut self, Segment { ends, tcp }: &Segment<'_>) -> bool {
        let (forth, back) = (*ends, (ends.1, ends.0));
        let length = tcp.payload().len() as u32 + u32::from(tcp.syn()) + u32::from(tcp.fin());
        let sent = tcp.sequence_number().wrapping_add(length);
        if tcp.syn() && !tcp.ack() {
            self.reset.remove(&forth);
            self.reset.remove(&back);
        }
        if self.reset.contains(&forth) {
            return false;
        }
        if tcp.syn() {
            self.open.insert(forth, Direction { sent, acknowledged: sent, has_finished: false });
        }
        if let Some(direction) = self.open.get_mut(&forth) {
            direction.sent = later(direction.sent, sent);
            direction.has_finished |= tcp.fin();
        }
        if let Some(direction) = self.open.get_mut(&back).filter(|_| tcp.ack()) {
            direction.acknowledged = later(direction.acknowledged, tcp.acknowledgment_number());
        }
        let has_finished = |ends| self.open.get(ends).is_some_and(|direction| direction.has_finished);
        if tcp.rst() || has_finished(&forth) && has_finished(&back) {
            self.open.remove(&forth);
            self.open.remove(&back);
        }
        true
    }

    /// Resets the connections between some addresses. Returns their number, and the packets that tell both ends.
    pub(super) fn reset(&mut self, is_chosen: impl Fn(Ipv4Addr, Ipv4Addr) -> bool) -> (usize, Vec<Vec<u8>>) {
        let is_established =
            |&(from, to): &Ends| is_chosen(*from.ip(), *to.ip()) && self.open.contains_key(&(to, from));
        let chosen: Vec<_> = self.open.keys().copied().filter(is_established).collect();
        let mut packets = Vec::new();
        for (ends, direction) in chosen.iter().filter_map(|ends| self.open.remove_entry(ends)) {
            // A reset needs exactly the number that its receiver expects (RFC 5961, section 3.2), which is usually one
            // of these. Otherwise the receiver sends an acknowledgement, whose refusal has the right number.
            packets.extend([direction.acknowledged, direction.sent].map(|sequence| reset(ends, sequence)));
            self.reset.insert(ends);
        }
        (chosen.len() / 2, packets)
    }
}

impl<'a> Segment<'a> {
    pub(super) fn parse(packet: &'a [u8]) -> Option<Self> {
        let ip = Ipv4Slice::from_slice(packet).ok()?;
        let payload = Some(ip.payload()).filter(|payload| payload.ip_number == IpNumber::TCP && !payload.fragmented)?;
        let tcp = TcpSlice::from_slice(payload.payload).ok()?;
        let from = SocketAddrV4::new(ip.header().source_addr(), tcp.source_port());
        Some(Self { ends: (from, SocketAddrV4::new(ip.header().destination_addr(), tcp.destination_port())), tcp })
    }

    /// Returns the reset that answers this segment if its connection does not exist (RFC 9293, section 3.5.2).
    pub(super) fn refusal(&self) -> Option<Vec<u8>> {
        let Self { ends: (from, to), tcp } = self;
        (tcp.ack() && !tcp.rst()).then(|| reset((*to, *from), tcp.acknowledgment_number()))
    }
}

fn reset((from, to): Ends, sequence: u32) -> Vec<u8> {
    let builder = PacketBuilder::ipv4(from.ip().octets(), to.ip().octets(), TIME_TO_LIVE);
    let mut packet = Vec::new();
    builder.tcp(from.port(), to.port(), sequence, 0).rst().write(&mut packet, &[]).expect("a header is not too long");
    packet
}

/// Returns the later of two sequence numbers, which wrap around.
fn later(one: u32, other: u32) -> u32 {
    if other.wrapping_sub(one).cast_signed() > 0 { other } else { one }
}

const TIME_TO_LIVE: u8 = 64;

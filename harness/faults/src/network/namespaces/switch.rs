//! Passes packets between the hosts' devices, unless a fault drops or delays them.

use super::connections::{Connections, Segment};
use super::{device, host};
use crate::network::rules::{Effect, FaultId, Link, LinkFault, Links, Rules, Traffic};
use etherparse::Ipv4HeaderSlice;
use proofmark_base::lock;
use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::time::{Duration, Instant};
use tun_tap::Iface;

pub(super) struct Switch {
    devices: Vec<Iface>,
    state: Mutex<State>,
    /// Wakes the thread that passes delayed packets on.
    queued: Condvar,
}

#[derive(Default)]
struct State {
    rules: Rules,
    connections: Connections,
    /// The delayed packets of each link, and when they are due. None overtakes another.
    queues: BTreeMap<Link, VecDeque<(Instant, Vec<u8>)>>,
}

impl Switch {
    pub(super) fn start(devices: Vec<Iface>) -> Arc<Self> {
        let switch = Arc::new(Self { devices, state: Mutex::default(), queued: Condvar::new() });
        let timer = switch.clone();
        std::thread::spawn(move || timer.serve_queues());
        switch
    }

    /// Passes on the packets that a host sends, for ever.
    pub(super) fn serve(&self, from: usize) {
        let mut buffer = vec![0; device::MTU as usize];
        loop {
            match self.devices[from].recv(&mut buffer) {
                Ok(length) => self.receive(from, &buffer[..length]),
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => panic!("cannot read the packets of host {from}: {error}"),
            }
        }
    }

    pub(super) fn begin(&self, fault: LinkFault, links: Links) -> FaultId {
        lock(&self.state).rules.begin(fault, links)
    }

    pub(super) fn end(&self, fault: FaultId) -> Effect {
        let mut state = lock(&self.state);
        let effect = state.rules.end(fault);
        self.release(&mut state);
        effect
    }

    pub(super) fn reset(&self, links: &Links) -> Effect {
        let mut state = lock(&self.state);
        let (count, packets) = state.connections.reset(|from, to| links.join((host(from), host(to))));
        for packet in packets {
            self.send(&packet);
        }
        Effect::of_connections(count)
    }

    fn receive(&self, from: usize, packet: &[u8]) {
        let Some(to) = self.receiver(packet) else { return };
        let (link, mut traffic, mut state) = ((from, to), Traffic::packet(packet.len()), lock(&self.state));
        if state.rules.blocks(link, &mut traffic) {
            return;
        }
        let delay = state.rules.delay(link, &traffic);
        if delay.is_zero() {
            return self.deliver(&mut state.connections, packet);
        }
        let queue = state.queues.entry(link).or_default();
        if queue.len() < QUEUE_PACKETS {
            queue.push_back((Instant::now() + delay, packet.to_vec()));
            self.queued.notify_one();
        }
    }

    fn serve_queues(&self) {
        let mut state = lock(&self.state);
        loop {
            self.release(&mut state);
            let next = state.queues.values().filter_map(|queue| Some(queue.front()?.0)).min();
            let timeout = next.map_or(Duration::MAX, |due| due.saturating_duration_since(Instant::now()));
            state = self.queued.wait_timeout(state, timeout).unwrap_or_else(PoisonError::into_inner).0;
        }
    }

    /// Passes on the packets that are due, or whose delay has ended, unless a partition has begun meanwhile.
    fn release(&self, State { rules, connections, queues }: &mut State) {
        let now = Instant::now();
        for (&link, queue) in queues {
            while let Some((_, packet)) = queue.pop_front_if(|(due, _)| *due <= now || !rules.is_delayed(link)) {
                if !rules.blocks(link, &mut Traffic::packet(packet.len())) {
                    self.deliver(connections, &packet);
                }
            }
        }
    }

    fn deliver(&self, connections: &mut Connections, packet: &[u8]) {
        match Segment::parse(packet) {
            Some(segment) if !connections.admit(&segment) => {
                if let Some(reset) = segment.refusal() {
                    self.send(&reset);
                }
            }
            _ => self.send(packet),
        }
    }

    fn send(&self, packet: &[u8]) {
        if let Some(to) = self.receiver(packet) {
            // A packet that the kernel refuses is lost, as on any network.
            let _ = self.devices[to].send(packet);
        }
    }

    fn receiver(&self, packet: &[u8]) -> Option<usize> {
        let header = Ipv4HeaderSlice::from_slice(packet).ok()?;
        Some(host(header.destination_addr())).filter(|&to| to < self.devices.len())
    }
}

/// The most packets that a link delays. Further ones are lost, as in a router whose buffer is full.
const QUEUE_PACKETS: usize = 4_096;

//! Probes (SWIM, sections 3.1 and 4.3), and the node's own health (Lifeguard, section IV.A).
//!
//! One timer serves all stages of a probe. So a node that was paused still gives each stage its full time.

use super::node::sample;
use super::{Bug, Claim, Detector, Kind, Outbox, ProbeId, Rumour, Stage, Status, Timer};
use proofmark_core::{NodeId, Time, Wait};
use std::time::Duration;

/// A probe that waits for an answer.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Probe {
    id: ProbeId,
    begun: Time,
    /// The timeout of the direct ping.
    timeout: Duration,
    /// The helpers that have not answered, once the direct ping has timed out.
    helpers: Option<Vec<NodeId>>,
    /// Whether a helper has answered, which shows that the node's own connections work.
    has_nack: bool,
}

impl Probe {
    /// Returns its identifier.
    pub fn id(&self) -> ProbeId {
        self.id
    }

    /// Returns the helpers that have not answered, or `None` until the direct ping has timed out.
    pub fn helpers(&self) -> Option<&[NodeId]> {
        self.helpers.as_deref()
    }
}

impl Detector {
    pub(super) fn continue_probe(&mut self, out: &mut Outbox) {
        let Some(probe) = self.probe.clone() else { return self.begin_probe(out) };
        let mut has_asked_helpers = probe.helpers.is_some();
        mutate!(self.settings, SuspectsBeforeIndirect => has_asked_helpers = true);
        if has_asked_helpers { self.fail_probe(&probe, out) } else { self.ask_helpers(&probe, out) }
    }

    /// Members are probed in turn, and shuffled after each round. So each is probed within two rounds.
    fn begin_probe(&mut self, out: &mut Outbox) {
        if self.probed >= self.live.len() {
            self.random(out.now).shuffle(&mut self.live);
            self.probed = 0;
        }
        let Some(&target) = self.live.get(self.probed) else {
            return out.arm(Timer::Probe, Wait::of(self.settings.period));
        };
        self.probed += 1;
        self.probes += 1;
        let id = ProbeId { origin: self.id, target, number: self.probes };
        let timeout = self.ping_timeout();
        self.probe = Some(Probe { id, begun: out.now, timeout, helpers: None, has_nack: false });
        self.send(target, Kind::Ping(id, Stage::Direct), out);
        out.arm(Timer::Probe, Wait::of(timeout));
    }

    fn ping_timeout(&self) -> Duration {
        let Wait { least, most } = self.settings.ping_timeout;
        let measured = self.settings.phi.and_then(|phi| self.round_trips.timeout(phi.into()));
        measured.unwrap_or(self.settings.period / 3).clamp(least, most) * self.slowdown
    }

    /// Unlike in SWIM, the target is pinged again too. One lost packet is the usual cause, and small clusters have few
    /// helpers.
    fn ask_helpers(&mut self, probe: &Probe, out: &mut Outbox) {
        let can_help = |&node: &NodeId| node != probe.id.target && self.status(node) == Some(Status::Alive);
        let mut count = self.settings.helpers;
        mutate!(self.settings, AsksNobody => count = 0);
        let helpers = sample(self.random(out.now), self.live.iter().copied().filter(can_help), count);
        for &helper in &helpers {
            self.send(helper, Kind::PingRequest(probe.id, probe.timeout), out);
        }
        self.send(probe.id.target, Kind::Ping(probe.id, Stage::Indirect), out);
        out.arm(Timer::Probe, Wait::of(2 * probe.timeout));
        self.probe = Some(Probe { helpers: Some(helpers), ..*probe });
    }

    /// Suspects the target, and tells it at once. If no helper has answered either, the fault may be this node's.
    fn fail_probe(&mut self, probe: &Probe, out: &mut Outbox) {
        self.slow_down((!probe.has_nack).into());
        self.end_probe(out);
        let target = probe.id.target;
        let incarnation = self.members[&target].incarnation;
        self.apply_rumour(Rumour { about: target, incarnation, claim: Claim::Suspect(self.id) }, out);
        self.send(target, Kind::Gossip, out);
    }

    pub(super) fn handle_ack(&mut self, id: ProbeId, stage: Stage, out: &mut Outbox) {
        let Some(probe) = &self.probe else { return };
        let mut is_current = probe.id == id;
        mutate!(self.settings, OldAckCounts => is_current = true);
        if !is_current {
            return;
        }
        if stage == Stage::Direct && self.settings.phi.is_some() {
            self.round_trips.record(out.now - probe.begun);
        }
        self.slowdown = (self.slowdown - 1).max(1);
        self.end_probe(out);
    }

    pub(super) fn handle_nack(&mut self, from: NodeId, id: ProbeId) {
        if let Some(Probe { helpers: Some(helpers), has_nack, .. }) = self.probe.as_mut().filter(|probe| probe.id == id)
        {
            helpers.retain(|&helper| helper != from);
            *has_nack = true;
        }
    }

    /// Waits for the rest of the period.
    pub(super) fn end_probe(&mut self, out: &mut Outbox) {
        if let Some(Probe { begun, .. }) = self.probe.take() {
            out.arm(Timer::Probe, Wait::of(begun + self.settings.period * self.slowdown - out.now));
        }
    }

    pub(super) fn slow_down(&mut self, steps: u32) {
        self.slowdown = (self.slowdown + steps).min(self.settings.slowdown);
    }

    /// Adds a member to the order of probes, at a random place.
    pub(super) fn add_target(&mut self, node: NodeId, now: Time) {
        let place = self.random(now).usize(..=self.live.len());
        self.live.insert(place, node);
        self.probed += usize::from(place < self.probed);
    }

    pub(super) fn remove_target(&mut self, node: NodeId) {
        if let Some(place) = self.live.iter().position(|&other| other == node) {
            self.live.remove(place);
            self.probed -= usize::from(place < self.probed);
        }
    }
}

//! The state of a detector, and its inputs.

use super::gossip::News;
use super::members::Suspicion;
use super::{Accrual, Change, Config, Join, Kind, Member, Message, Outbox, Probe, Settings, Stage, Status, Timer};
use fastrand::Rng;
use proofmark_core::{Core, Effects, Input, Never, NodeId, Time, Wait};
use std::collections::BTreeMap;
use std::time::Duration;

/// A node of the failure detector.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Detector {
    pub(super) id: NodeId,
    pub(super) settings: Settings,
    /// Invariant: it never decreases.
    pub(super) incarnation: u64,
    /// The other members.
    ///
    /// Invariant: the node itself is not among them.
    pub(super) members: BTreeMap<NodeId, Member>,
    /// Invariant: each is about a member that is suspect.
    pub(super) suspicions: BTreeMap<NodeId, Suspicion>,
    /// The members in the order in which they are probed.
    ///
    /// Invariant: they are those of `members` that are alive or suspect.
    pub(super) live: Vec<NodeId>,
    /// The number of them that have been probed in this round.
    ///
    /// Invariant: `probed <= live.len()`.
    pub(super) probed: usize,
    /// Invariant: it is the latest probe, and its target is alive or suspect.
    pub(super) probe: Option<Probe>,
    /// The number of probes that have begun.
    pub(super) probes: u64,
    /// The factor by which it slows its probes down: Lifeguard's local health multiplier, plus one.
    ///
    /// Invariant: `1 <= slowdown <= settings.slowdown`.
    pub(super) slowdown: u32,
    pub(super) round_trips: Accrual,
    pub(super) news: News,
}

impl Core for Detector {
    type Config = Config;
    type Message = Message;
    type Record = Never;
    type Request = Join;
    type Reply = Change;
    type Timer = Timer;

    /// # Panics
    /// If [`Settings::validate`] fails.
    fn recover(&Config { id, ref members, settings }: &Config, _: &[Never]) -> (Self, Effects<Self>) {
        if let Err(error) = settings.validate() {
            panic!("{error}");
        }
        let live: Vec<_> = members.iter().copied().filter(|&member| member != id).collect();
        let detector = Self {
            id,
            settings,
            incarnation: 0,
            members: live.iter().map(|&member| (member, Member { incarnation: 0, status: Status::Alive })).collect(),
            suspicions: BTreeMap::new(),
            probed: live.len(),
            live,
            probe: None,
            probes: 0,
            slowdown: 1,
            round_trips: Accrual::new(ROUND_TRIPS),
            news: News::default(),
        };
        if cfg!(debug_assertions) && settings.planted.is_none() {
            detector.check_invariants();
        }
        // Nodes that start together must not act in step.
        let soon = Wait { least: Duration::ZERO, most: settings.period };
        let effects = Effects::none().arm(Timer::Probe, soon);
        (detector, if settings.sync_interval.is_some() { effects.arm(Timer::Sync, soon) } else { effects })
    }

    fn step(&mut self, now: Time, input: Input<Self>) -> Effects<Self> {
        let mut effects = Effects::none();
        let out = &mut Outbox::new(now, &mut effects);
        let incarnation = self.incarnation;
        match input {
            Input::Receive { from, message } => self.receive(from, message, out),
            Input::Request(Join(node)) if node == self.id => {}
            Input::Request(Join(node)) => self.send_members(node, Kind::Sync, out),
            Input::Fired(Timer::Probe) => self.continue_probe(out),
            Input::Fired(Timer::Help(id)) => self.send(id.origin, Kind::Nack(id), out),
            Input::Fired(Timer::Suspicion(node)) => self.declare_dead(node, out),
            Input::Fired(Timer::Removal(node)) => self.remove(node, out),
            Input::Fired(Timer::Gossip) => self.gossip(out),
            Input::Fired(Timer::Sync) => self.sync(out),
        }
        if cfg!(debug_assertions) && self.settings.planted.is_none() {
            self.check_invariants();
            assert!(self.incarnation >= incarnation, "the incarnation has decreased");
        }
        effects
    }
}

impl Detector {
    /// Returns the node's identifier.
    pub fn id(&self) -> NodeId {
        self.id
    }

    /// Returns the state of a member, `None` if it is unknown. The node itself is always alive.
    pub fn member(&self, node: NodeId) -> Option<Member> {
        let own = Member { incarnation: self.incarnation, status: Status::Alive };
        if node == self.id { Some(own) } else { self.members.get(&node).copied() }
    }

    /// Returns the node itself, and then all other members, including removed ones.
    pub fn members(&self) -> impl Iterator<Item = (NodeId, Member)> {
        let others = self.members.iter().map(|(&node, &member)| (node, member));
        self.member(self.id).map(|own| (self.id, own)).into_iter().chain(others)
    }

    /// Returns the probe that waits for an answer.
    pub fn probe(&self) -> Option<&Probe> {
        self.probe.as_ref()
    }

    /// Returns the number of probes that have begun.
    pub fn probes(&self) -> u64 {
        self.probes
    }

    /// Returns the factor by which the node slows its probes down, because it seems unhealthy itself. 1 is healthy.
    pub fn slowdown(&self) -> u32 {
        self.slowdown
    }

    /// Rumours go first, so that an answer carries the refutation that they cause.
    fn receive(&mut self, from: NodeId, Message { kind, rumours }: Message, out: &mut Outbox) {
        for rumour in rumours {
            self.apply_rumour(rumour, out);
        }
        match kind {
            Kind::Ping(id, stage) => self.send(from, Kind::Ack(id, stage), out),
            Kind::Ack(id, stage) if id.origin == self.id => self.handle_ack(id, stage, out),
            Kind::Ack(id, _) => {
                out.disarm(Timer::Help(id));
                self.send(id.origin, kind, out);
            }
            Kind::PingRequest(id, timeout) => {
                let longest = self.settings.ping_timeout.most * self.settings.slowdown;
                out.arm(Timer::Help(id), Wait::of(timeout.min(longest)));
                self.send(id.target, Kind::Ping(id, Stage::Indirect), out);
            }
            Kind::Nack(id) => self.handle_nack(from, id),
            Kind::Gossip => {}
            Kind::Sync => self.send_members(from, Kind::Gossip, out),
        }
    }

    /// Checks one member of each list, so that the time does not depend on the size of the cluster.
    fn check_invariants(&self) {
        let is_live = |node| self.status(node).is_some_and(Status::is_live);
        assert!(!self.members.contains_key(&self.id), "the node is among the other members");
        assert!(self.live.len() <= self.members.len(), "a member is probed twice in a round");
        assert!(self.live.last().is_none_or(|&node| is_live(node)), "a dead member would be probed");
        assert!(self.probed <= self.live.len(), "the round of probes is beyond its end");
        assert!((1..=self.settings.slowdown).contains(&self.slowdown), "the slowdown is out of range");
        if let Some(probe) = &self.probe {
            assert!(probe.id().number == self.probes, "an earlier probe has not ended");
            assert!(is_live(probe.id().target), "a dead member is being probed");
        }
        if let Some((&node, suspicion)) = self.suspicions.last_key_value() {
            assert!(self.status(node) == Some(Status::Suspect), "a suspicion has outlived its status");
            suspicion.check_invariants(self.settings.confirmations);
        }
    }

    pub(super) fn status(&self, node: NodeId) -> Option<Status> {
        self.members.get(&node).map(|member| member.status)
    }

    /// Returns random numbers. They depend only on the node and the time, so the core stays deterministic.
    pub(super) fn random(&self, now: Time) -> Rng {
        Rng::with_seed(now.as_nanos() ^ self.probes.rotate_left(32) ^ u64::from(self.id.0).rotate_left(48))
    }
}

/// Returns up to `count` of the nodes, at random.
pub(super) fn sample(mut random: Rng, nodes: impl Iterator<Item = NodeId>, count: usize) -> Vec<NodeId> {
    let mut nodes: Vec<_> = nodes.collect();
    for place in 0..count.min(nodes.len()) {
        let other = random.usize(place..nodes.len());
        nodes.swap(place, other);
    }
    nodes.truncate(count);
    nodes
}

/// The number of round trips from which the timeout of a ping is computed.
const ROUND_TRIPS: usize = 100;

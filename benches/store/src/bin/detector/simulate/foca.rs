//! foca in the simulator.

use super::contender::{Contender, Output, Outputs, Report, Verdict};
use foca::{Config, Foca, Identity, Member, NoCustomBroadcast, Notification, PostcardCodec, Runtime};
use proofmark_impl::failure_detector::Settings;
use rand::SeedableRng;
use rand::rngs::SmallRng;
use rand::seq::IteratorRandom;
use serde::{Deserialize, Serialize};
use std::time::Duration;

pub struct Node {
    foca: Foca<Id, PostcardCodec, SmallRng, NoCustomBroadcast>,
    /// Whether foca runs its timers. It stops them when it renews its identity or holds all others dead.
    is_active: bool,
    random: SmallRng,
}

pub enum Timer {
    Foca(foca::Timer<Id>),
    /// An inactive node announces itself to a random member. Without this, small clusters stop for good.
    Rejoin,
}

/// An identity that can be renewed. foca's deaths are final, so a member rejoins with its next generation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Id {
    node: u16,
    generation: u32,
}

/// Returns foca's configuration for a LAN. Its period, shortest suspicion, helpers and gossip rounds equal ours.
pub fn recommended(nodes: u16) -> Config {
    Config::new_lan(u32::from(nodes).try_into().expect("a cluster has nodes"))
}

/// Returns the recommended configuration with our timeout of a ping and our number of transmissions.
pub fn equal_to(ours: &Settings, nodes: u16) -> Config {
    let transmissions = u8::try_from(ours.transmissions * (nodes.ilog10() + 1)).ok().and_then(std::num::NonZero::new);
    let max_transmissions = transmissions.expect("news is sent 1 to 255 times");
    Config { probe_rtt: ours.period / 3, max_transmissions, ..recommended(nodes) }
}

impl Contender for Node {
    type Settings = Config;
    type Message = Vec<u8>;
    type Timer = Timer;

    fn start(id: u16, nodes: u16, config: &Config, mut random: SmallRng, out: &mut Outputs<Self>) -> Self {
        let first = |node| Id { node, generation: 0 };
        let mut foca = Foca::new(first(id), config.clone(), SmallRng::from_rng(&mut random), PostcardCodec);
        let others = (0..nodes).filter(|&node| node != id).map(|node| Member::alive(first(node)));
        let mut is_active = false;
        foca.apply_many(others, false, Collector { out, is_active: &mut is_active }).expect("foca accepts its members");
        out.push(Output::Arm { timer: Timer::Rejoin, after: REJOIN_INTERVAL });
        Self { foca, is_active, random }
    }

    fn receive(&mut self, _: Duration, _: u16, message: Vec<u8>, out: &mut Outputs<Self>) {
        let runtime = Collector { out, is_active: &mut self.is_active };
        match self.foca.handle_data(&message, runtime) {
            // foca announces itself to dead members, which include its own earlier identity.
            Ok(()) | Err(foca::Error::DataFromOurselves) => {}
            Err(error) => panic!("foca has rejected a message: {error}"),
        }
    }

    fn fire(&mut self, _: Duration, timer: Timer, out: &mut Outputs<Self>) {
        let Timer::Foca(timer) = timer else { return self.rejoin(out) };
        let runtime = Collector { out, is_active: &mut self.is_active };
        self.foca.handle_timer(timer, runtime).expect("foca accepts timers that are in order");
        let suspicion = out.iter().find_map(|output| self.suspicion(output));
        out.extend(suspicion.map(Output::Report));
    }
}

impl Node {
    fn rejoin(&mut self, out: &mut Outputs<Self>) {
        out.push(Output::Arm { timer: Timer::Rejoin, after: REJOIN_INTERVAL });
        if !self.is_active {
            let known = self.foca.iter_membership_state().map(|member| *member.id());
            let others = known.filter(|id| id.node != self.foca.identity().node);
            let to = others.choose(&mut self.random).expect("foca remembers dead members for a day");
            let runtime = Collector { out, is_active: &mut self.is_active };
            self.foca.announce(to, runtime).expect("an announcement fits into a packet");
        }
    }

    /// foca does not report suspicions. But it arms a timer after a failed probe, and the member's state then tells
    /// whether that has made it a suspect.
    fn suspicion(&self, output: &Output<Self>) -> Option<Report> {
        let Output::Arm { timer: Timer::Foca(foca::Timer::ChangeSuspectToDown { member_id, .. }), .. } = output else {
            return None;
        };
        let is_suspect = |member: &&Member<Id>| member.id() == member_id && member.state() == foca::State::Suspect;
        let member = self.foca.iter_members().find(is_suspect)?;
        Some(member_id.report(member.incarnation(), Verdict::Suspect))
    }
}

impl Id {
    /// Incarnations begin at 0 in each generation, so the report combines both numbers.
    fn report(self, incarnation: u16, verdict: Verdict) -> Report {
        let incarnation = (u64::from(self.generation) << u16::BITS) + u64::from(incarnation);
        Report { member: self.node, incarnation, verdict }
    }
}

impl Identity for Id {
    type Addr = u16;

    fn renew(&self) -> Option<Self> {
        Some(Self { generation: self.generation + 1, ..*self })
    }

    fn addr(&self) -> u16 {
        self.node
    }

    fn win_addr_conflict(&self, other: &Self) -> bool {
        self.generation > other.generation
    }
}

/// The runtime of one step.
struct Collector<'a> {
    out: &'a mut Outputs<Node>,
    is_active: &'a mut bool,
}

impl Runtime<Id> for Collector<'_> {
    fn notify(&mut self, notification: Notification<'_, Id>) {
        match notification {
            Notification::MemberUp(id) => self.out.push(Output::Report(id.report(0, Verdict::Alive))),
            Notification::MemberDown(id) => self.out.push(Output::Report(id.report(0, Verdict::Dead))),
            Notification::Active => *self.is_active = true,
            Notification::Idle | Notification::Rejoin(_) => *self.is_active = false,
            _ => {}
        }
    }

    fn send_to(&mut self, to: Id, data: &[u8]) {
        self.out.push(Output::Send { to: to.node, message: data.to_vec(), bytes: data.len() });
    }

    fn submit_after(&mut self, timer: foca::Timer<Id>, after: Duration) {
        self.out.push(Output::Arm { timer: Timer::Foca(timer), after });
    }
}

const REJOIN_INTERVAL: Duration = Duration::from_secs(1);

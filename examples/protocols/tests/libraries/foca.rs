//! foca: SWIM membership. Nodes join through two seeds, of which one may fail for good.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::time::Duration;

use foca::{
    AccumulatingRuntime, BroadcastHandler, Codec, Config, Foca, Header, Identity, Invalidates, Member, Message,
    OwnedNotification as Notice, PeriodicParams, PostcardCodec, State, Timer,
};
use proofmark_testing::nodes::{Network, Nodes, Start};
use rand::{SeedableRng, rngs::SmallRng};
use std::{cell::RefCell, rc::Rc};

use crate::{bit, decode, encode};

const SEEDS: usize = 2;
const PERIOD: Duration = Duration::from_secs(1);

/// A known defect, whose workaround a test can omit.
#[derive(Clone, Copy, PartialEq)]
enum Defect {
    FalseNotice,
    AnnouncementToItself,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize)]
pub struct Id {
    pub node: usize,
    pub generation: u64,
}

impl Identity for Id {
    type Addr = usize;

    fn renew(&self) -> Option<Self> {
        Some(Self { generation: self.generation + 1, ..*self })
    }

    fn addr(&self) -> usize {
        self.node
    }

    fn win_addr_conflict(&self, other: &Self) -> bool {
        self.generation > other.generation
    }
}

/// Each node broadcasts a rising counter. This has the latest one from each.
#[derive(Clone, Default)]
struct Counters(Rc<RefCell<[u64; 5]>>);

struct Key {
    node: u64,
    counter: u64,
}

impl Invalidates for Key {
    fn invalidates(&self, other: &Self) -> bool {
        self.node == other.node && self.counter > other.counter
    }
}

impl BroadcastHandler<Id> for Counters {
    type Key = Key;
    type Error = Infallible;

    fn receive_item(&mut self, data: &[u8], _: Option<&Id>) -> Result<Option<Key>, Infallible> {
        let [node, counter] = decode(data)[..] else { panic!("a broadcast is damaged") };
        let latest = &mut self.0.borrow_mut()[node as usize];
        let is_new = counter > *latest;
        *latest = counter.max(*latest);
        Ok(is_new.then_some(Key { node, counter }))
    }
}

/// A datagram, with a decoded copy for the checks and the reports.
#[derive(Clone, Debug)]
struct Packet {
    header: Header<Id>,
    updates: Vec<Member<Id>>,
    bytes: Vec<u8>,
}

impl Packet {
    fn new(bytes: &[u8]) -> Self {
        let mut rest = bytes;
        let header = PostcardCodec.decode_header(&mut rest).unwrap();
        let mut updates = Vec::new();
        if header.message != Message::Broadcast
            && let Some((count, mut rest)) = rest.split_first_chunk()
        {
            updates.extend((0..u16::from_be_bytes(*count)).map(|_| PostcardCodec.decode_member(&mut rest).unwrap()));
        }
        Self { header, updates, bytes: bytes.to_vec() }
    }
}

/// Orders the statements about a node as SWIM does: the higher one overrides the lower.
type Rank = (u64, u16, bool);

fn rank(member: &Member<Id>) -> Rank {
    let incarnation = if member.state() == State::Down { u16::MAX } else { member.incarnation() };
    (member.id().generation, incarnation, member.state() == State::Suspect)
}

#[derive(Clone, Copy, Default)]
struct Disk {
    generation: u64,
    counter: u64,
}

struct Agent {
    start: Start,
    exposed: Option<Defect>,
    foca: Foca<Id, PostcardCodec, SmallRng, Counters>,
    runtime: AccumulatingRuntime<Id>,
    /// `None` is the application's own timer.
    timers: Vec<(Duration, Option<Timer<Id>>)>,
    outbox: Vec<(usize, Packet)>,
    counter: u64,
    counters: Counters,
    /// The members, according to the notifications.
    members: BTreeSet<Id>,
    /// The highest statement about each node that the library has shown.
    ranks: BTreeMap<usize, Rank>,
    last_change: Duration,
    active: bool,
    left: bool,
}

impl Agent {
    fn start(start: Start, disk: Disk, exposed: Option<Defect>) -> Self {
        let option = |index| bit(start.run_seed, index);
        let every = |periods| PeriodicParams { frequency: PERIOD * periods, num_members: 1.try_into().unwrap() };
        let config = Config {
            probe_period: PERIOD,
            probe_rtt: PERIOD / 3,
            suspect_to_down_after: PERIOD * 2,
            remove_down_after: None,
            notify_down_members: true,
            num_indirect_probes: if option(0) { 1 } else { 3 }.try_into().unwrap(),
            max_transmissions: if option(1) { 3 } else { 6 }.try_into().unwrap(),
            max_packet_size: if option(2) { 52 } else { 1400 }.try_into().unwrap(),
            periodic_gossip: option(3).then(|| every(2)),
            periodic_announce: Some(every(4)),
            periodic_announce_to_down_members: Some(every(3)),
        };
        let id = Id { node: start.id, generation: disk.generation };
        let (random, counters) = (SmallRng::seed_from_u64(start.seed), Counters::default());
        Self {
            foca: Foca::with_custom_broadcast(id, config, random, PostcardCodec, counters.clone()),
            runtime: AccumulatingRuntime::new(),
            timers: vec![(start.clock.now(), None)],
            outbox: Vec::new(),
            counter: disk.counter,
            counters,
            members: BTreeSet::new(),
            ranks: BTreeMap::new(),
            last_change: start.clock.now(),
            active: false,
            left: false,
            start,
            exposed,
        }
    }

    /// Carries out what the last call has asked for, and checks the list of members.
    fn drain(&mut self) {
        let now = self.start.clock.now();
        while let Some((after, timer)) = self.runtime.to_schedule() {
            self.timers.push((now + after, Some(timer)));
        }
        while let Some((to, bytes)) = self.runtime.to_send() {
            let packet = Packet::new(&bytes);
            match packet.header.message {
                // Workarounds: drop announcements to this node, and notices to members that are not down.
                Message::Announce if to.node == self.start.id && self.exposed != Some(Defect::AnnouncementToItself) => {
                }
                Message::TurnUndead if self.foca.iter_members().any(|member| *member.id() == to) => {
                    assert!(self.exposed != Some(Defect::FalseNotice), "an active member is told that it is down");
                }
                _ => self.outbox.push((to.node, packet)),
            }
        }
        while let Some(notice) = self.runtime.to_notify() {
            match notice {
                Notice::MemberUp(id) => assert!(self.members.insert(id), "a member comes up twice"),
                Notice::MemberDown(id) => assert!(self.members.remove(&id), "a stranger goes down"),
                Notice::Rename(old, new) => {
                    if self.members.remove(&old) {
                        self.members.insert(new);
                    }
                }
                Notice::Active => self.active = true,
                Notice::Idle | Notice::Rejoin(_) => self.active = false,
                Notice::Defunct => assert!(self.left, "an identity is not renewed"),
            }
        }
        assert_eq!(self.members, self.foca.iter_members().map(|member| *member.id()).collect());
        assert_eq!(self.members.len(), self.foca.num_members());
        assert!(self.foca.updates_backlog().max(self.foca.custom_broadcast_backlog()) <= self.start.nodes);
        for member in self.foca.iter_membership_state() {
            let before = self.ranks.insert(member.id().node, rank(member));
            assert!(before <= Some(rank(member)), "old news overrides newer");
            if before != Some(rank(member)) {
                self.last_change = now;
            }
        }
    }

    fn receive(&mut self, from: usize, Packet { header, updates, bytes }: Packet) {
        // In some runs, only indirect probes reach node 0, as long as someone can relay them.
        let relays =
            self.foca.iter_members().filter(|peer| peer.id().node != from && peer.state() == State::Alive).count();
        let shielded = bit(self.start.run_seed, 4) && self.start.id == 0 && self.active && relays > 0;
        if self.left || (shielded && matches!(header.message, Message::Ping(_))) {
            return;
        }
        let (id, sent) = (*self.foca.identity(), self.outbox.len());
        self.foca.handle_data(&bytes, &mut self.runtime).unwrap();
        self.drain();
        if header.dst != id || !self.members.contains(&header.src) {
            return;
        }
        assert!(self.ranks[&from] >= (header.src.generation, header.src_incarnation, false), "a refutation is ignored");
        for update in updates {
            if update.id().node != id.node {
                assert!(self.ranks[&update.id().node] >= rank(&update), "an update is ignored");
            } else if *update.id() == id && update.state() != State::Alive {
                let Some((_, Packet { header, .. })) = self.outbox[sent..].last() else { continue };
                assert!((header.src.generation, header.src_incarnation, false) > rank(&update), "no refutation");
            }
        }
    }

    fn deadline(&mut self) -> Option<Duration> {
        self.timers.iter().map(|(at, _)| *at).min().filter(|_| !self.left)
    }

    fn fire(&mut self) {
        self.timers.sort();
        let due = self.timers.partition_point(|(at, _)| *at <= self.start.clock.now());
        for (_, timer) in Vec::from_iter(self.timers.drain(..due)) {
            let members = self.foca.num_members();
            let unrefuted = matches!(timer, Some(Timer::ChangeSuspectToDown { member_id, incarnation, .. })
                if self.ranks[&member_id.node] == (member_id.generation, incarnation, true));
            match timer {
                Some(timer) => self.foca.handle_timer(timer, &mut self.runtime).unwrap(),
                None => self.join_and_count(),
            }
            assert!(unrefuted || self.foca.num_members() == members, "a member goes down without suspicion");
            self.drain();
        }
    }

    /// The library repeats neither a lost announcement nor a lost broadcast.
    fn join_and_count(&mut self) {
        for node in (0..SEEDS).filter(|&seed| seed != self.start.id) {
            if !self.active || !self.ranks.contains_key(&node) {
                self.foca.announce(Id { node, generation: 0 }, &mut self.runtime).unwrap();
            }
        }
        self.counter += 1;
        assert!(self.foca.add_broadcast(&encode(&[self.start.id as u64, self.counter])).unwrap());
        self.timers.push((self.start.clock.now() + PERIOD * 4, None));
    }

    /// A node that leaves does nothing more until it restarts.
    fn operate(&mut self, random: u64) {
        match random % 8 {
            _ if self.left => return,
            0 if self.start.id >= SEEDS => {
                self.left = true;
                self.foca.leave_cluster(&mut self.runtime).unwrap();
                self.drain();
                let farewell = Member::down(*self.foca.identity());
                assert!(
                    self.members.is_empty() || self.outbox.iter().any(|(_, sent)| sent.updates.contains(&farewell))
                );
            }
            1 => self
                .foca
                .change_identity(self.foca.identity().renew().unwrap(), &mut self.runtime)
                .map(|()| self.active = false)
                .unwrap(),
            2..5 => self.foca.gossip(&mut self.runtime).unwrap(),
            _ => self.foca.broadcast(&mut self.runtime).unwrap(),
        }
        self.drain();
    }
}

fn present<'a>(nodes: &[Option<&'a Agent>]) -> impl Iterator<Item = &'a Agent> {
    nodes.iter().flatten().copied().filter(|node| !node.left)
}

/// Each node lists exactly the others, and has had no news for a while. A lone node may wait for a peer.
fn settled(nodes: &[Option<&Agent>]) -> bool {
    present(nodes).all(|node| {
        let others = present(nodes).map(|other| other.foca.identity()).filter(|id| id.node != node.start.id);
        let quiet = node.start.clock.now() >= node.last_change + PERIOD * 4;
        (!node.active && present(nodes).count() == 1)
            || (others.eq(&node.members) && quiet && node.foca.updates_backlog() == 0)
    })
}

fn counters_spread(nodes: &[Option<&Agent>]) -> bool {
    present(nodes).all(|from| present(nodes).all(|to| to.counters.0.borrow()[from.start.id] + 1 >= from.counter))
}

fn cluster(exposed: Option<Defect>) -> Nodes<Agent, Disk> {
    let start = move |start, disk: &mut Disk| Agent::start(start, *disk, exposed);
    Nodes::new(Network::Datagrams, start, |node| std::mem::take(&mut node.outbox), Agent::receive)
        // A node returns with the same identity or with a new one.
        .crash(|node, disk, random| {
            *disk = Disk { generation: node.foca.identity().generation + random % 2, counter: node.counter }
        })
        .tolerated_failures(|_| SEEDS - 1)
        .deadline(PERIOD * 4, Agent::deadline, Agent::fire)
        .call("leave, renew, gossip or broadcast", Agent::operate)
        .eventually("the members settle", settled)
        .eventually("broadcasts spread", counters_spread)
        .describe(|node| {
            format!("{:?}, active {}, left {}, {:?}", node.foca.identity(), node.active, node.left, node.ranks)
        })
}

#[test]
fn passes() {
    cluster(None).assert_ok();
}

#[test]
#[should_panic(expected = "an active member is told that it is down")]
fn finds_a_false_notice() {
    cluster(Some(Defect::FalseNotice)).assert_ok();
}

#[test]
#[should_panic(expected = "DataFromOurselves")]
fn finds_an_announcement_to_itself() {
    cluster(Some(Defect::AnnouncementToItself)).assert_ok();
}

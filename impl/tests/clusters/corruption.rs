//! No input makes a core panic or break its invariants, which it checks after each step.
//!
//! Working clusters get copies of their own messages with changed bytes, from any sender, and timers that they have not
//! armed. Such messages get much further than random ones. Answers can be wrong afterwards, so none are compared.

use super::virtual_time::Cluster;
use fastrand::Rng;
use proofmark_core::{Core, Input, NodeId, Part, Wait};
use proofmark_impl::failure_detector::{self, Detector, Join};
use proofmark_impl::paxos::{self, Members, Paxos};
use proofmark_impl::raft::{self, Membership, Raft};
use proofmark_impl::replicated::{Limits, Operation, Proposal, Request, SessionCommand, Sessions, StateMachine};
use proofmark_impl::sharding::{self, Command, NodeConfig, Publish, Published, View};
use proofmark_impl::{Planted, two_phase};
use std::collections::BTreeSet;
use std::num::NonZeroUsize;
use std::time::Duration;

#[test]
fn raft() {
    let config = |id, random: &mut Rng| {
        let mut config = raft::Config::new(id, Membership::new(FIRST_VOTERS, []));
        config.limits = small_limits();
        config.pre_vote = random.bool();
        config.check_quorum = random.bool();
        config.lease = (config.check_quorum && random.bool()).then_some(2 * TICK);
        config
    };
    run::<Raft<u8>>(config, |server, random| log_request(server.commit(), random));
}

#[test]
fn multi_paxos() {
    let config = |id, random: &mut Rng| {
        let mut config = paxos::Config::new(id, Members::new(FIRST_VOTERS, []));
        config.limits = small_limits();
        config.pre_vote = random.bool();
        config
    };
    run::<Paxos<u8>>(config, |server, random| log_request(server.log().chosen(), random));
}

#[test]
fn two_phase_commit() {
    let config = |id: NodeId, _: &mut Rng| {
        let wait = Wait::of(4 * TICK);
        let planted = Planted::none();
        if id.0 < 2 {
            two_phase::Config::Coordinator(two_phase::CoordinatorConfig { id, votes: wait, resend: wait, planted })
        } else {
            two_phase::Config::Participant(two_phase::ParticipantConfig { inquire: wait, planted })
        }
    };
    run::<two_phase::Node>(config, |_, random| {
        let put = two_phase::Operation::Put(random.u8(..3).to_string(), String::new());
        let work = any_nodes(random).into_iter().map(|node| (node, vec![put.clone()])).collect();
        two_phase::Request { ticket: 0, work }
    });
}

/// A node also has a router, a `Server` and sessions.
#[test]
fn sharding() {
    let config = |id, _: &mut Rng| {
        let mut settings = sharding::Settings::default();
        settings.batch_keys = NonZeroUsize::MIN;
        settings.patience = 1;
        let shard = sharding::Config { id, first: View::new([NodeId(0); 2]), settings };
        NodeConfig { log: raft::Config::new(id, Membership::new([NodeId(0)], (1..NODES).map(NodeId))), shard }
    };
    run::<sharding::Node<Raft<Proposal<Publish>>, Sessions<Nothing>>>(config, |_, random| {
        let key = vec![random.u8(..6)].into();
        let session = random.u64(..4);
        let command = match random.u8(..6) {
            0 | 1 => {
                let view = View::new([any_node(random), any_node(random)]);
                Command::Publish(Published { number: random.u64(1..4), view })
            }
            2 => Command::Apply(key, SessionCommand::Open { most: 2 }),
            3 => Command::Apply(key, SessionCommand::Close { session }),
            _ => Command::Apply(key, SessionCommand::Apply { session, number: random.u64(..3), command: () }),
        };
        Operation { id: random.u64(..), command }
    });
}

#[test]
fn failure_detector() {
    let config = |id, _: &mut Rng| {
        failure_detector::Config::new(id, FIRST_VOTERS).with_settings(failure_detector::Settings::with_period(5 * TICK))
    };
    run::<Detector>(config, |_, random| Join(any_node(random)));
}

/// Runs a cluster for each seed. All nodes of a cluster make their configurations from the same random numbers.
fn run<C: Core>(config: impl Fn(NodeId, &mut Rng) -> C::Config, request: impl Fn(&C, &mut Rng) -> C::Request) {
    let mut corrupted = 0;
    for seed in 0..SEEDS {
        println!("seed {seed}");
        let mut cluster = Cluster::<C>::start(seed, (0..NODES).map(|id| config(NodeId(id), &mut Rng::with_seed(seed))));
        cluster.latency = TICK / 2;
        cluster.loss = 10;
        let random = &mut cluster.random.fork();
        let mut seen = Vec::new();
        for _ in 0..TICKS {
            cluster.run_for(TICK);
            let asked = any_node(random);
            cluster.input(asked, Input::Request(request(cluster.core(asked.0), random)));
            if random.u8(..50) == 0 {
                cluster.restart(any_node(random));
            }

            seen.extend(cluster.any_message());
            if random.u8(..10) == 0 {
                seen.extend(cluster.any_timer());
            }
            let Some((to, input)) = random.choice(seen.iter().rev().take(8)).cloned() else { continue };
            let Input::Receive { from, message } = input else {
                cluster.input(any_node(random), input);
                continue;
            };
            let Some(message) = corrupt(&message, random) else { continue };
            let [from, to] = [from, to].map(|node| if random.u8(..8) == 0 { any_node(random) } else { node });
            cluster.input(to, Input::Receive { from, message });
            corrupted += 1;
        }
    }
    assert!(corrupted > SEEDS * TICKS / 5, "only {corrupted} corrupted messages could be decoded");
}

/// Replaces a byte of a message by a similar, a small or, rarely, a huge number. Returns `None` if it does not decode.
fn corrupt<M: Part>(message: &M, random: &mut Rng) -> Option<M> {
    let mut bytes = postcard::to_vec(message).unwrap();
    let place = random.usize(..bytes.len());
    let number = match random.u8(..32) {
        0 => u64::MAX,
        1 => 1 << random.u8(..64),
        2..12 => random.u64(..12),
        _ => (u64::from(bytes[place]) + random.u64(..5)).saturating_sub(2),
    };
    bytes.splice(place..=place, postcard::to_vec(&number).unwrap());
    postcard::from_bytes(&bytes).ok()
}

fn log_request(commit: u64, random: &mut Rng) -> Request<u8> {
    match random.u8(..16) {
        0 => Request::Transfer(any_node(random)),
        1 | 2 => Request::SetMembers { voters: any_nodes(random), learners: any_nodes(random) },
        3..6 => Request::Read(vec![random.u64(..); random.usize(..3)]),
        6..9 => {
            let index = (commit + 1).saturating_sub(random.u64(..4));
            Request::Compact { index, snapshot: vec![0; random.usize(..6)].into() }
        }
        _ => Request::Propose((0..random.u8(..4)).collect()),
    }
}

fn small_limits() -> Limits {
    let mut limits = Limits::default();
    limits.message_entries = 2;
    limits.window_messages = 2;
    limits.window_entries = 3;
    limits.keep_entries = 2;
    limits.snapshot_part_bytes = 2;
    limits
}

fn any_node(random: &mut Rng) -> NodeId {
    NodeId(random.u16(..NODES))
}

fn any_nodes(random: &mut Rng) -> BTreeSet<NodeId> {
    (0..NODES).map(NodeId).filter(|_| random.bool()).collect()
}

/// A state machine without a state.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize)]
struct Nothing;

impl StateMachine for Nothing {
    type Command = ();
    type Output = ();

    fn apply(&mut self, (): &()) {}
}

const SEEDS: u64 = 40;
const TICKS: u64 = 200;
const TICK: Duration = Duration::from_millis(30);
const NODES: u16 = 4;
const FIRST_VOTERS: [NodeId; 3] = [NodeId(0), NodeId(1), NodeId(2)];

//! The timing of the failure detector, which its model omits, and an agent on the driver. The period is one second.

use super::virtual_time::Cluster;
use proofmark_core::{Core, Input, NodeId};
use proofmark_impl::drive::{Driver, Identity, Options, Storage, Tcp, TcpOptions};
use proofmark_impl::failure_detector::*;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

fn cluster(seed: u64, nodes: u16, change: impl Fn(&mut Settings)) -> Cluster<Detector> {
    let mut settings = Settings::default();
    change(&mut settings);
    Cluster::start(seed, (0..nodes).map(|id| Config::new(NodeId(id), (0..nodes).map(NodeId)).with_settings(settings)))
}

/// Returns how often any node has reported a status.
fn reports(cluster: &Cluster<Detector>, status: Status) -> usize {
    cluster.replies.iter().filter(|(_, change)| change.status == status).count()
}

/// Crashes node 0, and returns the seconds until all others have declared it dead.
fn detection(cluster: &mut Cluster<Detector>) -> u32 {
    cluster.crash(NodeId(0));
    let is_done = |_: &u32| {
        cluster.run_for(SECOND);
        reports(cluster, Status::Dead) == cluster.nodes.len() - 1
    };
    (1..100).find(is_done).expect("the crash is detected")
}

/// SWIM, section 3.1: the indirect probe takes other paths through the network.
#[test]
fn one_broken_connection_makes_nobody_suspect() {
    for (helpers, is_suspected) in [(3, false), (0, true)] {
        let mut cluster = cluster(0, 5, |settings| settings.helpers = helpers);
        cluster.reaches = |from, to| from.0 + to.0 != 1;
        cluster.run_for(60 * SECOND);
        assert_eq!(reports(&cluster, Status::Suspect) > 0, is_suspected);
    }
}

/// SWIM, section 4.3: targets are probed in turn, in an order that changes with each round.
#[test]
fn each_member_is_probed_once_in_a_round() {
    let mut cluster = cluster(0, 9, |_| {});
    cluster.latency = SECOND / 100;
    let mut probes = BTreeMap::new();
    while probes.len() < 16 {
        cluster.run_for(SECOND / 100);
        probes.extend(cluster.core(0).probe().map(|probe| (probe.id().number, probe.id().target)));
    }
    let targets: Vec<_> = probes.into_values().collect();
    assert!(targets.chunks(8).all(|round| round.iter().collect::<BTreeSet<_>>().len() == 8), "{targets:?}");
    assert_ne!(targets[..8], targets[8..]);
}

/// Lifeguard, section IV.B: independent suspicions shorten the timeout from 24 periods to 4.
#[test]
fn confirmations_speed_a_verdict_up() {
    for seed in 0..10 {
        assert!((5..=15).contains(&detection(&mut cluster(seed, 10, |_| {}))), "seed {seed}");
        assert!(detection(&mut cluster(seed, 10, |settings| settings.suspicion.least = 24 * SECOND)) > 24);
    }
}

#[test]
fn an_accuser_counts_once() {
    let mut cluster = cluster(0, 10, |_| {});
    cluster.reaches = |_, _| false;
    let rumours = vec![Rumour { about: NodeId(1), incarnation: 0, claim: Claim::Suspect(NodeId(2)) }; 5];
    cluster.input(NodeId(0), Input::Receive { from: NodeId(2), message: Message { kind: Kind::Gossip, rumours } });
    cluster.run_for(13 * SECOND);
    assert_eq!(cluster.core(0).member(NodeId(1)).unwrap().status, Status::Suspect);
}

/// SWIM, section 3.1: without news, each member sends a ping and an answer in a period.
#[test]
fn gossip_ends() {
    let mut cluster = cluster(0, 10, |settings| settings.sync_interval = None);
    detection(&mut cluster);
    cluster.run_for(10 * SECOND);
    let before = cluster.sent;
    cluster.run_for(20 * SECOND);
    assert!((cluster.sent - before).abs_diff(9 * 2 * 20) <= 2);
}

/// Lifeguard, section IV.A: a node that hears from nobody doubts itself. One whose helpers answer does not.
#[test]
fn only_an_unhealthy_node_slows_down() {
    let mut cluster = cluster(0, 10, |_| {});
    cluster.reaches = |from, to| from.0 != 0 && to.0 != 0;
    cluster.run_for(20 * SECOND);
    assert!(cluster.core(0).slowdown() >= 5 && cluster.core(0).probes() <= 7);
    assert!((1..10).all(|id| cluster.core(id).slowdown() == 1));
    cluster.reaches = |_, _| true;
    cluster.run_for(120 * SECOND);
    assert_eq!(cluster.core(0).slowdown(), 1);
}

/// The round trip grows from 0.2 to 1.2 periods. Timeouts that follow it raise fewer false alarms.
#[test]
fn phi_adapts_to_a_slow_network() {
    let suspicions = |phi| {
        let mut cluster = cluster(0, 3, |settings| (settings.phi, settings.slowdown) = (phi, 1));
        for millis in (70..=400).step_by(10) {
            cluster.latency = Duration::from_millis(millis);
            cluster.run_for(20 * SECOND);
        }
        reports(&cluster, Status::Suspect)
    };
    assert_eq!(suspicions(Some(3)), 0);
    assert!(suspicions(None) > 100);
}

#[test]
fn lost_messages_kill_nobody_and_hide_no_crash() {
    for seed in 0..5 {
        let mut cluster = cluster(seed, 30, |_| {});
        cluster.loss = 20;
        cluster.run_for(120 * SECOND);
        assert!(reports(&cluster, Status::Suspect) > 0 && reports(&cluster, Status::Dead) == 0, "seed {seed}");
        assert!(detection(&mut cluster) < 30, "seed {seed}");
    }
}

#[test]
fn nodes_that_know_one_seed_learn_of_all() {
    let mut cluster = Cluster::<Detector>::start(0, (0..30).map(|id| Config::new(NodeId(id), [NodeId(0)])));
    cluster.run_for(10 * SECOND);
    assert!((0..30).all(|id| cluster.core(id).members().filter(|(_, member)| member.status.is_live()).count() == 30));
}

#[test]
fn a_partition_heals_after_both_sides_have_removed_each_other() {
    let mut cluster = cluster(0, 6, |_| {});
    cluster.reaches = |from, to| from.0 / 3 == to.0 / 3;
    cluster.run_for(200 * SECOND);
    assert_eq!(reports(&cluster, Status::Removed), 18);
    cluster.reaches = |_, _| true;
    cluster.run_for(120 * SECOND);
    assert!((0..6).all(|id| cluster.core(id).members().all(|(_, member)| member.status == Status::Alive)));
}

/// Each node must detect a crash by itself, whatever it has been through. That includes a time without any live peer.
#[test]
fn detection_still_works_after_any_outage() {
    let outages: [fn(NodeId, NodeId) -> bool; 4] =
        [|_, _| false, |from, to| from.0 != 1 && to.0 != 1, |from, _| from.0 != 1, |_, to| to.0 != 1];
    for (seed, reaches) in (0..).zip(outages) {
        for seconds in [3, 30, 400] {
            let mut cluster = cluster(seed, 3, |_| {});
            cluster.reaches = reaches;
            cluster.run_for(seconds * SECOND);
            cluster.reaches = |_, _| true;
            cluster.run_for(200 * SECOND);
            let live =
                |cluster: &Cluster<Detector>| cluster.core(1).members().filter(|it| it.1.status.is_live()).count();
            assert_eq!(live(&cluster), 3, "outage {seed} of {seconds} s");
            cluster.crash(NodeId(0));
            cluster.crash(NodeId(2));
            cluster.run_for(200 * SECOND);
            assert_eq!(live(&cluster), 1, "outage {seed} of {seconds} s");
        }
    }
}

/// hashicorp/memberlist#311.
#[test]
fn a_restarted_node_passes_the_incarnation_of_its_death() {
    let mut cluster = cluster(0, 3, |_| {});
    let rumours = vec![Rumour { about: NodeId(0), incarnation: 100, claim: Claim::Dead }];
    cluster.crash(NodeId(0));
    cluster.input(NodeId(1), Input::Receive { from: NodeId(2), message: Message { kind: Kind::Gossip, rumours } });
    cluster.run_for(100 * SECOND);
    cluster.restart(NodeId(0));
    cluster.run_for(3 * SECOND);
    let reborn = Member { incarnation: 101, status: Status::Alive };
    assert!((0..3).all(|id| cluster.core(id).member(NodeId(0)) == Some(reborn)));
}

#[test]
fn any_input_is_taken() {
    for seed in 0..200 {
        let mut random = fastrand::Rng::with_seed(seed);
        let (mut detector, _) = Detector::recover(&Config::new(NodeId(0), [NodeId(1)]), &[]);
        for _ in 0..300 {
            let [a, b, c] = [(); 3].map(|()| NodeId(random.u16(..4)));
            let id = ProbeId { origin: a, target: b, number: detector.probes() };
            let kinds = [
                Kind::Ping(id, Stage::Direct),
                Kind::Ack(id, Stage::Direct),
                Kind::Nack(id),
                Kind::PingRequest(id, Duration::MAX),
                Kind::Sync,
            ];
            let timers =
                [Timer::Probe, Timer::Help(id), Timer::Suspicion(a), Timer::Removal(a), Timer::Gossip, Timer::Sync];
            let claim = random.choice([Claim::Alive, Claim::Suspect(b), Claim::Dead]).unwrap();
            let rumours = vec![Rumour { about: c, incarnation: random.choice([0, 1, 2, u64::MAX]).unwrap(), claim }];
            let message = Message { kind: random.choice(kinds).unwrap(), rumours };
            let inputs = [
                Input::Receive { from: b, message },
                Input::Fired(random.choice(timers).unwrap()),
                Input::Request(Join(a)),
            ];
            let before = detector.clone();
            let _ = detector.step(proofmark_core::Time::default(), random.choice(inputs).unwrap());
            assert!(before.members().all(|(id, member)| detector.member(id) >= Some(member)), "seed {seed}");
        }
    }
}

/// The store's protocol has these bytes.
#[test]
fn messages_keep_their_bytes() {
    let id = ProbeId { origin: NodeId(1), target: NodeId(2), number: 3 };
    let kinds = [
        Kind::Ping(id, Stage::Direct),
        Kind::Ack(id, Stage::Indirect),
        Kind::PingRequest(id, SECOND),
        Kind::Nack(id),
        Kind::Gossip,
    ];
    let rumour = |claim| Rumour { about: NodeId(7), incarnation: 8, claim };
    let rumours = [Claim::Alive, Claim::Suspect(NodeId(9)), Claim::Dead].map(rumour).into();
    assert_eq!(
        postcard::to_vec(&(kinds, Message { kind: Kind::Sync, rumours })).unwrap(),
        [0, 1, 2, 3, 0, 1, 1, 2, 3, 1, 2, 1, 2, 3, 1, 0, 3, 1, 2, 3, 4, 5, 3, 7, 8, 0, 7, 8, 1, 9, 7, 8, 2]
    );
}

#[tokio::test]
async fn agents_find_each_other_and_a_crash_over_tcp() {
    let mut listeners = Vec::new();
    for _ in 0..3 {
        listeners.push(tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap());
    }
    let addresses = listeners.iter().map(|listener| listener.local_addr().unwrap().to_string());
    let addresses: BTreeMap<_, _> = (0..).map(NodeId).zip(addresses).collect();
    let start = |(id, listener)| {
        let config = Config::new(id, []).with_settings(Settings::with_period(SECOND / 20));
        let driver = Driver::<Agent>::recover(Storage::volatile(id), &config, Options::default()).unwrap();
        let (handle, identity) =
            (driver.handle(), Identity { node: id, protocol: "swim".into(), ..Identity::default() });
        let network = Tcp::start(listener, handle.clone(), &identity, TcpOptions::new(addresses.clone()));
        (handle, tokio::spawn(driver.run(network, std::future::pending())))
    };
    let agents: Vec<_> = (0..).map(NodeId).zip(listeners).map(start).collect();
    let wait_for = async |agent: usize, command, node, is_live| {
        let has =
            |members: BTreeMap<_, Member>| members.get(&node).is_some_and(|held| held.status.is_live() == is_live);
        while !has(agents[agent].0.call(command).await.unwrap()) {
            tokio::time::sleep(SECOND / 20).await;
        }
    };
    let run = async {
        wait_for(1, Command::Join(NodeId(0)), NodeId(0), true).await;
        wait_for(2, Command::Join(NodeId(0)), NodeId(1), true).await;
        wait_for(1, Command::Members, NodeId(2), true).await;
        agents[2].1.abort();
        wait_for(1, Command::Members, NodeId(2), false).await;
    };
    tokio::time::timeout(60 * SECOND, run).await.expect("it takes too long");
}

const SECOND: Duration = Duration::from_secs(1);

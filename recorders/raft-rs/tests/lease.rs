//! Defects of raft-rs 0.7.0: stale reads with `ReadOnlyOption::LeaseBased`, without clock drift. No rule of Raft is
//! broken, so only the history of the clients shows them.

use crate::scripted::Cluster;
use proofmark_raft_rs::Simulation;
use proofmark_raft_rs::sample::{Registers, Sample};
use proofmark_raft_rs::sim::wrong_answer;
use raft::eraftpb::{Message, MessageType};
use raft::{Config, ReadOnlyOption};

/// tikv/raft-rs#234.
#[test]
fn a_late_timeout_now_causes_a_stale_read() {
    assert_stale_only_with_lease(|cluster| {
        // The leader aborts the transfer after an election timeout. Its `TimeoutNow` is still in flight.
        cluster.delivers = |message| message.get_msg_type() != MessageType::MsgTimeoutNow;
        cluster.node(1).raft.transfer_leader(3);
        cluster.tick(ELECTION_TICK + 1);
        assert_eq!(cluster.node(1).raft.node().raft.lead_transferee, None);
        let late = cluster.undelivered.remove(0);
        cluster.delivers = avoids_node_1;
        cluster.node(3).raft.step(late).unwrap();
        cluster.settle();
    });
}

/// See "Lease reads" in `DEFECTS.md`.
#[test]
fn a_partitioned_leader_serves_a_stale_read() {
    assert_stale_only_with_lease(|cluster| {
        // The responses of the first tick satisfy the quorum check at tick 10. The next check is at tick 20.
        cluster.tick(1);
        cluster.delivers = avoids_node_1;
        cluster.node(2).raft.set_election_timeout(2 * ELECTION_TICK - 1);
        cluster.node(3).raft.set_election_timeout(ELECTION_TICK);
        cluster.tick(ELECTION_TICK);
    });
}

/// Few runs have a stale read. The search stops at the first.
#[test]
fn a_simulation_finds_stale_reads_by_lease() {
    let simulation = Simulation::new().ticks(300).requests(8);
    let wrong = |simulation: Simulation, seed| {
        let run = simulation.run(&Sample, seed);
        assert_eq!(run.finding(), None, "seed {seed}");
        wrong_answer(Registers::default(), &run.history).map(|found| found.evidence)
    };
    let seeds = 0..5000;
    let seed = seeds.clone().find(|&seed| wrong(simulation.reads_by_lease(), seed).is_some());
    assert!(seed.is_some(), "no seed of {seeds:?} has a stale read");
    assert_eq!(seed.and_then(|seed| wrong(simulation, seed)), None);
}

/// Runs a schedule after which node 3 leads and node 1 is cut off. Then writes at node 3, and reads at node 1.
fn assert_stale_only_with_lease(schedule: fn(&mut Cluster)) {
    let run = |read_only_option| {
        let config = Config {
            election_tick: ELECTION_TICK,
            heartbeat_tick: 1,
            check_quorum: true,
            pre_vote: true,
            read_only_option,
            ..Config::default()
        };
        let mut cluster = Cluster::new(&[1, 2, 3], &[], config);
        cluster.campaign(1);
        schedule(&mut cluster);
        assert!(cluster.write(3, 0));
        assert_eq!(cluster.read(3, 0), Some(1));
        (cluster.read(1, 0), cluster.evidence())
    };
    assert_eq!(run(ReadOnlyOption::LeaseBased), (Some(0), vec!["linearizability".to_owned()]));
    assert_eq!(run(ReadOnlyOption::Safe), (None, Vec::new()));
}

fn avoids_node_1(message: &Message) -> bool {
    message.from != 1 && message.to != 1
}

const ELECTION_TICK: usize = 10;

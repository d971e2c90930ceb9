//! Random schedules with far more ballots, crashes and changes of members than timed runs have.

use super::cluster::{Cluster, Server};
use proofmark_core::Core;
use proofmark_protocols::paxos::{Log, Timer};
use proofmark_protocols::replicated::ReplicatedLog;
use proptest::prelude::*;

const ALL: [usize; 5] = [0, 1, 2, 3, 4];

/// Takes one step. `number` selects its server, message or voters.
fn step(cluster: &mut Cluster, kind: u8, number: usize) {
    let (at, leaders, waiting) = (number % ALL.len(), cluster.leaders(), cluster.network.len());
    let leader = leaders.get(number % leaders.len().max(1)).copied().unwrap_or(at);
    match kind {
        0..60 if waiting > 0 => {
            let place = waiting - 1 - number % waiting.min(if kind < 10 { waiting } else { 6 });
            let sent = if kind < 4 { cluster.network[place].clone() } else { cluster.network.remove(place).unwrap() };
            if kind < 52 {
                cluster.receive(sent);
            }
        }
        60..75 => cluster.fire(at, Timer::Election),
        75..85 => cluster.propose(leader, &number.to_string()),
        85..89 => cluster.set_voters(leader, ALL.into_iter().filter(|voter| number >> (voter + 4) & 1 == 1)),
        89..92 => cluster.compact(at),
        92 => cluster.restart(at),
        93 => {
            let node = &mut cluster.nodes[at];
            node.disk = node.server.checkpoint(node.applied.len() as u64, node.applied.join(" ").into());
        }
        _ => cluster.fire(leader, Timer::Heartbeat),
    }
}

proptest! {
    #[test]
    fn servers_agree_and_recover(quorum in 0..4_usize, steps in prop::collection::vec((0..100_u8, 0..1_usize << 20), 0..4_000)) {
        let mut cluster = Cluster::new(ALL.len(), 3, |config| {
            if quorum > 0 {
                config.members = config.members.clone().with_accept_quorum(quorum);
            }
            (config.limits.message_entries, config.limits.keep_entries) = (2, 2);
        });
        let mut chosen = Vec::new();
        for (kind, number) in steps {
            step(&mut cluster, kind, number);
            for node in &cluster.nodes {
                chosen.extend(node.applied.iter().skip(chosen.len()).cloned());
                prop_assert_eq!(&chosen[..node.applied.len()], &node.applied);
            }
        }
        for node in &mut cluster.nodes {
            let log = Log::replay(&node.disk);
            prop_assert_eq!(log.accepted(), node.server.log().accepted());
            Server::compact(&mut node.disk);
            prop_assert_eq!(Log::replay(&node.disk), log);
        }
        cluster.pass_time(&ALL, 10);
        let leaders = cluster.leaders();
        prop_assert_eq!(leaders.len(), 1);
        cluster.propose(leaders[0], "last");
        cluster.pass_time(&ALL, 1);
        for voter in cluster.nodes[leaders[0]].server.status().voters {
            let applied = &cluster.nodes[voter.index()].applied;
            prop_assert!(applied.starts_with(&chosen) && applied.last().unwrap() == "last");
        }
    }
}

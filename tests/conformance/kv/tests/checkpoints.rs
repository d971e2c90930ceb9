//! A server that writes snapshots by itself recovers from a driver's checkpoint as from its full log.

use proofmark_conform::cluster::Setup;
use proofmark_conform::sim::{self, Faults, Options, SimRng};
use proofmark_core::{Effects, NodeId, Wait};
use proofmark_impl::Planted;
use proofmark_impl::paxos::{self, Paxos};
use proofmark_impl::raft::{self, Raft};
use proofmark_impl::replicated::{Config, Operation, Proposal, Server, Service, StateMachine};
use proofmark_mapping_replicated_log::{Inspect, compare_disks};
use serde::{Deserialize, Serialize};
use std::ops::ControlFlow;
use std::time::Duration;

/// The commands so far.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct List(Vec<u64>);

impl StateMachine for List {
    type Command = u64;
    type Output = ();

    fn apply(&mut self, command: &u64) {
        self.0.push(*command);
    }
}

fn ids() -> impl Iterator<Item = NodeId> + Clone {
    (0..3).map(NodeId)
}

/// Simulates servers and takes checkpoints beside the runs. Compares each with the full log after every write.
fn simulate<L: Inspect<Proposal<u64>>>(configure: impl Fn(NodeId) -> L::Config) -> Result<(), String> {
    let servers = Setup::<Server<L, List>> {
        configs: ids().map(|id| Config { id, log: configure(id), snapshot_every: 3 }).collect(),
        requests: ids().cycle().zip((1..=150).map(|id| Operation { id, command: id })).collect(),
        at_any_time: None,
        crashes: u32::MAX,
    };
    let mut compared = 0;
    let up_to = |millis| Wait { least: Duration::from_millis(1), most: Duration::from_millis(millis) };
    for seed in 0..20 {
        let options = Options {
            seed,
            faults: Faults::all(),
            latency: up_to(40),
            requests: 0,
            pause: up_to(100),
            aftermath: up_to(100),
            most_events: 50_000,
            most_time: Duration::from_secs(10),
        };
        // For each server: the length of its full log, and its last checkpoint with the records after it.
        let (mut disks, mut rng, mut result) = (vec![(0, Vec::new()); 3], SimRng::of(seed, "checkpoints"), Ok(()));
        sim::simulate(&servers, &options, &mut |happening| {
            let (full_log, config) = (&happening.after.disk, &servers.configs[happening.node.index()]);
            let (length, disk) = &mut disks[happening.node.index()];
            if happening.after.core.is_none() {
                // The server restarts from its full log, as if the checkpoint had not been written.
                (*length, *disk) = (full_log.len(), full_log.clone());
            } else if *length < full_log.len() {
                disk.extend_from_slice(&full_log[std::mem::replace(length, full_log.len())..]);
                if let Some(server) = happening.after.core.as_ref().filter(|_| rng.per_mille(100)) {
                    *disk = server.clone().checkpoint(happening.clock, &mut Effects::none());
                }
                compared += usize::from(disk != full_log);
                result = compare_disks::<Server<L, List>, L, List>(config, &config.log, full_log, disk);
            }
            if result.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        result.map_err(|why| format!("seed {seed}: {why}"))?;
    }
    assert!(compared > 500, "only {compared} comparisons had a checkpoint");
    Ok(())
}

/// The number of entries for which a server defers a snapshot. A checkpoint can then overtake it.
const KEEP_ENTRIES: u64 = 8;

fn on_raft(planted: Planted<raft::Bug>) -> Result<(), String> {
    simulate::<Raft<_>>(|id| {
        let mut config = raft::Config::new(id, raft::Membership::new(ids(), []));
        (config.limits.keep_entries, config.planted) = (KEEP_ENTRIES, planted);
        config
    })
}

fn on_paxos(planted: Planted<paxos::Bug>) -> Result<(), String> {
    simulate::<Paxos<_>>(|id| {
        let mut config = paxos::Config::new(id, paxos::Members::new(ids(), []));
        (config.limits.keep_entries, config.planted) = (KEEP_ENTRIES, planted);
        config
    })
}

#[test]
fn checkpoints_lose_nothing() {
    assert_eq!(on_raft(Planted::none()), Ok(()));
    assert_eq!(on_paxos(Planted::none()), Ok(()));
}

#[test]
fn lost_commands_and_lost_promises_are_reported() {
    let why = on_raft(Planted::some(raft::Bug::OlderSnapshotRestored)).unwrap_err();
    assert!(why.contains("after entry") && why.contains("is absent instead of"), "{why}");
    let why = on_paxos(Planted::some(paxos::Bug::CheckpointDropsPromise)).unwrap_err();
    assert!(why.contains("`log.log.promised"), "{why}");
}

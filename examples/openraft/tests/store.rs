//! The storage of the counter withstands crashes, partitions and delays.

use openraft::Config;
use proofmark_openraft::{Simulation, v0_9::Store};
use std::{error::Error, path::Path};
use tally::{Counter, Log, Snapshots, Types};

/// The disks of the nodes 1 to 5. A storage with files would use the directory that `open` gets.
#[derive(Default)]
struct Disks([(Log, Snapshots); 5]);

impl Store for Disks {
    type Types = Types;
    type Log = Log;
    type Machine = Counter;

    async fn open(&self, id: u64, _: &Path) -> Result<(Log, Counter), Box<dyn Error>> {
        let (log, snapshots) = self.0[id as usize - 1].clone();
        Ok((log, Counter::open(snapshots)))
    }

    fn command(&self, number: u64) -> u64 {
        number
    }

    async fn digest(&self, counter: &Counter) -> String {
        counter.sum.to_string()
    }
}

#[test]
fn the_storage_withstands_faults() {
    // This storage is in memory, and has no syncs that could be missing.
    let simulation = Simulation::new().seeds(10).accept(["no-power-loss"]);
    simulation.assert_store(Disks::default, &Config::default(), "raft.jsonl");
}

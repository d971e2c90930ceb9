//! A correct storage and network, to begin with and to plant bugs in. The state machine is a few registers.

// The errors are those of openraft.
#![allow(clippy::result_large_err)]

mod disk;
mod machine;
mod network;
#[cfg(not(feature = "storage-v2"))]
mod storage_v1;
#[cfg(feature = "storage-v2")]
mod storage_v2;

pub use disk::{Contents, Disk, Write};
pub use machine::Machine;
pub use network::{Answer, SampleConnection, SampleNetwork};

use super::openraft;
use super::sim::{SeededRuntime, System};
use crate::sim::Peers;
use openraft::{Entry, OptionalSend, Raft, RaftLogReader, RaftSnapshotBuilder, Snapshot, StorageError};
use proofmark_conform::sim::SimRng;
use proofmark_raft_runs::sim::lock;
use proofmark_raft_runs::{Machine as _, REGISTERS, Registers};
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::io::Cursor;
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex};

openraft::declare_raft_types!(
    /// The types of the sample: commands and answers are bytes.
    pub Types:
        D = Vec<u8>,
        R = Vec<u8>,
        AsyncRuntime = SeededRuntime,
);

/// The system of the samples, with the bugs that are planted in it.
#[derive(Default)]
pub struct Sample {
    flaws: Arc<Flaws>,
    disks: Mutex<BTreeMap<u64, Disk>>,
    machines: Mutex<BTreeMap<u64, Machine>>,
}

/// The storage of a node. With the feature `storage-v2`, its clones are the log and the state machine.
#[derive(Clone)]
pub struct SampleStorage {
    disk: Disk,
    machine: Machine,
}

/// Changes of what the sample does, to plant bugs.
pub struct Flaws {
    /// Changes what a node writes to its disk. Returns whether the disk syncs before the storage answers.
    pub write: fn(&mut Write) -> bool,
    /// Changes a command that a node applies.
    pub command: fn(id: u64, command: &mut [u8]),
    /// Changes the snapshot that a node makes of its registers. It also gets an earlier one.
    pub snapshot: fn(bytes: &mut Vec<u8>, earlier: &[u8]),
    /// Changes the answer to a message. It also gets the one before, of the same connection.
    pub answer: fn(answer: &mut Answer, before: Option<&Answer>),
    /// Whether a node answers queries without asking the others.
    pub reads_at_once: bool,
}

impl Default for Flaws {
    fn default() -> Self {
        Self { write: |_| true, command: |_, _| (), snapshot: |_, _| (), answer: |_, _| (), reads_at_once: false }
    }
}

impl Sample {
    /// Returns the sample with planted bugs.
    pub fn with(flaws: Flaws) -> Self {
        Self { flaws: Arc::new(flaws), ..Self::default() }
    }

    /// Returns the disk of a node, and a new state machine with what the disk has.
    fn storage(&self, id: u64) -> SampleStorage {
        let mut disks = lock(&self.disks);
        let disk = disks.entry(id).or_insert_with(|| Disk::new(self.flaws.write)).clone();
        let machine = Machine::open(id, &disk, Arc::clone(&self.flaws));
        lock(&self.machines).insert(id, machine.clone());
        SampleStorage { disk, machine }
    }
}

impl System for Sample {
    type Config = Types;
    #[cfg(feature = "storage-v2")]
    type Log = crate::LogStore<SampleStorage>;
    #[cfg(feature = "storage-v2")]
    type Machine = crate::StateMachine<SampleStorage>;
    #[cfg(not(feature = "storage-v2"))]
    type Log = openraft::storage::Adaptor<Types, crate::Storage<SampleStorage>>;
    #[cfg(not(feature = "storage-v2"))]
    type Machine = openraft::storage::Adaptor<Types, crate::Storage<SampleStorage>>;
    type Network = SampleNetwork;

    fn open(&self, id: u64, recorder: &crate::Recorder) -> (Self::Log, Self::Machine) {
        let storage = self.storage(id);
        let digest = |storage: &SampleStorage| storage.machine.digest();
        cfg_select! {
            feature = "storage-v2" => (recorder.log(storage.clone()), recorder.state_machine(storage, digest)),
            _ => openraft::storage::Adaptor::new(recorder.storage(storage, digest)),
        }
    }

    fn crash(&self, id: u64) {
        if let Some(disk) = lock(&self.disks).get(&id) {
            disk.crash();
        }
    }

    fn network(&self, _: u64, peers: &Peers<Raft<Types>>) -> SampleNetwork {
        SampleNetwork { peers: peers.clone(), flaws: Arc::clone(&self.flaws) }
    }

    fn command(&self, number: u64, dice: &mut SimRng) -> Vec<u8> {
        Registers::write(dice.below(REGISTERS as u64) as u8, number)
    }

    fn query(&self, dice: &mut SimRng) -> Vec<u8> {
        vec![dice.below(REGISTERS as u64) as u8]
    }

    async fn write(&self, node: &Raft<Types>, command: Vec<u8>) -> Option<Vec<u8>> {
        node.client_write(command).await.ok().map(|written| written.data)
    }

    async fn read(&self, id: u64, node: &Raft<Types>, query: Vec<u8>) -> Option<Vec<u8>> {
        // The node may have restarted when it answers.
        let machine = lock(&self.machines).get(&id)?.clone();
        if !self.flaws.reads_at_once {
            node.ensure_linearizable().await.ok()?;
        }
        Some(machine.registers().read(&query))
    }
}

impl RaftLogReader<Types> for SampleStorage {
    async fn try_get_log_entries<B: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: B,
    ) -> Result<Vec<Entry<Types>>, StorageError<u64>> {
        Ok(self.disk.read(|files| files.entries(range)))
    }
}

impl RaftSnapshotBuilder<Types> for SampleStorage {
    async fn build_snapshot(&mut self) -> Result<Snapshot<Types>, StorageError<u64>> {
        Ok(self.machine.snapshot(&self.disk))
    }
}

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
#[cfg(not(feature = "storage-v2"))]
pub use storage_v1::SampleStorage;
#[cfg(feature = "storage-v2")]
pub use storage_v2::{SampleLog, SampleMachine};

use super::openraft;
use super::sim::{SeededRuntime, System};
use crate::sim::Peers;
use openraft::Raft;
use proofmark_conform::sim::SimRng;
use proofmark_raft_runs::{Machine as _, REGISTERS, Registers};
use std::collections::BTreeMap;
use std::io::Cursor;
use std::sync::{Arc, Mutex, PoisonError};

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
    fn parts(&self, id: u64) -> (Disk, Machine) {
        let mut disks = self.disks.lock().unwrap_or_else(PoisonError::into_inner);
        let disk = disks.entry(id).or_insert_with(|| Disk::new(self.flaws.write)).clone();
        let machine = Machine::open(id, &disk, Arc::clone(&self.flaws));
        self.machines.lock().unwrap_or_else(PoisonError::into_inner).insert(id, machine.clone());
        (disk, machine)
    }
}

impl System for Sample {
    type Config = Types;
    #[cfg(feature = "storage-v2")]
    type Log = crate::LogStore<SampleLog>;
    #[cfg(feature = "storage-v2")]
    type Machine = crate::StateMachine<SampleMachine>;
    #[cfg(not(feature = "storage-v2"))]
    type Log = openraft::storage::Adaptor<Types, crate::Storage<SampleStorage>>;
    #[cfg(not(feature = "storage-v2"))]
    type Machine = openraft::storage::Adaptor<Types, crate::Storage<SampleStorage>>;
    type Network = SampleNetwork;

    #[cfg(feature = "storage-v2")]
    fn open(&self, id: u64, recorder: &crate::Recorder) -> (Self::Log, Self::Machine) {
        let (disk, machine) = self.parts(id);
        let log = recorder.log(SampleLog { disk: disk.clone() });
        (log, recorder.state_machine(SampleMachine { disk, machine }, |storage| storage.machine.digest()))
    }

    #[cfg(not(feature = "storage-v2"))]
    fn open(&self, id: u64, recorder: &crate::Recorder) -> (Self::Log, Self::Machine) {
        let (disk, machine) = self.parts(id);
        let storage = recorder.storage(SampleStorage { disk, machine }, |storage| storage.machine.digest());
        openraft::storage::Adaptor::new(storage)
    }

    fn crash(&self, id: u64) {
        if let Some(disk) = self.disks.lock().unwrap_or_else(PoisonError::into_inner).get(&id) {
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
        let machine = self.machines.lock().unwrap_or_else(PoisonError::into_inner).get(&id)?.clone();
        if !self.flaws.reads_at_once {
            node.ensure_linearizable().await.ok()?;
        }
        Some(machine.registers().read(&query))
    }
}

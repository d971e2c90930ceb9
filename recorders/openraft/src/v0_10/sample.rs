//! A correct storage and network, to begin with and to plant bugs in. The state machine is a few registers.

mod network;
mod storage;

pub use network::{SampleConnection, SampleNetwork};
pub use storage::{Contents, SampleLog, SampleMachine, Write};

use super::openraft;
use super::sim::{NodeOf, SeededRuntime, System};
use crate::disk::{Change, Disk};
use crate::sim::Peers;
use crate::{LogStore, StateMachine};
use openraft::ReadPolicy;
use proofmark_conform::sim::SimRng;
use proofmark_raft_runs::sim::lock;
use proofmark_raft_runs::{Machine as _, REGISTERS, Registers};
use std::collections::BTreeMap;
use std::error::Error;
use std::path::Path;
use std::sync::Mutex;

openraft::declare_raft_types!(
    /// The types of the sample: commands and answers are bytes.
    pub Types:
        D = Bytes,
        R = Bytes,
        AsyncRuntime = SeededRuntime,
);

/// A command or its answer.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Bytes(pub Vec<u8>);

impl std::fmt::Display for Bytes {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{:?}", self.0)
    }
}

/// The system of the samples.
pub struct Sample {
    change: Change<Contents>,
    disks: Mutex<BTreeMap<u64, Disk<Contents>>>,
    machines: Mutex<BTreeMap<u64, SampleMachine>>,
}

impl Default for Sample {
    fn default() -> Self {
        Self::with(|_| true)
    }
}

impl Sample {
    /// Returns the sample with a bug in what it writes.
    pub fn with(change: Change<Contents>) -> Self {
        Self { change, disks: Mutex::default(), machines: Mutex::default() }
    }

    fn disk(&self, id: u64) -> Disk<Contents> {
        let mut disks = lock(&self.disks);
        disks.entry(id).or_insert_with(|| Disk::new(self.change)).clone()
    }
}

impl super::Store for Sample {
    type Types = Types;
    type Log = SampleLog;
    type Machine = SampleMachine;

    const LOSES_UNSYNCED_WRITES: bool = true;

    async fn open(&self, id: u64, _: &Path) -> Result<(SampleLog, SampleMachine), Box<dyn Error>> {
        let disk = self.disk(id);
        Ok((SampleLog::open(&disk), SampleMachine::open(&disk)))
    }

    async fn crash(&self, id: u64) {
        self.disk(id).crash();
    }

    fn command(&self, number: u64) -> Bytes {
        Bytes(Registers::write((number % REGISTERS as u64) as u8, number))
    }

    async fn digest(&self, machine: &SampleMachine) -> String {
        machine.digest()
    }
}

impl System for Sample {
    type Config = Types;
    type Log = LogStore<SampleLog>;
    type Machine = StateMachine<SampleMachine>;
    type Network = SampleNetwork;

    fn open(&self, id: u64, recorder: &crate::Recorder) -> (Self::Log, Self::Machine) {
        let disk = self.disk(id);
        let machine = SampleMachine::open(&disk);
        lock(&self.machines).insert(id, machine.clone());
        (recorder.log(SampleLog::open(&disk)), recorder.state_machine(machine, SampleMachine::digest))
    }

    fn crash(&self, id: u64) {
        if let Some(disk) = lock(&self.disks).get(&id) {
            disk.crash();
        }
    }

    fn network(&self, _: u64, peers: &Peers<NodeOf<Self>>) -> SampleNetwork {
        SampleNetwork(peers.clone())
    }

    fn command(&self, number: u64, dice: &mut SimRng) -> Vec<u8> {
        Registers::write(dice.below(REGISTERS as u64) as u8, number)
    }

    fn query(&self, dice: &mut SimRng) -> Vec<u8> {
        vec![dice.below(REGISTERS as u64) as u8]
    }

    async fn write(&self, node: &NodeOf<Self>, command: Vec<u8>) -> Option<Vec<u8>> {
        node.client_write(Bytes(command)).await.ok().map(|written| written.data.0)
    }

    async fn read(&self, id: u64, node: &NodeOf<Self>, query: Vec<u8>) -> Option<Vec<u8>> {
        // The node may have restarted when it answers.
        let machine = lock(&self.machines).get(&id)?.clone();
        node.ensure_linearizable(ReadPolicy::ReadIndex).await.ok()?;
        Some(machine.registers().read(&query))
    }
}

//! The state machine: registers in memory, of which the disk has snapshots.

use super::disk::{Disk, Stored, Write};
use super::{Flaws, Types, openraft};
use openraft::{BasicNode, Entry, EntryPayload, LogId, RaftLogId, Snapshot, SnapshotMeta, StoredMembership};
use proofmark_raft_runs::sim::lock;
use proofmark_raft_runs::{Machine as _, Registers};
use std::io::Cursor;
use std::sync::{Arc, Mutex};

/// The state machine of a node. Its clones are the same one.
#[derive(Clone)]
pub struct Machine {
    state: Arc<Mutex<State>>,
    id: u64,
    flaws: Arc<Flaws>,
}

#[derive(Clone, Default)]
struct State {
    registers: Registers,
    applied: Option<LogId<u64>>,
    members: StoredMembership<u64, BasicNode>,
    /// An earlier snapshot.
    earlier: Vec<u8>,
}

impl Machine {
    pub(super) fn open(id: u64, disk: &Disk, flaws: Arc<Flaws>) -> Self {
        let machine = Self { state: Arc::default(), id, flaws };
        if let Some((meta, bytes)) = disk.read(|files| files.snapshot.clone()) {
            machine.restore(&meta, &bytes);
        }
        machine
    }

    /// Returns the registers.
    pub fn registers(&self) -> Registers {
        lock(&self.state).registers.clone()
    }

    pub(super) fn digest(&self) -> String {
        format!("{:016x}", lock(&self.state).registers.digest())
    }

    pub(super) fn applied(&self) -> (Option<LogId<u64>>, StoredMembership<u64, BasicNode>) {
        let state = lock(&self.state);
        (state.applied, state.members.clone())
    }

    pub(super) fn apply(&self, entries: &[Entry<Types>]) -> Vec<Vec<u8>> {
        let state = &mut *lock(&self.state);
        let apply = |entry: &Entry<Types>| {
            state.applied = Some(*entry.get_log_id());
            match &entry.payload {
                EntryPayload::Blank => Vec::new(),
                EntryPayload::Normal(command) => {
                    let mut command = command.clone();
                    (self.flaws.command)(self.id, &mut command);
                    state.registers.apply(&command)
                }
                EntryPayload::Membership(members) => {
                    state.members = StoredMembership::new(Some(*entry.get_log_id()), members.clone());
                    Vec::new()
                }
            }
        };
        entries.iter().map(apply).collect()
    }

    /// Returns a snapshot that is on the disk.
    pub(super) fn snapshot(&self, disk: &Disk) -> Snapshot<Types> {
        let state = &mut *lock(&self.state);
        let last = state.applied;
        let mut bytes = state.registers.snapshot();
        (self.flaws.snapshot)(&mut bytes, &state.earlier);
        state.earlier.clone_from(&bytes);
        let snapshot_id = last.map_or_else(String::new, |id| id.to_string());
        let meta = SnapshotMeta { last_log_id: last, last_membership: state.members.clone(), snapshot_id };
        disk.write(Write::Snapshot(meta.clone(), bytes.clone()));
        open((meta, bytes))
    }

    pub(super) fn restore(&self, meta: &SnapshotMeta<u64, BasicNode>, bytes: &[u8]) {
        let state = &mut *lock(&self.state);
        state.registers.restore(bytes);
        (state.applied, state.members) = (meta.last_log_id, meta.last_membership.clone());
    }
}

/// Returns a stored snapshot to be read.
pub(super) fn open((meta, bytes): Stored) -> Snapshot<Types> {
    Snapshot { meta, snapshot: Box::new(Cursor::new(bytes)) }
}

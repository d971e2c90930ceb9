//! The storage. The log reaches the disk some time after it is written.

use super::{Bytes, Types, openraft};
use crate::disk::{Disk, Files};
use crate::sim::random;
use futures_util::{Stream, StreamExt};
use openraft::storage::{EntryResponder, IOFlushed, RaftLogStorage, RaftStateMachine};
use openraft::type_config::alias::{EntryOf, LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf, VoteOf};
use openraft::{EntryPayload, LogState, OptionalSend, RaftLogReader, RaftSnapshotBuilder};
use proofmark_raft_runs::sim::lock;
use proofmark_raft_runs::{Machine as _, Registers};
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::io;
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex};
use std::time::Duration;

type Id = LogIdOf<Types>;
type Meta = SnapshotMetaOf<Types>;

/// The contents of the disk of a node.
#[derive(Clone, Default)]
pub struct Contents {
    vote: Option<VoteOf<Types>>,
    committed: Option<Id>,
    purged: Option<Id>,
    log: BTreeMap<u64, EntryOf<Types>>,
    snapshot: Option<(Meta, Vec<u8>)>,
}

/// A write to the disk.
#[derive(Clone, Debug)]
pub enum Write {
    /// The vote.
    Vote(VoteOf<Types>),
    /// The last entry that is known to be committed.
    Committed(Option<Id>),
    /// Entries at the end of the log.
    Append(Vec<EntryOf<Types>>),
    /// The end of the log is deleted, from this index on.
    Truncate(u64),
    /// The start of the log is deleted, up to this entry.
    Purge(Id),
    /// A snapshot of the state machine.
    Snapshot(Meta, Vec<u8>),
}

impl Files for Contents {
    type Write = Write;

    fn take(&mut self, write: &Write) {
        match write {
            Write::Vote(vote) => self.vote = Some(*vote),
            Write::Committed(id) => self.committed = *id,
            Write::Append(entries) => {
                self.log.extend(entries.iter().map(|entry| (entry.log_id.index, entry.clone())));
            }
            Write::Truncate(since) => drop(self.log.split_off(since)),
            Write::Purge(id) => {
                self.log = self.log.split_off(&(id.index + 1));
                self.purged = Some(*id);
            }
            Write::Snapshot(meta, bytes) => self.snapshot = Some((meta.clone(), bytes.clone())),
        }
    }
}

/// The log of a node.
#[derive(Clone)]
pub struct SampleLog {
    disk: Disk<Contents>,
    /// How often the disk had crashed when the log was opened.
    crashes: u64,
}

impl SampleLog {
    pub(super) fn open(disk: &Disk<Contents>) -> Self {
        Self { disk: disk.clone(), crashes: disk.crashes() }
    }
}

impl RaftLogReader<Types> for SampleLog {
    async fn try_get_log_entries<B: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: B,
    ) -> Result<Vec<EntryOf<Types>>, io::Error> {
        // A replication task outlives the crash of its node, and must not see what the restarted node has purged.
        if self.disk.crashes() > self.crashes {
            std::future::pending::<()>().await;
        }
        Ok(self.disk.read(|files| files.log.range(range).map(|(_, entry)| entry.clone()).collect()))
    }

    async fn read_vote(&mut self) -> Result<Option<VoteOf<Types>>, io::Error> {
        Ok(self.disk.read(|files| files.vote))
    }
}

impl RaftLogStorage<Types> for SampleLog {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<Types>, io::Error> {
        Ok(self.disk.read(|files| {
            let last = files.log.last_key_value().map(|(_, entry)| entry.log_id);
            LogState { last_purged_log_id: files.purged, last_log_id: last.or(files.purged) }
        }))
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &VoteOf<Types>) -> Result<(), io::Error> {
        self.disk.write(Write::Vote(*vote));
        Ok(())
    }

    async fn save_committed(&mut self, committed: Option<Id>) -> Result<(), io::Error> {
        self.disk.write(Write::Committed(committed));
        Ok(())
    }

    async fn read_committed(&mut self) -> Result<Option<Id>, io::Error> {
        Ok(self.disk.read(|files| files.committed))
    }

    async fn append<I>(&mut self, entries: I, flushed: IOFlushed<Types>) -> Result<(), io::Error>
    where
        I: IntoIterator<Item = EntryOf<Types>> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let sync = self.disk.write_late(Write::Append(entries.into_iter().collect()));
        let late = Duration::from_millis(random() % 20);
        tokio::spawn(async move {
            tokio::time::sleep(late).await;
            sync();
            flushed.io_completed(Ok(()));
        });
        Ok(())
    }

    async fn truncate_after(&mut self, kept: Option<Id>) -> Result<(), io::Error> {
        self.disk.write(Write::Truncate(kept.map_or(0, |id| id.index + 1)));
        Ok(())
    }

    async fn purge(&mut self, id: Id) -> Result<(), io::Error> {
        self.disk.write(Write::Purge(id));
        Ok(())
    }
}

/// The state machine of a node. Its clones are the same one.
#[derive(Clone)]
pub struct SampleMachine {
    disk: Disk<Contents>,
    state: Arc<Mutex<State>>,
}

#[derive(Default)]
struct State {
    registers: Registers,
    applied: Option<Id>,
    members: StoredMembershipOf<Types>,
}

impl State {
    fn restore(&mut self, meta: &Meta, bytes: &[u8]) {
        self.registers.restore(bytes);
        (self.applied, self.members) = (meta.last_log_id, meta.last_membership.clone());
    }

    fn apply(&mut self, entry: EntryOf<Types>) -> Bytes {
        self.applied = Some(entry.log_id);
        match entry.payload {
            EntryPayload::Blank => {}
            EntryPayload::Normal(Bytes(command)) => return Bytes(self.registers.apply(&command)),
            EntryPayload::Membership(members) => {
                self.members = StoredMembershipOf::<Types>::new(Some(entry.log_id), members);
            }
        }
        Bytes::default()
    }
}

impl SampleMachine {
    pub(super) fn open(disk: &Disk<Contents>) -> Self {
        let mut state = State::default();
        if let Some((meta, bytes)) = disk.read(|files| files.snapshot.clone()) {
            state.restore(&meta, &bytes);
        }
        Self { disk: disk.clone(), state: Arc::new(Mutex::new(state)) }
    }

    pub(super) fn registers(&self) -> Registers {
        lock(&self.state).registers.clone()
    }

    pub(super) fn digest(&self) -> String {
        format!("{:016x}", lock(&self.state).registers.digest())
    }
}

impl RaftSnapshotBuilder<Types> for SampleMachine {
    type SnapshotData = Vec<u8>;

    async fn build_snapshot(&mut self) -> Result<SnapshotOf<Types, Vec<u8>>, io::Error> {
        let state = lock(&self.state);
        let snapshot = state.registers.snapshot();
        let meta = Meta { last_log_id: state.applied, last_membership: state.members.clone() };
        self.disk.write(Write::Snapshot(meta.clone(), snapshot.clone()));
        Ok(SnapshotOf::<Types, _> { meta, snapshot })
    }
}

impl RaftStateMachine<Types> for SampleMachine {
    type SnapshotData = Vec<u8>;
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> Result<(Option<Id>, StoredMembershipOf<Types>), io::Error> {
        let state = lock(&self.state);
        Ok((state.applied, state.members.clone()))
    }

    async fn apply<E>(&mut self, mut entries: E) -> Result<(), io::Error>
    where
        E: Stream<Item = Result<EntryResponder<Types>, io::Error>> + Unpin + OptionalSend,
    {
        while let Some(entry) = entries.next().await {
            let (entry, client) = entry?;
            let answer = lock(&self.state).apply(entry);
            if let Some(client) = client {
                client.send(answer);
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn install_snapshot(&mut self, meta: &Meta, snapshot: Vec<u8>) -> Result<(), io::Error> {
        lock(&self.state).restore(meta, &snapshot);
        self.disk.write(Write::Snapshot(meta.clone(), snapshot));
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<SnapshotOf<Types, Vec<u8>>>, io::Error> {
        let stored = self.disk.read(|files| files.snapshot.clone());
        Ok(stored.map(|(meta, snapshot)| SnapshotOf::<Types, _> { meta, snapshot }))
    }
}

//! The node, the network and the storage for openraft 0.6.

use crate::log::{self, Log, Record};
use crate::network::{Cluster, Connection, Peers};
use crate::protocol::{Answer, Applied, Operation, Status};
use crate::server::{HEARTBEAT_MS, Library, MAX_ELECTION_TIMEOUT_MS, MIN_ELECTION_TIMEOUT_MS, NO_SNAPSHOTS};
use anyhow::Result;
use async_trait::async_trait;
use openraft::raft::{ClientWriteRequest, InstallSnapshotRequest, InstallSnapshotResponse, VoteRequest, VoteResponse};
use openraft::{
    AnyError, AppData, AppDataResponse, AppendEntriesRequest, AppendEntriesResponse, ClientWriteError, Config,
    EffectiveMembership, Entry, EntryPayload, ErrorSubject, ErrorVerb, HardState, InitialState, LogId, Membership,
    Raft, RaftMetrics, RaftNetwork, RaftStorage, Snapshot, SnapshotMeta, SnapshotPolicy, StateMachineChanges,
    StorageError, StorageIOError,
};
use serde::{Deserialize, Serialize};
use std::fmt::Debug;
use std::io::{self, Cursor};
use std::ops::{Bound, RangeBounds};
use std::sync::Arc;
use tokio::sync::watch;

pub struct Node(Raft<Operation, Applied, Peers, Storage>);

#[async_trait]
impl Library for Node {
    type Entry = Entry<Operation>;
    type Rpc = Rpc;
    type Metrics = RaftMetrics;

    async fn start(cluster: Cluster, log: Arc<Log<Self::Entry>>) -> Result<Self> {
        let config = Config {
            heartbeat_interval: HEARTBEAT_MS,
            election_timeout_min: MIN_ELECTION_TIMEOUT_MS,
            election_timeout_max: MAX_ELECTION_TIMEOUT_MS,
            snapshot_policy: SnapshotPolicy::LogsSinceLast(u64::MAX),
            max_applied_log_to_keep: u64::MAX,
            ..Config::default()
        }
        .validate()?;
        let storage = Arc::new(Storage { cluster: cluster.clone(), log });
        let is_pristine = storage.is_pristine();
        let raft = Raft::new(cluster.id, Arc::new(config), Arc::new(Peers::new(cluster.clone())), storage);
        if is_pristine {
            raft.initialize(cluster.members()).await?;
        }
        Ok(Self(raft))
    }

    async fn handle(&self, rpc: Rpc, connection: &mut Connection) -> Result<()> {
        match rpc {
            Rpc::Vote(request) => connection.send(self.0.vote(request).await?).await,
            Rpc::AppendEntries(request) => connection.send(self.0.append_entries(request).await?).await,
        }
    }

    async fn client_write(&self, operation: Operation) -> Result<u64, Answer> {
        match self.0.client_write(ClientWriteRequest::new(operation)).await {
            Ok(response) => Ok(response.log_id.index),
            Err(error @ ClientWriteError::ForwardToLeader(_)) => Err(Answer::Fail { error: error.to_string() }),
            Err(error) => Err(Answer::Info { error: error.to_string() }),
        }
    }

    async fn client_read(&self) -> Result<()> {
        Ok(self.0.client_read().await?)
    }

    fn metrics(&self) -> watch::Receiver<RaftMetrics> {
        self.0.metrics()
    }

    fn status(&self) -> Status {
        let metrics = self.metrics();
        let metrics = metrics.borrow();
        Status {
            role: format!("{:?}", metrics.state),
            term: metrics.current_term,
            leader: metrics.current_leader,
            last_applied: metrics.last_applied,
        }
    }
}

#[derive(Serialize, Deserialize)]
pub enum Rpc {
    AppendEntries(AppendEntriesRequest<Operation>),
    Vote(VoteRequest),
}

#[async_trait]
impl RaftNetwork<Operation> for Peers {
    async fn send_append_entries(
        &self,
        target: u64,
        request: AppendEntriesRequest<Operation>,
    ) -> Result<AppendEntriesResponse> {
        self.call(target, Rpc::AppendEntries(request)).await
    }

    async fn send_vote(&self, target: u64, request: VoteRequest) -> Result<VoteResponse> {
        self.call(target, Rpc::Vote(request)).await
    }

    async fn send_install_snapshot(&self, _: u64, _: InstallSnapshotRequest) -> Result<InstallSnapshotResponse> {
        unreachable!("{NO_SNAPSHOTS}")
    }
}

/// The storage. It has no state machine to which entries could be applied, since reads search the log.
struct Storage {
    cluster: Cluster,
    log: Arc<Log<Entry<Operation>>>,
}

impl Storage {
    fn is_pristine(&self) -> bool {
        self.log.hard_state().current_term == 0
    }
}

#[async_trait]
impl RaftStorage<Operation, Applied> for Storage {
    type SnapshotData = Cursor<Vec<u8>>;

    async fn get_membership_config(&self) -> Stored<EffectiveMembership> {
        Ok(EffectiveMembership { log_id: LogId::default(), membership: Membership::new_single(self.cluster.members()) })
    }

    async fn get_initial_state(&self) -> Stored<InitialState> {
        let Some(hard_state) = self.read_hard_state().await? else {
            return Ok(InitialState::new_initial(self.cluster.id));
        };
        Ok(InitialState {
            last_log_id: self.last_id_in_log().await?,
            last_applied: LogId::default(),
            hard_state,
            last_membership: self.get_membership_config().await?,
        })
    }

    async fn save_hard_state(&self, state: &HardState) -> Stored<()> {
        let state = log::HardState { current_term: state.current_term, voted_for: state.voted_for };
        self.log.record(Record::HardState(state)).map_err(|error| failed_write(&error))
    }

    async fn read_hard_state(&self) -> Stored<Option<HardState>> {
        let log::HardState { current_term, voted_for } = self.log.hard_state();
        Ok((!self.is_pristine()).then_some(HardState { current_term, voted_for }))
    }

    async fn get_log_entries<R: RangeBounds<u64> + Clone + Debug + Send + Sync>(
        &self,
        indices: R,
    ) -> Stored<Vec<Entry<Operation>>> {
        Ok(self.log.entries(&indices))
    }

    async fn try_get_log_entries<R: RangeBounds<u64> + Clone + Debug + Send + Sync>(
        &self,
        indices: R,
    ) -> Stored<Vec<Entry<Operation>>> {
        Ok(self.log.entries(&indices))
    }

    async fn try_get_log_entry(&self, index: u64) -> Stored<Option<Entry<Operation>>> {
        Ok(self.log.entry(index))
    }

    async fn first_id_in_log(&self) -> Stored<Option<LogId>> {
        Ok(self.log.entry(1).map(|entry| entry.log_id))
    }

    // The leader sends only the entries after this one.
    async fn first_known_log_id(&self) -> Stored<LogId> {
        Ok(LogId::default())
    }

    async fn last_id_in_log(&self) -> Stored<LogId> {
        let (term, index) = self.log.last();
        Ok(LogId { term, index })
    }

    async fn last_applied_state(&self) -> Stored<(LogId, Option<EffectiveMembership>)> {
        Ok((LogId::default(), None))
    }

    async fn delete_logs_from<R: RangeBounds<u64> + Clone + Debug + Send + Sync>(&self, indices: R) -> Stored<()> {
        assert_eq!(indices.end_bound(), Bound::Unbounded, "only the end of the log is ever deleted");
        self.log.record(Record::DeleteFrom(log::first_index(&indices))).map_err(|error| failed_write(&error))
    }

    async fn append_to_log(&self, entries: &[&Entry<Operation>]) -> Stored<()> {
        let entries = entries.iter().copied().cloned().collect();
        self.log.record(Record::Append(entries)).map_err(|error| failed_write(&error))
    }

    async fn apply_to_state_machine(&self, entries: &[&Entry<Operation>]) -> Stored<Vec<Applied>> {
        Ok(vec![Applied; entries.len()])
    }

    async fn get_current_snapshot(&self) -> Stored<Option<Snapshot<Self::SnapshotData>>> {
        Ok(None)
    }

    async fn do_log_compaction(&self) -> Stored<Snapshot<Self::SnapshotData>> {
        unreachable!("{NO_SNAPSHOTS}")
    }

    async fn begin_receiving_snapshot(&self) -> Stored<Box<Self::SnapshotData>> {
        unreachable!("{NO_SNAPSHOTS}")
    }

    async fn finalize_snapshot_installation(
        &self,
        _: &SnapshotMeta,
        _: Box<Self::SnapshotData>,
    ) -> Stored<StateMachineChanges> {
        unreachable!("{NO_SNAPSHOTS}")
    }
}

type Stored<T> = Result<T, StorageError>;

fn failed_write(error: &io::Error) -> StorageError {
    StorageIOError::new(ErrorSubject::Store, ErrorVerb::Write, AnyError::new(error)).into()
}

impl log::Entry for Entry<Operation> {
    fn term(&self) -> u64 {
        self.log_id.term
    }

    fn index(&self) -> u64 {
        self.log_id.index
    }

    fn operation(&self) -> Option<Operation> {
        match self.payload {
            EntryPayload::Normal(operation) => Some(operation),
            _ => None,
        }
    }
}

impl AppData for Operation {}
impl AppDataResponse for Applied {}

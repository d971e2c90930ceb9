//! The node, the network and the storage for async-raft 0.6.1.

use crate::log::{self, Log, Record};
use crate::network::{Cluster, Connection, Peers};
use crate::protocol::{Answer, Applied, Operation, Status};
use crate::server::{HEARTBEAT_MS, Library, MAX_ELECTION_TIMEOUT_MS, MIN_ELECTION_TIMEOUT_MS, NO_SNAPSHOTS};
use anyhow::Result;
use async_raft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, ClientWriteRequest, ConflictOpt, Entry, EntryPayload,
    InstallSnapshotRequest, InstallSnapshotResponse, MembershipConfig, VoteRequest, VoteResponse,
};
use async_raft::storage::{CurrentSnapshotData, HardState, InitialState};
use async_raft::{
    AppData, AppDataResponse, ClientWriteError, Config, Raft, RaftMetrics, RaftNetwork, RaftStorage, SnapshotPolicy,
};
use async_trait::async_trait;
use serde::{Deserialize, Serialize};
use std::io::{self, Cursor};
use std::sync::Arc;
use tokio::sync::watch;

pub struct Node(Raft<Operation, Applied, Peers, Storage>);

#[async_trait]
impl Library for Node {
    type Entry = Entry<Operation>;
    type Rpc = Rpc;
    type Metrics = RaftMetrics;

    async fn start(cluster: Cluster, log: Arc<Log<Self::Entry>>) -> Result<Self> {
        let config = Config::build("registers".to_owned())
            .heartbeat_interval(HEARTBEAT_MS)
            .election_timeout_min(MIN_ELECTION_TIMEOUT_MS)
            .election_timeout_max(MAX_ELECTION_TIMEOUT_MS)
            .snapshot_policy(SnapshotPolicy::LogsSinceLast(u64::MAX))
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
            Rpc::AppendEntries(request) => {
                let prev_log_index = request.prev_log_index;
                let mut response = self.0.append_entries(request).await?;
                if let Some(conflict) = &mut response.conflict_opt {
                    step_back(conflict, prev_log_index);
                }
                connection.send(response).await
            }
        }
    }

    async fn client_write(&self, operation: Operation) -> Result<u64, Answer> {
        match self.0.client_write(ClientWriteRequest::new(operation)).await {
            Ok(response) => Ok(response.index),
            Err(error @ ClientWriteError::ForwardToLeader(..)) => Err(Answer::Fail { error: error.to_string() }),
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

/// Makes the leader try an earlier index after a follower has refused `prev_log_index`.
///
/// This works around a bug for which there is no test here. A follower whose log has diverged proposes its own last
/// index, and the leader tries that for ever. The leader looks up the term in its own log, so only the index matters.
fn step_back(conflict: &mut ConflictOpt, prev_log_index: u64) {
    conflict.index = conflict.index.min(prev_log_index.saturating_sub(ENTRIES_PER_STEP));
}

#[derive(Serialize, Deserialize)]
pub enum Rpc {
    AppendEntries(AppendEntriesRequest<Operation>),
    Vote(VoteRequest),
}

#[async_trait]
impl RaftNetwork<Operation> for Peers {
    async fn append_entries(
        &self,
        target: u64,
        request: AppendEntriesRequest<Operation>,
    ) -> Result<AppendEntriesResponse> {
        self.call(target, Rpc::AppendEntries(request)).await
    }

    async fn vote(&self, target: u64, request: VoteRequest) -> Result<VoteResponse> {
        self.call(target, Rpc::Vote(request)).await
    }

    async fn install_snapshot(&self, _: u64, _: InstallSnapshotRequest) -> Result<InstallSnapshotResponse> {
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
    type Snapshot = Cursor<Vec<u8>>;
    type ShutdownError = io::Error;

    async fn get_membership_config(&self) -> Result<MembershipConfig> {
        Ok(MembershipConfig { members: self.cluster.members(), members_after_consensus: None })
    }

    async fn get_initial_state(&self) -> Result<InitialState> {
        if self.is_pristine() {
            return Ok(InitialState::new_initial(self.cluster.id));
        }
        let (last_log_term, last_log_index) = self.log.last();
        let log::HardState { current_term, voted_for } = self.log.hard_state();
        Ok(InitialState {
            last_log_index,
            last_log_term,
            last_applied_log: 0,
            hard_state: HardState { current_term, voted_for },
            membership: self.get_membership_config().await?,
        })
    }

    async fn save_hard_state(&self, state: &HardState) -> Result<()> {
        let state = log::HardState { current_term: state.current_term, voted_for: state.voted_for };
        Ok(self.log.record(Record::HardState(state))?)
    }

    async fn get_log_entries(&self, start: u64, stop: u64) -> Result<Vec<Entry<Operation>>> {
        Ok(self.log.entries(&(start..stop)))
    }

    async fn delete_logs_from(&self, start: u64, stop: Option<u64>) -> Result<()> {
        assert!(stop.is_none(), "only the end of the log is ever deleted");
        Ok(self.log.record(Record::DeleteFrom(start))?)
    }

    async fn append_entry_to_log(&self, entry: &Entry<Operation>) -> Result<()> {
        Ok(self.log.record(Record::Append(vec![entry.clone()]))?)
    }

    async fn replicate_to_log(&self, entries: &[Entry<Operation>]) -> Result<()> {
        Ok(self.log.record(Record::Append(entries.to_vec()))?)
    }

    async fn apply_entry_to_state_machine(&self, _: &u64, _: &Operation) -> Result<Applied> {
        Ok(Applied)
    }

    async fn replicate_to_state_machine(&self, _: &[(&u64, &Operation)]) -> Result<()> {
        Ok(())
    }

    async fn get_current_snapshot(&self) -> Result<Option<CurrentSnapshotData<Self::Snapshot>>> {
        Ok(None)
    }

    async fn do_log_compaction(&self) -> Result<CurrentSnapshotData<Self::Snapshot>> {
        unreachable!("{NO_SNAPSHOTS}")
    }

    async fn create_snapshot(&self) -> Result<(String, Box<Self::Snapshot>)> {
        unreachable!("{NO_SNAPSHOTS}")
    }

    async fn finalize_snapshot_installation(
        &self,
        _: u64,
        _: u64,
        _: Option<u64>,
        _: String,
        _: Box<Self::Snapshot>,
    ) -> Result<()> {
        unreachable!("{NO_SNAPSHOTS}")
    }
}

impl log::Entry for Entry<Operation> {
    fn term(&self) -> u64 {
        self.term
    }

    fn index(&self) -> u64 {
        self.index
    }

    fn operation(&self) -> Option<Operation> {
        match &self.payload {
            EntryPayload::Normal(entry) => Some(entry.data),
            _ => None,
        }
    }
}

impl AppData for Operation {}
impl AppDataResponse for Applied {}

const ENTRIES_PER_STEP: u64 = 50;

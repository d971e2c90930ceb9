//! Connects openraft 0.9 to the scripted cluster.

use super::cluster::{Call, Node, Settings, Status, WriteKind, on_write};
use super::network::{Connection, Failure, Kind, Network};
use openraft_0_9::error::{InstallSnapshotError, NetworkError, RPCError, RaftError, Unreachable};
use openraft_0_9::network::RPCOption;
use openraft_0_9::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse, VoteRequest,
    VoteResponse,
};
use openraft_0_9::{BasicNode, Config, Raft, RaftNetwork, RaftNetworkFactory};
use proofmark_openraft::Recorder;
use proofmark_openraft::v0_9::sample::{Flaws, Sample, Types, Write};
use proofmark_openraft::v0_9::sim::System;
use std::collections::BTreeSet;
use std::error::Error;
use std::sync::Arc;

pub(super) type V0_9 = Raft<Types>;

impl Node for V0_9 {
    type Sample = Sample;

    const REMOVES_IN_TWO_STEPS: bool = true;

    fn sample() -> Sample {
        let write = |write: &mut Write| {
            match write {
                Write::Truncate(_) => on_write(WriteKind::Truncate),
                Write::Purge(_) => on_write(WriteKind::Purge),
                _ => {}
            }
            true
        };
        Sample::with(Flaws { write, ..Flaws::default() })
    }

    async fn start(
        sample: &Sample,
        id: u64,
        settings: Settings,
        recorder: &Recorder,
        network: &Network<Self>,
    ) -> Result<Self, String> {
        let [election_timeout_min, election_timeout_max] = settings.election_timeout(id);
        let enable_elect = settings.has_election_timers;
        let config = Config { election_timeout_min, election_timeout_max, enable_elect, ..Config::default() };
        let (log, machine) = sample.open(id, recorder);
        let network = recorder.network(network.factory(id));
        Self::new(id, Arc::new(config), network, log, machine).await.map_err(|error| error.to_string())
    }

    fn crash(sample: &Sample, id: u64) {
        sample.crash(id);
    }

    async fn call(self, call: Call) -> bool {
        let set = |ids: &[u64]| ids.iter().copied().collect::<BTreeSet<_>>();
        match call {
            Call::Initialize(voters) => self.initialize(set(voters)).await.is_ok(),
            Call::AddLearner(id) => self.add_learner(id, BasicNode::default(), false).await.is_ok(),
            Call::ChangeVoters { voters, retain } => self.change_membership(set(voters), retain).await.is_ok(),
            Call::Elect => self.trigger().elect().await.is_ok(),
            Call::Snapshot => self.trigger().snapshot().await.is_ok(),
            Call::Purge => self.trigger().purge_log(self.status().last_index).await.is_ok(),
        }
    }

    fn status(&self) -> Status {
        let metrics = self.metrics().borrow().clone();
        Status { is_leader: metrics.state.is_leader(), last_index: metrics.last_log_index.unwrap_or_default() }
    }

    async fn write(&self, sample: &Sample, command: Vec<u8>) -> Option<Vec<u8>> {
        sample.write(self, command).await
    }

    async fn read(&self, sample: &Sample, id: u64, query: Vec<u8>) -> Option<Vec<u8>> {
        sample.read(id, self, query).await
    }
}

impl RaftNetworkFactory<Types> for Connection<V0_9> {
    type Network = Self;

    async fn new_client(&mut self, to: u64, _: &BasicNode) -> Self {
        self.to(to)
    }
}

impl RaftNetwork<Types> for Connection<V0_9> {
    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Result<AppendEntriesResponse<u64>, RPCError<u64, BasicNode, RaftError<u64>>> {
        let last = request.entries.last().map(|entry| entry.log_id.index);
        let kind = Kind::Append { last, commit: request.leader_commit.map(|id| id.index) };
        self.send(kind, |node| async move { node.append_entries(request).await }).await.map_err(error)
    }

    async fn install_snapshot(
        &mut self,
        request: InstallSnapshotRequest<Types>,
        _: RPCOption,
    ) -> Result<InstallSnapshotResponse<u64>, RPCError<u64, BasicNode, RaftError<u64, InstallSnapshotError>>> {
        self.send(Kind::Snapshot, |node| async move { node.install_snapshot(request).await }).await.map_err(error)
    }

    async fn vote(
        &mut self,
        request: VoteRequest<u64>,
        _: RPCOption,
    ) -> Result<VoteResponse<u64>, RPCError<u64, BasicNode, RaftError<u64>>> {
        self.send(Kind::Vote, |node| async move { node.vote(request).await }).await.map_err(error)
    }
}

fn error<E: Error>(failure: Failure) -> RPCError<u64, BasicNode, E> {
    match failure {
        Failure::Network(cause) => NetworkError::new(&cause).into(),
        Failure::Unreachable(cause) => Unreachable::new(&cause).into(),
    }
}

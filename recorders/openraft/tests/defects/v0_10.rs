//! Connects openraft 0.10 to the scripted cluster.

use super::cluster::{Call, Node, Settings, Status, WriteKind, on_write};
use super::network::{Connection, Failure, Kind, Network};
use openraft_0_10::async_runtime::WatchReceiver;
use openraft_0_10::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft_0_10::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft_0_10::raft::{AppendEntriesRequest, AppendResult, SnapshotResponse, VoteRequest, VoteResponse};
use openraft_0_10::type_config::alias::{SnapshotOf, VoteOf};
use openraft_0_10::{BasicNode, Config, OptionalSend};
use proofmark_openraft::Recorder;
use proofmark_openraft::v0_10::sample::{Sample, Types, Write};
use proofmark_openraft::v0_10::sim::{NodeOf, System};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

pub(super) type V0_10 = NodeOf<Sample>;

impl Node for V0_10 {
    type Sample = Sample;

    const REMOVES_IN_TWO_STEPS: bool = false;

    fn sample() -> Sample {
        Sample::with(|write| {
            match write {
                Write::Truncate(_) => on_write(WriteKind::Truncate),
                Write::Purge(_) => on_write(WriteKind::Purge),
                _ => {}
            }
            true
        })
    }

    async fn start(
        sample: &Sample,
        id: u64,
        settings: Settings,
        recorder: &Recorder,
        network: &Network<Self>,
    ) -> Result<Self, String> {
        let [election_timeout_min, election_timeout_max] = settings.election_timeout(id);
        let config = Config {
            election_timeout_min,
            election_timeout_max,
            enable_elect: settings.has_election_timers,
            enable_leader_restore: Some(settings.restores_leader),
            ..Config::default()
        };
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
            Call::Initialize(voters) => {
                let nodes = voters.iter().map(|id| (*id, BasicNode::default()));
                self.initialize(nodes.collect::<BTreeMap<_, _>>()).await.is_ok()
            }
            Call::AddLearner(id) => self.add_learner(id, BasicNode::default(), false).await.is_ok(),
            Call::ChangeVoters { voters, retain } => self.change_membership(set(voters), retain).await.is_ok(),
            Call::Elect => self.trigger().elect(false).await.is_ok(),
            Call::Snapshot => self.trigger().snapshot().await.is_ok(),
            Call::Purge => self.trigger().purge_log(self.status().last_index).await.is_ok(),
        }
    }

    fn status(&self) -> Status {
        let metrics = self.metrics().borrow_watched().clone();
        Status { is_leader: metrics.state.is_leader(), last_index: metrics.last_log_index.unwrap_or_default() }
    }

    async fn write(&self, sample: &Sample, command: Vec<u8>) -> Option<Vec<u8>> {
        sample.write(self, command).await
    }

    async fn read(&self, sample: &Sample, id: u64, query: Vec<u8>) -> Option<Vec<u8>> {
        sample.read(id, self, query).await
    }
}

impl RaftNetworkFactory<Types> for Connection<V0_10> {
    type Network = Self;

    async fn new_client(&mut self, to: u64, _: &BasicNode) -> Self {
        self.to(to)
    }
}

impl RaftNetworkV2<Types> for Connection<V0_10> {
    type SnapshotData = Vec<u8>;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Result<AppendResult<Types>, RPCError<Types>> {
        let last = request.entries.last().map(|entry| entry.log_id.index);
        let kind = Kind::Append { last, commit: request.leader_commit.map(|id| id.index) };
        self.send(kind, |node| async move { node.append_entries(request).await }).await.map_err(error)
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        _: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        self.send(Kind::Vote, |node| async move { node.vote(request).await }).await.map_err(error)
    }

    async fn full_snapshot(
        &mut self,
        vote: VoteOf<Types>,
        snapshot: SnapshotOf<Types, Vec<u8>>,
        _: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        let install = |node: V0_10| async move { node.install_full_snapshot(vote, snapshot).await };
        self.send(Kind::Snapshot, install).await.map_err(error)
    }
}

fn error<E: From<NetworkError<Types>> + From<Unreachable<Types>>>(failure: Failure) -> E {
    match failure {
        Failure::Network(cause) => NetworkError::new(&cause).into(),
        Failure::Unreachable(cause) => Unreachable::new(&cause).into(),
    }
}

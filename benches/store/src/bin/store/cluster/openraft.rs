//! A cluster of openraft. As in its own benchmark, an RPC is a direct call of the other node.

use super::openraft_storage::{Counter, MemoryLog};
use super::{ELECTION_MS, HEARTBEAT_MS, Leader, MESSAGE_ENTRIES, SNAPSHOT_EVERY};
use crate::load;
use anyhow::{Result, ensure};
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError};
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{AppendEntriesRequest, AppendResult, SnapshotResponse, VoteRequest, VoteResponse};
use openraft::type_config::alias::{SnapshotOf, VoteOf};
use openraft::{Config, Raft, SnapshotPolicy};
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

openraft::declare_raft_types!(pub Types: D = u64, R = u64, Node = ());

#[derive(Clone)]
pub struct Cluster {
    leader: Node,
    counters: [Counter; 3],
}

type Node = Raft<Types, Counter>;

impl Leader for Cluster {
    async fn start() -> Result<Self> {
        let config = Config {
            election_timeout_min: ELECTION_MS.start,
            election_timeout_max: ELECTION_MS.end,
            heartbeat_interval: HEARTBEAT_MS,
            max_payload_entries: MESSAGE_ENTRIES,
            snapshot_policy: SnapshotPolicy::LogsSinceLast(SNAPSHOT_EVERY),
            purge_batch_size: 1_024,
            ..Config::default()
        };
        let (config, network, counters) = (Arc::new(config.validate()?), Network::default(), <[Counter; 3]>::default());
        for (id, counter) in (1..).zip(counters.clone()) {
            let node = Node::new(id, config.clone(), network.clone(), MemoryLog::default(), counter).await?;
            network.0.lock().insert(id, node);
        }
        let cluster = Self { leader: network.0.lock()[&1].clone(), counters };
        cluster.leader.initialize(BTreeSet::from([1, 2, 3])).await?;
        load::retry(async || cluster.add(0).await).await?;
        Ok(cluster)
    }

    async fn add(&self, amount: u64) -> Result<u64> {
        Ok(self.leader.client_write(amount).await?.data)
    }

    async fn check_replicas(&self, total: u64) -> Result<()> {
        for (id, value) in (1..).zip(self.counters.iter().map(Counter::value)) {
            ensure!(value == total, "node {id} has counted {value} of {total} commands");
        }
        Ok(())
    }
}

#[derive(Clone, Default)]
struct Network(Arc<Mutex<BTreeMap<u64, Node>>>);

impl RaftNetworkFactory<Types> for Network {
    type Network = Link;

    async fn new_client(&mut self, to: u64, (): &()) -> Link {
        Link(self.0.lock()[&to].clone())
    }
}

struct Link(Node);

impl RaftNetworkV2<Types> for Link {
    type SnapshotData = u64;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Result<AppendResult<Types>, RPCError<Types>> {
        self.0.append_entries(request).await.map_err(|error| NetworkError::new(&error).into())
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        _: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        self.0.vote(request).await.map_err(|error| NetworkError::new(&error).into())
    }

    async fn full_snapshot(
        &mut self,
        vote: VoteOf<Types>,
        snapshot: SnapshotOf<Types, u64>,
        _: impl Future<Output = ReplicationClosed> + Send + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        self.0.install_full_snapshot(vote, snapshot).await.map_err(|error| NetworkError::new(&error).into())
    }
}

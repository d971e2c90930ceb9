//! The network between simulated stores. The recorder's wrapper adds the faults.

use super::openraft;
use crate::Server;
use crate::sim::{Hosts, Peers};
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError};
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{AppendEntriesRequest, AppendResult, SnapshotResponse, VoteRequest, VoteResponse};
use openraft::storage::RaftStateMachine;
use openraft::type_config::alias::{SnapshotOf, VoteOf};
use openraft::{OptionalSend, Raft, RaftTypeConfig};
use std::error::Error;
use tokio::time::timeout;

/// The network of a node.
pub(super) struct Router<C: RaftTypeConfig, M: RaftStateMachine<C>> {
    pub(super) peers: Peers<Raft<C, M>>,
    pub(super) hosts: Hosts,
}

/// The connection to another node.
pub(super) struct Route<C: RaftTypeConfig, M: RaftStateMachine<C>> {
    router: Router<C, M>,
    to: u64,
}

impl<C: RaftTypeConfig<NodeId = u64>, M: RaftStateMachine<C>> RaftNetworkFactory<C> for Router<C, M> {
    type Network = Route<C, M>;

    async fn new_client(&mut self, to: u64, _: &C::Node) -> Route<C, M> {
        Route { router: Self { peers: self.peers.clone(), hosts: self.hosts.clone() }, to }
    }
}

impl<C: RaftTypeConfig, M: RaftStateMachine<C>> Route<C, M> {
    /// Sends a request. openraft leaves it to the network to give up on a node that does not respond.
    async fn ask<T, E: Error + 'static, F: Future<Output = Result<T, E>>>(
        &self,
        option: &RPCOption,
        ask: impl FnOnce(Server<Raft<C, M>>) -> F,
    ) -> Result<T, NetworkError<C>> {
        let running = self.router.peers.get(self.to).zip(self.router.hosts.get(self.to));
        let (raft, host) = running.ok_or_else(|| NetworkError::from_string("the node does not run"))?;
        let response = timeout(option.hard_ttl(), ask(host.recorder().server(raft))).await;
        response.map_err(|error| NetworkError::new(&error))?.map_err(|error| NetworkError::new(&error))
    }
}

impl<C: RaftTypeConfig, M: RaftStateMachine<C>> RaftNetworkV2<C> for Route<C, M> {
    type SnapshotData = M::SnapshotData;

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<C>,
        option: RPCOption,
    ) -> Result<AppendResult<C>, RPCError<C>> {
        Ok(self.ask(&option, |server| async move { server.append_entries(rpc).await }).await?)
    }

    async fn vote(&mut self, rpc: VoteRequest<C>, option: RPCOption) -> Result<VoteResponse<C>, RPCError<C>> {
        Ok(self.ask(&option, |server| async move { server.vote(rpc).await }).await?)
    }

    async fn pre_vote(&mut self, rpc: VoteRequest<C>, option: RPCOption) -> Result<VoteResponse<C>, RPCError<C>> {
        Ok(self.ask(&option, |server| async move { server.pre_vote(rpc).await }).await?)
    }

    async fn full_snapshot(
        &mut self,
        vote: VoteOf<C>,
        snapshot: SnapshotOf<C, M::SnapshotData>,
        _: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<C>, StreamingError<C>> {
        Ok(self.ask(&option, |server| async move { server.install_full_snapshot(vote, snapshot).await }).await?)
    }
}

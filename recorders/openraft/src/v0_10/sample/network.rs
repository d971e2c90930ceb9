//! A network within the process.

use super::{Sample, Types, openraft};
use crate::sim::Peers;
use crate::v0_10::sim::NodeOf;
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError};
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{AppendEntriesRequest, AppendResult, SnapshotResponse, VoteRequest, VoteResponse};
use openraft::type_config::alias::{SnapshotOf, VoteOf};
use openraft::{BasicNode, OptionalSend};
use std::error::Error;
use tokio::time::timeout;

/// The network of a node.
pub struct SampleNetwork(pub(super) Peers<NodeOf<Sample>>);

/// A connection to another node.
pub struct SampleConnection(Peers<NodeOf<Sample>>, u64);

impl RaftNetworkFactory<Types> for SampleNetwork {
    type Network = SampleConnection;

    async fn new_client(&mut self, to: u64, _: &BasicNode) -> SampleConnection {
        SampleConnection(self.0.clone(), to)
    }
}

impl SampleConnection {
    /// Asks the node something. openraft leaves it to the network to give up on a node that does not answer.
    async fn ask<T, E: Error + 'static, F: Future<Output = Result<T, E>>>(
        &self,
        option: &RPCOption,
        ask: impl FnOnce(NodeOf<Sample>) -> F,
    ) -> Result<T, NetworkError<Types>> {
        let node = self.0.get(self.1).ok_or_else(|| NetworkError::from_string("the node does not run"))?;
        let answer = timeout(option.hard_ttl(), ask(node)).await;
        answer.map_err(|error| NetworkError::new(&error))?.map_err(|error| NetworkError::new(&error))
    }
}

impl RaftNetworkV2<Types> for SampleConnection {
    type SnapshotData = Vec<u8>;

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<Types>,
        option: RPCOption,
    ) -> Result<AppendResult<Types>, RPCError<Types>> {
        Ok(self.ask(&option, |node| async move { node.append_entries(rpc).await }).await?)
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        Ok(self.ask(&option, |node| async move { node.vote(rpc).await }).await?)
    }

    async fn pre_vote(
        &mut self,
        rpc: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        Ok(self.ask(&option, |node| async move { node.pre_vote(rpc).await }).await?)
    }

    async fn full_snapshot(
        &mut self,
        vote: VoteOf<Types>,
        snapshot: SnapshotOf<Types, Vec<u8>>,
        _: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        Ok(self.ask(&option, |node| async move { node.install_full_snapshot(vote, snapshot).await }).await?)
    }
}

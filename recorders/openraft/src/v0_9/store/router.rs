//! The network between simulated stores. The recorder's wrapper adds the faults.

use super::openraft;
use crate::Server;
use crate::sim::{Host, Hosts, Method, Peers};
use openraft::error::{
    Fatal, InstallSnapshotError, NetworkError, RPCError, RaftError, ReplicationClosed, StreamingError,
};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse, SnapshotResponse,
    VoteRequest, VoteResponse,
};
use openraft::{OptionalSend, Raft, RaftNetwork, RaftNetworkFactory, RaftTypeConfig, Snapshot, Vote};
use std::error::Error;
use std::io;
use tokio::io::{AsyncReadExt, AsyncSeekExt, AsyncWriteExt};
use tokio::time::timeout;

/// The network of a node.
#[derive(Clone)]
pub(super) struct Router<C: RaftTypeConfig> {
    pub(super) peers: Peers<Raft<C>>,
    pub(super) hosts: Hosts,
    pub(super) from: Host,
}

/// The connection to another node.
pub(super) struct Route<C: RaftTypeConfig> {
    router: Router<C>,
    to: u64,
}

impl<C: RaftTypeConfig<NodeId = u64>> RaftNetworkFactory<C> for Router<C> {
    type Network = Route<C>;

    async fn new_client(&mut self, to: u64, _: &C::Node) -> Route<C> {
        Route { router: self.clone(), to }
    }
}

impl<C: RaftTypeConfig<NodeId = u64>> Route<C> {
    fn target(&self) -> Result<(Server<Raft<C>>, Host), NetworkError> {
        let running = self.router.peers.get(self.to).zip(self.router.hosts.get(self.to));
        let (raft, host) = running.ok_or_else(|| failed(io::Error::other("the node does not run")))?;
        Ok((host.recorder().server(raft), host))
    }

    /// Copies a snapshot into the one that the other node begins to receive, as openraft's transport in chunks does.
    async fn transfer(&self, vote: Vote<u64>, snapshot: Snapshot<C>) -> Result<SnapshotResponse<u64>, NetworkError> {
        let (Snapshot { meta, snapshot: mut source }, (server, host)) = (snapshot, self.target()?);
        let read = async move {
            let mut bytes = Vec::new();
            source.rewind().await?;
            source.read_to_end(&mut bytes).await.map(|_| bytes)
        };
        let bytes = self.router.from.call(Method::Read, read).await.map_err(failed)?;
        let mut copy = server.raft.begin_receiving_snapshot().await.map_err(failed)?;
        let write = async move {
            copy.write_all(&bytes).await?;
            copy.shutdown().await.map(|()| copy)
        };
        let snapshot = host.call(Method::Read, write).await.map_err(failed)?;
        server.install_full_snapshot(vote, Snapshot { meta, snapshot }).await.map_err(failed)
    }
}

impl<C: RaftTypeConfig<NodeId = u64>> RaftNetwork<C> for Route<C> {
    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<C>,
        _: RPCOption,
    ) -> Result<AppendEntriesResponse<u64>, RPCError<u64, C::Node, RaftError<u64>>> {
        let (server, _) = self.target()?;
        Ok(server.append_entries(rpc).await.map_err(failed)?)
    }

    async fn install_snapshot(
        &mut self,
        rpc: InstallSnapshotRequest<C>,
        _: RPCOption,
    ) -> Result<InstallSnapshotResponse<u64>, RPCError<u64, C::Node, RaftError<u64, InstallSnapshotError>>> {
        let (server, _) = self.target()?;
        Ok(server.install_snapshot(rpc).await.map_err(failed)?)
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<u64>,
        _: RPCOption,
    ) -> Result<VoteResponse<u64>, RPCError<u64, C::Node, RaftError<u64>>> {
        let (server, _) = self.target()?;
        Ok(server.vote(rpc).await.map_err(failed)?)
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote<u64>,
        snapshot: Snapshot<C>,
        _: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<u64>, StreamingError<C, Fatal<u64>>> {
        Ok(timeout(option.hard_ttl(), self.transfer(vote, snapshot)).await.map_err(failed)??)
    }
}

fn failed(error: impl Error + 'static) -> NetworkError {
    NetworkError::new(&error)
}

//! The network of a node.

use super::messages::{self, Append};
use super::{openraft, vote};
use crate::faults::Fate;
use crate::message::Message;
use crate::recorder::{Recorder, name};
use crate::wrapped::Network;
use openraft::error::{
    Fatal, InstallSnapshotError, NetworkError, RPCError, RaftError, ReplicationClosed, StreamingError,
};
use openraft::network::{Backoff, RPCOption, RaftNetwork, RaftNetworkFactory};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse, SnapshotResponse,
    VoteRequest, VoteResponse,
};
use openraft::type_config::TypeConfigExt;
use openraft::{OptionalSend, RaftTypeConfig, Snapshot, Vote};
use serde_json::Value;
use std::io;
use std::marker::PhantomData;
use std::time::Duration;

/// The connection to another node.
pub struct Connection<C, N> {
    inner: N,
    recorder: Recorder,
    to: Value,
    config: PhantomData<fn() -> C>,
}

impl<C: RaftTypeConfig, N: RaftNetworkFactory<C>> RaftNetworkFactory<C> for Network<N>
where
    C::Entry: Clone,
{
    type Network = Connection<C, N::Network>;

    async fn new_client(&mut self, target: C::NodeId, node: &C::Node) -> Self::Network {
        let to = name(&target);
        let inner = self.inner.new_client(target, node).await;
        Connection { inner, recorder: self.recorder.clone(), to, config: PhantomData }
    }
}

impl<C: RaftTypeConfig, N> Connection<C, N> {
    /// Records a request, and decides what happens to it.
    async fn sends(&self, request: &Message) -> Result<Fate, NetworkError> {
        self.recorder.lives().await;
        self.recorder.sends(&self.to, request);
        let Some(faults) = self.recorder.network_faults() else { return Ok(Fate::default()) };
        let fate = faults.draw(self.recorder.id(), &self.to);
        self.takes(fate.delays[0]).await;
        if fate.loses_request { Err(lost()) } else { Ok(fate) }
    }

    /// Records an answer, if it arrives.
    async fn receives(&self, response: &Message, fate: Fate) -> Result<(), NetworkError> {
        self.takes(fate.delays[1]).await;
        if fate.loses_answer {
            return Err(lost());
        }
        self.recorder.receives(&self.to, response);
        Ok(())
    }

    async fn takes(&self, delay: Duration) {
        if !delay.is_zero() {
            C::sleep(delay).await;
        }
        self.recorder.lives().await;
    }
}

fn lost() -> NetworkError {
    NetworkError::new(&io::Error::new(io::ErrorKind::TimedOut, "a message is lost"))
}

impl<C: RaftTypeConfig, N: RaftNetwork<C>> RaftNetwork<C> for Connection<C, N>
where
    C::Entry: Clone,
{
    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<C>,
        option: RPCOption,
    ) -> Result<AppendEntriesResponse<C::NodeId>, RPCError<C::NodeId, C::Node, RaftError<C::NodeId>>> {
        let append = Append::of(&rpc);
        if !rpc.entries.is_empty() && self.recorder.drops_entries(&vote(&rpc.vote).term, append.previous) {
            self.takes(Duration::from_millis(1)).await;
            return Err(lost().into());
        }
        let fate = self.sends(&append.request).await?;
        if fate.is_duplicated {
            self.inner.append_entries(rpc.clone(), option.clone()).await.ok();
            self.recorder.lives().await;
        }
        let answer = self.inner.append_entries(rpc, option).await?;
        self.receives(&append.response(&answer), fate).await?;
        Ok(answer)
    }

    // The chunks of a snapshot. `full_snapshot` records it as a whole.
    #[allow(deprecated, reason = "openraft deprecates it only with its feature `generic-snapshot-data`")]
    async fn install_snapshot(
        &mut self,
        rpc: InstallSnapshotRequest<C>,
        option: RPCOption,
    ) -> Result<
        InstallSnapshotResponse<C::NodeId>,
        RPCError<C::NodeId, C::Node, RaftError<C::NodeId, InstallSnapshotError>>,
    > {
        self.inner.install_snapshot(rpc, option).await
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<C::NodeId>,
        option: RPCOption,
    ) -> Result<VoteResponse<C::NodeId>, RPCError<C::NodeId, C::Node, RaftError<C::NodeId>>> {
        let asked = rpc.vote.clone();
        let fate = self.sends(&messages::request_vote(&rpc)).await?;
        if fate.is_duplicated {
            self.inner.vote(rpc.clone(), option.clone()).await.ok();
            self.recorder.lives().await;
        }
        let answer = self.inner.vote(rpc, option).await?;
        self.receives(&messages::vote_response(&asked, &answer), fate).await?;
        Ok(answer)
    }

    async fn full_snapshot(
        &mut self,
        of: Vote<C::NodeId>,
        snapshot: Snapshot<C>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<C::NodeId>, StreamingError<C, Fatal<C::NodeId>>> {
        let included = snapshot.meta.last_log_id.clone();
        if self.recorder.probes_before_snapshot() {
            let (vote, prev_log_id) = (of.clone(), included.clone());
            let probe = AppendEntriesRequest { vote, prev_log_id, entries: Vec::new(), leader_commit: None };
            let answer = C::timeout(option.hard_ttl(), self.append_entries(probe, option.clone())).await;
            if let AppendEntriesResponse::HigherVote(higher) = answer.map_err(|_| lost())?.map_err(|_| lost())? {
                return Ok(SnapshotResponse::new(higher));
            }
        }
        let fate = self.sends(&messages::install_snapshot(&of, included.as_ref())).await?;
        let answer = self.inner.full_snapshot(of.clone(), snapshot, cancel, option).await?;
        self.receives(&messages::snapshot_response(&of, included.as_ref(), &answer.vote), fate).await?;
        Ok(answer)
    }

    fn backoff(&self) -> Backoff {
        self.inner.backoff()
    }
}

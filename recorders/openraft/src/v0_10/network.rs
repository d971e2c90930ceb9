//! The network of a node.

use super::messages::{self, Append};
use super::{openraft, vote};
use crate::faults::Fate;
use crate::message::Message;
use crate::recorder::{Recorder, name};
use crate::wrapped::Network;
use futures_util::{StreamExt, stream};
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError};
use openraft::network::{
    Backoff, NetBackoff, NetSnapshot, NetStreamAppend, NetTransferLeader, NetVote, RPCOption, RaftNetworkFactory,
    RaftNetworkV2,
};
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse,
    VoteRequest, VoteResponse,
};
use openraft::type_config::TypeConfigExt;
use openraft::type_config::alias::{SnapshotOf, VoteOf};
use openraft::{OptionalSend, RaftTypeConfig};
use serde_json::Value;
use std::marker::PhantomData;
use std::time::Duration;

/// The connection to another node.
pub struct Connection<C, N> {
    inner: N,
    recorder: Recorder,
    to: Value,
    config: PhantomData<fn() -> C>,
}

impl<N> Network<N> {
    fn connect<C: RaftTypeConfig, I>(&self, target: &C::NodeId, inner: I) -> Connection<C, I> {
        Connection { inner, recorder: self.recorder.clone(), to: name(target), config: PhantomData }
    }
}

impl<C: RaftTypeConfig, N: RaftNetworkFactory<C>> RaftNetworkFactory<C> for Network<N>
where
    C::Entry: Clone,
{
    type Network = Connection<C, N::Network>;

    async fn new_client(&mut self, target: C::NodeId, node: &C::Node) -> Self::Network {
        let inner = self.inner.new_client(target.clone(), node).await;
        self.connect(&target, inner)
    }

    async fn new_heartbeat_client(&mut self, target: C::NodeId, node: &C::Node) -> Self::Network {
        let inner = self.inner.new_heartbeat_client(target.clone(), node).await;
        self.connect(&target, inner)
    }

    async fn new_snapshot_client(&mut self, target: C::NodeId, node: &C::Node) -> Self::Network {
        let inner = self.inner.new_snapshot_client(target.clone(), node).await;
        self.connect(&target, inner)
    }
}

impl<C: RaftTypeConfig, N> Connection<C, N> {
    /// Records a request, and decides what happens to it.
    async fn sends(&self, request: &Message) -> Result<Fate, NetworkError<C>> {
        self.recorder.lives().await;
        self.recorder.sends(&self.to, request);
        self.passes().await
    }

    /// Decides what happens to a request.
    async fn passes(&self) -> Result<Fate, NetworkError<C>> {
        let Some(faults) = self.recorder.network_faults() else { return Ok(Fate::default()) };
        let fate = faults.draw(self.recorder.id(), &self.to);
        self.takes(fate.delays[0]).await;
        if fate.loses_request { Err(lost()) } else { Ok(fate) }
    }

    async fn returns(&self, fate: Fate) -> Result<(), NetworkError<C>> {
        self.takes(fate.delays[1]).await;
        if fate.loses_answer { Err(lost()) } else { Ok(()) }
    }

    /// Records an answer, if it arrives.
    async fn receives(&self, response: &Message, fate: Fate) -> Result<(), NetworkError<C>> {
        self.returns(fate).await?;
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

fn lost<C: RaftTypeConfig>() -> NetworkError<C> {
    NetworkError::from_string("a message is lost")
}

impl<C: RaftTypeConfig, N: NetStreamAppend<C>> Connection<C, N>
where
    C::Entry: Clone,
{
    /// Sends one request by the stream of the program.
    async fn pass_on(
        &mut self,
        rpc: AppendEntriesRequest<C>,
        option: RPCOption,
    ) -> Result<AppendResult<C>, RPCError<C>> {
        let mut answers = self.inner.stream_append(stream::iter([rpc]), option).await?;
        answers.next().await.unwrap_or_else(|| Err(NetworkError::from_string("the stream has no answer").into()))
    }
}

/// Messages are sent one after another, so that each can have its faults.
impl<C, N> RaftNetworkV2<C> for Connection<C, N>
where
    C: RaftTypeConfig<Entry: Clone>,
    N: NetBackoff<C> + NetStreamAppend<C> + NetVote<C> + NetSnapshot<C> + NetTransferLeader<C>,
{
    type SnapshotData = N::SnapshotData;

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<C>,
        option: RPCOption,
    ) -> Result<AppendResult<C>, RPCError<C>> {
        let append = Append::of(&rpc);
        let fate = self.sends(&append.request).await?;
        if fate.is_duplicated {
            self.pass_on(rpc.clone(), option.clone()).await.ok();
            self.recorder.lives().await;
        }
        let answer = self.pass_on(rpc, option).await?;
        self.receives(&append.response(&answer), fate).await?;
        Ok(answer)
    }

    async fn vote(&mut self, rpc: VoteRequest<C>, option: RPCOption) -> Result<VoteResponse<C>, RPCError<C>> {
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

    /// The rules ignore pre-votes. Only separate traces have the response, to order their events.
    async fn pre_vote(&mut self, rpc: VoteRequest<C>, option: RPCOption) -> Result<VoteResponse<C>, RPCError<C>> {
        self.recorder.lives().await;
        let fate = self.passes().await?;
        let answer = self.inner.pre_vote(rpc, option).await?;
        self.returns(fate).await?;
        if self.recorder.is_separate() {
            self.recorder.receives(&self.to, &Message::pre_vote_response(&vote::<C>(&answer.vote).term));
        }
        Ok(answer)
    }

    async fn full_snapshot(
        &mut self,
        of: VoteOf<C>,
        snapshot: SnapshotOf<C, Self::SnapshotData>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<C>, StreamingError<C>> {
        let included = snapshot.meta.last_log_id.clone();
        if self.recorder.probes_before_snapshot() {
            let (vote, prev_log_id) = (of.clone(), included.clone());
            let probe = AppendEntriesRequest { vote, prev_log_id, entries: Vec::new(), leader_commit: None };
            let probe = RaftNetworkV2::append_entries(self, probe, option.clone());
            let answer = C::timeout(option.hard_ttl(), probe).await.map_err(|_| lost::<C>())?;
            if let Err(AppendError::HigherVote(higher)) = answer.map_err(|_| lost::<C>())? {
                return Ok(SnapshotResponse::new(higher));
            }
        }
        let fate = self.sends(&messages::install_snapshot::<C>(&of, included.as_ref())).await?;
        let answer = self.inner.full_snapshot(of.clone(), snapshot, cancel, option).await?;
        self.receives(&messages::snapshot_response::<C>(&of, included.as_ref(), &answer.vote), fate).await?;
        Ok(answer)
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<C>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<C>, RPCError<C>> {
        self.recorder.lives().await;
        let fate = self.passes().await?;
        let answer = self.inner.transfer_leader(request, option).await?;
        self.returns(fate).await?;
        Ok(answer)
    }

    fn backoff(&self) -> Option<Backoff> {
        self.inner.backoff()
    }
}

//! The requests that a node receives.

use super::messages::{self, Append};
use super::{openraft, vote};
use crate::message::Message;
use crate::wrapped::Server;
use openraft::errors::{Fatal, RaftError};
use openraft::raft::{AppendEntriesRequest, AppendResult, SnapshotResponse, VoteRequest, VoteResponse};
use openraft::storage::RaftStateMachine;
use openraft::type_config::alias::{SnapshotOf, VoteOf};
use openraft::{Raft, RaftTypeConfig};
use serde_json::Value;

#[expect(clippy::missing_errors_doc, reason = "the errors are those of the methods of `Raft`")]
impl<C: RaftTypeConfig, M: RaftStateMachine<C>> Server<Raft<C, M>> {
    /// Calls [`Raft::append_entries`].
    pub async fn append_entries(&self, rpc: AppendEntriesRequest<C>) -> Result<AppendResult<C>, RaftError<C>> {
        let (from, append) = (sender::<C>(&rpc.vote), Append::of(&rpc));
        self.recorder.is_called(&from, &append.request).await;
        let response = self.raft.append_entries(rpc).await?;
        self.recorder.responds(&from, &append.response(&response)).await;
        Ok(response)
    }

    /// Calls [`Raft::vote`].
    pub async fn vote(&self, rpc: VoteRequest<C>) -> Result<VoteResponse<C>, RaftError<C>> {
        let (from, asked) = (sender::<C>(&rpc.vote), rpc.vote.clone());
        self.recorder.is_called(&from, &messages::request_vote(&rpc)).await;
        let response = self.raft.vote(rpc).await?;
        self.recorder.responds(&from, &messages::vote_response(&asked, &response)).await;
        Ok(response)
    }

    /// Calls [`Raft::pre_vote`].
    pub async fn pre_vote(&self, rpc: VoteRequest<C>) -> Result<VoteResponse<C>, RaftError<C>> {
        let from = sender::<C>(&rpc.vote);
        let response = self.raft.pre_vote(rpc).await?;
        self.recorder.responds(&from, &Message::pre_vote_response(&vote::<C>(&response.vote).term)).await;
        Ok(response)
    }

    /// Calls [`Raft::install_full_snapshot`].
    pub async fn install_full_snapshot(
        &self,
        of: VoteOf<C>,
        snapshot: SnapshotOf<C, M::SnapshotData>,
    ) -> Result<SnapshotResponse<C>, Fatal<C>> {
        let (from, included) = (sender::<C>(&of), snapshot.meta.last_log_id.clone());
        self.recorder.is_called(&from, &messages::install_snapshot::<C>(&of, included.as_ref())).await;
        let response = self.raft.install_full_snapshot(of.clone(), snapshot).await?;
        self.recorder.responds(&from, &messages::snapshot_response::<C>(&of, included.as_ref(), &response.vote)).await;
        Ok(response)
    }
}

fn sender<C: RaftTypeConfig>(of: &VoteOf<C>) -> Value {
    vote::<C>(of).of.unwrap_or_default()
}

//! The requests that a node receives.

use super::messages::{self, Append};
use super::{openraft, vote};
use crate::wrapped::Server;
use openraft::error::{Fatal, InstallSnapshotError, RaftError};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse, SnapshotResponse,
    VoteRequest, VoteResponse,
};
use openraft::{NodeId, Raft, RaftTypeConfig, Snapshot, Vote};
use serde_json::Value;

#[expect(
    clippy::missing_errors_doc,
    clippy::result_large_err,
    reason = "the errors are those of the methods of `Raft`"
)]
impl<C: RaftTypeConfig> Server<Raft<C>> {
    /// Calls [`Raft::append_entries`].
    pub async fn append_entries(
        &self,
        rpc: AppendEntriesRequest<C>,
    ) -> Result<AppendEntriesResponse<C::NodeId>, RaftError<C::NodeId>> {
        let (from, append) = (sender(&rpc.vote), Append::of(&rpc));
        self.recorder.is_called(&from, &append.request).await;
        let response = self.raft.append_entries(rpc).await?;
        self.recorder.responds(&from, &append.response(&response)).await;
        Ok(response)
    }

    /// Calls [`Raft::vote`].
    pub async fn vote(&self, rpc: VoteRequest<C::NodeId>) -> Result<VoteResponse<C::NodeId>, RaftError<C::NodeId>> {
        let (from, asked) = (sender(&rpc.vote), rpc.vote.clone());
        self.recorder.is_called(&from, &messages::request_vote(&rpc)).await;
        let response = self.raft.vote(rpc).await?;
        self.recorder.responds(&from, &messages::vote_response(&asked, &response)).await;
        Ok(response)
    }

    /// Calls [`Raft::install_snapshot`], with one chunk of a snapshot.
    pub async fn install_snapshot(
        &self,
        rpc: InstallSnapshotRequest<C>,
    ) -> Result<InstallSnapshotResponse<C::NodeId>, RaftError<C::NodeId, InstallSnapshotError>> {
        let (from, of, included, is_last) =
            (sender(&rpc.vote), rpc.vote.clone(), rpc.meta.last_log_id.clone(), rpc.done);
        self.recorder.is_called(&from, &messages::install_snapshot(&of, included.as_ref())).await;
        let response = self.raft.install_snapshot(rpc).await?;
        // The sender records only the response that ends the transfer.
        if is_last || response.vote > of {
            self.recorder.responds(&from, &messages::snapshot_response(&of, included.as_ref(), &response.vote)).await;
        }
        Ok(response)
    }

    /// Calls [`Raft::install_full_snapshot`].
    pub async fn install_full_snapshot(
        &self,
        of: Vote<C::NodeId>,
        snapshot: Snapshot<C>,
    ) -> Result<SnapshotResponse<C::NodeId>, Fatal<C::NodeId>> {
        let (from, included) = (sender(&of), snapshot.meta.last_log_id.clone());
        self.recorder.is_called(&from, &messages::install_snapshot(&of, included.as_ref())).await;
        let response = self.raft.install_full_snapshot(of.clone(), snapshot).await?;
        self.recorder.responds(&from, &messages::snapshot_response(&of, included.as_ref(), &response.vote)).await;
        Ok(response)
    }
}

fn sender<N: NodeId>(of: &Vote<N>) -> Value {
    vote(of).of.unwrap_or_default()
}

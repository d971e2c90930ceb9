//! Requests and responses as traces have them. Sender and receiver must record the same.

use super::{last, openraft, vote};
use crate::message::Message;
use openraft::RaftTypeConfig;
use openraft::raft::{AppendEntriesRequest, AppendError, AppendResult, VoteRequest, VoteResponse};
use openraft::type_config::alias::{LogIdOf, VoteOf};
use serde_json::Value;

/// A request to append entries, with what is needed to record its response.
pub(super) struct Append {
    pub(super) request: Message,
    term: Value,
}

impl Append {
    pub(super) fn of<C: RaftTypeConfig>(rpc: &AppendEntriesRequest<C>) -> Self {
        let (term, previous, entries) = (vote::<C>(&rpc.vote).term, rpc.prev_log_id.as_ref(), rpc.entries.len());
        let commit = rpc.leader_commit.as_ref().map(last::<C>);
        let request = Message::append_entries(&term, previous.map(last::<C>), entries, commit);
        Self { request, term }
    }

    pub(super) fn response<C: RaftTypeConfig>(&self, response: &AppendResult<C>) -> Message {
        match response {
            Ok(matched) => Message::append_response(&self.term, Some(index::<C>(matched.as_ref()))),
            Err(AppendError::Conflict { .. }) => Message::append_response(&self.term, None),
            Err(AppendError::HigherVote(higher)) => Message::append_response(&vote::<C>(higher).term, None),
        }
    }
}

pub(super) fn request_vote<C: RaftTypeConfig>(rpc: &VoteRequest<C>) -> Message {
    Message::request_vote(&vote::<C>(&rpc.vote).term, rpc.last_log_id.as_ref().map(last::<C>))
}

pub(super) fn vote_response<C: RaftTypeConfig>(asked: &VoteOf<C>, response: &VoteResponse<C>) -> Message {
    Message::vote_response(&vote::<C>(&response.vote).term, response.is_granted_to(asked))
}

pub(super) fn install_snapshot<C: RaftTypeConfig>(of: &VoteOf<C>, included: Option<&LogIdOf<C>>) -> Message {
    Message::install_snapshot(&vote::<C>(of).term, included.map(last::<C>))
}

pub(super) fn snapshot_response<C: RaftTypeConfig>(
    of: &VoteOf<C>,
    included: Option<&LogIdOf<C>>,
    response: &VoteOf<C>,
) -> Message {
    Message::append_response(&vote::<C>(response).term, (response == of).then(|| index::<C>(included)))
}

fn index<C: RaftTypeConfig>(id: Option<&LogIdOf<C>>) -> u64 {
    id.map_or(0, |id| id.index + 1)
}

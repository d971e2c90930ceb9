//! Requests and responses as traces have them. Sender and receiver must record the same.

use super::{last, openraft, vote};
use crate::message::Message;
use openraft::raft::{AppendEntriesRequest, AppendEntriesResponse, VoteRequest, VoteResponse};
use openraft::{LogId, NodeId, RaftTypeConfig, Vote};
use serde_json::Value;

/// A request to append entries, with what is needed to record its response.
pub(super) struct Append {
    pub(super) request: Message,
    pub(super) previous: u64,
    last: u64,
    term: Value,
}

impl Append {
    pub(super) fn of<C: RaftTypeConfig>(rpc: &AppendEntriesRequest<C>) -> Self {
        let (term, previous, entries) = (vote(&rpc.vote).term, rpc.prev_log_id.as_ref(), rpc.entries.len());
        let request = Message::append_entries(&term, previous.map(last), entries, rpc.leader_commit.as_ref().map(last));
        Self { request, previous: index(previous), last: index(previous) + entries as u64, term }
    }

    pub(super) fn response<N: NodeId>(&self, response: &AppendEntriesResponse<N>) -> Message {
        match response {
            AppendEntriesResponse::Success => Message::append_response(&self.term, Some(self.last)),
            AppendEntriesResponse::PartialSuccess(id) => Message::append_response(&self.term, Some(index(id.as_ref()))),
            AppendEntriesResponse::Conflict => Message::append_response(&self.term, None),
            AppendEntriesResponse::HigherVote(higher) => Message::append_response(&vote(higher).term, None),
        }
    }
}

pub(super) fn request_vote<N: NodeId>(rpc: &VoteRequest<N>) -> Message {
    Message::request_vote(&vote(&rpc.vote).term, rpc.last_log_id.as_ref().map(last))
}

pub(super) fn vote_response<N: NodeId>(asked: &Vote<N>, response: &VoteResponse<N>) -> Message {
    Message::vote_response(&vote(&response.vote).term, response.vote_granted && response.is_granted_to(asked))
}

pub(super) fn install_snapshot<N: NodeId>(of: &Vote<N>, included: Option<&LogId<N>>) -> Message {
    Message::install_snapshot(&vote(of).term, included.map(last))
}

pub(super) fn snapshot_response<N: NodeId>(of: &Vote<N>, included: Option<&LogId<N>>, response: &Vote<N>) -> Message {
    Message::append_response(&vote(response).term, (response == of).then(|| index(included)))
}

fn index<N: NodeId>(id: Option<&LogId<N>>) -> u64 {
    id.map_or(0, |id| id.index + 1)
}

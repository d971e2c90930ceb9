//! Messages as traces have them, the same for all versions of openraft.

use crate::recorder::Entry;
use fnv::FnvHasher;
use serde_json::{Value, json};
use std::hash::Hasher;

/// A message without its sender and receiver.
pub(crate) struct Message(Value);

impl Message {
    pub(crate) fn request_vote(term: &Value, last: Option<Entry>) -> Self {
        let (index, of) = position(last);
        Self(json!({ "type": "RequestVote", "term": term, "last_log_index": index, "last_log_term": of }))
    }

    pub(crate) fn vote_response(term: &Value, is_granted: bool) -> Self {
        Self(json!({ "type": "RequestVoteResponse", "term": term, "vote_granted": is_granted }))
    }

    /// The rules ignore it, but its receiver may learn of a term from it.
    #[cfg(feature = "v0_10")]
    pub(crate) fn pre_vote_response(term: &Value) -> Self {
        Self(json!({ "type": "PreVoteResponse", "term": term }))
    }

    pub(crate) fn append_entries(term: &Value, previous: Option<Entry>, entries: usize, commit: Option<Entry>) -> Self {
        let (index, of) = position(previous);
        Self(json!({
            "type": "AppendEntries",
            "term": term,
            "prev_log_index": index,
            "prev_log_term": of,
            "entries": entries,
            "leader_commit": position(commit).0,
        }))
    }

    pub(crate) fn install_snapshot(term: &Value, last: Option<Entry>) -> Self {
        let (index, of) = position(last);
        Self(json!({ "type": "InstallSnapshot", "term": term, "last_included_index": index, "last_included_term": of }))
    }

    /// The response to entries or to a snapshot. `matched` is `None` if they are refused.
    pub(crate) fn append_response(term: &Value, matched: Option<u64>) -> Self {
        let (success, index) = (matched.is_some(), matched.unwrap_or(0));
        Self(json!({ "type": "AppendEntriesResponse", "term": term, "success": success, "match_index": index }))
    }

    pub(crate) fn is_request_vote(&self) -> bool {
        self.0["type"] == "RequestVote"
    }

    /// Returns the message with its sender and receiver.
    pub(crate) fn between(&self, from: &Value, to: &Value) -> Value {
        let mut message = self.0.clone();
        (message["from"], message["to"]) = (from.clone(), to.clone());
        message
    }

    /// Returns a message that stands for this request at its receiver. It only orders the events of the two nodes. If
    /// the receiver recorded the request itself, the check would take it as handled at once, but openraft stores it
    /// later.
    pub(crate) fn call(&self, from: &Value, to: &Value) -> Value {
        let mut hasher = FnvHasher::default();
        hasher.write(self.0.to_string().as_bytes());
        json!({ "type": "Call", "from": from, "to": to, "id": format!("{:016x}", hasher.finish()) })
    }
}

/// Returns the index and the term of an entry, which are 0 before the first one.
fn position(entry: Option<Entry>) -> (u64, Value) {
    entry.map_or((0, json!(0)), |entry| (entry.index, entry.term))
}

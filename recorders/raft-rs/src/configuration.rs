//! The voters of configurations, in force and in the log.

use protobuf::Message as _;
use raft::eraftpb::{ConfChange, ConfChangeV2, ConfState, Entry, EntryType};
use raft::{Changer, ProgressTracker};
use raft_proto::ConfChangeI;
use serde_json::{Value, json};

/// Returns the voters as traces have them: a list, or one of each part if the configuration is joint.
pub(crate) fn voters(state: &ConfState) -> Value {
    let sorted = |ids: &[u64]| {
        let mut ids = ids.to_vec();
        ids.sort_unstable();
        ids
    };
    let voters = sorted(&state.voters);
    if state.voters_outgoing.is_empty() { json!(voters) } else { json!([voters, sorted(&state.voters_outgoing)]) }
}

/// Returns the voters that an entry makes of the present ones, if it is a change that can be applied to them.
pub(crate) fn after(present: &ProgressTracker, entry: &Entry) -> Option<Value> {
    let change = change_in(entry)?;
    let mut changer = Changer::new(present);
    let next = if change.leave_joint() {
        changer.leave_joint()
    } else if let Some(leaves_by_itself) = change.enter_joint() {
        changer.enter_joint(leaves_by_itself, &change.changes)
    } else {
        changer.simple(&change.changes)
    };
    next.ok().map(|(next, _)| voters(&next.to_conf_state()))
}

/// Returns the change of members that an entry has, if any.
pub(crate) fn change_in(entry: &Entry) -> Option<ConfChangeV2> {
    match entry.get_entry_type() {
        EntryType::EntryNormal => None,
        EntryType::EntryConfChange => ConfChange::parse_from_bytes(&entry.data).ok().map(ConfChangeI::into_v2),
        EntryType::EntryConfChangeV2 => ConfChangeV2::parse_from_bytes(&entry.data).ok(),
    }
}

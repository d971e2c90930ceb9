//! openraft 0.9.

mod messages;
mod network;
pub mod sample;
mod server;
pub mod sim;
#[cfg(not(feature = "storage-v2"))]
mod storage_v1;
#[cfg(feature = "storage-v2")]
mod storage_v2;
mod store;

pub use network::Connection;
/// The library, for tests that do not depend on it themselves.
pub use openraft_0_9 as openraft;
pub use store::Store;

use crate::recorder::{Entry, Vote, name};
use openraft::entry::RaftPayload;
use openraft::{CommittedLeaderId, LogId, Membership, Node, NodeId, RaftTypeConfig};
use serde_json::{Value, json};

/// Returns a term. Unless there is one leader at most in a term, the leader belongs to it.
#[cfg(feature = "single-term-leader")]
fn term<N: NodeId>(leader: &CommittedLeaderId<N>) -> Value {
    json!(leader.term)
}

#[cfg(not(feature = "single-term-leader"))]
fn term<N: NodeId>(leader: &CommittedLeaderId<N>) -> Value {
    json!([leader.term, name(&leader.node_id)])
}

fn vote<N: NodeId>(vote: &openraft::Vote<N>) -> Vote {
    let of = vote.leader_id.voted_for();
    Vote {
        term: of.clone().map_or_else(|| json!(0), |of| term(&CommittedLeaderId::new(vote.leader_id.get_term(), of))),
        of: of.map(name),
        leads: vote.is_committed(),
    }
}

fn last<N: NodeId>(id: &LogId<N>) -> Entry {
    Entry { index: id.index + 1, term: term(&id.leader_id), voters: None }
}

fn entry<C: RaftTypeConfig>(entry: &C::Entry) -> Entry {
    use openraft::log_id::RaftLogId;
    Entry { voters: entry.get_membership().map(voters), ..last(entry.get_log_id()) }
}

/// Returns the voters as traces have them: a list, or several if the configuration is joint.
fn voters<N: NodeId, D: Node>(membership: &Membership<N, D>) -> Value {
    let parts = membership.get_joint_config().iter();
    let mut parts: Vec<Value> = parts.map(|part| part.iter().map(name).collect()).collect();
    if parts.len() == 1 { parts.swap_remove(0) } else { Value::Array(parts) }
}

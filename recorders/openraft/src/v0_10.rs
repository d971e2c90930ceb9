//! openraft 0.10.

mod messages;
mod network;
pub mod sample;
mod server;
pub mod sim;
mod storage;
mod store;

pub use network::Connection;
/// The library, for tests that do not depend on it themselves.
pub use openraft_0_10 as openraft;
pub use store::Store;

use crate::recorder::{Entry, Vote, name};
use openraft::entry::RaftEntry;
use openraft::type_config::alias::{CommittedLeaderIdOf, LogIdOf, NodeIdOf, NodeOf, VoteOf};
use openraft::vote::{RaftLeaderId, RaftVote};
use openraft::{Membership, Node, NodeId, RaftTypeConfig};
use serde_json::{Value, json};
use std::fmt::Display;

/// Types of openraft with its default membership, whose quorums are majorities. The rules of Raft know no others.
///
/// A blanket implementation covers all such configurations.
pub trait Majorities: RaftTypeConfig<Membership = Membership<NodeIdOf<Self>, NodeOf<Self>>> {}

impl<C: RaftTypeConfig<Membership = Membership<NodeIdOf<C>, NodeOf<C>>>> Majorities for C {}

/// Returns a term from what openraft calls its leader: `T3-N1` where a term can have several, or else `3`.
fn term(leader: &impl Display) -> Value {
    let text = leader.to_string();
    match text.strip_prefix('T').and_then(|text| text.split_once("-N")) {
        Some((term, node)) => json!([name(term), name(node)]),
        None => name(text),
    }
}

fn vote<C: RaftTypeConfig>(vote: &VoteOf<C>) -> Vote {
    let leader = vote.leader_id();
    Vote { term: term(&leader.to_committed()), of: Some(name(leader.node_id())), leads: vote.is_committed() }
}

fn last<C: RaftTypeConfig>(id: &LogIdOf<C>) -> Entry {
    Entry { index: id.index + 1, term: term(id.committed_leader_id()), voters: None }
}

fn entry<C: Majorities>(entry: &C::Entry) -> Entry {
    let (leader, index): (&CommittedLeaderIdOf<C>, u64) = entry.log_id_parts();
    Entry { index: index + 1, term: term(leader), voters: entry.get_membership().as_ref().map(voters) }
}

/// Returns the voters as traces have them: a list, or several if the configuration is joint.
fn voters<N: NodeId, D: Node>(membership: &Membership<N, D>) -> Value {
    let parts = membership.get_joint_config().iter();
    let mut parts: Vec<Value> = parts.map(|part| part.iter().map(name).collect()).collect();
    if parts.len() == 1 { parts.swap_remove(0) } else { Value::Array(parts) }
}

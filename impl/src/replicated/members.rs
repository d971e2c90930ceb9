//! The members that operators have asked for. They are in the state machine, so any leader can complete a change.

#![cfg_attr(not(feature = "kv"), allow(unreachable_pub, reason = "only the store exports these items"))]

use super::{Request, Status};
use proofmark_core::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv6Addr, SocketAddr};

/// All members that the cluster has ever had.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct Members(pub(crate) BTreeMap<NodeId, Member>);

/// A member of the cluster.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Member {
    /// The address for peers and clients.
    pub address: String,
    /// The role that it has or will get.
    pub role: Role,
    /// Whether it has acknowledged entries. Then it must never start with an empty disk.
    pub has_started: bool,
}

/// The role of a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Role {
    /// It votes.
    Voter,
    /// It only gets the log.
    Learner,
    /// It was removed.
    Removed,
}

impl Members {
    pub(crate) fn insert(&mut self, id: NodeId, address: &str, role: Role) {
        self.0.insert(id, Member { address: address.to_owned(), role, has_started: false });
    }

    /// Adds a member, or returns the reason why it cannot be added.
    pub(crate) fn try_insert(&mut self, id: NodeId, address: &str, role: Role) -> Result<(), String> {
        let mut current = self.0.iter().filter(|(_, member)| member.role != Role::Removed);
        if self.0.contains_key(&id) {
            Err(format!("the ID {id} is taken; a cluster uses each ID only once"))
        } else if current.clone().count() >= MAX_MEMBERS {
            Err(format!("a cluster can have {MAX_MEMBERS} members"))
        } else if let Some((other, _)) = current.find(|(_, member)| member.address.eq_ignore_ascii_case(address)) {
            Err(format!("node {other} has the address {address}"))
        } else {
            self.insert(id, address, role);
            Ok(())
        }
    }

    pub(crate) fn is_removed(&self, id: NodeId) -> bool {
        self.0.get(&id).is_some_and(|member| member.role == Role::Removed)
    }

    /// Returns the request that moves the members of a leader's log towards these. A member that has the entry at
    /// `caught_up` can vote or lead.
    ///
    /// The log must be settled. Its members follow from earlier commands, so these members are then not behind them.
    pub(crate) fn next_request<C>(&self, leader: NodeId, log: &Status, caught_up: u64) -> Request<C> {
        let (voters, learners) = self.next(log, caught_up);
        // A leader that removed itself would leave the cluster without one for an election timeout.
        let is_ready = |id: &NodeId| log.match_index.get(id).is_some_and(|&index| index >= caught_up);
        match voters.intersection(&log.voters).copied().find(is_ready) {
            Some(successor) if self.is_removed(leader) => Request::Transfer(successor),
            _ => Request::SetMembers { voters, learners },
        }
    }

    /// Returns the voters and the learners that the leader should ask its log for next.
    ///
    /// The log waits until all new voters have caught up. So a member that is down would hold up every other change,
    /// and is left a learner.
    fn next(&self, log: &Status, caught_up: u64) -> (BTreeSet<NodeId>, BTreeSet<NodeId>) {
        let current = self.0.keys().filter(|&&id| !self.is_removed(id));
        let removes =
            log.voters.iter().any(|&id| self.is_removed(id)) && current.clone().any(|id| log.voters.contains(id));
        let is_ready =
            |id: &NodeId| !removes && log.match_index.get(id).is_some_and(|&index| index >= caught_up.max(1));
        current.partition(|id| log.voters.contains(id) || self.0[id].role == Role::Voter && is_ready(id))
    }

    /// Returns the addresses of all members that the log needs, or soon will.
    pub(crate) fn addresses(&self, log: &Status) -> BTreeMap<NodeId, String> {
        let is_needed = |id: &NodeId| !self.is_removed(*id) || log.voters.contains(id) || log.learners.contains(id);
        self.0.iter().filter(|(id, _)| is_needed(id)).map(|(id, member)| (*id, member.address.clone())).collect()
    }
}

/// Checks that others can connect to an address: a host name or an IP address, a colon and a port.
///
/// # Errors
/// A text for the user.
pub fn check_address(address: &str) -> Result<(), String> {
    let is_name = |host: &str| host.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-_".contains(&byte));
    let is_ipv6 = |host: &str| host.strip_prefix('[')?.strip_suffix(']')?.parse::<Ipv6Addr>().ok();
    let is_valid = address.rsplit_once(':').is_some_and(|(host, port)| {
        let is_port = port.parse::<u16>().is_ok_and(|port| port > 0);
        is_port && (1..=253).contains(&host.len()) && (is_name(host) || is_ipv6(host).is_some())
    });
    if !is_valid {
        return Err(format!("`{:.80}` is not an address of the form HOST:PORT", address.escape_debug().to_string()));
    }
    if address.parse::<SocketAddr>().is_ok_and(|address| address.ip().is_unspecified()) {
        return Err(format!("other machines cannot connect to {address}; give the machine's name or IP address"));
    }
    Ok(())
}

/// The greatest number of current members.
pub(crate) const MAX_MEMBERS: usize = 32;

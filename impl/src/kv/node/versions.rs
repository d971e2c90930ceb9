//! Keeps new requests out of the log until all members can read them.

use super::{Entry, Node, Reply};
use crate::kv::{Rejection, Request, TRANSACT_VERSION};
use crate::replicated::{ReplicatedLog, Service};
use proofmark_core::NodeId;

impl<L: ReplicatedLog<Entry>> Node<L> {
    /// Returns the leader's answer to a request that would be the first to use version 4, if it is too early for that.
    pub(super) fn refuse_before_upgrade(&self, id: u64, request: &Request) -> Option<Reply> {
        let is_first = request.version() == TRANSACT_VERSION && !self.store().tail.uses_version_4 && request.writes();
        if !self.leads || !is_first {
            return None;
        }
        // Until then, its store may lack members, or the first use of the version.
        if self.must_configure || self.status().commit_index < self.configured_at {
            return Some(Reply::Busy { id });
        }
        self.outdated_member().map(|member| Reply::Done { id, output: Err(Rejection::NotUpgraded(member)) })
    }

    /// Returns a member that may run an earlier version. One that has never started holds nothing up.
    fn outdated_member(&self) -> Option<NodeId> {
        let members = &self.store().members;
        // Earlier drivers report only the least version of all peers.
        let version_of =
            |id: &NodeId| self.peer_versions.as_ref().map_or(Some(&self.version), |versions| versions.get(id));
        members.addresses(&self.status()).into_keys().filter(|id| *id != self.id).find(|id| match version_of(id) {
            Some(version) => *version < TRANSACT_VERSION,
            None => members.0[id].has_started,
        })
    }
}

//! Keeps new requests out of the log until all members can read them.

use super::{Entry, Node, Reply};
use crate::kv::{Bug, Rejection, Request, TRANSACT_VERSION};
use crate::replicated::{ReplicatedLog, Service};
use proofmark_core::NodeId;

impl<L: ReplicatedLog<Entry>> Node<L> {
    /// Returns the leader's answer to a request that would be the first to use version 4, if it is too early for that.
    pub(super) fn refuse_before_upgrade(&self, id: u64, request: &Request) -> Option<Reply> {
        let mut is_in_use = self.store().tail.uses_version_4;
        mutate!(self, UpgradeCheckedAgain => is_in_use = false);
        let is_first = request.version() == TRANSACT_VERSION && !is_in_use && request.writes();
        if !self.leads || !is_first {
            return None;
        }
        // Until then, its store may lack members, or the first use of the version.
        let mut is_behind = self.must_configure || self.status().commit_index < self.configured_at;
        mutate!(self, UpgradeJudgedEarly => is_behind = false);
        if is_behind {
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
        let mut addresses = members.addresses(&self.status());
        mutate!(self, UpgradeIgnoresDownMember => addresses.retain(|id, _| version_of(id).is_some()));
        addresses.into_keys().filter(|id| *id != self.id).find(|id| match version_of(id) {
            Some(version) => *version < TRANSACT_VERSION,
            None => members.0[id].has_started,
        })
    }
}

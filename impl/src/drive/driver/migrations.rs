//! Holds back a command that would migrate the state machine, until all members can follow.

use super::Driver;
use crate::drive::Network;
use crate::replicated::{Service, Status};
use proofmark_core::NodeId;

impl<S: Service> Driver<S> {
    /// Returns whether a command needs a version that some member lacks, and this node leads.
    pub(super) fn awaits_upgrade(&mut self, command: &S::Command, network: &dyn Network<S>) -> bool {
        let Some(version) = self.node.migration_by(command) else { return false };
        let Status { leader, voters, learners, .. } = self.node.status();
        let is_outdated = |member: &NodeId| *member != self.id && !network.has_version(*member, version);
        let outdated = if leader == Some(self.id) { voters.union(&learners).copied().find(is_outdated) } else { None };
        if std::mem::replace(&mut self.outdated_member, outdated) != outdated
            && let Some(member) = outdated
        {
            tracing::warn!(
                "commands of version {version} wait until node {member} runs it; upgrade or remove that node"
            );
        }
        outdated.is_some()
    }
}

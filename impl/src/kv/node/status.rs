//! The answer to `Status`, which a node gives without a quorum.

use super::{Entry, Node};
use crate::kv::{Member, Response, Role};
use crate::replicated::ReplicatedLog;

impl<L: ReplicatedLog<Entry>> Node<L> {
    /// Returns the node's view. Until the first leader has stored the members, it has the founders in their place, so
    /// that an operator can see which nodes a new cluster waits for.
    pub(super) fn describe_with_founders(&self) -> Response {
        let mut response = self.describe();
        if let Response::Status(status) = &mut response
            && status.members.is_empty()
        {
            let member = |address: &String| Member { address: address.clone(), role: Role::Voter, has_started: false };
            status.members.extend(self.founders.iter().map(|(id, address)| (*id, member(address))));
        }
        response
    }
}

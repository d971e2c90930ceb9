//! Operations of clients, and the commands that carry them in a log.

use proofmark_core::NodeId;
use serde::{Deserialize, Serialize};

/// An operation of a client.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Operation<C> {
    /// The identifier. No other operation has it.
    pub id: u64,
    /// The command.
    pub command: C,
}

/// An operation in the log, with the node that answers the client.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Proposal<C> {
    node: NodeId,
    operation: Operation<C>,
}

impl<C> Proposal<C> {
    /// Returns the command.
    pub fn command(&self) -> &C {
        &self.operation.command
    }
}

// These are functions for the module `internal`, since methods would be public.

/// Returns the proposal of an operation that `node` answers.
#[inline]
pub fn new_proposal<C>(node: NodeId, operation: Operation<C>) -> Proposal<C> {
    Proposal { node, operation }
}

/// Returns the identifier of a proposal's operation.
#[inline]
pub fn proposal_id<C>(proposal: &Proposal<C>) -> u64 {
    proposal.operation.id
}

/// Returns the node that answers a proposal, and its operation.
#[inline]
pub fn split_proposal<C>(proposal: Proposal<C>) -> (NodeId, Operation<C>) {
    (proposal.node, proposal.operation)
}

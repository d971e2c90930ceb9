//! A call of `commit` that has not returned.

use super::catalog::Catalog;
use super::link::timed_out;
use super::resource::Prepare;
use super::{Committed, Error, ResourceError};
use crate::two_phase::Decision;
use proofmark_core::NodeId;
use tokio::sync::oneshot;
use tokio::time::Instant;

/// The progress of one transaction, as far as its caller needs to know it. The core's reply alone sets the outcome.
pub(super) struct Caller {
    reply: oneshot::Sender<Result<Committed, Error>>,
    order: Order,
    /// The time at which the core stops waiting for votes.
    pub(super) deadline: Instant,
    /// The branches in the order in which they were given.
    branches: Vec<Progress>,
    /// The durable outcome.
    decision: Option<Decision>,
    /// The first resource that has not prepared, and the reason.
    refusal: Option<(NodeId, ResourceError)>,
}

/// The order in which the branches of a transaction are prepared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Order {
    Concurrent,
    Sequential,
}

#[expect(clippy::struct_excessive_bools, reason = "a late answer makes them independent")]
struct Progress {
    node: NodeId,
    /// The work, until it is started or no longer needed.
    prepare: Option<Prepare>,
    /// Whether the core has asked for the vote.
    is_asked: bool,
    is_prepared: bool,
    /// Whether the caller still waits for this resource.
    is_awaited: bool,
    is_finished: bool,
}

impl Caller {
    pub(super) fn new(
        branches: Vec<(NodeId, Prepare)>,
        order: Order,
        deadline: Instant,
        reply: oneshot::Sender<Result<Committed, Error>>,
    ) -> Self {
        let progress = |(node, prepare)| Progress {
            node,
            prepare: Some(prepare),
            is_asked: false,
            is_prepared: false,
            is_awaited: true,
            is_finished: false,
        };
        let branches = branches.into_iter().map(progress).collect();
        Self { reply, order, deadline, branches, decision: None, refusal: None }
    }

    /// Notes that the core has asked a resource for its vote.
    pub(super) fn ask(&mut self, node: NodeId) {
        self.branch(node).is_asked = true;
    }

    /// Removes the work of a branch that may start now.
    pub(super) fn take_due(&mut self) -> Option<(NodeId, Prepare)> {
        let branch = match self.order {
            Order::Concurrent => self.branches.iter_mut().find(|branch| branch.is_asked && branch.prepare.is_some()),
            Order::Sequential => self.branches.iter_mut().find(|branch| !branch.is_prepared),
        };
        let branch = branch.filter(|branch| branch.is_asked)?;
        Some((branch.node, branch.prepare.take()?))
    }

    pub(super) fn record_vote(&mut self, node: NodeId, vote: Result<(), ResourceError>) {
        match vote {
            Ok(()) => self.branch(node).is_prepared = true,
            Err(cause) => drop(self.refusal.get_or_insert((node, cause))),
        }
    }

    /// Notes that the core's time for votes is over. The resource that has not voted is then the cause of the abort.
    pub(super) fn record_timeout(&mut self) {
        if let Some(late) = self.branches.iter().find(|branch| !branch.is_prepared) {
            self.refusal.get_or_insert_with(|| (late.node, timed_out()));
        }
    }

    pub(super) fn decide(&mut self, decision: Decision) {
        self.decision = Some(decision);
        for branch in &mut self.branches {
            if branch.prepare.take().is_some() {
                branch.is_awaited = false;
            }
        }
    }

    /// Stops waiting for a resource, which has finished the transaction or has failed to.
    pub(super) fn stop_waiting(&mut self, node: NodeId, is_finished: bool) {
        let branch = self.branch(node);
        branch.is_awaited = false;
        branch.is_finished |= is_finished;
    }

    pub(super) fn is_done(&self) -> bool {
        self.decision.is_some() && self.branches.iter().all(|branch| !branch.is_awaited)
    }

    /// Returns whether all resources have voted yes, so that the core may have decided to commit.
    pub(super) fn is_unanimous(&self) -> bool {
        self.branches.iter().all(|branch| branch.is_prepared)
    }

    /// Returns the outcome to the caller, or the given error if it is neither a durable commit nor a refusal.
    pub(super) fn answer(self, catalog: &Catalog, undecided: impl FnOnce() -> Error) {
        let name = |node| catalog.resource_name(node).to_owned();
        let result = match (self.decision, self.refusal) {
            (Some(Decision::Commit), _) => {
                let unfinished = self.branches.iter().filter(|branch| !branch.is_finished);
                Ok(Committed { unfinished: unfinished.map(|branch| name(branch.node)).collect() })
            }
            (_, Some((node, cause))) => Err(Error::Aborted { resource: name(node), cause }),
            (_, None) => Err(undecided()),
        };
        // The caller may have gone.
        let _ = self.reply.send(result);
    }

    fn branch(&mut self, node: NodeId) -> &mut Progress {
        self.branches.iter_mut().find(|branch| branch.node == node).expect("the resource has a branch")
    }
}

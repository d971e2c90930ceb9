//! The commits of earlier runs, and the guard against swapped addresses of resources without a stored identity.
//!
//! A resource confirms the commit of a transaction that it does not have. If its address has changed to that of another
//! server, the commit would end while its branch is prepared: `resolve` would not wait for it, and only the bounded
//! history would keep it. So a recovered commit is sent only if its resource has listed it, or if all resources have
//! been listed and no recovered commit was seen only in the wrong place. To the core, a commit that is not sent is a
//! lost message.
//!
//! A commit that was seen in the wrong place waits for its own resource to list it, even if it vanishes from the other.
//! Otherwise it would end while only one of two addresses is mended, and no resource reaches its server.

use crate::two_phase::TransactionId;
use crate::two_phase::resources::InDoubt;
use proofmark_core::NodeId;
use std::collections::BTreeSet;
use std::mem;

/// The recovered commits that must not be sent yet.
pub(super) struct RecoveredCommits {
    /// The commits that their own resources have not listed.
    withheld: BTreeSet<(TransactionId, NodeId)>,
    /// The commits that only other resources have listed. With two resources on one server, that lasts a moment.
    ///
    /// Invariant: all are in `withheld`.
    misplaced: BTreeSet<(TransactionId, NodeId)>,
    /// The resources that have not been listed in this run.
    unlisted: BTreeSet<NodeId>,
    /// The resources that have been reported as missing a commit.
    reported: BTreeSet<NodeId>,
}

/// This log's transactions in one listing.
#[derive(Default)]
pub(super) struct Listing {
    /// The transactions of the listed resource, except those whose outcome is unknown.
    pub(super) own: BTreeSet<TransactionId>,
    /// The transactions of other resources.
    pub(super) of_others: Vec<(TransactionId, NodeId)>,
}

impl RecoveredCommits {
    pub(super) fn new(commits: impl Iterator<Item = InDoubt>, resources: &[NodeId]) -> Self {
        let mut withheld = BTreeSet::new();
        for commit in commits {
            withheld.extend(commit.waits_for.iter().map(|&node| (commit.transaction, node)));
        }
        let unlisted = resources.iter().copied().collect();
        Self { withheld, misplaced: BTreeSet::new(), unlisted, reported: BTreeSet::new() }
    }

    pub(super) fn withholds(&self, transaction: TransactionId, node: NodeId) -> bool {
        self.withheld.contains(&(transaction, node))
    }

    /// Takes a successful listing. If it ends the wait of the commits that no resource has, returns their resources.
    pub(super) fn handle_listing(&mut self, from: NodeId, listing: &Listing) -> BTreeSet<NodeId> {
        self.unlisted.remove(&from);
        for &transaction in &listing.own {
            self.withheld.remove(&(transaction, from));
            self.misplaced.remove(&(transaction, from));
        }
        self.misplaced.extend(listing.of_others.iter().filter(|commit| self.withheld.contains(commit)));

        if !self.unlisted.is_empty() || !self.misplaced.is_empty() {
            return BTreeSet::new();
        }
        mem::take(&mut self.withheld).into_iter().map(|(_, node)| node).collect()
    }

    /// Returns the resources that have been listed without a commit that another has shown. Each is returned once.
    pub(super) fn take_suspects(&mut self) -> Vec<NodeId> {
        let owners = self.misplaced.iter().map(|&(_, node)| node);
        owners.filter(|&node| !self.unlisted.contains(&node) && self.reported.insert(node)).collect()
    }
}

//! Checks that a node of Raft keeps what it has acknowledged. Clients rarely notice a loss at only one node.

use crate::violation;
use proofmark_core::NodeId;
use proofmark_impl::drive::Observer;
use proofmark_impl::kv::{Entry, RaftNode};
use proofmark_impl::raft::Message;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

/// Observes all processes of one node.
#[derive(Default)]
pub(crate) struct Acknowledgements {
    commit: AtomicU64,
    /// The last entry that the node has acknowledged and known to be committed. No leader can replace it.
    durable: AtomicU64,
}

impl Observer<RaftNode> for Acknowledgements {
    fn started(&self, node: &RaftNode) {
        let (last, durable) = (node.log().log().last(), self.durable.load(Relaxed));
        if last < durable {
            violation(
                DURABLE,
                format_args!("A node has acknowledged entry {durable}, but starts with {last} entries."),
            );
        }
        self.stepped(node);
    }

    fn stepped(&self, node: &RaftNode) {
        self.commit.store(node.log().commit(), Relaxed);
    }

    fn sending(&self, _: NodeId, message: &Message<Entry>) {
        if let Message::Match { index, .. } = message {
            self.durable.fetch_max(self.commit.load(Relaxed).min(*index), Relaxed);
        }
    }
}

pub(crate) const DURABLE: &str = "acknowledged entries are durable";

//! Events of the storage, the transport and the state machine of a node.

use crate::event::{Event, message};
use proofmark_raft_runs::Trace;
use raft::eraftpb::Message;
use std::fmt::Display;

/// Records what the storage, the transport and the state machine of a node do. Its clones can be used by any thread.
#[derive(Clone)]
pub struct NodeTrace {
    trace: Trace,
    id: u64,
}

impl NodeTrace {
    pub(crate) fn new(trace: &Trace, id: u64) -> Self {
        Self { trace: trace.clone(), id }
    }

    /// Records that the transport sends a message. Call it where the bytes leave, with what is really sent.
    pub fn sent(&self, sent: &Message) {
        self.trace.write(&Event { sent: Some([message(sent)]), ..Event::of(self.id) });
    }

    /// Records that the disk has everything of a [`Ready`](raft::Ready) with this number, and of all before it. Call it
    /// where the storage has synced, before the node is told.
    ///
    /// If a node never calls this, its writes count as synced, and the trace has the gap `assumption:syncs`.
    pub fn synced(&self, ready: u64) {
        self.trace.write(&Event { action: Some("Sync"), ..Event::writes(self.id, ready) });
    }

    /// Records that the state machine has applied the entry at an index, or a snapshot up to there. The digest is a
    /// hash of its state, which must be the same on every node.
    pub fn applied(&self, index: u64, digest: impl Display) {
        self.trace.write(&Event::applies(self.id, index, digest.to_string()));
    }

    pub(crate) const fn id(&self) -> u64 {
        self.id
    }

    pub(crate) fn write(&self, event: &Event<'_>) {
        self.trace.write(event);
    }
}

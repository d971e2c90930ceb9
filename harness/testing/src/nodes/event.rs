//! The events of a run. Pins store them, so their names and meanings must not change.
//!
//! A message is named after the event that sent it, and an event that does not apply is skipped. So any part of a trace
//! is a run too, which shrinking relies on.

use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Event {
    /// A message arrives. On an ordered link, those before it arrive first.
    Deliver(MessageId),
    /// Likewise, but it also stays in the network.
    Duplicate(MessageId),
    Lose(MessageId),
    /// All messages on a link are lost.
    LoseAll {
        from: usize,
        to: usize,
    },
    Disconnect(usize, usize),
    Connect(usize, usize),

    /// A node's time passes until its next tick or deadline.
    Tick(usize),
    /// A node's time passes until it sends a message.
    Timeout(usize),
    /// The time of all nodes passes until one sends a message.
    Wait,
    /// A node's deadlines pass unnoticed until its next input.
    Pause(usize),

    /// A node gets a request of the specification with this index.
    Request {
        node: usize,
        specification: usize,
        random: u64,
    },
    /// A node's outputs are not taken after this many of its next inputs.
    Batch {
        node: usize,
        inputs: u8,
    },

    Crash {
        node: usize,
        random: u64,
    },
    /// A node crashes after its next input: before its outputs are taken, or when this many messages are sent.
    CrashInStep {
        node: usize,
        sent: Option<usize>,
        random: u64,
    },
    /// A node crashes, and no `Restart` brings it back.
    Stop(usize),
    Restart(usize),
    /// Such a node restarts after all, since it may no longer stay down.
    Recall(usize),
    /// Batches and pauses end, and no `CrashInStep` is pending any more.
    Resume,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct MessageId {
    pub(crate) from: usize,
    pub(crate) to: usize,
    /// The number of the event that sent it; 0 for the start of the run.
    pub(crate) event: u32,
    /// Number of earlier messages of that event on this link.
    pub(crate) index: u32,
}

/// An event with its number. Numbers rise within a trace, and survive the deletion of other events.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Numbered {
    pub(crate) number: u32,
    pub(crate) event: Event,
}

impl Event {
    /// Returns the node that takes this event, if it belongs to one.
    pub(crate) fn node(self) -> Option<usize> {
        match self {
            Self::Deliver(id) | Self::Duplicate(id) => Some(id.to),
            Self::Lose(_)
            | Self::LoseAll { .. }
            | Self::Disconnect(..)
            | Self::Connect(..)
            | Self::Wait
            | Self::Resume => None,
            _ => Some(self.last_node()),
        }
    }

    /// Returns the greatest number of a node in this event.
    pub(crate) fn last_node(self) -> usize {
        match self {
            Self::Deliver(id) | Self::Duplicate(id) | Self::Lose(id) => id.from.max(id.to),
            Self::LoseAll { from, to } | Self::Disconnect(from, to) | Self::Connect(from, to) => from.max(to),
            Self::Tick(node)
            | Self::Timeout(node)
            | Self::Pause(node)
            | Self::Stop(node)
            | Self::Restart(node)
            | Self::Recall(node)
            | Self::Request { node, .. }
            | Self::Batch { node, .. }
            | Self::Crash { node, .. }
            | Self::CrashInStep { node, .. } => node,
            Self::Wait | Self::Resume => 0,
        }
    }
}

/// The random numbers that closures get are below this.
pub(crate) const RANDOM_LIMIT: u64 = 1024;

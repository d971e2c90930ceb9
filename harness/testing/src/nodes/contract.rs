//! The faults that a protocol claims to tolerate.

/// The network that a protocol needs. Each can delay messages for any time, so each has partitions.
///
/// A node's messages to itself are local: they stay in order, and only its crash loses them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Network {
    /// Like TCP: messages stay in order. They are lost only when a connection breaks, and then both ends are told.
    Connections,
    /// Like UDP: messages are lost, duplicated and reordered.
    Datagrams,
    /// Each message that was sent arrives once, in any order. It waits while its receiver is down.
    Reliable,
}

/// A kind of fault, for [`Nodes::without`](crate::nodes::Nodes::without).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Fault {
    /// A node crashes, and starts again from its storage.
    Restart,
    /// A datagram is lost, or a connection between running nodes breaks.
    Loss,
    /// A datagram arrives more than once.
    Duplication,
    /// A message overtakes an earlier one between the same nodes.
    Reordering,
    /// A node gets several inputs before its outputs are taken.
    Batching,
    /// A node's clock passes its deadline while the node stands still.
    Pause,
}

impl Fault {
    pub(crate) const ALL: [Self; 6] =
        [Self::Restart, Self::Loss, Self::Duplication, Self::Reordering, Self::Batching, Self::Pause];
}

impl Network {
    pub(crate) fn excluded_faults(self) -> Vec<Fault> {
        match self {
            Self::Connections => vec![Fault::Duplication, Fault::Reordering],
            Self::Datagrams => Vec::new(),
            Self::Reliable => vec![Fault::Loss, Fault::Duplication],
        }
    }
}

//! Bugs that can be planted in the driver.

/// A bug of the driver.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Bug {
    /// Records are synced only before the next write, after their outputs have left.
    LateSync,
    /// A checkpoint lacks its first record, the term and the vote.
    CheckpointWithoutVote,
    /// Recovery ignores the last frame.
    LastFrameIgnored,
    /// A connection to a peer that breaks is not made again.
    NoReconnect,
    /// The identifiers of operations begin again at each start, so a client can get the answer to an earlier one.
    OperationIdsRestart,
    /// A snapshot from the leader is acknowledged and never written.
    SnapshotNotWritten,
}

//! The bugs that can be planted in the write-ahead log.

/// A bug that can be planted where the feature `mutants` is on. Each names the property that must catch it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Bug {
    /// A group is written without `fdatasync`. Violates `Durability`.
    NoSync,
    /// The directory is not synced after a rename (`etcd-missing-dir-fsync`). Violates `Durability`.
    NoDirectorySync,
    /// A failed `fdatasync` is retried, and the second result is believed. Violates `FailStop`.
    FailedSyncRetried,
    /// Recovery does not verify the checksum of a frame's payload. Violates `Integrity`.
    ChecksumIgnored,
    /// Recovery takes any invalid frame for a torn tail. Violates `CorruptionDetected`.
    CorruptionTruncated,
    /// Recovery leaves the torn tail in the file. Violates `StableRecovery`.
    TornTailKept,
    /// Recovery syncs the last group without writing it again, which has no effect after a failed sync. Violates
    /// `StableRecovery`.
    RecoveryTrustsCache,
    /// Segments are deleted before the snapshot that covers them is durable. Violates `Durability`.
    DeletesBeforeSnapshot,
    /// A snapshot is renamed before it is synced. Violates `Durability`.
    SnapshotRenamedBeforeSync,
    /// The space of the old snapshot is freed before the new one is durable. Violates `Durability`.
    OldSnapshotFreedEarly,
}

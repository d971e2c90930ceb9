//! The settings that all replicated logs have.

use proofmark_core::Wait;
use std::fmt;

/// Limits of messages and memory. [`ENTRY_BYTES`] defines the size of an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Limits {
    /// Entries in a message. A Raft server with snapshots in the background also stores its commit index whenever that
    /// has grown by this many entries or by `window_bytes`, and as a follower applies a long log in steps of this size.
    pub message_entries: u64,
    /// Bytes of entries in a message. A larger entry is sent alone.
    pub message_bytes: u64,
    /// Messages with entries or parts of a snapshot in flight to a follower.
    pub window_messages: u64,
    /// Entries in flight to a follower.
    pub window_entries: u64,
    /// Bytes of entries or of a snapshot in flight to a follower. The last entry or part may exceed it.
    pub window_bytes: u64,
    /// Uncommitted entries at which a leader refuses commands. The last request may exceed it.
    pub uncommitted_entries: u64,
    /// Bytes of uncommitted entries at which a leader refuses commands. The last request may exceed it.
    pub uncommitted_bytes: u64,
    /// Entries that a follower may lack without losing them to a snapshot.
    pub keep_entries: u64,
    /// Bytes of entries that a follower may lack without losing them to a snapshot.
    pub keep_bytes: u64,
    /// Bytes of a snapshot in a message.
    pub snapshot_part_bytes: u64,
    /// Bytes of the largest snapshot that is expected. A follower reserves that much address space for the parts, so
    /// that it need not copy them as they grow. Larger snapshots work too.
    pub snapshot_bytes: u64,
    /// Unanswered reads at which a server refuses more. The last request may exceed it.
    pub reads: u64,
}

/// The reason why a configuration cannot work.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigError(pub(super) String);

impl Default for Limits {
    fn default() -> Self {
        const MIB: u64 = 1 << 20;
        Self {
            message_entries: 1_024,
            message_bytes: MIB,
            window_messages: 256,
            window_entries: 16_384,
            window_bytes: 16 * MIB,
            uncommitted_entries: 65_536,
            uncommitted_bytes: 64 * MIB,
            keep_entries: 65_536,
            keep_bytes: 64 * MIB,
            snapshot_part_bytes: MIB / 4,
            snapshot_bytes: 0,
            reads: 65_536,
        }
    }
}

impl fmt::Display for ConfigError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for ConfigError {}

/// Checks the common settings, and then the protocol's own rules: whether each holds, its setting, and its text.
pub(crate) fn validate(
    protocol: &str,
    election: &Wait,
    heartbeat: &Wait,
    limits: &Limits,
    own: &[(bool, &str, &str)],
) -> Result<(), ConfigError> {
    let rules = [
        (!heartbeat.least.is_zero(), "heartbeat.least", POSITIVE),
        (heartbeat.least <= heartbeat.most, "heartbeat.least", "must not be longer than `heartbeat.most`"),
        (election.least < election.most, "election.least", "must be shorter than `election.most`"),
        (heartbeat.most < election.least, "heartbeat.most", SHORTER),
        (limits.message_entries > 0, "limits.message_entries", POSITIVE),
        (limits.window_messages > 0, "limits.window_messages", POSITIVE),
        (limits.window_entries > 0, "limits.window_entries", POSITIVE),
        (limits.window_bytes > 0, "limits.window_bytes", POSITIVE),
        (limits.uncommitted_entries > 0, "limits.uncommitted_entries", POSITIVE),
        (limits.uncommitted_bytes > 0, "limits.uncommitted_bytes", POSITIVE),
        (limits.snapshot_part_bytes > 0, "limits.snapshot_part_bytes", POSITIVE),
        (limits.reads > 0, "limits.reads", POSITIVE),
    ];
    check(protocol, rules.iter().chain(own))
}

/// Checks the rules of a configuration.
///
/// # Errors
/// The first rule that does not hold.
pub fn check<'a>(
    protocol: &str,
    rules: impl IntoIterator<Item = &'a (bool, &'a str, &'a str)>,
) -> Result<(), ConfigError> {
    match rules.into_iter().find(|(holds, ..)| !holds) {
        Some((_, setting, rule)) => Err(ConfigError(format!("invalid {protocol} configuration: `{setting}` {rule}"))),
        None => Ok(()),
    }
}

/// The size of an entry without its command, in bytes. The size of a command is that of its [`postcard`] encoding.
pub const ENTRY_BYTES: u64 = 16;

/// The rule for a setting that must not be zero.
pub const POSITIVE: &str = "must be greater than 0";
pub(crate) const SHORTER: &str = "must be shorter than `election.least`";

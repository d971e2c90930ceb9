//! The first state of a founder that begins with a snapshot file.

use crate::drive::host;
use crate::kv::backup::warn_if_over_quota;
use crate::kv::{Backup, Config, Consensus};
use crate::replicated::{Sessions, encode_snapshot};
use std::time::{Duration, SystemTime};

/// Returns the first records of a founder without shards.
pub(in crate::kv) fn first_records<L: Consensus>(
    config: &Config<L::Config>,
    mut backup: Backup,
) -> Result<Vec<L::Record>, String> {
    backup.selection.check_covers(None)?;
    // The quota held for each shard, so all together can be larger than any snapshot that a follower accepts.
    let (size, quota) = (backup.store.size(), config.limits.quota_bytes);
    if backup.is_sharded && size > quota {
        return Err(format!("the snapshot has {size} bytes, but the quota is {quota}; use shards or a larger quota"));
    }
    warn_if_over_quota("the store", &backup.store, quota);
    backup.store.tail.awaits_floor = true;
    backup.store.tail.awaits_revision_floor = true;
    Ok(L::restore(&config.server.log, encode_snapshot(&Sessions::new(*backup.store))))
}

/// Returns a number that differs between founders that would begin in different states. That includes founders of
/// releases without the floor of the revisions.
pub(super) fn fingerprint(backup: &Backup) -> u32 {
    extend(stored_fingerprints(backup)[0], b"floor of the revisions")
}

/// Returns the fingerprints in the directories that `f92a1dbb`, and `d6af6282` before it, have restored from a file.
pub(super) fn stored_fingerprints(backup: &Backup) -> [u32; 2] {
    [extend(backup.checksum, &backup.skipped_revisions.to_le_bytes()), backup.checksum]
}

fn extend(checksum: u32, bytes: &[u8]) -> u32 {
    let mut hasher = crc32fast::Hasher::new_with_initial(checksum);
    hasher.update(bytes);
    hasher.finalize()
}

/// Returns the time since 1970.
pub(super) fn wall_clock() -> Duration {
    match host::simulated() {
        Some(host) => host.uptime(),
        None => SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default(),
    }
}

//! Digests of the state machine, which must be the same on all servers after the same entry.

use crate::follower::Unexplained;
use proofmark_vocabulary::Value;
use std::collections::BTreeMap;

/// The first digest that was recorded after each of the latest entries, with its server.
#[derive(Default)]
pub(super) struct Digests {
    latest: BTreeMap<u64, (Value, usize)>,
    /// The highest index whose digest was dropped.
    forgotten: Option<u64>,
}

impl Digests {
    /// Records the digest of server `i` after an entry, and returns the first that any server had there.
    pub(super) fn first(&mut self, index: u64, digest: &Value, i: usize) -> Result<&(Value, usize), Unexplained> {
        if self.latest.len() > REMEMBERED {
            self.forgotten = self.latest.pop_first().map(|(index, _)| index);
        }
        if self.forgotten.is_some_and(|forgotten| index <= forgotten) {
            return Err(Unexplained::undecided(format!(
                "the digest after entry {index} cannot be compared, since only the latest {REMEMBERED} are remembered; \
                 record digests less often, such as for every 1000th entry"
            )));
        }
        Ok(self.latest.entry(index).or_insert_with(|| (digest.clone(), i)))
    }
}

/// Number of entries whose digests are remembered.
const REMEMBERED: usize = 500_000;

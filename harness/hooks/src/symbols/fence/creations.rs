//! Remembers who has created each real file and directory, so that it stays within their reach.

use super::{lineage, lock, tick};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

#[derive(Clone, Copy)]
pub(super) struct Creation {
    pub(super) creator: lineage::Thread,
    pub(super) tick: u64,
}

struct Creations {
    by_path: BTreeMap<PathBuf, Creation>,
    /// The length at which the removed files are forgotten.
    limit: usize,
}

/// Notes that this thread is about to create something.
pub(super) fn add(path: PathBuf) {
    let now = tick();
    let mut creations = lock(&CREATIONS);
    if creations.by_path.len() >= creations.limit {
        // The latest calls may not have been made yet.
        creations.by_path.retain(|path, creation| creation.tick + RECENT_TICKS > now || path.exists());
        creations.limit = MIN_LIMIT.max(2 * creations.by_path.len());
    }
    creations.by_path.insert(path, Creation { creator: lineage::current(), tick: now });
}

pub(super) fn find(path: &Path) -> Option<Creation> {
    lock(&CREATIONS).by_path.get(path).copied()
}

static CREATIONS: Mutex<Creations> = Mutex::new(Creations { by_path: BTreeMap::new(), limit: MIN_LIMIT });

const MIN_LIMIT: usize = 16_384;
const RECENT_TICKS: u64 = 4_096;

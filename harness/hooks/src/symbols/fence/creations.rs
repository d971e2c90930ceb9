//! Remembers who has created or rewritten each real file and directory, so that it stays within their reach.

use super::{lineage, lock, tick};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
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

/// Notes that this thread is about to change an existing file, and that no host can have asked for that.
pub(super) fn adopt(path: PathBuf) {
    _ = ADOPTED.try_with(|adopted| {
        let mut adopted = adopted.borrow_mut();
        if adopted.len() < MAX_ADOPTED {
            adopted.insert(path);
        }
    });
}

pub(super) fn is_adopted(path: &Path) -> bool {
    ADOPTED.try_with(|adopted| adopted.borrow().contains(path)).unwrap_or(false)
}

thread_local! {
    static ADOPTED: RefCell<BTreeSet<PathBuf>> = const { RefCell::new(BTreeSet::new()) };
}

static CREATIONS: Mutex<Creations> = Mutex::new(Creations { by_path: BTreeMap::new(), limit: MIN_LIMIT });

const MAX_ADOPTED: usize = 1_024;
const MIN_LIMIT: usize = 16_384;
const RECENT_TICKS: u64 = 4_096;

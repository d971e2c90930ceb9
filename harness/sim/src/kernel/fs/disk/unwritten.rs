//! The pages that a failed sync has marked as clean without writing them.
//!
//! ext4 keeps serving such pages from its cache, so their loss shows only after a crash (Rebello et al., *Can
//! Applications Recover from fsync Failures?*, ATC 2020). A later change makes a page dirty again.

use crate::kernel::fs::contents::Contents;
use proofmark_scenario::disk::{PAGE, Patch};
use std::ops::Range;
use std::sync::Arc;

/// The bytes of a file that the disk has in place of those in the cache. No patch crosses the border of a page.
#[derive(Clone, Default)]
pub(super) struct Unwritten(Vec<Arc<Patch>>);

impl Unwritten {
    pub(super) fn add(&mut self, patch: Patch) {
        assert!(patch.offset % PAGE + patch.bytes.len() as u64 <= PAGE, "the model discards page by page");
        self.0.push(Arc::new(patch));
    }

    /// Forgets the pages that a change has touched.
    pub(super) fn mark_dirty(&mut self, range: &Range<u64>) {
        let pages = range.start / PAGE..range.end.div_ceil(PAGE);
        self.0.retain(|patch| !pages.contains(&(patch.offset / PAGE)));
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Replaces the cached bytes by those of the disk.
    pub(super) fn evict(&mut self, contents: &mut Contents) {
        // A crash may have left the file shorter.
        let length = contents.len();
        for patch in self.0.drain(..) {
            contents.write(patch.offset, &patch.bytes);
        }
        if contents.len() > length {
            contents.resize(length);
        }
    }
}

//! The free space of a disk that is almost full.

use std::ops::Range;

/// A budget of free bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Space {
    free: u64,
}

impl Space {
    /// Returns a budget of this many bytes.
    pub fn new(free: u64) -> Self {
        Self { free }
    }

    /// Returns the number of free bytes.
    pub fn free(&self) -> u64 {
        self.free
    }

    /// Takes the space for a write, and returns how many of its first bytes fit. `holes` are the parts of the file that
    /// have no space yet, in their order, including the part beyond its end.
    pub fn write(&mut self, range: Range<u64>, holes: impl IntoIterator<Item = Range<u64>>) -> u64 {
        for hole in holes {
            let start = hole.start.max(range.start);
            let needed = hole.end.min(range.end).saturating_sub(start);
            if !self.allocate(needed) {
                return start - range.start + std::mem::take(&mut self.free);
            }
        }
        range.end - range.start
    }

    /// Takes this many bytes if all of them fit, and returns whether they do.
    pub fn allocate(&mut self, bytes: u64) -> bool {
        let fits = bytes <= self.free;
        if fits {
            self.free -= bytes;
        }
        fits
    }

    /// Returns whether a name can be created. A name takes no space.
    pub fn can_create(&self) -> bool {
        self.free > 0
    }

    /// Gives back the space that a truncation or a removal has freed.
    pub fn release(&mut self, bytes: u64) {
        self.free = self.free.saturating_add(bytes);
    }
}

//! Finds the parts of a file that have no blocks, and so need space on a full disk.

use super::disk::{Disk, Edit};
use proofmark_scenario::disk::Id;
use std::collections::BTreeMap;
use std::ops::Range;
use std::os::unix::fs::MetadataExt;
use std::{fs, io};

/// The ranges that `fallocate` has reserved in each file. `SEEK_HOLE` reports them as holes until they are written.
#[derive(Default)]
pub(super) struct Reservations(BTreeMap<Id, Vec<Range<u64>>>);

impl Reservations {
    /// Follows a change of a file that has this length.
    pub(super) fn update(&mut self, id: Id, edit: &Edit, old_length: u64) {
        let freed = match edit {
            Edit::Write(_) | Edit::DirectWrite(_) => return,
            Edit::Allocate { range, .. } => return self.insert(id, range.clone()),
            Edit::Resize(length) if *length > old_length => return,
            Edit::Resize(length) => *length..u64::MAX,
            Edit::Punch(range) => range.clone(),
        };
        if let Some(reserved) = self.0.get_mut(&id) {
            *reserved = without(reserved, &freed);
        }
    }

    pub(super) fn forget(&mut self, id: Id) {
        self.0.remove(&id);
    }

    fn insert(&mut self, id: Id, range: Range<u64>) {
        let reserved = self.0.entry(id).or_default();
        match reserved.last_mut() {
            Some(last) if (last.start..=last.end).contains(&range.start) => last.end = last.end.max(range.end),
            _ => reserved.push(range),
        }
    }
}

impl Disk {
    /// Returns the parts of a range of an open file that have no space yet, in their order.
    pub(super) fn holes(&self, id: Id, range: &Range<u64>) -> io::Result<Vec<Range<u64>>> {
        let Some(file) = self.file(id) else { return Ok(Vec::new()) };
        let metadata = file.handle.metadata()?;
        let length = metadata.len();

        let mut holes = Vec::new();
        // The count of blocks also shows what was reserved before the node was traced.
        #[cfg(target_os = "linux")]
        if used_bytes(&metadata) < length {
            holes.extend(seek_holes(&file.handle, range.start..range.end.min(length)));
        }
        holes.push(range.start.max(length)..range.end);
        holes.retain(|hole| !hole.is_empty());

        for reserved in self.reservations.0.get(&id).into_iter().flatten() {
            holes = without(&holes, reserved);
        }
        Ok(holes)
    }
}

/// Returns how many bytes of a file take space.
pub(super) fn used_bytes(metadata: &fs::Metadata) -> u64 {
    metadata.len().min(metadata.blocks() * 512)
}

#[cfg(target_os = "linux")]
fn seek_holes(file: &fs::File, mut range: Range<u64>) -> Vec<Range<u64>> {
    use rustix::fs::{SeekFrom, seek};

    let mut holes = Vec::new();
    while let Ok(start) = seek(file, SeekFrom::Hole(range.start))
        && start < range.end
    {
        range.start = seek(file, SeekFrom::Data(start)).unwrap_or(range.end);
        holes.push(start..range.start.min(range.end));
    }
    holes
}

fn without(ranges: &[Range<u64>], removed: &Range<u64>) -> Vec<Range<u64>> {
    let rest =
        |range: &Range<u64>| [range.start..range.end.min(removed.start), range.start.max(removed.end)..range.end];
    ranges.iter().flat_map(rest).filter(|part| !part.is_empty()).collect()
}

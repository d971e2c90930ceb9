//! The unsynced changes of one file.
//!
//! A node's writes go to the real file. Before each, we keep the bytes that it replaces and the size of the file. A
//! sync forgets those, and a crash puts them back. So the cost of both depends only on the new data.

use proofmark_scenario::Rng;
use std::collections::VecDeque;
use std::ops::Range;
use std::os::fd::AsRawFd;
use std::os::unix::fs::{FileExt, MetadataExt, PermissionsExt};
use std::path::PathBuf;
use std::time::Instant;
use std::{fs, io};

/// A file that a node has changed. It stays open, so that it is found under any name, and also without one.
pub(super) struct File {
    handle: fs::File,
    /// The oldest comes first.
    changes: VecDeque<Change>,
    /// The memory of the changes, without that of a mapping.
    bytes: usize,
    /// Whether a process may change it through its memory, which no system call shows.
    pub(super) is_mapped: bool,
}

/// The way in which a file is changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Write,
    /// A change of its size or its blocks without data, which a file system records in its journal.
    Resize,
    /// All later stores through a mapping.
    Mapping,
}

/// The part of a file's unsynced changes that survives a crash with torn writes.
pub(super) struct Tearing<'a> {
    pub(super) rng: &'a mut Rng,
    /// No later change survives.
    pub(super) horizon: Instant,
}

struct Change {
    at: Instant,
    kind: Kind,
    /// The bytes that it may affect. The call can still fail, or write less.
    range: Range<u64>,
    /// The former contents of the range, as far as the file had any.
    old: Vec<u8>,
    old_size: u64,
}

impl File {
    pub(super) fn new(handle: fs::File) -> Self {
        Self { handle, changes: VecDeque::new(), bytes: 0, is_mapped: false }
    }

    pub(super) fn size(&self) -> io::Result<u64> {
        Ok(self.handle.metadata()?.len())
    }

    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    pub(super) fn is_synced(&self) -> bool {
        self.changes.is_empty()
    }

    pub(super) fn is_nameless(&self) -> bool {
        self.handle.metadata().is_ok_and(|metadata| metadata.nlink() == 0)
    }

    /// Returns its current path, or its last one.
    pub(super) fn path(&self) -> io::Result<PathBuf> {
        let path = fs::read_link(link_to(&self.handle))?;
        Ok(path.to_str().and_then(|text| text.strip_suffix(" (deleted)")).map_or(path.clone(), PathBuf::from))
    }

    /// Prepares for a change, and returns whether it can be undone. It cannot if it replaces too much.
    pub(super) fn record(&mut self, kind: Kind, range: Range<u64>) -> io::Result<bool> {
        let old_size = self.size()?;
        let replaced = range.end.min(old_size).saturating_sub(range.start);
        if replaced > LARGEST_CHANGE {
            return Ok(false);
        }
        let old = read_up_to(&self.handle, range.start, replaced as usize)?;
        let change = Change { at: Instant::now(), kind, range, old, old_size };
        self.bytes += change.bytes();
        self.changes.push_back(change);
        Ok(true)
    }

    /// Keeps its present contents, since stores through a mapping may replace any of them.
    pub(super) fn record_mapping(&mut self) -> io::Result<()> {
        if !self.record(Kind::Mapping, 0..u64::MAX)? {
            let path = self.path()?;
            let limit = LARGEST_CHANGE >> 20;
            return Err(io::Error::other(format!(
                "{} is mapped for writing, and has over {limit} MiB",
                path.display()
            )));
        }
        Ok(())
    }

    /// Makes the changes up to this time durable.
    pub(super) fn commit(&mut self, until: Instant) -> io::Result<()> {
        let mut has_lost_mapping = false;
        while let Some(change) = self.changes.pop_front_if(|change| change.at <= until) {
            self.bytes -= change.bytes();
            has_lost_mapping |= change.kind == Kind::Mapping;
        }
        if has_lost_mapping && self.is_mapped { self.record_mapping() } else { Ok(()) }
    }

    /// Undoes its unsynced changes, or some of them. Returns the ranges that differ afterwards, in their order.
    pub(super) fn lose(mut self, tearing: Option<Tearing<'_>>) -> io::Result<Vec<Range<u64>>> {
        let (scattered, salt) = tearing.map_or((0, 0), |tearing| self.tear(tearing));
        if self.changes.is_empty() {
            return Ok(Vec::new());
        }
        let writable = open_for_writing(&self.handle)?;
        let last_size = self.size()?;
        let mut size = last_size;
        let mut lost = Vec::new();
        for (index, Change { kind, range, old, old_size, .. }) in self.changes.into_iter().enumerate().rev() {
            // A write that was cut short may have left the file smaller than its tear assumes.
            size = if kind == Kind::Write { old_size.min(size) } else { old_size };
            if old.is_empty() && kind == Kind::Write {
                continue;
            }
            writable.set_len(size)?;
            let mut contents = read_up_to(&writable, range.start, old.len())?;
            for sector in sectors(range.start..range.start + contents.len() as u64) {
                let part = (sector.start - range.start) as usize..(sector.end - range.start) as usize;
                let survives = index < scattered && Rng::of(salt, &[sector.start / SECTOR]).one_in(2);
                if !survives && contents[part.clone()] != old[part.clone()] {
                    let differs = |offset: &usize| contents[*offset] != old[*offset];
                    let start = part.clone().find(differs).unwrap_or(part.start);
                    let end = part.clone().rfind(differs).unwrap_or(part.start) + 1;
                    lost.push(range.start + start as u64..range.start + end as u64);
                    contents[part.clone()].copy_from_slice(&old[part]);
                }
            }
            writable.write_all_at(&contents, range.start)?;
        }
        writable.set_len(size)?;
        lost.push(size.min(last_size)..size.max(last_size));
        Ok(merged(lost))
    }

    /// Lets the first changes survive, and a part of the next one. Of some further changes, each sector may survive or
    /// not, since a disk reorders writes. Returns their number, and the seed that decides the sectors.
    fn tear(&mut self, Tearing { rng, horizon }: Tearing<'_>) -> (usize, u64) {
        let candidates = self.changes.partition_point(|change| change.at <= horizon);
        let mut kept = rng.below(candidates as u64 + 1) as usize;
        // Few small writes cross the border of a sector, but the kernel writes whole pages, so those are torn most
        // often.
        if rng.one_in(2) {
            kept = (kept..candidates).find(|&index| self.changes[index].can_tear()).unwrap_or(kept);
        }
        self.changes.drain(..kept);
        let further = candidates - kept;
        if let Some(next) = self.changes.front_mut().filter(|change| further > 0 && change.can_tear() && !rng.one_in(4))
        {
            let first = next.range.start / SECTOR + 1;
            let last = (next.range.end - 1) / SECTOR;
            next.keep_until((first + rng.below(last - first + 1)) * SECTOR);
        }
        // After a truncation, the data has other blocks, which cannot mix with the old ones.
        let has_same_blocks = self.changes.iter().take(further).all(|change| change.kind != Kind::Resize);
        (if has_same_blocks && rng.one_in(2) { further } else { 0 }, rng.next_u64())
    }
}

impl Change {
    fn bytes(&self) -> usize {
        if self.kind == Kind::Mapping { 0 } else { size_of::<Self>() + self.old.len() }
    }

    fn can_tear(&self) -> bool {
        self.kind == Kind::Write && self.range.start / SECTOR < self.range.end.saturating_sub(1) / SECTOR
    }

    fn keep_until(&mut self, offset: u64) {
        let kept = (offset - self.range.start).min(self.old.len() as u64);
        self.old.drain(..kept as usize);
        self.range.start = offset;
        self.old_size = self.old_size.max(offset);
    }
}

/// Returns a path that leads to an open file, whatever has happened to its name.
pub(super) fn link_to(handle: &fs::File) -> PathBuf {
    format!("/proc/self/fd/{}", handle.as_raw_fd()).into()
}

/// Opens a file again, even if its owner has made it read-only.
pub(super) fn open_for_writing(handle: &fs::File) -> io::Result<fs::File> {
    let permissions = handle.metadata()?.permissions();
    handle.set_permissions(fs::Permissions::from_mode(permissions.mode() | 0o600))?;
    let writable = fs::File::options().read(true).write(true).open(link_to(handle));
    handle.set_permissions(permissions)?;
    writable
}

/// Reads this many bytes, or fewer at the end of the file.
fn read_up_to(handle: &fs::File, offset: u64, length: usize) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; length];
    let mut filled = 0;
    while filled < length {
        match handle.read_at(&mut bytes[filled..], offset + filled as u64)? {
            0 => break,
            count => filled += count,
        }
    }
    bytes.truncate(filled);
    Ok(bytes)
}

/// Splits a range at the borders of sectors.
fn sectors(range: Range<u64>) -> impl Iterator<Item = Range<u64>> {
    let part = move |sector: u64| (sector * SECTOR).max(range.start)..((sector + 1) * SECTOR).min(range.end);
    (range.start / SECTOR..range.end.div_ceil(SECTOR)).map(part)
}

/// Sorts ranges, and joins those with less than a sector between them.
fn merged(mut ranges: Vec<Range<u64>>) -> Vec<Range<u64>> {
    ranges.retain(|range| !range.is_empty());
    ranges.sort_by_key(|range| range.start);
    ranges.dedup_by(|next, previous| {
        let is_near = next.start < previous.end + SECTOR;
        if is_near {
            previous.end = previous.end.max(next.end);
        }
        is_near
    });
    ranges
}

/// The unit that a disk writes wholly or not at all.
pub(super) const SECTOR: u64 = 512;
/// The most bytes that one change may replace, if it is to be undone.
const LARGEST_CHANGE: u64 = 64 << 20;

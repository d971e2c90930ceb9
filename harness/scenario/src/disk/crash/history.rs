//! The versions that a file has had since it was durable, and the rules by which a crash may mix them.

use crate::disk::file::{Change, File, Kind};
use crate::disk::mask::Mask;
use crate::disk::ranges::{indices, outer_pages, split};
use crate::disk::{Contents, Durability, Id, PAGE, SECTOR, Settings, Stamp};
use std::collections::BTreeMap;
use std::iter;
use std::ops::Range;
use std::sync::Arc;

#[derive(Debug)]
pub(super) struct History {
    settings: Settings,
    pub(super) id: Id,
    log: Arc<File>,
    pub(super) current_length: u64,
    durable_length: u64,
    /// The effect of each change in the log.
    pub(super) steps: Vec<Step>,
    /// The altered pages, in their order.
    pub(super) pages: Vec<Page>,
    /// Sorted by page, and then by change.
    pub(super) pieces: Vec<Piece>,
}

/// The effect that a change has really had.
#[derive(Clone, Debug, Default)]
pub(super) struct Step {
    /// The least length of the file that includes it.
    pub(super) end: u64,
    /// Whether `end` is also the greatest length.
    pub(super) sets_length: bool,
    /// The indices of its pieces, in the order of their offsets.
    pub(super) pieces: Vec<usize>,
}

#[derive(Debug)]
pub(super) struct Page {
    pub(super) offset: u64,
    /// The current bytes, with zeros beyond the end of the file.
    pub(super) current: Vec<u8>,
    pub(super) pieces: Range<usize>,
    /// The changes of metadata whose ranges touch it, the oldest first.
    metadata: Vec<usize>,
}

/// The bytes that one change has altered in one sector.
#[derive(Debug)]
pub(super) struct Piece {
    pub(super) change: usize,
    /// The offset of the sector.
    pub(super) sector: u64,
    pub(super) bytes: Mask,
    /// Whether the change is the first write to its page on ext4.
    pub(super) is_new: bool,
}

/// The losses of a file.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct FileState {
    /// The metadata from this stamp on is lost, including the lengths and the new blocks of writes.
    pub(super) horizon: Stamp,
    /// The file has the greatest possible length up to this one, or else the least.
    pub(super) max_length: u64,
    /// The lost bytes of each piece. Invariant once settled: a lost byte is lost in all later pieces that alter it.
    pub(super) lost: Vec<Mask>,
}

/// A page while the log is undone.
struct Undone {
    current: Vec<u8>,
    bytes: Vec<u8>,
    pieces: Vec<Piece>,
}

/// The rules.
impl History {
    /// Adds the losses of bytes that follow from those of a state, and takes back those that its metadata rules out.
    pub(super) fn settle(&self, state: &mut FileState) {
        for page in &self.pages {
            let lost = &mut state.lost[page.pieces.clone()];
            if state.horizon != Stamp::MAX || lost.iter().any(|bytes| !bytes.is_empty()) {
                self.settle_page(page, state.horizon, lost);
            }
        }
    }

    fn settle_page(&self, page: &Page, horizon: Stamp, lost: &mut [Mask]) {
        let pieces = &self.pieces[page.pieces.clone()];
        let losable = self.losable(page, horizon);

        // If the page still has its old block, then nothing has survived that was written to a later one.
        let frees = |&index: &usize| self.change(index).stamp >= horizon && self.frees(index, page);
        let mut first_lost = page.metadata.iter().copied().find(frees).unwrap_or(usize::MAX);

        // ext4 makes a new block readable in its journal, after the whole block has been written.
        for (index, piece) in pieces.iter().enumerate().filter(|(_, piece)| piece.is_new) {
            if self.change(piece.change).stamp >= horizon || !(lost[index] & losable[index]).is_empty() {
                first_lost = first_lost.min(piece.change);
            }
        }

        // A sector has one of its versions. If it is not atomic, that holds only for each byte.
        let mut outdated = [Mask::NONE; SECTORS_PER_PAGE];
        for ((piece, lost), losable) in iter::zip(pieces, lost).zip(losable) {
            let outdated = &mut outdated[piece.index_in_page()];
            *outdated |= *lost & losable;
            if piece.change >= first_lost || self.settings.atomic_sectors && !outdated.is_empty() {
                *outdated = Mask::ALL;
            }
            *lost = *outdated & losable;
        }
    }

    /// Returns the bytes of each piece of a page that no surviving change of metadata has fixed since.
    fn losable(&self, page: &Page, horizon: Stamp) -> Vec<Mask> {
        let pieces = &self.pieces[page.pieces.clone()];
        let mut losable: Vec<_> = pieces.iter().map(|piece| piece.bytes).collect();
        if page.metadata.is_empty() {
            return losable;
        }

        let mut kept = page.metadata.iter().rev().filter(|&&index| self.change(index).stamp < horizon).peekable();
        let mut fixed = [Mask::NONE; SECTORS_PER_PAGE];
        for (piece, losable) in iter::zip(pieces, &mut losable).rev() {
            while let Some(&index) = kept.next_if(|&&index| index >= piece.change) {
                for (sector, fixed) in (page.offset..).step_by(SECTOR as usize).zip(&mut fixed) {
                    *fixed |= Mask::of(&self.change(index).range, sector);
                }
            }
            *losable = *losable - fixed[piece.index_in_page()];
        }
        losable
    }

    /// Returns the length of the file in a state. The surviving metadata gives the least one. Each write since the last
    /// resize may have extended it, to its own end or to a border within it.
    pub(super) fn length(&self, state: &FileState) -> u64 {
        let kept = self.log.changes.partition_point(|change| change.stamp < state.horizon);
        if kept == self.steps.len() && state.max_length >= self.current_length {
            return self.current_length;
        }
        let unit = match self.settings {
            Settings { durability: Durability::Ext4, .. } => PAGE,
            Settings { atomic_sectors: true, .. } => SECTOR,
            Settings { atomic_sectors: false, .. } => 1,
        };
        let border = state.max_length / unit * unit;

        let mut length = self.durable_length;
        for (step, change) in iter::zip(&self.steps[..kept], &self.log.changes) {
            if step.sets_length {
                length = step.end;
            } else if change.kind.is_metadata() || step.end <= state.max_length {
                length = length.max(step.end);
            }
            // The kernel writes whole pages, so the border may also lie in a hole behind an earlier write.
            if !change.kind.is_metadata() && border < step.end {
                length = length.max(border);
            }
        }
        length
    }
}

/// States.
impl History {
    pub(super) fn nothing_lost(&self) -> FileState {
        FileState { horizon: Stamp::MAX, max_length: u64::MAX, lost: vec![Mask::NONE; self.pieces.len()] }
    }

    pub(super) fn all_lost(&self) -> FileState {
        FileState { horizon: 0, max_length: 0, lost: self.pieces.iter().map(|piece| piece.bytes).collect() }
    }

    /// Marks a range of a change as lost.
    pub(super) fn lose(&self, state: &mut FileState, change: usize, range: &Range<u64>) {
        if self.change(change).kind.is_metadata() {
            state.horizon = state.horizon.min(self.change(change).stamp);
        }
        for &index in &self.steps[change].pieces {
            let piece = &self.pieces[index];
            state.lost[index] |= piece.bytes & Mask::of(range, piece.sector);
        }
    }

    /// Lets the file end within a write or before it. The later metadata is lost.
    pub(super) fn shorten(&self, state: &mut FileState, change: usize, length: u64) {
        state.max_length = length;
        if let Some(next) = self.log.changes.range(change..).find(|change| change.kind.is_metadata()) {
            state.horizon = state.horizon.min(next.stamp);
        }
    }

    /// Lets a change survive, with the earlier bytes and the metadata that it needs.
    pub(super) fn keep(&self, state: &mut FileState, change: usize) {
        let step = &self.steps[change];
        let mut needed = None;
        if self.change(change).kind.is_metadata() || step.end > self.length(state) {
            state.max_length = state.max_length.max(step.end);
            needed = Some(change);
        }

        for piece in step.pieces.iter().map(|&index| &self.pieces[index]) {
            let page = &self.pages[self.pages.partition_point(|page| page.offset + PAGE <= piece.sector)];
            let freeing = page.metadata.iter().copied().rfind(|&index| index < change && self.frees(index, page));
            needed = needed.max(freeing);

            for index in page.pieces.clone().take_while(|&index| self.pieces[index].change <= change) {
                let earlier = &self.pieces[index];
                if earlier.is_new {
                    needed = needed.max(Some(earlier.change));
                    state.lost[index] = Mask::NONE;
                } else if earlier.sector == piece.sector {
                    let bytes = if self.settings.atomic_sectors { Mask::ALL } else { piece.bytes };
                    state.lost[index] = state.lost[index] - bytes;
                }
            }
        }
        if let Some(needed) = needed {
            state.horizon = state.horizon.max(self.change(needed).stamp + 1);
        }
    }

    /// Returns the bytes of a page in a settled state, or `None` if they are the current ones.
    pub(super) fn read(&self, state: &FileState, page: &Page) -> Option<Vec<u8>> {
        let mut bytes = None;
        for index in page.pieces.clone().rev().filter(|&index| !state.lost[index].is_empty()) {
            let piece = &self.pieces[index];
            let bytes = bytes.get_or_insert_with(|| page.current.clone());
            for run in state.lost[index].runs(piece.sector) {
                self.change(piece.change).read_old(run.start, &mut bytes[indices(&run, page.offset)]);
            }
        }
        bytes
    }

    pub(super) fn change(&self, index: usize) -> &Change {
        &self.log.changes[index]
    }

    /// Returns whether a change has extended the file.
    pub(super) fn grows(&self, change: usize) -> bool {
        self.steps[change].end > self.change(change).old_length
    }

    fn frees(&self, change: usize, page: &Page) -> bool {
        self.change(change).freed_pages().contains(&page.offset)
    }
}

/// Construction.
impl History {
    /// Undoes the log from the current contents, to find what each change has altered.
    pub(super) fn new(settings: Settings, id: Id, log: Arc<File>, contents: &dyn Contents) -> Self {
        let current_length = contents.length(id);
        let max_length = log.max_length(current_length);
        let mut steps = vec![Step::default(); log.changes.len()];
        let mut undone = BTreeMap::new();
        let mut length = current_length;
        let mut length_before_resizes = current_length;

        for (index, change) in log.changes.iter().enumerate().rev() {
            let sets_length = change.kind == Kind::Resize || change.kind == Kind::Punch && length != change.old_length;
            steps[index].sets_length = sets_length;
            steps[index].end = if sets_length { length } else { change.end.min(length) };

            let end = match change.kind {
                Kind::Resize => change.range.start + change.old.len() as u64,
                _ if change.range.end <= max_length => change.range.end,
                Kind::Write if change.end == 0 => max_length,
                _ => length.max(change.old_length),
            };
            for part in change.unsynced.within(0..end).flat_map(|range| split(range, PAGE)) {
                let offset = outer_pages(&part).start;
                let page = undone.entry(offset).or_insert_with(|| Undone::read(contents, id, offset, current_length));
                page.undo(index, change, part);
            }

            if change.old_length != Change::SAME_LENGTH {
                length = change.old_length;
            }
            if sets_length {
                length_before_resizes = length;
            }
        }

        let durable_length = log.durable_length.unwrap_or(current_length).min(length_before_resizes);
        let mut history =
            Self { settings, id, log, current_length, durable_length, steps, pages: Vec::new(), pieces: Vec::new() };
        history.index(undone);
        history
    }

    fn index(&mut self, undone: BTreeMap<u64, Undone>) {
        for (offset, mut page) in undone.into_iter().filter(|(_, page)| !page.pieces.is_empty()) {
            page.pieces.sort_by_key(|piece| piece.change);
            let pieces = self.pieces.len()..self.pieces.len() + page.pieces.len();
            self.pages.push(Page { offset, current: page.current, pieces, metadata: Vec::new() });
            self.pieces.extend(page.pieces);
        }
        for (index, piece) in self.pieces.iter().enumerate() {
            self.steps[piece.change].pieces.push(index);
        }
        for (index, change) in self.log.changes.iter().enumerate().filter(|(_, change)| change.kind.is_metadata()) {
            let touched = outer_pages(&change.range);
            let first = self.pages.partition_point(|page| page.offset < touched.start);
            for page in self.pages[first..].iter_mut().take_while(|page| page.offset < touched.end) {
                page.metadata.push(index);
            }
        }
    }
}

impl Undone {
    fn read(contents: &dyn Contents, file: Id, offset: u64, length: u64) -> Self {
        let mut current = vec![0; PAGE as usize];
        if offset < length {
            contents.read(file, offset, &mut current[..PAGE.min(length - offset) as usize]);
        }
        Self { bytes: current.clone(), current, pieces: Vec::new() }
    }

    fn undo(&mut self, index: usize, change: &Change, range: Range<u64>) {
        let offset = outer_pages(&range).start;
        let is_new = change.new_pages.overlaps(&range);
        for part in split(range, SECTOR) {
            let new = &mut self.bytes[indices(&part, offset)];
            let old = &mut [0; SECTOR as usize][..new.len()];
            change.read_old(part.start, old);
            let bytes = Mask::difference(old, new, part.start);
            new.copy_from_slice(old);

            let sector = part.start / SECTOR * SECTOR;
            match self.pieces.last_mut() {
                _ if bytes.is_empty() => {}
                Some(last) if last.change == index && last.sector == sector => last.bytes |= bytes,
                _ => self.pieces.push(Piece { change: index, sector, bytes, is_new }),
            }
        }
    }
}

impl Piece {
    pub(super) fn index_in_page(&self) -> usize {
        (self.sector % PAGE / SECTOR) as usize
    }
}

const SECTORS_PER_PAGE: usize = (PAGE / SECTOR) as usize;

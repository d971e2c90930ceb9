//! A state as a tool applies and reports it.

use super::history::{FileState, History};
use super::{CrashStates, State};
use crate::disk::file::Change;
use crate::disk::mask::Mask;
use crate::disk::ranges::{Ranges, intersection};
use crate::disk::{Id, NameChange, PAGE, Stamp};
use std::iter;
use std::ops::Range;

/// The difference between the current files and those after a crash.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Outcome {
    /// The files that differ, except those whose creation is lost.
    pub files: Vec<FileOutcome>,
    /// The lost directory operations, the oldest first. Undo them in the opposite order.
    pub lost_names: Vec<Stamp>,
}

/// The contents of a file after a crash.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct FileOutcome {
    /// The number of the file.
    pub file: Id,
    /// The length to set first.
    pub length: u64,
    /// The bytes to write then, in the order of their offsets.
    pub patches: Vec<Patch>,
}

/// Bytes that replace those of a file.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Patch {
    /// The offset of the first byte.
    pub offset: u64,
    /// The bytes, which end within the file.
    pub bytes: Vec<u8>,
}

/// A change that has not wholly survived.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Loss {
    /// The stamp of the change.
    pub stamp: Stamp,
    /// The file that it has changed, or the object of a name.
    pub file: Id,
    /// The lost part.
    pub what: Lost,
    /// Whether nothing is left of what it has altered.
    pub is_whole: bool,
}

/// The lost part of a change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Lost {
    /// Ranges that have older contents, or lie beyond the end of the file.
    Bytes(Vec<Range<u64>>),
    /// The length that the change gave to the file.
    Length {
        /// The length after the crash.
        kept: u64,
        /// The length after the change.
        written: u64,
    },
    /// A directory operation.
    Name,
}

impl CrashStates {
    /// Returns the changes that turn the current files into a state.
    pub fn outcome(&self, state: &State) -> Outcome {
        let names = iter::zip(&self.names, &state.names).filter(|(_, is_lost)| **is_lost);
        Outcome {
            files: self.existing(state).filter_map(|(history, file)| history.outcome(file)).collect(),
            lost_names: names.map(|(name, _)| name.stamp).collect(),
        }
    }

    /// Returns the losses of a state, in the order of their changes.
    pub fn losses(&self, state: &State) -> Vec<Loss> {
        let mut losses = Vec::new();
        for (name, _) in iter::zip(&self.names, &state.names).filter(|(_, is_lost)| **is_lost) {
            losses.push(Loss { stamp: name.stamp, file: name.change.object().id, what: Lost::Name, is_whole: true });
        }
        for (history, file) in self.existing(state) {
            history.add_losses(file, &mut losses);
        }
        losses.sort_by_key(|loss| loss.stamp);
        losses
    }

    /// Returns whether a state keeps some of the bytes that a write has altered in one sector, and loses others.
    pub fn tears_sector(&self, state: &State) -> bool {
        self.existing(state).any(|(history, file)| {
            iter::zip(&history.pieces, &file.lost).any(|(piece, &lost)| !lost.is_empty() && lost != piece.bytes)
        })
    }

    /// Returns the index of a file's creation, if that is unsynced.
    pub(super) fn creation(&self, file: Id) -> Option<usize> {
        self.names_of(file).find(|&index| matches!(*self.names[index].change, NameChange::Create { .. }))
    }

    /// Returns whether a file has ever had a name in a state.
    pub(super) fn exists(&self, state: &State, file: Id) -> bool {
        self.creation(file).is_none() || self.names_of(file).any(|index| !state.names[index])
    }

    /// Returns the indices of the directory operations on a file.
    fn names_of(&self, file: Id) -> impl Iterator<Item = usize> {
        self.names_by_object.get(&file).into_iter().flatten().copied()
    }

    fn existing<'a>(&'a self, state: &'a State) -> impl Iterator<Item = (&'a History, &'a FileState)> {
        iter::zip(&self.files, &state.files).filter(|(history, _)| self.exists(state, history.id))
    }
}

impl History {
    fn outcome(&self, state: &FileState) -> Option<FileOutcome> {
        let length = self.length(state);
        let mut patches = Vec::new();
        for page in self.pages.iter().take_while(|page| page.offset < length) {
            let Some(bytes) = self.read(state, page) else { continue };
            let pairs = || iter::zip(&bytes[..PAGE.min(length - page.offset) as usize], &page.current);
            if let Some(first) = pairs().position(|(old, new)| old != new) {
                let last = pairs().rposition(|(old, new)| old != new).unwrap_or(first);
                patches.push(Patch { offset: page.offset + first as u64, bytes: bytes[first..=last].to_vec() });
            }
        }
        (length != self.current_length || !patches.is_empty()).then_some(FileOutcome { file: self.id, length, patches })
    }

    fn add_losses(&self, state: &FileState, losses: &mut Vec<Loss>) {
        let length = self.length(state);
        // The bytes from here on were cut off on purpose, by a later truncation that has survived.
        let mut truncated = u64::MAX;

        for (index, step) in self.steps.iter().enumerate().rev() {
            let change = self.change(index);
            let mut add = |what, is_whole| losses.push(Loss { stamp: change.stamp, file: self.id, what, is_whole });
            let is_kept = change.stamp < state.horizon;
            let resizes = self.grows(index) || step.sets_length && step.end != change.old_length;

            if change.old_length == Change::SAME_LENGTH {
                continue;
            }
            if !change.kind.is_write() && resizes && !is_kept {
                add(Lost::Length { kept: length, written: step.end }, true);
                continue;
            }
            let missing = length..if change.kind.is_write() { truncated.min(step.end) } else { 0 };
            let (ranges, is_whole) = self.lost_ranges(state, index, &missing);
            if !ranges.is_empty() {
                add(Lost::Bytes(ranges.into_vec()), is_whole);
            } else if resizes && !missing.is_empty() {
                add(Lost::Length { kept: length, written: step.end }, length <= change.old_length);
            }
            if step.sets_length && is_kept {
                truncated = truncated.min(step.end);
            }
        }
    }

    /// Returns the lost ranges of a change, and whether no byte has survived. A range goes on across unaltered bytes.
    fn lost_ranges(&self, state: &FileState, change: usize, missing: &Range<u64>) -> (Ranges, bool) {
        let mut ranges = Ranges::of(intersection(missing, &self.change(change).range));
        let mut is_whole = true;
        let mut start = None;
        for &index in &self.steps[change].pieces {
            let piece = &self.pieces[index];
            let mut lost = state.lost[index];
            lost |= piece.bytes & Mask::of(missing, piece.sector);

            let mut kept = (piece.bytes - lost).runs(piece.sector).peekable();
            is_whole &= kept.peek().is_none();
            for run in lost.runs(piece.sector) {
                while kept.next_if(|kept| kept.start < run.start).is_some() {
                    start = None;
                }
                ranges.insert(*start.get_or_insert(run.start)..run.end);
            }
            if kept.peek().is_some() {
                start = None;
            }
        }
        (ranges, is_whole)
    }
}

impl FileOutcome {
    /// Turns the current contents into those after the crash.
    pub fn apply(&self, contents: &mut Vec<u8>) {
        contents.resize(self.length as usize, 0);
        for patch in &self.patches {
            patch.apply(contents);
        }
    }
}

impl Patch {
    /// Writes the bytes into the contents of their file.
    pub fn apply(&self, contents: &mut [u8]) {
        contents[self.offset as usize..][..self.bytes.len()].copy_from_slice(&self.bytes);
    }
}

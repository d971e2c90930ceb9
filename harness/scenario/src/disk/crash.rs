//! The states that a crash may leave.
//!
//! Each rule has the form "if this is lost, so is that". A generator marks some things as lost, and
//! [`CrashStates::settle`] adds what must go with them. So no generator can produce a state that the rules forbid.

mod history;
pub(crate) mod outcome;
mod random;
mod search;
mod tears;

use crate::disk::file::File;
use crate::disk::mask::Mask;
use crate::disk::names::{self, Stamped};
use crate::disk::ranges::ALL;
use crate::disk::{Durability, Id, Settings, Stamp};
use history::{FileState, History};
use std::collections::BTreeMap;
use std::iter;
use std::sync::Arc;

/// The current contents of the files.
pub trait Contents {
    /// Returns the length of a file.
    fn length(&self, file: Id) -> u64;

    /// Fills a buffer from an offset. The range lies within the file.
    fn read(&self, file: Id, offset: u64, buffer: &mut [u8]);
}

/// The states in which a crash at one moment may leave a disk.
#[derive(Debug)]
pub struct CrashStates {
    settings: Settings,
    names: Vec<Stamped>,
    /// The indices of the directory operations on each object, the oldest first.
    names_by_object: BTreeMap<Id, Vec<usize>>,
    /// The unsynced files, in the order of their numbers.
    files: Vec<History>,
}

/// One of some [`CrashStates`]. Different states can have the same outcome.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct State {
    /// Whether each directory operation is lost.
    names: Vec<bool>,
    files: Vec<FileState>,
}

/// The indices of an unsynced change.
#[derive(Clone, Copy, Debug)]
enum Item {
    Name(usize),
    Change { file: usize, change: usize },
}

impl CrashStates {
    pub(crate) fn new(
        settings: Settings,
        names: Vec<Stamped>,
        files: impl Iterator<Item = (Id, Arc<File>)>,
        contents: &dyn Contents,
    ) -> Self {
        let mut names_by_object: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (index, name) in names.iter().enumerate() {
            names_by_object.entry(name.change.object().id).or_default().push(index);
        }
        let files = files.map(|(id, log)| History::new(settings, id, log, contents)).collect();
        Self { settings, names, names_by_object, files }
    }

    /// Returns the state in which all changes survive.
    pub fn nothing_lost(&self) -> State {
        State { names: vec![false; self.names.len()], files: self.files.iter().map(History::nothing_lost).collect() }
    }

    /// Returns the state in which only the durable changes survive.
    pub fn all_lost(&self) -> State {
        State { names: vec![true; self.names.len()], files: self.files.iter().map(History::all_lost).collect() }
    }

    /// Returns the states in which one change or one length is lost, with only what must go with it. The states in
    /// which one change survives alone follow. Later changes come first.
    pub fn single_losses(&self) -> impl Iterator<Item = State> {
        let items = || self.items().into_iter().rev();
        let lost = items().filter(|&item| self.has_effect(item)).map(|item| self.without(item));
        let short = items().filter_map(|item| self.without_length(item));
        let kept = items().filter(|&item| self.has_effect(item)).map(|item| self.with(self.all_lost(), &[item]));
        lost.chain(short).chain(kept)
    }

    /// Returns states with other outcomes that lose less, the largest steps first. Repeating it comes to an end.
    pub fn smaller<'a>(&'a self, state: &State) -> impl Iterator<Item = State> + use<'a> {
        let losses = self.losses(state);
        let mut items = self.items();
        items.retain(|&item| losses.binary_search_by_key(&self.stamp(item), |loss| loss.stamp).is_ok());

        let sizes = iter::successors(Some(items.len().div_ceil(2).max(1)), |&size| (size > 1).then_some(size / 2));
        let groups: Vec<_> = sizes.flat_map(|size| items.chunks(size)).map(<[Item]>::to_vec).collect();
        let original = state.clone();
        let restored = groups.into_iter().map(move |group| self.with(original.clone(), &group));

        let outcome = self.outcome(state);
        restored.filter(move |smaller| self.outcome(smaller) != outcome)
    }

    /// Adds the losses that follow from those of a state.
    fn settle(&self, mut state: State) -> State {
        if self.is_ext4() {
            let name = iter::zip(&self.names, &state.names).find(|(_, is_lost)| **is_lost).map(|(it, _)| it.stamp);
            let horizon = state.files.iter().map(|file| file.horizon).chain(name).min();
            self.cut_journal(&mut state, horizon.unwrap_or(Stamp::MAX));
        } else {
            names::lose_dependents(&self.names, &mut state.names);
        }
        for (history, file) in iter::zip(&self.files, &mut state.files) {
            history.settle(file);
        }
        state
    }

    /// Keeps all names and metadata before a stamp, and loses the others.
    fn cut_journal(&self, state: &mut State, horizon: Stamp) {
        for (name, is_lost) in iter::zip(&self.names, &mut state.names) {
            *is_lost = name.stamp >= horizon;
        }
        for file in &mut state.files {
            file.horizon = horizon;
        }
    }

    /// Marks a change as lost. A write keeps its length.
    fn lose(&self, state: &mut State, item: Item) {
        match item {
            Item::Name(index) => state.names[index] = true,
            Item::Change { file, change } => self.files[file].lose(&mut state.files[file], change, &ALL),
        }
    }

    /// Marks a change as lost if it is a name or metadata, but not the bytes that it has altered in place.
    fn lose_metadata(&self, state: &mut State, item: Item) {
        match item {
            Item::Name(index) => state.names[index] = true,
            Item::Change { file, .. } => state.files[file].horizon = state.files[file].horizon.min(self.stamp(item)),
        }
    }

    fn without(&self, item: Item) -> State {
        let mut state = self.nothing_lost();
        self.lose(&mut state, item);
        self.settle(state)
    }

    /// Returns the state in which a file ends where it did before a write, if the write has extended it.
    fn without_length(&self, item: Item) -> Option<State> {
        let Item::Change { file, change } = item else { return None };
        let history = &self.files[file];
        if self.is_metadata(item) || !history.grows(change) {
            return None;
        }
        let mut state = self.nothing_lost();
        history.shorten(&mut state.files[file], change, history.change(change).old_length);
        Some(self.settle(state))
    }

    /// Lets some more changes survive, with all that they need.
    fn with(&self, mut state: State, items: &[Item]) -> State {
        let mut horizon = 0;
        for &item in items {
            match item {
                Item::Name(index) => state.names[index] = false,
                Item::Change { file, change } => {
                    self.files[file].keep(&mut state.files[file], change);
                    if let Some(creation) = self.creation(self.files[file].id) {
                        state.names[creation] = false;
                    }
                }
            }
        }

        if self.is_ext4() {
            if let Some(last) = state.names.iter().rposition(|is_lost| !is_lost) {
                horizon = self.names[last].stamp + 1;
            }
            horizon = state.files.iter().map(|file| file.horizon).fold(horizon, Stamp::max);
            self.cut_journal(&mut state, horizon);
        } else {
            names::keep_needed(&self.names, &mut state.names);
        }
        self.settle(state)
    }

    /// Returns a state that also loses some bytes of a piece.
    fn without_bytes(&self, mut state: State, file: usize, piece: usize, bytes: Mask) -> State {
        state.files[file].lost[piece] |= bytes;
        self.files[file].settle(&mut state.files[file]);
        state
    }

    /// Returns all changes, the oldest first.
    fn items(&self) -> Vec<Item> {
        let mut items: Vec<_> = (0..self.names.len()).map(Item::Name).collect();
        for (file, history) in self.files.iter().enumerate() {
            items.extend((0..history.steps.len()).map(|change| Item::Change { file, change }));
        }
        items.sort_by_key(|&item| self.stamp(item));
        items
    }

    fn stamp(&self, item: Item) -> Stamp {
        match item {
            Item::Name(index) => self.names[index].stamp,
            Item::Change { file, change } => self.files[file].change(change).stamp,
        }
    }

    fn is_metadata(&self, item: Item) -> bool {
        let Item::Change { file, change } = item else { return true };
        self.files[file].change(change).kind.is_metadata()
    }

    fn has_effect(&self, item: Item) -> bool {
        let Item::Change { file, change } = item else { return true };
        self.is_metadata(item) || !self.files[file].steps[change].pieces.is_empty()
    }

    fn is_ext4(&self) -> bool {
        self.settings.durability == Durability::Ext4
    }
}

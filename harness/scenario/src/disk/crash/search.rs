//! Exhaustive searches: for all states, and for one that has given contents.

use super::history::{FileState, History};
use super::{CrashStates, State};
use crate::disk::mask::Mask;
use crate::disk::ranges::{indices, split};
use crate::disk::{Id, PAGE, SECTOR, Stamp};
use std::collections::{BTreeMap, HashSet};
use std::iter;

impl CrashStates {
    /// Returns one state for each possible outcome, or `None` if there are more than `limit`. It also gives up if the
    /// names and metadata alone can survive in far more ways than that.
    pub fn every(&self, limit: usize) -> Option<Vec<State>> {
        let mut outcomes = HashSet::new();
        let mut every = Vec::new();
        for metadata in self.every_metadata(limit.saturating_mul(METADATA_PER_OUTCOME))? {
            let mut states = vec![metadata];
            for file in 0..self.files.len() {
                if self.exists(&states[0], self.files[file].id) {
                    self.add_lengths(&mut states, file, limit)?;
                    self.add_bytes(&mut states, file, limit)?;
                }
            }
            every.extend(states.into_iter().filter(|state| outcomes.insert(self.outcome(state))));
            if every.len() > limit {
                return None;
            }
        }
        Some(every)
    }

    /// Returns a state that loses just these names, and in which the unsynced files among `files` have these lengths,
    /// and these bytes in their altered pages.
    pub fn find(&self, lost_names: &[Stamp], files: &BTreeMap<Id, Vec<u8>>) -> Option<State> {
        let names: Vec<_> = self.names.iter().map(|name| lost_names.contains(&name.stamp)).collect();
        let start = self.settle(State { names: names.clone(), ..self.nothing_lost() });
        let candidates = self.add_metadata(start, usize::MAX, |state| state.names == names)?;

        candidates.into_iter().filter(|state| state.names == names).find_map(|mut state| {
            for (history, file) in iter::zip(&self.files, &mut state.files) {
                if let Some(contents) = files.get(&history.id) {
                    history.fit(file, contents)?;
                }
            }
            Some(state)
        })
    }

    fn every_metadata(&self, limit: usize) -> Option<Vec<State>> {
        self.add_metadata(self.nothing_lost(), limit, |_| true)
    }

    /// Returns a state, and the wanted ones that lose more names and metadata.
    fn add_metadata(&self, start: State, limit: usize, is_wanted: impl Fn(&State) -> bool) -> Option<Vec<State>> {
        let key = |state: &State| (state.names.clone(), state.files.iter().map(|it| it.horizon).collect::<Vec<_>>());
        let mut seen = HashSet::from([key(&start)]);
        let mut states = vec![start];
        for item in self.items().into_iter().rev().filter(|&item| self.is_metadata(item)) {
            // The first loss in a journal decides all others.
            let count = if self.is_ext4() { 1 } else { states.len() };
            for index in 0..count {
                let mut state = states[index].clone();
                self.lose_metadata(&mut state, item);
                let state = self.settle(state);
                if is_wanted(&state) && seen.insert(key(&state)) {
                    push(&mut states, state, limit)?;
                }
            }
        }
        Some(states)
    }

    /// Adds the variants of some states in which a file is shorter.
    fn add_lengths(&self, states: &mut Vec<State>, file: usize, limit: usize) -> Option<()> {
        let history = &self.files[file];
        // A state grows with the unsynced data, so none is copied unless all fit.
        let mut variants = Vec::new();
        for (index, state) in states.iter().enumerate() {
            let mut lengths = FileState { lost: Vec::new(), ..state.files[file] };
            let mut length = history.length(&lengths);
            while length > 0 {
                lengths.max_length = length - 1;
                let shorter = history.length(&lengths);
                if shorter == length {
                    break;
                }
                length = shorter;
                variants.push((index, lengths.max_length));
                if states.len() + variants.len() > limit {
                    return None;
                }
            }
        }

        for (index, max_length) in variants {
            let mut state = states[index].clone();
            state.files[file].max_length = max_length;
            states.push(state);
        }
        Some(())
    }

    /// Adds the variants of some states in which a file has older bytes.
    ///
    /// Later pieces come first, so that among the states with one outcome we keep the one that can still lose most.
    fn add_bytes(&self, states: &mut Vec<State>, file: usize, limit: usize) -> Option<()> {
        let mut outcomes: HashSet<_> = states.iter().map(|state| self.outcome(state)).collect();
        for (index, piece) in self.files[file].pieces.iter().enumerate().rev() {
            // A surviving truncation may have fixed many bytes, which are not worth trying one by one.
            if states.iter().all(|state| self.without_bytes(state.clone(), file, index, piece.bytes) == *state) {
                continue;
            }
            let units = if self.settings.atomic_sectors || piece.is_new {
                vec![piece.bytes]
            } else {
                piece.bytes.runs(0).flatten().map(|byte| Mask::of(&(byte..byte + 1), 0)).collect()
            };
            for bytes in units {
                for known in 0..states.len() {
                    let state = self.without_bytes(states[known].clone(), file, index, bytes);
                    if state != states[known] && outcomes.insert(self.outcome(&state)) {
                        push(states, state, limit)?;
                    }
                }
            }
        }
        Some(())
    }
}

impl History {
    /// Adds the fewest losses with which the file has these contents, if there are any.
    fn fit(&self, state: &mut FileState, contents: &[u8]) -> Option<()> {
        let length = contents.len() as u64;
        state.max_length = length;
        if self.length(state) != length {
            return None;
        }

        for page in &self.pages {
            loop {
                let bytes = self.read(state, page).unwrap_or_else(|| page.current.clone());
                let mut differences = split(page.offset..length.min(page.offset + PAGE), SECTOR).map(|part| {
                    (part.start, Mask::difference(&bytes[indices(&part, page.offset)], &contents[indices(&part, 0)], 0))
                });
                let Some((sector, wrong)) = differences.find(|(_, wrong)| !wrong.is_empty()) else { break };

                // The latest surviving change of a wrong byte must be lost.
                let culprits = |index: usize| (self.pieces[index].bytes - state.lost[index]) & wrong;
                let index =
                    page.pieces.clone().rfind(|&it| self.pieces[it].sector == sector && !culprits(it).is_empty())?;
                let bytes = culprits(index);
                state.lost[index] |= bytes;
                self.settle(state);
                if state.lost[index] & bytes != bytes {
                    return None;
                }
            }
        }
        Some(())
    }
}

fn push(states: &mut Vec<State>, state: State, limit: usize) -> Option<()> {
    states.push(state);
    (states.len() <= limit).then_some(())
}

/// A bound on the work for metadata without a visible effect, such as a resize to the same length.
const METADATA_PER_OUTCOME: usize = 8;

//! Random states. Each function takes `below`, which returns a random number below its argument.

use super::history::{FileState, History};
use super::{CrashStates, Item, State};
use crate::disk::mask::Mask;
use crate::disk::names;
use crate::disk::ranges::{ALL, Ranges};
use crate::disk::{Id, SECTOR, Stamp};
use std::iter;

struct Dice<'a>(&'a mut dyn FnMut(u64) -> u64);

/// The things that are lost independently of each other.
#[derive(Clone, Copy)]
enum Grain {
    Write,
    Page,
    Sector,
}

impl CrashStates {
    /// Returns a state in one of several styles. Simple ones are frequent, since most bugs need only one loss.
    pub fn random(&self, below: &mut dyn FnMut(u64) -> u64) -> State {
        let dice = &mut Dice(below);
        let items = self.items();
        if items.is_empty() {
            return self.nothing_lost();
        }
        if !self.settings.atomic_sectors
            && dice.one_in(TORN_HEADER_RARITY)
            && let Some(state) = self.torn_header(&items, dice)
        {
            return state;
        }

        // Recovery depends most on the latest changes.
        let choices = if dice.one_in(2) { items.len().min(RECENT_CHANGES) } else { items.len() };
        let index = items.len() - 1 - dice.index(choices);
        let item = items[index];

        match dice.below(10) {
            0 | 1 => self.without(item),
            2 => self.with(self.all_lost(), &[item]),
            3 | 4 => self.random_tear(item, dice),
            5 | 6 => self.ending_at(self.random_tear(item, dice), item, &items[index + 1..]),
            7 => self.scattered(&items, Grain::Write, dice),
            8 => self.scattered(&items, Grain::Page, dice),
            _ => self.scattered(&items, Grain::Sector, dice),
        }
    }

    /// Returns a state as the simulator draws it for a plan without `reordering`: a prefix of the names survives, and
    /// a prefix of each write. `order` gets the lost names, and returns the files in the order of their draws.
    pub fn random_prefix_of_each_write(
        &self,
        below: &mut dyn FnMut(u64) -> u64,
        order: impl FnOnce(&[Stamp]) -> Vec<Id>,
    ) -> State {
        let dice = &mut Dice(below);
        let mut state = self.nothing_lost();
        let kept = dice.index(self.names.len() + 1);
        state.names[kept..].fill(true);

        let lost_names: Vec<_> = self.names[kept..].iter().map(|name| name.stamp).collect();
        let mut is_drawn = vec![false; self.files.len()];
        for id in order(&lost_names) {
            if let Ok(file) = self.files.binary_search_by_key(&id, |history| history.id)
                && !is_drawn[file]
            {
                is_drawn[file] = true;
                state.files[file] = self.files[file].prefix_of_each_write(dice);
            }
        }
        self.settle(state)
    }

    /// Returns a state as fault tests draw it for a plan without `reordering`: each file keeps its first changes,
    /// the first sectors of the next one, and sometimes further sectors within that length.
    pub fn random_prefix_of_changes(&self, below: &mut dyn FnMut(u64) -> u64) -> State {
        let dice = &mut Dice(below);
        let mut state = self.nothing_lost();
        for (history, file) in iter::zip(&self.files, &mut state.files) {
            *file = history.prefix_of_changes(dice);
        }
        if self.is_ext4() {
            self.cut_journal(&mut state, Stamp::MAX);
            self.lose_random_metadata(&mut state, &self.items(), dice);
        } else {
            state.names.fill_with(|| dice.one_in(2));
            names::keep_needed(&self.names, &mut state.names);
        }
        self.settle(state)
    }

    /// Tears the latest write of a header, which programs often take for atomic. All else survives, or nothing else.
    fn torn_header(&self, items: &[Item], dice: &mut Dice<'_>) -> Option<State> {
        let (file, change) = items.iter().rev().find_map(|&item| match item {
            Item::Change { file, change } if self.files[file].is_header(change) => Some((file, change)),
            _ => None,
        })?;
        let tears = self.tears_of(&self.files[file], change);
        let tear = tears.get(dice.index(tears.len().clamp(1, COARSE_TEARS)))?;
        Some(if dice.one_in(2) { self.torn(file, change, tear) } else { self.torn_alone(file, change, tear) })
    }

    /// Tears a change, or loses it if it cannot be torn.
    fn random_tear(&self, item: Item, dice: &mut Dice<'_>) -> State {
        let Item::Change { file, change } = item else { return self.without(item) };
        let history = &self.files[file];
        let range = history.change(change).range.start..history.steps[change].end;
        if !self.settings.atomic_sectors && !range.is_empty() && dice.one_in(2) {
            let offset = range.start + dice.below(range.end - range.start);
            let mut state = self.nothing_lost();
            history.lose(&mut state.files[file], change, &(offset..u64::MAX));
            if history.grows(change) && dice.one_in(2) {
                history.shorten(&mut state.files[file], change, offset);
            }
            return self.settle(state);
        }

        let tears = self.tears_of(history, change);
        if tears.is_empty() {
            return self.without_length(item).unwrap_or_else(|| self.without(item));
        }
        self.torn(file, change, &tears[dice.index(tears.len())])
    }

    /// Loses all changes after one, as a disk does that keeps their order.
    fn ending_at(&self, mut state: State, last: Item, later: &[Item]) -> State {
        for &item in later {
            self.lose(&mut state, item);
        }
        for file in &mut state.files {
            file.horizon = file.horizon.min(self.stamp(last) + 1);
        }
        self.settle(state)
    }

    fn scattered(&self, items: &[Item], grain: Grain, dice: &mut Dice<'_>) -> State {
        let mut state = self.nothing_lost();
        let rarity = 2 << dice.below(3);
        for _ in 0..if self.is_ext4() { 1 } else { MAX_METADATA_LOSSES } {
            self.lose_random_metadata(&mut state, items, dice);
        }

        for (history, file) in iter::zip(&self.files, &mut state.files) {
            history.scatter(file, grain, rarity, dice);
            if dice.one_in(3) {
                let change = dice.index(history.steps.len());
                let end = history.steps[change].end;
                file.max_length = end - dice.below(end.saturating_sub(history.change(change).old_length) + 1);
            }
        }
        self.settle(state)
    }

    /// Loses one directory operation or metadata change, half of the time.
    fn lose_random_metadata(&self, state: &mut State, items: &[Item], dice: &mut Dice<'_>) {
        let metadata: Vec<_> = items.iter().copied().filter(|&item| self.is_metadata(item)).collect();
        if !metadata.is_empty() && dice.one_in(2) {
            self.lose_metadata(state, metadata[dice.index(metadata.len())]);
        }
    }
}

impl History {
    /// Loses one in `rarity` of the writes, or gives as many pages or sectors an older version.
    fn scatter(&self, state: &mut FileState, grain: Grain, rarity: u64, dice: &mut Dice<'_>) {
        match grain {
            Grain::Write => {
                for change in 0..self.steps.len() {
                    if self.change(change).kind.is_write() && dice.one_in(rarity) {
                        self.lose(state, change, &ALL);
                    }
                }
            }
            Grain::Page => {
                for page in &self.pages {
                    if dice.one_in(rarity) {
                        let first = self.pieces[page.pieces.start + dice.index(page.pieces.len())].change;
                        for index in page.pieces.clone().filter(|&index| self.pieces[index].change >= first) {
                            state.lost[index] = Mask::ALL;
                        }
                    }
                }
            }
            Grain::Sector => state.lost.fill_with(|| if dice.one_in(rarity) { Mask::ALL } else { Mask::NONE }),
        }
    }

    fn prefix_of_each_write(&self, dice: &mut Dice<'_>) -> FileState {
        let mut state = FileState { horizon: Stamp::MAX, ..self.all_lost() };
        let mut kept = Vec::new();
        for (index, step) in self.steps.iter().enumerate() {
            let change = self.change(index);
            let mut range = change.range.clone();
            if dice.one_in(2) {
                if !change.kind.is_write() {
                    state.horizon = change.stamp;
                    break;
                }
                range.end = range.start + dice.below((range.end - range.start).max(1));
            }
            if step.sets_length {
                state.max_length = step.end;
            } else if !range.is_empty() {
                state.max_length = state.max_length.max(range.end);
            }
            kept.push(range);
        }

        // A byte has the value of its last surviving write, even if that has only repeated a lost one.
        let mut written = Ranges::default();
        for (step, range) in iter::zip(&self.steps, kept).rev() {
            written.insert(range);
            for &index in &step.pieces {
                let sector = self.pieces[index].sector;
                for part in written.within(sector..sector + SECTOR) {
                    state.lost[index] = state.lost[index] - Mask::of(&part, sector);
                }
            }
        }
        state
    }

    fn prefix_of_changes(&self, dice: &mut Dice<'_>) -> FileState {
        let mut state = self.nothing_lost();
        let count = self.steps.len();
        let can_tear = |&index: &usize| self.change(index).kind.is_write() && self.steps[index].pieces.len() > 1;
        let mut next = dice.index(count + 1);
        // Few small writes cross the border of a sector, but those are the ones that writeback tears.
        if dice.one_in(2) {
            next = (next..count).find(can_tear).unwrap_or(next);
        }
        if next == count {
            return state;
        }

        let mut offset = 0;
        if can_tear(&next) && !dice.one_in(4) {
            let pieces = &self.steps[next].pieces[1..];
            offset = self.pieces[pieces[dice.index(pieces.len())]].sector;
        }
        self.shorten(&mut state, next, self.change(next).old_length.max(offset));
        self.lose(&mut state, next, &(offset..u64::MAX));
        for later in next + 1..count {
            self.lose(&mut state, later, &ALL);
        }

        if dice.one_in(2) {
            for page in &self.pages {
                let surviving = dice.below(1 << u8::BITS);
                for index in page.pieces.clone() {
                    if surviving >> self.pieces[index].index_in_page() & 1 == 1 {
                        state.lost[index] = Mask::NONE;
                    }
                }
            }
        }
        state
    }
}

impl Dice<'_> {
    fn below(&mut self, end: u64) -> u64 {
        self.0(end)
    }

    fn index(&mut self, count: usize) -> usize {
        self.below(count as u64) as usize
    }

    fn one_in(&mut self, times: u64) -> bool {
        self.below(times) == 0
    }
}

/// One crash in this many tears a header, if there is one and sectors are not atomic.
const TORN_HEADER_RARITY: u64 = 2;
/// The number of its first tears among which it chooses. They lie between the changed fields.
const COARSE_TEARS: usize = 24;
const RECENT_CHANGES: usize = 4;
const MAX_METADATA_LOSSES: usize = 3;

//! States in which one write is torn.

use super::history::History;
use super::{CrashStates, Item, State};
use crate::disk::ranges::Ranges;
use crate::disk::{PAGE, SECTOR};
use std::collections::VecDeque;
use std::iter;
use std::ops::Range;

/// The way in which a write is torn.
#[derive(Clone, Debug)]
pub(super) enum Tear {
    /// A range keeps its old bytes, which are zeros for an append.
    Without(Range<u64>),
    /// Only a range gets its new bytes.
    Only(Range<u64>),
    /// The file ends at this offset.
    Short(u64),
}

impl CrashStates {
    /// Returns states in which one write is torn, and as much else as possible survives. The writes take turns, the
    /// latest first, and each begins with its coarsest tears.
    ///
    /// Overwrites within one sector get half of the turns. They tend to be headers, on which all else depends. Each
    /// of their tears also comes with all other changes lost, which leaves intact what the old header refers to.
    pub fn tears(&self) -> impl Iterator<Item = State> {
        let changes = self.items().into_iter().rev().filter_map(|item| match item {
            Item::Change { file, change } => Some((file, change)),
            Item::Name(_) => None,
        });
        let (headers, others): (Vec<_>, Vec<_>) =
            changes.partition(|&(file, change)| self.files[file].is_header(change));

        let states = move |(file, change): (usize, usize)| {
            let history = &self.files[file];
            let has_others = self.names.len() + self.files.len() > 1 || history.steps.len() > 1;
            self.tears_of(history, change).into_iter().flat_map(move |tear| {
                let mut states = vec![self.torn(file, change, &tear)];
                if has_others && history.is_header(change) {
                    states.push(self.torn_alone(file, change, &tear));
                }
                states
            })
        };
        take_turns([headers, others].into_iter().map(move |group| take_turns(group.into_iter().map(states))))
    }

    pub(super) fn torn(&self, file: usize, change: usize, tear: &Tear) -> State {
        self.with_tear(self.nothing_lost(), file, change, tear)
    }

    /// Returns the state in which a write is torn, and as little else as possible survives.
    pub(super) fn torn_alone(&self, file: usize, change: usize, tear: &Tear) -> State {
        self.with_tear(self.with(self.all_lost(), &[Item::Change { file, change }]), file, change, tear)
    }

    fn with_tear(&self, mut state: State, file: usize, change: usize, tear: &Tear) -> State {
        let history = &self.files[file];
        let losses = &mut state.files[file];
        match tear {
            Tear::Without(range) => history.lose(losses, change, range),
            Tear::Only(range) => {
                history.lose(losses, change, &(0..range.start));
                history.lose(losses, change, &(range.end..u64::MAX));
            }
            Tear::Short(length) => history.shorten(losses, change, *length),
        }
        self.settle(state)
    }

    pub(super) fn tears_of(&self, history: &History, change: usize) -> Vec<Tear> {
        if !history.change(change).kind.is_write() {
            return Vec::new();
        }
        let pieces = || history.steps[change].pieces.iter().map(|&index| &history.pieces[index]);
        let divisible = || pieces().filter(|piece| !piece.is_new);

        let mut pages: Vec<_> = pieces().map(|piece| piece.sector / PAGE * PAGE).map(|at| at..at + PAGE).collect();
        pages.dedup();
        let sectors = divisible().map(|piece| piece.sector..piece.sector + SECTOR).collect();
        let mut levels = vec![pages, sectors];

        if !self.settings.atomic_sectors {
            let mut runs = Ranges::default();
            for run in divisible().flat_map(|piece| piece.bytes.runs(piece.sector)) {
                runs.insert(run);
            }
            let runs = runs.into_vec();
            let parts = runs.iter().flat_map(divide).collect();
            levels.extend([runs, parts]);
        }

        let growth = history.change(change).old_length..history.steps[change].end;
        let tears = levels.iter().map(|parts| tears_between(parts, &growth).into_iter());
        if history.is_header(change) { tears.flatten().collect() } else { take_turns(tears).collect() }
    }
}

impl History {
    /// Returns whether a change alters one sector in place, and is either small or at the start of the file.
    pub(super) fn is_header(&self, change: usize) -> bool {
        let range = &self.change(change).range;
        let is_small = range.end.saturating_sub(range.start) <= SECTOR;
        self.steps[change].pieces.len() == 1 && !self.grows(change) && (is_small || range.start == 0)
    }
}

/// Returns the tears at the borders between the parts of a write. `growth` is the range that it has appended.
/// All holes but the first come after the prefixes and suffixes.
fn tears_between(parts: &[Range<u64>], growth: &Range<u64>) -> Vec<Tear> {
    let mut tears = Vec::new();
    let mut holes = Vec::new();
    for index in spread(1..parts.len()) {
        let part = &parts[index];
        tears.extend([Tear::Without(part.start..u64::MAX), Tear::Without(0..part.start)]);
        if growth.contains(&part.start) {
            tears.push(Tear::Short(part.start));
        }
        if index + 1 < parts.len() {
            let list = if index == 1 { &mut tears } else { &mut holes };
            list.extend([Tear::Without(part.clone()), Tear::Only(part.clone())]);
        }
    }
    tears.extend(holes);
    tears
}

/// Splits a run after its first byte, in its middle, and before its last byte.
fn divide(run: &Range<u64>) -> Vec<Range<u64>> {
    let mut borders = [run.start, run.start + 1, run.start.midpoint(run.end), run.end - 1, run.end];
    borders.sort_unstable();
    borders.windows(2).map(|pair| pair[0]..pair[1]).filter(|part| !part.is_empty()).collect()
}

/// Returns the first index, the last one, and then the middles of ever smaller gaps.
fn spread(mut indices: Range<usize>) -> Vec<usize> {
    let mut order: Vec<_> = [indices.next(), indices.next_back()].into_iter().flatten().collect();
    let mut gaps = VecDeque::from([indices]);
    while let Some(gap) = gaps.pop_front() {
        if !gap.is_empty() {
            let middle = gap.start.midpoint(gap.end);
            order.push(middle);
            gaps.extend([gap.start..middle, middle + 1..gap.end]);
        }
    }
    order
}

/// Returns the first item of each sequence, then the second of each, and so on.
fn take_turns<I: Iterator>(sequences: impl Iterator<Item = I>) -> impl Iterator<Item = I::Item> {
    let mut unstarted = sequences.fuse();
    let mut started = VecDeque::new();
    iter::from_fn(move || {
        loop {
            let mut sequence = unstarted.next().or_else(|| started.pop_front())?;
            if let Some(item) = sequence.next() {
                started.push_back(sequence);
                return Some(item);
            }
        }
    })
}

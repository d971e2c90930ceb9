//! Extension: sequencers, which are lock generations (rule 9 of the README).

use super::{Bug, LockTable, MOST_GENERATIONS, Mode, State, of_generation, of_mode, place};
use proofmark_model_parts::mutate;

impl LockTable {
    /// Rule 9: a holding begins a new generation if the key has no other holder, or if its mode conflicts with any mode
    /// that was granted in the current generation. Otherwise it gets the current generation.
    ///
    /// `s` is the state before the holding begins.
    pub(super) fn assign_sequencer(&self, s: &State, after: &mut State, o: usize, k: usize, mode: Mode) {
        let current = s.generation(k);
        let next = current.map_or(0, |current| (current + 1).min(MOST_GENERATIONS));

        let is_alone = self.others(s, o, k).next().is_none();
        let is_in_generation = |other: &&Mode| s.last.get(of_mode(k, **other)) == current;
        let mut conflicts = Mode::ALL.iter().filter(is_in_generation).any(|other| !mode.is_compatible(*other));
        mutate!(self, JoinerKeepsGeneration => conflicts = false);

        let mut sequencer = if is_alone || conflicts { next } else { current.unwrap_or(next) };
        mutate!(self, ConversionKeepsSequencer => sequencer = s.sequencer.get(place(o, k)).unwrap_or(sequencer));
        mutate!(self, EntryForgets if is_alone && s.waiters[k].is_empty() => sequencer = 0);

        after.sequencer = s.sequencer.with(place(o, k), Some(sequencer));
        after.last = s.last.with(of_mode(k, mode), s.last.get(of_mode(k, mode)).max(Some(sequencer)));
        if is_alone {
            after.fresh.insert(of_generation(k, sequencer));
        }
    }
}

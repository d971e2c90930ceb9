//! Varies the mix of generated actions between walks, and between the phases of a walk.
//!
//! With a fixed mix, a structure stays near one size. So each phase rejects most draws of some kinds (Groce et al.,
//! *Swarm Testing*, 2012): one phase fills the structure, and the next may drain it.
//!
//! A step in a full or empty structure needs dozens of draws if the model disables the favoured kinds. The phase still
//! goes on, since some bugs need many steps there.

use super::generator::Source;
use super::kinds::{KindNames, kind_name};
use fastrand::Rng;
use proofmark_check::{AnyAction, AnyModel, AnyState};
use proofmark_vocabulary::Describe;

/// The draws of one walk, and its preferences.
pub(super) struct Swarm<'a> {
    source: Box<dyn Source + 'a>,
    rng: Rng,
    mix: Mix,
    /// Number of steps until the next phase.
    steps_left: usize,
    kinds: KindNames,
    /// A random number from 0 to 1 for each kind that the phase has met, and the highest of them.
    likings: Vec<Option<f32>>,
    highest_liking: f32,
    /// The liking below which the phase avoids a kind.
    threshold: f32,
    /// Number of draws that the current step has rejected.
    rejected: usize,
    /// The seeds of the walk's actions, if it tends to repeat them. A wide strategy rarely draws a value twice.
    seeds: Option<Vec<u64>>,
}

/// An action that the phase has not rejected.
pub(super) struct Drawn<'a> {
    pub(super) action: AnyAction,
    /// The name of its kind.
    pub(super) kind: &'a str,
}

#[derive(Clone, Copy)]
enum Mix {
    /// The strategy's own.
    Unchanged,
    /// That of a single phase, in which a structure can grow very large.
    Steady,
    Phases,
}

impl<'a> Swarm<'a> {
    pub(super) fn new(source: Box<dyn Source + 'a>, mut rng: Rng) -> Self {
        let mix = match rng.u32(..8) {
            0 => Mix::Unchanged,
            1 => Mix::Steady,
            _ => Mix::Phases,
        };
        let seeds = if rng.f32() < REPEATING_WALKS { Some(Vec::new()) } else { None };
        Self {
            source,
            rng,
            mix,
            steps_left: 0,
            kinds: KindNames::default(),
            likings: Vec::new(),
            highest_liking: 0.0,
            threshold: 0.0,
            rejected: 0,
            seeds,
        }
    }

    /// Notes that a step begins in a state, and with it perhaps a phase.
    pub(super) fn begin_step(&mut self, state: &AnyState) {
        self.source.set_state(state);
        self.rejected = 0;
        if self.steps_left == 0 {
            self.likings.clear();
            self.highest_liking = 0.0;
            self.threshold = THRESHOLDS[self.rng.usize(..THRESHOLDS.len())];
            // Phases of twice the length are half as frequent.
            self.steps_left = MIN_PHASE << self.rng.u32(..).trailing_zeros().min(MAX_DOUBLINGS);
        }
        if matches!(self.mix, Mix::Phases) {
            self.steps_left -= 1;
        }
    }

    /// Returns an action, unless the strategy gives up.
    pub(super) fn draw(&mut self, model: &AnyModel) -> Option<Drawn<'_>> {
        let has_kinds_in_text = model.action_kinds().is_empty();
        loop {
            let seed = match &self.seeds {
                Some(seeds) if !seeds.is_empty() && self.rng.f32() < REPEATED_DRAWS => {
                    seeds[self.rng.usize(..seeds.len())]
                }
                _ => self.rng.u64(..),
            };
            let text = self.source.draw(seed)?;
            let known = if has_kinds_in_text { self.kinds.recognise(text) } else { None };
            let mut taken = None;
            let kind =
                known.unwrap_or_else(|| self.kinds.insert(kind_name(model, taken.insert(self.source.take_action()))));

            // The state may allow only the avoided kinds.
            if !matches!(self.mix, Mix::Unchanged)
                && self.rejected < MAX_REJECTED
                && self.is_avoided(kind)
                && self.rng.f32() >= KEPT_DRAWS
            {
                self.rejected += 1;
                continue;
            }

            if let Some(seeds) = &mut self.seeds {
                seeds.push(seed);
            }
            let action = taken.unwrap_or_else(|| self.source.take_action());
            return Some(Drawn { action, kind: self.kinds.get(kind) });
        }
    }

    /// Returns whether the phase avoids a kind. It never avoids its favourite, so one is left.
    fn is_avoided(&mut self, kind: usize) -> bool {
        if self.likings.len() <= kind {
            self.likings.resize(kind + 1, None);
        }
        let liking = *self.likings[kind].get_or_insert_with(|| {
            let liking = self.rng.f32();
            self.highest_liking = self.highest_liking.max(liking);
            liking
        });
        liking < self.threshold && liking < self.highest_liking
    }
}

/// Phases have from 16 to 2,048 steps.
const MIN_PHASE: usize = 16;
const MAX_DOUBLINGS: u32 = 7;
/// Shares of the kinds that a phase avoids.
const THRESHOLDS: [f32; 2] = [0.3, 0.7];
/// Share of the draws of an avoided kind that are kept, and the number of draws that a step may reject.
const KEPT_DRAWS: f32 = 0.02;
const MAX_REJECTED: usize = 16;
/// Share of the walks that repeat their actions, and of their draws that do.
const REPEATING_WALKS: f32 = 0.25;
const REPEATED_DRAWS: f32 = 0.25;

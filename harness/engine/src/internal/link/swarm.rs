//! Varies the mix of generated actions between walks, and between the phases of a walk.
//!
//! With a fixed mix, a structure stays near one size. So each phase rejects most draws of some kinds (Groce et al.,
//! *Swarm Testing*, 2012): one phase fills the structure, and the next may drain it.

use super::generator::{self, Generator, Origin};
use super::kinds::kind_name;
use fastrand::Rng;
use proofmark_check::{AnyAction, AnyModel, AnyState};

/// The preferences of one walk.
pub(super) struct Swarm {
    rng: Rng,
    /// Number of phases of the walk; 0 if it keeps the strategy's own mix.
    phases: usize,
    /// The kinds that the phase has met.
    kinds: Vec<Preference>,
    /// The liking below which the phase avoids a kind.
    threshold: f32,
    /// Number of draws that the current step has rejected.
    rejected: usize,
    /// The seeds of the walk's actions, if it tends to repeat them. A wide strategy rarely draws a value twice.
    seeds: Option<Vec<u64>>,
}

struct Preference {
    kind: String,
    /// A random number from 0 to 1.
    liking: f32,
}

impl Swarm {
    pub(super) fn new(mut rng: Rng) -> Self {
        let phases = rng.usize(..=MAX_PHASES);
        let seeds = if rng.f32() < REPEATING_WALKS { Some(Vec::new()) } else { None };
        Self { rng, phases, kinds: Vec::new(), threshold: 0.0, rejected: 0, seeds }
    }

    /// Notes that a step of a walk with this length begins.
    pub(super) fn begin_step(&mut self, step: usize, length: usize) {
        self.rejected = 0;
        if self.phases > 0 && step.is_multiple_of(length.div_ceil(self.phases)) {
            self.kinds.clear();
            self.threshold = THRESHOLDS[self.rng.usize(..THRESHOLDS.len())];
        }
    }

    /// Returns an action with the name of its kind, unless the strategy gives up.
    pub(super) fn draw(
        &mut self,
        generator: &dyn Generator,
        model: &AnyModel,
        state: &AnyState,
    ) -> Option<(AnyAction, String)> {
        loop {
            let seed = match &self.seeds {
                Some(seeds) if !seeds.is_empty() && self.rng.f32() < REPEATED_DRAWS => {
                    seeds[self.rng.usize(..seeds.len())]
                }
                _ => self.rng.u64(..),
            };
            let action = generator.draw(state, seed)?.current();
            let kind = kind_name(model, &action);
            // The state may allow only the avoided kinds.
            if self.phases > 0 && self.rejected < MAX_REJECTED && self.is_avoided(&kind) && self.rng.f32() >= KEPT_DRAWS
            {
                self.rejected += 1;
                continue;
            }

            if let Some(seeds) = &mut self.seeds {
                seeds.push(seed);
            }
            return Some((generator::with_origin(action, Origin::of_seed(seed)), kind));
        }
    }

    /// Returns whether the phase avoids a kind. It never avoids its favourite, so one is left.
    fn is_avoided(&mut self, kind: &str) -> bool {
        let known = self.kinds.iter().find(|known| known.kind == kind).map(|known| known.liking);
        let liking = known.unwrap_or_else(|| self.rng.f32());
        if known.is_none() {
            self.kinds.push(Preference { kind: kind.to_owned(), liking });
        }
        liking < self.threshold && self.kinds.iter().any(|other| other.liking > liking)
    }
}

const MAX_PHASES: usize = 3;
/// Shares of the kinds that a phase avoids.
const THRESHOLDS: [f32; 2] = [0.3, 0.7];
/// Share of the draws of an avoided kind that are kept, and the number of draws that a step may reject.
const KEPT_DRAWS: f32 = 0.02;
const MAX_REJECTED: usize = 16;
/// Share of the walks that repeat their actions, and of their draws that do.
const REPEATING_WALKS: f32 = 0.25;
const REPEATED_DRAWS: f32 = 0.25;

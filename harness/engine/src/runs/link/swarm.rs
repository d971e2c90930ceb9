//! Varies the mix of generated actions between walks, and between the phases of a walk.
//!
//! With a fixed mix, a structure stays near one size. So each phase rejects most draws of some kinds (Groce et al.,
//! *Swarm Testing*, 2012): one phase fills the structure, and the next may drain it.

use super::generator::{self, Origin, Source};
use super::kinds::read_kind_name;
use fastrand::Rng;
use proofmark_check::{AnyAction, AnyModel};

/// The preferences of one walk.
pub(super) struct Swarm {
    rng: Rng,
    mix: Mix,
    /// Number of steps until the next phase.
    steps_left: usize,
    /// The kinds that the phase has met.
    kinds: Vec<Preference>,
    /// The liking below which the phase avoids a kind.
    threshold: f32,
    /// The kind of the last draw.
    kind: String,
    /// Number of draws that the current step has rejected.
    rejected: usize,
    /// The seeds of the walk's actions, if it tends to repeat them. A wide strategy rarely draws a value twice.
    seeds: Option<Vec<u64>>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Mix {
    /// The strategy's own.
    Unchanged,
    /// That of a single phase, in which a structure can grow very large.
    Steady,
    Phases,
}

struct Preference {
    kind: String,
    /// A random number from 0 to 1.
    liking: f32,
}

impl Swarm {
    pub(super) fn new(mut rng: Rng) -> Self {
        let mix = match rng.u32(..8) {
            0 => Mix::Unchanged,
            1 => Mix::Steady,
            _ => Mix::Phases,
        };
        let seeds = if rng.f32() < REPEATING_WALKS { Some(Vec::new()) } else { None };
        Self { rng, mix, steps_left: 0, kinds: Vec::new(), threshold: 0.0, kind: String::new(), rejected: 0, seeds }
    }

    /// Notes that a step begins, and with it perhaps a phase.
    pub(super) fn begin_step(&mut self) {
        self.rejected = 0;
        if self.steps_left == 0 {
            self.kinds.clear();
            self.threshold = THRESHOLDS[self.rng.usize(..THRESHOLDS.len())];
            // Phases of twice the length are half as frequent.
            self.steps_left = MIN_PHASE << self.rng.u32(..).trailing_zeros().min(MAX_DOUBLINGS);
        }
        if self.mix == Mix::Phases {
            self.steps_left -= 1;
        }
    }

    /// Returns an action with the name of its kind, unless the strategy gives up.
    pub(super) fn draw(&mut self, source: &Source<'_>, model: &AnyModel) -> Option<(AnyAction, &str)> {
        loop {
            let seed = match &self.seeds {
                Some(seeds) if !seeds.is_empty() && self.rng.f32() < REPEATED_DRAWS => {
                    seeds[self.rng.usize(..seeds.len())]
                }
                _ => self.rng.u64(..),
            };
            let action = source(seed)?;
            read_kind_name(model, &action, &mut self.kind);
            // The state may allow only the avoided kinds.
            if self.mix != Mix::Unchanged
                && self.rejected < MAX_REJECTED
                && self.is_avoided()
                && self.rng.f32() >= KEPT_DRAWS
            {
                self.rejected += 1;
                continue;
            }

            if let Some(seeds) = &mut self.seeds {
                seeds.push(seed);
            }
            return Some((generator::with_origin(action, Origin::of_seed(seed)), &self.kind));
        }
    }

    /// Returns whether the phase avoids the kind of the last draw. It never avoids its favourite, so one is left.
    fn is_avoided(&mut self) -> bool {
        let known = self.kinds.iter().find(|known| known.kind == self.kind).map(|known| known.liking);
        let liking = known.unwrap_or_else(|| self.rng.f32());
        if known.is_none() {
            self.kinds.push(Preference { kind: self.kind.clone(), liking });
        }
        liking < self.threshold && self.kinds.iter().any(|other| other.liking > liking)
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

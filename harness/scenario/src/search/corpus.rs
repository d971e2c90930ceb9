//! Remembers the plans that have reached something new, and varies them.
//!
//! A deterministic run is the same up to the first fault that differs. So a plan leads back to any moment of its run,
//! and new faults can hit that moment to the millisecond. The result is an ordinary plan with fixed times.

use crate::nemesis::Window;
use crate::odds::{self, Source};
use crate::{Nemesis, Plan, Rng};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The plans that are worth varying. The same calls in the same order give the same variations.
pub struct Corpus {
    rng: Rng,
    /// The situations in which the system serves its clients without a fault.
    steady: BTreeMap<u64, Situation>,
    /// All other situations.
    unsettled: BTreeMap<u64, Situation>,
    /// The closest handovers. Invariant: their plans have different seeds, so that one family cannot fill it.
    near_misses: Vec<NearMiss>,
}

/// A run that has passed.
pub struct Observation {
    /// The generator for its hosts.
    pub nemesis: Nemesis,
    /// The plan that repeats it.
    pub plan: Plan,
    /// A window for each situation that it has reached. The tool chooses the numbers that identify situations.
    pub windows: BTreeMap<u64, Window>,
    /// The handover with the smallest gap.
    pub handover: Option<Handover>,
}

/// A change of the server that answers the clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Handover {
    /// The time of the new leader's first answer.
    pub time_ms: u64,
    /// The time since the last request that the old leader has served. Negative if both have served at once.
    pub gap_ms: i64,
}

/// A plan that is derived from an earlier one.
#[derive(Debug, PartialEq, Eq)]
pub struct Variation {
    /// The plan, which has the seed of the earlier one.
    pub plan: Plan,
    /// The time before which its run shows nothing new.
    pub changed_ms: u64,
}

struct Parent {
    nemesis: Nemesis,
    plan: Plan,
}

#[derive(Default)]
struct Situation {
    /// Number of runs that have reached it or have been aimed at it.
    visits: u64,
    /// Invariant: one to `MAX_SAMPLES`.
    samples: Vec<Sample>,
}

struct Sample {
    parent: Arc<Parent>,
    window: Window,
}

struct NearMiss {
    parent: Arc<Parent>,
    handover: Handover,
    /// Number of variations since the gap has last become smaller.
    attempts: u64,
}

impl Corpus {
    /// Takes note of a run.
    pub fn add(&mut self, Observation { nemesis, plan, windows, handover }: Observation) {
        // A strike needs time to take effect.
        let reserve_ms = (2 * nemesis.timeout_ms).min(nemesis.duration_ms / 2);
        let end_ms = plan.duration_ms.min(nemesis.duration_ms - reserve_ms);
        let parent = Arc::new(Parent { nemesis, plan });

        for (key, window) in windows.into_iter().filter(|(_, window)| window.time_ms < end_ms) {
            let situations = if window.is_steady { &mut self.steady } else { &mut self.unsettled };
            situations.entry(key).or_default().add(Sample { parent: Arc::clone(&parent), window }, &mut self.rng);
        }
        if let Some(handover) = handover {
            self.add_near_miss(NearMiss { parent, handover, attempts: 0 });
        }
    }

    /// Returns the number of situations that the runs have reached.
    pub fn situations(&self) -> usize {
        self.steady.len() + self.unsettled.len()
    }

    /// Returns the next variation, or `None` if no run has had a window.
    pub fn vary(&mut self) -> Option<Variation> {
        let rng = &mut self.rng;
        let source = rng.choose(odds::SOURCES);
        if source == Source::NearMiss
            && let Some(closest) = self.near_misses.iter_mut().min_by_key(|miss| miss.rank())
        {
            closest.attempts += 1;
            let Parent { nemesis, plan } = &*closest.parent;
            let time_ms = closest.handover.time_ms;
            let changed_ms = time_ms.saturating_sub(nemesis.timeout_ms);
            return Some(Variation { plan: nemesis.nudge(plan, time_ms, rng), changed_ms });
        }

        let is_steady =
            self.unsettled.is_empty() || matches!(source, Source::Steady | Source::Timer) && !self.steady.is_empty();
        let situations = if is_steady { &mut self.steady } else { &mut self.unsettled };
        let mut keys: Vec<_> = situations.keys().copied().collect();
        let is_timed = |key: &u64| situations[key].samples[0].window.is_timed;
        if source == Source::Timer && keys.iter().any(is_timed) {
            keys.retain(is_timed);
        }

        // Most rare situations of a steady system are coincidences, which only long runs have.
        let rank = |key: &&u64| if is_steady { u64::MAX - situations[key].visits } else { situations[key].visits };
        let candidates = if is_steady { CANDIDATES } else { CANDIDATES_FOR_RARITY };
        let key = (0..candidates).filter_map(|_| rng.pick(&keys)).min_by_key(rank)?;
        let situation = situations.get_mut(key)?;
        situation.visits += 1;

        // An early window makes a short run.
        let samples = (0..CANDIDATES).filter_map(|_| rng.pick(&situation.samples));
        let Sample { parent, window } = samples.min_by_key(|sample| sample.window.time_ms)?;
        Some(Variation { plan: parent.nemesis.strike(&parent.plan, window, rng), changed_ms: window.time_ms })
    }

    fn add_near_miss(&mut self, new: NearMiss) {
        match self.near_misses.iter_mut().find(|known| known.parent.plan.seed == new.parent.plan.seed) {
            Some(known) if new.handover.gap_ms < known.handover.gap_ms => *known = new,
            Some(_) => {}
            None => self.near_misses.push(new),
        }
        self.near_misses.sort_by_key(NearMiss::rank);
        self.near_misses.truncate(MAX_NEAR_MISSES);
    }
}

impl Default for Corpus {
    fn default() -> Self {
        Self { rng: Rng::of(0, &[]), steady: BTreeMap::new(), unsettled: BTreeMap::new(), near_misses: Vec::new() }
    }
}

impl Situation {
    fn add(&mut self, sample: Sample, rng: &mut Rng) {
        self.visits += 1;
        if self.samples.len() < MAX_SAMPLES {
            self.samples.push(sample);
            return;
        }
        let old = &mut self.samples[rng.below(MAX_SAMPLES as u64) as usize];
        if sample.window.time_ms < old.window.time_ms || rng.chance(odds::LATER_SAMPLE) {
            *old = sample;
        }
    }
}

impl NearMiss {
    /// Returns the gap, with a penalty for the attempts that have not reduced it. The lowest rank is varied first.
    fn rank(&self) -> i64 {
        let penalty_ms = self.attempts * self.parent.nemesis.timeout_ms / ATTEMPTS_PER_TIMEOUT;
        self.handover.gap_ms.saturating_add_unsigned(penalty_ms)
    }
}

/// Number of random candidates of which the best is taken.
const CANDIDATES: usize = 4;
/// The same for the rarest situation. With more, common ones such as elections would hardly be varied.
const CANDIDATES_FOR_RARITY: usize = 2;
const MAX_SAMPLES: usize = 8;
const MAX_NEAR_MISSES: usize = 64;
/// Number of futile attempts that count like a gap of one timeout.
const ATTEMPTS_PER_TIMEOUT: u64 = 100;

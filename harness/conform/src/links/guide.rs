//! Chooses simulated runs by coverage. `harness/conform/README.md` has measurements.
//!
//! As in Go-Explore (Ecoffet et al., 2021), the search keeps the shortest known way to each feature, and returns most
//! often to the features that few runs have shown.
//!
//! The feature of a step consists of the enum variants in its event and its outputs, and whether it made records
//! durable. Variants are read through a derived `Hash`. Numbers are ignored, so nothing leads to a bug in arithmetic.
//!
//! Half of all runs are forks, which replay a kept run up to its feature and continue with another seed. Faults are up
//! to four times as frequent as usual, and most runs end soon after them. Much of the gain comes from these shorter
//! runs, not from the forks.
//!
//! The search is deterministic with any number of threads. A run has no seed of its own, so a divergence is reproduced
//! by repeating the search up to that run.

use super::{Link, Links, Plan};
use crate::sim::{Course, Fork, SimRng};
use foldhash::fast::{FixedState, FoldHasher};
use proofmark_check::Watch;
use proofmark_check::internal::compact;
use proofmark_input::names::InputError;
use std::collections::BTreeMap;
use std::hash::{BuildHasher, Hash, Hasher};

/// The features of a run, each with the number of events up to its first occurrence.
pub(crate) type Features = BTreeMap<u64, u64>;

/// The state of a search.
pub(super) struct Guide {
    rng: SimRng,
    /// The features in the order of their discovery, which does not depend on their hashes.
    kept: Vec<Kept>,
    places: BTreeMap<u64, usize>,
    runs: u64,
}

/// The shortest known way to a feature.
struct Kept {
    course: Course,
    events: u64,
    /// Number of runs that showed the feature or were forked at it.
    visits: u64,
}

impl Guide {
    pub(super) fn new(seed: u64) -> Self {
        Self { rng: SimRng::of(seed, "guide"), kept: Vec::new(), places: BTreeMap::new(), runs: 0 }
    }

    /// Returns the next runs, which can be made in parallel. Batches start small, since a run cannot profit from the
    /// others of its batch.
    pub(super) fn batch(&mut self) -> Vec<Course> {
        (0..(self.runs / 16).clamp(4, 32)).map(|_| self.choose()).collect()
    }

    fn choose(&mut self) -> Course {
        let (seed, ends_early) = (self.rng.below(u64::MAX), !self.runs.is_multiple_of(WHOLE_RUNS));
        self.runs += 1;
        let place = if self.rng.per_mille(500) { self.rare_feature() } else { None };
        let course = if let Some(place) = place {
            let kept = &mut self.kept[place];
            kept.visits += 1;
            kept.course.forked(Fork { events: kept.events, seed })
        } else {
            // Consecutive seeds often have similar constants.
            Course::of(self.rng.below(1 << 32)).forked(Fork { events: 0, seed })
        };
        Course { ends_early, ..course }
    }

    /// Draws a feature, with a weight that is the inverse square of its visits.
    fn rare_feature(&mut self) -> Option<usize> {
        let weight = |kept: &Kept| ((1 << 40) / kept.visits / kept.visits).max(1);
        let (drawn, mut sum) = (self.rng.below(self.kept.iter().map(weight).sum()), 0);
        self.kept.iter().position(|kept| {
            sum += weight(kept);
            drawn < sum
        })
    }

    /// Takes the features of a run. Those of the replayed events are known already.
    pub(super) fn learn(&mut self, course: &Course, features: &Features) {
        let replayed = course.forks.last().map_or(0, |fork| fork.events);
        // An event has one feature, so this order is total.
        let in_order: BTreeMap<_, _> = compact::collect(features.iter().map(|(&feature, &events)| (events, feature)));
        for (&events, &feature) in in_order.range(replayed + 1..) {
            let place = *self.places.entry(feature).or_insert(self.kept.len());
            match self.kept.get_mut(place) {
                None => self.kept.push(Kept { course: course.clone(), events, visits: 1 }),
                Some(kept) if events < kept.events => {
                    *kept = Kept { course: course.clone(), events, visits: kept.visits + 1 };
                }
                Some(kept) => kept.visits += 1,
            }
        }
    }
}

/// Returns a hash of the enum variants in a value, which ignores its numbers, lengths and texts.
pub(crate) fn variants(value: &impl Hash) -> u64 {
    let mut hasher = Variants(FixedState::default().build_hasher());
    value.hash(&mut hasher);
    hasher.finish()
}

/// Combines the variants of a step's event, the set of those of its outputs, and whether it made records durable.
pub(crate) fn feature(event: u64, mut outputs: Vec<u64>, has_synced: bool) -> u64 {
    outputs.sort_unstable();
    outputs.dedup();
    FixedState::default().hash_one((event, outputs, has_synced))
}

/// A hasher that sees only discriminants, which a derived `Hash` writes as `isize`.
struct Variants(FoldHasher<'static>);

impl Hasher for Variants {
    fn write(&mut self, _: &[u8]) {}

    fn write_isize(&mut self, discriminant: isize) {
        self.0.write_isize(discriminant);
    }

    fn finish(&self) -> u64 {
        self.0.finish()
    }
}

/// Returns the median number of steps until a link kills a mutant: with consecutive seeds, and with the guided search.
/// Replayed steps count. A median is `None` if most searches missed the mutant.
///
/// # Errors
/// If the mutant is unknown.
pub fn steps_to_kill(
    system: &dyn Links,
    mutant: &str,
    link: Link,
    watch: &dyn Watch,
) -> Result<[Option<u64>; 2], InputError> {
    let (mut starts, mut steps) = (SimRng::of(0, "measurement"), [Vec::new(), Vec::new()]);
    for _ in 0..SEARCHES {
        let start = starts.below(1 << 40);
        let plan = Plan { mutant: Some(mutant), seeds: start..start + MAX_RUNS, ..Plan::default() };
        let results = [system.simulate(&plan, &[link], watch)?, system.simulate_guided(&plan, &[link], watch)?];
        for (steps, results) in steps.iter_mut().zip(results) {
            steps.extend(results.iter().filter(|(found, _)| found.divergence.is_some()).map(|(found, _)| found.steps));
        }
    }
    Ok(steps.map(|mut steps| {
        steps.sort_unstable();
        steps.get(SEARCHES / 2).copied()
    }))
}

/// One run in this many goes on to its end, so that its client history can be checked.
const WHOLE_RUNS: u64 = 8;
/// Number of searches of each kind in a measurement.
const SEARCHES: usize = 9;
/// Number of runs after which a measured search has missed its mutant.
const MAX_RUNS: u64 = 2_000;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn variants_ignore_numbers_and_texts() {
        assert_eq!(variants(&Some((1_u64, "a", vec![1_u8]))), variants(&Some((2_u64, "bc", vec![2_u8, 3]))));
        assert_ne!(variants(&Some(Ok::<u8, u8>(1))), variants(&Some(Err::<u8, u8>(1))));
        assert_eq!(feature(1, vec![2, 3, 2], true), feature(1, vec![3, 2], true));
    }

    /// Each of the first events succeeds in one run of eight, and shows a new feature if all before it have.
    fn successes(course: &Course) -> u64 {
        let succeeds = |event: &u64| {
            let fork = course.forks.iter().rfind(|fork| fork.events <= *event).unwrap();
            SimRng::of(fork.seed, &event.to_string()).below(8) == 0
        };
        (0..8).take_while(succeeds).count() as u64
    }

    #[test]
    fn the_search_reaches_a_state_that_one_random_run_in_16_million_has() {
        let mut guide = Guide::new(0);
        while guide.kept.len() < 8 {
            assert!(guide.runs < 2_000);
            for course in guide.batch() {
                guide.learn(&course, &(1..=successes(&course)).map(|events| (events, events)).collect());
            }
        }
    }
}

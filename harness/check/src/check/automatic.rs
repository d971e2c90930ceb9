//! Combines both searches for a caller that needs only the verdict, the counts and a counterexample.
//!
//! The check begins breadth first, which settles small models. A depth-first search then continues from a copy of that
//! search's results. It is faster, and reaches deep bugs. But it may not return to a shallow bug for a long time, so
//! the breadth-first search goes on in turns with it, unless the end of the model seems near.

use super::depth_first::judge;
use super::probes::Probes;
use super::{Abandoned, Check};
use crate::control::SearchStrategy;
use crate::liveness::GraphClaim;
use crate::results::{Cut, Outcome, Traversal};
use crate::search::{ALL_TESTED, AnyStepper, BreadthFirst, DepthFirst, Descent, Failed, Halt, Lead, Pause};
use proofmark_vocabulary::Describe;
use std::time::{Duration, Instant};

/// The search whose result counts.
pub(super) enum Winner {
    /// The breadth-first search has ended at this limit, or is complete.
    BreadthFirst(Option<Cut>),
    /// The depth-first search is complete and has found no violation, or it was interrupted.
    DepthFirst(Box<Outcome>),
}

/// The end of the turns that the searches take.
enum Turns {
    Won(Winner),
    /// The depth-first search has found a violation. The other is owed this time, in which it may find a shorter path.
    Violation(Lead, Duration),
    /// The breadth-first search continues alone.
    Withdrawn(Option<Lead>),
}

/// The time that each search has had in its turns.
#[derive(Default)]
struct Spent {
    breadth_first: Duration,
    depth_first: Duration,
}

impl Check<'_> {
    /// Returns whether a depth-first search may join the breadth-first one.
    pub(super) fn may_choose(&self) -> bool {
        let options = self.options;
        // The order decides which states a limit leaves out, and which of an orbit's representatives are counted.
        let is_limited = options.max_states.is_some() || options.max_depth.is_some() || options.timeout.is_some();
        let depends_on_order = is_limited || options.symmetry || self.any.hash_omits().is_some();
        let allows_both = matches!(options.strategy, SearchStrategy::Both | SearchStrategy::BothWithoutTurns);
        allows_both && options.tolerated.is_empty() && !depends_on_order
    }

    /// Runs a breadth-first search that has this stepper, and lets a depth-first one join it if the model is large.
    pub(super) fn race(
        &self,
        breadth: &mut BreadthFirst<'_>,
        stepper: &dyn AnyStepper,
        abandoned: &Abandoned,
    ) -> Result<Winner, Failed> {
        if let Halt::Ended(cut) = breadth.run_until(Pause::Found(FIRST_STATES))? {
            return Ok(Winner::BreadthFirst(cut));
        }

        // Refinements count the steps of their stepper, so each search needs its own.
        let witnessed = stepper.witnessed();
        match self.once(&mut |stepper, of_graph| take_turns(self, breadth, stepper, of_graph, &witnessed))? {
            Turns::Won(winner) => Ok(winner),
            Turns::Violation(lead, owed) => {
                *abandoned.borrow_mut() = Some(lead);
                self.seek_shortest(breadth, owed)
            }
            Turns::Withdrawn(lead) => {
                *abandoned.borrow_mut() = lead;
                breadth.run().map(Winner::BreadthFirst)
            }
        }
    }

    /// Repeats the beginning of the depth-first search on one thread, and returns the violation that this finds. Unlike
    /// a search with several threads, it takes the same paths on every run.
    fn early_violation(&self, breadth: &BreadthFirst<'_>) -> Result<Option<Lead>, Failed> {
        self.once(&mut |stepper, _| {
            let Some(handover) = breadth.hand_over() else { return Ok(None) };
            let mut alone = DepthFirst::beginning_alone(stepper, handover)?;
            let Descent::Abandoned(lead) = alone.run(None)? else { return Ok(None) };
            let lead = alone.with_whole_path(lead, breadth.search());
            Ok(matches!(lead, Lead::Violation { .. }).then_some(lead))
        })
    }

    /// Continues a breadth-first search after a depth-first one has found a violation. If one violation suffices, the
    /// search gives up once it has made a fixed effort and has had the time that it is `owed`.
    pub(super) fn seek_shortest(&self, breadth: &mut BreadthFirst<'_>, owed: Duration) -> Result<Winner, Failed> {
        if !self.options.fail_fast {
            return breadth.run().map(Winner::BreadthFirst);
        }

        let now = Instant::now();
        let effort =
            Pause::Expanded { states: SHORTEST_STATES, generated: SHORTEST_STEPS, deadline: now + SHORTEST_TIME };
        for pause in [effort, Pause::At(now + owed)] {
            if let Halt::Ended(cut) = breadth.run_until(pause)? {
                return Ok(Winner::BreadthFirst(cut));
            }
        }
        Ok(Winner::BreadthFirst(Some(Cut::FirstViolation)))
    }
}

/// Runs a depth-first search in turns with a breadth-first one, whose refinements have `witnessed` these steps.
fn take_turns(
    check: &Check<'_>,
    breadth: &mut BreadthFirst<'_>,
    stepper: &dyn AnyStepper,
    of_graph: &[GraphClaim],
    witnessed: &[Vec<(&'static str, u64)>],
) -> Result<Turns, Failed> {
    let options = check.options;
    let Some(handover) = breadth.hand_over() else { return Ok(Turns::Withdrawn(None)) };
    let mut depth = DepthFirst::continuing(stepper, handover)?;

    // The depth-first search visits so many states in a few seconds.
    let ordinary_states = if options.is_optimised { 5_000_000 } else { 500_000 };
    let skips_turns = options.strategy == SearchStrategy::BothWithoutTurns;
    let mut spent = Spent::default();
    let mut probes = None;
    // A search on one thread needs no repetition. Any other gets it while the breadth-first search has not moved on.
    let mut is_repeated = options.threads <= 1;
    let cut = loop {
        let started = Instant::now();
        let turn = if spent.depth_first.is_zero() { FIRST_TURN } else { LATER_TURN };
        let descent = depth.run(Some(started + turn))?;
        spent.depth_first += started.elapsed();
        match descent {
            Descent::Ended(cut) => break cut,
            Descent::Abandoned(lead) => {
                let lead = depth.with_whole_path(lead, breadth.search());
                drop(depth);
                let early = if is_repeated { None } else { check.early_violation(breadth)? };
                return Ok(match early.unwrap_or(lead) {
                    lead @ Lead::Violation { .. } => Turns::Violation(lead, spent.owed(1)),
                    lead => Turns::Withdrawn(Some(lead)),
                });
            }
            Descent::Paused => {}
        }
        // The estimate needs some states, and a busy machine may have used up the first turn.
        if skips_turns || depth.distinct() < MIN_VISITED && spent.depth_first < MAX_TIME_ALONE {
            continue;
        }

        let share = probes.get_or_insert_with(|| Probes::new(breadth, depth.distinct())).visited_by(&depth);
        let owed = spent.owed(time_ratio(depth.distinct(), share, ordinary_states));
        // This search must not take the memory that the other needs to finish.
        if owed >= MIN_TURN && breadth.has_memory_to_spare() {
            if !is_repeated && let Some(lead) = check.early_violation(breadth)? {
                return Ok(Turns::Violation(lead, spent.owed(1)));
            }
            is_repeated = true;

            let started = Instant::now();
            if let Halt::Ended(cut) = breadth.run_until(Pause::At(started + owed))? {
                return Ok(Turns::Won(Winner::BreadthFirst(cut)));
            }
            spent.breadth_first += started.elapsed();
        }
        if breadth.search().has_violation() {
            return Ok(Turns::Withdrawn(None));
        }
    };

    let mut all_witnessed = stepper.witnessed();
    for ((_, steps), (_, earlier)) in all_witnessed.iter_mut().flatten().zip(witnessed.iter().flatten()) {
        *steps += earlier;
    }
    Ok(match judge(depth, cut, all_witnessed, of_graph)? {
        Ok(outcome) if matches!(outcome.cut, None | Some(Cut::Interrupted)) => {
            Turns::Won(Winner::DepthFirst(Box::new(Outcome { traversal: Traversal::DepthFirst, ..outcome })))
        }
        Ok(_) => Turns::Withdrawn(None),
        Err(lead) => Turns::Withdrawn(Some(lead)),
    })
}

impl Spent {
    /// Returns the time that the breadth-first search lacks, if the other may have `ratio` times as much.
    fn owed(&self, ratio: u32) -> Duration {
        (self.depth_first / ratio).saturating_sub(self.breadth_first)
    }
}

/// Returns the multiple of the other's time that the depth-first search gets, if it has visited so many states, and
/// these seem to be this share of all. The sooner it will end, the less reason there is to repeat its work.
fn time_ratio(visited: u64, share: f64, ordinary_states: u64) -> u32 {
    if visited as f64 <= share * ordinary_states as f64 {
        64
    } else if share >= 1.0 / 8.0 {
        8
    } else {
        1
    }
}

/// A model of up to so many states is searched only breadth first. Each of them is computed twice, which tests that the
/// model is deterministic.
const FIRST_STATES: u64 = ALL_TESTED;

/// After a violation, the breadth-first search looks for a shortest counterexample until it reaches one of these.
const SHORTEST_STATES: u64 = 1 << 16;
const SHORTEST_STEPS: u64 = 2_000_000;
const SHORTEST_TIME: Duration = Duration::from_secs(30);

/// The times of the depth-first search's turns. Most models end within the first.
const FIRST_TURN: Duration = Duration::from_millis(100);
const LATER_TURN: Duration = Duration::from_millis(25);

/// The depth-first search runs alone until it has visited so many states, or has had this time.
const MIN_VISITED: u64 = 32_768;
const MAX_TIME_ALONE: Duration = Duration::from_secs(1);

/// The breadth-first search skips a turn that would be shorter than this.
const MIN_TURN: Duration = Duration::from_millis(20);

#[cfg(test)]
mod tests {
    use super::time_ratio;

    #[test]
    fn a_share_that_stops_growing_loses_its_weight() {
        assert_eq!(time_ratio(1, 0.0, 5_000_000), 1);
        assert_eq!([30_000, 300_000].map(|visited| time_ratio(visited, 0.05, 5_000_000)), [64, 1]);
        assert_eq!([30_000, 6_000_000].map(|visited| time_ratio(visited, 1.0, 5_000_000)), [64, 8]);
    }
}

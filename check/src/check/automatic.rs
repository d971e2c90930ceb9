//! Combines both searches for a caller that needs only the verdict, the counts and a counterexample.
//!
//! The check begins breadth first, which settles ordinary models and shallow bugs. In a larger model, a depth-first
//! search continues from a copy of that search's results. It is faster, and reaches deep bugs. But it may not return to
//! a shallow bug for a long time, so the breadth-first search goes on in turns with it.

use super::depth_first::judge;
use super::{Check, Record};
use crate::liveness::GraphClaim;
use crate::results::{Comparison, Cut, Outcome, Traversal};
use crate::search::{AnyStepper, BreadthFirst, DepthFirst, Descent, Failed, Halt, Lead};
use proofmark_vocabulary::Describe;
use std::cell::RefCell;

/// The search whose result counts.
pub(super) enum Winner {
    /// The breadth-first search has ended at this limit, or is complete.
    BreadthFirst(Option<Cut>),
    /// The depth-first search is complete and has found no violation, or it was interrupted.
    DepthFirst(Box<(Outcome, Comparison)>),
}

/// The end of the turns that the searches take.
enum Turns {
    Won(Winner),
    /// The depth-first search has found a violation. The other may expand so many states to find a shorter path.
    Violation(Lead, u64),
    /// The breadth-first search continues alone.
    Withdrawn(Option<Lead>),
}

impl Check<'_> {
    /// Returns whether a depth-first search may join the breadth-first one.
    pub(super) fn may_choose(&self) -> bool {
        let settings = self.settings;
        let options = &settings.options;
        // The order decides which states a limit leaves out, and which of an orbit's representatives are counted.
        let is_limited = options.max_states.is_some() || options.max_depth.is_some() || options.timeout.is_some();
        let depends_on_order = is_limited || options.symmetry || self.any.hash_omits().is_some();
        let would_gain = !settings.exact && options.tolerated.is_empty();
        settings.chooses_search && !settings.depth_first && would_gain && !depends_on_order
    }

    /// Runs a breadth-first search that has this stepper, and lets a depth-first one join it if the model is large.
    pub(super) fn race(
        &self,
        breadth: &mut BreadthFirst<'_>,
        stepper: &dyn AnyStepper,
        record: &RefCell<Record>,
    ) -> Result<Winner, Failed> {
        if let Halt::Ended(cut) = breadth.run_until(FIRST_TURN)? {
            return Ok(Winner::BreadthFirst(cut));
        }

        // Refinements count the steps of their stepper, so each search needs its own.
        let witnessed = stepper.witnessed();
        let mut pause_at = u64::MAX;
        match self.once(&mut |stepper, of_graph| take_turns(breadth, stepper, of_graph, &witnessed))? {
            Turns::Won(winner) => return Ok(winner),
            Turns::Violation(lead, states) => {
                record.borrow_mut().lead = Some(lead);
                if self.settings.options.fail_fast {
                    pause_at = states;
                }
            }
            Turns::Withdrawn(lead) => record.borrow_mut().lead = lead,
        }
        Ok(Winner::BreadthFirst(match breadth.run_until(pause_at)? {
            Halt::Ended(cut) => cut,
            Halt::Paused => Some(Cut::FirstViolation),
        }))
    }
}

/// Runs a depth-first search in turns with a breadth-first one, whose refinements have `witnessed` these steps.
fn take_turns(
    breadth: &mut BreadthFirst<'_>,
    stepper: &dyn AnyStepper,
    of_graph: &[GraphClaim],
    witnessed: &[Vec<(&'static str, u64)>],
) -> Result<Turns, Failed> {
    let inherited = breadth.search().work();
    let Some(mut depth) = breadth.hand_over().map(|handover| DepthFirst::continuing(stepper, handover)).transpose()?
    else {
        return Ok(Turns::Withdrawn(None));
    };

    let mut turn = breadth.search().explored;
    let cut = loop {
        // Deep states often have fewer steps than shallow ones, so the number of states alone is no measure of time.
        let work_per_state = WORK_SCALE * breadth.search().work() / breadth.search().explored;
        match depth.run(inherited + depth_first_share(turn) * work_per_state / WORK_SCALE)? {
            Descent::Ended(cut) => break cut,
            Descent::Abandoned(lead) => {
                let states = (depth.work() - inherited) * WORK_SCALE / work_per_state;
                return Ok(match depth.with_whole_path(lead, breadth.search()) {
                    lead @ Lead::Violation { .. } => Turns::Violation(lead, states),
                    lead => Turns::Withdrawn(Some(lead)),
                });
            }
            Descent::Paused => turn += turn / TURN_SHARE,
        }
        // This search must not take the memory that the other needs to finish.
        if breadth.has_memory_to_spare()
            && let Halt::Ended(cut) = breadth.run_until(turn)?
        {
            return Ok(Turns::Won(Winner::BreadthFirst(cut)));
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
        Ok((outcome, comparison)) if matches!(outcome.cut, None | Some(Cut::Interrupted)) => {
            let comparison = Comparison { traversal: Traversal::DepthFirst, ..comparison };
            Turns::Won(Winner::DepthFirst(Box::new((outcome, comparison))))
        }
        Ok(_) => Turns::Withdrawn(None),
        Err(lead) => Turns::Withdrawn(Some(lead)),
    })
}

/// Returns the work that the depth-first search may do once the breadth-first one has expanded so many states. Its unit
/// is the work for one of those states.
///
/// Both together then do less than three times the work that the breadth-first search needs for a violation.
/// That search repeats the work of the other, so its share falls in a very large model.
fn depth_first_share(breadth_first: u64) -> u64 {
    breadth_first.min(FULL_SHARE_STATES) * 15 / 8 + breadth_first.saturating_sub(FULL_SHARE_STATES) * 8
}

/// Number of states that the breadth-first search expands alone. A test compares as many with `==`.
const FIRST_TURN: u64 = 1 << 16;

/// In each later turn, it expands this fraction of the states that it has expanded before.
const TURN_SHARE: u64 = 8;

/// Number of states up to which it gets a third of the work. It gets a ninth of the rest.
const FULL_SHARE_STATES: u64 = 1 << 20;

/// The work for a state is computed in this fraction of a step.
const WORK_SCALE: u64 = 256;

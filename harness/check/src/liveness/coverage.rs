//! The part of a model that tested a property of behaviours.
//!
//! A behaviour that leaves the model's boundary is no counterexample, whatever it does later. So a claim may hold only
//! because every behaviour left before it was decided, which shows nothing.

use super::fair_cycles::has_fair_cycle;
use super::graph::{Graph, Stopped};
use super::predicates::{FairClass, Form, LEAVES};
use super::reachability::{Reach, leading_to};

/// Coverage of a liveness property that was not violated: the states in which it could be decided.
pub(crate) struct Coverage {
    /// The states in which the claim's goal was still to be reached, nearest first. Empty if no step leaves the
    /// boundary.
    pub(crate) pending: Vec<u32>,
    /// Number of those in which behaviours leave the boundary and are not followed.
    left: u64,
    /// Whether some behaviour decided the claim within the boundary.
    pub(crate) is_tested: bool,
}

/// Name of the number of states in which a property of behaviours was pending.
pub const PENDING: &str = "pending states";

/// Name of the number of those that lead out of the model's boundary.
pub const LEFT: &str = "pending states that lead out of the boundary";

impl Coverage {
    /// Judges how a claim was tested. `initial` has the initial states.
    pub(crate) fn of(graph: &Graph, form: &Form, initial: &[u32], stop: &dyn Fn() -> bool) -> Result<Self, Stopped> {
        let states = graph.expanded() as u32;
        if !graph.leaves_boundary() {
            // Without a state that meets its condition, a leads-to never had to lead anywhere.
            let is_tested = match form {
                Form::LeadsTo { from, .. } => (0..states).any(|state| graph.is_marked(state, *from)),
                _ => true,
            };
            return Ok(Self { pending: Vec::new(), left: 0, is_tested });
        }
        match form {
            Form::Inevitable { goal } | Form::Eventually { goal, .. } => Self::until(graph, initial, *goal, stop),
            Form::EventuallyAlways { fairness, .. } => Self::for_ever(graph, initial, fairness, stop),
            Form::AlwaysCan { goal, excluded, .. } => {
                let reaches_goal = leading_to(graph, *excluded, |state| graph.is_marked(state, *goal), stop)?;
                let pending = (0..states).filter(|&state| !graph.is_marked(state, *goal)).collect();
                let left = reaches_goal.iter().filter(|reaches| !**reaches).count() as u64;
                Ok(Self { pending, left, is_tested: left < u64::from(states) })
            }
            Form::LeadsTo { from, to, .. } => {
                let starts: Vec<_> = (0..states).filter(|&state| graph.is_marked(state, *from)).collect();
                let coverage = Self::until(graph, &starts, *to, stop)?;
                Ok(Self { is_tested: coverage.is_tested && !starts.is_empty(), ..coverage })
            }
        }
    }

    /// Measures a goal that is to be reached from each of `starts`.
    fn until(graph: &Graph, starts: &[u32], goal: u64, stop: &dyn Fn() -> bool) -> Result<Self, Stopped> {
        let is_goal = |state: u32| (state as usize) < graph.expanded() && graph.is_marked(state, goal);
        let reach = Reach::new(graph, starts, &|state| !is_goal(state), stop)?;
        let left = reach.order.iter().filter(|&&state| leaves(graph, state)).count() as u64;
        let is_reached = || {
            starts.iter().any(|&state| is_goal(state))
                || reach.order.iter().any(|&state| graph.targets(state).iter().any(|&to| is_goal(to)))
        };
        let is_tested = left == 0 || is_reached();
        Ok(Self { pending: reach.order, left, is_tested })
    }

    /// Measures a goal of behaviours that go on for ever: they have to stay within the boundary.
    fn for_ever(
        graph: &Graph,
        starts: &[u32],
        fairness: &[FairClass],
        stop: &dyn Fn() -> bool,
    ) -> Result<Self, Stopped> {
        let states = graph.expanded() as u32;
        let left = (0..states).filter(|&state| leaves(graph, state)).count() as u64;
        Ok(Self { pending: (0..states).collect(), left, is_tested: has_fair_cycle(graph, starts, fairness, stop)? })
    }

    /// Returns the figures by name; none where no behaviour left the boundary.
    pub(crate) fn counts(&self) -> Vec<(&'static str, u64)> {
        if self.left == 0 { Vec::new() } else { vec![(PENDING, self.pending.len() as u64), (LEFT, self.left)] }
    }
}

fn leaves(graph: &Graph, state: u32) -> bool {
    graph.escapes(state) & LEAVES != 0
}

//! Looks beyond the model's boundary for the goal of a liveness property.
//!
//! A behaviour that leaves the boundary is no counterexample. So a bounded clock, which every behaviour leaves, hides a
//! request that is lost for good. The property counts as tested only if its goal is within reach of every state in
//! which it is pending.

use crate::distinct::Distinct;
use crate::found::{Failed, Found};
use crate::graph::{Form, Graph, GraphClaim, LEAVES};
use crate::liveness::{Reach, Reversed, Stopped};
use crate::outcome::Step;
use crate::panics::tolerate;
use crate::path::Path;
use crate::state_text::value_on_one_line;
use crate::text::abridge;
use crate::{AnyAction, AnyModel, AnyState};
use fastrand::Rng;
use proofmark_vocabulary::{Formula, Model};
use serde::Serialize;
use std::cell::Cell;
use std::fmt;

/// A liveness property that is pending in a state from which the checker has found no way to its goal, within the
/// boundary or beyond it. The property is neither violated nor known to hold.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Undecided {
    /// The property's name.
    pub property: String,
    /// A shortest path to that state.
    pub steps: Vec<Step>,
    /// Whether a panic of the model ended a path from that state.
    pub has_panicked: bool,
}

impl fmt::Display for Undecided {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let state = self.steps.last().map(|step| value_on_one_line(&step.state)).unwrap_or_default();
        write!(
            f,
            "the goal of `{}` is out of reach within the boundary, and was not found in up to {PROBE_STEPS} steps \
             beyond it, from the state {}{}",
            self.property,
            abridge(&state, 200),
            if self.has_panicked { "; a panic of the model ended some of these paths" } else { "" }
        )
    }
}

/// Returns a pending state from which the goal of a claim is out of reach, if there is one.
pub(super) fn undecided(
    graph: &Graph,
    claim: &GraphClaim,
    found: &Found<'_>,
    stop: &dyn Fn() -> bool,
) -> Result<Result<Option<Undecided>, Failed>, Stopped> {
    let (goal, excluded, escape) = match claim.form {
        Form::Inevitable { goal }
        | Form::Eventually { goal, .. }
        | Form::EventuallyAlways { goal, .. }
        | Form::LeadsTo { to: goal, .. } => (goal, 0, LEAVES),
        Form::AlwaysCan { goal, excluded, escape } => (goal, excluded, escape),
    };
    let states = 0..graph.expanded() as u32;
    let reversed = Reversed::of(graph, excluded, stop)?;
    let mut reaches_goal = vec![false; graph.expanded()];
    reversed.spread(states.filter(|&state| graph.is_marked(state, goal)), &mut reaches_goal, stop)?;
    let formula = &found.claims.list[claim.claim].formula;
    // The farthest states come first, since one success there settles all states that lead to it.
    for state in pending(graph, &claim.form, found.log.initial_states(), stop)?.into_iter().rev() {
        if reaches_goal[state as usize] || graph.escapes[state as usize] & escape == 0 {
            continue;
        }
        let path = match Path::to((found.any, found.order), &found.log, state.into()) {
            Ok(path) => path,
            Err(unsteady) => return Ok(Err(unsteady.into())),
        };
        let probe = Probe { found, formula, stop, has_panicked: Cell::new(false) };
        if !probe.meets_goal(path.last(), state.into())? {
            return Ok(describe(found, claim, state, probe.has_panicked.get()).map(Some));
        }
        reversed.spread([state], &mut reaches_goal, stop)?;
    }
    Ok(Ok(None))
}

/// Returns the states from which a claim requires a way to its goal, nearest first.
fn pending(graph: &Graph, form: &Form, initial: usize, stop: &dyn Fn() -> bool) -> Result<Vec<u32>, Stopped> {
    let all = 0..graph.expanded() as u32;
    let (starts, goal): (Vec<_>, _) = match *form {
        Form::Inevitable { goal } | Form::Eventually { goal, .. } => (all.take(initial).collect(), goal),
        Form::LeadsTo { from, to, .. } => (all.filter(|&state| graph.is_marked(state, from)).collect(), to),
        Form::EventuallyAlways { .. } | Form::AlwaysCan { .. } => return Ok(all.collect()),
    };
    Ok(Reach::new(graph, &starts, &|state| !graph.is_marked(state, goal), stop)?.order)
}

fn describe(found: &Found<'_>, claim: &GraphClaim, state: u32, has_panicked: bool) -> Result<Undecided, Failed> {
    let asked = (found.any.original(), found.order);
    let steps = Path::to(asked, &found.log, state.into())?.describe(asked, None, None).steps;
    Ok(Undecided { property: found.claims.told(claim.claim).0.to_owned(), steps, has_panicked })
}

/// A search for the goal of one formula that ignores the boundary. A panic of the model ends only the current path,
/// since a model need not work beyond its boundary.
struct Probe<'a, 'b> {
    found: &'a Found<'b>,
    formula: &'a Formula<AnyModel>,
    stop: &'a dyn Fn() -> bool,
    has_panicked: Cell<bool>,
}

impl Probe<'_, '_> {
    /// Random walks reach a distant goal in a wide graph, and a breadth-first search one that few paths lead to.
    fn meets_goal(&self, from: &AnyState, seed: u64) -> Result<bool, Stopped> {
        let mut rng = Rng::with_seed(seed);
        for _ in 0..WALKS {
            if self.attempt(|| self.walk(from, &mut rng)).unwrap_or(Ok(false))? {
                return Ok(true);
            }
        }
        self.search(from)
    }

    fn walk(&self, from: &AnyState, rng: &mut Rng) -> Result<bool, Stopped> {
        let (model, mut state) = (self.found.any, from.clone());
        for _ in 0..PROBE_STEPS {
            if (self.stop)() {
                return Err(Stopped);
            }
            let mut actions = Vec::new();
            self.found.order.list(model, &state, &mut actions);
            actions.retain(|action| self.allows(action));
            rng.shuffle(&mut actions);
            let mut targets = actions.into_iter().filter_map(|action| model.next_state(&state, action));
            let Some(next) = targets.find(|next| *next != state) else { break };
            if self.is_goal(&next) {
                return Ok(true);
            }
            state = next;
        }
        Ok(false)
    }

    fn search(&self, from: &AnyState) -> Result<bool, Stopped> {
        let mut seen = Distinct::of([from.clone()]);
        let mut level = 0..1;
        for _ in 0..PROBE_STEPS {
            for at in level.clone() {
                if (self.stop)() {
                    return Err(Stopped);
                }
                if seen.all().len() > PROBE_STATES {
                    return Ok(false);
                }
                for next in self.attempt(|| self.targets(&seen.all()[at])).unwrap_or_default() {
                    if self.attempt(|| self.is_goal(&next)).unwrap_or(false) {
                        return Ok(true);
                    }
                    seen.insert(next);
                }
            }
            level = level.end..seen.all().len();
        }
        Ok(false)
    }

    fn targets(&self, state: &AnyState) -> Vec<AnyState> {
        let mut actions = Vec::new();
        self.found.any.actions(state, &mut actions);
        actions.retain(|action| self.allows(action));
        actions.into_iter().filter_map(|action| self.attempt(|| self.found.any.next_state(state, action))?).collect()
    }

    fn attempt<T>(&self, work: impl FnOnce() -> T) -> Option<T> {
        let done = tolerate(work);
        self.has_panicked.set(self.has_panicked.get() || done.is_none());
        done
    }

    fn allows(&self, action: &AnyAction) -> bool {
        !matches!(self.formula, Formula::AlwaysCan(_, Some(excluded)) if excluded(action))
    }

    fn is_goal(&self, state: &AnyState) -> bool {
        match self.formula {
            Formula::Inevitable(goal)
            | Formula::Eventually(goal, _)
            | Formula::EventuallyAlways(goal, _)
            | Formula::LeadsTo(_, goal, _)
            | Formula::AlwaysCan(goal, _) => goal(self.found.any, state),
            _ => unreachable!("only liveness properties have a goal"),
        }
    }
}

/// Number of steps on the longest path of a probe.
const PROBE_STEPS: usize = 100;

/// Number of random walks of a probe.
const WALKS: usize = 100;

/// Number of states of its breadth-first search.
const PROBE_STATES: usize = 50_000;

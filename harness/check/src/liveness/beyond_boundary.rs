//! Looks beyond the model's boundary for the goal of a liveness property.
//!
//! A behaviour that leaves the boundary is no counterexample. So a bounded clock, which every behaviour leaves, hides a
//! request that is lost for good. The property counts as tested only if its goal is within reach of every state in
//! which it is pending.

use super::graph::{Graph, Stopped};
use super::predicates::{Form, LEAVES};
use super::reachability::Reversed;
use crate::collections::distinct::Distinct;
use crate::model::{AnyAction, AnyModel, AnyState, OrderedModel, Unsteady};
use crate::paths::{Path, TraceLog};
use crate::results::{PROBE_STEPS, Undecided};
use crate::runtime::panics::tolerate;
use fastrand::Rng;
use proofmark_vocabulary::{Formula, Model, Temporal};
use std::cell::Cell;

/// Returns one of the `pending` states from which the goal of a claim is out of reach, if there is one.
pub(crate) fn probe_beyond_boundary(
    graph: &Graph,
    form: &Form,
    pending: &[u32],
    claim: &Temporal<AnyModel>,
    model: OrderedModel<'_>,
    log: &TraceLog,
    stop: &dyn Fn() -> bool,
) -> Result<Result<Option<Undecided>, Unsteady>, Stopped> {
    let Outlook { reversed, mut reaches_goal, escape } = Outlook::of(graph, form, stop)?;
    // The farthest states come first, since one success there settles all states that lead to it.
    for &state in pending.iter().rev() {
        if reaches_goal[state as usize] || graph.escapes(state) & escape == 0 {
            continue;
        }
        let path = match Path::to(model, log, state.into()) {
            Ok(path) => path,
            Err(unsteady) => return Ok(Err(unsteady)),
        };
        let probe = Probe { model, formula: &claim.formula, stop, has_panicked: Cell::new(false) };
        if !probe.meets_goal(path.last(), state.into())? {
            return Ok(Path::to(model.original(), log, state.into()).map(|path| {
                let steps = path.describe(model.original());
                Some(Undecided { property: claim.name.to_owned(), steps, has_panicked: probe.has_panicked.get() })
            }));
        }
        reversed.mark_ancestors([state], &mut reaches_goal, stop)?;
    }
    Ok(Ok(None))
}

/// Returns whether [`probe_beyond_boundary`] would ask the model about any of the `pending` states.
pub(crate) fn needs_probe(
    graph: &Graph,
    form: &Form,
    pending: &[u32],
    stop: &dyn Fn() -> bool,
) -> Result<bool, Stopped> {
    let Outlook { reaches_goal, escape, .. } = Outlook::of(graph, form, stop)?;
    Ok(pending.iter().any(|&state| !reaches_goal[state as usize] && graph.escapes(state) & escape != 0))
}

/// The states from which the goal of a claim can be reached within the boundary.
struct Outlook {
    reversed: Reversed,
    reaches_goal: Vec<bool>,
    /// The bit of `Graph::escapes` for the actions that the claim allows.
    escape: u64,
}

impl Outlook {
    fn of(graph: &Graph, form: &Form, stop: &dyn Fn() -> bool) -> Result<Self, Stopped> {
        let (goal, excluded, escape) = match *form {
            Form::Inevitable { goal }
            | Form::Eventually { goal, .. }
            | Form::EventuallyAlways { goal, .. }
            | Form::LeadsTo { to: goal, .. } => (goal, 0, LEAVES),
            Form::AlwaysCan { goal, excluded, escape } => (goal, excluded, escape),
        };
        let states = 0..graph.expanded() as u32;
        let reversed = Reversed::of(graph, excluded, stop)?;
        let mut reaches_goal = vec![false; graph.expanded()];
        reversed.mark_ancestors(states.filter(|&state| graph.is_marked(state, goal)), &mut reaches_goal, stop)?;
        Ok(Self { reversed, reaches_goal, escape })
    }
}

/// A search for the goal of one formula that ignores the boundary. A panic of the model ends only the current path,
/// since a model need not work beyond its boundary.
struct Probe<'a> {
    model: OrderedModel<'a>,
    formula: &'a Formula<AnyModel>,
    stop: &'a dyn Fn() -> bool,
    has_panicked: Cell<bool>,
}

impl Probe<'_> {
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
        let mut state = from.clone();
        for _ in 0..PROBE_STEPS {
            if (self.stop)() {
                return Err(Stopped);
            }
            let mut actions = self.model.actions(&state);
            actions.retain(|action| self.allows(action));
            rng.shuffle(&mut actions);
            let mut targets = actions.into_iter().filter_map(|action| self.model.any.next_state(&state, action));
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
        self.model.any.actions(state, &mut actions);
        actions.retain(|action| self.allows(action));
        actions.into_iter().filter_map(|action| self.attempt(|| self.model.any.next_state(state, action))?).collect()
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
            | Formula::AlwaysCan(goal, _) => goal(self.model.any, state),
            _ => unreachable!("only liveness properties have a goal"),
        }
    }
}

/// Number of random walks of a probe.
const WALKS: usize = 100;

/// Number of states of its breadth-first search.
const PROBE_STATES: usize = 50_000;

//! Judges whether a behaviour violates a property, from the behaviour alone.

use super::actions::successors;
use super::fairness::Loop;
use crate::collections::distinct::{Distinct, equal};
use proofmark_vocabulary::{Change, Describe, Fairness, Formula, Strength, Temporal};

/// Result of replaying a stored counterexample.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Replay {
    /// The behaviour is one of the model and violates the property. The text explains it, if more is known than that
    /// the property is false.
    Reproduced(Option<String>),
    /// The behaviour is one of the model and does not violate the property, for this reason.
    Harmless(String),
    /// The behaviour is one of the model. Judging it would take too long, for this reason.
    Undecided(String),
    /// The behaviour is not one of the model. The steps before this one are.
    Changed {
        /// The step that is not.
        step: usize,
        /// The difference.
        departure: Departure,
    },
}

/// The reason why a step is not one of the model.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Departure {
    /// No initial state matches. Holds the differences from the model's first initial state, if it has one.
    NotInitial(Vec<Change>),
    /// The action is not enabled.
    NotEnabled {
        /// The guard that refuses it, where the model names its guards.
        guard: Option<&'static str>,
        /// The actions that are enabled there, in words.
        enabled: Vec<String>,
    },
    /// The action leads elsewhere; with what differs from where it leads.
    WrongState(Vec<Change>),
    /// The behaviour does not return to the step that it says.
    NotClosed,
}

/// A behaviour of the model.
pub struct Path<D: Describe> {
    /// The states.
    pub states: Vec<D::State>,
    /// The actions between them: one fewer.
    pub actions: Vec<D::Action>,
    /// Index of the state to which a lasso returns. The last index means that it stutters there for ever.
    pub back_to: Option<usize>,
}

/// Judges whether `path` violates the model's property of that name and kind. Searches at most `most_searched` states
/// for what the path alone does not show.
pub fn judge<D: Describe>(model: &D, (property, kind): (&str, &str), path: &Path<D>, most_searched: usize) -> Replay {
    judge_among(&model.claims(), model, (property, kind), path, most_searched)
}

/// Returns whether the last step of a behaviour is enough to judge a property of this kind.
pub fn is_judged_by_end(kind: &str) -> bool {
    ["always", "step", "refinement", "deadlock", "always-can"].contains(&kind)
}

/// Judges like [`judge`], with claims that the caller has already computed, since that takes time.
pub fn judge_among<D: Describe>(
    claims: &[Temporal<D>],
    model: &D,
    (property, kind): (&str, &str),
    path: &Path<D>,
    most_searched: usize,
) -> Replay {
    if kind == "deadlock" {
        return harmless_unless(path.ends_in_deadlock(model), "the last state is not a deadlock");
    }
    let Some(claim) = claims.iter().find(|claim| claim.name == property) else {
        return Replay::Harmless(format!("the model has no property `{property}` with these constants"));
    };
    match &claim.formula {
        Formula::Always(holds) => harmless_unless(!holds(model, path.last()), "the property holds in the last state"),
        Formula::Can(_) => Replay::Harmless("no behaviour can violate a `can` property".into()),
        Formula::Step(holds) => match path.last_step() {
            Some((before, action, after)) => {
                harmless_unless(!holds(model, before, action, after), "the last step satisfies the property")
            }
            None => Replay::Harmless("the behaviour has no steps".into()),
        },
        Formula::Refinement(refinement) => {
            let followed = match path.last_step() {
                Some((before, action, after)) => refinement.step(before, action, after),
                None => refinement.initial(path.last()),
            };
            match followed {
                Ok(()) => Replay::Harmless("the last step is a step of the specification".into()),
                Err(divergence) => Replay::Reproduced(Some(divergence.to_string())),
            }
        }
        Formula::Run(_, holds) => match holds(model, &path.states, &path.actions) {
            Ok(()) => Replay::Harmless("the behaviour satisfies the property".into()),
            Err(why) => Replay::Reproduced(Some(why)),
        },
        Formula::Inevitable(goal) => {
            if path.states.iter().any(|state| goal(model, state)) {
                return Replay::Harmless("the behaviour reaches the goal".into());
            }
            path.unless_unfair_or_unfinished(model, |state| goal(model, state))
        }
        Formula::Eventually(goal, fairness) => {
            if path.states.iter().any(|state| goal(model, state)) {
                return Replay::Harmless("the behaviour reaches the goal".into());
            }
            path.unless_unfair(model, fairness)
        }
        Formula::EventuallyAlways(goal, fairness) => {
            if path.states[path.loop_start()..].iter().all(|state| goal(model, state)) {
                return Replay::Harmless("the goal holds for ever".into());
            }
            path.unless_unfair(model, fairness)
        }
        Formula::LeadsTo(from, to, fairness) => {
            let last_to = path.states.iter().rposition(|state| to(model, state));
            // A goal within the loop is reached again and again, from wherever.
            let owed = match last_to {
                Some(at) if at >= path.loop_start() => None,
                at => path.states[at.map_or(0, |at| at + 1)..].iter().find(|state| from(model, state)),
            };
            match owed {
                Some(_) => path.unless_unfair(model, fairness),
                None if !path.states.iter().any(|state| from(model, state)) => {
                    Replay::Harmless("the property's premise holds in none of the states".into())
                }
                None => Replay::Harmless("the goal follows whenever it is required".into()),
            }
        }
        Formula::AlwaysCan(goal, excluded) => {
            let allowed = |action: &D::Action| excluded.as_ref().is_none_or(|excluded| !excluded(action));
            match reaches(model, path.last(), allowed, |state| goal(model, state), most_searched) {
                Some(true) => {
                    Replay::Harmless("the last state can reach the goal or leave the model's boundary".into())
                }
                Some(false) => Replay::Reproduced(None),
                None => {
                    Replay::Undecided(format!("more than {most_searched} states are reachable from the last state"))
                }
            }
        }
    }
}

impl<D: Describe> Path<D> {
    /// Returns whether the last state equals the one that `back_to` names, if any.
    pub fn is_closed(&self) -> bool {
        let start = self.loop_start();
        start < self.states.len() && equal(&self.states[start], self.last())
    }

    /// Returns the last step alone.
    #[must_use]
    pub fn end(&self) -> Self {
        let states = self.states.len().saturating_sub(2);
        let actions = self.actions.len().saturating_sub(1);
        Self { states: self.states[states..].to_vec(), actions: self.actions[actions..].to_vec(), back_to: None }
    }

    fn last(&self) -> &D::State {
        &self.states[self.states.len() - 1]
    }

    fn last_step(&self) -> Option<(&D::State, &D::Action, &D::State)> {
        let action = self.actions.last()?;
        Some((&self.states[self.states.len() - 2], action, self.last()))
    }

    fn ends_in_deadlock(&self, model: &D) -> bool {
        model.forbids_deadlock() && !model.may_end(self.last()) && successors(model, self.last()).next().is_none()
    }

    /// Returns the index at which the loop starts. A path without a loop stutters in its last state.
    fn loop_start(&self) -> usize {
        self.back_to.unwrap_or(self.states.len() - 1)
    }

    /// Whether the path goes on for ever without a stutter, or ends where no action is enabled.
    fn is_maximal(&self, model: &D) -> bool {
        let last = self.states.len() - 1;
        if self.loop_start() < last {
            return true;
        }
        let mut onwards = successors(model, self.last()).peekable();
        onwards.peek().is_none() || onwards.any(|(_, next)| equal(&next, self.last()))
    }

    /// Judges a path that avoids the goal of Stateright's `eventually`. It must be maximal, and fair to the classes of
    /// [`Describe::fairness`].
    fn unless_unfair_or_unfinished(&self, model: &D, goal: impl Fn(&D::State) -> bool) -> Replay {
        if !self.is_maximal(model) {
            return Replay::Harmless("the behaviour can continue".into());
        }
        let start = self.loop_start();
        let repeated = Loop { model, states: &self.states[start..], actions: &self.actions[start..] };
        match repeated.unfair_to() {
            Some(action) => Replay::Harmless(format!("the behaviour is unfair to the action \"{action}\"")),
            None => Replay::Reproduced(repeated.advice(goal)),
        }
    }

    fn unless_unfair(&self, model: &D, fairness: &[Fairness<D>]) -> Replay {
        match fairness.iter().find(|class| !self.is_fair(model, class)) {
            Some(class) => Replay::Harmless(format!("the behaviour is unfair to {}", class.name)),
            None => Replay::Reproduced(None),
        }
    }

    /// Whether the part that goes on for ever takes an action of the class, or need not.
    fn is_fair(&self, model: &D, class: &Fairness<D>) -> bool {
        let start = self.loop_start();
        let taken = (start..self.states.len() - 1)
            .any(|at| (class.includes)(&self.actions[at]) && !equal(&self.states[at], &self.states[at + 1]));
        let enabled = |state: &D::State| {
            successors(model, state).any(|(action, next)| (class.includes)(&action) && !equal(&next, state))
        };
        let mut recurring = self.states[start..].iter();
        taken
            || match class.strength {
                Strength::Weak => !recurring.all(enabled),
                Strength::Strong => !recurring.any(enabled),
            }
    }
}

fn harmless_unless(violated: bool, why: &str) -> Replay {
    if violated { Replay::Reproduced(None) } else { Replay::Harmless(why.to_owned()) }
}

/// Whether allowed actions reach a state that satisfies `goal`, or leave the boundary, beyond which nothing is
/// judged; `None` when too many states would have to be seen.
fn reaches<D: Describe>(
    model: &D,
    from: &D::State,
    allowed: impl Fn(&D::Action) -> bool,
    goal: impl Fn(&D::State) -> bool,
    most: usize,
) -> Option<bool> {
    let mut seen = Distinct::of([from.clone()]);
    let mut queue = vec![from.clone()];
    while let Some(state) = queue.pop() {
        if goal(&state) {
            return Some(true);
        }
        for (_, next) in successors(model, &state).filter(|(action, _)| allowed(action)) {
            if !model.within_boundary(&next) {
                return Some(true);
            }
            let known = seen.all().len();
            if seen.insert(next) as usize == known {
                if known >= most {
                    return None;
                }
                queue.push(seen.all()[known].clone());
            }
        }
    }
    Some(false)
}

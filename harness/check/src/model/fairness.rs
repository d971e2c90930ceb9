//! The fairness classes of [`Describe::fairness`], which apply to Stateright's `eventually`, and fair loops.
//!
//! A stuttering step does not count as taking a class, nor as enabling it. A step that leaves the boundary enables its
//! classes. A class also counts as taken if [`Describe::excuses`] names one of its actions, for a step of the loop or
//! for an action that one of its states does not enable.
//!
//! The IDs of classes depend on the timing of threads, so no result may depend on their order.

use super::actions::successors;
use super::faults::names_a_fault;
use crate::collections::distinct::equal;
use proofmark_vocabulary::{ActionFairness, Describe, Strength};
use std::collections::{HashMap, HashSet};

/// A fairness class.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Class {
    pub(crate) is_strong: bool,
    id: u32,
}

/// The IDs of a step's weak and strong class, or `u32::MAX` where it has none.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct StepClasses([u32; 2]);

/// The classes of an action that a step or a state excuses.
#[derive(Clone, Copy)]
pub(crate) struct Excuse {
    pub(crate) state: u32,
    /// The index of the step among those of the state, or [`Self::NO_STEP`].
    pub(crate) place: u32,
    pub(crate) classes: StepClasses,
}

impl Excuse {
    pub(crate) const NO_STEP: u32 = u32::MAX;
}

impl StepClasses {
    pub(crate) const NONE: Self = Self([u32::MAX; 2]);

    #[inline]
    pub(crate) fn of(fairness: &ActionFairness) -> Self {
        Self([Strength::Weak, Strength::Strong].map(|strength| fairness.class(strength).unwrap_or(u32::MAX)))
    }

    pub(crate) fn contains(self, class: Class) -> bool {
        self.0[usize::from(class.is_strong)] == class.id
    }

    pub(crate) fn iter(self) -> impl Iterator<Item = Class> {
        let [weak, strong] = self.0;
        let classes = [Class { is_strong: false, id: weak }, Class { is_strong: true, id: strong }];
        classes.into_iter().filter(|class| class.id != u32::MAX)
    }
}

/// The classes that a loop still has to take to be fair, while it is followed step by step.
pub(crate) struct Obligations {
    /// The weak classes that were enabled in every state so far, and were not taken.
    weak: Vec<Class>,
    /// The strong classes that were enabled in some state, and were not taken.
    strong: HashSet<Class>,
    taken: HashSet<Class>,
}

impl Obligations {
    /// Starts in a state that enables these classes.
    pub(crate) fn new(enabled: &[Class]) -> Self {
        let (strong, weak): (Vec<_>, _) = enabled.iter().partition(|class| class.is_strong);
        Self { weak, strong: strong.into_iter().collect(), taken: HashSet::new() }
    }

    /// Takes a step by which some classes count as taken, to a state that enables others.
    pub(crate) fn step(&mut self, met: &[Class], enabled: &[Class]) {
        for &class in met {
            self.taken.insert(class);
            self.strong.remove(&class);
        }
        self.weak.retain(|class| enabled.contains(class) && !self.taken.contains(class));
        self.strong.extend(enabled.iter().filter(|class| class.is_strong && !self.taken.contains(class)));
    }

    /// Returns whether such a step would meet an open obligation.
    pub(crate) fn is_advanced_by(&self, met: &[Class], enabled: &[Class]) -> bool {
        met.iter().any(|&class| self.is_open(class)) || self.weak.iter().any(|class| !enabled.contains(class))
    }

    pub(crate) fn are_met(&self) -> bool {
        self.weak.is_empty() && self.strong.is_empty()
    }

    fn is_open(&self, class: Class) -> bool {
        self.weak.contains(&class) || self.strong.contains(&class)
    }
}

/// The part of a behaviour that repeats for ever. Its last state equals its first; a single state stutters.
pub(crate) struct Loop<'a, D: Describe> {
    pub(crate) model: &'a D,
    pub(crate) states: &'a [D::State],
    pub(crate) actions: &'a [D::Action],
}

/// An action that is enabled in a loop.
struct Enabled<A> {
    action: A,
    /// The indices of the states that enable it.
    states: HashSet<usize>,
    reaches_goal: bool,
}

impl<D: Describe> Loop<'_, D> {
    /// Returns an action, in words, of an assumed class to which the loop is unfair.
    pub(crate) fn unfair_to(&self) -> Option<String> {
        let classes = |action: &D::Action| StepClasses::of(&self.model.fairness(action));
        let enabled = |at| self.moves(at).flat_map(|(action, _)| classes(&action).iter()).collect::<Vec<_>>();
        let mut obligations = Obligations::new(&enabled(0));
        let excused: Vec<_> = self.excused().iter().flat_map(|(action, _)| classes(action).iter()).collect();
        obligations.step(&excused, &enabled(0));
        for (at, action) in self.taken() {
            obligations.step(&classes(action).iter().collect::<Vec<_>>(), &enabled(at + 1));
        }
        if obligations.are_met() {
            return None;
        }
        let actions = (0..self.states.len()).flat_map(|at| self.moves(at)).map(|(action, _)| action);
        let owed = actions.filter(|action| classes(action).iter().any(|class| obligations.is_open(class)));
        owed.map(|action| self.model.action_in_words(&action)).min()
    }

    /// Names an action that the loop neglects, and the option that would rule the loop out. It prefers an action that
    /// reaches the goal, and then one that is always enabled. If no option would help, it names an action that the loop
    /// excuses. It names no fault, since progress must not depend on one.
    pub(crate) fn advice(&self, goal: impl Fn(&D::State) -> bool) -> Option<String> {
        // Actions need not be `Hash`, so they are grouped by their text.
        let mut enabled: HashMap<String, Enabled<D::Action>> = HashMap::new();
        for at in 0..self.states.len() {
            for (action, next) in self.moves(at) {
                let entry = enabled.entry(format!("{action:?}"));
                let entry = entry.or_insert_with(|| Enabled { action, states: HashSet::new(), reaches_goal: false });
                entry.states.insert(at);
                entry.reaches_goal |= self.model.within_boundary(&next) && goal(&next);
            }
        }
        enabled.retain(|text, _| !names_a_fault(text));
        for (_, action) in self.taken() {
            enabled.remove(&format!("{action:?}"));
        }
        let mut excuses = Vec::new();
        for (action, by) in self.excused() {
            if let Some(Enabled { reaches_goal, .. }) = enabled.remove(&format!("{action:?}")) {
                excuses.push((!reaches_goal, self.excuse_in_words(&action, &by)));
            }
        }
        self.neglect(&enabled).or_else(|| excuses.into_iter().min().map(|(_, words)| words))
    }

    /// Describes the best option that would make the loop take one of these actions.
    fn neglect(&self, enabled: &HashMap<String, Enabled<D::Action>>) -> Option<String> {
        let neglected = enabled.values().filter_map(|Enabled { action, states, reaches_goal }| {
            let fairness = self.model.fairness(action);
            let is_always = states.len() == self.states.len();
            let option = fairness.option(Strength::Weak).filter(|_| is_always).or(fairness.option(Strength::Strong))?;
            Some(((!reaches_goal, !is_always, self.model.action_in_words(action), option), action))
        });
        let ((_, is_intermittent, words, option), action) = neglected.min_by(|one, other| one.0.cmp(&other.0))?;
        let when = if is_intermittent { "is enabled again and again" } else { "stays enabled" };
        // Equal actions may have different texts, if they hold a hash set.
        self.taken().all(|(_, taken)| taken != action).then(|| {
            format!(
                "the loop is unfair: it never takes the action \"{words}\", which {when}; if the real system would \
                 take it, assume so with `{option}`"
            )
        })
    }

    fn excuse_in_words(&self, action: &D::Action, by: &D::Action) -> String {
        let reason = if action == by {
            "it may always occur while it has no effect".to_owned()
        } else {
            format!("\"{}\" may always come first", self.model.action_in_words(by))
        };
        format!("no fairness forces the action \"{}\": {reason}", self.model.action_in_words(action))
    }

    /// Returns the actions that the loop excuses, each with the action that does so.
    fn excused(&self) -> Vec<(D::Action, D::Action)> {
        let mut all = Vec::new();
        let mut add = |before, by: &D::Action, after| {
            let mut excused = Vec::new();
            self.model.excuses(before, by, after, &mut excused);
            all.extend(excused.into_iter().map(|action| (action, by.clone())));
        };
        for (at, state) in self.states.iter().enumerate() {
            let mut actions = Vec::new();
            self.model.actions(state, &mut actions);
            for action in actions.iter().filter(|&action| self.model.next_state(state, action.clone()).is_none()) {
                add(state, action, None);
            }
            if let Some(action) = self.actions.get(at) {
                add(state, action, Some(&self.states[at + 1]));
            }
        }
        all
    }

    /// Returns the loop's actions that do not stutter, each with the index of the state before it.
    fn taken(&self) -> impl Iterator<Item = (usize, &D::Action)> {
        self.actions.iter().enumerate().filter(|&(at, _)| !equal(&self.states[at], &self.states[at + 1]))
    }

    /// Returns the model's steps from the state with this index that do not stutter.
    fn moves(&self, at: usize) -> impl Iterator<Item = (D::Action, D::State)> {
        let state = &self.states[at];
        successors(self.model, state).filter(move |(_, next)| !equal(next, state))
    }
}

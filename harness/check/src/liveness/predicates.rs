//! The predicates of states and actions in liveness properties, each as a bit that the graph records.

use crate::collections::compact;
use crate::model::Claims;
use proofmark_vocabulary::{ActionPredicate, Describe, Fairness, Formula, StatePredicate, Strength};

/// A set of classes of actions: those of fairness and those that an `always-can` excludes.
pub(crate) type ClassSet = u128;

/// The state predicates and action classes that the graph records, with the bit of each.
pub(crate) struct Classes<'a, D: Describe> {
    of_actions: Vec<&'a ActionPredicate<D>>,
    /// Each with the index of its claim.
    of_states: Vec<(usize, &'a StatePredicate<D>)>,
    /// For each `always-can`, the class that it excludes.
    excluded: Vec<ClassSet>,
    pub(crate) claims: Vec<GraphClaim>,
    /// Whether a claim depends on [`Describe::fairness`].
    pub(crate) asks_fairness: bool,
}

/// A liveness property, by the bits of its predicates and classes.
pub(crate) struct GraphClaim {
    /// Its index among all claims.
    pub(crate) claim: usize,
    pub(crate) form: Form,
}

/// The forms of liveness properties. Predicates are bits of a state's marks.
pub(crate) enum Form {
    Inevitable { goal: u64 },
    Eventually { goal: u64, fairness: Vec<FairClass> },
    EventuallyAlways { goal: u64, fairness: Vec<FairClass> },
    LeadsTo { from: u64, to: u64, fairness: Vec<FairClass> },
    AlwaysCan { goal: u64, excluded: ClassSet, escape: u64 },
}

impl Form {
    /// Returns whether the claim may be pending in a state with these marks. Its analysis follows no step from others.
    fn needs_steps(&self, marks: u64) -> bool {
        match self {
            Self::Inevitable { goal }
            | Self::Eventually { goal, .. }
            | Self::LeadsTo { to: goal, .. }
            | Self::AlwaysCan { goal, .. } => marks & goal == 0,
            Self::EventuallyAlways { .. } => true,
        }
    }
}

/// One obligation of fairness.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FairClass {
    pub(crate) strength: Strength,
    pub(crate) class: ClassSet,
}

/// The bit of `Graph::escapes` that is set if any action leaves the boundary.
pub(crate) const LEAVES: u64 = 1 << 63;

impl<'a, D: Describe> Classes<'a, D> {
    /// Gives every predicate and class of the claims a bit.
    ///
    /// # Errors
    /// If there are more than there are bits.
    pub(crate) fn new(model: &D, claims: &'a Claims<D>) -> Result<Self, String> {
        let has_eventually = claims.list.iter().any(|claim| matches!(claim.formula, Formula::Inevitable(_)));
        let mut classes = Self {
            of_actions: Vec::new(),
            of_states: Vec::new(),
            excluded: Vec::new(),
            claims: Vec::new(),
            asks_fairness: has_eventually && model.may_have_fairness(),
        };
        for (claim, temporal) in claims.list.iter().enumerate() {
            if let Some(form) = classes.form(claim, &temporal.formula) {
                classes.claims.push(GraphClaim { claim, form });
            }
        }
        refuse_too_many(classes.of_actions.len(), classes.of_states.len(), classes.excluded.len())?;
        Ok(classes)
    }

    fn form(&mut self, claim: usize, formula: &'a Formula<D>) -> Option<Form> {
        match formula {
            Formula::Always(_) | Formula::Can(_) | Formula::Step(_) | Formula::Refinement(_) | Formula::Run(..) => None,
            Formula::Inevitable(goal) => Some(Form::Inevitable { goal: self.predicate(claim, goal) }),
            Formula::Eventually(goal, fairness) => {
                Some(Form::Eventually { goal: self.predicate(claim, goal), fairness: self.fairness(fairness) })
            }
            Formula::EventuallyAlways(goal, fairness) => {
                Some(Form::EventuallyAlways { goal: self.predicate(claim, goal), fairness: self.fairness(fairness) })
            }
            Formula::LeadsTo(from, to, fairness) => Some(Form::LeadsTo {
                from: self.predicate(claim, from),
                to: self.predicate(claim, to),
                fairness: self.fairness(fairness),
            }),
            Formula::AlwaysCan(goal, excluded) => {
                let excluded = excluded.as_ref().map_or(0, |excluded| self.class(excluded));
                self.excluded.push(excluded);
                let escape = bit(self.excluded.len() - 1) as u64;
                Some(Form::AlwaysCan { goal: self.predicate(claim, goal), excluded, escape })
            }
        }
    }

    fn predicate(&mut self, claim: usize, predicate: &'a StatePredicate<D>) -> u64 {
        self.of_states.push((claim, predicate));
        bit(self.of_states.len() - 1) as u64
    }

    fn class(&mut self, class: &'a ActionPredicate<D>) -> ClassSet {
        self.of_actions.push(class);
        bit(self.of_actions.len() - 1)
    }

    fn fairness(&mut self, fairness: &'a [Fairness<D>]) -> Vec<FairClass> {
        compact::to_vec(
            fairness.iter().map(|fair| FairClass { strength: fair.strength, class: self.class(&fair.includes) }),
        )
    }

    /// Returns whether any claim depends on the steps from a state with these marks.
    pub(crate) fn needs_steps(&self, marks: u64) -> bool {
        marks == 0 || self.claims.iter().any(|claim| claim.form.needs_steps(marks))
    }

    /// Returns whether the graph records more of a step than its target.
    pub(crate) fn depend_on_actions(&self) -> bool {
        self.asks_fairness || !self.of_actions.is_empty()
    }

    /// The classes of an action.
    pub(crate) fn label(&self, action: &D::Action) -> ClassSet {
        let classes = self.of_actions.iter().enumerate();
        classes.filter(|(_, includes)| includes(action)).fold(0, |label, (at, _)| label | bit(at))
    }

    /// The predicates that hold in a state. Calls `judging` with the index of each claim before its predicate.
    pub(crate) fn marks(&self, model: &D, state: &D::State, mut judging: impl FnMut(usize)) -> u64 {
        let mut marks = 0;
        let mut bit = 1;
        for &(claim, holds) in self.of_states.as_slice() {
            judging(claim);
            if holds(model, state) {
                marks |= bit;
            }
            bit <<= 1;
        }
        marks
    }

    /// The `always-can` claims that an action with this label does not spoil when it leaves the boundary:
    /// what lies beyond is not known, so the claim is not refuted there.
    pub(crate) fn escape(&self, label: ClassSet) -> u64 {
        let claims = self.excluded.iter().enumerate();
        claims.filter(|(_, excluded)| *excluded & label == 0).fold(LEAVES, |escape, (at, _)| escape | bit(at) as u64)
    }
}

/// Refuses more classes, predicates or `always-can` claims than there are bits.
fn refuse_too_many(classes: usize, predicates: usize, always_can: usize) -> Result<(), String> {
    let exceeded: Vec<_> = [
        (classes, 128, "classes of actions"),
        (predicates, 64, "state predicates"),
        (always_can, 63, "always-can claims"),
    ]
    .into_iter()
    .filter(|(named, most, _)| named > most)
    .map(|(named, most, what)| format!("{named} {what} (at most {most})"))
    .collect();
    if exceeded.is_empty() {
        return Ok(());
    }
    Err(format!(
        "the liveness properties have {}: reduce the constants, such as the number of processes, or choose a bound \
         whose `PropertySet` has fewer liveness properties",
        exceeded.join(" and ")
    ))
}

/// The bit of that index; none beyond the last, which `Classes::new` then refuses.
fn bit(at: usize) -> u128 {
    1_u128.checked_shl(at as u32).unwrap_or(0)
}

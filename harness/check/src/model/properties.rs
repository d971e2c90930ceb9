//! The selected properties of a model, which [`Describe::claims`] lists, and the first evidence for or against each.

use super::query::Query;
use crate::collections::compact;
use crate::control::Options;
use proofmark_vocabulary::{AnyRefinement, Describe, Formula, StatePredicate, StepPredicate, Temporal};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The name and the kind under which freedom from deadlock is reported.
pub const DEADLOCK: &str = "deadlock";

/// The selected claims of a model, sorted by when they are judged.
pub(crate) struct Claims<D: Describe> {
    pub(crate) list: Vec<Temporal<D>>,
    /// Whether deadlock is judged too: the last claim, after the list.
    pub(crate) deadlock: bool,
}

/// The first state or step that decided a claim, in the order of the search.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Evidence {
    /// A state, by its number: it violates an `always`, meets a `can`, is a deadlock, or is an initial
    /// state that the specification lacks.
    State(u64, Option<String>),
    /// A step from the state of that number by the action of that index.
    Step(u64, usize, Option<String>),
}

impl Evidence {
    /// Returns the number of the state, or of the state before the step.
    pub(crate) fn state(&self) -> u64 {
        let (Evidence::State(number, _) | Evidence::Step(number, ..)) = self;
        *number
    }
}

/// The first evidence for each claim, where there is any.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Findings {
    evidence: Vec<Option<Evidence>>,
    /// Whether any claim has evidence. The inner loops ask that for each state.
    has_any: bool,
}

impl<D: Describe> Claims<D> {
    pub(crate) fn new(model: &D, selected: &dyn Fn(&str) -> bool) -> Self {
        let list = compact::to_vec(model.claims().into_iter().filter(|claim| selected(claim.name)));
        Self { list, deadlock: model.forbids_deadlock() && selected(DEADLOCK) }
    }

    /// Returns the claims of a model that has its type, as its `AnyModel` with this query states them.
    pub(crate) fn with_query(model: &D, query: Option<&Query>, selected: &dyn Fn(&str) -> bool) -> Self {
        let mut claims = Self::new(model, selected);
        if let Some(query) = query {
            query.amend(&mut claims.list);
            claims.deadlock |= query.forbids_deadlock && selected(DEADLOCK);
        }
        claims
    }

    /// Refuses two claims of one name: a bound, a counterexample and a verdict know a claim by its name alone.
    pub(crate) fn refuse_duplicate_names(&self) -> Result<(), String> {
        let names = self.list.iter().map(|claim| claim.name).chain(self.deadlock.then_some(DEADLOCK));
        twin(names).map_or(Ok(()), |name| Err(two_of_one_name(name)))
    }

    /// Returns, for each claim, how often its refinement took each action of the specification.
    pub(crate) fn witnessed(&self) -> Vec<Vec<(&'static str, u64)>> {
        let witnessed = self.list.iter().map(|claim| match &claim.formula {
            Formula::Refinement(refinement) => refinement.witnessed(),
            _ => Vec::new(),
        });
        compact::to_vec(witnessed)
    }

    /// Returns the number of claims, including freedom from deadlock.
    pub(crate) fn len(&self) -> usize {
        self.list.len() + usize::from(self.deadlock)
    }

    /// Returns the name of the claim of that index.
    pub(crate) fn name(&self, at: usize) -> &'static str {
        self.list.get(at).map_or(DEADLOCK, |claim| claim.name)
    }

    /// Returns the kind of the claim of that index.
    pub(crate) fn kind(&self, at: usize) -> &'static str {
        self.list.get(at).map_or(DEADLOCK, |claim| claim.formula.kind())
    }

    pub(crate) fn needs_graph(&self) -> bool {
        self.list.iter().any(|claim| claim.formula.needs_graph())
    }

    /// Returns the refinements whose specification lacks this initial state, each with the divergence.
    pub(crate) fn initial_divergences(&self, state: &D::State) -> Vec<(usize, String)> {
        let refinements = self.list.iter().enumerate().filter_map(|(at, claim)| match &claim.formula {
            Formula::Refinement(refinement) => Some((at, refinement)),
            _ => None,
        });
        refinements
            .filter_map(|(at, r)| r.initial(state).err().map(|divergence| (at, divergence.to_string())))
            .collect()
    }

    /// Returns the undecided claims of states.
    pub(crate) fn of_states<'a>(&'a self, findings: &Findings) -> Vec<StateClaim<'a, D>> {
        let judged = self.list.iter().enumerate().filter_map(|(claim, temporal)| match &temporal.formula {
            Formula::Always(predicate) => Some(StateClaim { claim, predicate, deciding: false }),
            Formula::Can(predicate) => Some(StateClaim { claim, predicate, deciding: true }),
            _ => None,
        });
        compact::to_vec(judged.filter(|of_state| findings.get(of_state.claim).is_none()))
    }

    /// The claims of steps, each with its index.
    pub(crate) fn of_steps(&self) -> impl Iterator<Item = (usize, StepClaim<'_, D>)> {
        (0..self.list.len()).filter_map(|at| Some((at, self.of_step(at)?)))
    }

    /// The claim of that index, if it is one of steps.
    pub(crate) fn of_step(&self, at: usize) -> Option<StepClaim<'_, D>> {
        match &self.list.get(at)?.formula {
            Formula::Step(holds) => Some(StepClaim::Predicate(holds)),
            Formula::Refinement(refinement) => Some(StepClaim::Refinement(refinement.as_ref())),
            _ => None,
        }
    }

    /// The index of the deadlock claim, while it is undecided.
    pub(crate) fn of_deadlock(&self, findings: &Findings) -> Option<usize> {
        (self.deadlock && findings.get(self.list.len()).is_none()).then_some(self.list.len())
    }

    /// Whether evidence for a claim is a violation that `options` does not tolerate.
    pub(crate) fn is_intolerable(&self, at: usize, options: &Options) -> bool {
        !self.is_can(at) && !options.tolerated.iter().any(|name| name == self.name(at))
    }

    /// Whether the claim of that index is a `can`, which holds once there is evidence for it.
    pub(crate) fn is_can(&self, at: usize) -> bool {
        self.list.get(at).is_some_and(|claim| matches!(claim.formula, Formula::Can(_)))
    }
}

/// Returns the first name that occurs twice.
pub fn twin<'a>(names: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let mut seen = BTreeSet::new();
    names.into_iter().find(|name| !seen.insert(*name))
}

/// Returns the error message for two properties of the same name.
pub fn two_of_one_name(name: &str) -> String {
    format!("two properties are named `{name}`; give one of them another name")
}

/// A claim of states.
pub(crate) struct StateClaim<'a, D: Describe> {
    /// Its index among all claims.
    pub(crate) claim: usize,
    pub(crate) predicate: &'a StatePredicate<D>,
    /// The value of the predicate that decides the claim.
    pub(crate) deciding: bool,
}

/// A claim of steps.
pub(crate) enum StepClaim<'a, D: Describe> {
    Predicate(&'a StepPredicate<D>),
    Refinement(&'a dyn AnyRefinement<D>),
}

impl<D: Describe> StepClaim<'_, D> {
    /// Whether the step satisfies the claim.
    ///
    /// # Errors
    /// If it does not, with an explanation where more can be said.
    #[inline]
    pub(crate) fn judge(
        &self,
        model: &D,
        before: &D::State,
        action: &D::Action,
        after: &D::State,
    ) -> Result<(), Option<String>> {
        match self {
            StepClaim::Predicate(holds) if holds(model, before, action, after) => Ok(()),
            StepClaim::Predicate(_) => Err(None),
            StepClaim::Refinement(refinement) => {
                refinement.step(before, action, after).map_err(|divergence| Some(divergence.to_string()))
            }
        }
    }
}

impl Findings {
    pub(crate) fn new(claims: usize) -> Self {
        Self { evidence: vec![None; claims], has_any: false }
    }

    pub(crate) fn get(&self, claim: usize) -> Option<&Evidence> {
        self.evidence[claim].as_ref()
    }

    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        !self.has_any
    }

    /// Keeps evidence for a claim unless there is earlier evidence.
    pub(crate) fn offer(&mut self, claim: usize, evidence: impl FnOnce() -> Evidence) {
        self.evidence[claim].get_or_insert_with(evidence);
        self.has_any = true;
    }

    /// Takes over the evidence of a later part of the search, for the claims that have none.
    pub(crate) fn absorb(&mut self, later: &mut Self) {
        self.has_any |= std::mem::take(&mut later.has_any);
        for (mine, theirs) in self.evidence.iter_mut().zip(&mut later.evidence) {
            let theirs = theirs.take();
            if mine.is_none() {
                *mine = theirs;
            }
        }
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (usize, &Evidence)> {
        self.evidence.iter().enumerate().filter_map(|(at, evidence)| evidence.as_ref().map(|evidence| (at, evidence)))
    }
}

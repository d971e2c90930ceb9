//! A check that begins depth first, and continues breadth first if that finds something.

use crate::collections::distinct::equal;
use crate::control::{Engine, Identity, Options};
use crate::liveness::GraphClaim;
use crate::model::behaviour::Replay;
use crate::model::{AnyAction, AnyModel, AnyState, Claims, Order, OrderedModel, Unsteady, repeat_step, successors};
use crate::paths::{ModelPanic, Panicked};
use crate::results::{Compared, Counterexample, Cut, Finding, Outcome, Traversal};
use crate::runtime::panics::isolate;
use crate::search::{AnyStepper, DepthFirst, Descent, Failed, Lead, Observed, SearchState, evaluation};
use crate::simulate::{Trace, minimise};
use proofmark_vocabulary::{Describe, Model};
use std::time::{Duration, Instant};

/// Returns the search with which a check begins if it is asked to search depth first.
pub(super) fn choose(any: &AnyModel, options: &Options, claims: &Claims<AnyModel>) -> Traversal {
    match options {
        _ if options.engine != Engine::Native => Traversal::BreadthFirstForEngine,
        _ if options.max_depth.is_some() => Traversal::BreadthFirstForDepthLimit,
        // There might be no time left for the search that shows a violation.
        _ if options.timeout.is_some() && claims.needs_graph() => Traversal::BreadthFirstForLiveness,
        _ if any.hash_omits().is_some() && options.identity != Identity::Exact => Traversal::BreadthFirstForPartialHash,
        _ => Traversal::DepthFirst,
    }
}

/// The outcome of a depth-first search, or the reason to search breadth first.
type Descended = Result<Outcome, Lead>;

/// Searches depth first from the initial states.
pub(super) fn descend(
    stepper: &dyn AnyStepper,
    of_graph: &[GraphClaim],
    search: SearchState<'_>,
) -> Result<Descended, Failed> {
    let mut descent = DepthFirst::new(stepper, search)?;
    match descent.run(None)? {
        Descent::Ended(cut) => judge(descent, cut, stepper.witnessed(), of_graph),
        Descent::Abandoned(lead) => Ok(Err(lead)),
        Descent::Paused => unreachable!("the search has no time to pause"),
    }
}

/// Judges the claims after a depth-first search has ended without a lead.
pub(super) fn judge(
    descent: DepthFirst<'_>,
    cut: Option<Cut>,
    witnessed: Vec<Vec<(&'static str, u64)>>,
    of_graph: &[GraphClaim],
) -> Result<Descended, Failed> {
    let mut search = descent.finish(cut.is_none());
    // Only a breadth-first search has the path to such a step.
    let hidden = [&mut search.of_successors, &mut search.near_limit].map(std::mem::take);
    if cut.is_none() && hidden.iter().any(|steps| !steps.is_empty()) {
        return Ok(Err(Lead::Inconclusive));
    }
    let mut observed = Observed::default();
    let mut outcome = evaluation::outcome(search, cut, witnessed, of_graph, &mut observed)?;
    if let Some(&claim) = observed.violated.first() {
        return Ok(Err(Lead::Lasso { claim }));
    }

    let is_unknown = |claim: &GraphClaim| matches!(outcome.properties[claim.claim].finding, Finding::Unknown);
    if of_graph.iter().any(is_unknown) && outcome.cut != Some(Cut::Interrupted) {
        return Ok(Err(Lead::Inconclusive));
    }

    // These depend on the order of the search.
    outcome.depth = 0;
    outcome.actions.iter_mut().for_each(|action| action.distinct = None);
    Ok(Ok(outcome))
}

/// Adds the lead of a depth-first search to the result of the breadth-first search after it, unless that has shown the
/// same in a better way.
///
/// # Panics
/// If the lead is a panic of the model, or cannot be repeated.
pub(super) fn complete(any: &AnyModel, claims: &Claims<AnyModel>, lead: Lead, outcome: &mut Outcome) {
    // A search that was to end at the first violation has all that was asked for.
    let has_enough = outcome.cut == Some(Cut::FirstViolation)
        && outcome.properties.iter().any(|property| property.counterexample().is_some());
    outcome.traversal = match lead {
        Lead::TooDeep => Traversal::BreadthFirstAfterLongPath,
        Lead::Inconclusive if claims.needs_graph() => Traversal::BreadthFirstForLiveness,
        Lead::Inconclusive => Traversal::BreadthFirst,
        Lead::Lasso { claim } => {
            // The two graphs differ, so one of the searches has merged states. Only an exact one cannot have.
            let is_contradicted = outcome.cut.is_none() && outcome.properties[claim].counterexample().is_none();
            if is_contradicted && outcome.comparison.compared == Compared::Sample {
                distrust(outcome);
            }
            Traversal::BreadthFirstAfterViolation
        }
        Lead::Panic { panicked, .. } if outweighs(outcome, &panicked) => Traversal::BreadthFirstAfterViolation,
        Lead::Panic { panicked, path } => {
            let path = isolate(|| rebuild(any, &path)).ok().and_then(Result::ok).map(|trace| trace.to_path());
            let property = panicked.question.claim().map(|claim| claims.name(claim));
            let model = OrderedModel { any: any.original(), order: Order::Listed };
            ModelPanic::on_path(model, property, path.as_ref(), panicked).pass_on()
        }
        Lead::Violation { claim, .. } if has_enough || outcome.properties[claim].counterexample().is_some() => {
            Traversal::BreadthFirstAfterViolation
        }
        Lead::Violation { claim, path } => {
            if outcome.cut.is_none() {
                distrust(outcome);
            }
            let found = rebuild(any, &path).and_then(|trace| shrink(any.original(), claims.name(claim), trace));
            outcome.properties[claim].finding = Finding::Violated(Box::new(found.unwrap_or_else(|why| why.give_up())));
            Traversal::DepthFirstCounterexample
        }
    };
}

/// Returns whether the outcome of a search that has not panicked is the result. A search stops judging a property once
/// that is decided, so it need not meet a panic there. And a violation says more than a long path to a panic.
fn outweighs(outcome: &Outcome, panicked: &Panicked) -> bool {
    let is_met = |claim: usize| {
        let property = &outcome.properties[claim];
        property.kind == "can" && matches!(property.finding, Finding::Holds)
    };
    outcome.properties.iter().any(|property| property.counterexample().is_some())
        || panicked.question.claim().is_some_and(is_met)
}

/// Makes the result of a search incomplete that has ended without the violation that the depth-first one found.
fn distrust(outcome: &mut Outcome) {
    for property in &mut outcome.properties {
        match property.finding {
            Finding::Holds if property.kind == "can" => {}
            Finding::Holds | Finding::Unmet => property.finding = Finding::Unknown,
            Finding::Violated(_) | Finding::Unknown => {}
        }
    }
    outcome.cut = Some(Cut::States(outcome.distinct));
    let why = "the breadth-first search has taken different states for one; try --exact or `Config::exact`, \
               without symmetry";
    outcome.comparison.unresolved = Some(why.to_owned());
}

/// Returns the behaviour with these states, in terms of the model that `any` packs.
///
/// An action is found by the state that it leads to, so the model may list its actions in any order. A packed model
/// lists the same actions as its original, in a fixed order.
fn rebuild(any: &AnyModel, states: &[AnyState]) -> Result<Trace, Unsteady> {
    let model = OrderedModel { any, order: Order::Listed };
    let original = model.original();
    let is_packed = !std::ptr::eq(any, original.any);
    let first = if is_packed { original.initial().pop() } else { states.first().cloned() };
    let mut trace = Trace::starting_in(first.ok_or_else(|| Unsteady::new("an initial state is missing"))?);
    for (before, after) in states.iter().zip(states.iter().skip(1)) {
        let mut actions = model.actions(before);
        let leads_there =
            |action: &AnyAction| any.next_state(before, action.clone()).is_some_and(|next| equal(after, &next));
        let index = actions.iter().position(leads_there).ok_or_else(|| Unsteady::new("a step is missing"))?;
        if is_packed {
            actions = original.actions(trace.current());
        }
        let next = repeat_step(original.any, trace.current(), &actions, index)?;
        trace.push(actions.swap_remove(index), next);
    }
    Ok(trace)
}

/// Returns a short counterexample, given a path whose last state violates a property or has a step that does. The path
/// of a liveness property ends in a state without steps.
fn shrink(model: &AnyModel, property: &str, mut trace: Trace) -> Result<Counterexample, Unsteady> {
    let claims = Claims::new(model, &|name| name == property);
    if claims.needs_graph() {
        trace.back_to = Some(trace.actions.len());
    } else if !trace.violates(model, &claims, 0) {
        let last = trace.current().clone();
        let violating = successors(model, &last).find(|(action, next)| {
            let mut step = Trace::starting_in(last.clone());
            step.push(action.clone(), next.clone());
            model.within_boundary(next) && step.violates(model, &claims, 0)
        });
        let (action, next) = violating.ok_or_else(|| Unsteady::new(format!("`{property}` is not violated again")))?;
        trace.push(action, next);
    }
    // The user or the time limit may have stopped the search, but nobody can read thousands of steps.
    let started = Instant::now();
    let trace = minimise((model, Order::Listed), &claims, 0, trace, &mut || started.elapsed() >= SHRINKING_TIME);
    let explanation = match trace.judge(model, &claims, 0) {
        Replay::Reproduced(explanation) => explanation,
        _ => None,
    };
    let model = OrderedModel { any: model, order: Order::Listed };
    trace.to_path().verified_counterexample(model, &claims, 0, trace.back_to, explanation)
}

const SHRINKING_TIME: Duration = Duration::from_secs(2);

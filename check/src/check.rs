//! Checks a model: searches its states, then judges its properties of whole behaviours.

use crate::any_model::AnyModel;
use crate::claims::Claims;
use crate::found::{Failed, Found};
use crate::graph::{Classes, GraphClaim};
use crate::retry::{Observed, in_any_order};
use crate::search::Search;
use crate::stepper::{AnyStepper, Stepper};
use crate::{Engine, Options, Outcome, Watch, judge, oracle};
use proofmark_vocabulary::{Describe, Model};
use std::sync::Arc;

/// Numbers of states are `u64` and indices are made of them.
const _: () = assert!(usize::BITS == 64, "state spaces are indexed by 64 bits");

/// Explores every reachable state of `model` within its boundary and judges those of its claims whose names
/// are selected.
///
/// `watch` is told how far the search is and may stop it.
///
/// # Panics
/// If the model panics. The text has the steps to the state where it did, and ends with the model's own message.
///
/// # Errors
/// When the options do not fit the model, and nothing was explored; or when its graph of steps is beyond what
/// can be recorded for its claims of behaviours.
pub fn check<D: Describe>(
    model: &Arc<D>,
    selected: impl Fn(&str) -> bool,
    options: &Options,
    watch: &dyn Watch,
) -> Result<Outcome, String> {
    check_any(&AnyModel::new(Arc::clone(model)), &selected, options, watch, &|found, observed| {
        native(model.as_ref(), &selected, found, observed)
    })
}

/// Searches once with our own engine.
type Native<'a> = dyn Fn(Found<'_>, &mut Observed) -> Result<Outcome, Failed> + 'a;

fn check_any(
    any: &AnyModel,
    selected: &dyn Fn(&str) -> bool,
    options: &Options,
    watch: &dyn Watch,
    native: &Native<'_>,
) -> Result<Outcome, String> {
    let claims = Arc::new(Claims::new(any, selected));
    claims.refuse_twins()?;
    if options.symmetry {
        refuse_symmetry(any, &claims)?;
    }
    match options.engine {
        Engine::Native => {
            in_any_order(&|order, observed| native(Found::new((any, order), &claims, options, watch), observed))
        }
        Engine::Stateright => oracle::check(any, &claims, options, watch),
    }
}

pub(super) fn refuse_symmetry(model: &AnyModel, claims: &Claims<AnyModel>) -> Result<(), String> {
    if model.init_states().iter().any(|state| model.canonical(state).is_none()) {
        return Err("the model has no symmetry with these constants: leave out --symmetry".into());
    }
    let liveness: Vec<_> = claims.list.iter().filter(|claim| claim.formula.needs_graph()).map(|c| c.name).collect();
    if liveness.is_empty() {
        return Ok(());
    }
    Err(format!(
        "--symmetry is not sound for liveness properties ({}): leave it out, or choose a bound without them",
        liveness.join(", ")
    ))
}

fn native<D: Describe>(
    model: &D,
    selected: &dyn Fn(&str) -> bool,
    found: Found<'_>,
    observed: &mut Observed,
) -> Result<Outcome, Failed> {
    let claims = &Claims::new(model, selected);
    let classes = claims.needs_graph().then(|| Classes::new(claims)).transpose()?;
    let of_graph = classes.as_ref().map_or(&[][..], |classes| &classes.claims);
    search(&Stepper { model, claims, classes: classes.as_ref() }, of_graph, found, observed)
}

fn search(
    stepper: &dyn AnyStepper,
    of_graph: &[GraphClaim],
    found: Found<'_>,
    observed: &mut Observed,
) -> Result<Outcome, Failed> {
    let (found, ended) = Search::new(stepper, found)?.run();
    *observed = found.observed();
    judge::outcome(found, ended?, stepper.witnessed(), of_graph, observed)
}

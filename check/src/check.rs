//! Checks a model: searches its states, then judges its properties of whole behaviours.

use crate::any_model::AnyModel;
use crate::claims::Claims;
use crate::found::{Failed, Found};
use crate::graph::{Classes, GraphClaim};
use crate::order::Order;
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
    check_any(&AnyModel::new(Arc::clone(model)), &selected, options, watch, &|found, levels| {
        native(model.as_ref(), &selected, found, levels)
    })
}

/// Searches once with our own engine, and adds the number of states up to each level.
type Native<'a> = dyn Fn(Found<'_>, &mut Vec<u64>) -> Result<Outcome, Failed> + 'a;

fn check_any(
    any: &AnyModel,
    selected: &dyn Fn(&str) -> bool,
    options: &Options,
    watch: &dyn Watch,
    native: &Native<'_>,
) -> Result<Outcome, String> {
    let claims = Claims::new(any, selected);
    claims.refuse_twins()?;
    if options.symmetry {
        refuse_symmetry(any, &claims)?;
    }
    match options.engine {
        Engine::Native => {
            in_any_order(&|order, levels| native(Found::new((any, order), &claims, options, watch), levels))
        }
        Engine::Stateright => oracle::check(any, selected, options, watch),
    }
}

/// One search. It adds the number of states found up to each level, whatever comes of it.
pub(super) type SearchOnce<'a> = dyn Fn(Order, &mut Vec<u64>) -> Result<Outcome, Failed> + 'a;

/// Searches in the model's own order of actions. If the model does not keep to it, searches again with the actions
/// sorted.
pub(super) fn in_any_order(search: &SearchOnce<'_>) -> Result<Outcome, String> {
    let (mut levels, mut levels_again) = (Vec::new(), Vec::new());
    let mut found = search(Order::Listed, &mut levels);
    let may_be_order = match &found {
        Err(Failed::Unsteady(unsteady)) => unsteady.may_be_order,
        Err(Failed::Crashed(crash)) => crash.is_unsteady,
        _ => false,
    };
    if may_be_order {
        let sorted = search(Order::Sorted, &mut levels_again);
        found = match (found, sorted) {
            // Another order leads to the same states.
            (Err(Failed::Unsteady(unsteady)), _)
                if levels.iter().zip(&levels_again).any(|(one, other)| one != other) =>
            {
                unsteady.give_up()
            }
            // The second search is to find the same steps to the panic on every run. The panic counts without it too.
            (Err(Failed::Crashed(crash)), Ok(_) | Err(Failed::Refused(_) | Failed::Unsteady(_))) => crash.pass_on(),
            (_, sorted) => sorted,
        };
    }
    found.map_err(|failed| match failed {
        Failed::Refused(why) => why,
        Failed::Unsteady(unsteady) => unsteady.give_up(),
        Failed::Crashed(crash) => crash.pass_on(),
    })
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
    levels: &mut Vec<u64>,
) -> Result<Outcome, Failed> {
    let claims = &Claims::new(model, selected);
    let classes = claims.needs_graph().then(|| Classes::new(claims)).transpose()?;
    let of_graph = classes.as_ref().map_or(&[][..], |classes| &classes.claims);
    search(&Stepper { model, claims, classes: classes.as_ref() }, of_graph, found, levels)
}

fn search(
    stepper: &dyn AnyStepper,
    of_graph: &[GraphClaim],
    found: Found<'_>,
    levels: &mut Vec<u64>,
) -> Result<Outcome, Failed> {
    let (mut found, ended) = Search::new(stepper, found)?.run();
    levels.append(&mut found.levels);
    judge::outcome(found, ended?, stepper.witnessed(), of_graph)
}

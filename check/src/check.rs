//! Checks a model: searches its states, then judges its properties of whole behaviours.

use crate::collections::distinct::index::MOST_ALIKE;
use crate::control::{Engine, Options, Settings, Watch};
use crate::identity::{Key, Table, WhileUsable};
use crate::liveness::{Classes, GraphClaim};
use crate::model::{AnyModel, Claims, OrderedModel};
use crate::results::{Collision, Compared, Comparison, Cut, Outcome};
use crate::search::{
    AnyStepper, BreadthFirst, Failed, Merged, Observed, SearchState, Steady, Stepper, evaluation, in_any_order, oracle,
    symmetry,
};
use proofmark_vocabulary::Describe;
use std::cell::Cell;
use std::sync::Arc;
use std::time::Instant;

/// Numbers of states are `u64` and indices are made of them.
const _: () = assert!(usize::BITS == 64, "state spaces are indexed by 64 bits");

/// Explores every reachable state of `model` within its boundary and judges those of its claims whose names
/// are selected.
///
/// If the model's symmetry fails a test, the outcome is that of a search without [`Options::symmetry`].
///
/// `watch` receives the progress of the search, and may stop it.
///
/// # Panics
/// If the model panics. The text has the steps to the state where it did, and ends with the model's own message.
///
/// # Errors
/// If the options do not fit the model, and nothing was explored; or when its graph of steps is beyond what
/// can be recorded for its claims of behaviours.
pub fn check<D: Describe>(
    model: &Arc<D>,
    selected: impl Fn(&str) -> bool,
    options: &Options,
    watch: &dyn Watch,
) -> Result<Outcome, String> {
    check_with(model, &selected, &options.clone().into(), watch).map(|(outcome, _)| outcome)
}

/// Checks like [`check`] with all settings, and also returns how states were told apart.
///
/// If [`Comparison::unresolved`] has a reason, the outcome is cut by [`Cut::States`].
///
/// # Panics
/// As `check` does.
///
/// # Errors
/// The same as for `check`.
pub fn check_with<D: Describe>(
    model: &Arc<D>,
    selected: &dyn Fn(&str) -> bool,
    settings: &Settings,
    watch: &dyn Watch,
) -> Result<(Outcome, Comparison), String> {
    check_as(model, &AnyModel::new(Arc::clone(model)), selected, settings, watch)
}

/// Checks a model that is given with its type and without.
pub(crate) fn check_as<D: Describe>(
    model: &Arc<D>,
    any: &AnyModel,
    selected: &dyn Fn(&str) -> bool,
    settings: &Settings,
    watch: &dyn Watch,
) -> Result<(Outcome, Comparison), String> {
    // The oracle must not depend on the packing.
    let any = if settings.options.engine == Engine::Stateright { any.original() } else { any };
    check_any(any, selected, settings, watch, &|search, observed| native(model.as_ref(), selected, search, observed))
}

/// Searches once with our own engine.
type Native<'a> = dyn Fn(SearchState<'_>, &mut Observed) -> Result<(Outcome, Comparison), Failed> + 'a;

fn check_any(
    any: &AnyModel,
    selected: &dyn Fn(&str) -> bool,
    settings: &Settings,
    watch: &dyn Watch,
    native: &Native<'_>,
) -> Result<(Outcome, Comparison), String> {
    let claims = Arc::new(Claims::new(any, selected));
    claims.refuse_duplicate_names()?;
    let started = Instant::now();
    let search = |settings: &Settings| search_any(any, &claims, settings, watch, started, native);
    if !settings.options.symmetry {
        return search(settings);
    }
    symmetry::refuse_unsound(any, &claims)?;
    let (outcome, comparison) = search(settings)?;
    // A violation is real in any case, so only a search that has ended relies on the symmetry.
    if outcome.cut.is_some() {
        return Ok((outcome, comparison));
    }
    let asymmetry = symmetry::find_asymmetry(any, &claims, watch);
    if asymmetry.is_none() && !watch.interrupted() {
        return Ok((outcome, comparison));
    }
    let unreduced = Settings { options: Options { symmetry: false, ..settings.options.clone() }, ..*settings };
    search(&unreduced).map(|(outcome, comparison)| (outcome, Comparison { asymmetry, ..comparison }))
}

/// Searches by fingerprints, and again with whole states if that turns out to be necessary.
fn search_any(
    any: &AnyModel,
    claims: &Arc<Claims<AnyModel>>,
    Settings { options, exact }: &Settings,
    watch: &dyn Watch,
    started: Instant,
    native: &Native<'_>,
) -> Result<(Outcome, Comparison), String> {
    let hash_omits = any.hash_omits().filter(|_| !exact);
    if let Some(omitted) = hash_omits {
        refuse_omission(omitted, claims)?;
    }
    // The compared states and the undecided properties of the last search that had an outcome.
    let last = Cell::new(Comparison::default());
    let search = |table: Option<&Arc<Table>>, watch: &dyn Watch| match options.engine {
        Engine::Native => in_any_order(&|order, observed| {
            let key = table.map_or(Key::Hash, |table| Key::Exact(table));
            let search = SearchState::new(OrderedModel { any, order }, key, claims, options, watch, started);
            let (outcome, comparison) = native(search, observed)?;
            last.set(comparison);
            Ok(outcome)
        }),
        Engine::Stateright => oracle::check(any, table, claims, options, watch),
    };
    let exactly = |known| {
        let ended = search_exactly(&|table, watch| search(Some(table), watch), known, watch);
        ended.map(|(outcome, comparison)| (outcome, Comparison { undecided: last.take().undecided, ..comparison }))
    };
    // Stateright's search has no levels to sample, so it compares all states.
    if *exact || options.engine == Engine::Stateright && hash_omits.is_none() {
        return exactly(None);
    }
    match search(None, watch)? {
        Ok(outcome) => Ok((outcome, Comparison { hash_omits, ..last.take() })),
        Err(Merged::Certainly(collision)) => exactly(Some(collision)),
        Err(Merged::Perhaps(unsteady)) => {
            let (outcome, comparison) = exactly(None)?;
            if comparison.collision.is_none() && outcome.cut.is_none() {
                unsteady.give_up();
            }
            Ok((outcome, comparison))
        }
    }
}

/// Searches once with the fingerprints of a table.
type WithTable<'a> = dyn Fn(&Arc<Table>, &dyn Watch) -> Result<Steady, String> + 'a;

/// Searches with a table of all states. `known` is the collision that an earlier search has found.
fn search_exactly(
    search: &WithTable<'_>,
    known: Option<Collision>,
    watch: &dyn Watch,
) -> Result<(Outcome, Comparison), String> {
    let mut table = Arc::new(Table::new(true));
    let mut ended = search(&table, &WhileUsable { table: &table, watch })?;
    if table.may_have_duplicates() {
        table = Arc::new(Table::new(false));
        ended = search(&table, &WhileUsable { table: &table, watch })?;
    }
    let Ok(mut outcome) = ended else { unreachable!("an exact search has no sample") };
    let is_unresolved = table.is_crowded() && outcome.cut == Some(Cut::Interrupted) && !watch.interrupted();
    if is_unresolved {
        outcome.cut = Some(Cut::States(outcome.distinct));
    }
    let unresolved = is_unresolved.then(|| {
        format!(
            "more than {MOST_ALIKE} unequal states have the same hash, and their Debug text cannot tell them apart: \
             make Hash cover the variables that == compares"
        )
    });
    let collision = known.or_else(|| table.collision());
    Ok((outcome, Comparison { compared: Compared::All, collision, unresolved, ..Comparison::default() }))
}

/// Refuses liveness properties of a model whose `Hash` omits variables: a loop of its search need not be a behaviour.
fn refuse_omission(omitted: &str, claims: &Claims<AnyModel>) -> Result<(), String> {
    let Some(claim) = claims.list.iter().find(|claim| claim.formula.needs_graph()) else { return Ok(()) };
    Err(format!(
        "`{}` is a liveness property, which cannot be checked while Hash omits {omitted} and == does not: make \
         PartialEq omit the same and remove the declaration, or use --exact",
        claim.name
    ))
}

fn native<D: Describe>(
    model: &D,
    selected: &dyn Fn(&str) -> bool,
    search: SearchState<'_>,
    observed: &mut Observed,
) -> Result<(Outcome, Comparison), Failed> {
    let claims = &Claims::new(model, selected);
    let classes = claims.needs_graph().then(|| Classes::new(claims)).transpose()?;
    let of_graph = classes.as_ref().map_or(&[][..], |classes| &classes.claims);
    explore_and_judge(&Stepper { model, claims, classes: classes.as_ref() }, of_graph, search, observed)
}

fn explore_and_judge(
    stepper: &dyn AnyStepper,
    of_graph: &[GraphClaim],
    search: SearchState<'_>,
    observed: &mut Observed,
) -> Result<(Outcome, Comparison), Failed> {
    let (search, ended) = BreadthFirst::new(stepper, search)?.run();
    *observed = search.observed();
    evaluation::outcome(search, ended?, stepper.witnessed(), of_graph, observed)
}

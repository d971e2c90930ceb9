//! Checks a model: searches its states, then judges its liveness properties.

mod automatic;
mod depth_first;
mod omitted;
mod probes;

use crate::collections::distinct::index::MOST_ALIKE;
use crate::control::{Engine, Identity, Options, SearchStrategy, Watch};
use crate::identity::{Key, Table, WhileUsable};
use crate::liveness::{Classes, GraphClaim, LEFT};
use crate::model::{AnyModel, Claims, Order, OrderedModel, Query};
use crate::results::{Collision, Compared, Comparison, Cut, Outcome, Traversal};
use crate::runtime::memory::{self, Share};
use crate::search::{
    AnyStepper, BreadthFirst, Failed, Lead, Merged, Observed, SearchState, Steady, Stepper, evaluation, in_any_order,
    oracle, symmetry,
};
use automatic::Winner;
use proofmark_vocabulary::Describe;
use std::cell::RefCell;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::thread;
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
/// If the options do not fit the model, and nothing was explored; or when its state graph is beyond what
/// can be recorded for its liveness properties.
pub fn check<D: Describe>(
    model: &Arc<D>,
    selected: impl Fn(&str) -> bool,
    options: &Options,
    watch: &dyn Watch,
) -> Result<Outcome, String> {
    check_as(model, &AnyModel::new(Arc::clone(model)), &selected, options, watch)
}

/// Checks a model that is given with its type and without.
///
/// # Errors
/// The same as for [`check`].
pub fn check_as<D: Describe>(
    model: &Arc<D>,
    any: &AnyModel,
    selected: &dyn Fn(&str) -> bool,
    options: &Options,
    watch: &dyn Watch,
) -> Result<Outcome, String> {
    // The oracle must not depend on the packing.
    let any = if options.engine == Engine::Stateright { any.original() } else { any };
    check_any(any, selected, options, watch, &|search| with_stepper(model.as_ref(), any.query(), selected, search))
}

/// Runs one search of our own engine with a new stepper, whose refinements have counted no steps.
type Native<'a> = dyn Fn(&mut Search<'_>) -> Result<(), String> + 'a;

/// A search, which gets the claims that are judged over the graph too.
type Search<'a, T = ()> = dyn FnMut(&dyn AnyStepper, &[GraphClaim]) -> T + 'a;

fn check_any(
    any: &AnyModel,
    selected: &dyn Fn(&str) -> bool,
    options: &Options,
    watch: &dyn Watch,
    native: &Native<'_>,
) -> Result<Outcome, String> {
    let claims = Arc::new(Claims::new(any, selected));
    claims.refuse_duplicate_names()?;
    let started = Instant::now();
    let search = |options: &Options| Check { any, claims: &claims, options, watch, started, native }.run();
    if !options.symmetry {
        return search(options);
    }
    symmetry::refuse_unsound(any, &claims)?;
    let outcome = search(options)?;
    // A violation is real in any case, so only a search that may pass relies on the symmetry.
    let is_at_limit = matches!(outcome.cut, Some(Cut::Depth(_) | Cut::States(_)));
    let has_bound = any.query().is_some_and(|query| query.accepts_depth || query.accepts_states);
    let may_pass = outcome.cut.is_none() || is_at_limit && has_bound;
    if !may_pass {
        return Ok(outcome);
    }
    let asymmetry = symmetry::find_asymmetry(any, &claims, watch);
    if asymmetry.is_none() && !watch.interrupted() {
        return Ok(outcome);
    }
    let mut unreduced = search(&Options { symmetry: false, ..options.clone() })?;
    unreduced.comparison.asymmetry = asymmetry;
    Ok(unreduced)
}

/// The inputs of the searches for one outcome.
struct Check<'a> {
    any: &'a AnyModel,
    claims: &'a Arc<Claims<AnyModel>>,
    options: &'a Options,
    watch: &'a dyn Watch,
    started: Instant,
    native: &'a Native<'a>,
}

/// The reason why a depth-first search was abandoned, if one was.
type Abandoned = RefCell<Option<Lead>>;

impl Check<'_> {
    fn run(&self) -> Result<Outcome, String> {
        let possible = depth_first::choose(self.any, self.options, self.claims);
        let abandoned = Abandoned::default();
        let mut outcome = self.keep_states_apart(&abandoned)?;
        let is_depth_first = self.options.strategy == SearchStrategy::DepthFirst;
        if is_depth_first {
            outcome.traversal = possible;
        }
        let would_gain = self.any.has_heap_states() && outcome.comparison.compared == Compared::Sample;
        let may_need_paths =
            outcome.properties.iter().flat_map(|property| &property.witnessed).any(|(name, _)| *name == LEFT);
        outcome.favours_depth_first =
            would_gain && !may_need_paths && possible == Traversal::DepthFirst && !is_depth_first;
        if let Some(lead) = abandoned.into_inner() {
            depth_first::complete(self.any, self.claims, lead, &mut outcome);
            // Nobody has asked for another search, so the breadth-first one needs no explanation.
            if !is_depth_first && outcome.traversal != Traversal::DepthFirstCounterexample {
                outcome.traversal = Traversal::BreadthFirst;
            }
        }
        self.judge_omitted_variables(&mut outcome);
        Ok(outcome)
    }

    /// Searches with whole states. If the options or the model ask for fingerprints, does that only if they collide.
    fn keep_states_apart(&self, abandoned: &Abandoned) -> Result<Outcome, String> {
        let Options { engine, identity, .. } = *self.options;
        let hash_omits = if identity == Identity::Exact { None } else { self.any.hash_omits() };
        if let Some(omitted) = hash_omits {
            refuse_omission(omitted, self.claims)?;
        }
        let search = |table: &Arc<Table>, watch: &dyn Watch| self.search(Some(table), watch, abandoned);
        let exactly = |known| search_exactly(self.any, &search, known, self.options, self.watch);
        // Stateright's search has no levels to sample, so it compares all states.
        if hash_omits.is_none() && (identity != Identity::Fingerprints || engine == Engine::Stateright) {
            return exactly(None);
        }
        match self.search(None, self.watch, abandoned)? {
            Ok(outcome) => Ok(Outcome { comparison: Comparison { hash_omits, ..outcome.comparison }, ..outcome }),
            Err(Merged::Certainly(collision)) => exactly(Some(collision)),
            Err(Merged::Perhaps(unsteady)) => {
                let outcome = exactly(None)?;
                if outcome.comparison.collision.is_none() && outcome.cut.is_none() {
                    unsteady.give_up();
                }
                Ok(outcome)
            }
        }
    }

    /// Searches with the fingerprints of a table, or else with those of `Hash`.
    fn search(&self, table: Option<&Arc<Table>>, watch: &dyn Watch, abandoned: &Abandoned) -> Result<Steady, String> {
        let Self { any, claims, options, started, .. } = *self;
        if options.engine == Engine::Stateright {
            return oracle::check(any, table, claims, options, watch);
        }
        let key = table.map_or(Key::Hash, |table| Key::Exact(table));
        // Equal parts of a packed state are one value, so no property can tell them apart.
        let judges_successors = options.identity != Identity::Fingerprints && any.compared() != Compared::Parts;
        let invariants_hold = judges_successors.then(|| AtomicBool::new(true));
        let begin = |order| {
            let mut search = SearchState::new(OrderedModel { any, order }, key, claims, options, watch, started);
            search.share = self.options.shares_memory.then(Share::new);
            search.invariants_hold = invariants_hold.as_ref();
            search
        };
        let is_possible = depth_first::choose(any, self.options, claims) == Traversal::DepthFirst;
        if options.strategy == SearchStrategy::DepthFirst && is_possible && abandoned.borrow().is_none() {
            match self.once(&mut |stepper, of_graph| depth_first::descend(stepper, of_graph, begin(Order::Listed))) {
                Ok(Err(lead)) => *abandoned.borrow_mut() = Some(lead),
                Ok(Ok(outcome)) => return Ok(Ok(outcome)),
                Err(failed) => return failed.end_search(),
            }
        }
        in_any_order(&|order, observed| {
            self.once(&mut |stepper, of_graph| {
                self.explore_and_judge(stepper, of_graph, begin(order), observed, abandoned)
            })
        })
    }

    /// Searches breadth first, perhaps together with a depth-first search, and judges the claims.
    fn explore_and_judge(
        &self,
        stepper: &dyn AnyStepper,
        of_graph: &[GraphClaim],
        search: SearchState<'_>,
        observed: &mut Observed,
        abandoned: &Abandoned,
    ) -> Result<Outcome, Failed> {
        let judged_early = if self.options.is_test && self.options.fail_fast { of_graph } else { &[] };
        let mut breadth = BreadthFirst::new(stepper, search, judged_early)?;
        let has_violation = matches!(*abandoned.borrow(), Some(Lead::Violation { .. }));
        let winner = if self.may_choose() {
            self.race(&mut breadth, stepper, abandoned)
        } else if has_violation && self.options.is_test && self.options.tolerated.is_empty() {
            self.seek_shortest(&mut breadth, self.started.elapsed())
        } else {
            breadth.run().map(Winner::BreadthFirst)
        };
        let ended = match winner {
            Ok(Winner::DepthFirst(outcome)) => return Ok(*outcome),
            Ok(Winner::BreadthFirst(cut)) => Ok(cut),
            Err(failed) => Err(failed),
        };

        let (search, ended) = breadth.finish(ended);
        *observed = search.observed();
        let cut = ended?;
        evaluation::outcome(search, cut, stepper.witnessed(), of_graph, observed)
    }

    /// Returns the result of one search of our own engine.
    fn once<T>(&self, search: &mut Search<'_, Result<T, Failed>>) -> Result<T, Failed> {
        let mut result = None;
        (self.native)(&mut |stepper, of_graph| result = Some(search(stepper, of_graph)))?;
        result.expect("the search is run unless it is refused")
    }
}

/// Searches once with the fingerprints of a table.
type WithTable<'a> = dyn Fn(&Arc<Table>, &dyn Watch) -> Result<Steady, String> + 'a;

/// Searches with a table of all states. `known` is the collision that an earlier search has found.
fn search_exactly(
    any: &AnyModel,
    search: &WithTable<'_>,
    known: Option<Collision>,
    options: &Options,
    watch: &dyn Watch,
) -> Result<Outcome, String> {
    let mut table = Arc::new(Table::new(any, true));
    let mut ended = search(&table, &WhileUsable { table: &table, watch })?;
    if table.may_have_duplicates() {
        table = Arc::new(Table::new(any, false));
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
    outcome.comparison = Comparison {
        compared: Compared::All,
        favours_fingerprints: matches!(outcome.cut, Some(Cut::Memory(_))) && collision.is_none(),
        collision,
        unresolved,
        is_equality_partial: table.is_equality_partial(),
        ..Comparison::default()
    };
    // Freeing many states takes a quarter of the time. But the next search must not find its memory taken.
    if outcome.distinct > MANY_STATES && options.memory.is_none_or(|limit| memory::resident() < limit / 4) {
        let _ = thread::Builder::new().spawn(move || drop(table));
    }
    Ok(outcome)
}

/// Refuses liveness properties of a model whose `Hash` omits variables: a loop of its search need not be a behaviour.
fn refuse_omission(omitted: &str, claims: &Claims<AnyModel>) -> Result<(), String> {
    let Some(claim) = claims.list.iter().find(|claim| claim.formula.needs_graph()) else { return Ok(()) };
    Err(format!(
        "`{}` is a liveness property, which cannot be checked while Hash omits {omitted} and == does not: make \
         PartialEq omit the same and remove the declaration, or use --exact or `Config::exact`",
        claim.name
    ))
}

fn with_stepper<D: Describe>(
    model: &D,
    query: Option<&Query>,
    selected: &dyn Fn(&str) -> bool,
    search: &mut Search<'_>,
) -> Result<(), String> {
    let claims = &Claims::with_query(model, query, selected);
    let classes = if claims.needs_graph() { Some(Classes::new(model, claims)?) } else { None };
    let of_graph = classes.as_ref().map_or(&[][..], |classes| &classes.claims);
    search(&Stepper { model, claims, classes: classes.as_ref() }, of_graph);
    Ok(())
}

/// Number of states from which a search does not wait until they are freed.
const MANY_STATES: u64 = 1 << 11;

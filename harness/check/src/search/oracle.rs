//! Stateright's own checker as an oracle.
//!
//! It explores the same model by its own breadth-first search and judges `always`, `can`, `step`,
//! `refinement` and freedom from deadlock; it judges no liveness property, since its `eventually` misses
//! cycles and joins. Its counterexamples need not be shortest where it has several threads.
//!
//! Stateright knows properties of states alone. So a claim of steps is given to it as one of states, that each step
//! from the state satisfies the claim: then it has a path to where the claim fails, as for any other. This makes
//! every successor once more for each such claim.
//!
//! Stateright tells states apart by their hash alone. So each state is hashed as its number in a table of all states.

use super::failure::Failed;
use super::sorted_retry::{Observed, Steady, in_any_order};
use crate::control::{Fingerprint, Options, Phase, Progress, Watch};
use crate::identity::{Print, Table, collision_probability, fingerprint};
use crate::model::{
    AnyAction, AnyModel, AnyState, Claims, DEADLOCK, Order, OrderedModel, StepClaim, Unsteady, successors,
};
use crate::paths::Path;
use crate::results::{ActionCoverage, Counterexample, Cut, Finding, Outcome, PropertyOutcome};
use crate::runtime::memory;
use crate::runtime::panics::isolate;
use proofmark_vocabulary::{Describe, Formula, Model, Property};
use stateright::Checker;
use std::collections::{HashMap, HashSet};
use std::hash::{Hash, Hasher};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

/// Runs Stateright's checker on the model. Without a table, it tells states apart by their own `Hash`.
///
/// Stateright rebuilds a trace from the indices of its actions. If that fails, the model may list them in another order
/// each time, so it is searched again with sorted actions.
pub(crate) fn check(
    model: &AnyModel,
    table: Option<&Arc<Table>>,
    claims: &Arc<Claims<AnyModel>>,
    options: &Options,
    watch: &dyn Watch,
) -> Result<Steady, String> {
    refuse_unsupported(claims, options)?;
    in_any_order(&|order, observed| {
        search(Oracle::new(model, order, table.cloned(), Arc::clone(claims)), options, watch, observed)
    })
}

/// Searches once.
fn search(oracle: Oracle, options: &Options, watch: &dyn Watch, observed: &mut Observed) -> Result<Outcome, Failed> {
    let started = Instant::now();
    let findings = Arc::clone(&oracle.findings);
    // A search that Stateright is told to limit by depth neither judges nor expands the states at the limit;
    // a limit of zero is none.
    let depth = options.max_depth.map_or(0, |depth| usize::try_from(depth.max(1)).unwrap_or(usize::MAX));
    let mut checker = oracle.checker().threads(options.threads.max(1)).target_max_depth(depth).spawn_bfs();
    let mut handles = checker.handles();
    let mut cut = None;
    let mut pause = Duration::from_micros(100);
    while !handles.is_empty() {
        std::thread::sleep(pause);
        pause = (pause * 2).min(Duration::from_millis(20));
        let progress = Progress {
            phase: Phase::States,
            generated: checker.state_count() as u64,
            distinct: checker.unique_state_count() as u64,
            queue: None,
            depth: checker.max_depth() as u64,
            memory: memory::resident(),
            elapsed: started.elapsed(),
        };
        watch.progress(&progress);
        cut = cut.or_else(|| limit_reached(&progress, checker.model(), options, watch));
        if cut.is_some() {
            // From now on the model has no actions, so that the search soon ends.
            findings.stopped.store(true, Relaxed);
        }
        for handle in handles.extract_if(.., |handle| handle.is_finished()) {
            if let Err(panic) = handle.join() {
                findings.stopped.store(true, Relaxed);
                std::panic::resume_unwind(panic);
            }
        }
    }
    // Its threads race for the greatest depth, so only the number of expanded states shows that the limit was reached.
    let all_expanded = findings.expanded.load(Relaxed) == checker.unique_state_count() as u64;
    let cut = cut.or(options.max_depth.filter(|_| !all_expanded).map(Cut::Depth));
    observed.violated = findings.violated().collect();
    Ok(outcome(&checker, cut, started.elapsed())?)
}

fn refuse_unsupported(claims: &Claims<AnyModel>, options: &Options) -> Result<(), String> {
    if options.symmetry {
        return Err("`--engine stateright` does not support --symmetry: leave out one of them".into());
    }
    if options.fingerprint == Fingerprint::Bits128 {
        return Err("`--engine stateright` does not support --fingerprint 128: leave out one of them".into());
    }
    if claims.len() > CONDITIONS {
        return Err(format!(
            "`--engine stateright` supports at most {CONDITIONS} properties: choose a bound with fewer"
        ));
    }
    Ok(())
}

fn limit_reached(progress: &Progress, oracle: &Oracle, options: &Options, watch: &dyn Watch) -> Option<Cut> {
    if watch.interrupted() {
        return Some(Cut::Interrupted);
    }
    if options.fail_fast && oracle.findings.violated().any(|at| oracle.claims.is_intolerable(at, options)) {
        return Some(Cut::FirstViolation);
    }
    let timeout = options.timeout.filter(|&timeout| progress.elapsed >= timeout).map(Cut::Timeout);
    let states = options.max_states.filter(|&limit| progress.distinct >= limit).map(Cut::States);
    let memory = options.memory.filter(|&limit| progress.memory > limit).map(Cut::Memory);
    timeout.or(states).or(memory)
}

/// The model as Stateright sees it: its conditions are function pointers, so each claim is found by its number.
struct Oracle {
    model: AnyModel,
    order: Order,
    table: Option<Arc<Table>>,
    claims: Arc<Claims<AnyModel>>,
    findings: Arc<Seen>,
}

/// A state that is hashed and compared by a number.
#[derive(Clone, Debug)]
struct Numbered {
    /// `None` beyond the model's boundary.
    number: Option<u64>,
    state: AnyState,
}

impl PartialEq for Numbered {
    fn eq(&self, other: &Self) -> bool {
        self.number == other.number
    }
}

impl Hash for Numbered {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.number.hash(hasher);
    }
}

/// Observations of all threads during the search.
struct Seen {
    stopped: AtomicBool,
    /// One for each claim and for deadlock.
    violations: Vec<Violation>,
    generated: Vec<AtomicU64>,
    left_boundary: AtomicU64,
    expanded: AtomicU64,
}

#[derive(Default)]
struct Violation {
    is_found: AtomicBool,
    /// The counterexample, if an initial state violates a refinement.
    initial: OnceLock<Counterexample>,
}

impl Seen {
    /// Returns the indices of the violated claims.
    fn violated(&self) -> impl Iterator<Item = usize> {
        self.violations.iter().enumerate().filter(|(_, violation)| violation.is_found.load(Relaxed)).map(|(at, _)| at)
    }
}

impl Oracle {
    fn new(model: &AnyModel, order: Order, table: Option<Arc<Table>>, claims: Arc<Claims<AnyModel>>) -> Self {
        let findings = Seen {
            stopped: AtomicBool::new(false),
            violations: (0..claims.len()).map(|_| Violation::default()).collect(),
            generated: model.action_kinds().iter().map(|_| AtomicU64::new(0)).collect(),
            left_boundary: AtomicU64::new(0),
            expanded: AtomicU64::new(0),
        };
        Self { model: model.clone(), order, table, claims, findings: Arc::new(findings) }
    }

    fn ordered(&self) -> OrderedModel<'_> {
        OrderedModel { any: &self.model, order: self.order }
    }

    fn numbered(&self, state: AnyState) -> Numbered {
        let number = self.model.within_boundary(&state).then(|| {
            let hashed = Print { low: fingerprint(&state), high: 0 };
            self.table.as_ref().map_or(hashed, |table| table.print(hashed, state.erased())).low
        });
        Numbered { number, state }
    }

    /// Returns the first step from `state` that violates the claim of steps, with the explanation.
    fn violating_step(
        &self,
        claim: &StepClaim<'_, AnyModel>,
        state: &AnyState,
    ) -> Option<(AnyAction, AnyState, Option<String>)> {
        self.ordered().actions(state).into_iter().find_map(|action| {
            let next = self.model.next_state(state, action.clone())?;
            let within = self.model.within_boundary(&next);
            let why = claim.judge(&self.model, state, &action, &next).err().filter(|_| within)?;
            Some((action, next, why))
        })
    }

    fn is_deadlock(&self, state: &AnyState) -> bool {
        successors(&self.model, state).next().is_none() && !self.model.may_end(state)
    }
}

impl Model for Oracle {
    type State = Numbered;
    type Action = AnyAction;

    /// The initial states within the boundary, each once: Stateright expands one that is repeated twice, and
    /// cannot find its way back to one that comes after another beyond the boundary.
    fn init_states(&self) -> Vec<Self::State> {
        let mut seen = HashSet::new();
        let mut states: Vec<_> =
            self.order.initial(&self.model).into_iter().map(|state| self.numbered(state)).collect();
        states.retain(|state| state.number.is_some_and(|number| seen.insert(number)));
        for Numbered { state, .. } in &states {
            for (claim, divergence) in self.claims.initial_divergences(state) {
                let violation = &self.findings.violations[claim];
                let path = Path::of(vec![(None, state.clone())]);
                violation.initial.get_or_init(|| {
                    let shown =
                        path.verified_counterexample(self.ordered(), &self.claims, claim, None, Some(divergence));
                    shown.unwrap_or_else(|unsteady| unsteady.give_up())
                });
                violation.is_found.store(true, Relaxed);
            }
        }
        states
    }

    fn actions(&self, state: &Self::State, actions: &mut Vec<Self::Action>) {
        if self.findings.stopped.load(Relaxed) {
            return;
        }
        self.findings.expanded.fetch_add(1, Relaxed);
        self.order.list(&self.model, &state.state, actions);
    }

    fn next_state(&self, state: &Self::State, action: Self::Action) -> Option<Self::State> {
        let next = self.numbered(self.model.next_state(&state.state, action.clone())?);
        if next.number.is_none() {
            self.findings.left_boundary.fetch_add(1, Relaxed);
            return Some(next);
        }
        if let Some(count) = self.findings.generated.get(self.model.action_kind(&action)) {
            count.fetch_add(1, Relaxed);
        }
        Some(next)
    }

    fn within_boundary(&self, state: &Self::State) -> bool {
        state.number.is_some()
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let of_list = self.claims.list.iter().enumerate().filter_map(|(at, claim)| match claim.formula {
            Formula::Always(_) | Formula::Step(_) | Formula::Refinement(_) => {
                Some(Property::always(claim.name, condition(at)))
            }
            Formula::Can(_) => Some(Property::sometimes(claim.name, condition(at))),
            _ => None,
        });
        let of_deadlock = self.claims.deadlock.then(|| Property::always(DEADLOCK, condition(self.claims.list.len())));
        // Stateright stops once every property is discovered; this one never is.
        of_list.chain(of_deadlock).chain([Property::always(NEVER_DISCOVERED, |_, _| true)]).collect()
    }
}

/// Whether the claim of that number holds in a state, or of the steps from it. It fails only once, at the first
/// state: Stateright would keep the last.
#[inline(never)]
fn holds(oracle: &Oracle, claim: usize, Numbered { state, .. }: &Numbered) -> bool {
    let Seen { violations, stopped, .. } = oracle.findings.as_ref();
    let violated = &violations[claim].is_found;
    let formula = oracle.claims.list.get(claim).map(|claim| &claim.formula);
    if let Some(Formula::Can(holds)) = formula {
        return holds(&oracle.model, state);
    }
    if violated.load(Relaxed) {
        return true;
    }
    let holds = match formula {
        Some(Formula::Always(holds)) => holds(&oracle.model, state),
        // A stopped search only has to empty its queue.
        _ if stopped.load(Relaxed) => true,
        None => !oracle.is_deadlock(state),
        Some(_) => oracle.claims.of_step(claim).is_none_or(|claim| oracle.violating_step(&claim, state).is_none()),
    };
    holds || violated.swap(true, Relaxed)
}

/// A function pointer for each of [`CONDITIONS`] claims.
macro_rules! conditions {
    ($($claim:literal)*) => {
        fn condition(claim: usize) -> fn(&Oracle, &Numbered) -> bool {
            [$(|oracle: &Oracle, state: &Numbered| holds(oracle, $claim, state)),*][claim]
        }
    };
}
conditions!(
    0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 24 25 26 27 28 29 30 31 32 33 34 35 36 37 38 39
);
const CONDITIONS: usize = 40;

/// Name of the property that keeps Stateright searching. Properties are identified by name, and no claim can have this
/// one.
const NEVER_DISCOVERED: &str = "\0every state is explored";

fn outcome(checker: &impl Checker<Oracle>, cut: Option<Cut>, elapsed: Duration) -> Result<Outcome, Unsteady> {
    let oracle = checker.model();
    let seen = &oracle.findings;
    let generated: Vec<_> = seen.generated.iter().map(|count| count.load(Relaxed)).collect();
    let left_boundary = seen.left_boundary.load(Relaxed);
    // Paths are rebuilt by asking the model, which must answer again.
    seen.stopped.store(false, Relaxed);
    let mut discoveries = match oracle.order {
        // Stateright panics if the action of an index is missing. A panic of the model recurs in the second search.
        Order::Listed => isolate(|| checker.discoveries()).map_err(|_| Unsteady::new("an action is missing"))?,
        Order::Sorted => checker.discoveries(),
    };
    let properties = (0..oracle.claims.len()).map(|at| {
        let finding = finding(oracle, at, &mut discoveries, cut.is_none())?;
        // The oracle asks for a step only whether it violates a claim, and counts no witnesses.
        Ok(PropertyOutcome {
            name: oracle.claims.name(at).to_owned(),
            kind: oracle.claims.kind(at),
            finding,
            witnessed: Vec::new(),
        })
    });
    let properties = properties.collect::<Result<_, _>>()?;
    let distinct = checker.unique_state_count() as u64;
    let initial = oracle.model.init_states();
    let repeated =
        initial.iter().filter(|state| oracle.model.within_boundary(state)).count() - oracle.init_states().len();
    Ok(Outcome {
        properties,
        cut,
        generated: (checker.state_count() + repeated) as u64,
        distinct,
        depth: checker.max_depth() as u64,
        left_boundary,
        state_bytes: oracle.model.state_bytes() as u64,
        elapsed,
        // Stateright keeps fingerprints of the numbers. If it has as many as the table, none have collided.
        collision_probability: match &oracle.table {
            Some(table) if table.len() == distinct => 0.0,
            _ => collision_probability(distinct, Fingerprint::Bits64),
        },
        actions: ActionCoverage::of(&oracle.model, generated.into_iter().map(|generated| (generated, None))),
        ..Outcome::default()
    })
}

fn finding(
    oracle: &Oracle,
    at: usize,
    discoveries: &mut HashMap<&'static str, stateright::Path<Numbered, AnyAction>>,
    exhaustive: bool,
) -> Result<Finding, Unsteady> {
    let initial = &oracle.findings.violations[at].initial;
    let formula = oracle.claims.list.get(at).map(|claim| &claim.formula);
    if formula.is_some_and(Formula::needs_graph) {
        return Ok(Finding::Unknown);
    }
    let is_can = oracle.claims.is_can(at);
    Ok(match (initial.get(), discoveries.remove(oracle.claims.name(at))) {
        (Some(found), _) => Finding::Violated(Box::new(found.clone())),
        (None, Some(_)) if is_can => Finding::Holds,
        (None, Some(path)) => Finding::Violated(Box::new(shown(oracle, at, path)?)),
        (None, None) if !exhaustive => Finding::Unknown,
        (None, None) if is_can => Finding::Unmet,
        (None, None) => Finding::Holds,
    })
}

/// The path to where the claim fails; for a claim of steps, with the step that violates it.
fn shown(oracle: &Oracle, at: usize, found: stateright::Path<Numbered, AnyAction>) -> Result<Counterexample, Unsteady> {
    let mut led = None;
    let steps = found.into_vec().into_iter().map(|(state, next)| (std::mem::replace(&mut led, next), state.state));
    let mut path = Path::of(steps.collect());
    let mut explanation = None;
    if let Some((action, next, why)) =
        oracle.claims.of_step(at).and_then(|claim| oracle.violating_step(&claim, path.last()))
    {
        path.push(action, next);
        explanation = why;
    }
    path.verified_counterexample(oracle.ordered(), &oracle.claims, at, None, explanation)
}

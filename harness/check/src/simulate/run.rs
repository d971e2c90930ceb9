//! Drives a simulation: merges the results of walks, reports progress, and decides when to end.

use super::batch::{self, REPORT_EVERY};
use super::choice::Taken;
use super::minimise::minimise;
use super::sample::Sample;
use super::trace::Trace;
use super::walker::{Panic, Plan, Walked};
use super::{Minimised, Simulated, Summary, Walks};
use crate::control::{Details, Options, Phase, Progress, Watch};
use crate::identity::{Key, Table};
use crate::model::behaviour::Replay;
use crate::model::{AnyModel, AnyState, Claims, Order, OrderedModel};
use crate::paths::ModelPanic;
use crate::results::{ActionCoverage, Collision, Compared, Comparison, Cut, Finding, Outcome, PropertyOutcome};
use crate::runtime::panics::isolate;
use crate::runtime::{memory, threads};
use crate::search::initial_within_boundary;
use proofmark_vocabulary::Describe;
use rayon::ThreadPool;
use std::collections::BTreeMap;
use std::time::Instant;

/// Number of walks that test whether the model lists its actions in a stable order, and whether its states collide.
const TRIAL_WALKS: u64 = 8;

/// Maximum number of states in such a walk.
const TRIAL_LENGTH: u64 = 200;

/// Runs random walks through `model` within its boundary, and judges the properties whose names are selected.
///
/// Of the options, only `threads`, `timeout`, `fail_fast` and `tolerated` apply. With `fail_fast`, the batch that found
/// the violation is finished. Minimisation may continue until twice the timeout has passed.
///
/// # Panics
/// If the model panics in a walk. The text has the steps to the state where it did, and ends with the model's message.
///
/// # Errors
/// If the length is 0, two properties have the same name, or the threads cannot be started.
pub fn simulate(
    model: &AnyModel,
    selected: &dyn Fn(&str) -> bool,
    options: &Options,
    walks: &Walks,
    watch: &dyn Watch,
) -> Result<Simulated, String> {
    if walks.length == 0 {
        return Err("the length of a walk is 0: it counts the initial state, so it must be at least 1".to_owned());
    }
    let claims = &Claims::new(model, selected);
    claims.refuse_duplicate_names()?;
    let pool = threads::pool(options.threads.max(1))?;
    let started = Instant::now();
    let must_stop = &|| watch.interrupted() || options.timeout.is_some_and(|timeout| started.elapsed() >= timeout);
    let (order, collision) = try_walks(model, options, walks, must_stop);
    let key = if collision.is_some() { Key::Text } else { Key::Hash };
    let initial = &initial_states(model, order);
    let open = (0..claims.len()).collect();
    let mut plan =
        Plan { model, order, key, claims, options, walks, initial, open, taken: Taken::default(), must_stop };
    let mut simulation = Simulation {
        watch,
        started,
        reported: started,
        totals: Totals::default(),
        findings: vec![Finding::Unknown; claims.len()],
        minimised: BTreeMap::new(),
    };
    let cut = loop {
        if let Some(cut) = simulation.cut(&plan) {
            break cut;
        }
        simulation.run_batch(&pool, &plan);
        plan.open.retain(|&claim| matches!(simulation.findings[claim], Finding::Unknown));
        plan.taken.clone_from(&simulation.totals.taken);
    };
    simulation.report(&plan);
    Ok(simulation.finish(&plan, cut, collision))
}

/// Returns the initial states within the boundary.
fn initial_states(model: &AnyModel, order: Order) -> Vec<AnyState> {
    let states = initial_within_boundary(OrderedModel { any: model, order }).unwrap_or_else(|panic| panic.pass_on());
    states.into_iter().map(|(_, state)| state).collect()
}

/// Runs a few walks twice, to choose the order of actions and to look for unequal states with the same hash.
///
/// A seed must give the same walks on every run. So the order is the model's own unless the walks differ when they are
/// repeated, as they do if it collects its actions in a `HashSet`.
fn try_walks(
    model: &AnyModel,
    options: &Options,
    walks: &Walks,
    must_stop: &(dyn Fn() -> bool + Sync),
) -> (Order, Option<Collision>) {
    let claims = &Claims::new(model, &|_| false);
    let walks = &Walks { length: walks.length.min(TRIAL_LENGTH), ..*walks };
    let table = Table::new(model, true);
    let key = if model.hash_omits().is_some() { Key::Hash } else { Key::Exact(&table) };
    let trial = || {
        let (order, taken) = (Order::Listed, Taken::default());
        let initial = &initial_states(model, order);
        let plan = Plan { model, order, key, claims, options, walks, initial, open: Vec::new(), taken, must_stop };
        let count = if initial.is_empty() { 0 } else { TRIAL_WALKS };
        (1..=count).map(|number| plan.walk(number).prints).collect::<Vec<_>>()
    };
    let (first, second) = (trial(), trial());
    (if first == second { Order::Listed } else { Order::Sorted }, table.collision())
}

/// A simulation in progress.
struct Simulation<'a> {
    watch: &'a dyn Watch,
    started: Instant,
    /// Time of the last report of progress.
    reported: Instant,
    totals: Totals,
    /// The finding for each claim.
    findings: Vec<Finding>,
    /// The violations, by the index of their claim.
    minimised: BTreeMap<usize, Minimised>,
}

/// Counts of all walks so far.
#[derive(Default)]
struct Totals {
    /// Number of walks, the stopped ones included.
    started: u64,
    finished: u64,
    steps: u64,
    left_boundary: u64,
    /// Number of states in the longest walk.
    depth: u64,
    taken: Taken,
    states: Sample,
}

impl Totals {
    fn add(&mut self, walked: &Walked) {
        self.started += 1;
        self.finished += u64::from(!walked.is_stopped);
        self.steps += walked.steps;
        self.left_boundary += walked.left_boundary;
        self.depth = self.depth.max(walked.prints.len() as u64);
        self.taken.merge(&walked.taken);
        for &print in &walked.prints {
            self.states.insert(print);
        }
    }
}

impl Simulation<'_> {
    /// Returns the reason to start no further batch, if there is one.
    fn cut(&self, plan: &Plan<'_>) -> Option<Cut> {
        if self.watch.interrupted() {
            Some(Cut::Interrupted)
        } else if self.first_violation(plan).is_some() {
            Some(Cut::FirstViolation)
        } else if plan.initial.is_empty() || plan.walks.count == Some(self.totals.finished) {
            Some(Cut::States(self.totals.states.distinct()))
        } else {
            plan.options.timeout.filter(|&timeout| self.started.elapsed() >= timeout).map(Cut::Timeout)
        }
    }

    /// Returns the number of the first walk with a violation that ends the simulation.
    fn first_violation(&self, plan: &Plan<'_>) -> Option<u64> {
        let ends = |claim| plan.options.fail_fast && plan.claims.is_intolerable(claim, plan.options);
        self.minimised.iter().filter(|&(&claim, _)| ends(claim)).map(|(_, violation)| violation.walk).min()
    }

    /// Runs the next batch and minimises its violations, so that a later interruption does not leave them long.
    fn run_batch(&mut self, pool: &ThreadPool, plan: &Plan<'_>) {
        let mut violations: BTreeMap<usize, (u64, Trace)> = BTreeMap::new();
        let mut first_panic: Option<(u64, Panic)> = None;
        batch::run(pool, plan, &batch::numbers(self.totals.finished, plan.walks.count), |walked| {
            if let Some(walked) = walked {
                self.totals.add(&walked);
                let Walked { number, met, violated, panic, .. } = walked;
                for claim in met {
                    self.findings[claim] = Finding::Holds;
                }
                for (claim, trace) in violated {
                    if violations.get(&claim).is_none_or(|&(first, _)| number < first) {
                        violations.insert(claim, (number, trace));
                    }
                }
                if let Some(panic) = panic.filter(|_| first_panic.as_ref().is_none_or(|&(first, _)| number < first)) {
                    first_panic = Some((number, panic));
                }
            }
            self.report_if_due(plan);
        });
        for (claim, (walk, trace)) in violations {
            self.record(plan, claim, walk, trace);
        }
        // As in the search, a panic after the violation that ends the run does not count.
        if let Some((walk, panic)) = first_panic
            && self.first_violation(plan).is_none_or(|first| walk < first)
        {
            pass_on(plan, panic);
        }
    }

    /// Minimises a violation, verifies it, and records it.
    fn record(&mut self, plan: &Plan<'_>, claim: usize, walk: u64, found: Trace) {
        let model = OrderedModel { any: plan.model, order: plan.order };
        // A refinement counts the steps that it judges, and replayed steps are not coverage.
        let replayed = &Claims::new(plan.model, &|name| name == plan.claims.name(claim));
        let limit = plan.options.timeout.map(|timeout| timeout.saturating_mul(2));
        let found_steps = found.actions.len() as u64;
        let trace = minimise((plan.model, plan.order), replayed, 0, found, &mut || {
            self.report_if_due(plan);
            self.watch.interrupted() || limit.is_some_and(|limit| self.started.elapsed() >= limit)
        });
        let steps = trace.actions.len() as u64;
        let shown = isolate(|| {
            let explanation = match trace.judge(plan.model, replayed, 0) {
                Replay::Reproduced(explanation) => explanation,
                _ => None,
            };
            trace.to_path().verified_counterexample(model, plan.claims, claim, trace.back_to, explanation)
        });
        let counterexample = shown
            .unwrap_or_else(|caught| pass_on(plan, Panic { trace, action: None, claim: Some(claim), caught }))
            .unwrap_or_else(|unsteady| unsteady.give_up());
        self.findings[claim] = Finding::Violated(Box::new(counterexample));
        self.minimised
            .insert(claim, Minimised { property: plan.claims.name(claim).to_owned(), walk, found_steps, steps });
    }

    fn report_if_due(&mut self, plan: &Plan<'_>) {
        if self.reported.elapsed() >= REPORT_EVERY {
            self.report(plan);
        }
    }

    fn report(&mut self, plan: &Plan<'_>) {
        self.reported = Instant::now();
        let totals = &self.totals;
        self.watch.progress(&Progress {
            phase: Phase::Walks,
            generated: totals.started + totals.steps,
            distinct: totals.finished,
            queue: plan.walks.count.map(|count| count - totals.finished),
            depth: totals.depth,
            memory: memory::resident(),
            elapsed: self.started.elapsed(),
        });
        self.watch.details(&|| {
            let actions = (0..plan.model.action_kinds().len()).map(|kind| (totals.taken.get(kind), 0));
            let decided = self.findings.iter().enumerate().filter(|(_, finding)| !matches!(finding, Finding::Unknown));
            let decided = decided.map(|(claim, finding)| (plan.claims.name(claim), matches!(finding, Finding::Holds)));
            Details { actions: actions.collect(), decided: decided.collect() }
        });
    }

    fn finish(self, plan: &Plan<'_>, cut: Cut, collision: Option<Collision>) -> Simulated {
        let Self { started, totals, findings, minimised, .. } = self;
        let mut witnessed = plan.claims.witnessed().into_iter();
        let properties = findings.into_iter().enumerate().map(|(claim, finding)| {
            let name = plan.claims.name(claim);
            let kind = plan.claims.kind(claim);
            PropertyOutcome { name: name.to_owned(), kind, finding, witnessed: witnessed.next().unwrap_or_default() }
        });
        let actions = ActionCoverage::of(plan.model, (0..).map(|kind| (totals.taken.get(kind), None)));
        let reason = match (&cut, totals.finished) {
            _ if plan.initial.is_empty() => "the model has no initial state within its boundary".to_owned(),
            (Cut::States(_), 1) => "1 random walk is not an exhaustive search".to_owned(),
            (Cut::States(_), walks) => format!("{walks} random walks are not an exhaustive search"),
            (cut, 1) => format!("{cut} after 1 random walk"),
            (cut, walks) => format!("{cut} after {walks} random walks"),
        };
        let hash_omits = plan.model.hash_omits();
        let compared = if hash_omits.is_some() { Compared::None } else { Compared::Sample };
        let outcome = Outcome {
            cut: Some(cut),
            generated: totals.started + totals.steps,
            distinct: totals.states.distinct(),
            depth: totals.depth,
            left_boundary: totals.left_boundary,
            state_bytes: plan.model.state_bytes() as u64,
            elapsed: started.elapsed(),
            collision_probability: 0.0,
            properties: properties.collect(),
            actions,
            comparison: Comparison { compared, hash_omits, collision, ..Comparison::default() },
            ..Outcome::default()
        };
        let summary = Summary {
            seed: plan.walks.seed,
            walks: totals.finished,
            steps: totals.steps,
            distinct_is_estimate: totals.states.is_estimate(),
            violations: minimised.into_values().collect(),
        };
        Simulated { outcome, reason, summary }
    }
}

/// Panics with the steps that lead to the model's panic.
fn pass_on(plan: &Plan<'_>, Panic { trace, action, claim, caught }: Panic) -> ! {
    let property = claim.map(|claim| plan.claims.name(claim));
    ModelPanic::after(OrderedModel { any: plan.model, order: plan.order }, &trace.to_path(), action, property, caught)
        .pass_on()
}

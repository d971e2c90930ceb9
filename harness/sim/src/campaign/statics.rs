//! Recognises failures that a `static` has caused.
//!
//! A real process starts with fresh statics, but all simulated ones share those of the test program. So the second
//! `CONFIG.set(…).unwrap()` panics, although the program is correct.
//!
//! A static also outlives its run, which gives it away: a plan that once got past the failure no longer does, and
//! neither does any plan without faults. If another test has set the static, no run here ever got past it. Then only
//! the [symptoms] tell.

mod symptoms;

use super::run::Run;
use super::simulation::Simulation;
use crate::kernel::failure::Moment;
use crate::kernel::shared::EscapeCause;
use proofmark_scenario::Plan;

/// The earliest runs of a campaign, one of which may have had fresh statics.
#[derive(Default)]
pub(crate) struct FirstRuns(Vec<Summary>);

/// The course of a run.
struct Summary {
    plan: Plan,
    has_failed: bool,
    /// The moment at which a host has panicked or exited.
    end: Option<Moment>,
    /// The times of its first events.
    times_ms: Vec<u64>,
}

/// Turns the failure of a run into an escape if a static has caused it. This may make further runs.
pub(super) fn diagnose(simulation: &Simulation, first_runs: &FirstRuns, run: &mut Run) {
    let Some(failure) = &run.failure else { return };
    let symptom = failure.explanation.join("\n");
    let end = Summary::of(run).end;

    let explanation = end.and_then(|_| explain(&symptom)).or_else(|| {
        let seed = first_runs.changed_seed(simulation, run)?;
        let evidence = format!("Seed {seed} passed this point in its first run, but now fails, even without faults.");
        Some(with_remedy(&symptom, &evidence))
    });

    if let Some(explanation) = explanation {
        run.escape = Some(EscapeCause::Unsupported(explanation));
        run.failure = None;
    } else if run.plan.faults.is_empty()
        && end.is_some_and(|end| end.time_ms < simulation.timeout_ms)
        && let Some(failure) = &mut run.failure
    {
        failure.explanation.push(HINT.to_owned());
    }
}

/// Returns the text of a panic or an error with its cause and the remedy, if it comes from a second initialisation.
pub(crate) fn explain(symptom: &str) -> Option<String> {
    Some(with_remedy(symptom, &symptoms::second_initialisation(symptom)?))
}

fn with_remedy(symptom: &str, evidence: &str) -> String {
    format!("{symptom}\n{evidence}\n{CAUSE}\n{REMEDY}")
}

impl FirstRuns {
    pub(super) fn add(&mut self, run: &Run) {
        if self.0.len() < MAX_RUNS && run.escape.is_none() && !run.has_hung() {
            self.0.push(Summary::of(run));
        }
    }

    /// Returns the seed of a plan that has got past a failure which has since become unavoidable.
    fn changed_seed(&self, simulation: &Simulation, failed: &Run) -> Option<u64> {
        // Each further hang would take the time of the watchdog.
        if failed.has_hung() {
            return None;
        }
        let fails = |plan: &Plan| Some(Run::of(simulation, plan)).filter(|run| run.fails_like(failed));

        // Most bugs of the program are told apart by the first of these runs.
        let duration_ms = self.0.first()?.plan.duration_ms;
        for seed in 0..SEEDS_WITHOUT_FAULTS {
            let mut plan = Plan::new(seed, duration_ms, Vec::new());
            plan.distinct_instants = failed.plan.distinct_instants;
            fails(&plan)?;
        }

        let has_changed = |first: &&Summary| {
            (0..REPETITIONS).all(|_| fails(&first.plan).is_some_and(|run| first.got_past(&Summary::of(&run))))
        };
        self.0.iter().find(has_changed).map(|first| first.plan.seed)
    }
}

impl Summary {
    fn of(run: &Run) -> Self {
        Self {
            plan: run.plan.clone(),
            has_failed: run.failure.is_some(),
            end: run.failure.as_ref().and_then(|failure| failure.moment.as_deref().copied()),
            times_ms: run.events.iter().take(MAX_EVENTS).map(|event| event.time_ms).collect(),
        }
    }

    /// Returns whether this run has got past the failure of another run of its plan.
    fn got_past(&self, failed: &Self) -> bool {
        let Some(end) = failed.end else { return !self.has_failed };
        // A run that has taken another course, as with another order of a hash map, may merely meet a bug later.
        let before = failed.times_ms.partition_point(|&time_ms| time_ms < end.time_ms);
        self.times_ms.starts_with(&failed.times_ms[..before]) && self.end.is_none_or(|own| own > end)
    }
}

/// More than the number of runs that start at once.
const MAX_RUNS: usize = 256;
const MAX_EVENTS: usize = 1_000;
const SEEDS_WITHOUT_FAULTS: u64 = 8;
/// The number of times that a plan must fail, since a nondeterministic program may do so by chance.
const REPETITIONS: usize = 8;
const CAUSE: &str = "All simulated processes share each `static`, whereas a real process starts with its own.";
const REMEDY: &str = "Initialise such a value once, before the simulation, or allow a second call, as with `try_init` \
                      or `get_or_init`. Create the state of a server in its function.";
const HINT: &str = "If this code sets a `static`, another test may have done so before. Run this test alone to see.";

//! Runs the seeds of a simulation and their variations, and collects the failures.
//!
//! The runs come in batches. The plans of a batch depend only on earlier batches, and its results are taken in the order
//! of the plans. So the number of threads changes neither the plans nor the failures.

use crate::campaign::report::{ShownRun, Tally};
use crate::campaign::run::Run;
use crate::campaign::simulation::Simulation;
use crate::campaign::{gaps, windows};
use proofmark_base::limits::processors;
use proofmark_base::lock;
use proofmark_base::parallel::find_first;
use proofmark_base::progress::{self, Pace};
use proofmark_scenario::FaultKind;
use proofmark_scenario::run::Coverage;
use proofmark_scenario::search::{Corpus, Distinct, Observation, Signature, Variation};
use std::collections::BTreeMap;
use std::mem::take;
use std::sync::Mutex;
use std::time::Instant;

/// The number of runs of a search.
#[derive(Clone, Copy)]
pub(crate) struct Budget {
    pub(crate) seeds: u64,
    /// Number of variations for each seed.
    pub(crate) variations: u64,
    /// Number of runs up to which further seeds follow, if there is too little to vary.
    pub(crate) min_runs: u64,
}

/// Returns the runs to report, which are not shrunk. There is at most one, unless the simulation keeps going.
pub(crate) fn run(simulation: &Simulation, budget: Budget, tally: &Mutex<Tally>) -> Vec<ShownRun> {
    if budget.seeds == 0 {
        return Vec::new();
    }

    let start = Instant::now();
    let mut search = Search {
        simulation,
        budget,
        tally,
        first_run: Mutex::new(Some(simulation.run_seed(simulation.seed_at(0)))),
        corpus: Corpus::default(),
        failures: Distinct::default(),
        start,
        has_failed: false,
        is_cut_short: false,
        pace: Pace::default(),
    };
    let last = search.run_batches().or_else(|| search.close_gaps());
    lock(tally).situations = search.corpus.situations();
    if search.is_cut_short {
        lock(tally).reached_limit = simulation.time_limit;
    }
    search.failures.into_examples().chain(last).collect()
}

struct Search<'a> {
    simulation: &'a Simulation,
    budget: Budget,
    tally: &'a Mutex<Tally>,
    /// The run of the first seed, until its job takes it. It is made alone, so that one run has fresh statics.
    first_run: Mutex<Option<(Run, Coverage)>>,
    corpus: Corpus,
    failures: Distinct<ShownRun>,
    start: Instant,
    has_failed: bool,
    /// Whether the time limit has left a job undone.
    is_cut_short: bool,
    pace: Pace,
}

enum Job {
    /// The seed with this index.
    Seed(u64),
    /// A variation with its number, which counts from 1.
    Variation(u64, Variation),
    /// The seed with this index, which is beyond the budget. With a list, it has only those kinds of fault.
    Added(u64, Option<Vec<FaultKind>>),
}

enum Outcome {
    /// The run has passed. It has been observed if the simulation has variations.
    Passed(Option<Box<Observation>>),
    /// The run has failed, and the search continues.
    Failed(Signature, Box<ShownRun>),
    /// The run ends the search.
    Final(Box<ShownRun>),
    /// The time limit was reached before the run.
    Late,
}

impl Search<'_> {
    /// Returns the run that has ended the search early, if any.
    fn run_batches(&mut self) -> Option<ShownRun> {
        let Budget { seeds, variations, min_runs } = self.budget;
        let mut next_seed: u64 = 0;
        let mut varied = 0;
        loop {
            // Small batches learn sooner, and large ones keep more processors busy.
            let size = if variations == 0 { MAX_BATCH } else { (varied / BATCH_GROWTH).clamp(MIN_BATCH, MAX_BATCH) };
            let due = next_seed.saturating_mul(variations) - varied;
            let new_seeds = if due > size { 0 } else { (size / variations.max(1)).max(1).min(seeds - next_seed) };

            let mut jobs: Vec<_> = (next_seed..next_seed + new_seeds).map(Job::Seed).collect();
            next_seed += new_seeds;
            for _ in 0..due.min(size) {
                varied += 1;
                jobs.extend(self.corpus.vary().map(|variation| Job::Variation(varied, variation)));
            }

            if jobs.is_empty() && next_seed == seeds {
                let end = min_runs.saturating_sub(lock(self.tally).variations);
                self.budget.seeds = seeds.max(end);
                return self.run_batch(&(seeds..end).map(Job::Seed).collect::<Vec<_>>());
            }
            let last = self.run_batch(&jobs);
            if last.is_some() || self.is_cut_short {
                return last;
            }
        }
    }

    /// Runs further seeds until each kind of fault has fired and enough runs have tested something, unless the test
    /// accepts these gaps. Returns the run that has ended this early, if any.
    fn close_gaps(&mut self) -> Option<ShownRun> {
        let simulation = self.simulation;
        let most_runs = lock(self.tally).searched.max(MIN_ADDED_RUNS);
        let mut added = 0;
        while added < most_runs && !self.has_failed && !self.is_cut_short {
            let first = self.budget.seeds + added;
            let tally = lock(self.tally);
            let idle = gaps::of_idle_kinds(simulation, &tally).into_iter();
            let idle: Vec<_> = idle.filter(|(_, gap)| !simulation.accepted.includes(gap)).map(|it| it.0).collect();
            let jobs: Vec<_> = if gaps::of_vacuous_runs(&tally).is_some_and(|gap| !simulation.accepted.includes(&gap)) {
                (first..first + tally.missing_runs().min(most_runs - added)).map(|at| Job::Added(at, None)).collect()
            } else if idle.is_empty() {
                return None;
            } else {
                // Some programs use their disks and connections mostly when they stop or recover.
                let job =
                    |index, restarts| Job::Added(index, Some(self.kinds_for(&idle, restarts, tally.has_listened())));
                vec![job(first, false), job(first + 1, true)]
            };
            drop(tally);

            added += jobs.len() as u64;
            if let Some(last) = self.run_batch(&jobs) {
                return Some(last);
            }
        }
        None
    }

    /// Returns the kinds for a run in which the idle ones are likely to fire: these, and those that they need.
    fn kinds_for(&self, idle: &[FaultKind], with_restarts: bool, has_listened: bool) -> Vec<FaultKind> {
        let is_needed = |kind: &FaultKind| match kind {
            FaultKind::Crash => with_restarts || idle.contains(&FaultKind::TornWrite),
            FaultKind::Kill => with_restarts,
            FaultKind::GracefulStop => has_listened,
            FaultKind::FailingDisk => idle.contains(&FaultKind::DiscardingSync),
            _ => false,
        };
        self.simulation.kinds.iter().copied().filter(|kind| idle.contains(kind) || is_needed(kind)).collect()
    }

    fn run_batch(&mut self, jobs: &[Job]) -> Option<ShownRun> {
        let outcomes = Mutex::new(BTreeMap::new());
        find_first(processors(), jobs.len() as u64, |index| {
            let outcome = self.run_job(&jobs[index as usize]);
            let is_final = matches!(outcome, Outcome::Final(_) | Outcome::Late);
            let mut outcomes = lock(&outcomes);
            // A batch would otherwise hold the events of each run that repeats a failure.
            if !self.is_known(&outcome, outcomes.range(..index).map(|(_, earlier)| earlier)) {
                outcomes.insert(index, outcome);
            }
            is_final.then_some(())
        });

        for outcome in take(&mut *lock(&outcomes)).into_values() {
            match outcome {
                Outcome::Passed(None) => {}
                Outcome::Passed(Some(observation)) => self.corpus.add(*observation),
                Outcome::Failed(signature, shown) => {
                    self.has_failed = true;
                    self.failures.add(signature, *shown);
                }
                Outcome::Final(shown) => return Some(*shown),
                Outcome::Late => self.is_cut_short = true,
            }
        }
        None
    }

    /// Returns whether an outcome is a failure that those of earlier batches or these earlier outcomes explain.
    fn is_known<'o>(&self, outcome: &Outcome, mut earlier: impl Iterator<Item = &'o Outcome>) -> bool {
        let Outcome::Failed(signature, _) = outcome else { return false };
        self.failures.contains(signature)
            || earlier.any(|earlier| matches!(earlier, Outcome::Failed(known, _) if known.explains(signature)))
    }

    fn run_job(&self, job: &Job) -> Outcome {
        let simulation = self.simulation;
        // The first run has been made already.
        if !matches!(job, Job::Seed(0)) && simulation.time_limit.is_some_and(|limit| self.start.elapsed() >= limit) {
            return Outcome::Late;
        }

        match *job {
            Job::Seed(index) => {
                if self.pace.is_due(self.start.elapsed()) {
                    progress::note("simulation", &format!("starting seed {index} of {}", self.budget.seeds));
                }
                let first_run = if index == 0 { lock(&self.first_run).take() } else { None };
                let (run, coverage) = first_run.unwrap_or_else(|| simulation.run_seed(simulation.seed_at(index)));
                lock(self.tally).add(&run, false);
                lock(self.tally).coverage.add(&coverage);
                let repeats = index < REPEATED_SEEDS || index.is_multiple_of(REPEAT_INTERVAL);
                self.judge(simulation.examine(run, repeats), 0)
            }
            Job::Variation(number, Variation { ref plan, changed_ms }) => {
                let run = Run::of(simulation, plan);
                lock(self.tally).add(&run, false);
                lock(self.tally).variations += 1;
                let mut shown = simulation.examine(run, false);
                shown.variation =
                    Some(format!("This is variation {number}. To repeat it, replay its plan, not its seed."));
                self.judge(shown, changed_ms)
            }
            Job::Added(index, ref kinds) => {
                let seed = simulation.seed_at(index);
                let mut nemesis = simulation.nemesis(seed);
                if let Some(kinds) = kinds {
                    nemesis.kinds.clone_from(kinds);
                }
                let run = Run::of_seed(simulation, &nemesis, seed, kinds.is_some());
                lock(self.tally).add(&run, false);
                lock(self.tally).added += 1;
                let variation = kinds.as_ref().map(|_| FOR_IDLE_KINDS.to_owned());
                self.judge(ShownRun { variation, ..simulation.examine(run, false) }, 0)
            }
        }
    }

    /// Decides what follows from a run, which repeats an earlier one until `changed_ms`.
    fn judge(&self, shown: ShownRun, changed_ms: u64) -> Outcome {
        let simulation = self.simulation;
        let run = &shown.run;
        match &run.failure {
            // Each hang leaves a thread behind, and failures that do not repeat cannot be compared.
            Some(failure) if simulation.keeps_going && !run.has_hung() && shown.other.is_none() => {
                let signature = Signature::of(&failure.rule, &failure.origin, &run.plan, |plan| {
                    Run::of(simulation, plan).fails_like(run)
                });
                Outcome::Failed(signature, Box::new(shown))
            }
            _ if shown.is_remarkable() => Outcome::Final(Box::new(shown)),
            _ if self.budget.variations == 0 => Outcome::Passed(None),
            _ => Outcome::Passed(Some(Box::new(windows::observe(run, simulation.nemesis(run.plan.seed), changed_ms)))),
        }
    }
}

/// Limits of the number of seeds or variations in a batch.
const MIN_BATCH: u64 = 16;
const MAX_BATCH: u64 = 256;
/// A batch has one variation for each so many earlier ones.
const BATCH_GROWTH: u64 = 32;
/// The first seeds, and then one in each interval, run twice to check that runs are deterministic.
const REPEATED_SEEDS: u64 = 3;
const REPEAT_INTERVAL: u64 = 32;
/// A search adds at most as many runs as it has had, or this number. With fewer, chance would leave gaps open.
const MIN_ADDED_RUNS: u64 = 64;
const FOR_IDLE_KINDS: &str =
    "This run was added for the faults that had not fired. To repeat it, replay its plan, not its seed.";

//! The search: the pins, a run without faults, the measurements, and then random runs until the steps are used up.

use crate::nodes::checker::{FailureKind, Purpose};
use crate::nodes::coverage::Tally;
use crate::nodes::run::{Context, Failed, Job, Source};
use crate::nodes::schedule::Plan;
use crate::nodes::shrink::{self, Shrunk};
use crate::nodes::test::Test;
use crate::nodes::world::Setup;
use crate::nodes::{Coverage, pin, report};
use fastrand::Rng;
use proofmark_base::gaps::Refusal;
use proofmark_check::text::count;
use proofmark_engine::internal::environment::Environment;
use proofmark_engine::internal::page::with_pin_advice;
use proofmark_engine::internal::search::in_turn;
use proofmark_engine::internal::steps::plain_lines;
use std::sync::Arc;
use std::time::Instant;

/// Runs a test, and panics unless it passes.
#[track_caller]
pub(crate) fn run(mut test: Test) -> Coverage {
    let coverage = in_turn("the nodes", || {
        let environment = Environment::read()?;
        test.seed = environment.seed.unwrap_or(test.seed);
        test.time_limit = environment.time_limit.or(test.time_limit);

        let mut search = Search {
            rng: Rng::with_seed(test.seed),
            deadline: test.time_limit.and_then(|limit| Instant::now().checked_add(limit)),
            tally: Tally::new(&test),
            context: Context::new(test),
        };
        search.run(&environment).map_err(|report| plain_lines(&report))
    });
    println!("The nodes pass {}", plain_lines(&coverage.to_string()));
    coverage
}

struct Search {
    context: Arc<Context>,
    rng: Rng,
    deadline: Option<Instant>,
    tally: Tally,
}

impl Search {
    /// Returns the coverage of a pass, or the report of any other verdict.
    fn run(&mut self, environment: &Environment) -> Result<Coverage, String> {
        let context = Arc::clone(&self.context);
        let test = &context.test;
        if test
            .specifications
            .iter()
            .all(|specification| matches!(specification.purpose, Purpose::Call | Purpose::Witness))
        {
            return Err(report::vacuous("it has no specification, such as `replicated_log` or `invariant`"));
        }
        if let Some(coverage) = pin::replay_requested(&context, environment)? {
            return Ok(coverage);
        }
        for file in &test.pins {
            pin::replay_file(&context, file)?;
        }

        self.run_without_faults()?;
        let jobs = (0..MEASUREMENTS).map(|_| self.job(test.measured_size(), Source::Measurement)).collect();
        self.round(jobs)?;

        let mut untested = test.sizes.clone();
        while self.tally.steps() < test.steps {
            // The first runs have the fewest nodes, whose failures are the easiest to read.
            let is_early = self.tally.steps() < test.steps / 10;
            let sizes = if is_early { &[test.measured_size()][..] } else { &test.sizes };
            let jobs = self.random_jobs(sizes, self.tally.runs_for(test.steps / 10).clamp(MIN_ROUND, MAX_ROUND));
            untested.retain(|&size| jobs.iter().all(|job| job.setup.servers != size));
            self.round(jobs)?;
        }
        // A pass covers each size, however few the steps are.
        if test.steps > 0 && !untested.is_empty() {
            let jobs = untested.iter().flat_map(|&size| self.random_jobs(&[size], 1)).collect();
            self.round(jobs)?;
        }
        // Most runs have no node that stays down, so a short search may have missed them all.
        while test.steps > 0 && self.tally.lacks_stop(test) && self.tally.runs() < MAX_RUNS_FOR_STOP {
            let jobs = self.random_jobs(&test.sizes, MIN_ROUND);
            self.round(jobs)?;
        }

        let mut coverage = self.tally.coverage(test);
        if let Some(reason) = self.tally.vacuity(test) {
            return Err(report::vacuous(&format!("{reason}\nIt had {coverage}")));
        }
        match test.accepted.check(&self.tally.gaps(test)) {
            Ok(lines) => coverage.reservations = lines,
            Err(Refusal { verdict, text, .. }) => {
                return Err(format!("The `Nodes` test is {}: {text}\nIt had {coverage}", verdict.name()));
            }
        }
        Ok(coverage)
    }

    /// Tells nodes that never decide anything, which is most likely a mistake in the closures, from a bug.
    fn run_without_faults(&mut self) -> Result<(), String> {
        let size = self.context.test.measured_size();
        let job = self.job(size, Source::Trace(Vec::new()));
        let run = self.context.perform(vec![job.clone()], self.deadline).pop().unwrap_or_default();
        let Some(failed) = run.failed else { return Ok(()) };

        let is_stuck = failed.failure.kind == FailureKind::Liveness && run.decisions == 0;
        if is_stuck && self.context.test.has(Purpose::Decisions) {
            // That run has tried only one kind of request, and a measurement tries another.
            let measurement = self.job(size, Source::Measurement);
            if self.context.perform_one(measurement).decisions == 0 && !self.context.is_out_of_memory() {
                // A description formats each message, so only a report gets one.
                let failed = self.context.perform_one(job.told()).failed.unwrap_or(failed);
                let reason = "nothing is decided even without faults; check the closures and the longest timeout";
                return Err(report::vacuous(&format!("{reason}\n{}", report::events(&self.context.test, &failed))));
            }
        }
        if self.context.known(&failed.failure).is_none() { Err(self.explain(&job, failed)) } else { Ok(()) }
    }

    fn round(&mut self, jobs: Vec<Job>) -> Result<(), String> {
        let runs = self.context.perform(jobs.clone(), self.deadline);
        let is_cut_short = runs.len() < jobs.len() || runs.iter().any(|run| run.is_cancelled);
        for (job, mut run) in jobs.into_iter().zip(runs).filter(|(_, run)| !run.is_cancelled) {
            let Some(failed) = run.failed.take() else {
                self.tally.add_passed(&job.source, run);
                continue;
            };
            match self.context.known(&failed.failure) {
                Some(index) => self.tally.add_known(index, &failed),
                None => return Err(self.explain(&job, failed)),
            }
        }

        let test = &self.context.test;
        let is_late = self.deadline.is_some_and(|deadline| Instant::now() >= deadline);
        if is_late && (is_cut_short || self.tally.steps() < test.steps) {
            return Err(format!(
                "The `Nodes` test is incomplete: it reached its `time_limit` after {}",
                self.tally.coverage(test)
            ));
        }
        Ok(())
    }

    fn explain(&mut self, job: &Job, failed: Failed) -> String {
        if failed.failure.kind == FailureKind::Memory {
            return report::out_of_memory(&failed.failure);
        }
        let mut shrunk = shrink::shrink(&self.context, job, failed);
        if shrunk.is_flaky && shrunk.failed.description.is_none() {
            shrunk = self.find_described(&shrunk.failed).unwrap_or(shrunk);
        }
        let found = format!(
            "It was found in run {}; the earlier runs had {} steps.",
            count(self.tally.runs() + 1),
            count(self.tally.steps())
        );
        self.context.print_output(&shrunk);

        let test = &self.context.test;
        let files = pin::save(test, &shrunk);
        with_pin_advice(format!("{}\n{found}\n{}", report::text(test, &shrunk), files.lines), files.written)
    }

    /// Searches again for a failure that cannot be repeated, now with the description of each run.
    fn find_described(&mut self, original: &Failed) -> Option<Shrunk> {
        let runs = (2 * self.tally.runs() as usize).clamp(MAX_ROUND, 10 * MAX_ROUND);
        let jobs: Vec<_> = self.random_jobs(&[original.trace.setup.servers], runs).into_iter().map(Job::told).collect();
        let failed = self.context.perform(jobs, self.deadline).pop()?.failed?;
        if !failed.failure.is_like(&original.failure) || self.context.known(&failed.failure).is_some() {
            return None;
        }
        Some(Shrunk { failed, is_flaky: true, is_cut_short: true })
    }

    fn random_jobs(&mut self, sizes: &[usize], count: usize) -> Vec<Job> {
        let draw = |_| {
            let plan = Plan::draw(&mut self.rng, &self.context.test);
            let size = sizes[self.rng.usize(..sizes.len())];
            self.job(size, Source::Plan(plan))
        };
        (0..count).map(draw).collect()
    }

    fn job(&mut self, servers: usize, source: Source) -> Job {
        let mut setup = Setup::new(servers, self.rng.u64(..));
        // An offset is a fault, so the runs without faults have none.
        if matches!(source, Source::Plan(_)) {
            setup = setup.with_offsets(&self.context.test);
        }
        Job { setup, source, recovers: true, is_told: false }
    }
}

const MEASUREMENTS: usize = 9;
/// The fewest and the most runs of a round.
const MIN_ROUND: usize = 8;
const MAX_ROUND: usize = 512;
/// Number of runs up to which a search continues until a node has stayed down.
const MAX_RUNS_FOR_STOP: u64 = 500;

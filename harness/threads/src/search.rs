//! The test's own process: hands scenarios to child processes, and gives the verdict.

use crate::child;
use crate::coverage::{gap_of_interleavings, gaps_of_explorer, gaps_of_operations, has_interleaved};
use crate::explorer::Purpose;
use crate::failure::{Failure, Kind};
use crate::findings::Findings;
use crate::generate;
use crate::launch;
use crate::pin::{self, Pinned};
use crate::protocol::{Coverage, Job, Report};
use crate::report::Reporter;
use crate::scenario::{PinError, Scenario};
use crate::self_test;
use crate::shrinking::Shrinker;
use crate::test::{Body, Test};
use proofmark_base::gaps::{Gap, Refusal};
use proofmark_base::lock;
use proofmark_base::progress::{self, Pace};
use proofmark_base::{Verdict, output, parallel};
use proofmark_check::text::plural;
use proofmark_engine::internal::environment::Environment;
use proofmark_engine::internal::page::{Written, with_pin_advice};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ops::Range;
use std::panic::Location;
use std::path::Path;
use std::sync::{Mutex, OnceLock};
use std::thread;
use std::time::{Duration, Instant};

thread_local! {
    /// The results of the checks of the test on this thread.
    static EARLIER: RefCell<Vec<Result<Coverage, String>>> = const { RefCell::new(Vec::new()) };
}

#[track_caller]
pub(crate) fn run(test: Test) -> Coverage {
    // Threads that a child abandons borrow the test for ever.
    let test = Box::leak(Box::new(test));
    let thread = thread::current();
    let name = thread.name().expect("`assert_ok` must be called on the test's own thread");
    let earlier = EARLIER.with_borrow(Clone::clone);
    let operations: Vec<_> = test.operations.iter().map(|operation| &operation.name).collect();
    let identity = format!("{} {operations:?}", Location::caller());

    let result = if let Some(job) = Job::of_this_process() {
        test.options.seed = job.seed;
        job.earlier.get(earlier.len()).cloned().unwrap_or_else(|| child::run(test, &identity, &job))
    } else {
        search(test, name, identity, earlier).map_err(|failure| describe(name, &failure))
    };

    EARLIER.with_borrow_mut(|earlier| earlier.push(result.clone()));
    match result {
        Ok(summary) => {
            println!("{name} is ok: {}", summary.text);
            summary
        }
        Err(message) => panic!("{message}"),
    }
}

fn search(
    test: &'static mut Test,
    name: &str,
    identity: String,
    earlier: Vec<Result<Coverage, String>>,
) -> Result<Coverage, Failure> {
    // Searches take turns, since each uses all processors.
    static TURN: Mutex<()> = Mutex::new(());

    let environment = Environment::read().map_err(|why| Failure::new(Kind::Unusable, why))?;
    test.options.seed = environment.seed.unwrap_or(test.options.seed);
    test.options.time_limit = environment.time_limit.unwrap_or(test.options.time_limit);

    let _turn = lock(&TURN);
    let mut search = Search {
        test,
        name,
        identity,
        earlier,
        environment,
        unpaused: Vec::new(),
        weak_exchanges: Vec::new(),
        started: Instant::now(),
        shrinking_since: OnceLock::new(),
        pace: Pace::default(),
        first_bug: OnceLock::new(),
    };
    search.run()
}

/// Prints the output of a failure, and returns the message with which the test fails.
fn describe(name: &str, failure: &Failure) -> String {
    if !failure.evidence.output.is_empty() {
        output::marked(|| println!("{}", failure.evidence.output.trim_end_matches('\n')));
    }
    with_pin_advice(format!("{name} {}: {}", failure.kind.verdict(), failure.text), failure.written)
}

struct Search<'a> {
    test: &'static Test,
    name: &'a str,
    identity: String,
    earlier: Vec<Result<Coverage, String>>,
    environment: Environment,
    /// The places of the writes whose pauses have blocked all threads.
    unpaused: Vec<String>,
    /// The functions whose weak exchanges may fail.
    weak_exchanges: Vec<Range<isize>>,
    started: Instant,
    /// The time at which a search that goes on after bugs has ended, and begun to shrink the failures.
    shrinking_since: OnceLock<Instant>,
    pace: Pace,
    /// The first bug of a search that goes on.
    first_bug: OnceLock<String>,
}

#[derive(Default)]
struct Progress {
    /// The reports of the scenarios that have passed.
    reports: Vec<Report>,
    findings: Findings,
}

impl Search<'_> {
    fn run(&mut self) -> Result<Coverage, Failure> {
        let self_test = self.test_explorer();
        // At the `time_limit`, the search itself reports how far it has come.
        if let Some(failure) = self_test.failure
            && self.started.elapsed() < self.test.options.time_limit
        {
            return Err(failure);
        }

        let mut result = self.check_all();
        while let Err(Failure { blocking_write: Some(place), .. }) = result {
            self.unpaused.push(place);
            result = self.check_all();
        }

        if self_test.lacks_log {
            let (Ok(Coverage { text, .. }) | Err(Failure { text, .. })) = &mut result;
            *text = format!("{text}\n{}", self_test::NO_LOG);
        }
        if let Ok(summary) = &mut result
            && self.test.capabilities().fails_weak_exchanges
            && self.weak_exchanges.is_empty()
        {
            summary.text +=
                "\n  no `compare_exchange_weak` failed spuriously, since that needs unoptimised code for x86-64";
        }
        result
    }

    /// Runs the explorer's self-test, unless it has passed in this process before, and sets `weak_exchanges`.
    fn test_explorer(&mut self) -> Report {
        type Passed = (Report, Vec<Range<isize>>);
        static PASSED: Mutex<BTreeMap<&str, Passed>> = Mutex::new(BTreeMap::new());

        let explorer = self.test.explorer;
        let Some(self_test) = explorer.self_test else { return Report::default() };
        if let Some((report, weak_exchanges)) = lock(&PASSED).get(explorer.place) {
            self.weak_exchanges.clone_from(weak_exchanges);
            return report.clone();
        }

        let run = |search: &Self| search.run_job(&search.job(Vec::new()), &|| false).pop().unwrap_or_default();
        self.weak_exchanges = self_test.find_weak_exchanges();
        let mut report = run(self);
        // A debugger or an emulator may keep them from failing, or the compiler may have changed.
        if !self.weak_exchanges.is_empty() && !report.fails_weak_exchanges {
            self.weak_exchanges.clear();
            report = run(self);
        }
        // A failure may be due to this test alone, for example to its `time_limit`.
        if report.failure.is_none() {
            lock(&PASSED).insert(explorer.place, (report.clone(), self.weak_exchanges.clone()));
        }
        report
    }

    fn check_all(&self) -> Result<Coverage, Failure> {
        let test = self.test;
        let unusable = |text| Failure::new(Kind::Unusable, text);
        for operation in &test.operations {
            if matches!(operation.body, Body::Blocking { attempt: None, .. }) && test.specifications.is_empty() {
                return Err(unusable(format!("`{}` needs a `nonblocking_form` or a `specification`", operation.name)));
            }
        }

        if let Some(summary) = self.check_requested_pin()? {
            return Ok(summary);
        }

        let mut progress = Progress::default();
        let mut has_parallel_pin = false;
        let mut stale_pins = Vec::new();
        for pin in &test.pins {
            let pinned = match pin.load(test) {
                Ok(pinned) => pinned,
                Err(PinError::Invalid(why)) => return Err(unusable(format!("the pin {pin} is invalid: {why}"))),
                // The other scenarios still run, since they may find a bug.
                Err(PinError::Stale(why)) => {
                    stale_pins.push(format!("the pin {pin} tests nothing: {why}. Update or remove it."));
                    continue;
                }
            };
            has_parallel_pin |= pinned.scenario.threads.len() > 1;
            self.check_pin(pinned, pin.file(), &mut progress)?;
            if progress.reports.iter().any(|report| report.skipped.is_some()) {
                return Err(unusable(format!("in the pin {pin}, a thread may legitimately block for ever")));
            }
        }
        let pins = progress.reports.len();
        let mut reports = self.check_generated(progress)?;
        // On a busy machine, real threads may have run one after another.
        for _ in 1..MAX_ATTEMPTS {
            if test.capabilities().takes_turns() || has_interleaved(&reports) {
                break;
            }
            reports.truncate(pins);
            reports = self.check_generated(Progress { reports, ..Progress::default() })?;
        }

        let has_searched = reports.len() > pins;
        let summary = Coverage::of(test, &reports);
        let vacuous = |why: &str| Err(Failure::new(Kind::Vacuous, format!("{why}\n{}", summary.text)));
        if !stale_pins.is_empty() {
            return vacuous(&stale_pins.join("\n"));
        }
        if summary.interleavings == 0 {
            return vacuous("no scenario has run. A scenario needs two threads whose calls can all return.");
        }

        let mut gaps = gaps_of_explorer(test, &reports, &self.unpaused);
        // A failure may shrink to a pin without threads.
        if has_parallel_pin || has_searched {
            gaps.extend(gap_of_interleavings(test, &reports, has_searched));
        }
        if has_searched {
            gaps.extend(gaps_of_operations(test, &reports));
        }
        self.require_acceptance(&gaps, summary)
    }

    /// Fails unless the test accepts all these gaps, and adds them to the summary.
    fn require_acceptance(&self, gaps: &[Gap], mut summary: Coverage) -> Result<Coverage, Failure> {
        summary.reservations = self.test.accepted.check(gaps).map_err(|Refusal { verdict, text, .. }| {
            let kind = if verdict == Verdict::Vacuous { Kind::Vacuous } else { Kind::Incomplete };
            Failure::new(kind, format!("{text}\nIt had {}", summary.text))
        })?;
        summary.text.extend(summary.reservations.iter().flat_map(|line| ["\n  ", line]));
        Ok(summary)
    }

    /// Checks the pin that the environment names, if it fits. Returns a summary if the test ends there.
    fn check_requested_pin(&self) -> Result<Option<Coverage>, Failure> {
        let Some(pin) = self.environment.pin_if(|saved| saved.kind == pin::KIND) else { return Ok(None) };
        let mut progress = Progress::default();
        match Pinned::of_saved(&pin.saved, self.test) {
            Ok(pinned) => self.check_pin(pinned, Some(&pin.file), &mut progress)?,
            Err(PinError::Invalid(why) | PinError::Stale(why)) => {
                pin.does_not_fit(&why);
                return Ok(None);
            }
        }

        if progress.reports.iter().any(|report| report.skipped.is_some()) {
            pin.does_not_fit("a thread may legitimately block for ever");
        } else if !self.test.capabilities().takes_turns() {
            // Real threads may just have missed the interleaving.
            pin.did_not_recur();
        } else if pin.passes_in(Some(self.name)) {
            let gaps = gaps_of_explorer(self.test, &progress.reports, &self.unpaused);
            return self.require_acceptance(&gaps, Coverage::of(self.test, &progress.reports)).map(Some);
        }
        Ok(None)
    }

    fn check_pin(&self, pinned: Pinned, file: Option<&Path>, progress: &mut Progress) -> Result<(), Failure> {
        let job = Job { purpose: Purpose::Pin, seed: pinned.seed, ..self.job(Vec::new()) };
        self.check(&job, &[pinned.scenario], file, progress)
    }

    /// Checks the small scenarios and the random ones, and returns all reports.
    fn check_generated(&self, mut progress: Progress) -> Result<Vec<Report>, Failure> {
        let small = generate::small(self.test).map_err(|why| Failure::new(Kind::Unusable, why))?;
        let job = Job { continues: self.test.capabilities().continues_after_bugs, ..self.job(Vec::new()) };
        let mut end = self.check(&Job { prunes: true, ..job.clone() }, &small, None, &mut progress);
        if end.is_ok() && progress.findings.is_empty() {
            end = self.check(&job, &generate::random(self.test), None, &mut progress);
        }

        let reporter = Reporter { test: self.test, name: self.name, seed: job.seed, pin: None };
        let explain = |scenario: &Scenario, failure| self.explain(scenario, job.seed, failure);
        let Some(mut worst) =
            progress.findings.into_failure(explain, |scenario, failure| reporter.finish(scenario, failure))
        else {
            return end.map(|()| progress.reports);
        };
        if let Err(failure) = end {
            let reason = failure.text.lines().next().unwrap_or_default();
            worst.text = format!("{}\n\nThe search for further bugs has stopped early: {reason}", worst.text);
        }
        Err(worst)
    }

    /// Checks scenarios, and appends the reports of those that pass. If the job continues after failures, it adds the bugs
    /// to the findings. `pin` is the file from which the scenarios come.
    fn check(
        &self,
        job: &Job,
        scenarios: &[Scenario],
        pin: Option<&Path>,
        progress: &mut Progress,
    ) -> Result<(), Failure> {
        let reporter = Reporter { test: self.test, name: self.name, seed: job.seed, pin };
        for (scenario, report) in scenarios.iter().zip(self.run_in_parallel(job, scenarios)) {
            match report.failure {
                None => progress.reports.push(report),
                Some(failure) if failure.kind.is_bug() && job.continues => progress.findings.add(scenario, failure),
                Some(failure) if failure.kind.is_bug() => {
                    let (smallest, failure) = self.explain(scenario, job.seed, failure);
                    return Err(reporter.finish(&smallest, failure));
                }
                Some(failure) if failure.kind == Kind::Unusable || failure.blocking_write.is_some() => {
                    return Err(Failure { text: failure.with_table(), ..failure });
                }
                Some(failure) => {
                    let mut lines = vec![failure.with_table()];
                    // An explorer that sees std also interleaves an object that waits in code which it cannot see.
                    let may_be_unseen = self.test.capabilities().sees_std || !has_interleaved(&progress.reports);
                    if failure.kind == Kind::Hang && may_be_unseen {
                        lines.push(self.test.explorer.remedy.to_owned());
                    }
                    lines.push(format!("stopped at: {:?}", scenario.text(self.test)));
                    if report.extent.is_late {
                        let interleavings = plural(report.interleavings as usize, "interleaving", "interleavings");
                        lines.push(format!("  {interleavings} of that scenario showed no bug"));
                    }
                    lines.push(format!("passed: {}", Coverage::of(self.test, &progress.reports).text));

                    let mut written = Written::Nothing;
                    if failure.evidence.timeline.is_some() {
                        let files = reporter.save(scenario, &failure);
                        written = files.written;
                        lines.push(files.lines);
                    }
                    return Err(Failure { written, ..Failure::new(failure.kind, lines.join("\n")) });
                }
            }
        }
        Ok(())
    }

    /// Returns a report for each scenario, at least up to the first failure that ends the search. So the result does not
    /// depend on the number of processes.
    fn run_in_parallel(&self, job: &Job, scenarios: &[Scenario]) -> Vec<Report> {
        let batch_size = (scenarios.len() / BATCHES).clamp(MIN_BATCH, MAX_BATCH);
        let batches: Vec<_> = scenarios.chunks(batch_size).collect();
        let ends_search =
            |report: &Report| report.failure.as_ref().is_some_and(|it| !(job.continues && it.kind.is_bug()));
        let reports = parallel::filter_map(self.test.options.processes, batches.len() as u64, |index, cutoff| {
            let batch = batches[index as usize];
            self.note_progress(index as usize * batch_size, scenarios.len());

            let mut reports = Vec::new();
            while reports.len() < batch.len() && !reports.iter().any(ends_search) {
                let scenarios = batch[reports.len()..].to_vec();
                reports.extend(self.run_job(&Job { scenarios, ..job.clone() }, &|| cutoff.excludes(index)));
            }
            if reports.iter().any(ends_search) {
                cutoff.end_after(index);
            }
            // A later scenario can hardly show anything worse, so the user need not wait for all.
            if reports.iter().filter_map(|report| report.failure.as_ref()).any(|failure| failure.kind.is_severe()) {
                cutoff.end_after(2 * index + 1);
            }
            self.note_bug(batch, &reports);
            Some(reports)
        });
        reports.into_iter().flatten().collect()
    }

    /// Shrinks a failure, and returns it with its smallest scenario.
    fn explain(&self, scenario: &Scenario, seed: u64, failure: Failure) -> (Scenario, Failure) {
        if self.test.capabilities().continues_after_bugs {
            self.shrinking_since.get_or_init(Instant::now);
        }
        let run = |job: &Job| self.run_job(job, &|| false).pop().unwrap_or_default();
        Shrinker { test: self.test, job: Job { seed, ..self.job(Vec::new()) }, run: &run }.explain(scenario, failure)
    }

    /// Returns the time that a job may take. A search that goes on after a failure may use up the `time_limit`, so shrinking
    /// gets a further `run_timeout`. The replays that trace a failure get two, since they come last.
    fn time_left(&self, purpose: Purpose) -> Duration {
        let options = &self.test.options;
        let until_limit = options.time_limit.saturating_sub(self.started.elapsed());
        let Some(shrinking_since) = self.shrinking_since.get() else { return until_limit };
        let extra_time = options.run_timeout.saturating_mul(if purpose == Purpose::Replay { 2 } else { 1 });
        until_limit.max(extra_time.saturating_sub(shrinking_since.elapsed()))
    }

    fn job(&self, scenarios: Vec<Scenario>) -> Job {
        Job {
            earlier: self.earlier.clone(),
            check: self.identity.clone(),
            scenarios,
            prunes: false,
            purpose: Purpose::Search,
            seed: self.test.options.seed,
            weak_exchanges: self.weak_exchanges.clone(),
            time_left: Duration::MAX,
            continues: false,
            traced: None,
            records_output: false,
            unpaused: self.unpaused.clone(),
            ignores_races: false,
        }
    }

    /// Returns a report for each scenario, up to the first failure.
    fn run_job(&self, job: &Job, is_needless: &dyn Fn() -> bool) -> Vec<Report> {
        launch::run(self.test, self.name, &Job { time_left: self.time_left(job.purpose), ..job.clone() }, is_needless)
    }

    /// Keeps the first bug for the notes of a slow search.
    fn note_bug(&self, scenarios: &[Scenario], reports: &[Report]) {
        for (scenario, report) in scenarios.iter().zip(reports) {
            if let Some(failure) = report.failure.as_ref().filter(|failure| failure.kind.is_bug()) {
                let pin = Scenario { schedule: failure.schedule.clone(), ..scenario.clone() }.text(self.test);
                let verdict = failure.kind.verdict();
                self.first_bug.get_or_init(|| format!("it {verdict}; `.pin({pin:?})` reports that at once"));
            }
        }
    }

    /// Prints the progress of a slow search, at growing intervals.
    fn note_progress(&self, done: usize, all: usize) {
        if self.pace.is_due(self.started.elapsed()) {
            let advice = "an optimised build, fewer operations, `max_threads` or `max_calls` shorten it";
            let advice = self.first_bug.get().map_or(advice, String::as_str);
            progress::note(self.name, &format!("at scenario {done} of at most {all}; {advice}"));
        }
    }
}

/// Number of child processes among which the scenarios are divided, as far as the sizes of a batch allow.
const BATCHES: usize = 128;
const MIN_BATCH: usize = 3;
const MAX_BATCH: usize = 64;
/// The most searches on real threads, if no calls overlap in them.
const MAX_ATTEMPTS: usize = 3;

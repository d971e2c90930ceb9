//! The test's own process: hands scenarios to child processes, shrinks a failure, and gives the verdict.

use crate::coverage::{has_interleaved, has_returned, is_interrupted, uses_value};
use crate::execution::Program;
use crate::protocol::{CANNOT_REPORT, CHILD_VARIABLE, Failure, Job, Kind, Report, Summary};
use crate::scenario::{PinError, Scenario};
use crate::test::{Body, Test};
use crate::{Coverage, child, generate, lock, self_test, table};
use proofmark_check::shrink::{Attempt, Schedule, shrink};
use proofmark_child::internal::process::{self, Termination};
use proofmark_child::internal::reservation;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io::{self, Write as _};
use std::panic::Location;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;
use std::time::{Duration, Instant};

thread_local! {
    /// The results of the checks of the test on this thread.
    static EARLIER: RefCell<Vec<Result<Summary, String>>> = const { RefCell::new(Vec::new()) };
}

#[track_caller]
pub(crate) fn run(test: Test) -> Coverage {
    // Threads that a child abandons borrow the test for ever.
    let test = Box::leak(Box::new(test));
    let thread = thread::current();
    let name = thread.name().expect("`run` must be called on the test's own thread");
    let earlier = EARLIER.with_borrow(Clone::clone);
    let operations: Vec<_> = test.operations.iter().map(|operation| &operation.name).collect();
    let identity = format!("{} {operations:?}", Location::caller());

    let result = if let Some(job) = Job::of_this_process() {
        job.earlier.get(earlier.len()).cloned().unwrap_or_else(|| child::run(test, &identity, &job))
    } else {
        // Searches take turns, since each uses all processors.
        static TURN: Mutex<()> = Mutex::new(());
        let _turn = lock(&TURN);
        let mut search = Search {
            test,
            name,
            identity,
            earlier,
            unpaused: Vec::new(),
            started: Instant::now(),
            next_note: Mutex::new(FIRST_NOTE),
        };
        let result = search.run();
        if let Ok(summary) = &result
            && !summary.reservations.is_empty()
        {
            reservation::print(&summary.reservations.join(", and "));
        }
        result.map_err(|failure| format!("{name} {}: {}", failure.kind.verdict(), failure.text))
    };

    EARLIER.with_borrow_mut(|earlier| earlier.push(result.clone()));
    match result {
        Ok(summary) => {
            println!("{name} is ok: {}", summary.text);
            summary.into_coverage()
        }
        Err(message) => panic!("{message}"),
    }
}

struct Search<'a> {
    test: &'static Test,
    name: &'a str,
    identity: String,
    earlier: Vec<Result<Summary, String>>,
    /// The places of the writes whose pauses have blocked all threads.
    unpaused: Vec<String>,
    started: Instant,
    next_note: Mutex<Duration>,
}

impl Search<'_> {
    fn run(&mut self) -> Result<Summary, Failure> {
        let self_test = self.test_explorer();
        // At the `timeout`, the search itself reports how far it has come.
        if let Some(failure) = self_test.failure
            && self.started.elapsed() < self.test.options.timeout
        {
            return Err(failure);
        }

        let mut result = self.check_all();
        while let Err(Failure { blocking_write: Some(place), .. }) = result {
            self.unpaused.push(place);
            result = self.check_all();
        }

        for remark in self.remarks() {
            let (Ok(Summary { text, .. }) | Err(Failure { text, .. })) = &mut result;
            *text = format!("{text}\nnote: {remark}");
            if let Ok(summary) = &mut result {
                summary.reservations.push(remark);
            }
        }
        if self_test.lacks_log {
            let (Ok(Summary { text, .. }) | Err(Failure { text, .. })) = &mut result;
            *text = format!("{text}\n{}", self_test::NO_LOG);
        }
        result
    }

    /// Returns the statements that had no effect, and the writes that were not checked.
    fn remarks(&self) -> Vec<String> {
        let mut remarks = self.test.ignored.clone();
        if self.test.options.random_scenarios > 0 && self.test.options.random_calls < 2 {
            remarks.push("`random_scenarios` has no effect with fewer than 2 calls".to_owned());
        }
        for pin in self.test.options.pins.iter().filter(|pin| Scenario::has_empty_thread(pin)) {
            remarks.push(format!("a thread of the pin {pin:?} has no calls"));
        }
        for place in &self.unpaused {
            remarks.push(format!(
                "a write to a value ({place}) is not checked for races, since it seems to hold a lock or `RefCell` of std"
            ));
        }
        remarks
    }

    /// Runs the explorer's self-test, unless it has passed in this process before.
    fn test_explorer(&self) -> Report {
        static PASSED: Mutex<BTreeMap<&str, Report>> = Mutex::new(BTreeMap::new());

        let explorer = self.test.explorer;
        if explorer.samples().is_empty() {
            return Report::default();
        }
        if let Some(report) = lock(&PASSED).get(explorer.place()) {
            return report.clone();
        }

        let report = self.run_job(&self.job(Vec::new()), &|| false).pop().unwrap_or_default();
        // A failure may be due to this test alone, for example to its `timeout`.
        if report.failure.is_none() {
            lock(&PASSED).insert(explorer.place(), report.clone());
        }
        report
    }

    fn check_all(&self) -> Result<Summary, Failure> {
        let test = self.test;
        let unusable = |text| Failure::new(Kind::Unusable, text);
        for operation in &test.operations {
            if matches!(operation.body, Body::Blocking { attempt: None, .. }) && test.specifications.is_empty() {
                return Err(unusable(format!("`{}` needs a `nonblocking_form` or a `specification`", operation.name)));
            }
        }

        let mut reports = Vec::new();
        let mut has_parallel_pin = false;
        let mut stale_pins = Vec::new();
        for pin in &test.options.pins {
            let scenario = match Scenario::parse(pin, test) {
                Ok(scenario) => scenario,
                Err(PinError::Invalid(why)) => return Err(unusable(format!("the pin {pin:?} is invalid: {why}"))),
                // The other scenarios still run, since they may find a bug.
                Err(PinError::Stale(why)) => {
                    stale_pins.push(format!("the pin {pin:?} tests nothing: {why}. Update or remove it."));
                    continue;
                }
            };
            has_parallel_pin |= scenario.threads.len() > 1;
            self.check(&[scenario], false, &mut reports)?;
            if reports.iter().any(|report| report.skipped.is_some()) {
                return Err(unusable(format!("in the pin {pin:?}, a thread may rightly block for ever")));
            }
        }
        let pins = reports.len();
        self.check(&generate::small(test).map_err(unusable)?, true, &mut reports)?;
        self.check(&generate::random(test), false, &mut reports)?;

        let has_searched = reports.len() > pins;
        let summary = Summary::of(test, &reports, has_searched);
        let vacuous = |why: &str| Err(Failure::new(Kind::Vacuous, format!("{why}\n{}", summary.text)));
        if !stale_pins.is_empty() {
            return vacuous(&stale_pins.join("\n"));
        }
        if summary.interleavings == 0 {
            return vacuous("no scenario has run. It takes two threads, with calls that can all return.");
        }
        // A failure may shrink to a pin without threads.
        if (has_parallel_pin || has_searched) && !has_interleaved(&reports) {
            return vacuous(&format!("no thread ever ran in the middle of another's call. {}", test.explorer.remedy()));
        }
        if has_searched && let Some(why) = untested_operations(test, &reports) {
            return vacuous(&why);
        }
        Ok(summary)
    }

    /// Checks scenarios in parallel, and appends their reports. All scenarios before a failing one are finished, so the
    /// result does not depend on the number of processes.
    fn check(&self, scenarios: &[Scenario], prunes: bool, reports: &mut Vec<Report>) -> Result<(), Failure> {
        let batch_size = (scenarios.len() / BATCHES).clamp(MIN_BATCH, MAX_BATCH);
        let batches: Vec<_> = scenarios.chunks(batch_size).collect();
        let next = AtomicUsize::new(0);
        let first_failure = AtomicUsize::new(usize::MAX);
        let results = Mutex::new(BTreeMap::new());
        let work = || loop {
            let index = next.fetch_add(1, Ordering::Relaxed);
            let is_needless = || index > first_failure.load(Ordering::Relaxed);
            if index >= batches.len() || is_needless() {
                break;
            }
            self.note_progress(index * batch_size, scenarios.len());
            let reports = self.run_job(&Job { prunes, ..self.job(batches[index].to_vec()) }, &is_needless);
            if reports.iter().any(|report| report.failure.is_some()) {
                first_failure.fetch_min(index, Ordering::Relaxed);
            }
            lock(&results).insert(index, reports);
        };
        thread::scope(|scope| {
            for _ in 0..self.test.options.processes.min(batches.len()) {
                scope.spawn(work);
            }
        });

        let results = std::mem::take(&mut *lock(&results));
        for (scenario, report) in scenarios.iter().zip(results.into_values().flatten()) {
            match report.failure {
                None => reports.push(report),
                Some(failure) if failure.kind.is_bug() => return Err(self.explain(scenario, failure)),
                Some(failure) if failure.kind == Kind::Unusable || failure.blocking_write.is_some() => {
                    return Err(failure);
                }
                Some(failure) => {
                    let mut lines = vec![failure.text];
                    if failure.kind == Kind::Hang && !has_interleaved(reports) {
                        lines.push(self.test.explorer.remedy().to_owned());
                    }
                    lines.push(format!("stopped at: {:?}", scenario.text(self.test)));
                    lines.push(format!("passed: {}", Summary::of(self.test, reports, false).text));
                    return Err(Failure::new(failure.kind, lines.join("\n")));
                }
            }
        }
        Ok(())
    }

    /// Deletes the calls that a failure does not need, and adds the switches of threads and the pin.
    fn explain(&self, scenario: &Scenario, mut failure: Failure) -> Failure {
        let kind = failure.kind;
        let failure_of = |scenario: &Scenario, traced| {
            let job = Job { traced, ..self.job(vec![scenario.clone()]) };
            self.run_job(&job, &|| false)
                .pop()?
                .failure
                .filter(|failure| failure.kind == kind || failure.kind == Kind::Unmodelled)
        };

        let mut smallest = scenario.clone();
        let mut calls: Vec<_> = (0..scenario.steps().count()).collect();
        shrink(&mut calls, Schedule::FromHalves, |calls| {
            let smaller = scenario.only(&calls);
            let Some(found) = failure_of(&smaller, None) else { return Attempt::Passes };
            smallest = smaller;
            failure = found;
            Attempt::Fails(calls)
        });
        if self.test.explorer.is_exhaustive() && failure.execution.is_some() {
            failure = failure_of(&smallest, failure.execution).unwrap_or(failure);
        }
        if kind == Kind::Race && self.test.explorer.is_exhaustive() && self.is_never_interrupted(&smallest) {
            failure.text += "\nloom sees no synchronisation between these calls at all, so this may be a false alarm. ";
            failure.text += self.test.explorer.remedy();
        }
        // The constructor or the drop fails, which any scenario shows.
        if smallest.steps().next().is_none() {
            return failure;
        }
        let pin = smallest.text(self.test);
        Failure::new(failure.kind, format!("{}\nTo run this scenario first, add `.pin({pin:?})`.", failure.text))
    }

    /// Returns whether a scenario passes apart from races on values, and threads never switch inside its calls.
    fn is_never_interrupted(&self, scenario: &Scenario) -> bool {
        let reports = self.run_job(&Job { ignores_races: true, ..self.job(vec![scenario.clone()]) }, &|| false);
        reports.iter().all(|report| report.failure.is_none() && report.skipped.is_none()) && !has_interleaved(&reports)
    }

    fn job(&self, scenarios: Vec<Scenario>) -> Job {
        Job {
            earlier: self.earlier.clone(),
            check: self.identity.clone(),
            scenarios,
            prunes: false,
            traced: None,
            unpaused: self.unpaused.clone(),
            ignores_races: false,
        }
    }

    /// Returns a report for each scenario, up to the first failure.
    fn run_job(&self, job: &Job, is_needless: &dyn Fn() -> bool) -> Vec<Report> {
        let mut reports = Vec::new();
        if let Err(failure) = self.run_child(job, is_needless, &mut reports) {
            reports.push(Report { failure: Some(failure), ..Report::default() });
        }
        reports
    }

    fn run_child(&self, job: &Job, is_needless: &dyn Fn() -> bool, reports: &mut Vec<Report>) -> Result<(), Failure> {
        let unprepared = |error| Failure::new(Kind::Unusable, format!("cannot prepare a child process: {error}"));
        let file = job.to_file().map_err(unprepared)?;
        let input = file.try_clone().map_err(unprepared)?.into();
        let mut command = process::test_command(self.name).map_err(unprepared)?;
        command.env(CHILD_VARIABLE, "1");

        let limit = self.test.options.timeout.saturating_sub(self.started.elapsed());
        let late = || Failure::new(Kind::Incomplete, "the search has reached its `timeout`");
        if limit.is_zero() {
            return Err(late());
        }
        let output = process::run_with_input(command, input, limit, is_needless, &|| ())
            .map_err(|why| Failure::new(Kind::Unusable, why))?;
        // With only pins, the user is debugging, and the output is short enough to read.
        if self.test.options.max_calls == 0 && self.test.options.random_scenarios == 0 && !job.scenarios.is_empty() {
            eprint!("{}", output.err);
        }
        let sent = Report::read_all(file).map_err(|error| {
            Failure::new(Kind::Incomplete, format!("cannot read the reports of a child process: {error}"))
        })?;
        let has_begun = sent.is_some();
        *reports = sent.unwrap_or_default();
        let is_over =
            reports.len() == job.scenarios.len().max(1) || reports.iter().any(|report| report.failure.is_some());
        if is_over {
            return Ok(());
        }

        let Termination::Exited(status) = output.ended else {
            return Err(late());
        };
        let why = process::describe_exit(status, &output.err);
        if process::is_killed(status) || status.code() == Some(CANNOT_REPORT) {
            return Err(Failure::new(Kind::Incomplete, why));
        }
        if !has_begun {
            let advice = "Call `run` on the test's own thread, and make the code before it repeatable.";
            return Err(Failure::new(
                Kind::Unusable,
                format!("a child process did not reach this check. {advice}\n{why}"),
            ));
        }
        let Some(scenario) = job.scenarios.get(reports.len()) else {
            return Err(Failure::new(Kind::Unusable, format!("the self-test of the explorer aborts: {why}")));
        };
        let program = Program::new(self.test, scenario);
        Err(Failure::new(Kind::Abort, format!("{why}\n\n{}", table::of_program(&program))))
    }

    /// Prints the progress of a slow search, at growing intervals.
    fn note_progress(&self, done: usize, all: usize) {
        let mut next_note = lock(&self.next_note);
        let elapsed = self.started.elapsed();
        if elapsed >= *next_note {
            *next_note = 2 * elapsed;
            // libtest would hold back the text of `eprintln!` until the test ends.
            let advice = "an optimised build, fewer operations, `max_threads` or `max_calls` shorten it";
            let _ = writeln!(io::stderr(), "note: {}: at scenario {done} of at most {all}; {advice}", self.name);
        }
    }
}

/// Returns the reason why generated scenarios say nothing about the user's operations, if any.
fn untested_operations(test: &Test, reports: &[Report]) -> Option<String> {
    let operations = 0..test.operations.len();
    if let Some(operation) = operations.clone().find(|&operation| !has_returned(reports, operation)) {
        let advice = "Raise `max_calls`, or add an operation that enables it.";
        return Some(format!("`{}` never returned in a thread. {advice}", test.name_of(operation)));
    }

    // A test whose own operations only use a shared value is about the drops, as that of a reference count is.
    let own: Vec<_> = operations.filter(|&operation| !test.operations[operation].is_drop()).collect();
    let tests_drops = own.iter().all(|&operation| uses_value(reports, operation));
    if tests_drops || own.iter().any(|&operation| is_interrupted(reports, operation)) {
        return None;
    }
    let remedy = test.explorer.remedy();
    Some(format!(
        "no thread ever ran in the middle of another's call, except `drop`. {remedy}\nTo test only the drops, let each \
         operation read a `Value` that the object holds."
    ))
}

/// Number of child processes among which the scenarios are divided, as far as the sizes of a batch allow.
const BATCHES: usize = 128;
const MIN_BATCH: usize = 3;
const MAX_BATCH: usize = 64;
const FIRST_NOTE: Duration = Duration::from_secs(30);

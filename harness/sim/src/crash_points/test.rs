//! Runs the passes over the tour, and turns their verdict into a panic.

use super::failure::Failure;
use super::host::{Boot, Hosts, Trial};
use super::report::{self, Numbers};
use super::search::{Pass, Search, Stop};
use super::{Coverage, Options, advice, pins, process_ids, shrink};
use crate::campaign::statics;
use crate::util::{Progress, lock};
use proofmark_check::text::{abridge, count, duration, plural};
use proofmark_engine::internal::link::{Link, Path, RecoveringLink, Recovery, Rule, Symptom, Verdict, test};
use proofmark_engine::internal::search::in_turn;
use proofmark_engine::internal::steps::plain_lines;
use proofmark_scenario::{FaultKind, saved};
use std::convert::Infallible;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex};
use std::time::Instant;
use std::{iter, mem};

#[track_caller]
pub(super) fn run(mut link: Link, recovery: Recovery, options: &Options) -> Coverage {
    // Without the hooks, the code would change real files.
    assert!(Hosts::are_available(), "{} is incomplete: crash points need Linux with glibc", link.name);
    let hosts = Arc::new(Hosts::new(options, link.options.seed));
    let _fence = hosts.fence();
    link.run_on(hosts.clone());
    // This installs the panic hook, which must not happen during the runs of another driver.
    let mut recovering = in_turn(&link.name, || RecoveringLink::new(&link, recovery));

    let timeout = link.options.timeout;
    if link.options.sample.is_some() {
        // A sample may walk until its time is over, and each step takes far longer with its faults.
        link.options.timeout = timeout.map(|timeout| timeout / 10);
    }

    let name = &link.name;
    let outcome = test::run(&link);
    if matches!(&outcome.verdict, Verdict::Diverges(divergence) if divergence.failure.rule == Rule::NoHang) {
        hosts.note_hang();
    }
    // Any failure may be a result of the escape.
    if let Some(escape) = hosts.escape.get() {
        panic!("{name} is incomplete: {}", plain_lines(escape));
    }
    if let Verdict::Diverges(divergence) = &outcome.verdict
        && let Some(text) = statics::explain(divergence.text().trim_start_matches("diverges: "))
    {
        panic!("{name} is incomplete: {text}");
    }
    test::require_conformance(name, &outcome);
    recovering.learn_from(&outcome);

    let verdict = in_turn(name, || {
        let deadline = timeout.and_then(|timeout| Instant::now().checked_add(timeout));
        let tally = Mutex::default();
        let search = Search {
            link: Arc::new(recovering),
            hosts,
            options,
            deadline,
            pass: Pass::Crashes,
            samples_each_point: false,
            is_hurried: false,
            boot: Boot::default(),
            tally,
        };
        let test = Test {
            search,
            start: Instant::now(),
            progress: Progress::default(),
            notices_loss: false,
            changed_runs: 0,
            passed: None,
            runs: outcome.paths.len(),
            finished_runs: 0,
        };
        Ok::<_, Infallible>(test.judge(&outcome.paths, &outcome.weaknesses))
    });
    match verdict {
        Ok(coverage) => {
            println!("{name} conforms: {coverage}\nWithout faults, {}", plain_lines(&outcome.coverage.to_string()));
            Coverage { tour: outcome.coverage, ..coverage }
        }
        Err(text) => panic!("{name} {}", plain_lines(&text)),
    }
}

struct Test<'a> {
    search: Search<'a>,
    start: Instant,
    progress: Progress,
    /// Number of runs of the tour, and of those that have had all passes.
    runs: usize,
    finished_runs: usize,
    /// Whether a comparison has rejected a disk without the data.
    notices_loss: bool,
    /// Number of runs of the tour in which the code made other choices when they were repeated.
    changed_runs: usize,
    /// The latest run without faults that has passed.
    passed: Option<Trial>,
}

impl Test<'_> {
    /// Returns the coverage, or the text that follows the model's name in a panic.
    fn judge(mut self, paths: &[Path], tour_weaknesses: &[String]) -> Result<Coverage, String> {
        let mut ended = self.run_batches(paths);
        if let Err(Stop::Failed(failure)) = &ended
            && let Some(search) = self.search.with_new_process_ids(failure)
        {
            let former = mem::replace(&mut self.search, search);
            match (ended, self.run_batches(paths)) {
                (Err(Stop::Failed(first)), Err(Stop::Failed(second))) if process_ids::may_come_from_paths(&second) => {
                    self.search = former;
                    return Err(format!("{}\n{SAME_PROCESS_ID}", self.explain(first)));
                }
                (_, second) => ended = second,
            }
        }

        let mut coverage = self.coverage();
        let options = &self.search.link.link().options;
        let mut gaps = Vec::new();
        match ended {
            Ok(()) => {}
            Err(Stop::Failed(failure)) => return Err(self.explain(failure)),
            Err(Stop::Escape(escape)) => return Err(format!("is incomplete: {escape}")),
            Err(Stop::Timeout) => {
                let limit = duration(options.timeout.unwrap_or_default().as_secs_f64());
                let reason =
                    format!("it reached its `timeout` of {limit}, after {} of {} runs", self.finished_runs, self.runs);
                gaps.push((reason, "Choose smaller constants or fewer `states_per_point`"));
            }
        }
        if lock(&self.search.tally).undecided_passes.iter().any(|pass| !PASSES_WITH_ERRORS.contains(pass)) {
            gaps.push((UNDECIDED.to_owned(), UNDECIDED_ADVICE));
        }
        if self.changed_runs > 0 {
            let runs = plural(self.changed_runs, "repeated run", "repeated runs");
            gaps.push((format!("the code made other choices in {runs}"), "Make its choices deterministic"));
        }

        let mut weaknesses = Vec::new();
        for (reason, advice) in gaps {
            if options.sample.is_none() || !self.notices_loss {
                return Err(format!("is incomplete: {reason}\n{advice}, or ask for a `sample`.\n{coverage}"));
            }
            weaknesses.push(reason);
        }
        if !crate::kernel::system::sees_raw_calls() {
            weaknesses.push("this system cannot trap system calls, so those without a hook were real".into());
        }
        let skipped = lock(&self.search.tally).skipped_states;
        if skipped > coverage.states {
            let all = count((skipped + coverage.states) as u64);
            weaknesses.push(format!("{} of its {all} recoveries ended with a known failure", count(skipped as u64)));
        }
        weaknesses.extend(self.search.link.link().survived_panic());
        coverage.reservations.extend_from_slice(&weaknesses);

        if !self.notices_loss {
            return Err(format!("is vacuous: {BLIND}\n{coverage}"));
        }
        if coverage.states == 0 {
            return Err(format!("is vacuous: the code never recovered\n{coverage}"));
        }
        if let Some(reason) = pins::find_stale(self.search.link.link(), &self.search.options.faults) {
            return Err(format!("is vacuous: {reason}"));
        }

        weaknesses.extend_from_slice(tour_weaknesses);
        test::warn(&weaknesses);
        Ok(coverage)
    }

    fn run_batches(&mut self, paths: &[Path]) -> Result<(), Stop> {
        self.finished_runs = 0;
        self.changed_runs = 0;
        let (pins, tour) = paths.split_at(paths.partition_point(|path| path.is_pinned));
        // A test that may run out of time should still have tried each kind of fault.
        let batch = if self.search.deadline.is_some() { 1 } else { usize::MAX };
        iter::once(pins).chain(tour.chunks(batch)).try_for_each(|paths| self.run_at_each_pace(paths))
    }

    /// Tries some runs, and then again those in which tasks can fall behind. A failure leaves the search at its pace.
    fn run_at_each_pace(&mut self, paths: &[Path]) -> Result<(), Stop> {
        self.search.is_hurried = false;
        self.run_passes(paths)?;

        if self.search.link.link().yields() {
            let mut lagging = Vec::new();
            for path in paths {
                // The bug of a pin may also need a task that falls behind only after a fault.
                if path.is_pinned || self.stages_of_calls(path, false)? != self.stages_of_calls(path, true)? {
                    lagging.push(path.clone());
                }
            }
            self.search.is_hurried = true;
            self.run_passes(&lagging)?;
        }
        self.finished_runs += paths.len();
        Ok(())
    }

    fn stages_of_calls(&mut self, path: &Path, is_hurried: bool) -> Result<Vec<usize>, Stop> {
        self.search.is_hurried = is_hurried;
        Ok(self.search.record_path(path)?.log.calls.iter().map(|call| call.stage).collect())
    }

    fn run_passes(&mut self, paths: &[Path]) -> Result<(), Stop> {
        let faults = &self.search.options.faults;
        let mut passes =
            vec![Pass::CleanRestarts, Pass::Crashes, Pass::LaterSteps, Pass::SecondCrashes, Pass::Overtaking];
        if faults.fails_calls() {
            passes.push(Pass::FailedCalls);
        }
        if faults.includes(FaultKind::WallClockJump) {
            passes.push(Pass::ClockJumps);
        }
        if faults.includes(FaultKind::PauseClient) {
            passes.push(Pass::Pauses);
        }

        for pass in passes {
            self.search.pass = pass;

            for (index, path) in paths.iter().enumerate() {
                if self.progress.is_due(self.start.elapsed()) {
                    let name = &self.search.link.link().name;
                    saved::note(&format!(
                        "{name}: trying {} in run {} of {}",
                        label(pass),
                        self.finished_runs + index + 1,
                        self.runs
                    ));
                }

                let run = self.search.record_path(path)?;
                self.passed = Some(run.trial.clone());
                if pass == Pass::Crashes && !self.search.is_hurried {
                    self.changed_runs += usize::from(run.actions_until(usize::MAX).len() < path.actions.len());
                    self.notices_loss = self.notices_loss || self.search.notices_loss(&run)?;
                }
                self.search.try_run(&run, 0)?;
            }
        }
        Ok(())
    }

    fn coverage(&self) -> Coverage {
        let tally = lock(&self.search.tally);
        let options = self.search.options;
        let points = |number| plural(number, "crash point", "crash points");

        let mut reservations = Vec::new();
        for text in &options.known_failures {
            let runs = plural(tally.known_failures.get(text).copied().unwrap_or(0), "run", "runs");
            reservations.push(format!("{runs} ended with the known failure {text:?}"));
        }
        if tally.coverage.sampled_points > 0 {
            reservations.push(format!(
                "{} had more than {} states, so single losses and samples were tried",
                points(tally.coverage.sampled_points),
                count(options.states_per_point as u64)
            ));
        }
        if PASSES_WITH_ERRORS.iter().any(|pass| tally.undecided_passes.contains(pass)) {
            reservations.push(
                "after some failed calls, the model's state was in doubt and later steps were not judged".to_owned(),
            );
        }
        if tally.coverage.failed_calls > 0 && !options.faults.has_rare {
            reservations
                .push("no failed sync discarded its data; `all_faults()` adds that and other faults".to_owned());
        }
        if tally.panics > 0 {
            reservations
                .push(format!("the code panicked after {}", plural(tally.panics, "failed call", "failed calls")));
        }
        if !options.faults.includes(FaultKind::TornWrite) {
            reservations.push("each crash lost all unsynced changes or none".to_owned());
        }
        if self.search.hosts.polling.has_spun.load(Ordering::Relaxed) {
            reservations
                .push("a thread polled without any call, so the order of threads depended on real time".to_owned());
        }
        if options.skips_creation {
            reservations.push("`create` had no faults, and all its changes counted as synced".to_owned());
        }
        Coverage { reservations, ..tally.coverage.clone() }
    }

    /// Returns whether a run that has passed now has the same error or panic each time, which its files cannot explain.
    fn has_spread(&mut self, failure: &Failure) -> bool {
        let Some(passed) = &self.passed else { return false };
        let symptom = failure.symptom();
        self.search.deadline = None;
        let fails_too = |_| match self.search.record(passed) {
            Err(Stop::Failed(other)) => other.symptom().details == symptom.details,
            _ => false,
        };
        matches!(symptom.rule, Rule::NoError | Rule::NoPanic) && (0..REPETITIONS).all(fails_too)
    }

    /// Shrinks and saves a failure, and returns its report.
    fn explain(&mut self, failure: Failure) -> String {
        let Symptom { summary, details, .. } = failure.symptom();
        let text = format!("{summary}\n{}", details.join("\n"));
        if let Some(text) = statics::explain(&text) {
            return format!("is incomplete: {text}");
        }
        if self.has_spread(&failure) {
            return format!("is incomplete: {text}\n{SHARED_STATE}");
        }

        let search = &mut self.search;
        let shrunk = shrink::shrink(search, failure);
        search.deadline = None;
        let failure = &shrunk.failure;
        let symptom = failure.symptom();
        let numbers = Numbers::new(failure);
        let headline = report::headline(failure);

        let verdict = if symptom.rule == Rule::Undecided { "is incomplete" } else { "diverges" };
        let mut lines = vec![format!("{verdict}: {headline}")];
        lines.extend(symptom.details.iter().map(|line| format!("  {}", abridge(line, Symptom::MAX_CHARACTERS))));
        lines.push("The actions, with their calls of files:".to_owned());
        lines.extend(report::events(failure, &numbers));
        if symptom.rule == Rule::Undecided {
            return lines.join("\n");
        }

        lines.extend(advice::advise(search, &shrunk, &numbers));
        lines.extend(shrunk.remarks.iter().map(|&remark| remark.to_owned()));
        // The file has only the actions. All their faults are tried again, so it survives a change of the code's calls.
        let path = failure.path();
        if let Ok(run) = search.record_path(&path) {
            let mut divergence = search.link.divergence(&path, &run.ended, symptom, headline);
            divergence.needs = pins::needs(failure);
            lines.push(test::save(&search.link.link().name, &divergence));
        }
        lines.join("\n")
    }
}

fn label(pass: Pass) -> &'static str {
    match pass {
        Pass::CleanRestarts => "clean restarts",
        Pass::Crashes => "crashes",
        Pass::LaterSteps => "further steps after each crash",
        Pass::SecondCrashes => "crashes in the recovery",
        Pass::Overtaking => "overtaken threads",
        Pass::FailedCalls => "failed calls",
        Pass::ClockJumps => "jumps of the clock",
        Pass::Pauses => "pauses of the caller",
    }
}

/// The passes in which an action may fail, and leave the model's state in doubt.
const PASSES_WITH_ERRORS: [Pass; 2] = [Pass::Overtaking, Pass::FailedCalls];
const SAME_PROCESS_ID: &str = "The process ID stayed the same, since with a new one the code fails on intact files. \
    If it has a lock file with that ID, keep the ID out of the test's paths.";
/// Number of times that a run must fail, since nondeterministic code may do so by chance.
const REPETITIONS: usize = 4;
const SHARED_STATE: &str = "A run without faults has passed before, and now fails in the same way. So an earlier run \
    has left something in a `static` or a captured variable, such as a lock that a panic has poisoned.\n\
    A real restart would clear that. Reset it in `create` and `reopen`, as with `clear_poison`, and set `threads(1)`.";
const UNDECIDED: &str = "it skipped crash points at which the model cannot restart, or has left its boundary";
const UNDECIDED_ADVICE: &str = "Enable a restart in every state, also after a restart";
const BLIND: &str = "it would also pass if a crash lost all changes since `create`\n\
    Compare the stored data in `agree`, and let `reopen` read it from files. `durable` and `restart` must select \
    actions of the model.";

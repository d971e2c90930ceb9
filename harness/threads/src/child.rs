//! The child process: checks the scenarios of its job, up to the first failure after which it cannot go on.

use crate::coverage::{digest, is_success};
use crate::diagnosis;
use crate::execution::{Outcome, Pass, Program, Record};
use crate::explorer::{Extent, Trace};
use crate::failure::{Failure, Kind};
use crate::isolate::{self, Exploration};
use crate::judge::judge;
use crate::output;
use crate::protocol::{self, Job, Report, Skip};
use crate::self_test;
use crate::specification::Specification;
use crate::test::Test;
use crate::timeline::Timeline;
use crate::value;
use std::process;
use std::sync::Arc;

pub(crate) fn run(test: &'static Test, identity: &str, job: &Job) -> ! {
    Report::begin();
    if job.check != identity {
        let reason = "a child process has reached another check. Make the code before `assert_ok` repeatable.";
        Report { failure: Some(Failure::new(Kind::Unusable, reason)), ..Report::default() }.send();
        process::exit(0);
    }
    let time_left = if job.scenarios.is_empty() { None } else { Some(job.time_left) };
    test.explorer.runner.prepare_process(&job.weak_exchanges, time_left);
    protocol::exit_with_parent();
    isolate::catch_panics(test.explorer);
    value::never_pause_at(&job.unpaused);
    if job.records_output {
        output::separate_executions();
    }
    if job.ignores_races {
        value::ignore_races();
    }

    if job.scenarios.is_empty() {
        self_test::run(test).send();
    }
    for scenario in &job.scenarios {
        let report = check(&Arc::new(Program::new(test, scenario, job.purpose)), job);
        report.send();
        if report.is_last(job) {
            break;
        }
    }
    process::exit(0)
}

fn check(program: &Arc<Program>, job: &Job) -> Report {
    let explorer = program.test.explorer;
    let specification = Specification::new(Arc::clone(program));
    let mut report = Report { skipped: specification.reason_to_skip(job.prunes), ..Report::default() };
    let with_timeline = |failure: Failure, history: &[Record], trace: &Trace| {
        if history.is_empty() {
            return Some(failure);
        }
        Some(failure.with_timeline(Timeline::of_history(program, history, trace)))
    };

    let passes: &[Pass] =
        if explorer.capabilities.has_weak_memory { &[Pass::RealTime, Pass::WeakMemory] } else { &[Pass::RealTime] };
    for pass in passes {
        if report.skipped.is_some() || report.failure.is_some() || specification.failure.get().is_some() {
            break;
        }
        let exploration = isolate::explore(program, pass, job.traced);
        count(program, &exploration, &mut report);
        match first_failure(&specification, pass, &exploration) {
            Some((mut failure, history)) => {
                let schedule =
                    failure.evidence.execution.and_then(|number| exploration.schedules.get(number as usize - 1));
                failure.schedule = schedule.cloned();
                if failure.kind == Kind::NotLinearizable {
                    specification.check_determinism();
                }
                let trace = explorer.tracer.take_trace();
                diagnosis::note_thread_locals(&mut failure, &trace);
                let running = history.iter().filter(|record| record.outcome == Outcome::Running);
                if let (Kind::LostWakeup | Kind::Leak, Some(doubt)) = (failure.kind, exploration.doubt) {
                    failure.kind = Kind::Undecided;
                    failure.text = format!("{}\nThis may be a false alarm, since {doubt}", failure.text);
                }
                if explorer.capabilities.continues_after_bugs {
                    failure = with_causes(failure, program, history, &trace);
                }
                if matches!(failure.kind, Kind::Deadlock | Kind::LostWakeup)
                    && running
                        .filter_map(|record| program.thread_of(record.call))
                        .any(|thread| trace.ends_in_attempt(thread))
                {
                    failure = Failure::new(
                        Kind::Unmodelled,
                        "loom blocks in a `try_lock`, which would fail instead on real threads",
                    );
                }
                report.failure = with_timeline(failure, history, &trace);
            }
            None if exploration.failure.is_some() => report.skipped = Some(Skip::Blocks),
            None => {}
        }
    }

    if let Some((failure, history)) = specification.failure.get() {
        report.failure = with_timeline(failure.clone(), history, &Trace::default());
    }
    if report.failure.is_none() && report.extent.is_late {
        report.failure = Some(Failure::timeout());
    }
    report
}

/// Adds what tells a failure from the others of its search.
fn with_causes(mut failure: Failure, program: &Program, history: &[Record], trace: &Trace) -> Failure {
    let running = history.iter().filter(|record| record.outcome == Outcome::Running);
    let operations: Vec<_> = running.map(|record| program.name_of(record.call)).collect();
    if matches!(failure.kind, Kind::Abort | Kind::Panic | Kind::Deadlock)
        && !history.is_empty()
        && operations.is_empty()
    {
        failure.text += "\nNo call is running, so this happens in a destructor or in a thread of the object.";
    }

    let lines = trace.places.iter().filter_map(|place| place.text.lines().next());
    match failure.kind {
        Kind::Panic => failure,
        _ if !trace.places.is_empty() => failure.caused_by(lines.map(str::to_owned)),
        Kind::Deadlock | Kind::Undecided => failure.caused_by(operations),
        _ => failure,
    }
}

fn count(program: &Program, exploration: &Exploration, report: &mut Report) {
    report.interleavings += exploration.executions;
    report.histories += exploration.histories.len() as u64;
    for (operations, calls) in [
        (&mut report.interrupted, &exploration.interrupted),
        (&mut report.interruptible, &exploration.interruptible),
        (&mut report.clock_readers, &exploration.clock_readers),
        (&mut report.value_users, &exploration.value_users),
        (&mut report.value_sharers, &exploration.value_sharers),
    ] {
        operations.extend(calls.iter().map(|&call| program.steps[call].operation));
    }
    let has_lower_bound = report.extent.has_lower_bound || exploration.extent.has_lower_bound;
    report.extent = Extent { has_lower_bound, ..exploration.extent };
    report.has_yielded |= exploration.has_yielded;
    for record in exploration.histories.keys().flatten() {
        let Outcome::Returned(response) = &record.outcome else { continue };
        let operation = program.steps[record.call].operation;
        let is_in_thread = program.thread_of(record.call).is_some();
        if is_in_thread {
            report.results.entry(operation).or_default().insert(digest(response));
        }
        // Chance decides the order of real threads, but must not decide a gap.
        if (is_in_thread || !program.test.capabilities().takes_turns())
            && is_success(program.operation(record.call), response)
        {
            report.successes.insert(operation);
        }
    }
}

/// Returns a failure with its history. A deadlock of calls that rightly wait is none. If the search goes on after
/// bugs, it is the first of the worst kind.
fn first_failure<'a>(
    specification: &Specification,
    pass: &Pass,
    exploration: &'a Exploration,
) -> Option<(Failure, &'a [Record])> {
    let mut histories: Vec<_> = exploration.histories.iter().map(|(history, &number)| (history, number)).collect();
    histories.sort_by_key(|(_, execution)| *execution);

    if let Some((failure, history)) = &exploration.failure {
        let program = &specification.program;
        let running: Vec<_> = history.iter().filter(|record| record.outcome == Outcome::Running).collect();
        let all_can_wait = !running.is_empty() && running.iter().all(|record| program.can_wait(record.call));
        // After any other failure, the abandoned thread may hold locks, so the object must not run again.
        if !matches!(failure.kind, Kind::Deadlock | Kind::TimedWait) || !all_can_wait {
            let mut failure = failure.clone();
            failure.evidence.execution = Some(exploration.executions);
            return Some((failure, history));
        }
        histories.push((history, exploration.executions));
    }

    let mut failures = histories.into_iter().filter_map(|(history, execution)| {
        let mut failure = judge(specification, pass, history).err()?;
        let is_timed_wait = exploration.failure.as_ref().is_some_and(|(end, _)| end.kind == Kind::TimedWait);
        if failure.kind == Kind::LostWakeup && is_timed_wait && execution == exploration.executions {
            failure.text += "\nA thread is in `wait_timeout`, which never expires under loom. If the object relies on \
                             that timeout, use `Threads::real`.";
        }
        failure.evidence.execution = Some(execution);
        failure.evidence.part_of_output = Some(exploration.earlier_executions + execution);
        Some((failure, history.as_slice()))
    });
    if specification.program.test.capabilities().continues_after_bugs {
        return failures.min_by_key(|(failure, _)| failure.kind.rank());
    }
    failures.next()
}

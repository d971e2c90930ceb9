//! Runs a job in a child process, and explains the end of one that sends too few reports.

use crate::execution::Program;
use crate::explorer::worker;
use crate::failure::{Failure, Kind};
use crate::output::Parts;
use crate::protocol::{CANNOT_REPORT, CHILD_VARIABLE, Job, Report};
use crate::test::Test;
use crate::timeline::Timeline;
use proofmark_base::process::{self, Termination};
use std::fs::File;
use std::io;

/// Returns a report for each scenario, up to the first failure. `name` is that of the test function.
pub(crate) fn run(test: &'static Test, name: &str, job: &Job, is_needless: &dyn Fn() -> bool) -> Vec<Report> {
    let failed = |failure| Report { failure: Some(failure), ..Report::default() };
    let child = match Child::run(test, name, job, is_needless) {
        Ok(child) => child,
        Err(failure) => return vec![failed(failure)],
    };

    let mut reports = child.reports.clone().unwrap_or_default();
    if let Some(Report { failure: Some(Failure { kind: Kind::Abort, text, .. }), .. }) = reports.last_mut() {
        text.insert_str(text.find('\n').unwrap_or(text.len()), &process::last_output(&child.errors));
    }
    if reports.len() < job.scenarios.len().max(1) && !reports.iter().any(|report| report.is_last(job)) {
        reports.push(failed(child.early_end(test, job, reports.len())));
    }

    if let Some(Report { failure: Some(failure), .. }) = reports.last_mut() {
        failure.evidence.output = child.parts.text(failure.evidence.part_of_output);
    }
    reports
}

/// A child process that has ended.
struct Child {
    ended: Termination,
    /// `None` if it has not reached its check.
    reports: Option<Vec<Report>>,
    /// The end of its standard error.
    errors: String,
    /// Its output, if the job records that.
    parts: Parts,
}

impl Child {
    fn run(test: &Test, name: &str, job: &Job, is_needless: &dyn Fn() -> bool) -> Result<Self, Failure> {
        if job.time_left.is_zero() {
            return Err(Failure::timeout());
        }

        let unusable = |why| Failure::new(Kind::Unusable, why);
        let unprepared = |error: io::Error| unusable(format!("cannot prepare a child process: {error}"));
        let file = job.to_file().map_err(unprepared)?;
        let input = file.try_clone().map_err(unprepared)?.into();
        let mut command = process::test_command(name).map_err(unprepared)?;
        command.env(CHILD_VARIABLE, "1");
        test.explorer.runner.prepare_command(&mut command);
        let mut limit = job.time_left;
        if test.capabilities().stops_at_time_limit {
            // The child still has to judge its histories.
            limit = limit.saturating_add(test.options.run_timeout);
        }

        if job.records_output {
            let (ended, parts) = process::run_with_reader(command, input, limit, Parts::read).map_err(unusable)?;
            return Ok(Self { ended, reports: read_reports(file)?, errors: parts.text(None), parts });
        }
        let output = process::run_with_input(command, input, limit, is_needless, &|| ()).map_err(unusable)?;
        // With only pins, the user is debugging, and the output is short enough to read.
        if test.options.max_calls == 0 && test.options.random_scenarios == 0 && !job.scenarios.is_empty() {
            eprint!("{}", output.err);
        }
        Ok(Self { ended: output.ended, reports: read_reports(file)?, errors: output.err, parts: Parts::default() })
    }

    /// Returns the reason why the child has ended before the report on the scenario with this index.
    fn early_end(&self, test: &'static Test, job: &Job, index: usize) -> Failure {
        let Termination::Exited(status) = self.ended else { return Failure::timeout() };
        let why = process::describe_exit(status, &self.errors);
        if process::is_killed(status) || status.code() == Some(CANNOT_REPORT) {
            return Failure::new(Kind::Incomplete, why);
        }
        if self.reports.is_none() {
            let advice = "Call `assert_ok` on the test's own thread, and make the code before it repeatable.";
            return Failure::new(Kind::Unusable, format!("a child process did not reach this check. {advice}\n{why}"));
        }

        let Some(scenario) = job.scenarios.get(index) else {
            return Failure::new(Kind::Unusable, format!("the self-test of the explorer aborts: {why}"));
        };
        let timeline = Timeline::of_program(&Program::new(test, scenario, job.purpose));
        // shuttle's coroutines have a guard page, but no handler that names an overflow.
        let may_overflow = test.capabilities().shares_thread() && process::has_segfaulted(status);
        let why = if may_overflow { format!("{why}\nPerhaps {}", worker::stack_overflow()) } else { why };
        Failure::new(Kind::Abort, why).with_timeline(timeline)
    }
}

fn read_reports(file: File) -> Result<Option<Vec<Report>>, Failure> {
    Report::read_all(file)
        .map_err(|error| Failure::new(Kind::Incomplete, format!("cannot read the reports of a child process: {error}")))
}

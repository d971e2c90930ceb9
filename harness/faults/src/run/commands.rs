//! Runs the user's commands until they succeed, and the commands of the user's faults one after the other.

use super::{PATIENCE, Runner, Stop};
use crate::config::CONTROL;
use crate::error::Error;
use crate::process::{Launch, Process};
use proofmark_scenario::FaultKind;
use std::collections::VecDeque;
use std::process::ExitStatus;
use std::time::{Duration, Instant};

/// A command that is repeated until it succeeds. Dropping it kills the current attempt.
pub(super) struct Repeated {
    launch: Launch,
    attempt: Option<Process>,
    next_attempt: Instant,
    /// The status of the last attempt that has ended.
    status: Option<ExitStatus>,
}

/// The commands that begin or end one of the user's faults.
pub(super) struct Job {
    /// The index of the fault in `Runner::faults`.
    number: usize,
    is_begin: bool,
    commands: VecDeque<Repeated>,
    /// The time from which the first command has had its chance.
    since: Instant,
    has_told: bool,
}

impl Repeated {
    pub(super) fn new(launch: Launch) -> Self {
        Self { launch, attempt: None, next_attempt: Instant::now(), status: None }
    }

    /// Starts an attempt if one is due, and returns whether the command has succeeded.
    pub(super) fn poll(&mut self) -> Result<bool, Error> {
        if let Some(status) = self.attempt.as_ref().and_then(|process| process.wait(Duration::ZERO)) {
            self.attempt = None;
            self.status = Some(status);
            self.next_attempt = Instant::now() + RETRY;
        }
        let has_succeeded = self.status.is_some_and(|status| status.success());
        if !has_succeeded && self.attempt.is_none() && Instant::now() >= self.next_attempt {
            self.attempt = Some(self.launch.spawn()?);
        }
        Ok(has_succeeded)
    }

    /// Returns a clause that says why it has not succeeded after some time.
    pub(super) fn problem(&self, what: &str, time: Duration) -> String {
        format!("after {time:?}, {what} still {}", problem_of(self.status).unwrap_or_default())
    }
}

impl Runner<'_> {
    /// Runs a command until it succeeds, within the time limit of a start.
    pub(super) fn run_until_success(&mut self, launch: Launch, what: &str, host: &str) -> Result<(), Stop> {
        let limit = self.test.nodes.startup;
        let mut command = Repeated::new(launch);
        if self.try_wait(limit.min(PATIENCE), |_| command.poll())? {
            return Ok(());
        }
        if limit > PATIENCE {
            self.watch.progress(&self.site.error(command.problem(what, PATIENCE), &[host]).to_string());
        }
        if self.try_wait(limit.saturating_sub(PATIENCE), |_| command.poll())? {
            return Ok(());
        }
        Err(self.site.error(command.problem(what, limit), &[host]).into())
    }

    /// Queues the commands that begin or end the user's fault with this number. The plan waits for them, unless the
    /// fault runs in the background.
    pub(super) fn run_own(&mut self, number: usize, is_begin: bool) -> Result<(), Stop> {
        let fault = &self.faults[number].fault;
        // The commands may change the files of their nodes, and a crash could then not undo the earlier changes.
        self.machines(&fault.hosts).iter().for_each(|(_, machine)| machine.sync());
        let commands = self.site.of_fault(fault, is_begin).into_iter().map(Repeated::new).collect();
        self.jobs.push_back(Job { number, is_begin, commands, since: Instant::now(), has_told: false });
        let is_background = fault.background;
        self.advance_jobs()?;
        if is_background { Ok(()) } else { self.await_jobs() }
    }

    pub(super) fn await_jobs(&mut self) -> Result<(), Stop> {
        self.try_wait(Duration::MAX, |runner| Ok(runner.jobs.is_empty())).map(drop)
    }

    /// Lets the first command of the queue run. In the background, its time counts only while there is no other fault,
    /// or the plan waits for a command behind it.
    pub(super) fn advance_jobs(&mut self) -> Result<(), Error> {
        let limit = self.test.nodes.startup;
        let is_excused = self.active.values().any(|active| self.faults[active.number].fault.kind != FaultKind::Command)
            && self.jobs.iter().all(|job| self.faults[job.number].fault.background);
        while let Some(job) = self.jobs.front_mut() {
            let injected = &mut self.faults[job.number];
            if job.is_begin && !self.begun_commands.contains(&job.number) {
                self.begun_commands.push(job.number);
            }
            let Some(command) = job.commands.front_mut() else {
                if job.is_begin {
                    injected.had_effect = true;
                } else {
                    injected.end = self.site.started.elapsed();
                    self.begun_commands.retain(|&number| number != job.number);
                }
                self.jobs.pop_front();
                if let Some(next) = self.jobs.front_mut() {
                    next.since = Instant::now();
                }
                continue;
            };
            if command.poll()? {
                job.commands.pop_front();
                job.since = Instant::now();
                continue;
            }
            if is_excused {
                job.since = Instant::now();
            }
            let what = format!("a command of the fault `{}`", injected.fault.name);
            if job.since.elapsed() >= limit {
                return Err(self.site.error(command.problem(&what, limit), &[CONTROL]));
            }
            if job.since.elapsed() > PATIENCE && !std::mem::replace(&mut job.has_told, true) {
                self.watch.progress(&self.site.error(command.problem(&what, PATIENCE), &[CONTROL]).to_string());
            }
            break;
        }
        Ok(())
    }

    /// Undoes the user's faults that a run leaves when it ends early. Returns a sentence for each command that fails.
    pub(super) fn abandon_own_faults(&mut self) -> Vec<String> {
        self.jobs.clear();
        let mut failures = Vec::new();
        for fault in self.begun_commands.iter().rev().map(|&number| &self.faults[number].fault) {
            for launch in self.site.of_fault(fault, false) {
                self.watch.progress(&format!("ending the fault `{}`", fault.name));
                let problem = launch.run(LONGEST_UNDOING).map_or_else(|it| Some(format!("fails ({it})")), problem_of);
                let sentence =
                    |it| format!("The fault `{}` may not be undone: a command of its `end` {it}.", fault.name);
                failures.extend(problem.map(sentence));
            }
        }
        failures
    }
}

/// Returns how a command has failed, if it has.
pub(super) fn problem_of(status: Option<ExitStatus>) -> Option<String> {
    match status {
        Some(status) => (!status.success()).then(|| format!("fails ({status})")),
        None => Some("does not end".to_owned()),
    }
}

/// The time between two attempts of a command.
const RETRY: Duration = Duration::from_millis(200);
/// The time that each command of a fault's `end` gets when the run ends early.
const LONGEST_UNDOING: Duration = Duration::from_secs(10);

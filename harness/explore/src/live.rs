//! A check that a page watches. It reports its progress many times a second, and can be paused.

use super::view::{CheckView, CoverageView, ProgressView, PropertyView};
use parking_lot::{Condvar, Mutex};
use proofmark_check::text::count;
use proofmark_check::verdict::{Judgement, PropertyVerdict, Verdict};
use proofmark_check::{Details, Progress, Watch};
use proofmark_registry::Case;
use std::time::Duration;
use tokio::sync::watch;

/// The check of one case. At most one runs at a time.
pub struct LiveCheck {
    command: Mutex<Command>,
    command_changed: Condvar,
    status: watch::Sender<CheckView>,
    /// Time and number of states at the last progress report.
    last: Mutex<(Duration, u64)>,
}

/// The user's latest command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Command {
    Idle,
    Run,
    Pause,
    Stop,
}

impl LiveCheck {
    /// The check of a case that was not begun.
    pub fn of(case: &Case) -> Self {
        Self {
            command: Mutex::new(Command::Idle),
            command_changed: Condvar::new(),
            status: watch::Sender::new(initial_status(case, "none")),
            last: Mutex::default(),
        }
    }

    /// Returns the current status.
    pub fn status(&self) -> CheckView {
        self.status.borrow().clone()
    }

    /// Returns whether the check has begun and not ended.
    pub fn is_running(&self) -> bool {
        *self.command.lock() != Command::Idle
    }

    /// Returns a receiver of the status, which is notified of each change.
    pub fn subscribe(&self) -> watch::Receiver<CheckView> {
        self.status.subscribe()
    }

    /// Marks the check as started. Returns false if it is already running.
    pub fn begin(&self, case: &Case) -> bool {
        let mut command = self.command.lock();
        if *command != Command::Idle {
            return false;
        }
        *command = Command::Run;
        *self.last.lock() = (Duration::ZERO, 0);
        self.status.send_replace(initial_status(case, "running"));
        true
    }

    /// Pauses or resumes the check, if it is running.
    pub fn pause(&self, pause: bool) {
        self.send_command(if pause { Command::Pause } else { Command::Run }, if pause { "paused" } else { "running" });
    }

    /// Stops the check. Its verdict covers the states explored so far.
    pub fn stop(&self) {
        self.send_command(Command::Stop, "running");
    }

    fn send_command(&self, to: Command, state: &'static str) {
        let mut command = self.command.lock();
        // Whoever was told to stop stops.
        if matches!(*command, Command::Idle | Command::Stop) {
            return;
        }
        *command = to;
        self.status.send_modify(|status| status.state = state);
        self.command_changed.notify_all();
    }

    /// Ends the check with a judgement or an error.
    pub fn end(&self, case: &Case, judged: Result<&Judgement, String>) {
        let mut command = self.command.lock();
        *command = Command::Idle;
        self.status.send_modify(|status| match judged {
            Ok(judgement) => {
                show(status, case, judgement);
                let comparison = &judgement.comparison;
                let warning = if comparison.has_warning() { format!("; {comparison}") } else { String::new() };
                status.words = Some(words(judgement) + &warning);
            }
            Err(why) => (status.state, status.error) = ("failed", Some(why)),
        });
    }
}

impl Watch for LiveCheck {
    fn progress(&self, progress: &Progress) {
        let mut last = self.last.lock();
        let (at, distinct) = *last;
        let since = progress.elapsed.saturating_sub(at);
        if since < UPDATE_INTERVAL {
            return;
        }
        *last = (progress.elapsed, progress.distinct);
        let rate = progress.distinct.saturating_sub(distinct) as f64 / since.as_secs_f64();
        self.status.send_modify(|status| {
            status.progress = Some(ProgressView {
                phase: progress.phase.name(),
                generated: progress.generated,
                distinct: progress.distinct,
                queue: progress.queue,
                depth: progress.depth,
                memory: progress.memory,
                seconds: progress.elapsed.as_secs_f64(),
                rate,
            });
        });
    }

    fn details(&self, details: &dyn Fn() -> Details) {
        let Details { actions, decided } = details();
        self.status.send_if_modified(|status| {
            for (shown, (generated, distinct)) in status.actions.iter_mut().zip(actions) {
                (shown.generated, shown.distinct) = (generated, Some(distinct));
            }
            for (name, holds) in decided {
                let known = status.properties.iter_mut().find(|property| property.name == name);
                if let Some(property) = known {
                    let fails = if property.expected { "expected" } else { "violated" };
                    property.verdict = if holds { "holds" } else { fails };
                }
            }
            // Told with the next progress.
            false
        });
    }

    fn interrupted(&self) -> bool {
        let mut command = self.command.lock();
        self.command_changed.wait_while(&mut command, |command| *command == Command::Pause);
        *command == Command::Stop
    }
}

/// Returns the status of a check that has no results yet.
fn initial_status(case: &Case, state: &'static str) -> CheckView {
    let property = |claim: proofmark_registry::Claim| PropertyView {
        name: claim.name.to_owned(),
        kind: claim.kind,
        verdict: "not-yet",
        expected: case.bound.expected.contains(&claim.name),
        counterexample: None,
    };
    let (kinds, _) = case.subject.walk().names();
    let coverage = |name: &&str| CoverageView { name: (*name).to_owned(), generated: 0, distinct: Some(0) };
    CheckView {
        state,
        error: None,
        progress: None,
        actions: kinds.iter().map(coverage).collect(),
        properties: case.claims().into_iter().map(property).collect(),
        verdict: None,
        words: None,
    }
}

fn show(status: &mut CheckView, case: &Case, judgement: &Judgement) {
    status.state = "done";
    status.progress = Some(ProgressView {
        phase: "done",
        generated: judgement.generated,
        distinct: judgement.distinct,
        queue: Some(0),
        depth: judgement.depth,
        memory: judgement.peak_memory_bytes,
        seconds: judgement.seconds,
        rate: judgement.distinct as f64 / judgement.seconds.max(1e-9),
    });
    let coverage = |action: &proofmark_check::verdict::JudgedAction| CoverageView {
        name: action.name.to_owned(),
        generated: action.generated,
        distinct: action.distinct,
    };
    status.actions = judgement.actions.iter().map(coverage).collect();
    let property = |property: &proofmark_check::verdict::JudgedProperty| PropertyView {
        name: property.name.clone(),
        kind: property.kind,
        verdict: match property.verdict {
            PropertyVerdict::Holds => "holds",
            PropertyVerdict::Violated => "violated",
            PropertyVerdict::Expected => "expected",
            PropertyVerdict::Unmet => "unmet",
            PropertyVerdict::Unknown => "unknown",
        },
        expected: case.bound.expected.contains(&property.name.as_str()),
        counterexample: property.counterexample.as_ref().map(|kept| kept.id.clone()),
    };
    status.properties = judgement.properties.iter().map(property).collect();
    status.verdict = serde_json::json!(judgement.verdict).as_str().map(ToOwned::to_owned);
}

/// Describes a verdict, with its bound.
fn words(judgement: &Judgement) -> String {
    let Judgement { bound, distinct, verdict, .. } = judgement;
    let states = format!("{} states", count(*distinct));
    match verdict {
        Verdict::Ok => {
            let expected = judgement.properties.iter().filter(|property| property.verdict == PropertyVerdict::Expected);
            let expected: Vec<_> = expected.map(|property| format!("`{}`", property.name)).collect();
            let but = match expected.as_slice() {
                [] => String::new(),
                expected => format!(", except the expected failures: {}", expected.join(", ")),
            };
            format!("every property holds in all {states} of the bound `{bound}`{but}")
        }
        Verdict::Vacuous => format!("all {states} of `{bound}` were explored, but {}", judgement.vacuities.join("; ")),
        Verdict::Incomplete => {
            let cut = judgement.cut.as_deref().unwrap_or("the search stopped early");
            format!("incomplete: {cut}; no violation in {states} of `{bound}`")
        }
        Verdict::Violated => {
            let failed = judgement.properties.iter().filter(|property| property.verdict == PropertyVerdict::Violated);
            let names: Vec<_> = failed.map(|property| format!("`{}`", property.name)).collect();
            let rest = judgement.cut.as_ref().map_or_default(|cut| format!("; incomplete: {cut}"));
            format!("violated at `{bound}`: {}, in {states}{rest}", names.join(", "))
        }
    }
}

/// Interval between progress reports.
const UPDATE_INTERVAL: Duration = Duration::from_millis(100);

//! Progress of a search: a line that is updated on a terminal, and a plain line every 10 s elsewhere. A violation is
//! reported as soon as it is found.

use super::interrupt;
use super::output::{BAD, note, plain};
use crate::report::format::{bytes, count, duration, rate};
use indicatif::{ProgressBar, ProgressStyle};
use proofmark_check::{Details, Phase, Progress, Watch};
use std::collections::BTreeSet;
use std::io::IsTerminal;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

/// Watches one search.
pub(super) struct Watcher {
    /// Name of the search.
    label: String,
    shown: Shown,
    trend: Mutex<Trend>,
    /// The properties that are expected to fail; `None` if violations are reported only at the end.
    expected: Option<&'static [&'static str]>,
    /// Whether it watches the search of a model, and not runs of code.
    is_search: bool,
    violated: Mutex<Violated>,
}

/// Violations reported so far, and when they were last looked for.
#[derive(Default)]
struct Violated {
    elapsed: Duration,
    /// Time of the last query for violations.
    polled: Duration,
    reported: BTreeSet<&'static str>,
}

enum Shown {
    Nothing,
    Bar(ProgressBar),
    Lines,
}

/// The previous progress report, from which rates and trends are computed.
#[derive(Default)]
struct Trend {
    at: Duration,
    distinct: u64,
    queue: u64,
}

impl Watcher {
    /// Watches the search `label`. If `expected` is given, violations of other properties are reported at once.
    pub(super) fn new(label: String, quiet: bool, expected: Option<&'static [&'static str]>) -> Self {
        let shown = if quiet {
            Shown::Nothing
        } else if std::io::stderr().is_terminal() {
            let style = ProgressStyle::with_template("{spinner} {wide_msg}");
            Shown::Bar(
                ProgressBar::new_spinner().with_style(style.unwrap_or_else(|_| ProgressStyle::default_spinner())),
            )
        } else {
            Shown::Lines
        };
        let (trend, violated) = Default::default();
        let is_search = expected.is_some();
        Self { label, shown, trend, expected: expected.filter(|_| !quiet), is_search, violated }
    }

    /// Returns a line for each violation that was not reported before.
    pub(super) fn new_violations(&self, details: &dyn Fn() -> Details) -> Vec<String> {
        let Some(expected) = self.expected else { return Vec::new() };
        let mut last = self.violated.lock().unwrap_or_else(PoisonError::into_inner);
        if last.elapsed < REPORTING_THRESHOLD || last.elapsed < last.polled + ON_A_TERMINAL {
            return Vec::new();
        }
        last.polled = last.elapsed;
        let fails = |&(name, holds): &(&'static str, bool)| !holds && !expected.contains(&name);
        let found = details().decided.into_iter().filter(fails).filter(|(name, _)| last.reported.insert(name));
        let found: Vec<_> = found.map(|(name, _)| plain(name)).collect();
        let after = duration(last.elapsed.as_secs_f64());
        let line = |name| {
            format!(
                "{}: {BAD}violated{BAD:#} after {after}: {name}; the search continues, and Ctrl-C stops it and shows the trace",
                self.label
            )
        };
        found.into_iter().map(line).collect()
    }

    /// Returns the progress line, if enough time has passed since the previous one.
    pub(super) fn renewed(&self, progress: &Progress, every: Duration) -> Option<String> {
        let mut last = self.trend.lock().unwrap_or_else(PoisonError::into_inner);
        let since = progress.elapsed.saturating_sub(last.at);
        if since < every {
            return None;
        }
        let rate = rate(progress.distinct.saturating_sub(last.distinct), since.as_secs_f64());
        let queue = progress.queue.map_or_default(|queue| {
            let trend = match queue.cmp(&last.queue) {
                std::cmp::Ordering::Greater => "growing",
                std::cmp::Ordering::Equal => "steady",
                std::cmp::Ordering::Less => "shrinking",
            };
            format!(", queue {} and {trend}", count(queue))
        });
        let what = if progress.phase == Phase::Liveness { Phase::States } else { progress.phase }.name();
        let doing = match progress.phase {
            Phase::States => format!("{rate} states/s{queue}, depth {}", count(progress.depth)),
            Phase::Liveness => "checking liveness".to_owned(),
            // How many there are to be is known.
            Phase::Runs => format!("{rate} runs/s, {} to go", count(progress.queue.unwrap_or_default())),
            Phase::Walks => format!("{rate} walks/s, {} steps", count(progress.generated)),
            Phase::Steps => format!("{rate} steps/s"),
            Phase::Events => format!("reading {rate} events/s"),
            Phase::Cases => format!("{} to go", count(progress.queue.unwrap_or_default())),
        };
        let line = format!(
            "{}: {} {what}, {doing}, {}, {}",
            self.label,
            count(progress.distinct),
            bytes(progress.memory),
            duration(progress.elapsed.as_secs_f64())
        );
        let Progress { elapsed: at, distinct, queue, .. } = *progress;
        *last = Trend { at, distinct, queue: queue.unwrap_or(0) };
        Some(line)
    }
}

impl Watch for Watcher {
    fn details(&self, details: &dyn Fn() -> Details) {
        for line in self.new_violations(details) {
            match &self.shown {
                Shown::Bar(bar) => bar.suspend(|| note(line)),
                Shown::Nothing | Shown::Lines => note(line),
            }
        }
    }

    fn progress(&self, progress: &Progress) {
        self.violated.lock().unwrap_or_else(PoisonError::into_inner).elapsed = progress.elapsed;
        match &self.shown {
            Shown::Nothing => {}
            Shown::Bar(bar) => {
                if let Some(line) = self.renewed(progress, ON_A_TERMINAL) {
                    bar.set_message(line);
                    bar.tick();
                }
            }
            Shown::Lines => {
                if let Some(line) = self.renewed(progress, ELSEWHERE) {
                    note(line);
                }
            }
        }
    }

    fn interrupted(&self) -> bool {
        // A search of a model has its time limit among its options, and reports it.
        if self.is_search { interrupt::by_user() } else { interrupt::requested() }
    }
}

impl Drop for Watcher {
    fn drop(&mut self) {
        if let Shown::Bar(bar) = &self.shown {
            bar.finish_and_clear();
        }
    }
}

/// A search that ends sooner shows its violations itself.
const REPORTING_THRESHOLD: Duration = Duration::from_secs(2);
const ON_A_TERMINAL: Duration = Duration::from_millis(250);
const ELSEWHERE: Duration = Duration::from_secs(10);

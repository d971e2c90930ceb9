//! The result of a simulation, and its text.

use crate::run::{Failure, Run};
use crate::{FaultKind, Plan, page};
use proofmark_history::Outcome;
use proofmark_scenario::run::Rule;
use std::backtrace::BacktraceStatus;
use std::collections::BTreeMap;
use std::fmt::{self, Formatter};
use std::path::Path;
use std::{fs, io};

/// The result of a simulation. It prints the broken rule, the faults and the events before the failure.
#[must_use = "check its verdict"]
pub struct Report {
    tally: Tally,
    finding: Option<Finding>,
}

/// The verdict on a simulation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Verdict {
    /// No run broke a rule, and at least one was not vacuous.
    Ok,
    /// A run broke a rule.
    Violated,
    /// Two runs of one plan differed.
    Nondeterministic,
    /// The checker could not decide a history or a trace, and found no violation.
    Incomplete,
    /// In each run, no fault changed anything, or the history could not have shown a violation.
    Vacuous,
}

/// The run that a report shows.
pub(crate) struct Finding {
    pub(crate) run: Run,
    /// A different run of the same plan.
    pub(crate) other: Option<Run>,
    /// The number of faults before shrinking.
    pub(crate) shrunk_from: Option<usize>,
}

/// Counts over all runs.
#[derive(Default)]
pub(crate) struct Tally {
    runs: u64,
    vacuous: u64,
    /// The seeds of the pinned plans whose runs were vacuous.
    pub(crate) vacuous_pins: Vec<u64>,
    operations: usize,
    succeeded: usize,
    /// The number of faults of each enabled kind that changed their run.
    fired: BTreeMap<FaultKind, u64>,
    /// The number of faults that were aimed at each step.
    aimed: BTreeMap<&'static str, u64>,
    /// The lowest seed whose history or trace is undecided, which of them it is, and the reason.
    undecided: Option<(u64, &'static str, String)>,
    /// The lowest seed whose history could not have shown a violation, and the reason.
    unobserved: Option<(u64, String)>,
}

impl Report {
    pub(crate) fn new(tally: Tally, finding: Option<Finding>) -> Self {
        Self { tally, finding }
    }

    /// Returns the verdict.
    pub fn verdict(&self) -> Verdict {
        match &self.finding {
            Some(finding) if finding.never_works() => Verdict::Vacuous,
            Some(finding) if finding.run.failure.is_some() => Verdict::Violated,
            Some(finding) if finding.other.is_some() => Verdict::Nondeterministic,
            _ if self.tally.undecided.is_some() => Verdict::Incomplete,
            _ if self.tally.vacuous == self.tally.runs => Verdict::Vacuous,
            _ => Verdict::Ok,
        }
    }

    /// Returns the broken rule: the name of an anomaly, an invariant or a final check, or one of `trace`, `recovery`,
    /// `panic`, `exit`, `hang` and `workload`.
    pub fn rule(&self) -> Option<&str> {
        self.broken_rule().map(Rule::name)
    }

    pub(crate) fn broken_rule(&self) -> Option<&Rule> {
        self.finding.as_ref()?.run.failure.as_ref().map(|failure| &failure.rule)
    }

    /// Returns the plan that failed or was replayed.
    pub fn plan(&self) -> Option<&Plan> {
        self.finding.as_ref().map(|finding| &finding.run.plan)
    }

    /// Returns the number of faults of a kind that changed their run. A partition that held no message does not count.
    pub fn fired(&self, kind: FaultKind) -> u64 {
        self.tally.fired.get(&kind).copied().unwrap_or(0)
    }

    /// Writes the [plan](Self::plan) to a file. Next to it, writes the timeline with the extension `html`, and the page
    /// of the clients' history with `history.html`. A recorded trace has `trace.jsonl`, and its page `trace.html`.
    ///
    /// # Errors
    /// If the report has no plan, or a file cannot be written.
    pub fn save(&self, file: impl AsRef<Path>) -> io::Result<()> {
        let run = &self.finding.as_ref().ok_or_else(|| io::Error::other("no run has failed or was replayed"))?.run;
        let (file, title) = (file.as_ref(), format!("the clients' history in the run of seed {}", run.plan.seed));
        let history = file.with_extension("history.html");
        file.parent().map_or(Ok(()), fs::create_dir_all)?;
        fs::write(file, run.plan.to_json())?;
        fs::write(&history, proofmark_history::page::html(&title, &run.history, &run.checked))?;
        run.trace.files.iter().try_for_each(|(extension, text)| fs::write(file.with_extension(extension), text))?;
        let link = history.file_name().unwrap_or_default().to_string_lossy();
        fs::write(file.with_extension("html"), page::html(run, &self.to_string(), &link).map_err(io::Error::other)?)
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match &self.finding {
            Some(Finding { run, other, shrunk_from }) if run.failure.is_some() || other.is_some() => {
                match &run.failure {
                    Some(failure) if self.verdict() == Verdict::Vacuous => {
                        write!(
                            f,
                            "vacuous: these operations never succeed, even without faults\n  {}",
                            failure.explanation[0]
                        )?;
                    }
                    Some(failure) => write_failure(f, run, failure, *shrunk_from)?,
                    None => write!(f, "nondeterministic: two runs of seed {} differ", run.plan.seed)?,
                }
                other.as_ref().map_or(Ok(()), |other| write_difference(f, run, other))
            }
            _ => self.tally.write(f, self.verdict()),
        }
    }
}

impl fmt::Debug for Report {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl Finding {
    /// Returns whether the clients or a function never succeed, even without faults. That is more likely a mistake in
    /// the test than a bug.
    fn never_works(&self) -> bool {
        let Run { plan, failure, .. } = &self.run;
        plan.faults.is_empty() && failure.as_ref().is_some_and(|it| it.rule == Rule::Recovery { has_worked: false })
    }
}

impl Tally {
    pub(crate) fn new(kinds: &[FaultKind]) -> Self {
        Self { fired: kinds.iter().map(|&kind| (kind, 0)).collect(), ..Self::default() }
    }

    pub(crate) fn add(&mut self, run: &Run, is_saved: bool) {
        self.runs += 1;
        self.vacuous += u64::from(run.is_vacuous(is_saved));
        self.operations += run.history.operations().len();
        self.succeeded += run.history.operations().iter().filter(|it| it.outcome() == Outcome::Ok).count();
        for (fault, &has_fired) in run.plan.faults.iter().zip(&run.fired) {
            *self.fired.entry(fault.kind).or_default() += u64::from(has_fired);
        }
        for step in &run.aimed {
            *self.aimed.entry(step).or_default() += 1;
        }
        let mut of_history = run.checked.undecided.clone();
        let unobserved = of_history.take_if(|_| run.checked.is_vacuous()).map(|reason| (run.plan.seed, reason));
        self.unobserved = self.unobserved.take().into_iter().chain(unobserved).min();
        let undecided = [("history", of_history), ("trace", run.trace.undecided.clone())].into_iter();
        let undecided = undecided.filter_map(|(what, reason)| Some((run.plan.seed, what, reason?)));
        self.undecided = self.undecided.take().into_iter().chain(undecided).min();
    }

    fn write(&self, f: &mut Formatter<'_>, verdict: Verdict) -> fmt::Result {
        let Self { runs, vacuous, operations, succeeded, .. } = self;
        match (verdict, &self.undecided) {
            (_, Some((seed, what, reason))) => {
                write!(f, "incomplete: the {what} of seed {seed} is undecided. {reason}")?;
            }
            (Verdict::Vacuous, _) => {
                f.write_str("vacuous: no run had both a fault that fired and operations that could show a violation")?;
            }
            _ => f.write_str("ok: no run broke a rule")?,
        }
        write!(f, "\n  runs: {runs}, of which {vacuous} vacuous")?;
        if let Some((seed, reason)) = &self.unobserved {
            write!(f, "\n  the history of seed {seed}: {reason}")?;
        }
        write!(f, "\n  operations: {operations}, of which {succeeded} succeeded")?;
        let (fired, idle): (Vec<_>, Vec<_>) = self.fired.iter().partition(|(_, count)| **count > 0);
        let fired: Vec<_> = fired.iter().map(|(kind, count)| format!("{kind} {count}")).collect();
        let idle: Vec<_> = idle.iter().map(|(kind, _)| kind.to_string()).collect();
        let aimed: Vec<_> = self.aimed.iter().map(|(step, count)| format!("`{step}` {count}")).collect();
        for (label, items) in [("faults that fired", fired), ("never fired", idle), ("faults aimed at steps", aimed)] {
            if !items.is_empty() {
                write!(f, "\n  {label}: {}", items.join(", "))?;
            }
        }
        for seed in &self.vacuous_pins {
            write!(f, "\n  note: the pinned plan of seed {seed} is vacuous, so it no longer tests anything.")?;
        }
        if cfg!(tokio_unstable) { Ok(()) } else { write!(f, "\n  note: {MISSING_FLAG}") }
    }
}

fn write_failure(f: &mut Formatter<'_>, run: &Run, failure: &Failure, shrunk_from: Option<usize>) -> fmt::Result {
    write!(f, "violated: {}, in the run of seed {}", failure.rule.name(), run.plan.seed)?;
    write_lines(f, &failure.explanation)?;
    match shrunk_from {
        Some(count) => write!(f, "\nThe faults, shrunk from {count} to {}:", run.plan.faults.len())?,
        None => f.write_str("\nThe faults:")?,
    }
    write_lines(f, run.plan.to_string().lines())?;
    if let Some(focus) = run.focus() {
        // The last messages before a wrong answer rarely explain it, but those before a panic do.
        let recent = if failure.operations.is_empty() { SHOWN_EVENTS } else { 0 };
        let events = run.events[..=focus].iter().rev().enumerate();
        let shown = events.filter(|(age, event)| *age < recent || event.is_notable(run)).take(2 * SHOWN_EVENTS);
        f.write_str("\nThe main events before it:")?;
        write_lines(f, shown.map(|(_, event)| event.line(run)).collect::<Vec<_>>().iter().rev())?;
    }
    match &failure.backtrace {
        Some(backtrace) if backtrace.status() == BacktraceStatus::Captured => {
            write!(f, "\nThe backtrace:\n{backtrace}")
        }
        _ => Ok(()),
    }
}

fn write_difference(f: &mut Formatter<'_>, run: &Run, other: &Run) -> fmt::Result {
    if run.failure.is_some() {
        f.write_str("\nA second run of this plan differs, so a replay may pass.")?;
    }
    if run.events == other.events {
        f.write_str("\nThe events are equal, but only one run fails. A check depends on something else.")?;
    } else {
        let common = run.events.iter().zip(&other.events).take_while(|(one, other)| one == other).count();
        let line = |run: &Run| run.events.get(common).map_or("the run ends".to_owned(), |event| event.line(run));
        write!(f, "\nThe first event that differs:\n  one run:  {}\n  another:  {}", line(run), line(other))?;
        if common > 0 {
            f.write_str("\nThe last events that both have:")?;
            write_lines(f, run.events[common.saturating_sub(SHOWN_EVENTS)..common].iter().map(|it| it.line(run)))?;
        }
    }
    f.write_str("\nThe usual causes:")?;
    write_lines(f, (!cfg!(tokio_unstable)).then_some(&MISSING_FLAG).into_iter().chain(CAUSES))
}

fn write_lines(f: &mut Formatter<'_>, lines: impl IntoIterator<Item = impl fmt::Display>) -> fmt::Result {
    lines.into_iter().try_for_each(|line| write!(f, "\n  {line}"))
}

const SHOWN_EVENTS: usize = 10;
const MISSING_FLAG: &str = "`tokio_unstable` is not set, so the seed does not decide `select!` and `watch`. Build with \
                            RUSTFLAGS='--cfg tokio_unstable'.";
const CAUSES: &[&str] = &[
    "The order of a `HashMap` or `HashSet`. Use `BTreeMap`, `IndexMap` or a fixed hasher.",
    "Random numbers, UUIDs and `futures::select!`. Use `proofmark_sim::random` and `select_biased!`.",
    "Real clocks: `std::time::Instant` and `SystemTime`. Use `tokio::time::Instant` and `proofmark_sim::system_time`.",
    "Threads, `spawn_blocking`, real files and real sockets. Use tasks, `proofmark_sim::fs` and `proofmark_sim::net`.",
    "A `static` that runs share, such as a counter of IDs. Create the state in the setup of the cluster.",
];

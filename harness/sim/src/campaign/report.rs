//! The result of a simulation, and its text.

use crate::campaign::run::Run;
use crate::campaign::statics::FirstRuns;
use crate::campaign::{page, self_test};
use crate::kernel::event::Event;
use crate::kernel::failure::Failure;
use proofmark_base::Verdict;
use proofmark_base::gaps::Refusal;
use proofmark_scenario::run::{Counts, Coverage, Finding, ReportText, Rule, history_lines};
use proofmark_scenario::{FaultKind, Plan};
use std::backtrace::BacktraceStatus;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Formatter};
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};

/// The result of a simulation. It prints the broken rule, the faults and the events before the failure.
#[must_use = "check its verdict"]
pub struct Report {
    tally: Tally,
    /// A line about each accepted gap, unless there are others.
    gaps: Result<Vec<String>, Refusal>,
    shown: Option<ShownRun>,
    others: Vec<Report>,
}

/// The run that a report shows.
pub(crate) struct ShownRun {
    pub(crate) run: Run,
    /// A different run of the same plan.
    pub(crate) other: Option<Run>,
    /// The number of faults before shrinking.
    pub(crate) shrunk_from: Option<usize>,
    /// The line that relates the plan to a pinned or an earlier one, if it is a variation of that.
    pub(crate) variation: Option<String>,
}

/// Counts over all runs.
#[derive(Default)]
pub(crate) struct Tally {
    runs: u64,
    vacuous: u64,
    /// The number of runs other than those of pins, and of those among them that were not vacuous.
    pub(crate) searched: u64,
    pub(crate) tested: u64,
    /// The number of runs that the search has added to close a gap.
    pub(crate) added: u64,
    /// The number of runs that were variations, and of the situations that they could start from.
    pub(crate) variations: u64,
    pub(crate) situations: usize,
    /// The seeds of the pinned plans whose runs were all vacuous.
    pub(crate) vacuous_pins: Vec<u64>,
    /// The time limit, if it has cut the search short.
    pub(crate) reached_limit: Option<Duration>,
    operations: Counts,
    /// The number of faults of each enabled kind that changed their run.
    fired: BTreeMap<FaultKind, u64>,
    /// The kinds of fault of disks, networks and signals that could have changed a run.
    pub(crate) occasions: BTreeSet<FaultKind>,
    /// The shapes of the episodes among those faults.
    pub(crate) coverage: Coverage,
    /// The number of faults that were aimed at each step.
    aimed: BTreeMap<&'static str, u64>,
    /// The number of steps of each action that the checks of traces have assumed.
    pub(crate) assumed_steps: BTreeMap<String, u64>,
    /// Whether any server has started a thread.
    has_threads: bool,
    /// Whether any run could have had observers, but had none.
    lacks_observers: bool,
    pub(crate) first_runs: FirstRuns,
    /// Real files that hosts have used as logs. Each run may have its own, so the report names only the first.
    real_logs: BTreeSet<PathBuf>,
    /// Real files to which the writes of hosts were discarded.
    pub(crate) discarded: BTreeSet<PathBuf>,
    /// A sentence about the discarded writes of a thread outside of the runs.
    pub(crate) discarded_outside: Option<String>,
    /// The lowest seed whose history or trace is undecided.
    undecided: Option<Reservation>,
    /// The lowest seed whose history could not have shown a violation.
    unobserved: Option<Reservation>,
}

/// A reason why the run of a seed proves little.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Reservation {
    seed: u64,
    reason: String,
}

impl Report {
    pub(crate) fn new(tally: Tally, gaps: Result<Vec<String>, Refusal>, mut runs: Vec<ShownRun>) -> Self {
        // The first run decides the verdict, so a vacuous or incomplete one must not hide a violation.
        runs.sort_by_key(|shown| shown.run.failure.is_none() || shown.never_works());
        let mut runs = runs.into_iter();
        let shown = runs.next();
        let others = runs.map(|other| Self::new(Tally::of(&other.run, true), Ok(Vec::new()), vec![other]));
        Self { tally, gaps, shown, others: others.collect() }
    }

    /// Returns a report for each further distinct failure of a simulation that
    /// [keeps going](crate::Simulation::keep_going). The last may be the run that has ended it early.
    pub fn others(&self) -> &[Self] {
        &self.others
    }

    /// Returns the verdict: `Ok`, `Violated`, `Nondeterministic`, `Incomplete` or `Vacuous`.
    pub fn verdict(&self) -> Verdict {
        match &self.shown {
            Some(shown) if shown.run.escape.is_some() => Verdict::Incomplete,
            Some(shown) if shown.never_works() => Verdict::Vacuous,
            Some(shown) if shown.run.failure.is_some() => Verdict::Violated,
            Some(shown) if shown.other.is_some() => Verdict::Nondeterministic,
            _ if self.tally.undecided.is_some() || self.tally.reached_limit.is_some() => Verdict::Incomplete,
            _ if self.tally.vacuous == self.tally.runs => Verdict::Vacuous,
            _ => self.gaps.as_ref().err().map_or(Verdict::Ok, |refusal| refusal.verdict),
        }
    }

    /// Returns the broken rule: the name of an anomaly, an invariant or a final check, or one of `trace`, `recovery`,
    /// `panic`, `exit`, `hang` and `workload`.
    pub fn rule(&self) -> Option<&str> {
        self.broken_rule().map(Rule::name)
    }

    pub(crate) fn broken_rule(&self) -> Option<&Rule> {
        self.shown.as_ref()?.run.failure.as_ref().map(|failure| &failure.rule)
    }

    /// Returns the plan of a failure that repeats, unless each run of it leaves a thread behind.
    pub(crate) fn repeatable_failure(&self) -> Option<&Plan> {
        let ShownRun { run, other, .. } = self.shown.as_ref()?;
        if run.failure.is_some() && other.is_none() && !run.has_hung() { Some(&run.plan) } else { None }
    }

    /// Returns the plan that failed or was replayed.
    pub fn plan(&self) -> Option<&Plan> {
        self.shown.as_ref().map(|shown| &shown.run.plan)
    }

    /// Returns the number of faults of a kind that changed their run. A partition that held no message does not count.
    /// A graceful stop for which no process has listened counts as a kill.
    pub fn fired(&self, kind: FaultKind) -> u64 {
        self.tally.fired(kind)
    }

    /// Writes the [plan](Self::plan) to a file. Next to it, writes the timeline with the extension `html`, the clients'
    /// history with `history.jsonl`, and its page with `history.html`. A recorded trace has `trace.jsonl`, and its page
    /// `trace.html`.
    ///
    /// # Errors
    /// If the report has no plan, or a file cannot be written.
    pub fn save(&self, file: impl AsRef<Path>) -> io::Result<()> {
        let run = &self.shown.as_ref().ok_or_else(|| io::Error::other("no run has failed or was replayed"))?.run;
        let file = file.as_ref();
        let title = format!("the clients' history in the run of seed {}", run.plan.seed);
        let history = file.with_extension("history.html");
        file.parent().map_or(Ok(()), fs::create_dir_all)?;
        fs::write(file, run.plan.to_json())?;
        fs::write(file.with_extension("history.jsonl"), history_lines(&run.history, &run.errors))?;
        fs::write(&history, proofmark_history::page::html(&title, &run.history, &run.checked))?;
        run.trace.files.iter().try_for_each(|(extension, text)| fs::write(file.with_extension(extension), text))?;
        let link = history.file_name().unwrap_or_default().to_string_lossy();
        fs::write(
            file.with_extension("html"),
            page::html(run, &self.own_text().to_string(), &link).map_err(io::Error::other)?,
        )
    }

    /// Returns the text of this report and the others, each followed by its appendix.
    pub(crate) fn text_with(&self, appendix: impl Fn(&Self) -> String) -> String {
        let reports = std::iter::once(self).chain(&self.others);
        let texts: Vec<_> = reports.map(|report| format!("{}{}", report.own_text(), appendix(report))).collect();
        texts.join("\n\n")
    }

    fn own_text(&self) -> ReportText {
        match &self.shown {
            Some(shown) if shown.is_remarkable() => {
                let mut text = shown.text();
                if let Some(variation) = &shown.variation {
                    text.add_heading(variation);
                }
                if self.tally.reached_limit.is_some() {
                    text.add_heading("The search for further failures ended at the `time_limit`.");
                }
                text
            }
            _ => self.tally.text(&self.gaps),
        }
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text_with(|_| String::new()))
    }
}

impl fmt::Debug for Report {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl ShownRun {
    /// Returns whether the run has failed, has escaped or is not repeatable.
    pub(crate) fn is_remarkable(&self) -> bool {
        self.run.failure.is_some() || self.run.escape.is_some() || self.other.is_some()
    }

    /// Returns whether the clients or a function never succeed, even without faults. That is more likely a mistake in
    /// the test than a bug.
    fn never_works(&self) -> bool {
        let Run { plan, failure, .. } = &self.run;
        plan.faults.is_empty() && failure.as_ref().is_some_and(|it| it.rule.has_never_worked())
    }

    fn text(&self) -> ReportText {
        let run = &self.run;
        if let Some(escape) = &run.escape {
            let problem = if run.is_out_of_memory() { "needs too much memory" } else { "leaves the simulation" };
            let subject = format!("the run of seed {} {problem}", run.plan.seed);
            let mut text = ReportText::new(Verdict::Incomplete, None, &subject);
            text.add_lines(escape.text().lines());
            return text;
        }
        let mut text = match &run.failure {
            Some(failure) if self.never_works() => {
                let mut text =
                    ReportText::new(Verdict::Vacuous, None, "these operations never succeed, even without faults");
                text.add_lines(&failure.explanation);
                text
            }
            Some(failure) => self.text_of_failure(failure),
            None => {
                ReportText::new(Verdict::Nondeterministic, None, &format!("two runs of seed {} differ", run.plan.seed))
            }
        };
        if run.plan.socket_buffer.is_some() && self.shrunk_from.is_some() {
            text.add_heading(FULL_BUFFER);
        }
        if let Some(other) = &self.other {
            add_difference(&mut text, run, other);
        }
        text
    }

    fn text_of_failure(&self, failure: &Failure) -> ReportText {
        let run = &self.run;
        let subject = format!("the run of seed {}", run.plan.seed);
        let mut text = ReportText::new(Verdict::Violated, Some(failure.rule.name()), &subject);
        text.add_lines(&failure.explanation);
        let mut plan = run.plan.clone();
        plan.faults = (0..plan.faults.len()).map(|index| run.actual_fault(index)).collect();
        text.add_plan(&plan, self.shrunk_from);
        if !run.killing_stops.is_empty() {
            text.add_lines([KILLING_STOP]);
        }
        if let Some(exclusion) = &run.exclusion {
            text.add_heading(exclusion);
        }
        if let Some(focus) = run.focus() {
            // The last messages before a wrong answer rarely explain it, but those before a panic do.
            let recent = if failure.operations.is_empty() { SHOWN_EVENTS } else { 0 };
            let events = run.events[..=focus].iter().rev().enumerate();
            let shown = events.filter(|(age, event)| *age < recent || event.is_notable(run)).take(2 * SHOWN_EVENTS);
            text.add_events(shown.map(|(_, event)| event.line(run)).collect::<Vec<_>>().iter().rev());
        }
        if run.needs_synced_names {
            text.add_heading(UNSYNCED_NAMES);
        }
        for further in &run.further_failures {
            text.add_finding(further.rule.name(), &further.explanation);
        }
        if let Some(panic) = failure.panic.as_ref().filter(|it| it.backtrace.status() == BacktraceStatus::Captured) {
            text.add_section("The backtrace:", panic.backtrace.to_string().lines());
        }
        text
    }
}

impl Tally {
    pub(crate) fn new(kinds: &[FaultKind]) -> Self {
        Self { fired: kinds.iter().map(|&kind| (kind, 0)).collect(), ..Self::default() }
    }

    pub(crate) fn of(run: &Run, is_saved: bool) -> Self {
        let mut tally = Self::default();
        tally.add(run, is_saved);
        tally
    }

    pub(crate) fn add(&mut self, run: &Run, is_saved: bool) {
        self.runs += 1;
        let is_vacuous = run.is_vacuous(is_saved);
        self.vacuous += u64::from(is_vacuous);
        self.searched += u64::from(!is_saved);
        self.tested += u64::from(!is_saved && !is_vacuous);
        self.occasions.extend(&run.occasions);
        self.operations.add(run.history.operations());
        for (index, &has_fired) in run.fired.iter().enumerate() {
            *self.fired.entry(run.actual_kind(index)).or_default() += u64::from(has_fired);
        }
        self.has_threads |= run.has_threads;
        self.lacks_observers |= run.lacks_observers;
        self.first_runs.add(run);
        self.real_logs.extend(run.real_log.clone());
        self.discarded.extend(run.discarded.clone());
        for (action, count) in &run.trace.assumed_steps {
            *self.assumed_steps.entry(action.clone()).or_default() += count;
        }
        for step in &run.aimed {
            *self.aimed.entry(step).or_default() += 1;
        }
        for finding in &run.findings {
            let (lowest, reason) = match finding {
                Finding::Broken(_) => continue,
                Finding::Incomplete(reason) => (&mut self.undecided, reason),
                Finding::Vacuous(reason) => (&mut self.unobserved, reason),
            };
            let reservation = Reservation { seed: run.plan.seed, reason: reason.clone() };
            if lowest.as_ref().is_none_or(|lowest| reservation < *lowest) {
                *lowest = Some(reservation);
            }
        }
    }

    /// Returns the number of faults of a kind that changed their run.
    pub(crate) fn fired(&self, kind: FaultKind) -> u64 {
        self.fired.get(&kind).copied().unwrap_or(0)
    }

    /// Returns whether any process has listened for the signal of a graceful stop.
    pub(crate) fn has_listened(&self) -> bool {
        self.occasions.contains(&FaultKind::GracefulStop) || self.fired(FaultKind::GracefulStop) > 0
    }

    /// Returns how many more runs must test something. Half of those that the test has asked for suffice.
    pub(crate) fn missing_runs(&self) -> u64 {
        (self.searched - self.added).div_ceil(2).saturating_sub(self.tested)
    }

    fn text(&self, gaps: &Result<Vec<String>, Refusal>) -> ReportText {
        let mut lines = Vec::new();
        let mut text = match (&self.undecided, self.reached_limit, gaps) {
            (Some(Reservation { seed, reason }), ..) => {
                lines.push(reason.clone());
                ReportText::new(Verdict::Incomplete, None, &format!("the run of seed {seed}"))
            }
            (None, Some(limit), _) => {
                lines.push("No run so far broke a rule. Raise the limit, or ask for fewer `seeds`.".to_owned());
                ReportText::new(Verdict::Incomplete, None, &format!("the search reached its `time_limit` of {limit:?}"))
            }
            _ if self.vacuous == self.runs => ReportText::new(Verdict::Vacuous, None, NOTHING_TESTED),
            (.., Err(refusal)) => ReportText::new(refusal.verdict, None, &refusal.text),
            (.., Ok(_)) => ReportText::new(Verdict::Ok, None, "no run broke a rule"),
        };
        lines.push(format!("runs: {}, of which {} vacuous", self.runs, self.vacuous));
        if self.added > 0 {
            lines.push(format!("runs added for faults that had not fired, or for vacuous runs: {}", self.added));
        }
        if let Some(Reservation { seed, reason }) = &self.unobserved {
            lines.push(format!("seed {seed} is vacuous: {reason}"));
        }
        lines.push(self.operations.to_string());
        let (fired, idle): (Vec<_>, Vec<_>) = self.fired.iter().partition(|(_, count)| **count > 0);
        let fired: Vec<_> = fired.iter().map(|(kind, count)| format!("{kind} {count}")).collect();
        let idle: Vec<_> = idle.iter().map(|(kind, _)| kind.to_string()).collect();
        let aimed: Vec<_> = self.aimed.iter().map(|(step, count)| format!("`{step}` {count}")).collect();
        let assumed: Vec<_> = self.assumed_steps.iter().map(|(action, count)| format!("{action} {count}")).collect();
        for (label, items) in [
            ("assumed steps", assumed),
            ("faults that fired", fired),
            ("never fired", idle),
            ("faults aimed at steps", aimed),
        ] {
            if !items.is_empty() {
                lines.push(format!("{label}: {}", items.join(", ")));
            }
        }
        lines.extend((self.coverage.possible() > 0).then(|| self.coverage.to_string()));
        if self.variations > 0 {
            lines.push(format!("variations: {}, from {} situations", self.variations, self.situations));
        }
        lines.extend(gaps.iter().flatten().cloned());
        lines.extend(self.notes().iter().map(|note| format!("note: {note}")));
        text.add_lines(lines);
        text
    }

    /// Returns sentences about the limits of the runs that break no promise of the test.
    fn notes(&self) -> Vec<String> {
        let mut notes = Vec::new();
        if let Some(path) = self.real_logs.difference(&self.discarded).next() {
            notes.push(format!("a host has appended to the real {}, which has no faults.", path.display()));
        }
        notes.extend(self.discarded_outside.clone());
        if self.lacks_observers {
            notes.push(NO_OBSERVERS.to_owned());
        }
        if self.has_threads {
            notes.push(UNEXPLORED_RACES.to_owned());
        }
        notes.extend_from_slice(&self_test::findings().notes);
        if !cfg!(tokio_unstable) {
            notes.push(MISSING_FLAG.to_owned());
        }
        notes
    }
}

fn add_difference(text: &mut ReportText, run: &Run, other: &Run) {
    if run.failure.is_some() {
        text.add_heading("A second run of this plan differs, so a replay may pass.");
    }
    if run.events == other.events {
        text.add_heading("The events are equal, but only one run fails. A check depends on something else.");
    } else {
        let common = run.events.iter().zip(&other.events).take_while(|(one, other)| one == other).count();
        let line = |run: &Run| run.events.get(common).map_or("the run ends".to_owned(), |event| event.line(run));
        text.add_section("The first event that differs:", pair([line(run), line(other)]));
        if let Some((one, other)) = run.events.get(common).zip(other.events.get(common)) {
            add_first_byte(text, one, other);
        }
        let last = &run.events[common.saturating_sub(SHOWN_EVENTS)..common];
        text.add_section("The last events that both have:", last.iter().map(|event| event.line(run)));
    }
    let unhooked = if proofmark_hooks::IS_AVAILABLE { &[] } else { CAUSES_WITHOUT_HOOKS };
    let flag = (!cfg!(tokio_unstable)).then_some(&MISSING_FLAG);
    let libraries = &self_test::findings().causes_of_differences;
    text.add_section("The usual causes:", libraries.iter().chain(flag).chain(unhooked).chain(CAUSES));
}

/// Shows where two events of one kind begin to differ, since their lines may end before that.
fn add_first_byte(text: &mut ReportText, one: &Event, other: &Event) {
    let both = [one.contents(), other.contents()];
    let common = both[0].iter().zip(&both[1]).take_while(|(one, other)| one == other).count();
    if common > 0 && both[0] != both[1] && std::mem::discriminant(&one.kind) == std::mem::discriminant(&other.kind) {
        let start = common.saturating_sub(SHOWN_BYTES);
        let part = |bytes: Vec<u8>| bytes[start..bytes.len().min(common + SHOWN_BYTES)].escape_ascii().to_string();
        text.add_section(&format!("They differ first at byte {common}. From byte {start} on:"), pair(both.map(part)));
    }
}

fn pair([one, other]: [String; 2]) -> [String; 2] {
    [format!("one run:  {one}"), format!("another:  {other}")]
}

const NOTHING_TESTED: &str = "no run had both a fault that fired and operations that could show a violation";
const SHOWN_EVENTS: usize = 10;
const SHOWN_BYTES: usize = 32;
const MISSING_FLAG: &str = "`tokio_unstable` is not set, so the seed does not decide `select!` and `watch`. Build with \
                            RUSTFLAGS='--cfg tokio_unstable'.";
const UNSYNCED_NAMES: &str = "A file's name is durable only after a directory sync. If the program may rely on ext4, \
                              call `Simulation::durability(Durability::Ext4)`.";
const KILLING_STOP: &str = "a graceful stop is shown as a kill if no process listened with `proofmark_sim::signal`";
const FULL_BUFFER: &str = "This failure needs a write that waits for its reader. If the program may rely on larger \
                           buffers, call `Simulation::socket_buffer`.";
const NO_OBSERVERS: &str = "the cluster has no observers. If its servers have a leader or a lease, call \
                            `Cluster::observers`, which shows what a replaced leader still answers.";
const UNEXPLORED_RACES: &str = "a server has several threads, which never switch at a free lock or an atomic. Races \
                                and deadlocks that need this were not explored. Check such code with `Threads`: see \
                                docs/how-to/threads.md.";
const CAUSES_WITHOUT_HOOKS: &[&str] = &[
    "The order of a `HashMap` or `HashSet`. Use `BTreeMap`, `IndexMap` or a fixed hasher.",
    "Random numbers and UUIDs. Use `proofmark_sim::random`.",
    "Real clocks: `std::time::Instant` and `SystemTime`. Use `tokio::time::Instant` and `proofmark_sim::system_time`.",
    "Threads, `spawn_blocking`, real files and real sockets. Use tasks, `proofmark_sim::fs` and `proofmark_sim::net`.",
];
const CAUSES: &[&str] = &[
    "A `static` that runs share, such as a counter of IDs. Create the state in the setup of the cluster.",
    "The order of a map with the default hasher of hashbrown, foldhash or ahash. Use that of the standard library.",
    "`futures::select!`, and fastrand on a further thread. Use `tokio::select!` and rand.",
    "The IDs of tasks and threads, addresses in memory, and the processor's own clock, which quanta reads.",
    "A thread that another test has started. Start it in the server.",
];

//! `faults`: runs a cluster of real processes under faults, and checks what its clients saw.

use super::args::Gaps;
use super::output::{BAD, DOUBT, GOOD, note, plain, plain_lines};
use super::session::Session;
use super::trace::MOST_STATES;
use super::{CommandResult, Failure, exit, interrupt};
use crate::report::histories::{CheckedHistory, HistoryReport};
use crate::report::{format, write_atomically};
use proofmark_check::memory;
use proofmark_conform::external_trace::TraceOptions;
use proofmark_conform::gaps::{self, Accepted};
use proofmark_conform::history::{CheckResult, Limits, RecordedHistory, Validity};
use proofmark_conform::outcome::ConformVerdict;
use proofmark_faults::internal::{self, Campaign, Event, Executor, Jobs, quote};
use proofmark_faults::{Error, Plan, Run, Test, Verdict, Watch};
use proofmark_input::units::parse_positive_duration;
use proofmark_registry::Registry;
use proofmark_registry::trace::{self, case_for, open};
use std::hash::{BuildHasher, RandomState};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// Arguments of `faults`.
#[derive(Debug, clap::Args)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent flags")]
pub(super) struct Faults {
    /// TOML file that describes the nodes, the client, the workload and the faults
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Override a variable of the file
    #[arg(long, value_name = "NAME=VALUE", value_parser = assignment)]
    set: Vec<(String, String)>,
    /// Seed of the first run's plan and requests (default: a random one)
    #[arg(long, value_name = "S")]
    seed: Option<u64>,
    /// Number of runs, each with the next seed or the same --plan; they end at the first violation (default: 1)
    #[arg(long, value_name = "N")]
    #[arg(value_parser = clap::value_parser!(u64).range(1..))]
    runs: Option<u64>,
    /// Make as many runs as fit into this time, such as 10m; they end at the first violation
    #[arg(long = "for", value_name = "DUR", value_parser = parse_positive_duration)]
    time: Option<Duration>,
    /// Number of clusters to run in parallel, or `auto` for as many as the machine can hold; they must share no fixed
    /// ports or files
    #[arg(long, value_name = "N|auto", default_value = "1", value_parser = jobs)]
    jobs: Jobs,
    /// Continue after a violation, and report each distinct one once
    #[arg(long = "keep-going")]
    keeps_going: bool,
    /// Length of the fault-injection phase, such as 90s or 1h30m
    #[arg(long, value_name = "DUR", value_parser = parse_positive_duration)]
    duration: Option<Duration>,
    /// Run a saved plan; this repeats the faults, but not the timing of the processes
    #[arg(long, value_name = "FILE", conflicts_with_all = ["seed", "duration"])]
    plan: Option<PathBuf>,
    /// After a violation, look for a smaller plan that shows it; each candidate gets as many runs as --runs
    #[arg(long)]
    shrink: bool,
    /// Copy the nodes' directories into the directory of each run that is saved
    #[arg(long)]
    keep_data: bool,
    /// Accept a run without the kinds of fault that this machine cannot inject, instead of calling it incomplete
    #[arg(long = "allow-missing-faults")]
    allows_missing: bool,
    #[command(flatten)]
    gaps: Gaps,
}

/// Runs the plans of a test, shows their progress, and ends them at Ctrl-C.
struct Runner<'a> {
    test: &'a Test,
    registry: &'a Registry,
    accepted: Accepted,
    is_quiet: bool,
    most_memory: Option<u64>,
}

/// Prints and saves the results of the runs.
struct Reporter<'a, 'session> {
    session: &'a mut Session<'session>,
    args: &'a Faults,
    test: &'a Test,
    code: u8,
    checked: Vec<CheckedHistory>,
    /// The runs that have broken a rule.
    failures: Vec<Run>,
}

/// The places in which a run was saved.
struct Files {
    directory: Option<PathBuf>,
    page: Option<PathBuf>,
}

pub(super) fn run(session: &mut Session<'_>, args: &Faults) -> CommandResult {
    session.refuse_outputs("faults")?;
    session.refuse_unwritable()?;
    let inputs: Vec<_> = [&args.file].into_iter().chain(&args.plan).cloned().collect();
    session.refuse_overwriting(&[], &inputs, "an input")?;
    let mut test = Test::read(&args.file, &args.set)?;
    args.duration.map(|duration| test.set_duration(duration)).transpose()?;
    if args.allows_missing {
        test.allow_missing_faults();
    }
    let accepted = args.gaps.accepted();
    test.accept(accepted.names());
    let saved = args.plan.as_deref().map(|path| test.read_plan(path)).transpose()?;
    let registry: &Registry = session.registry;
    test.trace_model().map(|model| registry.find(model)).transpose()?;

    let is_quiet = !session.is_verbose();
    let runner = Runner { test: &test, registry, accepted, is_quiet, most_memory: memory::safe_share() };
    let max_runs = args.runs.or(args.time.is_none().then_some(1));
    let is_single = max_runs == Some(1);
    if is_single && (args.keeps_going || args.jobs != Jobs::ONE && !args.shrink) {
        runner.progress("There is only one run. For more, add --for or --runs.");
    }
    let campaign = Campaign {
        test: &test,
        plan: saved,
        first_seed: args.seed.unwrap_or_else(|| RandomState::new().hash_one(()) % 1_000_000),
        max_runs,
        time: args.time,
        jobs: if is_single { Jobs::ONE } else { args.jobs },
        keeps_going: args.keeps_going,
    };
    let mut reporter =
        Reporter { session, args, test: &test, code: exit::OK, checked: Vec::new(), failures: Vec::new() };
    let summary = campaign.run(&runner, |event| reporter.report(event))?;

    if !is_single && summary.runs > 0 {
        runner.progress(&summary.to_string());
    }
    if let Some(max) = max_runs.filter(|&max| summary.runs < max)
        && interrupt::by_user()
        && reporter.failures.is_empty()
    {
        note(format_args!("{} of {max} runs were not made.", max - summary.runs));
    }
    if args.shrink && summary.runs > 0 && !interrupt::by_user() {
        reporter.shrink_failures(&runner)?;
    }

    let Reporter { code, checked, .. } = reporter;
    let report = HistoryReport::new(session.run(), checked);
    session.write_history_reports(&report);
    Ok(exit::ended(session.with_failures(code), !interrupt::by_user()))
}

impl Reporter<'_, '_> {
    fn report(&mut self, event: Event) -> Result<(), Failure> {
        match event {
            Event::Judged { mut run, time, is_last } => {
                let verdict = run.report.verdict();
                let is_notable = verdict != Verdict::Ok || is_last;
                let is_kept = is_notable || self.session.global.report.is_some();
                let name = self.name(run.plan.seed);
                let files = save(self.session, self.args, &mut run, is_kept.then_some(&name));
                let is_brief = !is_notable && self.args.jobs != Jobs::ONE;
                self.print(&run, &files, time, is_brief)?;

                self.code = exit::worse(self.code, verdict.exit_code());
                if run.report.rule().is_some() {
                    self.failures.push(run);
                }
            }
            Event::SetAside { plan, result, reason } => {
                let name = self.name(plan.seed) + "-set-aside";
                let directory = match result {
                    Ok(mut run) => save(self.session, self.args, &mut run, Some(&name)).directory,
                    Err(error) => {
                        note(format_args!("warning: {}", save_error(self.session, self.args, &name, &plan, &error)));
                        None
                    }
                };
                let place = directory.map(|directory| format!(" Its files are in {}", directory.display()));
                note(plain(&format!("set aside: {reason}{}", place.unwrap_or_default())));
            }
            Event::Failed(plan, error) => {
                let text = save_error(self.session, self.args, &self.name(plan.seed), &plan, &error);
                self.session.attempt::<()>(Err(Failure::Usage(text)));
            }
            Event::Overtime(sentence) | Event::Note(sentence) => note(sentence),
            Event::Refused { verdict, text } => self.print_refusal(verdict, &text)?,
        }
        Ok(())
    }

    /// Prints the gaps of the campaign, and adds them to the reports of the whole command.
    fn print_refusal(&mut self, verdict: Verdict, text: &str) -> Result<(), Failure> {
        self.code = exit::worse(self.code, verdict.exit_code());
        let (name, word) = (self.test.name(), verdict.name());
        if self.session.json() {
            self.session.json_line(&serde_json::json!({"test": name, "verdict": word, "reason": text}))?;
        } else {
            self.session.out.line(format_args!("{DOUBT}{word}{DOUBT:#}: the campaign of {}", plain(name)));
            for line in text.lines() {
                self.session.out.line(format_args!("  {}", plain(line)));
            }
        }

        let file = self.args.file.display().to_string();
        let mut entry =
            CheckedHistory::new(&file, "campaign", &RecordedHistory::default(), &CheckResult::undecided(""));
        entry.explanation = text.lines().map(str::to_owned).collect();
        self.checked.push(entry);
        Ok(())
    }

    fn shrink_failures(&mut self, runner: &Runner<'_>) -> Result<(), Failure> {
        if self.failures.is_empty() {
            note("There is nothing to shrink, since no run found a violation. Try more --runs.");
        }
        for run in std::mem::take(&mut self.failures) {
            let started = Instant::now();
            let plan = run.plan.clone();
            let mut run = internal::shrink(run, self.args.runs.unwrap_or(1), self.args.jobs, runner);
            if run.plan == plan {
                note("No smaller plan reproduced the violation. With more --runs, each candidate gets more attempts.");
                continue;
            }
            let name = self.name(plan.seed) + "-shrunk";
            let files = save(self.session, self.args, &mut run, Some(&name));
            self.print(&run, &files, started.elapsed(), false)?;
        }
        Ok(())
    }

    /// Prints the report of a run, and adds it to the reports of the whole command.
    fn print(&mut self, run: &Run, files: &Files, time: Duration, is_brief: bool) -> Result<(), Failure> {
        let session = &mut *self.session;
        let text = run.report.to_string();
        let verdict = run.report.verdict();
        let (style, validity) = match verdict {
            Verdict::Ok => (GOOD, Validity::Valid),
            _ if run.report.rule().is_some() => (BAD, Validity::Violated),
            _ => (DOUBT, Validity::Undecided),
        };

        if session.json() {
            let mut json = run.report.json();
            json["directory"] = files.directory.as_deref().map(Path::to_string_lossy).into();
            json["page"] = files.page.as_deref().map(Path::to_string_lossy).into();
            session.json_line(&json)?;
        } else {
            let mut lines = text.lines().map(plain);
            let first = lines.next().unwrap_or_default();
            let (word, rest) = first.split_at(first.find(':').unwrap_or(0));
            session.out.line(format_args!("{style}{word}{style:#}{rest}"));
            let page = files.page.iter().map(|page| format!("  page: {}", plain(&page.display().to_string())));
            if !session.global.quiet && !is_brief {
                lines.chain(page).for_each(|line| session.out.line(line));
            } else if verdict == Verdict::Ok {
                run.report.notes().iter().for_each(|note| session.out.line(format_args!("  note: {}", plain(note))));
            }
        }

        let file = self.args.file.display().to_string();
        let seed = format!("seed {}", run.plan.seed);
        let page = files.page.as_ref().and_then(|page| page.strip_prefix(runs_directory(session)).ok());
        let mut entry = CheckedHistory::new(&file, &seed, run.report.history(), &CheckResult::undecided(""));
        entry.validity = validity;
        entry.seconds = time.as_secs_f64();
        entry.explanation = text.lines().map(str::to_owned).collect();
        entry.page = page.map(|page| page.display().to_string());
        self.checked.push(entry);
        Ok(())
    }

    /// Returns the name of a run's directory.
    fn name(&self, seed: u64) -> String {
        format!("{}-{seed}", self.test.name())
    }
}

/// Saves the plan and the logs of a run that ended with an error. Returns the error's text with their place.
fn save_error(session: &mut Session<'_>, args: &Faults, name: &str, plan: &Plan, error: &Error) -> String {
    let text = match error.save(&runs_directory(session), name, args.keep_data) {
        Ok(None) => error.to_string(),
        Ok(Some(directory)) => {
            if let Err(cause) = write_atomically(&directory.join("plan.json"), plan.to_json()) {
                session.lose(&cause);
            }
            format!("{error}\nThe full logs are in {}", directory.join("logs").display())
        }
        Err(cause) => format!("{error}\nThe logs were not saved: {cause}"),
    };
    plain_lines(&text)
}

fn runs_directory(session: &Session<'_>) -> PathBuf {
    session.global.report.clone().unwrap_or_else(|| RUNS.into())
}

/// Saves a run if it has a name, and gives its report the command that repeats it.
fn save(session: &mut Session<'_>, args: &Faults, run: &mut Run, name: Option<&String>) -> Files {
    let parent = runs_directory(session);
    let saved = name.map(|name| run.save(&parent, name)).transpose();
    let warn = |error| note(format_args!("warning: the run was not saved in {}: {error}", parent.display()));
    let directory = saved.map_err(warn).ok().flatten();
    if args.keep_data
        && let Some(directory) = &directory
        && let Err(error) = run.save_directories(directory)
    {
        note(format_args!("warning: the nodes' directories were not saved: {error}"));
    }
    run.report.set_repeat(repeat_command(&session.program, args, run.plan.seed, directory.as_deref()));
    let page = directory.as_ref().map(|directory| directory.join(PAGE));
    let page =
        page.filter(|path| write_atomically(path, run.report.page()).map_err(|error| session.lose(&error)).is_ok());
    Files { directory, page }
}

/// Returns the command that runs the saved plan again, or else the same seed.
fn repeat_command(program: &str, args: &Faults, seed: u64, directory: Option<&Path>) -> String {
    let mut words = vec![program.to_owned(), "faults".to_owned(), args.file.display().to_string()];
    words.extend(args.set.iter().flat_map(|(name, value)| ["--set".to_owned(), format!("{name}={value}")]));
    words.extend(args.allows_missing.then(|| "--allow-missing-faults".to_owned()));
    words.extend(args.gaps.accepted().names().flat_map(|name| ["--accept", name]).map(str::to_owned));
    if let Some(plan) = directory.map(|directory| directory.join("plan.json")).or_else(|| args.plan.clone()) {
        words.extend(["--plan".to_owned(), plan.display().to_string()]);
        words.extend(["--runs".to_owned(), args.runs.unwrap_or(1).max(REPEATS).to_string()]);
    } else {
        words.extend(["--seed".to_owned(), seed.to_string()]);
        words.extend(args.duration.map(|duration| format!("--duration={}ms", duration.as_millis())));
    }
    // shlex would also quote `=` and `,`. That is needless in an argument, and would change the JSON field `repeat`.
    let is_plain = |word: &str| word.chars().all(|c| c.is_ascii_alphanumeric() || "-_./=,:".contains(c));
    let word_of = |word: String| if is_plain(&word) { word } else { quote(&word) };
    words.into_iter().map(word_of).collect::<Vec<_>>().join(" ")
}

/// Checks the nodes' traces as `trace` does. A trace that cannot be read, or has a gap that is not accepted, leaves the
/// verdict undecided.
fn check_traces(registry: &Registry, model: &str, files: &[PathBuf], accepted: &Accepted) -> (Validity, String) {
    let follow = || {
        let inputs = open(files)?;
        let case = case_for(&inputs, registry.find(model)?, None, &[], None)?;
        let result = trace::follow(registry, &case, &inputs, &TraceOptions::new(MOST_STATES))?;
        Ok::<_, Failure>((result.found.verdict, gaps::trace::of(&result)))
    };
    let more = format!("For the details, run `trace {model}` on the saved files trace-*.jsonl.");
    match follow() {
        Ok((ConformVerdict::Ok, gaps)) => match accepted.check(&gaps) {
            Ok(lines) => (Validity::Valid, lines.join("\n")),
            Err(refusal) => (Validity::Undecided, format!("It has a gap: {}", refusal.text)),
        },
        Ok((ConformVerdict::Diverged | ConformVerdict::Violated, _)) => {
            (Validity::Violated, format!("The nodes' traces are not a behaviour of {model}. {more}"))
        }
        Ok((ConformVerdict::Vacuous, _)) => {
            (Validity::Undecided, format!("The nodes' traces have no step of {model}."))
        }
        Ok(_) => (Validity::Undecided, format!("The check of the nodes' traces is incomplete. {more}")),
        Err(Failure::Usage(error) | Failure::Internal(error) | Failure::Lost(error)) => {
            (Validity::Undecided, format!("The nodes' traces could not be checked: {error}"))
        }
    }
}

fn assignment(text: &str) -> Result<(String, String), &'static str> {
    text.split_once('=').map(|(name, value)| (name.to_owned(), value.to_owned())).ok_or("write NAME=VALUE")
}

fn jobs(text: &str) -> Result<Jobs, String> {
    if text == "auto" {
        return Ok(Jobs::Auto);
    }
    let count = text.parse().ok().filter(|&count| usize::from(count) <= MAX_JOBS);
    count.map(Jobs::Fixed).ok_or_else(|| format!("write a number from 1 to {MAX_JOBS}, or `auto`"))
}

impl Executor for Runner<'_> {
    fn run(&self, plan: &Plan, watch: &dyn Watch) -> Result<Run, Error> {
        let mut run = self.test.run(plan, watch)?;
        if let Some(model) = self.test.trace_model() {
            let (validity, explanation) = check_traces(self.registry, model, &run.traces, &self.accepted);
            run.report.add_trace(validity, &explanation);
        }
        Ok(run)
    }

    fn free_memory(&self) -> Option<u64> {
        Some(memory::attainable()?.saturating_sub(memory::resident()))
    }
}

impl Watch for Runner<'_> {
    fn is_interrupted(&self) -> bool {
        interrupt::by_user()
    }

    fn progress(&self, text: &str) {
        if !self.is_quiet {
            note(plain_lines(text));
        }
    }

    fn checking(&self, limits: &Limits) {
        if let Some(most) = self.most_memory.filter(|&most| memory::resident() > most) {
            limits.stop(&format!("The memory limit of {} was reached.", format::bytes(most)));
        }
    }
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        Self::Usage(plain_lines(&error.to_string()))
    }
}

/// Directory for the files of runs, unless `--report` names another.
const RUNS: &str = ".proofmark/faults";
const MAX_JOBS: usize = 256;
const PAGE: &str = "index.html";
/// The fewest runs in the command that repeats a plan.
const REPEATS: u64 = 5;

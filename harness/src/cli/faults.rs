//! `faults`: runs a cluster of real processes under faults, and checks what its clients saw.

use super::output::{BAD, DOUBT, GOOD, note, plain, plain_lines};
use super::session::Session;
use super::trace::MOST_STATES;
use super::{CommandResult, Failure, exit, interrupt};
use proofmark_check::memory;
use proofmark_conform::history::{CheckResult, Limits, Validity};
use proofmark_conform::outcome::ConformVerdict;
use proofmark_faults::{Coverage, Error, Plan, Run, Test, Verdict, Watch, quote};
use proofmark_input::units::parse_positive_duration;
use proofmark_registry::Registry;
use proofmark_registry::trace::{case_for, follow_inputs, open};
use proofmark_report::histories::{CheckedHistory, HistoryReport};
use proofmark_report::{format, write_atomically};
use std::hash::{BuildHasher, RandomState};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// Arguments of `faults`.
#[derive(Debug, clap::Args)]
pub(super) struct Faults {
    /// TOML file that describes the nodes, the client, the workload and the faults
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Give a variable of the file another value
    #[arg(long, value_name = "NAME=VALUE", value_parser = assignment)]
    set: Vec<(String, String)>,
    /// Seed of the first run's plan and requests (default: a random one)
    #[arg(long, value_name = "S")]
    seed: Option<u64>,
    /// Number of runs, each with the next seed or the same --plan; they end at the first violation (default: 1)
    #[arg(long, visible_aliases = ["seeds", "walks"], value_name = "N")]
    #[arg(value_parser = clap::value_parser!(u64).range(1..))]
    runs: Option<u64>,
    /// Make as many runs as fit into this time, such as 10m; they end at the first violation
    #[arg(long = "for", value_name = "DUR", value_parser = parse_positive_duration)]
    time: Option<Duration>,
    /// Length of the phase with faults, such as 90s or 1h30m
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
}

/// The runs so far, and the bounds of their number and their time.
struct Campaign {
    started: Instant,
    most_runs: Option<u64>,
    time: Option<Duration>,
    runs: u64,
    /// The time that the last run took besides the duration of its plan.
    overhead: Duration,
    coverage: Coverage,
}

/// Shows the progress of a run, and ends it at Ctrl-C.
struct Progress {
    is_quiet: bool,
    most_memory: Option<u64>,
}

pub(super) fn run(session: &mut Session<'_>, args: &Faults) -> CommandResult {
    if session.global.itf.is_some() {
        return Err(Failure::Usage("`faults` does not take --itf; `verify`, `check` and `conform` do".to_owned()));
    }
    session.refuse_unwritable()?;
    let inputs: Vec<_> = [&args.file].into_iter().chain(&args.plan).cloned().collect();
    session.refuse_overwriting(&[], &inputs, "an input")?;
    let mut test = Test::read(&args.file, &args.set)?;
    args.duration.map(|duration| test.set_duration(duration)).transpose()?;
    if args.allows_missing {
        test.allow_missing_faults();
    }
    let saved = args.plan.as_deref().map(|path| test.read_plan(path)).transpose()?;
    let registry: &Registry = session.registry;
    test.trace_model().map(|model| registry.find(model)).transpose()?;
    let watch = Progress { is_quiet: session.global.quiet || session.json(), most_memory: memory::safe_share() };
    let run_plan = |plan: &Plan| {
        let mut run = test.run(plan, &watch)?;
        if let Some(model) = test.trace_model() {
            let (validity, explanation) = check_traces(registry, model, &run.traces);
            run.report.add_trace(validity, &explanation);
        }
        Ok::<_, Error>(run)
    };
    let first_seed = args.seed.unwrap_or_else(|| RandomState::new().hash_one(()) % 1_000_000);
    let mut campaign = Campaign::new(args);
    let (mut code, mut checked, mut has_violation) = (exit::OK, Vec::new(), false);
    let plan_of = |number| saved.clone().unwrap_or_else(|| test.plan(first_seed.wrapping_add(number)));
    let shortened =
        |number, time| test.shortened_plan(first_seed.wrapping_add(number), time).filter(|_| saved.is_none());
    let mut next = Some(plan_of(0));
    while let Some(plan) = next.take().filter(|_| !interrupt::by_user()) {
        let started = Instant::now();
        let name = format!("{}-{}", test.name(), plan.seed);
        let result = run_plan(&plan).map_err(|error| save_error(session, args, &name, error));
        let Some(mut run) = session.attempt(result) else { break };
        campaign.add(&mut run, started.elapsed());
        let (verdict, is_broken) = (run.report.verdict(), run.report.rule().is_some());
        if let Some(time) = campaign.time_for_plan().filter(|_| !is_broken) {
            let whole = Some(plan_of(campaign.runs)).filter(|plan| Duration::from_millis(plan.duration_ms) <= time);
            next = whole.or_else(|| shortened(campaign.runs, time));
        }
        let is_kept = verdict != Verdict::Ok || next.is_none() || session.global.report.is_some();
        checked.push(conclude(session, args, &mut run, is_kept.then_some(&name), started)?);
        code = exit::worse(code, verdict.exit_code());
        has_violation = is_broken;
        if is_broken && args.shrink {
            let plan = run.plan.clone();
            let mut run = run.shrink(args.runs.unwrap_or(1), &watch, run_plan);
            if run.plan == plan {
                note("No smaller plan has shown the violation. With more --runs, each candidate gets more attempts.");
            } else {
                checked.push(conclude(session, args, &mut run, Some(&format!("{name}-shrunk")), started)?);
            }
        }
    }
    if args.time.is_some() && !watch.is_quiet {
        note(campaign.summary());
    } else if let Some(most) = campaign.most_runs.filter(|&most| campaign.runs < most)
        && interrupt::by_user()
        && !has_violation
    {
        note(format_args!("{} of {most} runs were not made.", most - campaign.runs));
    }
    if args.shrink && !has_violation && !checked.is_empty() && !interrupt::by_user() {
        note("There is nothing to shrink, since no violation has shown. It may need more --runs.");
    }
    let report = HistoryReport::new(session.run(), checked);
    session.write_history_reports(&report);
    Ok(exit::ended(session.with_failures(code), !interrupt::by_user()))
}

/// Saves what a run has left that ended with an error, and returns the error with the place of the logs.
fn save_error(session: &Session<'_>, args: &Faults, name: &str, error: Error) -> Failure {
    match error.save(&runs_directory(session), name, args.keep_data) {
        Ok(None) => error.into(),
        Ok(Some(directory)) => {
            Failure::Usage(plain_lines(&format!("{error}\nThe whole logs are in {}", directory.join("logs").display())))
        }
        Err(cause) => Failure::Usage(plain_lines(&format!("{error}\nThe logs were not saved: {cause}"))),
    }
}

fn runs_directory(session: &Session<'_>) -> PathBuf {
    session.global.report.clone().unwrap_or_else(|| RUNS.into())
}

/// Saves a run if it has a name, and prints its report. Returns its entry in the reports of the whole command.
fn conclude(
    session: &mut Session<'_>,
    args: &Faults,
    run: &mut Run,
    name: Option<&String>,
    started: Instant,
) -> Result<CheckedHistory, Failure> {
    let parent = runs_directory(session);
    let saved = name.map(|name| run.save(&parent, name)).transpose();
    let warn = |error| note(format_args!("warning: the run was not saved in {}: {error}", parent.display()));
    let directory = saved.map_err(warn).ok().flatten();
    if let Some(Err(error)) = directory.as_ref().filter(|_| args.keep_data).map(|it| run.save_directories(it)) {
        note(format_args!("warning: the nodes' directories were not saved: {error}"));
    }
    run.report.set_repeat(repeat_command(&session.program, args, run.plan.seed, directory.as_deref()));
    let page = directory.as_ref().map(|directory| directory.join(PAGE));
    let page =
        page.filter(|path| write_atomically(path, run.report.page()).map_err(|error| session.lose(&error)).is_ok());
    let (text, verdict) = (run.report.to_string(), run.report.verdict());
    let (style, validity) = match verdict {
        Verdict::Ok => (GOOD, Validity::Valid),
        _ if run.report.rule().is_some() => (BAD, Validity::Violated),
        _ => (DOUBT, Validity::Undecided),
    };
    if session.json() {
        let mut json = run.report.json();
        json["directory"] = directory.as_deref().map(Path::to_string_lossy).into();
        json["page"] = page.as_deref().map(Path::to_string_lossy).into();
        session.json_line(&json)?;
    } else {
        let mut lines = text.lines().map(plain);
        let first = lines.next().unwrap_or_default();
        let (word, rest) = first.split_at(first.find(':').unwrap_or(0));
        session.out.line(format_args!("{style}{word}{style:#}{rest}"));
        let page = page.iter().map(|page| format!("  page: {}", plain(&page.display().to_string())));
        if !session.global.quiet {
            lines.chain(page).for_each(|line| session.out.line(line));
        } else if verdict == Verdict::Ok {
            run.report.notes().iter().for_each(|note| session.out.line(format_args!("  note: {}", plain(note))));
        }
    }
    let (file, seed) = (args.file.display().to_string(), format!("seed {}", run.plan.seed));
    let mut entry = CheckedHistory::new(&file, &seed, run.report.history(), &CheckResult::undecided(""));
    (entry.validity, entry.seconds) = (validity, started.elapsed().as_secs_f64());
    entry.explanation = text.lines().map(str::to_owned).collect();
    entry.page = page.and_then(|page| Some(page.strip_prefix(&parent).ok()?.display().to_string()));
    Ok(entry)
}

/// Returns the command that runs the saved plan again, or else the same seed.
fn repeat_command(program: &str, args: &Faults, seed: u64, directory: Option<&Path>) -> String {
    let mut words = vec![program.to_owned(), "faults".to_owned(), args.file.display().to_string()];
    words.extend(args.set.iter().flat_map(|(name, value)| ["--set".to_owned(), format!("{name}={value}")]));
    words.extend(args.allows_missing.then(|| "--allow-missing-faults".to_owned()));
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

/// Checks the nodes' traces as `trace` does. A trace that cannot be read leaves the verdict undecided.
fn check_traces(registry: &Registry, model: &str, files: &[PathBuf]) -> (Validity, String) {
    let follow = || {
        let inputs = open(files)?;
        let case = case_for(&inputs, registry.find(model)?, None, &[], None)?;
        let result = follow_inputs(registry, &case, &inputs, MOST_STATES)?;
        Ok::<_, Failure>((result.found.verdict, result.assumed()))
    };
    let more = format!("For the details, run `trace {model}` on the saved files trace-*.jsonl.");
    match follow() {
        Ok((ConformVerdict::Ok, mut clauses)) => {
            clauses.insert(0, format!("The nodes' traces are a behaviour of {model}"));
            (Validity::Valid, clauses.join("; ") + ".")
        }
        Ok((ConformVerdict::Diverged | ConformVerdict::Violated, _)) => {
            (Validity::Violated, format!("The nodes' traces are no behaviour of {model}. {more}"))
        }
        Ok((ConformVerdict::Vacuous, _)) => {
            (Validity::Undecided, format!("The nodes' traces have no step of {model}."))
        }
        Ok((ConformVerdict::Incomplete, _)) => {
            (Validity::Undecided, format!("The nodes' traces could not be decided. {more}"))
        }
        Err(Failure::Usage(error) | Failure::Internal(error) | Failure::Lost(error)) => {
            (Validity::Undecided, format!("The nodes' traces could not be checked: {error}"))
        }
    }
}

fn assignment(text: &str) -> Result<(String, String), &'static str> {
    text.split_once('=').map(|(name, value)| (name.to_owned(), value.to_owned())).ok_or("write NAME=VALUE")
}

impl Campaign {
    fn new(args: &Faults) -> Self {
        Self {
            started: Instant::now(),
            most_runs: args.runs.or(args.time.is_none().then_some(1)),
            time: args.time,
            runs: 0,
            overhead: Duration::ZERO,
            coverage: Coverage::default(),
        }
    }

    fn add(&mut self, run: &mut Run, time: Duration) {
        self.runs += 1;
        self.overhead = time.saturating_sub(Duration::from_millis(run.plan.duration_ms));
        run.report.count_shapes(&mut self.coverage);
    }

    /// Returns how long the plan of a further run may be, if one is wanted.
    fn time_for_plan(&self) -> Option<Duration> {
        let time = self.time.unwrap_or(Duration::MAX).checked_sub(self.started.elapsed() + self.overhead)?;
        self.most_runs.is_none_or(|most| self.runs < most).then_some(time)
    }

    fn summary(&self) -> String {
        format!("runs: {} in {} s; {}", self.runs, self.started.elapsed().as_secs(), self.coverage)
    }
}

impl Watch for Progress {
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
const PAGE: &str = "index.html";
/// The fewest runs in the command that repeats a plan.
const REPEATS: u64 = 5;

//! `history`: checks recorded histories for linearizability, transaction isolation or an invariant.

mod checker;
mod gaps;
mod reader;
mod rename;
#[cfg(test)]
mod tests;

use super::output::{BAD, DOUBT, GOOD, note, plain};
use super::session::Session;
use super::watch::Watcher;
use super::{CommandResult, Failure, args, exit, interrupt};
use crate::report::histories::{CheckedHistory, HistoryReport};
use crate::report::{format, write_atomically};
use checker::{Checker, Rules};
use proofmark_check::{Phase, Progress, Watch, memory};
use proofmark_conform::history::{
    Anomaly, CheckResult, HistoryError, Limits, Operation, Order, RecordedHistory, Validity, page,
};
use proofmark_input::Chunks;
use proofmark_input::units::parse_positive_duration;
use reader::Reader;
use rename::Rename;
use serde_json::json;
use std::collections::BTreeSet;
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};

/// Arguments of `history`.
#[derive(Debug, clap::Args)]
pub(super) struct History {
    /// Model or workload
    #[arg(value_name = "MODEL", ignore_case = true, value_parser = Checker::parser())]
    model: Checker,
    /// Histories in EDN, JSON, CSV or Jepsen's log format, plain or gzip; `-` is standard input
    #[arg(value_name = "FILE", required = true)]
    files: Vec<PathBuf>,
    /// Read each value as [key value], and check each key separately
    #[arg(long)]
    independent: bool,
    /// Read the function OLD as NEW, such as get=read (repeatable)
    #[arg(long, value_name = "OLD=NEW")]
    rename: Vec<Rename>,
    /// Take the order of real time from the events' field `time`, or from their lines (default: both must agree)
    #[arg(long, value_enum, ignore_case = true, value_name = "SOURCE")]
    order_by: Option<OrderBy>,
    /// Write the page with the timeline to this file, whatever the verdict (default: for a violation, into
    /// .proofmark/histories)
    #[arg(long, value_name = "FILE")]
    page: Option<PathBuf>,
    /// Number of threads for independent keys (default: one per processor)
    #[arg(long, value_name = "N")]
    threads: Option<NonZeroUsize>,
    /// Memory limit of the process, such as 512M or 4GiB (default: 80 % of what is available)
    #[arg(long, value_name = "SIZE", value_parser = args::size)]
    memory: Option<u64>,
    /// Time limit for each history, such as 90s or 1h30m
    #[arg(long, value_name = "DUR", value_parser = parse_positive_duration)]
    timeout: Option<Duration>,
    #[command(flatten)]
    rules: Rules,
}

/// The source of the order of real time.
#[derive(Clone, Copy, Debug, clap::ValueEnum)]
enum OrderBy {
    Time,
    Line,
}

impl History {
    /// Returns the options that can change a verdict, except the consistency level.
    fn options(&self) -> Vec<String> {
        let order = self.order_by.map(|order| match order {
            OrderBy::Time => "--order-by time",
            OrderBy::Line => "--order-by line",
        });
        let own = self.independent.then_some("--independent").into_iter().chain(order);
        let renames = self.rename.iter().map(|rename| format!("--rename {rename}"));
        own.map(str::to_owned).chain(renames).chain(self.rules.options()).collect()
    }
}

pub(super) fn run(session: &mut Session<'_>, args: &History) -> CommandResult {
    refuse_misuse(session, args)?;
    let (mut code, mut checked) = (exit::OK, Vec::new());
    let mut page_names = BTreeSet::from(["index.html".to_owned()]);
    for (index, file) in args.files.iter().enumerate() {
        if interrupt::by_user() {
            session.stopped(format!("{} of {} histories were not checked", args.files.len() - index, args.files.len()));
            break;
        }
        let name = if is_stdin(file) { "stdin".to_owned() } else { file.display().to_string() };
        let started = Instant::now();
        let (model, watcher) = (args.model.title(&args.rules), session.watcher(label(&name)));
        let tried = within_limits(args, watcher, |limits, has_read| check(args, file, &name, limits, has_read));
        let (history, result) = match tried {
            Ok(checked) => checked,
            Err(error) => {
                if session.json() {
                    let model = args.model.name();
                    session.json_line(&json!({"file": name, "model": model, "verdict": null, "error": error}))?;
                }
                checked.push(CheckedHistory::refused(&name, &model, &error));
                session.fail(&Failure::Usage(error));
                continue;
            }
        };
        let mut summary = CheckedHistory::new(&name, &model, &history, &result);
        summary.seconds = started.elapsed().as_secs_f64();
        let page_name = page_name(&name, &mut page_names);
        let title = [vec![summary.title()], args.options()].concat().join(" ");
        let page = write_page(session, args, &page_name, &summary, || page::html(&title, &history, &result));
        summary.page = Some(page_name);
        if session.json() {
            session.json_line(&json_of(args, &summary, &history, &result, page.as_deref()))?;
        } else {
            show(session, &summary, page.as_deref());
        }
        code = exit::worse(code, code_of(summary.validity));
        checked.push(summary);
    }
    let report = HistoryReport::new(session.run(), checked);
    session.write_history_reports(&report);
    Ok(exit::ended(session.with_failures(code), !interrupt::by_user()))
}

fn refuse_misuse(session: &Session<'_>, args: &History) -> Result<(), Failure> {
    args.model.refuse_other_rules(&args.rules).map_err(Failure::Usage)?;
    rename::refuse_repeated(&args.rename).map_err(Failure::Usage)?;
    session.refuse_outputs("history")?;
    let problem = if args.page.is_some() && args.files.len() > 1 {
        "--page takes one history; use --report DIR for a page of each"
    } else if args.files.iter().filter(|file| is_stdin(file)).count() > 1 {
        "`-` is named twice, but standard input can be read only once"
    } else if session.global.report.as_ref().is_some_and(|report| args.files.iter().any(|it| is_page_in(it, report))) {
        "--report could replace a history whose name ends in .html; name another directory"
    } else {
        session.refuse_unwritable()?;
        session.refuse_overwriting(&[("--page", &args.page)], &args.files, "the history")?;
        refuse_replacing("--page", args.page.as_deref())?;
        return refuse_replacing("--junit", session.global.junit.as_deref());
    };
    Err(Failure::Usage(problem.to_owned()))
}

/// Returns whether a file is in a directory, and is named like a page.
fn is_page_in(file: &Path, directory: &Path) -> bool {
    let (Ok(file), Ok(directory)) = (file.canonicalize(), directory.canonicalize()) else { return false };
    file.parent() == Some(&directory) && file.extension().is_some_and(|it| it.eq_ignore_ascii_case("html"))
}

/// Refuses to replace anything but an earlier report. In `--junit runs/*.edn`, the option takes the first history.
fn refuse_replacing(option: &str, output: Option<&Path>) -> Result<(), Failure> {
    let Some(output) = output else { return Ok(()) };
    let has_other_content = || {
        let first = Chunks::open(output).and_then(|mut chunks| chunks.next().transpose());
        !first.is_ok_and(|text| text.unwrap_or_default().trim_start().chars().next().is_none_or(|first| first == '<'))
    };
    // These lead to a file if the shell has redirected them.
    let is_stream = ["/dev/stdout", "/dev/stderr", "/dev/fd"].iter().any(|stream| output.starts_with(stream));
    let problem = if output.is_dir() {
        "this is a directory; name a file"
    } else if output.is_file() && !is_stream && has_other_content() {
        "this file exists and is neither HTML nor XML; name another, or remove it"
    } else {
        return Ok(());
    };
    Err(Failure::Usage(format!("{option} {}: {problem}", output.display())))
}

/// Returns the end of a file's name, which leaves room in the progress line for the figures.
fn label(name: &str) -> String {
    let omitted = name.char_indices().nth_back(LONGEST_LABEL).map(|(at, omitted)| at + omitted.len_utf8());
    plain(&omitted.map_or_else(|| name.to_owned(), |start| format!("…{}", &name[start..])))
}

/// Runs `work` while another thread shows its progress, and stops it at Ctrl-C or at the memory limit. The work sets
/// its second argument when it has read the file.
fn within_limits<T>(args: &History, watcher: Watcher, work: impl FnOnce(&Limits, &AtomicBool) -> T) -> T {
    let limits = args.timeout.into_iter().fold(Limits::default(), Limits::with_timeout);
    let limits = &args.threads.into_iter().fold(limits, Limits::with_threads);
    let (most_memory, started) = (args.memory.or_else(memory::safe_share), Instant::now());
    let has_read = &AtomicBool::new(false);
    let poll = move || {
        let (memory, steps, elapsed) = (memory::resident(), limits.steps(), started.elapsed());
        if interrupt::by_user() {
            limits.stop("The check was interrupted.");
        }
        if let Some(most) = most_memory.filter(|&most| memory > most) {
            limits.stop(&format!("The memory limit of {} was reached.", format::bytes(most)));
        }
        let (phase, queue) = (if has_read.load(Ordering::Relaxed) { Phase::Steps } else { Phase::Events }, None);
        watcher.progress(&Progress { phase, generated: steps, distinct: steps, queue, depth: 0, memory, elapsed });
    };
    poll();
    std::thread::scope(|scope| {
        // The sender is dropped when the work returns or panics, which ends the thread.
        let (_running, ended) = mpsc::channel::<()>();
        scope.spawn(move || {
            while ended.recv_timeout(POLL_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                poll();
            }
        });
        work(limits, has_read)
    })
}

/// Reads and checks one file. The error is the reason why it was refused.
fn check(
    args: &History,
    file: &Path,
    name: &str,
    limits: &Limits,
    has_read: &AtomicBool,
) -> Result<(RecordedHistory, CheckResult), String> {
    let refuse = |error: HistoryError| plain(&format!("{name}: {error}"));
    if file.extension().is_some_and(|extension| extension == "jepsen" || extension == "fressian") {
        return Err(refuse(HistoryError::new("Jepsen's binary files are not read; name history.edn beside it")));
    }
    let mut reader = Reader::start(file, name);
    let order = args.order_by.map(|order| match order {
        OrderBy::Time => Order::Times,
        OrderBy::Line => Order::Lines,
    });
    let read = RecordedHistory::read_in_order(&mut reader, limits, order);
    let (history, incomplete) =
        read.map_err(|error| reader.error.map_or_else(|| refuse(error), |error| error.to_string()))?;
    has_read.store(true, Ordering::Relaxed);
    if let Err(reason) = limits.advance(0) {
        return Ok((history, CheckResult::undecided(format!("{reason} The file was still being read."))));
    }
    let history = rename::apply(&args.rename, history);
    if !args.independent && has_keys_in_values(&history) {
        return Err(refuse(HistoryError::new("its values have the form [key value]; add --independent")));
    }
    let mut history = if args.independent { history.split_keys().map_err(refuse)? } else { history };
    if incomplete.is_some() && !history.operations().is_empty() && !args.model.can_check_prefix(&args.rules) {
        let reason = "The history is truncated, and this check needs all of it, so nothing was checked.";
        return Ok((history, CheckResult::undecided(reason)));
    }
    let checked = args.model.check(&history, incomplete.is_none(), &args.rules, limits);
    let mut result = checked.map_err(rename::with_hint).map_err(refuse)?;
    result.undecided = incomplete.or(result.undecided);
    let again = |other: &RecordedHistory| args.model.check(other, false, &args.rules, limits);
    gaps::judge(&mut history, &mut result, &super::args::accepting(&args.rules.accept), &again);
    Ok((history, result))
}

/// Returns whether all values are pairs with a key, and there are reads, each invoked with a key as in `[1 nil]`.
fn has_keys_in_values(history: &RecordedHistory) -> bool {
    let operations = history.operations();
    let has_key = |operation: &Operation| {
        let (Some([key, input]), Some([same, _])) = (operation.input().as_tuple(), operation.value().as_tuple()) else {
            return false;
        };
        !key.is_nil() && key == same && (input.is_nil() || operation.function() != "read")
    };
    operations.iter().all(has_key) && operations.iter().any(|operation| operation.function() == "read")
}

fn is_stdin(file: &Path) -> bool {
    file.as_os_str() == "-"
}

/// Returns a name for the page of a file that is safe in a link, and that no other page of this run has.
fn page_name(file: &str, taken: &mut BTreeSet<String>) -> String {
    let stem = Path::new(file).file_stem().unwrap_or_default().to_string_lossy().to_ascii_lowercase();
    let stem: String = stem.chars().take(80).map(|c| if c.is_ascii_alphanumeric() { c } else { '-' }).collect();
    let name = format!("{stem}.html");
    let name = if taken.contains(&name) { format!("{stem}.{}.html", taken.len()) } else { name };
    taken.insert(name.clone());
    name
}

/// Writes the page where it was requested, or for a violation to the default directory. Returns its first path.
fn write_page(
    session: &mut Session<'_>,
    args: &History,
    name: &str,
    summary: &CheckedHistory,
    html: impl FnOnce() -> String,
) -> Option<PathBuf> {
    let in_report = session.global.report.as_ref().map(|directory| directory.join(name));
    let requested: Vec<_> = args.page.clone().into_iter().chain(in_report).collect();
    if !requested.is_empty() {
        let html = html();
        let written = |path: &PathBuf| write_atomically(path, &html).map_err(|error| session.lose(&error)).is_ok();
        return requested.into_iter().filter(written).reduce(|first, _| first);
    }
    let path = (summary.validity == Validity::Violated).then(|| Path::new(PAGES).join(name))?;
    let written = write_atomically(&path, html());
    written.map_err(|error| note(format_args!("warning: no page was written: {error}"))).ok().map(|()| path)
}

fn show(session: &mut Session<'_>, summary: &CheckedHistory, page: Option<&Path>) {
    let style = match summary.validity {
        Validity::Valid => GOOD,
        Validity::Violated => BAD,
        Validity::Undecided => DOUBT,
    };
    session.out.line(format_args!(
        "{style}{}{style:#}: {}, {}, {}",
        summary.validity.name(),
        plain(&summary.title()),
        format::plural(summary.operations, "operation", "operations"),
        format::duration(summary.seconds)
    ));
    // The explanation of a valid history has only reservations.
    if !session.global.quiet || summary.validity == Validity::Valid {
        for line in &summary.explanation {
            session.out.line(format_args!("  {}", plain(line)));
        }
    }
    if let Some(levels) = summary.levels.as_ref().filter(|_| !session.global.quiet) {
        session.out.line(format_args!("  {levels}"));
    }
    if let Some(page) = page.filter(|_| !session.global.quiet) {
        session.out.line(format_args!("  page: {}", plain(&page.display().to_string())));
    }
}

fn json_of(
    args: &History,
    summary: &CheckedHistory,
    history: &RecordedHistory,
    result: &CheckResult,
    page: Option<&Path>,
) -> serde_json::Value {
    let anomaly = |anomaly: &Anomaly| {
        let operations = anomaly.operations.iter().map(|&index| {
            let operation = &history.operations()[index];
            json!({
                "index": index,
                "process": history.processes()[operation.process()].to_string(),
                "operation": operation.to_string(),
                "outcome": operation.outcome().name(),
                "invocation_line": operation.invocation().line(),
                "completion_line": operation.completion().line(),
            })
        });
        let edges = anomaly.cycle.iter();
        let edges =
            edges.map(|edge| json!({"from": edge.from, "to": edge.to, "kind": edge.kind, "reason": edge.reason}));
        json!({
            "name": anomaly.name,
            "explanation": anomaly.sentences.iter().map(|sentence| &sentence.text).collect::<Vec<_>>(),
            "operations": operations.collect::<Vec<_>>(),
            "cycle": edges.collect::<Vec<_>>(),
        })
    };
    json!({
        "file": summary.file,
        "model": args.model.name(),
        "consistency": args.model.consistency(&args.rules),
        "options": args.options(),
        "verdict": summary.validity.name(),
        "satisfies": result.satisfied_levels().iter().map(|level| level.name()).collect::<Vec<_>>(),
        "violates": result.violated_levels().iter().map(|level| level.name()).collect::<Vec<_>>(),
        "operations": summary.operations,
        "anomalies": result.anomalies.iter().map(anomaly).collect::<Vec<_>>(),
        "undecided": result.undecided,
        "notes": result.notes.iter().chain(history.notes()).collect::<Vec<_>>(),
        "page": page.map(Path::to_string_lossy),
        "seconds": summary.seconds,
    })
}

fn code_of(validity: Validity) -> u8 {
    match validity {
        Validity::Valid => exit::OK,
        Validity::Violated => exit::SAFETY,
        Validity::Undecided => exit::INCOMPLETE,
    }
}

/// Directory for the pages of violations, unless an option names another place.
const PAGES: &str = ".proofmark/histories";
/// Number of characters of a file's name in the progress line.
const LONGEST_LABEL: usize = 16;
const POLL_INTERVAL: Duration = Duration::from_millis(50);

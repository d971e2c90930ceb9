//! The parent process: runs cases as child processes, and collects their results.
//!
//! The results do not depend on the number of threads, or on which child ends first.

use super::child::{ChildReport, End};
use super::{ASSERTIONS, Case, Explorer, HISTORIES, HistorySelector, NO_ABORT};
use proofmark_base::Verdict;
use proofmark_base::parallel::filter_map;
use proofmark_base::process::{self, Output, Termination, describe_exit, is_killed};
use proofmark_check::memory;
use proofmark_check::text::plural;
use proofmark_check::{Phase, Progress, Watch};
use serde::{Serialize, Serializer};
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::{Command, ExitStatus};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

/// Runs cases, each in a child process.
#[derive(Clone, Debug)]
pub struct Runner {
    program: PathBuf,
}

/// Result of a case.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct CaseResult {
    /// Its name.
    pub case: &'static str,
    /// The explorer. JSON has its name, and its bound on preemptions as the field `preemptions`.
    #[serde(flatten, serialize_with = "name_and_preemptions")]
    pub explorer: Explorer,
    /// Number of threads.
    pub threads: usize,
    /// Number of interleavings, including a failing one; 0 if the process died without a report.
    pub interleavings: u64,
    /// Recorded number of interleavings; absent if a bug is planted.
    pub recorded: Option<u64>,
    /// Number of distinct histories, each of which was checked.
    pub histories: u64,
    /// The verdict. A failure is *diverged*.
    #[serde(serialize_with = "verdict_name")]
    pub verdict: Verdict,
    /// Name of the evidence of a failure.
    pub evidence: Option<String>,
    /// Description of the failure, or the reason why the result is inconclusive.
    pub why: Option<String>,
    /// Duration in seconds.
    pub seconds: f64,
}

impl CaseResult {
    /// Whether it ran to the end, and had other than as many interleavings as were recorded.
    pub fn differs_from_record(&self) -> bool {
        self.verdict == Verdict::Ok && self.recorded.is_some_and(|recorded| recorded != self.interleavings)
    }
}

/// Results of the cases of a system's concurrent code.
#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct CaseResults {
    /// The results, in the order of the cases.
    pub results: Vec<CaseResult>,
    /// The public functions that were called by the cases.
    pub called: BTreeSet<String>,
}

/// A history that a case has reported.
#[derive(Clone, Debug, PartialEq)]
pub struct RecordedHistory {
    /// The history, as read by the function given to [`Counter::watch`](super::Counter::watch).
    pub history: serde_json::Value,
    /// Number of the history among the distinct ones, from 1; `None` if the case fails before the history is checked.
    pub number: Option<u64>,
    /// Number of distinct histories that were checked up to this one.
    pub met: u64,
    /// A failure that the history itself does not show.
    pub wrong: Option<String>,
    /// The limit that ended the search for a failing history, if any.
    pub cut: Option<String>,
}

/// The reason why no history can be shown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HistoryError {
    /// The case has no such history.
    None(String),
    /// The case stopped before it had a history, or its process failed.
    Lost(String),
}

impl Runner {
    /// Returns a runner that starts this program, which must call `proofmark_harness::cli::main` with the same
    /// registry.
    pub const fn new(program: PathBuf) -> Self {
        Self { program }
    }

    /// Runs cases of a system, several at a time. With a planted bug, the results end with the first case that fails.
    /// Cases that the user stopped are left out.
    ///
    /// # Errors
    /// If no child can be started.
    pub fn run(
        &self,
        system: &str,
        cases: &[Case],
        mutant: Option<&str>,
        watch: &dyn Watch,
    ) -> Result<CaseResults, String> {
        let started = Instant::now();
        let done = AtomicU64::new(0);
        let progress = || {
            let done = done.load(Ordering::Relaxed);
            watch.progress(&Progress {
                phase: Phase::Cases,
                generated: 0,
                distinct: done,
                queue: Some(cases.len() as u64 - done),
                depth: 0,
                memory: memory::resident(),
                elapsed: started.elapsed(),
            });
        };
        // A case before the first that finds something is always run, so that it is the first on every machine.
        let results = filter_map(rayon::current_num_threads(), cases.len() as u64, |index, cutoff| {
            if watch.interrupted() {
                return None;
            }
            let result = self.run_one(system, &cases[index as usize], mutant, &|| watch.interrupted(), &progress);
            done.fetch_add(1, Ordering::Relaxed);
            if mutant.is_some() && matches!(&result, Ok(Some((result, _))) if result.evidence.is_some()) {
                cutoff.end_after(index);
            }
            result.transpose()
        });

        let mut found = CaseResults::default();
        for result in results {
            let (result, called) = result?;
            found.called.extend(called);
            found.results.push(result);
        }
        Ok(found)
    }

    /// Runs one case, and returns its result with the functions that it called; `None` where the user stopped it.
    fn run_one(
        &self,
        system: &str,
        case: &Case,
        mutant: Option<&str>,
        interrupted: &dyn Fn() -> bool,
        progress: &dyn Fn(),
    ) -> Result<Option<(CaseResult, BTreeSet<String>)>, String> {
        let started = Instant::now();
        let command = self.command(system, case, mutant);
        let Output { ended, out, err } = process::run(command, case.limit, interrupted, progress)?;
        let report = find_report(&out, case.name);
        let (verdict, evidence, why) = match (&report, ended) {
            (_, Termination::Interrupted) => return Ok(None),
            (None | Some(ChildReport { end: End::Limit(_), .. }), Termination::Limit) => verdict_of_timeout(case),
            (Some(report), _) => verdict_of_report(case, report),
            (None, Termination::Exited(status)) => verdict_of_exit(status, &err),
        };
        let result = CaseResult {
            case: case.name,
            explorer: case.explorer,
            threads: case.threads,
            interleavings: report.as_ref().map_or(0, |report| report.interleavings),
            recorded: case.recorded.filter(|_| mutant.is_none()),
            histories: report.as_ref().map_or(0, |report| report.histories),
            verdict,
            evidence,
            why,
            seconds: started.elapsed().as_secs_f64(),
        };
        Ok(Some((result, report.map_or_default(|report| report.called))))
    }

    /// Runs a case up to the selected history, and returns that history.
    ///
    /// # Errors
    /// If the case has no such history, does not reach it, or is interrupted.
    pub fn history(
        &self,
        system: &str,
        case: &Case,
        mutant: Option<&str>,
        wanted: HistorySelector,
        interrupted: &dyn Fn() -> bool,
    ) -> Result<RecordedHistory, HistoryError> {
        let name = case.name;
        let mut command = self.command(system, case, mutant);
        command.arg(wanted.argument());
        let run = process::run(command, case.limit, interrupted, &|| ()).map_err(HistoryError::Lost)?;
        let Some(report) = find_report(&run.out, name) else {
            return Err(HistoryError::Lost(match run.ended {
                Termination::Interrupted => format!("{name} was stopped"),
                Termination::Limit => format!("{name} had no result after {}", humantime::format_duration(case.limit)),
                Termination::Exited(status) => {
                    format!("{name}: {}", verdict_of_exit(status, &run.err).2.unwrap_or_default())
                }
            }));
        };
        recorded_history(name, report, wanted)
    }

    fn command(&self, system: &str, case: &Case, mutant: Option<&str>) -> Command {
        let mut command = Command::new(&self.program);
        command.args([RUN_CASE, system, case.name]).args(mutant);
        command
    }
}

/// Writes a verdict as its name.
#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde requires a reference")]
pub(crate) fn verdict_name<S: Serializer>(verdict: &Verdict, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(verdict.name())
}

fn name_and_preemptions<S: Serializer>(explorer: &Explorer, serializer: S) -> Result<S::Ok, S::Error> {
    serde_json::json!({ "explorer": explorer.name(), "preemptions": explorer.preemptions() }).serialize(serializer)
}

/// Extracts the selected history from a child's report.
fn recorded_history(name: &str, report: ChildReport, wanted: HistorySelector) -> Result<RecordedHistory, HistoryError> {
    let ChildReport { history, histories: met, end, .. } = report;
    let recorded_history = |history, number| RecordedHistory { history, number, met, wrong: None, cut: None };
    let histories = plural(met as usize, "distinct history", "distinct histories");
    match (end, wanted, history) {
        (End::Wrong { .. }, HistorySelector::Number(number), _) if number > met => {
            Err(HistoryError::None(format!("{name} fails after {histories}; leave out the number to see the failure")))
        }
        // The last that was judged is the one.
        (End::Wrong { evidence, .. }, _, Some(history)) if evidence == HISTORIES => {
            Ok(recorded_history(history, Some(met)))
        }
        (End::Wrong { evidence, why }, _, Some(history)) => {
            let wrong = if evidence == ASSERTIONS { why } else { format!("{evidence} is false: {why}") };
            Ok(RecordedHistory { wrong: Some(wrong), ..recorded_history(history, None) })
        }
        (End::Limit(why), HistorySelector::Wrong, Some(history)) => {
            let cut = format!("no failure in {histories}: {why}");
            Ok(RecordedHistory { cut: Some(cut), ..recorded_history(history, Some(1)) })
        }
        (_, wanted, Some(history)) => Ok(recorded_history(history, Some(wanted.number()))),
        (End::Limit(why), _, None) => Err(HistoryError::Lost(format!("{name}, after {histories}: {why}"))),
        (_, wanted, None) if wanted.number() > met => Err(HistoryError::None(format!("{name} has {histories}"))),
        (_, _, None) => Err(HistoryError::None(format!("{name} does not record histories"))),
    }
}

/// A verdict, with the evidence and the description of a failure.
type Conclusion = (Verdict, Option<String>, Option<String>);

fn verdict_of_report(case: &Case, report: &ChildReport) -> Conclusion {
    match &report.end {
        End::Limit(why) => (Verdict::Incomplete, None, Some(why.clone())),
        End::Wrong { evidence, why } => (Verdict::Diverged, Some(evidence.clone()), Some(why.clone())),
        End::Explored if report.interleavings == 0 => vacuous("no interleaving was run"),
        End::Explored
            if report.interleavings == 1 && case.threads > 1 && matches!(case.explorer, Explorer::Loom { .. }) =>
        {
            vacuous("only one interleaving: the threads share nothing")
        }
        End::Explored => (Verdict::Ok, None, None),
    }
}

fn vacuous(why: &str) -> Conclusion {
    (Verdict::Vacuous, None, Some(why.to_owned()))
}

fn verdict_of_timeout(case: &Case) -> Conclusion {
    let why = format!("the time limit of {} was reached", humantime::format_duration(case.limit));
    (Verdict::Incomplete, None, Some(why))
}

/// Returns the verdict on a child that ended without a report.
fn verdict_of_exit(status: ExitStatus, err: &str) -> Conclusion {
    let why = describe_exit(status, err);
    if is_killed(status) {
        return (Verdict::Incomplete, None, Some(why));
    }
    (Verdict::Diverged, Some(NO_ABORT.to_owned()), Some(why))
}

/// Finds the child's report among the other output of its case.
fn find_report(out: &str, case: &str) -> Option<ChildReport> {
    let report = out
        .lines()
        .rev()
        .find_map(|line| serde_json::from_str::<ChildReport>(&line[line.rfind(REPORT_PREFIX)?..]).ok());
    report.filter(|report| report.case == case)
}

/// The internal command that runs a case in a child process. The help text omits it.
pub const RUN_CASE: &str = "run-case";
/// Prefix of the line with a child's report.
const REPORT_PREFIX: &str = "{\"case\":";

#[cfg(test)]
mod tests {
    use super::*;
    use crate::interleave::NO_DEADLOCK;

    /// Returns the result for a case that has seen two histories and ends in this way.
    fn said(end: End, history: Option<u8>, wanted: HistorySelector) -> Result<RecordedHistory, HistoryError> {
        let history = history.map(serde_json::Value::from);
        let (case, called) = ("pair".to_owned(), BTreeSet::new());
        recorded_history("pair", ChildReport { case, interleavings: 9, histories: 2, end, called, history }, wanted)
    }

    #[test]
    fn a_case_that_is_cut_is_not_known_to_have_no_other_history_that_is_wrong() {
        let limit = || End::Limit("stopped".to_owned());
        let cut = said(limit(), Some(1), HistorySelector::Wrong).unwrap();
        assert_eq!(cut.cut.as_deref(), Some("no failure in 2 distinct histories: stopped"));
        let (whole, report) =
            (said(End::Explored, Some(1), HistorySelector::Wrong), said(limit(), Some(2), HistorySelector::Number(2)));
        assert_eq!(whole.unwrap().cut.or(report.unwrap().cut), None);
        let lost = said(limit(), None, HistorySelector::Number(3));
        assert_eq!(lost, Err(HistoryError::Lost("pair, after 2 distinct histories: stopped".to_owned())));
    }

    #[test]
    fn only_a_history_that_was_judged_has_a_number() {
        let wrong = |evidence: &str| End::Wrong { evidence: evidence.to_owned(), why: "why".to_owned() };
        let judged = said(wrong(HISTORIES), Some(7), HistorySelector::Wrong).unwrap();
        assert_eq!((judged.number, judged.wrong), (Some(2), None));
        let asleep = said(wrong(NO_DEADLOCK), Some(7), HistorySelector::Wrong).unwrap();
        assert_eq!((asleep.number, asleep.wrong), (None, Some(format!("{NO_DEADLOCK} is false: why"))));
        assert!(matches!(said(wrong(NO_DEADLOCK), Some(7), HistorySelector::Number(3)), Err(HistoryError::None(_))));
    }
}

//! Reports on recorded histories, in the same formats as a [`Report`](crate::report::Report).

use crate::report::github::{self, Finding, Severity, Summary};
use crate::report::junit::{self, Failure};
use crate::report::{Run, Tone, WriteError, format};
use askama::Template;
use proofmark_conform::history::{Anomaly, CheckResult, RecordedHistory, Validity};
use quick_junit::{TestCase, TestSuite};
use std::path::Path;

/// Results of one run of `history`.
#[derive(Clone, Debug, Template)]
#[template(path = "histories.html")]
pub struct HistoryReport {
    run: Run,
    histories: Vec<CheckedHistory>,
}

/// The result for one file, without its operations.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct CheckedHistory {
    /// Name of the file.
    pub file: String,
    /// Name of the model, with its consistency level.
    pub model: String,
    /// The verdict.
    pub validity: Validity,
    /// Number of operations.
    pub operations: usize,
    /// Lines of text with the anomalies, the reason why the check is incomplete, and notes.
    pub explanation: Vec<String>,
    /// A sentence with the consistency levels that the history satisfies and violates, if any were decided.
    pub levels: Option<String>,
    /// Duration of reading and checking.
    pub seconds: f64,
    /// File name of its page in the directory of the report.
    pub page: Option<String>,
    /// The last line of the first anomaly.
    line: Option<usize>,
    /// Whether the file could not be checked. Its validity is then undecided.
    is_refused: bool,
}

impl CheckedHistory {
    /// Summarises a result.
    pub fn new(file: &str, model: &str, history: &RecordedHistory, result: &CheckResult) -> Self {
        let anomalies = result.anomalies.iter().take(MOST_ANOMALIES);
        let mut explanation: Vec<_> = anomalies.flat_map(explain).collect();
        if result.anomalies.len() > MOST_ANOMALIES {
            explanation.push(format!("These are the first {MOST_ANOMALIES} of {} anomalies.", result.anomalies.len()));
        }
        explanation.extend(result.undecided.iter().chain(&result.notes).chain(history.notes()).cloned());
        let involved = result.anomalies.iter().take(1).flat_map(|anomaly| &anomaly.operations);
        let involved = involved.map(|&index| &history.operations()[index]);
        Self {
            file: file.to_owned(),
            model: model.to_owned(),
            validity: result.validity(),
            operations: history.operations().len(),
            explanation,
            levels: result.describe_levels(),
            seconds: 0.0,
            page: None,
            line: involved
                .filter_map(|operation| operation.completion().line().or(operation.invocation().line()))
                .max(),
            is_refused: false,
        }
    }

    /// Returns the entry of a file that could not be read, or that the model does not understand.
    pub fn refused(file: &str, model: &str, error: &str) -> Self {
        Self { is_refused: true, ..Self::new(file, model, &RecordedHistory::default(), &CheckResult::undecided(error)) }
    }

    fn verdict(&self) -> &'static str {
        if self.is_refused { "refused" } else { self.validity.name() }
    }

    /// Returns the file and the model.
    pub fn title(&self) -> String {
        format!("{} as {}", self.file, self.model)
    }

    fn has_failed(&self) -> bool {
        self.validity != Validity::Valid
    }

    fn junit_case(&self) -> TestCase {
        let (kind, description) = (self.verdict(), self.explanation.join("\n"));
        let failure = Failure { kind, message: format!("{kind}: {}", self.title()), description };
        let mut case = junit::case(&self.model, &self.file, self.has_failed().then_some(failure));
        if !self.has_failed() && !self.explanation.is_empty() {
            case.set_system_out(junit::printable(&self.explanation.join("\n")));
        }
        case.set_time(junit::seconds(self.seconds));
        case
    }

    fn duration(&self) -> String {
        format::duration(self.seconds)
    }

    fn tone(&self) -> Tone {
        match self.validity {
            Validity::Valid => Tone::Good,
            Validity::Violated => Tone::Bad,
            Validity::Undecided => Tone::Open,
        }
    }
}

fn explain(anomaly: &Anomaly) -> impl Iterator<Item = String> {
    let sentences = anomaly.sentences.iter().map(|sentence| format!("  {}", sentence.text));
    let edges = anomaly.cycle.iter().map(|edge| format!("  {}: {}", edge.kind, edge.reason));
    std::iter::once(format!("{}:", anomaly.name)).chain(sentences).chain(edges)
}

impl HistoryReport {
    /// Returns the report of a run.
    pub fn new(run: Run, histories: Vec<CheckedHistory>) -> Self {
        Self { run, histories }
    }

    /// Returns an HTML page with each verdict and its explanation.
    pub fn html(&self) -> String {
        self.to_string()
    }

    /// Returns `JUnit` XML with a suite for each file and a case for each history. One that is undecided or was refused
    /// fails, and a valid one has its notes as its output.
    pub fn junit(&self) -> String {
        let suites = self.histories.chunk_by(|one, next| one.file == next.file).map(|histories| {
            let file = &histories[0].file;
            let mut suite = TestSuite::new(junit::printable(&format!("histories of {file}")));
            junit::set_file(&mut suite, file);
            suite.add_test_cases(histories.iter().map(CheckedHistory::junit_case));
            suite
        });
        junit::document(&self.run, suites)
    }

    /// Returns GitHub's `::error` command for each history that is not valid, violations first.
    pub fn annotations(&self) -> String {
        let findings = self.histories.iter().filter(|history| history.has_failed()).map(|history| Finding {
            severity: if history.validity == Validity::Violated { Severity::Safety } else { Severity::Incomplete },
            place: Some((&history.file, history.line)),
            title: format!("{}: {}", history.verdict(), history.title()),
            message: history.explanation.join("\n"),
        });
        github::commands(findings.chain(Finding::of_run(&self.run)).collect())
    }

    /// Appends a table of the verdicts to GitHub's job summary.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn append_summary(&self, path: &Path) -> Result<(), WriteError> {
        github::append(path, |most| {
            let Some(mut summary) = Summary::new(most, self.tone(), &self.headline(), &self.lead()) else {
                return String::new();
            };
            let rows = self.histories.iter().map(|history| {
                let cells = [&history.file, &history.model, &history.explanation.join(" ")];
                let [file, model, explanation] = cells.map(|cell| github::text::markdown(cell));
                let (symbol, verdict) = (history.tone().symbol(), history.verdict());
                format!("| {file} | {model} | {symbol} {verdict} | {explanation} |\n")
            });
            let head = "| History | Model | Verdict | Explanation |\n| --- | --- | --- | --- |\n";
            summary.list(head, &rows.collect::<Vec<_>>());
            summary.text
        })
    }

    fn count(&self, verdict: &str) -> usize {
        self.histories.iter().filter(|history| history.verdict() == verdict).count()
    }

    fn tone(&self) -> Tone {
        if self.histories.iter().any(|history| history.validity == Validity::Violated) {
            Tone::Bad
        } else if self.histories.iter().any(CheckedHistory::has_failed) || self.run.undone.is_some() {
            Tone::Open
        } else {
            Tone::Good
        }
    }

    fn headline(&self) -> String {
        let verdicts =
            ["valid", "violated", "undecided"].into_iter().chain((self.count("refused") > 0).then_some("refused"));
        let counts: Vec<_> = verdicts.map(|verdict| format!("{} {verdict}", self.count(verdict))).collect();
        format!("Histories: {}", counts.join(", "))
    }

    fn lead(&self) -> String {
        Finding::of_run(&self.run).map_or_default(|finding| finding.message)
    }
}

/// Number of anomalies of a history that are explained in text.
const MOST_ANOMALIES: usize = 10;

//! Annotations and job summary for GitHub Actions.
//!
//! GitHub shows ten errors of a step and 4,096 characters of each, and drops a summary of more than 1 MiB. So the worst
//! findings come first, and omitted ones are counted.

pub(crate) mod text;

use super::view::{BehaviourView, LinkView, PageView, SystemView, expectation, outcome};
use super::{Report, Run, Tone, WriteError, format};
use proofmark_base::exit;
use proofmark_check::verdict::{JudgedProperty, PropertyVerdict, violation_code};
use proofmark_conform::outcome::ConformVerdict;
use proofmark_registry::mutants::{MutantResult, MutantVerdict};
use std::fmt::Write as _;
use std::io::Write as _;
use std::path::Path;
use text::{html_block, html_line, html_size, markdown, shortened};

/// Returns an `::error` command for each finding that keeps the run from being ok, the worst first.
///
/// The runner shows the first ten as annotations and writes the others to the log. A warning then says so.
pub fn annotations(report: &Report) -> String {
    commands(findings(report))
}

pub(crate) fn commands(mut findings: Vec<Finding<'_>>) -> String {
    findings.sort_by_key(|finding| finding.severity);
    let mut lines = String::new();
    for Finding { place, title, message, .. } in &findings {
        let file = place.map_or_default(|(file, _)| format!("file={},", text::property(file)));
        let line = place.and_then(|(_, line)| line).map_or_default(|line| format!("line={line},"));
        let message = shortened(message, LONGEST_MESSAGE, char::len_utf16);
        let _ = writeln!(lines, "::error {file}{line}title={}::{}", text::property(title), text::message(&message));
    }
    if findings.len() > MOST_ERRORS {
        let _ = writeln!(
            lines,
            "::warning title={} errors::GitHub shows the {MOST_ERRORS} worst as annotations. The log of this step has the \
             other {}.",
            findings.len(),
            findings.len() - MOST_ERRORS
        );
    }
    lines
}

/// A finding that keeps the run from being ok.
pub(crate) struct Finding<'a> {
    pub(crate) severity: Severity,
    /// A file, and a line in it.
    pub(crate) place: Option<(&'a str, Option<usize>)>,
    pub(crate) title: String,
    pub(crate) message: String,
}

impl Finding<'_> {
    /// Returns the finding that a run was not completed, if so.
    pub(crate) fn of_run(run: &Run) -> Option<Self> {
        let message = format!("The run was not completed: {}.", run.undone.as_ref()?);
        Some(Self { severity: Severity::Incomplete, place: None, title: "incomplete: run".to_owned(), message })
    }
}

/// Order in which findings are reported. It is that of the exit codes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Severity {
    Safety,
    Deadlock,
    Liveness,
    Divergence,
    Mutant,
    Incomplete,
    Vacuous,
    /// Expected failure.
    Expected,
}

impl Severity {
    fn of_property(property: &JudgedProperty) -> Self {
        match (property.verdict, violation_code(property.kind)) {
            (PropertyVerdict::Violated, exit::DEADLOCK) => Self::Deadlock,
            (PropertyVerdict::Violated, exit::SAFETY) => Self::Safety,
            (PropertyVerdict::Violated, exit::DIVERGED) => Self::Divergence,
            (PropertyVerdict::Violated, _) => Self::Liveness,
            _ => Self::Expected,
        }
    }

    fn of_link(link: &LinkView) -> Self {
        match link.verdict {
            ConformVerdict::Violated => Self::Safety,
            ConformVerdict::Diverged => Self::Divergence,
            ConformVerdict::Incomplete => Self::Incomplete,
            _ => Self::Vacuous,
        }
    }

    fn of_mutant(mutant: &MutantResult) -> Self {
        if mutant.verdict == MutantVerdict::Incomplete { Self::Incomplete } else { Self::Mutant }
    }
}

/// Lists what keeps the run from being ok, in the order of the run.
fn findings(report: &Report) -> Vec<Finding<'_>> {
    let mut findings = Vec::new();
    let mut add = |severity, place, title, message: String| {
        findings.push(Finding { severity, place, title, message: message.trim_end().to_owned() });
    };
    for check in &report.checks {
        let title = check.title();
        let violated = check.judgement.properties.iter().filter(|p| p.verdict == PropertyVerdict::Violated);
        for property in violated {
            let told = BehaviourView::new(report, check, property, "");
            let told = told.map_or_default(|behaviour| behaviour.to_string());
            let message = format!("{} ({}) is violated.\n{told}", property.name, property.kind);
            let severity = Severity::of_property(property);
            let place = property.stated.as_ref().map(|place| (&*place.file, place.line));
            add(severity, place, format!("violated: {title}"), message);
        }
        if let Some(doubt) = check.doubt()
            && !check.has_failed_fast()
        {
            let message = format!("The check is incomplete: {doubt}.");
            add(Severity::Incomplete, None, format!("incomplete: {title}"), message);
        }
        for vacuity in &check.judgement.vacuities {
            let message = format!("{}.", format::capitalised(&format::prose(vacuity)));
            add(Severity::Vacuous, None, format!("vacuous: {title}"), message);
        }
    }
    for system in SystemView::all(report) {
        let place = report.drivers.get(&system.title).map(|driver| (&*driver.place.file, driver.place.line));
        for link in system.links.iter().filter(|link| !link.mark.tone.is_good()) {
            let mut lines = vec![format!("{}.", format::capitalised(&link.findings.join("; ")))];
            lines.extend_from_slice(&link.reservations);
            lines.push(link.explanation());
            add(Severity::of_link(link), place, format!("{}: {}", link.mark.words, link.in_full), lines.join("\n"));
        }
    }
    if let Some(Finding { severity, place, title, message }) = Finding::of_run(&report.run) {
        add(severity, place, title, message);
    }
    for mutant in report.mutants.iter().filter(|mutant| !mutant.foreseen) {
        let details = format::capitalised(&expectation(mutant));
        let message = format!("{details}. {}\nReproduce: {}", mutant.lesson, report.mutant_command(mutant));
        let title = format!("{}: mutant {} of {}", format::mutant(mutant.verdict), mutant.mutant, mutant.target);
        add(Severity::of_mutant(mutant), None, title, message);
    }
    findings
}

/// Returns the job summary in GitHub's Markdown, within GitHub's size limit.
pub fn summary(report: &Report) -> String {
    summary_within(report, LARGEST_SUMMARY)
}

/// Returns the summary in at most `most` bytes; empty if there is no room for its headline.
fn summary_within(report: &Report, most: usize) -> String {
    let page = PageView::new(report);
    let Some(mut summary) = Summary::new(most, page.tone, &page.headline, &page.lead) else { return String::new() };
    let remarks = page.remarks.iter().map(|remark| format!("- {} {}\n", remark.tone.symbol(), markdown(&remark.words)));
    summary.list("", &remarks.collect::<Vec<_>>());
    summary.table_of_models(&page);
    summary.table_of_links(&page);
    summary.table_of_mutants(report);
    summary.behaviours(report, &page);
    summary.text
}

/// Markdown of at most so many bytes. It consists of whole rows and elements; those that do not fit are counted.
pub(crate) struct Summary {
    pub(crate) text: String,
    most: usize,
}

impl Summary {
    /// Starts a summary; `None` if there is no room for its headline.
    pub(crate) fn new(most: usize, tone: Tone, headline: &str, lead: &str) -> Option<Self> {
        let mut summary = Self { text: String::new(), most };
        let headline = format!("## {} {}\n\n", tone.symbol(), markdown(headline));
        let lead = if lead.is_empty() { String::new() } else { format!("{}\n\n", markdown(lead)) };
        summary.push(&(headline + &lead)).then_some(summary)
    }

    /// Appends a text if it fits, with room for a note after it.
    fn push(&mut self, text: &str) -> bool {
        let fits = self.text.len() + text.len() + NOTE <= self.most;
        if fits {
            self.text += text;
        }
        fits
    }

    /// Appends how many items did not fit.
    fn leave_out(&mut self, number: usize, what: &str) {
        let note = format!("{} more {what} omitted: GitHub’s limit is 1 MiB.\n\n", format::count(number as u64));
        if self.text.len() + note.len() <= self.most {
            self.text += &note;
        }
    }

    /// Appends lines under their head. Lists leave half of the room to counterexamples.
    pub(crate) fn list(&mut self, head: &str, lines: &[String]) {
        if lines.is_empty() {
            return;
        }
        let begun = self.push(head);
        let fitting = |line: &&String| begun && self.text.len() + line.len() <= self.most / 2 && self.push(line);
        let shown = lines.iter().take_while(fitting).count();
        if begun {
            self.text += "\n";
        }
        if shown < lines.len() {
            self.leave_out(lines.len() - shown, "lines");
        }
    }

    fn table_of_models(&mut self, page: &PageView) {
        let rows = page.models.iter().flat_map(|model| &model.checks).map(|check| {
            let cells = [&check.title, &check.mark.words, &check.properties_in_words, &check.distinct, &check.seconds];
            let [title, verdict, properties, distinct, seconds] = cells.map(|cell| markdown(cell));
            let symbol = check.mark.tone.symbol();
            format!("| {title} | {symbol} {verdict} | {properties} | {distinct} | {seconds} |\n")
        });
        let head = "| Model and bound | Verdict | Properties | Distinct states | Time |\n\
                    | --- | --- | --- | ---: | ---: |\n";
        self.list(head, &rows.collect::<Vec<_>>());
    }

    fn table_of_links(&mut self, page: &PageView) {
        let rows = page.systems.iter().flat_map(|system| &system.links).map(|link| {
            let cells = [&link.in_full, &link.mark.words, &link.runs, &link.steps, &link.seconds];
            let [title, verdict, runs, steps, seconds] = cells.map(|cell| markdown(cell));
            format!("| {title} | {} {verdict} | {runs} | {steps} | {seconds} |\n", link.mark.tone.symbol())
        });
        let head = "| System and link | Verdict | Checked | Steps of the code | Time |\n\
                    | --- | --- | ---: | ---: | ---: |\n";
        self.list(head, &rows.collect::<Vec<_>>());
    }

    fn table_of_mutants(&mut self, report: &Report) {
        let rows = report.mutants.iter().filter(|mutant| !mutant.foreseen).map(|mutant| {
            let mark = outcome(mutant);
            let name = format!("{} of {}", mutant.mutant, mutant.target);
            let [name, verdict, details] = [&name, &mark.words, &expectation(mutant)].map(|cell| markdown(cell));
            format!("| {name} | {} {verdict} | {details} |\n", mark.tone.symbol())
        });
        self.list("| Mutant | Verdict | Details |\n| --- | --- | --- |\n", &rows.collect::<Vec<_>>());
    }

    /// Appends counterexamples and divergences, the worst first, each as a text that a click opens.
    fn behaviours(&mut self, report: &Report, page: &PageView) {
        let of_checks = report.properties().filter_map(|(check, property)| {
            let behaviour = BehaviourView::new(report, check, property, "")?;
            Some((Severity::of_property(property), behaviour.title.clone(), behaviour.to_string()))
        });
        let of_links = page.systems.iter().flat_map(|system| &system.links).filter_map(|link| {
            let divergence = link.divergence.as_ref()?;
            Some((Severity::of_link(link), divergence.title.clone(), divergence.to_string()))
        });
        let mut behaviours: Vec<_> = of_checks.chain(of_links).collect();
        behaviours.sort_by_key(|(severity, ..)| *severity);
        let shown = behaviours.iter().take_while(|(_, title, behaviour)| {
            // The title is the first line. A single text leaves room for others.
            let behaviour = behaviour.split_once('\n').map_or("", |(_, rest)| rest);
            let behaviour = html_block(&shortened(behaviour.trim_end(), self.most / 8, html_size));
            let title = html_line(title);
            self.push(&format!("<details><summary>{title}</summary>\n\n<pre>{behaviour}</pre>\n</details>\n\n"))
        });
        let shown = shown.count();
        if shown < behaviours.len() {
            self.leave_out(behaviours.len() - shown, "counterexamples");
        }
    }
}

/// Appends the summary to the file that GitHub names in `GITHUB_STEP_SUMMARY`. The commands of a step share the file and
/// its size limit, so the summary uses what earlier ones have left. If that is too little for a headline, nothing is
/// written: GitHub drops a file of more than 1 MiB.
///
/// # Errors
/// When the file cannot be written.
pub fn append_summary(path: &Path, report: &Report) -> Result<(), WriteError> {
    append(path, |most| summary_within(report, most))
}

/// Appends the summary that `within` returns for the number of bytes that are left.
pub(crate) fn append(path: &Path, within: impl FnOnce(usize) -> String) -> Result<(), WriteError> {
    let earlier = match std::fs::metadata(path) {
        Ok(there) if there.is_file() => std::fs::read(path).map_err(WriteError::at(path))?,
        _ => Vec::new(),
    };
    // A heading needs a line of its own.
    let gap = if earlier.is_empty() || earlier.ends_with(b"\n\n") { "" } else { "\n\n" };
    let summary = within(LARGEST_SUMMARY.saturating_sub(earlier.len() + gap.len()));
    let mut file = std::fs::OpenOptions::new().append(true).create(true).open(path).map_err(WriteError::at(path))?;
    if summary.is_empty() {
        return Ok(());
    }
    file.write_all((gap.to_owned() + &summary).as_bytes()).map_err(WriteError::at(path))
}

/// Number of errors of a step that the runner keeps as annotations (`_maxCountPerIssueType` in its `ExecutionContext`).
const MOST_ERRORS: usize = 10;
/// Number of UTF-16 code units of a message that the runner keeps (`_maxIssueMessageLength` there).
const LONGEST_MESSAGE: usize = 4_096;
/// Number of bytes of a step's summary. The runner accepts 1 MiB (`AttachmentSizeLimit`), and may still lengthen the text: it masks
/// secrets, and ends lines with two bytes on Windows.
const LARGEST_SUMMARY: usize = 1_000_000;
/// Number of bytes reserved for a note on omitted items.
const NOTE: usize = 100;

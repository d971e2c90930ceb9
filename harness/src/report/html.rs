//! HTML pages, readable without network, scripts or colour.
//!
//! The picture of a state is the exception: it embeds the exported page of a counterexample, whose script draws it.

use super::view::{Mark, PageView, Part, Section, Summary, drawings};
use super::{Report, Tone, WriteError, write_atomically};
use askama::Template;
use proofmark_vocabulary::{Message, Scene};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// The processes and scenes of a counterexample, from which a page draws its lanes and arrows.
#[derive(Clone, Debug)]
pub struct Diagram {
    /// Names of the processes.
    pub processes: Vec<String>,
    /// The messages that are in flight in the initial state.
    pub initial_messages: Vec<Message>,
    /// One scene for each step after the initial state.
    pub scenes: Vec<Scene>,
}

/// Diagrams by the IDs of their counterexamples.
pub type Diagrams = BTreeMap<String, Diagram>;

/// Returns the whole report as one page. The same report gives the same page.
///
/// # Panics
/// Never: the template is compiled in and formats only what is already text.
pub fn page(report: &Report) -> String {
    render_results(report, PageView::new(report).with_diagrams(&report.diagrams), None)
}

/// Returns the names and contents of the pages, the index first. A report on one model or system is a single page.
pub(super) fn pages(report: &Report) -> Vec<(String, String)> {
    let parts = Part::all(report);
    if parts.len() <= 1 {
        return vec![(INDEX.to_owned(), page(report))];
    }

    let mut pages = Vec::new();
    let mut summary = Summary::default();
    for part in &parts {
        let view = PageView::new(&part.report).with_diagrams(&report.diagrams);
        summary.add_counterexamples(&view, &part.file);
        pages.push((part.file.clone(), render_results(&part.report, view, Some(part.name()))));
    }

    let index = render(report, PageView::of_index(report), summary, &parts, None);
    pages.insert(0, (INDEX.to_owned(), index));
    pages
}

/// Renders a page that has the results themselves, below their summary.
fn render_results(report: &Report, view: PageView, subject: Option<&str>) -> String {
    let summary = Summary::new(report, &view);
    render(report, view.with_failures_first(), summary, &[], subject)
}

/// Renders a page: the index if it has `rows`, or the page of a part if it has a `subject`.
fn render(report: &Report, mut view: PageView, summary: Summary, rows: &[Part], subject: Option<&str>) -> String {
    // The table below the headline has these.
    view.remarks.retain(|remark| remark.tone != Tone::Good);

    let run = &report.run;
    let (systems, models) = rows.iter().partition(|part| part.system.is_some());
    let page = Page {
        view,
        summary,
        systems,
        models,
        subject,
        program: &run.program,
        version: &run.version,
        started: &run.started,
        command: &run.command,
        good: Mark { tone: Tone::Good, words: "ok, holds".into() },
        bad: Mark { tone: Tone::Bad, words: "violated".into() },
        open: Mark { tone: Tone::Open, words: "incomplete, unknown".into() },
        void: Mark { tone: Tone::Void, words: "vacuous, unmet".into() },
        expected: Mark { tone: Tone::Expected, words: "fails, as expected".into() },
        conforms: Mark { tone: Tone::Good, words: "conforms".into() },
        diverges: Mark { tone: Tone::Bad, words: "diverges".into() },
        killed: Mark { tone: Tone::Good, words: "killed".into() },
        missed: Mark { tone: Tone::Expected, words: "missed, as expected".into() },
        unforeseen: Mark { tone: Tone::Bad, words: "survived, wrong evidence".into() },
    };
    page.render().expect("every field of the page is text")
}

/// Returns the file of the page that shows a counterexample step by step.
pub(super) fn file(id: &str) -> String {
    format!("counterexample-{id}.html")
}

/// Writes `index.html` into a directory, which is created if necessary, and a file for each system, model, picture and
/// counterexample that has a page. Returns the path of `index.html`.
///
/// # Errors
/// When a file cannot be written. An older file is then unchanged.
pub fn write(directory: &Path, report: &Report) -> Result<PathBuf, WriteError> {
    for (file, page) in pages(report) {
        write_atomically(&directory.join(file), page)?;
    }
    for (file, drawing) in report.conformances.iter().flat_map(drawings) {
        write_atomically(&directory.join(file), drawing.svg())?;
    }
    for (id, page) in &report.pages {
        write_atomically(&directory.join(file(id)), page)?;
    }
    Ok(directory.join(INDEX))
}

#[derive(Template)]
#[template(path = "page.html")]
struct Page<'a> {
    view: PageView,
    summary: Summary,
    /// Rows of the index; empty on other pages.
    systems: Vec<&'a Part>,
    models: Vec<&'a Part>,
    /// Name of the system or model, if the page is a part of a larger report.
    subject: Option<&'a str>,
    program: &'a str,
    version: &'a str,
    started: &'a str,
    command: &'a str,
    good: Mark,
    bad: Mark,
    open: Mark,
    void: Mark,
    expected: Mark,
    conforms: Mark,
    diverges: Mark,
    killed: Mark,
    missed: Mark,
    unforeseen: Mark,
}

/// Maximum length of a list without failures that starts unfolded.
const MAX_UNFOLDED: usize = 12;
const INDEX: &str = "index.html";

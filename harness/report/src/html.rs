//! HTML page, readable without network, scripts or colour.

use super::view::{Mark, PageView, drawings};
use super::{Report, WriteError, write_atomically};
use askama::Template;
use std::path::{Path, PathBuf};

/// Returns the page. The same report gives the same page.
///
/// # Panics
/// Never: the template is compiled in and formats only what is already text.
pub fn page(report: &Report) -> String {
    let run = &report.run;
    let page = Page {
        view: PageView::new(report),
        program: &run.program,
        version: &run.version,
        started: &run.started,
        command: &run.command,
        good: Mark { tone: "good", words: "ok, holds".into() },
        bad: Mark { tone: "bad", words: "violated".into() },
        open: Mark { tone: "open", words: "incomplete, unknown".into() },
        void: Mark { tone: "void", words: "vacuous, unmet".into() },
        expected: Mark { tone: "expected", words: "fails, as expected".into() },
        conforms: Mark { tone: "good", words: "conforms".into() },
        diverges: Mark { tone: "bad", words: "diverges".into() },
        killed: Mark { tone: "good", words: "killed".into() },
        missed: Mark { tone: "expected", words: "missed, as expected".into() },
        unforeseen: Mark { tone: "bad", words: "survived, wrong evidence".into() },
    };
    page.render().expect("every field of the page is text")
}

/// Returns the file of the page that shows a counterexample step by step.
pub(super) fn file(id: &str) -> String {
    format!("counterexample-{id}.html")
}

/// Writes the page as `index.html` into a directory, which is created if necessary, and a file for each picture and each
/// counterexample that has a page. Returns the path of `index.html`.
///
/// # Errors
/// When a file cannot be written. An older file is then unchanged.
pub fn write(directory: &Path, report: &Report) -> Result<PathBuf, WriteError> {
    let path = directory.join("index.html");
    write_atomically(&path, page(report))?;
    for (file, drawing) in report.conformances.iter().flat_map(drawings) {
        write_atomically(&directory.join(file), drawing.svg())?;
    }
    for (id, page) in &report.pages {
        write_atomically(&directory.join(file(id)), page)?;
    }
    Ok(path)
}

#[derive(Template)]
#[template(path = "page.html")]
struct Page<'a> {
    view: PageView,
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

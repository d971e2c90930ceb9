//! Pages of the explorer that open from a file, without a server.
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! A page contains its script, its style sheet and its data. Its content security policy allows this script and this
//! style sheet only, by their hashes. The data is JSON, which browsers do not execute.
//!
//! The default feature `openapi` implements `utoipa::ToSchema` for the views, which the explorer's server needs.

mod run;
mod scene;

pub use run::{AllowedView, DifferenceView, HistoryView, RunEventView, RunExplainedView, RunInstanceView, RunView};
pub use scene::{MessageView, SceneView, fault_name};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use proofmark_conform::alignment::AlignedRun;
use proofmark_conform::outcome::Conformance;
use serde::Serialize;
use sha2::{Digest, Sha256};
use std::path::{Path, PathBuf};
use std::{fs, io};

/// Returns a page that shows the latest events of a trace, aligned with its model. `file` is the name of the trace.
///
/// # Errors
/// If the events cannot be written as JSON.
pub fn trace_page(found: &Conformance, file: &str, aligned: AlignedRun) -> serde_json::Result<String> {
    let shown = aligned.events.len();
    let is_whole = shown as u64 >= found.steps;
    let at = found.divergence.as_ref().map_or(file, |divergence| &divergence.at);
    let title = if is_whole { at.to_owned() } else { format!("{at}, last {shown} events") };
    let run = RunView::new(&found.system, &found.system, title, None, aligned);
    run_page(&run, file, None)
}

/// Returns a page that shows a run beside its model. `name` follows the system in its title. `file` is that of the
/// run's failure, if the page offers it.
///
/// # Errors
/// If the run cannot be written as JSON.
pub fn run_page(run: &RunView, name: &str, file: Option<serde_json::Value>) -> serde_json::Result<String> {
    #[derive(Serialize)]
    struct Recorded<'a> {
        run: &'a RunView,
        #[serde(skip_serializing_if = "Option::is_none")]
        file: Option<serde_json::Value>,
    }
    page(&format!("{}: {name}", run.system), &Recorded { run, file })
}

/// Writes the page of a trace that fails next to its first file, such as `queue.jsonl.html`, and returns its path. `files`
/// are the names of all its files.
///
/// # Errors
/// If the page cannot be written.
pub fn write_trace_page(found: &Conformance, first: &Path, files: &str, aligned: AlignedRun) -> io::Result<PathBuf> {
    let mut page = first.as_os_str().to_owned();
    page.push(".html");
    fs::write(&page, trace_page(found, files, aligned)?)?;
    Ok(page.into())
}

/// Returns a page with this title and data. `harness/explore/page/src/recorded.ts` has the types of the data.
///
/// # Errors
/// If the data cannot be written as JSON.
pub fn page(title: &str, recorded: &impl Serialize) -> serde_json::Result<String> {
    // In a script element, only the end tag has a meaning.
    let json = serde_json::to_string(recorded)?.replace('<', "\\u003c");
    let script = SCRIPT.replace("</script", "<\\/script");
    let style = STYLE.replace("</style", "<\\/style");
    let hash = |text: &str| STANDARD.encode(Sha256::digest(text));
    let policy = format!(
        "default-src 'none'; script-src 'sha256-{}'; style-src 'sha256-{}'; img-src data: blob:",
        hash(&script),
        hash(&style)
    );
    Ok(format!(
        "<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n\
         <meta http-equiv=\"Content-Security-Policy\" content=\"{policy}\">\n\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n<title>{}</title>\n\
         <style>{style}</style>\n</head>\n<body>\n<div id=\"app\"></div>\n\
         <script type=\"application/json\" id=\"recorded\">{json}</script>\n<script>{script}</script>\n</body>\n</html>\n",
        escaped(title)
    ))
}

fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

/// The built page: `npm run build` in `harness/explore/page` writes it.
const SCRIPT: &str = include_str!("../dist/export.js");
const STYLE: &str = include_str!("../dist/export.css");

#[cfg(test)]
mod tests {
    use super::page;

    #[test]
    fn neither_title_nor_data_can_end_its_element() {
        let page = page("</title><script>&", &["</script><script>alert(1)</script>"]).unwrap();
        assert!(page.contains("<title>&lt;/title&gt;&lt;script&gt;&amp;</title>"), "{page}");
        assert!(page.contains(r#"["\u003c/script>\u003cscript>alert(1)\u003c/script>"]"#), "{page}");
    }
}

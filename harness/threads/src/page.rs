//! The page of a failure: a lane for each thread, beside the code at which they switch.

use crate::failure::{Failure, Kind};
use crate::test::Test;
use crate::timeline::{Content, Row, Site, Timeline};
use proofmark_base::panic_text::line_in;
use proofmark_base::quotes::around;
use proofmark_base::repeat::Repeat;
use proofmark_engine::internal::page::{Page, Place, Scene, Section, Step};
use std::collections::BTreeMap;

pub(crate) fn of(test: &Test, name: &str, scenario: &str, failure: &Failure) -> Page {
    let (first_line, explanation) = failure.text.split_once('\n').unwrap_or((&failure.text, ""));
    let panic = failure.evidence.place.as_deref().and_then(line_in);
    let mut page = Page {
        tool: "Threads",
        title: name.to_owned(),
        rule: format!("The object {}: {first_line}", failure.kind.verdict()),
        explanation: explanation.to_owned(),
        stated: panic.map(|(file, line)| Place { file: file.to_owned(), line: Some(line) }),
        steps: vec![Step { action: "the object is created".to_owned(), ..Step::default() }],
        output: failure.evidence.output.clone(),
        repeat: Repeat { alias: test.explorer.alias },
        ..Page::default()
    };

    if let Some(timeline) = &failure.evidence.timeline {
        add_lanes(&mut page, timeline, failure);
        page.sections = code_sections(&timeline.places);
        page.notes.clone_from(&timeline.warnings);
        if timeline.rows.iter().any(|row| row.content == Content::Planned) {
            page.notes.push("The process has died, so these are the planned calls, and their order is unknown.".into());
        }
        page.notes.extend(test.explorer.legend.map(str::to_owned));
    }
    page.notes.push(format!("The scenario `{scenario}` ran {}.", test.explorer.place));
    page
}

fn add_lanes(page: &mut Page, timeline: &Timeline, failure: &Failure) {
    let lanes = timeline.lanes();
    page.lanes = lanes.iter().map(|&thread| timeline.title(thread)).collect();

    let mut starts = BTreeMap::new();
    for row in &timeline.rows {
        let scene = Scene { process: lanes.iter().position(|&thread| thread == row.thread), ..Scene::default() };
        let mut step = Step { action: row.text.clone(), scene, mark: mark(row, failure), ..Step::default() };
        match row.content {
            Content::Start(call) => _ = starts.insert(call, page.steps.len()),
            Content::End(call) => step.invoked_at = starts.remove(&call),
            Content::Unfinished(_) | Content::Planned | Content::Detail => {}
        }
        if step.mark.is_some() && failure.kind == Kind::NotLinearizable {
            page.failing = Some(page.steps.len());
        }
        page.steps.push(step);
    }
}

/// Returns the words that single out a call to which the failure is due.
fn mark(row: &Row, failure: &Failure) -> Option<String> {
    match row.content {
        Content::End(call) | Content::Unfinished(call) if failure.evidence.blamed.contains_key(&call) => {
            failure.evidence.blamed.get(&call).cloned()
        }
        Content::Unfinished(_) if failure.kind == Kind::Deadlock => Some("blocks for ever".to_owned()),
        _ => None,
    }
}

/// Returns the lines before each place, for the files that can be read, and then the list of the places.
fn code_sections(places: &[Site]) -> Vec<Section> {
    let mut files: BTreeMap<&str, BTreeMap<usize, String>> = BTreeMap::new();
    for (number, place) in (1..).zip(places) {
        if let Some((file, line)) = &place.line {
            let labels = files.entry(file).or_default().entry(*line).or_default();
            labels.push_str(&["[", &number.to_string(), "]"].concat());
        }
    }

    let quote = |(file, labels): (&&str, _)| {
        let title = format!("Switches in {}", file.trim_start_matches("./"));
        Some(Section { title, text: around(file, labels, LINES_BEFORE)? })
    };
    let mut sections: Vec<_> = files.iter().filter_map(quote).collect();
    if !places.is_empty() {
        let lines: Vec<_> = (1..).zip(places).map(|(number, place)| format!("[{number}] {}", place.text)).collect();
        sections.push(Section { title: "Places".to_owned(), text: lines.join("\n") });
    }
    sections
}

const LINES_BEFORE: usize = 8;

//! The page of a failure: a lane for each thread, beside the code at which they switch.

use crate::protocol::{Failure, Kind};
use crate::test::Test;
use crate::timeline::{Content, Row, Timeline};
use proofmark_base::panic_text::line_in;
use proofmark_base::repeat::Repeat;
use proofmark_engine::internal::page::{Page, Place, Scene, Section, Step, read_source};
use std::collections::{BTreeMap, BTreeSet};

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
fn code_sections(places: &[String]) -> Vec<Section> {
    let mut files: BTreeMap<&str, BTreeMap<usize, String>> = BTreeMap::new();
    for (number, place) in (1..).zip(places) {
        if let Some((file, line)) = source_line(place) {
            let labels = files.entry(file).or_default().entry(line).or_default();
            labels.push_str(&["[", &number.to_string(), "]"].concat());
        }
    }

    let mut sections: Vec<_> = files.iter().filter_map(|(file, labels)| excerpt(file, labels)).collect();
    if !places.is_empty() {
        let lines: Vec<_> = (1..).zip(places).map(|(number, place)| format!("[{number}] {place}")).collect();
        sections.push(Section { title: "Places".to_owned(), text: lines.join("\n") });
    }
    sections
}

/// Returns the first file and line in a text such as `` `lock` in FUNCTION at FILE:LINE:COLUMN, called by … ``.
fn source_line(place: &str) -> Option<(&str, usize)> {
    let (_, rest) = place.lines().next()?.split_once(" at ")?;
    line_in(rest.split(", called by ").next()?)
}

/// Returns the numbered lines around those that have labels.
fn excerpt(file: &str, labels: &BTreeMap<usize, String>) -> Option<Section> {
    let source = read_source(file)?;
    let lines: Vec<_> = source.lines().collect();

    let mut shown = BTreeSet::new();
    for &line in labels.keys().filter(|line| (1..=lines.len()).contains(line)) {
        let earliest = line.saturating_sub(LINES_BEFORE).max(1);
        let start_of_function = (earliest..=line).rfind(|number| lines[number - 1].contains("fn "));
        shown.extend(start_of_function.unwrap_or(earliest)..=(line + LINES_AFTER).min(lines.len()));
    }

    let code = || shown.iter().map(|number| lines[number - 1]).filter(|line| !line.trim().is_empty());
    let margin = code().map(|line| line.len() - line.trim_start_matches([' ', '\t']).len()).min()?;
    let width = labels.values().map(String::len).max().unwrap_or(0);
    let mut text = Vec::new();
    for &number in &shown {
        if !text.is_empty() && !shown.contains(&(number - 1)) {
            text.push("…".to_owned());
        }
        let label = labels.get(&number).map_or("", String::as_str);
        text.push(format!("{label:width$} {number:>3}  {}", lines[number - 1].get(margin..).unwrap_or_default()));
    }
    Some(Section { title: format!("Switches in {}", file.trim_start_matches("./")), text: text.join("\n") })
}

const LINES_BEFORE: usize = 8;
const LINES_AFTER: usize = 2;

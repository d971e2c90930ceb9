//! The page of a failure: a lane for each node, with the messages between them.

mod messages;

use crate::nodes::report;
use crate::nodes::run::Failed;
use crate::nodes::shrink::Shrunk;
use crate::nodes::story::{Entry, Told};
use crate::nodes::test::Test;
use proofmark_base::panic_text::line_in;
use proofmark_check::text::{abridge, plural};
use proofmark_engine::internal::page::{Page, Place, Section, Step};
use std::collections::BTreeMap;
use std::ops::Range;

pub(crate) fn of(test: &Test, shrunk: &Shrunk) -> Page {
    let failed = &shrunk.failed;
    let headline = failed.failure.headline();
    let (rule, explanation) = headline.split_once('\n').unwrap_or((&headline, ""));
    let told = failed.story();

    let mut notes = report::advice(test, shrunk);
    if told.undelivered > 0 {
        let messages = plural(told.undelivered, "message that never arrives is", "messages that never arrive are");
        notes.push(format!("{messages} not drawn."));
    }
    let short_texts = messages::shorten(&told.contents);
    if !short_texts.is_empty() {
        notes.push(
            "Messages are shown without their addresses and the fields that are always 0 or empty. The report \
             shows them in full."
                .to_owned(),
        );
    }
    notes.push(format!("The `run_seed` is {}.", failed.trace.setup.seed));

    let mut sections = Vec::new();
    if let Some(description) = &failed.description
        && !description.nodes.is_empty()
    {
        sections.push(Section { title: "At the end".to_owned(), text: description.nodes.join("\n") });
    }

    Page {
        tool: "Nodes",
        title: test.name.clone().unwrap_or_else(|| "nodes".to_owned()),
        rule: abridge(rule, MAX_RULE),
        explanation: explanation.to_owned(),
        stated: stated(test, failed),
        lanes: (0..failed.trace.setup.servers + test.clients).map(name).collect(),
        steps: steps(&told, &omitted(failed, &told), &short_texts),
        sections,
        notes,
        ..Page::default()
    }
}

/// Returns the entries that a page and a saved file leave out: the middle of a recovery without an end, or that of a
/// very long run.
pub(crate) fn omitted(failed: &Failed, told: &Told) -> Range<usize> {
    let end = told.entries.len();
    match told.recovery {
        Some(start) if failed.failure.is_endless() && start + LONG_RECOVERY < end && start < MAX_STEPS => {
            start + SHOWN_OF_RECOVERY..end - SHOWN_OF_RECOVERY
        }
        _ if end > MAX_STEPS + 1 => MAX_STEPS / 2..end - MAX_STEPS / 2,
        _ => 0..0,
    }
}

/// Returns the text that stands for omitted entries.
pub(crate) fn gap(omitted: &Range<usize>) -> String {
    format!("({})", plural(omitted.len(), "more event", "more events"))
}

fn steps(told: &Told, omitted: &Range<usize>, short_texts: &BTreeMap<&str, String>) -> Vec<Step> {
    let mut steps = Vec::new();
    for (index, entry) in told.entries.iter().enumerate() {
        if !omitted.contains(&index) {
            steps.push(step(entry, told.recovery == Some(index), short_texts));
        } else if index == omitted.start {
            steps.push(Step { action: gap(omitted), ..Step::default() });
        }
    }
    steps
}

fn step(entry: &Entry, begins_recovery: bool, short_texts: &BTreeMap<&str, String>) -> Step {
    let mut action = entry.text.clone();
    let mut scene = entry.scene.clone();
    for message in scene.sent.iter_mut().chain(&mut scene.received).chain(&mut scene.lost) {
        if let Some(short) = short_texts.get(message.text.as_str()) {
            action = action.replace(&message.text, short);
            message.text.clone_from(short);
        }
    }

    // The lane already names the node.
    let subject = scene.process.map_or_default(|node| name(node) + " ");
    let mut marks: Vec<_> = entry.results.iter().map(|text| text.strip_prefix(&subject).unwrap_or(text)).collect();
    if begins_recovery {
        marks.insert(0, "the faults have ended");
    }
    let mark = if marks.is_empty() { None } else { Some(marks.join("; ")) };
    Step { action, scene, mark, ..Step::default() }
}

/// Returns the place of a panic, or that of a rule of the user's own.
fn stated(test: &Test, failed: &Failed) -> Option<Place> {
    let failure = &failed.failure;
    if let Some(place) = &failure.place {
        return line_in(place).map(|(file, line)| Place { file: file.to_owned(), line: Some(line) });
    }

    let place = test.specifications.iter().find(|specification| specification.name == failure.rule)?.place?;
    Some(Place { file: place.file().to_owned(), line: Some(place.line() as usize) })
}

fn name(node: usize) -> String {
    format!("node {node}")
}

const MAX_RULE: usize = 400;
const MAX_STEPS: usize = 4_000;
/// Number of entries from which a recovery without an end is cut, and of those that stay at each of its ends.
const LONG_RECOVERY: usize = 80;
const SHOWN_OF_RECOVERY: usize = 8;

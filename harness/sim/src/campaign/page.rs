//! The page of a run: its report, and a timeline with a lane for each host and a row for each event.

use crate::campaign::run::Run;
use crate::kernel::event::{Event, EventKind, Status};
use askama::Template;
use proofmark_history::Outcome;
use proofmark_history::timeline::{self, Arrow, Axis, Delivery, Mark, Moment, Span, Step, Style, Timeline};
use std::collections::BTreeMap;
use std::ops::Range;

/// Returns a page that needs no script and no network. `history` is the file name of the history's page.
pub(crate) fn html(run: &Run, report: &str, history: &str) -> askama::Result<String> {
    let focus = run.focus().unwrap_or(0);
    let shown = focus.saturating_sub(EVENTS_BEFORE)..run.events.len().min(focus + EVENTS_AFTER);
    let axis = Axis::Steps {
        first: shown.start as Moment,
        steps: shown.clone().map(|index| step(run, index)).collect(),
        arrows: shown.clone().filter_map(|index| arrow(run, index)).collect(),
    };
    let timeline = Timeline {
        lanes: run.hosts.clone(),
        spans: spans(run, &shown),
        violation: run.failure.as_ref().map(|_| (focus as Moment, "the violation")),
        ..Timeline::new("The events of the run", axis)
    };
    let sections = Sections { history, total: run.events.len(), focus, shown, timeline };
    Ok(timeline::run_page(report, run.failure.is_some(), &sections.render()?))
}

#[derive(Template)]
#[template(path = "run.html")]
struct Sections<'a> {
    history: &'a str,
    total: usize,
    focus: usize,
    shown: Range<usize>,
    timeline: Timeline,
}

fn step(run: &Run, index: usize) -> Step {
    let event = &run.events[index];
    let is_failure = run.failure.as_ref().is_some_and(|failure| failure.event == Some(index));
    let style = match &event.kind {
        EventKind::Record(_) if is_failure => Style::Involved(Outcome::Ok),
        EventKind::Invoke { operation, .. } | EventKind::Complete { operation, .. } => style_of(run, *operation),
        EventKind::Send { .. } | EventKind::Receive { .. } => Style::Muted,
        EventKind::Disk { .. } | EventKind::Note(_) | EventKind::Step(_) | EventKind::Record(_) => Style::Plain,
        _ => Style::Fault,
    };
    let mark = match event.kind {
        EventKind::Server(Status::Running) => Mark::Restart,
        EventKind::Server(Status::Killed | Status::Exited | Status::Crashed) => Mark::Crash,
        _ => Mark::Step,
    };
    Step { time: format!("{} ms", event.time_ms), lane: event.host, mark, style, text: event.text(run) }
}

/// Returns the message that an event receives or loses.
fn arrow(run: &Run, index: usize) -> Option<Arrow> {
    let (send, delivery) = match run.events[index].kind {
        EventKind::Receive { send } => (send, Delivery::Received),
        EventKind::Lose { send } => (send, Delivery::Lost),
        _ => return None,
    };
    let during = send as Moment..index as Moment;
    Some(Arrow { from: run.events[send].host?, to: run.events[index].host?, during, delivery, tooltip: String::new() })
}

/// Returns a span for each fault on each of its hosts, and then one for each operation, if they reach these events.
fn spans(run: &Run, shown: &Range<usize>) -> Vec<Span> {
    let mut fault_ends = BTreeMap::new();
    let mut completions = BTreeMap::new();
    for (moment, event) in (0..).zip(&run.events) {
        match event.kind {
            EventKind::FaultEnds(fault) => _ = fault_ends.insert(fault, moment),
            EventKind::Complete { operation, .. } => _ = completions.insert(operation, moment),
            _ => {}
        }
    }
    let mut spans = Vec::new();
    for (start, Event { host, kind, .. }) in (0..).zip(&run.events[..shown.end]) {
        let mut add = |lane, end, style, tooltip| {
            spans.push(Span { lane, during: start..end, style, label: String::new(), tooltip });
        };
        if let EventKind::FaultStarts(index) = kind {
            let fault = run.actual_fault(*index);
            let unended = if fault.kind.has_duration() { Moment::MAX } else { start };
            for lane in (0..run.hosts.len()).filter(|&lane| fault.hosts.contains(&run.hosts[lane])) {
                add(lane, *fault_ends.get(index).unwrap_or(&unended), Style::Fault, fault.to_string());
            }
        } else if let (EventKind::Invoke { operation: index, .. }, Some(lane)) = (kind, *host) {
            let end = *completions.get(index).unwrap_or(&Moment::MAX);
            if end < shown.start as Moment {
                continue;
            }
            let operation = run.operation(*index);
            let tooltip = format!("operation {}, {}: {operation}", index + 1, operation.outcome().name());
            add(lane, end, style_of(run, *index), tooltip);
        }
    }
    spans.sort_by_key(|span| span.style != Style::Fault);
    spans
}

fn style_of(run: &Run, operation: usize) -> Style {
    let outcome = run.operation(operation).outcome();
    if run.is_involved(operation) { Style::Involved(outcome) } else { Style::Operation(outcome) }
}

const EVENTS_BEFORE: usize = 10_000;
const EVENTS_AFTER: usize = 200;

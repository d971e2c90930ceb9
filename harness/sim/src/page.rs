//! Draws a run as a sequence diagram, with a column for each host and a row for each event.

use crate::event::EventKind;
use crate::run::Run;
use askama::Template;
use proofmark_history::Outcome;
use std::collections::BTreeMap;
use std::ops::Range;

/// Returns a page that needs no script and no network. `history` is the file name of the history's page.
pub(crate) fn html(run: &Run, report: &str, history: &str) -> askama::Result<String> {
    let focus = run.focus().unwrap_or(0);
    let shown = focus.saturating_sub(EVENTS_BEFORE)..run.events.len().min(focus + EVENTS_AFTER);
    let (title, report) = report.split_once('\n').unwrap_or((report, ""));
    let mut page = Page {
        title,
        report,
        history,
        hosts: &run.hosts,
        total: run.events.len(),
        column: (run.hosts.iter().map(|name| name.chars().count()).max().unwrap_or(0) * 8 + 8).max(72),
        focus,
        shown,
        rows: Vec::new(),
        arrows: Vec::new(),
        bars: Vec::new(),
    };
    page.add_events(run);
    page.add_bars(run);
    page.render()
}

#[derive(Template)]
#[template(path = "run.html")]
struct Page<'a> {
    title: &'a str,
    report: &'a str,
    history: &'a str,
    hosts: &'a [String],
    total: usize,
    /// The width of a host's column.
    column: usize,
    focus: usize,
    shown: Range<usize>,
    rows: Vec<Row>,
    arrows: Vec<Arrow>,
    bars: Vec<Bar>,
}

struct Row {
    index: usize,
    time_ms: u64,
    host: Option<usize>,
    text: String,
    class: &'static str,
}

/// A message, from the host and index of one event to those of another.
struct Arrow {
    from: (usize, usize),
    to: (usize, usize),
    is_lost: bool,
}

/// An operation or a fault on a host.
struct Bar {
    host: usize,
    events: Range<usize>,
    width: usize,
    class: &'static str,
    text: String,
}

impl Page<'_> {
    fn add_events(&mut self, run: &Run) {
        for (index, event) in self.shown.clone().zip(&run.events[self.shown.clone()]) {
            let class = match &event.kind {
                EventKind::Record(_) if run.failure.as_ref().is_some_and(|it| it.event == Some(index)) => "involved",
                EventKind::Invoke { operation, .. } | EventKind::Complete { operation, .. } => {
                    if run.is_involved(*operation) { "involved" } else { "operation" }
                }
                EventKind::Send { .. } | EventKind::Receive { .. } => "message",
                EventKind::Disk { .. } | EventKind::Note(_) | EventKind::Step(_) | EventKind::Record(_) => "local",
                _ => "fault",
            };
            self.rows.push(Row { index, time_ms: event.time_ms, host: event.host, text: event.text(run), class });
            if let EventKind::Receive { send } | EventKind::Lose { send } = event.kind
                && let Some((from, to)) = run.events[send].host.zip(event.host)
            {
                let is_lost = matches!(event.kind, EventKind::Lose { .. });
                self.arrows.push(Arrow { from: (from, send), to: (to, index), is_lost });
            }
        }
    }

    fn add_bars(&mut self, run: &Run) {
        let (mut faults, mut operations) = (BTreeMap::new(), BTreeMap::new());
        for (index, event) in run.events.iter().enumerate() {
            match event.kind {
                EventKind::FaultStarts(fault) => {
                    let end = if run.plan.faults[fault].kind.has_duration() { self.total } else { index };
                    faults.insert(fault, index..end);
                }
                EventKind::FaultEnds(fault) => _ = faults.entry(fault).and_modify(|events| events.end = index),
                EventKind::Invoke { operation, .. } => {
                    operations.insert(operation, (event.host, index..self.total));
                }
                EventKind::Complete { operation, .. } => {
                    operations.entry(operation).and_modify(|it| it.1.end = index);
                }
                _ => {}
            }
        }
        for (fault, events) in faults {
            let fault = &run.plan.faults[fault];
            for host in (0..run.hosts.len()).filter(|&host| fault.hosts.contains(&run.hosts[host])) {
                let (events, text) = (events.clone(), fault.to_string());
                self.bars.push(Bar { host, events, width: self.column - 16, class: "fault", text });
            }
        }
        for (index, (host, events)) in operations {
            let operation = run.operation(index);
            let class = match operation.outcome() {
                _ if run.is_involved(index) => "involved",
                Outcome::Ok => "operation",
                _ => "unfinished",
            };
            let text = format!("operation {}, {}: {operation}", index + 1, operation.outcome().name());
            self.bars.extend(host.map(|host| Bar { host, events, width: 12, class, text }));
        }
        self.bars.retain(|bar| bar.events.end >= self.shown.start && bar.events.start < self.shown.end);
    }

    /// Returns the middle of a host's column.
    #[expect(clippy::trivially_copy_pass_by_ref, reason = "the template passes references")]
    fn x(&self, host: &usize) -> usize {
        TIME_WIDTH + host * self.column + self.column / 2
    }

    /// Returns the middle of an event's row. Events that are not shown lie at the edges.
    #[expect(clippy::trivially_copy_pass_by_ref, reason = "the template passes references")]
    fn y(&self, event: &usize) -> usize {
        ((event + 1).clamp(self.shown.start, self.shown.end + 1) - self.shown.start) * ROW_HEIGHT
    }

    fn text_x(&self) -> usize {
        TIME_WIDTH + self.hosts.len() * self.column + 8
    }

    fn width(&self) -> usize {
        self.text_x() + 8 * self.rows.iter().map(|row| row.text.chars().count()).max().unwrap_or(0)
    }
}

const EVENTS_BEFORE: usize = 10_000;
const EVENTS_AFTER: usize = 200;
const TIME_WIDTH: usize = 80;
const ROW_HEIGHT: usize = 18;

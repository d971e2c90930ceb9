//! Draws a run as one HTML page. Its size does not depend on the number of operations.

use crate::record::Record;
use crate::report::{LISTED_ERRORS, Report, describe, printable};
use crate::verdict::{self, Finding, OUTCOMES, outcome_index, seconds, span};
use askama::Template;
use proofmark_scenario::{Fault, FaultKind};
use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::time::Duration;

pub(crate) fn html(report: &Report) -> String {
    let (record, text) = (&report.record, report.to_string());
    let (title, text) = text.split_once('\n').unwrap_or((&text, ""));
    let finding = report.findings.first();
    let focus = finding.and_then(|it| it.at);
    let shown = finding.filter(|it| !it.operations.is_empty());
    let checked = record.checked.as_ref().ok().filter(|_| record.history.operations().len() <= EMBEDDED_OPERATIONS);
    let time = |time: Option<Duration>| time.map_or("none".to_owned(), seconds);
    let faults = record.faults.iter().take(MOST_FAULTS).map(|it| {
        let [outage, recovery] = [report.availability.outage(it.start, it.end), report.availability.recovery(it.end)];
        let text = format!("{}{}", describe(&it.fault), if it.had_effect { "" } else { " (no effect)" });
        (text, [Some(it.start), Some(it.end), outage, recovery].map(time))
    });
    let page = Page {
        title,
        text,
        verdict: report.verdict().name(),
        violation: shown.map(|finding| violation(report, finding)),
        overview: overview(record, focus),
        history: shown.and(checked).map(|it| proofmark_history::page::html("the history", &record.history, it)),
        faults: faults.collect(),
        more_faults: record.faults.len().saturating_sub(MOST_FAULTS),
        errors: report.errors().iter().take(LISTED_ERRORS).map(|&(error, count)| (printable(error), count)).collect(),
        logs: logs(record, focus),
        focus: focus.map(seconds),
    };
    page.render().expect("every part of the page is text or a number")
}

#[derive(Template)]
#[template(path = "run.html")]
struct Page<'a> {
    title: &'a str,
    text: &'a str,
    verdict: &'static str,
    violation: Option<Chart>,
    overview: Chart,
    /// The page of the history, with its explanation and its timeline.
    history: Option<String>,
    /// Each fault with its start, its end, its outage and its time to recover.
    faults: Vec<(String, [String; 4])>,
    more_faults: usize,
    errors: Vec<(String, usize)>,
    logs: Vec<Excerpt<'a>>,
    focus: Option<String>,
}

/// A drawing with time from left to right. It grows downwards.
struct Chart {
    start: Duration,
    end: Duration,
    height: usize,
    shapes: Vec<Shape>,
    labels: Vec<Label>,
}

struct Shape {
    class: &'static str,
    path: String,
    tooltip: String,
}

struct Label {
    class: &'static str,
    x: usize,
    y: usize,
    text: String,
}

/// The lines of a host's log before and after the violation, each with its time.
struct Excerpt<'a> {
    host: &'a str,
    total: u64,
    before: Vec<(String, String)>,
    after: Vec<(String, String)>,
}

/// Draws the latencies, the rate of each outcome, and the faults.
fn overview(record: &Record, focus: Option<Duration>) -> Chart {
    let operations = record.history.operations();
    let ends = operations.iter().map(span).map(|(start, end)| end.unwrap_or(start));
    let start = operations.first().map_or(Duration::ZERO, |it| span(it).0);
    let mut chart =
        Chart::new(start, ends.chain(record.faults.iter().map(|it| it.end)).chain(focus).max().unwrap_or(start));
    let (floor, mut dots) = (chart.height + 5 * DECADE, OUTCOMES.map(|_| BTreeSet::new()));
    let mut columns = vec![[0_usize; 3]; WIDTH / COLUMN + 1];
    for operation in operations {
        let ((start, end), outcome) = (span(operation), outcome_index(operation));
        columns[(chart.x(start) - LEFT) / COLUMN][outcome] += 1;
        let decades = end.map(|end| (end.saturating_sub(start).as_secs_f64() * 1e4).log10().clamp(0.0, 5.0));
        // Dots that would cover each other are drawn once.
        dots[outcome].extend(decades.map(|it| (chart.x(start) / 3 * 3, floor - pixels(it * DECADE as f64) / 3 * 3)));
    }
    for (decade, text) in ["0.1 ms", "1 ms", "10 ms", "100 ms", "1 s", "latency 10 s"].into_iter().enumerate() {
        chart.level(floor - decade * DECADE, text.to_owned());
    }
    let (base, most) = (floor + 24 + RATES, columns.iter().map(|it| it.iter().sum()).max().unwrap_or(0).max(1));
    let per_second = (most * WIDTH / COLUMN) as f64 / chart.length().as_secs_f64();
    chart.level(base - RATES, format!("{per_second:.0} per second"));
    chart.level(base, "0".to_owned());
    for (outcome, dots) in dots.iter().enumerate() {
        let mut path = String::new();
        for (x, y) in dots {
            _ = write!(path, "M{x} {y}h2v2h-2z");
        }
        for (column, counts) in columns.iter().enumerate().filter(|(_, counts)| counts[outcome] > 0) {
            let [low, high] = [outcome, outcome + 1].map(|end| counts[..end].iter().sum::<usize>() * RATES / most);
            path += &rectangle(LEFT + column * COLUMN, base - high, COLUMN - 1, (high - low).max(1));
        }
        chart.shape(OUTCOMES[outcome].name(), path, String::new());
    }
    chart.height = base + 12;
    chart.finish(record, focus)
}

/// Draws the operations of a violation with a lane for each, or for each holder of a lock.
fn violation(report: &Report, finding: &Finding) -> Chart {
    let operations = report.history().operations();
    let shown = &finding.operations[..finding.operations.len().min(MOST_LANES)];
    let start = shown.iter().map(|&index| span(&operations[index]).0).min().unwrap_or_default();
    let end = finding.at.unwrap_or(start);
    let margin = end.saturating_sub(start) / 12;
    let mut chart = Chart::new(start.saturating_sub(margin), end + margin);
    let client = |index: usize| operations[index].input().get("client");
    let mut beliefs = Vec::new();
    for &index in shown.iter().filter(|&&index| operations[index].function() != "hold") {
        let (operation, top) = (&operations[index], chart.height);
        let (invoked, completed) = span(operation);
        let hold = shown.iter().copied().find(|&it| operations[it].function() == "hold" && client(it) == client(index));
        let mut text = format!("{}: {operation}", report.history().label(index));
        if let Some((hold, granted)) = hold.zip(completed) {
            let confirmed = span(&operations[hold]).0;
            text = format!("holds the lock from {} to {}", seconds(granted), seconds(confirmed));
            chart.bar("holder", (granted, confirmed), (top + 18, 16), text.clone());
            beliefs.push((granted, confirmed));
        }
        let (name, node) = report.record.client(index);
        chart.label("name", LEFT - 8, top + if node.is_some() { 24 } else { 30 }, name.to_owned());
        if let Some(node) = node {
            chart.label("name", LEFT - 8, top + 36, format!("at {node}"));
        }
        for index in [index].into_iter().chain(hold) {
            let (invoked, completed) = span(&operations[index]);
            let class = operations[index].outcome().name();
            chart.bar(class, (invoked, completed.unwrap_or(chart.end)), (top + 18, 16), report.operation(index));
        }
        let x = chart.x(invoked).min((LEFT + WIDTH).saturating_sub(7 * text.chars().count())).max(LEFT);
        chart.label("caption", x, top + 12, text);
        chart.height += 44;
    }
    if let [one, other] = beliefs[..] {
        let both = (one.0.max(other.0), one.1.min(other.1));
        chart.label("name alarm", LEFT - 8, chart.height + 12, "two holders".to_owned());
        chart.bar(
            "overlap",
            both,
            (chart.height, 16),
            format!("for at least {}", seconds(both.1.saturating_sub(both.0))),
        );
        chart.height += 28;
    }
    chart.finish(&report.record, None)
}

impl Chart {
    fn new(start: Duration, end: Duration) -> Self {
        Self { start, end: end.max(start + Duration::from_millis(1)), height: 12, shapes: vec![], labels: vec![] }
    }

    fn length(&self) -> Duration {
        self.end.saturating_sub(self.start)
    }

    fn x(&self, time: Duration) -> usize {
        LEFT + pixels(time.min(self.end).saturating_sub(self.start).div_duration_f64(self.length()) * WIDTH as f64)
    }

    fn shape(&mut self, class: &'static str, path: String, tooltip: String) {
        self.shapes.push(Shape { class, path, tooltip });
    }

    fn label(&mut self, class: &'static str, x: usize, y: usize, text: String) {
        self.labels.push(Label { class, x, y, text });
    }

    fn level(&mut self, y: usize, text: String) {
        self.shape("grid", format!("M{LEFT} {y}h{WIDTH}"), String::new());
        self.label("name", LEFT - 8, y + 4, text);
    }

    fn bar(&mut self, class: &'static str, times: (Duration, Duration), (top, height): (usize, usize), text: String) {
        let (from, to) = (self.x(times.0), self.x(times.1));
        self.shape(class, rectangle(from, top, to.saturating_sub(from).max(3), height), text);
    }

    /// Adds a row for each kind of fault, a shade behind the rest for each fault, and the axis.
    fn finish(mut self, record: &Record, focus: Option<Duration>) -> Self {
        let faults = record.faults.iter().filter(|it| it.start <= self.end && it.end >= self.start);
        let faults: Vec<_> = faults.take(MOST_FAULTS).collect();
        let (front, top) = (std::mem::take(&mut self.shapes), self.height);
        for kind in faults.iter().map(|it| verdict::kind(&it.fault)).collect::<BTreeSet<_>>() {
            for fault in faults.iter().filter(|it| verdict::kind(&it.fault) == kind) {
                let (times, class) = ((fault.start, fault.end), if fault.had_effect { "fault" } else { "idle" });
                let hosts = victims(&fault.fault);
                self.bar("shade", times, (4, top - 4), describe(&fault.fault));
                self.bar(class, times, (self.height, 16), describe(&fault.fault));
                if self.x(fault.end) >= self.x(fault.start) + 7 * hosts.chars().count() + 8 {
                    self.label("caption", self.x(fault.start) + 4, self.height + 12, hosts);
                }
            }
            self.label("name", LEFT - 8, self.height + 12, kind);
            self.height += 20;
        }
        let steps = (0..9).flat_map(|power| [1, 2, 5].map(|digit| digit * 10_u64.pow(power)));
        let step =
            steps.into_iter().find(|&step| u128::from(step) * 10 >= self.length().as_millis()).unwrap_or(u64::MAX);
        for tick in (self.start.as_micros() as u64).div_ceil(1_000).div_ceil(step)..=self.end.as_millis() as u64 / step
        {
            let time = Duration::from_millis(tick * step);
            self.shape("grid", format!("M{} 4V{}", self.x(time), self.height + 4), String::new());
            self.label("tick", self.x(time), self.height + 18, format!("{} s", (tick * step) as f64 / 1e3));
        }
        self.shapes.extend(front);
        if let Some(focus) = focus {
            self.shape("focus", format!("M{} 0V{}", self.x(focus), self.height + 4), "the violation".to_owned());
        }
        self.height += 26;
        self
    }
}

/// Returns the lines of each log around the violation, or the last ones if there is none.
fn logs(record: &Record, focus: Option<Duration>) -> Vec<Excerpt<'_>> {
    let excerpts = record.logs.iter().filter(|log| !log.lines.is_empty()).map(|log| {
        let (before, after) = log.lines.split_at(log.lines.partition_point(|it| focus.is_none_or(|at| it.0 <= at)));
        let line = |(at, text): &(Duration, String)| (seconds(*at), printable(text));
        Excerpt {
            host: &log.host,
            total: log.lines.len() as u64 + log.omitted,
            before: before[before.len().saturating_sub(LINES_BEFORE)..].iter().map(line).collect(),
            after: after.iter().take(LINES_AFTER).map(line).collect(),
        }
    });
    excerpts.collect()
}

/// Returns the hosts of a fault, or its smaller side.
fn victims(Fault { kind, hosts, peers, .. }: &Fault) -> String {
    let (side, direction) = if (1..hosts.len()).contains(&peers.len()) { (peers, "to ") } else { (hosts, "from ") };
    format!("{}{}", if *kind == FaultKind::OneWayPartition { direction } else { "" }, side.join(", "))
}

fn rectangle(x: usize, y: usize, width: usize, height: usize) -> String {
    format!("M{x} {y}h{width}v{height}h-{width}z")
}

#[expect(clippy::cast_sign_loss, reason = "lengths are not negative")]
fn pixels(length: f64) -> usize {
    length as usize
}

/// The width of the names left of a chart.
const LEFT: usize = 140;
const WIDTH: usize = 900;
/// The height of a factor of ten in latency.
const DECADE: usize = 36;
/// The height of the chart of rates, and the width of each column in it.
const RATES: usize = 80;
const COLUMN: usize = 6;
const MOST_LANES: usize = 24;
const MOST_FAULTS: usize = 500;
/// Largest number of operations for which the page includes that of the history, which lists them all.
const EMBEDDED_OPERATIONS: usize = 10_000;
const LINES_BEFORE: usize = 60;
const LINES_AFTER: usize = 15;

//! The page of a run. Its size does not depend on the number of operations.

mod logs;

use crate::record::{self, OUTCOMES, Record, seconds, span};
use crate::report::{LISTED_ERRORS, Report, describe, first_losses, printable};
use crate::verdict::Finding;
use askama::Template;
use logs::{Excerpt, Row};
use proofmark_base::Verdict;
use proofmark_history::timeline::{self, Axis, Moment, Sample, Span, Style, Timeline};
use proofmark_history::{Operation, Outcome};
use proofmark_scenario::{Fault, FaultKind};
use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

pub(crate) fn html(report: &Report) -> String {
    let record = &report.record;
    let finding = report.findings.first();
    let focus = finding.and_then(|it| it.at);
    let shown = finding.filter(|it| !it.operations.is_empty());
    let checked = (record.history.operations().len() <= EMBEDDED_OPERATIONS).then_some(&record.checked);
    let time = |time: Option<Duration>| time.map_or("none".to_owned(), seconds);
    let faults = record.faults.iter().take(MOST_FAULTS).map(|it| {
        let outage = report.availability.outage(it.start, it.end);
        let recovery = report.availability.recovery(it.end);
        let text = format!("{}{}", describe(&it.fault), if it.had_effect { "" } else { " (no effect)" });
        let losses = first_losses(it, MOST_LOSSES).iter().map(|loss| printable(loss)).collect();
        (text, losses, [Some(it.start), Some(it.end), outage, recovery].map(time))
    });
    let sections = Sections {
        violation: shown.map(|finding| violation(report, finding)),
        overview: overview(record, focus),
        history: shown.and(checked).map(|it| proofmark_history::page::html("the history", &record.history, it)),
        faults: faults.collect(),
        more_faults: record.faults.len().saturating_sub(MOST_FAULTS),
        errors: report.errors().iter().take(LISTED_ERRORS).map(|&(error, count)| (printable(error), count)).collect(),
        logs: logs::excerpts(record, focus),
        focus: focus.map(seconds),
    };
    let sections = sections.render().expect("every part of the page is text or a number");
    let is_violated = matches!(report.verdict(), Verdict::Violated | Verdict::NotRecovered | Verdict::Diverged);
    timeline::run_page(&report.to_string(), is_violated, &sections)
}

#[derive(Template)]
#[template(path = "run.html")]
struct Sections<'a> {
    violation: Option<Timeline>,
    overview: Timeline,
    /// The page of the history, with its explanation and its timeline.
    history: Option<String>,
    /// Each fault with its losses, its start, its end, its outage and its time to recover.
    faults: Vec<(String, Vec<String>, [String; 4])>,
    more_faults: usize,
    errors: Vec<(String, usize)>,
    logs: Vec<Excerpt<'a>>,
    focus: Option<String>,
}

/// Returns the whole run: the latencies, the rate of each outcome, and the faults.
fn overview(record: &Record, focus: Option<Duration>) -> Timeline {
    let samples: Vec<_> = record.history.operations().iter().map(sample).collect();
    let start = samples.first().map_or(0, |it| it.invoked);
    let ends = samples.iter().map(|it| it.completed.unwrap_or(it.invoked));
    let end = ends.chain(record.faults.iter().map(|it| it.end).chain(focus).map(moment)).max().unwrap_or(start);
    let shown = start..end.max(start + SHORTEST_AXIS);
    let title = if samples.is_empty() { "No operation was invoked" } else { "Operations by the time of invocation" };
    let mut timeline = Timeline::new(title, Axis::Time { shown: shown.clone(), samples });
    timeline.violation = focus.map(|at| (moment(at), "the violation"));
    timeline.key.extend(OUTCOMES.map(|outcome| (Style::Samples(outcome), outcome.name().to_owned())));
    add_faults(&mut timeline, record, &shown);
    timeline
}

/// Returns the operations of a violation with a lane for each, or for each holder of a lock.
fn violation(report: &Report, finding: &Finding) -> Timeline {
    let operations = report.history().operations();
    // The final read that proves a loss may be so late that the other operations could not be told apart.
    let is_in_time = |index: &usize| finding.at.is_none_or(|at| span(&operations[*index]).0 <= at);
    let (involved, later): (Vec<_>, Vec<_>) = finding.operations.iter().copied().take(MOST_LANES).partition(is_in_time);
    let start = involved.iter().map(|&index| sample(&operations[index]).invoked).min().unwrap_or(0);
    let end = finding.at.map_or(start, moment).max(start + SHORTEST_AXIS);
    let margin = (end - start) / 12;
    let shown = start.saturating_sub(margin)..end + margin;
    let axis = Axis::Time { shown: shown.clone(), samples: Vec::new() };
    let mut timeline = Timeline::new("The operations of the violation, and the faults at that time", axis);
    let bar = |lane, index: usize, label| {
        let Sample { invoked, completed, outcome } = sample(&operations[index]);
        let during = invoked..completed.unwrap_or(Moment::MAX);
        Span { lane, during, style: Style::Involved(outcome), label, tooltip: report.operation(index) }
    };
    let is_hold = |index: usize| operations[index].function() == "hold";
    let client = |index: usize| operations[index].input().get("client");
    let mut holdings = Vec::new();
    for &index in involved.iter().filter(|&&index| !is_hold(index)) {
        let (name, node) = report.record.client(index);
        let lane = timeline.add_lane(node.map_or_else(|| name.to_owned(), |node| format!("{name} at {node}")));
        let hold = involved.iter().copied().find(|&it| is_hold(it) && client(it) == client(index));
        let mut label = format!("{}: {}", report.history().label(index), operations[index]);
        if let Some((hold, granted)) = hold.zip(span(&operations[index]).1) {
            let (confirmed, _) = span(&operations[hold]);
            let text = format!("holds the lock from {} to {}", seconds(granted), seconds(confirmed));
            timeline.spans.push(labelled(lane, granted..confirmed, Style::Holder, text));
            holdings.push(granted..confirmed);
            label.clear();
        }
        timeline.spans.push(bar(lane, index, label));
        timeline.spans.extend(hold.map(|hold| bar(lane, hold, String::new())));
    }
    if let [one, other] = &holdings[..] {
        let both = one.start.max(other.start)..one.end.min(other.end);
        let text = format!("for at least {}", seconds(both.end.saturating_sub(both.start)));
        let lane = timeline.add_lane("two holders".to_owned());
        timeline.spans.push(labelled(lane, both, Style::Involved(Outcome::Ok), text));
    }
    for index in later {
        let text = format!("not shown: {}, at {}", report.history().label(index), seconds(span(&operations[index]).0));
        timeline.key.push((Style::Involved(operations[index].outcome()), text));
    }
    add_faults(&mut timeline, &report.record, &shown);
    timeline
}

/// Adds a lane for each kind of fault that occurs in the time that is shown.
fn add_faults(timeline: &mut Timeline, record: &Record, shown: &Range<Moment>) {
    let faults = record.faults.iter().filter(|it| moment(it.start) <= shown.end && moment(it.end) >= shown.start);
    let faults: Vec<_> = faults.take(MOST_FAULTS).collect();
    for kind in faults.iter().map(|it| record::kind(&it.fault)).collect::<BTreeSet<_>>() {
        let lane = timeline.add_lane(kind.clone());
        for it in faults.iter().filter(|it| record::kind(&it.fault) == kind) {
            let style = if it.had_effect { Style::Fault } else { Style::IdleFault };
            let during = moment(it.start)..moment(it.end);
            timeline.spans.push(Span { lane, during, style, label: victims(&it.fault), tooltip: describe(&it.fault) });
        }
    }
    if faults.iter().any(|it| !it.had_effect) {
        timeline.key.push((Style::IdleFault, "a fault that had no effect".to_owned()));
    }
}

fn labelled(lane: usize, during: Range<Duration>, style: Style, text: String) -> Span {
    Span { lane, during: moment(during.start)..moment(during.end), style, label: text.clone(), tooltip: text }
}

fn sample(operation: &Operation) -> Sample {
    let (invoked, completed) = span(operation);
    Sample { invoked: moment(invoked), completed: completed.map(moment), outcome: operation.outcome() }
}

fn moment(time: Duration) -> Moment {
    time.as_nanos() as Moment
}

/// Returns the hosts of a fault, or its smaller side.
fn victims(Fault { kind, hosts, peers, .. }: &Fault) -> String {
    let (side, direction) = if (1..hosts.len()).contains(&peers.len()) { (peers, "to ") } else { (hosts, "from ") };
    format!("{}{}", if *kind == FaultKind::OneWayPartition { direction } else { "" }, side.join(", "))
}

/// One millisecond.
const SHORTEST_AXIS: Moment = 1_000_000;
const MOST_LANES: usize = 24;
const MOST_FAULTS: usize = 500;
const MOST_LOSSES: usize = 12;
/// Largest number of operations for which the page includes that of the history, which lists them all.
const EMBEDDED_OPERATIONS: usize = 10_000;

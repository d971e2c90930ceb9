//! The result of a run, as text and JSON.

mod page;
#[cfg(test)]
mod tests;

use crate::gaps::MISSING_FAULT;
use crate::progress::Progress;
use crate::record::{self, InjectedFault, Record, StepCounts, seconds, span};
use crate::verdict::{self, Availability, Finding, LONG_OUTAGE, SLOW};
use proofmark_base::Verdict;
use proofmark_history::timeline::shortened;
use proofmark_history::{RecordedHistory, Validity};
use proofmark_scenario::FaultKind;
pub(crate) use proofmark_scenario::run::describe;
use proofmark_scenario::run::{Counts, Coverage, ReportText, Rule};
use serde_json::json;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Formatter};
use std::iter;
use std::ops::Range;
use std::time::Duration;

/// The result of a run. It prints the broken rule, the events before it and the command that repeats the run.
#[must_use = "check its verdict"]
pub struct Report {
    pub(crate) record: Record,
    /// The worst comes first.
    pub(crate) findings: Vec<Finding>,
    pub(crate) availability: Availability,
    pub(crate) progress: Progress,
    repeat: Option<String>,
    trace: Option<Validity>,
}

impl Report {
    pub(crate) fn new(record: Record) -> Self {
        let progress = record.progress.map_or_default(|limit| Progress::of(&record, limit));
        let findings = verdict::findings(&record, &progress);
        let availability = Availability::of(&record);
        Self { record, findings, availability, progress, repeat: None, trace: None }
    }

    /// Returns the verdict.
    pub fn verdict(&self) -> Verdict {
        self.findings.first().map_or(Verdict::Ok, |finding| finding.verdict)
    }

    /// Returns the broken rule: the name of an anomaly, or one of `exit`, `progress`, `recovery` and `trace`.
    pub fn rule(&self) -> Option<&str> {
        self.findings.first()?.rule()
    }

    #[cfg_attr(not(unix), expect(dead_code, reason = "only Unix runs campaigns"))]
    pub(crate) fn is_exit(&self) -> bool {
        self.findings.first().is_some_and(|finding| finding.rule == Some(Rule::Exit))
    }

    /// Returns a text that tells one cause of an `exit` from another. It is empty for the other rules.
    #[cfg_attr(not(unix), expect(dead_code, reason = "only Unix runs campaigns"))]
    pub(crate) fn origin(&self) -> &str {
        self.findings.first().map_or("", |finding| &finding.origin)
    }

    /// Returns the clients' history.
    pub fn history(&self) -> &RecordedHistory {
        &self.record.history
    }

    /// Sets the command that repeats the plan.
    pub fn set_repeat(&mut self, command: String) {
        self.repeat = Some(command);
    }

    /// Adds the shapes of this run's episodes to those of a campaign, and shows the sum from now on.
    #[cfg_attr(not(unix), expect(dead_code, reason = "only Unix runs campaigns"))]
    pub(crate) fn count_shapes(&mut self, campaign: &mut Coverage) {
        campaign.add(&self.record.coverage);
        self.record.coverage.clone_from(campaign);
    }

    /// Adds the result of checking the nodes' trace against a model. If it is valid, each line of the explanation
    /// becomes a note.
    pub fn add_trace(&mut self, validity: Validity, explanation: &str) {
        self.trace = Some(validity);
        if validity == Validity::Valid {
            self.record.notes.extend(explanation.lines().map(str::to_owned));
        }
        self.findings.extend(Finding::of_trace(&self.record, validity, explanation));
        self.findings.sort_by_key(|finding| finding.verdict);
    }

    /// Returns one HTML page, which needs neither a server nor the network.
    pub fn page(&self) -> String {
        page::html(self)
    }

    /// Returns the report as JSON. docs/reference/fault-reports.md describes its fields.
    pub fn json(&self) -> serde_json::Value {
        let Self { record, availability, .. } = self;
        let ms = |time: Duration| time.as_millis() as u64;
        let non_empty = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());
        let findings = self.findings.iter().map(|finding @ Finding { verdict, sentences, operations, at, .. }| {
            let operations: Vec<_> = operations.iter().map(|&index| self.operation(index)).collect();
            json!({
                "verdict": verdict.name(), "rule": finding.rule(), "explanation": sentences, "operations": operations,
                "at_ms": at.map(ms),
            })
        });
        let faults = record.faults.iter().map(|it| {
            json!({
                "kind": record::kind(&it.fault), "hosts": it.fault.hosts, "peers": it.fault.peers,
                "start_ms": ms(it.start), "end_ms": ms(it.end), "had_effect": it.had_effect,
                "leader": non_empty(&it.fault.leader), "step": non_empty(&it.fault.step), "losses": it.losses,
                "outage_ms": availability.outage(it.start, it.end).map(ms),
                "recovery_ms": availability.recovery(it.end).map(ms),
            })
        });
        let errors = self.errors().into_iter().take(LISTED_ERRORS);
        let anomalies = self.findings.iter().filter(|it| !it.operations.is_empty());
        json!({
            "test": record.name, "workload": record.workload, "seed": record.seed,
            "verdict": self.verdict().name(), "rule": self.rule(),
            "findings": findings.collect::<Vec<_>>(),
            "anomalies": anomalies.map(|it| json!({"name": it.rule()})).collect::<Vec<_>>(),
            "operations": record.history.operations().len(),
            "functions": Counts::by_function(&record.history),
            "errors": errors.map(|(error, count)| json!({"error": error, "count": count})).collect::<Vec<_>>(),
            "faults": faults.collect::<Vec<_>>(),
            "shapes": {"covered": record.coverage.covered(), "possible": record.coverage.possible()},
            "progress_checks": record.progress.map(|_| self.progress.judged),
            "recovery_ms": self.recovery().map(ms), "longest_outage_ms": self.longest_outage().map(ms),
            "trace": self.trace.map(Validity::name), "left_out": record.kinds_left_out(), "notes": self.notes(),
            "repeat": self.repeat,
        })
    }

    /// Returns each error with its count, the most frequent first.
    pub(crate) fn errors(&self) -> Vec<(&str, usize)> {
        let mut counts = BTreeMap::<&str, usize>::new();
        self.record.errors.values().for_each(|error| *counts.entry(error).or_default() += 1);
        let mut counts = Vec::from_iter(counts);
        counts.sort_by_key(|&(_, count)| Reverse(count));
        counts
    }

    /// Returns a phrase such as `operation 7 of process 2 (client-2 at n3), ok: read 3`.
    pub(crate) fn operation(&self, index: usize) -> String {
        let (history, operation) = (self.history(), &self.history().operations()[index]);
        let (label, process) = (history.label(index), &history.processes()[operation.process()]);
        let (client, node) = self.record.client(index);
        let node = node.map_or_default(|node| format!(" at {node}"));
        format!("{label} of process {process} ({client}{node}), {}: {operation}", operation.outcome().name())
    }

    fn recovery(&self) -> Option<Duration> {
        self.availability.recovery(self.record.faults.iter().filter(|it| it.had_effect).map(|it| it.end).max()?)
    }

    fn longest_outage(&self) -> Option<Duration> {
        self.availability.outage(Duration::ZERO, Duration::MAX)
    }

    /// Returns the sentences that qualify the verdict.
    pub fn notes(&self) -> Vec<String> {
        let Record { faults, checked, notes, .. } = &self.record;
        let kind = |it: &InjectedFault| record::kind(&it.fault);
        let effective: BTreeSet<_> = faults.iter().filter(|it| it.had_effect).map(kind).collect();
        let idle: BTreeSet<_> = faults.iter().map(kind).filter(|kind| !effective.contains(kind)).collect();
        let idle = idle.iter().map(|kind| format!("No `{kind}` had an effect."));
        let given = notes.iter().chain(&checked.notes).cloned();
        let is_unchecked = self.record.progress.is_some() && self.progress.judged == 0;
        // A note of the run already names the faults that are left out, with the reason.
        let mut gaps = verdict::gaps_of(&self.record);
        gaps.retain(|gap| gap.kind() != MISSING_FAULT && self.record.accepted.includes(gap));
        given
            .chain(self.record.accepted.check(&gaps).unwrap_or_default())
            .chain(idle)
            .chain(self.remark_on_outage())
            .chain(is_unchecked.then(|| NO_PROGRESS_CHECK.to_owned()))
            .collect()
    }

    /// Returns the faults that have had an effect on a system which was not down already.
    #[cfg_attr(not(unix), allow(dead_code, reason = "only Unix runs campaigns"))]
    pub(crate) fn telling_faults(&self) -> impl Iterator<Item = &InjectedFault> {
        let wasted = self.wasted_time().unwrap_or_default();
        self.record.faults.iter().filter(move |it| it.had_effect && !wasted.contains(&it.start))
    }

    /// Returns the time in which faults hit a system that was down, if one outage has lasted for most of a long series
    /// of them. It omits the first timeout of the outage, which has the faults that caused it.
    fn wasted_time(&self) -> Option<Range<Duration>> {
        let Record { faults, faults_end, timeout, .. } = &self.record;
        let (first, last) = (faults.first()?.start, faults.last()?.start);
        let Range { start, end } = self.availability.longest_outage(first, last)?;
        let is_long = last >= first + LONG_OUTAGE && end.saturating_sub(start) > faults_end.saturating_sub(first) / 2;
        is_long.then_some(start + *timeout..end)
    }

    fn remark_on_outage(&self) -> Option<String> {
        let wasted = self.wasted_time()?;
        let count = self.record.faults.iter().filter(|it| wasted.contains(&it.start)).count();
        let (start, end) = (seconds(wasted.start), seconds(wasted.end));
        (count > 0).then(|| {
            format!(
                "No update succeeded from {start} to {end}, so {count} of the faults hit a system that was down. {SLOW}"
            )
        })
    }

    /// Returns a line for the last operations of a finding, and for the earlier faults that are nearest to them.
    fn events(&self, finding: &Finding) -> Vec<String> {
        let Some(at) = finding.at else { return Vec::new() };
        let invoked = |index: usize| span(&self.history().operations()[index]).0;
        let shown = || finding.operations.iter().rev().filter(|&&index| invoked(index) <= at).take(SHOWN_EVENTS);
        let mut before: Vec<_> = self.record.faults.iter().filter(|it| it.had_effect && it.start <= at).collect();
        before.sort_by_cached_key(|it| {
            let distance = |time: Duration| it.start.saturating_sub(time).max(time.saturating_sub(it.end));
            let times = || shown().map(|&index| invoked(index)).chain([at]);
            let nearest = times().map(distance).min();
            // A restart between the operations can lose data, however far it is from them.
            let is_restart_between = it.fault.kind.restarts() && times().any(|time| time <= it.start);
            if is_restart_between { nearest.min(Some(Duration::from_millis(1))) } else { nearest }
        });
        let faults = before.iter().take(SHOWN_EVENTS).map(|it| {
            let lasts = it.fault.kind.has_duration() && it.start < it.end;
            let until = if lasts { format!(", until {}", seconds(it.end)) } else { String::new() };
            (it.start, format!("{}{until}", describe(&it.fault)), first_losses(it, SHOWN_LOSSES))
        });
        let operations = shown().map(|&index| (invoked(index), self.operation(index), Vec::new()));
        let mut events: Vec<_> = faults.chain(operations).collect();
        events.sort();
        let lines = events.iter().flat_map(|(at, text, losses)| {
            iter::once(format!("{:>9}  {text}", seconds(*at))).chain(losses.iter().map(|it| format!("{:13}{it}", "")))
        });
        let further = before.len().saturating_sub(SHOWN_EVENTS);
        lines.chain((further > 0).then(|| format!("Further faults, shown only on the page: {further}"))).collect()
    }

    fn summary(&self) -> Vec<String> {
        let Record { history, faults, coverage, .. } = &self.record;
        let mut counts = Counts::default();
        counts.add(history.operations());
        let mut lines = vec![counts.to_string()];
        let errors = self.errors().into_iter().take(SHOWN_ERRORS);
        lines.extend(errors.map(|(error, count)| format!("error ({count}): {error}")));
        let effective = faults.iter().filter(|it| it.had_effect).count();
        lines.push(format!("faults: {}, of which {effective} had an effect", faults.len()));
        let idle = faults.iter().filter(|it| !it.had_effect).take(SHOWN_EVENTS);
        lines.extend(idle.map(|it| format!("no effect: {}, at {}", describe(&it.fault), seconds(it.start))));
        let StepCounts { awaited, met } = self.record.steps;
        lines.extend((awaited > 0).then(|| format!("faults that met their step: {met} of {awaited}")));
        lines.extend((coverage.covered() > 0).then(|| coverage.to_string()));
        let judged = self.progress.judged;
        lines.extend((judged > 0).then(|| format!("checks of progress under a fault: {judged}")));
        lines.extend(self.longest_outage().map(|it| format!("longest time without an update: {}", seconds(it))));
        lines.extend(self.recovery().map(|it| format!("first update after the last fault: {} later", seconds(it))));
        lines.extend(self.trace.map(|validity| format!("trace: {}", validity.name())));
        lines.extend(self.notes().iter().map(|note| format!("note: {note}")));
        lines
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let Record { name, workload, seed, .. } = &self.record;
        let left_out = self.record.kinds_left_out();
        // The kinds that were left out belong in the first line, which may be the only one that is shown.
        let without =
            if left_out.is_empty() { String::new() } else { format!(", but without {}", left_out.join(", ")) };
        let subject = format!("{} with the workload {workload} and the seed {seed}{without}", printable(name));
        let mut text = ReportText::new(self.verdict(), self.rule(), &subject);
        let Some((worst, further)) = self.findings.split_first() else {
            text.add_lines(printable_lines(&self.summary()));
            return text.fmt(f);
        };
        text.add_lines(printable_lines(&worst.sentences));
        text.add_events(printable_lines(&self.events(worst)));
        for finding in further.iter().take(SHOWN_FINDINGS - 1) {
            text.add_finding(finding.rule().unwrap_or(finding.verdict.name()), printable_lines(&finding.sentences));
        }
        if self.findings.len() > SHOWN_FINDINGS {
            text.add_heading(&format!(
                "Further findings, listed in the JSON: {}",
                self.findings.len() - SHOWN_FINDINGS
            ));
        }
        text.add_section("The run:", printable_lines(&self.summary()));
        text.add_section("This repeats the plan, but not the timing, so it may take several tries:", &self.repeat);
        text.fmt(f)
    }
}

impl fmt::Debug for Report {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// Returns the first losses of a fault, and a line with the number of the others.
pub(crate) fn first_losses(fault: &InjectedFault, most: usize) -> Vec<String> {
    if fault.losses.is_empty() && fault.fault.kind == FaultKind::Crash {
        return vec!["nothing on the disk was lost".to_owned()];
    }
    let further = fault.losses.len().saturating_sub(most);
    let rest = (further > 0).then(|| format!("further losses, listed in the JSON: {further}"));
    fault.losses.iter().take(most).cloned().chain(rest).collect()
}

/// Returns a program's text as one line of bounded length that cannot control a terminal.
pub(crate) fn printable(text: &str) -> String {
    shortened(&text.replace(char::is_control, " "), LONGEST_LINE)
}

fn printable_lines(lines: &[String]) -> impl Iterator<Item = String> {
    lines.iter().map(|line| printable(line))
}

const NO_PROGRESS_CHECK: &str = "Progress was not checked under a fault. That needs a fault that lasts three \
    timeouts, while a majority has no fault, not even a disk or clock fault. Clients must keep asking each of its \
    nodes, with a `timeout` well below `progress`.";
pub(crate) const LISTED_ERRORS: usize = 20;
const SHOWN_ERRORS: usize = 3;
const SHOWN_EVENTS: usize = 8;
const SHOWN_LOSSES: usize = 4;
const SHOWN_FINDINGS: usize = 5;
const LONGEST_LINE: usize = 500;

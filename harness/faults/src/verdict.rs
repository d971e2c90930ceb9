//! Decides the verdict on a run, and measures how long its faults kept the system from working.

mod exit;
#[cfg(unix)]
mod prefix;

pub(crate) use exit::explain_exit;
#[cfg(unix)]
pub(crate) use prefix::allow_prefix;

use crate::gaps::{MISSING_FAULT, UNUSED_DIRECTORY};
use crate::progress::Progress;
use crate::record::{Death, InjectedFault, Record, seconds, span};
use proofmark_base::Verdict;
use proofmark_base::gaps::{Gap, Refusal};
use proofmark_history::{Outcome, Validity, durability};
use proofmark_scenario::FaultKind;
use proofmark_scenario::run::{self, Counts, Evidence, Failure, Rule, is_update};
use std::ops::Range;
use std::time::Duration;

/// A reason why a run is not ok, with its verdict and its time.
pub(crate) struct Finding {
    pub(crate) verdict: Verdict,
    /// The broken rule, if there is one.
    pub(crate) rule: Option<Rule>,
    pub(crate) sentences: Vec<String>,
    /// The operations that show it.
    pub(crate) operations: Vec<usize>,
    /// The time by which it had happened.
    pub(crate) at: Option<Duration>,
    /// The lines that explain an exit, or else its status. Empty for other rules.
    pub(crate) origin: String,
}

impl Finding {
    pub(crate) fn new(verdict: Verdict, sentence: impl Into<String>) -> Self {
        Self {
            verdict,
            rule: None,
            sentences: vec![sentence.into()],
            operations: Vec::new(),
            at: None,
            origin: String::new(),
        }
    }

    fn broken(verdict: Verdict, Failure { rule, explanation, operations }: Failure, at: Option<Duration>) -> Self {
        Self { verdict, rule: Some(rule), sentences: explanation, operations, at, origin: String::new() }
    }

    fn of(record: &Record, finding: run::Finding) -> Self {
        match finding {
            run::Finding::Broken(failure) => {
                let first_read = durability::first_read_of_loss(&record.checked, failure.rule.name());
                let showing = if first_read.is_some() { first_read.as_slice() } else { &failure.operations };
                let spans = showing.iter().map(|&index| span(&record.history.operations()[index]));
                let last_end = spans.map(|(start, end)| end.unwrap_or(start)).max();
                match failure.rule {
                    Rule::Recovery { .. } => Self::broken(Verdict::NotRecovered, failure, Some(record.faults_end)),
                    Rule::Trace => Self::broken(Verdict::Diverged, failure, None),
                    _ => Self::broken(Verdict::Violated, failure, last_end),
                }
            }
            run::Finding::Incomplete(reason) => Self::new(Verdict::Incomplete, reason),
            run::Finding::Vacuous(reason) => Self::new(Verdict::Vacuous, reason),
        }
    }

    fn of_death(record: &Record, Death { node, at, status, .. }: &Death) -> Self {
        let faults = || record.faults.iter().filter(|injected| injected.fault.hosts.contains(node));
        // Only the lines since the node's last start can explain its end. The last of them may arrive after it.
        let restarts = || faults().filter(|injected| injected.fault.kind.restarts()).map(|injected| injected.end);
        let started = restarts().filter(|end| end < at).max().unwrap_or_default();
        let next_start = restarts().filter(|end| end > at).min().unwrap_or(Duration::MAX);
        let log = record.logs.iter().filter(|log| log.host == *node).flat_map(|log| &log.lines);
        let lines: Vec<_> =
            log.filter(|(time, _)| (started..next_start).contains(time)).map(|(_, text)| text.as_str()).collect();

        let mut explanation = vec![format!("{node} ended by itself at {}: {status}.", seconds(*at))];
        explanation.extend(explain_exit(&lines, LAST_LINES).iter().map(|text| format!("{node}: {text}")));
        if faults().any(|own| own.fault.kind == FaultKind::Command && (own.start..=own.end).contains(at)) {
            explanation.push(STOPPED_BY_COMMAND.to_owned());
        }
        let failure = Failure { rule: Rule::Exit, explanation, operations: Vec::new() };
        let origin = exit::origin(&lines).unwrap_or_else(|| status.clone());
        Self { origin, ..Self::broken(Verdict::Violated, failure, Some(*at)) }
    }

    fn of_refusal(record: &Record, refusal: &Refusal) -> Self {
        let remedies = record.left_out.iter().map(|group| group.remedy);
        let sentences = [refusal.reason.clone()].into_iter().chain(refusal.lines_with(remedies)).collect();
        Self { sentences, ..Self::new(refusal.verdict, "") }
    }

    pub(crate) fn of_trace(record: &Record, validity: Validity, explanation: &str) -> Option<Self> {
        let mut lines = explanation.lines().map(str::to_owned);
        match validity {
            Validity::Valid => None,
            Validity::Violated => {
                let failure = Failure { rule: Rule::Trace, explanation: lines.collect(), operations: Vec::new() };
                Some(Self::of(record, run::Finding::Broken(failure)))
            }
            Validity::Undecided => {
                let mut finding = Self::of(record, run::Finding::undecided("trace", &lines.next().unwrap_or_default()));
                finding.sentences.extend(lines);
                Some(finding)
            }
        }
    }

    /// Returns the name of the broken rule.
    pub(crate) fn rule(&self) -> Option<&str> {
        self.rule.as_ref().map(Rule::name)
    }
}

/// Returns all findings, the worst first.
pub(crate) fn findings(record: &Record, progress: &Progress) -> Vec<Finding> {
    let evidence = Evidence { history: &record.history, checked: &record.checked, ending: record.ending() };
    let mut findings: Vec<_> = evidence.findings().into_iter().map(|finding| Finding::of(record, finding)).collect();
    // Ctrl-C in a terminal also ends the nodes that get it.
    if !record.is_interrupted {
        findings.extend(record.deaths.iter().map(|death| Finding::of_death(record, death)));
    }
    for (failure, at) in &progress.stalls {
        findings.push(Finding::broken(Verdict::NotRecovered, failure.clone(), Some(*at)));
    }
    findings.extend(progress.starved.iter().map(|sentence| Finding::new(Verdict::Incomplete, sentence)));
    if let Err(refusal) = record.accepted.check(&gaps_of(record)) {
        findings.push(Finding::of_refusal(record, &refusal));
    }
    if let Some(sentence) = &record.truncated {
        findings.push(Finding::new(Verdict::Incomplete, sentence));
    }
    if record.is_interrupted {
        findings.push(Finding::new(Verdict::Interrupted, "The run was interrupted."));
    } else if !record.has_early_anomaly {
        let is_stuck = findings.iter().any(|finding| finding.verdict == Verdict::NotRecovered);
        let lack_of_successes = if is_stuck { None } else { too_few_successes(record) };
        let reasons = [lack_of_successes, idle_faults(record)];
        findings.extend(reasons.into_iter().flatten().map(|sentence| Finding::new(Verdict::Vacuous, sentence)));
    }
    findings.sort_by_key(|finding| finding.verdict);
    findings
}

/// Returns the gaps of one run, accepted or not.
pub(crate) fn gaps_of(record: &Record) -> Vec<Gap> {
    let missing = |kind| MISSING_FAULT.gap_of(kind, format!("the run lacks the fault `{kind}`"));
    let mut gaps: Vec<_> = record.kinds_left_out().into_iter().map(missing).collect();
    gaps.extend(record.unfollowed.iter().cloned());
    if record.bypasses_disks && !record.is_interrupted && !record.has_early_anomaly {
        gaps.push(UNUSED_DIRECTORY.gap("no node wrote to a file in its directory, so the disk faults tested nothing"));
    }
    gaps
}

/// Returns the reason why the history shows too little. A low share of successes is none: most `acquire` are refused.
fn too_few_successes(record: &Record) -> Option<String> {
    let operations = record.history.operations();
    let first_fault = record.faults.first().map_or(Duration::ZERO, |fault| fault.start);
    let successes_until = |end| {
        operations.iter().filter(|it| it.outcome() == Outcome::Ok && (first_fault..end).contains(&span(it).0)).count()
    };
    let (succeeded, during_faults) = (successes_until(Duration::MAX), successes_until(record.faults_end));
    if succeeded < FEWEST_SUCCESSES {
        let since = if record.faults.is_empty() { "" } else { " from the first fault on" };
        return Some(format!("Too few operations succeeded{since}: {succeeded}."));
    }
    // The recovery and the final requests always add successes, even if the later faults met a system that was down.
    let is_late = |it: &InjectedFault| (first_fault + LONG_OUTAGE..=record.faults_end).contains(&it.start);
    if during_faults < FEWEST_SUCCESSES && record.faults.iter().any(is_late) {
        return Some(format!("Too few operations succeeded between the faults: {during_faults}. {SLOW}"));
    }
    let mut functions = Counts::by_function(&record.history).into_iter();
    let (function, counts) = functions.find(|(_, counts)| counts.ok == 0 && counts.total() >= FAIR_TRIES)?;
    Some(format!("None of the {} `{function}` requests succeeded.", counts.total()))
}

/// Returns the reason why the faults tested nothing. One fault may well meet an idle link or a dead node, and so may
/// all of one kind on a slow machine, so the campaign judges the kinds.
fn idle_faults(record: &Record) -> Option<String> {
    let of_links: Vec<_> = record.faults.iter().filter(|it| it.fault.kind.is_of_network()).collect();
    let lasting: Duration = of_links.iter().map(|it| it.end.saturating_sub(it.start)).sum();
    let reason = if !record.expects_faults {
        return None;
    } else if record.faults.is_empty() {
        "No fault was injected."
    } else if record.bypasses_links {
        "No node reached another through the test's links, so no fault separated them. If the nodes tell each other \
         their addresses, use UDP or never talk to each other, set `network = \"namespaces\"`."
    } else if record.has_only_unfinished_restarts {
        "No restarted node became ready during the faults, so no fault hit a recovered node. Check `ready` in \
         [nodes], or give the nodes more time: raise `timeout` in [faults], or the gaps of a written plan."
    } else if record.faults.iter().all(|it| !it.had_effect) {
        "No fault had an effect."
    } else if of_links.len() > 1 && lasting >= LONG_SILENCE && of_links.iter().all(|it| !it.had_effect) {
        "No network fault affected any traffic. Nodes and clients must use the addresses that they are given."
    } else {
        return None;
    };
    Some(reason.to_owned())
}

/// The successful updates of a run.
pub(crate) struct Availability {
    /// The times of each update's invocation and completion, in the order of the completions.
    updates: Vec<(Duration, Duration)>,
    /// The time of the last invocation of any update, or the end of the faults if that is later.
    last_attempt: Duration,
}

impl Availability {
    pub(crate) fn of(record: &Record) -> Self {
        let attempts = || record.history.operations().iter().filter(|it| is_update(it.function(), it.input()));
        let succeeded = attempts().filter(|it| it.outcome() == Outcome::Ok).map(span);
        let mut updates: Vec<_> = succeeded.filter_map(|(start, end)| Some((start, end?))).collect();
        updates.sort_unstable_by_key(|&(_, end)| end);
        Self { updates, last_attempt: attempts().map(|it| span(it).0).fold(record.faults_end, Duration::max) }
    }

    /// Returns how long after an instant the first update succeeded that was invoked after it.
    pub(crate) fn recovery(&self, since: Duration) -> Option<Duration> {
        let later = &self.updates[self.updates.partition_point(|&(_, end)| end < since)..];
        later.iter().find(|&&(start, _)| start >= since).map(|&(_, end)| end.saturating_sub(since))
    }

    /// Returns the length of the [longest outage](Self::longest_outage) that overlaps an interval.
    pub(crate) fn outage(&self, start: Duration, end: Duration) -> Option<Duration> {
        self.longest_outage(start, end).map(|outage| outage.end.saturating_sub(outage.start))
    }

    /// Returns the longest time without a successful update that overlaps an interval.
    pub(crate) fn longest_outage(&self, start: Duration, end: Duration) -> Option<Range<Duration>> {
        let first = self.updates.partition_point(|&(_, end)| end <= start).saturating_sub(1);
        let times = || self.updates[first..].iter().map(|&(_, end)| end);
        let gaps = times().zip(times().skip(1).chain([self.last_attempt]));
        let (from, to) = gaps.take_while(|&(from, _)| from <= end).max_by_key(|&(from, to)| to.saturating_sub(from))?;
        Some(from..to)
    }
}

const STOPPED_BY_COMMAND: &str = "If your own fault is meant to stop the node, make its command `stop` in [nodes] \
    instead, and ask for the kind `graceful-stop`.";
const FEWEST_SUCCESSES: usize = 5;
/// Number of attempts after which a function without any success cannot be bad luck.
const FAIR_TRIES: usize = 30;
/// The total length of the network faults from which they must have met some traffic.
const LONG_SILENCE: Duration = Duration::from_secs(3);
/// The time between the first and the last fault in which a working system must have had some successes.
pub(crate) const LONG_OUTAGE: Duration = Duration::from_secs(5);
pub(crate) const SLOW: &str = "If the system needs longer to recover from each fault, raise `timeout` in [faults].";
/// Number of lines from the end of the log of a node that ended by itself.
const LAST_LINES: usize = 5;

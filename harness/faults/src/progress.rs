//! Checks that a majority of the nodes keeps completing updates while the others have faults.

use crate::record::{BUSY, InjectedFault, Record, seconds, span};
use proofmark_history::{Operation, Outcome};
use proofmark_scenario::run::{Failure, Rule, describe, is_update};
use proofmark_scenario::{Fault, FaultKind};
use std::ops::Range;
use std::time::Duration;

/// The result of the check.
#[derive(Default)]
pub(crate) struct Progress {
    /// Number of the times that it could judge in which some fault was active.
    pub(crate) judged: usize,
    /// Each time without an update, and its end. They may have different causes.
    pub(crate) stalls: Vec<(Failure, Duration)>,
    /// An explanation, if a time without an update was too long only because of waits for a processor.
    pub(crate) starved: Option<String>,
}

/// An update of a client.
struct Attempt<'a> {
    invoked: Duration,
    completed: Option<Duration>,
    is_ok: bool,
    /// The nodes that its client is told about.
    nodes: &'a [String],
}

impl Progress {
    /// Judges each time in which no fault begins or ends, and a majority is connected. It must be long enough for the
    /// system to notice its faults.
    pub(crate) fn of(record: &Record, limit: Duration) -> Self {
        let attempts = attempts(record);
        let faults = || record.faults.iter().filter(|it| it.start < record.faults_end);
        // A node may stop for good after an error of its disk, or with damaged data.
        let end_of = |it: &InjectedFault| match it.fault.kind {
            FaultKind::FailingDisk | FaultKind::FullDisk | FaultKind::Corruption if it.had_effect => record.faults_end,
            _ => it.end.min(record.faults_end),
        };
        let mut changes: Vec<_> = faults().flat_map(|it| [it.start, end_of(it)]).collect();
        changes.extend([record.faults_start, record.faults_end]);
        changes.sort_unstable();
        let mut progress = Self::default();
        let shortest = limit.min(time_to_notice(record.timeout));
        for stretch in changes.windows(2).map(|pair| pair[0]..pair[1]).filter(|it| it.start + shortest <= it.end) {
            let is_active = |it: &&InjectedFault| it.start <= stretch.start && stretch.end <= end_of(it);
            let active: Vec<_> = faults().filter(is_active).map(|it| &it.fault).collect();
            let Some(healthy) = healthy_nodes(&record.nodes, &active) else { continue };
            let gap = longest_gap(&attempts, &stretch);
            let is_stall = gap.start + limit <= gap.end;
            if is_stall && !was_asked(&attempts, &healthy, &gap, limit) {
                continue;
            }
            if is_stall && gap.end < gap.start + limit + record.delays.within(&gap) {
                // An update that ends the gap has come in time. Without one, nothing is known.
                if gap.end == stretch.end {
                    let start = seconds(gap.start);
                    let end = seconds(gap.end);
                    let delay = record.delays.describe(&gap);
                    progress.starved = Some(format!("No update succeeded from {start} to {end}, but {delay}. {BUSY}"));
                }
                continue;
            }
            progress.judged += usize::from(!active.is_empty() && (is_stall || gap != stretch));
            if is_stall {
                progress.stalls.push((failure(&gap, &healthy, &active, limit), gap.end));
            }
        }
        progress
    }
}

/// Returns the time after which a system with this timeout has noticed a fault, and has reacted to it.
pub(crate) fn time_to_notice(timeout: Duration) -> Duration {
    timeout * 5 / 2
}

fn attempts(record: &Record) -> Vec<Attempt<'_>> {
    let operations = record.history.operations().iter().enumerate();
    let attempt = |(index, operation): (usize, &Operation)| {
        let (invoked, completed) = span(operation);
        let nodes = &record.known_nodes[record.client_index(index)];
        Attempt { invoked, completed, is_ok: operation.outcome() == Outcome::Ok, nodes }
    };
    operations.filter(|(_, it)| is_update(it.function(), it.input())).map(attempt).collect()
}

/// Returns the nodes that belong to some majority without faults of its own or of its links. Returns `None` if there
/// is no such majority, or if a fault keeps a client from it.
pub(crate) fn healthy_nodes<'a>(nodes: &'a [String], faults: &[&Fault]) -> Option<Vec<&'a str>> {
    let set_of = |names: &[String]| {
        names.iter().try_fold(0_u32, |set, name| Some(set | 1 << nodes.iter().position(|node| node == name)?))
    };
    // A fault of nodes has no peers, and spoils each majority that has one of its hosts.
    let sides = |fault: &&Fault| {
        Some((set_of(&fault.hosts)?, if fault.kind.is_of_network() { set_of(&fault.peers)? } else { u32::MAX }))
    };
    let faults: Vec<_> = faults.iter().map(sides).collect::<Option<_>>()?;
    let majorities = (0..1_u32 << nodes.len()).filter(|set| set.count_ones() as usize > nodes.len() / 2);
    let is_whole = |set: &u32| faults.iter().all(|(hosts, peers)| set & hosts == 0 || set & peers == 0);
    let healthy = majorities.filter(is_whole).reduce(|one, other| one | other)?;
    Some(nodes.iter().enumerate().filter(|(index, _)| healthy & 1 << index != 0).map(|(_, node)| &**node).collect())
}

/// Returns the longest part of a time in which no update succeeded.
fn longest_gap(attempts: &[Attempt<'_>], stretch: &Range<Duration>) -> Range<Duration> {
    let successes = attempts.iter().filter(|it| it.is_ok).filter_map(|it| it.completed);
    let mut times: Vec<_> = successes.filter(|time| stretch.contains(time)).collect();
    times.extend([stretch.start, stretch.end]);
    times.sort_unstable();
    let gaps = times.windows(2).map(|pair| pair[0]..pair[1]);
    gaps.max_by_key(|gap| gap.end.saturating_sub(gap.start)).unwrap_or(stretch.start..stretch.start)
}

/// Returns whether the system is to blame for a gap. Any healthy node may be the leader, so a client of each must have
/// asked in vain, when the system had had time to react and the limit was near.
fn was_asked(attempts: &[Attempt<'_>], healthy: &[&str], gap: &Range<Duration>, limit: Duration) -> bool {
    let is_in_vain = |it: &&Attempt<'_>| {
        let end = it.completed.map_or(gap.end, |completed| completed.min(gap.end));
        let has_failed = !it.is_ok && end < gap.end;
        let has_waited = it.invoked + limit / 4 <= end;
        it.invoked >= gap.start + limit / 3 && end >= gap.start + limit * 2 / 3 && (has_failed || has_waited)
    };
    healthy.iter().all(|node| attempts.iter().filter(is_in_vain).any(|it| it.nodes.iter().any(|known| known == node)))
}

fn failure(gap: &Range<Duration>, healthy: &[&str], faults: &[&Fault], limit: Duration) -> Failure {
    let (start, end) = (seconds(gap.start), seconds(gap.end));
    let stall = format!("No update succeeded from {start} to {end}, although `progress` allows only {limit:?}.");
    let majority = format!("Each of {} was in a connected majority, and clients kept asking.", healthy.join(", "));
    let mut failure = Failure::new(Rule::Progress, stall);
    failure.explanation.push(majority);
    failure.explanation.extend(faults.iter().map(|fault| format!("All that time, there was a {}.", describe(fault))));
    failure
}

//! The comparison with a saved run.
//!
//! Absolute figures change with the machine and its load, so a figure of ours is taken relative to the best peer that
//! both runs have measured. Without such a peer it is compared as it is, and only on the same machine.

use crate::groups::{self, Cost, Group};
use crate::run::{self, Run};
use crate::text::figure;
use proofmark_bench_runner::Measurement;
use std::fs;
use std::path::Path;

pub struct Comparison<'a> {
    pub baseline: &'a Run,
    /// One entry for each figure of ours that could be compared.
    pub changes: Vec<Change<'a>>,
    figures: usize,
    /// `None` if a run does not name its machine.
    is_same_machine: Option<bool>,
}

pub struct Change<'a> {
    pub now: &'a Measurement,
    pub title: String,
    pub verdict: Verdict,
    /// The figures before and now, in words.
    pub evidence: String,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    Regression,
    Improvement,
    Unchanged,
}

impl<'a> Comparison<'a> {
    pub fn new(run: &'a Run, baseline: &'a Run) -> Self {
        let is_same_machine = run.machine().zip(baseline.machine()).map(|(now, before)| now == before);
        let earlier = groups::of(&baseline.measurements);
        let mut changes = Vec::new();
        for group in groups::of(&run.measurements) {
            let Some(before) = earlier.iter().find(|before| before.matches(&group)) else { continue };
            for &now in group.members.iter().filter(|member| groups::is_ours(member)) {
                if let Some((verdict, evidence)) = judge(now, &group, before, is_same_machine == Some(true)) {
                    changes.push(Change { now, title: group.title(), verdict, evidence });
                }
            }
        }
        let figures = run.measurements.iter().filter(|measurement| groups::is_ours(measurement)).count();
        Self { baseline, changes, figures, is_same_machine }
    }

    pub fn regressions(&self) -> impl Iterator<Item = &Change<'a>> {
        self.changes.iter().filter(|change| change.verdict == Verdict::Regression)
    }

    /// Describes the result and its limits in a few sentences.
    pub fn summary(&self) -> String {
        let worse = self.regressions().count();
        let better = self.changes.iter().filter(|change| change.verdict == Verdict::Improvement).count();
        let caveat = match (self.is_same_machine, self.baseline.machine()) {
            (Some(true), _) => String::new(),
            (Some(false), Some(machine)) => format!(" The baseline is from another machine ({machine}), so {RATIOS}."),
            _ => format!(" A run does not name its machine, so {RATIOS}."),
        };
        let (compared, figures, path) = (self.changes.len(), self.figures, self.baseline.path.display());
        format!("Compared {compared} of our {figures} figures with {path}: {worse} worse, {better} better.{caveat}")
    }
}

/// Returns the verdict on one of our figures and the evidence, or `None` if the figure cannot be compared.
fn judge(
    now: &Measurement,
    group: &Group<'_>,
    earlier: &Group<'_>,
    is_same_machine: bool,
) -> Option<(Verdict, String)> {
    let before = earlier.find(&now.subject)?;
    match (before.stopped.is_some(), now.stopped.is_some()) {
        (false, true) => return Some((Verdict::Regression, "it finished before, and was stopped now".to_owned())),
        (true, false) => return Some((Verdict::Improvement, "it was stopped before, and finished now".to_owned())),
        (true, true) => return None,
        (false, false) => {}
    }
    let relative = earlier.peers().into_iter().find_map(|peer_before| {
        let peer = group.peers().into_iter().find(|peer| peer.subject == peer_before.subject)?;
        let old = Cost::of(before).relative_to(Cost::of(peer_before))?;
        let new = Cost::of(now).relative_to(Cost::of(peer))?;
        let [old_lead, new_lead] = [old, new].map(|cost| figure(cost.median.recip()));
        Some((verdict(old, new), format!("from {old_lead} to {new_lead} times as good as {}", peer.subject)))
    });
    let absolute = || {
        let evidence = format!("from {} to {}", figure(before.median), figure(now.median));
        (verdict(Cost::of(before), Cost::of(now)), evidence)
    };
    relative.or_else(|| is_same_machine.then(absolute))
}

/// A change counts if it exceeds the tolerance and the ranges of the runs do not overlap.
fn verdict(before: Cost, now: Cost) -> Verdict {
    let exceeds = |one: Cost, other: Cost| one.median > other.median * (1.0 + TOLERANCE) && one.low > other.high;
    if exceeds(now, before) {
        Verdict::Regression
    } else if exceeds(before, now) {
        Verdict::Improvement
    } else {
        Verdict::Unchanged
    }
}

/// Returns the latest run in `directory` that is older than `run` and has a figure to compare with it.
pub fn latest_comparable(run: &Run, directory: &Path) -> Option<Run> {
    let mut paths: Vec<_> = fs::read_dir(directory).ok()?.flatten().map(|entry| entry.path()).collect();
    paths.retain(|path| path.extension().is_some_and(|extension| extension == run::EXTENSION));
    paths.retain(|path| path.file_name() < run.path.file_name());
    paths.sort();
    let read = |path: &Path| Run::read(path).inspect_err(|error| eprintln!("warning: {error:#}")).ok();
    let mut saved = paths.iter().rev().filter_map(|path| read(path));
    saved.find(|saved| !Comparison::new(run, saved).changes.is_empty())
}

const TOLERANCE: f64 = 0.1;
const RATIOS: &str = "only ratios to peers are compared, and they can differ between machines too";

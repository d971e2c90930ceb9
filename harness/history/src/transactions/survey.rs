//! Decides a level with the help of the others, and finds the strongest levels that a history has.
//!
//! A stronger level has more edges, so its search has fewer choices, and what it finds valid is valid at every weaker
//! level. So searches take turns, with ever more work.

use super::decide::{Decision, End, Task};
use super::explain::Finding;
use super::{Consistency, RepeatedWrite, Stopped};

/// The result of a check.
#[derive(Debug, Default)]
pub(super) struct Survey {
    /// The anomalies that violate the requested level.
    pub(super) anomalies: Vec<crate::Anomaly>,
    /// The anomalies that would violate it, if they were not accepted.
    pub(super) accepted: Vec<crate::Anomaly>,
    pub(super) is_decided: bool,
    /// The strongest levels that are known to hold, and the weakest that are known not to. Accepted anomalies count.
    pub(super) satisfied: Vec<Consistency>,
    pub(super) violated: Vec<Consistency>,
    /// Whether a level is open that was not tried, because the history is large.
    pub(super) has_skipped_levels: bool,
}

pub(super) fn run(task: Task, level: Consistency) -> Result<Survey, RepeatedWrite> {
    if task.table.is_too_large() {
        return Ok(Survey::default());
    }
    let mut surveyor = Surveyor { task, survey: Survey::default(), known: Vec::new() };
    surveyor.survey.is_decided = surveyor.judge(level)?;
    if task.options.skips_other_levels_if_large && task.table.size() > LARGE {
        surveyor.survey.has_skipped_levels = Consistency::ALL.iter().any(|&level| surveyor.holds(level).is_none());
    } else if task.options.tries_other_levels {
        surveyor.try_other_levels()?;
    }
    let [satisfied, violated] = [true, false].map(|holds| {
        Consistency::ALL.iter().copied().filter(|&level| surveyor.holds(level) == Some(holds)).collect::<Vec<_>>()
    });
    let is_strongest = |level: &Consistency| satisfied.iter().all(|other| other == level || !other.implies(*level));
    let is_weakest = |level: &Consistency| violated.iter().all(|other| other == level || !level.implies(*other));
    Ok(Survey {
        satisfied: satisfied.iter().copied().filter(is_strongest).collect(),
        violated: violated.iter().copied().filter(is_weakest).collect(),
        ..surveyor.survey
    })
}

struct Surveyor<'a> {
    task: Task<'a>,
    survey: Survey,
    /// The levels that were decided, and whether each holds.
    known: Vec<(Consistency, bool)>,
}

impl Surveyor<'_> {
    /// Looks for anomalies that are not accepted, and returns whether that was decided.
    fn judge(&mut self, level: Consistency) -> Result<bool, RepeatedWrite> {
        // An accepted anomaly may hide other anomalies. The weaker levels that allow it do not have that problem.
        let mut passed: Vec<Consistency> = Vec::new();
        for &weaker in Consistency::ALL.iter().rev().filter(|&&weaker| level.implies(weaker)) {
            // Beyond read atomicity, it would find only an accepted `internal` again, under another name.
            let is_redundant = weaker == Consistency::MonotonicAtomicView && weaker != level;
            if is_redundant || passed.iter().any(|other| other.implies(weaker)) {
                continue;
            }
            let Decision { findings, end } = self.decide_fully(weaker)?;
            let options = self.task.options;
            let is_clean = findings.is_empty();
            for Finding { kind, explained } in findings {
                if !options.accepts(kind) {
                    self.survey.anomalies.push(explained);
                } else if self.survey.accepted.iter().all(|other| other.name != explained.name) {
                    self.survey.accepted.push(explained);
                }
            }
            match end {
                _ if !self.survey.anomalies.is_empty() => return Ok(true),
                End::Complete if is_clean => passed.push(weaker),
                End::Complete | End::Anomaly => {}
                End::Stopped(_) => return Ok(false),
            }
        }
        Ok(true)
    }

    /// Decides a level, however much work that takes.
    fn decide_fully(&mut self, level: Consistency) -> Result<Decision, RepeatedWrite> {
        let mut work = self.first_work();
        loop {
            let decision = self.decide(level, work / GROWTH)?;
            if decision.end != End::Stopped(Stopped::Work) {
                return Ok(decision);
            }
            for &stronger in Consistency::ALL.iter().rev() {
                if !level.allows_no_more_than(stronger) && stronger.implies(level) && self.holds(stronger).is_none() {
                    self.decide(stronger, work)?;
                }
            }
            if self.holds(level) == Some(true) {
                return Ok(Decision { findings: Vec::new(), end: End::Complete });
            }
            work = work.saturating_mul(GROWTH);
        }
    }

    /// Tries each level that is still open. The strong ones come first, since their searches are the shortest.
    fn try_other_levels(&mut self) -> Result<(), RepeatedWrite> {
        for &level in Consistency::ALL.iter().rev() {
            // The check of repeatable read is that of serializability, which has just been tried.
            if self.holds(level).is_none() && level != Consistency::RepeatableRead && !(self.task.must_stop)() {
                self.decide(level, self.first_work())?;
            }
        }
        Ok(())
    }

    fn decide(&mut self, level: Consistency, work: usize) -> Result<Decision, RepeatedWrite> {
        let decision = self.task.decide(level, work)?;
        if !decision.findings.is_empty() || decision.end == End::Complete {
            self.known.push((level, decision.findings.is_empty()));
        }
        Ok(decision)
    }

    /// Returns whether a level holds, if that follows from the levels that were decided.
    fn holds(&self, level: Consistency) -> Option<bool> {
        let settles = |&&(other, holds): &&(Consistency, bool)| {
            if holds { other.allows_no_more_than(level) } else { level.allows_no_more_than(other) }
        };
        self.known.iter().find(settles).map(|&(_, holds)| holds)
    }

    /// Returns the work of a search's first turn, which takes a few times as long as building its graph.
    fn first_work(&self) -> usize {
        LEAST_WORK + WORK_PER_STEP * self.task.table.steps.len()
    }
}

/// Number of steps up to which trying all levels takes a fraction of a second.
const LARGE: usize = 20_000;
const LEAST_WORK: usize = 1_000_000;
const WORK_PER_STEP: usize = 100;
/// The factor by which the work grows with each turn.
const GROWTH: usize = 4;

//! One thread of a depth-first search.

use super::exchange::Exchange;
use crate::identity::Comparisons;
use crate::model::{AnyModel, AnyState, Unsteady, successors};
use crate::paths::{Panicked, Question};
use crate::runtime::panics::isolate;
use crate::search::piece_report::PieceReport;
use crate::search::round::{Round, Work, print};
use crate::search::stack::Stack;
use crate::search::stepper::AnyStepper;
use proofmark_vocabulary::Model;
use std::time::Instant;

/// A stack, and the results of its current round.
pub(super) struct Worker {
    pub(super) stack: Stack,
    pub(super) work: Work,
    /// Number of states that it has expanded in all rounds.
    expanded: u64,
    /// `expanded` at the last split or steal.
    expanded_at_split: u64,
    /// `expanded` at the next test that the model is deterministic.
    next_test: u64,
    /// Whether its path has become so long that the model may be infinite.
    pub(super) is_too_deep: bool,
}

/// The inputs of all workers in one round.
pub(super) struct Task<'a> {
    pub(super) model: &'a AnyModel,
    pub(super) stepper: &'a dyn AnyStepper,
    pub(super) round: Round<'a>,
    pub(super) exchange: &'a Exchange<Stack>,
    /// Number of new states after which a worker ends the round, if the states are limited.
    pub(super) quota: Option<u64>,
    /// Number of expanded states plus steps after which a worker ends the round.
    pub(super) most_work: u64,
    pub(super) end: Instant,
}

impl Worker {
    pub(super) fn new(stepper: &dyn AnyStepper, report: PieceReport) -> Self {
        Self {
            stack: Stack::new(stepper),
            work: Work::new(report, RECENT),
            expanded: 0,
            expanded_at_split: 0,
            next_test: 0,
            is_too_deep: false,
        }
    }

    /// Returns the findings of its sample, if it has one.
    pub(super) fn comparisons(&mut self) -> Option<&mut Comparisons> {
        self.work.sampler.as_mut().map(|sampler| &mut sampler.comparisons)
    }

    /// Expands states until this worker or another ends the round.
    pub(super) fn run(&mut self, task: &Task<'_>) {
        self.work.report.taken = 0;
        self.work.report.tally.clear();
        self.work.held.clear();
        self.work.recording.clear();
        let done = isolate(|| while self.find_work(task) && self.descend(task) {});
        self.work.report.panicked =
            done.err().map(|panic| Panicked { number: 0, state: None, question: self.work.question, panic });
        task.exchange.end_round();
        self.work.recording.drop_repeated_stutters();
    }

    /// Returns the number of states that it has found in this round.
    pub(super) fn found(&self) -> u64 {
        self.work.held.inserted.iter().sum::<usize>() as u64
    }

    /// Steals a stack or offers one, as needed. Returns whether this worker has work.
    fn find_work(&mut self, task: &Task<'_>) -> bool {
        let waiting = self.stack.waiting.len();
        if waiting == 0 {
            let Some(stack) = task.exchange.steal() else { return false };
            self.stack = stack;
            self.expanded_at_split = self.expanded;
        }
        // A split copies the path, which must not take longer than the work since the last one.
        let is_worth_it = self.expanded - self.expanded_at_split >= self.stack.path.len() as u64;
        if waiting > 1 && is_worth_it && task.exchange.is_wanted() {
            task.exchange.offer(self.stack.split());
            self.expanded_at_split = self.expanded;
        }
        true
    }

    /// Expands a few states. Returns whether the round continues.
    fn descend(&mut self, task: &Task<'_>) -> bool {
        let most = if self.expanded < ALL_TESTED || task.quota.is_some() { 1 } else { BURST };
        let before = self.work.report.taken;
        task.stepper.descend(&mut self.stack, most, &task.round, &mut self.work);
        self.expanded += self.work.report.taken - before;
        let report = &self.work.report;
        if !report.of_states.is_empty() || !report.of_steps.is_empty() || self.work.held.lacked.is_some() {
            return false;
        }
        if self.work.must_stop(&task.round.stop) {
            return false;
        }
        if self.expanded >= self.next_test {
            self.next_test = self.expanded + if self.expanded < ALL_TESTED { 1 } else { TESTED_EVERY };
            self.work.question = Question::Actions;
            let last = self.stack.path.copy(self.stack.path.len() - 1);
            self.work.report.unsteady = last.and_then(|state| expand_twice(task, &state).err());
            self.is_too_deep = self.path_is_too_long();
        }
        self.work.report.unsteady.is_none()
            && !self.is_too_deep
            && self.work.recording.steps < MAX_RECORDED_STEPS
            && task.quota.is_none_or(|quota| self.found() < quota)
            && self.work.report.taken + self.work.report.tally.generated < task.most_work
            && !task.exchange.is_over()
            && Instant::now() < task.end
    }

    /// Returns whether the path has too many states, or too many that have grown along it.
    fn path_is_too_long(&self) -> bool {
        let path = &self.stack.path;
        path.len() > MOST_PATH_STATES || path.len() > SHORT_PATH && path.len() * path.bytes_of_last() > MOST_PATH_BYTES
    }
}

/// Tests that a state has the same successors each time, in any order. The search itself computes no state twice.
fn expand_twice(Task { model, round, .. }: &Task<'_>, state: &AnyState) -> Result<(), Unsteady> {
    let prints = || {
        let within = successors(*model, state).filter(|(_, next)| model.within_boundary(next));
        let mut prints: Vec<_> = within.map(|(_, next)| print(*model, round, &next)).collect();
        prints.sort_unstable();
        prints.dedup();
        prints
    };
    if prints() == prints() {
        return Ok(());
    }
    Err(Unsteady::new("a state has other successors than before").at(*model, state, None))
}

/// The length of a path from which the model may well be infinite. A depth-first search could then miss a violation
/// near the initial states for ever, and its stack would need more memory than a breadth-first search.
const MOST_PATH_STATES: usize = 100_000;
const MOST_PATH_BYTES: usize = 256 << 20;

/// Number of states on a path that is never too long.
const SHORT_PATH: usize = 500;

/// Number of states between two looks at the other threads, the clock and the memory.
const BURST: u64 = 32;

/// Number of fingerprints that a worker remembers, and need not look up.
const RECENT: usize = 1 << 9;

/// A worker tests that the model is deterministic in so many first states, and then in one of [`TESTED_EVERY`].
const ALL_TESTED: u64 = 64;
const TESTED_EVERY: u64 = 1024;

/// Number of steps after which a worker hands them to the graph, which stores them more compactly.
const MAX_RECORDED_STEPS: usize = 30_000;

//! The steps of one piece of the frontier, or of a depth-first worker's round, before they are added to the graph.

use super::column::Column;
use super::predicates::ClassSet;
use crate::model::{Excuse, StepClasses};
use proofmark_vocabulary::ActionFairness;

/// An expander's contribution to the state graph.
#[derive(Default)]
pub(crate) struct Recording {
    /// Number of steps. Each leads to a candidate.
    pub(crate) steps: usize,
    /// The label of each step.
    pub(super) labels: Column<ClassSet>,
    /// The fairness classes of each candidate's step, up to the last step that has one.
    pub(crate) fair_steps: Vec<StepClasses>,
    /// The steps with such classes that leave the boundary, each with the index of its parent.
    pub(crate) fair_exits: Vec<(u32, StepClasses)>,
    /// The classes that actions excuse, in the order of their parents.
    pub(crate) excuses: Vec<Excuse>,
    /// The index of the current parent's first candidate.
    first_candidate: usize,
    /// Number of candidates of each parent.
    pub(crate) degrees: Vec<u32>,
    /// For each parent the classes of actions that leave the boundary there.
    pub(super) leaving: Column<ClassSet>,
    /// For each parent what `Classes::escape` says of the actions that leave the boundary there.
    pub(super) escapes: Column<u64>,
    /// For each state of the piece, the predicates that hold there.
    pub(crate) marks: Vec<u64>,
    /// The position of each candidate in the batches.
    pub(crate) sent: Vec<Position>,
    /// The position of each candidate's state in the visited set.
    pub(crate) targets: Vec<Position>,
    /// The position of each new state in the visited set, in the order of their numbers.
    pub(crate) found: Vec<Position>,
    /// The ID of each parent in a depth-first search, which records no positions.
    pub(crate) source_ids: Vec<u32>,
    /// The ID of each candidate's state in such a search.
    pub(crate) target_ids: Vec<u32>,
}

/// An index within one partition of the visited set: into its batch, or into its states in the order of arrival.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Position {
    pub(crate) partition: u32,
    pub(crate) index: u32,
}

impl Position {
    #[inline]
    pub(crate) fn new(partition: usize, index: u32) -> Self {
        Self { partition: partition as u32, index }
    }
}

impl Recording {
    /// Records the step to the next candidate.
    #[inline]
    pub(crate) fn push_step(&mut self, label: ClassSet) {
        self.labels.append(self.steps, label);
        self.steps += 1;
    }

    /// Records the fairness classes of the step that becomes the next candidate, or that leaves the boundary.
    #[inline]
    pub(crate) fn push_fairness(&mut self, fairness: &ActionFairness, is_within_boundary: bool) {
        let classes = StepClasses::of(fairness);
        if classes != StepClasses::NONE {
            self.push_classes(classes, is_within_boundary);
        }
    }

    fn push_classes(&mut self, classes: StepClasses, is_within_boundary: bool) {
        if is_within_boundary {
            self.fair_steps.resize(self.steps, StepClasses::NONE);
            self.fair_steps.push(classes);
        } else {
            self.fair_exits.push((self.degrees.len() as u32, classes));
        }
    }

    /// Records that the next candidate's step excuses an action or, if there is no step, that the parent itself does.
    pub(crate) fn push_excuse(&mut self, fairness: &ActionFairness, is_step: bool) {
        let place = if is_step { (self.steps - self.first_candidate) as u32 } else { Excuse::NO_STEP };
        let classes = StepClasses::of(fairness);
        if classes != StepClasses::NONE {
            self.excuses.push(Excuse { state: self.degrees.len() as u32, place, classes });
        }
    }

    /// Ends the steps of a parent.
    pub(crate) fn push_parent(&mut self, leaving: ClassSet, escapes: u64) {
        self.leaving.append(self.degrees.len(), leaving);
        self.escapes.append(self.degrees.len(), escapes);
        self.degrees.push((self.steps - self.first_candidate) as u32);
        self.first_candidate = self.steps;
    }

    /// Keeps only the first stutter of each state of a depth-first search, if no step has a class or an excuse. Such
    /// stutters are all alike, and in many models they are most of the steps.
    pub(crate) fn drop_repeated_stutters(&mut self) {
        if !self.labels.is_zero() || !self.fair_steps.is_empty() || !self.excuses.is_empty() {
            return;
        }

        let targets = self.target_ids.as_mut_slice();
        let mut read = 0;
        let mut kept = 0;
        for (degree, &source) in self.degrees.iter_mut().zip(&self.source_ids) {
            let first = kept;
            let end = read + *degree as usize;
            let mut has_stutter = false;
            while read < end {
                let target = targets[read];
                targets[kept] = target;
                read += 1;
                kept += usize::from(target != source || !has_stutter);
                has_stutter |= target == source;
            }
            *degree = (kept - first) as u32;
        }
        self.target_ids.truncate(kept);
        self.steps = kept;
        self.first_candidate = kept;
    }

    pub(crate) fn clear(&mut self) {
        self.steps = 0;
        self.labels.clear();
        self.fair_steps.clear();
        self.fair_exits.clear();
        self.excuses.clear();
        self.first_candidate = 0;
        self.degrees.clear();
        self.leaving.clear();
        self.escapes.clear();
        self.marks.clear();
        self.sent.clear();
        self.targets.clear();
        self.found.clear();
        self.source_ids.clear();
        self.target_ids.clear();
    }
}

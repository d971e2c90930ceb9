//! The steps of one piece of the frontier, or of a depth-first worker's round, before they are added to the graph.

use super::predicates::ClassSet;
use crate::model::{Excuse, StepClasses};
use proofmark_vocabulary::ActionFairness;

/// An expander's contribution to the graph of steps.
#[derive(Default)]
pub(crate) struct Recording {
    /// The label of each candidate's step.
    pub(crate) labels: Vec<ClassSet>,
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
    pub(crate) leaving: Vec<ClassSet>,
    /// For each parent what `Classes::escape` says of the actions that leave the boundary there.
    pub(crate) escapes: Vec<u64>,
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
    /// Records the fairness classes of the step that becomes the next candidate, or that leaves the boundary.
    pub(crate) fn push_fairness(&mut self, fairness: &ActionFairness, is_within_boundary: bool) {
        match StepClasses::of(fairness) {
            StepClasses::NONE => {}
            classes if is_within_boundary => {
                self.fair_steps.resize(self.labels.len(), StepClasses::NONE);
                self.fair_steps.push(classes);
            }
            classes => self.fair_exits.push((self.degrees.len() as u32, classes)),
        }
    }

    /// Records that the next candidate's step excuses an action or, if there is no step, that the parent itself does.
    pub(crate) fn push_excuse(&mut self, fairness: &ActionFairness, is_step: bool) {
        let place = if is_step { (self.labels.len() - self.first_candidate) as u32 } else { Excuse::NO_STEP };
        let classes = StepClasses::of(fairness);
        if classes != StepClasses::NONE {
            self.excuses.push(Excuse { state: self.degrees.len() as u32, place, classes });
        }
    }

    /// Ends the steps of a parent.
    pub(crate) fn push_parent(&mut self, leaving: ClassSet, escapes: u64) {
        self.degrees.push((self.labels.len() - self.first_candidate) as u32);
        self.first_candidate = self.labels.len();
        self.leaving.push(leaving);
        self.escapes.push(escapes);
    }

    pub(crate) fn clear(&mut self) {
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

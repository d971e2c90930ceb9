//! The stack of one thread in a depth-first search.

use super::frontier::{States, take_odd};
use super::stepper::AnyStepper;
use crate::model::AnyState;

/// States that wait to be expanded, and their ancestors. The ancestors make a counterexample without any log.
pub(crate) struct Stack {
    /// The last one is expanded next.
    pub(crate) waiting: Box<dyn States>,
    /// The ID of each waiting state. Empty unless the state graph is kept.
    pub(crate) ids: Vec<u32>,
    /// The path from an initial state to the state that was taken last.
    pub(crate) path: Box<dyn States>,
    /// For each state of the path, the goals that were not reached up to it. Empty unless dead ends are sought.
    pub(crate) pending_goals: Vec<u64>,
    pub(crate) marks: Marks,
}

/// For each state of the path, the number of waiting states that do not descend from it. These numbers never decrease
/// along the path. So the parent of the waiting state with the index `i` is the last state whose mark is at most `i`.
#[derive(Default)]
pub(crate) struct Marks(Vec<usize>);

impl Stack {
    pub(crate) fn new(stepper: &dyn AnyStepper) -> Self {
        Self {
            waiting: stepper.empty_states(),
            ids: Vec::new(),
            path: stepper.empty_states(),
            pending_goals: Vec::new(),
            marks: Marks::default(),
        }
    }

    /// Removes every second waiting state, and returns them as a stack. States at one depth tend to have equally many
    /// descendants, so both stacks have about half of the work.
    pub(crate) fn split(&mut self) -> Self {
        let other = Self {
            waiting: self.waiting.take_odd(),
            ids: take_odd(&mut self.ids),
            path: self.path.duplicate(),
            pending_goals: self.pending_goals.clone(),
            marks: Marks(self.marks.0.iter().map(|mark| mark / 2).collect()),
        };
        self.marks.0.iter_mut().for_each(|mark| *mark = mark.div_ceil(2));
        other
    }

    /// Estimates the bytes of all its states from the last one of the path.
    pub(crate) fn bytes(&self) -> usize {
        (self.waiting.len() + self.path.len()) * self.path.bytes_of_last()
    }

    pub(crate) fn copy_path(&self) -> Vec<AnyState> {
        (0..self.path.len()).filter_map(|index| self.path.copy(index)).collect()
    }
}

impl Marks {
    /// Makes the waiting state with this index the last of the path. Returns the number of its ancestors.
    #[inline]
    pub(crate) fn enter(&mut self, index: usize) -> usize {
        while matches!(self.0.as_slice(), [.., mark] if *mark > index) {
            self.0.pop();
        }
        self.0.push(index);
        self.0.len() - 1
    }

    /// Takes back the last [`Self::enter`], since the state waits again.
    pub(crate) fn pop(&mut self) {
        self.0.pop();
    }
}

//! The results of a breadth-first search so far, from which a depth-first search continues.

use super::dead_ends::Goals;
use super::frontier::Piece;
use super::state::SearchState;
use super::visited::Partition;
use crate::identity::Print;
use crate::model::{AnyState, Order};
use std::ops::Range;

/// A copy of a paused breadth-first search. Each state in its visited set is either expanded or in its frontier, so a
/// search that expands the frontier and all new states has expanded each reachable state once.
pub(crate) struct Handover<'a> {
    pub(super) search: SearchState<'a>,
    /// If the state graph is kept, the ID of each state exceeds its number by one.
    pub(super) partitions: Vec<Partition>,
    /// Number of initial states, which have the lowest numbers.
    pub(super) initial_states: u32,
    pub(super) frontier: Inherited,
    /// The states of the sample, if there is one.
    pub(super) sampled: Option<Vec<(Print, AnyState)>>,
    /// The goals that a path must pass before it ends, if a dead end is to end the search.
    pub(super) goals: Option<Goals>,
}

/// The frontier of a breadth-first search, which a depth-first one takes piece by piece.
pub(super) struct Inherited {
    /// The last one is taken next. None has dropped a parent.
    pub(super) pieces: Vec<Piece>,
    /// The order of actions to which the pieces refer.
    pub(super) order: Order,
    /// The numbers of the states in the piece that was taken last. All paths on the stacks begin with one of them.
    pub(super) current: Range<u64>,
}

//! The breadth-first and the depth-first search. `docs/internals/search.md` has their invariants.

mod breadth_first;
mod dead_ends;
mod depth_first;
pub(crate) mod evaluation;
mod expander;
mod failure;
mod frontier;
mod handover;
mod held;
mod huge_pages;
mod ids;
mod initial_states;
pub(crate) mod oracle;
mod piece_report;
mod round;
mod sorted_retry;
mod stack;
mod state;
mod stepper;
pub(crate) mod symmetry;
mod visited;

pub(crate) use breadth_first::{ALL_TESTED, BreadthFirst, Halt, Pause};
pub(crate) use depth_first::{DepthFirst, Descent, Lead};
pub(crate) use expander::Expander;
pub(crate) use failure::Failed;
pub(crate) use frontier::{Child, FULL, Piece, States};
pub(crate) use initial_states::{Initial, initial_states, initial_within_boundary};
pub(crate) use piece_report::{PieceReport, Tally};
pub(crate) use round::{Round, Stop, print_and_offer};
pub(crate) use sorted_retry::{Levels, Merged, Observed, Steady, in_any_order};
pub(crate) use state::SearchState;
pub(crate) use stepper::{AnyStepper, Stepper};
pub(crate) use visited::{Answer, Batch, Origin, PARTITIONS, Partition, owner, owner_of_short};

//! Searches every reachable state of a model, judges its properties, and says what it does not know.
//!
//! The search is breadth first, level by level, on several threads, and finds exactly what a sequential
//! breadth-first search finds, in the same order. So a counterexample is a shortest one, and it is the same on
//! every run and with any number of threads. See `docs/internals/search.md` for the invariants.
//!
//! | module | content |
//! | --- | --- |
//! | (root) | [`check()`] and [`check_with`], their [`Settings`] and their [`Outcome`] |
//! | [`actors`] | the same search for Stateright's actor models, with each part of a state stored once |
//! | [`large`] | the same search on disk, with checkpoints and on several processes |
//! | [`simulate`] | random walks, for models that are too large to search |
//! | [`size`] | which variables and actions make a model large |
//! | [`shrink`] | the shrinker, which deletes chunks of a failing sequence |
//! | [`judgement`] | the verdict on an outcome at a bound |
//! | [`saved`] | a counterexample with everything that replaying it needs |
//! | [`behaviour`] | whether a given behaviour violates a property |
//! | [`walk`] | the states of a model one by one, for the web explorer |
//! | [`steps_text`] | a behaviour as text |
//! | [`memory`] | memory use and limits of the process |

#![forbid(unsafe_code)]

pub mod actors;
mod ancestry;
mod any_model;
pub mod behaviour;
mod check;
mod claims;
mod compare;
mod components;
mod crash;
pub mod distinct;
mod expander;
mod fairness;
mod fingerprint;
mod found;
mod frontier;
mod graph;
mod initial;
pub mod intern;
mod judge;
pub mod judgement;
pub mod large;
mod liveness;
mod maximal;
pub mod memory;
mod options;
mod oracle;
mod order;
mod outcome;
pub mod panics;
mod path;
pub mod place;
mod probe;
mod progress;
mod report;
mod retry;
pub mod saved;
mod scope;
mod search;
pub mod simulate;
pub mod size;
mod slots;
pub mod state_text;
mod stepper;
pub mod steps_text;
mod symmetry;
pub mod text;
mod threads;
mod trace_log;
mod visited;
pub mod walk;

pub use any_model::{AnyAction, AnyModel, AnyState};
pub use check::{check, check_with};
pub use claims::{twin, two_of_one_name};
pub use compare::{Collision, Compared, Comparison};
pub use options::{Cut, Engine, Fingerprint, Options, Settings};
pub use outcome::{ActionCoverage, Counterexample, Finding, Outcome, PropertyOutcome, Step};
pub use probe::Undecided;
pub use progress::{Details, Progress, Watch};
pub use proofmark_shrink as shrink;
pub use scope::{LEFT, PENDING};
pub use symmetry::Asymmetry;

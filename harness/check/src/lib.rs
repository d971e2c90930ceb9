//! Searches every reachable state of a model, judges its properties, and says what it does not know.
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! The search is breadth first, level by level, on several threads, and finds exactly what a sequential
//! breadth-first search finds, in the same order. So a counterexample is a shortest one, and it is the same on
//! every run and with any number of threads. With [`SearchStrategy::DepthFirst`], a faster search without an order
//! comes first. In a test, both searches take turns, and a violation beyond the first 65,536 states may get a longer
//! counterexample. See `docs/internals/search.md` for the invariants.
//!
//! Start with [`check()`], its [`Options`] and its [`Outcome`].
//!
//! The source is divided into groups. Each imports only from those above it, which `tests/imports.rs` enforces.
//!
//! | Group | Content | Public modules |
//! | --- | --- | --- |
//! | `runtime` | the memory, threads, panics and output files of the process | [`memory`], [`panics`] |
//! | `display` | numbers and states as text, and the tokenizer of `Debug` text | [`text`], [`state_text`] |
//! | `collections` | sets that compare their values with `==` | [`distinct`], [`intern`] |
//! | `control` | options, limits and progress | |
//! | `results` | outcomes and verdicts | [`verdict`], [`counterexample_file`], [`source_location`], [`steps_text`] |
//! | `model` | a model without its type, its properties and its fairness | [`behaviour`] |
//! | `identity` | fingerprints, and the comparison of states whose fingerprints match | |
//! | `paths` | the trace log, the paths that are computed from it, and paths that cover a graph | |
//! | `liveness` | the state graph, and its fair cycles | |
//! | `search` | breadth first and depth first, the test of symmetry, and Stateright's checker as an oracle | |
//! | `simulate` | random walks, for models that are too large to search | [`simulate`] |
//! | `check` | a whole check in memory, which may take several searches | |
//! | `large` | the same search on disk, with checkpoints and on several processes | [`large`] |
//! | `actors` | the same search for Stateright's actor models, with each part of a state stored once | [`actors`] |
//! | `size` | the variables and actions that make a model large | [`size`] |
//! | `state_space` | the states of a model on demand, for the web explorer | [`state_space`] |

#![forbid(unsafe_code)]

pub mod actors;
mod check;
mod collections;
mod control;
mod display;
mod identity;
pub mod large;
mod liveness;
mod model;
mod paths;
mod results;
mod runtime;
mod search;
pub mod simulate;
pub mod size;
pub mod state_space;

pub use check::check;
pub use collections::{distinct, intern};
pub use control::{Details, Engine, Fingerprint, Identity, Options, Phase, Progress, SearchStrategy, Watch};
pub use display::{state_text, text};
pub use liveness::{LEFT, PENDING};
pub use model::{AnyAction, AnyModel, AnyState, behaviour, twin, two_of_one_name};
pub use proofmark_base::shrink;
pub use results::{
    ActionCoverage, Asymmetry, Collision, Compared, Comparison, Counterexample, Cut, Finding, Outcome, PropertyOutcome,
    Step, Traversal, Undecided, counterexample_file, source_location, steps_text, verdict,
};
pub use runtime::{memory, panics};

/// Parts for the other crates of proofmark. They are not public API.
#[doc(hidden)]
pub mod internal {
    pub mod compact {
        pub use crate::collections::compact::{collect, sort_by_key};
    }

    pub use crate::actors::query::check_actors;
    pub use crate::check::check_as;
    pub use crate::control::MemoryLimit;
    pub use crate::display::debug_tokens;
    pub use crate::model::{ActionList, ActionRef, DEADLOCK, FoundPaths, Query, Sought, with_query};
    pub use crate::model::{action_of, erase_action, erase_generated, list_actions, origin_of, state_of, successor};
    pub use crate::paths::cover::{Path, cover, cover_lazily};
    pub use crate::paths::describe_steps;
    pub use crate::results::{NO_GOAL, OMITTED_STATE};
    pub use crate::runtime::write::{WriteError, write_atomically};
    pub use proofmark_base::panic_text::panic_text;
    pub use stateright::Path as StaterightPath;

    /// Returns the `Debug` text of a value on one line, with the members of sets and maps sorted.
    pub fn debug_line(value: &dyn std::fmt::Debug) -> String {
        crate::state_text::on_one_line(&format!("{value:#?}"))
    }
}

// Each allocation passes through code of the crate that sets the allocator, and users optimise this crate.
#[cfg(feature = "mimalloc")]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

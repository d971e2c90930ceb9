//! Everything that a program with models or code of its own needs: the [registry] of what there is, and the
//! [command line](cli::main) over it.
//!
//! The parts are crates of their own; they are named here as one.
//!
//! # Features
//!
//! `explorer` (the server of `explore`), `distributed` (`check --processes` and `--hosts`) and `faults` are enabled by
//! default. Without them the harness builds faster, and a command that needs one ends with a usage error that names it.
//!
//! `mimalloc` makes that allocator the program's global one. Models whose states have maps or vectors are then checked
//! faster. It is not a default, since a program can have only one global allocator.

#![forbid(unsafe_code)]

pub mod cli;
#[cfg(feature = "distributed")]
#[doc(hidden)]
pub mod network;
pub mod report;
pub mod testing;

pub use proofmark_check::{actors, memory, verdict};
pub use proofmark_conform::{
    alignment, cluster, explain, external_trace, history, interleave, links, mapping, outcome as conform, sim, steps,
    trace,
};
pub use proofmark_core as node;
pub use proofmark_explore as explore;
pub use proofmark_registry::{corpus, mutants, replay, service, store};
pub use proofmark_vocabulary as vocabulary;
/// For messages and records in a crate that does not depend on serde: `#[serde(crate = "proofmark_harness::serde")]`.
pub use serde;

/// Searches the states of a model and judges its properties.
pub mod check {
    pub use proofmark_check::{
        ActionCoverage, Asymmetry, Collision, Compared, Comparison, Counterexample, Cut, Details, Engine, Finding,
        Fingerprint, Identity, Options, Outcome, Phase, Progress, PropertyOutcome, SearchStrategy, Step, Traversal,
        Undecided, Watch, check,
    };
}

/// The models and systems that a command line offers.
pub mod registry {
    pub use proofmark_registry::{Case, Claim, InputError, ModelEntry, MutantEntry, Registry, Subject, SystemEntry};
}

/// The tutorial's example compiles.
#[cfg(doctest)]
#[doc = include_str!("../../docs/tutorials/check-model.md")]
struct Tutorial;

/// The guide's example compiles, and its test passes.
#[cfg(doctest)]
#[doc = include_str!("../../docs/how-to/own-model.md")]
struct OwnModel;

/// The examples of the guide to actor models compile, and the check passes.
#[cfg(doctest)]
#[doc = include_str!("../../docs/how-to/actors.md")]
struct ActorModels;

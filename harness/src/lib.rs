//! Everything that a program with models or code of its own needs: the [registry] of what there is, and the
//! [command line](cli::main) over it.
//!
//! The parts are crates of their own; they are named here as one.
//!
//! # Features
//!
//! Both features are enabled by default. With `default-features = false`, the harness builds faster, and the commands
//! that need a missing feature end with a usage error that names it.
//!
//! | Feature | Needed for | Works without it |
//! | --- | --- | --- |
//! | `explorer` | the server of `explore`; predicates, searches and live checks in [`explore`] | `explore --export`, `trace --page`, the pages of the HTML report |
//! | `distributed` | `check --processes` above 1, `check --hosts` | `--threads`, `--spill`, `--checkpoint`, `--resume` |

#![forbid(unsafe_code)]

pub mod cli;
pub mod testing;

pub use proofmark_check::{judgement, memory, place};
pub use proofmark_conform::{
    beside, cluster, cover, explain, history, interleave, links, mapping, outcome as conform, outside, sim, steps,
    trace,
};
pub use proofmark_explore as explore;
pub use proofmark_input::excerpt;
pub use proofmark_registry::{corpus, itf, mutants, replay, service, store};
pub use proofmark_report as report;

/// Searches the states of a model and judges its properties.
pub mod check {
    pub use proofmark_check::{
        ActionCoverage, Collision, Compared, Comparison, Counterexample, Cut, Details, Engine, Finding, Fingerprint,
        Options, Outcome, Progress, PropertyOutcome, Settings, Step, Watch, check, check_with,
    };
}

/// The models and systems that a command line offers.
pub mod registry {
    pub use proofmark_registry::{Case, Claim, InputError, MutantRow, Registry, Row, Subject, SystemRow};
}

/// The README's example compiles.
#[cfg(doctest)]
#[doc = include_str!("../../README.md")]
struct Readme;

/// The guide's example compiles, and its test passes.
#[cfg(doctest)]
#[doc = include_str!("../../docs/guides/own-model.md")]
struct OwnModel;

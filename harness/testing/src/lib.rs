//! Checks [Stateright](stateright) models, and code against them, in `#[test]` functions.
//!
//! ```
//! use proofmark_testing::stateright::{Model, Property};
//! use proofmark_testing::{Config, check};
//!
//! /// A clock that shows the hour.
//! struct Clock;
//!
//! impl Model for Clock {
//!     type State = u8;
//!     type Action = ();
//!
//!     fn init_states(&self) -> Vec<u8> {
//!         vec![12]
//!     }
//!
//!     fn actions(&self, _: &u8, actions: &mut Vec<()>) {
//!         actions.push(());
//!     }
//!
//!     fn next_state(&self, hour: &u8, _: ()) -> Option<u8> {
//!         Some(hour % 12 + 1)
//!     }
//!
//!     fn properties(&self) -> Vec<Property<Self>> {
//!         vec![Property::always("a valid hour", |_, hour| (1..=12).contains(hour))]
//!     }
//! }
//!
//! check!(Clock);
//!
//! let summary = check!(Clock, Config::new().max_states(1_000));
//! assert_eq!(summary.distinct_states, 12);
//! ```
//!
//! [`check!`] takes any model, and [`Config`] has the limits and options. [`Adapted`] and [`Actors`] add fairness and
//! symmetry to an unchanged model. The guide is `docs/how-to/own-model.md`.
//!
//! [`checker!`] returns the examples and counterexamples of single properties, with the methods of Stateright's
//! `Checker`. `docs/how-to/from-stateright.md` shows how to move a test.
//!
//! [`drive!`] tests ordinary code with the actions of a model. Its guide is `docs/how-to/drive.md`. For a map, a log
//! or a queue, the module [`ready`] has the model.
//!
//! # Features
//!
//! | Feature | Adds | Guide |
//! | --- | --- | --- |
//! | `crash-points` | the module `crash_points`, which tests the recovery of a driver's code on a simulated disk | `docs/how-to/crash-points.md` |
//! | `scheduler`, `loom`, `shuttle`, `threads` | the module `threads`, which checks a concurrent object under our scheduler, under loom, under shuttle or on real threads | `docs/how-to/threads.md` |
//! | `explorer` | the macro `explore!`, which opens a model or a driver in a browser; it needs Rust 1.95 | `docs/how-to/own-model.md` |
//! | `nodes` | the module `nodes`, which tests the nodes of a protocol against a specification, without a model | `docs/how-to/nodes.md` |
//! | `proptest` | the module `generated`, with which a driver walks beyond its model's bounds, or takes a model of proptest-state-machine | `docs/how-to/generate.md` |
//! | `sim` | the module `sim`, which runs a tokio service under faults; `crash-points` includes it | `docs/how-to/tokio.md` |
//!
//! `mimalloc` makes that allocator the global one, and needs a C compiler. It speeds up models whose states have maps
//! or vectors. It is not a default, since a program can have only one global allocator.

#![forbid(unsafe_code)]

#[cfg(feature = "proptest")]
pub mod generated;
#[cfg(feature = "explorer")]
#[doc(hidden)]
pub mod internal;
pub mod ready;

pub use proofmark_check::actors::Actors;
#[doc(inline)]
pub use proofmark_engine::{Config, ModelChecker, Summary, check, checker, drive, driver};
#[cfg(feature = "nodes")]
pub use proofmark_nodes as nodes;
#[cfg(feature = "sim")]
pub use proofmark_sim as sim;
#[cfg(feature = "crash-points")]
#[doc(inline)]
pub use proofmark_sim::crash_points;
#[cfg(feature = "threads")]
pub use proofmark_threads as threads; // Each explorer but `Threads::real` needs its feature.
pub use proofmark_vocabulary::{self as vocabulary, Adapted};
pub use stateright;

/// The guide's example compiles, and its test passes.
#[cfg(doctest)]
#[doc = include_str!("../../../docs/how-to/drive.md")]
struct Guide;

/// The example of the guide from Stateright's checker passes too.
#[cfg(doctest)]
#[doc = include_str!("../../../docs/how-to/from-stateright.md")]
struct StaterightGuide;

/// The example of the guide to nodes passes too.
#[cfg(all(doctest, feature = "nodes"))]
#[doc = include_str!("../../../docs/how-to/nodes.md")]
struct NodesGuide;

//! Tests distributed and concurrent code, and its models, in ordinary `#[test]` functions.
//!
//! | To test | Use | Feature |
//! | --- | --- | --- |
//! | a design, as a [Stateright](stateright) model | [`check!`], or [`checker!`] for single properties | |
//! | a map, a log or a queue, without a model | [`ready`] | |
//! | any code against a model | [`drive!`] and [`driver`] | |
//! | the same, with actions from proptest | [`generated`] | `proptest` |
//! | recovery from power losses and disk faults | [`crash_points`] | `crash-points` |
//! | the nodes of a protocol, under partitions and crashes | [`nodes`] | `nodes` |
//! | an object that threads share | [`threads`] | `scheduler`, `loom`, `shuttle` or `threads` |
//! | a tokio service under faults | [`sim`] | `sim` |
//! | a model by hand, in a browser | [`explore!`] | `explorer` |
//!
//! Add this crate to your `[dev-dependencies]`, with the features that you need. Each example here is the body of a
//! test.
//!
//! # Check a model
//! Two clients each read a counter and then write it back, increased by one. [`check!`] tries every order of their
//! steps.
//!
//! ```
//! use proofmark_testing::check;
//! use proofmark_testing::stateright::{Model, Property};
//!
//! struct Counter;
//!
//! #[derive(Clone, Debug, Default, PartialEq, Hash)]
//! struct State {
//!     count: u8,
//!     read: [Option<u8>; 2],
//!     is_done: [bool; 2],
//! }
//!
//! #[derive(Clone, Debug, PartialEq)]
//! enum Action {
//!     Read(usize),
//!     Write(usize),
//! }
//!
//! impl Model for Counter {
//!     type State = State;
//!     type Action = Action;
//!
//!     fn init_states(&self) -> Vec<State> {
//!         vec![State::default()]
//!     }
//!
//!     fn actions(&self, state: &State, actions: &mut Vec<Action>) {
//!         for client in 0..2 {
//!             if state.read[client].is_none() {
//!                 actions.push(Action::Read(client));
//!             } else if !state.is_done[client] {
//!                 actions.push(Action::Write(client));
//!             }
//!         }
//!     }
//!
//!     fn next_state(&self, state: &State, action: Action) -> Option<State> {
//!         let mut next = state.clone();
//!         match action {
//!             Action::Read(client) => next.read[client] = Some(state.count),
//!             Action::Write(client) => {
//!                 next.count = state.read[client]? + 1;
//!                 next.is_done[client] = true;
//!             }
//!         }
//!         Some(next)
//!     }
//!
//!     fn properties(&self) -> Vec<Property<Self>> {
//!         vec![Property::always("no lost update", |_, state: &State| state.is_done != [true; 2] || state.count == 2)]
//!     }
//! }
//!
//! # let test = || {
//! check!(Counter);
//! # };
//! # let report = std::panic::catch_unwind(test).unwrap_err().downcast::<String>().unwrap();
//! # assert!(report.contains("Counter violates `no lost update`"), "{report}");
//! ```
//!
//! The test fails with ``Counter violates `no lost update` ``, and shows the four steps: both clients read 0, and both
//! write 1. [`Config`] has the limits and options of the search. [`Adapted`] and [`Actors`] add fairness and symmetry
//! to an unchanged model.
//!
//! # Test code
//! This store marks a removed key with an empty value. [`ready::Map`] compares it with the model of a map.
//!
//! ```
//! use proofmark_testing::ready::Map;
//! use std::collections::BTreeMap;
//!
//! # let test = || {
//! Map::new(|| Ok(BTreeMap::new()))
//!     .put(|store, key, value| Ok(_ = store.insert(key.to_vec(), value.to_vec())))
//!     .remove(|store, key| Ok(_ = store.insert(key.to_vec(), Vec::new())))
//!     .get(|store, key| Ok(store.get(key).filter(|value| !value.is_empty()).cloned()))
//! #   .value_sizes(..=8)
//!     .assert_ok();
//! # };
//! # let report = std::panic::catch_unwind(test).unwrap_err().downcast::<String>().unwrap();
//! # assert!(report.contains("Map diverges"), "{report}");
//! ```
//!
//! The test fails with `Map diverges`, and shrinks the failure to one step: after the `put` of an empty value, `get`
//! finds nothing. For other code, write a model of your own, and use [`drive!`].
//!
//! # Verdicts
//! A test passes only with the verdict *ok*. Otherwise it panics, and the first line of its message has the verdict.
//!
//! | Verdict | Meaning | What to do |
//! | --- | --- | --- |
//! | *violates* | A property of the model, or a rule of the specification, is broken. | Read the counterexample. |
//! | *diverges* | The code differs from its model, returns an error, panics or hangs. | Decide which of the two is wrong. |
//! | *incomplete* | No failure was found, but a limit ended the search. | Raise the limit, or ask for a [bound](Config#bounds) or a [sample](driver::Driver::sample). |
//! | *vacuous* | No failure was found, but something was never tested. | Find out why the named action or state never occurs. |
//!
//! A test of threads names the kind of its failure instead, such as `is not linearizable`.
//!
//! A pass returns its counts, and `cargo test -- --nocapture` shows them. They include *reservations*, which say what
//! was not tested. If a promise was not checked, the test fails, and prints the call of `accept` that names this *gap*.
//!
//! # Failures and pins
//! A failure is saved in `.proofmark/counterexamples` in your package. Git ignores the files there. Three lines of the
//! report name them:
//!
//! | Line | Content |
//! | --- | --- |
//! | `page:` | an HTML file that shows the steps, and needs no server |
//! | `repeat:` | a command that runs only these steps, for a debugger or `println!` |
//! | `saved as:` | a JSON file with the steps |
//!
//! A *pin* is a saved failure of code that you keep as a regression test. Copy the JSON file into your project, and
//! name it with `pin_file`. Its steps then run before the search, whatever the seed. This is the store from above, with
//! its fix:
//!
//! ```
//! # use {proofmark_testing::ready::Map, std::collections::BTreeMap};
//! # let test = || {
//! #     Map::new(|| Ok(BTreeMap::new()))
//! #         .put(|store, key, value| Ok(_ = store.insert(key.to_vec(), value.to_vec())))
//! #         .get(|store, key| Ok(store.get(key).filter(|value| !value.is_empty()).cloned()))
//! #         .value_sizes(..=8)
//! #         .assert_ok()
//! # };
//! # let report = std::panic::catch_unwind(test).unwrap_err().downcast::<String>().unwrap();
//! # let saved_failure = report.lines().find_map(|line| line.strip_prefix("saved as: ")).unwrap();
//! Map::new(|| Ok(BTreeMap::new()))
//!     .put(|store, key, value| Ok(_ = store.insert(key.to_vec(), Some(value.to_vec()))))
//!     .remove(|store, key| Ok(_ = store.insert(key.to_vec(), None)))
//!     .get(|store, key| Ok(store.get(key).cloned().flatten()))
//!     .pin_file(saved_failure) // a path such as "tests/pins/empty-value.json"
//! #   .value_sizes(..=8)
//! #   .configure(|driver| driver.sample(100))
//!     .assert_ok();
//! ```
//!
//! A pin is *vacuous* if the test no longer has one of its actions.
//!
//! # Environment variables
//! | Variable | Effect |
//! | --- | --- |
//! | `PROOFMARK_SEED` | Replaces the test's `seed`, which is 0 by default. An exhaustive search has none, and a simulation that `--exact` names runs only this seed. |
//! | `PROOFMARK_TIME_LIMIT` | Replaces the `time_limit` of each search, with a time such as `500ms`, `90s` or `1h30m`. |
//! | `PROOFMARK_PIN` | Repeats the saved failure in this file. If that passes, the test goes on as usual, unless the command names it with `--exact`. |
//!
//! # Features
//! No feature is on by default. The first table has those of the tools.
//!
//! - `crash-points` needs Linux with glibc, and includes `sim`.
//! - `scheduler` needs Linux with glibc, a C compiler and an instrumented build. It, `loom` and `shuttle` each include
//!   `threads`, which alone offers only real threads.
//! - `mimalloc` makes that allocator the global one, and needs a C compiler. It speeds up models whose states have maps
//!   or vectors. A program can have only one global allocator.
//!
//! A large search also needs an optimised build. A slow one prints the lines to add to your `Cargo.toml`.

#![forbid(unsafe_code)]
// The first table links to the tools of all features.
#![cfg_attr(
    not(all(
        feature = "crash-points",
        feature = "explorer",
        feature = "nodes",
        feature = "proptest",
        feature = "threads"
    )),
    allow(rustdoc::broken_intra_doc_links)
)]

#[cfg(feature = "proptest")]
pub mod generated;
#[cfg(feature = "explorer")]
#[doc(hidden)]
pub mod internal;
#[cfg(feature = "nodes")]
pub mod nodes;
pub mod ready;

#[doc(inline)]
pub use proofmark_check::actors::Actors;
#[doc(inline)]
pub use proofmark_engine::{Config, ModelChecker, Summary, check, checker, drive, driver};
#[cfg(feature = "sim")]
pub use proofmark_sim as sim;
#[cfg(feature = "crash-points")]
#[doc(inline)]
pub use proofmark_sim::crash_points;
#[cfg(feature = "threads")]
#[doc(inline)]
pub use proofmark_threads as threads; // Each explorer but `Threads::real` needs its feature.
pub use proofmark_vocabulary as vocabulary;
#[doc(inline)]
pub use proofmark_vocabulary::Adapted;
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

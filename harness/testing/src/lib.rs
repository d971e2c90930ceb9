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
//! [`drive!`] tests ordinary code with the actions of a model. Its guide is `docs/how-to/drive.md`.
//!
//! # Features
//!
//! `loom`, `shuttle` and `threads` add the module `threads`, which checks a concurrent object under loom, under shuttle
//! or on real threads. Its guide is `docs/how-to/threads.md`.
//!
//! `mimalloc` makes that allocator the global one, and needs a C compiler. It speeds up models whose states have maps
//! or vectors. It is not a default, since a program can have only one global allocator.

#![forbid(unsafe_code)]

mod config;
pub mod driver;
#[doc(hidden)]
pub mod internal;
mod slow_build;
mod summary;

pub use config::Config;
pub use proofmark_check::actors::Actors;
#[cfg(feature = "threads")]
pub use proofmark_threads as threads;
pub use proofmark_vocabulary::{self as vocabulary, Adapted};
pub use stateright;
pub use summary::Summary;

/// The guide's example compiles, and its test passes.
#[cfg(doctest)]
#[doc = include_str!("../../../docs/how-to/drive.md")]
struct Guide;

/// Searches all states of a model, and fails the test unless its properties hold. Returns a [`Summary`].
///
/// The optional second argument is a [`Config`]. The type of the model decides how it is checked:
///
/// | The model | The check |
/// | --- | --- |
/// | is an [`ActorModel`](stateright::actor::ActorModel) or [`Actors`] | stores each local state and message once, which is several times as fast |
/// | implements [`Describe`](vocabulary::Describe), as [`Adapted`] does | includes its fairness, temporal properties and refinements |
/// | is any other [`Model`](stateright::Model) | judges its [`properties`](stateright::Model::properties) |
///
/// In a generic function, only the bounds of the type are known. Write `M: Describe` there for a model that implements
/// that trait. With just [`M: Checkable`](vocabulary::Checkable), the properties that `Describe` adds are not checked.
///
/// Searches of one process take turns, since each uses all processors.
///
/// # Panics
/// If a property is violated. The message starts with ``NAME violates `PROPERTY` ``, and shows a counterexample, which
/// is also saved in `.proofmark/counterexamples`.
///
/// Also if the search is *incomplete* because it has reached a limit, or *vacuous* because something was never tested,
/// such as a `sometimes` property that no state satisfies.
#[macro_export]
macro_rules! check {
    ($model:expr $(,)?) => {
        $crate::check!($model, $crate::Config::new())
    };
    ($model:expr, $config:expr $(,)?) => {{
        use $crate::internal::kind::Classify as _;
        let model = $model;
        let kind = (&&&$crate::internal::kind::Probe(&model)).kind_of_model();
        kind.check(model, $crate::internal::with_build($config, $crate::is_optimised!()))
    }};
}

/// Returns a [`Driver`](driver::Driver), which tests code with the actions of a model.
///
/// ```
/// # use proofmark_testing::stateright::Model;
/// # struct Queue;
/// # #[derive(Clone, Debug, PartialEq)]
/// # enum Action { Push(u8), Pop }
/// # impl Model for Queue {
/// #     type State = Vec<u8>;
/// #     type Action = Action;
/// #     fn init_states(&self) -> Vec<Vec<u8>> { vec![Vec::new()] }
/// #     fn actions(&self, items: &Vec<u8>, actions: &mut Vec<Action>) {
/// #         if items.len() < 3 { actions.extend([Action::Push(0), Action::Push(1)]); }
/// #         actions.push(Action::Pop);
/// #     }
/// #     fn next_state(&self, items: &Vec<u8>, action: Action) -> Option<Vec<u8>> {
/// #         Some(match action {
/// #             Action::Push(item) => [items, &[item][..]].concat(),
/// #             Action::Pop => items.iter().skip(1).copied().collect(),
/// #         })
/// #     }
/// # }
/// use std::collections::VecDeque;
///
/// // The state of the model `Queue` is a vector of up to three items.
/// let coverage = proofmark_testing::drive!(Queue)
///     .create(|_| Ok(VecDeque::new()))
///     .perform(|queue, action, step| match *action {
///         Action::Push(item) => Ok(queue.push_back(item)),
///         Action::Pop => step.returns(queue.pop_front(), |model| model.before.first().copied()),
///     })
///     .agree(|queue, model| model.equals("length", queue.len(), |items| items.len()))
///     .run();
/// assert_eq!(coverage.taken, 29);
/// ```
///
/// It takes the same models as [`check!`], from any crate, and checks their properties too. The optional second argument
/// is the [`Config`] of that check.
#[macro_export]
macro_rules! drive {
    ($model:expr $(,)?) => {
        $crate::drive!($model, $crate::Config::new())
    };
    ($model:expr, $config:expr $(,)?) => {{
        use $crate::internal::kind::Classify as _;
        let model = $model;
        let kind = (&&&$crate::internal::kind::Probe(&model)).kind_of_model();
        kind.drive(model, $crate::internal::with_build($config, $crate::is_optimised!()))
    }};
}

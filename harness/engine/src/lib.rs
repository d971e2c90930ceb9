//! The engines of [`check!`], [`checker!`] and [`drive!`].
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! Users depend on `proofmark-testing`, which re-exports them beside the other tools. Those tools and the command line
//! depend on this crate instead.
//!
//! The source is divided into groups. Each imports only from those above it, which a test enforces.
//!
//! | Group | Content |
//! | --- | --- |
//! | `report` | the text, the gaps, the saved file and the page of a failed test |
//! | `config` | the options of a model's check |
//! | `summary` | its counts |
//! | `slow_build` | advice for a search that is not optimised |
//! | `model` | the test of a model's own properties |
//! | `runs` | the search that tests code against a model, with its threads and child processes |
//! | `model_checker` | the typed interface of `checker!` |
//! | `driver` | the typed interface of `drive!` |
//! | `kind` | the choice of a search for the model's type |
//! | `internal` | the parts that the macros and the other tools use |

#![forbid(unsafe_code)]

mod config;
pub mod driver;
#[cfg(test)]
#[path = "../../check/tests/imports.rs"]
mod imports;
#[doc(hidden)]
pub mod internal;
#[doc(hidden)]
pub mod kind;
mod model;
mod model_checker;
mod report;
mod runs;
mod slow_build;
mod summary;

pub use config::Config;
pub use model_checker::ModelChecker;
pub use summary::Summary;

/// Searches all states of a model, and fails the test unless its properties hold. Returns a [`Summary`].
///
/// ```
/// # mod proofmark_testing { pub use {proofmark_engine::*, proofmark_vocabulary::Adapted, stateright}; }
/// use proofmark_testing::stateright::{Model, Property};
/// use proofmark_testing::{Adapted, Config, check};
///
/// /// A sender that repeats its message until it arrives. The state is whether it has arrived.
/// struct Link;
///
/// #[derive(Clone, Debug, PartialEq)]
/// enum Action {
///     Lose,
///     Deliver,
/// }
///
/// impl Model for Link {
///     type State = bool;
///     type Action = Action;
///
///     fn init_states(&self) -> Vec<bool> {
///         vec![false]
///     }
///
///     fn actions(&self, &has_arrived: &bool, actions: &mut Vec<Action>) {
///         if !has_arrived {
///             actions.extend([Action::Lose, Action::Deliver]);
///         }
///     }
///
///     fn next_state(&self, _: &bool, action: Action) -> Option<bool> {
///         Some(action == Action::Deliver)
///     }
///
///     fn properties(&self) -> Vec<Property<Self>> {
///         vec![Property::eventually("the message arrives", |_, &has_arrived| has_arrived)]
///     }
/// }
///
/// // The network may lose every copy.
/// check!(Link, Config::new().expect_failure("the message arrives"));
///
/// // A fair network delivers one of them.
/// let fair = Adapted::new(Link).weakly_fair("delivery", |action| *action == Action::Deliver);
/// assert_eq!(check!(fair).distinct_states, 2);
/// ```
///
/// A property is an invariant (`always`), a state that must be reachable (`sometimes`), or a goal that every behaviour
/// must reach (`eventually`). States need `Clone`, `Debug`, `Hash` and `PartialEq`, and actions the same except `Hash`.
/// Both, and the model, must be `Send`, `Sync` and `'static`.
///
/// The optional second argument is a [`Config`]. The type of the model decides how it is checked:
///
/// | The model | The check |
/// | --- | --- |
/// | is an [`ActorModel`](stateright::actor::ActorModel) or [`Actors`](proofmark_check::actors::Actors) | stores each local state and message once, which is several times as fast |
/// | implements [`Describe`](proofmark_vocabulary::Describe), as [`Adapted`](proofmark_vocabulary::Adapted) does | includes its fairness, temporal properties and refinements |
/// | is any other [`Model`](stateright::Model) | judges its [`properties`](stateright::Model::properties) |
///
/// In a generic function, only the bounds of the type are known. Write `M: Describe` there for a model that implements
/// that trait. With just [`M: Checkable`](proofmark_vocabulary::Checkable), such a model is refused.
///
/// Searches of one process take turns, since each uses all processors. To look at an example or a counterexample, use
/// [`checker!`].
///
/// # Panics
/// If a property is violated. The message starts with ``NAME violates `PROPERTY` ``, and shows a counterexample, which
/// is also saved in `.proofmark/counterexamples`. It ends with the path of a page that shows the steps, and with a
/// command that repeats only them.
///
/// Also if the search is *incomplete* because it has reached a limit that is not its bound, or *vacuous* because
/// something was never tested, such as a `sometimes` property that no state satisfies.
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

/// Returns a [`ModelChecker`], which finds the examples and counterexamples of a model's properties.
///
/// ```
/// # use proofmark_engine as proofmark_testing;
/// # use stateright::{Model, Property};
/// # struct Clock;
/// # impl Model for Clock {
/// #     type State = u8;
/// #     type Action = u8;
/// #     fn init_states(&self) -> Vec<u8> { vec![0] }
/// #     fn actions(&self, _: &u8, actions: &mut Vec<u8>) { actions.extend([1, 5]) }
/// #     fn next_state(&self, hour: &u8, hours: u8) -> Option<u8> { Some((hour + hours) % 24) }
/// #     fn properties(&self) -> Vec<Property<Self>> { vec![Property::always("early", |_, &hour| hour < 10)] }
/// # }
/// // The model `Clock` starts at 0, and advances by 1 or 5 hours. Its invariant `early` says that it is not yet 10.
/// let checker = proofmark_testing::checker!(Clock);
/// assert_eq!(checker.assert_any_discovery("early").into_states(), [0, 5, 10]);
/// checker.assert_discovery("early", [1, 5, 5]);
/// ```
///
/// The macro takes the same models and the same optional [`Config`] as [`check!`], but checks nothing until the test
/// calls a method.
#[macro_export]
macro_rules! checker {
    ($model:expr $(,)?) => {
        $crate::checker!($model, $crate::Config::new())
    };
    ($model:expr, $config:expr $(,)?) => {{
        use $crate::internal::kind::Classify as _;
        let model = $model;
        let kind = (&&&$crate::internal::kind::Probe(&model)).kind_of_model();
        kind.checker(model, $crate::internal::with_build($config, $crate::is_optimised!()))
    }};
}

/// Returns a [`Driver`](driver::Driver), which tests code with the actions of a model.
///
/// ```
/// # mod proofmark_testing { pub use {proofmark_engine::*, stateright}; }
/// use proofmark_testing::{drive, stateright::Model};
/// use std::collections::VecDeque;
///
/// /// A queue of up to three items. The state is the list of its items.
/// struct Queue;
///
/// #[derive(Clone, Debug, PartialEq)]
/// enum Action {
///     Push(u8),
///     Pop,
/// }
///
/// impl Model for Queue {
///     type State = Vec<u8>;
///     type Action = Action;
///
///     fn init_states(&self) -> Vec<Vec<u8>> {
///         vec![Vec::new()]
///     }
///
///     fn actions(&self, items: &Vec<u8>, actions: &mut Vec<Action>) {
///         if items.len() < 3 {
///             actions.extend([Action::Push(0), Action::Push(1)]);
///         }
///         actions.push(Action::Pop);
///     }
///
///     fn next_state(&self, items: &Vec<u8>, action: Action) -> Option<Vec<u8>> {
///         match action {
///             Action::Push(item) => Some([items, &[item][..]].concat()),
///             Action::Pop => Some(items.iter().skip(1).copied().collect()),
///         }
///     }
/// }
///
/// let coverage = drive!(Queue)
///     .create(|_initial| Ok(VecDeque::new()))
///     .perform(|queue, action, step| match *action {
///         Action::Push(item) => Ok(queue.push_back(item)),
///         Action::Pop => step.returns(queue.pop_front(), |model| model.before.first().copied()),
///     })
///     .agree(|queue, model| model.equals("length", queue.len(), |items| items.len()))
/// #   .walk_steps(100)
///     .assert_ok();
/// assert_eq!((coverage.taken, coverage.transitions), (29, Some(29)));
/// ```
///
/// The module [`driver`] explains the closures and the search.
///
/// The macro takes the same models as [`check!`], from any crate, and checks their properties too. The optional second
/// argument is the [`Config`] of that check. It cannot have a bound: use [`Driver::sample`](driver::Driver::sample).
#[macro_export]
macro_rules! drive {
    ($model:expr $(,)?) => {
        $crate::drive!($model, $crate::Config::new())
    };
    ($model:expr, $config:expr $(,)?) => {{
        use $crate::internal::kind::Classify as _;
        let model = $model;
        let kind = (&&&$crate::internal::kind::Probe(&model)).kind_of_model();
        let config = $crate::internal::with_panic_strategy($config, ::core::cfg!(panic = "abort"));
        kind.drive(model, $crate::internal::with_build(config, $crate::is_optimised!()))
    }};
}

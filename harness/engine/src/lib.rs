//! The engines of [`check!`], [`checker!`] and [`drive!`].
//!
//! Users depend on `proofmark-testing`, which re-exports them beside the other tools. Those tools and the command line
//! depend on this crate instead.

#![forbid(unsafe_code)]

mod config;
pub mod driver;
#[doc(hidden)]
pub mod internal;
mod model_checker;
mod slow_build;
mod summary;

pub use config::Config;
pub use model_checker::ModelChecker;
pub use summary::Summary;

/// Searches all states of a model, and fails the test unless its properties hold. Returns a [`Summary`].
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
/// that trait. With just [`M: Checkable`](proofmark_vocabulary::Checkable), the properties that `Describe` adds are not checked.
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
/// It takes the same models and the same optional [`Config`] as [`check!`]. Unlike that macro, it checks nothing until
/// the test calls a method.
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
/// # use proofmark_engine as proofmark_testing;
/// # use stateright::Model;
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
///     .assert_ok();
/// assert_eq!(coverage.taken, 29);
/// ```
///
/// It takes the same models as [`check!`], from any crate, and checks their properties too. The optional second argument
/// is the [`Config`] of that check. It cannot have a bound: use [`Driver::sample`](driver::Driver::sample) instead.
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

//! Selects the search for the type of a model.
//!
//! Every actor model and every described model is also a plain one, so a generic function cannot tell them apart.
//! Method resolution in the caller can (*autoref specialisation*): for `(&&&Probe(&model)).kind_of_model()`, it removes
//! one `&` at a time, and takes the first implementation of [`Classify`] that applies.

use crate::config::Config;
use crate::driver::Driver;
use crate::model::discovery::Discoveries;
use crate::model::model_test::{ModelTest, TypedSearch};
use crate::model_checker::ModelChecker;
use crate::runs::link::Link;
use crate::summary::Summary;
use proofmark_check::AnyModel;
use proofmark_check::actors::{Actors, CheckableActor, CheckableHistory};
use proofmark_check::internal::{Query, check_actors, check_as, with_query};
use proofmark_vocabulary::{Checkable, Describe, Plain, refuse_described};
use stateright::actor::{ActorModel, ActorModelAction, ActorModelState};
use std::any::type_name;
use std::sync::Arc;

/// A model whose kind is to be found.
pub struct Probe<'a, M>(pub &'a M);

/// Finds the kind of a model.
pub trait Classify {
    /// One of the types below, which each have the methods `check`, `checker` and `drive`.
    type Kind: Default;

    /// Returns the kind.
    fn kind_of_model(&self) -> Self::Kind {
        Self::Kind::default()
    }
}

impl<A: CheckableActor, C, H: CheckableHistory> Classify for &&Probe<'_, ActorModel<A, C, H>> {
    type Kind = ActorKind;
}

impl<A: CheckableActor, C, H: CheckableHistory> Classify for &&Probe<'_, Actors<A, C, H>> {
    type Kind = ActorKind;
}

impl<D: Describe> Classify for &Probe<'_, D> {
    type Kind = DescribedKind;
}

// The bounds are on `PlainKind::check`, where the compiler's error names the trait that a model lacks.
impl<M> Classify for Probe<'_, M> {
    type Kind = PlainKind;
}

/// The kind of `ActorModel` and [`Actors`].
#[derive(Default)]
pub struct ActorKind;

impl ActorKind {
    /// Checks the model with packed states.
    #[track_caller]
    pub fn check<A: CheckableActor, C: Send + Sync + 'static, H: CheckableHistory>(
        self,
        model: impl Into<Actors<A, C, H>>,
        config: Config,
    ) -> Summary {
        test_of_actors(&Arc::new(model.into()), config).check()
    }

    /// Returns a checker that searches with packed states.
    #[track_caller]
    pub fn checker<A: CheckableActor, C: Send + Sync + 'static, H: CheckableHistory, M>(
        self,
        model: M,
        config: Config,
    ) -> ModelChecker<M>
    where
        M: Into<Actors<A, C, H>>,
        M: Checkable<State = ActorModelState<A, H>, Action = ActorModelAction<A::Msg, A::Timer, A::Random>>,
    {
        let actors: Arc<Actors<A, C, H>> = Arc::new(model.into());
        let test = test_of_actors(&actors, config);
        ModelChecker::new(actors, Discoveries::new(test))
    }

    /// Returns a driver that shows the model's messages.
    #[track_caller]
    pub fn drive<A: CheckableActor, C: Send + Sync + 'static, H: CheckableHistory, M: Into<Actors<A, C, H>>, Code>(
        self,
        model: M,
        config: Config,
    ) -> Driver<M, Code> {
        drive(model.into(), type_name::<A>(), config)
    }
}

/// The kind of models that implement [`Describe`].
#[derive(Default)]
pub struct DescribedKind;

impl DescribedKind {
    /// Checks all properties of the model.
    #[track_caller]
    pub fn check<D: Describe>(self, model: D, config: Config) -> Summary {
        test_of(&Arc::new(model), type_name::<D>(), config).check()
    }

    /// Returns a checker of all properties of the model.
    #[track_caller]
    pub fn checker<D: Describe>(self, model: D, config: Config) -> ModelChecker<D> {
        let model = Arc::new(model);
        let test = test_of(&model, type_name::<D>(), config);
        ModelChecker::new(model, Discoveries::new(test))
    }

    /// Returns a driver that checks all properties of the model.
    #[track_caller]
    pub fn drive<D: Describe, Code>(self, model: D, config: Config) -> Driver<D, Code> {
        drive(model, type_name::<D>(), config)
    }
}

/// The kind of all other models.
#[derive(Default)]
pub struct PlainKind;

impl PlainKind {
    /// Checks the properties that Stateright knows.
    #[track_caller]
    pub fn check<M: Checkable>(self, model: M, config: Config) -> Summary {
        refuse_hidden::<M>();
        test_of(&Arc::new(Plain(model)), type_name::<M>(), config).check()
    }

    /// Returns a checker of the properties that Stateright knows.
    #[track_caller]
    pub fn checker<M: Checkable>(self, model: M, config: Config) -> ModelChecker<M> {
        refuse_hidden::<M>();
        let model = Arc::new(Plain(model));
        let test = test_of(&model, type_name::<M>(), config);
        ModelChecker::new(model, Discoveries::new(test))
    }

    /// Returns a driver that checks the properties that Stateright knows.
    #[track_caller]
    pub fn drive<M: Checkable, Code>(self, model: M, config: Config) -> Driver<M, Code> {
        refuse_hidden::<M>();
        drive_plain(model, type_name::<M>(), config)
    }
}

/// Refuses a model whose [`Describe`] a generic function has hidden. An `ActorModel` there is only slower.
#[track_caller]
fn refuse_hidden<M>() {
    let name = short_name(type_name::<M>());
    refuse_described::<M>(
        name,
        "this generic function would drop the properties and the fairness that it states there. Make the function \
         require `M: Describe`, and pass any plain model to it as `Adapted::new(model)`.",
    );
    if type_name::<M>().starts_with("stateright::") && name == "ActorModel" {
        eprintln!(
            "note: this `ActorModel` is checked as a plain model; outside a generic function, \
             `proofmark_testing::check!` checks it several times as fast, and shows its messages"
        );
    }
}

#[track_caller]
fn test_of<D: Describe>(model: &Arc<D>, type_name: &str, config: Config) -> ModelTest {
    let any = AnyModel::new(Arc::clone(model));
    let model = Arc::clone(model);
    let search: Box<TypedSearch> = Box::new(move |query, selected, options, watch| {
        check_as(&model, &with_query(&AnyModel::new(Arc::clone(&model)), query), selected, options, watch)
    });
    ModelTest::new(any, search, short_name(type_name), config)
}

#[track_caller]
fn test_of_actors<A: CheckableActor, C: Send + Sync + 'static, H: CheckableHistory>(
    actors: &Arc<Actors<A, C, H>>,
    config: Config,
) -> ModelTest {
    let any = AnyModel::new(Arc::clone(actors));
    let actors = Arc::clone(actors);
    let search: Box<TypedSearch> =
        Box::new(move |query, selected, options, watch| check_actors(&actors, query, selected, options, watch));
    ModelTest::new(any, search, short_name(type_name::<A>()), config)
}

/// Returns a driver for a plain model that stands for the user's type with this name.
#[track_caller]
pub fn drive_plain<M: Checkable, Code>(model: M, type_name: &str, config: Config) -> Driver<M, Code> {
    drive(Plain(model), type_name, config)
}

/// Returns a driver for the user's model `M`. The described model has the same states and actions.
#[track_caller]
fn drive<M, Code>(described: impl Describe, type_name: &str, config: Config) -> Driver<M, Code> {
    Driver::new(link(&AnyModel::new(Arc::new(described)), type_name, config))
}

#[track_caller]
fn link(model: &AnyModel, type_name: &str, config: Config) -> Link {
    config.refuse_bound_of_driver();
    let model = if config.forbids_deadlock {
        with_query(model, &Arc::new(Query { forbids_deadlock: true, ..Query::default() }))
    } else {
        model.clone()
    };
    Link::new(model, short_name(type_name), config)
}

/// Returns the name of a type without its path and parameters. An `Adapted` has the name of the model in it.
fn short_name(type_name: &str) -> &str {
    let mut paths = type_name.split(['<', '>']);
    let path = paths.find(|path| !(path.starts_with("proofmark_vocabulary::") && path.ends_with("::Adapted")));
    path.and_then(|path| path.rsplit("::").next()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::runs::link::tests::{Counter, ballast, crowded};

    #[test]
    fn the_runs_are_incomplete_once_other_processes_have_taken_their_memory() {
        let Some(config) = crowded() else { return };
        let _ballast = ballast();
        let driver = PlainKind
            .drive(Counter, config)
            .create(|_| Ok(0))
            .perform(|count: &mut u64, (), step| {
                *count += 1;
                step.returns(*count, |model| *model.after)
            })
            .max_transitions(100)
            .sample(1 << 40)
            // The limit only ends a hang.
            .time_limit(std::time::Duration::from_secs(60));

        let report = proofmark_check::panics::catch(|| driver.assert_ok()).map(drop).unwrap_err();
        assert!(report.contains("incomplete") && report.contains("the process grew beyond"), "{report}");
    }
}

//! Selects the search for the type of a model.
//!
//! Every actor model and every described model is also a plain one, so a generic function cannot tell them apart.
//! Method resolution in the caller can (*autoref specialisation*): for `(&&&Probe(&model)).kind_of_model()`, it removes
//! one `&` at a time, and takes the first implementation of [`Classify`] that applies.

use super::link::Link;
use super::search::{ModelCheck, Search};
use crate::driver::Driver;
use crate::slow_build::SlowBuild;
use crate::{Config, Summary};
use proofmark_check::actors::{self, Actors, CheckableActor, CheckableHistory};
use proofmark_check::{AnyModel, Outcome, Settings};
use proofmark_vocabulary::{Adapted, Checkable, Describe, Plain};
use stateright::actor::ActorModel;
use std::any::type_name;
use std::io::{self, Write as _};
use std::panic::Location;
use std::sync::Arc;

/// A model whose kind is to be found.
pub struct Probe<'a, M>(pub &'a M);

/// Finds the kind of a model.
pub trait Classify {
    /// One of the types below, which each have the methods `check` and `drive`.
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

impl<D: Describe> Classify for &&Probe<'_, Adapted<D>> {
    type Kind = AdaptedDescribedKind;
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
        let model = Arc::new(model.into());
        let watch = SlowBuild { is_optimised: config.is_optimised };
        let search = |settings: &Settings| actors::check_with(&model, &|_| true, settings, &watch);
        check(type_name::<A>(), None, &search, config)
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
        check_described(model, type_name::<D>(), config)
    }

    /// Returns a driver that checks all properties of the model.
    #[track_caller]
    pub fn drive<D: Describe, Code>(self, model: D, config: Config) -> Driver<D, Code> {
        drive(model, type_name::<D>(), config)
    }
}

/// The kind of an [`Adapted`] around a described model, which hides the properties that [`Describe`] adds.
#[derive(Default)]
pub struct AdaptedDescribedKind;

impl AdaptedDescribedKind {
    /// Refuses the model.
    ///
    /// # Panics
    /// Always.
    #[track_caller]
    pub fn check<D: Describe>(self, _: Adapted<D>, _: Config) -> Summary {
        refuse_adapted(type_name::<D>())
    }

    /// Refuses the model.
    ///
    /// # Panics
    /// Always.
    #[track_caller]
    pub fn drive<D: Describe, Code>(self, _: Adapted<D>, _: Config) -> Driver<Adapted<D>, Code> {
        refuse_adapted(type_name::<D>())
    }
}

#[track_caller]
fn refuse_adapted(type_name: &str) -> ! {
    panic!(
        "{} implements `Describe`, and `Adapted` would hide the properties that it states there. Check it without \
         `Adapted`; `Describe::fairness` and `Describe::canonical` give it fairness and symmetry.",
        short_name(type_name)
    )
}

/// The kind of all other models.
#[derive(Default)]
pub struct PlainKind;

impl PlainKind {
    /// Checks the properties that Stateright knows.
    #[track_caller]
    pub fn check<M: Checkable>(self, model: M, config: Config) -> Summary {
        let name = type_name::<M>();
        if name.starts_with("stateright::") && short_name(name) == "ActorModel" {
            // libtest would drop the text of `eprintln!` if the test passes.
            let _ = writeln!(
                io::stderr(),
                "note: this `ActorModel` is checked as a plain model; outside a generic function, \
                 `proofmark_testing::check!` checks it several times as fast, and shows its messages"
            );
        }
        check_described(Plain(model), name, config)
    }

    /// Returns a driver that checks the properties that Stateright knows.
    #[track_caller]
    pub fn drive<M: Checkable, Code>(self, model: M, config: Config) -> Driver<M, Code> {
        drive_plain(model, type_name::<M>(), config)
    }
}

#[track_caller]
fn check_described<D: Describe>(model: D, type_name: &'static str, config: Config) -> Summary {
    let model = Arc::new(model);
    let watch = SlowBuild { is_optimised: config.is_optimised };
    let search = |settings: &Settings| proofmark_check::check_with(&model, &|_| true, settings, &watch);
    check(type_name, model.file(), &search, config)
}

#[track_caller]
fn check(type_name: &str, file: Option<&'static str>, search: &Search<'_, Outcome>, config: Config) -> Summary {
    let name = config.name.as_deref().unwrap_or(short_name(type_name));
    let file = file.unwrap_or(Location::caller().file());

    let mut settings = config.settings;
    // A test with a limit may expect a violation within it, which depends on the order of the search.
    settings.chooses_search = !config.is_breadth_first && settings.options.memory.is_none();
    ModelCheck { name, file, search }.run(settings, &config.expected_failures)
}

/// Returns a driver for a plain model that stands for the user's type with this name.
#[track_caller]
pub fn drive_plain<M: Checkable, Code>(model: M, type_name: &str, config: Config) -> Driver<M, Code> {
    drive(Plain(model), type_name, config)
}

/// Returns a driver for the user's model `M`. The described model has the same states and actions.
#[track_caller]
fn drive<M, Code>(described: impl Describe, type_name: &str, config: Config) -> Driver<M, Code> {
    Driver::new(Link::new(AnyModel::new(Arc::new(described)), short_name(type_name), config))
}

/// Returns the name of a type without its path and parameters. An `Adapted` has the name of the model in it.
fn short_name(type_name: &str) -> &str {
    let mut paths = type_name.split(['<', '>']);
    let path = paths.find(|path| !(path.starts_with("proofmark_vocabulary::") && path.ends_with("::Adapted")));
    path.and_then(|path| path.rsplit("::").next()).unwrap_or_default()
}

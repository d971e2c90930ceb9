//! The registry of the models and systems that a command line offers.

use crate::InputError;
use crate::internal::driver::{self, DriverEntry};
use crate::service::ServiceEntry;
use proofmark_check::actors::{Actors, CheckableActor, CheckableHistory};
use proofmark_conform::external_trace::{Event, Format, GeneralFormat, Line, Traces, header};
use proofmark_conform::internal::SystemEntry;
use proofmark_conform::links::Linked;
use proofmark_conform::steps::{Protocol, bound};
use proofmark_engine::driver::Driver;
use proofmark_engine::internal::is_valid_name;
use proofmark_engine::internal::link;
use proofmark_row::ModelEntry;
use proofmark_row::internal::Story;
use proofmark_vocabulary::{
    Bound, Catalogued, Checkable, Constant, Constants, Describe, Plain, Value, refuse_described,
};
use std::collections::BTreeSet;
use std::sync::Arc;

/// The models and systems of a command line.
#[derive(Default)]
pub struct Registry {
    models: Vec<ModelEntry>,
    systems: Vec<SystemEntry>,
    services: Vec<ServiceEntry>,
    pub(crate) drivers: Vec<DriverEntry>,
    pub(crate) stories: Vec<Story>,
    traces: Vec<(&'static str, Box<dyn Traces>)>,
}

impl Registry {
    /// Returns an empty registry.
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds a model that names its constants, bounds and mutants.
    #[must_use]
    #[track_caller]
    pub fn model<M: Catalogued>(self) -> Self {
        self.model_entry(ModelEntry::of::<M>())
    }

    /// Adds the entry of a model. The checker for the model is compiled in the crate that creates the entry.
    #[must_use]
    pub fn model_entry(mut self, entry: ModelEntry) -> Self {
        self.models.push(entry);
        self
    }

    /// Adds the code of a protocol, and its model unless a model of that name was added before.
    #[must_use]
    #[track_caller]
    pub fn protocol<P: Protocol>(mut self) -> Self {
        if self.models.iter().all(|entry| entry.name != P::Model::NAME) {
            self = self.model::<P::Model>();
        }
        self.system_entry(SystemEntry::of_protocol::<P>())
    }

    /// Adds a system: code that is tied to its model by links.
    #[must_use]
    #[track_caller]
    pub fn system<S: Linked>(self) -> Self {
        self.system_entry(SystemEntry::of::<S>())
    }

    /// Adds the entry of a system, as [`Registry::model_entry`] does for a model.
    #[must_use]
    pub fn system_entry(mut self, entry: SystemEntry) -> Self {
        self.systems.push(entry);
        self
    }

    /// Adds ordinary code that a model drives, and that model under the same name. `conform` and `verify` report it as
    /// model-driven tests.
    ///
    /// The closure returns what [`drive!`](proofmark_engine::drive) builds, without `run`. It may be called several times.
    #[must_use]
    #[track_caller]
    pub fn driver<M, C>(
        self,
        name: &'static str,
        about: &'static str,
        driver: impl Fn() -> Driver<M, C> + Send + Sync + 'static,
    ) -> Self {
        self.erased_driver(name, about, Arc::new(move || link::Link::of(driver())))
    }

    /// Adds a driver without its types, so that the checker is compiled once for all drivers. With `inline`, that
    /// happens only in programs that have one.
    #[inline]
    #[track_caller]
    pub(crate) fn erased_driver(mut self, name: &'static str, about: &'static str, build: driver::Build) -> Self {
        self.drivers.push(DriverEntry::new(name, Arc::clone(&build)));
        self.described(name, about, move || build().model().clone())
    }

    /// Adds a service: a complete program that is tested from the outside.
    #[must_use]
    pub fn service_entry(mut self, entry: ServiceEntry) -> Self {
        self.services.push(entry);
        self
    }

    /// Adds the text of a script, which the explorer offers as a story of the model that the script names. Its opening
    /// comment describes the story, and each later comment is a caption for the steps after it.
    ///
    /// The explorer's start page offers the first story of each model, and lists the models in the order of these.
    #[must_use]
    pub fn story(mut self, title: &'static str, script: &'static str) -> Self {
        self.stories.push(Story::new(title, script));
        self
    }

    /// Adds a check of traces whose format only this model has.
    #[must_use]
    pub fn traces(mut self, model: &'static str, traces: impl Traces + 'static) -> Self {
        self.traces.push((model, Box::new(traces)));
        self
    }

    /// Returns the checks of the formats that only this model has.
    pub(crate) fn trace_formats(&self, model: &str) -> impl Iterator<Item = &dyn Traces> {
        self.traces.iter().filter(move |(name, _)| *name == model).map(|(_, traces)| &**traces)
    }

    /// Returns the model whose traces have the format of a text, if only one model has that format.
    pub(crate) fn format_of(&self, text: &str) -> Option<&'static str> {
        let first = text.lines().find(|line| !line.trim().is_empty()).unwrap_or_default();
        if header(text).is_some() || serde_json::from_str::<Event>(first).is_ok() {
            return None;
        }
        // Events of the general format fit any model. A check that takes those too must recognise what is before them.
        let is_general = |line: &&str| matches!(GeneralFormat::default().read(line), Ok(Line::Event(_)));
        let before: usize = text.split_inclusive('\n').take_while(|line| !is_general(line)).map(str::len).sum();
        let is_own = |traces: &dyn Traces| {
            let takes_general = traces.recognises(r#"{"node":"a","action":"Start"}"#);
            traces.recognises(if takes_general { &text[..before] } else { text })
        };
        self.traces.iter().find(|(_, traces)| is_own(&**traces)).map(|(name, _)| *name)
    }

    /// Adds a plain Stateright model. It has one bound, `ci`, no constants and no mutants.
    #[must_use]
    #[track_caller]
    pub fn plain<M: Checkable>(
        self,
        name: &'static str,
        about: &'static str,
        model: impl Fn() -> M + Send + Sync + 'static,
    ) -> Self {
        self.plain_with(name, about, Vec::new(), move |_| model())
    }

    /// Adds a plain Stateright model with constants that `--set` may change; each comes with its value at the
    /// one bound, `ci`.
    #[must_use]
    #[track_caller]
    pub fn plain_with<M: Checkable>(
        self,
        name: &'static str,
        about: &'static str,
        constants: Vec<(Constant, Value)>,
        model: impl Fn(&Constants) -> M + Send + Sync + 'static,
    ) -> Self {
        refuse_described::<M>(name, "a plain model would lose what it states there. Add it with `described` instead.");
        self.described_with(name, about, constants, move |constants| Plain(model(constants)))
    }

    /// Adds a model that implements [`Describe`], such as an [`Adapted`](proofmark_vocabulary::Adapted) one. It has one
    /// bound, `ci`, no constants and no mutants.
    #[must_use]
    #[track_caller]
    pub fn described<D: Describe>(
        self,
        name: &'static str,
        about: &'static str,
        model: impl Fn() -> D + Send + Sync + 'static,
    ) -> Self {
        self.described_with(name, about, Vec::new(), move |_| model())
    }

    /// Adds a model that implements [`Describe`], with constants as in [`Registry::plain_with`].
    #[must_use]
    #[track_caller]
    pub fn described_with<D: Describe>(
        self,
        name: &'static str,
        about: &'static str,
        constants: Vec<(Constant, Value)>,
        model: impl Fn(&Constants) -> D + Send + Sync + 'static,
    ) -> Self {
        self.single(
            ModelEntry::new(name, about, move |constants, _| Ok(Box::new(Arc::new(model(constants))))),
            constants,
        )
    }

    /// Adds a Stateright `ActorModel`, or an [`Actors`] that adds options to one.
    #[must_use]
    #[track_caller]
    pub fn actors<A: CheckableActor, C: Send + Sync + 'static, H: CheckableHistory, M: Into<Actors<A, C, H>>>(
        self,
        name: &'static str,
        about: &'static str,
        model: impl Fn() -> M + Send + Sync + 'static,
    ) -> Self {
        self.actors_with(name, about, Vec::new(), move |_| model())
    }

    /// Adds an actor model with constants, as [`Registry::plain_with`] does for a plain one.
    #[must_use]
    #[track_caller]
    pub fn actors_with<A: CheckableActor, C: Send + Sync + 'static, H: CheckableHistory, M: Into<Actors<A, C, H>>>(
        self,
        name: &'static str,
        about: &'static str,
        constants: Vec<(Constant, Value)>,
        model: impl Fn(&Constants) -> M + Send + Sync + 'static,
    ) -> Self {
        self.single(ModelEntry::of_actors(name, about, move |constants| model(constants).into()), constants)
    }

    /// Adds a model with the single bound `ci`.
    fn single(self, mut entry: ModelEntry, constants: Vec<(Constant, Value)>) -> Self {
        let values = constants.iter().map(|(constant, value)| (constant.name, value.clone())).collect();
        entry.bounds = vec![Bound { constants: values, ..bound("ci", "the default bound", &[]) }];
        entry.constants = constants.into_iter().map(|(constant, _)| constant).collect();
        self.model_entry(entry)
    }

    /// The models, in the order in which they were added.
    pub fn models(&self) -> &[ModelEntry] {
        &self.models
    }

    /// The systems, in the order in which they were added.
    pub fn systems(&self) -> &[SystemEntry] {
        &self.systems
    }

    /// The services, in the order in which they were added.
    pub fn services(&self) -> &[ServiceEntry] {
        &self.services
    }

    /// The models, then the clusters of the systems, which are models too.
    pub fn models_and_clusters(&self) -> impl Iterator<Item = &ModelEntry> + Clone {
        self.models.iter().chain(self.systems.iter().map(|system| &system.cluster))
    }

    /// The model or the cluster of that name.
    ///
    /// # Errors
    /// If there is no such model. The message lists the valid names.
    pub fn find(&self, name: &str) -> Result<&ModelEntry, InputError> {
        let names = self.models_and_clusters().map(|entry| entry.name);
        self.models_and_clusters()
            .find(|entry| entry.name == name)
            .ok_or_else(|| InputError::unknown("model", name, names))
    }

    /// The system of that name.
    ///
    /// # Errors
    /// If there is no such system. The message lists the valid names.
    pub fn find_system(&self, name: &str) -> Result<&SystemEntry, InputError> {
        if driver::find(self, name).is_some() {
            return Err(InputError::new(format!("{name} is a driver, which has only model-driven tests")));
        }
        let names =
            self.systems.iter().map(|system| system.name).chain(self.services.iter().map(|service| service.name));
        let names = names.chain(self.drivers.iter().map(|driver| driver.name));
        self.systems.iter().find(|entry| entry.name == name).ok_or_else(|| InputError::unknown("system", name, names))
    }

    /// Checks that there are models, and that each has a bound and a unique name that can be a file name.
    ///
    /// # Errors
    /// The first invalid entry, which is a mistake in the program.
    pub fn validate(&self) -> Result<(), InputError> {
        if self.models.is_empty() {
            return Err(InputError::new("registry: there are no models; add one".to_owned()));
        }
        let mut seen = BTreeSet::new();
        for entry in self.models_and_clusters() {
            if !is_valid_name(entry.name) {
                return Err(InputError::new(format!(
                    "registry: invalid model name `{}`: use letters, digits, `-`, `_` and `.`, and do not begin with `-` or `.`",
                    entry.name
                )));
            }
            if !seen.insert(entry.name) {
                return Err(InputError::new(format!(
                    "registry: two models are named `{}`; give one of them another name",
                    entry.name
                )));
            }
            if entry.bounds.is_empty() {
                return Err(InputError::new(format!("registry: the model `{}` has no bounds; add one", entry.name)));
            }
        }
        if let Some(system) = self.systems.iter().find(|system| driver::find(self, system.name).is_some()) {
            return Err(InputError::new(format!(
                "registry: a driver and a system are named `{}`; give the driver another name",
                system.name
            )));
        }
        seen.extend(self.systems.iter().map(|system| system.name));
        let mut services = self.services.iter().flat_map(ServiceEntry::names);
        if let Some(name) = services.find(|name| !is_valid_name(name) || !seen.insert(name)) {
            return Err(InputError::new(format!("registry: duplicate or invalid name `{name}` of a service")));
        }
        self.validate_stories()?;
        self.systems.iter().try_for_each(validate_cases)
    }

    /// Checks that each story belongs to a model, and has a title of its own there.
    fn validate_stories(&self) -> Result<(), InputError> {
        let mut seen = BTreeSet::new();
        for story in &self.stories {
            let invalid = |why: String| InputError::new(format!("registry: the story `{}`: {why}", story.title));
            let model = story.model().map_err(|error| invalid(error.to_string()))?;
            if model.is_empty() {
                return Err(invalid("pass the text of a script, with a line `model: NAME`".to_owned()));
            }
            self.find(model).map_err(|error| invalid(error.to_string()))?;
            if !seen.insert((model, story.title)) {
                return Err(invalid(format!("{model} has two with this title; rename one")));
            }
        }
        Ok(())
    }
}

/// Checks that the names of the cases are valid and unique, since cases are run and reported by name.
fn validate_cases(system: &SystemEntry) -> Result<(), InputError> {
    let cases = system.cases();
    let mut seen = BTreeSet::new();
    match cases.iter().find(|case| !is_valid_name(case.name) || !seen.insert(case.name)) {
        Some(case) => Err(InputError::new(format!(
            "registry: duplicate or invalid case name `{}` of {}: use letters, digits, `-`, `_` and `.`, and do not \
                 begin with `-` or `.`",
            case.name, system.name
        ))),
        None => Ok(()),
    }
}

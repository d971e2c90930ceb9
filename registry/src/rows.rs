//! The models that a command line offers, one row each.
//!
//! A row forgets the model's type, so that commands, reports and tests go over the rows alone. Everything that
//! a user may get wrong (names, constants, what a bound does not have) is refused when a [`Case`] is made, before
//! anything runs.

use crate::service::ServiceRow;
use crate::{Claim, InputError, Subject};
use proofmark_check::judgement::{Asked, Judgement};
use proofmark_check::memory;
use proofmark_check::place::Place;
use proofmark_check::saved;
use proofmark_check::{Comparison, Counterexample, Options, Outcome, Settings, Watch, twin, two_of_one_name};
use proofmark_conform::cluster::Cluster;
use proofmark_conform::interleave::{self, Interleavings};
use proofmark_conform::links::{CodeMutant, Link, Linked, Links, links_of};
use proofmark_conform::outside::{Event, Traces, header};
use proofmark_conform::steps::{self, Protocol};
use proofmark_input::names::choose;
use proofmark_vocabulary::{
    Bound, Catalogued, Checkable, Constant, ConstantError, Constants, HashOmits, Plain, Profile, PropertySet, Value,
};
use std::any::Any;
use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, Location};
use std::sync::Arc;

/// The models and systems of a command line.
#[derive(Default)]
pub struct Registry {
    rows: Vec<Row>,
    systems: Vec<SystemRow>,
    services: Vec<ServiceRow>,
    traces: Vec<(&'static str, Box<dyn Traces>)>,
}

/// A system: code that is linked to its model.
pub struct SystemRow {
    /// The name on the command line.
    pub name: &'static str,
    /// Description of the code.
    pub about: &'static str,
    /// The cluster of its nodes as a model, named like the system with `.cluster` behind it.
    pub cluster: Row,
    /// The links that judge runs.
    pub links: Box<dyn Links>,
    /// The cases of its concurrent code, if it has any.
    pub interleavings: Option<&'static dyn Interleavings>,
}

/// A model, with its type erased.
pub struct Row {
    /// The name on the command line.
    pub name: &'static str,
    /// The source, and what the model is about.
    pub about: &'static str,
    /// The constants that it has.
    pub constants: Vec<Constant>,
    /// The bounds that it is checked at; the first is the default.
    pub bounds: Vec<Bound>,
    /// The bugs that can be planted.
    pub mutants: Vec<MutantRow>,
    /// The model or system that is checked, and the link; `model` stands for the check of a model itself.
    pub target: (&'static str, Link),
    /// The source file that adds the row.
    added_in: &'static str,
    build: Box<Build>,
}

type Build = dyn Fn(&Constants, Option<&str>) -> Made + Send + Sync;
/// A model with its type erased, or why its constants do not fit.
type Made = Result<Box<dyn Subject>, ConstantError>;

/// A mutant, with the type of its bug erased.
#[derive(Clone, Debug)]
pub struct MutantRow {
    /// The name.
    pub name: &'static str,
    /// The smallest bound that shows it.
    pub bound: &'static str,
    /// The evidence by which each link must report it.
    pub expected: Vec<(Link, &'static str)>,
    /// Description of the bug.
    pub lesson: &'static str,
}

/// A model at a bound, perhaps with changed constants or a bug planted: ready to be checked.
pub struct Case {
    /// The model's name.
    pub model: &'static str,
    /// The bound.
    pub bound: Bound,
    /// The constants, after the changes.
    pub constants: Constants,
    /// The planted bug, by its mutant's name.
    pub mutant: Option<String>,
    /// The model itself.
    pub subject: Box<dyn Subject>,
    /// The source file that adds the model to the registry.
    added_in: &'static str,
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
        self.row(Row::of::<M>())
    }

    /// Adds the row of a model. Where a crate makes the row, the checker for its model is compiled there.
    #[must_use]
    pub fn row(mut self, row: Row) -> Self {
        self.rows.push(row);
        self
    }

    /// Adds a system: code that is tied to its model by links.
    #[must_use]
    #[track_caller]
    pub fn system<S: Linked>(self) -> Self {
        self.system_row(SystemRow::of::<S>())
    }

    /// Adds the row of a system, as [`Registry::row`] does for a model.
    #[must_use]
    pub fn system_row(mut self, row: SystemRow) -> Self {
        self.systems.push(row);
        self
    }

    /// Adds a service: a complete program that is tested from the outside.
    #[must_use]
    pub fn service_row(mut self, row: ServiceRow) -> Self {
        self.services.push(row);
        self
    }

    /// Adds a check of traces whose format only this model has.
    #[must_use]
    pub fn traces(mut self, model: &'static str, traces: impl Traces + 'static) -> Self {
        self.traces.push((model, Box::new(traces)));
        self
    }

    /// Returns the check of a trace of that model, if the trace has a format of its own.
    pub fn traces_of(&self, model: &str, text: &str) -> Option<&dyn Traces> {
        let mut of_model = self.traces.iter().filter(|(name, _)| *name == model);
        of_model.find(|(_, traces)| traces.recognises(text)).map(|(_, traces)| &**traces)
    }

    /// Returns the model whose traces have the format of a text, if only one model has that format.
    pub fn format_of(&self, text: &str) -> Option<&'static str> {
        let first = text.lines().find(|line| !line.trim().is_empty()).unwrap_or_default();
        let is_common = header(text).is_some() || serde_json::from_str::<Event>(first).is_ok();
        let mut own = self.traces.iter().filter(|(_, traces)| !is_common && traces.recognises(text));
        own.next().map(|(name, _)| *name)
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
        self.single(
            name,
            about,
            constants,
            Box::new(move |constants, _| Ok(Box::new(Arc::new(Plain(model(constants)))))),
        )
    }

    /// Adds a model like [`Registry::plain_with`], and declares that its states' `Hash` omits some variables on purpose,
    /// such as "the history". States that differ only there count as one, and the output says so.
    #[must_use]
    #[track_caller]
    pub fn plain_omitting<M: Checkable>(
        self,
        name: &'static str,
        about: &'static str,
        omitted: &'static str,
        constants: Vec<(Constant, Value)>,
        model: impl Fn(&Constants) -> M + Send + Sync + 'static,
    ) -> Self {
        let model = move |constants: &Constants| Arc::new(HashOmits::new(model(constants), omitted));
        self.single(name, about, constants, Box::new(move |constants, _| Ok(Box::new(model(constants)))))
    }

    /// Adds a model with the single bound `ci`.
    #[track_caller]
    fn single(
        mut self,
        name: &'static str,
        about: &'static str,
        constants: Vec<(Constant, Value)>,
        build: Box<Build>,
    ) -> Self {
        let ci = Bound {
            name: "ci",
            about: "the model as it is",
            profile: Profile::Ci,
            constants: constants.iter().map(|(constant, value)| (constant.name, value.clone())).collect(),
            properties: PropertySet::All,
            expected: &[],
            counts: None,
        };
        self.rows.push(Row {
            name,
            about,
            constants: constants.into_iter().map(|(constant, _)| constant).collect(),
            bounds: vec![ci],
            mutants: Vec::new(),
            target: (name, Link::Model),
            added_in: Location::caller().file(),
            build,
        });
        self
    }

    /// The models, in the order in which they were added.
    pub fn rows(&self) -> &[Row] {
        &self.rows
    }

    /// The systems, in the order in which they were added.
    pub fn systems(&self) -> &[SystemRow] {
        &self.systems
    }

    /// The services, in the order in which they were added.
    pub fn services(&self) -> &[ServiceRow] {
        &self.services
    }

    /// The models, then the clusters of the systems, which are models too.
    pub fn rows_and_clusters(&self) -> impl Iterator<Item = &Row> + Clone {
        self.rows.iter().chain(self.systems.iter().map(|system| &system.cluster))
    }

    /// The model or the cluster of that name.
    ///
    /// # Errors
    /// When there is none; the text lists those that there are.
    pub fn find(&self, name: &str) -> Result<&Row, InputError> {
        let names = self.rows_and_clusters().map(|row| row.name);
        self.rows_and_clusters().find(|row| row.name == name).ok_or_else(|| InputError::unknown("model", name, names))
    }

    /// The system of that name.
    ///
    /// # Errors
    /// When there is none; the text lists those that there are.
    pub fn find_system(&self, name: &str) -> Result<&SystemRow, InputError> {
        let names =
            self.systems.iter().map(|system| system.name).chain(self.services.iter().map(|service| service.name));
        self.systems.iter().find(|row| row.name == name).ok_or_else(|| InputError::unknown("system", name, names))
    }

    /// Checks that there are models, and that each has a bound and a unique name that can be a file name.
    ///
    /// # Errors
    /// What is wrong with which row: a mistake of whoever wrote the registry.
    pub fn validate(&self) -> Result<(), InputError> {
        if self.rows.is_empty() {
            return Err(InputError::new("registry: there are no models; add one".to_owned()));
        }
        let mut seen = BTreeSet::new();
        for row in self.rows_and_clusters() {
            if !is_proper(row.name) {
                return Err(InputError::new(format!(
                    "registry: invalid model name `{}`: use letters, digits, `-`, `_` and `.`, and do not begin with `-` or `.`",
                    row.name
                )));
            }
            if !seen.insert(row.name) {
                return Err(InputError::new(format!(
                    "registry: two models are named `{}`; give one of them another name",
                    row.name
                )));
            }
            if row.bounds.is_empty() {
                return Err(InputError::new(format!("registry: the model `{}` has no bounds; add one", row.name)));
            }
        }
        seen.extend(self.systems.iter().map(|system| system.name));
        let mut services = self.services.iter().flat_map(ServiceRow::names);
        if let Some(name) = services.find(|name| !is_proper(name) || !seen.insert(name)) {
            return Err(InputError::new(format!("registry: duplicate or invalid name `{name}` of a service")));
        }
        self.systems.iter().try_for_each(SystemRow::has_proper_cases)
    }
}

impl SystemRow {
    /// Returns the row of code that is tied to its model by links.
    #[track_caller]
    pub fn of<S: Linked>() -> Self {
        let cluster = Row::of_cluster::<S>(Location::caller().file());
        Self { name: S::NAME, about: S::ABOUT, cluster, links: links_of::<S>(), interleavings: S::interleavings() }
    }

    /// Returns the row of a protocol's code that is checked step by step.
    #[track_caller]
    pub fn of_protocol<P: Protocol>() -> Self {
        let cluster = Row::of_protocol::<P>(Location::caller().file());
        Self { name: P::NAME, about: P::ABOUT, cluster, links: steps::links_of::<P>(), interleavings: None }
    }

    /// The links that it has, in order.
    pub fn own_links(&self) -> Vec<Link> {
        let of_cases = self.interleavings.map(|_| Link::L6);
        self.links.offered().into_iter().chain(of_cases).collect()
    }

    /// The cases of its concurrent code.
    pub fn cases(&self) -> Vec<interleave::Case> {
        self.interleavings.map(Interleavings::cases).unwrap_or_default()
    }

    /// A case is run and told by its name.
    fn has_proper_cases(&self) -> Result<(), InputError> {
        let cases = self.cases();
        let mut seen = BTreeSet::new();
        match cases.iter().find(|case| !is_proper(case.name) || !seen.insert(case.name)) {
            Some(case) => Err(InputError::new(format!(
                "registry: duplicate or invalid case name `{}` of {}: use letters, digits, `-`, `_` and `.`, and do not \
                 begin with `-` or `.`",
                case.name, self.name
            ))),
            None => Ok(()),
        }
    }
}

/// Whether a name can be typed, and be that of a file.
fn is_proper(name: &str) -> bool {
    let proper = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
    !name.is_empty() && !name.starts_with(['-', '.']) && name.chars().all(proper)
}

impl Row {
    /// Returns the row of a model that names its constants, bounds and mutants.
    #[track_caller]
    pub fn of<M: Catalogued>() -> Self {
        let planted = M::MUTANTS.iter().map(|mutant| MutantRow {
            name: mutant.name,
            bound: mutant.bound,
            expected: vec![(Link::Model, mutant.property)],
            lesson: mutant.lesson,
        });
        Self {
            name: M::NAME,
            about: M::ABOUT,
            constants: M::constants(),
            bounds: M::bounds(),
            mutants: planted.collect(),
            target: (M::NAME, Link::Model),
            added_in: Location::caller().file(),
            build: Box::new(|constants, mutant| {
                let bug = M::MUTANTS.iter().find(|planted| Some(planted.name) == mutant).map(|planted| planted.bug);
                Ok(Box::new(Arc::new(M::new(constants, bug)?)))
            }),
        }
    }

    /// The cluster of a system, whose own check is L1.
    fn of_cluster<S: Linked>(added_in: &'static str) -> Self {
        Self::of_code(S::NAME, S::ABOUT, (S::constants(), S::bounds()), S::MUTANTS, added_in, |constants, bug| {
            Ok(Box::new(Arc::new(Cluster::of(S::new(constants, bug)?))))
        })
    }

    /// The cluster of a protocol, whose own check is L1.
    fn of_protocol<P: Protocol>(added_in: &'static str) -> Self {
        Self::of_code(P::NAME, P::ABOUT, (P::constants(), P::bounds()), P::MUTANTS, added_in, |constants, bug| {
            Ok(Box::new(Arc::new(steps::Cluster::of(P::new(constants, bug)?))))
        })
    }

    /// The cluster of a system's code. It is named like the system with `.cluster` behind it.
    fn of_code<B: Copy + Send + Sync + 'static>(
        system: &'static str,
        about: &'static str,
        (constants, bounds): (Vec<Constant>, Vec<Bound>),
        mutants: &'static [CodeMutant<B>],
        added_in: &'static str,
        make: fn(&Constants, Option<B>) -> Made,
    ) -> Self {
        let planted = mutants.iter().map(|mutant| MutantRow {
            name: mutant.name,
            bound: mutant.bound,
            expected: mutant.expected.to_vec(),
            lesson: mutant.lesson,
        });
        Self {
            // Names live as long as the program; there are as many as there are systems.
            name: Box::leak(format!("{system}.cluster").into_boxed_str()),
            about,
            constants,
            bounds,
            mutants: planted.collect(),
            target: (system, Link::L1),
            added_in,
            build: Box::new(move |constants, name| {
                let bug = mutants.iter().find(|mutant| Some(mutant.name) == name).map(|mutant| mutant.bug);
                make(constants, bug)
            }),
        }
    }

    /// The bound of that name, or the first where none is named.
    ///
    /// # Errors
    /// When there is none; the text lists those that there are.
    pub fn bound(&self, name: Option<&str>) -> Result<&Bound, InputError> {
        let Some(name) = name else { return Ok(&self.bounds[0]) };
        let what = format!("bound of {}", self.name);
        let names = self.bounds.iter().map(|bound| bound.name);
        self.bounds.iter().find(|bound| bound.name == name).ok_or_else(|| InputError::unknown(&what, name, names))
    }

    /// The mutant of that name.
    ///
    /// # Errors
    /// When there is none; the text lists those that there are.
    pub fn mutant(&self, name: &str) -> Result<&MutantRow, InputError> {
        let what = format!("mutant of {}", self.name);
        let names = self.mutants.iter().map(|mutant| mutant.name);
        self.mutants.iter().find(|mutant| mutant.name == name).ok_or_else(|| InputError::unknown(&what, name, names))
    }

    /// The model at a bound, with the constants of `set` changed and perhaps a bug planted. Without a bound's
    /// name it is the mutant's, or the first.
    ///
    /// # Errors
    /// When a name does not exist, a constant is refused or the bound does not fit the model.
    pub fn case(
        &self,
        bound: Option<&str>,
        set: &[(String, String)],
        mutant: Option<&str>,
    ) -> Result<Case, InputError> {
        let planted = mutant.map(|name| self.mutant(name)).transpose()?;
        let bound = self.bound(bound.or(planted.map(|planted| planted.bound)))?.clone();
        let constants = choose(self.name, &self.constants, &bound.constants, set)?;
        let made = std::panic::catch_unwind(AssertUnwindSafe(|| {
            let subject = (self.build)(&constants, mutant)
                .map_err(|refused| InputError::new(format!("{}: {refused}", self.name)))?;
            let mutant = mutant.map(ToOwned::to_owned);
            let case = Case { model: self.name, bound, constants, mutant, subject, added_in: self.added_in };
            case.has_no_twins()?;
            case.expects_what_it_checks()?;
            Ok(case)
        }));
        made.unwrap_or_else(|panic| self.pass_on(panic.as_ref()))
    }

    /// Passes on a panic of the model while it is made or tells its properties, with the model's name: nothing else
    /// would tell which of them it was.
    fn pass_on(&self, panic: &(dyn Any + Send)) -> ! {
        let text = panic.downcast_ref::<&str>().copied().or(panic.downcast_ref::<String>().map(String::as_str));
        let text = text.unwrap_or("panic without a message");
        std::panic::resume_unwind(Box::new(format!("while constructing {}: {text}", self.name)))
    }
}

impl MutantRow {
    /// The evidence by which a link must report it; none where the link must miss it.
    pub fn evidence(&self, link: Link) -> Vec<&'static str> {
        self.expected.iter().filter(|(of, _)| *of == link).map(|(_, evidence)| *evidence).collect()
    }
}

impl Case {
    /// The claims that this bound checks.
    pub fn claims(&self) -> Vec<Claim> {
        self.subject.claims().into_iter().filter(|claim| self.bound.properties.includes(claim.name)).collect()
    }

    /// Returns whether symmetry reduction is possible: the model has a symmetry, and no liveness property is checked.
    pub fn takes_symmetry(&self) -> bool {
        self.subject.has_symmetry() && self.claims().iter().all(|claim| !claim.needs_graph)
    }

    /// Checks the model and judges what was found at this bound.
    ///
    /// # Errors
    /// When the options do not fit the model: nothing was explored.
    pub fn check(&self, options: &Options, watch: &dyn Watch) -> Result<Judgement, String> {
        self.check_with(&options.clone().into(), watch).map(|(judgement, _)| judgement)
    }

    /// Checks the model with all settings, and also returns how states were told apart.
    ///
    /// # Errors
    /// When the settings do not fit the model: nothing was explored.
    pub fn check_with(&self, settings: &Settings, watch: &dyn Watch) -> Result<(Judgement, Comparison), String> {
        let selected = |name: &str| self.bound.properties.includes(name);
        let mut at_bound = settings.clone();
        at_bound.options = self.options(&settings.options);
        let (outcome, comparison) = self.subject.check_with(&selected, &at_bound, watch)?;
        let mut judgement = self.judge(&settings.options, outcome);
        judgement.cut = comparison.unresolved.clone().or(judgement.cut);
        Ok((judgement, comparison))
    }

    /// Returns the options for this bound: a failure that it expects is no reason to stop.
    pub fn options(&self, options: &Options) -> Options {
        Options { tolerated: self.bound.expected.iter().map(|&name| name.to_owned()).collect(), ..options.clone() }
    }

    /// Judges the outcome of a search with these options at this bound.
    pub fn judge(&self, options: &Options, outcome: Outcome) -> Judgement {
        let asked = Asked {
            model: self.model.to_owned(),
            bound: self.bound.name.to_owned(),
            constants: self.constants.clone(),
            mutant: self.mutant.clone(),
            expected: self.options(options).tolerated,
            engine: options.engine,
            threads: options.threads,
            symmetry: options.symmetry,
        };
        let id = |property: &str, found: &Counterexample| saved::id(&asked, property, found);
        let stated = |property: &str, kind: &str| self.stated(property, kind);
        Judgement::new(&asked, outcome, memory::high_water(), id, stated)
    }

    /// Returns where the property of that name and kind is stated: in the file that the model names or, if it names
    /// none, in the one that adds the model to the registry, if its text contains the property.
    pub fn stated(&self, property: &str, kind: &str) -> Option<Place> {
        match self.subject.file() {
            Some(file) => Some(Place::of(file, property, kind)),
            None => Some(Place::of(self.added_in, property, kind)).filter(|place| place.line.is_some()),
        }
    }

    /// Everything that is told of a property is told by its name.
    fn has_no_twins(&self) -> Result<(), InputError> {
        let claims = self.subject.claims();
        match twin(claims.iter().map(|claim| claim.name)) {
            Some(name) => Err(InputError::new(format!("{}: {}", self.model, two_of_one_name(name)))),
            None => Ok(()),
        }
    }

    /// An expected failure of a property that is not checked would never be missed.
    fn expects_what_it_checks(&self) -> Result<(), InputError> {
        let claims = self.claims();
        let stray = self.bound.expected.iter().find(|&&name| claims.iter().all(|claim| claim.name != name));
        match stray {
            Some(stray) => Err(InputError::new(format!(
                "{}: the bound `{}` expects `{stray}` to fail, but checks no property of that name",
                self.model, self.bound.name
            ))),
            None => Ok(()),
        }
    }
}

//! A model with its constants, bounds and mutants.
//!
//! Everything that a user may get wrong (names, constants, what a bound does not have) is refused when a [`Case`] is
//! made, before anything runs.

use crate::constants::{choose_constants, input_error};
use crate::subject::ActorSubject;
use crate::{Case, Subject};
use proofmark_check::actors::{Actors, CheckableActor, CheckableHistory};
use proofmark_input::names::InputError;
use proofmark_vocabulary::{Bound, Catalogued, Constant, ConstantError, Constants, Domain, Link, Value};
use std::any::Any;
use std::panic::{AssertUnwindSafe, Location};
use std::sync::Arc;

/// A model, with its type erased.
pub struct ModelEntry {
    /// The name on the command line.
    pub name: &'static str,
    /// Description of the model, with its source.
    pub about: &'static str,
    /// The constants that it has.
    pub constants: Vec<Constant>,
    /// The bounds that it is checked at; the first is the default.
    pub bounds: Vec<Bound>,
    /// The bugs that can be planted.
    pub mutants: Vec<MutantEntry>,
    /// The model or system that is checked, and the link; `model` stands for the check of a model itself.
    pub target: (&'static str, Link),
    /// See [`Catalogued::STEPPING`].
    stepping: &'static str,
    /// The source file that creates the entry.
    added_in: &'static str,
    build: Box<Build>,
}

type Build = dyn Fn(&Constants, Option<&str>) -> BuildResult + Send + Sync;
/// A model with its type erased, or why its constants do not fit.
pub type BuildResult = Result<Box<dyn Subject>, ConstantError>;

/// A mutant, with the type of its bug erased.
#[derive(Clone, Debug)]
pub struct MutantEntry {
    /// The name.
    pub name: &'static str,
    /// The smallest bound that shows it.
    pub bound: &'static str,
    /// The evidence by which each link must report it.
    pub expected: Vec<(Link, &'static str)>,
    /// Description of the bug.
    pub lesson: &'static str,
}

impl ModelEntry {
    /// Returns an entry without constants, bounds and mutants, for the caller to fill in. `build` makes the model from
    /// its constants and the name of a mutant.
    #[track_caller]
    pub fn new(
        name: &'static str,
        about: &'static str,
        build: impl Fn(&Constants, Option<&str>) -> BuildResult + Send + Sync + 'static,
    ) -> Self {
        Self {
            name,
            about,
            constants: Vec::new(),
            bounds: Vec::new(),
            mutants: Vec::new(),
            target: (name, Link::Model),
            stepping: "",
            added_in: Location::caller().file(),
            build: Box::new(build),
        }
    }

    /// Returns the entry of a model that names its constants, bounds and mutants.
    #[track_caller]
    pub fn of<M: Catalogued>() -> Self {
        let planted = M::MUTANTS.iter().map(|mutant| MutantEntry {
            name: mutant.name,
            bound: mutant.bound,
            expected: vec![(Link::Model, mutant.property)],
            lesson: mutant.lesson,
        });
        let entry = Self::new(M::NAME, M::ABOUT, |constants, mutant| {
            let bug = M::MUTANTS.iter().find(|planted| Some(planted.name) == mutant).map(|planted| planted.bug);
            Ok(Box::new(Arc::new(M::new(constants, bug)?)))
        });
        Self {
            constants: M::constants(),
            bounds: M::bounds(),
            mutants: planted.collect(),
            stepping: M::STEPPING,
            ..entry
        }
    }

    /// Returns an entry like [`ModelEntry::new`] for an actor model.
    #[track_caller]
    pub fn of_actors<A: CheckableActor, C: Send + Sync + 'static, H: CheckableHistory>(
        name: &'static str,
        about: &'static str,
        build: impl Fn(&Constants) -> Actors<A, C, H> + Send + Sync + 'static,
    ) -> Self {
        Self::new(name, about, move |constants, _| Ok(Box::new(ActorSubject(Arc::new(build(constants))))))
    }

    /// Returns the bound with this name, or by default the first.
    ///
    /// # Errors
    /// If there is no such bound. The message lists the valid names.
    pub fn bound(&self, name: Option<&str>) -> Result<&Bound, InputError> {
        let Some(name) = name else { return Ok(&self.bounds[0]) };
        let what = format!("bound of {}", self.name);
        let names = self.bounds.iter().map(|bound| bound.name);
        self.bounds.iter().find(|bound| bound.name == name).ok_or_else(|| InputError::unknown(&what, name, names))
    }

    /// Returns the changes to the first bound with which the explorer opens the model, as [`Self::case`] takes them.
    pub fn stepping(&self) -> Vec<(String, String)> {
        let mut set = Vec::new();
        for assignment in self.stepping.split_whitespace() {
            let (name, value) = assignment.split_once('=').unwrap_or((assignment, ""));
            set.push((name.to_owned(), value.to_owned()));
        }
        set
    }

    /// The mutant of that name.
    ///
    /// # Errors
    /// If there is no such mutant. The message lists the valid names.
    pub fn mutant(&self, name: &str) -> Result<&MutantEntry, InputError> {
        let what = format!("mutant of {}", self.name);
        let names = self.mutants.iter().map(|mutant| mutant.name);
        self.mutants.iter().find(|mutant| mutant.name == name).ok_or_else(|| InputError::unknown(&what, name, names))
    }

    /// Builds the model at a bound, with the changed constants of `set` and optionally a mutant. The default bound is
    /// the mutant's, or else the first.
    ///
    /// # Errors
    /// If a name does not exist, a constant is refused or the bound does not fit the model.
    pub fn case(
        &self,
        bound: Option<&str>,
        set: &[(String, String)],
        mutant: Option<&str>,
    ) -> Result<Case, InputError> {
        let planted = mutant.map(|name| self.mutant(name)).transpose()?;
        let bound = self.bound(bound.or(planted.map(|planted| planted.bound)))?.clone();
        let constants = choose_constants(self.name, &self.constants, &bound.constants, set)?;
        let made = std::panic::catch_unwind(AssertUnwindSafe(|| {
            let subject = (self.build)(&constants, mutant).map_err(|refused| input_error(self.name, &refused))?;
            let mutant = mutant.map(ToOwned::to_owned);
            let case = Case {
                model: self.name,
                bound,
                constants,
                mutant,
                subject,
                added_in: self.added_in,
                skipped: Vec::new(),
            };
            case.validate_unique_names()?;
            case.validate_expected_failures()?;
            Ok(case)
        }));
        made.unwrap_or_else(|panic| self.pass_on(panic.as_ref()))
    }

    /// Resumes a panic that occurred while a model was built or listed its properties. Adds the model's name to the
    /// message.
    fn pass_on(&self, panic: &(dyn Any + Send)) -> ! {
        let text = proofmark_check::internal::panic_text(panic).unwrap_or("a panic without a text");
        std::panic::resume_unwind(Box::new(format!("while constructing {}: {text}", self.name)))
    }
}

impl MutantEntry {
    /// Returns the evidence by which a link must report the mutant; empty if the link must miss it.
    pub fn evidence(&self, link: Link) -> Vec<&'static str> {
        self.expected.iter().filter(|(of, _)| *of == link).map(|(_, evidence)| *evidence).collect()
    }
}

/// Builds the model of a case with other values of some constants. Integers may lie outside their domains, so the
/// model may panic at any time, and no *ok* may rest on it.
///
/// # Errors
/// If the model refuses the constants.
pub fn build_beyond_domains(entry: &ModelEntry, case: &Case, changed: &[(&'static str, Value)]) -> BuildResult {
    let mut declared = entry.constants.clone();
    for constant in &mut declared {
        if let Domain::Integer(_, max) = &mut constant.domain {
            *max = i64::MAX;
        }
    }
    let mut values: Vec<_> = case.constants.iter().map(|(name, value)| (name, value.clone())).collect();
    values.extend_from_slice(changed);
    (entry.build)(&Constants::choose(&declared, &values, [])?, case.mutant.as_deref())
}

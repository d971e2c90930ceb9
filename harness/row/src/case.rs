//! A model that is built and ready to be checked.

use crate::{Claim, Subject};
use proofmark_check::source_location::Place;
use proofmark_check::verdict::{CheckRequest, Judgement};
use proofmark_check::{Identity, Options, Outcome, Watch, twin, two_of_one_name};
use proofmark_input::names::InputError;
use proofmark_vocabulary::{Bound, Constants};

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
    pub(crate) added_in: &'static str,
    /// The properties of the bound that [`Self::select`] has left out.
    pub(crate) skipped: Vec<&'static str>,
}

impl Case {
    /// Returns the properties that are checked: those of the bound, unless they are skipped.
    pub fn claims(&self) -> Vec<Claim> {
        self.subject.claims().into_iter().filter(|claim| self.checks(claim.name)).collect()
    }

    /// Returns whether the property with this name is checked.
    pub fn checks(&self, property: &str) -> bool {
        self.bound.properties.includes(property) && !self.skipped.contains(&property)
    }

    /// Returns the names of the bound's properties that are not checked.
    pub fn skipped(&self) -> &[&'static str] {
        &self.skipped
    }

    /// Skips the properties in `skip` and, unless `only` is empty, all that are not in it.
    ///
    /// # Errors
    /// If the model has no such property, the bound does not check one of `only`, or no property would remain.
    pub fn select(&mut self, only: &[String], skip: &[String]) -> Result<(), InputError> {
        if only.is_empty() && skip.is_empty() {
            return Ok(());
        }
        let Self { model, bound, .. } = &*self;
        let all: Vec<_> = self.subject.claims().iter().map(|claim| claim.name).collect();
        let resolve = |given: &String| {
            let what = format!("property of {model} at `{}` with these constants", bound.name);
            let names = || all.iter().copied();
            names().find(|name| name == given).ok_or_else(|| InputError::unknown(&what, given, names()))
        };
        let only = only.iter().map(resolve).collect::<Result<Vec<_>, _>>()?;
        let skip = skip.iter().map(resolve).collect::<Result<Vec<_>, _>>()?;
        if let Some(name) = only.iter().find(|name| !bound.properties.includes(name)) {
            let bound = bound.name;
            return Err(InputError::new(format!("{model} does not check `{name}` at `{bound}`; choose another bound")));
        }
        let of_bound = all.iter().copied().filter(|name| bound.properties.includes(name));
        let (checked, skipped): (Vec<_>, Vec<_>) =
            of_bound.partition(|name| (only.is_empty() || only.contains(name)) && !skip.contains(name));
        if checked.is_empty() {
            return Err(InputError::new(format!("no property of {model} at `{}` is left to check", bound.name)));
        }
        self.skipped = skipped;
        Ok(())
    }

    /// Returns whether symmetry reduction is possible: the model has a symmetry, and no liveness property is checked.
    pub fn takes_symmetry(&self) -> bool {
        self.subject.has_symmetry() && self.claims().iter().all(|claim| !claim.needs_graph)
    }

    /// Checks the model and judges what was found at this bound.
    ///
    /// # Errors
    /// If the options do not fit the model: nothing was explored.
    pub fn check(&self, options: &Options, watch: &dyn Watch) -> Result<Judgement, String> {
        let outcome = self.subject.check(&|name| self.checks(name), &self.options(options), watch)?;
        Ok(self.judge(options, outcome))
    }

    /// Returns the options for this bound: a failure that it expects is no reason to stop, and it may ask for
    /// fingerprints.
    pub fn options(&self, options: &Options) -> Options {
        let identity = match options.identity {
            Identity::Equality if self.bound.keeps_fingerprints => Identity::Fingerprints,
            identity => identity,
        };
        let tolerated = self.bound.expected.iter().map(|&name| name.to_owned()).collect();
        Options { identity, tolerated, ..options.clone() }
    }

    /// Judges the outcome of a search with these options at this bound.
    pub fn judge(&self, options: &Options, outcome: Outcome) -> Judgement {
        let request = CheckRequest {
            model: self.model.to_owned(),
            bound: self.bound.name.to_owned(),
            constants: self.constants.clone(),
            mutant: self.mutant.clone(),
            expected: self.options(options).tolerated,
            engine: options.engine,
            threads: options.threads,
            symmetry: options.symmetry,
        };
        Judgement::new(request, outcome, &|property, kind| self.stated(property, kind))
    }

    /// Returns where the property of that name and kind is stated: in the file that the model names or, if it names
    /// none, in the one that adds the model to the registry, if its text contains the property.
    pub fn stated(&self, property: &str, kind: &str) -> Option<Place> {
        match self.subject.file() {
            Some(file) => Some(Place::of(file, property, kind)),
            None => Some(Place::of(self.added_in, property, kind)).filter(|place| place.line.is_some()),
        }
    }

    /// Checks that the names of the properties are unique, since results refer to properties by name.
    pub(crate) fn validate_unique_names(&self) -> Result<(), InputError> {
        let claims = self.subject.claims();
        match twin(claims.iter().map(|claim| claim.name)) {
            Some(name) => Err(InputError::new(format!("{}: {}", self.model, two_of_one_name(name)))),
            None => Ok(()),
        }
    }

    /// Checks that each expected failure names a property that the bound checks.
    pub(crate) fn validate_expected_failures(&self) -> Result<(), InputError> {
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

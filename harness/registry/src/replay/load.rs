//! Reads a counterexample, as it is kept or in ITF. Whatever the file holds, it is read or refused at the line that is wrong.

use super::migrate::remove_lost_flags;
use crate::internal::unchecked::needs_test;
use crate::internal::{Recheck, Status, driver};
use crate::itf;
use crate::{Case, InputError, ModelEntry, Registry};
use proofmark_check::counterexample_file::{SCHEMA, SCHEMA_WITH_RUN, Saved, current_name, is_supported};
use proofmark_input::excerpt::{FileError, Wrong, describe, first_of, offset, place_of};
use proofmark_input::{self as input, Kind};
use serde::Deserialize;
use serde_json::value::RawValue;
use std::ops::Range;
use std::path::Path;

/// Reads the file and makes the model that it names, with its constants and its mutant.
///
/// The property may have changed since the file was stored. It gets the name and the kind that it has now, and it
/// may be one that the model states only with other constants. A file that names no property gets a safety property
/// that its steps violate, if there is one.
///
/// A file of the kind `driver` has requests to the code as its steps, so the model alone cannot replay it.
///
/// # Errors
/// If the file cannot be read, is no kept counterexample, or names what the registry does not have.
pub fn load(registry: &Registry, path: &Path) -> Result<(Saved, Case), FileError> {
    let text = input::read(path)?;
    parse_named(registry, &path.display().to_string(), &text)
}

/// Reads the text of a file that errors call `shown`, and makes the model that it names.
///
/// # Errors
/// If it is no kept counterexample, or names what the registry does not have.
pub fn parse_named(registry: &Registry, shown: &str, text: &str) -> Result<(Saved, Case), FileError> {
    parse(registry, text).map_err(|wrong| wrong.show(shown, text))
}

/// Byte ranges of a file's fields, for error messages.
pub(crate) struct Spans {
    pub(crate) model: Range<usize>,
    pub(crate) bound: Range<usize>,
    pub(crate) constants: Range<usize>,
    pub mutant: Range<usize>,
    pub(crate) property: Range<usize>,
    pub(crate) steps: Range<usize>,
    pub(crate) back_to: Range<usize>,
}

fn parse(registry: &Registry, text: &str) -> Result<(Saved, Case), Wrong> {
    let (mut saved, spans) = read(text)?;
    let entry = model_of(registry, &saved).map_err(|error| Wrong::from_input_error(&error, spans.model))?;
    entry.name.clone_into(&mut saved.model);
    remove_lost_flags(&mut saved);

    entry.bound(Some(&saved.bound)).map_err(|error| Wrong::from_input_error(&error, spans.bound))?;
    if let Some(mutant) = &saved.mutant {
        entry.mutant(mutant).map_err(|error| Wrong::from_input_error(&error, spans.mutant))?;
    }
    let set = saved.settings();
    let case = entry
        .case(Some(&saved.bound), &set, saved.mutant.as_deref())
        .map_err(|error| Wrong::from_input_error(&error, spans.constants))?;

    let claims = case.subject.claims();
    saved.property = String::from(current_property(registry, &saved));
    if saved.kind == driver::KIND {
        // Its property is a rule for runs, which the model does not state.
    } else if saved.property.is_empty() {
        name_violation(&mut saved, &case);
    } else if let Some(claim) = claims.iter().find(|claim| claim.name == saved.property) {
        claim.kind.clone_into(&mut saved.kind);
    } else if !stated_at_some_bound(entry).any(|name| name == saved.property) {
        let what = format!("{} property of {}", saved.kind, saved.model);
        let names = claims.iter().map(|claim| claim.name);
        return Err(Wrong::from_input_error(&InputError::unknown(&what, &saved.property, names), spans.property));
    }
    Ok((saved, case))
}

/// Returns today's name of a file's property. It builds the file's model only if that name may have changed.
pub fn current_property<'a>(registry: &Registry, saved: &'a Saved) -> &'a str {
    if saved.kind == driver::KIND {
        return &saved.property;
    }
    let stated = model_of(registry, saved).into_iter().flat_map(|entry| {
        let case = entry.case(Some(&saved.bound), &saved.settings(), saved.mutant.as_deref());
        let own = case.into_iter().flat_map(|case| case.subject.claims()).map(|claim| claim.name);
        own.chain(stated_at_some_bound(entry))
    });
    current_name(&saved.property, stated)
}

/// Reads the text of a file in either format and migrates it, without a look at its model.
pub(crate) fn read(text: &str) -> Result<(Saved, Spans), Wrong> {
    let (saved, spans) = match Kind::of(text) {
        Kind::Counterexample => parse_saved(text)?,
        Kind::Itf => itf::read(text)?,
        other => {
            let what = if other == Kind::Script { "a script" } else { "a trace" };
            return Err(Wrong::new(
                "this is not a counterexample file",
                format!("it may be {what}"),
                first_of(text, 0),
            ));
        }
    };
    let saved = saved.migrate().map_err(|why| Wrong::new("this saved failure is damaged", why, first_of(text, 0)))?;
    if saved.steps.is_empty() {
        return Err(Wrong::new("this counterexample has no steps", "add at least the initial state", spans.steps));
    }
    if let Some(back_to) = saved.back_to.filter(|back_to| *back_to >= saved.steps.len()) {
        let what = format!("the behaviour cannot return to step {back_to}");
        return Err(Wrong::new(what, format!("the last step is {}", saved.steps.len() - 1), spans.back_to));
    }
    Ok((saved, spans))
}

/// Returns the model that a file names, or that of its driver.
pub(crate) fn model_of<'a>(registry: &'a Registry, saved: &Saved) -> Result<&'a ModelEntry, InputError> {
    if needs_test(saved) {
        let source = if saved.run.crash_points.is_some() {
            "crash points".to_owned()
        } else {
            format!("the kind `{}`", saved.kind)
        };
        let advice = "add this file to that test as a pin".to_owned();
        return Err(InputError::new(format!("only its test can repeat a failure of {source}")).with([advice]));
    }
    if saved.kind == driver::KIND {
        return registry.find(driver::of_file(registry, saved)?.name);
    }
    registry.find(&saved.model).or_else(|error| match driver::of_file(registry, saved) {
        Ok(entry) => registry.find(entry.name),
        Err(_) => Err(error),
    })
}

/// Gives a trace the first safety property that its steps violate, or else one that cannot be decided. Its property and
/// kind stay empty if all hold. A trace whose initial state violates an invariant is cut to that state.
fn name_violation(saved: &mut Saved, case: &Case) {
    let mut initial = Saved { steps: saved.steps[..1].to_vec(), back_to: None, ..saved.clone() };
    let status = |trace: &mut Saved, property: &str, kind: &str| {
        property.clone_into(&mut trace.property);
        kind.clone_into(&mut trace.kind);
        Recheck::with_known_actions(&*case.subject, trace).status
    };

    let mut undecided = None;
    for claim in case.claims().into_iter().filter(|claim| !claim.needs_graph && claim.kind != "can") {
        // A replay judges the state after each step, which leaves out the first state.
        if claim.kind == "always" && matches!(status(&mut initial, claim.name, claim.kind), Status::Fails(_)) {
            *saved = initial;
            return;
        }
        match status(saved, claim.name, claim.kind) {
            Status::Fails(_) => return,
            Status::Undecided(_) => undecided = undecided.or(Some(claim)),
            Status::Passes { .. } | Status::Stale(_) => {}
        }
    }

    undecided.as_ref().map_or("", |claim| claim.name).clone_into(&mut saved.property);
    undecided.as_ref().map_or("", |claim| claim.kind).clone_into(&mut saved.kind);
}

/// Returns the properties of a model at all its bounds.
fn stated_at_some_bound(entry: &ModelEntry) -> impl Iterator<Item = &'static str> {
    let cases = entry.bounds.iter().filter_map(|bound| entry.case(Some(bound.name), &[], None).ok());
    cases.flat_map(|case| case.subject.claims()).map(|claim| claim.name)
}

/// Reads the text of a kept counterexample.
fn parse_saved(text: &str) -> Result<(Saved, Spans), Wrong> {
    #[derive(Deserialize)]
    struct Parts<'a> {
        #[serde(borrow)]
        model: &'a RawValue,
        #[serde(borrow)]
        bound: &'a RawValue,
        #[serde(borrow)]
        constants: &'a RawValue,
        #[serde(borrow)]
        mutant: Option<&'a RawValue>,
        #[serde(borrow)]
        property: &'a RawValue,
        #[serde(borrow)]
        steps: &'a RawValue,
        #[serde(borrow, rename = "loop")]
        back_to: Option<&'a RawValue>,
    }
    if let Some((other, place)) = version(text).filter(|(version, _)| !is_supported(*version)) {
        let what = format!("unsupported version {other} of the counterexample format");
        return Err(Wrong::new(what, format!("only versions {SCHEMA} and {SCHEMA_WITH_RUN} are supported"), place));
    }
    let malformed = |error: serde_json::Error| {
        Wrong::new("this is not a counterexample file", describe(&error), place_of(&error, text))
    };
    let saved: Saved = serde_json::from_str(text).map_err(malformed)?;
    let parts: Parts<'_> = serde_json::from_str(text).map_err(malformed)?;
    let at = |part: &RawValue| offset(text, part.get());
    let spans = Spans {
        model: at(parts.model),
        bound: at(parts.bound),
        constants: at(parts.constants),
        mutant: parts.mutant.map_or(0..0, at),
        property: at(parts.property),
        steps: at(parts.steps),
        back_to: parts.back_to.map_or(0..0, at),
    };
    Ok((saved, spans))
}

/// The version of the format, if the text has one at all.
fn version(text: &str) -> Option<(u32, Range<usize>)> {
    #[derive(Deserialize)]
    struct Versioned<'a> {
        #[serde(borrow)]
        schema: &'a RawValue,
    }
    let versioned: Versioned<'_> = serde_json::from_str(text).ok()?;
    Some((versioned.schema.get().parse().ok()?, offset(text, versioned.schema.get())))
}

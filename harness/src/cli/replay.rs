//! `replay`: a counterexample, a recorded trace or a script, step by step.

mod unchecked;

use super::output::{BAD, DOUBT, FAINT, GOOD, STRONG, plain, plain_lines};
use super::session::Session;
use super::{CommandResult, Failure, behaviour, conform, drivers, exit, gaps, guarded, trace};
use crate::report::file_in_report;
use crate::report::format;
use anstyle::Style;
use proofmark_check::verdict::violation_code;
use proofmark_conform::gaps::Accepted;
use proofmark_conform::links::Link;
use proofmark_input::{self as input, Kind};
use proofmark_registry::internal::{Recheck, Status, driver};
use proofmark_registry::replay::{
    self, Departure, Replay, ReplayedScript, ScriptOutcome, ScriptVerdict, Violation, departed, parse_named,
};
use proofmark_registry::store::Saved;
use proofmark_registry::trace::{case_of, system_of};
use proofmark_registry::{Case, InputError};
use serde_json::json;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

pub(super) fn run(session: &mut Session<'_>, named: &OsStr, accepted: &Accepted) -> CommandResult {
    session.refuse_outputs("replay")?;
    let path = find(session, named)?;
    // Once and for all: a pipe has its text only once.
    let text = input::read(&path)?;
    match Kind::of(&text) {
        Kind::Trace => recorded(session, &path, &text, accepted),
        // A log may start with lines that are not JSON.
        Kind::Script if case_of(session.registry, &text)?.is_some() => recorded(session, &path, &text, accepted),
        Kind::Script => scripted(session, &path, &text),
        Kind::Counterexample | Kind::Itf => kept(session, &path, &text, accepted),
    }
}

/// Steps a counterexample and judges whether it still is one.
fn kept(session: &mut Session<'_>, path: &Path, text: &str, accepted: &Accepted) -> CommandResult {
    let shown = path.display().to_string();
    let (saved, case) = match parse_named(session.registry, &shown, text) {
        Ok(parsed) => parsed,
        Err(error) => {
            unchecked::show(session, text)?;
            return Err(error.into());
        }
    };
    if saved.kind == driver::KIND {
        return drivers::replay::run(session, path, &saved, accepted);
    }
    let system = session.registry.systems().iter().find(|system| system.cluster.name == saved.model);
    let replay = || {
        let mut recheck = Recheck::of(&*case.subject, &saved);
        if recheck.exact == Replay::Reproduced(None) {
            recheck.status = Status::Fails(system.and_then(|system| system.links.missing_step(&saved)));
        }
        if saved.property.is_empty() {
            recheck.status = status_of_harmless(&recheck.exact);
        }
        gaps::judge_counterexample(&mut recheck.status, path, accepted);
        recheck
    };
    let replayed = guarded(&format!("replaying {shown}"), replay)?;
    let code = match &replayed.status {
        // Of code, a step that is none of the model's is a divergence.
        Status::Fails(_) if saved.kind == "refinement" && is_code(session, &saved.model) => exit::DIVERGED,
        Status::Fails(_) => violation_code(&saved.kind),
        Status::Undecided(_) => exit::INCOMPLETE,
        Status::Stale(_) => exit::VACUOUS,
        Status::Passes { .. } => exit::OK,
    };
    if session.json() {
        session.json_line(&object(&saved, &replayed))?;
    } else {
        show(session, &saved, &replayed, &case);
    }
    Ok(code)
}

/// Judges a trace that violates nothing. A step that the model no longer allows is then no sign of a fix.
fn status_of_harmless(exact: &Replay) -> Status {
    match exact {
        Replay::Changed { .. } => Status::Stale("the model no longer allows this trace".to_owned()),
        Replay::Undecided(why) => Status::Undecided(why.clone()),
        Replay::Harmless(_) | Replay::Reproduced(_) => Status::Passes { reservation: None },
    }
}

fn is_code(session: &Session<'_>, model: &str) -> bool {
    session.registry.find(model).is_ok_and(|row| row.target.1 == Link::Refinement)
}

/// Steps a recorded trace and judges it.
fn recorded(session: &mut Session<'_>, path: &Path, text: &str, accepted: &Accepted) -> CommandResult {
    if let Some(case) = case_of(session.registry, text)? {
        return trace::replay(session, &case, path, text, accepted);
    }
    let system = system_of(session.registry, text).map_err(|wrong| wrong.show(&path.display().to_string(), text))?;
    if session.is_verbose() {
        let shown = path.display().to_string();
        let message = system.links.tell(&shown, text)?;
        for (at, (event, fields)) in message.iter().enumerate() {
            session.out.line(format_args!("  {:>4}  {event}", at + 1));
            for field in fields {
                session.out.line(format_args!("        {FAINT}{field}{FAINT:#}"));
            }
        }
        session.out.line("");
    }
    conform::judge_trace(session, system, path, text, accepted)
}

/// Steps a script and judges whether all is as it says.
fn scripted(session: &mut Session<'_>, path: &Path, text: &str) -> CommandResult {
    let shown = path.display().to_string();
    let stepped = guarded(&format!("stepping {shown}"), || replay::run_text(session.registry, &shown, text))??;
    let (case, played) = stepped.main_run();
    if session.json() {
        session.json_line(&script_object(case, &stepped))?;
    } else {
        show_script(session, case, &stepped);
    }
    let code = |played: &ScriptOutcome| match &played.ending {
        ScriptVerdict::Allowed => exit::OK,
        ScriptVerdict::Violated(found) => {
            found.iter().map(|found| violation_code(found.kind)).fold(exit::OK, exit::worse)
        }
        ScriptVerdict::Unexpected(found) => violation_code(found.kind),
        ScriptVerdict::Harmless(..) => exit::VACUOUS,
        ScriptVerdict::Undecided(_) => exit::INCOMPLETE,
    };
    Ok(exit::worse(code(&stepped.played), code(played)))
}

fn show_script(session: &mut Session<'_>, case: &Case, stepped: &ReplayedScript) {
    let Case { model, bound, mutant, .. } = case;
    let (_, played) = stepped.main_run();
    let out = &mut session.out;
    if !session.global.quiet {
        out.line(format_args!("{STRONG}{}{STRONG:#}", format::title(model, bound.name, mutant.as_deref())));
        behaviour::show(out, 2, &played.steps, played.back_to);
        out.line("");
    }
    let message = stepped.planted.as_ref().map(|(_, played)| ("with the bug: ", played));
    let without = if message.is_some() { "without the bug: " } else { "" };
    for (which, played) in std::iter::once((without, &stepped.played)).chain(message) {
        let (style, says) = ending(played);
        out.line(format_args!("{which}{style}{says}{style:#}{}", refusals(played)));
    }
    let violated = match &played.ending {
        ScriptVerdict::Violated(found) => found.last(),
        ScriptVerdict::Unexpected(found) => Some(found),
        _ => None,
    };
    let place = violated.and_then(|found| case.stated(&found.property, found.kind));
    if let Some(place) = place.filter(|_| !session.global.quiet) {
        out.line(format_args!("{FAINT}stated in:{FAINT:#} {place}"));
    }
}

fn refusals(played: &ScriptOutcome) -> String {
    match played.refused {
        0 => String::new(),
        1 => "; one action is refused, as the file says".to_owned(),
        more => format!("; {more} actions are refused, as the file says"),
    }
}

/// Returns the style and text of a script's verdict.
fn ending(played: &ScriptOutcome) -> (Style, String) {
    let at = played.steps.len().saturating_sub(1);
    let violated = |found: &Violation| {
        let why = found.why.as_ref().map_or_default(|why| format!(": {}", plain_lines(why)));
        format!("{} ({}) is violated at step {}{why}", plain(&found.property), found.kind, found.step)
    };
    match &played.ending {
        ScriptVerdict::Allowed => (GOOD, "allowed, and nothing is violated".to_owned()),
        ScriptVerdict::Violated(found) => {
            let all: Vec<_> = found.iter().map(violated).collect();
            (BAD, format!("{}, as the file says", all.join("; ")))
        }
        ScriptVerdict::Unexpected(found) => (BAD, format!("{}, which the file does not mention", violated(found))),
        ScriptVerdict::Harmless(property, why) => {
            (BAD, format!("{} is not violated at step {at}: {}", plain(property), plain_lines(why)))
        }
        ScriptVerdict::Undecided(why) => (DOUBT, format!("incomplete: {}; run `check`", plain_lines(why))),
    }
}

fn script_object(case: &Case, stepped: &ReplayedScript) -> serde_json::Value {
    let (_, played) = stepped.main_run();
    let (verdict, found) = match &played.ending {
        ScriptVerdict::Allowed => ("allowed", None),
        ScriptVerdict::Violated(found) => ("reproduced", found.last()),
        ScriptVerdict::Unexpected(found) => ("unexpected", Some(found)),
        ScriptVerdict::Harmless(..) => ("harmless", None),
        ScriptVerdict::Undecided(_) => ("undecided", None),
    };
    let (_, why) = ending(played);
    json!({
        "model": case.model, "bound": case.bound.name, "mutant": case.mutant,
        "property": found.map(|found| &found.property), "kind": found.map(|found| found.kind),
        "verdict": verdict, "step": played.steps.len().saturating_sub(1), "why": why,
        "as_said": stepped.is_as_expected(),
    })
}

/// Returns the file of that name, or the counterexample with that ID: a stored one, or one of a report in the working
/// directory.
pub(super) fn find(session: &Session<'_>, named: &OsStr) -> Result<PathBuf, Failure> {
    let path = Path::new(named);
    if path.exists() {
        return Ok(path.to_owned());
    }
    let ids = session.store.ids();
    match named.to_str() {
        Some(id) if ids.iter().any(|kept| kept == id) => Ok(session.store.path(id)),
        Some(id) if Path::new(&file_in_report(id)).is_file() => Ok(file_in_report(id).into()),
        Some(id) if path.components().count() == 1 && path.extension().is_none() => {
            Err(InputError::unknown("stored counterexample", id, ids.iter().map(String::as_str)).into())
        }
        _ => Err(Failure::Usage(format!("there is no file {}", path.display()))),
    }
}

fn show(session: &mut Session<'_>, saved: &Saved, replayed: &Recheck, case: &Case) {
    let Saved { model, bound, kind, .. } = saved;
    let property = plain(&saved.property);
    let out = &mut session.out;
    if !session.global.quiet {
        let title = format::title(model, bound, saved.mutant.as_deref());
        let about = if property.is_empty() { String::new() } else { format!(": {property} ({kind})") };
        out.line(format_args!("{STRONG}{title}{STRONG:#}{about}"));
        let changed = changed_constants(case);
        if !changed.is_empty() {
            out.line(format_args!("the file's constants differ from the bound's: {}", changed.join(", ")));
        }
        let (fits, back_to) = match &replayed.exact {
            Replay::Changed { step, departure: Departure::NotClosed } => (step + 1, None),
            Replay::Changed { step, .. } => (*step, None),
            _ => (saved.steps.len(), saved.back_to),
        };
        behaviour::show(out, 2, &saved.steps[..fits], back_to);
        out.line("");
    }
    match (&replayed.status, &replayed.exact) {
        (Status::Fails(explanation), _) => {
            let why = explanation.as_deref().map(format::explanation);
            let why = why.map_or_default(|why| format!(": {}", plain_lines(&why)));
            out.line(format_args!("{BAD}reproduced{BAD:#}: {property} is violated{why}"));
            if let Some(place) = case.stated(&saved.property, kind).filter(|_| !session.global.quiet) {
                out.line(format_args!("{FAINT}stated in:{FAINT:#} {place}"));
            }
        }
        // A refusal has its own advice on further lines.
        (Status::Undecided(why), _) if why.contains('\n') => {
            out.line(format_args!("{DOUBT}incomplete{DOUBT:#}: {}", plain_lines(why)));
        }
        (Status::Undecided(why), _) => out.line(format_args!("{DOUBT}incomplete{DOUBT:#}: {why}; run `check`")),
        (Status::Stale(why), _) => out.line(format_args!("{DOUBT}vacuous{DOUBT:#}: {}", plain_lines(why))),
        (Status::Passes { .. }, _) if property.is_empty() => out.line(format_args!("{GOOD}{ALLOWED}{GOOD:#}")),
        (Status::Passes { .. }, Replay::Harmless(why)) => {
            out.line(format_args!("{GOOD}no longer fails{GOOD:#}: the model still allows these steps, but {why}"));
        }
        (Status::Passes { .. }, _) => {}
    }

    if let Replay::Changed { step, departure } = &replayed.exact {
        if matches!(replayed.status, Status::Passes { .. }) {
            out.line(format_args!("{GOOD}no longer fails{GOOD:#}: model changed at step {step}"));
        } else {
            out.line(format_args!("only the file's actions were repeated, since the model changed at step {step}"));
        }
        for line in departed(saved, *step, departure) {
            out.line(format_args!("  {}", plain_lines(&line)));
        }
    }
    if let Status::Passes { reservation: Some(clause) } = &replayed.status {
        out.line(format_args!("{DOUBT}{}{DOUBT:#}", plain_lines(clause)));
    }
}

/// Describes the constants whose values are not those of the bound, because of `--set` or a change of the bound.
fn changed_constants(case: &Case) -> Vec<String> {
    let mut changed = Vec::new();
    for (name, value) in case.constants.iter() {
        if let Some((_, of_bound)) = case.bound.constants.iter().find(|(other, _)| *other == name)
            && of_bound != value
        {
            changed.push(format!("{name}={value} instead of {of_bound}"));
        }
    }
    changed
}

fn object(saved: &Saved, replayed: &Recheck) -> serde_json::Value {
    let Saved { model, bound, mutant, property, kind, .. } = saved;
    let (verdict, step, why) = match &replayed.exact {
        Replay::Reproduced(why) => ("reproduced", None, why.clone()),
        Replay::Harmless(_) if property.is_empty() => ("allowed", None, Some(ALLOWED.to_owned())),
        Replay::Harmless(why) => ("harmless", None, Some(why.clone())),
        Replay::Undecided(why) => ("undecided", None, Some(why.clone())),
        Replay::Changed { step, departure } => {
            ("changed", Some(step), Some(departed(saved, *step, departure).join("\n")))
        }
    };
    let (verdict, why) = match &replayed.status {
        Status::Fails(why) => ("reproduced", why.clone()),
        Status::Undecided(why) => ("undecided", Some(why.clone())),
        Status::Stale(why) | Status::Passes { reservation: Some(why) } => (verdict, Some(why.clone())),
        Status::Passes { reservation: None } => (verdict, why),
    };
    json!({
        "model": model, "bound": bound, "mutant": mutant, "property": property, "kind": kind,
        "verdict": verdict, "step": step, "why": why,
    })
}

/// The verdict on a trace that names no property and violates none.
const ALLOWED: &str = "allowed, and no safety property is violated";

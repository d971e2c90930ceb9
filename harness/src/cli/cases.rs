//! The cases of a system's concurrent code, and the command that runs one in a child process.

use super::conform::{Planned, show_field, style_of};
use super::depth::Depth;
use super::output::{DOUBT, FAINT, Output, plain};
use super::session::Session;
use super::{CommandResult, Failure, guarded, interrupt};
use crate::report::format::{self, count, duration, interleavings, plural};
use proofmark_conform::interleave::{self, CaseResult, CaseResults, HistorySelector, RUN_CASE, Runner};
use proofmark_conform::outcome::{ConformVerdict, Conformance};
use proofmark_registry::{InputError, Registry, SystemEntry};
use std::ffi::OsString;
use std::time::Instant;

/// Whether this process is a child that is to run a case. It is asked before anything else reads the command line, so
/// that no help text, no suggestion and no completion has the command.
pub(super) fn is_child(arguments: &[OsString]) -> bool {
    arguments.get(1).is_some_and(|argument| argument == RUN_CASE)
}

/// Runs the case, prints its result and ends the process.
///
/// # Errors
/// When no such case is there.
pub(super) fn run_here(registry: &Registry, arguments: &[OsString]) -> CommandResult {
    let mut words: Vec<_> = arguments.iter().skip(2).map(|argument| argument.to_str().unwrap_or_default()).collect();
    let wanted = words.last().and_then(|last| HistorySelector::of_argument(last));
    words.truncate(words.len() - usize::from(wanted.is_some()));
    let (system, case, mutant) = match words[..] {
        [system, case] => (system, case, None),
        [system, case, mutant] => (system, case, Some(mutant)),
        _ => {
            return Err(Failure::Usage(format!(
                "{RUN_CASE} is an internal command; `conform --link interleavings` runs cases"
            )));
        }
    };
    let system = registry.find_system(system)?;
    let interleavings = system.interleavings.ok_or_else(|| none(system))?;
    let cases = system.cases();
    if cases.iter().all(|known| known.name != case) {
        let what = format!("case of {}", system.name);
        return Err(InputError::unknown(&what, case, cases.iter().map(|known| known.name)).into());
    }
    mutant.map(|mutant| system.cluster.mutant(mutant)).transpose()?;
    interleave::run_here(interleavings, case, mutant, wanted)
}

/// A system has no concurrent code.
pub(super) fn none(system: &SystemEntry) -> InputError {
    InputError::new(format!("{} has no concurrent code, so it has no interleavings to check", system.name))
}

/// This program, as whatever runs the cases.
pub(super) fn runner() -> Result<Runner, Failure> {
    let program = std::env::current_exe();
    program
        .map(Runner::new)
        .map_err(|cause| Failure::Internal(format!("cannot find the executable of this program: {cause}")))
}

/// Runs the cases of a system; nothing where the user stopped that.
pub(super) fn run(session: &Session<'_>, planned: &Planned<'_>) -> Result<Option<Conformance>, Failure> {
    let (system, mutant) = (planned.system, planned.plan.mutant);
    let Some(interleavings) = system.interleavings else { return Ok(None) };
    let of_profile = || interleave::cases(interleavings, planned.depth.profile(), mutant);
    let cases = planned.depth.cases(guarded(&format!("asking {} for its cases", system.name), of_profile)?);
    let started = Instant::now();
    let watcher = session.watcher(system.name.to_owned());
    let CaseResults { results, called, .. } =
        runner()?.run(system.name, &cases, mutant, &watcher).map_err(Failure::Internal)?;
    drop(watcher);
    let mut found = Conformance::of_cases(system.name, mutant, results, started.elapsed().as_secs_f64());
    if mutant.is_none() && planned.depth != Depth::Quick {
        found = found.requiring_calls(&interleavings.functions(), &called);
    }
    Ok((!interrupt::requested()).then_some(found))
}

/// Shows the cases: all, or those that are not plainly ok.
pub(super) fn show(out: &mut Output, found: &Conformance, all: bool) {
    let width = found.cases.iter().map(|case| case.case.len()).max().unwrap_or(0);
    for case in
        found.cases.iter().filter(|case| all || case.verdict != ConformVerdict::Ok || case.differs_from_record())
    {
        let style = style_of(case.verdict);
        let word = format::case(case.verdict);
        let CaseResult { case: name, histories, seconds, .. } = case;
        out.line(format_args!(
            "{:12}{style}{word:10}{style:#}  {name:width$}  {}, {} checked, {}",
            "",
            interleavings(case),
            plural(*histories as usize, "history", "histories"),
            duration(*seconds)
        ));
        if let Some(recorded) = case.recorded.filter(|_| case.differs_from_record()) {
            out.line(format_args!("{:24}{DOUBT}recorded: {}{DOUBT:#}", "", count(recorded)));
        }
        if case.verdict != ConformVerdict::Diverged
            && let Some(why) = &case.why
        {
            out.line(format_args!("{:24}{FAINT}{}{FAINT:#}", "", plain(why)));
        }
    }
    if !found.unwitnessed.is_empty() {
        out.line(format_args!("{:12}{DOUBT}without a case:{DOUBT:#} {}", "", found.unwitnessed.join(", ")));
    }
    if all && found.divergence.is_none() {
        for limit in interleave::limits(&found.cases) {
            out.line(format_args!("{:12}{FAINT}limit of {limit}{FAINT:#}", ""));
        }
    }
    if let Some(divergence) = &found.divergence {
        let event = divergence.event.as_deref().unwrap_or_default();
        show_field(out, "violated", &divergence.property);
        show_field(out, "found", divergence.explanation.as_deref().unwrap_or_default());
        show_field(out, "where", &format!("{}, in {event}", divergence.at));
    }
}

//! `trace`: whether what a program has recorded of itself is a behaviour of a model.

use super::args::Trace;
use super::conform::{Shown, code_of, print_link};
use super::gaps::report_refusal;
use super::interrupt::ending_at_once;
use super::output::{DOUBT, FAINT, note, plain_lines};
use super::session::Session;
use super::{CommandResult, Failure, guarded};
use crate::report::write_atomically;
use proofmark_check::text::plural;
use proofmark_conform::alignment::AlignmentVerdict;
use proofmark_conform::external_trace::{Input, Skipped, Source, TraceOptions, TraceResult, shrink};
use proofmark_conform::gaps::{self, Accepted, Refusal};
use proofmark_conform::outcome::{ConformVerdict, Conformance};
use proofmark_export::trace_page;
use proofmark_registry::internal::follow_within_bound;
use proofmark_registry::trace::{case_for, follow, header_of, open};
use proofmark_registry::{Case, Registry};
use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

pub(super) fn run(session: &mut Session<'_>, asked: &Trace) -> CommandResult {
    let registry: &Registry = session.registry;
    let variant = &asked.variant;
    let row = registry.find(&asked.model)?;
    session.refuse_unwritable()?;
    session.refuse_overwriting(&[("--page", &asked.page), ("--shrink", &asked.shrink)], &asked.files, "the trace")?;
    let inputs = open(&asked.files)?;
    let (bound, mutant) = (variant.bound.as_deref(), variant.mutant.as_deref());
    let case = ending_at_once(|| case_for(&inputs, row, bound, &variant.set, mutant))?;
    let mut options = TraceOptions::new(asked.max_states as usize);
    options.assume_steps = !asked.no_assumed_steps;
    let mut followed =
        ending_at_once(|| guarded("following the trace", || follow(registry, &case, &inputs, &options)))??;
    let refusal = judge_gaps(&mut followed, &asked.gaps.accepted());
    let verdict = followed.found.verdict;
    let page = match &asked.page {
        Some(file) => Some((file, page_of(&followed, &inputs)?)),
        None => None,
    };
    record(session, &followed, refusal.as_ref())?;
    if session.is_verbose() {
        for (at, event) in followed.before().iter().enumerate() {
            let label = if at == 0 { "before it:" } else { "" };
            session.out.line(format_args!("{:12}{FAINT}{label:10} {}{FAINT:#}", "", plain_lines(event)));
        }
    }
    if !followed.missing.is_empty() {
        let clause = format!("not recorded: {}", followed.missing.join(", "));
        if !session.json() && (!session.global.quiet || verdict == ConformVerdict::Ok) {
            session.out.line(format_args!("{:12}{FAINT}{clause}{FAINT:#}", ""));
        }
        session.report.add_reservation(clause);
    }
    report_gaps(session, followed, refusal);
    if let Some(file) = &asked.shrink {
        let text = match verdict {
            ConformVerdict::Diverged => write_shorter(registry, &case, &inputs, &options, file)?,
            _ => NOT_DIVERGED.to_owned(),
        };
        if !session.json() {
            session.out.line(format_args!("{:12}{text}", ""));
        }
    }
    if let Some((file, page)) = page {
        write_atomically(file, page).map_err(|error| Failure::Usage(format!("--page: {error}")))?;
        if !session.json() {
            session.out.line(format_args!("{:12}page: {}", "", file.display()));
        }
    }
    session.write_reports(None);
    Ok(code_of(verdict))
}

/// Makes a trace that conforms incomplete if it has gaps that are not accepted, and then returns the refusal.
fn judge_gaps(followed: &mut TraceResult, accepted: &Accepted) -> Option<Refusal> {
    let refusal = accepted.check(&gaps::trace::of(followed)).err()?;
    followed.found.verdict = ConformVerdict::Incomplete;
    if let Some(beside) = &mut followed.beside {
        beside.verdict = AlignmentVerdict::Undecided(None, refusal.reason.clone());
    }
    Some(refusal)
}

/// Prints the result, and keeps it for the reports. Unless `refusal` names its assumptions, they are reservations.
fn record(session: &mut Session<'_>, followed: &TraceResult, refusal: Option<&Refusal>) -> Result<(), Failure> {
    #[derive(serde::Serialize)]
    struct Line<'a> {
        #[serde(flatten)]
        found: &'a Conformance,
        not_recorded: &'a [String],
        #[serde(skip_serializing_if = "Option::is_none")]
        assumed_steps: Option<&'a BTreeMap<String, u64>>,
        #[serde(skip_serializing_if = "Vec::is_empty")]
        assumptions: Vec<&'a String>,
        #[serde(skip_serializing_if = "Option::is_none")]
        reason: Option<&'a str>,
    }
    let TraceResult { found, missing, assumed_steps, assumptions, .. } = followed;
    if session.json() {
        session.json_line(&Line {
            found,
            not_recorded: missing,
            assumed_steps: assumed_steps.as_ref(),
            assumptions: assumptions.iter().map(|(_, clause)| clause).collect(),
            reason: refusal.map(|refusal| refusal.text.as_str()),
        })?;
    } else {
        print_link(session, found, Shown::Each);
    }

    if refusal.is_none() {
        for clause in followed.assumed() {
            if !session.json() {
                session.out.line(format_args!("{:12}{DOUBT}{}{DOUBT:#}", "", plain_lines(&clause)));
            }
            session.report.add_reservation(clause);
        }
    }
    session.report.conformances.push(found.clone());
    Ok(())
}

/// Prints the gaps that are not accepted, or else the skipped lines.
fn report_gaps(session: &mut Session<'_>, followed: TraceResult, refusal: Option<Refusal>) {
    match refusal {
        Some(refusal) => report_refusal(session, &followed.found, refusal),
        None => report_skipped(session, followed.skipped),
    }
}

/// Says how many lines were skipped. Output for programs has no place for it, so it then goes to standard error.
fn report_skipped(session: &mut Session<'_>, skipped: Option<Skipped>) {
    let Some(skipped) = skipped.map(|skipped| plain_lines(&skipped.to_string())) else { return };
    if session.is_verbose() {
        session.out.line(format_args!("{:12}{skipped}", ""));
    } else {
        note(format_args!("note: {skipped}"));
    }
    session.report.add_reservation(skipped);
}

/// Writes the fewest events that diverge in the same way, and returns what to tell the user.
fn write_shorter(
    registry: &Registry,
    case: &Case,
    inputs: &[Input<'_>],
    options: &TraceOptions,
    file: &Path,
) -> Result<String, Failure> {
    let header = header_of(registry, case)?;
    let judge = |sources: &[Source<'_>]| follow_within_bound(registry, case, &Source::inputs(sources), options);
    // The inputs were just read, so only their size can be a reason not to hold them in memory.
    let Ok(shorter) = Source::with_texts(inputs, |sources| shrink(&header, sources, LONGEST, judge)) else {
        return Ok(format!("not shortened: `--shrink` takes files of up to {} MiB", proofmark_input::LARGEST >> 20));
    };
    let Some((text, is_shortest)) = shorter? else { return Ok(NOT_DIVERGED.to_owned()) };
    write_atomically(file, text.as_bytes()).map_err(|error| Failure::Usage(format!("--shrink: {error}")))?;
    let events = plural(text.lines().count() - 1, "event", "events");
    let cut = if is_shortest { "" } else { ", at the time limit; it may become shorter still" };
    Ok(format!("shortened to {events}{cut}: {}", file.display()))
}

fn page_of(followed: &TraceResult, inputs: &[Input<'_>]) -> Result<String, Failure> {
    let found = &followed.found;
    let missing = || Failure::Usage(format!("--page: traces of {} cannot be shown", found.system));
    let names: Vec<_> = inputs.iter().map(Input::name).collect();
    let mut title = vec![names.join(", ")];
    title.extend(followed.assumed());
    trace_page(found, &title.join("; "), followed.beside.clone().ok_or_else(missing)?)
        .map_err(|error| Failure::Internal(format!("cannot write the page of a trace: {error}")))
}

/// Shows the events of a trace, each with the actions of the model that explain it, then the verdict.
pub(super) fn replay(
    session: &mut Session<'_>,
    case: &Case,
    path: &Path,
    text: &str,
    accepted: &Accepted,
) -> CommandResult {
    let registry: &Registry = session.registry;
    let name = path.display().to_string();
    let inputs = [Input::text(&name, text)];
    let options = TraceOptions::new(MOST_STATES);
    let mut followed = guarded(&format!("following {name}"), || follow(registry, case, &inputs, &options))??;
    let refusal = judge_gaps(&mut followed, accepted);
    if session.is_verbose() {
        for event in followed.beside.iter().flat_map(|beside| &beside.events) {
            session.out.line(format_args!("  {}", plain_lines(&event.event)));
            for action in event.instances.iter().flat_map(|instance| &instance.actions) {
                session.out.line(format_args!("      {FAINT}{}{FAINT:#}", plain_lines(action)));
            }
        }
        session.out.line("");
    }
    let code = code_of(followed.found.verdict);
    record(session, &followed, refusal.as_ref())?;
    report_gaps(session, followed, refusal);
    Ok(code)
}

/// Number of states that are searched for steps that a trace lacks, unless another one is given.
pub(crate) const MOST_STATES: usize = 1_000_000;
const NOT_DIVERGED: &str = "not shortened: the trace does not diverge";
/// Time to shorten a trace.
const LONGEST: Duration = Duration::from_mins(1);

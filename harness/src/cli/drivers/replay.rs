//! Repeats the saved failure of a driver, for `replay` and for the corpus of `verify`.

use crate::cli::conform::{code_of, style_of};
use crate::cli::output::{STRONG, plain, plain_lines};
use crate::cli::session::Session;
use crate::cli::{CommandResult, Failure, behaviour, guarded};
use crate::report::format;
use proofmark_conform::gaps::Accepted;
use proofmark_conform::outcome::ConformVerdict;
use proofmark_registry::internal::driver::{self, Replay, ReplaySummary};
use proofmark_registry::store::Saved;
use serde_json::json;
use std::path::Path;

/// Repeats a failure, and prints its steps and its verdict.
pub(in crate::cli) fn run(session: &mut Session<'_>, file: &Path, saved: &Saved, accepted: &Accepted) -> CommandResult {
    let replayed = repeat(session, file, saved)?;
    let ReplaySummary { verdict, word, reason } = ReplaySummary::of_file(&replayed, file, accepted);
    let Saved { model, bound, mutant, property, kind, .. } = saved;
    // The code may now fail in another way.
    let (property, steps) = match &replayed {
        Replay::Passes { transcript, .. } => (property.as_str(), transcript.behaviour()),
        Replay::Fails(divergence) => (driver::property_of(divergence), divergence.transcript.behaviour()),
        Replay::Stale(_) | Replay::Interrupted => (property.as_str(), Vec::new()),
    };
    if session.json() {
        session.json_line(&json!({
            "model": model, "bound": bound, "mutant": mutant, "property": property, "kind": kind,
            "verdict": word, "step": null, "why": reason,
        }))?;
        return Ok(code_of(verdict));
    }

    let out = &mut session.out;
    if !session.global.quiet && !steps.is_empty() {
        out.line(format_args!("{STRONG}{model}{STRONG:#}, the rule: {}", plain(property)));
        behaviour::show(out, 2, &steps, None);
        out.line("");
    }
    let style = style_of(verdict);
    let heading = match verdict {
        ConformVerdict::Ok => "no longer fails",
        ConformVerdict::Violated | ConformVerdict::Diverged => word,
        _ => format::conformance(verdict),
    };
    out.line(format_args!("{style}{heading}{style:#}: {}", plain_lines(&reason)));
    if let Replay::Fails(divergence) = &replayed
        && let Some(backtrace) = &divergence.failure.backtrace
    {
        out.line(plain_lines(backtrace));
    }
    Ok(code_of(verdict))
}

/// Repeats a pinned failure. Returns the exit code and the reason, unless it passes.
pub(in crate::cli) fn judge_pin(
    session: &Session<'_>,
    file: &Path,
    saved: &Saved,
    accepted: &Accepted,
) -> Result<Option<(u8, String)>, Failure> {
    let summary = ReplaySummary::of_file(&repeat(session, file, saved)?, file, accepted);
    if summary.verdict == ConformVerdict::Ok {
        return Ok(None);
    }
    // The line that accepts a gap follows its reason.
    let reason = if summary.verdict == ConformVerdict::Vacuous { &summary.reason } else { summary.headline() };
    Ok(Some((code_of(summary.verdict), plain(&reason.replace('\n', " ")))))
}

fn repeat(session: &Session<'_>, file: &Path, saved: &Saved) -> Result<Replay, Failure> {
    let file = file.display();
    guarded(&format!("replaying {file}"), || {
        driver::replay(session.registry, saved, &session.watcher(saved.model.clone()))
    })?
    .map_err(|error| Failure::Usage(format!("{file}: {error}")))
}

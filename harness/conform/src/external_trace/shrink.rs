//! Shortens a trace that a model does not explain.

use super::{FileError, Source, TraceResult};
use proofmark_base::Verdict;
use proofmark_check::shrink::{self, Attempt, Schedule};
use std::time::{Duration, Instant};

/// Returns the text of a shorter trace in which the same event fails for the same reason, and whether no single line of
/// it can be left out. `None` if the trace does not fail. The text begins with `header`. `judge` judges a trace.
///
/// # Errors
/// If the trace cannot be read.
pub fn shrink(
    header: &str,
    sources: &[Source<'_>],
    limit: Duration,
    judge: impl Fn(&[Source<'_>]) -> Result<TraceResult, FileError>,
) -> Result<Option<(String, bool)>, FileError> {
    let started = Instant::now();
    let text = |lines: &[&str]| [&[header], lines].concat().join("\n") + "\n";
    let evidence = |followed: TraceResult| {
        let divergence = followed.found.divergence.filter(|_| followed.found.verdict == Verdict::Diverged);
        divergence.map(|divergence| (divergence.evidence, divergence.event, divergence.explanation))
    };
    let Some(expected) = evidence(judge(sources)?) else { return Ok(None) };
    let fails = |lines: &[&str]| {
        let text = text(lines);
        // Without some lines, a trace may have no sense.
        judge(&[Source { name: "trace", text: &text }])
            .is_ok_and(|followed| evidence(followed) == Some(expected.clone()))
    };
    let lines = sources.iter().flat_map(|source| source.text.lines());
    let mut kept: Vec<&str> = lines.filter(|line| !line.trim().is_empty() && !line.starts_with("{\"trace\"")).collect();
    // From the end, since later events need earlier ones.
    let is_minimal = shrink::shrink(&mut kept, Schedule::Backward, |rest| {
        if started.elapsed() > limit { Attempt::Stop } else { fails(&rest).then_some(rest).into() }
    });
    Ok(Some((text(&kept), is_minimal)))
}

//! Shortens a trace that a model does not explain.

use super::{FileError, Followed, Source};
use crate::outcome::ConformVerdict;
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
    judge: impl Fn(&[Source<'_>]) -> Result<Followed, FileError>,
) -> Result<Option<(String, bool)>, FileError> {
    let started = Instant::now();
    let text = |lines: &[&str]| [&[header], lines].concat().join("\n") + "\n";
    let evidence = |followed: Followed| {
        let divergence = followed.found.divergence.filter(|_| followed.found.verdict == ConformVerdict::Diverged);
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
    let mut length = kept.len().div_ceil(2);
    while length > 0 {
        // From the end, since later events need earlier ones.
        let (mut end, mut is_shorter) = (kept.len(), false);
        while end > 0 {
            if started.elapsed() > limit {
                return Ok(Some((text(&kept), false)));
            }
            let begin = end.saturating_sub(length);
            let rest = [&kept[..begin], &kept[end..]].concat();
            if fails(&rest) {
                (kept, is_shorter) = (rest, true);
            }
            end = begin;
        }
        length = if length > 1 { length.div_ceil(2) } else { usize::from(is_shorter) };
    }
    Ok(Some((text(&kept), true)))
}

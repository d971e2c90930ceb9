//! The excerpts of the hosts' logs on the page of a run. Their size does not depend on that of the logs.

use crate::record::{Record, seconds};
use crate::report::{describe, printable};
use std::ops::Range;
use std::time::Duration;

/// A part of a host's log.
pub(super) struct Excerpt<'a> {
    pub(super) host: &'a str,
    /// Number of lines that the excerpt has.
    pub(super) shown: usize,
    /// Number of lines that the host's file has.
    pub(super) saved: usize,
    /// Number of further lines that the bound of the log has dropped.
    pub(super) dropped: u64,
    pub(super) rows: Vec<Row>,
}

/// A row of an excerpt. The first of two texts is a time.
pub(super) enum Row {
    Line(String, String),
    /// The start or the end of a fault, or the violation.
    Mark(String, String),
    /// Number of lines that are left out here.
    Gap(usize),
}

/// Returns each log from the last fault before the violation until shortly after it, or its end if there is none.
pub(super) fn excerpts(record: &Record, focus: Option<Duration>) -> Vec<Excerpt<'_>> {
    let faults = record.faults.iter().filter(|it| it.had_effect).map(|it| (it.start..it.end, describe(&it.fault)));
    let marks = focus.map_or_default(|at| marks(faults.collect(), at));
    let logs: Vec<_> = record.logs.iter().filter(|log| !log.lines.is_empty()).collect();
    let most = (LINES_OF_PAGE / logs.len().max(1)).clamp(LINES_BEFORE + LINES_AFTER, LINES_OF_HOST);
    let excerpts = logs.into_iter().map(|log| {
        let rows = rows(&log.lines, &marks, most);
        let shown = rows.iter().filter(|row| matches!(row, Row::Line(..))).count();
        Excerpt { host: &log.host, shown, saved: log.lines.len(), dropped: log.omitted, rows }
    });
    excerpts.collect()
}

/// Returns the starts and ends of the last fault before a violation and of those that overlap it, and then the
/// violation. `faults` are in the order of their starts.
fn marks(mut faults: Vec<(Range<Duration>, String)>, violation: Duration) -> Vec<(Duration, String)> {
    faults.retain(|(during, _)| during.start <= violation);
    let last_start = faults.last().map_or(violation, |(during, _)| during.start);
    faults.retain(|(during, _)| during.end >= last_start);
    let mut marks = Vec::new();
    for (during, text) in &faults[faults.len().saturating_sub(MARKED_FAULTS)..] {
        marks.push((during.start, text.clone()));
        if !during.is_empty() && during.end <= violation {
            marks.push((during.end, format!("end of the {text}")));
        }
    }
    marks.sort_by_key(|&(at, _)| at);
    marks.push((violation, "the violation".to_owned()));
    marks
}

/// Returns at most `most` lines, from shortly before the first mark until shortly after the last. If there are more,
/// it leaves out those that are farthest from the marks.
fn rows(lines: &[(Duration, String)], marks: &[(Duration, String)], most: usize) -> Vec<Row> {
    let cuts: Vec<_> = marks.iter().map(|(at, _)| lines.partition_point(|line| line.0 <= *at)).collect();
    let last = cuts.last().copied().unwrap_or(lines.len());
    let start = cuts.first().unwrap_or(&last).saturating_sub(LINES_AFTER).min(last.saturating_sub(LINES_BEFORE));
    let end = lines.len().min(last + LINES_AFTER);
    let bounds = [&[start][..], &cuts, &[end]].concat();
    let parts: Vec<_> = bounds.windows(2).map(|pair| &lines[pair[0]..pair[1]]).collect();
    let fits = |longest: &usize| parts.iter().map(|part| part.len().min(*longest)).sum::<usize>() <= most;
    let longest = (0..=most).rev().find(fits).unwrap_or(0);

    let line = |(at, text): &(Duration, String)| Row::Line(seconds(*at), printable(text));
    let gap = |count: usize| (count > 0).then_some(Row::Gap(count));
    let mut rows = Vec::from_iter(gap(start));
    for (index, part) in parts.iter().enumerate() {
        let omitted = part.len().saturating_sub(longest);
        let head = (part.len() - omitted) / 2;
        rows.extend(part[..head].iter().map(line));
        rows.extend(gap(omitted));
        rows.extend(part[head + omitted..].iter().map(line));
        rows.extend(marks.get(index).map(|(at, text)| Row::Mark(seconds(*at), printable(text))));
    }
    rows.extend(gap(lines.len() - end));
    rows
}

const LINES_OF_HOST: usize = 400;
/// Number of lines that the hosts share, unless they are so many that each would get too few.
const LINES_OF_PAGE: usize = 2_000;
/// Number of lines before the violation from which an excerpt starts at the latest.
const LINES_BEFORE: usize = 60;
/// Number of lines after the violation, and before the first fault.
const LINES_AFTER: usize = 15;
const MARKED_FAULTS: usize = 4;

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the excerpt of a log with a line in each millisecond. Consecutive lines are written as `FIRST-LAST`.
    fn outline(lines: u64, faults: &[(u64, u64, &str)], violation: Option<u64>) -> String {
        let ms = Duration::from_millis;
        let lines: Vec<_> = (1..=lines).map(|at| (ms(at), at.to_string())).collect();
        let faults = faults.iter().map(|&(start, end, text)| (ms(start)..ms(end), text.to_owned())).collect();
        let rows = rows(&lines, &violation.map_or_default(|at| marks(faults, ms(at))), LINES_OF_HOST);
        let chunks = rows.chunk_by(|a, b| matches!((a, b), (Row::Line(..), Row::Line(..))));
        let texts = chunks.map(|chunk| match chunk {
            [Row::Line(_, first), .., Row::Line(_, last)] => format!("{first}-{last}"),
            [Row::Line(_, text) | Row::Mark(_, text)] => text.clone(),
            [Row::Gap(count)] => format!("({count})"),
            _ => unreachable!("only lines are joined"),
        });
        texts.collect::<Vec<_>>().join(", ")
    }

    #[test]
    fn an_excerpt_starts_before_the_last_fault_and_those_that_overlap_it() {
        let faults = [(10, 20, "delay"), (100, 900, "partition"), (150, 200, "kill"), (400, 500, "pause")];
        assert_eq!(
            outline(1_000, &faults, Some(300)),
            "(85), 86-100, partition, 101-150, kill, 151-200, end of the kill, 201-300, the violation, 301-315, (685)"
        );
        assert_eq!(outline(1_000, &[], Some(300)), "(240), 241-300, the violation, 301-315, (685)");
        assert_eq!(outline(1_000, &faults, None), "(940), 941-1000");
        assert_eq!(outline(5, &faults, Some(15)), "1-5, delay, the violation");
    }

    #[test]
    fn a_long_excerpt_keeps_the_lines_next_to_each_event() {
        assert_eq!(
            outline(30_000, &[(1_000, 1_010, "kill")], Some(20_000)),
            "(985), 986-1000, kill, 1001-1010, end of the kill, 1011-1190, (18630), 19821-20000, the violation, \
             20001-20015, (9985)"
        );
    }
}

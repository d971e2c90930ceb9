//! Kill matrix: the result of each link for each mutant of a system.

use super::{Mark, worst};
use crate::report::{Report, Tone, format};
use proofmark_conform::links::Link;
use proofmark_registry::mutants::{MutantResult, MutantVerdict};
use std::collections::BTreeSet;

/// Results for the mutants of one system's code, or for wrong guards of its model.
pub(crate) struct MatrixView {
    pub(crate) title: String,
    /// Heading of the first column.
    pub(crate) what: &'static str,
    pub(crate) anchor: String,
    /// Summary in a sentence.
    pub(crate) lead: Mark,
    pub(crate) links: Vec<ColumnView>,
    pub(crate) rows: Vec<RowView>,
}

/// A link and the number of mutants that it killed.
pub(crate) struct ColumnView {
    pub(crate) name: String,
    /// Number killed, of those that it must kill.
    pub(crate) killed: String,
    /// Number that no other link killed; empty if the others have not all judged these.
    pub(crate) alone: String,
}

/// One mutant.
pub(crate) struct RowView {
    pub(crate) name: String,
    pub(crate) lesson: String,
    /// Command that runs all links on it again.
    pub(crate) command: String,
    /// Result of each link, in the order of the columns.
    pub(crate) cells: Vec<CellView>,
}

/// Result of one link for one mutant.
pub(crate) struct CellView {
    pub(crate) link: &'static str,
    pub(crate) mark: Mark,
    /// Evidence and effort.
    pub(crate) details: Vec<String>,
    /// Path of the counterexample below the report's directory.
    pub(crate) file: Option<String>,
}

impl MatrixView {
    /// Builds two matrices for each system: mutants of its code, and wrong guards of its model.
    pub(crate) fn all(report: &Report) -> Vec<Self> {
        let mut matrices: Vec<(&str, bool, Vec<&MutantResult>)> = Vec::new();
        for in_guards in [false, true] {
            for result in report.mutants_of_links(in_guards) {
                let is_of = |matrix: &&mut (&str, bool, _)| (matrix.0, matrix.1) == (&result.target, in_guards);
                match matrices.iter_mut().find(is_of) {
                    Some((_, _, results)) => results.push(result),
                    None => matrices.push((&result.target, in_guards, vec![result])),
                }
            }
        }
        let matrices = (1..).zip(matrices);
        matrices.map(|(at, (system, in_guards, results))| Self::new(report, at, system, in_guards, &results)).collect()
    }

    fn new(report: &Report, number: usize, system: &str, in_guards: bool, results: &[&MutantResult]) -> Self {
        let judged = |link: &Link| results.iter().any(|result| result.link == *link);
        let links: Vec<_> = Link::OF_CODE.into_iter().filter(judged).collect();
        let mut names: Vec<&str> = Vec::new();
        for result in results {
            if !names.contains(&result.mutant.as_str()) {
                names.push(&result.mutant);
            }
        }
        let of = |name: &str| results.iter().copied().filter(|result| result.mutant == name).collect::<Vec<_>>();
        let (what, title) = if in_guards {
            ("Guard", format!("Mutated guards in the model of {system}"))
        } else {
            ("Mutant", format!("Mutants of the code of {system}"))
        };
        Self {
            title,
            what,
            anchor: format!("matrix-{number}"),
            lead: lead(names.len(), results),
            links: links.iter().map(|&link| ColumnView::new(link, results)).collect(),
            rows: names.iter().map(|&name| RowView::new(report, &of(name), &links)).collect(),
        }
    }
}

impl ColumnView {
    fn new(link: Link, results: &[&MutantResult]) -> Self {
        let of_link = || results.iter().filter(move |result| result.link == link);
        let killed = |result: &&&MutantResult| result.verdict == MutantVerdict::Killed;
        let by_another =
            |name: &str| results.iter().filter(killed).any(|other| other.link != link && other.mutant == name);
        let all = of_link().filter(killed).count();
        let alone: Vec<_> = of_link().filter(killed).filter(|result| !by_another(&result.mutant)).collect();
        let ran = |name: &str, link: Link| results.iter().any(|other| other.link == link && other.mutant == name);
        let is_known = alone.iter().all(|one| results.iter().all(|other| ran(&one.mutant, other.link)));
        let owed = || of_link().filter(|result| !result.property.is_empty());
        let (killed_of_owed, owed) = (owed().filter(killed).count(), owed().count());
        Self {
            name: format::capitalised(link.name()),
            killed: match all - killed_of_owed {
                more if owed == 0 => format!("{more}, none required"),
                0 => format!("{killed_of_owed} of {owed}"),
                more => format!("{killed_of_owed} of {owed}, {more} not required"),
            },
            alone: match alone.len() {
                _ if !is_known => String::new(),
                0 => "none by this link alone".to_owned(),
                alone => format!("{alone} by this link alone"),
            },
        }
    }
}

impl RowView {
    fn new(report: &Report, results: &[&MutantResult], links: &[Link]) -> Self {
        let MutantResult { target, mutant: name, lesson, .. } = results[0];
        let cell =
            |&link: &Link| CellView::new(report, link, results.iter().copied().find(|result| result.link == link));
        Self {
            name: name.clone(),
            lesson: lesson.clone(),
            command: if results[0].guard.is_some() {
                report.mutant_command(results[0])
            } else {
                format!("{} conform {target} --mutant {name}", report.run.program)
            },
            cells: links.iter().map(cell).collect(),
        }
    }
}

impl CellView {
    fn new(report: &Report, link: Link, result: Option<&MutantResult>) -> Self {
        let Some(result) = result else {
            let mark = Mark::new(Tone::Plain, "not run");
            return Self { link: link.name(), mark, details: Vec::new(), file: None };
        };
        let mut details = vec![evidence(result)];
        details
            .extend(result.events.filter(|&events| events > 0).map(|events| format::plural(events, "event", "events")));
        details.extend(result.interleavings.map(|number| {
            let number = format::count(number);
            format!("in {}, interleaving {number}", result.bound)
        }));
        details.push(seeds(&result.seeds));
        details.push(format::duration(result.seconds));
        details.retain(|detail| !detail.is_empty());
        Self { link: link.name(), mark: outcome(result), details, file: report.files.of_mutant(result) }
    }
}

/// Returns the result of a mutant, and whether it was expected.
pub(crate) fn outcome(mutant: &MutantResult) -> Mark {
    match (mutant.verdict, mutant.foreseen) {
        (MutantVerdict::Killed, true) => Mark::new(Tone::Good, "killed"),
        (MutantVerdict::Killed, false) => Mark::new(Tone::Bad, "killed, unexpectedly"),
        (MutantVerdict::Survived, true) => Mark::new(Tone::Expected, "missed, as expected"),
        (MutantVerdict::Survived, false) => Mark::new(Tone::Bad, "survived"),
        (MutantVerdict::WrongEvidence, _) => Mark::new(Tone::Bad, "wrong evidence"),
        (MutantVerdict::Incomplete, _) => Mark::new(Tone::Open, "incomplete"),
    }
}

/// Returns the expected result of a mutant, then what caught it, as clauses.
pub(crate) fn expectation(mutant: &MutantResult) -> String {
    match reported(mutant) {
        Some(reported) => format!("{}; {reported}", expected(mutant)),
        None => expected(mutant),
    }
}

fn expected(mutant: &MutantResult) -> String {
    let link = mutant.link;
    match (mutant.link, mutant.property.as_str()) {
        (Link::Model, "") => "expected the mutant to survive".to_owned(),
        (Link::Model, property) => format!("expected “{property}” to fail"),
        (_, "") if mutant.guard.is_some() => format!("{link} need not catch it"),
        (_, "") => format!("expected {link} to miss it"),
        (_, evidence) => format!("expected {link} to report “{evidence}”"),
    }
}

/// Returns what caught a mutant, as a clause; `None` if nothing did.
pub(crate) fn reported(mutant: &MutantResult) -> Option<String> {
    let by = mutant.by.as_deref()?;
    Some(if mutant.link == Link::Model { format!("“{by}” failed") } else { format!("reported “{by}”") })
}

/// Returns the tone of the worst unexpected result.
pub(super) fn worst_tone<'a>(mutants: impl Iterator<Item = &'a MutantResult>) -> Tone {
    worst(mutants.filter(|mutant| !mutant.foreseen).map(|mutant| outcome(mutant).tone))
}

/// Counts the mutants that a link killed, and the unexpected results.
fn lead(number: usize, results: &[&MutantResult]) -> Mark {
    let killed = |mutant: &MutantResult| mutant.verdict == MutantVerdict::Killed;
    let killed: BTreeSet<_> = results.iter().filter(|result| killed(result)).map(|result| &result.mutant).collect();
    let unexpected = match results.iter().filter(|result| !result.foreseen).count() {
        0 => "all results as expected".to_owned(),
        some => format::plural(some, "unexpected result", "unexpected results"),
    };
    let tone = worst_tone(results.iter().copied());
    Mark::new(tone, format!("{} of {number} killed by at least one link; {unexpected}.", killed.len()))
}

fn evidence(result: &MutantResult) -> String {
    match (result.verdict, result.by.as_deref(), result.property.as_str()) {
        (MutantVerdict::Killed, Some(by), _) => format!("by “{by}”"),
        (MutantVerdict::Killed, None, _) | (_, None, "") => String::new(),
        (_, Some(by), "") => format!("“{by}”, though expected to miss it"),
        (_, Some(by), must) => format!("“{by}” instead of “{must}”"),
        (_, None, must) => format!("expected “{must}”"),
    }
}

/// Returns the number of seeds up to the first kill.
fn seeds(seeds: &[u64]) -> String {
    match (seeds, format::median(seeds), seeds.iter().max()) {
        ([only], ..) => format!("seeds until killed: {}", format::count(*only)),
        (seeds, Some(median), Some(&most)) => {
            format!("seeds until killed: {median} (median of {}), at most {}", seeds.len(), format::count(most))
        }
        _ => String::new(),
    }
}

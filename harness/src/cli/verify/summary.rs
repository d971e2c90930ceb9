//! Summary of the checks that `verify` ran and skipped.

use super::{Work, is_pin_of_test};
use crate::cli::args::Verify;
use crate::cli::depth::Depth;
use crate::cli::output::{GOOD, STRONG, plain};
use crate::cli::session::Session;
use crate::cli::{exit, human, mutants};
use crate::report::format::{self, count, duration, judged, plural};
use proofmark_check::Compared;
use proofmark_check::verdict::{Judgement, PropertyVerdict, Verdict};
use proofmark_conform::links::Link;
use proofmark_conform::outcome::{ConformVerdict, Conformance};
use proofmark_registry::mutants::{MutantResult, MutantVerdict};
use proofmark_vocabulary::Profile;
use std::collections::BTreeSet;
use std::fmt::Write as _;
use textwrap::{WordSeparator, WordSplitter};

/// Shows a model in one line if it is ok at all its `bounds`, whose checks begin at `first`. Its expected
/// failures follow.
pub(super) fn show_model(session: &mut Session<'_>, first: usize, bounds: usize) {
    let judgements: Vec<_> = session.report.checks[first..].iter().map(|check| &check.judgement).collect();
    if judgements.iter().filter(|judgement| judgement.verdict == Verdict::Ok).count() == bounds {
        let line = format!(
            "{GOOD}{:10}{GOOD:#}  the model {}: {} states, {}, {}",
            "ok",
            judgements[0].model,
            count(judgements.iter().map(|judgement| judgement.distinct).sum()),
            plural(bounds, "bound", "bounds"),
            duration(judgements.iter().map(|judgement| judgement.seconds).sum()),
        );
        for line in std::iter::once(line).chain(expected_failures(&judgements)) {
            session.out.line(line);
        }
    }
}

/// Returns the lines that name each expected failure once, with the actions of its counterexample if they are few.
fn expected_failures(judgements: &[&Judgement]) -> Vec<String> {
    const MAX_STEPS: usize = 5;

    let mut shown = BTreeSet::new();
    let mut lines = Vec::new();
    for property in judgements.iter().flat_map(|judgement| &judgement.properties) {
        if property.verdict != PropertyVerdict::Expected || !shown.insert(&property.name) {
            continue;
        }
        lines.push(human::expected_failure(property));

        let behaviour = property.counterexample.as_ref().map(|kept| &kept.behaviour);
        let Some(behaviour) = behaviour.filter(|behaviour| behaviour.steps.len() <= MAX_STEPS) else { continue };
        for (index, step) in behaviour.steps.iter().enumerate() {
            lines.extend(step.action.as_deref().map(|action| format!("{index:15}  {}", plain(action))));
        }
        match behaviour.back_to {
            Some(start) if start + 1 == behaviour.steps.len() => {
                lines.push(format!("{:14}then nothing happens any more", ""));
            }
            Some(start) => lines.push(format!("{:14}then back to step {start}, for ever", "")),
            None => {}
        }
    }
    lines
}

/// Shows the summary of a run that ends with `code`.
pub(super) fn show(session: &mut Session<'_>, args: &Verify, work: &Work<'_>, code: u8) {
    let is_quick = args.profile == Depth::Quick;
    let judgements: Vec<_> = session.report.checks.iter().map(|check| &check.judgement).collect();
    let models: Vec<_> = judgements.chunk_by(|one, other| one.model == other.model).collect();
    let mut lines = if args.mutant.is_empty() { Vec::new() } else { kills(&session.report.mutants) };
    lines.push(String::new());
    lines.push(format!(
        "{STRONG}{}{STRONG:#}: {} at {}, {} distinct states, in {}",
        if code == exit::OK { "verified" } else { "checked" },
        plural(models.len(), "model", "models"),
        plural(judgements.len(), "bound", "bounds"),
        count(judgements.iter().map(|judgement| judgement.distinct).sum()),
        duration(session.seconds()),
    ));
    if !is_quick {
        lines.extend(bounds(&models));
    }
    let verdicts = judgements.iter().flat_map(|judgement| &judgement.properties).map(|property| property.verdict);
    lines.push(properties(&verdicts.collect::<Vec<_>>(), &session.program));
    if !is_quick {
        lines.push(compared(&session.compared));
        lines.extend(session.report.conformances.iter().filter_map(|found| conforms(found, work)));
    }
    let (planted, tried) = (work.mutants.planted(), mutants::tried(&session.report.mutants));
    let missing =
        if tried < planted { format!("; {} not planted", count((planted - tried) as u64)) } else { String::new() };
    let killed = mutants::killed(&session.report.mutants);
    lines.push(format!("mutants: {killed} killed of {} planted{missing}", tried.min(planted)));
    if !work.pinned.is_empty() {
        let pinned = plural(work.pinned.len(), "pinned counterexample", "pinned counterexamples");
        lines.push(match work.pinned.iter().filter(|file| is_pin_of_test(file)).count() {
            0 => format!("corpus: {pinned}"),
            not_run => format!("corpus: {pinned}, {not_run} not run"),
        });
    }
    let left_out = left_out(args, work);
    if !left_out.is_empty() {
        lines.push(fill("left out: ", &left_out.join("; "), "  "));
    }
    for line in lines {
        session.out.line(line);
    }
}

/// Returns a line for each mutant that was killed, with the property or the links that did it.
fn kills(results: &[MutantResult]) -> Vec<String> {
    let same_mutant = |one: &MutantResult, other: &MutantResult| mutants::name(one) == mutants::name(other);
    let line = |results: &[MutantResult]| {
        let killers: Vec<_> = results.iter().filter(|result| result.verdict == MutantVerdict::Killed).collect();
        let MutantResult { mutant, target, link, by, .. } = killers.first()?;
        let how = if *link == Link::Model {
            format!("the model {target}, by {}", plain(by.as_deref().unwrap_or_default()))
        } else {
            let links: Vec<_> = killers.iter().map(|result| result.link.name()).collect();
            format!("the code of {target}, by {}", links.join(", "))
        };
        Some(format!("{GOOD}{:10}{GOOD:#}  {mutant} in {how}", "killed"))
    };
    results
        .chunk_by(same_mutant)
        .filter(|results| results.iter().all(|result| result.foreseen))
        .filter_map(line)
        .collect()
}

/// Returns the bounds of each model, with their verdicts unless they are ok.
fn bounds(models: &[&[&Judgement]]) -> Vec<String> {
    let width = models.iter().map(|of_model| of_model[0].model.len()).max().unwrap_or(0);
    let bound = |judgement: &&Judgement| match judgement.verdict {
        Verdict::Ok => judgement.bound.clone(),
        other => format!("{} ({})", judgement.bound, format::verdict(other)),
    };
    let line = |of_model: &&[&Judgement]| {
        let bounds: Vec<_> = of_model.iter().map(bound).collect();
        fill(&format!("  {:width$}  ", of_model[0].model), &bounds.join(", "), &" ".repeat(width + 4))
    };
    models.iter().map(line).collect()
}

/// Returns the line that counts the properties by their verdicts.
fn properties(verdicts: &[PropertyVerdict], program: &str) -> String {
    let (mut holds, mut expected, mut failed, mut undecided) = (0, 0, 0, 0);
    for verdict in verdicts {
        match verdict {
            PropertyVerdict::Holds => holds += 1,
            PropertyVerdict::Expected => expected += 1,
            PropertyVerdict::Unknown => undecided += 1,
            _ => failed += 1,
        }
    }

    let mut line = format!("properties: {} hold", count(holds));
    if expected > 0 {
        let _ = write!(line, ", {expected} fail as expected (`{program} replay ID` shows one)");
    }
    if failed > 0 {
        let _ = write!(line, ", {failed} do not pass");
    }
    if undecided > 0 {
        let _ = write!(line, ", {undecided} undecided");
    }
    line
}

/// Returns in how many searches all states were compared with `==`, and in how many a sample.
pub(in crate::cli) fn compared(searches: &[Compared]) -> String {
    let kinds = [(Compared::All, "all"), (Compared::Sample, "a sample"), (Compared::None, "none")];
    let parts = kinds.into_iter().filter_map(|(kind, words)| {
        let number = searches.iter().filter(|&&search| search == kind).count();
        (number > 0).then(|| format!("{words} in {}", plural(number, "search", "searches")))
    });
    let parts: Vec<_> = parts.collect();
    let advice = if searches.contains(&Compared::Sample) { "; --exact compares all" } else { "" };
    format!("states compared with ==: {}{advice}", if parts.is_empty() { "none".to_owned() } else { parts.join(", ") })
}

/// Returns the line for a link that conforms, with the name of the model if the system has another.
fn conforms(found: &Conformance, work: &Work<'_>) -> Option<String> {
    let Conformance { system, link, verdict, steps, .. } = found;
    if *verdict != ConformVerdict::Ok {
        return None;
    }

    let planned = work.systems.iter().find(|planned| planned.system.name == system);
    let model = match planned.map(|planned| planned.system.links.model()) {
        Some(model) if model != system => format!("the model {model}"),
        _ => "its model".to_owned(),
    };
    Some(format!("code: {system} conforms to {model}: {link}, {}", judged(*link, *steps)))
}

/// Lists the checks of the selected models and systems that the options have excluded.
pub(super) fn left_out(args: &Verify, work: &Work<'_>) -> Vec<String> {
    let systems = || work.systems.iter().map(|planned| planned.system);
    let models = work.cases.chunk_by(|(one, _), (other, _)| one.name == other.name).map(|of_model| of_model[0].0);
    let rows = models.chain(systems().map(|system| &system.cluster));
    let bounds = rows.map(|row| Depth::Ci.bounds(row).count().saturating_sub(args.profile.bounds(row).count())).sum();
    let cases = systems().map(|system| {
        let cases: Vec<_> = system.cases().into_iter().filter(|case| case.profile == Profile::Ci).collect();
        cases.len() - args.profile.cases(cases).len()
    });
    let numbers = [
        (bounds, "larger bound", "larger bounds"),
        (cases.sum(), "longer interleaving test", "longer interleaving tests"),
        (work.other_mutants, "mutant", "mutants"),
        (work.other_pinned, "pinned counterexample of another model", "pinned counterexamples of other models"),
    ];
    let numbers = numbers.into_iter().filter(|(number, ..)| *number > 0);
    let mut parts: Vec<_> = numbers.map(|(number, one, many)| plural(number, one, many)).collect();
    if !work.systems.is_empty() && args.profile == Depth::Quick {
        parts.push(format!("{} seeds of each system", Depth::Ci.seeds() - Depth::Quick.seeds()));
        parts.push("the check that every action and fault occurs".to_owned());
    }
    if !work.systems.is_empty() && args.skips_misses() {
        parts.push("the links that are expected to miss a mutant".to_owned());
    }
    parts
}

/// Breaks a text into lines, at spaces only.
fn fill(first_indent: &str, text: &str, indent: &str) -> String {
    let lines = textwrap::Options::new(WIDTH)
        .word_separator(WordSeparator::AsciiSpace)
        .word_splitter(WordSplitter::NoHyphenation)
        .initial_indent(first_indent)
        .subsequent_indent(indent);
    textwrap::fill(text, lines)
}

/// Width of lists, in columns.
const WIDTH: usize = 100;

#[cfg(test)]
mod tests {
    use super::properties;
    use proofmark_check::verdict::PropertyVerdict::{Holds, Unknown, Unmet, Violated};

    #[test]
    fn undecided_properties_are_not_counted_as_failures() {
        assert_eq!(properties(&[Holds, Holds, Unknown], "proofmark"), "properties: 2 hold, 1 undecided");
        assert_eq!(
            properties(&[Holds, Holds, Violated, Unmet, Unknown], "proofmark"),
            "properties: 2 hold, 2 do not pass, 1 undecided"
        );
    }
}

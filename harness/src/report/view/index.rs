//! The index of a report: a row for each system and each other model, which links to a page of its own.

use super::{Mark, PageView, matrix, worst, worst_first};
use crate::report::{Checked, Report, Reservation, Tone, format};
use proofmark_check::verdict::Verdict;
use proofmark_conform::links::Link;
use proofmark_conform::outcome::ConformVerdict;
use proofmark_registry::mutants::{MutantResult, MutantVerdict};
use std::collections::BTreeSet;

/// A system with its model, or a model alone.
pub(crate) struct Part {
    pub(crate) system: Option<String>,
    /// `None` for a system whose model is not known, such as a service.
    pub(crate) model: Option<String>,
    /// File name of its page.
    pub(crate) file: String,
    /// Its share of the results.
    pub(crate) report: Report,
}

impl Part {
    /// Splits a report, failures first.
    pub(crate) fn all(report: &Report) -> Vec<Self> {
        let of_code = report.mutants.iter().filter(|mutant| mutant.link != Link::Model).map(|mutant| &mutant.target);
        let systems = report.conformances.iter().map(|found| &found.system).chain(of_code);
        let checked = report.checks.iter().map(|check| &check.judgement.model);
        let mut parts: Vec<Self> = Vec::new();
        for system in systems {
            if parts.iter().all(|part| part.system.as_ref() != Some(system)) {
                let model = report.models.get(system).map(String::as_str);
                parts.push(Self::new(report, Some(system), model, &parts));
            }
        }
        for model in checked.chain(report.mutants_of_models().map(|mutant| &mutant.target)) {
            if parts.iter().all(|part| part.model.as_ref() != Some(model)) {
                parts.push(Self::new(report, None, Some(model), &parts));
            }
        }
        worst_first(&mut parts, |part| worst(part.cells().iter().flatten().map(|mark| mark.tone)));
        parts
    }

    fn new(whole: &Report, system: Option<&str>, model: Option<&str>, earlier: &[Self]) -> Self {
        let checks = whole.checks.iter().filter(|check| Some(check.judgement.model.as_str()) == model);
        let conformances = whole.conformances.iter().filter(|found| Some(found.system.as_str()) == system);
        let is_own = |mutant: &&MutantResult| {
            Some(mutant.target.as_str()) == if mutant.link == Link::Model { model } else { system }
        };
        let is_concerned = |reservation: &&Reservation| {
            let subject = reservation.subject.as_deref();
            subject.is_none() || subject == system || subject == model
        };
        let report = Report {
            run: whole.run.clone(),
            checks: checks.cloned().collect(),
            conformances: conformances.cloned().collect(),
            mutants: whole.mutants.iter().filter(is_own).cloned().collect(),
            // A page needs to know only which counterexamples have pages.
            pages: whole.pages.keys().map(|id| (id.clone(), String::new())).collect(),
            files: whole.files.clone(),
            suites: whole.suites.clone(),
            drivers: whole.drivers.clone(),
            gaps: whole.gaps.clone(),
            left_out: whole.left_out.clone(),
            reservations: whole.reservations.iter().filter(is_concerned).cloned().collect(),
            ..Report::default()
        };
        let kind = if system.is_some() { "system" } else { "model" };
        let name = system.or(model).unwrap_or_default().chars().take(MAX_NAME);
        let name: String = name.map(|c| if c.is_ascii_alphanumeric() { c.to_ascii_lowercase() } else { '-' }).collect();
        let mut file = format!("{kind}-{name}.html");
        if earlier.iter().any(|part| part.file == file) {
            file = format!("{kind}-{name}.{}.html", earlier.len());
        }
        Self { system: system.map(ToOwned::to_owned), model: model.map(ToOwned::to_owned), file, report }
    }

    /// Returns the name of the system, or else of the model.
    pub(crate) fn name(&self) -> &str {
        self.system.as_deref().or(self.model.as_deref()).unwrap_or_default()
    }

    /// Returns the results in its row; `None` stands for checks that were not run.
    pub(crate) fn cells(&self) -> Vec<Option<Mark>> {
        let links = self.system.is_some().then(|| mark_of_links(&self.report));
        [Some(mark_of_checks(&self.report)), links, Some(self.mutants())].into_iter().flatten().collect()
    }

    /// Summarises the mutants of the model and of the code.
    fn mutants(&self) -> Option<Mark> {
        let results = &self.report.mutants;
        let count = |is_counted: fn(&MutantResult) -> bool| {
            let counted = results.iter().filter(|result| is_counted(result));
            counted.map(|result| (result.link == Link::Model, &result.mutant)).collect::<BTreeSet<_>>().len()
        };
        let (killed, all) = (count(|result| result.verdict == MutantVerdict::Killed), count(|_| true));
        let words = match count(|result| !result.foreseen) {
            0 => format!("{killed} of {all} killed"),
            some => format!("{killed} of {all} killed; {some} not as expected"),
        };
        (all > 0).then(|| Mark::new(matrix::worst_tone(results.iter()), words))
    }
}

impl PageView {
    /// Returns the view of the index: the conclusion and all that went wrong. Its table replaces the other details.
    pub(crate) fn of_index(report: &Report) -> Self {
        let mut view = Self::new(report);
        view.models.clear();
        view.systems.clear();
        view.mutants.clear();
        view.matrices.clear();
        view.link_commands.clear();
        view.kinds.clear();
        view
    }
}

/// Summarises the checks of the model.
pub(super) fn mark_of_checks(report: &Report) -> Option<Mark> {
    let checks = &report.checks;
    let bounds = format::plural(checks.len(), "bound", "bounds");
    let states = format::count(checks.iter().map(|check| check.judgement.distinct).sum());
    let count = |verdict| checks.iter().filter(|check| check.judgement.verdict == verdict).count();
    let failures = [
        (Tone::Bad, "violated", count(Verdict::Violated)),
        (Tone::Bad, "counts differ", checks.iter().filter_map(Checked::other_recorded_counts).count()),
        (Tone::Open, "incomplete", count(Verdict::Incomplete)),
        (Tone::Void, "vacuous", count(Verdict::Vacuous)),
    ];
    Some(match failures.into_iter().find(|&(.., number)| number > 0) {
        Some((tone, word, number)) => Mark::new(tone, format!("{word} at {number} of {bounds}")),
        None if checks.is_empty() => return None,
        None => Mark::new(Tone::Good, format!("ok: {bounds}, {states} states")),
    })
}

/// Summarises the checks of the code: the worst verdict, and the links that have it.
pub(super) fn mark_of_links(report: &Report) -> Option<Mark> {
    use ConformVerdict::{Diverged, Incomplete, Ok, Vacuous, Violated};
    [Violated, Diverged, Incomplete, Vacuous, Ok].into_iter().find_map(|verdict| {
        let results = report.conformances.iter().filter(|found| found.verdict == verdict);
        let links: BTreeSet<_> = results.map(|found| found.link).collect();
        let links = links.into_iter().map(Link::name).collect::<Vec<_>>().join(", ");
        (!links.is_empty()).then(|| Mark::new(verdict.into(), format!("{}: {links}", format::conformance(verdict))))
    })
}

/// Maximum number of characters of a name in a file name.
const MAX_NAME: usize = 80;

//! The summary at the top of a page, and the order of its results.

use super::{CheckView, Mark, PageView, index, matrix, worst, worst_first};
use crate::report::{Report, format};

/// Links to the results and the counterexamples of a page, the worst first.
#[derive(Default)]
pub(crate) struct Summary {
    pub(crate) results: Vec<ResultRow>,
    pub(crate) counterexamples: Vec<CounterexampleRow>,
}

/// The verdict on a section, or on one list of mutants.
pub(crate) struct ResultRow {
    section: Section,
    pub(crate) title: String,
    pub(crate) anchor: String,
    pub(crate) mark: Mark,
}

/// A section of a page.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Section {
    Models,
    Code,
    Mutants,
}

/// A counterexample of a model or of code.
pub(crate) struct CounterexampleRow {
    pub(crate) property: String,
    /// The model and bound, or the system and link.
    pub(crate) check: String,
    pub(crate) mark: Mark,
    /// Number of steps or events, with its unit; empty if unknown.
    pub(crate) length: String,
    /// URL of its place in the report.
    pub(crate) url: String,
    /// Page that shows it step by step; empty if there is none.
    pub(crate) page: String,
}

impl Summary {
    pub(crate) fn new(report: &Report, view: &PageView) -> Self {
        let mut summary = Self::default();
        if let Some(mark) = index::mark_of_checks(report) {
            let title = if view.models.len() == 1 { "Checks of the model" } else { "Checks of the models" };
            summary.add_result(Section::Models, title, "models", mark);
        }
        if let Some(mark) = index::mark_of_links(report) {
            summary.add_result(Section::Code, "Checks of the code", "code", mark);
        }
        if !view.mutants.is_empty() {
            let mark = Mark::new(matrix::worst_tone(report.mutants_of_models()), &view.mutants_lead);
            summary.add_result(Section::Mutants, "Mutants of models", "model-mutants", mark);
        }
        for matrix in &view.matrices {
            summary.add_result(Section::Mutants, &matrix.title, &matrix.anchor, matrix.lead.clone());
        }
        worst_first(&mut summary.results, |row| row.mark.tone);

        summary.add_counterexamples(view, "");
        summary
    }

    fn add_result(&mut self, section: Section, title: &str, anchor: &str, mark: Mark) {
        self.results.push(ResultRow { section, title: title.to_owned(), anchor: anchor.to_owned(), mark });
    }

    /// Adds the counterexamples of the page in `file`, which is empty for the summary's own page.
    pub(crate) fn add_counterexamples(&mut self, view: &PageView, file: &str) {
        // Systems that share a model each have its checks on their pages.
        let earlier = self.counterexamples.len();
        for check in view.models.iter().flat_map(|model| &model.checks) {
            if self.counterexamples[..earlier].iter().any(|row| row.check == check.title) {
                continue;
            }
            for behaviour in &check.behaviours {
                self.counterexamples.push(CounterexampleRow {
                    property: behaviour.property.clone(),
                    check: check.title.clone(),
                    mark: behaviour.mark.clone(),
                    length: format::plural(behaviour.steps.len().saturating_sub(1), "step", "steps"),
                    url: format!("{file}#{}", behaviour.anchor),
                    page: behaviour.page.clone(),
                });
            }
        }

        for link in view.systems.iter().flat_map(|system| &system.links) {
            let Some(divergence) = &link.divergence else { continue };
            self.counterexamples.push(CounterexampleRow {
                property: divergence.property.clone(),
                check: link.in_full.clone(),
                mark: link.mark.clone(),
                length: match divergence.events {
                    0 => String::new(),
                    events => format::plural(events, "event", "events"),
                },
                url: format!("{file}#{}", divergence.anchor),
                page: divergence.page.clone(),
            });
        }
        worst_first(&mut self.counterexamples, |row| row.mark.tone);
    }

    /// Returns the counterexamples that fail the run, then those that their bounds expect. No group is empty.
    pub(crate) fn groups(&self) -> Vec<(&'static str, &[CounterexampleRow])> {
        let failures = self.counterexamples.partition_point(|row| row.mark.is_failure());
        let (unexpected, expected) = self.counterexamples.split_at(failures);
        let mut groups = vec![("Failures", unexpected), ("Expected failures", expected)];
        groups.retain(|(_, rows)| !rows.is_empty());
        groups
    }

    /// Returns whether the summary's own page may embed pictures. The index has none.
    pub(crate) fn has_pictures(&self) -> bool {
        !self.results.is_empty() && self.counterexamples.iter().any(|row| !row.page.is_empty())
    }

    /// Returns the sections of the page, each with the anchor of its worst result.
    pub(crate) fn sections(&self) -> Vec<(Section, &str)> {
        let mut sections = Vec::new();
        for row in &self.results {
            if sections.iter().all(|&(section, _)| section != row.section) {
                sections.push((row.section, row.anchor.as_str()));
            }
        }
        sections
    }
}

impl PageView {
    /// Moves failures to the front of each list. Anchors keep the order of the run.
    pub(crate) fn with_failures_first(mut self) -> Self {
        for model in &mut self.models {
            for check in &mut model.checks {
                worst_first(&mut check.properties, |property| property.mark.tone);
                worst_first(&mut check.behaviours, |behaviour| behaviour.mark.tone);
            }
            worst_first(&mut model.checks, CheckView::worst_tone);
        }
        worst_first(&mut self.models, |model| worst(model.checks.iter().map(CheckView::worst_tone)));
        worst_first(&mut self.systems, |system| worst(system.links.iter().map(|link| link.mark.tone)));

        worst_first(&mut self.mutants, |mutant| mutant.mark.tone);
        for matrix in &mut self.matrices {
            worst_first(&mut matrix.rows, |row| worst(row.cells.iter().map(|cell| cell.mark.tone)));
        }
        worst_first(&mut self.matrices, |matrix| matrix.lead.tone);
        self
    }
}

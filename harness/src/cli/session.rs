//! State of one run of the program, which all commands share.

mod reports;

use super::args::{Comparison, Format, GlobalArgs};
use super::human::Extra;
use super::output::{BAD, DOUBT, Output, note, plain};
use super::watch::Watcher;
use super::{Failure, exit, gaps, guarded, human, interrupt, panics, report_failure};
use crate::report::{Checked, Report, WriteError, format};
use proofmark_check::verdict::{Judgement, Verdict};
use proofmark_check::{Compared, Options};
use proofmark_conform::gaps::Accepted;
use proofmark_conform::interleave::CaseResult;
use proofmark_explore::view::RunView;
use proofmark_registry::store::{self, Store};
use proofmark_registry::{Case, InputError, ModelEntry, Registry};
use proofmark_vocabulary::Counts;
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::{Instant, SystemTime};

/// One run.
pub(super) struct Session<'a> {
    pub(super) registry: &'a Arc<Registry>,
    pub(super) global: GlobalArgs,
    pub(super) out: Output,
    /// The name by which the program was called.
    pub(super) program: String,
    /// The command line, as it was typed.
    command: String,
    started: SystemTime,
    clock: Instant,
    pub(super) store: Store,
    /// Whether the user was warned that counterexamples cannot be stored.
    warned_not_stored: bool,
    /// Whether an output that was asked for could not be written.
    lost: bool,
    /// The worst exit code of the parts that failed while the run continued.
    failed: u8,
    /// The results so far.
    pub(super) report: Report,
    /// The counterexamples of this run by their IDs, for the report's directory.
    failures: BTreeMap<String, store::Saved>,
    /// The failed runs of drivers, by their IDs.
    pub(super) failed_runs: BTreeMap<String, RunView>,
    /// Whether a driver has passed although its tour, or the check of its model, was cut short.
    pub(super) has_sample: bool,
    /// Requested work that was not done.
    undone: Option<String>,
    /// Limits that applied to every check.
    pub(super) limits: Vec<String>,
    /// The options that select properties.
    pub(super) selection: Vec<String>,
    /// The way in which searches tell states apart.
    pub(super) comparison: Comparison,
    /// The states that each search has compared.
    pub(super) compared: Vec<Compared>,
    /// Number of searches that have found other counts than the recorded ones.
    other_counts: usize,
}

impl<'a> Session<'a> {
    pub(super) fn new(registry: &'a Arc<Registry>, global: GlobalArgs, program: &str, command: String) -> Self {
        Self {
            registry,
            out: Output::new(global.color),
            global,
            program: program.to_owned(),
            command,
            started: SystemTime::now(),
            clock: Instant::now(),
            store: Store::within(Path::new("")),
            warned_not_stored: false,
            lost: false,
            failed: exit::OK,
            report: Report::default(),
            failures: BTreeMap::new(),
            failed_runs: BTreeMap::new(),
            has_sample: false,
            undone: None,
            limits: Vec::new(),
            selection: Vec::new(),
            comparison: Comparison::default(),
            compared: Vec::new(),
            other_counts: 0,
        }
    }

    pub(super) fn json(&self) -> bool {
        self.global.format == Format::Json
    }

    /// Returns whether the output is text with all details.
    pub(super) fn is_verbose(&self) -> bool {
        !self.json() && !self.global.quiet
    }

    pub(super) fn seconds(&self) -> f64 {
        self.clock.elapsed().as_secs_f64()
    }

    /// Calls a user's code like [`guarded`], and shows its progress under a label meanwhile.
    pub(super) fn watch<T>(&self, label: &str, doing: &str, call: impl FnOnce(&Watcher) -> T) -> Result<T, Failure> {
        let watcher = self.watcher(label.to_owned());
        guarded(&format!("{doing} {label}"), || call(&watcher))
    }

    /// Someone to watch a search of that name.
    pub(super) fn watcher(&self, label: String) -> Watcher {
        Watcher::new(label, self.global.quiet, None)
    }

    /// Prints a value as a line of JSON.
    pub(super) fn json_line(&mut self, value: &impl serde::Serialize) -> Result<(), Failure> {
        let line = serde_json::to_string(value).map_err(|error| Failure::Internal(error.to_string()))?;
        self.out.line(line);
        Ok(())
    }

    /// Returns a model at a bound. If the model panics while it is built, reports that and returns `None`.
    pub(super) fn case(
        &mut self,
        row: &ModelEntry,
        bound: Option<&str>,
        set: &[(String, String)],
        mutant: Option<&str>,
    ) -> Result<Option<Case>, InputError> {
        let made = panics::catch(|| row.case(bound, set, mutant)).map_err(Failure::Internal);
        self.attempt(made).transpose()
    }

    /// Checks a case, keeps its counterexamples and remembers it for the report. The caller prints the verdict, and this
    /// warns if the model's `Hash` omits anything, or its symmetry is wrong.
    ///
    /// A gap that is not `accepted` makes the check incomplete. With `None`, the caller judges the gaps.
    pub(super) fn check(
        &mut self,
        row: &ModelEntry,
        case: &Case,
        options: &Options,
        accepted: Option<&Accepted>,
    ) -> Result<(Judgement, Extra), Failure> {
        let options = self.comparison.apply_to(options.clone());
        let (judgement, extra) =
            self.run_check(row, case, accepted, |watcher| Ok((case.check(&options, watcher)?, Extra::default())))?;
        warn_about_comparison(&judgement);
        Ok((judgement, extra))
    }

    /// Checks a case like [`Self::check`], by another method.
    pub(super) fn run_check(
        &mut self,
        row: &ModelEntry,
        case: &Case,
        accepted: Option<&Accepted>,
        check: impl FnOnce(&Watcher) -> Result<(Judgement, Extra), String>,
    ) -> Result<(Judgement, Extra), Failure> {
        let label = format!("{} at {}", case.model, case.bound.name);
        let watcher = Watcher::new(label.clone(), self.global.quiet, Some(case.bound.expected));
        let checked = guarded(&format!("checking {label}"), move || check(&watcher))?;
        let (mut judgement, mut extra) = checked.map_err(|refused| Failure::Usage(format!("{label}: {refused}")))?;
        if let Some(accepted) = accepted {
            extra.remarks.extend(gaps::judge(&mut judgement, case, accepted));
        }
        for (id, saved) in store::counterexamples(&judgement) {
            self.keep_one(&id, &saved);
        }
        self.compared.push(judgement.comparison.compared);
        if judgement.verdict == Verdict::Ok {
            // A bound implies its boundary, so only the full result mentions that.
            let boundary = format::boundary_reservation(&judgement);
            let clauses = human::all_reservations(&judgement);
            for clause in clauses.into_iter().filter(|clause| Some(clause) != boundary.as_ref()) {
                self.report.add_reservation_about(row.target.0, format!("in {label}: {clause}"));
            }
        }
        let mut purpose = case.bound.about.to_owned();
        if judgement.comparison.has_warning() {
            purpose = format!("{}. Note: {}.", purpose.trim_end_matches('.'), judgement.comparison);
        }
        if let Some(remark) = judgement.traversal.remark() {
            purpose = format!("{}. Note: {remark}.", purpose.trim_end_matches('.'));
        }
        extra.skipped = case.skipped().to_vec();
        if !extra.skipped.is_empty() {
            let skipped: Vec<_> = extra.skipped.iter().map(|name| format!("“{name}”")).collect();
            purpose = format!("{}. Skipped: {}.", purpose.trim_end_matches('.'), format::all_of(&skipped));
        }
        let checked = Checked {
            judgement: judgement.clone(),
            about: row.about.to_owned(),
            purpose,
            constants: case.bound.constants.iter().map(|(name, value)| ((*name).to_owned(), value.clone())).collect(),
            recorded: case.bound.counts,
        };
        if let Some(Counts { generated, distinct, depth }) = checked.other_recorded_counts() {
            self.other_counts += 1;
            note(format_args!(
                "warning: {label}: the state counts differ from the recorded ones: {} distinct, {} generated, depth {}",
                format::count(distinct),
                format::count(generated),
                format::count(depth)
            ));
        }
        self.report.checks.push(checked);
        Ok((judgement, extra))
    }

    /// Explores a cluster and keeps its counterexamples. It is a link's, and not among the checks of models.
    pub(super) fn explore(&mut self, row: &ModelEntry, case: &Case, options: &Options) -> Result<Judgement, Failure> {
        let (judgement, _) = self.check(row, case, options, None)?;
        self.report.checks.pop();
        Ok(judgement)
    }

    /// Keeps a counterexample. A directory in which nothing can be kept costs the replay and not the verdict.
    pub(super) fn keep_one(&mut self, id: &str, saved: &store::Saved) {
        self.failures.insert(id.to_owned(), saved.clone());
        if let Err(error) = self.store.keep_one(id, saved)
            && !std::mem::replace(&mut self.warned_not_stored, true)
        {
            note(format_args!("warning: counterexamples cannot be stored, so `replay` will not find them: {error}"));
        }
        if let Some(directory) = &self.global.itf
            && let Err(error) = store::write_itf(directory, id, saved)
        {
            self.lose(&error);
        }
    }

    /// Returns whether a number of states or interleavings differs from the recorded one.
    pub(super) fn has_other_counts(&self) -> bool {
        let mut cases = self.report.conformances.iter().flat_map(|found| &found.cases);
        self.other_counts > 0 || cases.any(CaseResult::differs_from_record)
    }

    /// Shows a judgement in one line, and any violation with the command that reproduces it.
    pub(super) fn show_briefly(&mut self, judgement: &Judgement, width: usize, case: &Case) {
        let flag = self.comparison.flag().map_or_default(|flag| format!(" {flag}"));
        let again = format!("{} {}{flag}", self.program, human::again(case));
        human::brief(&mut self.out, &self.program, judgement, width, &again);
    }

    /// Reports the work that was skipped because the user or the time limit stopped the run.
    pub(super) fn stopped(&mut self, undone: String) {
        let why = if interrupt::by_user() { "interrupted" } else { "time limit reached" };
        note(format_args!("{why}: {undone}"));
        self.leave_undone(undone);
    }

    /// Records a failure that is not the result of a check, so that no report calls the run a success.
    pub(super) fn leave_undone(&mut self, what: String) {
        self.undone = Some(match self.undone.take() {
            Some(earlier) => format!("{earlier}; {what}"),
            None => what,
        });
    }

    /// Returns the value of a part of the run. An error is reported and remembered, and the run continues: a failure in
    /// one model, system or mutant says nothing of the others.
    pub(super) fn attempt<T>(&mut self, tried: Result<T, Failure>) -> Option<T> {
        match tried {
            Ok(done) => Some(done),
            Err(failure) => {
                self.fail(&failure);
                self.leave_undone(match failure {
                    Failure::Usage(message) | Failure::Lost(message) => message,
                    Failure::Internal(message) => format!("an internal error {message}"),
                });
                None
            }
        }
    }

    /// Prints a failure, and keeps its exit code.
    pub(super) fn fail(&mut self, failure: &Failure) {
        self.failed = exit::worse(self.failed, report_failure(failure));
    }

    /// Returns the worse of `code` and the exit codes of failed parts.
    pub(super) fn with_failures(&self, code: u8) -> u8 {
        exit::worse(code, self.failed)
    }

    /// Prints a judgement in full, and a hint if a mutant survived it.
    pub(super) fn show(&mut self, judgement: &Judgement, extra: &Extra, survival: Option<&str>) -> Result<(), Failure> {
        #[derive(serde::Serialize)]
        struct Line<'a> {
            #[serde(flatten)]
            judgement: &'a Judgement,
            #[serde(skip_serializing_if = "<[_]>::is_empty")]
            skipped_properties: &'a [&'a str],
            #[serde(skip_serializing_if = "Vec::is_empty")]
            reservations: Vec<String>,
            #[serde(flatten)]
            extra: &'a serde_json::Map<String, serde_json::Value>,
        }
        if let Some(clause) = format::boundary_reservation(judgement) {
            self.report.add_reservation_about(&judgement.model, format!("in {}: {clause}", human::title(judgement)));
        }
        if self.json() {
            let reservations = human::all_reservations(judgement);
            let line = Line { judgement, skipped_properties: &extra.skipped, reservations, extra: &extra.json };
            return self.json_line(&line);
        }
        if self.global.quiet {
            human::quiet(&mut self.out, judgement, extra);
        } else {
            human::block(&mut self.out, &self.program, judgement, extra);
        }
        if let Some(survival) = survival {
            self.out.line(format_args!("  {DOUBT}{survival}{DOUBT:#}"));
        }
        Ok(())
    }

    /// An output that was asked for could not be written: the run fails, whatever it found.
    pub(super) fn lose(&mut self, error: &WriteError) {
        self.lost = true;
        note(format_args!("{BAD}error{BAD:#}: {error}"));
    }

    /// Returns the final exit code, which is an error if requested output was lost.
    pub(super) fn ended(&self, code: u8) -> u8 {
        if self.lost || self.out.failed() { exit::worse(code, exit::INTERNAL) } else { code }
    }
}

/// Warns if the model's `Hash` omits anything, or its symmetry is wrong.
pub(super) fn warn_about_comparison(judgement: &Judgement) {
    let comparison = &judgement.comparison;
    if comparison.has_warning() {
        let lines: Vec<_> = comparison.lines().iter().map(|line| plain(line)).collect();
        note(format_args!("warning: {}: {}", human::title(judgement), lines.join("\n  ")));
    }
}

//! State of one run of the program, which all commands share.

use super::args::{Format, GlobalArgs};
use super::human::Extra;
use super::output::{BAD, DOUBT, Output, note, plain};
use super::watch::Watcher;
use super::{Failure, exit, help, human, interrupt, panics, report_failure};
use proofmark_check::state_text::is_of_actors;
use proofmark_check::verdict::{Judgement, Verdict};
use proofmark_check::{Compared, Comparison, Options, Settings, Traversal, Undecided};
use proofmark_conform::interleave::CaseResult;
use proofmark_conform::outcome::Conformance;
use proofmark_explore::ExplorerState;
use proofmark_explore::view::{RunView, StartView};
use proofmark_registry::internal::driver;
use proofmark_registry::mutants::MutantResult;
use proofmark_registry::replay::load;
use proofmark_registry::store::{self, Store};
use proofmark_registry::{Case, InputError, ModelEntry, Registry, labels};
use proofmark_report::histories::HistoryReport;
use proofmark_report::html::Diagrams;
use proofmark_report::{self as report, Checked, Machine, Report, Reservations, Run, WriteError, format};
use proofmark_vocabulary::Counts;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Instant, SystemTime};

/// One run.
#[expect(clippy::struct_excessive_bools, reason = "each is an independent fact about the run")]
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
    checks: Vec<Checked>,
    conformances: Vec<Conformance>,
    mutants: Vec<MutantResult>,
    /// The failed runs of drivers, by their IDs.
    pub(super) failed_runs: BTreeMap<String, RunView>,
    /// Whether a driver has passed although its tour, or the check of its model, was cut short.
    pub(super) has_sample: bool,
    /// Requested work that was not done.
    undone: Option<String>,
    /// Remarks that qualify the results, for the reports.
    pub(super) reservations: Reservations,
    /// Limits that applied to every check.
    pub(super) limits: Vec<String>,
    /// Whether searches keep all states and compare them with `==`.
    pub(super) exact: bool,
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
            checks: Vec::new(),
            conformances: Vec::new(),
            mutants: Vec::new(),
            failed_runs: BTreeMap::new(),
            has_sample: false,
            undone: None,
            reservations: Reservations::default(),
            limits: Vec::new(),
            exact: false,
            compared: Vec::new(),
            other_counts: 0,
        }
    }

    pub(super) fn json(&self) -> bool {
        self.global.format == Format::Json
    }

    pub(super) fn seconds(&self) -> f64 {
        self.clock.elapsed().as_secs_f64()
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

    /// Returns the settings of a search with these options.
    pub(super) fn settings(&self, options: &Options) -> Settings {
        let mut settings = Settings::from(options.clone());
        settings.exact = self.exact;
        settings
    }

    /// Checks a case, keeps its counterexamples and remembers it for the report. The caller prints the verdict, and this
    /// warns if the model's `Hash` omits anything, or its symmetry is wrong.
    pub(super) fn check(
        &mut self,
        row: &ModelEntry,
        case: &Case,
        options: &Options,
    ) -> Result<(Judgement, Extra), Failure> {
        let settings = self.settings(options);
        let (judgement, extra) = self.check_with(row, case, |watcher| {
            let (judgement, comparison) = case.check_with(&settings, watcher)?;
            Ok((judgement, Extra { comparison, ..Extra::default() }))
        })?;
        warn_about_comparison(&judgement, &extra.comparison);
        Ok((judgement, extra))
    }

    /// Checks a case like [`Self::check`], by another method.
    pub(super) fn check_with(
        &mut self,
        row: &ModelEntry,
        case: &Case,
        check: impl FnOnce(&Watcher) -> Result<(Judgement, Extra), String>,
    ) -> Result<(Judgement, Extra), Failure> {
        let label = format!("{} at {}", case.model, case.bound.name);
        let watcher = Watcher::new(label.clone(), self.global.quiet, Some(case.bound.expected));
        let checked = panics::catch(|| check(&watcher));
        drop(watcher);
        let (judgement, mut extra) = match checked {
            Ok(Ok(checked)) => checked,
            Ok(Err(refused)) => return Err(Failure::Usage(format!("{label}: {refused}"))),
            Err(panicked) => return Err(Failure::Internal(format!("while checking {label}: {panicked}"))),
        };
        self.keep(&judgement);
        self.compared.push(extra.comparison.compared);
        if judgement.verdict == Verdict::Ok {
            // A bound implies its boundary, so only the full result mentions that.
            let boundary = format::boundary_reservation(&judgement);
            for clause in extra.reservations(&judgement).into_iter().filter(|clause| Some(clause) != boundary.as_ref())
            {
                self.reservations.add_about(row.target.0, format!("in {label}: {clause}"));
            }
        }
        let mut purpose = case.bound.about.to_owned();
        if extra.comparison.has_warning() {
            purpose = format!("{}. Note: {}.", purpose.trim_end_matches('.'), extra.comparison);
        }
        if let Some(remark) = extra.comparison.traversal.remark() {
            purpose = format!("{}. Note: {remark}.", purpose.trim_end_matches('.'));
        }
        extra.skipped = case.skipped().to_vec();
        if !extra.skipped.is_empty() {
            let labels: Vec<_> = extra.skipped.iter().map(|name| format!("“{}”", labels::label(name))).collect();
            purpose = format!("{}. Skipped: {}.", purpose.trim_end_matches('.'), format::all_of(&labels));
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
        self.checks.push(checked);
        Ok((judgement, extra))
    }

    /// Explores a cluster and keeps its counterexamples. It is a link's, and not among the checks of models.
    pub(super) fn explore(&mut self, row: &ModelEntry, case: &Case, options: &Options) -> Result<Judgement, Failure> {
        let (judgement, _) = self.check(row, case, options)?;
        self.checks.pop();
        Ok(judgement)
    }

    /// Keeps a counterexample that a link has found.
    pub(super) fn keep_one(&mut self, id: &str, saved: &store::Saved) {
        let written = self.store.keep_one(id, saved);
        self.tell_if_not_kept(written);
        if let Some(directory) = &self.global.itf
            && let Err(error) = store::write_itf(directory, id, saved)
        {
            self.lose(&error);
        }
    }

    pub(super) fn remember_conformance(&mut self, found: Conformance) {
        self.conformances.push(found);
    }

    /// Returns whether a number of states or interleavings differs from the recorded one.
    pub(super) fn has_other_counts(&self) -> bool {
        let mut cases = self.conformances.iter().flat_map(|found| &found.cases);
        self.other_counts > 0 || cases.any(CaseResult::differs_from_record)
    }

    /// Shows a judgement in one line, and any violation with the command that reproduces it.
    pub(super) fn show_briefly(&mut self, judgement: &Judgement, width: usize, case: &Case) {
        let again = format!("{} {}{}", self.program, human::again(case), if self.exact { " --exact" } else { "" });
        human::brief(&mut self.out, &self.program, judgement, width, &again);
    }

    pub(super) fn conformances(&self) -> &[Conformance] {
        &self.conformances
    }

    pub(super) fn remember(&mut self, mutant: MutantResult) {
        self.mutants.push(mutant);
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

    pub(super) fn checks(&self) -> &[Checked] {
        &self.checks
    }

    pub(super) fn mutants(&self) -> &[MutantResult] {
        &self.mutants
    }

    /// Prints a judgement in full, and a hint if a mutant survived it.
    pub(super) fn show(&mut self, judgement: &Judgement, extra: &Extra, survival: Option<&str>) -> Result<(), Failure> {
        #[derive(serde::Serialize)]
        struct Line<'a> {
            #[serde(flatten)]
            judgement: &'a Judgement,
            comparison: &'a Comparison,
            #[serde(skip_serializing_if = "Option::is_none")]
            traversal: Option<Traversal>,
            #[serde(skip_serializing_if = "<[_]>::is_empty")]
            skipped_properties: &'a [&'a str],
            #[serde(skip_serializing_if = "Vec::is_empty")]
            reservations: Vec<String>,
            #[serde(skip_serializing_if = "<[_]>::is_empty")]
            undecided: &'a [Undecided],
            #[serde(flatten)]
            extra: &'a serde_json::Map<String, serde_json::Value>,
        }
        if let Some(clause) = format::boundary_reservation(judgement) {
            self.reservations.add_about(&judgement.model, format!("in {}: {clause}", human::title(judgement)));
        }
        if self.json() {
            let Extra { comparison, skipped, json, .. } = extra;
            let (reservations, undecided) = (extra.reservations(judgement), &comparison.undecided[..]);
            let traversal = comparison.traversal.remark().map(|_| comparison.traversal);
            let skipped_properties = skipped;
            let line =
                Line { judgement, comparison, traversal, skipped_properties, reservations, undecided, extra: json };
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

    /// A directory in which nothing can be kept costs the replay and not the verdict.
    fn keep(&mut self, judgement: &Judgement) {
        self.tell_if_not_kept(self.store.keep(judgement));
        if let Some(directory) = &self.global.itf
            && let Err(error) = store::write_itfs(directory, judgement)
        {
            self.lose(&error);
        }
    }

    fn tell_if_not_kept(&mut self, written: Result<(), WriteError>) {
        if let Err(error) = written
            && !self.warned_not_stored
        {
            self.warned_not_stored = true;
            note(format_args!("warning: counterexamples are not kept, so `replay` will not find them: {error}"));
        }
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

    /// Writes the reports after an internal error, with the results so far, and marks them as incomplete.
    pub(super) fn broke(&mut self, message: &str, default: Option<&Path>) {
        self.leave_undone(format!("internal error {message}"));
        self.write_reports(default);
    }

    /// Refuses outputs that cannot be written, before anything runs. Nothing is left behind.
    pub(super) fn refuse_unwritable(&self) -> Result<(), Failure> {
        let GlobalArgs { report, junit, itf, .. } = &self.global;
        for (option, directory) in [("--report", report), ("--itf", itf)] {
            if let Some(directory) = directory {
                writable(directory)
                    .map_err(|why| Failure::Usage(format!("{option} {}: {why}", directory.display())))?;
            }
        }
        let page = report.as_ref().map(|directory| directory.join("index.html"));
        if let Some(page) = page.as_ref().filter(|page| page.is_dir()) {
            return Err(Failure::Usage(format!("--report: {} is a directory; move it away", page.display())));
        }
        if let Some(file) = junit {
            let refuse = |why: String| Failure::Usage(format!("--junit {}: {why}", file.display()));
            let ends_in_slash = file.to_string_lossy().ends_with(std::path::is_separator);
            if file.is_dir() || file.file_name().is_none() || ends_in_slash {
                return Err(refuse("this is a directory; name a file".to_owned()));
            }
            let summary = summary_file().filter(|_| self.global.github);
            for (other, written) in [("--report", page), ("the job summary of --github", summary)] {
                if written.is_some_and(|written| place(&written) == place(file)) {
                    return Err(refuse(format!("{other} would be written to the same file; name another")));
                }
            }
            // What is there and no file, such as a pipe, is written to as it is.
            if file.is_file() || !file.exists() {
                writable(file.parent().unwrap_or(Path::new(""))).map_err(refuse)?;
            }
        }
        Ok(())
    }

    /// Refuses to write several outputs to one file, or one to a file that is read.
    pub(super) fn refuse_overwriting(
        &self,
        outputs: &[(&str, &Option<PathBuf>)],
        inputs: &[PathBuf],
        input_name: &str,
    ) -> Result<(), Failure> {
        let outputs = [outputs, &[("--junit", &self.global.junit)]].concat();
        let mut taken: Vec<_> = inputs.iter().map(|input| (place(input), input_name.to_owned())).collect();
        for (option, file) in outputs.into_iter().filter_map(|(option, file)| Some((option, file.as_ref()?))) {
            let here = place(file);
            if let Some((_, other)) = taken.iter().find(|(taken, _)| *taken == here) {
                let file = file.display();
                return Err(Failure::Usage(format!("{option} {file}: this is the file of {other}; name another")));
            }
            taken.push((here, option.to_owned()));
        }
        Ok(())
    }

    /// Refuses the options for reports that a command does not write.
    pub(super) fn refuse_outputs(&self, command: &str) -> Result<(), Failure> {
        let GlobalArgs { report, junit, itf, github, .. } = &self.global;
        let given = [
            ("--report", report.is_some()),
            ("--junit", junit.is_some()),
            ("--itf", itf.is_some()),
            ("--github", *github),
        ];
        match given.iter().find(|(option, given)| *given && help::refuses(command, option.trim_start_matches('-'))) {
            Some((option, _)) => {
                let takes = if *option == "--itf" { "`verify`, `check` and `conform`" } else { WITH_REPORTS };
                Err(Failure::Usage(format!("`{command}` does not take {option}; {takes} do")))
            }
            None => Ok(()),
        }
    }

    /// Writes the reports that were asked for, and to `default` where no directory was named: that one may be missed
    /// without harm.
    pub(super) fn write_reports(&mut self, default: Option<&Path>) {
        let wanted = self.global.report.clone().or_else(|| default.map(Path::to_owned));
        if wanted.is_none() && self.global.junit.is_none() && !self.global.github {
            return;
        }
        if self.compared.contains(&Compared::Sample) {
            self.reservations.add(super::verify::compared(&self.compared));
        }
        let mut report = self.assemble();
        if let Some(directory) = wanted {
            let diagrams;
            (report.pages, diagrams) = self.pages(&report);
            let systems = self.registry.systems().iter();
            let drivers = driver::all(self.registry).iter().map(|entry| (entry.name, entry.name));
            let models: Vec<_> = systems.map(|system| (system.name, system.links.model())).chain(drivers).collect();
            match report::html::write_with_reservations(&directory, &report, &models, &diagrams, &self.reservations) {
                Ok(page) if !self.json() => self.out.line(format_args!("report: {}", page.display())),
                Ok(_) => {}
                Err(error) if self.global.report.is_some() => self.lose(&error),
                Err(error) => note(format_args!("warning: no report was written: {error}")),
            }
        }
        if let Some(file) = &self.global.junit {
            let xml = report::junit::xml_with_reservations(&within_repository(report.clone()), &self.reservations);
            if let Err(error) = report::write_atomically(file, xml) {
                self.lose(&error);
            }
        }
        if self.global.github {
            self.annotate(&report);
        }
    }

    /// Writes the reports on histories that were asked for.
    pub(super) fn write_history_reports(&mut self, report: &HistoryReport) {
        let mut written = Vec::new();
        if let Some(page) = self.global.report.as_ref().map(|directory| directory.join("index.html")) {
            written.push(report::write_atomically(&page, report.html()));
            if written[0].is_ok() && !self.json() {
                self.out.line(format_args!("report: {}", page.display()));
            }
        }
        written.extend(self.global.junit.as_ref().map(|file| report::write_atomically(file, report.junit())));
        if self.global.github {
            self.print_annotations(&report.annotations());
            written.extend(summary_file().map(|file| report.append_summary(&file)));
        }
        for error in written.into_iter().filter_map(Result::err) {
            self.lose(&error);
        }
    }

    /// Returns the explorer's pages for the counterexamples of checks and links, and the diagrams of actor models.
    fn pages(&self, report: &Report) -> (BTreeMap<String, String>, Diagrams) {
        let of_checks = report.checks.iter().flat_map(|check| store::counterexamples(&check.judgement));
        let of_links = report.conformances.iter().filter_map(|found| {
            let id = found.divergence.as_ref().map(|divergence| divergence.id.clone()).filter(|id| !id.is_empty())?;
            let (saved, _) = load(self.registry, &self.store.path(&id)).ok()?;
            Some((id, saved))
        });
        let (mut pages, mut diagrams) = (BTreeMap::new(), Diagrams::new());
        for (id, saved) in of_checks.chain(of_links) {
            if let Some(Ok(page)) = self.failed_runs.get(&id).map(|run| proofmark_export::run_page(run, &id)) {
                pages.insert(id, page);
                continue;
            }
            // One at a time: a desk keeps the states of what is open.
            let start = StartView::of(&saved);
            let request = start.asked();
            let desk = ExplorerState::new(Arc::clone(self.registry), self.store.clone(), self.program.clone(), start);
            let has_actors = saved.steps.first().is_some_and(|step| is_of_actors(&step.state));
            desk.offer(id.clone(), saved);
            // If the replay fails, so does the page, whose warning has the reason.
            if has_actors && let Ok(Ok(diagram)) = panics::catch(|| super::diagram::of(&desk, &id)) {
                diagrams.insert(id.clone(), diagram);
            }
            let unwritten = match panics::catch(|| desk.page(&request, Some(&id))) {
                Ok(Ok(page)) => {
                    pages.insert(id, page);
                    continue;
                }
                Ok(Err(refused)) => refused.to_string(),
                Err(message) => message,
            };
            note(format_args!("warning: no page shows {id}: {unwritten}"));
        }
        (pages, diagrams)
    }

    /// The runner reads annotations from standard error too, where they are in nobody's JSON.
    fn print_annotations(&mut self, annotations: &str) {
        if self.json() {
            note(annotations.trim_end());
        } else {
            self.out.text(annotations);
        }
    }

    fn annotate(&mut self, report: &Report) {
        let located = within_repository(report.clone());
        self.print_annotations(&report::github::annotations_with_reservations(&located, &self.reservations));
        if let Some(summary) = summary_file()
            && let Err(error) = report::github::append_summary_with_reservations(&summary, report, &self.reservations)
        {
            self.lose(&error);
        }
    }

    /// Returns the description of the run for its report.
    pub(super) fn run(&mut self) -> Run {
        let started = humantime::format_rfc3339_seconds(self.started).to_string();
        Run {
            program: self.program.clone(),
            command: self.command.clone(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            started: started.replace('T', " ").replace('Z', " UTC"),
            seconds: self.seconds(),
            machine: Machine {
                cores: Options::default().threads,
                system: format!("{} {}", std::env::consts::OS, std::env::consts::ARCH),
            },
            options: self.limits.clone(),
            undone: self.undone.take(),
        }
    }

    fn assemble(&mut self) -> Report {
        Report {
            run: self.run(),
            checks: std::mem::take(&mut self.checks),
            conformances: std::mem::take(&mut self.conformances),
            mutants: std::mem::take(&mut self.mutants),
            pages: BTreeMap::new(),
        }
    }
}

/// Warns if the model's `Hash` omits anything, or its symmetry is wrong.
pub(super) fn warn_about_comparison(judgement: &Judgement, comparison: &Comparison) {
    if comparison.has_warning() {
        let lines: Vec<_> = comparison.lines().iter().map(|line| plain(line)).collect();
        note(format_args!("warning: {}: {}", human::title(judgement), lines.join("\n  ")));
    }
}

/// Names the files of properties from the root of the repository, as CI systems do.
fn within_repository(mut report: Report) -> Report {
    let properties = report.checks.iter_mut().flat_map(|check| &mut check.judgement.properties);
    for place in properties.filter_map(|property| property.stated.as_mut()) {
        *place = place.within_repository();
    }
    report
}

/// Returns the file of GitHub's job summary.
fn summary_file() -> Option<PathBuf> {
    std::env::var_os("GITHUB_STEP_SUMMARY").map(PathBuf::from)
}

/// The file that a path names, whether it is there or not, by whatever way.
fn place(path: &Path) -> PathBuf {
    if let Ok(found) = path.canonicalize() {
        return found;
    }
    let whole = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    match (whole.parent(), whole.file_name()) {
        (Some(parent), Some(name)) => place(parent).join(name),
        _ => whole,
    }
}

/// Whether a directory can be written, or made where it does not exist.
fn writable(directory: &Path) -> Result<(), String> {
    let existing = directory.ancestors().find(|ancestor| ancestor.as_os_str().is_empty() || ancestor.exists());
    let existing = match existing {
        Some(ancestor) if !ancestor.as_os_str().is_empty() => ancestor,
        _ => Path::new("."),
    };
    if !existing.is_dir() {
        return Err(format!("{} is not a directory", existing.display()));
    }
    tempfile::tempfile_in(existing).map(drop).map_err(|cause| format!("cannot write there: {cause}"))
}

/// The commands that write reports.
const WITH_REPORTS: &str = "`verify`, `check`, `conform`, `mutants`, `trace` and `history`";

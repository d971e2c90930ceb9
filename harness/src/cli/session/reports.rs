//! Writes the reports of a run, and refuses outputs that cannot be written.

use super::Session;
use crate::cli::args::GlobalArgs;
use crate::cli::output::note;
use crate::cli::{Failure, diagram, help, panics, verify};
use crate::report::histories::HistoryReport;
use crate::report::html::Diagrams;
use crate::report::{self as report, Machine, Report, Run, WriteError, file_in_report};
use proofmark_check::state_text::is_of_actors;
use proofmark_check::{Compared, Options};
use proofmark_explore::view::StartView;
use proofmark_explore::{ExplorerState, export};
use proofmark_registry::internal::driver;
use proofmark_registry::store;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

impl Session<'_> {
    /// Writes the reports after an internal error, with the results so far, and marks them as incomplete.
    pub(in crate::cli) fn broke(&mut self, message: &str, default: Option<&Path>) {
        self.leave_undone(format!("internal error {message}"));
        self.write_reports(default);
    }

    /// Refuses outputs that cannot be written, before anything runs. Nothing is left behind.
    pub(in crate::cli) fn refuse_unwritable(&self) -> Result<(), Failure> {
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
            let summary = if self.global.github { summary_file() } else { None };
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
    pub(in crate::cli) fn refuse_overwriting(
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
    pub(in crate::cli) fn refuse_outputs(&self, command: &str) -> Result<(), Failure> {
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
    pub(in crate::cli) fn write_reports(&mut self, default: Option<&Path>) {
        let wanted = self.global.report.clone().or_else(|| default.map(Path::to_owned));
        if wanted.is_none() && self.global.junit.is_none() && !self.global.github {
            return;
        }
        if self.compared.contains(&Compared::Sample) {
            self.report.add_reservation(verify::compared(&self.compared));
        }
        let mut report = Report { run: self.run(), ..std::mem::take(&mut self.report) };
        if let Some(directory) = wanted {
            match self.write_directory(&directory, &mut report) {
                Ok(page) if !self.json() => self.out.line(format_args!("report: {}", page.display())),
                Ok(_) => {}
                Err(error) if self.global.report.is_some() => self.lose(&error),
                Err(error) => note(format_args!("warning: no report was written: {error}")),
            }
        }
        if let Some(file) = &self.global.junit
            && let Err(error) = report::write_atomically(file, report::junit::xml(&within_repository(report.clone())))
        {
            self.lose(&error);
        }
        if self.global.github {
            self.annotate(&report);
        }
    }

    /// Writes the pages of a report and the files of its failures, and returns the path of the index.
    fn write_directory(&mut self, directory: &Path, report: &mut Report) -> Result<PathBuf, WriteError> {
        for (id, saved) in &self.failures {
            report.files.write(directory, id, saved)?;
        }
        if self.global.report.is_none() {
            self.remove_earlier_failures(directory);
        }

        (report.pages, report.diagrams) = self.pages(report);
        let systems = self.registry.systems().iter();
        let drivers = driver::all(self.registry).iter().map(|entry| (entry.name, entry.name));
        let models = systems.map(|system| (system.name, system.links.model())).chain(drivers);
        report.models = models.map(|(system, model)| (system.to_owned(), model.to_owned())).collect();
        report::html::write(directory, report)
    }

    /// Removes the files of earlier runs' failures from a report, but only those of which the store has a copy.
    fn remove_earlier_failures(&self, directory: &Path) {
        for id in self.store.ids().iter().filter(|id| !self.failures.contains_key(*id)) {
            let file = directory.join(file_in_report(id));
            let stored = self.store.path(id);
            // A symbolic link may give the stored file both paths.
            if let Ok(content) = fs::read(&file)
                && place(&file) != place(&stored)
                && fs::read(&stored).is_ok_and(|copy| copy == content)
            {
                // No page of this report links to a file that remains.
                let _ = fs::remove_file(file);
            }
        }
    }

    /// Writes the reports on histories that were asked for.
    pub(in crate::cli) fn write_history_reports(&mut self, report: &HistoryReport) {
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
            let id = &found.divergence.as_ref()?.id;
            Some((id.clone(), self.failures.get(id)?.clone()))
        });
        let (mut pages, mut diagrams) = (BTreeMap::new(), Diagrams::new());
        for (id, saved) in of_checks.chain(of_links) {
            if let Some(Ok(page)) = self.failed_runs.get(&id).map(|run| export::failed_run_page(run, &id, &saved)) {
                pages.insert(id, page);
                continue;
            }
            // One at a time: a desk keeps the states of what is open.
            let start = StartView::of(&saved);
            let request = start.asked();
            let desk = ExplorerState::new(Arc::clone(self.registry), self.store.clone(), self.program.clone(), start);
            let has_actors = saved.steps.first().is_some_and(|step| is_of_actors(&step.state));
            desk.add_counterexample(id.clone(), saved);
            // If the replay fails, so does the page, whose warning has the reason.
            if has_actors && let Ok(Ok(diagram)) = panics::catch(|| diagram::of(&desk, &id)) {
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
        self.print_annotations(&report::github::annotations(&located));
        if let Some(summary) = summary_file()
            && let Err(error) = report::github::append_summary(&summary, report)
        {
            self.lose(&error);
        }
    }

    /// Returns the description of the run for its report.
    pub(in crate::cli) fn run(&mut self) -> Run {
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
            selection: self.selection.clone(),
            options: self.limits.clone(),
            undone: self.undone.take(),
        }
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

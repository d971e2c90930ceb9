//! `explore`: a model in a browser.

#[cfg(feature = "explorer")]
mod server;

use super::args::{Explore, Variant};
use super::output::{note, plain};
use super::session::Session;
use super::{CommandResult, Failure, cases, exit, panics, replay};
use crate::report::write_atomically;
use proofmark_explore::export::{failed_run_page, unchecked_run};
use proofmark_explore::view::{AskedCase, StartView};
use proofmark_explore::{ExplorerState, RequestError};
use proofmark_registry::internal::unchecked::Unchecked;
use proofmark_registry::replay::parse_named;
use proofmark_registry::store::Saved;
use serde_json::json;
use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

pub(super) fn run(session: &mut Session<'_>, args: &Explore) -> CommandResult {
    session.refuse_outputs("explore")?;
    let file = args.at.as_deref().map(|named| File::read(session, named)).transpose()?;
    // With `--listen`, the caller expects a server, so a missing model is an error.
    if let Some(file) = &file
        && args.listen.is_none()
        && let Some(unchecked) = Unchecked::of(session.registry, &file.text)
    {
        file.refuse_other_model(args, &unchecked.saved)?;
        return export_unchecked(session, args, &file.name, &unchecked);
    }

    let (start, saved) = start(session, args, file)?;
    let opened = start.asked();
    let counterexample = start.counterexample.clone();
    let explorer =
        ExplorerState::new(Arc::clone(session.registry), session.store.clone(), session.program.clone(), start);
    let explorer = explorer.with_runner(cases::runner()?);
    if let (Some(name), Some(saved)) = (&counterexample, saved) {
        explorer.add_counterexample(name.clone(), saved);
    }
    // What cannot be opened is refused here and not in the page.
    explorer.open(&opened).map_err(refuse)?;
    match &args.export {
        Some(directory) => {
            // The page of a driver's failure runs the code, which may hang.
            super::interrupt::ending_at_once(|| {
                export(session, &explorer, &opened, counterexample.as_deref(), directory)
            })
        }
        #[cfg(feature = "explorer")]
        None => server::run(session, args, explorer, &opened),
        #[cfg(not(feature = "explorer"))]
        None => Err(Failure::Usage(
            "this program was built without the explorer's server; enable the feature `explorer` of \
             proofmark-harness, or write a page with --export DIR"
                .to_owned(),
        )),
    }
}

/// The file of `--at`.
struct File {
    /// The argument, as it was typed.
    named: String,
    path: PathBuf,
    /// The name by which the page knows it.
    name: String,
    text: String,
}

impl File {
    fn read(session: &Session<'_>, named: &OsStr) -> Result<Self, Failure> {
        let path = replay::find(session, named)?;
        Ok(Self {
            named: named.to_string_lossy().into_owned(),
            name: path.file_stem().unwrap_or(named).to_string_lossy().into_owned(),
            text: proofmark_input::read(&path)?,
            path,
        })
    }

    fn refuse_other_model(&self, args: &Explore, saved: &Saved) -> Result<(), Failure> {
        match &args.model {
            Some(model) if *model != saved.model => Err(Failure::Usage(format!(
                "--at {} is a counterexample of {}, not of {model}",
                self.named,
                plain(&saved.model)
            ))),
            _ => Ok(()),
        }
    }
}

/// Returns the start view of a page without a link, and its counterexample.
fn start(session: &Session<'_>, args: &Explore, file: Option<File>) -> Result<(StartView, Option<Saved>), Failure> {
    let Some(file) = file else {
        let first = session.registry.models_and_clusters().next().map_or("", |entry| entry.name);
        let entry = session.registry.find(args.model.as_deref().unwrap_or(first))?;
        let Variant { bound, set, mutant } = args.variant.clone();
        let is_plain = bound.is_none() && set.is_empty() && mutant.is_none() && args.export.is_none();
        let set = BTreeMap::from_iter(if is_plain { entry.stepping() } else { set });
        return Ok((StartView { model: entry.name.to_owned(), bound, set, mutant, counterexample: None }, None));
    };
    let (saved, _) = parse_named(session.registry, &file.path.display().to_string(), &file.text)?;
    file.refuse_other_model(args, &saved)?;
    let start = StartView { counterexample: Some(file.name), ..StartView::of(&saved) };
    Ok((start, Some(saved)))
}

/// Writes the page that needs no server.
fn export(
    session: &mut Session<'_>,
    explorer: &ExplorerState,
    opened: &AskedCase,
    counterexample: Option<&str>,
    directory: &Path,
) -> CommandResult {
    let page = panics::catch(|| explorer.page(opened, counterexample)).map_err(Failure::Internal)?.map_err(refuse)?;
    let file = directory.join(format!("{}.html", counterexample.unwrap_or(&opened.model)));
    write_page(session, &opened.model, &file, page)
}

/// Writes the page of a file whose model is missing. A server could add nothing to it.
fn export_unchecked(session: &mut Session<'_>, args: &Explore, name: &str, unchecked: &Unchecked) -> CommandResult {
    note(format_args!("warning: the page shows the file's steps, not checked again: {}", plain(&unchecked.reason)));
    let page = failed_run_page(&unchecked_run(name, unchecked), name, &unchecked.saved).map_err(Failure::Internal)?;
    let file = args.export.as_deref().unwrap_or(Path::new(PAGES)).join(format!("{name}.html"));
    let code = write_page(session, &unchecked.saved.model, &file, page)?;

    #[cfg(feature = "explorer")]
    if args.open
        && let Err(cause) = open::that_detached(&file)
    {
        note(format_args!("no browser could be opened: {cause}"));
    }
    Ok(code)
}

fn write_page(session: &mut Session<'_>, model: &str, file: &Path, page: String) -> CommandResult {
    write_atomically(file, page).map_err(|error| Failure::Usage(error.to_string()))?;
    if session.json() {
        session.json_line(&json!({ "model": model, "page": file.display().to_string() }))?;
    } else {
        session.out.line(format_args!("page: {}", file.display()));
    }
    Ok(exit::OK)
}

fn refuse(refused: RequestError) -> Failure {
    match refused {
        RequestError::Broken(message) => Failure::Internal(message),
        refused => Failure::Usage(refused.to_string()),
    }
}

/// Directory of the pages that are written without `--export`.
const PAGES: &str = ".proofmark/pages";

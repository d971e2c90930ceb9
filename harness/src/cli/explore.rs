//! `explore`: a model in a browser.

#[cfg(feature = "explorer")]
mod server;

use super::args::{Explore, Variant};
use super::session::Session;
use super::{CommandResult, Failure, cases, exit, panics, replay};
use proofmark_explore::view::{AskedCase, StartView};
use proofmark_explore::{ExplorerState, RequestError};
use proofmark_registry::replay::load;
use proofmark_registry::store::Saved;
use proofmark_report::write_atomically;
use serde_json::json;
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

pub(super) fn run(session: &mut Session<'_>, args: &Explore) -> CommandResult {
    session.refuse_outputs("explore")?;
    let (start, saved) = start(session, args)?;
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

/// Returns the start view of a page without a link, and its counterexample.
fn start(session: &Session<'_>, args: &Explore) -> Result<(StartView, Option<Saved>), Failure> {
    let Some(named) = &args.at else {
        let first = session.registry.models_and_clusters().next().map_or("", |entry| entry.name);
        let entry = session.registry.find(args.model.as_deref().unwrap_or(first))?;
        let Variant { bound, set, mutant } = args.variant.clone();
        let is_plain = bound.is_none() && set.is_empty() && mutant.is_none() && args.export.is_none();
        let set = BTreeMap::from_iter(if is_plain { entry.stepping() } else { set });
        return Ok((StartView { model: entry.name.to_owned(), bound, set, mutant, counterexample: None }, None));
    };
    let path = replay::find(session, named)?;
    let (saved, _) = load(session.registry, &path).map_err(|error| Failure::Usage(error.to_string()))?;
    if let Some(model) = args.model.as_ref().filter(|model| **model != saved.model) {
        let file = Path::new(named).display();
        return Err(Failure::Usage(format!("--at {file} is a counterexample of {}, and not of {model}", saved.model)));
    }
    // A file is known to the page by its name alone.
    let name = path.file_stem().unwrap_or(named).to_string_lossy().into_owned();
    let start = StartView { counterexample: Some(name), ..StartView::of(&saved) };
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
    write_atomically(&file, page).map_err(|error| Failure::Usage(error.to_string()))?;
    if session.json() {
        session.json_line(&json!({ "model": opened.model, "page": file.display().to_string() }))?;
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

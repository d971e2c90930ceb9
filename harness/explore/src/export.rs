//! Exports pages that need no server: a part of the state graph, a path, or a counterexample.

use super::loaded::LoadedModel;
use super::view::{
    AskedPath, AskedStep, CaseView, CounterexampleView, DisabledView, InitialMessagesView, ModelsView, PathView,
    RunView, StateName, StateView, fingerprint_in, name_of,
};
use proofmark_check::panics;
use proofmark_check::state_space::{Breadth, StateId, Walk};
use proofmark_registry::internal::file_text;
use proofmark_registry::internal::unchecked::Unchecked;
use proofmark_registry::store::Saved;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// The data that a page contains instead of asking a server.
#[derive(Serialize)]
struct Recorded {
    models: ModelsView,
    case: CaseView,
    initial_messages: InitialMessagesView,
    states: BTreeMap<StateName, StateView>,
    /// Stateright's `as_svg` of the path up to each position.
    drawings: BTreeMap<usize, String>,
    disabled: BTreeMap<StateName, DisabledView>,
    path: PathView,
    counterexample: Option<CounterexampleView>,
    #[serde(rename = "loop")]
    back_to: Option<usize>,
    /// The failure whose steps are the path.
    file: Option<FailureFile>,
}

/// A saved failure, for the reader of a page to download.
#[derive(Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub(crate) struct FailureFile {
    /// The name of the file.
    pub(crate) name: String,
    /// Its content.
    pub(crate) text: String,
}

impl FailureFile {
    pub(crate) fn new(id: &str, saved: &Saved) -> Self {
        Self { name: file_name(id, "json"), text: file_text(saved) }
    }
}

/// Returns the name of a failure's file. The ID that `--at x.itf.json` gives still has a part of its old ending.
pub(crate) fn file_name(id: &str, ending: &str) -> String {
    format!("{}.{ending}", id.strip_suffix(".itf").unwrap_or(id))
}

/// Content of an exported page.
pub(crate) enum PageContent {
    /// The states near the initial ones.
    Start,
    /// A path and its neighbouring states.
    Path {
        /// The path.
        path: PathView,
        /// The index of the state to which a lasso returns.
        back_to: Option<usize>,
        /// The property.
        property: Option<String>,
    },
    /// A counterexample and its neighbouring states.
    Counterexample(Box<CounterexampleView>),
}

/// Returns the page with this content, which may also hold the file of its failure.
pub(crate) fn page(
    models: ModelsView,
    open: &LoadedModel,
    shown: PageContent,
    file: Option<FailureFile>,
) -> Result<String, String> {
    let title = match &shown {
        PageContent::Counterexample(shown) => format!("{}: {}", shown.case.model, shown.property),
        PageContent::Path { property: Some(property), .. } => format!("{}: {}", open.view.model, property),
        PageContent::Start | PageContent::Path { .. } => format!("{} at {}", open.view.model, open.view.bound),
    };
    let recorded = Recorded { file, ..record(models, open, shown) };
    proofmark_export::page(&title, &recorded).map_err(|error| format!("cannot write the page: {error}"))
}

/// Returns the page of a failed run, which also holds the failure's file.
///
/// # Errors
/// If it cannot be written as JSON.
pub fn failed_run_page(run: &RunView, id: &str, saved: &Saved) -> Result<String, String> {
    let file = serde_json::json!(FailureFile::new(id, saved));
    proofmark_export::run_page(run, id, Some(file)).map_err(|error| format!("cannot write the page: {error}"))
}

/// Returns the steps of a file that this program cannot check. `name` is that of the file.
pub fn unchecked_run(name: &str, unchecked: &Unchecked) -> RunView {
    let model = &unchecked.saved.model;
    RunView { verdict: "unchecked", ..RunView::new(model, model, name.to_owned(), None, unchecked.run()) }
}

fn record(models: ModelsView, open: &LoadedModel, shown: PageContent) -> Recorded {
    let distance = if matches!(shown, PageContent::Start) { u32::MAX } else { 1 };
    let (path, counterexample, back_to) = match shown {
        PageContent::Start => {
            let states = open.view.initial.first().cloned().into_iter().collect();
            (PathView { states, steps: Vec::new(), changed: None }, None, None)
        }
        PageContent::Path { path, back_to, .. } => (path, None, back_to),
        PageContent::Counterexample(shown) => (shown.path.clone(), Some(*shown.clone()), shown.back_to),
    };
    let mut walk = open.walk();
    let on_path: Vec<_> = path.states.iter().filter_map(|name| walk.find(fingerprint_in(name)?)).collect();
    let kept = near(&mut walk, &on_path, distance);
    walk.look_around(SAMPLED_STATES);
    let first: Vec<_> = on_path.iter().chain(kept.iter().filter(|id| !on_path.contains(id))).copied().collect();
    let disabled = first.into_iter().take(MAX_DISABLED).map(|id| {
        let (looked_at, exhaustive) = walk.look_around(0);
        let disabled = walk.disabled(id).into_iter().map(Into::into).collect();
        (name_of(walk.fingerprint(id)), DisabledView { disabled, looked_at, exhaustive })
    });
    let disabled = disabled.collect();
    let names: Vec<_> = kept.into_iter().map(|id| name_of(walk.fingerprint(id))).collect();
    drop(walk);
    let states = names.into_iter().filter_map(|name| Some((name.clone(), open.state(&name).ok()?))).collect();
    // The page has no server, and can open nothing else.
    let models = models.only(&open.view.model);
    let initial_messages = open.initial_messages();
    let drawings = drawings(open, &path);
    let case = open.view.clone();
    Recorded { models, case, initial_messages, states, drawings, disabled, path, counterexample, back_to, file: None }
}

/// Returns the drawings of a path's last positions, back to the first that has none.
fn drawings(open: &LoadedModel, path: &PathView) -> BTreeMap<usize, String> {
    let steps = path.steps.iter().map(|step| AskedStep { action: step.action.clone(), to: step.to.clone() });
    let mut prefix = AskedPath { start: path.states.first().cloned(), steps: steps.collect() };
    let mut drawings = BTreeMap::new();
    for position in (0..path.states.len()).rev().take(MAX_DRAWINGS) {
        prefix.steps.truncate(position);
        // A model that panics while it draws still gets its page.
        let Ok(drawn) = panics::catch(|| open.drawing(&prefix)) else { continue };
        let Ok(Some(svg)) = drawn else { break };
        drawings.insert(position, svg);
    }
    drawings
}

/// Returns the states of a path and those within `steps` of it, up to the limit of a page.
fn near(walk: &mut Walk, path: &[StateId], steps: u32) -> BTreeSet<StateId> {
    let mut breadth = Breadth::from(walk, path);
    while let Some((place, _)) = breadth.take() {
        if breadth.depth(place) >= steps || breadth.len() >= MAX_STATES {
            break;
        }
        breadth.expand(walk, place);
    }
    // A path is held in whole, however long it is.
    (0..breadth.len().min(MAX_STATES.max(path.len()))).map(|place| breadth.at(place).0).collect()
}

/// States of a page.
const MAX_STATES: usize = 300;
/// Maximum number of drawings in a page.
const MAX_DRAWINGS: usize = 100;
/// Maximum number of states for which a page lists the disabled actions.
const MAX_DISABLED: usize = 60;
/// States whose actions are learnt for that.
const SAMPLED_STATES: usize = 500;

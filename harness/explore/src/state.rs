//! State of the explorer: the loaded models, and the requests that concern them.

#[cfg(feature = "light-server")]
mod checks;
mod counterexamples;
mod drivers;
#[cfg(feature = "light-server")]
mod files;
mod mutants;
#[cfg(feature = "light-server")]
mod ruled_out;
mod runs;
#[cfg(feature = "light-server")]
mod stories;

use super::compare::compare;
use super::export::{self, FailureFile, PageContent};
use super::loaded::{LoadedModel, path_view, step_view};
use super::view::{
    AskedCase, AskedCompare, AskedExport, CaseView, ClaimView, CommandsView, ComparedView, DifferView, ModelView,
    ModelsView, StartView, SystemView, name_of,
};
use super::{Budget, RequestError};
use parking_lot::Mutex;
use proofmark_check::Options;
use proofmark_check::counterexample_file;
use proofmark_check::memory;
use proofmark_check::state_space::Walk;
use proofmark_check::text::changes;
use proofmark_conform::interleave::Runner;
use proofmark_input::excerpt::FileError;
use proofmark_registry::internal::{driver, file_text, itf_text};
use proofmark_registry::store::{Saved, Store};
use proofmark_registry::{Case, InputError, ModelEntry, Registry};
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

/// The registry, the loaded models and the known counterexamples.
pub struct ExplorerState {
    registry: Arc<Registry>,
    store: Store,
    program: String,
    /// Replaces the commands of each case, if the program has no command line.
    pub(crate) commands: Option<CommandsView>,
    start: StartView,
    /// Whether a page without a link shows the start page instead of `start`.
    #[cfg(feature = "light-server")]
    pub(crate) opens_start_page: bool,
    /// The loaded models, least recently used first.
    open: Mutex<Vec<Arc<LoadedModel>>>,
    /// Runs the cases of concurrent code, if this program can.
    runner: Option<Runner>,
    /// Counterexamples that were found or added here, whether or not they could be stored.
    found: Mutex<BTreeMap<String, Saved>>,
}

impl ExplorerState {
    /// Returns a state without loaded models. `start` is the model that a page without a link shows.
    pub fn new(registry: Arc<Registry>, store: Store, program: String, start: StartView) -> Self {
        Self {
            registry,
            store,
            program,
            commands: None,
            start,
            #[cfg(feature = "light-server")]
            opens_start_page: false,
            runner: None,
            open: Mutex::default(),
            found: Mutex::default(),
        }
    }

    /// Adds a runner for the cases of concurrent code.
    #[must_use]
    pub fn with_runner(self, runner: Runner) -> Self {
        Self { runner: Some(runner), ..self }
    }

    /// Adds a counterexample that can be opened by its ID like a stored one.
    pub fn add_counterexample(&self, id: String, saved: Saved) {
        self.found.lock().insert(id, saved);
    }

    /// Lists the models and systems.
    pub fn models(&self) -> ModelsView {
        ModelsView {
            program: self.program.clone(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            models: self.registry.models_and_clusters().map(ModelView::of).collect(),
            systems: self.registry.systems().iter().map(SystemView::of).collect(),
            start: self.start.clone(),
        }
    }

    /// Opens a case, or finds it open.
    ///
    /// # Errors
    /// If the registry does not have what is asked for.
    pub fn open(&self, request: &AskedCase) -> Result<Arc<LoadedModel>, RequestError> {
        let entry = self.registry.find(&request.model)?;
        let set = Vec::from_iter(request.set.clone());
        let case = entry.case(request.bound.as_deref(), &set, request.mutant.as_deref())?;
        let name = case_name(&case);
        let mut open = self.open.lock();
        if let Some(known) = touch(&mut open, &name) {
            return Ok(known);
        }
        let walk = case.subject.walk();
        let view = self.case_view(name, entry, &case, &walk);
        let opened = Arc::new(LoadedModel::new(view, case, walk));
        // A case whose check is running is not put away.
        #[cfg(feature = "light-server")]
        let idle = |open: &Arc<LoadedModel>| !open.live.is_running();
        #[cfg(not(feature = "light-server"))]
        let idle = |_: &Arc<LoadedModel>| true;
        while open.len() >= MAX_OPEN
            && let Some(at) = open.iter().position(idle)
        {
            open.remove(at);
        }
        if open.len() >= MAX_OPEN {
            return Err(RequestError::Busy(format!("{MAX_OPEN} checks are running; stop one first")));
        }
        open.push(Arc::clone(&opened));
        Ok(opened)
    }

    /// The open case of that name.
    ///
    /// # Errors
    /// If it is not open, or not any more.
    pub fn case(&self, name: &str) -> Result<Arc<LoadedModel>, RequestError> {
        let mut open = self.open.lock();
        touch(&mut open, name)
            .ok_or_else(|| RequestError::Missing(format!("the case `{name}` is not open; open it again")))
    }

    fn case_view(&self, name: String, entry: &ModelEntry, case: &Case, walk: &Walk) -> CaseView {
        let checked = case.claims();
        let claims = case.subject.claims().into_iter().map(|claim| ClaimView {
            name: claim.name,
            kind: claim.kind,
            checked: checked.contains(&claim),
            expected_to_fail: case.bound.expected.contains(&claim.name),
            stated: case.stated(claim.name, claim.kind).map(|place| place.to_string()),
        });
        let lesson =
            case.mutant.as_ref().and_then(|mutant| entry.mutant(mutant).ok()).map(|entry| entry.lesson.to_owned());
        let (kinds, guards) = walk.names();
        let words = words(case);
        CaseView {
            case: name,
            model: case.model.to_owned(),
            about: entry.about.to_owned(),
            bound: case.bound.name.to_owned(),
            bound_about: case.bound.about.to_owned(),
            constants: case.constants.iter().map(|(name, value)| (name.to_owned(), value.clone())).collect(),
            mutant: case.mutant.clone(),
            lesson,
            processes: walk.processes(),
            kinds,
            guards,
            claims: claims.collect(),
            initial: walk.initial().iter().map(|&id| name_of(walk.fingerprint(id))).collect(),
            commands: self.commands.clone().unwrap_or_else(|| CommandsView {
                check: format!("{} check {words}", self.program),
                explore: format!("{} explore {words}", self.program),
            }),
        }
    }

    /// A page that needs no server: of a counterexample, or of the states near the initial ones.
    ///
    /// # Errors
    /// If there is no such case or counterexample, or this build has no page.
    pub fn page(&self, request: &AskedCase, counterexample: Option<&str>) -> Result<String, RequestError> {
        let Some(id) = counterexample else {
            let open = self.open(request)?;
            return export::page(self.models(), &open, PageContent::Start, None).map_err(RequestError::Broken);
        };

        let (saved, case) = self.saved(id)?;
        if saved.kind == driver::KIND {
            let run = self.driver_run(id, &saved, &AtomicBool::new(false))?;
            return export::failed_run_page(&run, id, &saved).map_err(RequestError::Broken);
        }

        let file = FailureFile::new(id, &saved);
        let shown = self.show(saved, &case)?;
        let open = self.case(&shown.case.case)?;
        let shown = PageContent::Counterexample(Box::new(shown));
        export::page(self.models(), &open, shown, Some(file)).map_err(RequestError::Broken)
    }

    /// A path of an open case as the text of a file: `html`, or `itf` or `json`, which `replay` reads.
    ///
    /// # Errors
    /// If the model does not allow the path, or the format or property is unknown.
    pub fn export(&self, open: &LoadedModel, request: &AskedExport, format: &str) -> Result<String, RequestError> {
        let path = open.whole_path(request)?;
        if format != "html" {
            return text_in(format, &open.saved(request, path)?);
        }

        // The page cannot tell by itself that a lasso violates its property.
        let mut file = None;
        if request.back_to.is_some() && request.property.is_some() {
            file = Some(FailureFile::new(&open.view.model, &open.saved(request, path.clone())?));
        }
        let shown = PageContent::Path { path, back_to: request.back_to, property: request.property.clone() };
        export::page(self.models(), open, shown, file).map_err(RequestError::Broken)
    }

    /// Compares a loaded model with another variant of it.
    ///
    /// # Errors
    /// If there is no such mutant, or they share no initial state.
    pub fn compare(
        &self,
        open: &LoadedModel,
        request: &AskedCompare,
        budget: &Budget,
    ) -> Result<ComparedView, RequestError> {
        let set = open.case.constants.iter().map(|(name, value)| (name.to_owned(), value.to_string())).collect();
        let bound = Some(open.case.bound.name.to_owned());
        let other =
            self.open(&AskedCase { model: open.view.model.clone(), bound, set, mutant: request.mutant.clone() })?;
        if other.view.case == open.view.case {
            return Err(RequestError::wrong("this variant is already open; choose another mutant"));
        }
        // A walk of its own, so that no two are ever waited for.
        let mut there = other.case.subject.walk();
        let mut here = open.walk();
        let compared = compare(&mut here, &mut there, budget)
            .ok_or_else(|| RequestError::wrong("cannot compare: the two have no initial state in common"))?;
        let of_this = |step| step_view(&here, step);
        let of_other = |step| step_view(&there, step);
        let differ = compared.differ.into_iter();
        let differ = differ.map(|(here, there)| DifferView { here: of_this(here), there: of_other(there) }).collect();
        Ok(ComparedView {
            other: other.view.clone(),
            only_here: compared.only_here.into_iter().map(of_this).collect(),
            only_there: compared.only_there.into_iter().map(of_other).collect(),
            differ,
            path: compared.path.map(|(start, way)| path_view(&mut here, start, &way)),
            looked_at: compared.looked_at,
            exhaustive: compared.exhaustive,
        })
    }
}

impl From<InputError> for RequestError {
    fn from(error: InputError) -> Self {
        RequestError::Wrong(error.to_string())
    }
}

impl From<FileError> for RequestError {
    fn from(error: FileError) -> Self {
        RequestError::Wrong(error.to_string())
    }
}

/// Returns the options for a check that a page starts.
pub fn options() -> Options {
    Options { memory: memory::safe_share(), ..Options::default() }
}

/// Returns the text of a file in the format `itf` or `json`.
fn text_in(format: &str, saved: &Saved) -> Result<String, RequestError> {
    match format {
        "itf" => Ok(itf_text(saved)),
        "json" => Ok(file_text(saved)),
        other => Err(RequestError::Wrong(format!("unknown format `{other}`: use itf or json, or html for a path"))),
    }
}

/// Returns the loaded model with this name, and marks it as most recently used.
fn touch(open: &mut Vec<Arc<LoadedModel>>, name: &str) -> Option<Arc<LoadedModel>> {
    let at = open.iter().position(|known| known.view.case == name)?;
    let known = open.remove(at);
    open.push(Arc::clone(&known));
    Some(known)
}

/// Returns the name of a case: the model's name, and a hash of its bound, constants and mutant.
fn case_name(case: &Case) -> String {
    let constants: BTreeMap<_, _> = case.constants.iter().collect();
    let identity = serde_json::json!([case.bound.name, constants, case.mutant]).to_string();
    format!("{}-{}", case.model, counterexample_file::hex(&Sha256::digest(identity)[..5]))
}

/// The model and its constants as the command line takes them.
fn words(case: &Case) -> String {
    let mut words = vec![case.model.to_owned(), format!("--bound {}", case.bound.name)];
    let of_bound: BTreeMap<_, _> = case.bound.constants.iter().map(|(name, value)| (*name, value)).collect();
    let changed = case.constants.iter().filter(|(name, value)| of_bound.get(name) != Some(value));
    words.extend(changes(changed, case.mutant.as_deref()));
    words.join(" ")
}

/// Maximum number of loaded models. Each keeps its explored states.
const MAX_OPEN: usize = 8;

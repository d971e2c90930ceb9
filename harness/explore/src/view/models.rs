//! Views of models and systems.

use super::StateName;
use proofmark_conform::interleave;
use proofmark_registry::store::Saved;
use proofmark_registry::{ModelEntry, SystemEntry};
use proofmark_vocabulary::{Profile, Value};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The models and systems that can be opened.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct ModelsView {
    /// The name of the program.
    pub program: String,
    /// Its version.
    pub version: String,
    /// The models, then the clusters of the systems.
    pub models: Vec<ModelView>,
    /// The systems.
    pub systems: Vec<SystemView>,
    /// The model that the program was started with, which a page without a link shows.
    pub start: StartView,
}

/// The model that a page without a link shows.
#[derive(Clone, Debug, Default, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct StartView {
    /// The model.
    pub model: String,
    /// The bound.
    pub bound: Option<String>,
    /// The changed constants.
    pub set: BTreeMap<String, String>,
    /// The planted bug.
    pub mutant: Option<String>,
    /// The counterexample to open.
    pub counterexample: Option<String>,
}

/// A model of the registry.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct ModelView {
    /// Its name.
    pub name: &'static str,
    /// Description of the model.
    pub about: &'static str,
    /// Whether it is the cluster of a system: real code, explored as a model.
    pub cluster: bool,
    /// Its constants.
    pub constants: Vec<ConstantView>,
    /// Its bounds; the first is the default.
    pub bounds: Vec<BoundView>,
    /// The bugs that can be planted.
    pub mutants: Vec<MutantView>,
}

/// A constant.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct ConstantView {
    /// Its name.
    pub name: &'static str,
    /// Description of the constant.
    pub about: &'static str,
    /// The values that it may have, in words.
    pub domain: String,
}

/// A bound.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct BoundView {
    /// Its name.
    pub name: &'static str,
    /// Purpose of the bound.
    pub about: &'static str,
    /// `ci` or `deep`.
    pub profile: &'static str,
    /// The constants.
    #[cfg_attr(feature = "server", schema(value_type = Object))]
    pub constants: BTreeMap<&'static str, Value>,
    /// Recorded number of distinct states, if any.
    pub distinct: Option<u64>,
}

/// A bug that can be planted.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct MutantView {
    /// Its name.
    pub name: &'static str,
    /// The smallest bound that shows it.
    pub bound: &'static str,
    /// Description of the bug.
    pub lesson: &'static str,
}

/// A system: code that is tied to its model by links.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct SystemView {
    /// Its name.
    pub name: &'static str,
    /// Description of the code.
    pub about: &'static str,
    /// Its links.
    pub links: Vec<String>,
    /// The bugs that can be planted in its code.
    pub mutants: Vec<MutantView>,
    /// The cases of its concurrent code, if it has some.
    pub cases: Vec<RunCaseView>,
}

/// A case of concurrent code: some threads, in every order.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct RunCaseView {
    /// Its name.
    pub name: &'static str,
    /// Description of the case.
    pub about: &'static str,
    /// Name of the explorer: `loom` or `shuttle`.
    pub explorer: &'static str,
    /// Number of threads.
    pub threads: usize,
}

impl ModelsView {
    /// Keeps only the model of this name, and no systems.
    pub(crate) fn only(mut self, name: &str) -> Self {
        self.models.retain(|model| model.name == name);
        self.systems.clear();
        self
    }
}

impl ModelView {
    /// A model of the registry, or the cluster of a system.
    pub fn of(entry: &ModelEntry) -> Self {
        let bounds = entry.bounds.iter().map(|bound| BoundView {
            name: bound.name,
            about: bound.about,
            profile: if bound.profile == Profile::Ci { "ci" } else { "deep" },
            constants: bound.constants.iter().cloned().collect(),
            distinct: bound.counts.map(|counts| counts.distinct),
        });
        let constants = entry.constants.iter().map(|constant| ConstantView {
            name: constant.name,
            about: constant.about,
            domain: constant.domain.to_string(),
        });
        Self {
            name: entry.name,
            about: entry.about,
            cluster: entry.target.0 != entry.name,
            constants: constants.collect(),
            bounds: bounds.collect(),
            mutants: mutants(entry),
        }
    }
}

impl SystemView {
    /// A system of the registry.
    pub fn of(entry: &SystemEntry) -> Self {
        Self {
            name: entry.name,
            about: entry.about,
            links: entry.own_links().iter().map(|link| link.code().to_owned()).collect(),
            mutants: mutants(&entry.cluster),
            cases: entry.cases().iter().map(RunCaseView::of).collect(),
        }
    }
}

fn mutants(entry: &ModelEntry) -> Vec<MutantView> {
    let mutants = entry.mutants.iter();
    mutants.map(|mutant| MutantView { name: mutant.name, bound: mutant.bound, lesson: mutant.lesson }).collect()
}

impl RunCaseView {
    /// Returns the view of a case.
    pub fn of(case: &interleave::Case) -> Self {
        Self { name: case.name, about: case.about, explorer: case.explorer.name(), threads: case.threads }
    }
}

/// Asks for a model at a bound, perhaps with changed constants or a bug planted.
#[derive(Clone, Debug, Default, Deserialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct AskedCase {
    /// The model.
    pub model: String,
    /// The bound. The default is the mutant's, or else the first.
    pub bound: Option<String>,
    /// Changes of constants, as `--set KEY=VALUE` takes them.
    #[serde(default)]
    pub set: BTreeMap<String, String>,
    /// The planted bug.
    pub mutant: Option<String>,
}

/// A model that is open.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct CaseView {
    /// Name of the case in URL paths. Equal requests get the same name.
    pub case: String,
    /// The model.
    pub model: String,
    /// Description of the model.
    pub about: String,
    /// The bound.
    pub bound: String,
    /// Purpose of the bound.
    pub bound_about: String,
    /// The constants.
    #[cfg_attr(feature = "server", schema(value_type = Object))]
    pub constants: BTreeMap<String, Value>,
    /// The planted bug.
    pub mutant: Option<String>,
    /// Description of the planted bug.
    pub lesson: Option<String>,
    /// The processes of a diagram; empty if the model names none.
    pub processes: Vec<String>,
    /// The kinds of action, where the model names them.
    pub kinds: Vec<&'static str>,
    /// The guards, where the model names them.
    pub guards: Vec<&'static str>,
    /// The model's properties.
    pub claims: Vec<ClaimView>,
    /// The initial states.
    pub initial: Vec<StateName>,
    /// The commands that check it, and open it here.
    pub commands: CommandsView,
}

/// The commands for this case.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct CommandsView {
    /// The command that checks the case.
    pub check: String,
    /// The command that opens the case in the explorer.
    pub explore: String,
}

/// A claim of a model.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct ClaimView {
    /// Its name.
    pub name: &'static str,
    /// Its kind.
    pub kind: &'static str,
    /// Whether this bound checks it.
    pub checked: bool,
    /// Whether this bound expects it to fail.
    pub expected_to_fail: bool,
    /// Source location of the property.
    pub stated: Option<String>,
}

impl StartView {
    /// The model of a counterexample.
    pub fn of(saved: &Saved) -> Self {
        Self {
            model: saved.model.clone(),
            bound: Some(saved.bound.clone()),
            set: saved.settings().into_iter().collect(),
            mutant: saved.mutant.clone(),
            counterexample: None,
        }
    }

    /// Returns the request that opens this model.
    pub fn asked(&self) -> AskedCase {
        let Self { model, bound, set, mutant, counterexample: _ } = self.clone();
        AskedCase { model, bound, set, mutant }
    }
}

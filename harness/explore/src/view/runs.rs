//! Requests and views for runs of the code that are aligned with its model.

pub use proofmark_export::{
    AllowedView, DifferenceView, HistoryView, MessageView, RunEventView, RunExplainedView, RunInstanceView, RunView,
    SceneView,
};

use serde::Deserialize;
use std::collections::BTreeMap;

/// Requests a run of the code, aligned with its model.
#[derive(Clone, Debug, Deserialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
#[serde(tag = "kind", rename_all = "kebab-case", deny_unknown_fields)]
pub enum AskedRun {
    /// A run of the simulator.
    Seed {
        /// The system.
        system: String,
        /// The seed.
        seed: u64,
        /// Changes of constants, as `--set KEY=VALUE` takes them.
        #[serde(default)]
        set: BTreeMap<String, String>,
        /// The bug in the code, by its mutant's name.
        mutant: Option<String>,
    },
    /// A recorded trace, or a saved failure whose model this program lacks.
    Trace {
        /// The text of its file, or its bytes as a URL that starts with `data:application/octet-stream;base64,`.
        text: String,
    },
    /// A history of the threads of a case.
    Case {
        /// The system.
        system: String,
        /// The case of its concurrent code.
        case: String,
        /// The bug in the code, by its mutant's name.
        mutant: Option<String>,
        /// Number of the distinct history, from 1, in the order of exploration. The default is the failing history, or
        /// else the first.
        history: Option<u64>,
    },
    /// A stored counterexample of a system's cluster, of a driver, or of a model that this program lacks.
    Counterexample {
        /// Its ID.
        id: String,
    },
}

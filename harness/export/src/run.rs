//! Views of a run of the code that is aligned with its model.

use crate::SceneView;
use proofmark_conform::alignment::{AlignedEvent, AlignedInstance, AlignedRun, AlignmentVerdict};
use proofmark_conform::trace::{AllowedState, Difference};
use proofmark_vocabulary::Value;
use serde::Serialize;
use std::collections::BTreeMap;

/// A run of the code. Each event has the steps of the model that explain it.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct RunView {
    /// The system.
    pub system: String,
    /// The title, such as the seed or the file of the trace.
    pub title: String,
    /// The command that judges it.
    pub command: Option<String>,
    /// The names of the nodes.
    pub nodes: Vec<String>,
    /// The model.
    pub model: String,
    /// The instances of the model that the run is about.
    pub instances: Vec<RunInstanceView>,
    /// The events, in the order of the run.
    pub events: Vec<RunEventView>,
    /// `explained`: the model allows every event; `diverges`: it does not allow one; `undecided`: the check reached a
    /// limit; `ordered`: the history is linearizable, and was not aligned with a model; `wrong`: the run fails for a
    /// reason that belongs to no single event; `unchecked`: the events are those of a file whose model is missing.
    pub verdict: &'static str,
    /// The index of the event that is not explained, if it is one.
    pub diverges_at: Option<usize>,
    /// Explanation of the verdict.
    pub why: Option<String>,
    /// Position of this history, if the run is one of a case.
    pub history: Option<HistoryView>,
}

/// Position of a history among those of its case.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct HistoryView {
    /// Number of the history among the distinct ones, from 1, in the order of exploration; null if the case fails
    /// before the history is checked.
    pub number: Option<u64>,
    /// Number of distinct histories that were checked up to this one.
    pub met: u64,
}

/// An instance of the model.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct RunInstanceView {
    /// Its name.
    pub name: String,
    /// The state in which it begins.
    #[cfg_attr(feature = "openapi", schema(value_type = Object))]
    pub begins: Value,
}

/// An event of the code.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct RunEventView {
    /// Description of the event.
    pub event: String,
    /// The node that acts, and its messages. Processes are the nodes.
    pub scene: SceneView,
    /// The steps of the model that explain it, for each instance that it concerns.
    pub instances: Vec<RunExplainedView>,
}

/// The effect of an event on one instance of the model.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct RunExplainedView {
    /// The index of the instance.
    pub instance: usize,
    /// The fields of the model's state that the node determines afterwards, by name.
    #[cfg_attr(feature = "openapi", schema(value_type = Object))]
    pub code: BTreeMap<String, Value>,
    /// The actions that explain the event; empty for a stuttering step or an unexplained event.
    pub explained_by: Vec<String>,
    /// The model's state afterwards; null where it is not explained.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<Object>))]
    pub model: Option<Value>,
    /// The states that the model would have allowed, the nearest first, where it is not explained.
    pub allowed: Vec<AllowedView>,
}

/// A state that the model would have allowed.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct AllowedView {
    /// The actions that lead to the state; empty for a stuttering step.
    pub actions: Vec<String>,
    /// The state.
    #[cfg_attr(feature = "openapi", schema(value_type = Object))]
    pub value: Value,
    /// The code's differences from this state, in the order of the fields.
    pub differs: Vec<DifferenceView>,
}

/// A difference between the code and the model.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct DifferenceView {
    /// Name of the field, or the text of a message.
    pub field: String,
    /// The value in the code; null if a message differs.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<Object>))]
    pub code: Option<Value>,
    /// The value in the model; null if a message differs.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<Object>))]
    pub model: Option<Value>,
    /// Description of the difference.
    pub words: String,
}

impl RunView {
    /// A run of a system.
    pub fn new(system: &str, model: &str, title: String, command: Option<String>, aligned: AlignedRun) -> Self {
        let AlignedRun { nodes, instances, events, verdict } = aligned;
        let (verdict, diverges_at, why) = match verdict {
            AlignmentVerdict::Explained => ("explained", None, None),
            AlignmentVerdict::Diverges(at, why) => ("diverges", Some(at), Some(why)),
            AlignmentVerdict::Undecided(at, why) => ("undecided", at, Some(why)),
            AlignmentVerdict::Ordered => ("ordered", None, None),
            AlignmentVerdict::Wrong(why) => ("wrong", None, Some(why)),
        };
        let instances = instances.into_iter().map(|(name, begins)| RunInstanceView { name, begins });
        let explained = |of: AlignedInstance| RunExplainedView {
            instance: of.instance,
            code: of.code,
            explained_by: of.actions,
            model: of.model,
            allowed: of.allowed.into_iter().map(AllowedView::from).collect(),
        };
        let event = |event: AlignedEvent| RunEventView {
            event: event.event,
            scene: event.scene.into(),
            instances: event.instances.into_iter().map(explained).collect(),
        };
        Self {
            system: system.to_owned(),
            title,
            command,
            nodes,
            model: model.to_owned(),
            instances: instances.collect(),
            events: events.into_iter().map(event).collect(),
            verdict,
            diverges_at,
            why,
            history: None,
        }
    }
}

impl From<AllowedState> for AllowedView {
    fn from(allowed: AllowedState) -> Self {
        let AllowedState { actions, value, differences } = allowed;
        let differs = differences.into_iter().map(|difference| {
            let words = difference.to_string();
            let Difference { field, code, model, .. } = difference;
            DifferenceView { field, code, model, words }
        });
        Self { actions, value, differs: differs.collect() }
    }
}

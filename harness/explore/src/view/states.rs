//! Views of a state and its steps.

use super::StateName;
use proofmark_check::state_space;
use proofmark_export::{MessageView, SceneView, fault_name};
use proofmark_vocabulary::{Change, Picture, Value};
use serde::Serialize;
use std::collections::BTreeMap;

/// A state, with its properties and enabled steps.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct StateView {
    /// Its name.
    pub id: StateName,
    /// Its fields.
    #[cfg_attr(feature = "server", schema(value_type = Object))]
    pub value: Value,
    /// Values of the state predicates in this state.
    pub truths: Vec<TruthView>,
    /// Whether it is an initial state.
    pub initial: bool,
    /// Whether no step leaves it, and the model forbids that.
    pub deadlock: bool,
    /// The enabled steps, in the model's order.
    pub steps: Vec<StepView>,
    /// The model's own picture of the state; absent if it has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "server", schema(value_type = Option<Object>))]
    pub picture: Option<Picture>,
    /// The fields of a state whose value is its `Debug` text; otherwise absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "server", schema(value_type = Option<Object>))]
    pub fields: Option<Value>,
}

/// The messages that are in flight before the first step.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct InitialMessagesView {
    /// The messages of each initial state that has any.
    pub messages: BTreeMap<StateName, Vec<MessageView>>,
}

/// Value of a property's predicate in one state.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct TruthView {
    /// The claim's name.
    pub claim: &'static str,
    /// Its kind.
    pub kind: &'static str,
    /// `state`; `from` or `to` of a `leads-to`.
    pub predicate: &'static str,
    /// Whether it is true.
    pub holds: bool,
    /// Its parts, where the model names them.
    pub clauses: Vec<ClauseView>,
}

/// A part of a predicate.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct ClauseView {
    /// Description of the clause.
    pub name: String,
    /// Whether it is true.
    pub holds: bool,
}

/// An enabled step.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct StepView {
    /// The action in words.
    pub action: String,
    /// Its kind, where the model names kinds.
    pub kind: Option<&'static str>,
    /// The state that it leads to; null where that is beyond the model's boundary.
    pub to: Option<StateName>,
    /// The changes to the state.
    pub changes: Vec<ChangeView>,
    /// The claims of steps that it violates.
    pub violates: Vec<ViolationView>,
    /// The acting process and its messages.
    pub scene: SceneView,
    /// An explanation, such as why an answer says no; absent where there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
}

/// A part in which two values differ.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct ChangeView {
    /// Path of the part, such as `outcome[2]`; empty if the whole value differs.
    pub path: String,
    /// The old value; absent if the part was added.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "server", schema(value_type = Option<Object>))]
    pub before: Option<Value>,
    /// The new value; absent if the part was removed.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "server", schema(value_type = Option<Object>))]
    pub after: Option<Value>,
}

/// A claim of steps that a step violates.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct ViolationView {
    /// The claim.
    pub claim: &'static str,
    /// Explanation, if more is known than that the property is false.
    pub why: Option<String>,
}

/// The actions that are enabled in other states but not in this one.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct DisabledView {
    /// The disabled actions, sorted by description.
    pub disabled: Vec<DisabledStepView>,
    /// Number of states from which the actions were collected.
    pub looked_at: usize,
    /// Whether those are all.
    pub exhaustive: bool,
}

/// An action that cannot happen in a state.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct DisabledStepView {
    /// The action in words.
    pub action: String,
    /// Its kind, where the model names kinds.
    pub kind: Option<&'static str>,
    /// The process that would act.
    pub process: Option<usize>,
    /// The fault that it would be, if it is one.
    pub fault: Option<&'static str>,
    /// The guard that is false, where the model names its guards.
    pub guard: Option<&'static str>,
    /// Description of the guard, if the model has one. Backticks quote a formula.
    pub guard_says: Option<&'static str>,
}

impl From<state_space::Truth> for TruthView {
    fn from(truth: state_space::Truth) -> Self {
        let state_space::Truth { claim, kind, predicate, holds, clauses } = truth;
        let clauses = clauses.into_iter().map(|clause| ClauseView { name: clause.name, holds: clause.holds }).collect();
        Self { claim, kind, predicate, holds, clauses }
    }
}

impl StepView {
    /// A step that leads to a state of this name.
    pub fn new(step: state_space::Step, to: Option<StateName>) -> Self {
        let state_space::Step { action, kind, to: _, changes, violates, scene, note } = step;
        Self {
            action,
            kind,
            to,
            changes: changes.into_iter().map(ChangeView::from).collect(),
            violates: violates.into_iter().map(|(claim, why)| ViolationView { claim, why }).collect(),
            scene: scene.into(),
            note,
        }
    }
}

impl From<state_space::Disabled> for DisabledStepView {
    fn from(disabled: state_space::Disabled) -> Self {
        let state_space::Disabled { action, kind, guard, guard_says, scene } = disabled;
        Self { action, kind, process: scene.process, fault: scene.fault.map(fault_name), guard, guard_says }
    }
}

impl From<Change> for ChangeView {
    fn from(change: Change) -> Self {
        let Change { path, before, after } = change;
        Self { path, before, after }
    }
}

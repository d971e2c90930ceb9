//! Views of the state graph.

use super::StateName;
use serde::Serialize;

/// The neighbourhood of a state.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct NeighbourhoodView {
    /// The states.
    pub nodes: Vec<NodeView>,
    /// The steps between them.
    pub edges: Vec<EdgeView>,
    /// Number of states that are omitted because of the limit, or because they are in the next layer.
    pub left_out: usize,
}

/// A state of a graph.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct NodeView {
    /// Its name.
    pub id: StateName,
    /// Distance in steps; -1 for a predecessor.
    pub layer: i64,
    /// Whether it is an initial one.
    pub initial: bool,
    /// Whether it is a deadlock.
    pub deadlock: bool,
    /// The claims of states that it violates.
    pub violates: Vec<&'static str>,
    /// The action by which the state was first reached.
    pub label: String,
}

/// A step of a graph.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct EdgeView {
    /// The source state.
    pub from: StateName,
    /// The target state.
    pub to: StateName,
    /// The action in words.
    pub action: String,
    /// Its kind.
    pub kind: Option<&'static str>,
    /// The claims of steps that it violates.
    pub violates: Vec<&'static str>,
}

/// The whole graph, summarised.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct ClustersView {
    /// The clusters, the largest that are shown, in the order of their keys.
    pub clusters: Vec<ClusterView>,
    /// The steps between and within clusters.
    pub edges: Vec<ClusterEdgeView>,
    /// Number of clusters that are merged into the last one because of the limit.
    pub merged: usize,
    /// Total number of states.
    pub states: usize,
    /// Whether those are all states of the model.
    pub exhaustive: bool,
}

/// States that are alike.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct ClusterView {
    /// The value that the states have in common.
    pub key: String,
    /// Number of states.
    pub states: usize,
    /// The first of them.
    pub sample: StateName,
    /// Whether an initial one is among them.
    pub initial: bool,
    /// Number of states that violate a state property.
    pub violating: usize,
    /// Number of deadlocked states.
    pub deadlocks: usize,
}

/// The steps between two clusters.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct ClusterEdgeView {
    /// The index of the cluster that they leave.
    pub from: usize,
    /// The index of the cluster that they reach.
    pub to: usize,
    /// Number of steps.
    pub steps: usize,
}

/// States as points, laid out by depth. All arrays of points are parallel.
#[derive(Clone, Debug, Default, Serialize)]
#[cfg_attr(feature = "server", derive(utoipa::ToSchema))]
pub struct PointsView {
    /// The names of the states.
    pub ids: Vec<StateName>,
    /// Distance of each state from an initial state.
    pub depth: Vec<u32>,
    /// Positions among the states of the same depth, from -1 to 1.
    pub x: Vec<f32>,
    /// Positions by depth, which the page draws from left to right.
    pub y: Vec<f32>,
    /// The indices of those that violate a claim of states.
    pub violating: Vec<u32>,
    /// The indices of the deadlocks.
    pub deadlocks: Vec<u32>,
    /// Steps, each as the two indices between which it leads.
    pub edges: Vec<u32>,
    /// Number of steps that are omitted because of the limit.
    pub left_out_edges: usize,
    /// Whether those are all states of the model.
    pub exhaustive: bool,
}

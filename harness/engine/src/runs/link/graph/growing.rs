//! Adds states, actions, kinds and edges to a graph.

use super::of_run::text_key;
use super::{ActionFacts, ActionId, Edge, EdgeId, Graph, Index, Node, StateId, Status};
use crate::runs::link::kinds::{Kind, MAX_KINDS, kind_names};
use crate::runs::link::roles::Usage;
use proofmark_check::internal::{ActionRef, list_actions, successor};
use proofmark_check::{AnyAction, AnyState};
use proofmark_vocabulary::Model;
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::ops::Range;

impl Graph {
    /// Computes the edges of a state, unless it has them.
    pub(super) fn expand(&mut self, from: StateId) -> Range<EdgeId> {
        if let Some(edges) = &self.nodes[from as usize].edges {
            return edges.clone();
        }
        if self.growth.is_lazy {
            return self.expand_lazily(from);
        }
        let first = self.edges.len() as EdgeId;
        let first_request = self.requests.len() as u32;

        let list = list_actions(&self.model, self.state(from));
        let mut listed = list.actions();
        let mut ids = Vec::new();
        self.add_actions(&mut listed, &mut ids);
        let mut ignored = Vec::new();
        // The model gets its own action and not the stored one, since `==` may omit a field.
        for (action, &id) in listed.into_iter().zip(&ids) {
            if let Some(next) = successor(&self.model, self.state(from), action) {
                let edge = self.transition(from, id, next);
                self.add_edge(edge);
            } else {
                self.note_kinds(id, None);
                if self.usage(id).is_tried_if_ignored {
                    ignored.push(id);
                }
            }
        }

        let forbidden = self.add_forbidden(from, &mut ids);
        for &id in &ids[forbidden] {
            self.add_edge(self.edge(from, id, from, Status::Forbidden));
        }
        for id in ignored {
            self.add_edge(self.edge(from, id, from, Status::Ignored));
        }
        let edges = self.assign_edges(from, first, first_request);
        self.nodes[from as usize].index = Index::of(self, from);
        edges
    }

    /// Gives a state the edges and the requests from these on.
    pub(super) fn assign_edges(&mut self, from: StateId, first: EdgeId, first_request: u32) -> Range<EdgeId> {
        let edges = first..self.edges.len() as EdgeId;
        let node = &mut self.nodes[from as usize];
        node.edges = Some(edges.clone());
        node.requests = first_request..self.requests.len() as u32;
        node.index = None;
        edges
    }

    /// Updates the kinds of an action that the model lists. `transition` is its edge, if it is enabled.
    pub(super) fn note_kinds(&mut self, action: ActionId, transition: Option<&Edge>) {
        let facts = &self.facts[action as usize];
        note_kind(&mut self.kinds[facts.kind], facts.usage, transition);
        for &kind in &facts.nested_kinds {
            note_kind(&mut self.kinds[kind], facts.usage, transition);
        }
    }

    /// Returns the index of a kind, unless it is nested and there are too many.
    fn add_kind(&mut self, name: &str, is_nested: bool) -> Option<usize> {
        let known = self.kinds.iter().position(|kind| *kind.name == *name && kind.is_nested == is_nested);
        if known.is_some() || (is_nested && self.kinds.len() >= MAX_KINDS) {
            return known;
        }
        self.kinds.push(Kind { name: name.into(), is_nested, ..Kind::default() });
        Some(self.kinds.len() - 1)
    }

    /// Adds the state that an enabled action leads to, updates the action's kinds, and returns the edge to add.
    pub(super) fn transition(&mut self, from: StateId, action: ActionId, next: AnyState) -> Edge {
        let to = self.add_state(next);
        let edge = self.edge(from, action, to, Status::Enabled);
        self.note_kinds(action, Some(&edge));
        edge
    }

    /// Returns an edge with the next ID.
    pub(super) fn edge(&self, from: StateId, action: ActionId, to: StateId, status: Status) -> Edge {
        let stays_inside = self.is_inside(to);
        let is_request = stays_inside && self.usage(action).is_requested;
        let is_change = self.differ(from, to);
        Edge { id: self.edges.len() as EdgeId, from, action, to, status, is_request, is_change, stays_inside }
    }

    /// Adds an edge, unless its state has one for that action.
    fn add_edge(&mut self, edge: Edge) {
        if self.facts[edge.action as usize].last_state.replace(edge.from) != Some(edge.from) {
            self.push_edge(edge);
        }
    }

    pub(super) fn push_edge(&mut self, edge: Edge) {
        self.leaving += u64::from(!edge.stays_inside);
        if edge.is_request {
            self.requests.push(edge.action);
        }
        self.edges.push(edge);
    }

    /// Returns whether two states are unequal. In a chain, equal states can have different IDs.
    fn differ(&self, one: StateId, other: StateId) -> bool {
        one != other && self.chain.as_ref().is_none_or(|chain| chain.differ(one, other))
    }

    pub(super) fn add_state(&mut self, state: AnyState) -> StateId {
        let id = match &mut self.chain {
            Some(chain) => chain.push(state),
            None => self.states.insert(state),
        };
        if id as usize == self.nodes.len() {
            let is_inside = self.growth.is_unbounded || self.model.within_boundary(self.state(id));
            let edges = if is_inside { None } else { Some(0..0) };
            self.nodes.push(Node { edges, requests: 0..0, index: None, is_inside, parent: None });
        }
        id
    }

    /// Appends the IDs of the actions that the model lists in a state, and returns their places in `ids`.
    pub(super) fn add_listed(&mut self, state: StateId, ids: &mut Vec<ActionId>) -> Range<usize> {
        let listed = list_actions(&self.model, self.state(state));
        self.add_actions(&mut listed.actions(), ids)
    }

    /// Does the same for the actions that the driver tries there unless the model enables them.
    pub(super) fn add_forbidden(&mut self, state: StateId, ids: &mut Vec<ActionId>) -> Range<usize> {
        let forbidden = self.roles.forbidden_in(self.state(state));
        self.add_actions(&mut forbidden.iter().map(ActionRef::from).collect::<Vec<_>>(), ids)
    }

    /// Puts some actions into the graph's order, appends their IDs, and returns their places in `ids`.
    fn add_actions(&mut self, actions: &mut [ActionRef<'_>], ids: &mut Vec<ActionId>) -> Range<usize> {
        self.order.apply(actions);
        let start = ids.len();
        ids.reserve(actions.len());
        for &action in &*actions {
            ids.push(self.add_action(action, ids.last().copied()));
        }
        start..ids.len()
    }

    /// Returns the ID of an action that is listed after `previous`.
    fn add_action(&mut self, action: ActionRef<'_>, previous: Option<ActionId>) -> ActionId {
        let guess = previous.map_or(0, |previous| self.facts[previous as usize].follower);
        if !self.facts.is_empty() && action.is(self.action(guess)) {
            return guess;
        }

        let action = action.to_action();
        let id = self.actions.insert(Unhashed(action.clone()));
        if id as usize == self.facts.len() {
            let (outer, nested) = kind_names(&self.model, &action);
            let key = if self.growth.is_lazy { text_key(&action) } else { 0 };
            self.add_facts(action, &outer, &nested);
            self.facts[id as usize].key = key;
        }
        if let Some(previous) = previous {
            self.facts[previous as usize].follower = id;
        }
        id
    }

    /// Gives an action the next ID. The other arguments name its kinds.
    pub(super) fn add_facts(&mut self, action: AnyAction, outer: &str, nested: &[String]) -> ActionId {
        let id = self.facts.len() as ActionId;
        let kind = self.add_kind(outer, false).expect("outer kinds have no limit");
        let nested_kinds = match nested {
            [] => Box::default(),
            names => names.iter().filter_map(|name| self.add_kind(name, true)).collect(),
        };
        let usage = self.roles.usage(&action);
        self.facts.push(ActionFacts { action, key: 0, usage, kind, nested_kinds, follower: id, last_state: None });
        id
    }
}

/// Updates a kind for one of its actions that the model lists. `transition` is its edge, if it is enabled.
fn note_kind(kind: &mut Kind, usage: Usage, transition: Option<&Edge>) {
    let is_internal = usage.is_internal();
    kind.is_required |= usage.is_requested && !is_internal;
    kind.has_excluded |= usage.is_excluded();
    if let Some(edge) = transition
        && edge.stays_inside
    {
        kind.is_enabled = true;
        kind.has_change |= edge.is_change;
        kind.has_internal_change |= edge.is_change && is_internal;
    }
}

/// An action in a `Distinct`. Actions need not implement `Hash`, so they are found by their `Debug` text.
#[derive(Clone, PartialEq)]
pub(super) struct Unhashed(pub(super) AnyAction);

impl Hash for Unhashed {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl Debug for Unhashed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

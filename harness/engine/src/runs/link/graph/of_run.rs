//! The graph of one run, and the edges that are added to it on request.
//!
//! A *lazy* graph gives a state only its internal edges. A run then *offers* the action that it wants to request, which
//! adds the edges that may answer it. Generated actions are offered in the same way, also to a graph that is not lazy.

use super::{ActionId, Edge, EdgeId, Graph, StateId, Status, Unhashed};
use crate::runs::link::candidates::MAX_CANDIDATES;
use crate::runs::link::panics;
use crate::runs::link::roles::Role;
use foldhash::quality::FixedState;
use proofmark_check::distinct::same;
use proofmark_check::{AnyAction, AnyState};
use proofmark_vocabulary::Model;
use std::collections::{HashMap, HashSet};
use std::hash::BuildHasher;
use std::ops::{Deref, Range};

/// The graph of one run.
pub(in crate::runs::link) enum RunGraph<'a> {
    Shared(&'a Graph),
    Own(Box<Graph>),
}

/// The way in which a graph grows.
#[derive(Clone, Copy)]
pub(in crate::runs::link) struct Growth {
    pub(in crate::runs::link) is_lazy: bool,
    /// Whether the model's boundary is ignored, as it is for generated actions.
    pub(in crate::runs::link) is_unbounded: bool,
}

/// The states of a lazy graph whose requests alone decide the state. No state is looked up, so each gets a new ID, and
/// only the latest are kept.
#[derive(Default)]
pub(super) struct Chain {
    /// The fingerprint of each state.
    keys: Vec<u64>,
    kept: Vec<(StateId, AnyState)>,
}

/// The actions that the model lists in the states of a position, and those that the driver tries there.
#[derive(Default)]
pub(in crate::runs::link) struct Listings {
    of_states: HashMap<StateId, Listing, FixedState>,
}

struct Listing {
    listed: Vec<ActionId>,
    forbidden: Vec<ActionId>,
}

impl Growth {
    pub(in crate::runs::link) const WHOLE: Self = Self { is_lazy: false, is_unbounded: false };
}

impl RunGraph<'_> {
    /// Makes sure that a state has its edges, or its internal ones if the graph is lazy.
    pub(in crate::runs::link) fn expand(&mut self, state: StateId) {
        if let Self::Own(graph) = self {
            graph.expand(state);
        }
    }

    pub(in crate::runs::link) fn is_lazy(&self) -> bool {
        self.growth.is_lazy
    }

    /// Lists the actions in these states, and returns those that may turn out to be requests.
    pub(in crate::runs::link) fn list(&mut self, states: &[StateId], listings: &mut Listings) -> Vec<ActionId> {
        let graph = self.own();
        let mut actions = Vec::new();
        listings.of_states.clear();
        for state in graph.with_internal_steps(states) {
            let listing = Listing { listed: graph.listed(state), forbidden: graph.forbidden(state) };
            actions.extend(listing.listed.iter().chain(&listing.forbidden));
            listings.of_states.insert(state, listing);
        }
        actions.retain(|&action| graph.usage(action).is_requested);

        let mut is_seen = vec![false; graph.facts.len()];
        actions.retain(|&action| !std::mem::replace(&mut is_seen[action as usize], true));
        actions
    }

    /// Offers one of the actions that [`Self::list`] has returned.
    pub(in crate::runs::link) fn offer_listed(&mut self, states: &[StateId], listings: &Listings, action: ActionId) {
        let graph = self.own();
        for state in graph.with_internal_steps(states) {
            let Some(Listing { listed, forbidden }) = listings.of_states.get(&state) else { continue };
            graph.offer(state, action, listed, &|graph| {
                let is_listed = listed.contains(&action);
                let next = if is_listed { graph.next_state(state, action) } else { None };
                graph.answer(action, next, is_listed, &|| forbidden.contains(&action))
            });
        }
    }

    /// Offers a generated action of this kind, and returns its ID. It counts as listed in all states.
    pub(in crate::runs::link) fn offer_generated(
        &mut self,
        states: &[StateId],
        action: AnyAction,
        kind: &str,
    ) -> ActionId {
        let graph = self.own();
        let id = graph.add_generated(action, kind);
        for state in graph.with_internal_steps(states) {
            let has_choices = graph.growth.is_lazy && !graph.roles.choices.is_empty();
            let listed = if has_choices { graph.listed(state) } else { Vec::new() };
            graph.offer(state, id, &listed, &|graph| {
                // The action was generated for the first state. In another one, its arguments may be out of range.
                let next = if state == states[0] {
                    graph.next_state(state, id)
                } else {
                    panics::tolerate(|| graph.next_state(state, id)).flatten()
                };
                graph
                    .answer(id, next, true, &|| graph.roles.forbidden_in(graph.state(state)).contains(graph.action(id)))
            });
        }
        id
    }

    /// Returns whether a stored state may differ from the run's in a variable that `==` omits. A graph of one run is
    /// not searched for those, since that would cost more than to assume them.
    pub(in crate::runs::link) fn may_omit_variables(&self) -> bool {
        match self {
            Self::Shared(graph) => graph.omits_variables(),
            Self::Own(graph) => graph.chain.is_none(),
        }
    }

    /// Returns a fingerprint of a state that is the same in all runs.
    pub(in crate::runs::link) fn state_key(&self, state: StateId) -> u64 {
        match (self, &self.chain) {
            (Self::Shared(_), _) => FixedState::default().hash_one(state),
            (Self::Own(_), Some(chain)) => chain.keys[state as usize],
            (Self::Own(graph), None) => FixedState::default().hash_one(graph.state(state)),
        }
    }

    /// Returns a number for the edge of a listed action that is the same in all runs. A shared edge has its ID.
    pub(in crate::runs::link) fn edge_key(&self, edge: &Edge) -> u64 {
        let within_state = match self {
            Self::Shared(_) => return edge.id.into(),
            Self::Own(graph) if graph.growth.is_lazy => graph.facts[edge.action as usize].key,
            Self::Own(graph) => (edge.id - graph.edges_of(edge.from)[0].id).into(),
        };
        self.state_key(edge.from).wrapping_add(within_state)
    }

    fn own(&mut self) -> &mut Graph {
        match self {
            Self::Own(graph) => graph,
            Self::Shared(_) => unreachable!("the shared graph does not grow"),
        }
    }
}

impl Deref for RunGraph<'_> {
    type Target = Graph;

    fn deref(&self) -> &Graph {
        match self {
            Self::Shared(graph) => graph,
            Self::Own(graph) => graph,
        }
    }
}

/// The reaction of the model to an offered action.
enum Answer {
    Next(AnyState),
    Stays(Status),
    Disabled,
}

impl Graph {
    /// Returns false if no step but a refused or an ignored request starts in a state.
    pub(in crate::runs::link) fn may_leave(&self, state: StateId) -> bool {
        let is_exit =
            |edge: &Edge| edge.status == Status::Enabled && (edge.is_request || self.usage(edge.action).is_internal());
        if self.edges_of(state).iter().any(is_exit) {
            return true;
        }
        if !self.growth.is_lazy {
            return false;
        }
        // Without such requests, a walk ends by itself where it cannot leave.
        if self.roles.forbidden.is_empty() && !self.roles.has(Role::TriedIfIgnored) {
            return true;
        }

        let state = self.state(state);
        let mut listed = Vec::new();
        self.model.actions(state, &mut listed);
        listed.retain(|action| self.roles.usage(action).is_requested);
        listed
            .into_iter()
            .filter_map(|action| self.model.next_state(state, action))
            .any(|next| self.model.within_boundary(&next))
    }

    /// Gives a state its internal edges.
    pub(super) fn expand_lazily(&mut self, from: StateId) -> Range<EdgeId> {
        let first = self.edges.len() as EdgeId;
        let first_request = self.requests.len() as u32;
        if self.roles.has_internal_steps() {
            for action in self.listed(from) {
                if self.usage(action).is_internal() {
                    self.add_if_enabled(from, action);
                }
            }
        }
        self.assign_edges(from, first, first_request)
    }

    /// Gives a state the edge of an action, and those of the `listed` actions that the code may choose instead. A lazy
    /// graph takes the edges of earlier offers away.
    fn offer(&mut self, from: StateId, action: ActionId, listed: &[ActionId], answer: &dyn Fn(&Self) -> Answer) {
        if let Some(chain) = &mut self.chain {
            chain.kept.retain(|(id, _)| *id == from);
        }
        let is_kept = |edge: &&Edge| !self.growth.is_lazy || self.usage(edge.action).is_internal();
        let kept: Vec<_> = self.edges_of(from).iter().filter(is_kept).copied().collect();
        let is_new = |action| kept.iter().all(|edge| edge.action != action);

        // The edges of a state are adjacent, and earlier moves refer to the old ones. So the kept ones are copied.
        let first = self.edges.len() as EdgeId;
        let first_request = self.requests.len() as u32;
        for edge in &kept {
            self.push_edge(from, edge.action, edge.to, edge.status);
        }

        if is_new(action) {
            match answer(self) {
                Answer::Next(next) => self.add_transition(from, action, next),
                Answer::Stays(status) => self.push_edge(from, action, from, status),
                Answer::Disabled => self.note_kinds(from, action, None),
            }
        }
        if !self.roles.choices.is_empty() {
            for &other in listed {
                if other != action && is_new(other) && self.roles.may_choose(self.action(action), self.action(other)) {
                    self.add_if_enabled(from, other);
                }
            }
        }
        self.assign_edges(from, first, first_request);
    }

    fn answer(
        &self,
        action: ActionId,
        next: Option<AnyState>,
        is_listed: bool,
        is_forbidden: &dyn Fn() -> bool,
    ) -> Answer {
        match next {
            Some(next) => Answer::Next(next),
            None if is_forbidden() => Answer::Stays(Status::Forbidden),
            None if is_listed && self.usage(action).is_tried_if_ignored => Answer::Stays(Status::Ignored),
            None => Answer::Disabled,
        }
    }

    fn next_state(&self, from: StateId, action: ActionId) -> Option<AnyState> {
        self.model.next_state(self.state(from), self.action(action).clone())
    }

    fn add_if_enabled(&mut self, from: StateId, action: ActionId) {
        if let Some(next) = self.next_state(from, action) {
            self.add_transition(from, action, next);
        }
    }

    fn add_transition(&mut self, from: StateId, action: ActionId, next: AnyState) {
        let to = self.add_state(next);
        self.note_kinds(from, action, Some(to));
        self.push_edge(from, action, to, Status::Enabled);
    }

    /// Returns those of these states, and of the ones that internal steps lead to, that are within the boundary.
    fn with_internal_steps(&mut self, states: &[StateId]) -> Vec<StateId> {
        let mut reached = states.to_vec();
        if self.roles.has_internal_steps() {
            let mut seen: HashSet<_, FixedState> = states.iter().copied().collect();
            let mut next = 0;
            while next < reached.len().min(MAX_CANDIDATES) {
                self.expand(reached[next]);
                let internal = self.edges_of(reached[next]).iter().filter(|edge| self.usage(edge.action).is_internal());
                reached.extend(internal.map(|edge| edge.to).filter(|&to| seen.insert(to)));
                next += 1;
            }
            reached.truncate(next);
        }
        reached.retain(|&state| self.is_inside(state));
        for &state in &reached {
            self.expand(state);
        }
        reached
    }

    fn listed(&mut self, state: StateId) -> Vec<ActionId> {
        let mut listed = Vec::new();
        self.model.actions(self.state(state), &mut listed);
        self.add_actions(listed)
    }

    fn forbidden(&mut self, state: StateId) -> Vec<ActionId> {
        self.add_actions(self.roles.forbidden_in(self.state(state)))
    }

    fn add_actions(&mut self, mut actions: Vec<AnyAction>) -> Vec<ActionId> {
        self.order.apply(&mut actions);
        let mut previous = None;
        actions.iter().map(|action| self.add_action(action, &mut previous)).collect()
    }

    /// Returns the ID of a generated action. It replaces an equal one, since its origin belongs to the current state.
    fn add_generated(&mut self, action: AnyAction, kind: &str) -> ActionId {
        if self.chain.is_none() {
            let id = self.actions.insert(Unhashed(action.clone()));
            if let Some(facts) = self.facts.get_mut(id as usize) {
                facts.action = action;
                return id;
            }
        }
        self.add_facts(action, kind, &[])
    }
}

impl Chain {
    pub(super) fn push(&mut self, state: AnyState) -> StateId {
        let id = self.keys.len() as StateId;
        self.keys.push(FixedState::default().hash_one(&state));
        self.kept.push((id, state));
        id
    }

    pub(super) fn state(&self, state: StateId) -> &AnyState {
        &self.kept.iter().find(|(id, _)| *id == state).expect("a run asks only for the states of its last step").1
    }

    pub(super) fn differ(&self, one: StateId, other: StateId) -> bool {
        self.keys[one as usize] != self.keys[other as usize] || !same(self.state(one), self.state(other))
    }
}

/// Returns a fingerprint of an action's text.
pub(super) fn text_key(action: &AnyAction) -> u64 {
    FixedState::default().hash_one(format!("{action:?}"))
}

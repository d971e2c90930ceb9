//! The graph of one run, and the edges that are added to it on request.
//!
//! A *lazy* graph gives a state only its internal edges. A run then *offers* the action that it wants to request, which
//! adds the edges that may answer it. Generated actions are offered in the same way, also to a graph that is not lazy.

use super::{ActionId, Edge, EdgeId, Graph, StateId, Status, Unhashed};
use crate::runs::link::candidates::MAX_CANDIDATES;
use crate::runs::link::panics;
use crate::runs::link::roles::Role;
use foldhash::quality::FixedState;
use proofmark_check::internal::successor;
use proofmark_check::{AnyAction, AnyState};
use proofmark_vocabulary::Model;
use std::borrow::Cow;
use std::collections::HashSet;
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

/// The actions that the model lists in the states of a position, and those that the driver tries there. Each step of a
/// run fills it again.
#[derive(Default)]
pub(in crate::runs::link) struct Listings {
    /// The actions that may turn out to be requests, each once.
    pub(in crate::runs::link) requestable: Vec<ActionId>,
    of_states: Vec<Listing>,
    /// The actions of all those states.
    actions: Vec<ActionId>,
    /// Number of times that this was filled, and its value when each action was last met.
    fillings: u64,
    last_met: Vec<u64>,
}

/// The parts of [`Listings::actions`] that belong to one state.
struct Listing {
    state: StateId,
    listed: Range<usize>,
    forbidden: Range<usize>,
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

    /// Forgets all offers. These states get all their edges now, and the others once they are expanded. The graph must
    /// come from a template.
    pub(in crate::runs::link) fn end_laziness(&mut self, states: &[StateId]) {
        let graph = self.own();
        debug_assert!(graph.chain.is_none(), "a chain has dropped its earlier states");
        if !std::mem::take(&mut graph.growth.is_lazy) {
            return;
        }
        for node in graph.nodes.iter_mut().filter(|node| node.is_inside) {
            node.edges = None;
            node.requests = 0..0;
        }
        graph.with_internal_steps(states);
    }

    /// Lists the actions in these states.
    pub(in crate::runs::link) fn list(&mut self, states: &[StateId], listings: &mut Listings) {
        let graph = self.own();
        let Listings { requestable, of_states, actions, fillings, last_met } = listings;
        of_states.clear();
        actions.clear();
        for &state in &*graph.with_internal_steps(states) {
            let listed = graph.add_listed(state, actions);
            let forbidden = graph.add_forbidden(state, actions);
            of_states.push(Listing { state, listed, forbidden });
        }

        *fillings += 1;
        last_met.resize(graph.facts.len(), 0);
        requestable.clear();
        for &action in &*actions {
            let is_new = std::mem::replace(&mut last_met[action as usize], *fillings) != *fillings;
            if is_new && graph.usage(action).is_requested {
                requestable.push(action);
            }
        }
    }

    /// Offers one of the actions that [`Self::list`] has found.
    pub(in crate::runs::link) fn offer_listed(&mut self, listings: &Listings, action: ActionId) {
        let graph = self.own();
        for listing in &listings.of_states {
            let listed = &listings.actions[listing.listed.clone()];
            graph.offer(listing.state, action, listed, &|graph| {
                let is_listed = listed.contains(&action);
                let next = if is_listed { graph.next_state(listing.state, action) } else { None };
                graph.answer(action, next, is_listed, &|| listings.actions[listing.forbidden.clone()].contains(&action))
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
        for &state in &*graph.with_internal_steps(states) {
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
    /// Makes room for the steps of a run.
    pub(in crate::runs::link) fn reserve(&mut self, steps: usize) {
        self.nodes.reserve(steps);
        self.edges.reserve(steps);
        self.requests.reserve(steps);
        if let Some(chain) = &mut self.chain {
            chain.keys.reserve(steps);
            if self.growth.is_unbounded {
                self.facts.reserve(steps);
            }
        }
    }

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
            chain.move_to(from);
        }

        // The edges of a state are adjacent, and earlier moves refer to the old ones. So the kept ones are copied.
        let first = self.edges.len();
        let first_request = self.requests.len() as u32;
        if !self.growth.is_lazy || self.roles.has_internal_steps() {
            self.copy_kept_edges(from);
        }
        let end = self.edges.len();
        let is_new =
            |graph: &Self, action| first == end || graph.edges[first..end].iter().all(|edge| edge.action != action);

        if is_new(self, action) {
            match answer(self) {
                Answer::Next(next) => self.add_transition(from, action, next),
                Answer::Stays(status) => self.push_edge(self.edge(from, action, from, status)),
                Answer::Disabled => self.note_kinds(action, None),
            }
        }
        if !self.roles.choices.is_empty() {
            for &other in listed {
                if other != action
                    && is_new(self, other)
                    && self.roles.may_choose(self.action(action), self.action(other))
                {
                    self.add_if_enabled(from, other);
                }
            }
        }
        self.assign_edges(from, first as EdgeId, first_request);
    }

    /// Copies the edges of a state that outlast an offer.
    fn copy_kept_edges(&mut self, from: StateId) {
        for id in self.nodes[from as usize].edges.clone().unwrap_or_default() {
            let edge = self.edges[id as usize];
            if !self.growth.is_lazy || self.usage(edge.action).is_internal() {
                self.push_edge(Edge { id: self.edges.len() as EdgeId, ..edge });
            }
        }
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
        successor(&self.model, self.state(from), self.action(action).into())
    }

    fn add_if_enabled(&mut self, from: StateId, action: ActionId) {
        if let Some(next) = self.next_state(from, action) {
            self.add_transition(from, action, next);
        }
    }

    fn add_transition(&mut self, from: StateId, action: ActionId, next: AnyState) {
        let edge = self.transition(from, action, next);
        self.push_edge(edge);
    }

    /// Returns those of these states, and of the ones that internal steps lead to, that are within the boundary.
    fn with_internal_steps<'a>(&mut self, states: &'a [StateId]) -> Cow<'a, [StateId]> {
        if let [only] = *states
            && !self.roles.has_internal_steps()
            && self.is_inside(only)
        {
            self.expand(only);
            return Cow::Borrowed(states);
        }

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
        Cow::Owned(reached)
    }

    /// Returns the IDs of the actions that the model lists in a state.
    fn listed(&mut self, state: StateId) -> Vec<ActionId> {
        let mut ids = Vec::new();
        self.add_listed(state, &mut ids);
        ids
    }

    /// Returns the ID of a generated action. It replaces an equal one, since its origin belongs to the current state.
    fn add_generated(&mut self, action: AnyAction, kind: &str) -> ActionId {
        if self.chain.is_none() {
            let id = self.actions.insert(Unhashed(action.clone()));
            if let Some(facts) = self.facts.get_mut(id as usize) {
                facts.action = action;
                return id;
            }
        } else if self.edges.last().is_none_or(|edge| edge.action as usize + 1 < self.facts.len()) {
            // The previous action was disabled, so nothing refers to its ID.
            self.facts.pop();
        }
        self.add_facts(action, kind, &[])
    }
}

/// Returns a fingerprint of an action's text.
pub(super) fn text_key(action: &AnyAction) -> u64 {
    FixedState::default().hash_one(format!("{action:?}"))
}

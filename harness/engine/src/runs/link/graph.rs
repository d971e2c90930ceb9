//! The states, actions and transitions of a model, by number.
//!
//! All runs share the graph of a model that is small enough for a tour. Otherwise each run has a graph of its own, which
//! grows along its path.

mod chain;
mod growing;
mod index;
mod of_run;
mod template;

pub(super) use index::Index;
pub(super) use of_run::{Growth, Listings, RunGraph};
pub(super) use template::Template;

use super::determinism::Order;
use super::kinds::Kind;
use super::roles::{Roles, Usage};
use chain::Chain;
use foldhash::fast::FixedState;
use growing::Unhashed;
use proofmark_check::distinct::Distinct;
use proofmark_check::internal::MemoryLimit;
use proofmark_check::internal::debug_line;
use proofmark_check::{AnyAction, AnyModel, AnyState, Phase, Progress, Watch, memory};
use proofmark_vocabulary::Model;
use std::collections::{HashMap, VecDeque};
use std::ops::Range;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Instant;

pub(super) type StateId = u32;
pub(super) type ActionId = u32;
pub(super) type EdgeId = u32;

/// The part of a model that has been computed.
pub(super) struct Graph {
    pub(super) model: AnyModel,
    pub(super) roles: Roles,
    growth: Growth,
    /// The states, unless they are in the chain.
    states: Distinct<AnyState>,
    chain: Option<Chain>,
    nodes: Vec<Node>,
    /// The IDs of the actions. It is empty for a chain of generated actions, each of which gets a new ID.
    actions: Distinct<Unhashed>,
    facts: Vec<ActionFacts>,
    /// The IDs of the actions by the fingerprints of their texts, once a run has needed them.
    by_text: OnceLock<HashMap<u64, ActionId, FixedState>>,
    pub(super) kinds: Vec<Kind>,
    pub(super) edges: Vec<Edge>,
    /// The actions of the edges that are requests. Each step reads all those of a state, so they are stored compactly.
    requests: Vec<ActionId>,
    /// Number of edges that leave the boundary.
    pub(super) leaving: u64,
    /// Number of initial states within the boundary. They have the first IDs.
    pub(super) initial: StateId,
    /// Number of steps to the farthest state that the code can reach.
    pub(super) depth: u32,
    extent: Extent,
    order: Order,
    /// Whether two equal states are known to have different texts.
    omits_variables: AtomicBool,
}

struct Node {
    /// The edges that start here, once they are computed. A state outside the boundary has none.
    edges: Option<Range<EdgeId>>,
    /// The state's part of [`Graph::requests`].
    requests: Range<u32>,
    index: Option<Box<Index>>,
    is_inside: bool,
    /// The last edge of a shortest path to here.
    parent: Option<EdgeId>,
}

/// An action in a state. The state has no other edge with that action.
#[derive(Clone, Copy)]
pub(super) struct Edge {
    pub(super) id: EdgeId,
    pub(super) from: StateId,
    pub(super) action: ActionId,
    /// The next state. It is `from` unless the action is enabled.
    pub(super) to: StateId,
    pub(super) status: Status,
    /// Whether the action may be requested, and stays within the boundary.
    pub(super) is_request: bool,
    is_change: bool,
    /// Whether `to` is within the boundary.
    stays_inside: bool,
}

impl Edge {
    pub(super) fn is_change(&self) -> bool {
        self.is_change
    }

    /// Returns whether the action is enabled, and stays within the boundary.
    pub(super) fn is_transition(&self) -> bool {
        matches!(self.status, Status::Enabled) && self.stays_inside
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Status {
    Enabled,
    Forbidden,
    Ignored,
}

/// An action, with what the user has said about it and the indices of its kinds.
#[derive(Clone)]
pub(super) struct ActionFacts {
    action: AnyAction,
    /// A fingerprint of the text, if a lazy graph has added the action as a listed one.
    key: u64,
    pub(super) usage: Usage,
    pub(super) kind: usize,
    pub(super) nested_kinds: Box<[usize]>,
    /// The action that was listed after this one last time. Trying it first saves most lookups by text.
    follower: ActionId,
    /// The last state that got an edge with this action.
    last_state: Option<StateId>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Extent {
    Partial,
    /// All states that can be reached without excluded actions have their edges.
    Usable,
    Whole,
}

impl Graph {
    /// Returns a graph with only the initial states.
    ///
    /// # Errors
    /// If the model is random.
    pub(super) fn new(model: &AnyModel, roles: &Roles) -> Result<Self, String> {
        let order = Order::of(model, roles)?;
        let mut initial = model.init_states();
        initial.retain(|state| model.within_boundary(state));
        order.apply(&mut initial);
        Ok(Self::with_states(model, roles, order, Growth::WHOLE, initial))
    }

    /// Returns a graph of the same model with only these states, which count as its initial ones.
    pub(super) fn starting_at(&self, initial: Vec<AnyState>, growth: Growth) -> Self {
        Self::with_states(&self.model, &self.roles, self.order, growth, initial)
    }

    fn with_states(model: &AnyModel, roles: &Roles, order: Order, growth: Growth, initial: Vec<AnyState>) -> Self {
        let mut graph = Self {
            model: model.clone(),
            roles: roles.clone(),
            growth,
            states: Distinct::of([]),
            chain: if growth.is_lazy && roles.is_deterministic() { Some(Chain::default()) } else { None },
            nodes: Vec::new(),
            actions: Distinct::of([]),
            facts: Vec::new(),
            by_text: OnceLock::new(),
            kinds: Vec::new(),
            edges: Vec::new(),
            requests: Vec::new(),
            leaving: 0,
            initial: 0,
            depth: 0,
            extent: Extent::Partial,
            order,
            omits_variables: AtomicBool::new(false),
        };
        for state in initial {
            graph.add_state(state);
        }
        graph.initial = graph.nodes.len() as StateId;
        graph
    }

    /// Computes the graph breadth first, up to a number of edges and of bytes for the process.
    pub(super) fn explore(&mut self, max_edges: u64, max_memory: &MemoryLimit, watch: &dyn Watch) {
        self.explore_to_depth(u32::MAX, max_edges, max_memory, watch);
    }

    /// Like [`Self::explore`], but also ends at a depth.
    pub(super) fn explore_to_depth(
        &mut self,
        max_depth: u32,
        max_edges: u64,
        max_memory: &MemoryLimit,
        watch: &dyn Watch,
    ) {
        let start = Instant::now();
        let memory_at_start = memory::resident();
        let mut next_report = REPORT_EDGES;
        let mut next_reading = MIN_READING_EDGES;
        let mut may_continue = |graph: &Self| {
            let generated = graph.edges.len() as u64;
            if generated >= next_reading {
                next_reading = generated + (generated / 8).clamp(MIN_READING_EDGES, MAX_READING_EDGES);
                if is_out_of_memory(generated, memory_at_start, max_memory) {
                    return false;
                }
            }
            if generated >= next_report {
                next_report = generated + REPORT_EDGES;
                let progress = Progress {
                    phase: Phase::States,
                    generated,
                    distinct: graph.nodes.len() as u64,
                    queue: None,
                    depth: u64::from(graph.depth) + 1,
                    memory: memory::resident(),
                    elapsed: start.elapsed(),
                };
                watch.progress(&progress);
                if watch.interrupted() {
                    return false;
                }
            }
            generated - graph.leaving <= max_edges && graph.depth < max_depth
        };

        let mut queue: VecDeque<_> = (0..self.initial).map(|state| (state, 0)).collect();
        while let Some((state, depth)) = queue.pop_front() {
            self.depth = depth;
            for id in self.expand(state) {
                let edge = self.edges[id as usize];
                let is_usable = !self.usage(edge.action).is_excluded() || !self.roles.choices.is_empty();
                let target = &mut self.nodes[edge.to as usize];
                if is_usable && edge.to >= self.initial && target.parent.is_none() {
                    target.parent = Some(id);
                    queue.push_back((edge.to, depth + 1));
                }
            }
            if !may_continue(self) {
                return;
            }
        }
        self.extent = Extent::Usable;

        // The states behind excluded actions are only counted.
        let mut state = 0;
        while state < self.nodes.len() {
            self.expand(state as StateId);
            if !may_continue(self) {
                return;
            }
            state += 1;
        }
        self.extent = Extent::Whole;
    }

    /// Takes some edges again, and notes if one leads to a state that equals the stored one but has another text.
    ///
    /// Texts are slow, so it takes the edges in a random order, and stops after about `max_bytes` of text.
    pub(super) fn look_for_omitted_variables(&self, mut edges: Vec<EdgeId>, max_bytes: usize) {
        let mut rng = fastrand::Rng::with_seed(0);
        let mut bytes = 0;
        while !edges.is_empty() && bytes < max_bytes && !self.omits_variables() {
            let edge = self.edges[edges.swap_remove(rng.u32(..edges.len() as u32) as usize) as usize];
            if edge.status == Status::Enabled
                && let Some(next) = self.model.next_state(self.state(edge.from), self.action(edge.action).clone())
            {
                let stored = self.state(edge.to);
                let text = format!("{next:?}");
                bytes += text.len().max(MIN_TEXT_BYTES);
                // The second comparison ignores the order within hash tables.
                if text != format!("{stored:?}") && debug_line(&next) != debug_line(stored) {
                    self.omits_variables.store(true, Relaxed);
                }
            }
        }
    }

    /// Returns whether the model's `==` is known to omit a variable.
    pub(super) fn omits_variables(&self) -> bool {
        self.omits_variables.load(Relaxed)
    }

    /// Returns whether every state that the code can reach has its edges.
    pub(super) fn allows_tour(&self) -> bool {
        self.extent != Extent::Partial
    }

    pub(super) fn is_whole(&self) -> bool {
        self.extent == Extent::Whole
    }

    pub(super) fn states(&self) -> &[AnyState] {
        self.states.all()
    }

    /// Returns the states whose actions the model has listed.
    pub(super) fn expanded_states(&self) -> Vec<&AnyState> {
        let states = self.states().iter().zip(&self.nodes);
        states.filter(|(_, node)| node.is_inside && node.edges.is_some()).map(|(state, _)| state).collect()
    }

    pub(super) fn state(&self, state: StateId) -> &AnyState {
        match &self.chain {
            Some(chain) => chain.state(state),
            None => &self.states.all()[state as usize],
        }
    }

    pub(super) fn is_inside(&self, state: StateId) -> bool {
        self.nodes[state as usize].is_inside
    }

    /// Returns the edges of a state, or none if they are not computed.
    pub(super) fn edges_of(&self, state: StateId) -> &[Edge] {
        match &self.nodes[state as usize].edges {
            Some(range) => &self.edges[range.start as usize..range.end as usize],
            None => &[],
        }
    }

    /// Returns the actions that can be requested in a state, in the order of its edges.
    pub(super) fn requests_of(&self, state: StateId) -> &[ActionId] {
        let range = &self.nodes[state as usize].requests;
        &self.requests[range.start as usize..range.end as usize]
    }

    /// Returns the index of a state's edges and requests, if it has many.
    pub(super) fn index_of(&self, state: StateId) -> Option<&Index> {
        self.nodes[state as usize].index.as_deref()
    }

    /// Returns the default limit on the steps of walks without a tour. Each step lists all actions of its state.
    pub(super) fn affordable_steps(&self) -> u64 {
        let expanded = self.nodes.iter().filter(|node| node.is_inside && node.edges.is_some()).count();
        let width = (self.edges.len() / expanded.max(1)).max(1);
        (MAX_LISTED_ACTIONS / width as u64).max(MIN_AFFORDABLE_STEPS)
    }

    /// Returns the edge of an action in a state.
    pub(super) fn edge_of(&self, state: StateId, action: ActionId) -> Option<&Edge> {
        if let Some(index) = self.index_of(state) {
            return index.edge(action).map(|id| &self.edges[id as usize]);
        }
        // The edges of earlier requests come earlier, so at least that many edges need not be read.
        let earlier = self.requests_of(state).iter().position(|&request| request == action).unwrap_or(0);
        self.edges_of(state)[earlier..].iter().find(|edge| edge.action == action)
    }

    pub(super) fn action(&self, action: ActionId) -> &AnyAction {
        &self.facts[action as usize].action
    }

    /// Returns the IDs of all actions that were listed so far, whether or not they are enabled.
    pub(super) fn action_ids(&self) -> Range<ActionId> {
        0..self.facts.len() as ActionId
    }

    pub(super) fn facts(&self, action: ActionId) -> &ActionFacts {
        &self.facts[action as usize]
    }

    pub(super) fn usage(&self, action: ActionId) -> Usage {
        self.facts[action as usize].usage
    }

    /// Returns the indices of an action's outer and nested kinds.
    pub(super) fn kinds_of(&self, action: ActionId) -> impl Iterator<Item = usize> {
        let facts = self.facts(action);
        std::iter::once(facts.kind).chain(facts.nested_kinds.iter().copied())
    }

    /// Returns the index of an action's outer kind.
    pub(super) fn kind(&self, action: ActionId) -> usize {
        self.facts[action as usize].kind
    }

    /// Returns the initial state and the actions of a shortest path to a state that the code can reach.
    pub(super) fn path_to(&self, mut state: StateId) -> (StateId, Vec<AnyAction>) {
        let mut actions = Vec::new();
        while let Some(parent) = self.nodes[state as usize].parent {
            let edge = self.edges[parent as usize];
            actions.push(self.action(edge.action).clone());
            state = edge.from;
        }
        actions.reverse();
        (state, actions)
    }
}

/// Returns whether a graph with this many edges must stop growing. `at_start` is the memory of the process before it.
fn is_out_of_memory(edges: u64, at_start: u64, max_memory: &MemoryLimit) -> bool {
    let resident = memory::resident();
    let whole = max_memory.whole();
    let share = max_memory.current(resident);
    // Half of the share would end the tour of a modest model beside one large search that fits into the memory.
    if share < whole && resident > share {
        return true;
    }

    // Other tests of the process may hold the memory, and then a small model must keep its tour.
    let is_large = edges >= REPORT_EDGES || resident.saturating_sub(at_start) > whole / 8;
    // The check of the model and the runs need the other half.
    is_large && resident > whole / 2
}

/// Length that a shorter text counts as, for the cost of computing its state.
const MIN_TEXT_BYTES: usize = 32;
/// Number of actions that walks without a tour list by default, and the number of steps that they get in any case.
const MAX_LISTED_ACTIONS: u64 = 10_000_000;
const MIN_AFFORDABLE_STEPS: u64 = 100;
/// Number of edges between two reports of progress.
const REPORT_EDGES: u64 = 1 << 14;
/// Bounds on the number of edges between two readings of the memory. States can be large.
const MIN_READING_EDGES: u64 = 16;
const MAX_READING_EDGES: u64 = 256;

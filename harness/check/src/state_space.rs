//! States that are explored on demand, numbered in the order in which they are reached.

mod breadth;

pub use breadth::Breadth;

use crate::collections::distinct::equal;
use crate::collections::distinct::index::Index;
use crate::control::Fingerprint;
use crate::display::state_text::{digest, value_changes};
use crate::identity::Fingerprinter;
use crate::model::{AnyAction, AnyModel, AnyState};
use proofmark_vocabulary::{Change, Clause, Describe, Formula, Message, Model, Picture, Scene, Temporal, Value};
use stateright::Path;
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

/// Number of a state in the order in which they were reached, below [`Walk::met`]. The first initial state is 0. Only
/// the walk assigns numbers.
pub type StateId = usize;

/// A step from a state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Edge {
    /// Its place among the model's actions of the state, those that lead nowhere included.
    action: u32,
    /// The target state, or `NOWHERE` if it is beyond the model's boundary.
    to: u32,
}

/// Marks the absence of a state. Memory runs out before any state gets this number.
const NOWHERE: u32 = u32::MAX;

impl Edge {
    /// The state that it leads to; `None` where that is beyond the model's boundary.
    pub fn to(self) -> Option<StateId> {
        (self.to != NOWHERE).then_some(self.to as StateId)
    }
}

/// Value of a property's predicate in one state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Truth {
    /// The claim's name.
    pub claim: &'static str,
    /// The property's kind.
    pub kind: &'static str,
    /// Name of the predicate: `state`, or `from` or `to` of a `leads-to`.
    pub predicate: &'static str,
    /// Whether the predicate is true.
    pub holds: bool,
    /// Parts of the predicate, if the model names them.
    pub clauses: Vec<Clause>,
}

/// A step from a state, with its description.
#[derive(Clone, Debug, PartialEq)]
pub struct Step {
    /// The action in words.
    pub action: String,
    /// The action's kind, if the model names kinds.
    pub kind: Option<&'static str>,
    /// The state that it leads to; `None` where that is beyond the model's boundary.
    pub to: Option<StateId>,
    /// Changes of the state.
    pub changes: Vec<Change>,
    /// The claims of steps that it violates, each with why, where more can be said.
    pub violates: Vec<(&'static str, Option<String>)>,
    /// The process, messages and fault.
    pub scene: Scene,
    /// An explanation that neither the action nor its messages give, where the model has one.
    pub note: Option<String>,
}

/// An action that is not enabled in a state.
#[derive(Clone, Debug, PartialEq)]
pub struct Disabled {
    /// The action in words.
    pub action: String,
    /// The action's kind, if the model names kinds.
    pub kind: Option<&'static str>,
    /// The guard that is false, where the model names its guards.
    pub guard: Option<&'static str>,
    /// Condition of the guard, if the model describes it.
    pub guard_says: Option<&'static str>,
    /// The process and fault that the action would have.
    pub scene: Scene,
}

/// A model whose states are explored on demand, with those that were reached so far.
pub struct Walk {
    model: AnyModel,
    fingerprinter: Fingerprinter,
    initial: Vec<StateId>,
    states: Vec<AnyState>,
    fingerprints: Vec<u64>,
    /// Actions and edges of the states that were expanded.
    expanded: Vec<Option<Expanded>>,
    by_hash: Index,
    /// The states that were not the first with their hash, by their fingerprints.
    collided: HashMap<u64, StateId>,
    /// The actions that the model lists in any sampled state, by their description.
    actions: BTreeMap<String, AnyAction>,
    /// The first state that has not been sampled for actions.
    looked_at: StateId,
    claims: Vec<Temporal<AnyModel>>,
}

/// Actions and edges of one state.
struct Expanded {
    /// The model's actions, those that lead nowhere included. They are kept because a model may list them in another
    /// order when it is asked again.
    actions: Box<[AnyAction]>,
    edges: Arc<[Edge]>,
}

impl Walk {
    /// The initial states of a model.
    pub fn of(model: AnyModel) -> Self {
        let claims = Describe::claims(&model);
        let mut walk = Self {
            fingerprinter: Fingerprinter::new(Fingerprint::Bits64),
            initial: Vec::new(),
            states: Vec::new(),
            fingerprints: Vec::new(),
            expanded: Vec::new(),
            by_hash: Index::default(),
            collided: HashMap::new(),
            actions: BTreeMap::new(),
            looked_at: 0,
            claims,
            model,
        };
        for state in walk.model.init_states() {
            if walk.model.within_boundary(&state) {
                let id = walk.intern(state);
                if !walk.initial.contains(&id) {
                    walk.initial.push(id);
                }
            }
        }
        walk
    }

    /// The initial states, in the model's order.
    pub fn initial(&self) -> &[StateId] {
        &self.initial
    }

    /// Number of states reached so far.
    pub fn met(&self) -> usize {
        self.states.len()
    }

    /// The state with that fingerprint, if it was met.
    pub fn find(&self, fingerprint: u64) -> Option<StateId> {
        self.by_hash.first(fingerprint).or_else(|| self.collided.get(&fingerprint).copied())
    }

    /// The fingerprint of a state, which no other state of the walk has. It is the same on every run of the same model,
    /// unless [`Self::has_collisions`]: then it is one of [`Self::aliases`], depending on the order of the walk.
    pub fn fingerprint(&self, id: StateId) -> u64 {
        self.fingerprints[id]
    }

    /// Returns whether two unequal states with the same hash were reached.
    pub fn has_collisions(&self) -> bool {
        !self.collided.is_empty()
    }

    /// Returns the fingerprints of a state that are the same on every run: of its hash, and of its hash and its text.
    pub fn aliases(&self, id: StateId) -> [u64; 2] {
        let hashed = self.fingerprinter.print(&self.states[id]);
        [hashed.low, hashed.with_text(&self.states[id]).low]
    }

    /// The fields of a state.
    pub fn value(&self, id: StateId) -> Value {
        self.model.value(&self.states[id])
    }

    /// Returns the model's own picture of a state, if it has one.
    pub fn picture(&self, id: StateId) -> Option<Picture> {
        self.model.picture(&self.states[id])
    }

    /// Returns Stateright's `as_svg` of a path from an initial state. Each edge comes with the state that it leaves.
    pub fn drawing(&self, initial: StateId, way: &[(StateId, Edge)]) -> Option<String> {
        let actions = way.iter().map(|&(id, edge)| &self.candidates(id)[edge.action as usize]);
        self.model.as_svg(Path::from_actions(&self.model, self.states[initial].clone(), actions)?)
    }

    /// Values of the properties that concern a single state.
    pub fn truths(&self, id: StateId) -> Vec<Truth> {
        let model = &self.model;
        let state = &self.states[id];
        let of_claim = |claim: &Temporal<AnyModel>| {
            let truth = |(predicate, holds): Predicate<'_>| Truth {
                claim: claim.name,
                kind: claim.formula.kind(),
                predicate,
                holds: holds(model, state),
                clauses: if predicate == "from" { Vec::new() } else { model.clauses(claim.name, state) },
            };
            predicates(claim).into_iter().map(truth).collect::<Vec<_>>()
        };
        self.claims.iter().flat_map(of_claim).collect()
    }

    /// Value of a predicate of a property in a state; `None` if there is no such predicate.
    pub fn holds(&self, id: StateId, claim: &str, predicate: &str) -> Option<bool> {
        let claim = self.claims.iter().find(|known| known.name == claim)?;
        let (_, holds) = predicates(claim).into_iter().find(|(name, _)| *name == predicate)?;
        Some(holds(&self.model, &self.states[id]))
    }

    /// Returns whether the property of that name concerns steps.
    pub fn judges_steps(&self, claim: &str) -> bool {
        let of_steps = |formula: &_| matches!(formula, Formula::Step(_) | Formula::Refinement(_));
        self.claims.iter().any(|known| known.name == claim && of_steps(&known.formula))
    }

    /// Returns the names of the processes. Scenes refer to them by index.
    pub fn processes(&self) -> Vec<String> {
        self.model.processes()
    }

    /// Returns the messages that are in flight in an initial state.
    pub fn initial_messages(&self, initial: StateId) -> Vec<Message> {
        self.model.initial_messages(&self.states[initial])
    }

    /// The kinds of action and the guards, where the model names them.
    pub fn names(&self) -> (Vec<&'static str>, Vec<&'static str>) {
        (self.model.action_kinds().to_vec(), self.model.guards().to_vec())
    }

    /// Returns whether a state without successors would be no deadlock, because the model forbids none or allows this
    /// one.
    pub fn may_end(&self, id: StateId) -> bool {
        !self.model.forbids_deadlock() || self.model.may_end(&self.states[id])
    }

    /// Steps from a state, in the model's order.
    pub fn edges(&mut self, id: StateId) -> Arc<[Edge]> {
        if let Some(known) = self.known_edges(id) {
            return known;
        }
        let mut edges = Vec::new();
        let mut actions = Vec::new();
        self.model.actions(&self.states[id], &mut actions);
        for (at, action) in (0..).zip(&actions) {
            let Some(next) = self.model.next_state(&self.states[id], action.clone()) else { continue };
            let to = if self.model.within_boundary(&next) { self.intern(next) as u32 } else { NOWHERE };
            edges.push(Edge { action: at, to });
        }
        let edges: Arc<[Edge]> = edges.into();
        self.expanded[id] = Some(Expanded { actions: actions.into(), edges: Arc::clone(&edges) });
        edges
    }

    /// Steps from a state, if they were computed before: by [`Self::look_around`] or any search.
    pub fn known_edges(&self, id: StateId) -> Option<Arc<[Edge]>> {
        self.expanded[id].as_ref().map(|expanded| Arc::clone(&expanded.edges))
    }

    /// The states of which it is known that a step leads from them to this one.
    pub fn predecessors(&self, id: StateId) -> Vec<StateId> {
        let leads_here = |expanded: &Expanded| expanded.edges.iter().any(|edge| edge.to() == Some(id));
        let known = self.expanded.iter().enumerate();
        known.filter(|(_, expanded)| expanded.as_ref().is_some_and(leads_here)).map(|(before, _)| before).collect()
    }

    /// The `always` claims that a state violates.
    pub fn broken(&self, id: StateId) -> Vec<&'static str> {
        let broken = self.claims.iter().filter(|claim| match &claim.formula {
            Formula::Always(holds) => !holds(&self.model, &self.states[id]),
            _ => false,
        });
        broken.map(|claim| claim.name).collect()
    }

    /// Steps from a state, in the model's order, with descriptions.
    pub fn steps(&mut self, id: StateId) -> Vec<Step> {
        let edges = self.edges(id);
        let value = self.value(id);
        let shown = edges.iter().filter_map(|&edge| {
            let (action, next) = self.taken(id, edge)?;
            Some(self.describe_step(id, &value, edge.to(), action, &next))
        });
        shown.collect()
    }

    /// Description of a step from a state.
    pub fn step(&mut self, id: StateId, edge: Edge) -> Step {
        let value = self.value(id);
        let shown = self.taken(id, edge).map(|(action, next)| self.describe_step(id, &value, edge.to(), action, &next));
        // A model whose actions are no function of the state has lost this one since.
        shown.unwrap_or_else(|| Step {
            action: "an action that the model no longer has".to_owned(),
            kind: None,
            to: edge.to(),
            changes: Vec::new(),
            violates: Vec::new(),
            scene: Scene::default(),
            note: None,
        })
    }

    /// Returns the scene of a step, without the work for the rest of its description.
    pub fn scene(&mut self, id: StateId, edge: Edge) -> Scene {
        self.taken(id, edge).map_or_default(|(action, next)| self.model.scene(&self.states[id], action, &next))
    }

    /// The action of an edge of a state, in words, and its kind, where the model names kinds.
    pub fn action(&self, id: StateId, edge: Edge) -> (String, Option<&'static str>) {
        let action = self.candidates(id).get(edge.action as usize);
        action.map_or_else(Default::default, |action| (self.model.action_in_words(action), self.kind_of(action)))
    }

    /// The claims of steps that an edge of a state violates, each with why, where more can be said.
    pub fn violated(&self, id: StateId, edge: Edge) -> Vec<(&'static str, Option<String>)> {
        if !self.claims.iter().any(|claim| matches!(claim.formula, Formula::Step(_) | Formula::Refinement(_))) {
            return Vec::new();
        }
        let taken = self.taken(id, edge);
        taken.map_or_else(Vec::new, |(action, next)| self.violations(&self.states[id], action, &next))
    }

    /// Actions that are enabled in other states but not in this one, by their text. Only actions of states explored so
    /// far are known: see [`Self::look_around`].
    pub fn disabled(&mut self, id: StateId) -> Vec<Disabled> {
        let edges = self.edges(id);
        self.record_actions(id);
        let candidates = self.candidates(id);
        let enabled: Vec<_> = edges.iter().filter_map(|edge| candidates.get(edge.action as usize)).collect();
        let state = &self.states[id];
        let elsewhere = self.actions.iter().filter(|(_, action)| !enabled.contains(action));
        let shown = elsewhere.map(|(words, action)| {
            let guard = self.model.refusal(state, action);
            Disabled {
                action: words.clone(),
                kind: self.kind_of(action),
                guard,
                guard_says: guard.and_then(|guard| self.model.guard_says(guard)),
                scene: self.model.scene(state, action, state),
            }
        });
        shown.collect()
    }

    /// Explores the actions of states, breadth first from the initial ones, up to a number of states. Returns how many
    /// were explored, and whether these are all.
    pub fn look_around(&mut self, states: usize) -> (usize, bool) {
        while self.looked_at < states.min(self.states.len()) {
            self.edges(self.looked_at);
            self.record_actions(self.looked_at);
            self.looked_at += 1;
        }
        (self.looked_at, self.looked_at == self.states.len())
    }

    /// Returns the number of a state, after adding it if it is new.
    fn intern(&mut self, state: AnyState) -> StateId {
        let hashed = self.fingerprinter.print(&state);
        let states = &self.states;
        let id = self.states.len();
        let is_equal = |known: StateId| equal(&state, &states[known]);
        let digests = |known: Option<StateId>| digest(known.map_or(&state, |known| &states[known]));
        if let Some(known) = self.by_hash.find_or_add(hashed.low, id, &is_equal, Some(&digests)) {
            return known;
        }
        let mut fingerprint = hashed.low;
        if self.by_hash.first(hashed.low) != Some(id) {
            fingerprint = hashed.with_text(&state).low;
            // The text may omit the difference too.
            if self.collided.contains_key(&fingerprint) {
                fingerprint = self.fingerprinter.print(&(fingerprint, id)).low;
            }
            self.collided.insert(fingerprint, id);
        }
        self.states.push(state);
        self.fingerprints.push(fingerprint);
        self.expanded.push(None);
        id
    }

    /// The model's actions of a state, those that lead nowhere included, once the state was expanded.
    fn candidates(&self, id: StateId) -> &[AnyAction] {
        self.expanded[id].as_ref().map_or(&[], |expanded| &expanded.actions)
    }

    /// The action of an edge, and the state after it.
    fn taken(&self, id: StateId, edge: Edge) -> Option<(&AnyAction, AnyState)> {
        let action = self.candidates(id).get(edge.action as usize)?;
        let next = self.model.next_state(&self.states[id], action.clone())?;
        Some((action, next))
    }

    /// Records the actions of a state by their description.
    fn record_actions(&mut self, id: StateId) {
        let candidates = self.expanded[id].as_ref().map_or(&[][..], |expanded| &expanded.actions);
        for action in candidates {
            self.actions.entry(self.model.action_in_words(action)).or_insert_with(|| action.clone());
        }
    }

    fn kind_of(&self, action: &AnyAction) -> Option<&'static str> {
        self.model.action_kinds().get(self.model.action_kind(action)).copied()
    }

    /// The claims of steps that a step violates.
    fn violations(
        &self,
        before: &AnyState,
        action: &AnyAction,
        after: &AnyState,
    ) -> Vec<(&'static str, Option<String>)> {
        let judged = self.claims.iter().filter_map(|claim| match &claim.formula {
            Formula::Step(holds) => (!holds(&self.model, before, action, after)).then_some((claim.name, None)),
            Formula::Refinement(refinement) => {
                let divergence = refinement.step(before, action, after).err()?;
                Some((claim.name, Some(divergence.to_string())))
            }
            _ => None,
        });
        judged.collect()
    }

    fn describe_step(
        &self,
        id: StateId,
        value: &Value,
        to: Option<StateId>,
        action: &AnyAction,
        next: &AnyState,
    ) -> Step {
        let before = &self.states[id];
        Step {
            action: self.model.action_in_words(action),
            kind: self.kind_of(action),
            to,
            changes: value_changes(value, &self.model.value(next)),
            violates: self.violations(before, action, next),
            scene: self.model.scene(before, action, next),
            note: self.model.note(before, action),
        }
    }
}

/// A predicate of a state, by the name that it has within its claim.
type Predicate<'a> = (&'static str, &'a dyn Fn(&AnyModel, &AnyState) -> bool);

/// Returns the state predicates of a claim.
fn predicates(claim: &Temporal<AnyModel>) -> Vec<Predicate<'_>> {
    match &claim.formula {
        Formula::Always(holds)
        | Formula::Can(holds)
        | Formula::Inevitable(holds)
        | Formula::Eventually(holds, _)
        | Formula::EventuallyAlways(holds, _)
        | Formula::AlwaysCan(holds, _) => vec![("state", holds)],
        Formula::LeadsTo(from, to, _) => vec![("from", from), ("to", to)],
        Formula::Step(_) | Formula::Refinement(_) | Formula::Run(..) => Vec::new(),
    }
}

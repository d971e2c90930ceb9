//! A model with its type erased. What need not be as fast as the search (replay, the explorer, Stateright's checker) is
//! compiled once for this type, instead of once for each model.

use super::any_action::{ActionList, ActionRef, AnyAction};
use super::any_state::AnyState;
use super::query::Query;
use crate::collections::compact;
use crate::results::Compared;
use proofmark_vocabulary::{
    ActionFairness, ActionPredicate, AnyRefinement, Clause, Describe, Divergence, Fairness, Formula, Message, Model,
    Picture, RunPredicate, Scene, StatePredicate, StepPredicate, Temporal, Value,
};
use stateright::Path;
use std::any::Any;
use std::collections::HashMap;
use std::sync::{Arc, OnceLock};

/// A model with its type erased. It gives the same answers and the same fingerprints as the model itself.
#[derive(Clone)]
pub struct AnyModel {
    erased: Arc<dyn ErasedModel>,
    /// The model that this one packs, if any.
    original: Option<Arc<AnyModel>>,
    /// The requests of a test, if any. They change the model's properties.
    query: Option<Arc<Query>>,
    /// The properties that judge counterexamples, once the first one is found.
    claims_by_name: Arc<OnceLock<HashMap<&'static str, Temporal<AnyModel>>>>,
}

impl AnyModel {
    /// Erases the type of a model.
    pub fn new<D: Describe>(model: Arc<D>) -> Self {
        Self { erased: model, original: None, query: None, claims_by_name: Arc::default() }
    }

    /// Declares that this model packs another: it has the same states, properties and lists of actions, and unequal
    /// states have different hashes.
    pub(crate) fn packing(self, original: Self) -> Self {
        Self { original: Some(Arc::new(original)), ..self }
    }

    /// Returns the model that this one packs, or else this one.
    pub(crate) fn original(&self) -> &Self {
        self.original.as_deref().unwrap_or(self)
    }

    /// Returns the requests of a test, if any.
    pub(crate) fn query(&self) -> Option<&Query> {
        self.query.as_deref()
    }

    /// Returns the property with this name. Unlike [`Describe::claims`], it lists the properties only once.
    pub(crate) fn claim(&self, name: &str) -> Option<&Temporal<Self>> {
        let by_name = || Describe::claims(self).into_iter().map(|claim| (claim.name, claim)).collect();
        self.claims_by_name.get_or_init(by_name).get(name)
    }

    /// Returns the states that a search by fingerprints compares with `==`, unless it has few.
    pub(crate) fn compared(&self) -> Compared {
        match self.original {
            Some(_) => Compared::Parts,
            None if Describe::hash_omits(self).is_some() => Compared::None,
            None => Compared::Sample,
        }
    }

    /// Returns the size of a state of the model itself, without what it has on the heap.
    pub(crate) fn state_bytes(&self) -> usize {
        self.erased.state_bytes()
    }

    /// Returns whether a state may own memory on the heap, so that it is costly to copy. Packed states rarely do.
    pub(crate) fn has_heap_states(&self) -> bool {
        self.original.is_none() && self.erased.has_heap_states()
    }

    fn get<D: Describe>(&self) -> &D {
        let model: &dyn Any = &*self.erased;
        model.downcast_ref().expect("a claim is asked about its own model")
    }
}

/// Returns the model with the requests of a test.
pub fn with_query(model: &AnyModel, query: &Arc<Query>) -> AnyModel {
    let original = model.original.as_ref().map(|original| Arc::new(with_query(original, query)));
    AnyModel {
        erased: Arc::clone(&model.erased),
        original,
        query: Some(Arc::clone(query)),
        claims_by_name: Arc::default(),
    }
}

/// Like [`Model::actions`], for a caller that keeps few of the actions.
pub fn list_actions(model: &AnyModel, state: &AnyState) -> ActionList {
    model.erased.list_actions(state)
}

/// Like [`Model::next_state`], for a caller that keeps the action.
pub fn successor(model: &AnyModel, state: &AnyState, action: ActionRef<'_>) -> Option<AnyState> {
    model.erased.next_state(state, action)
}

impl Model for AnyModel {
    type State = AnyState;
    type Action = AnyAction;

    fn init_states(&self) -> Vec<AnyState> {
        self.erased.init_states()
    }

    fn actions(&self, state: &AnyState, actions: &mut Vec<AnyAction>) {
        self.erased.actions(state, actions);
    }

    fn next_state(&self, state: &AnyState, action: AnyAction) -> Option<AnyState> {
        self.erased.next_state(state, ActionRef::from(&action))
    }

    fn as_svg(&self, path: Path<AnyState, AnyAction>) -> Option<String> {
        let states = path.clone().into_states();
        self.erased.as_svg(states.first()?, &path.into_actions())
    }

    fn within_boundary(&self, state: &AnyState) -> bool {
        self.erased.within_boundary(state)
    }
}

impl Describe for AnyModel {
    fn action_kinds(&self) -> &'static [&'static str] {
        self.erased.action_kinds()
    }

    fn action_kind(&self, action: &AnyAction) -> usize {
        self.erased.action_kind(action)
    }

    fn action_in_words(&self, action: &AnyAction) -> String {
        self.erased.action_in_words(action)
    }

    fn value(&self, state: &AnyState) -> Value {
        self.erased.value(state)
    }

    fn switched_off(&self) -> Vec<&'static str> {
        self.erased.switched_off()
    }

    fn guards(&self) -> &'static [&'static str] {
        self.erased.guards()
    }

    fn guard_says(&self, guard: &str) -> Option<&'static str> {
        self.erased.guard_says(guard)
    }

    fn refusal(&self, state: &AnyState, action: &AnyAction) -> Option<&'static str> {
        self.erased.refusal(state, action)
    }

    fn note(&self, before: &AnyState, action: &AnyAction) -> Option<String> {
        self.erased.note(before, action)
    }

    fn processes(&self) -> Vec<String> {
        self.erased.processes()
    }

    fn scene(&self, before: &AnyState, action: &AnyAction, after: &AnyState) -> Scene {
        self.erased.scene(before, action, after)
    }

    fn initial_messages(&self, initial: &AnyState) -> Vec<Message> {
        self.erased.initial_messages(initial)
    }

    fn picture(&self, state: &AnyState) -> Option<Picture> {
        self.erased.picture(state)
    }

    fn clauses(&self, claim: &str, state: &AnyState) -> Vec<Clause> {
        self.erased.clauses(claim, state)
    }

    fn file(&self) -> Option<&'static str> {
        self.erased.file()
    }

    /// All claims of the model: it has no others among [`Model::properties`].
    fn claims(&self) -> Vec<Temporal<Self>> {
        let mut claims = self.erased.claims();
        if let Some(query) = self.query() {
            query.amend(&mut claims);
        }
        claims
    }

    fn fairness(&self, action: &AnyAction) -> ActionFairness {
        self.erased.fairness(action)
    }

    fn excuses(&self, before: &AnyState, action: &AnyAction, after: Option<&AnyState>, excused: &mut Vec<AnyAction>) {
        self.erased.excuses(before, action, after, excused);
    }

    fn trusts_boundary(&self, property: &str) -> bool {
        self.erased.trusts_boundary(property)
    }

    fn forbids_deadlock(&self) -> bool {
        self.erased.forbids_deadlock() || self.query().is_some_and(|query| query.forbids_deadlock)
    }

    fn may_end(&self, state: &AnyState) -> bool {
        self.erased.may_end(state)
    }

    fn canonical(&self, state: &AnyState) -> Option<AnyState> {
        self.erased.canonical(state)
    }

    fn hash_omits(&self) -> Option<&'static str> {
        self.erased.hash_omits()
    }

    fn synonyms(&self) -> &'static [(&'static str, &'static str)] {
        self.erased.synonyms()
    }
}

/// The methods of [`Describe`], for any type of states and actions.
trait ErasedModel: Any + Send + Sync {
    fn state_bytes(&self) -> usize;
    fn has_heap_states(&self) -> bool;
    fn init_states(&self) -> Vec<AnyState>;
    fn actions(&self, state: &AnyState, actions: &mut Vec<AnyAction>);
    fn list_actions(&self, state: &AnyState) -> ActionList;
    fn next_state(&self, state: &AnyState, action: ActionRef<'_>) -> Option<AnyState>;
    fn as_svg(&self, initial: &AnyState, actions: &[AnyAction]) -> Option<String>;
    fn within_boundary(&self, state: &AnyState) -> bool;
    fn action_kinds(&self) -> &'static [&'static str];
    fn action_kind(&self, action: &AnyAction) -> usize;
    fn action_in_words(&self, action: &AnyAction) -> String;
    fn value(&self, state: &AnyState) -> Value;
    fn switched_off(&self) -> Vec<&'static str>;
    fn guards(&self) -> &'static [&'static str];
    fn guard_says(&self, guard: &str) -> Option<&'static str>;
    fn refusal(&self, state: &AnyState, action: &AnyAction) -> Option<&'static str>;
    fn note(&self, before: &AnyState, action: &AnyAction) -> Option<String>;
    fn processes(&self) -> Vec<String>;
    fn scene(&self, before: &AnyState, action: &AnyAction, after: &AnyState) -> Scene;
    fn initial_messages(&self, initial: &AnyState) -> Vec<Message>;
    fn picture(&self, state: &AnyState) -> Option<Picture>;
    fn clauses(&self, claim: &str, state: &AnyState) -> Vec<Clause>;
    fn file(&self) -> Option<&'static str>;
    fn claims(&self) -> Vec<Temporal<AnyModel>>;
    fn fairness(&self, action: &AnyAction) -> ActionFairness;
    fn excuses(&self, before: &AnyState, action: &AnyAction, after: Option<&AnyState>, excused: &mut Vec<AnyAction>);
    fn trusts_boundary(&self, property: &str) -> bool;
    fn forbids_deadlock(&self) -> bool;
    fn may_end(&self, state: &AnyState) -> bool;
    fn canonical(&self, state: &AnyState) -> Option<AnyState>;
    fn hash_omits(&self) -> Option<&'static str>;
    fn synonyms(&self) -> &'static [(&'static str, &'static str)];
}

impl<D: Describe> ErasedModel for D {
    fn state_bytes(&self) -> usize {
        size_of::<D::State>()
    }

    fn has_heap_states(&self) -> bool {
        std::mem::needs_drop::<D::State>()
    }

    fn init_states(&self) -> Vec<AnyState> {
        compact::to_vec(Model::init_states(self).into_iter().map(AnyState::new))
    }

    fn actions(&self, state: &AnyState, actions: &mut Vec<AnyAction>) {
        let mut listed = Vec::new();
        Model::actions(self, state.get(), &mut listed);
        actions.extend(listed.into_iter().map(AnyAction::new));
    }

    fn list_actions(&self, state: &AnyState) -> ActionList {
        let mut listed = Vec::new();
        Model::actions(self, state.get(), &mut listed);
        ActionList::new(listed)
    }

    fn next_state(&self, before: &AnyState, action: ActionRef<'_>) -> Option<AnyState> {
        Model::next_state(self, before.get(), action.get::<D::Action>().clone()).map(AnyState::new)
    }

    fn as_svg(&self, initial: &AnyState, actions: &[AnyAction]) -> Option<String> {
        let path = Path::from_actions(self, initial.get::<D::State>().clone(), actions.iter().map(AnyAction::get))?;
        Model::as_svg(self, path)
    }

    fn within_boundary(&self, state: &AnyState) -> bool {
        Model::within_boundary(self, state.get())
    }

    fn action_kinds(&self) -> &'static [&'static str] {
        Describe::action_kinds(self)
    }

    fn action_kind(&self, action: &AnyAction) -> usize {
        Describe::action_kind(self, action.get())
    }

    fn action_in_words(&self, action: &AnyAction) -> String {
        Describe::action_in_words(self, action.get())
    }

    fn value(&self, state: &AnyState) -> Value {
        Describe::value(self, state.get())
    }

    fn switched_off(&self) -> Vec<&'static str> {
        Describe::switched_off(self)
    }

    fn guards(&self) -> &'static [&'static str] {
        Describe::guards(self)
    }

    fn guard_says(&self, guard: &str) -> Option<&'static str> {
        Describe::guard_says(self, guard)
    }

    fn refusal(&self, state: &AnyState, action: &AnyAction) -> Option<&'static str> {
        Describe::refusal(self, state.get(), action.get())
    }

    fn note(&self, before: &AnyState, action: &AnyAction) -> Option<String> {
        Describe::note(self, before.get(), action.get())
    }

    fn processes(&self) -> Vec<String> {
        Describe::processes(self)
    }

    fn scene(&self, before: &AnyState, action: &AnyAction, after: &AnyState) -> Scene {
        Describe::scene(self, before.get(), action.get(), after.get())
    }

    fn initial_messages(&self, initial: &AnyState) -> Vec<Message> {
        Describe::initial_messages(self, initial.get())
    }

    fn picture(&self, state: &AnyState) -> Option<Picture> {
        Describe::picture(self, state.get())
    }

    fn clauses(&self, claim: &str, state: &AnyState) -> Vec<Clause> {
        Describe::clauses(self, claim, state.get())
    }

    fn file(&self) -> Option<&'static str> {
        Describe::file(self)
    }

    fn claims(&self) -> Vec<Temporal<AnyModel>> {
        let claims = Describe::claims(self).into_iter();
        compact::to_vec(claims.map(|claim| Temporal { name: claim.name, formula: formula(claim.formula) }))
    }

    fn fairness(&self, action: &AnyAction) -> ActionFairness {
        Describe::fairness(self, action.get())
    }

    fn excuses(&self, before: &AnyState, action: &AnyAction, after: Option<&AnyState>, excused: &mut Vec<AnyAction>) {
        let mut listed = Vec::new();
        Describe::excuses(self, before.get(), action.get(), after.map(AnyState::get), &mut listed);
        excused.extend(listed.into_iter().map(AnyAction::new));
    }

    fn trusts_boundary(&self, property: &str) -> bool {
        Describe::trusts_boundary(self, property)
    }

    fn forbids_deadlock(&self) -> bool {
        Describe::forbids_deadlock(self)
    }

    fn may_end(&self, state: &AnyState) -> bool {
        Describe::may_end(self, state.get())
    }

    fn canonical(&self, state: &AnyState) -> Option<AnyState> {
        Describe::canonical(self, state.get()).map(AnyState::new)
    }

    fn hash_omits(&self) -> Option<&'static str> {
        Describe::hash_omits(self)
    }

    fn synonyms(&self) -> &'static [(&'static str, &'static str)] {
        Describe::synonyms(self)
    }
}

fn formula<D: Describe>(of: Formula<D>) -> Formula<AnyModel> {
    match of {
        Formula::Always(holds) => Formula::Always(of_state(holds)),
        Formula::Can(holds) => Formula::Can(of_state(holds)),
        Formula::Inevitable(goal) => Formula::Inevitable(of_state(goal)),
        Formula::Step(holds) => Formula::Step(of_step(holds)),
        Formula::Eventually(goal, fair) => Formula::Eventually(of_state(goal), fairness(fair)),
        Formula::EventuallyAlways(goal, fair) => Formula::EventuallyAlways(of_state(goal), fairness(fair)),
        Formula::LeadsTo(from, to, fair) => Formula::LeadsTo(of_state(from), of_state(to), fairness(fair)),
        Formula::AlwaysCan(goal, excluded) => Formula::AlwaysCan(of_state(goal), excluded.map(of_action::<D>)),
        Formula::Refinement(refinement) => Formula::Refinement(Box::new(OfRefinement(refinement))),
        Formula::Run(kind, holds) => Formula::Run(kind, of_run(holds)),
    }
}

#[inline(never)]
fn of_state<D: Describe>(holds: StatePredicate<D>) -> StatePredicate<AnyModel> {
    Box::new(move |model, state| holds(model.get(), state.get()))
}

fn of_step<D: Describe>(holds: StepPredicate<D>) -> StepPredicate<AnyModel> {
    Box::new(move |model, before, action, after| holds(model.get(), before.get(), action.get(), after.get()))
}

fn of_run<D: Describe>(holds: RunPredicate<D>) -> RunPredicate<AnyModel> {
    Box::new(move |model, states, actions| {
        let states = compact::to_vec(states.iter().map(|state| state.get::<D::State>().clone()));
        let actions = compact::to_vec(actions.iter().map(|action| action.get::<D::Action>().clone()));
        holds(model.get(), &states, &actions)
    })
}

fn of_action<D: Describe>(includes: ActionPredicate<D>) -> ActionPredicate<AnyModel> {
    Box::new(move |action| includes(action.get()))
}

#[inline(never)]
fn fairness<D: Describe>(classes: Vec<Fairness<D>>) -> Vec<Fairness<AnyModel>> {
    let erase = |Fairness { name, strength, includes }| Fairness { name, strength, includes: of_action::<D>(includes) };
    compact::to_vec(classes.into_iter().map(erase))
}

struct OfRefinement<D: Describe>(Box<dyn AnyRefinement<D>>);

impl<D: Describe> AnyRefinement<AnyModel> for OfRefinement<D> {
    fn initial(&self, state: &AnyState) -> Result<(), Divergence> {
        self.0.initial(state.get())
    }

    fn step(&self, before: &AnyState, action: &AnyAction, after: &AnyState) -> Result<(), Divergence> {
        self.0.step(before.get(), action.get(), after.get())
    }

    fn witnessed(&self) -> Vec<(&'static str, u64)> {
        self.0.witnessed()
    }
}

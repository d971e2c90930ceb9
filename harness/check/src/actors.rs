//! Checks Stateright's actor models, far faster than as plain models.
//!
//! A system has far fewer distinct local states, messages and histories than states. The search stores each of these
//! parts once, calls each handler once for a local state and an event, and represents a state by the numbers of its
//! parts. `docs/internals/search.md` has the design.

mod digest;
mod fairness;
mod local;
mod packed;
mod parts;
mod properties;
pub(crate) mod query;
mod show;
mod state;
mod view;

use crate::check::check_as;
use crate::collections::compact;
use crate::control::{Identity, Options, Watch};
use crate::large::{self, Part, Plan};
use crate::model::AnyModel;
use crate::results::{Cut, Outcome};
use digest::Scope;
use foldhash::quality::FixedState;
use packed::Packed;
use proofmark_vocabulary::{ActionFairness, Describe, Message, Model, Scene, Temporal, Value};
use properties::ActorProperty;
use stateright::Representative;
use stateright::actor::{Actor, ActorModel, ActorModelAction, ActorModelState, Envelope, Network};
use std::cmp::Ordering;
use std::fmt::Debug;
use std::hash::{BuildHasher, Hash};
use std::sync::Arc;

/// An unchanged [`ActorModel`] with options for its check.
pub struct Actors<A: CheckableActor, C = (), H: CheckableHistory = ()> {
    model: ActorModel<A, C, H>,
    properties: Vec<ActorProperty<A, C, H>>,
    fairness: fairness::Assumptions<A>,
    representative: Option<Representation<ActorModelState<A, H>>>,
    /// Whether a duplicating network remembers the message that it has delivered last.
    remembers_delivery: bool,
    /// Whether the model may have a boundary.
    has_boundary: bool,
    /// The properties of [`Describe::trusts_boundary`].
    trusted: Vec<&'static str>,
    /// The states in which a behaviour may end, if deadlocks are forbidden.
    may_end: Option<Condition<ActorModelState<A, H>>>,
}

type Representation<S> = fn(&S) -> S;

type Condition<S> = fn(&S) -> bool;

/// An actor whose model can be searched by several threads. Every actor with such types is one.
pub trait CheckableActor:
    Actor<
        Msg: Ord + Send + Sync,
        Timer: Ord + Send + Sync,
        State: Send + Sync,
        Storage: Send + Sync,
        Random: Send + Sync,
    > + Send
    + Sync
    + 'static
{
}

impl<A> CheckableActor for A where
    A: Actor<
            Msg: Ord + Send + Sync,
            Timer: Ord + Send + Sync,
            State: Send + Sync,
            Storage: Send + Sync,
            Random: Send + Sync,
        > + Send
        + Sync
        + 'static
{
}

/// The history of an actor model that can be searched by several threads. Every type with these traits is one.
pub trait CheckableHistory: Clone + Debug + Hash + PartialEq + Send + Sync + 'static {}

impl<H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static> CheckableHistory for H {}

type Action<A> = ActorModelAction<<A as Actor>::Msg, <A as Actor>::Timer, <A as Actor>::Random>;

impl<A: CheckableActor, C, H: CheckableHistory> Actors<A, C, H> {
    /// Wraps a model without changing it.
    pub fn new(model: ActorModel<A, C, H>) -> Self {
        // Equal addresses prove that the boundary is the default one, which needs no unpacked state.
        let blank = ActorModel::<A, C, H>::new(model.cfg, model.init_history);
        let has_boundary = !std::ptr::fn_addr_eq(model.within_boundary, blank.within_boundary);
        let model = ActorModel { cfg: blank.cfg, init_history: blank.init_history, ..model };
        Self {
            properties: ActorProperty::all_of(&model),
            model,
            fairness: fairness::Assumptions::none(),
            representative: None,
            remembers_delivery: true,
            has_boundary,
            trusted: Vec::new(),
            may_end: None,
        }
    }

    /// Lets `--symmetry` reduce the states by Stateright's [`Representative`], which renames the actors. That is sound
    /// only if actors with equal states are interchangeable, also for the properties and the boundary, and if no timer
    /// holds an `Id`. The checker tests that on a sample of states, and otherwise searches without the reduction.
    #[must_use]
    pub fn symmetric(self) -> Self
    where
        ActorModelState<A, H>: Representative,
    {
        Self { representative: Some(Representative::representative), ..self }
    }

    /// Accepts that the `eventually` of this name is out of reach from some states at the boundary. See
    /// [`Describe::trusts_boundary`].
    #[must_use]
    pub fn trust_boundary(mut self, property: &'static str) -> Self {
        self.trusted.push(property);
        self
    }

    /// Reports a state without an enabled action as a deadlock, unless it satisfies this condition. A message that its
    /// receiver ignores enables no action, except on an ordered network.
    ///
    /// # Panics
    /// If the model has such a condition already.
    #[must_use]
    #[track_caller]
    pub fn ends_only_if(self, condition: fn(&ActorModelState<A, H>) -> bool) -> Self {
        assert!(self.may_end.is_none(), "a model can have only one `ends_only_if`");
        Self { may_end: Some(condition), ..self }
    }

    /// Keeps a duplicating network from remembering the message that it has delivered last, which multiplies the
    /// states. No actor can read that message. A property or boundary that reads it gets `None`.
    #[must_use]
    pub fn forget_last_delivery(mut self) -> Self {
        forget_last_delivery(&mut self.model.init_network);
        Self { remembers_delivery: false, ..self }
    }
}

/// Checks an actor model like [`check`](crate::check()), and with the same results.
///
/// # Panics
/// If the model panics.
///
/// # Errors
/// If the options do not fit the model.
pub fn check<A: CheckableActor, C: Send + Sync + 'static, H: CheckableHistory>(
    actors: &Arc<Actors<A, C, H>>,
    selected: impl Fn(&str) -> bool,
    options: &Options,
    watch: &dyn Watch,
) -> Result<Outcome, String> {
    let (packed, any) = pack(actors, Scope::Process);
    check_packed(actors, (&packed, &any), &selected, options, watch)
}

/// Checks the packed model. If `==` omits a variable of its parts, which a property may read, also checks the original.
fn check_packed<A: CheckableActor, C: Send + Sync + 'static, H: CheckableHistory>(
    actors: &Arc<Actors<A, C, H>>,
    (packed, any): (&Arc<Packed<A, C, H>>, &AnyModel),
    selected: &dyn Fn(&str) -> bool,
    options: &Options,
    watch: &dyn Watch,
) -> Result<Outcome, String> {
    let outcome = check_as(packed, any, selected, options, watch)?;
    let is_wanted = Cut::is_bound_or_none(outcome.cut.as_ref()) && options.identity != Identity::Fingerprints;
    if !is_wanted || !packed.has_merged_parts() {
        return Ok(outcome);
    }
    let mut of_original = check_as(actors, any.original(), selected, options, watch)?;
    of_original.add_discoveries(outcome);
    Ok(of_original)
}

/// Searches an actor model like [`large::search`], and with the same results.
///
/// # Panics
/// If the model panics.
///
/// # Errors
/// If the options, the checkpoint or the other processes do not fit the model.
pub fn search<A: CheckableActor, C: Send + Sync + 'static, H: CheckableHistory>(
    actors: &Arc<Actors<A, C, H>>,
    selected: &dyn Fn(&str) -> bool,
    (options, plan): (&Options, &Plan),
    network: &mut dyn large::Network,
    watch: &dyn Watch,
) -> Result<Part, String> {
    let is_alone = network.size() == 1 && plan.disk.checkpoints().is_none();
    let (packed, any) = pack(actors, if is_alone { Scope::Process } else { Scope::Search });
    large::search_as((&packed, &any), selected, (options, plan), network, watch)
}

/// Returns the model that a search explores, with its type and without.
fn pack<A: CheckableActor, C: Send + Sync + 'static, H: CheckableHistory>(
    actors: &Arc<Actors<A, C, H>>,
    scope: Scope,
) -> (Arc<Packed<A, C, H>>, AnyModel) {
    let packed = Arc::new(Packed::new(actors, scope));
    (Arc::clone(&packed), AnyModel::new(packed).packing(AnyModel::new(Arc::clone(actors))))
}

impl<A: CheckableActor, C, H: CheckableHistory> From<ActorModel<A, C, H>> for Actors<A, C, H> {
    fn from(model: ActorModel<A, C, H>) -> Self {
        Self::new(model)
    }
}

impl<A: CheckableActor, C, H: CheckableHistory> Model for Actors<A, C, H> {
    type State = ActorModelState<A, H>;
    type Action = Action<A>;

    fn init_states(&self) -> Vec<Self::State> {
        self.model.init_states()
    }

    fn actions(&self, state: &Self::State, actions: &mut Vec<Self::Action>) {
        self.model.actions(state, actions);
        // Ties are rare, and a single action is not sorted.
        for tied in actions.chunk_by_mut(|one, other| one.cmp(other).is_eq()) {
            compact::sort_by(tied, order::<A>);
        }
    }

    fn next_state(&self, state: &Self::State, action: Self::Action) -> Option<Self::State> {
        let mut next = self.model.next_state(state, action)?;
        if !self.remembers_delivery {
            forget_last_delivery(&mut next.network);
        }
        Some(next)
    }

    fn within_boundary(&self, state: &Self::State) -> bool {
        Model::within_boundary(&self.model, state)
    }
}

impl<A: CheckableActor, C: Send + Sync + 'static, H: CheckableHistory> Describe for Actors<A, C, H> {
    fn action_kinds(&self) -> &'static [&'static str] {
        &[]
    }

    fn action_kind(&self, _: &Self::Action) -> usize {
        0
    }

    fn action_in_words(&self, action: &Self::Action) -> String {
        show::action_in_words(&self.model, action)
    }

    fn value(&self, state: &Self::State) -> Value {
        show::value(&self.model, state)
    }

    fn processes(&self) -> Vec<String> {
        show::processes(&self.model)
    }

    fn scene(&self, before: &Self::State, action: &Self::Action, after: &Self::State) -> Scene {
        show::scene(&self.model, before, action, after)
    }

    fn initial_messages(&self, initial: &Self::State) -> Vec<Message> {
        show::messages(&initial.network)
    }

    fn claims(&self) -> Vec<Temporal<Self>> {
        let claim = |(at, property): (usize, &ActorProperty<A, C, H>)| {
            property.claim(Box::new(move |actors: &Self, state| actors.properties[at].holds(&actors.model, state)))
        };
        compact::to_vec(self.properties.iter().enumerate().map(claim))
    }

    fn canonical(&self, state: &Self::State) -> Option<Self::State> {
        self.representative.map(|representative| representative(state))
    }

    fn fairness(&self, action: &Self::Action) -> ActionFairness {
        self.fairness.of(action)
    }

    fn excuses(
        &self,
        before: &Self::State,
        action: &Self::Action,
        after: Option<&Self::State>,
        excused: &mut Vec<Self::Action>,
    ) {
        fairness::excuses(&self.model, before, action, after, excused);
    }

    fn trusts_boundary(&self, property: &str) -> bool {
        self.trusted.contains(&property)
    }

    fn forbids_deadlock(&self) -> bool {
        self.may_end.is_some()
    }

    fn may_end(&self, state: &Self::State) -> bool {
        self.may_end.is_some_and(|condition| condition(state))
    }
}

/// Orders two actions of one kind as Stateright lists them. If a hand-written `Ord` calls unequal ones equal,
/// Stateright leaves their order to its hash tables, and this function decides by their hashes.
fn order<A: CheckableActor>(one: &Action<A>, other: &Action<A>) -> Ordering {
    let hash = |action: &Action<A>| match action {
        ActorModelAction::Deliver { msg, .. } | ActorModelAction::Drop(Envelope { msg, .. }) => {
            FixedState::default().hash_one(msg)
        }
        action => FixedState::default().hash_one(action),
    };
    one.cmp(other).then_with(|| hash(one).cmp(&hash(other)))
}

fn forget_last_delivery<M: Eq + Hash>(network: &mut Network<M>) {
    if let Network::UnorderedDuplicating(_, last) = network {
        *last = None;
    }
}

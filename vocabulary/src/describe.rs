//! Descriptions of a model for people and for the checker, beyond Stateright's `Model`.

use crate::{ActionFairness, Clause, Message, Picture, Scene, Strength, Temporal, Value};
use stateright::{Model, Path};
use std::fmt::Debug;
use std::hash::Hash;

/// A Stateright model whose states can be told apart, kept and shown: what an exhaustive search by several
/// threads takes. Every model with such types is one.
pub trait Checkable:
    Model<
        State: Clone + Debug + PartialEq + Hash + Send + Sync + 'static,
        Action: Clone + Debug + PartialEq + Send + Sync + 'static,
    > + Send
    + Sync
    + 'static
{
}

impl<M> Checkable for M where
    M: Model<
            State: Clone + Debug + PartialEq + Hash + Send + Sync + 'static,
            Action: Clone + Debug + PartialEq + Send + Sync + 'static,
        > + Send
        + Sync
        + 'static
{
}

/// A model that names its actions, fields and guards, and states more than Stateright's properties.
///
/// Every method has a default except those that no default could answer truthfully.
pub trait Describe: Checkable {
    /// The kinds of action that the model has, each a word of the source. Coverage is counted by kind.
    fn action_kinds(&self) -> &'static [&'static str];

    /// Index of an action's kind in [`Self::action_kinds`].
    fn action_kind(&self, action: &Self::Action) -> usize;

    /// The action as a sentence: "participant 2 votes yes".
    fn action_in_words(&self, action: &Self::Action) -> String;

    /// The state as named fields.
    fn value(&self, state: &Self::State) -> Value;

    /// Kinds of action that cannot occur with these constants, and are not reported as never fired.
    fn switched_off(&self) -> Vec<&'static str> {
        Vec::new()
    }

    /// The names of the guards, for people and for mutants that drop one.
    fn guards(&self) -> &'static [&'static str] {
        &[]
    }

    /// The condition of the guard of that name, in the source's words; backticks quote a formula.
    fn guard_says(&self, guard: &str) -> Option<&'static str> {
        let _ = guard;
        None
    }

    /// The guard that keeps `action` from being enabled in `state`; `None` when it is enabled.
    fn refusal(&self, state: &Self::State, action: &Self::Action) -> Option<&'static str> {
        let _ = (state, action);
        None
    }

    /// An explanation of a step that neither the action nor its messages give, such as why an answer says no. It is
    /// called for steps of the model only.
    fn note(&self, before: &Self::State, action: &Self::Action) -> Option<String> {
        let _ = (before, action);
        None
    }

    /// The names of the processes, in the order in which a diagram draws their lines.
    fn processes(&self) -> Vec<String> {
        Vec::new()
    }

    /// The process, messages and fault of a step, for diagrams. It is called for steps of the model, and for an action
    /// that is not enabled, with `after` equal to `before`: then only the process and the fault count.
    fn scene(&self, before: &Self::State, action: &Self::Action, after: &Self::State) -> Scene {
        let _ = (before, action, after);
        Scene::default()
    }

    /// The messages that are in flight in an initial state, with each copy, for diagrams.
    fn initial_messages(&self, initial: &Self::State) -> Vec<Message> {
        let _ = initial;
        Vec::new()
    }

    /// Returns the picture of a state for the explorer. Without one, the explorer derives it from [`Self::value`].
    fn picture(&self, state: &Self::State) -> Option<Picture> {
        let _ = state;
        None
    }

    /// The parts of a property's predicate in `state`, by the property's name. The predicate holds if all parts do.
    /// Empty if it has no parts worth naming. (Of a `leads-to`, the parts of the second predicate.)
    fn clauses(&self, claim: &str, state: &Self::State) -> Vec<Clause> {
        let _ = (claim, state);
        Vec::new()
    }

    /// Properties of steps and behaviours, and refinements; those of states are in [`Model::properties`].
    fn temporal(&self) -> Vec<Temporal<Self>> {
        Vec::new()
    }

    /// The source file that states the claims, so that a violation can show the line: `Some(file!())`.
    fn file(&self) -> Option<&'static str> {
        None
    }

    /// All properties: [`Model::properties`], then [`Self::temporal`].
    fn claims(&self) -> Vec<Temporal<Self>> {
        let of_states = self.properties().into_iter().map(|p| Temporal::from_property(&p, |model: &Self| model));
        of_states.chain(self.temporal()).collect()
    }

    /// Returns the fairness classes of an action. Stateright's `eventually` need hold only on the maximal paths that are
    /// fair to all classes. The formulas of [`Self::temporal`] that list their own fairness do not use these.
    ///
    /// Equal actions must get equal answers. By default, nothing is assumed.
    fn fairness(&self, action: &Self::Action) -> ActionFairness {
        let _ = action;
        ActionFairness::NONE.offer(Strength::Strong, "Describe::fairness")
    }

    /// Returns false if [`Self::fairness`] gives no action a class, so that a search need not ask.
    #[doc(hidden)]
    fn may_have_fairness(&self) -> bool {
        true
    }

    /// Adds the actions that need never be taken if `action` occurs in `before` again and again, such as the timeout of
    /// a timer that it restarts. Their classes of [`Self::fairness`] then count as taken.
    ///
    /// It is called for every listed action. `after` is `None` if the action is not enabled; it may then still occur in
    /// the real system, as when a message is ignored.
    fn excuses(
        &self,
        before: &Self::State,
        action: &Self::Action,
        after: Option<&Self::State>,
        excused: &mut Vec<Self::Action>,
    ) {
        let _ = (before, action, after, excused);
    }

    /// Returns whether the liveness property of this name may be out of reach from a state at the boundary. Otherwise
    /// the checker looks for its goal beyond the boundary, and the result is *incomplete* if it finds none.
    fn trusts_boundary(&self, property: &str) -> bool {
        let _ = property;
        false
    }

    /// Returns whether a state without successors is a violation, except those that [`Self::may_end`] allows.
    fn forbids_deadlock(&self) -> bool {
        false
    }

    /// Returns whether a behaviour may end in `state`, if deadlocks are forbidden.
    fn may_end(&self, state: &Self::State) -> bool {
        let _ = state;
        false
    }

    /// Returns a representative of `state`'s orbit under the model's symmetry, or `None` for every state if there is no
    /// symmetry. Actions, properties and the boundary must treat all members of an orbit alike. The checker tests that
    /// on a sample of states, and does not use a symmetry that fails the test.
    ///
    /// The representative must be a member of the orbit, and equal states must get equal ones. If an orbit has several
    /// representatives, verdicts stay the same and the search visits more states.
    fn canonical(&self, state: &Self::State) -> Option<Self::State> {
        let _ = state;
        None
    }

    /// The variables that the state's `Hash` omits on purpose, in words, such as "the history". States that differ only
    /// there count as one, as with a view in TLC. That is sound only if no guard and no property reads them.
    ///
    /// With `None`, the checker keeps unequal states apart even if they have the same hash.
    fn hash_omits(&self) -> Option<&'static str> {
        None
    }

    /// Other names for this model's actions, variables and values in TLA+ traces. Each pair has the name in a trace and
    /// the name in the model. A name in a trace may stand for several values.
    fn synonyms(&self) -> &'static [(&'static str, &'static str)] {
        &[]
    }
}

/// A plain Stateright model, checked as it is: its states and actions are shown by their `Debug` text, its
/// actions are one kind, and none is reported as never fired.
#[derive(Clone, Debug)]
pub struct Plain<M>(pub M);

impl<M: Model> Model for Plain<M> {
    type State = M::State;
    type Action = M::Action;

    fn init_states(&self) -> Vec<Self::State> {
        self.0.init_states()
    }

    fn actions(&self, state: &Self::State, actions: &mut Vec<Self::Action>) {
        self.0.actions(state, actions);
    }

    fn next_state(&self, last_state: &Self::State, action: Self::Action) -> Option<Self::State> {
        self.0.next_state(last_state, action)
    }

    fn as_svg(&self, path: Path<Self::State, Self::Action>) -> Option<String> {
        self.0.as_svg(path)
    }

    fn within_boundary(&self, state: &Self::State) -> bool {
        self.0.within_boundary(state)
    }
}

impl<M: Checkable> Describe for Plain<M> {
    fn action_kinds(&self) -> &'static [&'static str] {
        &[]
    }

    fn action_kind(&self, _: &Self::Action) -> usize {
        0
    }

    fn action_in_words(&self, action: &Self::Action) -> String {
        self.0.format_action(action)
    }

    fn value(&self, state: &Self::State) -> Value {
        Value::Text(format!("{state:#?}"))
    }

    fn claims(&self) -> Vec<Temporal<Self>> {
        self.0.properties().iter().map(|p| Temporal::from_property(p, |plain: &Self| &plain.0)).collect()
    }

    fn fairness(&self, _: &Self::Action) -> ActionFairness {
        ActionFairness::NONE
            .offer(Strength::Weak, "Adapted::weakly_fair")
            .offer(Strength::Strong, "Adapted::strongly_fair")
    }

    fn may_have_fairness(&self) -> bool {
        false
    }
}

//! A plain Stateright model with options for its check.

use crate::{ActionFairness, Checkable, ClassIds, Describe, Plain, Strength, Temporal, Value, refuse_described};
use stateright::{Model, Path, Representative};
use std::any::type_name;
use std::hash::Hash;

/// An unchanged Stateright model with fairness, symmetry, a check for deadlocks or a partial `Hash`. It is otherwise
/// checked like a [`Plain`] one, so it refuses a model that implements [`Describe`].
///
/// Fairness applies to the model's `eventually` properties. An action may belong to one weak and one strong class. The
/// check panics if it meets an action in two classes of the same strength, and gives their names.
pub struct Adapted<M: Model> {
    plain: Plain<M>,
    rules: Vec<FairnessRule<M::Action>>,
    representative: Option<Representation<M::State>>,
    hash_omits: Option<&'static str>,
    trusted: Vec<&'static str>,
    /// The states in which a behaviour may end, if deadlocks are forbidden.
    may_end: Option<Condition<M::State>>,
}

/// The fairness classes of one call of a builder method.
struct FairnessRule<A> {
    name: &'static str,
    strength: Strength,
    class: Classifier<A>,
}

/// Returns the number of an action's class among those of one rule.
type Classifier<A> = Box<dyn Fn(&A) -> Option<u32> + Send + Sync>;

type Representation<S> = fn(&S) -> S;

type Condition<S> = fn(&S) -> bool;

impl<M: Model> Adapted<M> {
    /// Wraps a model without changing it.
    ///
    /// # Panics
    /// If the model implements [`Describe`], since the wrapper would hide what it states there.
    #[track_caller]
    pub fn new(model: M) -> Self {
        refuse_described::<M>(
            type_name::<M>(),
            "`Adapted` would hide the properties that it states there. Check it without `Adapted`; \
             `Describe::fairness` and `Describe::canonical` give it fairness and symmetry.",
        );
        Self {
            plain: Plain(model),
            rules: Vec::new(),
            representative: None,
            hash_omits: None,
            trusted: Vec::new(),
            may_end: None,
        }
    }

    /// Assumes weak fairness for one class of actions: if the class stays enabled, one of its actions is taken.
    #[must_use]
    pub fn weakly_fair(
        self,
        name: &'static str,
        includes: impl Fn(&M::Action) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.rule(name, Strength::Weak, Box::new(move |action| includes(action).then_some(0)))
    }

    /// Assumes strong fairness for one class of actions: if the class is enabled again and again, one of its actions is
    /// taken.
    #[must_use]
    pub fn strongly_fair(
        self,
        name: &'static str,
        includes: impl Fn(&M::Action) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.rule(name, Strength::Strong, Box::new(move |action| includes(action).then_some(0)))
    }

    /// Assumes weak fairness for one class per key, such as the action's process or the action itself. An action whose
    /// key is `None` is in no class.
    #[must_use]
    pub fn weakly_fair_per<K: Clone + Eq + Hash + Send + Sync + 'static>(
        self,
        name: &'static str,
        key: impl Fn(&M::Action) -> Option<K> + Send + Sync + 'static,
    ) -> Self {
        self.rule(name, Strength::Weak, per_key(key))
    }

    /// Assumes strong fairness for one class per key, like [`Self::weakly_fair_per`].
    #[must_use]
    pub fn strongly_fair_per<K: Clone + Eq + Hash + Send + Sync + 'static>(
        self,
        name: &'static str,
        key: impl Fn(&M::Action) -> Option<K> + Send + Sync + 'static,
    ) -> Self {
        self.rule(name, Strength::Strong, per_key(key))
    }

    /// Lets `--symmetry` reduce the states by their [`Representative`]. See [`Describe::canonical`] for what it must
    /// satisfy.
    #[must_use]
    pub fn symmetric(self) -> Self
    where
        M::State: Representative,
    {
        Self { representative: Some(Representative::representative), ..self }
    }

    /// Declares that the states' `Hash` omits these variables on purpose, such as "the history". See
    /// [`Describe::hash_omits`].
    #[must_use]
    pub fn hash_omits(self, variables: &'static str) -> Self {
        Self { hash_omits: Some(variables), ..self }
    }

    /// Accepts that the `eventually` of this name is out of reach from some states at the boundary. See
    /// [`Describe::trusts_boundary`].
    #[must_use]
    pub fn trust_boundary(mut self, property: &'static str) -> Self {
        self.trusted.push(property);
        self
    }

    /// Reports a state without an enabled action as a deadlock, unless it satisfies this condition.
    ///
    /// # Panics
    /// If the model has such a condition already.
    #[must_use]
    #[track_caller]
    pub fn ends_only_if(self, condition: fn(&M::State) -> bool) -> Self {
        assert!(self.may_end.is_none(), "a model can have only one `ends_only_if`");
        Self { may_end: Some(condition), ..self }
    }

    fn rule(mut self, name: &'static str, strength: Strength, class: Classifier<M::Action>) -> Self {
        self.rules.push(FairnessRule { name, strength, class });
        self
    }
}

impl<M: Model> Model for Adapted<M> {
    type State = M::State;
    type Action = M::Action;

    fn init_states(&self) -> Vec<Self::State> {
        self.plain.init_states()
    }

    fn actions(&self, state: &Self::State, actions: &mut Vec<Self::Action>) {
        self.plain.actions(state, actions);
    }

    fn next_state(&self, last_state: &Self::State, action: Self::Action) -> Option<Self::State> {
        self.plain.next_state(last_state, action)
    }

    fn as_svg(&self, path: Path<Self::State, Self::Action>) -> Option<String> {
        self.plain.as_svg(path)
    }

    fn within_boundary(&self, state: &Self::State) -> bool {
        self.plain.within_boundary(state)
    }
}

impl<M: Checkable> Describe for Adapted<M> {
    fn action_kinds(&self) -> &'static [&'static str] {
        self.plain.action_kinds()
    }

    fn action_kind(&self, action: &Self::Action) -> usize {
        self.plain.action_kind(action)
    }

    fn action_in_words(&self, action: &Self::Action) -> String {
        self.plain.action_in_words(action)
    }

    fn value(&self, state: &Self::State) -> Value {
        self.plain.value(state)
    }

    fn claims(&self) -> Vec<Temporal<Self>> {
        self.plain.0.properties().iter().map(|p| Temporal::from_property(p, |model: &Self| &model.plain.0)).collect()
    }

    fn fairness(&self, action: &Self::Action) -> ActionFairness {
        let (mut fairness, rules) = (self.plain.fairness(action), self.rules.len() as u32);
        for (rule, index) in self.rules.iter().zip(0..) {
            let Some(number) = (rule.class)(action) else { continue };
            if let Some(earlier) = fairness.class(rule.strength) {
                panic!(
                    "the action {action:?} is in two fairness classes of the same strength, `{}` and `{}`: remove it \
                     from one of them",
                    self.rules[(earlier % rules) as usize].name,
                    rule.name
                );
            }
            // The rules' IDs are interleaved. `assume` refuses one that has saturated.
            fairness = fairness.assume(rule.strength, number.saturating_mul(rules).saturating_add(index));
        }
        fairness
    }

    fn may_have_fairness(&self) -> bool {
        !self.rules.is_empty()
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

    fn canonical(&self, state: &Self::State) -> Option<Self::State> {
        self.representative.map(|representative| representative(state))
    }

    fn hash_omits(&self) -> Option<&'static str> {
        self.hash_omits
    }
}

fn per_key<A, K: Clone + Eq + Hash + Send + Sync + 'static>(
    key: impl Fn(&A) -> Option<K> + Send + Sync + 'static,
) -> Classifier<A> {
    let ids = ClassIds::default();
    Box::new(move |action| key(action).map(|key| ids.of(&key)))
}

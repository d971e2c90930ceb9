//! The examples and counterexamples of a model, as its own states and actions.

use crate::model::discovery::{Discoveries, Discovery};
use crate::summary::Summary;
use proofmark_check::internal::{action_of, erase_action, state_of};
use proofmark_vocabulary::Checkable;
use stateright::{Model, Path};
use std::collections::HashMap;
use std::sync::Arc;

/// A model whose properties a test can ask about one by one. [`checker!`](crate::checker) returns it.
///
/// A *discovery* is an example of a `sometimes` property, or a counterexample to any other. The methods have the names
/// of Stateright's [`Checker`](stateright::Checker).
///
/// The search for an example concerns only that property, and ends when it finds one. A question about a counterexample
/// runs the check of all properties, as [`check!`](crate::check) does, and later calls reuse the result. If the
/// violation of another property ends that check, it is repeated without that property. So the search continues past
/// the answer with `keep_going`, or if `expect_failure` names the property, and any liveness property rules out
/// `symmetry`.
///
/// All answers hold within the bound of the [`Config`](crate::Config), if it has one. A method that takes the name of a
/// property panics if the model has no such property. Freedom from deadlock has the name `deadlock`.
#[must_use = "nothing is checked until you call a method, such as `assert_properties`"]
pub struct ModelChecker<M: Model> {
    discoveries: Discoveries,
    follow: Box<Follow<M::State, M::Action>>,
}

/// Returns the path that takes these actions from an initial state.
type Follow<S, A> = dyn Fn(S, &[A]) -> Option<Path<S, A>>;

impl<M: Checkable> ModelChecker<M> {
    /// Returns the checker for the user's model `M`. The described model has the same states and actions.
    pub(crate) fn new<D: Checkable<State = M::State, Action = M::Action>>(
        described: Arc<D>,
        discoveries: Discoveries,
    ) -> Self {
        let model = ListedOnce(described);
        let follow = move |initial, actions: &[M::Action]| Path::from_actions(&model, initial, actions);
        Self { discoveries, follow: Box::new(follow) }
    }

    /// Checks all properties, as [`check!`](crate::check) does.
    ///
    /// # Panics
    /// Unless the verdict is *ok*.
    #[track_caller]
    pub fn assert_properties(&self) {
        self.discoveries.assert_properties();
    }

    /// Returns the discovery of a property, or `None` if it has none.
    ///
    /// With [`Config::breadth_first`](crate::Config::breadth_first), an example or a counterexample to an invariant is
    /// a shortest one. By default, that holds within the limits named there. Beyond them, a deep discovery may come
    /// from the depth-first search. It is then shrunk, but may be longer, like one from random walks.
    ///
    /// If a counterexample is a loop, its last state equals an earlier one.
    ///
    /// # Panics
    /// If a limit leaves the property undecided, or if no behaviour has tested it.
    #[track_caller]
    pub fn discovery(&self, property: &str) -> Option<Path<M::State, M::Action>> {
        self.discoveries.discovery(property).map(|found| self.with_types(&found))
    }

    /// Returns the [discovery](Self::discovery) of each property that has one.
    ///
    /// # Panics
    /// If a limit leaves a property undecided, or if no behaviour has tested one.
    #[track_caller]
    pub fn discoveries(&self) -> HashMap<&'static str, Path<M::State, M::Action>> {
        let mut paths = HashMap::new();
        for name in self.discoveries.names() {
            if let Some(path) = self.discovery(name) {
                paths.insert(name, path);
            }
        }
        paths
    }

    /// Returns the [discovery](Self::discovery) of a property.
    ///
    /// # Panics
    /// If none is found.
    #[track_caller]
    pub fn assert_any_discovery(&self, property: &str) -> Path<M::State, M::Action> {
        self.with_types(&self.discoveries.assert_any_discovery(property))
    }

    /// Requires that a property has no discovery.
    ///
    /// # Panics
    /// If it has one, if a limit leaves it undecided, or if no behaviour has tested it.
    #[track_caller]
    pub fn assert_no_discovery(&self, property: &str) {
        self.discoveries.assert_no_discovery(property);
    }

    /// Requires that these actions, from some initial state, are a discovery of a property. This needs no search, so
    /// the path may be longer than the bound.
    ///
    /// A counterexample to an `eventually` property ends where no action is enabled, or returns to one of its states
    /// by a fair loop.
    ///
    /// # Panics
    /// If an action is not enabled or leaves the model's boundary, or if the path is no discovery.
    #[track_caller]
    pub fn assert_discovery(&self, property: &str, actions: impl IntoIterator<Item = M::Action>) {
        let actions: Vec<_> = actions.into_iter().map(erase_action::<M>).collect();
        self.discoveries.assert_discovery(property, &actions);
    }

    /// Counts all states, whether the properties hold or not.
    ///
    /// # Panics
    /// If the search reaches a limit that is not its bound.
    #[track_caller]
    pub fn summary(&self) -> Summary {
        self.discoveries.summary()
    }

    fn with_types(&self, (initial, actions): &Discovery) -> Path<M::State, M::Action> {
        let actions: Vec<_> = actions.iter().map(|action| action_of::<M>(action).clone()).collect();
        let path = (self.follow)(state_of::<M>(initial).clone(), &actions);
        path.expect("a path needs a deterministic model whose initial states and actions equal themselves")
    }
}

/// A model for [`Path::from_actions`] that may list its actions in another order each time. Stateright's own
/// `next_steps` lists them twice, and pairs the actions of one list with the successors of the other.
struct ListedOnce<D>(Arc<D>);

impl<D: Checkable> Model for ListedOnce<D> {
    type State = D::State;
    type Action = D::Action;

    fn init_states(&self) -> Vec<D::State> {
        self.0.init_states()
    }

    fn actions(&self, state: &D::State, actions: &mut Vec<D::Action>) {
        self.0.actions(state, actions);
    }

    fn next_state(&self, state: &D::State, action: D::Action) -> Option<D::State> {
        self.0.next_state(state, action)
    }

    fn next_steps(&self, state: &D::State) -> Vec<(D::Action, D::State)> {
        let mut actions = Vec::new();
        self.actions(state, &mut actions);
        actions.into_iter().filter_map(|action| Some((action.clone(), self.next_state(state, action)?))).collect()
    }
}

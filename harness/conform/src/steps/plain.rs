//! Lets code be checked against a plain Stateright model.

use super::bound;
use crate::action_name::variant_of;
use proofmark_check::internal::StaterightPath;
use proofmark_check::state_text::structured;
use proofmark_core::{Never, NodeId};
use proofmark_vocabulary::{
    ActionFairness, Bound, Catalogued, Checkable, Constant, ConstantError, Constants, Describe, Model, Mutant, Scene,
    Temporal, Value, refuse_described,
};
use std::any::type_name;

/// The facts that the links need about a plain Stateright model. Implement it, and use [`Described`] as
/// [`Protocol::Model`](super::Protocol::Model).
///
/// The command `check` explores the model's default value, and `conform` checks its invariants at the code's bounds.
/// For named guards, and for constants and mutants of the model, implement [`Catalogued`] instead.
pub trait PlainModel: Checkable + Default {
    /// The model's name on the command line. It may equal the protocol's.
    const NAME: &'static str;
    /// A description in one or two sentences.
    const ABOUT: &'static str = "";
    /// The names of the variants of the action type, as `Debug` prints them. A check is vacuous unless each occurs.
    const ACTIONS: &'static [&'static str];

    /// Returns the number of nodes.
    fn nodes(&self) -> usize;

    /// Returns the node that takes an action, or `None` for an action of the environment, such as a lost message.
    fn node(&self, action: &Self::Action) -> Option<NodeId>;

    /// Returns whether the `eventually` of this name may be out of reach from a state at the boundary. See
    /// [`Describe::trusts_boundary`].
    fn trust_boundary(&self, property: &str) -> bool {
        let _ = property;
        false
    }
}

/// A [`PlainModel`] as a [`Catalogued`] model with one bound. States are shown by their `Debug` text, and actions by
/// [`Model::format_action`].
#[derive(Clone, Debug)]
pub struct Described<M>(pub M);

impl<M: Model> Model for Described<M> {
    type State = M::State;
    type Action = M::Action;

    fn init_states(&self) -> Vec<M::State> {
        self.0.init_states()
    }

    fn actions(&self, state: &M::State, actions: &mut Vec<M::Action>) {
        self.0.actions(state, actions);
    }

    fn next_state(&self, state: &M::State, action: M::Action) -> Option<M::State> {
        self.0.next_state(state, action)
    }

    fn as_svg(&self, path: StaterightPath<M::State, M::Action>) -> Option<String> {
        self.0.as_svg(path)
    }

    fn within_boundary(&self, state: &M::State) -> bool {
        self.0.within_boundary(state)
    }
}

impl<M: PlainModel> Describe for Described<M> {
    fn action_kinds(&self) -> &'static [&'static str] {
        M::ACTIONS
    }

    fn action_kind(&self, action: &M::Action) -> usize {
        let text = format!("{action:?}");
        let variant = variant_of(&text);
        M::ACTIONS.iter().position(|kind| *kind == variant).unwrap_or_else(|| {
            panic!("the action {text} is of no listed kind: add \"{variant}\" to `ACTIONS` of {}", type_name::<M>())
        })
    }

    fn action_in_words(&self, action: &M::Action) -> String {
        self.0.format_action(action)
    }

    fn value(&self, state: &M::State) -> Value {
        structured(&format!("{state:#?}"))
    }

    fn processes(&self) -> Vec<String> {
        (0..self.0.nodes()).map(|node| format!("node {node}")).collect()
    }

    fn scene(&self, _: &M::State, action: &M::Action, _: &M::State) -> Scene {
        self.0.node(action).map_or_else(Scene::default, |node| Scene::at(node.index()))
    }

    fn claims(&self) -> Vec<Temporal<Self>> {
        refuse_described::<M>(M::NAME, "`Described` would hide what it states there. Implement `Catalogued` instead.");
        self.0.properties().iter().map(|p| Temporal::from_property(p, |model: &Self| &model.0)).collect()
    }

    fn trusts_boundary(&self, property: &str) -> bool {
        self.0.trust_boundary(property)
    }

    /// A [`PlainModel`] has no option for fairness that a counterexample could suggest.
    fn fairness(&self, _: &M::Action) -> ActionFairness {
        ActionFairness::NONE
    }
}

impl<M: PlainModel> Catalogued for Described<M> {
    type Bug = Never;

    const NAME: &'static str = M::NAME;
    const ABOUT: &'static str = M::ABOUT;
    const MUTANTS: &'static [Mutant<Never>] = &[];

    fn constants() -> Vec<Constant> {
        Vec::new()
    }

    fn bounds() -> Vec<Bound> {
        vec![bound("ci", "the default bound", &[])]
    }

    fn new(_: &Constants, _: Option<Never>) -> Result<Self, ConstantError> {
        Ok(Self(M::default()))
    }
}

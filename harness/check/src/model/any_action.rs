//! An action with its type erased. It keeps the equality and the text of the action itself.

use crate::results::counterexample_file::Origin;
use proofmark_vocabulary::Checkable;
use std::any::Any;
use std::fmt::{self, Debug};
use std::sync::Arc;

/// An action of an [`AnyModel`](super::AnyModel).
#[derive(Clone)]
pub struct AnyAction(Arc<WithOrigin<dyn ErasedAction>>);

/// The actions that a model lists in one state. Unlike an [`AnyAction`], none has an allocation of its own.
pub struct ActionList(Box<dyn ErasedList>);

/// A borrowed action with its type erased.
#[derive(Clone, Copy)]
pub struct ActionRef<'a>(&'a dyn ErasedAction);

struct WithOrigin<A: ?Sized> {
    origin: Option<Origin>,
    action: A,
}

impl AnyAction {
    pub(super) fn new<A: ErasedAction>(action: A) -> Self {
        Self(Arc::new(WithOrigin { origin: None, action }))
    }

    pub(super) fn get<A: 'static>(&self) -> &A {
        ActionRef::from(self).get()
    }
}

impl ActionList {
    pub(super) fn new<A: ErasedAction>(actions: Vec<A>) -> Self {
        Self(Box::new(actions))
    }

    /// Returns the actions in the model's order.
    pub fn actions(&self) -> Vec<ActionRef<'_>> {
        self.0.actions()
    }
}

impl<'a> ActionRef<'a> {
    pub(super) fn get<A: 'static>(self) -> &'a A {
        let action: &dyn Any = self.0;
        action.downcast_ref().expect("a model is asked about its own actions")
    }

    /// Returns whether it equals an action.
    pub fn is(self, other: &AnyAction) -> bool {
        self.0.equals(other)
    }

    /// Returns a copy, which has no origin.
    pub fn to_action(self) -> AnyAction {
        self.0.copy()
    }
}

impl<'a> From<&'a AnyAction> for ActionRef<'a> {
    fn from(action: &'a AnyAction) -> Self {
        Self(&action.0.action)
    }
}

impl PartialEq for AnyAction {
    fn eq(&self, other: &Self) -> bool {
        self.0.action.equals(other)
    }
}

impl Debug for AnyAction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.action.fmt(f)
    }
}

impl Debug for ActionRef<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// Returns an action of the erased model `M` with its type.
pub fn action_of<M: Checkable>(action: &AnyAction) -> &M::Action {
    action.get()
}

/// Erases the type of an action of `M`.
pub fn erase_action<M: Checkable>(action: M::Action) -> AnyAction {
    AnyAction::new(action)
}

/// Erases the type of a generated action of `M`. Its origin affects neither its equality nor its text.
pub fn erase_generated<M: Checkable>(action: M::Action, origin: Origin) -> AnyAction {
    AnyAction(Arc::new(WithOrigin { origin: Some(origin), action }))
}

/// Returns the origin of an action, if it is generated.
pub fn origin_of(action: &AnyAction) -> Option<&Origin> {
    action.0.origin.as_ref()
}

pub(super) trait ErasedAction: Any + Debug + Send + Sync {
    fn copy(&self) -> AnyAction;
    fn equals(&self, other: &AnyAction) -> bool;
}

impl<A: Clone + PartialEq + Debug + Send + Sync + 'static> ErasedAction for A {
    fn copy(&self) -> AnyAction {
        AnyAction::new(self.clone())
    }

    fn equals(&self, other: &AnyAction) -> bool {
        self == other.get::<A>()
    }
}

trait ErasedList {
    fn actions(&self) -> Vec<ActionRef<'_>>;
}

impl<T: ErasedAction> ErasedList for Vec<T> {
    fn actions(&self) -> Vec<ActionRef<'_>> {
        self.iter().map(|action| ActionRef(action)).collect()
    }
}

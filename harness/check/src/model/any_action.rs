//! An action with its type erased. It keeps the equality and the text of the action itself, and may carry a note.

use proofmark_vocabulary::Checkable;
use std::any::Any;
use std::fmt::{self, Debug};
use std::sync::Arc;

/// An action of an [`AnyModel`](super::AnyModel).
#[derive(Clone)]
pub struct AnyAction(Arc<dyn ErasedAction>);

impl AnyAction {
    pub(super) fn new<A: PartialEq + Debug + Send + Sync + 'static>(action: A) -> Self {
        Self(Arc::new(action))
    }

    pub(super) fn get<A: 'static>(&self) -> &A {
        let action: &dyn Any = &*self.0;
        action.downcast_ref().unwrap_or_else(|| {
            action.downcast_ref::<Annotated>().expect("a model is asked about its own actions").action.get()
        })
    }
}

impl PartialEq for AnyAction {
    fn eq(&self, other: &Self) -> bool {
        self.0.equals(other)
    }
}

impl Debug for AnyAction {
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

/// Returns an action that carries a note. It equals the plain action, and has the same text.
pub fn annotate(action: AnyAction, note: Box<dyn Any + Send + Sync>) -> AnyAction {
    AnyAction(Arc::new(Annotated { action, note }))
}

/// Returns the note of an action, if it has one.
pub fn annotation(action: &AnyAction) -> Option<&(dyn Any + Send + Sync)> {
    let action: &dyn Any = &*action.0;
    Some(&*action.downcast_ref::<Annotated>()?.note)
}

trait ErasedAction: Any + Debug + Send + Sync {
    fn equals(&self, other: &AnyAction) -> bool;
}

impl<A: PartialEq + Debug + Send + Sync + 'static> ErasedAction for A {
    fn equals(&self, other: &AnyAction) -> bool {
        self == other.get::<A>()
    }
}

struct Annotated {
    action: AnyAction,
    note: Box<dyn Any + Send + Sync>,
}

impl ErasedAction for Annotated {
    fn equals(&self, other: &AnyAction) -> bool {
        self.action == *other
    }
}

impl Debug for Annotated {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.action.fmt(f)
    }
}

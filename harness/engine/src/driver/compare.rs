//! The comparisons of the code with its model.

use super::Result;
use crate::runs::link::filter::{ErasedTransition, Filter};
use proofmark_check::AnyState;
use proofmark_check::internal::{action_of, state_of};
use proofmark_vocabulary::{Checkable, Model};
use std::fmt::Debug;
use std::marker::PhantomData;

/// The states of the model that the code may be in. There are several only if the code can choose or take internal
/// steps.
///
/// Each comparison keeps the states that fit, and the test fails when none is left. Its closure may be called with any
/// state of the model, so it should only compute a value, and assert nothing.
pub struct States<'a, M> {
    filter: Filter<'a>,
    model: PhantomData<fn(M)>,
}

impl<'a, M: Checkable> States<'a, M> {
    pub(super) fn new(filter: Filter<'a>) -> Self {
        Self { filter, model: PhantomData }
    }

    /// Requires that a value of the code equals a projection of the state. A failure shows the fields that differ.
    ///
    /// # Errors
    /// If no state is left. The test fails even if the error is ignored.
    #[expect(clippy::needless_pass_by_value, reason = "callers pass what the code returns")]
    pub fn equals<T: PartialEq + Debug>(&mut self, name: &str, code: T, model: impl Fn(&'a M::State) -> T) -> Result {
        let model = |state: &'a AnyState| model(state_of::<M>(state));
        self.filter.states(name, &code, &|state| code == model(state), &|state| Some(format!("{:#?}", model(state))))
    }

    /// Requires a relation between a value of the code and the state, such as "has at least these records".
    ///
    /// # Errors
    /// If no state is left. The test fails even if the error is ignored.
    pub fn allows<T: Debug>(&mut self, name: &str, code: T, relation: impl Fn(&T, &M::State) -> bool) -> Result {
        self.filter.states(name, &code, &|state| relation(&code, state_of::<M>(state)), &|_| None)
    }
}

/// The transitions of the model that the code may take for a requested action.
///
/// Each check of a result keeps the transitions that fit, and the test fails when none is left.
pub struct Step<'a, M> {
    filter: Filter<'a>,
    before: &'a AnyState,
    model: PhantomData<fn(M)>,
}

impl<'a, M: Checkable> Step<'a, M> {
    pub(super) fn new(filter: Filter<'a>) -> Self {
        Self { before: filter.before(), filter, model: PhantomData }
    }

    /// Returns the model's state before the action, for arguments that the action lacks, such as the next number.
    ///
    /// If several states explain the run, it is the one with the fewest choices and internal steps. The code may be in
    /// another, so check results with the other methods.
    pub fn before(&self) -> &'a M::State {
        self.filter.note_read();
        state_of::<M>(self.before)
    }

    /// Requires that the code's result equals the model's. A failure shows the fields that differ.
    ///
    /// # Errors
    /// If no transition is left. The test fails even if the error is ignored.
    #[expect(clippy::needless_pass_by_value, reason = "callers pass what the code returns")]
    pub fn returns<T: PartialEq + Debug>(&mut self, code: T, model: impl Fn(Transition<'a, M>) -> T) -> Result {
        let model = |erased| model(Transition::new(erased));
        self.filter.results(&code, &|erased| code == model(erased), &|erased| Some(format!("{:#?}", model(erased))))
    }

    /// Requires a relation between the code's result and the transition.
    ///
    /// # Errors
    /// If no transition is left. The test fails even if the error is ignored.
    pub fn allows<T: Debug>(&mut self, code: T, relation: impl Fn(&T, Transition<'a, M>) -> bool) -> Result {
        self.filter.results(&code, &|erased| relation(&code, Transition::new(erased)), &|_| None)
    }
}

/// A transition of the model.
#[non_exhaustive]
pub struct Transition<'a, M: Model> {
    /// The state before the action.
    pub before: &'a M::State,
    /// The requested action, or one that the code [may choose](super::Driver::may_choose) instead.
    pub action: &'a M::Action,
    /// The state after the action, and before any internal steps that follow it.
    pub after: &'a M::State,
}

impl<'a, M: Checkable> Transition<'a, M> {
    fn new(erased: ErasedTransition<'a>) -> Self {
        Self {
            before: state_of::<M>(erased.before),
            action: action_of::<M>(erased.action),
            after: state_of::<M>(erased.after),
        }
    }
}

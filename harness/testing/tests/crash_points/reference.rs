//! A trait like that of proptest-state-machine. The tests of the driver include this file too, and `.ci/deep driver`
//! tests the real trait.

use proptest::strategy::BoxedStrategy;

pub(crate) trait ReferenceStateMachine {
    type State;
    type Transition;

    fn init_state() -> BoxedStrategy<Self::State>;
    fn transitions(state: &Self::State) -> BoxedStrategy<Self::Transition>;
    fn preconditions(state: &Self::State, transition: &Self::Transition) -> bool;
    fn apply(state: Self::State, transition: &Self::Transition) -> Self::State;
}

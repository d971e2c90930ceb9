//! The result of a check that has passed.

/// Size of the state space of a model that has passed its check.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Summary {
    /// Number of distinct states, like Stateright's `unique_state_count`.
    pub distinct_states: u64,
    /// Number of initial states and successors, with repetitions, like Stateright's `state_count`.
    pub generated_states: u64,
}

//! The counts of a check.

/// Size of the state space that a check has covered.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Summary {
    /// Number of distinct states, like Stateright's `unique_state_count`. Random walks only estimate a number above a
    /// million.
    pub distinct_states: u64,
    /// Number of initial states and successors, with repetitions, like Stateright's `state_count`.
    pub generated_states: u64,
    /// Whether these are all states within the model's boundary. It is false after random walks, and if the search has
    /// reached the bound of [`Config::up_to_depth`](crate::Config::up_to_depth) or
    /// [`Config::up_to_states`](crate::Config::up_to_states).
    pub is_exhaustive: bool,
}

//! Options and limits of a search.

use proofmark_base::limits::processors;
use std::time::Duration;

/// Options of a search. Complete a value with `..Options::default()`, which sets no limit.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent switches")]
pub struct Options {
    /// The search engine.
    pub engine: Engine,
    /// Number of threads, at least 1.
    pub threads: usize,
    /// Whether to use symmetry reduction, which keeps one state of each orbit.
    pub symmetry: bool,
    /// The width of a fingerprint.
    pub fingerprint: Fingerprint,
    /// Bytes that the process may occupy; the search ends as incomplete before it takes more.
    pub memory: Option<u64>,
    /// States on the longest path that is explored, the initial one being 1.
    pub max_depth: Option<u64>,
    /// Distinct states after which the search ends.
    pub max_states: Option<u64>,
    /// Time after which the search ends.
    pub timeout: Option<Duration>,
    /// Whether the search ends at the first violation; properties not yet decided stay unknown.
    pub fail_fast: bool,
    /// Properties whose failure does not end a `fail_fast` search: those that the bound expects to fail.
    pub tolerated: Vec<String>,
    /// The way in which states are told apart.
    pub identity: Identity,
    /// The searches that may run. [`Outcome::traversal`](crate::Outcome::traversal) says which one has the result.
    pub strategy: SearchStrategy,
    /// Whether a test runs the search. With [`Options::fail_fast`], it then judges liveness on growing prefixes.
    pub is_test: bool,
    /// Whether the model was compiled with optimisation. That decides which models a depth-first search soon ends.
    pub is_optimised: bool,
    /// Whether [`Options::memory`] is the [`safe_share`](crate::memory::safe_share) of this moment, which other
    /// processes may claim too. The search then lowers it as they grow.
    pub shares_memory: bool,
}

/// A search engine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Engine {
    /// This crate.
    Native,
    /// Stateright's own breadth-first checker, as an oracle. It judges no liveness property.
    Stateright,
}

/// The searches of a check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SearchStrategy {
    /// Searches only breadth first.
    BreadthFirst,
    /// Begins depth first. That is faster if states own memory on the heap, and with fingerprints needs less memory.
    /// But it does not find [the depth](crate::Outcome::depth). A violation still gets a shortest counterexample, from
    /// a breadth-first search.
    DepthFirst,
    /// Begins breadth first, and after a few states may take turns with a depth-first search. The verdict is the same,
    /// but a deep violation may get a longer counterexample. Tests choose this, since they report no depth.
    Both,
    /// Like `Both`, but the depth-first search runs alone until it ends, so the work does not depend on the load.
    BothWithoutTurns,
}

/// The way in which a search tells states apart.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Identity {
    /// Compares all states with `==`, and keeps them in memory. A search uses fingerprints instead if the model
    /// declares that its `Hash` omits variables, or if it runs on disk or with several processes.
    #[default]
    Equality,
    /// Compares all states with `==`, even if the model declares that its `Hash` omits variables.
    Exact,
    /// Keeps only the fingerprints of states, and compares a sample with `==`. That is faster and needs far less
    /// memory, but a collision outside the sample hides a state.
    Fingerprints,
}

/// Width of the fingerprints that identify states.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fingerprint {
    /// 64 bits: a billion states collide with a probability of 3 %.
    Bits64,
    /// 128 bits, for half as many states in the same memory.
    Bits128,
}

impl Default for Options {
    /// One thread a processor, whole states, no limit.
    fn default() -> Self {
        Self {
            engine: Engine::Native,
            threads: processors(),
            symmetry: false,
            fingerprint: Fingerprint::Bits64,
            memory: None,
            max_depth: None,
            max_states: None,
            timeout: None,
            fail_fast: false,
            tolerated: Vec::new(),
            identity: Identity::Equality,
            strategy: SearchStrategy::BreadthFirst,
            is_test: false,
            is_optimised: false,
            shares_memory: false,
        }
    }
}

//! The limits and options of a check.

use crate::report::gaps::Accepted;
use proofmark_base::failure_file::is_valid_name;
use proofmark_check::{Identity, Options, SearchStrategy};
use std::time::Duration;

/// Limits and options for [`check!`](crate::check) and [`checker!`](crate::checker).
///
/// By default, the search uses all processors, compares all states with `==`, stops at the first violation, and is
/// limited only by memory. A search that reaches a limit is *incomplete*, and fails the test.
///
/// # Bounds
/// To check a part of a larger state space, give the model a [boundary](stateright::Model::within_boundary), or give
/// the test a *bound*: [`Self::up_to_depth`], [`Self::up_to_states`] or [`Self::simulate`]. A test that reaches its
/// bound can pass, but [`Summary::is_exhaustive`](crate::Summary::is_exhaustive) is then false.
///
/// A search judges and expands each state within its bound, and no other. So it finds each deadlock and dead end among
/// these states, and each loop that stays among them. Step properties are judged on all steps from these states, also
/// on those that leave the bound. A random walk does not expand the state in which it reaches its length.
///
/// Each `sometimes` property needs an example within the bound, and each expected failure must occur there. A liveness
/// property needs a state there that satisfies its goal. A behaviour may still violate it beyond the bound.
///
/// ```
/// # use proofmark_engine::{Config, check};
/// # use stateright::{Model, Property};
/// /// A counter without an end.
/// struct Even;
///
/// impl Model for Even {
///     type State = u64;
///     type Action = ();
///
///     fn init_states(&self) -> Vec<u64> { vec![0] }
///     fn actions(&self, _: &u64, actions: &mut Vec<()>) { actions.push(()) }
///     fn next_state(&self, count: &u64, _: ()) -> Option<u64> { Some(count + 2) }
///     fn properties(&self) -> Vec<Property<Self>> { vec![Property::always("even", |_, count| count % 2 == 0)] }
/// }
///
/// // A bound passes.
/// let summary = check!(Even, Config::new().up_to_depth(10));
/// assert!(!summary.is_exhaustive);
/// check!(Even, Config::new().simulate(5).seed(7));
///
/// // A limit fails the test: "Even is incomplete".
/// # let test = || {
/// check!(Even, Config::new().max_depth(10));
/// # };
/// # let report = std::panic::catch_unwind(test).unwrap_err().downcast::<String>().unwrap();
/// # assert!(report.contains("Even is incomplete"), "{report}");
/// ```
#[derive(Clone, Debug)]
#[must_use = "pass it to `check!`"]
#[expect(clippy::struct_excessive_bools, reason = "each is an option of its own")]
pub struct Config {
    pub(crate) options: Options,
    /// Whether the test has ruled out a depth-first search.
    pub(crate) is_breadth_first: bool,
    /// Whether the limit of depth is the test's bound.
    pub(crate) accepts_depth: bool,
    /// Whether the limit of states is the test's bound.
    pub(crate) accepts_states: bool,
    /// Number of random walks, if they replace the search.
    pub(crate) walks: Option<u64>,
    pub(crate) seed: Option<u64>,
    pub(crate) forbids_deadlock: bool,
    pub(crate) name: Option<String>,
    pub(crate) expected_failures: Vec<String>,
    pub(crate) accepted: Accepted,
    /// Whether the crate of the test is optimised. Only `check!` can find out that it is not.
    pub(crate) is_optimised: bool,
    /// Whether that crate is built with `panic = "abort"`.
    pub(crate) panics_abort: bool,
}

impl Config {
    /// Returns the defaults.
    pub fn new() -> Self {
        Self {
            options: Options { fail_fast: true, ..Options::default() },
            is_breadth_first: false,
            accepts_depth: false,
            accepts_states: false,
            walks: None,
            seed: None,
            forbids_deadlock: false,
            name: None,
            expected_failures: Vec::new(),
            accepted: Accepted::default(),
            is_optimised: true,
            panics_abort: false,
        }
    }

    /// Names the model in messages and saved counterexamples. The default is the name of its type, or of its actor's.
    ///
    /// # Panics
    /// Unless the name consists of ASCII letters, digits, `-`, `_` and `.`, and begins with neither `-` nor `.`.
    #[track_caller]
    pub fn name(mut self, name: &str) -> Self {
        assert!(
            is_valid_name(name),
            "invalid model name {name:?}: use letters, digits, `-`, `_` and `.`, and do not begin with `-` or `.`"
        );
        self.name = Some(name.to_owned());
        self
    }

    /// Sets the number of threads. The verdict and the counts do not depend on it. Neither does the counterexample,
    /// unless a note says that only the depth-first search has found it.
    ///
    /// # Panics
    /// If it is 0.
    #[track_caller]
    pub fn threads(mut self, threads: usize) -> Self {
        assert!(threads > 0, "a search needs at least one thread");
        self.options.threads = threads;
        self
    }

    /// Ends the search once it has this many distinct states. A complete search needs a higher limit than its count.
    pub fn max_states(mut self, states: u64) -> Self {
        self.options.max_states = Some(states);
        self.accepts_states = false;
        self
    }

    /// Ends the search once its paths have this many states. A complete search needs a higher limit than its depth.
    pub fn max_depth(mut self, states: u64) -> Self {
        self.options.max_depth = Some(states);
        self.accepts_depth = false;
        self
    }

    /// Checks only the states up to this depth and the steps from them, and accepts that as the test's
    /// [bound](Self#bounds). An initial state has depth 1. This and [`Self::max_depth`] replace each other.
    ///
    /// # Panics
    /// If it is 0.
    #[track_caller]
    pub fn up_to_depth(self, states: u64) -> Self {
        assert!(states > 0, "the depth counts the initial state, so it must be at least 1");
        Self { accepts_depth: true, ..self.max_depth(states) }
    }

    /// Checks only this many distinct states and the steps from them, and accepts that as the test's
    /// [bound](Self#bounds). They are the first ones of a breadth-first search, also with [`Self::depth_first`]. This
    /// and [`Self::max_states`] replace each other.
    ///
    /// # Panics
    /// If it is 0.
    #[track_caller]
    pub fn up_to_states(self, states: u64) -> Self {
        assert!(states > 0, "a search needs at least one state");
        Self { accepts_states: true, ..self.max_states(states) }
    }

    /// Runs this many random walks instead of a search, and accepts them as the test's [bound](Self#bounds). A walk has
    /// up to 200 states, unless [`Self::up_to_depth`] sets another length of at least 2. A counterexample is minimised,
    /// but need not be a shortest one.
    ///
    /// The check refuses the options that only a search has, such as `max_states` and `symmetry`. A
    /// [`Self::time_limit`] that ends the walks makes the test *incomplete*.
    ///
    /// # Panics
    /// If it is 0.
    #[track_caller]
    pub fn simulate(mut self, walks: u64) -> Self {
        assert!(walks > 0, "a simulation needs at least one walk");
        self.walks = Some(walks);
        self
    }

    /// Sets the seed of [`Self::simulate`]. The default is 0. A seed gives the same walks with any number of threads.
    /// `PROOFMARK_SEED` overrides it.
    pub fn seed(mut self, seed: u64) -> Self {
        self.seed = Some(seed);
        self
    }

    /// Reports a state without an enabled action as a violation of the property `deadlock`. An action that changes
    /// nothing, or that leaves the model's boundary, counts as enabled.
    ///
    /// If some behaviours are meant to end, name their last states with
    /// [`Adapted::ends_only_if`](proofmark_vocabulary::Adapted::ends_only_if) or
    /// [`Actors::ends_only_if`](proofmark_check::actors::Actors::ends_only_if) instead.
    ///
    /// ```
    /// # use proofmark_engine::{Config, checker};
    /// # use stateright::{Model, Property};
    /// /// Two threads that take two locks in opposite orders. The state is the number of locks that each holds.
    /// struct Locks;
    ///
    /// impl Model for Locks {
    ///     type State = [u8; 2];
    ///     type Action = usize; // the thread that takes its next lock, or releases both
    ///
    ///     fn init_states(&self) -> Vec<[u8; 2]> { vec![[0, 0]] }
    ///     fn actions(&self, _: &[u8; 2], threads: &mut Vec<usize>) { threads.extend([0, 1]) }
    ///
    ///     fn next_state(&self, &(mut held): &[u8; 2], thread: usize) -> Option<[u8; 2]> {
    ///         held[thread] = (held[thread] + 1) % 3;
    ///         if held[0] + held[1] <= 2 { Some(held) } else { None }
    ///     }
    /// #   fn properties(&self) -> Vec<Property<Self>> { vec![Property::<Self>::sometimes("both", |_, s| s[0] == 2)] }
    /// }
    ///
    /// let deadlock = checker!(Locks, Config::new().forbid_deadlock()).assert_any_discovery("deadlock");
    /// assert_eq!(*deadlock.last_state(), [1, 1]);
    /// ```
    pub fn forbid_deadlock(mut self) -> Self {
        self.forbids_deadlock = true;
        self
    }

    /// Limits the memory of the whole process. The default is 80 % of the memory that is available, and at most 40 % of
    /// what `ulimit -v` and `ulimit -d` allow. A test shares that with other processes that grow at the same time, such
    /// as the other tests of cargo-nextest.
    pub fn max_memory(mut self, bytes: u64) -> Self {
        self.options.memory = Some(bytes);
        self
    }

    /// Limits the time of the search. Waiting for the searches of other tests does not count.
    /// `PROOFMARK_TIME_LIMIT` overrides it.
    pub fn time_limit(mut self, limit: Duration) -> Self {
        self.options.timeout = Some(limit);
        self
    }

    /// Searches only breadth first, so that even a deep violation gets a shortest counterexample. By default, a
    /// depth-first search joins in unless the test sets a limit, and the search for a shortest one ends after 65,536
    /// states, two million steps or 30 seconds. Use this also if the order matters, because `==` omits a variable that
    /// the model reads.
    pub fn breadth_first(mut self) -> Self {
        self.is_breadth_first = true;
        self.options.strategy = SearchStrategy::BreadthFirst;
        self
    }

    /// Searches depth first from the start, also under a limit or with symmetry. That is the fastest way to a pass for
    /// most large models, but may take long to reach a shallow bug. As by default, a deep violation may get a shrunk
    /// counterexample instead of a shortest one.
    pub fn depth_first(mut self) -> Self {
        self.options.strategy = SearchStrategy::DepthFirst;
        self
    }

    /// Compares all states with `==`, even if the model declares that its `Hash` omits variables. Without such a
    /// declaration, that is the default. This and [`Self::fingerprints`] replace each other.
    pub fn exact(mut self) -> Self {
        self.options.identity = Identity::Exact;
        self
    }

    /// Keeps only a 64-bit fingerprint of each state, and compares a sample of the states with `==`. That is faster and
    /// needs far less memory. But a bug can then hide in a variable that `Hash` omits, or behind a chance collision.
    pub fn fingerprints(mut self) -> Self {
        self.options.identity = Identity::Fingerprints;
        self
    }

    /// Counts symmetric states as one. The model must declare its symmetry, as with
    /// [`Adapted::symmetric`](proofmark_vocabulary::Adapted::symmetric), and must have no `eventually` property.
    ///
    /// ```
    /// # use {proofmark_engine::{Config, check}, proofmark_vocabulary::Adapted};
    /// # use stateright::{Model, Property, Representative};
    /// /// The votes of three interchangeable voters.
    /// #[derive(Clone, Debug, Default, PartialEq, Hash)]
    /// struct Votes([bool; 3]);
    ///
    /// impl Representative for Votes {
    ///     fn representative(&self) -> Self {
    ///         let mut votes = self.0;
    ///         votes.sort();
    ///         Self(votes)
    ///     }
    /// }
    /// # struct Election;
    /// # impl Model for Election {
    /// #     type State = Votes;
    /// #     type Action = usize;
    /// #     fn init_states(&self) -> Vec<Votes> { vec![Votes::default()] }
    /// #     fn actions(&self, _: &Votes, voters: &mut Vec<usize>) { voters.extend(0..3) }
    /// #     fn next_state(&self, &Votes(mut votes): &Votes, voter: usize) -> Option<Votes> {
    /// #         votes[voter] = true;
    /// #         Some(Votes(votes))
    /// #     }
    /// #     fn properties(&self) -> Vec<Property<Self>> {
    /// #         vec![Property::sometimes("unanimous", |_, votes: &Votes| votes.0 == [true; 3])]
    /// #     }
    /// # }
    ///
    /// // In the model `Election`, the voters say yes in any order.
    /// assert_eq!(check!(Election).distinct_states, 8);
    /// assert_eq!(check!(Adapted::new(Election).symmetric(), Config::new().symmetry()).distinct_states, 4);
    /// ```
    pub fn symmetry(mut self) -> Self {
        self.options.symmetry = true;
        self
    }

    /// Continues after a violation, names all violated properties, and saves the first five counterexamples.
    pub fn keep_going(mut self) -> Self {
        self.options.fail_fast = false;
        self
    }

    /// Requires that this property fails, as it should in a model with a planted bug. Call it once for each such
    /// property. All others must hold, so the search continues through the whole state space.
    ///
    /// The example of [`check!`](crate::check) uses it.
    pub fn expect_failure(mut self, property: &str) -> Self {
        self.expected_failures.push(property.to_owned());
        self
    }

    /// Accepts these gaps, such as `partly-tested:NAME` for a liveness property that the model's boundary leaves partly
    /// tested. A test with a gap fails, and prints the call that accepts it. Several calls add up.
    pub fn accept<'a>(mut self, gaps: impl IntoIterator<Item = &'a str>) -> Self {
        self.accepted.extend(gaps);
        self
    }

    /// Returns whether the test may pass without an exhaustive search.
    pub(crate) fn has_bound(&self) -> bool {
        self.accepts_depth || self.accepts_states || self.walks.is_some()
    }

    /// Returns the options for `check!` and `checker!`.
    pub(crate) fn options_of_check(&self) -> Options {
        let mut options = self.options.clone();
        options.is_optimised = self.is_optimised;
        if self.accepts_states {
            // Only this order reaches the same states on every run, and expands all that it counts.
            options.strategy = SearchStrategy::BreadthFirst;
        } else if options.strategy == SearchStrategy::BreadthFirst && !self.is_breadth_first && options.memory.is_none()
        {
            // A test with a limit may expect a violation within it, which depends on the order of the search.
            options.strategy = SearchStrategy::Both;
        }
        options
    }

    /// Panics if an option would have no effect on `check!` or `checker!`, or would keep random walks from starting.
    #[track_caller]
    pub(crate) fn refuse_conflicts(&self) {
        if self.walks.is_none() {
            assert!(self.seed.is_none(), "`Config::seed` needs `Config::simulate`, since a search is not random");
            return;
        }
        let options = &self.options;
        let of_search = [
            ("max_depth", options.max_depth.is_some() && !self.accepts_depth),
            (if self.accepts_states { "up_to_states" } else { "max_states" }, options.max_states.is_some()),
            ("max_memory", options.memory.is_some()),
            ("breadth_first", self.is_breadth_first),
            ("depth_first", options.strategy == SearchStrategy::DepthFirst),
            ("exact", options.identity == Identity::Exact),
            ("fingerprints", options.identity == Identity::Fingerprints),
            ("symmetry", options.symmetry),
        ];
        if let Some((name, _)) = of_search.iter().find(|(_, is_stated)| *is_stated) {
            panic!(
                "`Config::{name}` does not apply to random walks: remove it. `simulate` sets their number, and \
                 `up_to_depth` their length."
            );
        }
        assert!(
            options.max_depth != Some(1),
            "`Config::up_to_depth(1)` lets a random walk take no step: the depth counts the initial state, so use at \
             least 2"
        );
    }

    /// Panics if the options ask for a bound or for random walks, which a driver has its own methods for.
    #[track_caller]
    pub(crate) fn refuse_bound_of_driver(&self) {
        assert!(
            !self.has_bound() && self.seed.is_none(),
            "`drive!` does not take `up_to_depth`, `up_to_states`, `simulate` or `seed` of `Config`: use \
             `Driver::sample` and `Driver::seed`"
        );
    }

    /// Returns the names of the stated options that limit or reduce a search of the model's properties.
    pub(crate) fn options_of_search(&self) -> impl Iterator<Item = &'static str> {
        let options = &self.options;
        let all = [
            ("max_states", options.max_states.is_some()),
            ("max_depth", options.max_depth.is_some()),
            ("time_limit", options.timeout.is_some()),
            ("symmetry", options.symmetry),
        ];
        all.into_iter().filter(|(_, is_stated)| *is_stated).map(|(name, _)| name)
    }
}

impl Default for Config {
    fn default() -> Self {
        Self::new()
    }
}

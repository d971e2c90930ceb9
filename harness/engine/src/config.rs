//! The limits and options of a check.

use crate::internal::store::is_valid_name;
use proofmark_check::Settings;
use std::time::Duration;

/// Limits and options for [`check!`](crate::check).
///
/// By default, the search uses all processors, stops at the first violation, and is limited only by memory. A search
/// that reaches a limit is *incomplete*, and fails the test. To check a part of a larger state space, give the model a
/// [boundary](stateright::Model::within_boundary).
#[derive(Clone, Debug)]
#[must_use = "pass it to `check!`"]
pub struct Config {
    pub(crate) settings: Settings,
    /// Whether the test has ruled out a depth-first search.
    pub(crate) is_breadth_first: bool,
    pub(crate) name: Option<String>,
    pub(crate) expected_failures: Vec<String>,
    /// Whether the crate of the test is optimised. Only `check!` can find out that it is not.
    pub(crate) is_optimised: bool,
    /// Whether that crate is built with `panic = "abort"`.
    pub(crate) panics_abort: bool,
}

impl Config {
    /// Returns the defaults.
    pub fn new() -> Self {
        let mut settings = Settings::default();
        settings.options.fail_fast = true;
        Self {
            settings,
            is_breadth_first: false,
            name: None,
            expected_failures: Vec::new(),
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
        self.settings.options.threads = threads;
        self
    }

    /// Ends the search once it has this many distinct states. A complete search needs a higher limit than its count.
    pub fn max_states(mut self, states: u64) -> Self {
        self.settings.options.max_states = Some(states);
        self
    }

    /// Ends the search once its paths have this many states. A complete search needs a higher limit than its depth.
    pub fn max_depth(mut self, states: u64) -> Self {
        self.settings.options.max_depth = Some(states);
        self
    }

    /// Limits the memory of the whole process. The default is 80 % of the memory that is available. A search shares
    /// that with other processes that grow at the same time, such as the other tests of cargo-nextest.
    pub fn max_memory(mut self, bytes: u64) -> Self {
        self.settings.options.memory = Some(bytes);
        self
    }

    /// Limits the time of the search. Waiting for the searches of other tests does not count.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.settings.options.timeout = Some(timeout);
        self
    }

    /// Searches only breadth first, so that even a deep violation gets a shortest counterexample. By default, a
    /// depth-first search joins in after 65,536 states, unless the test sets a limit. Use this also if the order
    /// matters, because `==` omits a variable that the model reads.
    pub fn breadth_first(mut self) -> Self {
        self.is_breadth_first = true;
        self.settings.depth_first = false;
        self
    }

    /// Searches depth first from the start, also under a limit or with symmetry. That is the fastest way to a pass for
    /// most large models, but may take long to reach a shallow bug. A violation still gets a shortest counterexample.
    pub fn depth_first(mut self) -> Self {
        self.settings.depth_first = true;
        self
    }

    /// Keeps all states in memory and compares them with `==`. By default, a large search keeps fingerprints and
    /// compares only a sample.
    pub fn exact(mut self) -> Self {
        self.settings.exact = true;
        self
    }

    /// Counts symmetric states as one. The model must declare its symmetry, as with
    /// [`Adapted::symmetric`](proofmark_vocabulary::Adapted::symmetric), and must have no `eventually` property.
    pub fn symmetry(mut self) -> Self {
        self.settings.options.symmetry = true;
        self
    }

    /// Continues after a violation, and names all violated properties.
    pub fn keep_going(mut self) -> Self {
        self.settings.options.fail_fast = false;
        self
    }

    /// Requires that this property fails, as it should in a model with a planted bug. Call it once for each such
    /// property. All others must hold, so the search continues through the whole state space.
    pub fn expect_failure(mut self, property: &str) -> Self {
        self.expected_failures.push(property.to_owned());
        self
    }

    /// Returns the names of the stated options that limit or reduce a search of the model's properties.
    pub(crate) fn options_of_search(&self) -> impl Iterator<Item = &'static str> {
        let options = &self.settings.options;
        let all = [
            ("max_states", options.max_states.is_some()),
            ("max_depth", options.max_depth.is_some()),
            ("timeout", options.timeout.is_some()),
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

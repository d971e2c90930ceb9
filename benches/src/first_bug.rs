//! The time to the first counterexample, in a model that no search can finish.

use proofmark_check::{Options, Settings, check_with, memory};
use proofmark_vocabulary::Plain;
use stateright::{Checker, Model, Property};
use std::sync::Arc;
use std::time::Instant;

/// The place of the bug. One of Stateright's searches reaches it after about 200,000 states, and the other never does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// Seven steps from the initial state.
    Shallow,
    /// At the end of a longest path, near the first one that a depth-first search takes.
    Deep,
}

impl Bug {
    /// Returns the name of the benchmark.
    pub fn name(self) -> &'static str {
        match self {
            Bug::Shallow => "check/shallow-bug",
            Bug::Deep => "check/deep-bug",
        }
    }

    /// Returns the name of the search of Stateright that finds the bug.
    pub fn peer(self) -> &'static str {
        match self {
            Bug::Shallow => "stateright 0.31 bfs",
            Bug::Deep => "stateright 0.31 dfs",
        }
    }

    /// Returns the seconds that the default search of a test needs on one thread.
    ///
    /// # Panics
    /// If it misses the bug.
    pub fn seconds_of_test(self) -> f64 {
        let options = Options { threads: 1, fail_fast: true, memory: memory::safe_share(), ..Options::default() };
        let mut settings = Settings::from(options);
        settings.is_test = true;
        settings.chooses_search = true;

        let started = Instant::now();
        let checked = check_with(&Arc::new(Plain(self.model())), &|_| true, &settings, &());
        let (outcome, _) = checked.expect("the settings fit");
        assert!(outcome.properties[0].counterexample().is_some(), "the search has ended at {:?}", outcome.cut);
        started.elapsed().as_secs_f64()
    }

    /// Returns the seconds that [the peer](Self::peer) needs on one thread.
    ///
    /// # Panics
    /// If it misses the bug.
    pub fn seconds_of_peer(self) -> f64 {
        let started = Instant::now();
        let checker = self.model().checker();
        let found = match self {
            Bug::Shallow => checker.spawn_bfs().join().discovery(PROPERTY),
            Bug::Deep => checker.spawn_dfs().join().discovery(PROPERTY),
        };
        assert!(found.is_some(), "the peer has missed the bug");
        started.elapsed().as_secs_f64()
    }

    fn model(self) -> Logs {
        let last_steps = [2, 1, 4, 0, 3, 5, 1];
        let mut bad = match self {
            Bug::Shallow => Vec::new(),
            // A depth-first search takes the last action first.
            Bug::Deep => vec![COMMANDS - 1; MAX_LENGTH - last_steps.len()],
        };
        bad.extend(last_steps);
        Logs { bad }
    }
}

/// All logs of a few commands up to a length. One of them violates the property.
struct Logs {
    bad: Vec<u8>,
}

impl Model for Logs {
    type State = Vec<u8>;
    type Action = u8;

    fn init_states(&self) -> Vec<Vec<u8>> {
        vec![Vec::new()]
    }

    fn actions(&self, log: &Vec<u8>, actions: &mut Vec<u8>) {
        if log.len() < MAX_LENGTH {
            actions.extend(0..COMMANDS);
        }
    }

    fn next_state(&self, log: &Vec<u8>, command: u8) -> Option<Vec<u8>> {
        Some([log, &[command][..]].concat())
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::<Self>::always(PROPERTY, |logs, log| *log != logs.bad)]
    }
}

const PROPERTY: &str = "the log is good";
const COMMANDS: u8 = 6;
const MAX_LENGTH: usize = 30;

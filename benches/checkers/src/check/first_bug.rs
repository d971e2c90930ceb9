//! The time to the first counterexample.

use proofmark_check::{Identity, Options, SearchStrategy, check, memory};
use proofmark_vocabulary::Plain;
use stateright::{Checker, Model, Property};
use std::sync::Arc;
use std::time::Instant;

/// The place of the bug. One of Stateright's searches reaches it within a second, and the other much later or never.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// Seven steps from the initial state.
    Shallow,
    /// At the end of a longest path, near the first one that a depth-first search takes.
    Deep,
    /// At the same place, where it is a path that ends before the goal of an `eventually`.
    DeadEnd,
    /// Seven steps from the initial state, in a model of only two million states.
    ShallowInSmallModel,
}

impl Bug {
    /// All bugs.
    pub const ALL: [Self; 4] = [Bug::Shallow, Bug::Deep, Bug::DeadEnd, Bug::ShallowInSmallModel];

    /// Returns the name of the benchmark.
    pub fn name(self) -> &'static str {
        match self {
            Bug::Shallow => "check/shallow-bug",
            Bug::Deep => "check/deep-bug",
            Bug::DeadEnd => "check/dead-end",
            Bug::ShallowInSmallModel => "check/small-model",
        }
    }

    /// Returns the name of the search of Stateright that finds the bug.
    pub fn peer(self) -> &'static str {
        match self {
            Bug::Shallow | Bug::ShallowInSmallModel => "stateright 0.31 bfs",
            Bug::Deep | Bug::DeadEnd => "stateright 0.31 dfs",
        }
    }

    /// Returns the seconds that the default search of a test needs on one thread.
    ///
    /// # Panics
    /// If it misses the bug.
    pub fn seconds_of_test(self) -> f64 {
        let options = Options {
            threads: 1,
            identity: Identity::Fingerprints,
            fail_fast: true,
            memory: memory::safe_share(),
            is_test: true,
            strategy: SearchStrategy::Both,
            is_optimised: true,
            ..Options::default()
        };

        let started = Instant::now();
        let outcome = check(&Arc::new(Plain(self.model())), |_| true, &options, &()).expect("the options fit");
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
            Bug::Shallow | Bug::ShallowInSmallModel => checker.spawn_bfs().join().discovery(PROPERTY),
            Bug::Deep | Bug::DeadEnd => checker.spawn_dfs().join().discovery(PROPERTY),
        };
        assert!(found.is_some(), "the peer has missed the bug");
        started.elapsed().as_secs_f64()
    }

    fn model(self) -> Logs {
        let last_steps = [2, 1, 4, 0, 3, 5, 1];
        // A depth-first search takes the last action first.
        let deep = [&[COMMANDS - 1; LONG - 8][..], &[2], &last_steps].concat();
        match self {
            Bug::Shallow => Logs { max_length: LONG, bad: last_steps.to_vec(), is_dead_end: false },
            Bug::Deep => Logs { max_length: LONG, bad: deep, is_dead_end: false },
            Bug::DeadEnd => Logs { max_length: LONG, bad: deep, is_dead_end: true },
            Bug::ShallowInSmallModel => Logs { max_length: 8, bad: last_steps.to_vec(), is_dead_end: false },
        }
    }
}

/// All logs of a few commands up to a length. One of them violates the property.
struct Logs {
    max_length: usize,
    bad: Vec<u8>,
    /// Whether the property is an `eventually`, whose goal all other full logs reach.
    is_dead_end: bool,
}

impl Model for Logs {
    type State = Vec<u8>;
    type Action = u8;

    fn init_states(&self) -> Vec<Vec<u8>> {
        vec![Vec::new()]
    }

    fn actions(&self, log: &Vec<u8>, actions: &mut Vec<u8>) {
        if log.len() < self.max_length {
            actions.extend(0..COMMANDS);
        }
    }

    fn next_state(&self, log: &Vec<u8>, command: u8) -> Option<Vec<u8>> {
        Some([log, &[command][..]].concat())
    }

    fn properties(&self) -> Vec<Property<Self>> {
        if self.is_dead_end {
            vec![Property::<Self>::eventually(PROPERTY, |logs, log| log.len() == logs.max_length && *log != logs.bad)]
        } else {
            vec![Property::<Self>::always(PROPERTY, |logs, log| *log != logs.bad)]
        }
    }
}

const PROPERTY: &str = "the log is good";
const COMMANDS: u8 = 6;

/// A length of logs at which no search can finish.
const LONG: usize = 30;

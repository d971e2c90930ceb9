//! One search of one model by one checker.

use super::{IS_OPTIMISED, bare};
use crate::cost::Cost;
use clap::ValueEnum;
use proofmark_check::{Identity, Options, SearchStrategy, Traversal, check, memory};
use proofmark_vocabulary::{Checkable, Plain};
use stateright::Checker;
use std::sync::Arc;

/// A checker.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Subject {
    /// The search that a test with default settings chooses
    Test,
    /// The same with `Config::fingerprints`
    Fingerprints,
    /// Our breadth-first search by fingerprints
    BreadthFirst,
    /// Our depth-first search by fingerprints
    DepthFirst,
    /// Stateright's breadth-first search
    Bfs,
    /// Stateright's depth-first search
    Dfs,
    /// A depth-first loop over a set of fingerprints, on one thread
    Bare,
}

impl Subject {
    pub fn name(self) -> &'static str {
        match self {
            Subject::Test => "proofmark, as a test",
            Subject::Fingerprints => "proofmark, as a test by fingerprints",
            Subject::BreadthFirst => "proofmark",
            Subject::DepthFirst => "proofmark, depth first",
            Subject::Bfs => "stateright 0.31 bfs",
            Subject::Dfs => "stateright 0.31 dfs",
            Subject::Bare => "bare loop",
        }
    }

    pub fn run<M: Checkable>(self, model: M, threads: usize) -> Cost {
        // Stateright's clock stops before its tables are freed, and ours afterwards unless it has kept many states.
        let finish = Cost::start();
        match self {
            Subject::Test | Subject::Fingerprints | Subject::BreadthFirst | Subject::DepthFirst => {
                finish(ours(model, self, threads))
            }
            Subject::Bfs => finish(model.checker().threads(threads).spawn_bfs().join().unique_state_count() as u64),
            Subject::Dfs => finish(model.checker().threads(threads).spawn_dfs().join().unique_state_count() as u64),
            Subject::Bare => finish(bare::search(&model)),
        }
    }
}

/// Checks all properties. For an `eventually`, that is more work than the peers do, since they find no cycles.
fn ours<M: Checkable>(model: M, subject: Subject, threads: usize) -> u64 {
    let is_test = matches!(subject, Subject::Test | Subject::Fingerprints);
    let options = Options {
        threads,
        identity: if subject == Subject::Test { Identity::Equality } else { Identity::Fingerprints },
        memory: memory::safe_share(),
        fail_fast: is_test,
        strategy: match subject {
            Subject::DepthFirst => SearchStrategy::DepthFirst,
            _ if is_test => SearchStrategy::Both,
            _ => SearchStrategy::BreadthFirst,
        },
        is_test,
        is_optimised: IS_OPTIMISED,
        shares_memory: is_test,
        ..Options::default()
    };
    let outcome = check(&Arc::new(Plain(model)), |_| true, &options, &()).expect("the options fit");
    assert_eq!(outcome.cut, None);
    for property in &outcome.properties {
        assert!(property.counterexample().is_none(), "`{}` is violated", property.name);
    }
    if subject == Subject::DepthFirst {
        assert_eq!(outcome.traversal, Traversal::DepthFirst);
    }
    outcome.distinct
}

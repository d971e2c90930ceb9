//! One search of one model by one checker.

use crate::bare;
use clap::ValueEnum;
use proofmark_check::{Options, Settings, Traversal, check_with, memory};
use proofmark_vocabulary::{Checkable, Plain};
use rustix::time::{ClockId, clock_gettime};
use serde::{Deserialize, Serialize};
use stateright::{Checker, Expectation};
use std::sync::Arc;
use std::time::Instant;

/// A checker.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Subject {
    /// Our breadth-first search
    BreadthFirst,
    /// Our depth-first search
    DepthFirst,
    /// Stateright's breadth-first search
    Bfs,
    /// Stateright's depth-first search
    Dfs,
    /// A depth-first loop over a set of fingerprints, on one thread
    Bare,
}

/// The result of a search.
#[derive(Serialize, Deserialize)]
pub struct Run {
    pub states: u64,
    pub seconds: f64,
    pub processor_seconds: f64,
    pub peak_bytes: u64,
}

impl Subject {
    pub fn name(self) -> &'static str {
        match self {
            Subject::BreadthFirst => "proofmark",
            Subject::DepthFirst => "proofmark, depth first",
            Subject::Bfs => "stateright 0.31 bfs",
            Subject::Dfs => "stateright 0.31 dfs",
            Subject::Bare => "bare loop",
        }
    }

    pub fn run<M: Checkable>(self, model: M, threads: usize) -> Run {
        let started = Instant::now();
        let processor = processor_seconds();
        // Stateright's clock stops before its tables are freed, and ours afterwards.
        let finish = |states| Run {
            states,
            seconds: started.elapsed().as_secs_f64(),
            processor_seconds: processor_seconds() - processor,
            peak_bytes: memory::high_water(),
        };
        match self {
            Subject::BreadthFirst | Subject::DepthFirst => finish(ours(model, self == Subject::DepthFirst, threads)),
            Subject::Bfs => finish(model.checker().threads(threads).spawn_bfs().join().unique_state_count() as u64),
            Subject::Dfs => finish(model.checker().threads(threads).spawn_dfs().join().unique_state_count() as u64),
            Subject::Bare => finish(bare::search(&model)),
        }
    }
}

/// Searches with the settings of the command line. Liveness properties are left out, since no peer finds their cycles.
fn ours<M: Checkable>(model: M, depth_first: bool, threads: usize) -> u64 {
    let liveness = model.properties().into_iter().filter(|property| property.expectation == Expectation::Eventually);
    let liveness: Vec<_> = liveness.map(|property| property.name).collect();
    let mut settings = Settings::from(Options { threads, memory: memory::safe_share(), ..Options::default() });
    settings.depth_first = depth_first;
    let checked = check_with(&Arc::new(Plain(model)), &|name| !liveness.contains(&name), &settings, &());
    let (outcome, comparison) = checked.expect("the settings fit");
    assert_eq!(outcome.cut, None);
    assert_eq!(comparison.traversal == Traversal::DepthFirst, depth_first, "{:?}", comparison.traversal.remark());
    outcome.distinct
}

fn processor_seconds() -> f64 {
    let time = clock_gettime(ClockId::ProcessCPUTime);
    time.tv_sec as f64 + time.tv_nsec as f64 / 1e9
}

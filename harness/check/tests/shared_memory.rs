//! A test's search gives way to other processes that have taken the memory.

use crate::models::{Graph, Heavy};
use crate::{erased, search, threads, when};
use proofmark_check::{Cut, Options, SearchStrategy, check, memory};
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

/// The limit claims that a hundred times as much memory was available at the start, so others have taken nearly all.
fn options(attainable: u64, strategy: SearchStrategy) -> Options {
    Options { memory: Some(100 * attainable), shares_memory: true, strategy, ..threads(1) }
}

#[test]
fn a_search_is_incomplete_once_other_processes_have_taken_its_memory() {
    let Some(attainable) = memory::attainable() else { return };
    let huge = erased(Graph::tree(1 << 60));
    for strategy in [SearchStrategy::BreadthFirst, SearchStrategy::DepthFirst, SearchStrategy::Both] {
        // This ends a search that has ignored the other processes. A search measures the machine only now and then.
        let guard = when(|now| now.distinct > 10_000_000 && now.elapsed > Duration::from_secs(1));
        let outcome = check(&huge, |_| true, &options(attainable, strategy), &guard).unwrap();
        assert!(matches!(outcome.cut, Some(Cut::Memory(limit)) if limit < attainable), "{:?}", outcome.cut);
    }
}

/// The first state has many large successors. A depth-first search keeps all that are new.
#[test]
fn a_search_gives_way_before_its_round_ends() {
    const SUCCESSORS: u64 = 4_000;
    let Some(attainable) = memory::attainable() else { return };
    let star = Graph::new(|at| if at == 0 { (1..=SUCCESSORS).collect() } else { Vec::new() });
    let (model, counts) = Heavy { bytes: 100_000, ..Heavy::new(star) }.counted();

    let outcome = search(&model, &options(attainable, SearchStrategy::DepthFirst));
    assert!(matches!(outcome.cut, Some(Cut::Memory(_))), "{:?}", outcome.cut);
    assert!(counts.steps.load(Relaxed) < SUCCESSORS, "{counts:?}");
}

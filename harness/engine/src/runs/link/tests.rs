//! A driver gives way to other processes that have taken the memory.

use super::graph::Graph;
use super::roles::Roles;
use crate::config::Config;
use proofmark_check::internal::MemoryLimit;
use proofmark_check::{AnyModel, memory};
use proofmark_vocabulary::Plain;
use stateright::Model;
use std::hint::black_box;
use std::sync::Arc;

/// A counter without end.
pub(crate) struct Counter;

impl Model for Counter {
    type State = u64;
    type Action = ();

    fn init_states(&self) -> Vec<u64> {
        vec![0]
    }

    fn actions(&self, _: &u64, actions: &mut Vec<()>) {
        actions.push(());
    }

    fn next_state(&self, count: &u64, (): ()) -> Option<u64> {
        Some(count + 1)
    }
}

/// Returns a default limit from a time when a hundred times as much memory was available, so that others seem to have
/// taken nearly all of it.
pub(crate) fn crowded() -> Option<Config> {
    let mut config = Config::new().max_memory(100 * memory::attainable()?);
    config.options.shares_memory = true;
    Some(config)
}

/// Makes the process so large that it must give way.
pub(crate) fn ballast() -> Vec<u8> {
    black_box(vec![1; 100 << 20])
}

#[test]
fn only_the_default_limit_is_shared() {
    for (mut config, is_shared) in [(Config::new(), true), (Config::new().max_memory(1 << 30), false)] {
        MemoryLimit::of(&config.options).apply_to(&mut config.options);
        assert_eq!(config.options.shares_memory, is_shared);
        assert_eq!(config.options.memory.is_some(), !is_shared || memory::attainable().is_some());
    }
}

#[test]
fn an_old_limit_is_lowered_at_once_even_if_it_was_raised() {
    let Some(config) = crowded() else { return };
    let limit = MemoryLimit::of(&config.options);
    for limit in [limit, limit.at_least(limit.whole() + 1)] {
        assert!(limit.current(100 << 20) < limit.whole() / 10);
    }
}

#[test]
fn the_graph_stops_growing_once_other_processes_have_taken_its_memory() {
    const MAX_EDGES: u64 = 1_000;
    let Some(config) = crowded() else { return };
    let _ballast = ballast();
    let shared = MemoryLimit::of(&config.options);
    let stated = MemoryLimit::new(Some(shared.whole()));

    let edges = |limit| {
        let model = AnyModel::new(Arc::new(Plain(Counter)));
        let mut graph = Graph::new(&model, &Roles::default()).unwrap();
        graph.explore(MAX_EDGES, limit, &());
        graph.edges.len() as u64
    };
    assert!(edges(&shared) < MAX_EDGES);
    assert!(edges(&stated) >= MAX_EDGES);
}

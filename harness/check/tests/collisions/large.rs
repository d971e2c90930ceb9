//! Collisions in searches with a disk or several processes.

use super::{counts, searched};
use crate::large::{plan, processes::Processes};
use crate::models::{Graph, Text};
use crate::{result, threads};
use proofmark_check::large::{Disk, Searched};
use proofmark_check::{Compared, Cut, Finding, Options};
use proofmark_vocabulary::Describe;
use std::sync::Arc;

fn with<D: Describe>(model: &Arc<D>, processes: usize, disk: Disk, options: &Options) -> Searched {
    Processes(processes, None).search(model, (options, &plan(disk, 1 << 22)), &()).unwrap()
}

pub(crate) fn spilled<D: Describe>(model: &Arc<D>, processes: usize) -> Searched {
    let directory = tempfile::tempdir().unwrap();
    with(model, processes, Disk::Spill(directory.path().to_owned()), &threads(2))
}

#[test]
fn the_hash_changes_no_result() {
    for seed in 0..20 {
        let graph = || Graph { bad: seed * 40, ..Graph::random(seed, 3000) };
        // From all states down to a few of them collide.
        let hashes = 1 + seed.pow(3) * 2999 / 19_u64.pow(3);
        let found = spilled(&Arc::new(graph().hashing(move |value| value % hashes)), 1 + seed as usize % 4);
        assert_eq!(result(&found.outcome), result(&searched(&Arc::new(graph()), threads(1), false)), "seed {seed}");
    }
}

#[test]
fn collisions_that_begin_deep_in_a_large_search_are_noticed() {
    const SIDE: u64 = 400;
    let graph = Arc::new(Graph::square(SIDE).hashing(|at| if at / SIDE + at % SIDE > 600 { at & !1 } else { at }));
    for processes in [1, 3] {
        let found = spilled(&graph, processes);
        assert_eq!(
            (counts(&found.outcome), found.outcome.comparison.compared),
            ((SIDE * SIDE, None), Compared::Sample)
        );
    }
}

#[test]
fn states_with_one_hash_and_one_text_make_the_search_incomplete() {
    let found = spilled(&Arc::new(Graph { text: Text::Hashed, ..Graph::square(5).hashing(|at| at.min(23)) }), 2);
    assert!(matches!(found.outcome.cut, Some(Cut::States(_))));
    assert!(matches!(found.outcome.properties[0].finding, Finding::Unknown));
    assert!(found.outcome.comparison.unresolved.unwrap().ends_with("or search in memory"));
}

#[test]
fn equal_states_with_different_texts_make_the_search_incomplete() {
    let ring = Graph { text: Text::NoiseFrom(0), ..Graph::new(|at| vec![(at + 1) % 5]).hashing(|_| 0) };
    let found = spilled(&Arc::new(ring), 2);
    assert!(matches!(found.outcome.cut, Some(Cut::States(_))));
    assert!(found.outcome.comparison.unresolved.unwrap().contains("equal states have different Debug texts"));
}

/// The last state collides with one from before the first checkpoint, or the second with the first.
#[test]
fn a_search_resumes_before_and_after_a_collision() {
    for (colliding, is_known_at_checkpoint) in [(399, false), (1, true)] {
        let graph = Graph { bad: 399, ..Graph::square(20).hashing(move |at| if at == colliding { 0 } else { at }) };
        let (graph, directory) = (Arc::new(graph), tempfile::tempdir().unwrap());
        let shallow = Options { max_depth: Some(10), ..threads(1) };
        let first = with(&graph, 1, Disk::Checkpoint(directory.path().to_owned()), &shallow);
        assert_eq!(first.outcome.comparison.collision.is_some(), is_known_at_checkpoint);

        let resumed = with(&graph, 2, Disk::Resume(directory.path().to_owned()), &threads(1));
        assert_eq!(counts(&resumed.outcome), (400, Some(38)));
        assert!(resumed.outcome.comparison.collision.is_some());
        assert_eq!(resumed.resources.resumed_states.is_some(), is_known_at_checkpoint);
    }
}

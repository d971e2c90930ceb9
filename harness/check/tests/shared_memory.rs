//! A test's search gives way to other processes that have taken the memory.

use crate::depth_first::tree;
use proofmark_check::{AnyModel, Cut, Options, Progress, Watch, check, memory};
use proofmark_vocabulary::Plain;
use stateright::{Model, Property};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering::Relaxed};
use std::time::Duration;

/// Ends a search that has ignored the other processes.
struct Guard(AtomicBool);

impl Watch for Guard {
    fn progress(&self, progress: &Progress) {
        // The search measures the machine only now and then.
        self.0.fetch_or(progress.distinct > 10_000_000 && progress.elapsed > Duration::from_secs(1), Relaxed);
    }

    fn interrupted(&self) -> bool {
        self.0.load(Relaxed)
    }
}

/// The limit claims that a hundred times as much memory was available at the start, so others have taken nearly all.
#[test]
fn a_search_is_incomplete_once_other_processes_have_taken_its_memory() {
    let Some(attainable) = memory::attainable() else { return };
    let huge = Arc::new(AnyModel::new(Arc::new(tree(1 << 60))));
    for (depth_first, chooses_search) in [(false, false), (true, false), (false, true)] {
        let options = Options {
            threads: 1,
            memory: Some(100 * attainable),
            shares_memory: true,
            depth_first,
            chooses_search,
            ..Options::default()
        };

        let outcome = check(&huge, |_| true, &options, &Guard(AtomicBool::new(false))).unwrap();
        assert!(matches!(outcome.cut, Some(Cut::Memory(limit)) if limit < attainable), "{:?}", outcome.cut);
    }
}

/// A state with many large successors. It counts those that were computed.
struct Star(Arc<AtomicU32>);

impl Model for Star {
    type State = (u32, Vec<u8>);
    type Action = u32;

    fn init_states(&self) -> Vec<Self::State> {
        vec![(0, vec![1; 100_000])]
    }

    fn actions(&self, state: &Self::State, actions: &mut Vec<u32>) {
        if state.0 == 0 {
            actions.extend(1..=SUCCESSORS);
        }
    }

    fn next_state(&self, state: &Self::State, action: u32) -> Option<Self::State> {
        self.0.fetch_add(1, Relaxed);
        Some((action, state.1.clone()))
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("true", |_, _| true)]
    }
}

#[test]
fn a_search_gives_way_before_its_round_ends() {
    let Some(attainable) = memory::attainable() else { return };
    let options = Options { threads: 1, memory: Some(100 * attainable), shares_memory: true, ..Options::default() };
    // This search keeps all new successors.
    let options = Options { depth_first: true, ..options };

    let computed = Arc::new(AtomicU32::new(0));
    let outcome = check(&Arc::new(Plain(Star(Arc::clone(&computed)))), |_| true, &options, &()).unwrap();
    assert!(matches!(outcome.cut, Some(Cut::Memory(_))), "{:?}", outcome.cut);
    assert!(computed.load(Relaxed) < SUCCESSORS, "{computed:?}");
}

const SUCCESSORS: u32 = 4_000;

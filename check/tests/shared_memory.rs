//! A test's search gives way to other processes that have taken the memory.

use crate::depth_first::tree;
use proofmark_check::{AnyModel, Cut, Options, Progress, Settings, Watch, check_with, memory};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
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
        let mut settings = Settings::from(Options { threads: 1, memory: Some(100 * attainable), ..Options::default() });
        settings.shares_memory = true;
        settings.depth_first = depth_first;
        settings.chooses_search = chooses_search;

        let (outcome, _) = check_with(&huge, &|_| true, &settings, &Guard(AtomicBool::new(false))).unwrap();
        assert!(matches!(outcome.cut, Some(Cut::Memory(limit)) if limit < attainable), "{:?}", outcome.cut);
    }
}

//! Tests the memory limit in a process of its own, since other tests' allocations would distort it.

mod common;

use common::{Toy, check_all, one_thread};
use proofmark_harness::check::{Cut, Options, SearchStrategy};
use proofmark_harness::memory;
use proofmark_vocabulary::Plain;
use std::hash::{Hash, Hasher};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

#[derive(Debug, Default)]
struct Held {
    now: AtomicU64,
    most: AtomicU64,
}

#[derive(Debug)]
struct Weight(u64, Vec<u8>, Arc<Held>);

impl Weight {
    fn new(number: u64, held: &Arc<Held>) -> Self {
        let now = held.now.fetch_add(HEAVY, Relaxed) + HEAVY;
        held.most.fetch_max(now, Relaxed);
        Self(number, vec![1; HEAVY as usize], Arc::clone(held))
    }
}

impl Clone for Weight {
    fn clone(&self) -> Self {
        Self::new(self.0, &self.2)
    }
}

impl Drop for Weight {
    fn drop(&mut self) {
        self.2.now.fetch_sub(HEAVY, Relaxed);
    }
}

impl PartialEq for Weight {
    fn eq(&self, other: &Self) -> bool {
        self.0 == other.0 && self.1.len() == other.1.len()
    }
}

impl Hash for Weight {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.0.hash(hasher);
    }
}

const HEAVY: u64 = 1 << 18;

/// Returns a tree of large states, and the count of how many bytes of them there are at once.
fn heavy() -> (Plain<Toy<Weight, u64>>, Arc<Held>) {
    let held = Arc::default();
    let step = |state: &Weight, branch| Some(Weight::new(state.0.wrapping_mul(60) + branch, &state.2));
    let tree = Toy::new(Weight::new(0, &held), |_| (1..=60).collect(), step);
    (Plain(tree.always("below the end", |_, state| state.0 < u64::MAX)), held)
}

/// The memory is asked while a round is under way: the states of one round alone would be many times too large.
#[test]
fn the_memory_is_not_exceeded_within_a_round() {
    const ROOM: u64 = 96 << 20;
    // What an allocator keeps counts as occupied: whoever comes later has less.
    let limit = memory::resident() + ROOM;
    for threads in [8, 2, 1] {
        let (model, held) = heavy();
        let options = Options { threads, memory: Some(limit), timeout: Some(Duration::from_mins(1)), ..one_thread() };
        let outcome = check_all(&model, &options);
        assert_eq!(outcome.cut, Some(Cut::Memory(limit)), "{threads}");
        let most = held.most.load(Relaxed);
        assert!(most < ROOM + ROOM / 4, "{threads} threads held {} MiB", most >> 20);
    }
    // Here each thread holds all successors of its state at once, and they take a sixth of the room.
    let (model, held) = heavy();
    let limit = memory::resident() + ROOM;
    let options = Options { threads: 2, memory: Some(limit), strategy: SearchStrategy::DepthFirst, ..one_thread() };
    assert_eq!(check_all(&model, &options).cut, Some(Cut::Memory(limit)));
    let most = held.most.load(Relaxed);
    assert!(most < 3 * ROOM, "the depth-first search held {} MiB", most >> 20);
}

//! Transactions that all need one key, under each deadlock policy that lets them wait.
//!
//! Each task repeats a transaction: it locks an account and then the hot key, and lets the other tasks run once. All
//! lock in this order, so nothing can deadlock. The tasks share one thread, so the rate shows the table's own work.

use proofmark_protocols::locks::table::{Config, LockTable, Mode, Owner, Policy};
use std::hash::RandomState;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::task::{JoinSet, yield_now};

/// The way in which the tasks share keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shape {
    /// Each task has its own account, and writes the hot key.
    Writers,
    /// Every second task needs no hot key but its neighbour's account, so each waiter for the hot key is waited for.
    Pairs,
    /// Half of the tasks read the hot key together, while the other half wait to write it.
    Readers,
}

/// The result of a run.
#[derive(Clone, Copy, Debug)]
pub struct Run {
    /// Transactions that ended per second.
    pub rate: f64,
    /// Number of attempts that were refused, and then repeated.
    pub refusals: u64,
}

impl Shape {
    /// All shapes.
    pub const ALL: [Self; 3] = [Self::Writers, Self::Pairs, Self::Readers];

    /// Returns the name in the results.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Writers => "writers",
            Self::Pairs => "pairs",
            Self::Readers => "readers",
        }
    }

    /// Runs the tasks. Each stops after its first transaction that ends after `duration`.
    ///
    /// # Panics
    /// If the runtime cannot start.
    pub fn run(self, policy: Policy, tasks: u32, duration: Duration) -> Run {
        let table = Arc::new(LockTable::with(Config { policy, ..Config::default() }, RandomState::new()));
        let runtime = tokio::runtime::Builder::new_current_thread().build().expect("a runtime without I/O starts");
        let start = Instant::now();
        let counts = runtime.block_on(async {
            let mut running = JoinSet::new();
            for task in 0..tasks {
                let account = if self == Self::Pairs { task / 2 } else { task };
                let mode = if self == Self::Readers && task < tasks / 2 { Mode::S } else { Mode::X };
                let second = if self == Self::Pairs && task % 2 == 1 { tasks + task } else { HOT_KEY };
                running.spawn(repeat(Arc::clone(&table), [(account, Mode::X), (second, mode)], start + duration));
            }
            running.join_all().await
        });

        let transactions: u64 = counts.iter().map(|count| count.transactions).sum();
        let refusals = counts.iter().map(|count| count.refusals).sum();
        Run { rate: transactions as f64 / start.elapsed().as_secs_f64(), refusals }
    }
}

#[derive(Default)]
struct Count {
    transactions: u64,
    refusals: u64,
}

async fn repeat(table: Arc<LockTable<u32>>, locks: [(u32, Mode); 2], end: Instant) -> Count {
    let mut count = Count::default();
    loop {
        let mut owner = Owner::of(Arc::clone(&table));
        let guards = loop {
            match owner.acquire_all_async(locks).await {
                Ok(guards) => break guards,
                Err(_) => count.refusals += 1,
            }
            yield_now().await;
        };
        yield_now().await;
        drop(guards);

        count.transactions += 1;
        if Instant::now() >= end {
            return count;
        }
    }
}

const HOT_KEY: u32 = u32::MAX;

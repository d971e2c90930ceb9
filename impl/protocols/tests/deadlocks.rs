//! Random transactions on the lock table. They have more owners and keys than the links, so one wait can close several
//! cycles, and cycles can share owners.

use fastrand::Rng;
use proofmark_protocols::locks::table::{Config, Fairness, LockTable, Mode, Policy};
use std::hash::RandomState;
use std::task::{Context, Waker};

/// Takes the locks one by one and lets others run in between. It gives up when it is refused.
async fn transaction(table: &LockTable<u8>, locks: Vec<(u8, Mode)>) {
    let (mut owner, mut guards) = (table.owner(), Vec::new());
    for (key, mode) in locks {
        let Ok(guard) = owner.acquire_async(key, mode).await else { return };
        guards.push(guard);
        pause().await;
    }
}

async fn pause() {
    let mut has_paused = false;
    std::future::poll_fn(|_| {
        if std::mem::replace(&mut has_paused, true) { std::task::Poll::Ready(()) } else { std::task::Poll::Pending }
    })
    .await;
}

/// Nobody retries, since a new wait could break a deadlock that was overlooked.
#[test]
fn all_transactions_end_under_every_policy() {
    for policy in [Policy::Detect, Policy::WaitDie, Policy::WoundWait] {
        for seed in 0..1_000 {
            let mut random = Rng::with_seed(seed);
            let fairness = if random.bool() { Fairness::Strict } else { Fairness::EVENTUAL };
            let table = LockTable::with_fairness(Config { policy, ..Config::default() }, fairness, RandomState::new());
            let start = |_| {
                let mut keys = [0, 1, 2, 3];
                random.shuffle(&mut keys);
                let locks = keys[..3].iter().map(|&key| (key, random.choice(Mode::ALL).unwrap())).collect();
                Box::pin(transaction(&table, locks))
            };
            let mut running: Vec<_> = (0..6).map(start).collect();
            for _ in 0..100 {
                random.shuffle(&mut running);
                running.retain_mut(|task| task.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_pending());
            }
            assert!(running.is_empty(), "{policy:?}, seed {seed}: {} transactions wait for ever", running.len());
            assert!(table.is_empty());
        }
    }
}

//! Random scenarios with more threads than loom can run.

use proofmark_shuttle::planted::Planted;
use proofmark_shuttle::table::Mode::{S, X};
use proofmark_shuttle::table::{Config, LockTable, Owner, Policy};
use proofmark_test_support::is_deep;
use proofmark_threads::Threads;
use std::hash::{BuildHasherDefault, DefaultHasher};
use std::sync::Arc;

#[test]
fn five_owners_share_a_key() {
    let config = Config { shards: 1, policy: Policy::Detect, looks: 1, planted: Planted::none() };
    Threads::shuttle(move || Arc::new(LockTable::with(config, BuildHasherDefault::<DefaultHasher>::default())))
        .role("owner", 5, |table| (Owner::of(Arc::clone(table)), None))
        .future("acquire S", async |(owner, guard), _| *guard = Some(owner.acquire_async('a', S).await.unwrap()))
        .when(|(_, guard)| guard.is_none())
        .may_queue()
        .future("acquire X", async |(owner, guard), _| *guard = Some(owner.acquire_async('a', X).await.unwrap()))
        .when(|(_, guard)| guard.is_none())
        .operation("release", |(_, guard), _| *guard = None)
        .max_threads(5)
        .max_calls(0)
        .random_scenarios(if is_deep() { 200 } else { 20 }, 8)
        .runs(20)
        .assert_ok();
}

//! The scheduler finds bugs of older versions with its default settings.

#[path = "../../tests/bugs/cache.rs"]
mod cache;
#[path = "../../tests/bugs/report.rs"]
mod report;

use parking_lot::{RwLock, RwLockUpgradableReadGuard};
use proofmark_testing::threads::Threads;
use std::time::Duration;

/// An `insert` replaces a placeholder. Its owner then wakes a waiter, but marks the placeholder as abandoned.
/// See <https://github.com/arthurprs/quick-cache/pull/40>.
#[test]
fn quick_cache_0_6_1_abandons_a_placeholder_that_it_has_filled() {
    report::assert_finds(cache::test(), "panics", &["unreachable", "sync_placeholder.rs"]);
}

/// An upgrade times out while the last reader leaves, and both clear the bit of the parked writer. The report names the
/// line in `parking_lot`, not that in its wrapper `lock_api`. See <https://github.com/Amanieu/parking_lot/issues/465>.
#[test]
fn parking_lot_0_12_3_corrupts_a_lock_at_a_timeout() {
    let timeout = Duration::from_millis(1);
    let test = Threads::scheduled(RwLock::<()>::default)
        .operation("read", move |lock, _| lock.try_read_for(timeout).is_some())
        .may_fail(false)
        .operation("upgrade", move |lock, _| {
            let guard = lock.try_upgradable_read_for(timeout);
            guard.is_some_and(|guard| RwLockUpgradableReadGuard::try_upgrade_for(guard, timeout).is_ok())
        })
        .may_fail(false);
    report::assert_finds(test, "panics", &["subtract with overflow", "wait_for_readers", "(raw_rwlock.rs:"]);
}

//! The scheduler finds a bug of `quick_cache` 0.6.1 with its default settings.

#[path = "../../tests/bugs/cache.rs"]
mod cache;
#[path = "../../tests/bugs/report.rs"]
mod report;

/// An `insert` replaces a placeholder. Its owner then wakes a waiter, but marks the placeholder as abandoned.
/// See <https://github.com/arthurprs/quick-cache/pull/40>.
#[test]
fn quick_cache_0_6_1_abandons_a_placeholder_that_it_has_filled() {
    report::assert_finds(cache::test(), "panics", &["unreachable", "sync_placeholder.rs"]);
}

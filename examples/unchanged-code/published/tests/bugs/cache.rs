//! The test of `quick_cache`, which is the same for both versions.

use proofmark_testing::threads::Threads;
use quick_cache::sync::Cache;

pub fn test() -> Threads<Cache<u8, usize>> {
    Threads::scheduled(|| Cache::new(10))
        .operation("insert", |cache, call| cache.insert(0, call.number()))
        .operation("get", |cache, _| cache.get(&0))
        .operation("remove", |cache, _| cache.remove(&0))
        .future("get_or_insert", async |cache, call| {
            cache.get_or_insert_async(&0, async { Ok::<_, ()>(call.number()) }).await
        })
}

use parking_lot::{Condvar, Mutex, RwLock, RwLockUpgradableReadGuard};
use proofmark_testing::threads::{Threads, Value};

#[test]
fn mutex() {
    Threads::scheduled(|| Mutex::new(Value::new(0)))
        .operation("lock", |mutex, call| mutex.lock().replace(call.number()))
        .operation("try_lock", |mutex, _| mutex.try_lock().map(|value| value.get()))
        .may_fail(None::<usize>)
        .assert_ok();
}

#[test]
fn rw_lock() {
    Threads::scheduled(|| RwLock::new(Value::new(0)))
        .operation("write", |lock, call| lock.write().replace(call.number()))
        .operation("read", |lock, _| lock.read().get())
        .operation("upgrade", |lock, call| {
            RwLockUpgradableReadGuard::upgrade(lock.upgradable_read()).replace(call.number())
        })
        .assert_ok();
}

/// `parking_lot` has no semaphore, so this one is built from a condition variable.
#[test]
fn condvar() {
    Threads::scheduled(|| (Mutex::new(0_usize), Condvar::new()))
        .operation("release", |semaphore, _| {
            let (permits, released) = &**semaphore;
            *permits.lock() += 1;
            released.notify_one();
        })
        .blocking("acquire", |semaphore, _| {
            let (permits, released) = &**semaphore;
            let mut permits = permits.lock();
            released.wait_while(&mut permits, |permits| *permits == 0);
            *permits -= 1;
        })
        .nonblocking_form(|semaphore, _| {
            let mut permits = semaphore.0.lock();
            *permits = permits.checked_sub(1)?;
            Some(())
        })
        .assert_ok();
}

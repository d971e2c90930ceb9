use proofmark_testing::threads::{Threads, Value};
use tokio::sync::{Mutex, RwLock, Semaphore, SemaphorePermit, mpsc, oneshot};

#[test]
fn mutex() {
    Threads::scheduled(|| Mutex::new(Value::new(0)))
        .future("lock", async |mutex, call| mutex.lock().await.replace(call.number()))
        .operation("try_lock", |mutex, _| mutex.try_lock().ok().map(|value| value.get()))
        .may_fail(None::<usize>)
        .assert_ok();
}

#[test]
fn rw_lock() {
    Threads::scheduled(|| RwLock::new(Value::new(0)))
        .future("write", async |lock, call| lock.write().await.replace(call.number()))
        .future("read", async |lock, _| lock.read().await.get())
        .assert_ok();
}

/// The semaphore is fair: it reserves a permit for a waiter, even one that is then cancelled.
#[test]
fn semaphore() {
    Threads::scheduled(|| Semaphore::new(0))
        .operation("release", |semaphore, _| semaphore.add_permits(1))
        .operation("try_acquire", |semaphore, _| semaphore.try_acquire().map(SemaphorePermit::forget).is_ok())
        .may_fail(false)
        .future("acquire", async |semaphore, _| semaphore.acquire().await.unwrap().forget())
        .assert_ok();
}

#[test]
fn bounded_channel() {
    Threads::scheduled(|| {
        let (sender, receiver) = mpsc::channel(1);
        (sender, Some(receiver))
    })
    .role("sender", 2, |(sender, _)| sender.clone())
    .future("send", async |sender, call| sender.send(call.value()).await.is_ok())
    .role("receiver", 1, |(_, receiver)| receiver.take().unwrap())
    .future("recv", async |receiver, _| receiver.recv().await)
    .assert_ok();
}

#[test]
fn oneshot_channel() {
    Threads::scheduled(|| {
        let (sender, receiver) = oneshot::channel();
        (Some(sender), Some(receiver))
    })
    .role("sender", 1, |(sender, _)| sender.take())
    .operation("send", |sender, call| sender.take().unwrap().send(call.value()).is_ok())
    .when(Option::is_some)
    .role("receiver", 1, |(_, receiver)| receiver.take().unwrap())
    .future("recv", async |receiver, _| receiver.await.ok())
    .when(|receiver| !receiver.is_terminated())
    .assert_ok();
}

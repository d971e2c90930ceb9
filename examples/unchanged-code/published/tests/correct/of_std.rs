use proofmark_testing::threads::{Threads, Value};
use std::sync::mpsc::{self, RecvError, TryRecvError, TrySendError};
use std::sync::{Condvar, Mutex, RwLock};

#[test]
fn mutex() {
    Threads::scheduled(|| Mutex::new(Value::new(0)))
        .operation("lock", |mutex, call| mutex.lock().unwrap().replace(call.number()))
        .operation("try_lock", |mutex, _| mutex.try_lock().ok().map(|value| value.get()))
        .may_fail(None::<usize>)
        .assert_ok();
}

#[test]
fn rw_lock() {
    Threads::scheduled(|| RwLock::new(Value::new(0)))
        .operation("write", |lock, call| lock.write().unwrap().replace(call.number()))
        .operation("read", |lock, _| lock.read().unwrap().get())
        .assert_ok();
}

/// std has no semaphore, so this one is built from a condition variable.
#[test]
fn condvar() {
    Threads::scheduled(|| (Mutex::new(0_usize), Condvar::new()))
        .operation("release", |semaphore, _| {
            let (permits, released) = &**semaphore;
            *permits.lock().unwrap() += 1;
            released.notify_one();
        })
        .blocking("acquire", |semaphore, _| {
            let (permits, released) = &**semaphore;
            *released.wait_while(permits.lock().unwrap(), |permits| *permits == 0).unwrap() -= 1;
        })
        .nonblocking_form(|semaphore, _| {
            let mut permits = semaphore.0.lock().unwrap();
            *permits = permits.checked_sub(1)?;
            Some(())
        })
        .assert_ok();
}

#[test]
fn unbounded_channel() {
    Threads::scheduled(|| {
        let (sender, receiver) = mpsc::channel();
        (sender, Some(receiver))
    })
    .role("sender", 2, |(sender, _)| sender.clone())
    .operation("send", |sender, call| sender.send(call.value()).is_ok())
    .role("receiver", 1, |(_, receiver)| receiver.take().unwrap())
    .blocking("recv", |receiver, _| receiver.recv())
    .nonblocking_form(|receiver, _| try_recv(receiver))
    .assert_ok();
}

#[test]
fn bounded_channel() {
    Threads::scheduled(|| {
        let (sender, receiver) = mpsc::sync_channel(1);
        (sender, Some(receiver))
    })
    .role("sender", 2, |(sender, _)| sender.clone())
    .blocking("send", |sender, call| sender.send(call.value()).is_ok())
    .nonblocking_form(|sender, call| match sender.try_send(call.value()) {
        Err(TrySendError::Full(_)) => None,
        result => Some(result.is_ok()),
    })
    .role("receiver", 1, |(_, receiver)| receiver.take().unwrap())
    .blocking("recv", |receiver, _| receiver.recv())
    .nonblocking_form(|receiver, _| try_recv(receiver))
    .assert_ok();
}

/// Returns the result of `recv`, or `None` if that would block.
fn try_recv(receiver: &mpsc::Receiver<Value>) -> Option<Result<Value, RecvError>> {
    match receiver.try_recv() {
        Err(TryRecvError::Empty) => None,
        result => Some(result.or(Err(RecvError))),
    }
}

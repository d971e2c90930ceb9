//! The scheduler finds bugs of published crates with its default settings. No test has a pin or a hint.

mod cache;
mod report;

use proofmark_testing::threads::Threads;
use report::assert_finds;

/// The two versions of flume have distinct types.
macro_rules! flume_test {
    ($flume:ident) => {
        Threads::scheduled($flume::unbounded)
            .role("sender", 2, |(sender, _)| sender.clone())
            .operation("send", |sender, call| sender.send(call.value()).is_ok())
            .role("receiver", 2, |(_, receiver)| receiver.clone())
            .operation("try_recv", |receiver, _| receiver.try_recv())
            .future("recv", async |receiver, _| receiver.recv_async().await)
    };
}

/// A receiver finds the queue empty. The last sender then sends and leaves, and the receiver reports only the
/// disconnection. See <https://github.com/zesterer/flume/pull/121>.
#[test]
fn flume_0_10_14_disconnects_before_the_last_message() {
    let wrong_result = "Err(Disconnected)` cannot come next: on one thread it returns Ok(";
    assert_finds(flume_test!(flume_0_10), "is not linearizable", &[wrong_result, "is_disconnected"]);
}

/// A woken receiver finds its message taken. The next one arrives before it has queued up again.
#[test]
fn flume_0_12_0_loses_a_wakeup() {
    assert_finds(
        flume_test!(flume_0_12),
        "loses a wakeup",
        &["could continue, but waits for ever", "flume-0.12.0/src/async.rs"],
    );
}

/// The last receiver leaves while a sender installs the first block. It frees that block, and so does the channel.
/// See <https://github.com/crossbeam-rs/crossbeam/pull/1187>.
#[test]
fn crossbeam_channel_0_5_14_frees_a_block_twice() {
    let test = Threads::scheduled(crossbeam_channel::unbounded)
        .role("sender", 2, |(sender, _)| sender.clone())
        .operation("send", |sender, call| sender.send(call.value()).is_ok())
        .role("receiver", 2, |(_, receiver)| receiver.clone())
        .operation("try_recv", |receiver, _| receiver.try_recv());
    assert_finds(test, "aborts", &["double free"]);
}

/// A waiter is polled with a new waker, and the value arrives before it has replaced the old one.
/// See <https://github.com/arthurprs/quick-cache/pull/104>.
#[test]
fn quick_cache_0_6_19_misses_a_waiter_whose_waker_changes() {
    assert_finds(cache::test(), "panics", &["sync_placeholder.rs", "get_or_insert:repoll"]);
}

/// A receiver is dropped while the sender wakes it. It takes its own mark of the disconnection for the sender's last
/// write, and frees the channel.
#[test]
fn oneshot_0_2_1_frees_a_channel_that_is_in_use() {
    let create = || {
        let (sender, receiver) = oneshot::async_channel();
        (Some(sender), Some(receiver))
    };
    let test = Threads::scheduled(create)
        .role("sender", 1, |(sender, _)| sender.take())
        .operation("send", |sender, call| sender.take().unwrap().send(call.value()).is_ok())
        .when(Option::is_some)
        .role("receiver", 1, |(_, receiver)| receiver.take().unwrap())
        .future("recv", async |receiver, _| receiver.await.ok());
    // glibc fills freed memory with this byte.
    assert_finds(test, "leaks", &["receiver#0.recv:cancel", "swap a1: 165"]);
}

//! Blocking operations, futures and the drops of handles.

use crate::fails;
use loom::sync::{Condvar, Mutex};
use proofmark_threads::{Call, Sequential, Threads};
use std::future::poll_fn;
use std::sync::Arc;
use std::task::{Poll, Waker};

/// A semaphore that starts with this many permits.
struct Permits(usize);

impl Sequential for Permits {
    type State = usize;
    type Operation = Call;
    type Response = String;

    fn initial(&self) -> usize {
        self.0
    }

    fn after(&self, &permits: &usize, call: &Call, _: Option<&String>) -> Option<usize> {
        if call.name() == "release" { Some(permits + 1) } else { permits.checked_sub(1) }
    }
}

fn semaphore(notifies_always: bool) -> Threads<(Mutex<usize>, Condvar)> {
    Threads::loom(<(Mutex<usize>, Condvar)>::default)
        .operation("release", move |semaphore, _| {
            let mut permits = semaphore.0.lock().unwrap();
            *permits += 1;
            if notifies_always || *permits == 1 {
                semaphore.1.notify_one();
            }
        })
        .blocking("acquire", |semaphore, _| {
            let mut permits = semaphore.0.lock().unwrap();
            while *permits == 0 {
                permits = semaphore.1.wait(permits).unwrap();
            }
            *permits -= 1;
        })
        .max_calls(2)
}

#[test]
fn a_thread_that_rightly_blocks_is_no_failure() {
    fails(semaphore(true), &["`acquire` needs a `nonblocking_form`"]);
    assert_eq!(semaphore(true).specification(Permits(0)).assert_ok().skipped, 1);

    let test = semaphore(true).nonblocking_form(|semaphore, _| {
        let mut permits = semaphore.0.lock().unwrap();
        *permits = permits.checked_sub(1)?;
        Some(())
    });
    assert!(test.assert_ok().to_string().contains("left out: 2 scenarios"));
}

#[test]
fn a_blocked_thread_loses_a_wakeup() {
    let test = semaphore(false).specification(Permits(0)).pin("; acquire | acquire | release, release;");
    fails(test, &["loses a wakeup: `acquire` could continue", "acquire starts (unfinished)"]);
}

#[test]
fn the_specification_replaces_the_object() {
    fails(semaphore(true).specification(Permits(1)).pin("; acquire;"), &["loses a wakeup"]);
    let test = semaphore(true).operation("steal", |_, _| ()).specification(Permits(0));
    fails(test, &["`steal → ()` cannot come next: the specification does not allow it"]);
}

#[derive(Clone, Copy, PartialEq)]
enum Bug {
    KeepsOldWaker,
    WakesOnlyOne,
    ClosesSilently,
}

/// A channel of empty messages.
#[derive(Default)]
struct Channel {
    bug: Option<Bug>,
    messages: usize,
    is_closed: bool,
    wakers: Vec<Waker>,
}

type Shared = Arc<Mutex<Channel>>;

struct Sender(Shared);

impl Sender {
    fn send(&self) {
        let mut channel = self.0.lock().unwrap();
        channel.messages += 1;
        let waiters = channel.wakers.len();
        let woken = if channel.bug == Some(Bug::WakesOnlyOne) { waiters.min(1) } else { waiters };
        channel.wakers.drain(..woken).for_each(Waker::wake);
    }
}

impl Drop for Sender {
    fn drop(&mut self) {
        let mut channel = self.0.lock().unwrap();
        channel.is_closed = true;
        if channel.bug != Some(Bug::ClosesSilently) {
            channel.wakers.drain(..).for_each(Waker::wake);
        }
    }
}

async fn receive(channel: &Shared, messages: usize) -> bool {
    let mut is_registered = false;
    poll_fn(|context| {
        let mut channel = channel.lock().unwrap();
        if channel.messages >= messages {
            channel.messages -= messages;
            return Poll::Ready(true);
        }
        if channel.is_closed {
            return Poll::Ready(false);
        }
        if !is_registered || channel.bug != Some(Bug::KeepsOldWaker) {
            channel.wakers.push(context.waker().clone());
        }
        is_registered = true;
        Poll::Pending
    })
    .await
}

fn channel(bug: Option<Bug>) -> Threads<Shared, Shared> {
    Threads::loom(move || Arc::new(Mutex::new(Channel { bug, ..Channel::default() })))
        .role("sender", 1, |channel| Sender(channel.clone()))
        .operation("send", |sender, _| sender.send())
        .role("receiver", 2, |channel| channel.clone())
        .without_drop()
        .future("recv", async |channel, _| receive(channel, 1).await)
        .max_calls(2)
}

#[test]
fn futures_that_rightly_wait_are_checked_too() {
    assert_eq!(channel(None).assert_ok().skipped, 0);
}

#[test]
fn the_drop_of_a_handle_must_wake() {
    fails(channel(Some(Bug::ClosesSilently)), &["loses a wakeup", "; sender#0.drop | receiver#0.recv;"]);
}

#[test]
fn a_future_must_use_its_latest_waker() {
    fails(channel(Some(Bug::KeepsOldWaker)), &["loses a wakeup", "recv:repoll"]);
}

#[test]
fn a_cancelled_future_must_not_swallow_a_wakeup() {
    let test = |bug| channel(bug).max_calls(0).pin("; sender#0.send | receiver#0.recv:cancel, receiver#0.recv;");
    test(None).assert_ok();
    fails(test(Some(Bug::WakesOnlyOne)), &["loses a wakeup", "recv:cancel is not ready"]);
    fails(test(None).without_cancelling(), &["`receiver#0.recv:cancel` is none of the calls"]);
}

#[test]
fn waiting_in_a_queue_must_be_declared() {
    let test = |pin| {
        let test = channel(Some(Bug::WakesOnlyOne)).max_calls(0).preemptions(1).pin(pin);
        let test = test.future("two", async |channel, _| receive(channel, 2).await);
        test.future("one", async |channel, _| receive(channel, 1).await)
    };
    let behind_another = "; receiver#0.two | receiver#1.one | sender#0.send;";
    fails(test(behind_another), &["add `may_queue`"]);
    test(behind_another).may_queue().assert_ok();
    fails(test("; receiver#0.one:repoll | sender#0.send;").may_queue(), &["loses a wakeup"]);
}

#[test]
fn a_future_may_spin_by_waking_itself() {
    let test = Threads::loom(|| Mutex::new(false)).operation("open", |gate, _| *gate.lock().unwrap() = true).future(
        "pass",
        async |gate, _| {
            poll_fn(|context| {
                if *gate.lock().unwrap() {
                    return Poll::Ready(());
                }
                context.waker().wake_by_ref();
                Poll::Pending
            })
            .await;
        },
    );
    assert_eq!(test.max_calls(0).pin("; pass | open;").assert_ok().scenarios, 1);
}

#[test]
fn a_call_that_cannot_be_tried_observes_the_final_state() {
    let test = || {
        Threads::loom(Arc::<(Shared, Condvar)>::default)
            .role("sender", 2, |channel| channel.clone())
            .without_drop()
            .operation("release", |channel, _| {
                let seen = channel.0.lock().unwrap().messages;
                let mut state = channel.0.lock().unwrap();
                state.messages = seen + 1;
                state.wakers.drain(..).for_each(Waker::wake);
                channel.1.notify_all();
            })
            .role("receiver", 1, |channel| channel.clone())
            .without_drop()
            .max_calls(2)
    };
    let pin = "; sender#0.release | sender#1.release; receiver#0.acquire, receiver#0.acquire";

    let future = test().future("acquire", async |channel, _| receive(&channel.0, 1).await);
    fails(future.without_cancelling(), &["is not linearizable", pin]);

    let blocking = test().blocking("acquire", |channel, _| {
        let mut state = channel.0.lock().unwrap();
        while state.messages == 0 {
            state = channel.1.wait(state).unwrap();
        }
        state.messages -= 1;
    });
    fails(blocking.specification(Permits(0)), &["loses a wakeup", pin]);
}

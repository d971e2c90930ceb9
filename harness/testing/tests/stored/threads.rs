//! Stored pins of `Threads`. Each test has `max_calls(0)`, so that no search follows the pin.

use super::data;
use loom::sync::Mutex;
use loom::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use proofmark_test_support::reports::failure;
use proofmark_testing::threads::{Threads, Value};
use std::fs;
use std::future::poll_fn;
use std::sync::Arc;
use std::task::{Poll, Waker};

#[test]
fn a_pin_catches_the_duplicate_ticket() {
    let pin = fs::read_to_string(data("thread-pins/d6af6282/duplicate-ticket.txt")).unwrap();
    let report = failure(|| counter("take", add_in_two_steps).pin(&pin).assert_ok());
    assert!(report.contains("is not linearizable") && report.contains(&pin), "{report}");
    assert_eq!(counter("take", add_atomically).pin(&pin).assert_ok().scenarios, 1);
}

#[test]
fn a_file_of_schema_2_catches_the_duplicate_ticket() {
    let file = data("thread-pins/4ea0f633/duplicate-ticket.json");
    let report = failure(|| counter("take", add_in_two_steps).pin_file(&file).assert_ok());
    assert!(report.contains("is not linearizable") && report.contains("pinned in: "), "{report}");
    assert_eq!(counter("take", add_atomically).pin_file(&file).assert_ok().scenarios, 1);
}

#[test]
fn a_pin_catches_the_stale_waker() {
    let pin = fs::read_to_string(data("thread-pins/d6af6282/stale-waker.txt")).unwrap();
    let report = failure(|| channel(true).pin(&pin).assert_ok());
    assert!(report.contains("loses a wakeup") && report.contains(&pin), "{report}");
    assert_eq!(channel(false).pin(&pin).assert_ok().scenarios, 1);
}

/// loom ignores the schedule. `examples/unchanged-code` follows it.
#[test]
fn a_saved_failure_of_the_scheduler_catches_its_bug_under_loom() {
    let file = data("thread-pins/f92a1dbb/lost-update.json");
    let report = failure(|| counter("add", add_in_two_steps).pin_file(&file).assert_ok());
    assert!(report.contains("is not linearizable") && report.contains("; add | add;"), "{report}");
    assert!(report.contains(&format!("pinned in: {}", file.display())), "{report}");
    assert_eq!(counter("add", add_atomically).pin_file(&file).assert_ok().scenarios, 1);
}

fn counter(operation: &'static str, add: fn(&AtomicUsize) -> usize) -> Threads<AtomicUsize> {
    Threads::loom(|| AtomicUsize::new(0)).operation(operation, move |counter, _| add(counter)).max_calls(0)
}

fn add_atomically(counter: &AtomicUsize) -> usize {
    counter.fetch_add(1, SeqCst)
}

fn add_in_two_steps(counter: &AtomicUsize) -> usize {
    let old = counter.fetch_add(0, SeqCst);
    counter.swap(old + 1, SeqCst);
    old
}

/// The state of a channel for one value.
#[derive(Default)]
struct Slot {
    value: Option<Value>,
    waker: Option<Waker>,
}

type Channel = Arc<Mutex<Slot>>;

fn channel(keeps_first_waker: bool) -> Threads<Channel, Channel> {
    Threads::loom(Channel::default)
        .role("sender", 1, |channel| Some(channel.clone()))
        .operation("send", |sender, call| {
            let channel = sender.take().unwrap();
            let mut slot = channel.lock().unwrap();
            slot.value = Some(call.value());
            if let Some(waker) = slot.waker.take() {
                waker.wake();
            }
        })
        .when(Option::is_some)
        .role("receiver", 1, |channel| channel.clone())
        .future("receive", async move |channel, _| {
            let value = poll_fn(|context| {
                let mut slot = channel.lock().unwrap();
                if slot.waker.is_none() || !keeps_first_waker {
                    slot.waker = Some(context.waker().clone());
                }
                slot.value.take().map_or(Poll::Pending, Poll::Ready)
            });
            value.await.get()
        })
        .without_cancelling()
        .max_calls(0)
}

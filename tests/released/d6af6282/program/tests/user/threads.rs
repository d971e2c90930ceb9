//! Uses `Threads` under loom. The pins are the scenarios that commit d6af6282 printed for the bugs.

use crate::assert_fails;
use crate::queue::PATIENCE;
use loom::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use loom::sync::{Condvar, Mutex};
use proofmark_testing::threads::{Call, Coverage, Sequential, Threads, Value};
use std::future::poll_fn;
use std::sync::Arc;
use std::task::{Poll, Waker};

const DUPLICATE_TICKET: &str = "; take | take;";
const STALE_WAKER: &str = "; sender#0.send | receiver#0.receive:repoll;";

/// The specification of tickets that count from 0.
struct Tickets;

impl Sequential for Tickets {
    type State = usize;
    type Operation = Call;
    type Response = String;

    fn initial(&self) -> usize {
        0
    }

    fn after(&self, &next: &usize, call: &Call, response: Option<&String>) -> Option<usize> {
        assert_eq!(call.name(), "take");
        response.is_none_or(|ticket| *ticket == format!("Some({next})")).then_some(next + 1)
    }
}

fn tickets(ignores_conflicts: bool) -> Threads<AtomicUsize> {
    Threads::loom(|| AtomicUsize::new(0))
        .operation("take", move |next, _| {
            let ticket = next.fetch_add(0, SeqCst);
            let is_taken = next.compare_exchange(ticket, ticket + 1, SeqCst, SeqCst).is_ok();
            (is_taken || ignores_conflicts).then_some(ticket)
        })
        .may_fail(None::<usize>)
        .specification(Tickets)
        .run_timeout(PATIENCE)
}

#[test]
fn tickets_are_linearizable() {
    let test = tickets(false).pin(DUPLICATE_TICKET).max_calls(2).max_threads(2).preemptions(1).max_branches(1_000);
    let coverage: Coverage = test.random_scenarios(1, 3).seed(7).processes(1).timeout(PATIENCE).run();
    assert!(coverage.interleavings > coverage.scenarios && coverage.histories > 0, "{coverage}");
}

#[test]
fn a_pin_catches_the_duplicate_ticket() {
    assert_fails(|| tickets(true).pin(DUPLICATE_TICKET).max_calls(0).run(), &["is not linearizable"]);
}

/// A channel for one value.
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
        .without_drop()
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
        .run_timeout(PATIENCE)
}

#[test]
fn the_channel_wakes_its_receiver() {
    assert_eq!(channel(false).pin(STALE_WAKER).max_calls(2).run().skipped, 0);
}

#[test]
fn a_pin_catches_the_stale_waker() {
    assert_fails(|| channel(true).pin(STALE_WAKER).max_calls(0).run(), &["loses a wakeup"]);
}

#[test]
fn a_blocking_stack_is_linearizable() {
    let coverage = Threads::loom(<(Mutex<Vec<usize>>, Condvar)>::default)
        .operation("push", |stack, call| {
            stack.0.lock().unwrap().push(call.number());
            stack.1.notify_all();
        })
        .blocking("pop", |stack, _| {
            let mut numbers = stack.0.lock().unwrap();
            while numbers.is_empty() {
                numbers = stack.1.wait(numbers).unwrap();
            }
            numbers.pop().unwrap()
        })
        .nonblocking_form(|stack, _| stack.0.lock().unwrap().pop())
        .may_queue()
        .max_calls(2)
        .run_timeout(PATIENCE)
        .run();
    assert!(coverage.scenarios > 0, "{coverage}");
}

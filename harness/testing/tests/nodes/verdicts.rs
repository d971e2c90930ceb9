//! Tests that test nothing or cannot be judged, and code that misbehaves.

use super::backup::{Bug, Node, log, replicas};
use super::{fails_with, is_incomplete, is_vacuous, passes, violates};
use proofmark_testing::nodes::{Network, Nodes, Start};
use std::mem::take;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::thread;
use std::time::Duration;

#[test]
fn a_test_that_shows_nothing_is_vacuous() {
    is_vacuous(replicas(None), "it has no specification");
    is_vacuous(replicas(None).replicated_log(|_, _| {}, |_| Vec::new()), "nothing is decided even without faults");
    is_vacuous(log(None).sizes([1]), "no node sent a message to another");
    is_vacuous(log(None).leaders(|_| 1, |node| node.start.id == 0), "no fault caused a leader change");
    is_vacuous(log(None).reads(|_, _| {}, |_| Vec::new()), "no read");
    is_vacuous(log(None).eventually("true", |_| true), "`true` was never false");
    is_vacuous(log(None).sometimes("false", |_| false), "`false` was never true");
    is_vacuous(log(None).invariant("false", |_| false).known_failure("`false`"), "no run with faults");
    fails_with(log(None).steps(0), "The `Nodes` test is vacuous: no run with faults");
}

#[test]
fn a_short_search_still_has_each_size() {
    violates(log(None).sizes([3, 7]).invariant("small", |nodes| nodes.len() < 7).steps(100), "small");
}

#[test]
fn a_run_that_cannot_be_judged_is_incomplete() {
    is_incomplete(log(None).time_limit(Duration::ZERO), "`time_limit`");
    is_incomplete(sending(|_| vec![(20, ())]), "sends to node 20");

    let multiply = |outbox: &mut Outbox, from, ()| outbox.extend([(from, ()); 20]);
    let storm = Nodes::new(Network::Reliable, |_, ()| vec![(0, ())], take, multiply);
    is_incomplete(storm.invariant("true", |_| true).steps(1), "messages are in flight");
}

#[test]
fn the_time_limit_ends_a_run_that_would_take_an_hour() {
    let slow = sending(|_| Vec::new()).tick(10_000, |_| thread::sleep(Duration::from_millis(2)));
    is_incomplete(slow.eventually("false", |_| false).time_limit(Duration::from_millis(1)), "`time_limit`");
}

#[test]
fn options_that_contradict_each_other_are_refused() {
    fails_with(log(None).sizes([]), "`sizes` needs");
    fails_with(log(None).sizes([10]).clients(2), "`sizes` needs");
    fails_with(log(None).threads(0), "a search needs at least one thread");
    fails_with(log(None).reconnected(|_, _| {}), "`disconnected` and `reconnected` need");
    fails_with(log(None).consensus(Node::propose, |_| None), "a test can have only one of");
    fails_with(
        replicas(None).at_most_once(),
        "`reads`, `members`, `at_most_once` and the options for catching up need",
    );
    fails_with(log(None).call("a", |_, _| {}).call("a", |_, _| {}), "the name \"a\" is used twice");
}

#[test]
#[should_panic(expected = "`known_failure` needs")]
fn a_blank_known_failure_is_refused() {
    let _ = log(None).known_failure(" ");
}

#[test]
fn a_panic_in_any_closure_is_a_failure() {
    struct Bomb;
    impl Drop for Bomb {
        fn drop(&mut self) {
            panic!("planted");
        }
    }

    let restarting = sending(|start| if start.restarts > 0 { panic!("planted") } else { Vec::new() });
    let dropping = Nodes::new(Network::Reliable, |_, ()| Bomb, |_| Vec::new(), |_, _, ()| {});
    let reports = [
        violates(sending(|_| panic!("planted")), "no panic"),
        violates(restarting, "no panic"),
        violates(dropping.invariant("true", |_| true), "no panic"),
        violates(log(None).crash(|_, _, _| panic!("planted")), "no panic"),
        violates(log(None).call("call", |_, _| panic!("planted")).describe(|_| panic!("another")), "no panic"),
    ];
    for report in reports {
        assert!(report.lines().next().unwrap().contains("planted"), "{report}");
    }
}

#[test]
fn a_panic_that_the_code_catches_is_a_failure_unless_it_is_accepted() {
    let catching = || log(None).call("catch", |_, _| drop(std::panic::catch_unwind(|| panic!("planted"))));
    let report = violates(catching().accept_panic("another"), "no panic");
    assert!(report.lines().next().unwrap().contains("the code has caught this panic: planted"), "{report}");
    assert!(report.contains("add `.accept_panic(TEXT)`"), "{report}");
    passes(catching().accept_panic("planted"));
    violates(log(None).call("unwind", |_, _| panic!("planted")).accept_panic("planted"), "no panic");
}

#[test]
fn a_hang_is_a_failure_even_if_it_is_known() {
    let hanging = log(None).call("hang", |_, _| {
        loop {
            thread::park();
        }
    });
    violates(hanging.threads(1).step_timeout(Duration::from_millis(100)).known_failure("no hang"), "no hang");
}

#[test]
fn a_failure_that_does_not_repeat_is_flaky() {
    let calls = AtomicU64::new(0);
    let test = log(None).invariant("lucky", move |_| !(calls.fetch_add(1, Relaxed) + 1).is_multiple_of(20));
    let report = fails_with(test.threads(1), "The nodes violate `lucky`");
    assert!(report.contains("The code is flaky"), "{report}");
}

#[test]
fn a_known_failure_hides_no_other() {
    let test = log(Some(Bug::TakesOlderLog)).invariant("small", |nodes| nodes.len() < 5);
    violates(test.known_failure("no lost decision").steps(100_000), "small");
}

#[test]
fn the_result_depends_on_the_seed_but_not_on_the_threads() {
    let coverage = passes(log(None).threads(1));
    assert_eq!(coverage, passes(log(None).threads(5)));
    assert_ne!(coverage, passes(log(None).seed(1)));

    let report = |threads| violates(log(Some(Bug::TakesOlderLog)).threads(threads), "no lost decision");
    assert_eq!(report(1), report(5));
}

type Outbox = Vec<(usize, ())>;

/// Returns nodes that only send some messages when they start.
fn sending(messages: fn(Start) -> Outbox) -> Nodes<Outbox, ()> {
    Nodes::new(Network::Reliable, move |start, ()| messages(start), take, |_, _, ()| {}).invariant("true", |_| true)
}

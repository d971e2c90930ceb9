//! The kinds of search, their bounds, and that they repeat.

use crate::{SEARCHED, add_atomically, add_in_two_steps, briefly, counter, fails, only, passes};
use proofmark_testing::threads::Threads;
use std::collections::HashSet;
use std::sync::OnceLock;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::SeqCst;

#[test]
fn small_scenarios_are_searched_systematically_and_large_ones_at_random() {
    let texts = ["under the scheduler", "no weak memory", "systematic search in 1 scenario"];
    let small = passes(briefly(counter(add_atomically)), &texts);
    assert!(!small.contains("random search"), "{small}");

    let large = |add| briefly(counter(add)).max_calls(0).pin("; add, add, add, add | add, add, add, add;");
    let summary = passes(large(add_atomically), &["random search in 1 scenario: only a sample"]);
    assert!(!summary.contains("systematic"), "{summary}");
    fails(large(add_in_two_steps), &["is not linearizable"]);
}

#[test]
fn steps_that_depend_on_a_static_give_only_a_sample() {
    static CALLS: AtomicUsize = AtomicUsize::new(0);
    let add = |counter: &AtomicUsize| {
        for _ in 0..CALLS.fetch_add(1, SeqCst) % 3 {
            counter.fetch_add(0, SeqCst);
        }
        add_atomically(counter)
    };
    let summary = passes(only("; add | add;", counter(add)), &["only a sample in 1 scenario", "such as statics"]);
    assert!(!summary.contains("systematic"), "{summary}");
}

#[test]
fn threads_switch_at_atomics_that_only_code_without_instrumentation_changes() {
    let claim = |highest: &AtomicUsize| {
        let next = highest.load(SeqCst) + 1;
        highest.fetch_max(next, SeqCst);
        next
    };
    fails(only("; add | add;", counter(claim)).runs(0), &["is not linearizable"]);

    let once = |initialise: fn(&OnceLock<usize>, usize) -> usize| {
        let test =
            Threads::scheduled(OnceLock::new).operation("init", move |cell, call| initialise(cell, call.number()));
        only("; init | init;", test).runs(0)
    };
    let careless = once(|cell, value| {
        cell.get().copied().unwrap_or_else(|| {
            let _ = cell.set(value);
            value
        })
    });
    fails(careless, &["is not linearizable"]);
    passes(once(|cell, value| *cell.get_or_init(|| value)), &[SEARCHED]);
}

#[test]
fn an_explicit_bound_of_preemptions_is_finished_whatever_the_runs() {
    let test = || briefly(counter(add_atomically)).max_calls(0).runs(1).pin("; add, add, add | add, add, add;");
    let summary = passes(test(), &["search in 1 scenario"]);
    assert!(!summary.contains(SEARCHED), "{summary}");
    passes(test().preemptions(2), &[SEARCHED]);
}

#[test]
fn a_bug_that_needs_three_preemptions_is_found_with_that_bound() {
    let rally = || {
        let hit = |ball: &AtomicUsize, count| ball.compare_exchange(count, count + 1, SeqCst, SeqCst).is_ok();
        let test = Threads::scheduled(AtomicUsize::default)
            .operation("serve", move |ball, _| assert!(!(hit(ball, 0) && hit(ball, 2) && hit(ball, 4)), "a long rally"))
            .operation("return", move |ball, _| _ = hit(ball, 1) && hit(ball, 3));
        only("; serve | return;", test).runs(0)
    };
    passes(rally(), &[SEARCHED]);
    fails(rally().preemptions(3), &["panics: a long rally"]);
}

#[test]
fn the_result_does_not_depend_on_the_number_of_processes() {
    let test = |add, processes| {
        let test = counter(add).operation("get", |counter, _| counter.load(SeqCst));
        briefly(test).max_calls(3).random_scenarios(4, 8).processes(processes)
    };

    let coverage = test(add_atomically, 1).assert_ok();
    assert!(coverage.scenarios > 12, "the scenarios must fill several batches: {coverage}");
    assert_eq!(test(add_atomically, 2).assert_ok(), coverage);

    let report = fails(test(add_in_two_steps, 1), &["is not linearizable"]);
    assert_eq!(fails(test(add_in_two_steps, 2), &[]), report);
}

/// The results of each interleaving are compared with those of another object, which has run on one thread.
#[test]
fn the_order_of_a_hash_set_repeats() {
    let test = || {
        let create = || ((0..8).collect::<HashSet<u8>>(), AtomicUsize::new(0));
        let test = Threads::scheduled(create).operation("list", |object, _| {
            let (set, calls) = &**object;
            add_atomically(calls);
            set.iter().copied().collect::<Vec<_>>()
        });
        only("; list | list;", test)
    };

    let summary = passes(test(), &[SEARCHED, "`list` returned ["]);
    assert_eq!(passes(test(), &[]), summary);
}

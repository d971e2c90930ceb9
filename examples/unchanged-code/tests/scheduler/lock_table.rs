//! The production build of our lock table, in the scenarios that loom runs on a build with its own types.
//!
//! The mutants are those of loom's tests, except the three that only weaken an ordering.

#[path = "../../../../impl/protocols/tests/lock_scenarios/scenarios.rs"]
mod scenarios;
#[path = "../../../../impl/protocols/tests/lock_scenarios/store.rs"]
mod store;

use crate::only;
use proofmark_protocols::Planted;
use proofmark_protocols::locks::table::{self, Bug, Mode, Policy};
use proofmark_test_support::{is_deep, skip};
use proofmark_testing::threads::{Call, Threads, Value};
use scenarios::{overtaking, queue, tasks, threads, two_keys, upgrades};
use std::panic::catch_unwind;
use std::time::Duration;
use store::{Client, Store};

#[test]
fn a_wait_for_a_held_key_expires() {
    timeout(Planted::none()).assert_ok();
}

#[test]
fn a_sample_of_mutants_is_killed() {
    assert_killed(Bug::KeepsUnused, |bug| threads(bug).max_calls(2), "an unused entry is left");
    assert_killed(Bug::KeepsFirstWaker, |bug| tasks(bug).max_calls(2), "loses a wakeup");
    assert_killed(Bug::DowngradeServesNobody, |bug| queue(bug).max_calls(2), "loses a wakeup");
    assert_killed(Bug::SearchesBeforeWaiting, |bug| two_keys(Policy::Detect, bug).max_calls(2), "deadlocks");
}

#[test]
fn further_mutants_are_killed() {
    if !is_deep() {
        return skip("mutants outside the sample; left to `.ci/deep threads`");
    }

    assert_killed(Bug::LooksBeforeRegistering, |bug| tasks(bug).max_calls(2), "loses a wakeup");
    assert_killed(Bug::WakesBeforeRetryFlag, overtaking, "loses a wakeup");
    assert_killed(Bug::ParksOnce, timeout, "the key is granted beside its holder");
    assert_killed(Bug::SharedAnonymousName, |bug| threads(bug).max_calls(2), "the owner holds the key already");
    assert_killed(Bug::TimedOutStaysQueued, |bug| threads(bug).max_calls(2), "deadlocks");
    assert_killed(Bug::ServesByPreviousCount, |bug| tasks(bug).max_calls(2), "deadlocks");
    assert_killed(Bug::GrantIgnoresFate, |bug| tasks(bug).max_calls(2), "deadlocks");
    assert_killed(Bug::RemovesAwaitedEntry, overtaking, "loses a wakeup");
    assert_killed(Bug::ReadsRetryFlagEarly, overtaking, "loses a wakeup");
    assert_killed(Bug::RetryKeepsWakeup, overtaking, "loses a wakeup");
    assert_killed(Bug::UpgradeIgnoresHolders, |bug| upgrades(bug).max_calls(2), "the key has conflicting holders");
    assert_killed(Bug::UpgradeQueuesLast, |bug| upgrades(bug).max_calls(2), "is not linearizable");
    assert_killed(Bug::TryUpgradeKeepsGuard, |bug| upgrades(bug).max_calls(2), "the guard is not exclusive");
    assert_killed(Bug::TriedUpgradeStaysQueued, |bug| upgrades(bug).max_calls(2), "an unused entry is left");
    assert_killed(Bug::HeedsFirstMode, |bug| two_keys(Policy::Detect, bug).max_calls(2), "the guard is not exclusive");
    assert_killed(Bug::YoungWaits, |bug| two_keys(Policy::WaitDie, bug).max_calls(2), "is not linearizable");
    assert_killed(Bug::WoundIsIgnored, |bug| two_keys(Policy::WoundWait, bug).max_calls(2), "deadlocks");
    assert_killed(Bug::OldestIsVictim, |bug| two_keys(Policy::Detect, bug).max_calls(2), "is not linearizable");
    assert_killed(Bug::UnorderedKeys, |bug| two_keys(Policy::Detect, bug).max_calls(2), "is not linearizable");

    // These need a third call or a second preemption.
    assert_killed(Bug::CancelLosesGrant, |bug| tasks(bug).max_calls(2).preemptions(2), "deadlocks");
    assert_killed(Bug::WakesBeforeGrant, |bug| only("; read | write;", tasks(bug)), "deadlocks");
    assert_killed(
        Bug::UpgradeReleasesFirst,
        |bug| only("; upgrader#0.upgrade | reader#0.drop | writer#0.write;", upgrades(bug)).preemptions(1),
        "is not linearizable",
    );
    assert_killed(Bug::InsertsBlindly, |bug| only("; write | write;", threads(bug)), "the key has conflicting holders");
    assert_killed(
        Bug::ClearsRetryFlagLate,
        |bug| only("; holder#0.release, holder#0.write | waiter#0.read;", overtaking(bug)),
        "loses a wakeup",
    );
    assert_killed(
        Bug::ServesOne,
        |bug| only("; writer#0.downgrade | reader#0.acquire | reader#1.acquire;", queue(bug)),
        "loses a wakeup",
    );
    assert_killed(
        Bug::ServeEndsAtDeadWaiter,
        |bug| only("; writer#0.downgrade | reader#0.acquire:cancel | reader#1.acquire;", queue(bug)),
        "loses a wakeup",
    );
}

/// Checks a wait that really expires, which loom cannot model. The holder keeps the key.
fn timeout(bug: Planted<Bug>) -> Threads<Store, Store> {
    let test = explore(move || Store::new(bug))
        .role("holder", 1, |store| Client::holding(store, Mode::X))
        .operation("read", |client, _| client.store.read(client.guard.as_ref().unwrap()))
        .without_drop()
        .role("waiter", 1, |store| store.clone())
        .operation("time out", |store, _| {
            let guard = store.table.acquire_timeout('a', Mode::X, Duration::from_secs(1));
            assert!(guard.is_none(), "the key is granted beside its holder");
        })
        .without_drop();
    test.max_calls(0).pin("; holder#0.read | waiter#0.time out;")
}

fn explore<T: 'static>(create: impl Fn() -> T + Send + Sync + 'static) -> Threads<T> {
    // The table notes the time of each request for its views. Only loom's tests let a waiter's limit of fairness pass.
    let test = Threads::scheduled(create).accept(["stopped-clock"]);
    test.random_scenarios(0, 0).runs(if is_deep() { 50 } else { FEW_RUNS })
}

#[track_caller]
fn assert_killed<T, H>(bug: Bug, test: fn(Planted<Bug>) -> Threads<T, H>, evidence: &str) {
    let result = catch_unwind(|| test(Planted::some(bug)).runs(FEW_RUNS).assert_ok());
    let Err(panic) = result else { panic!("{bug:?} survived") };
    let report = panic.downcast::<String>().unwrap();
    assert!(report.contains(evidence), "the report of {bug:?} lacks `{evidence}`: {report}");
}

/// The search still finishes one preemption in most scenarios.
const FEW_RUNS: usize = 2;

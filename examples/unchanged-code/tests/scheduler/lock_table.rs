//! The production build of our lock table, in the scenarios that loom runs on a build with its own types.
//!
//! The mutants are those of loom's tests, except the three that only weaken an ordering.

#[path = "../../../../impl/protocols/tests/lock_scenarios/scenarios.rs"]
mod scenarios;
#[path = "../../../../impl/protocols/tests/lock_scenarios/store.rs"]
mod store;

use proofmark_protocols::Planted;
use proofmark_protocols::locks::table::{self, Bug, Policy};
use proofmark_test_support::{is_deep, leave_to_deep};
use proofmark_testing::threads::{Call, Threads, Value};
use scenarios::{overtaking, queue, tasks, threads, two_keys, upgrades};
use std::panic::catch_unwind;

#[test]
fn a_sample_of_mutants_is_killed() {
    assert_killed(Bug::KeepsUnused, threads, "an unused entry is left");
    assert_killed(Bug::KeepsFirstWaker, tasks, "loses a wakeup");
    assert_killed(Bug::DowngradeServesNobody, queue, "loses a wakeup");
    assert_killed(Bug::SearchesBeforeWaiting, |bug| two_keys(Policy::Detect, bug), "deadlocks");
}

#[test]
fn further_mutants_are_killed() {
    if !is_deep() {
        return leave_to_deep(&["mutants outside the sample".to_owned()]);
    }

    assert_killed(Bug::InsertsBlindly, threads, "the key has conflicting holders");
    assert_killed(Bug::CancelLosesGrant, tasks, "deadlocks");
    assert_killed(Bug::LooksBeforeRegistering, tasks, "loses a wakeup");
    assert_killed(Bug::WakesBeforeRetryFlag, overtaking, "loses a wakeup");
    assert_killed(Bug::ParksOnce, threads, "deadlocks");
    assert_killed(Bug::SharedAnonymousName, threads, "the owner holds the key already");
    assert_killed(Bug::TimedOutStaysQueued, threads, "deadlocks");
    assert_killed(Bug::ServesByPreviousCount, tasks, "deadlocks");
    assert_killed(Bug::WakesBeforeGrant, tasks, "deadlocks");
    assert_killed(Bug::GrantIgnoresFate, tasks, "deadlocks");
    assert_killed(Bug::RemovesAwaitedEntry, overtaking, "loses a wakeup");
    assert_killed(Bug::ReadsRetryFlagEarly, overtaking, "loses a wakeup");
    assert_killed(Bug::RetryKeepsWakeup, overtaking, "loses a wakeup");
    assert_killed(Bug::ClearsRetryFlagLate, overtaking, "loses a wakeup");
    assert_killed(Bug::ServesOne, queue, "loses a wakeup");
    assert_killed(Bug::ServeEndsAtDeadWaiter, queue, "loses a wakeup");
    assert_killed(Bug::UpgradeIgnoresHolders, upgrades, "the key has conflicting holders");
    assert_killed(Bug::UpgradeQueuesLast, upgrades, "is not linearizable");
    assert_killed(Bug::UpgradeReleasesFirst, upgrades, "is not linearizable");
    assert_killed(Bug::TryUpgradeKeepsGuard, upgrades, "the guard is not exclusive");
    assert_killed(Bug::TriedUpgradeStaysQueued, upgrades, "an unused entry is left");
    assert_killed(Bug::HeedsFirstMode, |bug| two_keys(Policy::Detect, bug), "the guard is not exclusive");
    assert_killed(Bug::YoungWaits, |bug| two_keys(Policy::WaitDie, bug), "is not linearizable");
    assert_killed(Bug::WoundIsIgnored, |bug| two_keys(Policy::WoundWait, bug), "deadlocks");
    assert_killed(Bug::OldestIsVictim, |bug| two_keys(Policy::Detect, bug), "is not linearizable");
    assert_killed(Bug::UnorderedKeys, |bug| two_keys(Policy::Detect, bug), "is not linearizable");
}

fn explore<T: 'static>(create: impl Fn() -> T + Send + Sync + 'static) -> Threads<T> {
    let test = Threads::scheduled(create).random_scenarios(0, 0);
    if is_deep() { test } else { test.runs(2) }
}

#[track_caller]
fn assert_killed(bug: Bug, test: fn(Planted<Bug>), evidence: &str) {
    let Err(panic) = catch_unwind(|| test(Planted::some(bug))) else { panic!("{bug:?} survived") };
    let report = panic.downcast::<String>().unwrap();
    assert!(report.contains(evidence), "the report of {bug:?} lacks `{evidence}`: {report}");
}

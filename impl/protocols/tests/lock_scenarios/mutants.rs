//! The planted bugs that the scenarios find, each with its test and evidence.

use super::scenarios::{overtaking, queue, tasks, threads, two_keys, upgrades};
use proofmark_loom::planted::Planted;
use proofmark_loom::table::{Bug, Policy};
use proofmark_test_support::{is_deep, leave_to_deep};
use proofmark_threads::Threads;
use std::panic::catch_unwind;

#[test]
fn a_sample_of_mutants_is_killed() {
    assert_killed(Bug::KeepsUnused, threads, "an unused entry is left");
    assert_killed(Bug::InsertsBlindly, threads, "has a data race");
    // With too weak an ordering, the waiter reads a stale sequencer, and its guard then releases nothing.
    assert_killed(Bug::RelaxedGrant, threads, "deadlocks");
    assert_killed(Bug::CancelLosesGrant, tasks, "deadlocks");
    assert_killed(Bug::KeepsFirstWaker, tasks, "loses a wakeup");
    assert_killed(Bug::LooksBeforeRegistering, tasks, "loses a wakeup");
    assert_killed(Bug::WakesBeforeRetryFlag, overtaking, "loses a wakeup");
    assert_killed(Bug::DowngradeServesNobody, queue, "loses a wakeup");
    assert_killed(Bug::SearchesBeforeWaiting, |bug| two_keys(Policy::Detect, bug), "deadlocks");
}

#[test]
fn further_mutants_are_killed() {
    if !is_deep() {
        return leave_to_deep(&["mutants outside the sample".to_owned()]);
    }

    assert_killed(Bug::ParksOnce, threads, "deadlocks");
    assert_killed(Bug::SharedAnonymousName, threads, "the owner holds the key already");
    assert_killed(Bug::RelaxedLook, threads, "deadlocks");
    assert_killed(Bug::TimedOutStaysQueued, threads, "deadlocks");
    assert_killed(Bug::RelaxedWithdrawal, threads, "deadlocks");
    assert_killed(Bug::ServesByPreviousCount, tasks, "deadlocks");
    assert_killed(Bug::WakesBeforeGrant, tasks, "deadlocks");
    assert_killed(Bug::GrantIgnoresFate, tasks, "deadlocks");
    assert_killed(Bug::RemovesAwaitedEntry, overtaking, "loses a wakeup");
    assert_killed(Bug::ReadsRetryFlagEarly, overtaking, "loses a wakeup");
    assert_killed(Bug::RetryKeepsWakeup, overtaking, "loses a wakeup");
    assert_killed(Bug::ClearsRetryFlagLate, overtaking, "loses a wakeup");
    assert_killed(Bug::ServesOne, queue, "loses a wakeup");
    assert_killed(Bug::ServeEndsAtDeadWaiter, queue, "loses a wakeup");
    assert_killed(Bug::UpgradeIgnoresHolders, upgrades, "has a data race");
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

#[track_caller]
fn assert_killed<T, H>(bug: Bug, test: fn(Planted<Bug>) -> Threads<T, H>, evidence: &str) {
    let Err(panic) = catch_unwind(|| test(Planted::some(bug)).assert_ok()) else { panic!("{bug:?} survived") };
    let report = panic.downcast::<String>().unwrap();
    assert!(report.contains(evidence), "the report of {bug:?} lacks `{evidence}`: {report}");
}

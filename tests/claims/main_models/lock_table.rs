//! The claims of `lock-table`.

use crate::claims::{Claims, Feature, Refutation, Story, case, check};
use proofmark_harness::verdict::PropertyVerdict;
use proofmark_model_lock_table::{Action, LockTable, Mode, Policy, State};
use proofmark_vocabulary::Model;

pub(super) const CLAIMS: Claims =
    Claims { model: "lock-table", stories: STORIES, features: FEATURES, refutations: REFUTATIONS };

const STORIES: &[Story] = &[
    // Deadlocks and starvation.
    Story::of_mutant("rwlock-upgradable-deadlock")
        .steps(&["requests key * in U", "requests key * in U", "requests key * in S"])
        .ends_with(&["waiters[*] = <<U(*), S(*)>>", "asking = {0, 1, 2}"]),
    Story::of_mutant("upgraders-not-in-graph").steps(&["0 upgrades", "1 upgrades"]).ends_with(&["asking = {0, 1}"]),
    Story::of_mutant("all-are-victims").steps(&["0 upgrades", "1 upgrades", "owner 0 is the victim"]),
    Story::of_mutant("two-ways-are-a-cycle")
        .steps(&["0 requests key 0", "1 requests key 0 in X", "2 requests key 0 in X", "owner 2 is the victim"])
        .without(&["key 1", "upgrades"]),
    Story::of_mutant("asynclock-fixed-poll-order-hang")
        .steps(&["owner 1 requests", "owner 0 requests", "owner 2 releases"])
        .ends_with(&["grants.1.key = 0", "waiters[0] = <<*(0)*"]),
    Story::of_mutant("barging")
        .repeats(&["owner 1 * key 0 in S", "owner 2 * key 0 in S"])
        .ends_with(&["waiters[0] = <<X(0)>>"]),
    Story::of_mutant("serves-any")
        .steps(&["1 requests key 0 in X", "2 requests key 0 in S"])
        .ends_with(&["grants.2.key = 0", WRITER_WAITS]),
    // Upgrades.
    Story::of_mutant("rwlock-upgrade-not-atomic")
        .steps(&["0 requests key 0 in U", "1 requests key 0 in X", "0 upgrades"])
        .ends_with(&["holders[0].1 = X"]),
    Story::of_mutant("upgrade-shares").steps(&["0 upgrades"]).ends_with(&["holders[0].0 = X", "holders[0].1 = S"]),
    Story::of_mutant("upgrade-queues").ends_with(&["holders[0].0 = S", "waiters[0] = <<X(2), X(0)>>"]),
    // Lost wakeups.
    Story::of_mutant("waitqueue-stale-waker").ends_with(&["holders[0].0 = S", "waiters[0] = <<S(0)>>", NOBODY_ASKS]),
    Story::of_mutant("condvar-notify-without-mutex").ends_with(&["holders[0] = []", "waiters[0] = <<S(0)>>"]),
    Story::of_mutant("rwmutex-fetchsub-prev-value")
        .steps(&["0 requests key 0 in U", "0 releases"])
        .ends_with(&[WRITER_WAITS]),
    Story::of_mutant("rwlock-writer-handoff-starves-readers")
        .steps(&["1 requests key 0 in X", "0 requests key 0 in S", "1 releases key 0"])
        .ends_with(&["holders[0] = []", "waiters[0] = <<S(0)>>"]),
    Story::of_mutant("leaves-quietly").steps(&["1 cancels"]).ends_with(&["holders[0].0 = S", "waiters[0] = <<S(2)>>"]),
    Story::of_mutant("downgrade-keeps-quiet").steps(&["0 downgrades key 0 to S"]).ends_with(&["waiters[0] = <<S(1)>>"]),
    Story::of_mutant("serves-one").steps(&["0 releases"]).ends_with(&["holders[0].1 = S", "waiters[0] = <<S(2)>>"]),
    // Requests that end early.
    Story::of_mutant("notify-permit-lost-on-drop").steps(&["0 releases", "1 cancels"]).ends_with(GRANT_IS_LOST),
    Story::of_mutant("drop-still-waiting").steps(&["0 releases", "1 has waited too long"]).ends_with(GRANT_IS_LOST),
    Story::of_mutant("missed-removal").steps(&["1 cancels"]).ends_with(&[WRITER_WAITS, NOBODY_ASKS]),
    Story::of_mutant("try-stays").steps(&["1 tries"]).ends_with(&[WRITER_WAITS, NOBODY_ASKS]),
    // Owners that hold nothing.
    Story::of_mutant("double-release").steps(&["0 requests key 0", "1 releases key 0"]).ends_with(&["known[0] = {}"]),
    Story::of_mutant("drop-on-its-way").steps(&["0 learns"]).without(&["releases"]).ends_with(&["known[0] = {0}"]),
];

const FEATURES: &[Feature] = &[
    Feature::size("owners"),
    Feature::size("keys"),
    Feature::changes_counts("policy").unless(&["detect"]),
    Feature::fires("policy", &["Die"]).unless(&["detect", "wait-die"]),
    Feature::fires("modes", &["Upgrade", "Downgrade"]).unless(&["X"]),
    Feature::changes_counts("generations"),
    Feature::fires("fairness", &["Retry", "Expire"]).unless(&["strict"]),
    Feature::reaches("fairness", "can take the key from a woken waiter").unless(&["strict"]),
];

const REFUTATIONS: &[Refutation] = &[
    upgraders_deadlock("can always become quiescent"),
    upgraders_deadlock("every deadlock is resolved"),
    upgraders_deadlock("a deadlock ends if its youngest owner is 1"),
    upgraders_deadlock("waiter 1 is granted, times out or is cancelled"),
    upgraders_deadlock("waiter 2 is granted, times out or is cancelled"),
    upgraders_deadlock("a released lock is freed: owner 1"),
    upgraders_deadlock("a released lock is freed: owner 2"),
    Refutation::of("can be granted an upgrade").mutant("refuses-to-wait"),
    Refutation::of("a writer can be granted while a reader waits").mutant("refuses-to-wait"),
    Refutation::of("can wait in a cycle").mutant("refuses-to-wait"),
    Refutation::of("can take the key from a woken waiter").at("eventual").mutant("refuses-to-wait"),
    Refutation::of("a writer can wait for several readers").mutant("refuses-to-share"),
    Refutation::of("several owners can hold intention-exclusive locks").at("modes").mutant("refuses-to-share"),
    Refutation::of("can join with a new generation").set("owners=2").mutant("joiner-keeps-generation"),
];

const fn upgraders_deadlock(property: &'static str) -> Refutation {
    Refutation::of(property).set("keys=1").mutant("upgraders-not-in-graph")
}

#[test]
fn no_general_claim_of_progress_holds_beside_a_permanent_deadlock() {
    let judged = check(&case("lock-table", None, "", Some("rwlock-upgradable-deadlock")));
    for claim in [
        "every deadlock is resolved",
        "waiter 0 is granted, times out or is cancelled",
        "waiter 1 is granted, times out or is cancelled",
        "waiter 2 is granted, times out or is cancelled",
        "a released lock",
        "can always become quiescent",
    ] {
        let shown = judged.properties.iter().filter(|property| property.name.starts_with(claim));
        let mut verdicts: Vec<_> = shown.map(|property| property.verdict).collect();
        verdicts.dedup();
        assert_eq!(verdicts, [PropertyVerdict::Violated], "{claim}");
    }
}

/// Refinement mappings name a release without knowing whether its owner waits.
#[test]
fn a_waiting_owner_may_still_release_another_key() {
    const X: Mode = Mode::Exclusive;
    let model = LockTable {
        owners: 2,
        keys: 2,
        policy: Policy::Detect,
        modes: &[X],
        generations: 0,
        eventual: false,
        bug: None,
    };
    let mut state = State::default();
    for action in [Action::Request(0, 0, X), Action::Request(1, 1, X), Action::Request(0, 1, X)] {
        state = model.next_state(&state, action).unwrap();
    }

    let release = Action::Release(0, 0);
    let (listed, after) = model.next_steps(&state).into_iter().find(|(step, _)| *step == release).unwrap();
    assert_eq!(format!("{listed:?}"), "Release(0, 0)");
    assert_eq!((after.mode(0, 0), after.waits(0)), (None, Some(1)));
    assert_eq!(model.next_state(&state, release), Some(after));
}

const WRITER_WAITS: &str = "waiters[0] = <<X(1)>>";
const NOBODY_ASKS: &str = "asking = {}";
const GRANT_IS_LOST: &[&str] = &["holders[0].1 = X", "known[0] = {}", NOBODY_ASKS];

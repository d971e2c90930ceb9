//! The tests of the table. `examples/unchanged-code` includes this file and `store.rs` too, with the production build of
//! the table and the scheduler.

use super::store::{Client, Store};
use super::table::Mode::{S, U, X};
use super::table::{Bug, Fairness, Policy, Refused};
use super::{Planted, Threads, explore};
use proofmark_test_support::is_deep;
use std::time::Duration;

#[test]
fn threads_exclude_each_other() {
    threads(Planted::none()).assert_ok();
}

#[test]
fn tasks_are_woken() {
    tasks(Planted::none()).assert_ok();
}

#[test]
fn overtaken_waiters_are_woken_again() {
    overtaking(Planted::none()).assert_ok();
}

#[test]
fn a_downgrade_or_release_serves_the_queue() {
    queue(Planted::none()).assert_ok();
}

#[test]
fn an_upgrade_waits_only_for_readers() {
    upgrades(Planted::none()).assert_ok();
}

#[test]
fn a_deadlock_refuses_the_younger_owner() {
    for policy in [Policy::Detect, Policy::WaitDie, Policy::WoundWait] {
        two_keys(policy, Planted::none()).assert_ok();
    }
}

/// Checks critical sections that block, try or time out.
pub(super) fn threads(bug: Planted<Bug>) -> Threads<Store> {
    explore(move || Store::new(bug))
        .operation("read", |store, _| store.read(&store.table.acquire('a', S)))
        .operation("write", |store, call| store.write(&store.table.acquire('a', X), call))
        .operation("try to write", |store, call| Some(store.write(&store.table.try_acquire('a', X)?, call)))
        .may_fail(None::<()>)
        .operation("write or time out", |store, call| {
            let guard = store.table.acquire_timeout('a', X, Duration::ZERO)?;
            Some(store.write(&guard, call))
        })
        .may_fail(None::<()>)
        .max_calls(calls(2))
}

/// Checks futures that are awaited, cancelled or moved to another task, beside threads that block.
pub(super) fn tasks(bug: Planted<Bug>) -> Threads<Store> {
    explore(move || Store::new(bug))
        .operation("read", |store, _| store.read(&store.table.acquire('a', S)))
        .future("write", async |store, call| store.write(&store.table.acquire_async('a', X).await, call))
        .max_calls(calls(2))
}

/// Checks eventual fairness. Under loom, a limit of one nanosecond lets each waiter be overtaken once.
pub(super) fn overtaking(bug: Planted<Bug>) -> Threads<Store, Store> {
    explore(move || Store::with(Policy::Detect, Fairness::Eventual(Duration::from_nanos(1)), bug))
        .role("holder", 1, |store| Client::holding(store, X))
        .operation("release", |client, _| client.guard = None)
        .when(Client::holds)
        .operation("write", |Client { store, .. }, call| store.write(&store.table.acquire('a', X), call))
        .when(|client| !client.holds())
        .without_drop()
        .role("waiter", 1, |store| store.clone())
        .blocking("write", |store, call| store.write(&store.table.acquire('a', X), call))
        .nonblocking_form(|store, call| Some(store.write(&store.table.try_acquire('a', X)?, call)))
        .future("read", async |store, _| store.read(&store.table.acquire_async('a', S).await))
        .without_drop()
        .max_calls(3)
}

/// Checks readers that wait for a writer. They keep their guards, so that no later release makes up for a lost wakeup.
pub(super) fn queue(bug: Planted<Bug>) -> Threads<Store, Client> {
    explore(move || Store::new(bug))
        .role("writer", 1, |store| Client::holding(store, X))
        .operation("downgrade", |client, _| client.guard.as_mut().unwrap().downgrade(S))
        .role("reader", 2, |store| Client::new(store))
        .future("acquire", async |client, _| client.guard = Some(client.owner.acquire_async('a', S).await.unwrap()))
        .when(|client| !client.holds())
        .without_drop()
        .max_calls(calls(2))
}

/// Checks an upgrade beside a reader that holds the key and a writer that wants it.
pub(super) fn upgrades(bug: Planted<Bug>) -> Threads<Store, Store> {
    explore(move || Store::new(bug).filled())
        .role("upgrader", 1, |store| Client::holding(store, U))
        .future("upgrade", async |Client { store, owner, guard }, call| {
            let guard = guard.as_mut().unwrap();
            owner.upgrade_async(guard, X).await.map(|()| store.write(guard, call))
        })
        .operation("try to upgrade", |Client { store, owner, guard }, call| {
            let guard = guard.as_mut().unwrap();
            owner.try_upgrade(guard, X).map(|()| store.write(guard, call))
        })
        .role("reader", 1, |store| Client::holding(store, S))
        .operation("read", |client, _| client.store.read(client.guard.as_ref().unwrap()))
        .role("writer", 1, |store| store.clone())
        .future("write", async |store, call| store.write(&store.table.acquire_async('a', X).await, call))
        .without_drop()
        // The writer can return only in a scenario of three calls.
        .pin("; upgrader#0.drop | reader#0.drop | writer#0.write;")
        .max_calls(calls(2))
}

/// Checks two owners that name two keys in opposite orders. The older one is never refused.
pub(super) fn two_keys(policy: Policy, bug: Planted<Bug>) -> Threads<Store, Client> {
    let refused: Result<(), _> = Err(match policy {
        Policy::Detect => Refused::Deadlock,
        Policy::WaitDie => Refused::Died,
        Policy::WoundWait => Refused::Wounded,
    });
    let mut test = explore(move || Store::with(policy, Fairness::Strict, bug))
        .role("older", 1, |store| Client::new(store))
        .operation("lock a then b", |client, call| client.write_under('a', 'b', call))
        .without_drop()
        .role("younger", 1, |store| Client::new(store))
        .without_drop()
        .operation("lock b then a", |client, call| client.write_under('b', 'a', call))
        .may_fail(refused)
        .operation("lock both", |client, call| {
            let guards = client.owner.acquire_all([('b', X), ('a', S), ('a', X)]);
            guards.map(|guards| client.store.write(&guards[0], call))
        });
    // `acquire_all` sorts the keys, so there is no deadlock to detect. The other policies refuse before there is one.
    if policy != Policy::Detect {
        test = test.may_fail(refused);
    }
    test.max_calls(calls(2))
}

/// Returns the size of scenarios, which `PROOFMARK_DEEP` raises by one call.
fn calls(quick: usize) -> usize {
    quick + usize::from(is_deep())
}

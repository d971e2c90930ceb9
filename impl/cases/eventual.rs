//! The cases of eventual fairness. Their clock advances by a nanosecond whenever a request could overtake a waiter.

use super::Case;
use super::bodies::{self, both, once};
use super::stage::{Actor, Stage};
use super::table::{Fairness, Mode, Policy, Refused};
use Mode::{S, X};
use std::time::Duration;

/// Each waiter may be overtaken once.
pub(super) const OVERTAKEN_ONCE: Fairness = Fairness::Eventual(Duration::from_nanos(1));

const fn case(name: &'static str, about: &'static str, threads: usize, body: fn(&Stage)) -> Case {
    Case { fairness: OVERTAKEN_ONCE, ..bodies::case(name, about, threads, body) }
}

pub(super) const CASES: &[Case] = &[
    case("overtake-thread", "a holder locks its key again while a blocked thread wakes up", 2, overtake_thread),
    case("overtake-task", "a holder locks its key again while a task wakes up", 2, overtake_task),
    Case { looks: 1, ..case("overtake-after-spin", "a thread spins, then overtakes a waiter", 3, bodies::hand_over) },
    case("time-is-up", "a waiter is not overtaken after its time is up", 2, time_is_up),
    case("upgrader-stays-first", "a waiting upgrade is not overtaken", 2, upgrader_stays_first),
    case("retry-for-group", "a woken reader takes the key for the reader behind it too", 3, bodies::shared_group),
    case("grant-by-downgrade", "a downgrade grants the key without a retry", 2, bodies::downgrade),
    case("retry-against-upgrade", "an upgrade meets waiters that retry", 3, bodies::upgrade_against_writer),
    case("cancel-against-wakeup", "a future is dropped while it is being woken", 3, bodies::cancel_against_grant),
    case("timeout-against-wakeup", "a waiter times out while it is being woken", 3, bodies::timeout_against_grant),
    case("overtaker-closes-cycle", "an owner overtakes a waiter, then needs a key of it", 2, older_overtakes),
    Case {
        policy: Policy::WaitDie,
        ..case("overtake-wait-die", "an older owner must not overtake", 2, older_overtakes)
    },
    Case {
        policy: Policy::WoundWait,
        ..case("overtake-wound-wait", "a younger owner must not overtake", 2, younger_overtakes)
    },
];

fn overtake_thread(stage: &Stage) {
    let (mut main, other) = (stage.actor(), stage.actor());
    let lock = main.acquire(0, X).unwrap();
    let other = once(other, X);
    main.release(0, lock);
    main.visit(0, X);
    other.join().unwrap();
}

fn overtake_task(stage: &Stage) {
    let (mut main, other) = (stage.actor(), stage.actor());
    let lock = main.acquire(0, X).unwrap();
    let other = other.spawn(|mut actor| {
        let lock = actor.acquire_awaiting(0, X);
        actor.use_up(0, lock);
    });
    main.release(0, lock);
    let lock = main.try_acquire(0, X);
    main.use_up(0, lock);
    other.join().unwrap();
}

fn time_is_up(stage: &Stage) {
    let (mut waiter, mut runner) = (stage.actor(), stage.actor());
    let held = runner.acquire(0, X).unwrap();
    let (lock, runner) = waiter.acquire_meanwhile(0, X, || {
        runner.spawn(move |mut runner| {
            runner.release(0, held);
            [(); 2].map(|()| {
                let lock = runner.acquire(0, X).unwrap();
                let sequencer = lock.sequencer();
                runner.release(0, lock);
                sequencer
            })
        })
    });
    let granted = lock.as_ref().unwrap().sequencer();
    waiter.use_up(0, lock);
    let [_, second] = runner.join().unwrap();
    assert!(granted < second, "a waiter was overtaken after its time was up");
}

fn upgrader_stays_first(stage: &Stage) {
    let (mut main, mut reader, mut late) = (stage.actor(), stage.actor(), stage.actor());
    let mut lock = main.acquire(0, S).unwrap();
    let held = reader.acquire(0, S).unwrap();
    let (upgraded, reader) = main.upgrade_meanwhile(0, &mut lock, X, || {
        reader.spawn(move |reader| {
            assert!(late.try_acquire(0, S).is_err(), "a waiting upgrade was overtaken");
            reader.release(0, held);
        })
    });
    upgraded.unwrap();
    main.release(0, lock);
    reader.join().unwrap();
}

fn older_overtakes(stage: &Stage) {
    let (overtaker, waiter, holder) = (stage.actor(), stage.actor(), stage.actor());
    assert_eq!(cross(holder, waiter, overtaker), Ok(()), "the oldest owner is never refused");
}

fn younger_overtakes(stage: &Stage) {
    let (holder, waiter, overtaker) = (stage.actor(), stage.actor(), stage.actor());
    assert_eq!(cross(holder, waiter, overtaker), Ok(()), "an owner that no older one waits for is not wounded");
}

/// The waiter holds key 1 and waits for key 0. When that is released, the overtaker locks keys 0 and 1, which is a
/// deadlock if it gets key 0 first. Returns the overtaker's result.
fn cross(mut holder: Actor, mut waiter: Actor, overtaker: Actor) -> Result<(), Refused> {
    let held = holder.acquire(0, X).unwrap();
    let first = waiter.acquire(1, X).unwrap();
    let (second, overtaker) = waiter.acquire_meanwhile(0, X, || {
        holder.release(0, held);
        overtaker.spawn(|mut overtaker| both(&mut overtaker, [0, 1]))
    });
    waiter.release(1, first);
    waiter.use_up(0, second);
    overtaker.join().unwrap()
}

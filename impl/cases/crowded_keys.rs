//! Deadlocks at keys with so many holders or waiters that the search first tests whether there can be a cycle.
//!
//! They have one shard, because explorers see accesses to the table's contested keys only through its latches.

use super::Case;
use super::bodies;
use super::stage::{Actor, Lock, Stage};
use super::table::{Mode, Refused};
use crate::explorer::thread::{self, JoinHandle};
use Mode::{IS, IX, S, X};

const fn case(name: &'static str, about: &'static str, threads: usize, body: fn(&Stage)) -> Case {
    Case { shards: 1, ..bodies::case(name, about, threads, body) }
}

pub(super) const CASES: &[Case] = &[
    case("cycle-through-readers", "one of three readers closes a cycle with a writer", 2, cycle_through_readers),
    case("cycle-after-grant", "an owner is granted a contested key, and then closes a cycle", 3, cycle_after_grant),
    case("cycle-behind-leaver", "a cycle runs through a queue of three while one gives up", 3, cycle_behind_leaver),
    case("upgrades-among-readers", "two of three readers upgrade while the third leaves", 3, upgrades_among_readers),
    case("two-cancelled-upgrades", "two of three readers upgrade and give that up", 2, two_cancelled_upgrades),
];

fn cycle_through_readers(stage: &Stage) {
    let mut readers = [(); 3].map(|()| stage.actor());
    let mut writer = stage.actor();
    let locks = readers.each_mut().map(|reader| reader.acquire(0, S).unwrap());
    let held = writer.acquire(1, X).unwrap();
    let writer = lose_deadlock(writer, held);

    let lock = readers[2].acquire(1, X).expect("only the youngest of a cycle is refused");
    readers[2].release(1, lock);
    writer.join().unwrap();
    for (reader, lock) in readers.iter().zip(locks) {
        reader.release(0, lock);
    }
}

fn cycle_after_grant(stage: &Stage) {
    let [mut idle, mut holder, mut reader, mut writer] = [(); 4].map(|()| stage.actor());
    let idle_lock = idle.acquire(0, IS).unwrap();
    let mut holder_lock = holder.acquire(0, IX).unwrap();
    let held = writer.acquire(1, X).unwrap();
    let (first, (writer, holder)) = reader.acquire_meanwhile(0, S, || {
        let writer = lose_deadlock(writer, held);
        let holder = holder.spawn(move |mut holder| {
            holder.downgrade(0, &mut holder_lock, IS);
            (holder, holder_lock)
        });
        (writer, holder)
    });

    let second = reader.acquire(1, X).expect("only the youngest of a cycle is refused");
    reader.release(1, second);
    writer.join().unwrap();
    let (holder, holder_lock) = holder.join().unwrap();
    holder.release(0, holder_lock);
    idle.release(0, idle_lock);
    reader.use_up(0, first);
}

/// The reader waits for the youngest owner, which waits behind a writer that waits for the reader. Between those two, a
/// fourth owner may be in the queue.
fn cycle_behind_leaver(stage: &Stage) {
    let [mut reader, leaver, mut writer, mut youngest] = [(); 4].map(|()| stage.actor());
    let read = reader.acquire(0, S).unwrap();
    let held = youngest.acquire(1, X).unwrap();
    let (written, ()) = writer.acquire_meanwhile(0, X, || {
        let cancel = leaver.queue(0, S);
        let (refused, (reader, leaver)) = youngest.acquire_meanwhile(0, S, || {
            let reader = reader.spawn(move |mut reader| {
                let lock = reader.acquire(1, X).expect("only the youngest of a cycle is refused");
                reader.release(1, lock);
                reader.release(0, read);
            });
            (reader, thread::spawn(cancel))
        });
        assert_eq!(refused.err(), Some(Refused::Deadlock));
        youngest.release(1, held);
        reader.join().unwrap();
        leaver.join().unwrap();
    });
    writer.use_up(0, written);
}

fn upgrades_among_readers(stage: &Stage) {
    let [mut oldest, mut rival, mut idle] = [(); 3].map(|()| stage.actor());
    let [mut lock, mut rival_lock, idle_lock] =
        [&mut oldest, &mut rival, &mut idle].map(|reader| reader.acquire(0, S).unwrap());
    let rival = rival.spawn(move |mut rival| {
        assert_eq!(rival.upgrade(0, &mut rival_lock, X), Err(Refused::Deadlock));
        rival.release(0, rival_lock);
    });
    let idle = idle.spawn(move |idle| idle.release(0, idle_lock));

    oldest.upgrade(0, &mut lock, X).expect("only the youngest of a cycle is refused");
    oldest.release(0, lock);
    rival.join().unwrap();
    idle.join().unwrap();
}

/// The younger upgrader may be refused only while the older one still waits.
fn two_cancelled_upgrades(stage: &Stage) {
    let [mut leaver, mut younger, mut idle] = [(); 3].map(|()| stage.actor());
    let [mut leaver_lock, mut lock, idle_lock] =
        [&mut leaver, &mut younger, &mut idle].map(|reader| reader.acquire(0, S).unwrap());
    let leaver = leaver.spawn(move |mut leaver| {
        assert!(leaver.upgrade_or_cancel(0, &mut leaver_lock, X).is_err());
        leaver.release(0, leaver_lock);
    });

    assert!(younger.upgrade_or_cancel(0, &mut lock, X).is_err());
    younger.release(0, lock);
    leaver.join().unwrap();
    idle.release(0, idle_lock);
}

/// Starts a thread whose owner holds key 1, asks to write key 0, and must be refused.
fn lose_deadlock(writer: Actor, held: Lock) -> JoinHandle<()> {
    writer.spawn(move |mut writer| {
        assert_eq!(writer.acquire(0, X).err(), Some(Refused::Deadlock));
        writer.release(1, held);
    })
}

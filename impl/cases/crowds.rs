//! Cases of many threads, which draw what they do: too large for loom.

use super::Case;
use super::bodies;
use super::eventual::OVERTAKEN_ONCE;
use super::stage::{Actor, Alone, Lock, Stage};
use super::table::{Mode, Policy, Refused};
use Mode::{IS, IX, S, U, X};

const fn crowd(name: &'static str, about: &'static str, keys: usize, policy: Policy) -> Case {
    Case { keys, policy, looks: 1, ..bodies::case(name, about, THREADS + 1, meet) }
}

const fn overtaking(name: &'static str, about: &'static str, policy: Policy) -> Case {
    Case { fairness: OVERTAKEN_ONCE, ..crowd(name, about, 3, policy) }
}

pub(super) const CROWDS: &[Case] = &[
    crowd("crowd", "eight threads lock and wait on a hundred keys", 100, Policy::Detect),
    crowd("crowd-of-three-keys", "eight threads lock and wait on three keys", 3, Policy::Detect),
    crowd("crowd-wait-die", "eight threads on three keys, where only the oldest wait", 3, Policy::WaitDie),
    crowd("crowd-wound-wait", "eight threads on three keys, where the older wound the younger", 3, Policy::WoundWait),
    overtaking("crowd-eventual", "eight threads overtake each other on three keys", Policy::Detect),
    overtaking("crowd-eventual-wait-die", "eight threads, where the younger overtake", Policy::WaitDie),
    overtaking("crowd-eventual-wound-wait", "eight threads, where the older overtake", Policy::WoundWait),
];

fn meet(stage: &Stage) {
    let keys = stage.keys() as u8;
    let crowd: Vec<_> = (0..THREADS as u64)
        .map(|seed| {
            let mut draw = Draw(seed);
            stage.actor().spawn(move |mut actor| (0..ROUNDS).for_each(|_| act(&mut actor, &mut draw, keys)))
        })
        .collect();
    for thread in crowd {
        thread.join().unwrap();
    }
}

/// Does one thing with the table, of all that can be done.
fn act(actor: &mut Actor, draw: &mut Draw, keys: u8) {
    match draw.below(10) {
        0 => {
            let ways = [Alone::Blocks, Alone::Awaits, Alone::Tries, Alone::HasNoTime, Alone::IsNew];
            actor.lock_alone(draw.key(keys), draw.of(Mode::ALL), draw.of(ways));
        }
        // Of few keys, some are named twice.
        1 => {
            let wanted = [0; 3].map(|_| (draw.key(keys), draw.of(Mode::ALL)));
            let blocks = draw.of([true, false]);
            let locks = if blocks { actor.acquire_all(&wanted) } else { actor.acquire_all_awaiting(&wanted) };
            for (key, lock) in locks.into_iter().flatten() {
                actor.release(key, lock);
            }
        }
        _ => hold(actor, draw, keys),
    }
}

/// Locks a key; then locks another key, or changes the mode. Most requests wait, or too few owners would wait for each
/// other.
fn hold(actor: &mut Actor, draw: &mut Draw, keys: u8) {
    let key = draw.key(keys);
    let Ok(mut lock) = acquire(actor, draw, key) else { return };
    let other = draw.key(keys);
    if other == key {
        convert(actor, draw, key, &mut lock);
    } else {
        let waits = draw.below(4) > 0;
        let second = if waits { actor.acquire(other, draw.of(MODES)) } else { acquire(actor, draw, other) };
        actor.use_up(other, second);
    }
    actor.release(key, lock);
}

fn acquire(actor: &mut Actor, draw: &mut Draw, key: u8) -> Result<Lock, Refused> {
    let mode = draw.of(MODES);
    match draw.below(12) {
        0 => actor.acquire_or_cancel(key, mode),
        1 => actor.acquire_awaiting(key, mode),
        2 => actor.acquire_with_two_wakers(key, mode),
        3 => actor.try_acquire(key, mode),
        4 => actor.acquire_in_no_time(key, mode),
        _ => actor.acquire(key, mode),
    }
}

/// Makes a lock stronger, and then weaker, in modes that are drawn; what is not stronger or weaker is refused.
fn convert(actor: &mut Actor, draw: &mut Draw, key: u8, lock: &mut Lock) {
    let mode = draw.of([S, U, X, X]);
    let upgraded = match draw.below(5) {
        0 => actor.upgrade_or_cancel(key, lock, mode),
        1 => actor.upgrade_awaiting(key, lock, mode),
        2 => actor.try_upgrade(key, lock, mode),
        3 => actor.upgrade_in_no_time(key, lock, mode),
        _ => actor.upgrade(key, lock, mode),
    };
    if upgraded.is_ok() {
        actor.look(key, lock);
    }
    if !actor.is_wounded() {
        actor.downgrade(key, lock, draw.of([IS, IX, S, U]));
    }
}

/// Numbers that look random and are the same in every run (Steele, Lea and Flood, *Fast Splittable Pseudorandom Number
/// Generators*, OOPSLA 2014, figure 14).
struct Draw(u64);

impl Draw {
    fn key(&mut self, keys: u8) -> u8 {
        self.below(keys.into()) as u8
    }

    fn of<T: Copy, const N: usize>(&mut self, all: [T; N]) -> T {
        all[self.below(N as u64) as usize]
    }

    fn below(&mut self, bound: u64) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (mixed ^ (mixed >> 31)) % bound
    }
}

/// The modes in which keys are locked.
const MODES: [Mode; 6] = [IS, IX, S, U, X, X];
const THREADS: usize = 8;
/// Number of rounds of each thread.
const ROUNDS: u64 = 10;

//! The lock table of one process: `models/lock-table/README.md`, whose rules are quoted here by their numbers.
//! The modes and the queue follow Gray and Reuter, *Transaction Processing*, section 7.8 and chapter 8. Wait-die and
//! wound-wait follow Rosenkrantz, Stearns and Lewis, *System Level Concurrency Control for Distributed Database
//! Systems* (TODS 1978). The README lists the differences, such as the stricter rule for conversions.
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! `actions.rs` has the basic rules. `sequencers.rs`, `policies.rs` and `fair.rs` have the extensions. An owner's
//! knowledge of its locks is a separate variable from the table, so that the model can show a lost grant. It omits:
//!
//! - Threads and their latches. Each rule is one atomic step, and the code's own tests check that it behaves so.
//! - The work that an owner does while it holds a lock.
//! - Crashes, since the table and its owners are in one process.
//! - Refused requests and tries, since they change nothing.
//! - Time. A waiter may time out at any moment.
//!
//! It refines [`mutual_exclusion`](proofmark_model_problems::mutual_exclusion), key by key.

#![forbid(unsafe_code)]

mod action;
mod actions;
mod catalogue;
mod fair;
mod mode;
mod picture;
mod planted;
mod policies;
mod properties;
mod refinement;
mod scene;
mod sequencers;
mod symmetry;
mod waiters;
mod waits;

pub use action::Action;
pub use catalogue::Bug;
pub use mode::Mode;
pub use waiters::{Grant, Waiters};

use proofmark_model_parts::{Map, guards};
use proofmark_row::ModelEntry;
use proofmark_vocabulary::{BitSet, Model, Property};

/// The constants, and the bug planted in the model, if any.
#[derive(Clone, Debug)]
pub struct LockTable {
    /// Number of owners, at most [`MOST_OWNERS`], from the oldest.
    pub owners: usize,
    /// Number of keys, at most [`MOST_KEYS`].
    pub keys: usize,
    /// Policy for deadlocks.
    pub policy: Policy,
    /// The modes that are asked for.
    pub modes: &'static [Mode],
    /// Maximum number of generations of each key, at most [`MOST_GENERATIONS`]; 0 omits sequencers.
    pub generations: u8,
    /// Whether fairness is eventual, so that a request may overtake waiters. If not, the order is strict.
    pub eventual: bool,
    /// The bug.
    pub bug: Option<Bug>,
}

/// Policy for deadlocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Policy {
    /// A waiter in a cycle is chosen as the victim.
    Detect,
    /// Only the oldest may wait.
    WaitDie,
    /// A waiter wounds younger owners.
    WoundWait,
}

/// The most owners that the model can have.
pub const MOST_OWNERS: usize = 4;
/// The most keys.
pub const MOST_KEYS: usize = 3;
/// The most generations.
pub const MOST_GENERATIONS: u8 = 14;

/// The variables: the table, the grants in flight, the owners' local state, and history.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct State {
    /// The table: the mode in which each owner holds each key, by [`place`].
    pub held: Map<Option<Mode>>,
    /// The table: the queue of each key.
    pub waiters: [Waiters; MOST_KEYS],
    /// The grant that is on its way to each owner.
    pub grant: Map<Option<Grant>>,
    /// The holdings that their owners know of, by [`place`].
    pub known: BitSet,
    /// The owners that have asked and wait for the answer.
    pub asking: BitSet,
    /// The owners that an older one has wounded.
    pub wounded: BitSet,
    /// The sequencer of each holding, by [`place`].
    pub sequencer: Map<Option<u8>>,
    /// The greatest sequencer of each key in each mode, by [`of_mode`]. A key's greatest entries are its current
    /// generation, and show the modes that were granted in it. Smaller entries are only history.
    pub last: Map<Option<u8>>,
    /// The generations that began when their key had no other holder, by [`of_generation`]: a history variable.
    pub fresh: BitSet,
}

/// Returns the index of a pair of owner and key.
pub const fn place(owner: usize, key: usize) -> usize {
    owner * MOST_KEYS + key
}

/// Returns the index of the greatest sequencer of a key in a mode.
pub const fn of_mode(key: usize, mode: Mode) -> usize {
    key * Mode::ALL.len() + mode as usize - 1
}

/// Returns the index of the flag that a key's generation was fresh.
pub const fn of_generation(key: usize, generation: u8) -> usize {
    key * 16 + generation as usize
}

guards! {
    LockTable, Never:
    /// The requesting owner knows of no pending request.
    NothingAsked = "nothing-asked",
    /// The requesting owner is not wounded.
    NotWounded = "not-wounded",
    /// An owner that asks for a new lock does not hold the key.
    NotHeld = "not-held",
    /// Under wait-die, an owner that must wait is older than every other holder or waiter of the key.
    OldEnough = "old-enough",
    /// The tried request need not wait.
    Grantable = "grantable",
    /// The upgraded lock is held.
    HeldToUpgrade = "held-to-upgrade",
    /// An upgrade is to a stronger mode.
    Stronger = "stronger",
    /// The downgraded lock is held.
    HeldToDowngrade = "held-to-downgrade",
    /// A downgrade is to a weaker mode.
    Weaker = "weaker",
    /// The downgraded lock is not being upgraded, and has no grant in flight.
    SettledToDowngrade = "settled-to-downgrade",
    /// The released lock is not being upgraded, and has no grant in flight.
    SettledToRelease = "settled-to-release",
    /// There is a grant to learn of.
    OnItsWay = "on-its-way",
    /// The request that times out has not been granted.
    StillWaiting = "still-waiting",
    /// The victim is the youngest on a cycle of waits.
    YoungestOnACycle = "youngest-on-a-cycle",
    /// The victim is waiting and wounded.
    WoundedWaiter = "wounded-waiter",
}

impl LockTable {
    #[inline]
    fn take(&self, s: &State, action: Action) -> Result<State, Guard> {
        let after = match action {
            Action::Request(o, k, mode) => self.request(s, o, k, mode).map(|after| self.join(after, o, k)),
            Action::Try(o, k, mode) => self.try_lock(s, o, k, mode),
            Action::Upgrade(o, k, mode) => self.upgrade(s, o, k, mode),
            Action::Downgrade(o, k, mode) => self.downgrade(s, o, k, mode),
            Action::Release(o, k) | Action::BlockedRelease(o, k) => self.release(s, o, k),
            Action::Learn(o) => self.learn(s, o),
            Action::Cancel(o) => Ok(self.cancel(s, o)),
            Action::TimeOut(o) => self.time_out(s, o),
            Action::Victim(o) => self.victim(s, o),
            Action::Die(o) => self.die(s, o),
            Action::Retry(o) => return Ok(self.retry(s, o)),
            Action::Expire(o) => return Ok(Self::expire(s, o)),
        }?;
        Ok(self.heal(&after))
    }
}

impl State {
    /// The mode in which the owner holds the key.
    #[inline]
    pub fn mode(&self, o: usize, k: usize) -> Option<Mode> {
        self.held.get(place(o, k))
    }

    /// The key that the owner waits for.
    #[inline]
    pub fn waits(&self, o: usize) -> Option<usize> {
        (0..MOST_KEYS).find(|&k| self.waiters[k].place_of(o).is_some())
    }

    /// Whether the owner neither waits for the key nor has a grant of it on its way.
    #[inline]
    pub fn is_settled(&self, o: usize, k: usize) -> bool {
        self.waiters[k].place_of(o).is_none() && self.grant.get(o).is_none_or(|grant| grant.key != k)
    }

    /// The present generation of the key.
    #[inline]
    pub fn generation(&self, k: usize) -> Option<u8> {
        Mode::ALL.iter().filter_map(|&mode| self.last.get(of_mode(k, mode))).max()
    }
}

impl LockTable {
    /// Returns whether the key has this many generations left, besides those that pending requests may need. A grant
    /// needs at most one, and an upgrade a second, since it may be cancelled. So the limit on generations restricts
    /// only new requests, and never the table's response to an earlier one.
    fn has_room(&self, s: &State, k: usize, generations: usize) -> bool {
        let upgraded = |o: &usize| s.grant.get(*o).is_some_and(|grant| grant.key == k && grant.before.is_some());
        let reserved = s.waiters[k].len() + Self::upgraders(s, k).count() + (0..self.owners).filter(upgraded).count();
        let used = s.generation(k).map_or(0, |present| usize::from(present) + 1);
        self.generations == 0 || used + reserved + generations <= self.generations.into()
    }
}

impl Model for LockTable {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, s: &State, actions: &mut Vec<Action>) {
        for k in 0..self.keys {
            let (once, twice) = (self.has_room(s, k, 1), self.has_room(s, k, 2));
            for o in 0..self.owners {
                actions.push(if s.asking.contains(o) { Action::BlockedRelease(o, k) } else { Action::Release(o, k) });
                if once {
                    let asks = [Action::Request, Action::Try, Action::Downgrade];
                    for ask in asks {
                        actions.extend(self.modes.iter().map(|&mode| ask(o, k, mode)));
                    }
                }
                if twice {
                    actions.extend(self.modes.iter().map(|&mode| Action::Upgrade(o, k, mode)));
                }
            }
        }
        for o in 0..self.owners {
            actions.extend([Action::Learn(o), Action::Cancel(o), Action::TimeOut(o)]);
            match self.policy {
                Policy::Detect => actions.push(Action::Victim(o)),
                Policy::WaitDie => {}
                Policy::WoundWait => actions.push(Action::Die(o)),
            }
        }
        if self.eventual {
            actions.extend((0..self.owners).flat_map(|o| [Action::Retry(o), Action::Expire(o)]));
        }
    }

    #[inline]
    fn next_state(&self, s: &State, action: Action) -> Option<State> {
        self.take(s, action).ok()
    }

    fn properties(&self) -> Vec<Property<Self>> {
        properties::of_states(self)
    }
}

/// Returns the model as a row of a registry.
pub fn row() -> ModelEntry {
    ModelEntry::of::<LockTable>()
}

//! The points at which the scheduler has a choice, and the ways in which it chooses.

use crate::schedule::{Choice, Schedule};
use fastrand::Rng;

/// A point that an execution has passed.
#[derive(Clone, Copy)]
pub(super) struct Step {
    pub thread: usize,
    /// Number of the point among those of its thread.
    pub number: u32,
    pub point: Point,
    /// The threads that could have run instead.
    pub ready: ThreadSet,
    /// The threads whose timed waits could have expired instead.
    pub timed: ThreadSet,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Point {
    /// The thread is about to make a call of the scenario.
    Call,
    /// The thread is about to make an access. `is_first` says that it is the first of its call.
    Before { access: Access, is_first: bool },
    /// The thread has made an access.
    After { access: Access, change: Change },
    /// A weak exchange is about to run, and may fail.
    WeakExchange,
    /// The thread is about to wait for the futex at this address, and may wake spuriously.
    Wait(usize),
    /// The thread has blocked or finished, so a switch is no preemption.
    Block,
    /// There is no choice, for example because the thread repeats itself in a spin loop.
    Silent,
}

/// An access to an atomic, a futex or a `Value`.
#[derive(Clone, Copy, PartialEq)]
pub(super) struct Access {
    pub address: usize,
    pub is_write: bool,
}

/// The effect of an access, as far as it hints at a lock.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Change {
    FromZero,
    ToZero,
    Other,
}

#[derive(Clone, Copy, Default, PartialEq)]
pub(super) struct ThreadSet(u64);

pub(super) enum Chooser {
    Follow(Schedule),
    /// Preempts a thread at one of this many accesses.
    Random {
        rng: Rng,
        odds: u32,
    },
}

impl Step {
    pub(super) fn allows(&self, choice: Choice) -> bool {
        match (self.point, choice) {
            (Point::WeakExchange | Point::Wait(_), Choice::Spurious) => true,
            (Point::WeakExchange | Point::Wait(_) | Point::Silent, _) | (_, Choice::Spurious) => false,
            (_, Choice::Run(thread)) => self.ready.contains(thread) || self.timed.contains(thread),
        }
    }
}

impl Chooser {
    /// Returns a choice that the step allows, or `None` for the default.
    pub(super) fn choose(&mut self, step: &Step) -> Option<Choice> {
        let choice = match self {
            Self::Follow(schedule) => {
                let mut decisions = schedule.decisions.iter();
                decisions.find(|decision| decision.thread == step.thread && decision.point == step.number)?.choice
            }
            Self::Random { rng, odds } => choose_at_random(step, rng, *odds)?,
        };
        step.allows(choice).then_some(choice)
    }
}

fn choose_at_random(step: &Step, rng: &mut Rng, odds: u32) -> Option<Choice> {
    let departs = match step.point {
        Point::Silent => false,
        Point::Block if !step.ready.is_empty() => rng.usize(..=step.ready.iter().count()) > 0,
        Point::Call => rng.u32(..CALL_ODDS) == 0,
        Point::Before { .. } | Point::Block => rng.u32(..odds) == 0,
        Point::After { .. } | Point::WeakExchange | Point::Wait(_) => rng.u32(..RARITY * odds) == 0,
    };
    if !departs {
        return None;
    }
    if step.allows(Choice::Spurious) {
        return Some(Choice::Spurious);
    }

    let expires = !step.timed.is_empty() && (step.ready.is_empty() || rng.u32(..RARITY) == 0);
    let threads: Vec<_> = if expires { step.timed } else { step.ready }.iter().collect();
    rng.choice(threads).map(Choice::Run)
}

impl ThreadSet {
    pub(super) const CAPACITY: usize = u64::BITS as usize;

    pub(super) fn with(self, thread: usize) -> Self {
        Self(self.0 | 1 << thread)
    }

    pub(super) fn without(self, thread: usize) -> Self {
        Self(self.0 & !(1 << thread))
    }

    pub(super) fn contains(self, thread: usize) -> bool {
        thread < Self::CAPACITY && self.0 >> thread & 1 == 1
    }

    pub(super) fn is_empty(self) -> bool {
        self.0 == 0
    }

    pub(super) fn iter(self) -> impl Iterator<Item = usize> {
        let end = Self::CAPACITY - self.0.leading_zeros() as usize;
        (0..end).filter(move |&thread| self.contains(thread))
    }

    /// Returns the next member in a round robin.
    pub(super) fn after(self, thread: usize) -> Option<usize> {
        self.iter().find(|&other| other > thread).or_else(|| self.iter().next())
    }
}

/// A random search switches threads before one of this many calls.
const CALL_ODDS: u32 = 3;
/// Expiries, spurious events and switches after an access are rarer than other preemptions by this factor.
const RARITY: u32 = 4;

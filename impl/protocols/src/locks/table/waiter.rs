//! A waiting request: its fate, and the thread or task to wake.

use super::bug::Bug;
use super::fairness::Fairness;
use super::owner::OwnerId;
use crate::planted::Planted;
use crate::sync::{AtomicBool, AtomicU8, AtomicU64, Deadline, Expiry, Mutex, Ordering, Parker, Patience};
use std::mem;
use std::panic::{self, AssertUnwindSafe};
use std::task::Waker;

/// A waiting request. One compare-and-swap decides its fate: that of a grant (under the key's latch), of a kill (from
/// any thread), or of its own withdrawal, whichever comes first.
#[derive(Debug)]
pub(super) struct Waiter {
    pub(super) owner: OwnerId,
    fate: AtomicU8,
    sequencer: AtomicU64,
    sleeper: Mutex<Option<Sleeper>>,
    /// Whether the waiter joined at the front. Only then is a long spin likely to end with a grant.
    is_next: bool,
    /// `None` in strict order.
    eventual: Option<Eventual>,
    planted: Planted<Bug>,
}

/// A waiter's state under eventual fairness.
#[derive(Debug)]
struct Eventual {
    /// The end of the time in which the waiter may be overtaken.
    due: Expiry,
    /// The retry flag: a copy of `Entry::woken` that the waiter can read without the latch.
    ///
    /// Relaxed accesses suffice. The latch orders all writes. The flag publishes no data, since a retry takes the
    /// latch. And it is set before the wakeup, so `unpark` or the mutex of the sleeper makes it visible.
    must_retry: AtomicBool,
}

/// The state of a waiting request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fate {
    /// The request is still waiting.
    Waiting,
    /// The key is granted, with this sequencer.
    Granted(u64),
    /// The request was withdrawn.
    Cancelled,
    /// The request was refused to break a deadlock.
    Victim,
    /// The request was refused because an older owner has wounded its owner.
    Wounded,
}

#[derive(Debug)]
pub(super) enum Sleeper {
    Thread(Parker),
    Task(Waker),
}

impl Waiter {
    pub(super) fn new(
        owner: OwnerId,
        sleeper: Option<Sleeper>,
        is_next: bool,
        fairness: Fairness,
        planted: Planted<Bug>,
    ) -> Self {
        let eventual = match fairness {
            Fairness::Strict => None,
            Fairness::Eventual(limit) => {
                Some(Eventual { due: Expiry::after(limit), must_retry: AtomicBool::new(false) })
            }
        };
        Self {
            owner,
            fate: AtomicU8::new(WAITING),
            sequencer: AtomicU64::new(0),
            sleeper: Mutex::new(sleeper),
            is_next,
            eventual,
            planted,
        }
    }

    /// Returns whether later requests must stay behind this waiter. Reads the clock.
    #[inline]
    pub(super) fn is_due(&self) -> bool {
        self.eventual.as_ref().is_none_or(|eventual| eventual.due.has_passed())
    }

    /// Returns whether the waiter was woken to take the key itself.
    pub(super) fn must_retry(&self) -> bool {
        self.eventual.as_ref().is_some_and(|eventual| eventual.must_retry.load(Ordering::Relaxed))
    }

    /// Sets or clears the retry flag. The caller holds the latch of the key.
    pub(super) fn set_must_retry(&self, must_retry: bool) {
        let eventual = self.eventual.as_ref().expect("waiters retry only with eventual fairness");
        eventual.must_retry.store(must_retry, Ordering::Relaxed);
    }

    /// Grants the request, and returns whether it was still waiting. This is a release operation: it publishes the
    /// previous holder's writes to the next.
    pub(super) fn grant(&self, sequencer: u64) -> bool {
        self.sequencer.store(sequencer, Ordering::Relaxed);
        mutate!(self, GrantIgnoresFate => { self.fate.store(GRANTED, Ordering::Release); return true });
        let mut success = Ordering::Release;
        mutate!(self, RelaxedGrant => success = Ordering::Relaxed);
        self.fate.compare_exchange(WAITING, GRANTED, success, Ordering::Relaxed).is_ok()
    }

    /// Ends the wait of a victim, and returns whether it was still waiting. This publishes no data.
    pub(super) fn kill(&self, fate: Fate) -> bool {
        let fate = if fate == Fate::Wounded { WOUNDED } else { VICTIM };
        self.fate.compare_exchange(WAITING, fate, Ordering::Relaxed, Ordering::Relaxed).is_ok()
    }

    /// Withdraws the request, and returns its fate. If it was granted, the previous holder's writes are visible.
    pub(super) fn withdraw(&self) -> Fate {
        let mut failure = Ordering::Acquire;
        mutate!(self, RelaxedWithdrawal => failure = Ordering::Relaxed);
        match self.fate.compare_exchange(WAITING, CANCELLED, Ordering::Relaxed, failure) {
            Ok(_) => Fate::Cancelled,
            Err(fate) => self.fate_of(fate),
        }
    }

    /// Returns the fate. If the request was granted, the previous holder's writes are visible.
    pub(super) fn look(&self) -> Fate {
        let mut ordering = Ordering::Acquire;
        mutate!(self, RelaxedLook => ordering = Ordering::Relaxed);
        self.fate_of(self.fate.load(ordering))
    }

    /// Returns the fate. If the request is still waiting, the waker will be woken once.
    pub(super) fn look_or_register(&self, waker: &Waker) -> Fate {
        let fate = self.look();
        if fate != Fate::Waiting {
            return fate;
        }
        // To clone or to drop a waker may run code that comes back here, so neither is done with the sleeper locked.
        let mut other = Some(Sleeper::Task(waker.clone()));
        {
            let mut sleeper = self.sleeper.lock();
            let mut is_registered = matches!(&*sleeper, Some(Sleeper::Task(known)) if known.will_wake(waker));
            mutate!(self, KeepsFirstWaker => is_registered = matches!(*sleeper, Some(Sleeper::Task(_))));
            if !is_registered {
                mem::swap(&mut *sleeper, &mut other);
            }
        }
        drop(other);
        mutate!(self, LooksBeforeRegistering => return fate);
        // Whoever decides the fate does so before it takes the sleeper. So either it finds this waker, or this finds
        // what it has decided.
        self.look()
    }

    /// Waits as a thread, with the parker that is its sleeper, until the fate is decided or the deadline has come.
    /// Calls `retry` whenever it is woken for that.
    pub(super) fn park(&self, parker: &Parker, deadline: Option<&Deadline>, retry: impl Fn()) -> Fate {
        let mut patience = Patience::new(deadline, self.is_next);
        while patience.pause() && self.look() == Fate::Waiting && !self.must_retry() {}
        loop {
            if self.must_retry() {
                retry();
            }
            let fate = self.look();
            if fate != Fate::Waiting {
                return fate;
            }
            match deadline {
                Some(deadline) if deadline.park(parker) => return self.look(),
                Some(_) => {}
                None => parker.park(),
            }
            mutate!(self, ParksOnce => return Fate::Granted(self.sequencer.load(Ordering::Relaxed)));
        }
    }

    /// Wakes the waiter, and returns whether it is a thread.
    pub(super) fn wake(&self) -> bool {
        // The sleeper is taken out first: to wake a task may run code that comes back here.
        let sleeper = self.sleeper.lock().take();
        sleeper.is_some_and(Sleeper::wake)
    }

    /// As [`Self::wake`], but a thread stays registered, because it may park again. A task registers with every poll.
    pub(super) fn wake_to_retry(&self) -> bool {
        let sleeper = match &mut *self.sleeper.lock() {
            Some(Sleeper::Thread(parker)) => Some(Sleeper::Thread(parker.clone())),
            task => task.take(),
        };
        sleeper.is_some_and(Sleeper::wake)
    }

    fn fate_of(&self, fate: u8) -> Fate {
        match fate {
            WAITING => Fate::Waiting,
            GRANTED => Fate::Granted(self.sequencer.load(Ordering::Relaxed)),
            VICTIM => Fate::Victim,
            WOUNDED => Fate::Wounded,
            _ => Fate::Cancelled,
        }
    }
}

impl Sleeper {
    /// Returns whether it is a thread. A waker's panic is caught, so that other waiters are still woken; the panic
    /// hook has reported it.
    fn wake(self) -> bool {
        let is_thread = matches!(self, Sleeper::Thread(_));
        match self {
            Sleeper::Thread(parker) => parker.unpark(),
            Sleeper::Task(waker) => drop(panic::catch_unwind(AssertUnwindSafe(|| waker.wake()))),
        }
        is_thread
    }
}

const WAITING: u8 = 0;
const GRANTED: u8 = 1;
const CANCELLED: u8 = 2;
const VICTIM: u8 = 3;
const WOUNDED: u8 = 4;

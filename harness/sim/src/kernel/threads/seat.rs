//! Passes the world between the main thread of a run and another thread.
//!
//! A channel cannot do that. It parks its thread, which may happen while the program parks the same thread.

use super::{LEAKED, Wait, polling};
use crate::kernel::guard::{self, Panic};
use crate::kernel::world::{self, World};
use proofmark_hooks::outside;
use std::cell::{Cell, OnceCell};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Condvar, Mutex, PoisonError};

/// The place at which a thread and the main thread meet.
#[derive(Default)]
pub(super) struct Seat {
    turn: Mutex<Option<Turn>>,
    changed: Condvar,
    /// It is set before the thread learns of that.
    is_released: AtomicBool,
}

enum Turn {
    Thread(Baton),
    /// The thread waits for this, or has ended.
    Main(Baton, Option<Wait>),
    /// The thread no longer belongs to the run.
    Released,
}

/// The state of a run that the running thread has.
struct Baton(Option<Box<World>>, Option<Panic>);

/// The seat of the current thread, which it leaves after all other destructors of thread-local values.
struct Taken(Arc<Seat>);

impl Seat {
    /// Makes the current thread, which has just started, a simulated one, and waits for its first turn.
    pub(super) fn take(self: Arc<Self>) {
        // Thread-local values are dropped in the reverse order of their first use.
        drop(Baton::take());
        guard::catch_on_this_thread();
        IS_SECONDARY.set(true);
        TAKEN.fetch_add(1, Ordering::Relaxed);
        self.await_turn();
        SEAT.with(|seat| _ = seat.set(Taken(self)));
        polling::watch_thread();
        crate::kernel::system::enter();
    }

    /// Lets its thread run. Returns the reason why that blocks, or `None` if it has ended.
    pub(super) fn run(&self) -> Option<Wait> {
        self.give(Turn::Thread(Baton::take()));
        let Turn::Main(baton, wait) = self.await_turn_of(true) else { unreachable!("it is the main thread's turn") };
        baton.install();
        wait
    }

    pub(super) fn release(&self) {
        self.is_released.store(true, Ordering::Release);
        self.give(Turn::Released);
    }

    pub(super) fn is_released(&self) -> bool {
        self.is_released.load(Ordering::Acquire)
    }

    fn await_turn(&self) {
        match self.await_turn_of(false) {
            Turn::Thread(baton) => baton.install(),
            _ => IS_RELEASED.set(true),
        }
    }

    fn give(&self, turn: Turn) {
        outside(|| {
            *self.turn.lock().unwrap_or_else(PoisonError::into_inner) = Some(turn);
            self.changed.notify_one();
        });
    }

    fn await_turn_of(&self, is_main: bool) -> Turn {
        outside(|| {
            let mut turn = self.turn.lock().unwrap_or_else(PoisonError::into_inner);
            loop {
                if let Some(turn) = turn.take_if(|turn| matches!(turn, Turn::Main(..)) == is_main) {
                    return turn;
                }
                turn = self.changed.wait(turn).unwrap_or_else(PoisonError::into_inner);
            }
        })
    }
}

impl Baton {
    fn take() -> Self {
        Self(world::replace(None), guard::replace_panic(None))
    }

    fn install(self) {
        world::replace(self.0);
        guard::replace_panic(self.1);
    }
}

impl Drop for Taken {
    fn drop(&mut self) {
        TAKEN.fetch_sub(1, Ordering::Relaxed);
        if IS_RELEASED.replace(true) {
            LEAKED.fetch_sub(1, Ordering::Relaxed);
        } else {
            self.0.give(Turn::Main(Baton::take(), None));
        }
    }
}

/// Returns the number of threads that the hosts of all runs have started, and that have not ended.
pub(super) fn count() -> usize {
    TAKEN.load(Ordering::Relaxed)
}

/// Returns whether a host has started the current thread.
pub(crate) fn is_secondary() -> bool {
    IS_SECONDARY.get()
}

/// Returns whether the current thread has outlived its process. It has no world, and runs when it likes.
pub(crate) fn is_released() -> bool {
    IS_RELEASED.get()
}

/// Gives the turn to the main thread, and waits for the next.
pub(super) fn pass(wait: Wait) {
    if let Some(seat) = current() {
        seat.give(Turn::Main(Baton::take(), Some(wait)));
        seat.await_turn();
    }
}

/// Returns the seat of the current thread, if a host has started it.
pub(super) fn current() -> Option<Arc<Seat>> {
    SEAT.try_with(|seat| seat.get().map(|taken| Arc::clone(&taken.0))).ok()?
}

pub(super) fn wait_for_ever() -> ! {
    let empty = Seat::default();
    loop {
        empty.await_turn_of(true);
    }
}

static TAKEN: AtomicUsize = AtomicUsize::new(0);

thread_local! {
    static SEAT: OnceCell<Taken> = const { OnceCell::new() };
    static IS_SECONDARY: Cell<bool> = const { Cell::new(false) };
    static IS_RELEASED: Cell<bool> = const { Cell::new(false) };
}

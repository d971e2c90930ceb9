//! Work stealing between the threads of a depth-first search.
//!
//! Stacks are private, so a step needs no synchronisation. A thread without work asks for some, and a busy one answers
//! with half of its stack (Acar, Charguéraud and Rainey, *Scheduling Parallel Programs by Work Stealing with Private
//! Deques*, 2013).

use crate::runtime::sync::{AtomicBool, Condvar, Mutex, MutexGuard};
use std::sync::PoisonError;
use std::sync::atomic::Ordering::Relaxed;

/// The place where threads wait for work. Each of them must take part in each round, on a thread of its own.
pub(super) struct Exchange<Stack> {
    threads: usize,
    state: Mutex<State<Stack>>,
    changed: Condvar,
    /// Whether more threads wait than stacks are offered. Written under the lock.
    is_wanted: AtomicBool,
    /// Whether the round is over. Written under the lock.
    is_over: AtomicBool,
}

struct State<Stack> {
    /// A stack that nobody has taken in a round remains for the next.
    offers: Vec<Stack>,
    /// Number of threads that have run out of work in this round, and have not got any.
    idle: usize,
}

impl<Stack> Exchange<Stack> {
    pub(super) fn new(threads: usize) -> Self {
        Self {
            threads,
            state: Mutex::new(State { offers: Vec::new(), idle: 0 }),
            changed: Condvar::new(),
            is_wanted: AtomicBool::new(false),
            is_over: AtomicBool::new(false),
        }
    }

    pub(super) fn begin_round(&mut self) {
        self.lock().idle = 0;
        self.is_wanted.store(false, Relaxed);
        self.is_over.store(false, Relaxed);
    }

    pub(super) fn end_round(&self) {
        let _state = self.lock();
        self.is_over.store(true, Relaxed);
        self.changed.notify_all();
    }

    pub(super) fn is_over(&self) -> bool {
        self.is_over.load(Relaxed)
    }

    pub(super) fn is_wanted(&self) -> bool {
        self.is_wanted.load(Relaxed)
    }

    /// Returns whether a stack is offered that nobody has taken.
    pub(super) fn has_offer(&self) -> bool {
        !self.lock().offers.is_empty()
    }

    pub(super) fn offer(&self, stack: Stack) {
        let mut state = self.lock();
        state.offers.push(stack);
        self.is_wanted.store(state.idle > state.offers.len(), Relaxed);
        self.changed.notify_one();
    }

    /// Waits for a stack. Returns `None` once the round is over, which it is if all threads wait.
    pub(super) fn steal(&self) -> Option<Stack> {
        let mut state = self.lock();
        state.idle += 1;
        loop {
            let stack = state.offers.pop();
            state.idle -= usize::from(stack.is_some());
            self.is_wanted.store(state.idle > state.offers.len(), Relaxed);
            if stack.is_some() || self.is_over() {
                return stack;
            }
            if state.idle == self.threads {
                drop(state);
                self.end_round();
                return None;
            }
            state = self.changed.wait(state).unwrap_or_else(PoisonError::into_inner);
        }
    }

    fn lock(&self) -> MutexGuard<'_, State<Stack>> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

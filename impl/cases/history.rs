//! The history of a test case: the calls of its threads and their results, in order.

use super::table::{Mode, Refused};
use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

/// A history of calls, in the order in which their invocations and responses happened.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct History {
    /// The invocations and responses.
    pub moments: Vec<Moment>,
}

/// An invocation or a response. Calls are numbered by their invocations, from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Moment {
    /// An owner calls.
    Invoked {
        /// The number of the call.
        call: usize,
        /// The caller. Owners are numbered by age, and the oldest is 0.
        owner: usize,
        /// The operation.
        operation: Operation,
    },
    /// A call ends.
    Responded {
        /// The number of the call.
        call: usize,
        /// The result.
        answer: Answer,
    },
}

/// An operation of an owner.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Operation {
    /// Locks a key.
    Acquire(u8, Mode),
    /// Locks a key if that is possible at once.
    TryAcquire(u8, Mode),
    /// Makes a lock stronger.
    Upgrade(u8, Mode),
    /// Makes a lock stronger if that is possible at once.
    TryUpgrade(u8, Mode),
    /// Makes a lock weaker.
    Downgrade(u8, Mode),
    /// Releases a key.
    Release(u8),
}

impl Operation {
    /// The key.
    pub(super) const fn key(self) -> u8 {
        match self {
            Operation::Acquire(key, _)
            | Operation::TryAcquire(key, _)
            | Operation::Upgrade(key, _)
            | Operation::TryUpgrade(key, _)
            | Operation::Downgrade(key, _)
            | Operation::Release(key) => key,
        }
    }

    /// The mode that is asked for.
    pub(super) const fn mode(self) -> Option<Mode> {
        match self {
            Operation::Acquire(_, mode)
            | Operation::TryAcquire(_, mode)
            | Operation::Upgrade(_, mode)
            | Operation::TryUpgrade(_, mode)
            | Operation::Downgrade(_, mode) => Some(mode),
            Operation::Release(_) => None,
        }
    }
}

/// The result of a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Answer {
    /// With what was asked for.
    Done,
    /// With a lock of this sequencer.
    Granted(u64),
    /// Without.
    Refused(Refused),
    /// The call was cancelled.
    Cancelled,
}

/// The public functions of the table that cases have called in this process.
static CALLED: Mutex<BTreeSet<&'static str>> = Mutex::new(BTreeSet::new());

/// Returns the public functions of the table that cases have called in this process.
pub fn called() -> BTreeSet<&'static str> {
    CALLED.lock().unwrap_or_else(PoisonError::into_inner).clone()
}

pub(super) fn has_called(function: &'static str) {
    CALLED.lock().unwrap_or_else(PoisonError::into_inner).insert(function);
}

/// Calls a public function of the table and records that, so that a function without a case is noticed.
macro_rules! call {
    ($type:ident::$function:ident($($argument:expr),* $(,)?)) => {{
        // Explorers do not see the standard library's atomics, so this adds no interleaving.
        static RECORDED: std::sync::atomic::AtomicBool = std::sync::atomic::AtomicBool::new(false);
        if !RECORDED.swap(true, std::sync::atomic::Ordering::Relaxed) {
            $crate::cases::history::has_called(concat!(stringify!($type), "::", stringify!($function)));
        }
        $type::$function($($argument),*)
    }};
}
pub(super) use call;

/// Records a history. Explorers run one thread at a time, so this needs none of their locks, and adds no interleaving.
#[derive(Debug, Default)]
pub struct Recorder(Mutex<(History, usize)>);

impl Recorder {
    pub(super) fn invoked(&self, owner: usize, operation: Operation) -> usize {
        let mut recorded = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let (history, calls) = &mut *recorded;
        let call = *calls;
        *calls += 1;
        history.moments.push(Moment::Invoked { call, owner, operation });
        call
    }

    pub(super) fn responded(&self, call: usize, answer: Answer) {
        let mut recorded = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        recorded.0.moments.push(Moment::Responded { call, answer });
    }

    /// Returns the history so far.
    pub fn history(&self) -> History {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).0.clone()
    }
}

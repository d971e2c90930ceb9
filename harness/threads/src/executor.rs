//! Runs the futures of a scenario's threads, and ends those that nobody is left to wake.
//!
//! An explorer cannot continue after a deadlock. So this executor notices by itself that all threads sleep or have
//! finished. Its bookkeeping is invisible to explorers: only a wakeup synchronises threads.

use crate::explorer::{Explorer, Signal, hide, visible};
use crate::test::Response;
use proofmark_base::lock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Wake, Waker};

pub(crate) struct Executor {
    explorer: &'static Explorer,
    threads: Mutex<Vec<Status>>,
    is_stuck: AtomicBool,
    has_woken: Arc<AtomicBool>,
    /// The wakers that the scheduler ignores. They are kept, so that no other atomic gets the address of one.
    ignored: Mutex<Vec<Arc<Task>>>,
}

enum Status {
    Running,
    Sleeping { task: Arc<Task>, seen: usize },
    Finished,
}

/// The waker of one call.
struct Task {
    signal: Box<dyn Signal>,
    /// Number of wakeups that have begun. The signal's count catches up with it.
    wakeups: Mutex<usize>,
    has_woken: Arc<AtomicBool>,
}

impl Executor {
    pub(crate) fn new(explorer: &'static Explorer, threads: usize) -> Self {
        let threads = Mutex::new((0..threads).map(|_| Status::Running).collect());
        Self {
            explorer,
            threads,
            is_stuck: AtomicBool::new(false),
            has_woken: Arc::default(),
            ignored: Mutex::default(),
        }
    }

    /// Polls after each wakeup. Returns `None` if no thread is left to wake this one.
    pub(crate) fn block_on(&self, thread: usize, poll: &mut dyn FnMut(&Waker) -> Option<String>) -> Option<String> {
        let task = Arc::new(Task {
            signal: self.explorer.runner.signal(),
            wakeups: Mutex::new(0),
            has_woken: Arc::clone(&self.has_woken),
        });
        if self.explorer.capabilities.sees_std {
            // The count of an `Arc` is two words before its content. If that changes, the search only takes longer.
            self.explorer.runner.ignore(Arc::as_ptr(&task).addr() - 2 * size_of::<usize>());
            lock(&self.ignored).push(Arc::clone(&task));
        }
        let waker = Waker::from(Arc::clone(&task));
        let mut seen = 0;
        loop {
            if let Some(response) = poll(&waker) {
                return Some(response);
            }
            self.set(thread, Status::Sleeping { task: Arc::clone(&task), seen });
            seen = task.signal.wait(seen);
            if self.is_stuck() {
                return None;
            }
            self.set(thread, Status::Running);
            if seen > MAX_WAKEUPS_WITHOUT_YIELD {
                self.explorer.runner.yield_now();
            }
        }
    }

    /// Polls a future outside the threads, for as long as it or a thread of the object wakes it. Returns `None` if it has
    /// to wait.
    pub(crate) fn poll_alone(&self, mut future: Response<'_>) -> Option<String> {
        let is_woken = Arc::new(Flag(AtomicBool::new(false)));
        let waker = Waker::from(Arc::clone(&is_woken));
        let mut response = None;
        for _ in 0..MAX_POLLS {
            response = visible(|| poll(&mut future, &waker));
            if response.is_some() {
                break;
            }
            while !self.explorer.runner.settle() {}
            if !is_woken.0.swap(false, Ordering::Relaxed) {
                break;
            }
        }
        visible(|| drop(future));
        response
    }

    pub(crate) fn finish(&self, thread: usize) {
        self.set(thread, Status::Finished);
    }

    /// Returns whether futures were left waiting.
    pub(crate) fn is_stuck(&self) -> bool {
        self.is_stuck.load(Ordering::SeqCst)
    }

    pub(crate) fn has_woken(&self) -> bool {
        self.has_woken.load(Ordering::Relaxed)
    }

    fn set(&self, thread: usize, status: Status) {
        lock(&self.threads)[thread] = status;
        // A thread of the object may still wake a sleeper.
        while !self.sleepers().is_empty() && !self.explorer.runner.settle() {}

        let sleepers = self.sleepers();
        if !sleepers.is_empty() && !self.is_stuck.swap(true, Ordering::SeqCst) {
            self.explorer.runner.stop_branching();
            for task in sleepers {
                task.wake();
            }
        }
    }

    /// Returns the wakers of the threads that have not finished, or none unless all of those sleep.
    fn sleepers(&self) -> Vec<Arc<Task>> {
        let mut sleepers = Vec::new();
        for status in &*lock(&self.threads) {
            match status {
                Status::Sleeping { task, seen } if *lock(&task.wakeups) == *seen => sleepers.push(Arc::clone(task)),
                Status::Finished => {}
                _ => return Vec::new(),
            }
        }
        sleepers
    }
}

impl Wake for Task {
    fn wake(self: Arc<Self>) {
        let _hidden = hide();
        self.has_woken.store(true, Ordering::Relaxed);
        *lock(&self.wakeups) += 1;
        self.signal.notify();
    }
}

/// The waker of a call outside the threads.
struct Flag(AtomicBool);

impl Wake for Flag {
    fn wake(self: Arc<Self>) {
        let _hidden = hide();
        self.0.store(true, Ordering::Relaxed);
    }
}

pub(crate) fn poll(future: &mut Response<'_>, waker: &Waker) -> Option<String> {
    match future.as_mut().poll(&mut Context::from_waker(waker)) {
        Poll::Ready(response) => Some(response),
        Poll::Pending => None,
    }
}

/// A future may spin by waking itself. A yield hides interleavings and stale reads, so the first wakeups have none.
const MAX_WAKEUPS_WITHOUT_YIELD: usize = 4;
/// Number of polls after which a future that wakes itself is taken to spin.
const MAX_POLLS: usize = 100;

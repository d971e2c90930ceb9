//! Threads, locks and atomics: the only file that knows the standard library's from loom's and shuttle's.
//!
//! The packages `impl/loom` and `impl/shuttle` compile this file and the lock table with the private cfg `threads`
//! set. There, time is an event: what would time out does so when a case says so.

pub(crate) use std::sync::atomic::Ordering;
pub(crate) use threads::{
    AtomicBool, AtomicU8, AtomicU32, AtomicU64, Deadline, Expiry, LeafMutex, Mutex, MutexGuard, Parker, Patience,
    millis, spin, step_aside,
};

/// A number that affects only timing. An update may be lost, and explorers do not see it.
pub(crate) type Hint = std::sync::atomic::AtomicU32;

#[cfg(not(threads))]
mod threads {
    pub(crate) use parking_lot::{Mutex, MutexGuard};
    pub(crate) use std::sync::atomic::{AtomicBool, AtomicU8, AtomicU32, AtomicU64};
    use std::thread::{self, Thread};
    use std::time::{Duration, Instant};

    /// A mutex that is taken only under a latch, and under which no other is taken.
    pub(crate) type LeafMutex<T> = Mutex<T>;

    /// Milliseconds since some moment: the clock that costs least, right to some of them.
    #[inline]
    pub(crate) fn millis() -> u32 {
        ((u128::from(coarsetime::Instant::now().as_ticks()) * 1_000) >> 32) as u32
    }

    /// A handle that parks and unparks a thread. `unpark` leaves a token, which `park` takes or waits for. Wakeups may
    /// be spurious.
    #[derive(Clone, Debug)]
    pub(crate) struct Parker(Thread);

    impl Parker {
        pub(crate) fn of_this_thread() -> Self {
            Self(thread::current())
        }

        /// Parks the thread that this is of, which is the one that runs.
        #[expect(clippy::unused_self, reason = "elsewhere the parker is what is waited on")]
        pub(crate) fn park(&self) {
            thread::park();
        }

        pub(crate) fn unpark(&self) {
            self.0.unpark();
        }
    }

    /// The deadline of a wait.
    #[derive(Clone, Debug)]
    pub(crate) struct Deadline(Option<Instant>);

    impl Deadline {
        /// Returns the deadline after a duration. It never passes if the clock cannot represent it.
        pub(crate) fn after(duration: Duration) -> Self {
            Self(Instant::now().checked_add(duration))
        }

        fn has_come(&self, now: Instant) -> bool {
            self.0.is_some_and(|moment| moment <= now)
        }

        /// Parks the thread until it is unparked or the deadline passes. Returns whether the deadline has passed.
        pub(crate) fn park(&self, parker: &Parker) -> bool {
            let Some(moment) = self.0 else {
                parker.park();
                return false;
            };
            let left = moment.saturating_duration_since(Instant::now());
            thread::park_timeout(left);
            left.is_zero()
        }
    }

    /// The end of a period that other threads test and none sleeps for.
    #[derive(Debug)]
    pub(crate) struct Expiry(Deadline);

    impl Expiry {
        pub(crate) fn after(duration: Duration) -> Self {
            Self(Deadline::after(duration))
        }

        #[inline]
        pub(crate) fn has_passed(&self) -> bool {
            self.0.has_come(Instant::now())
        }
    }

    /// The spinning of a waiter before it parks. The first of a queue spins about as long as parking and unparking
    /// take, which costs at most twice the optimum (Karlin, Li, Manasse and Owicki, SOSP 1991). Others spin briefly.
    ///
    /// A waiter never yields. On a busy machine it would lose a time slice, which `unpark` cannot cut short, and the
    /// whole queue would wait for it.
    #[derive(Debug)]
    pub(crate) struct Patience<'a> {
        looks: u32,
        is_next: bool,
        ends: Option<Instant>,
        deadline: Option<&'a Deadline>,
    }

    impl<'a> Patience<'a> {
        pub(crate) fn new(deadline: Option<&'a Deadline>, is_next: bool) -> Self {
            Self { looks: 0, is_next, ends: None, deadline }
        }

        /// Spins until the next look. Returns false when it is time to park.
        pub(crate) fn pause(&mut self) -> bool {
            spin(self.looks.min(POLL_EXPONENT));
            if self.looks < BRIEF_LOOKS {
                self.looks += 1;
                return true;
            }
            let now = Instant::now();
            let ends = *self.ends.get_or_insert(now + PATIENCE);
            self.is_next && now < ends && !self.deadline.is_some_and(|deadline| deadline.has_come(now))
        }
    }

    /// Spins for 2 to the power of `exponent` pause instructions, up to a limit.
    #[inline]
    pub(crate) fn spin(exponent: u32) {
        for _ in 0..1 << exponent.min(MOST_EXPONENT) {
            std::hint::spin_loop();
        }
    }

    /// Yields the processor up to `yields` times. Stops early once other threads have had it for long enough.
    #[cold]
    pub(crate) fn step_aside(yields: u32) {
        let began = Instant::now();
        for _ in 0..yields {
            thread::yield_now();
            if began.elapsed() > LONG_ENOUGH {
                break;
            }
        }
    }

    /// Number of looks that every waiter takes before it parks.
    const BRIEF_LOOKS: u32 = 8;
    /// A waiter polls only its own memory, so it can look often.
    const POLL_EXPONENT: u32 = 3;
    const MOST_EXPONENT: u32 = 9;
    const PATIENCE: Duration = Duration::from_micros(20);
    const LONG_ENOUGH: Duration = Duration::from_micros(200);
}

#[cfg(threads)]
mod threads {
    #[cfg(threads = "loom")]
    use loom as explorer;
    #[cfg(threads = "shuttle")]
    use shuttle as explorer;

    pub(crate) use explorer::sync::MutexGuard;
    pub(crate) use explorer::sync::atomic::{AtomicBool, AtomicU8, AtomicU32, AtomicU64};
    use std::sync::Arc;
    use std::time::Duration;

    /// A mutex that is never poisoned, as outside.
    #[derive(Debug, Default)]
    pub(crate) struct Mutex<T>(explorer::sync::Mutex<T>);

    impl<T> Mutex<T> {
        pub(crate) fn new(value: T) -> Self {
            Self(explorer::sync::Mutex::new(value))
        }

        pub(crate) fn lock(&self) -> MutexGuard<'_, T> {
            self.0.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
        }
    }

    /// A mutex that is taken only under a latch, and under which no other is taken. Explorers do not see it, which
    /// spares them many equivalent interleavings. A case in which its order matters has one shard, whose latch they see.
    #[derive(Debug, Default)]
    pub(crate) struct LeafMutex<T>(std::sync::Mutex<T>);

    impl<T> LeafMutex<T> {
        pub(crate) fn lock(&self) -> std::sync::MutexGuard<'_, T> {
            self.0.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
        }
    }

    /// A handle that parks and unparks a thread. Loom's `unpark` would also wake a thread from a mutex or a join, so
    /// this uses a notification. Like the standard library's `park`, it has spurious wakeups.
    #[cfg(threads = "loom")]
    #[derive(Clone, Debug)]
    pub(crate) struct Parker(Arc<loom::sync::Notify>);

    #[cfg(threads = "loom")]
    impl Parker {
        pub(crate) fn of_this_thread() -> Self {
            Self(Arc::new(loom::sync::Notify::new()))
        }

        pub(crate) fn park(&self) {
            self.0.wait();
        }

        pub(crate) fn unpark(&self) {
            self.0.notify();
        }
    }

    /// A handle that parks and unparks a thread.
    #[cfg(threads = "shuttle")]
    #[derive(Clone, Debug)]
    pub(crate) struct Parker(explorer::thread::Thread);

    #[cfg(threads = "shuttle")]
    impl Parker {
        pub(crate) fn of_this_thread() -> Self {
            Self(explorer::thread::current())
        }

        #[expect(clippy::unused_self, reason = "in loom the parker is what is waited on")]
        pub(crate) fn park(&self) {
            explorer::thread::park();
        }

        pub(crate) fn unpark(&self) {
            self.0.unpark();
        }
    }

    /// The deadline of a wait. It passes when the test case triggers it.
    #[derive(Clone, Debug)]
    pub(crate) struct Deadline(Arc<Alarm>);

    /// The trigger with which a test case makes a deadline pass.
    #[derive(Debug)]
    pub(crate) struct Alarm {
        rung: AtomicBool,
        waiting: Mutex<Option<Parker>>,
    }

    impl Deadline {
        /// A moment that never comes by itself; or one that has come, if there is no time.
        pub(crate) fn after(duration: Duration) -> Self {
            Self(Arc::new(Alarm { rung: AtomicBool::new(duration.is_zero()), waiting: Mutex::new(None) }))
        }

        /// Returns the trigger that makes this deadline pass.
        pub(crate) fn alarm(&self) -> Arc<Alarm> {
            Arc::clone(&self.0)
        }

        /// Parks the thread until it is unparked or the deadline passes. Returns whether the deadline has passed.
        pub(crate) fn park(&self, parker: &Parker) -> bool {
            *self.0.waiting.lock() = Some(parker.clone());
            if !self.has_come() {
                parker.park();
            }
            self.has_come()
        }

        fn has_come(&self) -> bool {
            self.0.rung.load(std::sync::atomic::Ordering::Acquire)
        }
    }

    impl Alarm {
        /// The moment comes.
        pub(crate) fn ring(&self) {
            self.rung.store(true, std::sync::atomic::Ordering::Release);
            let waiting = self.waiting.lock().take();
            if let Some(parker) = waiting {
                parker.unpark();
            }
        }
    }

    /// The end of a period. Each test of it takes one nanosecond, so that a case can count how often a waiter is
    /// overtaken. It is tested under a latch, so explorers need not see this mutex.
    #[derive(Debug)]
    pub(crate) struct Expiry(std::sync::Mutex<Duration>);

    impl Expiry {
        pub(crate) fn after(duration: Duration) -> Self {
            Self(std::sync::Mutex::new(duration))
        }

        pub(crate) fn has_passed(&self) -> bool {
            let mut left = self.0.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
            let has_passed = left.is_zero();
            *left = left.saturating_sub(Duration::from_nanos(1));
            has_passed
        }
    }

    /// No time goes by.
    pub(crate) fn millis() -> u32 {
        0
    }

    /// To look twice would be to explore the same twice.
    #[derive(Debug)]
    pub(crate) struct Patience;

    impl Patience {
        pub(crate) fn new(_: Option<&Deadline>, _: bool) -> Self {
            Self
        }

        #[expect(clippy::unused_self, reason = "outside, it ends")]
        pub(crate) fn pause(&mut self) -> bool {
            false
        }
    }

    pub(crate) fn spin(_: u32) {}

    pub(crate) fn step_aside(_: u32) {}
}

//! The constructors of [`Threads`], which select the explorer.

use super::Threads;
use crate::explorer::{self, Explorer};
use crate::test::Test;
use proofmark_base::Reminder;
use std::marker::PhantomData;
use std::sync::Arc;

/// # The explorer
impl<T: 'static> Threads<T> {
    /// Tests unchanged code, with all its dependencies, on threads that take turns. Small scenarios are searched
    /// systematically, and larger ones at random. There is no weak memory.
    ///
    /// ```no_run
    /// # use proofmark_threads::Threads;
    /// Threads::scheduled(|| std::sync::Mutex::new(Vec::new()))
    ///     .operation("push", |stack, call| stack.lock().unwrap().push(call.value()))
    ///     .operation("pop", |stack, _| stack.lock().unwrap().pop())
    ///     .assert_ok();
    /// ```
    ///
    /// The scheduler needs Linux with glibc, a C compiler and an instrumented build. In any other build, the test
    /// *cannot run*, and prints the path of the folder `instrument`, which has the settings. Copy that folder into your
    /// folder `.cargo`, add this alias to `.cargo/config.toml`, and run `cargo test-threads` in the root of your
    /// workspace:
    ///
    /// ```toml
    /// [alias]
    /// test-threads = ["test", "--target-dir", "target/threads", "--config", ".cargo/instrument/config.toml"]
    /// ```
    ///
    /// Do not set `RUSTFLAGS`, which replaces the flags of that file. To keep these tests out of a plain `cargo test`,
    /// mark them with `#[ignore]`, and run `cargo test-threads -- --include-ignored`.
    #[cfg(feature = "scheduler")]
    pub fn scheduled(create: impl Fn() -> T + Send + Sync + 'static) -> Self {
        Self::new(&explorer::SCHEDULER, create)
    }

    /// Tests an object that is built from the types of loom 0.7, in all interleavings up to a number of
    /// [`preemptions`](Self::preemptions). Each interleaving calls `create`.
    #[cfg(feature = "loom")]
    pub fn loom(create: impl Fn() -> T + Send + Sync + 'static) -> Self {
        Self::new(&explorer::LOOM, create)
    }

    /// Tests an object that is built from the types of shuttle 0.9, in random interleavings.
    #[cfg(feature = "shuttle")]
    pub fn shuttle(create: impl Fn() -> T + Send + Sync + 'static) -> Self {
        Self::new(&explorer::SHUTTLE, create)
    }

    /// Tests any object on real threads, in the interleavings that happen to occur.
    pub fn real(create: impl Fn() -> T + Send + Sync + 'static) -> Self {
        Self::new(&explorer::REAL, create)
    }

    fn new(explorer: &'static Explorer, create: impl Fn() -> T + Send + Sync + 'static) -> Self {
        let test = Test::new(explorer, Box::new(move || Box::new(Arc::new(create()))), explorer::probe::<T>);
        Self { test, reminder: Reminder::new("this `Threads`"), types: PhantomData }
    }
}

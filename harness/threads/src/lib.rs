//! Checks an object that threads share for linearizability, data races, lost wakeups and leaks.
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! Name the object's operations, and [`Threads`] calls them from several threads in all small *scenarios*. No
//! specification is needed: the same object on one thread defines the right results. This counter releases its lock
//! between its read and its write:
//!
//! ```
//! # mod proofmark_testing { pub mod threads { pub use proofmark_threads::*; } }
//! use loom::sync::Mutex;
//! use proofmark_testing::threads::Threads;
//!
//! # let test = || {
//! Threads::loom(|| Mutex::new(0))
//!     .operation("increment", |counter, _| {
//!         let next = *counter.lock().unwrap() + 1;
//!         *counter.lock().unwrap() = next;
//!         next
//!     })
//! #   .max_calls(2)
//!     .assert_ok();
//! # };
//! # let report = std::panic::catch_unwind(test).unwrap_err().downcast::<String>().unwrap();
//! # assert!(report.contains("is not linearizable"), "{report}");
//! ```
//!
//! The test fails with `is not linearizable`, and shows two threads that both get 1.
//!
//! # Explorers
//! The constructor selects the *explorer*, which chooses the interleavings. The rest of a test is the same for all
//! four.
//!
//! | Constructor | Feature | The object uses | Interleavings |
//! | --- | --- | --- | --- |
//! | `Threads::scheduled` | `scheduler` | any Rust code, unchanged | systematic in small scenarios and random in larger ones |
//! | `Threads::loom` | `loom` | the types of loom 0.7 | all up to a number of preemptions, with weak memory |
//! | `Threads::shuttle` | `shuttle` | the types of shuttle 0.9 | a random sample |
//! | `Threads::real` | `threads` | anything | a sample that differs each time, and misses rare ones |
//!
//! Start with the scheduler, and add loom if the code chooses its own memory orderings. For loom or shuttle, also add
//! that crate to your dependencies.
//!
//! # Writing a test
//! - Pass [`Call::value`] through the object. That [`Value`] detects data races, leaks and double drops.
//! - Return only what callers may rely on, and `()` where nothing is promised.
//! - Choose sizes that two or three calls reach, or fill the object in its constructor.
//! - Use [`role`](Threads::role) if threads have different handles, such as the ends of a channel. An operation that
//!   waits is [`blocking`](Threads::blocking) or a [`future`](Threads::future).
//! - A test fails if its scenarios leave a *gap*, such as an operation that never succeeds. Close the gap, or
//!   [`accept`](Threads::accept) it.
//! - Scenarios run in child processes, which repeat the test up to `assert_ok`. Keep the code before it quick and
//!   repeatable.
//!
//! # Limits
//! - Each call must take effect at one point. Split a rendezvous into an operation that registers and one that waits.
//! - Twice as many operations give about 16 times as many scenarios, so several small tests are faster than a large
//!   one.
//! - loom and shuttle switch threads only at their own types. Only loom has weak memory, and it treats `SeqCst`
//!   accesses as `AcqRel`, which can raise false alarms.

#![forbid(unsafe_code)]

mod builder;
mod child;
mod coverage;
mod diagnosis;
mod execution;
mod executor;
mod explorer;
mod findings;
mod gaps;
mod generate;
mod isolate;
mod judge;
mod launch;
mod output;
mod page;
mod pin;
mod protocol;
mod report;
mod scenario;
mod schedule;
mod search;
mod self_test;
mod shrinking;
mod specification;
mod test;
mod timeline;
mod value;

pub use builder::Threads;
pub use coverage::Coverage;
pub use proofmark_base::linearizability::Sequential;
pub use value::{Call, Value};

/// The items that only proofmark's own crates use.
#[doc(hidden)]
pub mod internal {
    pub use crate::gaps::KINDS;
}

// Explorers do not see the mutexes of the standard library. They run all their threads on one real thread, so a mutex that
// threads share must not be held where they can switch.
use proofmark_base::lock;

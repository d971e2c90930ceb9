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
//!
//! # Source
//! Each module imports only from those above it, which a test enforces.
//!
//! | Module | Content |
//! | --- | --- |
//! | `gaps` | the kinds of gaps |
//! | `schedule` | the decisions that repeat an interleaving |
//! | `output` | the output of one execution |
//! | `timeline` | an execution as a table |
//! | `failure` | a scenario that has not passed |
//! | `explorer` | the four ways to run threads, and their options |
//! | `value` | the arguments that detect races and leaks |
//! | `diagnosis` | the meaning of a panic |
//! | `test` | a test without its types |
//! | `scenario` | the calls before, in and after the threads |
//! | `generate` | all small scenarios, and random ones |
//! | `executor` | the futures of an execution |
//! | `execution` | one run of a scenario, and its history |
//! | `rows` | the timeline of such a run |
//! | `protocol` | the messages between a test and its child processes |
//! | `isolate` | all interleavings of a scenario, on a thread that can be abandoned |
//! | `specification` | the right results |
//! | `judge` | the linearizability of a history |
//! | `self_test` | the test of an explorer |
//! | `coverage` | the counts and the gaps of a search |
//! | `child` | the child process |
//! | `launch` | its start and its end |
//! | `shrinking` | a smaller scenario with the same failure |
//! | `findings` | the distinct failures of a search |
//! | `pin` | the saved failures |
//! | `page` | the page of a failure |
//! | `report` | its text and its files |
//! | `search` | the test's own process |
//! | `builder` | the user's interface |
//! | `tests` | the tests that forge values |

#![forbid(unsafe_code)]

mod builder;
mod child;
mod coverage;
mod diagnosis;
mod execution;
mod executor;
mod explorer;
mod failure;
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
mod rows;
mod scenario;
mod schedule;
mod search;
mod self_test;
mod shrinking;
mod specification;
mod test;
#[cfg(all(test, feature = "shuttle"))]
mod tests;
mod timeline;
mod value;

pub use builder::Threads;
pub use proofmark_base::linearizability::Sequential;
pub use protocol::Coverage;
pub use value::{Call, Value};

/// The items that only proofmark's own crates use.
#[doc(hidden)]
pub mod internal {
    pub use crate::gaps::KINDS;
}

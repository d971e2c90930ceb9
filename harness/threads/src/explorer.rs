//! The interface to our scheduler, loom, shuttle and real threads.
//!
//! Each of them is a static [`Explorer`]. Only the constructors of `Threads` name one. All other code asks for a
//! capability, or uses one of these parts:
//!
//! | Part | Job |
//! | --- | --- |
//! | [`Capabilities`] | says what the explorer can do |
//! | [`Runner`] | runs the threads, and chooses their interleavings |
//! | [`Tracer`] | tells what has happened in an execution |
//! | [`SelfTest`] | shows that the explorer works in this build |
//!
//! Explorers do not see the mutexes of the standard library in our own code. Some run all their threads on one real
//! thread, so a mutex that threads share must not be held where they can switch.

/// Defines `Counter`, a [`Signal`] that is made of the `Mutex` and the `Condvar` in scope.
macro_rules! define_counter {
    () => {
        #[derive(Default)]
        struct Counter {
            count: Mutex<usize>,
            changed: Condvar,
        }

        impl Signal for Counter {
            fn notify(&self) {
                *self.count.lock().expect("no holder panics") += 1;
                self.changed.notify_one();
            }

            fn wait(&self, seen: usize) -> usize {
                let mut count = self.count.lock().expect("no holder panics");
                while *count == seen {
                    count = self.changed.wait(count).expect("no holder panics");
                }
                *count
            }
        }
    };
}

mod capabilities;
#[cfg(any(feature = "loom", feature = "scheduler"))]
mod frames;
#[cfg(feature = "loom")]
mod loom;
#[cfg(feature = "loom")]
mod loom_log;
mod options;
mod real;
mod runner;
#[cfg(feature = "scheduler")]
mod scheduler;
mod self_test;
#[cfg(feature = "shuttle")]
mod shuttle;
mod tracer;
pub(crate) mod worker;

#[cfg(feature = "loom")]
pub(crate) use self::loom::LOOM;
#[cfg(feature = "shuttle")]
pub(crate) use self::shuttle::SHUTTLE;
pub(crate) use capabilities::{Capabilities, RaceCheck, Strategy};
pub(crate) use options::Options;
#[cfg(all(test, feature = "shuttle"))]
pub(crate) use real::PAUSE;
pub(crate) use real::REAL;
pub(crate) use runner::{Body, Cell, Clock, Extent, Plan, Purpose, Runner, STACK_BYTES, Search, Signal, Task};
#[cfg(feature = "scheduler")]
pub(crate) use scheduler::SCHEDULER;
pub(crate) use self_test::{Probe, Sample, SelfTest, probe};
pub(crate) use tracer::{Trace, Tracer};

/// A way to run threads.
pub(crate) struct Explorer {
    /// Words such as "under loom". They differ between the explorers.
    pub place: &'static str,
    /// The advice for an object in whose calls threads never switch.
    pub remedy: &'static str,
    /// The alias of Cargo that runs its tests, if they need a build of their own.
    pub alias: Option<&'static str>,
    /// The note that explains the names in its traces.
    pub legend: Option<&'static str>,
    pub capabilities: Capabilities,
    pub runner: &'static dyn Runner,
    pub tracer: &'static dyn Tracer,
    /// `None` if it relies on nothing that another version of a library or of Rust may change.
    pub self_test: Option<&'static dyn SelfTest>,
}

/// Runs code of the object. Our scheduler sees nothing else.
pub(crate) fn visible<R>(code: impl FnOnce() -> R) -> R {
    #[cfg(feature = "scheduler")]
    let _visible = proofmark_hooks::set_visible(true);
    code()
}

/// Hides our own code that the object calls, until the result is dropped.
pub(crate) fn hide() -> Hidden {
    Hidden {
        #[cfg(feature = "scheduler")]
        _restore: proofmark_hooks::set_visible(false),
    }
}

pub(crate) struct Hidden {
    #[cfg(feature = "scheduler")]
    _restore: proofmark_hooks::Visibility,
}

//! The part of an explorer that shows that it works in this build. The module `crate::self_test` runs it.

use crate::explorer::Options;
use crate::failure::Kind;
use std::hint::black_box;
use std::ops::Range;
use std::sync::atomic::{AtomicU32, Ordering};

pub(crate) trait SelfTest: Sync {
    fn samples(&self) -> &'static [Sample];

    /// Returns the advice for a sample that has another result.
    fn remedy(&self) -> &'static str {
        "Update proofmark, or select loom 0.7.3 or shuttle 0.9.12 with `cargo update --precise`."
    }

    /// Returns the functions of this program whose weak exchanges the explorer might be able to fail.
    fn find_weak_exchanges(&self) -> Vec<Range<isize>> {
        Vec::new()
    }

    /// Returns whether weak exchanges can fail, or the reason why this build cannot be explored.
    fn test_instrumentation(&self, _options: &Options, _probe: Probe) -> Result<bool, String> {
        Ok(false)
    }

    /// Returns false if the explorer relies on a log that lacks the steps of a known program.
    fn can_trace(&self, _options: &Options) -> bool {
        true
    }
}

/// A small program whose result is known.
pub(crate) struct Sample {
    pub name: &'static str,
    pub failure: Option<Kind>,
    pub body: fn(),
}

/// Makes a weak exchange that would succeed, and returns whether it has failed without an effect. With the user's type
/// as its parameter, it is compiled like the user's code.
pub(crate) fn probe<T>() -> bool {
    black_box(size_of::<T>());
    let atomic = AtomicU32::new(1);
    let result = black_box(&atomic).compare_exchange_weak(1, 2, Ordering::SeqCst, Ordering::SeqCst);
    result == Err(1) && atomic.into_inner() == 1
}

pub(crate) type Probe = fn() -> bool;

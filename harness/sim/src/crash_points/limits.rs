//! Ends a search at its limits of time and memory.

use super::search::{Search, Stop};
use proofmark_check::memory;
use proofmark_check::text::bytes;
use std::time::Instant;

impl Search<'_> {
    /// Fails if the search has reached its deadline.
    pub(super) fn check_deadline(&self) -> Result<(), Stop> {
        if self.deadline.is_some_and(|deadline| Instant::now() >= deadline) { Err(Stop::Timeout) } else { Ok(()) }
    }

    /// Returns the size to which the process may grow now, and fails if it is larger.
    pub(super) fn check_memory(&self) -> Result<u64, Stop> {
        let Some(limit) = &self.memory_limit else { return Ok(u64::MAX) };
        let resident = memory::resident();
        let limit = limit.current(resident);
        if resident > limit { Err(out_of_memory(limit)) } else { Ok(limit) }
    }
}

pub(super) fn out_of_memory(limit: u64) -> Stop {
    Stop::Incomplete(format!("the process grew beyond {} while faults were tried\n{ADVICE}", bytes(limit)))
}

const ADVICE: &str = "Each run keeps all versions of its files. Write less data, or set fewer `threads` or \
                      `walk_steps`. If the code leaks nothing, raise `max_memory`.";

//! The system's limits, and the defaults for the threads and the memory of a tool that follow from them.

use std::num::NonZero;
use std::thread;

/// The system's limits on the memory of this process, in bytes. Only Linux reports them.
#[cfg(feature = "memory")]
#[derive(Clone, Copy, Debug, Default)]
pub struct MemoryLimits {
    /// The memory that the machine and the control groups have left. Page cache is available.
    pub available: Option<u64>,
    /// The limit of `ulimit -v`. An allocation beyond it aborts the process.
    pub address_space: Option<u64>,
    /// The limit of `ulimit -d`, with the same effect.
    pub data: Option<u64>,
}

#[cfg(feature = "memory")]
impl MemoryLimits {
    /// Returns the present limits.
    #[cfg(target_os = "linux")]
    pub fn read() -> Self {
        use procfs::process::{Limit, LimitValue, Process};
        use procfs::{Current, Meminfo};

        let in_machine = Meminfo::current().ok().and_then(|machine| machine.mem_available);
        let available = in_machine.into_iter().chain(proofmark_input::cgroups::available_memory()).min();
        let Ok(limits) = Process::myself().and_then(|process| process.limits()) else {
            return Self { available, ..Self::default() };
        };
        let bytes = |limit: Limit| match limit.soft_limit {
            LimitValue::Value(bytes) => Some(bytes),
            LimitValue::Unlimited => None,
        };
        Self { available, address_space: bytes(limits.max_address_space), data: bytes(limits.max_data_size) }
    }

    /// Returns no limits.
    #[cfg(not(target_os = "linux"))]
    pub fn read() -> Self {
        Self::default()
    }
}

/// Returns the number of threads that use all processors.
pub fn processors() -> usize {
    thread::available_parallelism().map_or(1, NonZero::get)
}

/// Returns the part of so many bytes that a tool may use, so that it ends as *incomplete* before the kernel kills it.
pub fn safe_share_of(bytes: u64) -> u64 {
    bytes / 100 * SAFE_PERCENT
}

/// The percentage that [`safe_share_of`] returns.
pub const SAFE_PERCENT: u64 = 80;

//! Notices that the test program is running out of memory, so that a run can end before the system ends the program.
//!
//! All runs and tests share the program's memory. So the limit is that of the whole program, as in the checker.

use proofmark_base::limits::{MemoryLimits, safe_share_of};
use proofmark_hooks::outside;
use std::fs::File;
use std::io::Read;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{LazyLock, OnceLock};
use std::thread;
use std::time::{Duration, Instant};

/// The bytes that the program may use. Each is a share of what the system allows, or `u64::MAX` if that is unknown.
#[derive(Clone, Copy)]
pub(crate) struct Limits {
    pub(crate) resident: u64,
    /// The limit on its address space, which `ulimit -v` sets.
    mapped: u64,
}

/// Compares the size of the program with its limits during one run.
pub(crate) struct Gauge {
    limits: Limits,
    start: Instant,
    /// The real time since the start at which the next measurement is due, in microseconds.
    due: AtomicU64,
    /// The resident size when it was first found too large.
    exceeded_at: OnceLock<u64>,
}

/// The size of the program, in bytes.
#[derive(Clone, Copy)]
pub(super) struct Usage {
    pub(super) resident: u64,
    mapped: u64,
}

impl Limits {
    /// Returns the limits as of the first call. The caller must not belong to a run.
    pub(crate) fn get() -> Self {
        static LIMITS: LazyLock<Limits> = LazyLock::new(|| {
            let share = |bytes: Option<u64>| bytes.map_or(u64::MAX, safe_share_of);
            let MemoryLimits { available, address_space, .. } = MemoryLimits::read();
            let attainable = available.zip(Usage::read()).map(|(available, usage)| available + usage.resident);
            Limits { resident: share(attainable), mapped: share(address_space) }
        });
        *LIMITS
    }

    fn are_exceeded(self, usage: Usage) -> bool {
        // The allocator reserves addresses for each thread while there are any, so those alone prove nothing.
        usage.resident > self.resident || usage.mapped > self.mapped && usage.resident > self.mapped / MIN_TOUCHED_SHARE
    }
}

impl Gauge {
    pub(crate) fn new(limits: Limits) -> Self {
        Self { limits, start: Instant::now(), due: AtomicU64::new(0), exceeded_at: OnceLock::new() }
    }

    /// Returns whether a measurement is due, and shows that the program is too large. The run must then end.
    ///
    /// A host that loops within one millisecond cannot be ended. So if the program keeps growing, this never returns,
    /// and the watcher abandons the run.
    pub(super) fn is_exceeded(&self) -> bool {
        outside(|| {
            let now = self.start.elapsed().as_micros() as u64;
            if now < self.due.load(Ordering::Relaxed) {
                return false;
            }
            self.due.store(now + INTERVAL_MICROS, Ordering::Relaxed);
            let Some(usage) = Usage::read().filter(|&usage| self.limits.are_exceeded(usage)) else { return false };

            let growth = usage.resident.saturating_sub(*self.exceeded_at.get_or_init(|| usage.resident));
            if growth > self.limits.resident.min(self.limits.mapped) / MAX_FURTHER_SHARE {
                loop {
                    thread::sleep(Duration::from_hours(1));
                }
            }
            true
        })
    }
}

impl Usage {
    /// Returns the present size, if the system reports it. It does not allocate, since its caller may be an allocator.
    pub(super) fn read() -> Option<Self> {
        let mut buffer = [0; 4_096];
        let length = File::open("/proc/self/status").ok()?.read(&mut buffer).ok()?;
        let bytes = |key: &[u8]| {
            let line = buffer[..length].split(|&byte| byte == b'\n').find_map(|line| line.strip_prefix(key))?;
            let kibibytes: u64 = str::from_utf8(line).ok()?.split_whitespace().next()?.parse().ok()?;
            Some(kibibytes << 10)
        };
        Some(Self { resident: bytes(b"VmRSS:")?, mapped: bytes(b"VmSize:")? })
    }
}

/// The reason why a run has ended at the limit.
pub(super) const EXHAUSTED: &str = "The test program has used 80 % of the memory that the machine, its control group \
    or `ulimit -v` allows.\nA run keeps all its messages and files. Shorten the `duration`, use less data, or run \
    fewer tests at once.";
const INTERVAL_MICROS: u64 = 2_000;
/// The address space counts as used up only if one part in so many of it is resident.
const MIN_TOUCHED_SHARE: u64 = 8;
/// A run that must end may let the program grow by one part in so many of the limit.
const MAX_FURTHER_SHARE: u64 = 16;

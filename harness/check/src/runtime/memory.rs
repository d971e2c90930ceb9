//! Memory that the process occupies, and that it may occupy.

#[cfg_attr(target_os = "linux", path = "memory/linux.rs")]
mod platform;
mod share;

use proofmark_base::limits::{MemoryLimits, safe_share_of};
pub(crate) use share::Share;

/// Returns the resident memory of the process in bytes, or 0 if the platform does not report it.
pub fn resident() -> u64 {
    platform::resident().unwrap_or(0)
}

/// Returns the peak resident memory of the process in bytes, or the current value if the platform reports no peak.
pub fn high_water() -> u64 {
    platform::high_water().unwrap_or_else(resident)
}

/// Bytes that the process can occupy before the machine's memory or the limit of one of its control groups is
/// exhausted: its present size and what is available. Page cache is available. It is at most half of what `ulimit -v`
/// and `ulimit -d` allow. `None` if the platform does not report its memory.
pub fn attainable() -> Option<u64> {
    let MemoryLimits { available, address_space, data } = MemoryLimits::read();
    #[cfg(not(target_os = "linux"))]
    let available = available.or_else(platform::available);
    let mappable = address_space.into_iter().chain(data).min().unwrap_or(u64::MAX);
    Some((resident() + available?).min(mappable / MAPPED_PER_RESIDENT_BYTE))
}

/// The default of `--memory`: so much that the kernel's killer never acts before the search ends as
/// *incomplete*.
pub fn safe_share() -> Option<u64> {
    attainable().map(safe_share_of)
}

/// A growing vector maps twice what it holds, and each thread maps a stack and a heap. The present size of the mappings
/// is no better guide, since an allocator may map a gigabyte in advance.
const MAPPED_PER_RESIDENT_BYTE: u64 = 2;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_process_occupies_something_and_no_more_than_it_may() {
        let (now, most) = (resident(), high_water());
        assert!(now > 0 && most > 0, "{now} {most}");
        assert!(Some(now) < attainable() && safe_share() < attainable());
    }
}

//! Memory that the process occupies, and that it may occupy.

mod share;

use proofmark_base::limits::{MemoryLimits, safe_share_of};
pub(crate) use share::Share;
use sysinfo::{MemoryRefreshKind, Pid, ProcessRefreshKind, ProcessesToUpdate, RefreshKind, System};

/// Returns the resident memory of the process in bytes, or 0 if the platform does not report it.
pub fn resident() -> u64 {
    #[cfg(target_os = "linux")]
    if let Some((pages, page_size)) = resident_pages().zip(page_size()) {
        return pages * page_size;
    }
    resident_by_sysinfo()
}

/// Reads the second number of `statm`. Each thread of a search asks every millisecond. So the file stays open, and is
/// not given to `procfs`, which would take a twentieth of an unoptimised search to parse it.
#[cfg(target_os = "linux")]
fn resident_pages() -> Option<u64> {
    use std::{fs::File, os::unix::fs::FileExt, sync::OnceLock};
    static STATM: OnceLock<Option<File>> = OnceLock::new();
    let mut line = [0; 256];
    let length = STATM.get_or_init(|| File::open("/proc/self/statm").ok()).as_ref()?.read_at(&mut line, 0).ok()?;
    str::from_utf8(&line[..length]).ok()?.split(' ').nth(1)?.parse().ok()
}

/// Returns the bytes of a page. `procfs::page_size` would also read the vDSO, which Valgrind unmaps.
#[cfg(target_os = "linux")]
fn page_size() -> Option<u64> {
    const AT_PAGESZ: u64 = 6;
    static PAGE_SIZE: std::sync::OnceLock<Option<u64>> = std::sync::OnceLock::new();
    *PAGE_SIZE.get_or_init(|| procfs::process::Process::myself().ok()?.auxv().ok()?.get(&AT_PAGESZ).copied())
}

/// Returns the peak resident memory of the process in bytes, or the current value if the platform reports no peak.
pub fn high_water() -> u64 {
    #[cfg(target_os = "linux")]
    if let Ok(status) = procfs::process::Process::myself().and_then(|process| process.status())
        && let Some(kilobytes) = status.vmhwm
    {
        return kilobytes * 1024;
    }
    resident_by_sysinfo()
}

/// Bytes that the process can occupy before the machine's memory or the limit of one of its control groups is
/// exhausted: its present size and what is available. Page cache is available. It is at most half of what `ulimit -v`
/// and `ulimit -d` allow. `None` if the platform does not report its memory.
pub fn attainable() -> Option<u64> {
    let MemoryLimits { available, address_space, data } = MemoryLimits::read();
    let available = available.or_else(available_by_sysinfo)?;
    let mappable = address_space.into_iter().chain(data).min().unwrap_or(u64::MAX);
    Some((resident() + available).min(mappable / MAPPED_PER_RESIDENT_BYTE))
}

fn available_by_sysinfo() -> Option<u64> {
    let what = RefreshKind::nothing().with_memory(MemoryRefreshKind::nothing().with_ram());
    let machine = System::new_with_specifics(what).ok()?;
    (machine.total_memory() > 0).then(|| machine.available_memory())
}

/// The default of `--memory`: so much that the kernel's killer never acts before the search ends as
/// *incomplete*.
pub fn safe_share() -> Option<u64> {
    attainable().map(safe_share_of)
}

fn resident_by_sysinfo() -> u64 {
    let me = Pid::from_u32(std::process::id());
    let Ok(mut system) = System::new() else { return 0 };
    let what = ProcessRefreshKind::nothing().with_memory();
    system.refresh_processes_specifics(ProcessesToUpdate::Some(&[me]), false, what);
    system.process(me).map_or(0, sysinfo::Process::memory)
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

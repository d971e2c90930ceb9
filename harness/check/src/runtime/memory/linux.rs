//! The process's memory on Linux, in bytes.

use procfs::process::Process;
use std::fs::File;
use std::os::unix::fs::FileExt;
use std::sync::OnceLock;

/// Reads the second number of `statm`. Each thread of a search asks every millisecond, so the file stays open, and
/// `procfs` does not parse the other numbers.
pub(super) fn resident() -> Option<u64> {
    static STATM: OnceLock<Option<File>> = OnceLock::new();
    // A process that has changed its user cannot read its page size from `auxv`.
    let Some(page_size) = page_size() else { return Some(Process::myself().ok()?.status().ok()?.vmrss? * 1024) };

    let mut line = [0; 256];
    let length = STATM.get_or_init(|| File::open("/proc/self/statm").ok()).as_ref()?.read_at(&mut line, 0).ok()?;
    let pages: u64 = str::from_utf8(&line[..length]).ok()?.split(' ').nth(1)?.parse().ok()?;
    Some(pages * page_size)
}

pub(super) fn high_water() -> Option<u64> {
    Some(Process::myself().ok()?.status().ok()?.vmhwm? * 1024)
}

/// Returns the bytes of a page. `procfs::page_size` would also read the vDSO, which Valgrind unmaps.
fn page_size() -> Option<u64> {
    const AT_PAGESZ: u64 = 6;
    static PAGE_SIZE: OnceLock<Option<u64>> = OnceLock::new();
    *PAGE_SIZE.get_or_init(|| Process::myself().ok()?.auxv().ok()?.get(&AT_PAGESZ).copied())
}

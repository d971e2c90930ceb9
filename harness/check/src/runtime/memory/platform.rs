//! The memory of the process and of the machine on systems other than Linux, in bytes.

use sysinfo::{MemoryRefreshKind, Pid, ProcessRefreshKind, ProcessesToUpdate, RefreshKind, System};

pub(super) fn resident() -> Option<u64> {
    let me = Pid::from_u32(std::process::id());
    let mut system = System::new().ok()?;
    let what = ProcessRefreshKind::nothing().with_memory();
    system.refresh_processes_specifics(ProcessesToUpdate::Some(&[me]), false, what);
    system.process(me).map(sysinfo::Process::memory)
}

/// Returns nothing, since `sysinfo` does not report a peak.
pub(super) fn high_water() -> Option<u64> {
    None
}

pub(super) fn available() -> Option<u64> {
    let what = RefreshKind::nothing().with_memory(MemoryRefreshKind::nothing().with_ram());
    let machine = System::new_with_specifics(what).ok()?;
    (machine.total_memory() > 0).then(|| machine.available_memory())
}

//! The memory that this process can still get.

/// The memory that is left, and the limit that leaves the least.
pub(crate) struct Available {
    pub(crate) bytes: u64,
    pub(crate) limit: &'static str,
}

/// Returns the memory that is left, if the system reports it. Page cache counts as available.
#[cfg(target_os = "linux")]
pub(crate) fn available() -> Option<Available> {
    use procfs::process::Process;
    use procfs::{Current, Meminfo};

    let in_machine = Meminfo::current().ok().and_then(|machine| Some(machine.mem_available? + machine.swap_free));
    let in_groups = proofmark_input::cgroups::available_memory();
    let mapped = Process::myself().and_then(|process| process.stat()).map_or(0, |stat| stat.vsize);
    let in_address_space = rlimit::Resource::AS.get_soft().ok().map(|limit| limit.saturating_sub(mapped));
    let limits = [
        (in_machine, "the machine's free memory and swap"),
        (in_groups, "the memory limit of the cgroup"),
        (in_address_space, "`ulimit -v`"),
    ];
    let known = limits.into_iter().filter_map(|(bytes, limit)| Some(Available { bytes: bytes?, limit }));
    known.min_by_key(|available| available.bytes)
}

#[cfg(not(target_os = "linux"))]
pub(crate) fn available() -> Option<Available> {
    None
}

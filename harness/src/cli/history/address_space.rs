//! The limit on the address space of the process, which `ulimit -v` sets. An allocation beyond it aborts the process.

/// Returns the resident memory at which a check must stop, if the address space is limited.
#[cfg(target_os = "linux")]
pub(super) fn safe_share() -> Option<u64> {
    use rustix::process::{Resource, getrlimit};

    /// A growing vector reserves twice what it holds, and each thread reserves a stack and a heap.
    const SAFE_PERCENT: u64 = 40;

    Some(getrlimit(Resource::As).current? / 100 * SAFE_PERCENT)
}

#[cfg(not(target_os = "linux"))]
pub(super) fn safe_share() -> Option<u64> {
    None
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

    #[test]
    fn the_share_follows_the_soft_limit() {
        let original = getrlimit(Resource::As);
        assert_eq!(super::safe_share().is_some(), original.current.is_some());

        // This limit is too high to affect the other tests of the process.
        let limit = original.current.unwrap_or(1 << 60);
        setrlimit(Resource::As, Rlimit { current: Some(limit), ..original }).unwrap();
        let share = super::safe_share();
        setrlimit(Resource::As, original).unwrap();
        assert_eq!(share, Some(limit / 100 * 40));
    }
}

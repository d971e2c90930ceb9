//! The limit on the address space of the process, which `ulimit -v` sets. An allocation beyond it aborts the process.

/// Returns the resident memory at which a check must stop, if the address space is limited and the system shows that.
pub(super) fn safe_share() -> Option<u64> {
    Some(soft_limit(&std::fs::read_to_string("/proc/self/limits").ok()?)? / 100 * SAFE_PERCENT)
}

fn soft_limit(limits: &str) -> Option<u64> {
    limits.lines().find_map(|line| line.strip_prefix("Max address space"))?.split_whitespace().next()?.parse().ok()
}

/// A growing vector reserves twice what it holds, and each thread reserves a stack and a heap.
const SAFE_PERCENT: u64 = 40;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_soft_limit_on_the_address_space_counts() {
        let limits =
            |soft| format!("Max stack size  8388608  unlimited  bytes\nMax address space  {soft}  4096  bytes\n");
        assert_eq!(soft_limit(&limits("2048")), Some(2048));
        assert_eq!(soft_limit(&limits("unlimited")), None);
    }
}

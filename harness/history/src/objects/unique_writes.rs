//! Decides a register whose writes have distinct values, in O(n log n).
//!
//! The condition is from Gibbons and Korach (*Testing shared memories*, 1997). A write and the reads of its value form
//! a *cluster*, whose operations are adjacent in any linearization. One cluster must precede another if one of its
//! operations returned before one of the other's was called. There is an order unless two must precede each other.

/// A read or a write. Times are distinct and positive.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Access {
    pub(crate) call: u32,
    /// [`NEVER`] for an unanswered write. Unanswered reads are left out.
    pub(crate) returned: u32,
    /// Values are numbered densely. 0 is the initial one, which nobody writes.
    pub(crate) value: u32,
    pub(crate) writes: bool,
}

/// The reason why there is no linearization, with indices of accesses.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Conflict {
    /// A read returned a value that nobody wrote.
    Unwritten { read: usize },
    /// A read returned before the write of its value was called.
    Early { read: usize, write: usize },
    /// Each of two values must precede the other. At most six accesses show it.
    Cycle(Vec<usize>),
}

/// Returns a conflict if the accesses are not linearizable. No two writes may have the same value.
pub(crate) fn conflict(accesses: &[Access]) -> Option<Conflict> {
    let values = accesses.iter().map(|access| access.value as usize + 1).max()?;
    let mut clusters = vec![Cluster { write: None, first_return: (NEVER, None), last_call: (0, None) }; values];
    clusters[0].first_return = (0, None);
    for (index, access) in accesses.iter().enumerate() {
        let cluster = &mut clusters[access.value as usize];
        if access.writes {
            assert!(access.value != 0 && cluster.write.replace(index).is_none(), "values are written once");
        }
        cluster.first_return = cluster.first_return.min((access.returned, Some(index)));
        cluster.last_call = cluster.last_call.max((access.call, Some(index)));
    }
    for (read, access) in accesses.iter().enumerate().filter(|(_, access)| !access.writes && access.value != 0) {
        match clusters[access.value as usize].write {
            None => return Some(Conflict::Unwritten { read }),
            Some(write) if access.returned < accesses[write].call => return Some(Conflict::Early { read, write }),
            Some(_) => {}
        }
    }
    cycle(clusters)
}

/// A write and its reads, with the time and the index of their extreme events.
#[derive(Clone, Copy)]
struct Cluster {
    write: Option<usize>,
    first_return: (u32, Option<usize>),
    last_call: (u32, Option<usize>),
}

/// Finds two clusters that must precede each other.
fn cycle(mut clusters: Vec<Cluster>) -> Option<Conflict> {
    clusters.sort_unstable_by_key(|cluster| cluster.first_return);
    // For each prefix of the clusters, the one with the latest call.
    let mut latest: Vec<usize> = Vec::with_capacity(clusters.len());
    for (index, cluster) in clusters.iter().enumerate() {
        let predecessors = clusters[..index].partition_point(|other| other.first_return.0 < cluster.last_call.0);
        if let Some(other) = latest[..predecessors].last().map(|&other| &clusters[other])
            && cluster.first_return.0 < other.last_call.0
        {
            let shown = [cluster, other].map(|one| [one.write, one.first_return.1, one.last_call.1]);
            let mut shown: Vec<usize> = shown.into_iter().flatten().flatten().collect();
            shown.sort_unstable();
            shown.dedup();
            return Some(Conflict::Cycle(shown));
        }
        let later = latest.last().copied().filter(|&other| clusters[other].last_call > cluster.last_call);
        latest.push(later.unwrap_or(index));
    }
    None
}

/// The return time of an unanswered write.
pub(crate) const NEVER: u32 = u32::MAX;

#[cfg(test)]
mod tests {
    use super::*;

    fn brute_force(rest: &[Access], value: u32) -> bool {
        let deadline = rest.iter().map(|access| access.returned).min().unwrap_or(NEVER);
        deadline == NEVER
            || rest.iter().enumerate().any(|(index, next)| {
                next.call < deadline
                    && (next.writes || next.value == value)
                    && brute_force(&[&rest[..index], &rest[index + 1..]].concat(), next.value)
            })
    }

    #[test]
    fn agrees_with_brute_force_and_its_cycles_are_violations() {
        let mut random = 0x2545_F491_4F6C_DD1D_u64;
        let mut below = |bound: u32| {
            random ^= random << 13;
            random ^= random >> 7;
            random ^= random << 17;
            (random % u64::from(bound)) as u32
        };
        let (mut valid, mut cycles) = (0, 0);
        for _ in 0..100_000 {
            let (mut accesses, mut open, mut written) = (Vec::<Access>::new(), Vec::new(), 0);
            for time in 1..=below(22) {
                if open.is_empty() || below(2) == 0 {
                    let writes = below(2) == 0;
                    written += u32::from(writes);
                    let value =
                        if writes { written } else { (written + u32::from(below(9) == 0)).saturating_sub(below(3)) };
                    open.push(accesses.len());
                    accesses.push(Access { call: time, returned: NEVER, value, writes });
                } else {
                    accesses[open.swap_remove(below(open.len() as u32) as usize)].returned = time;
                }
            }
            accesses.retain(|access| access.writes || access.returned != NEVER);
            let found = conflict(&accesses);
            assert_eq!(found.is_none(), brute_force(&accesses, 0), "{accesses:?}");
            valid += u32::from(found.is_none());
            if let Some(Conflict::Cycle(shown)) = found {
                cycles += 1;
                let shown: Vec<_> = shown.iter().map(|&index| accesses[index]).collect();
                assert!(shown.len() <= 6 && !brute_force(&shown, 0), "{accesses:?}");
            }
        }
        assert!(valid > 10_000 && cycles > 10_000, "{valid} {cycles}");
    }
}

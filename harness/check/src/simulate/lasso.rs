//! Selects the infinite behaviours within a walk that liveness properties are judged on.

use super::trace::Trace;
use crate::collections::distinct::equal;
use fastrand::Rng;
use foldhash::fast::FixedState;
use std::collections::HashMap;

/// Maximum number of steps in a loop. Judging fairness computes the successors of each of its states.
pub(super) const MAX_LOOP: usize = 1000;

/// Returns up to four lassos: stuttering in the last state and in a random one, a random loop, and the longest loop
/// from the first visit of a state. The longest is the most likely to be fair. `prints` has the states' fingerprints.
pub(super) fn lassos(trace: &Trace, prints: &[u64], rng: &mut Rng) -> Vec<Trace> {
    // The first and the latest visit of each state.
    let mut visits: HashMap<u64, (usize, usize), FixedState> = HashMap::default();
    let (mut shortest, mut longest) = (Vec::new(), Vec::new());
    for (end, &print) in prints.iter().enumerate() {
        let (first, latest) = visits.entry(print).or_insert((end, end));
        for (loops, start) in [(&mut longest, *first), (&mut shortest, *latest)] {
            if (1..=MAX_LOOP).contains(&(end - start)) {
                loops.push((start, end));
            }
        }
        *latest = end;
    }
    let last = trace.actions.len();
    let random = rng.usize(..=last);
    let selected = [
        Some((last, last)),
        Some((random, random)),
        rng.choice(shortest),
        longest.into_iter().max_by_key(|(start, end)| end - start),
    ];
    let closed = selected.into_iter().flatten().filter(|&(start, end)| equal(&trace.states[start], &trace.states[end]));
    closed.map(|(start, end)| Trace { back_to: Some(start), ..trace.prefix(end) }).collect()
}

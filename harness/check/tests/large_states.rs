//! A search by fingerprints keeps few large states, and computes the others again.

use crate::models::{Graph, Heavy, shuffled};
use crate::{by_fingerprints, result, steps, threads};
use proofmark_check::Outcome;
use std::sync::atomic::Ordering::Relaxed;

/// Searches a model that sets 16 bits in any order, and whose states claim to have this text. With `shuffles`, it lists
/// some actions in another order each time. Also returns the most states that have existed at a time.
fn search(text: fn(u64) -> usize, shuffles: bool, count: usize) -> (Outcome, u64) {
    // The order changes only at a depth where parents are dropped.
    let bits = move |at: u64| if shuffles && at.count_ones() == 7 { shuffled(0..16) } else { (0..16).collect() };
    let graph = Graph::new(bits).stepping(|at, bit| (at & 1 << bit == 0).then_some(at | 1 << bit));
    let graph = Graph { initial: Box::new(|| vec![0, 1 << 15]), bad: 0x6f7b, ..graph };
    let (model, counts) = Heavy { text, ..Heavy::new(graph) }.counted();
    (crate::search(&model, &by_fingerprints(threads(count))), counts.most_states.load(Relaxed))
}

#[test]
fn a_level_of_large_states_is_not_kept() {
    let expected = result(&search(|_| 0, false, 1).0);
    let (found, most) = search(|_| 500_000, false, 1);
    assert_eq!(result(&found), expected);
    // The widest level has 12,870 states with 6,435 parents, and a round has about 2,000 states.
    assert!(most < 4_000, "{most}");
    assert_eq!(result(&search(|_| 500_000, false, 3).0), expected);
}

#[test]
fn the_order_of_actions_may_change_meanwhile() {
    let (found, _) = search(|_| 500_000, true, 2);
    assert_eq!((steps(&found), found.distinct, found.cut), (Some(12), 65_536, None));
}

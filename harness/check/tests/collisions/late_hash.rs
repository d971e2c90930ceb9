//! A model of 65,536 hashes whose `Hash` omits a flag that few states can set.

use super::large::spilled;
use super::{counts, searched};
use crate::models::Graph;
use crate::{depth_first, erased, search, steps, threads};
use proofmark_check::{AnyModel, Options};
use proofmark_vocabulary::Temporal;
use std::sync::Arc;

/// The bit of the flag. Each byte below it is a counter.
const FLAG: u64 = 1 << 32;

/// Returns four counters below 16. Where `may_set_flag` holds for them, a step of the first may also set the flag.
fn late_hash(may_set_flag: fn(&[u8]) -> bool) -> Arc<AnyModel> {
    let graph = Graph::new(move |at| {
        let counters = &at.to_le_bytes()[..4];
        let advanced = (0..4).filter(|&index| counters[index] < 15).map(|index| at + (1 << (8 * index)));
        let flagged = (counters[0] < 15 && may_set_flag(counters)).then_some((at + 1) | FLAG);
        advanced.chain(flagged).collect()
    });
    let never_set = || vec![Temporal::always("never set", |_: &Graph, at| at.value < FLAG)];
    erased(graph.hashing(|at| at % FLAG).claiming(never_set))
}

/// Selects one in a hundred states of the level that has the 5,000th state.
fn few_of_one_level(counters: &[u8]) -> bool {
    let mix = |mixed: u32, &counter: &u8| (mixed.rotate_left(13) ^ u32::from(counter)).wrapping_mul(2_654_435_761);
    counters.iter().sum::<u8>() == 17 && (counters.iter().fold(7, mix) >> 8).is_multiple_of(100)
}

#[test]
fn a_few_collisions_in_one_level_are_noticed() {
    let model = late_hash(few_of_one_level);
    assert_eq!(counts(&searched(&model, threads(2), true)).1, Some(18));

    let shallow = searched(&model, Options { max_depth: Some(20), ..threads(2) }, true);
    assert!(steps(&shallow).is_some());
}

#[test]
fn a_single_collision_is_noticed_by_each_search() {
    let model = late_hash(|counters| counters == [14, 15, 3, 2]);
    let expected = (65_536 + 13 * 14, Some(35));
    assert_eq!(counts(&searched(&model, threads(1), true)), expected);
    assert_eq!(counts(&search(&model, &depth_first(threads(2)))), expected);
    assert_eq!(counts(&spilled(&model, 1).outcome), expected);
}

//! Bounded loads.

use crate::common::{members, with_cases};
use proofmark_ring::{BoundedLoads, Error, Member, Ring};
use proptest::prelude::*;

proptest! {
    #![proptest_config(with_cases(128))]

    #[test]
    fn a_set_of_keys_is_placed_within_the_bound_in_any_order(
        members in members(),
        percent in 100..150_u32,
        keys in prop::collection::btree_set(any::<[u8; 2]>(), 0..300),
    ) {
        let (ring, mut keys) = (Ring::with_virtual_nodes(members, 2)?, Vec::from_iter(keys));
        let mut loads = BoundedLoads::new(&ring, percent)?;
        let mut placed = loads.acquire_all(&keys);
        let capacity = |member| capacity(&ring, percent, keys.len(), member);
        for (member, load) in loads.loads() {
            prop_assert!(load <= capacity(member));
            prop_assert_eq!(placed.iter().filter(|&&other| other == member).count() as u64, load);
        }
        for (key, &member) in keys.iter().zip(&placed) {
            let mut skipped = ring.preference_list(key).take_while(|&other| other != member);
            prop_assert!(skipped.all(|other| load(&loads, other) == capacity(other)));
        }

        keys.reverse();
        placed.reverse();
        prop_assert_eq!(BoundedLoads::new(&ring, percent)?.acquire_all(&keys), placed);
    }

    #[test]
    fn a_high_limit_leaves_keys_with_their_owners(members in members(), keys in any::<Vec<[u8; 1]>>()) {
        let ring = Ring::with_virtual_nodes(members, 2)?;
        let owners: Vec<_> = keys.iter().map(|key| ring.owner(key)).collect();
        prop_assert_eq!(BoundedLoads::new(&ring, u32::MAX)?.acquire_all(&keys), owners);
    }
}

#[test]
fn every_short_sequence_of_requests_goes_to_the_first_member_with_room() {
    let ring = Ring::new([Member::new("a"), Member::new("b").with_weight(2), Member::new("c")]).unwrap();
    for percent in [100, 101, 125, 200] {
        explore(&ring, percent, &BoundedLoads::new(&ring, percent).unwrap(), 0, 7);
    }
}

#[test]
fn a_limit_below_the_mean_is_refused() {
    let ring = Ring::new([Member::new("a")]).unwrap();
    assert_eq!(BoundedLoads::new(&ring, 99).unwrap_err(), Error::LoadLimit(99));
    assert_eq!(BoundedLoads::new(&ring, 100).unwrap().release("b"), Err(Error::NoLoad("b".into())));
}

/// Tries all sequences of `depth` acquisitions of three keys and releases of each member.
fn explore(ring: &Ring, percent: u32, loads: &BoundedLoads<'_>, total: usize, depth: u32) {
    assert_eq!(loads.loads().map(|(_, load)| load).sum::<u64>(), total as u64);
    let Some(depth) = depth.checked_sub(1) else { return };
    for key in [b"x", b"y", b"z"] {
        let has_room = |member: &&Member| load(loads, member) < capacity(ring, percent, total + 1, member);
        let mut next = loads.clone();
        assert_eq!(Some(next.acquire(key)), ring.preference_list(key).find(has_room));
        explore(ring, percent, &next, total + 1, depth);
    }
    for (member, load) in loads.loads() {
        let mut next = loads.clone();
        assert_eq!(next.release(member.name()).is_ok(), load > 0);
        if load > 0 {
            explore(ring, percent, &next, total - 1, depth);
        }
    }
}

fn capacity(ring: &Ring, percent: u32, total: usize, member: &Member) -> u64 {
    let total_weight: u32 = ring.members().iter().map(Member::weight).sum();
    (u64::from(percent * member.weight()) * total as u64).div_ceil(u64::from(100 * total_weight))
}

fn load(loads: &BoundedLoads<'_>, member: &Member) -> u64 {
    loads.loads().find(|&(other, _)| other == member).unwrap().1
}

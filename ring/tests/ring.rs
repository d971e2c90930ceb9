//! Balance, monotonicity and replicas of the ring.

use crate::common::{members, with_cases};
use proofmark_ring::{Error, Member, Ring};
use proptest::prelude::*;
use std::collections::BTreeSet;

proptest! {
    #![proptest_config(with_cases(128))]

    #[test]
    fn the_order_of_members_does_not_matter(members in members()) {
        let mut sorted = members.clone();
        sorted.sort();
        prop_assert_eq!(Ring::new(members)?, Ring::new(sorted)?);
    }

    #[test]
    fn arcs_cover_the_ring_and_agree_with_lookups(members in members(), per_weight in 1..50_u32) {
        let ring = Ring::with_virtual_nodes(members, per_weight)?;
        let (mut next, mut previous) = (Some(0), None);
        for (arc, owner) in ring.arcs() {
            prop_assert_eq!(Some(*arc.start()), next);
            prop_assert_ne!(Some(owner), previous);
            for position in [*arc.start(), arc.start().midpoint(*arc.end()), *arc.end()] {
                prop_assert_eq!(ring.owner_at(position), owner);
            }
            (next, previous) = (arc.end().checked_add(1), Some(owner));
        }
        prop_assert_eq!(next, None);
        prop_assert!((ring.shares().map(|(_, share)| share).sum::<f64>() - 1.0).abs() < 1e-9);
    }

    #[test]
    fn shares_follow_the_weights(members in members()) {
        let total = f64::from(members.iter().map(Member::weight).sum::<u32>());
        for (member, share) in Ring::new(members)?.shares() {
            let weight = f64::from(member.weight());
            let standard_deviation = (0.5 / (160.0 * weight)).sqrt();
            prop_assert!((share * total / weight - 1.0).abs() < 4.5 * standard_deviation, "{:?}: {}", member, share);
        }
    }

    #[test]
    fn a_higher_weight_moves_keys_only_to_that_member(mut members in members(), more in 1..4_u32) {
        let before = Ring::new(members.clone())?;
        members[0] = members[0].clone().with_weight(members[0].weight() + more);
        let after = Ring::new(members.clone())?;
        let receivers: BTreeSet<_> = before.handoffs(&after).map(|handoff| handoff.to).collect();
        prop_assert_eq!(receivers, BTreeSet::from([&members[0]]));
    }

    #[test]
    fn handoffs_cover_exactly_the_positions_that_move(members in members(), positions in any::<[u64; 32]>()) {
        let (old, new) = (Ring::new(members[1..].to_vec())?, Ring::with_virtual_nodes(members, 100)?);
        let handoffs: Vec<_> = old.handoffs(&new).collect();
        let edges = handoffs.iter().take(20).flat_map(|handoff| [*handoff.arc.start(), *handoff.arc.end()]);
        for at in edges.flat_map(|at| [at.wrapping_sub(1), at, at.wrapping_add(1)]).chain(positions) {
            let handoff = handoffs.iter().find(|handoff| handoff.arc.contains(&at));
            let expected = Some((old.owner_at(at), new.owner_at(at))).filter(|(from, to)| from != to);
            prop_assert_eq!(handoff.map(|handoff| (handoff.from, handoff.to)), expected);
        }
    }

    #[test]
    fn a_member_that_leaves_is_only_removed_from_preference_lists(members in members(), key in any::<Vec<u8>>()) {
        let (before, after) = (Ring::new(members.clone())?, Ring::new(members[1..].to_vec())?);
        let expected: Vec<_> = before.preference_list(&key).filter(|&member| *member != members[0]).collect();
        prop_assert_eq!(after.preference_list(&key).collect::<Vec<_>>(), expected);
    }

    #[test]
    fn replicas_are_distinct_and_spread(members in members(), key in any::<Vec<u8>>()) {
        check_replicas(&Ring::new(members)?, &key);
    }

    #[test]
    fn a_member_that_leaves_changes_at_most_one_replica(members in members(), key in any::<Vec<u8>>()) {
        let (before, after) = (Ring::new(members.clone())?, Ring::new(members[1..].to_vec())?);
        for count in 1..members.len() {
            let kept = after.replicas(&key, count);
            prop_assert!(before.replicas(&key, count).iter().all(|&old| kept.contains(&old) || *old == members[0]));
        }
    }
}

/// Monotonicity (Karger et al.), for all positions and all pairs of nested subsets of seven members.
#[test]
fn keys_move_only_to_members_that_join() {
    let ring = |set: u32, per_weight| {
        let members = (0..7).filter(|bit| set >> bit & 1 == 1);
        Ring::with_virtual_nodes(members.map(|n| Member::new(n.to_string()).with_weight(1 + n % 3)), per_weight)
    };
    for per_weight in [1, 2, 20] {
        let rings: Vec<_> = (1..1 << 7).map(|set| (set, ring(set, per_weight).unwrap())).collect();
        for (small, before) in &rings {
            for (_, after) in rings.iter().filter(|(large, _)| large & small == *small) {
                let is_new = |member| !before.members().contains(member);
                assert!(before.handoffs(after).all(|handoff| is_new(handoff.to)), "{before:?} to {after:?}");
                let moved: f64 = before.handoffs(after).map(|handoff| handoff.share()).sum();
                let gained: f64 = after.shares().filter(|(member, _)| is_new(member)).map(|(_, share)| share).sum();
                assert!((moved - gained).abs() < 1e-9);
            }
        }
    }
}

#[test]
fn replicas_are_spread_for_every_assignment_of_five_members_to_domains() {
    for assignment in 0..4_u32.pow(5) {
        let member = |n: u32| match assignment >> (2 * n) & 3 {
            0 => Member::new(n.to_string()),
            domain => Member::new(n.to_string()).with_domain(domain.to_string()),
        };
        let ring = Ring::with_virtual_nodes((0..5).map(member), 3).unwrap();
        (0..8).for_each(|key| check_replicas(&ring, &[key]));
    }
}

/// The successor rule would have a standard deviation of 0.079 here.
#[test]
fn the_load_of_100_members_has_a_standard_deviation_of_0_056() {
    let mut squares = 0.0;
    for list in 0..20 {
        let ring = Ring::new((0..100).map(|host| Member::new(format!("10.0.{list}.{host}:11211")))).unwrap();
        squares += ring.shares().map(|(_, share)| (share * 100.0 - 1.0).powi(2)).sum::<f64>();
    }
    let standard_deviation = (squares / 2000.0).sqrt();
    assert!((0.053..0.059).contains(&standard_deviation), "{standard_deviation}");
}

#[test]
fn the_largest_number_of_members_works() {
    let members = |count| (0..count).map(|n: usize| Member::new(format!("{n:05}")));
    let ring = Ring::with_virtual_nodes(members(Ring::MAX_MEMBERS), 1).unwrap();
    assert_eq!(ring.owner(b"65535#0").name(), "65535");
    assert_eq!(ring.replicas(b"key", usize::MAX).len(), Ring::MAX_MEMBERS);
    assert_eq!(Ring::new(members(usize::MAX)), Err(Error::TooManyMembers));
}

#[test]
fn invalid_members_are_refused() {
    let a = || Member::new("a");
    assert_eq!(Ring::new([]), Err(Error::NoMembers));
    assert_eq!(Ring::new([Member::new("")]), Err(Error::NameLength(0)));
    assert_eq!(Ring::new([Member::new("a".repeat(513))]), Err(Error::NameLength(513)));
    assert_eq!(Ring::new([a(), Member::new("b"), a().with_weight(2)]), Err(Error::DuplicateName("a".into())));
    assert_eq!(Ring::new([a().with_weight(0)]), Err(Error::ZeroWeight("a".into())));
    assert_eq!(Ring::with_virtual_nodes([a()], 0), Err(Error::VirtualNodes(0)));
    assert_eq!(Ring::with_virtual_nodes([a()], (1 << 22) + 1), Err(Error::VirtualNodes((1 << 22) + 1)));
    let heavy = ["a", "b"].map(|name| Member::new(name).with_weight(u32::MAX));
    assert_eq!(Ring::with_virtual_nodes(heavy, u32::MAX), Err(Error::VirtualNodes(u64::MAX)));
}

fn check_replicas(ring: &Ring, key: &[u8]) {
    let all = ring.replicas(key, ring.members().len() + 1);
    assert_eq!(all[0], ring.owner(key));
    assert_eq!(all.len(), ring.members().len());
    assert_eq!(BTreeSet::from_iter(all.clone()), BTreeSet::from_iter(ring.members()));
    assert_eq!(ring.members().iter().map(domain).collect::<BTreeSet<_>>().len(), ring.domain_count());
    for count in 0..=all.len() {
        let (chosen, others) = all.split_at(count);
        assert_eq!(ring.replicas(key, count), chosen);
        let in_domain_of = |member| chosen.iter().filter(|replica| domain(replica) == domain(member)).count();
        let most = chosen.iter().map(|member| in_domain_of(member)).max().unwrap_or(0);
        assert!(others.iter().all(|member| in_domain_of(member) + 1 >= most), "{chosen:?} on {ring:?}");
    }
}

/// Returns a member's domain, or its name if it is alone.
fn domain(member: &Member) -> Result<&str, &str> {
    member.domain().ok_or(member.name())
}

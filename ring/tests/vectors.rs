//! Checks the golden vectors. If this fails, keys have moved: fix the code, not the vectors.

use proofmark_ring::{Anchor, BoundedLoads, Member, Ring, hash};
use std::collections::BTreeSet;

const VECTORS: &str = include_str!("../../tests/data/placements/23e537b/vectors.tsv");

#[test]
fn placement_matches_the_golden_vectors() {
    assert_eq!([Ring::ALGORITHM, Anchor::ALGORITHM], ["ring-xxh3-v1", "anchor-xxh3-v1"]);
    assert_eq!(Ring::DEFAULT_VIRTUAL_NODES, 160);

    let mut ring = Ring::new([Member::new("unused")]).unwrap();
    let mut anchor = Anchor::new(1, 1).unwrap();
    let mut kinds = BTreeSet::new();
    for line in VECTORS.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        let fields: Vec<_> = line.split('\t').collect();
        kinds.insert(fields[0]);
        match fields[..] {
            ["hash", key, times, position] => {
                let key = key.repeat(times.parse().unwrap());
                assert_eq!(format!("{:016x}", hash(key.as_bytes())), position, "{line}");
            }
            ["ring", per_weight, members] => {
                ring = Ring::with_virtual_nodes(members.split(' ').map(member), per_weight.parse().unwrap()).unwrap();
            }
            ["key", key, preference_list, replicas] => {
                assert_eq!(Some(ring.owner(key.as_bytes()).name()), preference_list.split(' ').next(), "{line}");
                assert_eq!(names(ring.preference_list(key.as_bytes())), preference_list, "{line}");
                assert_eq!(names(ring.replicas(key.as_bytes(), usize::MAX)), replicas, "{line}");
            }
            ["at", position, owner] => {
                assert_eq!(ring.owner_at(u64::from_str_radix(position, 16).unwrap()).name(), owner, "{line}");
            }
            ["acquire", percent, keys, members] => {
                let mut loads = BoundedLoads::new(&ring, percent.parse().unwrap()).unwrap();
                assert_eq!(names(keys.split(' ').map(|key| loads.acquire(key.as_bytes()))), members, "{line}");
            }
            ["acquire_all", percent, keys, members] => {
                let mut loads = BoundedLoads::new(&ring, percent.parse().unwrap()).unwrap();
                assert_eq!(names(loads.acquire_all(&keys.split(' ').collect::<Vec<_>>())), members, "{line}");
            }
            ["anchor", buckets, capacity, changes] => {
                anchor = Anchor::new(buckets.parse().unwrap(), capacity.parse().unwrap()).unwrap();
                for change in changes.split(' ').filter(|&change| change != "-") {
                    if change == "add" {
                        anchor.add().unwrap();
                    } else {
                        anchor.remove(change.parse().unwrap()).unwrap();
                    }
                }
            }
            ["buckets", keys, buckets] => {
                let found: Vec<_> = keys.split(' ').map(|key| anchor.bucket(key.as_bytes()).to_string()).collect();
                assert_eq!(found.join(" "), buckets, "{line}");
            }
            _ => panic!("unknown vector: {line}"),
        }
    }
    assert_eq!(kinds.len(), 8, "some kind of vector is missing: {kinds:?}");
}

fn member(text: &str) -> Member {
    let [name, weight, domain] = text.split(',').collect::<Vec<_>>()[..] else { panic!("not a member: {text}") };
    let member = Member::new(name).with_weight(weight.parse().unwrap());
    if domain.is_empty() { member } else { member.with_domain(domain) }
}

fn names<'a>(members: impl IntoIterator<Item = &'a Member>) -> String {
    members.into_iter().map(Member::name).collect::<Vec<_>>().join(" ")
}

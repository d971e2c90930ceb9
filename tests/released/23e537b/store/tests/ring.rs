//! A cache's client places its keys. `ring/tests/vectors.tsv` has the golden vectors of the placement.

use proofmark_ring::{Member, Ring, list};

#[test]
fn only_the_keys_of_a_server_that_leaves_move() {
    assert_eq!(Ring::ALGORITHM, "ring-xxh3-v1");
    let servers = list::parse("a:11211\nb:11211\nc:11211\n").unwrap();
    assert_eq!(servers.members, ["a:11211", "b:11211", "c:11211"].map(Member::new));
    let before = Ring::new(servers.members.clone()).unwrap();
    let after = Ring::new(servers.members.into_iter().filter(|member| member.name() != "b:11211")).unwrap();
    assert!(before.handoffs(&after).all(|handoff| handoff.from.name() == "b:11211"));
    assert_eq!((before.owner(b"user:1").name(), after.owner(b"user:1").name()), ("b:11211", "a:11211"));
}

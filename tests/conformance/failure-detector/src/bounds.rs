//! The constants, and their values in exhaustive searches and simulated runs.

use proofmark_vocabulary::{Constant, Domain, Value};

pub(super) fn constants() -> Vec<Constant> {
    let number = |name, least, most, about| Constant { name, domain: Domain::Integer(least, most), about };
    let is = |name, about| Constant { name, domain: Domain::Boolean, about };
    vec![
        number("nodes", 2, 4, "how many nodes run"),
        number("absent", 0, 2, "how many further members never start"),
        number("probers", 1, 4, "how many nodes probe in an exhaustive search"),
        number("probes", 1, 1_000, "how many probes each of them begins"),
        number("helpers", 0, 2, "how many members are asked for an indirect probe"),
        number("fanout", 0, 3, "how many members get a round of gossip; 0 if only probes carry news"),
        number("transmissions", 1, 4, "how often news is sent"),
        number("crashes", 0, 1_000, "how many crashes there may be"),
        number("messages", 1, 5, "how many messages can be in flight in an exhaustive search"),
        is("sync", "whether nodes exchange all members from time to time"),
        is("joins", "whether nodes are asked to join node 0"),
        is("lifeguard", "whether nodes slow down when they seem unhealthy, and confirmations shorten suspicions"),
        is("phi", "whether round trips decide the timeout of a ping"),
        is("one-seed", "whether nodes know only node 0 at their start; only for simulated runs"),
    ]
}

/// Returns the constants of the simulated run of a seed. The periods have no common factor, so all features meet.
pub(super) fn simulated(seed: u64) -> Vec<(&'static str, Value)> {
    let (nodes, absent) = [(3_i64, 1_i64), (4, 0), (3, 0), (2, 1), (2, 0)][seed as usize % 5];
    vec![
        ("nodes", nodes.into()),
        ("absent", absent.into()),
        ("probers", 4_i64.into()),
        ("probes", 1_000_i64.into()),
        ("helpers", (2 - seed as usize % 7 % 3).into()),
        ("fanout", (seed as usize % 3).into()),
        ("transmissions", (1 + seed as usize % 11 % 4).into()),
        ("crashes", 1_000_i64.into()),
        ("messages", 5_i64.into()),
        ("sync", true.into()),
        ("joins", (seed % 13 < 3).into()),
        ("lifeguard", seed.is_multiple_of(2).into()),
        ("phi", (seed % 17 < 12).into()),
        ("one-seed", (seed % 19 < 6).into()),
    ]
}

pub(super) const BOUNDS: &[(&str, &str, &str, [u64; 3])] = &[
    ("ci", "a probe with a helper, and a crash", "nodes=3 helpers=1 crashes=1 messages=2", [8_347, 2_173, 25]),
    ("pair", "two nodes probe each other", "nodes=2 helpers=0 probers=2 probes=2 crashes=0", [912_727, 176_542, 32]),
    ("restart", "a node forgets its incarnation", "nodes=2 helpers=0 probes=3", [110_769, 24_780, 47]),
    ("gossip", "news reaches a third node", "fanout=2 transmissions=3 helpers=0 crashes=0", [43_143, 8_831, 25]),
    (
        "lifeguard",
        "two nodes confirm a suspicion",
        "probers=2 probes=2 helpers=0 crashes=0 messages=1 lifeguard=true",
        [999_158, 246_054, 37],
    ),
    ("sync", "nodes exchange all members", "helpers=0 crashes=0 sync=true joins=true", [77_634, 14_047, 23]),
    ("four", "two helpers", "nodes=4 helpers=2 crashes=0 messages=3", [23_256, 4_408, 19]),
];

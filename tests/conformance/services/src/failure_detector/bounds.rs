//! The constants, and their values in exhaustive searches and simulated runs.

use proofmark_vocabulary::{BoundRow, Constant, Counts, Domain, Value};

pub(super) fn constants() -> Vec<Constant> {
    let number = |name, least, most, about| Constant { name, domain: Domain::Integer(least, most), about };
    let is = |name, about| Constant { name, domain: Domain::Boolean, about };
    vec![
        number("nodes", 2, 4, "how many nodes run"),
        number("absent", 0, 2, "how many further members never start"),
        number("probers", 1, 4, "how many nodes probe in an exhaustive search"),
        number("probes", 1, 1_000, "how many probes each of them begins"),
        number("helpers", 0, 2, "how many members are asked for an indirect probe"),
        number(
            "fanout",
            0,
            3,
            "how many members get each round of gossip; 0 if rumours are only piggybacked on probes",
        ),
        number("transmissions", 1, 4, "how many times each rumour is sent"),
        number("crashes", 0, 1_000, "how many crashes there may be"),
        number("messages", 1, 5, "how many messages can be in flight in an exhaustive search"),
        is("sync", "whether nodes periodically exchange their whole member lists"),
        is("joins", "whether nodes are asked to join node 0"),
        is("lifeguard", "whether nodes slow down when they seem unhealthy, and confirmations shorten suspicions"),
        is("phi", "whether a phi accrual detector sets the timeout of a ping from measured round trips"),
        is("one-seed", "whether nodes know only node 0 at their start; only for simulated runs"),
    ]
}

/// Returns the constants of the simulated run of a seed. The periods are coprime, so all combinations of features
/// occur.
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

pub(super) const DEFAULTS: &str = "nodes=3 absent=0 probers=1 probes=1 helpers=0 fanout=0 transmissions=1 crashes=0 \
                                   messages=2 sync=false joins=false lifeguard=false phi=false one-seed=false";

pub(super) const BOUNDS: &[BoundRow] = &[
    BoundRow::new("ci")
        .set("helpers=1 crashes=1")
        .counts(Counts { generated: 8_347, distinct: 2_173, depth: 25 })
        .about("a probe with a helper, and a crash"),
    BoundRow::new("pair")
        .set("nodes=2 probers=2 probes=2")
        .fingerprints()
        .counts(Counts { generated: 912_727, distinct: 176_542, depth: 32 })
        .about("two nodes probe each other"),
    BoundRow::new("restart")
        .set("nodes=2 probes=3 crashes=1")
        .counts(Counts { generated: 110_769, distinct: 24_780, depth: 47 })
        .about("a node forgets its incarnation"),
    BoundRow::new("gossip")
        .set("fanout=2 transmissions=3")
        .counts(Counts { generated: 43_143, distinct: 8_831, depth: 25 })
        .about("a rumour reaches a third node"),
    BoundRow::new("lifeguard")
        .set("probers=2 probes=2 messages=1 lifeguard=true")
        .fingerprints()
        .counts(Counts { generated: 999_158, distinct: 246_054, depth: 37 })
        .about("two nodes confirm a suspicion"),
    BoundRow::new("sync")
        .set("sync=true joins=true")
        .counts(Counts { generated: 77_634, distinct: 14_047, depth: 23 })
        .about("nodes exchange their whole member lists"),
    BoundRow::new("four")
        .set("nodes=4 helpers=2 messages=3")
        .counts(Counts { generated: 23_256, distinct: 4_408, depth: 19 })
        .about("two helpers"),
];

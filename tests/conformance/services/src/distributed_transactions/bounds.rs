//! The constants, and their values in exhaustive searches and simulated runs.

use super::requests::{KINDS, Kind};
use proofmark_vocabulary::{BoundRow, Constant, Counts, Domain, Value};

pub(super) fn constants() -> Vec<Constant> {
    let number = |name, least, most, about| Constant { name, domain: Domain::Integer(least, most), about };
    let is = |name, about| Constant { name, domain: Domain::Boolean, about };
    vec![
        Constant { name: "workload", domain: Domain::Choice(WORKLOADS), about: "which requests clients send" },
        number("attempts", 1, 200, "how many attempts the leaders of a shard may begin between two failovers"),
        number("proposed", 1, 1_000, "how many operations of a shard may be uncommitted"),
        number("messages", 0, 5, "how many messages can be in flight; 0 if each can arrive at any time, repeatedly"),
        number("crashes", 0, 1_000, "how many failovers there may be"),
        is("timeouts", "whether a coordinator aborts an attempt that makes no progress"),
        is("refusals", "whether a log may refuse an operation"),
        is("deposals", "whether a second leader may take over while the first one runs"),
    ]
}

/// Returns the number of shards of a workload, and its requests.
pub(super) fn workload(name: &str) -> (u16, &'static [Kind]) {
    match name {
        "transfer" => (2, &[Kind::Transfer0]),
        "rivals" => (2, &[Kind::Transfer0, Kind::Transfer1]),
        "skew" => (2, &[Kind::Skew0, Kind::Skew1]),
        "put" => (2, &[Kind::Transfer0, Kind::Put1]),
        "audit" => (2, &[Kind::Audit0]),
        "local" => (2, &[Kind::Transfer0, Kind::Put1, Kind::Get1]),
        "scan" => (2, &[Kind::Scan1, Kind::Put0]),
        "branches" => (2, &[Kind::Either0, Kind::Put0]),
        "wide" => (3, &[Kind::Wide1]),
        _ => (3, KINDS),
    }
}

/// Returns the constants of the model-driven tests.
pub(super) fn driven() -> Vec<(&'static str, Value)> {
    vec![
        ("workload", "put".into()),
        ("attempts", 2_i64.into()),
        ("messages", 2_i64.into()),
        ("crashes", 0_i64.into()),
        ("deposals", true.into()),
    ]
}

/// Returns the constants of the simulated run of a seed.
pub(super) fn simulated(seed: u64) -> Vec<(&'static str, Value)> {
    vec![
        ("workload", "all".into()),
        ("attempts", 200_i64.into()),
        ("proposed", 1_000_i64.into()),
        ("messages", 0_i64.into()),
        ("crashes", 1_000_i64.into()),
        // Transactions must also end without timeouts.
        ("timeouts", (seed % 3 < 2).into()),
        ("refusals", seed.is_multiple_of(4).into()),
        ("deposals", (seed % 5 < 2).into()),
    ]
}

const WORKLOADS: &[&str] = &["transfer", "rivals", "skew", "put", "audit", "local", "scan", "branches", "wide", "all"];

pub(super) const DEFAULTS: &str =
    "workload=transfer attempts=1 proposed=2 messages=1 crashes=0 timeouts=false refusals=false deposals=false";

pub(super) const BOUNDS: &[BoundRow] = &[
    BoundRow::new("ci")
        .set("proposed=1 crashes=1")
        .counts(Counts { generated: 2_076, distinct: 530, depth: 22 })
        .about("a transaction and a failover"),
    BoundRow::new("repeated")
        .set("messages=0")
        .counts(Counts { generated: 1_944, distinct: 246, depth: 22 })
        .about("every message can arrive again"),
    BoundRow::new("timeout")
        .set("timeouts=true refusals=true")
        .counts(Counts { generated: 32_461, distinct: 4_175, depth: 26 })
        .about("timeouts and refusals"),
    BoundRow::new("deposed")
        .set("attempts=2 deposals=true")
        .counts(Counts { generated: 30_101, distinct: 6_822, depth: 31 })
        .about("a deposed leader and its successor execute the same request"),
    BoundRow::new("deposed-reader")
        .set("workload=audit deposals=true")
        .counts(Counts { generated: 16_684, distinct: 3_637, depth: 26 })
        .about("a deposed leader collects reads"),
    BoundRow::new("rivals")
        .set("workload=rivals attempts=2")
        .counts(Counts { generated: 26_413, distinct: 5_031, depth: 37 })
        .about("two transactions write the same two keys"),
    BoundRow::new("skew")
        .set("workload=skew")
        .counts(Counts { generated: 8_055, distinct: 1_558, depth: 30 })
        .about("each transaction reads the key that the other writes"),
    BoundRow::new("skew-crash")
        .set("workload=skew crashes=1")
        .counts(Counts { generated: 163_487, distinct: 32_336, depth: 38 })
        .about("two transactions and a failover"),
    BoundRow::new("local")
        .set("workload=local")
        .counts(Counts { generated: 14_219, distinct: 2_394, depth: 24 })
        .about("a single-shard read and write run concurrently with a transaction"),
    BoundRow::new("scan")
        .set("workload=scan attempts=2")
        .counts(Counts { generated: 45_246, distinct: 8_942, depth: 35 })
        .about("a write runs concurrently with a range read"),
    BoundRow::new("branches")
        .set("workload=branches")
        .counts(Counts { generated: 6_950, distinct: 1_318, depth: 24 })
        .about("a comparison chooses the shard that writes"),
    BoundRow::new("wide")
        .set("workload=wide proposed=1 messages=2")
        .counts(Counts { generated: 28_398, distinct: 4_206, depth: 33 })
        .about("three participants, of which one only reads"),
];

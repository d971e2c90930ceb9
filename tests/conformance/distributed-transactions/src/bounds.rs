//! The constants, and their values in exhaustive searches and simulated runs.

use super::requests::{KINDS, Kind};
use proofmark_vocabulary::{Constant, Domain, Value};

pub(super) fn constants() -> Vec<Constant> {
    let number = |name, least, most, about| Constant { name, domain: Domain::Integer(least, most), about };
    let is = |name, about| Constant { name, domain: Domain::Boolean, about };
    vec![
        Constant { name: "workload", domain: Domain::Choice(WORKLOADS), about: "which requests clients send" },
        number("attempts", 1, 200, "how many attempts the leaders of a shard may begin between two failovers"),
        number("proposed", 1, 1_000, "how many operations of a shard may be uncommitted"),
        number("messages", 0, 5, "how many messages can be in flight; 0 if each can arrive at any time, repeatedly"),
        number("crashes", 0, 1_000, "how many failovers there may be"),
        is("timeouts", "whether a coordinator gives up an attempt without news"),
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
        // No timeout may be needed to end a transaction.
        ("timeouts", (seed % 3 < 2).into()),
        ("refusals", seed.is_multiple_of(4).into()),
        ("deposals", (seed % 5 < 2).into()),
    ]
}

const WORKLOADS: &[&str] = &["transfer", "rivals", "skew", "put", "audit", "local", "scan", "branches", "wide", "all"];

pub(super) const BOUNDS: &[(&str, &str, &str, [u64; 3])] = &[
    (
        "ci",
        "a transaction and a failover",
        "workload=transfer attempts=1 proposed=1 messages=1 crashes=1",
        [2_076, 530, 22],
    ),
    ("repeated", "every message can arrive again", "proposed=2 messages=0 crashes=0", [1_944, 246, 22]),
    ("timeout", "timeouts and refusals", "proposed=2 crashes=0 timeouts=true refusals=true", [32_461, 4_175, 26]),
    (
        "deposed",
        "two leaders take the same request",
        "attempts=2 proposed=2 crashes=0 deposals=true",
        [30_101, 6_822, 31],
    ),
    (
        "deposed-reader",
        "a deposed leader collects reads",
        "workload=audit proposed=2 crashes=0 deposals=true",
        [16_684, 3_637, 26],
    ),
    (
        "rivals",
        "two transactions write the same two keys",
        "workload=rivals attempts=2 proposed=2 crashes=0",
        [26_413, 5_031, 37],
    ),
    (
        "skew",
        "each transaction reads the key that the other writes",
        "workload=skew proposed=2 crashes=0",
        [8_055, 1_558, 30],
    ),
    ("skew-crash", "two transactions and a failover", "workload=skew proposed=2", [163_487, 32_336, 38]),
    (
        "local",
        "a read and a write within one shard meet a transaction",
        "workload=local proposed=2 crashes=0",
        [14_219, 2_394, 24],
    ),
    ("scan", "a write meets the read of a range", "workload=scan attempts=2 proposed=2 crashes=0", [45_246, 8_942, 35]),
    (
        "branches",
        "a comparison chooses the shard that writes",
        "workload=branches proposed=2 crashes=0",
        [6_950, 1_318, 24],
    ),
    ("wide", "three participants, of which one only reads", "workload=wide messages=2 crashes=0", [28_398, 4_206, 33]),
];

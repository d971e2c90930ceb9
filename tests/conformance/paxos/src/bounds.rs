//! The constants, and their values in exhaustive searches and simulated runs.

use proofmark_vocabulary::{Constant, Domain, Value};

pub(super) fn constants() -> Vec<Constant> {
    let number = |name, least, most, about| Constant { name, domain: Domain::Integer(least, most), about };
    let is = |name, about| Constant { name, domain: Domain::Boolean, about };
    vec![
        number("servers", 1, 5, "how many servers there are"),
        number("spare", 0, 4, "how many of them are no members at first"),
        number("proposers", 1, 5, "how many of them time out"),
        number("accept-quorum", 0, 5, "how many voters choose a value; 0 if both quorums are majorities"),
        number("rounds", 1, 1_000, "the last round of ballots; each proposer has one ballot in a round"),
        number("slots", 1, 1_000, "the last slot"),
        number("commands", 0, 100, "how many different commands clients have"),
        number("crashes", 0, 1_000, "how many crashes there may be"),
        number("messages", 0, 5, "how many messages can be in flight; 0 if each can arrive at any time, repeatedly"),
        number("batch", 1, 4, "how many values or votes a message can have"),
        number("window", 1, 8, "how many values a follower is sent before it acknowledges them"),
        is("pre-vote", "whether servers ask for pre-votes, and a leader without a quorum steps down"),
        is("async-disk", "whether servers take steps while their disks sync"),
        is("transfers", "whether clients ask leaders to hand over"),
        is("changes", "whether clients ask for other voters"),
        number("reads", 0, 100, "how many rounds of reads a leader confirms"),
        number("snapshots", 0, 5, "how many parts a snapshot has; 0 if logs are not trimmed"),
        number("keep", 0, 100, "how many slots a follower may lack without losing them to a snapshot"),
    ]
}

/// Returns the constants of the simulated run of a seed. The periods have no common factor, so all features meet.
pub(super) fn simulated(seed: u64) -> Vec<(&'static str, Value)> {
    let pick = |choices: &[i64]| Value::from(choices[seed as usize % choices.len()]);
    let changes = seed.is_multiple_of(3);
    let servers = if seed % 5 < 2 { 5 - seed as usize % 5 } else { 3 };
    vec![
        ("servers", servers.into()),
        ("spare", if changes { servers - 3 } else { 0 }.into()),
        ("proposers", servers.into()),
        ("accept-quorum", pick(&[0, 0, 2, 0, 1, 0, 3])),
        ("rounds", 1_000_i64.into()),
        ("slots", 1_000_i64.into()),
        ("commands", 100_i64.into()),
        ("crashes", 1_000_i64.into()),
        ("messages", 0_i64.into()),
        ("batch", (1 + seed as usize % 11 % 4).into()),
        ("window", (8 - seed as usize % 13 % 8).into()),
        // Without it, servers that were removed depose leaders.
        ("pre-vote", (changes || seed % 4 < 2).into()),
        ("async-disk", seed.is_multiple_of(2).into()),
        ("transfers", (seed % 17 < 8).into()),
        ("changes", changes.into()),
        ("reads", if seed % 19 < 10 { 60_i64 } else { 0 }.into()),
        ("snapshots", (3 - seed as usize % 23 % 4).into()),
        ("keep", if seed % 29 < 20 { 0_i64 } else { 4 }.into()),
    ]
}

pub(super) const BOUNDS: &[(&str, &str, &str, [u64; 3])] = &[
    (
        "ci",
        "two rivals and a crash",
        "servers=3 proposers=2 commands=2 crashes=1 messages=2 window=2",
        [144_241, 39_064, 30],
    ),
    ("repeated", "every message can arrive again", "servers=2 rounds=2 commands=1 messages=0", [717_366, 58_928, 29]),
    ("log", "gaps, and promises in parts", "slots=2 crashes=0", [420_544, 134_165, 40]),
    ("log-pair", "the same in several rounds", "servers=2 rounds=3 slots=2 crashes=0 messages=1", [19_091, 9_289, 30]),
    ("write-one", "one voter chooses, and all promise", "accept-quorum=1 crashes=0", [7_423, 2_521, 21]),
    (
        "pre-vote",
        "pre-votes and transfers",
        "servers=2 rounds=2 commands=1 crashes=0 pre-vote=true transfers=true",
        [389_340, 64_649, 34],
    ),
    ("async-disk", "a crash before a sync", "servers=2 rounds=2 commands=1 async-disk=true", [112_390, 26_377, 32]),
    ("reads", "reads at a new leader", "servers=2 rounds=2 commands=1 crashes=0 reads=2", [149_583, 34_496, 29]),
    (
        "snapshots",
        "snapshots in parts",
        "servers=2 accept-quorum=1 rounds=2 slots=2 commands=1 crashes=0 snapshots=2",
        [327_879, 65_795, 31],
    ),
    (
        "members",
        "the voters change",
        "servers=2 rounds=2 slots=2 commands=1 crashes=0 changes=true",
        [488_667, 73_037, 28],
    ),
    (
        "members-learner",
        "a server joins",
        "servers=2 spare=1 rounds=2 slots=3 commands=0 crashes=0 changes=true async-disk=true",
        [189_171, 26_612, 29],
    ),
    (
        "members-crash",
        "a server joins by a snapshot, with a crash",
        "servers=2 spare=1 rounds=3 slots=4 commands=0 messages=1 changes=true snapshots=1",
        [14_313, 2_506, 20],
    ),
    (
        "three-members",
        "three voters change",
        "proposers=1 rounds=2 slots=2 commands=0 crashes=0 changes=true",
        [392_032, 42_225, 27],
    ),
    ("rounds", "three servers in two rounds", "rounds=2 crashes=0", [165_925, 54_827, 37]),
    ("three-disks", "three servers, and a crash before a sync", "commands=1 async-disk=true", [186_877, 46_460, 38]),
    ("three-reads", "a read at a replaced leader", "commands=1 crashes=0 reads=1", [55_479, 17_987, 34]),
    ("three-pre-vote", "pre-votes among three servers", "commands=1 crashes=0 pre-vote=true", [209_735, 46_353, 43]),
    ("three-snapshots", "snapshots among three servers, with a crash", "commands=1 snapshots=1", [203_729, 41_202, 32]),
    ("deep-log", "gaps in two rounds, with a crash", "rounds=2 slots=2", [33_781_129, 9_072_192, 64]),
    (
        "deep-members",
        "rivals change three voters",
        "rounds=2 slots=2 commands=0 crashes=0 changes=true",
        [48_885_470, 3_192_532, 37],
    ),
];

//! The constants, and their values in exhaustive searches and simulated runs.

use proofmark_vocabulary::{BoundRow, Constant, Counts, Domain, Value};

pub(super) fn constants() -> Vec<Constant> {
    let number = |name, least, most, about| Constant { name, domain: Domain::Integer(least, most), about };
    let is = |name, about| Constant { name, domain: Domain::Boolean, about };
    vec![
        number("servers", 1, 5, "how many servers there are"),
        number("spare", 0, 4, "how many servers are not members at first"),
        number("proposers", 1, 5, "how many servers may start a ballot"),
        number("accept-quorum", 0, 5, "the size of an accept quorum; 0 if both quorums are majorities"),
        number("rounds", 1, 1_000, "the greatest round; each proposer has one ballot in each round"),
        number("slots", 1, 1_000, "the greatest slot"),
        number("commands", 0, 100, "how many different commands clients submit"),
        number("crashes", 0, 1_000, "how many crashes there may be"),
        number("messages", 0, 5, "how many messages can be in flight; 0 if each can arrive at any time, repeatedly"),
        number("batch", 1, 4, "how many values or votes a message can have"),
        number("window", 1, 8, "how many values a follower is sent before it acknowledges them"),
        is("pre-vote", "whether servers ask for pre-votes, and a leader without a quorum steps down"),
        is("async-disk", "whether servers take steps while their disks sync"),
        is("transfers", "whether clients ask for leadership transfers"),
        is("changes", "whether clients ask for membership changes"),
        number("reads", 0, 100, "how many rounds of reads a leader confirms; 0 if clients do not read"),
        number("snapshots", 0, 5, "how many parts a snapshot has; 0 if logs are not trimmed"),
        number("keep", 0, 100, "how many slots a follower may lack without losing them to a snapshot"),
    ]
}

/// Returns the constants of the simulated run of a seed. Features use coprime moduli of the seed, so that their
/// combinations occur.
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
        // Without pre-vote, removed servers would keep deposing the leader.
        ("pre-vote", (changes || seed % 4 < 2).into()),
        ("async-disk", seed.is_multiple_of(2).into()),
        ("transfers", (seed % 17 < 8).into()),
        ("changes", changes.into()),
        ("reads", if seed % 19 < 10 { 60_i64 } else { 0 }.into()),
        ("snapshots", (3 - seed as usize % 23 % 4).into()),
        ("keep", if seed % 29 < 20 { 0_i64 } else { 4 }.into()),
    ]
}

pub(super) const DEFAULTS: &str = "servers=3 spare=0 proposers=2 accept-quorum=0 rounds=2 slots=1 commands=1 \
                                   crashes=0 messages=2 batch=1 window=2 pre-vote=false async-disk=false \
                                   transfers=false changes=false reads=0 snapshots=0 keep=0";

pub(super) const BOUNDS: &[BoundRow] = &[
    BoundRow::new("ci")
        .set("rounds=1 commands=2 crashes=1")
        .counts(Counts { generated: 144_241, distinct: 39_064, depth: 30 })
        .about("two competing proposers and a crash"),
    BoundRow::new("repeated")
        .set("servers=2 crashes=1 messages=0")
        .counts(Counts { generated: 717_366, distinct: 58_928, depth: 29 })
        .about("two servers, and every message can arrive again"),
    BoundRow::new("log")
        .set("rounds=1 slots=2 commands=2")
        .fingerprints()
        .counts(Counts { generated: 420_544, distinct: 134_165, depth: 40 })
        .about("two slots, with gaps in the log and promises that need several messages"),
    BoundRow::new("log-pair")
        .set("servers=2 rounds=3 slots=2 commands=2 messages=1")
        .counts(Counts { generated: 19_091, distinct: 9_289, depth: 30 })
        .about("two servers, two slots and three rounds"),
    BoundRow::new("write-one")
        .set("accept-quorum=1 rounds=1 commands=2")
        .counts(Counts { generated: 7_423, distinct: 2_521, depth: 21 })
        .about("an accept quorum of one voter, and a prepare quorum of all voters"),
    BoundRow::new("pre-vote")
        .set("servers=2 pre-vote=true transfers=true")
        .counts(Counts { generated: 389_340, distinct: 64_649, depth: 34 })
        .about("two servers with pre-vote and leadership transfers"),
    BoundRow::new("async-disk")
        .set("servers=2 crashes=1 async-disk=true")
        .counts(Counts { generated: 112_390, distinct: 26_377, depth: 32 })
        .about("two servers, and a crash before a sync"),
    BoundRow::new("reads")
        .set("servers=2 reads=2")
        .counts(Counts { generated: 149_583, distinct: 34_496, depth: 29 })
        .about("two rounds of reads, also at a new leader"),
    BoundRow::new("snapshots")
        .set("servers=2 accept-quorum=1 slots=2 snapshots=2")
        .counts(Counts { generated: 327_879, distinct: 65_795, depth: 31 })
        .about("snapshots that are sent in two parts"),
    BoundRow::new("members")
        .set("servers=2 slots=2 changes=true")
        .counts(Counts { generated: 488_667, distinct: 73_037, depth: 28 })
        .about("membership changes among two servers"),
    BoundRow::new("members-learner")
        .set("servers=2 spare=1 slots=3 commands=0 async-disk=true changes=true")
        .counts(Counts { generated: 189_171, distinct: 26_612, depth: 29 })
        .about("a second server joins as a learner, while disks sync late"),
    BoundRow::new("members-crash")
        .set("servers=2 spare=1 rounds=3 slots=4 commands=0 crashes=1 messages=1 changes=true snapshots=1")
        .counts(Counts { generated: 14_313, distinct: 2_506, depth: 20 })
        .about("a second server joins and gets a snapshot, with a crash"),
    BoundRow::new("three-members")
        .set("proposers=1 slots=2 commands=0 changes=true")
        .counts(Counts { generated: 392_032, distinct: 42_225, depth: 27 })
        .about("membership changes among three servers"),
    BoundRow::new("rounds")
        .set("commands=2")
        .counts(Counts { generated: 165_925, distinct: 54_827, depth: 37 })
        .about("three servers in two rounds"),
    BoundRow::new("three-disks")
        .set("rounds=1 crashes=1 async-disk=true")
        .counts(Counts { generated: 186_877, distinct: 46_460, depth: 38 })
        .about("three servers, and a crash before a sync"),
    BoundRow::new("three-reads")
        .set("rounds=1 reads=1")
        .counts(Counts { generated: 55_479, distinct: 17_987, depth: 34 })
        .about("three servers, and a read at a deposed leader"),
    BoundRow::new("three-pre-vote")
        .set("rounds=1 pre-vote=true")
        .counts(Counts { generated: 209_735, distinct: 46_353, depth: 43 })
        .about("pre-votes among three servers"),
    BoundRow::new("three-snapshots")
        .set("rounds=1 crashes=1 snapshots=1")
        .counts(Counts { generated: 203_729, distinct: 41_202, depth: 32 })
        .about("snapshots among three servers, with a crash"),
    BoundRow::new("deep-log")
        .set("slots=2 commands=2 crashes=1")
        .fingerprints()
        .counts(Counts { generated: 33_781_129, distinct: 9_072_192, depth: 64 })
        .about("two slots and two rounds, with a crash"),
    BoundRow::new("deep-members")
        .set("slots=2 commands=0 changes=true")
        .fingerprints()
        .counts(Counts { generated: 48_885_470, distinct: 3_192_532, depth: 37 })
        .about("competing proposers change the membership of three servers"),
];

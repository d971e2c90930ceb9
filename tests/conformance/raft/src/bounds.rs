//! The constants, and their values in exhaustive searches and simulated runs.

use proofmark_vocabulary::{Bound, Constant, Counts, Domain, Profile, PropertySet, Value};

const UNITS: &[&str] = &["entries", "bytes", "messages"];

pub(super) fn constants() -> Vec<Constant> {
    let number = |name, least, most, about| Constant { name, domain: Domain::Integer(least, most), about };
    let is = |name, about| Constant { name, domain: Domain::Boolean, about };
    vec![
        number("servers", 1, 5, "how many servers there are"),
        number("terms", 1, 1_000, "the greatest term"),
        number("requests", 0, 100, "how many different requests clients make"),
        number("crashes", 0, 1_000, "how many crashes there may be"),
        number("messages", 0, 5, "how many messages can be in flight; 0 if each can arrive at any time, repeatedly"),
        number("batch", 1, 4, "how many entries a message can have"),
        number("window", 1, 3, "how many entries a follower is sent before it acknowledges them"),
        Constant {
            name: "unit",
            domain: Domain::Choice(UNITS),
            about: "the unit of the limits that the code is given for `batch` and `window`",
        },
        is("pre-vote", "whether servers ask for pre-votes"),
        is("check-quorum", "whether a leader that hears from no quorum steps down, and others keep to theirs"),
        is("async-disk", "whether servers take steps while their disks sync"),
        is("transfers", "whether clients ask leaders to hand over"),
        number("reads", 0, 100, "how many rounds of reads a server confirms; 0 if clients do not read"),
        is("follower-reads", "whether followers take reads too"),
        is("lease", "whether leaders answer reads under a lease"),
        number("snapshots", 0, 5, "how many parts a snapshot has; 0 if logs are not compacted"),
        number("keep", 0, 100, "how many entries a follower may lack without losing them to a snapshot"),
        number("changes", 0, 10, "how many changes of members the log has room for; 0 if members do not change"),
        is("cut-logs", "whether the model sees only the entries that a step compares, even if all would fit"),
        is("all-vote", "whether all servers vote at first if members change, and not only half of them"),
        number("slow", 0, 5, "how many servers time out after two ticks instead of one, with `fixed-election-timeout`"),
    ]
}

/// Returns the constants of the simulated run of a seed.
pub(super) fn simulated(seed: u64) -> Vec<(&'static str, Value)> {
    let is = |bit: u32| Value::from(seed >> bit & 1 == 1);
    let changes = matches!(seed % 100, 50..60 | 90..100);
    let batch = 1 + seed as usize / 4 % 4;
    let units = if batch == 1 { UNITS } else { &UNITS[..2] };
    let leases = matches!(seed % 100, 80..85 | 92..95);
    vec![
        ("servers", if seed % 4 == 3 || changes { 5_i64 } else { 3 }.into()),
        ("terms", 1_000_i64.into()),
        ("requests", 100_i64.into()),
        ("crashes", 1_000_i64.into()),
        ("messages", 0_i64.into()),
        ("batch", batch.into()),
        ("unit", units[seed as usize % 7 % units.len()].into()),
        ("window", (1 + seed as usize / 16 % 3).into()),
        ("pre-vote", is(1)),
        // Servers that were removed could disturb the others, and leases need it.
        ("check-quorum", if changes || leases { true.into() } else { is(2) }),
        ("async-disk", is(3)),
        ("transfers", (80..100).contains(&(seed % 100)).into()),
        ("reads", if matches!(seed % 100, 60..85 | 90..95) { 100_i64 } else { 0 }.into()),
        ("follower-reads", is(0)),
        ("lease", leases.into()),
        ("snapshots", if (35..60).contains(&(seed % 100)) { 1 + seed.cast_signed() % 3 } else { 0 }.into()),
        ("keep", if seed.is_multiple_of(3) { 4_i64 } else { 0 }.into()),
        ("changes", if changes { 10_i64 } else { 0 }.into()),
        ("slow", (seed % 3).cast_signed().into()),
    ]
}

/// The constants of the first bound.
fn ci() -> Vec<(&'static str, Value)> {
    vec![
        number("servers", 3),
        number("terms", 2),
        number("requests", 1),
        number("crashes", 1),
        number("messages", 2),
        number("batch", 1),
        number("window", 1),
        ("unit", "entries".into()),
        ("pre-vote", false.into()),
        ("check-quorum", false.into()),
        ("async-disk", false.into()),
        ("transfers", false.into()),
        number("reads", 0),
        ("follower-reads", false.into()),
        ("lease", false.into()),
        number("snapshots", 0),
        number("keep", 0),
        number("changes", 0),
        ("cut-logs", false.into()),
        ("all-vote", false.into()),
        number("slow", 0),
    ]
}

/// A bound with changes to the constants of the first one, and its counts: generated and distinct states, and depth.
fn bound(
    name: &'static str,
    about: &'static str,
    changes: &[(&'static str, Value)],
    [generated, distinct, depth]: [u64; 3],
) -> Bound {
    let mut constants = ci();
    for (name, value) in changes {
        constants.iter_mut().filter(|(constant, _)| constant == name).for_each(|(_, old)| *old = value.clone());
    }
    Bound {
        name,
        about,
        profile: if name.starts_with("deep") { Profile::Deep } else { Profile::Ci },
        constants,
        properties: PropertySet::All,
        expected: &[],
        counts: Some(Counts { generated, distinct, depth }),
    }
}

fn number(name: &'static str, value: i64) -> (&'static str, Value) {
    (name, value.into())
}

fn is(name: &'static str) -> (&'static str, Value) {
    (name, true.into())
}

pub(super) fn bounds() -> Vec<Bound> {
    [elections_and_logs(), windows(), reads_and_transfers(), leases(), snapshots(), members(), deep()].concat()
}

fn elections_and_logs() -> Vec<Bound> {
    vec![
        bound("ci", "elections, a request and a crash", &[], [8_177_551, 2_167_861, 44]),
        bound(
            "repeated",
            "two servers, and every message can arrive again",
            &[number("servers", 2), number("messages", 0)],
            [4_055_671, 259_310, 35],
        ),
        bound(
            "four",
            "an election of four servers, and every message can arrive again",
            &[
                number("servers", 4),
                number("terms", 1),
                number("requests", 0),
                number("crashes", 0),
                number("messages", 0),
            ],
            [5_946_789, 290_393, 24],
        ),
        bound(
            "conflicts",
            "three terms, whose leaders' logs conflict",
            &[number("terms", 3), number("requests", 0), number("crashes", 0)],
            [1_434_883, 488_769, 45],
        ),
        bound(
            "pre-vote",
            "elections with pre-votes",
            &[number("requests", 0), number("crashes", 0), is("pre-vote")],
            [1_142_635, 381_383, 55],
        ),
        bound(
            "check-quorum",
            "leaders that step down",
            &[number("requests", 0), number("crashes", 0), is("check-quorum")],
            [2_623_105, 573_323, 38],
        ),
        bound(
            "async-disk",
            "elections while disks sync",
            &[number("requests", 0), is("async-disk")],
            [4_634_689, 1_166_959, 47],
        ),
        bound(
            "async-log",
            "two servers whose logs sync late",
            &[number("servers", 2), is("async-disk")],
            [611_933, 138_936, 43],
        ),
        bound(
            "async-quorum",
            "leaders that step down when their disks stall",
            &[number("servers", 2), number("requests", 0), is("check-quorum"), is("async-disk")],
            [304_473, 60_382, 40],
        ),
    ]
}

fn windows() -> Vec<Bound> {
    vec![
        bound(
            "window",
            "two entries in a message and in flight",
            &[number("servers", 2), number("requests", 2), number("batch", 2), number("window", 2)],
            [924_157, 219_399, 41],
        ),
        bound(
            "window-bytes",
            "messages and windows that are limited in bytes",
            &[
                number("servers", 2),
                number("terms", 1),
                number("requests", 3),
                number("crashes", 0),
                number("messages", 3),
                number("batch", 2),
                number("window", 3),
                ("unit", "bytes".into()),
            ],
            [1_961_065, 334_930, 35],
        ),
        bound(
            "window-messages",
            "a window of two messages",
            &[
                number("servers", 2),
                number("terms", 1),
                number("requests", 3),
                number("crashes", 0),
                number("messages", 3),
                number("window", 2),
                ("unit", "messages".into()),
            ],
            [1_085_017, 184_366, 30],
        ),
    ]
}

fn leases() -> Vec<Bound> {
    vec![
        bound(
            "leases",
            "two servers that read under a lease, hand over and crash",
            &[
                number("servers", 2),
                number("requests", 0),
                is("check-quorum"),
                is("transfers"),
                number("reads", 1),
                is("lease"),
            ],
            [998_069, 160_838, 35],
        ),
        bound(
            "leases-late",
            "a late answer tells a later term to a server that has promised not to vote",
            &[
                number("servers", 2),
                is("pre-vote"),
                number("requests", 0),
                number("crashes", 0),
                number("messages", 3),
                is("check-quorum"),
                number("reads", 1),
                is("lease"),
            ],
            [8_945_365, 1_270_066, 43],
        ),
        bound(
            "deep-leases",
            "an election while a third server has promised not to vote",
            &[number("requests", 0), number("crashes", 0), is("check-quorum"), number("reads", 1), is("lease")],
            [11_665_591, 2_231_270, 42],
        ),
    ]
}

fn reads_and_transfers() -> Vec<Bound> {
    vec![
        bound(
            "transfer",
            "leaders that hand over while others keep to them",
            &[number("requests", 0), number("crashes", 0), is("check-quorum"), is("transfers")],
            [15_280_477, 2_501_069, 41],
        ),
        bound(
            "transfer-log",
            "two servers, one of which lacks entries when it is to lead",
            &[number("servers", 2), number("terms", 3), is("transfers")],
            [2_264_765, 471_249, 42],
        ),
        bound(
            "reads",
            "leaders that confirm reads",
            &[number("requests", 0), number("crashes", 0), number("reads", 1)],
            [742_594, 223_338, 37],
        ),
        bound(
            "reads-again",
            "two servers that confirm two rounds of reads, and every message can arrive again",
            &[
                number("servers", 2),
                number("requests", 0),
                number("crashes", 0),
                number("messages", 0),
                number("reads", 2),
            ],
            [567_175, 35_737, 29],
        ),
        bound(
            "follower-reads",
            "a leader that confirms reads for a follower",
            &[number("servers", 2), number("requests", 0), number("reads", 2), is("follower-reads")],
            [2_577_591, 464_895, 35],
        ),
    ]
}

fn snapshots() -> Vec<Bound> {
    vec![
        bound(
            "snapshots",
            "leaders that have replaced entries by a snapshot in two parts",
            &[number("terms", 1), number("snapshots", 2)],
            [1_924_609, 426_880, 36],
        ),
        bound(
            "snapshots-again",
            "a second snapshot while the first is in flight",
            &[number("terms", 1), number("requests", 2), number("crashes", 0), number("snapshots", 2)],
            [7_432_897, 1_442_801, 40],
        ),
        bound(
            "snapshots-keep",
            "snapshots that are deferred for a slow follower",
            &[
                number("terms", 1),
                number("requests", 2),
                number("crashes", 0),
                number("snapshots", 1),
                number("keep", 1),
            ],
            [10_996_441, 1_683_353, 42],
        ),
        bound(
            "deep-snapshots",
            "snapshots that replace conflicting entries",
            &[number("crashes", 0), number("snapshots", 1)],
            [9_228_661, 1_715_286, 48],
        ),
    ]
}

fn members() -> Vec<Bound> {
    vec![
        bound(
            "members-two",
            "a second server joins, and one leaves",
            &[number("servers", 2), number("requests", 0), number("changes", 1)],
            [710_655, 118_411, 43],
        ),
        bound(
            "members-disk",
            "a single voter whose disk syncs late is joined by another",
            &[number("servers", 2), number("terms", 1), number("crashes", 0), number("changes", 1), is("async-disk")],
            [2_893_110, 417_251, 45],
        ),
        bound(
            "members",
            "a third server joins, and one leaves",
            &[number("requests", 0), number("crashes", 0), number("changes", 1)],
            [6_062_554, 974_381, 54],
        ),
        bound(
            "members-leave",
            "a server that is removed while it leads",
            &[number("requests", 0), number("crashes", 0), number("changes", 1), is("all-vote")],
            [5_916_440, 1_032_430, 46],
        ),
        bound(
            "deep-members",
            "a third server joins, and one leaves, with a crash",
            &[number("requests", 0), number("changes", 1)],
            [38_295_473, 5_880_181, 56],
        ),
        bound(
            "members-snapshots",
            "a new server that gets a snapshot",
            &[
                number("terms", 1),
                number("requests", 0),
                number("crashes", 0),
                number("changes", 1),
                number("snapshots", 1),
            ],
            [7_792_487, 830_220, 51],
        ),
    ]
}

fn deep() -> Vec<Bound> {
    vec![
        bound(
            "deep-conflicts",
            "three terms, and a request",
            &[number("terms", 3), number("crashes", 0)],
            [11_935_708, 3_671_654, 50],
        ),
        bound(
            "deep-window",
            "three terms, and two entries in a message and in flight",
            &[number("servers", 2), number("terms", 3), number("requests", 2), number("batch", 2), number("window", 2)],
            [8_111_947, 1_916_549, 48],
        ),
        bound(
            "deep-all",
            "two servers with everything that can be on",
            &[number("servers", 2), is("pre-vote"), is("check-quorum"), is("async-disk")],
            [14_735_969, 2_647_308, 55],
        ),
    ]
}

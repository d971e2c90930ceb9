//! The constants, and their values in exhaustive searches and simulated runs.

use proofmark_vocabulary::{Bound, BoundRow, Constant, Counts, Domain, Value};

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
        is("check-quorum", "whether a leader without a quorum steps down, and its followers ignore candidates"),
        is("async-disk", "whether servers take steps while their disks sync"),
        is("transfers", "whether clients ask for leadership transfers"),
        number("reads", 0, 100, "how many rounds of reads a server confirms; 0 if clients do not read"),
        is("follower-reads", "whether followers also accept reads"),
        is("lease", "whether leaders answer reads under a lease"),
        number("snapshots", 0, 5, "how many parts a snapshot has; 0 if logs are not compacted"),
        number("keep", 0, 100, "how many entries a follower may lack without losing them to a snapshot"),
        number("changes", 0, 10, "how many membership changes the log has room for; 0 if members do not change"),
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

pub(super) fn bounds() -> Vec<Bound> {
    Bound::from_rows(&constants(), DEFAULTS, BOUNDS)
}

const DEFAULTS: &str = "servers=3 terms=2 requests=0 crashes=0 messages=2 batch=1 window=1 unit=entries \
                        pre-vote=false check-quorum=false async-disk=false transfers=false reads=0 \
                        follower-reads=false lease=false snapshots=0 keep=0 changes=0 cut-logs=false all-vote=false \
                        slow=0";

const BOUNDS: &[BoundRow] = &[
    // Elections and logs.
    BoundRow::new("ci")
        .set("requests=1 crashes=1")
        .fingerprints()
        .counts(Counts { generated: 8_177_551, distinct: 2_167_861, depth: 44 })
        .about("elections, a request and a crash"),
    BoundRow::new("repeated")
        .set("servers=2 requests=1 crashes=1 messages=0")
        .fingerprints()
        .counts(Counts { generated: 4_055_671, distinct: 259_310, depth: 35 })
        .about("two servers, and every message can arrive again"),
    BoundRow::new("four")
        .set("servers=4 terms=1 messages=0")
        .fingerprints()
        .counts(Counts { generated: 5_946_789, distinct: 290_393, depth: 24 })
        .about("an election of four servers, and every message can arrive again"),
    BoundRow::new("conflicts")
        .set("terms=3")
        .fingerprints()
        .counts(Counts { generated: 1_434_883, distinct: 488_769, depth: 45 })
        .about("three terms, whose leaders' logs conflict"),
    BoundRow::new("pre-vote")
        .set("pre-vote=true")
        .fingerprints()
        .counts(Counts { generated: 1_142_635, distinct: 381_383, depth: 55 })
        .about("elections with pre-votes"),
    BoundRow::new("check-quorum")
        .set("check-quorum=true")
        .fingerprints()
        .counts(Counts { generated: 2_623_105, distinct: 573_323, depth: 38 })
        .about("leaders that step down"),
    BoundRow::new("async-disk")
        .set("crashes=1 async-disk=true")
        .fingerprints()
        .counts(Counts { generated: 4_634_689, distinct: 1_166_959, depth: 47 })
        .about("elections while disks sync"),
    BoundRow::new("async-log")
        .set("servers=2 requests=1 crashes=1 async-disk=true")
        .fingerprints()
        .counts(Counts { generated: 611_933, distinct: 138_936, depth: 43 })
        .about("two servers whose logs sync late"),
    BoundRow::new("async-quorum")
        .set("servers=2 crashes=1 check-quorum=true async-disk=true")
        .counts(Counts { generated: 304_473, distinct: 60_382, depth: 40 })
        .about("leaders that step down when their disks stall"),
    // Windows.
    BoundRow::new("window")
        .set("servers=2 requests=2 crashes=1 batch=2 window=2")
        .fingerprints()
        .counts(Counts { generated: 924_157, distinct: 219_399, depth: 41 })
        .about("two entries in a message and in flight"),
    BoundRow::new("window-bytes")
        .set("servers=2 terms=1 requests=3 messages=3 batch=2 window=3 unit=bytes")
        .fingerprints()
        .counts(Counts { generated: 1_961_065, distinct: 334_930, depth: 35 })
        .about("messages and windows that are limited in bytes"),
    BoundRow::new("window-messages")
        .set("servers=2 terms=1 requests=3 messages=3 window=2 unit=messages")
        .fingerprints()
        .counts(Counts { generated: 1_085_017, distinct: 184_366, depth: 30 })
        .about("a window of two messages"),
    // Transfers and reads.
    BoundRow::new("transfer")
        .set("check-quorum=true transfers=true")
        .fingerprints()
        .counts(Counts { generated: 15_280_477, distinct: 2_501_069, depth: 41 })
        .about("leadership transfers while followers ignore other candidates"),
    BoundRow::new("transfer-log")
        .set("servers=2 terms=3 requests=1 crashes=1 transfers=true")
        .fingerprints()
        .counts(Counts { generated: 2_264_765, distinct: 471_249, depth: 42 })
        .about("two servers, and a transfer whose target lacks entries"),
    BoundRow::new("reads")
        .set("reads=1")
        .fingerprints()
        .counts(Counts { generated: 742_594, distinct: 223_338, depth: 37 })
        .about("leaders that confirm reads"),
    BoundRow::new("reads-again")
        .set("servers=2 messages=0 reads=2")
        .counts(Counts { generated: 567_175, distinct: 35_737, depth: 29 })
        .about("two servers that confirm two rounds of reads, and every message can arrive again"),
    BoundRow::new("follower-reads")
        .set("servers=2 crashes=1 reads=2 follower-reads=true")
        .fingerprints()
        .counts(Counts { generated: 2_577_591, distinct: 464_895, depth: 35 })
        .about("a leader that confirms reads for a follower"),
    // Leases.
    BoundRow::new("leases")
        .set("servers=2 crashes=1 check-quorum=true transfers=true reads=1 lease=true")
        .fingerprints()
        .counts(Counts { generated: 998_069, distinct: 160_838, depth: 35 })
        .about("two servers with leases, leadership transfers and crashes"),
    BoundRow::new("leases-late")
        .set("servers=2 messages=3 pre-vote=true check-quorum=true reads=1 lease=true")
        .fingerprints()
        .counts(Counts { generated: 8_945_365, distinct: 1_270_066, depth: 43 })
        .about("a late answer tells a later term to a server that has promised not to vote"),
    BoundRow::new("deep-leases")
        .set("check-quorum=true reads=1 lease=true")
        .fingerprints()
        .counts(Counts { generated: 11_665_591, distinct: 2_231_270, depth: 42 })
        .about("an election while a third server has promised not to vote"),
    // Snapshots.
    BoundRow::new("snapshots")
        .set("terms=1 requests=1 crashes=1 snapshots=2")
        .fingerprints()
        .counts(Counts { generated: 1_924_609, distinct: 426_880, depth: 36 })
        .about("leaders that have replaced entries by a snapshot in two parts"),
    BoundRow::new("snapshots-again")
        .set("terms=1 requests=2 snapshots=2")
        .fingerprints()
        .counts(Counts { generated: 7_432_897, distinct: 1_442_801, depth: 40 })
        .about("a second snapshot while the first is in flight"),
    BoundRow::new("snapshots-keep")
        .set("terms=1 requests=2 snapshots=1 keep=1")
        .fingerprints()
        .counts(Counts { generated: 10_996_441, distinct: 1_683_353, depth: 42 })
        .about("snapshots that are deferred for a slow follower"),
    BoundRow::new("deep-snapshots")
        .set("requests=1 snapshots=1")
        .fingerprints()
        .counts(Counts { generated: 9_228_661, distinct: 1_715_286, depth: 48 })
        .about("snapshots that replace conflicting entries"),
    // Changes of members.
    BoundRow::new("members-two")
        .set("servers=2 crashes=1 changes=1")
        .fingerprints()
        .counts(Counts { generated: 710_655, distinct: 118_411, depth: 43 })
        .about("a second server joins, and one leaves"),
    BoundRow::new("members-disk")
        .set("servers=2 terms=1 requests=1 async-disk=true changes=1")
        .fingerprints()
        .counts(Counts { generated: 2_893_110, distinct: 417_251, depth: 45 })
        .about("a single voter whose disk syncs late is joined by another"),
    BoundRow::new("members")
        .set("changes=1")
        .fingerprints()
        .counts(Counts { generated: 6_062_554, distinct: 974_381, depth: 54 })
        .about("a third server joins, and one leaves"),
    BoundRow::new("members-leave")
        .set("changes=1 all-vote=true")
        .fingerprints()
        .counts(Counts { generated: 5_916_440, distinct: 1_032_430, depth: 46 })
        .about("a server that is removed while it leads"),
    BoundRow::new("deep-members")
        .set("crashes=1 changes=1")
        .fingerprints()
        .counts(Counts { generated: 38_295_473, distinct: 5_880_181, depth: 56 })
        .about("a third server joins, and one leaves, with a crash"),
    BoundRow::new("members-snapshots")
        .set("terms=1 snapshots=1 changes=1")
        .fingerprints()
        .counts(Counts { generated: 7_792_487, distinct: 830_220, depth: 51 })
        .about("a new server that gets a snapshot"),
    // Larger searches.
    BoundRow::new("deep-conflicts")
        .set("terms=3 requests=1")
        .fingerprints()
        .counts(Counts { generated: 11_935_708, distinct: 3_671_654, depth: 50 })
        .about("three terms, and a request"),
    BoundRow::new("deep-window")
        .set("servers=2 terms=3 requests=2 crashes=1 batch=2 window=2")
        .fingerprints()
        .counts(Counts { generated: 8_111_947, distinct: 1_916_549, depth: 48 })
        .about("three terms, and two entries in a message and in flight"),
    BoundRow::new("deep-all")
        .set("servers=2 requests=1 crashes=1 pre-vote=true check-quorum=true async-disk=true")
        .fingerprints()
        .counts(Counts { generated: 14_735_969, distinct: 2_647_308, depth: 55 })
        .about("two servers with pre-vote, check-quorum, late syncs and a crash"),
];

//! The constants, and their values in exhaustive searches and simulated runs.

use proofmark_vocabulary::{Bound, BoundRow, Constant, Counts, Domain, Value};

pub(super) fn constants() -> Vec<Constant> {
    let number = |name, least, most, about| Constant { name, domain: Domain::Integer(least, most), about };
    let is = |name, about| Constant { name, domain: Domain::Boolean, about };
    vec![
        number("clients", 1, 3, "how many clients there are"),
        number("attempts", 1, 2, "how many times each client asks for the lock"),
        number("lease", 1, 2, "the session lease, in ticks; with 2, the master commits checkpoints"),
        number("ticks", 0, 1_000, "how many ticks pass"),
        number("messages", 1, 12, "how many messages can be in flight in an exhaustive search"),
        number("pace", 1, 20, "how much more likely other events are than ticks and faults in a simulated run"),
        is("renewals", "whether an exhaustive search lets clients renew their leases"),
        is("shared", "whether clients also ask for the lock in shared mode"),
        is("fenced", "whether holders write to a resource that checks their sequencers"),
        is("lock-delay", "whether holders ask for a lock-delay of one tick"),
        is("duplicates", "whether every request may arrive again, and grants may arrive late"),
        is("failovers", "whether the master may fail over at any time"),
    ]
}

pub(super) fn all() -> Vec<Bound> {
    Bound::from_rows(&constants(), DEFAULTS, BOUNDS)
}

/// Returns the constants of the model-driven tests.
pub(super) fn driven() -> Vec<(&'static str, Value)> {
    vec![
        ("clients", 1_i64.into()),
        ("attempts", 1_i64.into()),
        ("lease", 2_i64.into()),
        ("ticks", 3_i64.into()),
        ("messages", 12_i64.into()),
        ("pace", 1_i64.into()),
        ("renewals", true.into()),
        ("shared", false.into()),
        ("fenced", false.into()),
        ("lock-delay", true.into()),
        ("duplicates", true.into()),
        ("failovers", true.into()),
    ]
}

/// Returns the constants of the simulated run of a seed. Features use coprime moduli of the seed, so that all their
/// combinations occur.
pub(super) fn simulated(seed: u64) -> Vec<(&'static str, Value)> {
    vec![
        ("clients", 3_i64.into()),
        ("attempts", 2_i64.into()),
        ("lease", if seed % 5 < 2 { 1_i64 } else { 2 }.into()),
        ("ticks", 1_000_i64.into()),
        ("messages", 2_i64.into()),
        ("pace", (2 + 2 * (seed % 7).cast_signed()).into()),
        ("renewals", true.into()),
        ("shared", seed.is_multiple_of(2).into()),
        ("fenced", true.into()),
        ("lock-delay", seed.is_multiple_of(3).into()),
        ("duplicates", true.into()),
        ("failovers", true.into()),
    ]
}

const DEFAULTS: &str = "clients=2 attempts=1 lease=1 ticks=0 messages=12 pace=1 renewals=false shared=false \
                        fenced=false lock-delay=false duplicates=false failovers=false";

const BOUNDS: &[BoundRow] = &[
    BoundRow::new("ci")
        .set("ticks=1 messages=2 renewals=true fenced=true")
        .counts(Counts { generated: 296_580, distinct: 57_315, depth: 24 })
        .about("a holder that pauses beyond its lease, and a fence"),
    BoundRow::new("lock-delay")
        .set("ticks=2 messages=1 lock-delay=true failovers=true")
        .counts(Counts { generated: 65_018, distinct: 12_168, depth: 19 })
        .about("a lock-delay, and failovers"),
    BoundRow::new("shared")
        .set("clients=3 messages=1 shared=true")
        .counts(Counts { generated: 155_461, distinct: 40_311, depth: 18 })
        .about("three clients that lock in shared or exclusive mode"),
    BoundRow::new("duplicates")
        .set("attempts=2 duplicates=true")
        .counts(Counts { generated: 166_821, distinct: 13_201, depth: 22 })
        .about("two attempts for each client, and every request can arrive again"),
    BoundRow::new("checkpoints")
        .set("clients=1 lease=2 ticks=3 renewals=true lock-delay=true failovers=true")
        .counts(Counts { generated: 35_948, distinct: 7_450, depth: 21 })
        .about("a lease of two ticks, with checkpoints"),
    BoundRow::new("deep-fence")
        .set("ticks=1 renewals=true fenced=true")
        .fingerprints()
        .counts(Counts { generated: 962_934, distinct: 132_861, depth: 25 })
        .about("a fence, with any number of messages"),
    BoundRow::new("deep-lock-delay")
        .set("ticks=2 messages=2 renewals=true lock-delay=true failovers=true")
        .fingerprints()
        .counts(Counts { generated: 2_317_177, distinct: 370_656, depth: 27 })
        .about("a lock-delay and failovers, with renewals"),
    BoundRow::new("deep-shared")
        .set("clients=3 shared=true")
        .fingerprints()
        .counts(Counts { generated: 799_205, distinct: 108_201, depth: 17 })
        .about("shared and exclusive mode, with any number of messages"),
];

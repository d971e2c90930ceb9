//! The constants, and their values in exhaustive searches and simulated runs.

use proofmark_vocabulary::{Bound, BoundRow, Constant, Counts, Domain, Value};

pub(super) fn constants() -> Vec<Constant> {
    let number = |name, least, most, about| Constant { name, domain: Domain::Integer(least, most), about };
    let is = |name, about| Constant { name, domain: Domain::Boolean, about };
    vec![
        number("clients", 1, 3, "how many clients there are"),
        number("attempts", 1, 2, "how often each asks for the lock"),
        number("lease", 1, 2, "the session lease, in ticks; with 2, the master commits checkpoints"),
        number("ticks", 0, 1_000, "how many ticks pass"),
        number("messages", 1, 12, "how many messages can be on their way in an exhaustive search"),
        number("pace", 1, 20, "how much more likely other events are than ticks and faults in a simulated run"),
        is("renewals", "whether an exhaustive search lets clients renew their leases"),
        is("shared", "whether the lock is asked for in shared mode too"),
        is("fenced", "whether holders write to a resource with a fence"),
        is("lock-delay", "whether holders ask for a lock-delay of one tick"),
        is("duplicates", "whether every request may arrive again, and grants may arrive late"),
        is("failovers", "whether there may be a new master at any time"),
    ]
}

pub(super) fn all() -> Vec<Bound> {
    Bound::from_rows(&constants(), DEFAULTS, BOUNDS)
}

pub(super) fn driven() -> Vec<(&'static str, Value)> {
    values([1, 1, 2, 3, 12], &["renewals", "lock-delay", "duplicates", "failovers"])
}

/// Returns the constants of the simulated run of a seed. The periods have no common factor, so all features meet.
pub(super) fn simulated(seed: u64) -> Vec<(&'static str, Value)> {
    let mut values = values([3, 2, 2, 1_000, 2], &["renewals", "fenced", "duplicates", "failovers"]);
    values.extend([
        ("shared", seed.is_multiple_of(2).into()),
        ("lock-delay", seed.is_multiple_of(3).into()),
        ("lease", if seed % 5 < 2 { 1_i64 } else { 2 }.into()),
        ("pace", (2 + 2 * (seed % 7).cast_signed()).into()),
    ]);
    values
}

/// Returns all constants. The sizes are the clients, the attempts, the lease, the ticks and the messages.
fn values(sizes: [i64; 5], features: &[&str]) -> Vec<(&'static str, Value)> {
    let numbers = ["clients", "attempts", "lease", "ticks", "messages"].into_iter().zip(sizes).chain([("pace", 1)]);
    let switches = ["renewals", "shared", "fenced", "lock-delay", "duplicates", "failovers"];
    let switches = switches.map(|name| (name, features.contains(&name).into()));
    numbers.map(|(name, number)| (name, number.into())).chain(switches).collect()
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
        .about("three readers and writers"),
    BoundRow::new("duplicates")
        .set("attempts=2 duplicates=true")
        .counts(Counts { generated: 166_821, distinct: 13_201, depth: 22 })
        .about("two attempts each, and every request may come again"),
    BoundRow::new("checkpoints")
        .set("clients=1 lease=2 ticks=3 renewals=true lock-delay=true failovers=true")
        .counts(Counts { generated: 35_948, distinct: 7_450, depth: 21 })
        .about("a lease of two ticks, with checkpoints"),
    BoundRow::new("deep-fence")
        .set("ticks=1 renewals=true fenced=true")
        .counts(Counts { generated: 962_934, distinct: 132_861, depth: 25 })
        .about("a fence, with any number of messages"),
    BoundRow::new("deep-lock-delay")
        .set("ticks=2 messages=2 renewals=true lock-delay=true failovers=true")
        .counts(Counts { generated: 2_317_177, distinct: 370_656, depth: 27 })
        .about("a lock-delay and failovers, with renewals"),
    BoundRow::new("deep-shared")
        .set("clients=3 shared=true")
        .counts(Counts { generated: 799_205, distinct: 108_201, depth: 17 })
        .about("readers and writers, with any number of messages"),
];

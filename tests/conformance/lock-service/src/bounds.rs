//! The constants, and their values in exhaustive searches and simulated runs.

use proofmark_vocabulary::{Bound, Constant, Counts, Domain, Profile, PropertySet, Value};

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
    let bound = |name: &'static str, about, sizes, features, [distinct, generated, depth]: [u64; 3]| Bound {
        name,
        about,
        profile: if name.starts_with("deep") { Profile::Deep } else { Profile::Ci },
        constants: values(sizes, features),
        properties: PropertySet::All,
        expected: &[],
        counts: Some(Counts { generated, distinct, depth }),
    };
    let (fence, delay) = (&["renewals", "fenced"][..], &["renewals", "lock-delay", "failovers"][..]);
    let repeats = "two attempts each, and every request may come again";
    vec![
        bound(
            "ci",
            "a holder that pauses beyond its lease, and a fence",
            [2, 1, 1, 1, 2],
            fence,
            [57_315, 296_580, 24],
        ),
        bound("lock-delay", "a lock-delay, and failovers", [2, 1, 1, 2, 1], &delay[1..], [12_168, 65_018, 19]),
        bound("shared", "three readers and writers", [3, 1, 1, 0, 1], &["shared"], [40_311, 155_461, 18]),
        bound("duplicates", repeats, [2, 2, 1, 0, 12], &["duplicates"], [13_201, 166_821, 22]),
        bound("checkpoints", "a lease of two ticks, with checkpoints", [1, 1, 2, 3, 12], delay, [7_450, 35_948, 21]),
        bound("deep-fence", "a fence, with any number of messages", [2, 1, 1, 1, 12], fence, [132_861, 962_934, 25]),
        bound(
            "deep-lock-delay",
            "a lock-delay and failovers, with renewals",
            [2, 1, 1, 2, 2],
            delay,
            [370_656, 2_317_177, 27],
        ),
        bound(
            "deep-shared",
            "readers and writers, with any number of messages",
            [3, 1, 1, 0, 12],
            &["shared"],
            [108_201, 799_205, 17],
        ),
    ]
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

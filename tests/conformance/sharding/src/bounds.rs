//! The constants, and their values in exhaustive searches and simulated runs.

use proofmark_vocabulary::{Constant, Domain, Value};

pub(super) fn constants() -> Vec<Constant> {
    let number = |name, least, most, about| Constant { name, domain: Domain::Integer(least, most), about };
    vec![
        number("shards", 2, 4, "how many shards there are"),
        number("routers", 1, 2, "how many routers there are"),
        number("arcs", 1, 2, "how many arcs there are"),
        number("keys", 1, 4, "how many keys all arcs have together"),
        number("views", 2, 20, "how many views there may be; the model has room for 4"),
        number("writes", 0, 100, "how many writes clients make; the model has room for 3"),
        number("reads", 0, 100, "how many reads clients make"),
        number("batch", 1, 4, "how many new keys a copy has"),
        number("handoffs", 1, 2, "how many arcs a donor copies to one receiver at a time"),
        number("patience", 0, 5, "after how many retries the other side seems to be down"),
        number("attempts", 0, 20, "after how many retries a router gives up; 0 if never"),
        number("crashes", 0, 1_000, "how many crashes there may be"),
        number("messages", 0, 5, "how many messages can be in flight; 0 if each can arrive at any time, repeatedly"),
        number("retry", 20, 1_000, "the time between retries in a simulated run, in milliseconds"),
        number("pace", 1, 20, "how much more likely a command is than a view in a simulated run"),
        Constant {
            name: "tell-routers",
            domain: Domain::Boolean,
            about: "whether routers are told of views; otherwise they learn only from refusals",
        },
    ]
}

pub(super) fn driven() -> Vec<(&'static str, Value)> {
    [("views", 3_i64), ("writes", 1), ("crashes", 0)].map(|(name, value)| (name, value.into())).into()
}

/// Returns the constants of the simulated run of a seed. The periods have no common factor, so all features meet. Every
/// third run is too long for the model.
pub(super) fn simulated(seed: u64) -> Vec<(&'static str, Value)> {
    let pick = |choices: &[i64]| Value::from(choices[seed as usize % choices.len()]);
    let arcs = 1 + seed as usize % 2;
    vec![
        ("shards", pick(&[2, 3, 2, 4, 3])),
        ("routers", (1 + seed as usize % 7 % 2).into()),
        ("arcs", arcs.into()),
        ("keys", arcs.max(1 + seed as usize % 11 % 4).into()),
        ("views", pick(&[4, 4, 20])),
        ("writes", pick(&[3, 3, 60])),
        ("reads", pick(&[12, 12, 40])),
        ("batch", (1 + seed as usize % 13 % 3 / 2).into()),
        ("handoffs", (1 + seed as usize % 17 % 2).into()),
        ("patience", (seed as usize % 19 % 3).into()),
        ("attempts", if seed % 23 < 4 { 3_i64 } else { 0 }.into()),
        // Fast retries cause aborts, and copies that overtake each other. Slow ones leave time for crashes in between.
        ("retry", [20_i64, 600, 20, 200][seed as usize % 37 % 4].into()),
        ("crashes", 1_000_i64.into()),
        ("messages", 0_i64.into()),
        ("pace", (1 + seed as usize % 31 % 3).into()),
        ("tell-routers", (seed % 29 < 10).into()),
    ]
}

pub(super) const BOUNDS: &[(&str, &str, &str, [u64; 3])] = &[
    (
        "ci",
        "an arc moves while it is written, and any node crashes",
        "writes=1 crashes=1 handoffs=2",
        [57_763, 4_098, 23],
    ),
    (
        "keys",
        "two keys are copied one after the other",
        "keys=2 writes=3 crashes=0 messages=2",
        [1_009_669, 186_556, 30],
    ),
    ("writes", "two routers write one key", "routers=2 writes=2 crashes=0", [2_263_587, 103_260, 31]),
    ("reads", "a read at an old owner", "routers=2 reads=1 crashes=0", [768_779, 36_292, 30]),
    ("back", "an arc comes back, or its handoff is aborted", "views=3 crashes=0", [165_465, 7_989, 29]),
    ("back-crash", "an arc comes back while it is written, with a crash", "views=3", [1_070_797, 56_237, 31]),
    ("abort-crash", "four views, with aborts and a crash", "views=4 writes=0", [19_763, 1_610, 19]),
    ("chain", "an arc moves among three shards", "shards=3 views=3 crashes=0", [4_487_781, 177_902, 33]),
    ("overlap", "two arcs move at once, with a crash", "arcs=2 keys=2", [532_093, 28_506, 28]),
    (
        "told",
        "a router that is told of views gives up",
        "tell-routers=true attempts=1 writes=2 crashes=0",
        [846_004, 46_931, 27],
    ),
    (
        "deep-keys",
        "two keys, and every message can arrive again",
        "keys=2 writes=2 crashes=0",
        [10_003_743, 427_818, 33],
    ),
    ("deep-chain", "three shards, and a crash", "shards=3 views=3", [33_553_572, 1_429_211, 35]),
];

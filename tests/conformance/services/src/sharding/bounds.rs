//! The constants, and their values in exhaustive searches and simulated runs.

use proofmark_vocabulary::{BoundRow, Constant, Counts, Domain, Value};

pub(super) fn constants() -> Vec<Constant> {
    let number = |name, least, most, about| Constant { name, domain: Domain::Integer(least, most), about };
    vec![
        number("shards", 2, 4, "how many shards there are"),
        number("routers", 1, 2, "how many routers there are"),
        number("arcs", 1, 2, "how many arcs there are"),
        number("keys", 1, 4, "how many keys all arcs have together"),
        number("views", 2, 20, "how many views there may be; the model supports at most 4"),
        number("writes", 0, 100, "how many writes clients make; the model supports at most 3"),
        number("reads", 0, 100, "how many reads clients make"),
        number("batch", 1, 4, "how many new keys one copy message carries"),
        number("handoffs", 1, 2, "how many arcs a donor copies to one receiver at a time"),
        number("patience", 0, 5, "after how many retries a peer is considered down"),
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

/// Returns the constants of the simulated run of a seed. The periods are coprime, so all combinations of features
/// occur. Every third run is too long for the model.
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

pub(super) const DEFAULTS: &str = "shards=2 routers=1 arcs=1 keys=1 views=2 writes=1 reads=0 batch=1 handoffs=2 \
                                   patience=0 attempts=0 crashes=0 messages=0 retry=20 pace=1 tell-routers=false";

pub(super) const BOUNDS: &[BoundRow] = &[
    BoundRow::new("ci")
        .set("crashes=1")
        .counts(Counts { generated: 57_763, distinct: 4_098, depth: 23 })
        .about("an arc moves while it is written, and any node crashes"),
    BoundRow::new("keys")
        .set("keys=2 writes=3 messages=2")
        .fingerprints()
        .counts(Counts { generated: 1_009_669, distinct: 186_556, depth: 30 })
        .about("two keys are copied one after the other"),
    BoundRow::new("writes")
        .set("routers=2 writes=2")
        .fingerprints()
        .counts(Counts { generated: 2_263_587, distinct: 103_260, depth: 31 })
        .about("two routers write one key"),
    BoundRow::new("reads")
        .set("routers=2 reads=1")
        .counts(Counts { generated: 768_779, distinct: 36_292, depth: 30 })
        .about("a read reaches an old owner"),
    BoundRow::new("back")
        .set("views=3")
        .counts(Counts { generated: 165_465, distinct: 7_989, depth: 29 })
        .about("an arc comes back, or its handoff is aborted"),
    BoundRow::new("back-crash")
        .set("views=3 crashes=1")
        .counts(Counts { generated: 1_070_797, distinct: 56_237, depth: 31 })
        .about("an arc comes back while it is written, with a crash"),
    BoundRow::new("abort-crash")
        .set("views=4 writes=0 crashes=1")
        .counts(Counts { generated: 19_763, distinct: 1_610, depth: 19 })
        .about("four views, with aborts and a crash"),
    BoundRow::new("chain")
        .set("shards=3 views=3")
        .fingerprints()
        .counts(Counts { generated: 4_487_781, distinct: 177_902, depth: 33 })
        .about("an arc moves among three shards"),
    BoundRow::new("overlap")
        .set("arcs=2 keys=2 crashes=1")
        .counts(Counts { generated: 532_093, distinct: 28_506, depth: 28 })
        .about("two arcs move at once, with a crash"),
    BoundRow::new("told")
        .set("writes=2 attempts=1 tell-routers=true")
        .counts(Counts { generated: 846_004, distinct: 46_931, depth: 27 })
        .about("a router is notified of views, and gives up after one retry"),
    BoundRow::new("deep-keys")
        .set("keys=2 writes=2")
        .fingerprints()
        .counts(Counts { generated: 10_003_743, distinct: 427_818, depth: 33 })
        .about("two keys, and every message can arrive again"),
    BoundRow::new("deep-chain")
        .set("shards=3 views=3 crashes=1")
        .fingerprints()
        .counts(Counts { generated: 33_553_572, distinct: 1_429_211, depth: 35 })
        .about("three shards, and a crash"),
];

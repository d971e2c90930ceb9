//! Bounds of distributed transactions, with their constants and recorded counts.

use super::properties::{LIVENESS, NON_BLOCKING};
use proofmark_vocabulary::{BoundRow, Counts};

pub(super) const DEFAULTS: &str =
    "transactions=2 participants=2 coordinators=1 crashes=0 suspicions=0 read-only=false one-phase=false";

pub(super) const BOUNDS: &[BoundRow] = &[
    // A single coordinator that stays down has no successor, so `non-blocking` fails.
    BoundRow::new("ci")
        .set("transactions=1 crashes=1 read-only=true one-phase=true")
        .expect_failures(&[NON_BLOCKING])
        .counts(Counts { generated: 5_506, distinct: 1_592, depth: 16 })
        .about("one transaction and a crash; a single coordinator can block the participants"),
    BoundRow::new("replicated")
        .set("transactions=1 coordinators=3 crashes=1 read-only=true one-phase=true")
        .counts(Counts { generated: 41_372, distinct: 10_768, depth: 16 })
        .about("one transaction and a crash; a replicated coordinator does not block them"),
    BoundRow::new("takeover")
        .set("transactions=1 participants=1 coordinators=3 crashes=1")
        .counts(Counts { generated: 3_813, distinct: 1_338, depth: 13 })
        .about("one participant, whose transaction a new leader must finish"),
    BoundRow::new("suspicion")
        .set("transactions=1 coordinators=3 crashes=1 suspicions=1 read-only=true one-phase=true")
        .counts(Counts { generated: 312_836, distinct: 73_504, depth: 17 })
        .about("a replica takes over while the old leader keeps running"),
    BoundRow::new("crashes")
        .set("transactions=1 crashes=3 read-only=true one-phase=true")
        .expect_failures(&[NON_BLOCKING])
        .counts(Counts { generated: 90_236, distinct: 22_892, depth: 22 })
        .about("up to three crashes"),
    BoundRow::new("three")
        .set("transactions=1 participants=3 coordinators=3 crashes=1 read-only=true one-phase=true")
        .counts(Counts { generated: 382_423, distinct: 70_868, depth: 19 })
        .about("three participants"),
    BoundRow::new("contention")
        .set("read-only=true one-phase=true")
        .counts(Counts { generated: 160_334, distinct: 28_182, depth: 24 })
        .about("two transactions over the same keys, no crash"),
    BoundRow::new("one-key")
        .set("participants=1 coordinators=3 crashes=1 read-only=true one-phase=true")
        .fingerprints()
        .counts(Counts { generated: 576_483, distinct: 152_436, depth: 21 })
        .about("two transactions over one key, a crash and a replicated coordinator"),
    BoundRow::new("shared-locks")
        .set("crashes=1")
        .expect_failures(&[NON_BLOCKING])
        .fingerprints()
        .counts(Counts { generated: 846_620, distinct: 128_685, depth: 27 })
        .about("two transactions over the same keys, and a crash"),
    BoundRow::new("optimised")
        .set("crashes=1 read-only=true one-phase=true")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 2_054_212, distinct: 362_877, depth: 27 })
        .about("two transactions and a crash, with read-only votes and one-phase commit"),
    BoundRow::new("production")
        .set("coordinators=3 crashes=1")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 7_925_228, distinct: 1_111_405, depth: 27 })
        .about("two transactions over the same keys, a crash and a replicated coordinator"),
    BoundRow::new("deep")
        .set("coordinators=3 crashes=1 suspicions=1")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 102_488_504, distinct: 12_991_999, depth: 28 })
        .about("two transactions, a crash, and a takeover from a running leader"),
    BoundRow::new("deep-transactions")
        .set("transactions=3")
        .fingerprints()
        .counts(Counts { generated: 8_509_634, distinct: 878_581, depth: 35 })
        .about("three transactions over the same keys, liveness included"),
    BoundRow::new("deep-participants")
        .set("participants=3 crashes=1")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 42_643_141, distinct: 4_446_827, depth: 33 })
        .about("two transactions over three keys, and a crash"),
];

//! The values of the constants in exhaustive searches.

use proofmark_vocabulary::{BoundRow, Counts};

pub(super) const DEFAULTS: &str = "participants=2 transactions=1 crashes=0 workload=0 simulated=false";

pub(super) const BOUNDS: &[BoundRow] = &[
    BoundRow::new("ci")
        .set("crashes=1")
        .counts(Counts { generated: 10_482, distinct: 1_312, depth: 16 })
        .about("one transaction, and a crash of any node"),
    BoundRow::new("two-transactions")
        .set("participants=1 transactions=2 crashes=1")
        .counts(Counts { generated: 110_300, distinct: 13_361, depth: 18 })
        .about("two transactions that use the same key, and a crash"),
    BoundRow::new("three-crashes")
        .set("participants=1 crashes=3")
        .counts(Counts { generated: 5_899, distinct: 1_368, depth: 14 })
        .about("one transaction, and three crashes"),
    BoundRow::new("three-participants")
        .set("participants=3")
        .counts(Counts { generated: 13_029, distinct: 1_119, depth: 20 })
        .about("three participants, so that a majority differs from all"),
    BoundRow::new("deep")
        .set("transactions=2 crashes=1")
        .fingerprints()
        .about("two transactions with two participants, and a crash"),
];

//! Bounds of the failure detector, with their constants and recorded counts.

use super::properties::{
    ACCURACY, CAN_CONSIDER_ALIVE, COMPLETENESS, CRASHED_IS_REMOVED, DEAD_IS_FINAL, LIVE_NODES_AGREE, LIVENESS,
    OLD_RUMOURS_IGNORED,
};
use proofmark_vocabulary::{BoundRow, Counts};

pub(super) const DEFAULTS: &str = "nodes=3 helpers=0 wrong-timeouts=0 false-deaths=0 crashes=0 restarts=0 late=0 \
                                   duplicates=0 durable=false removal=false tombstones=true resurrection=true \
                                   reconnects=false";

pub(super) const BOUNDS: &[BoundRow] = &[
    BoundRow::new("ci")
        .set("helpers=1 wrong-timeouts=1 crashes=1")
        .counts(Counts { generated: 9_936, distinct: 2_770, depth: 15 })
        .about("a wrong suspicion, a crash and a helper"),
    BoundRow::new("pair")
        .set("nodes=2 wrong-timeouts=2 false-deaths=1 crashes=1 restarts=1 removal=true")
        .counts(Counts { generated: 15_303, distinct: 4_576, depth: 18 })
        .about("two nodes, with wrong suspicions, a false death, a restart and removal"),
    BoundRow::new("restart")
        .set("crashes=1 restarts=1")
        .counts(Counts { generated: 4_685, distinct: 884, depth: 10 })
        .about("a node restarts and has forgotten its incarnation"),
    BoundRow::new("restart-durable")
        .set("crashes=1 restarts=1 durable=true")
        .counts(Counts { generated: 3_101, distinct: 596, depth: 10 })
        .about("a node restarts and has its incarnation on disk"),
    BoundRow::new("two-restarts")
        .set("crashes=2 restarts=2")
        .counts(Counts { generated: 313_502, distinct: 46_394, depth: 19 })
        .about("two nodes restart, or one does twice"),
    BoundRow::new("suspected-restart")
        .set("helpers=1 wrong-timeouts=1 crashes=1 restarts=1")
        .counts(Counts { generated: 388_392, distinct: 53_278, depth: 19 })
        .about("a restart, a wrong suspicion and a helper"),
    BoundRow::new("rejoin")
        .set("crashes=1 restarts=1 removal=true")
        .counts(Counts { generated: 6_914, distinct: 1_394, depth: 12 })
        .about("a removed node comes back"),
    BoundRow::new("rejoin-crash")
        .set("crashes=2 restarts=1 removal=true")
        .counts(Counts { generated: 40_361, distinct: 9_260, depth: 17 })
        .about("a removed node rejoins, and the node through which it joined crashes"),
    BoundRow::new("false-death")
        .set("wrong-timeouts=1 false-deaths=1 removal=true")
        .counts(Counts { generated: 1_251, distinct: 376, depth: 9 })
        .about("a running node is declared dead, and refutes that"),
    BoundRow::new("late")
        .set("wrong-timeouts=1 crashes=1 late=1 duplicates=1")
        .counts(Counts { generated: 291_437, distinct: 63_800, depth: 15 })
        .about("rumours of a wrong suspicion are delayed and duplicated"),
    BoundRow::new("late-restart")
        .set("crashes=1 restarts=1 late=1 duplicates=1")
        .counts(Counts { generated: 171_012, distinct: 25_894, depth: 13 })
        .about("rumours from before a restart are delayed and duplicated"),
    BoundRow::new("late-rejoin")
        .set("crashes=1 restarts=1 late=1 duplicates=1 durable=true removal=true")
        .counts(Counts { generated: 161_475, distinct: 26_344, depth: 14 })
        .about("rumours about a removed node are delayed and duplicated"),
    BoundRow::new("late-removal")
        .set("crashes=1 late=1 duplicates=1 removal=true")
        .counts(Counts { generated: 13_434, distinct: 3_850, depth: 11 })
        .about("rumours about a crashed node are delayed and duplicated"),
    BoundRow::new("strangers")
        .set("wrong-timeouts=2 false-deaths=2 removal=true")
        .expect_failures(&[ACCURACY, CAN_CONSIDER_ALIVE, LIVE_NODES_AGREE])
        .counts(Counts { generated: 140_776, distinct: 24_342, depth: 16 })
        .about("two nodes that have removed each other never meet again if both still know a third"),
    BoundRow::new("reconnects")
        .set("wrong-timeouts=2 false-deaths=2 removal=true reconnects=true")
        .counts(Counts { generated: 157_216, distinct: 24_342, depth: 16 })
        .about("two nodes that have removed each other meet again by reconnecting"),
    BoundRow::new("forgetful")
        .set("crashes=1 removal=true tombstones=false")
        .expect_failures(&[OLD_RUMOURS_IGNORED, DEAD_IS_FINAL, LIVE_NODES_AGREE, COMPLETENESS, CRASHED_IS_REMOVED])
        .counts(Counts { generated: 407, distinct: 152, depth: 9 })
        .about("without tombstones, an old rumour brings a removed member back"),
    BoundRow::new("final")
        .set("nodes=2 wrong-timeouts=1 crashes=1 restarts=1 durable=true resurrection=false")
        .counts(Counts { generated: 951, distinct: 344, depth: 12 })
        .about("a death cannot be refuted, so a node rejoins in a new incarnation"),
    BoundRow::new("final-restart")
        .set("nodes=2 crashes=1 restarts=1 durable=true resurrection=false")
        .counts(Counts { generated: 132, distinct: 54, depth: 8 })
        .about("the same without a wrong suspicion"),
    BoundRow::new("final-wrong")
        .set("wrong-timeouts=1 false-deaths=1 resurrection=false")
        .expect_failures(&[ACCURACY, CAN_CONSIDER_ALIVE, LIVE_NODES_AGREE])
        .counts(Counts { generated: 588, distinct: 202, depth: 9 })
        .about("a death cannot be refuted, so a false one is permanent"),
    BoundRow::new("four")
        .set("nodes=4 helpers=2 wrong-timeouts=1")
        .counts(Counts { generated: 3_931, distinct: 780, depth: 10 })
        .about("two helpers"),
    BoundRow::new("four-crash")
        .set("nodes=4 helpers=2 wrong-timeouts=1 crashes=1")
        .fingerprints()
        .counts(Counts { generated: 1_568_535, distinct: 221_140, depth: 22 })
        .about("two helpers and a crash"),
    BoundRow::new("four-restart")
        .set("nodes=4 crashes=1 restarts=1")
        .counts(Counts { generated: 102_542, distinct: 10_362, depth: 12 })
        .about("four nodes and a restart"),
    BoundRow::new("deep")
        .set("helpers=1 wrong-timeouts=1 false-deaths=1 crashes=1 restarts=1 late=1 removal=true reconnects=true")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 65_559_743, distinct: 6_990_260, depth: 23 })
        .about("three nodes, with every fault but duplication"),
    BoundRow::new("deep-four")
        .set("nodes=4 helpers=2 wrong-timeouts=1 false-deaths=1 crashes=1 removal=true")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 6_525_439, distinct: 927_060, depth: 24 })
        .about("a wrong suspicion, a false death, a crash and two helpers"),
];

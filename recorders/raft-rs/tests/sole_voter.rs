//! A defect of raft-rs 0.7.0: a sole voter sends entries before its term is on disk
//! (`DEFECTS.md`).

use crate::scripted::Cluster;
use raft::Config;

#[test]
fn a_learner_of_a_sole_voter_misses_an_acknowledged_write() {
    let (mut cluster, term) = write_across_a_crash(false);
    assert_eq!(term, 1, "the voter leads the same term twice");
    assert_eq!((cluster.read(1, 0), cluster.read(2, 0)), (Some(1), Some(0)));
    assert_eq!(cluster.evidence(), ["vote-synced", "linearizability"]);
}

#[test]
fn a_sole_voter_that_syncs_before_it_sends_is_correct() {
    let (mut cluster, term) = write_across_a_crash(true);
    assert_eq!(term, 2);
    assert_eq!((cluster.read(1, 0), cluster.read(2, 0)), (Some(1), Some(1)));
    assert_eq!(cluster.evidence(), [""; 0]);
}

/// The voter writes register 1, crashes, and writes register 0. Also returns the term of the second write.
fn write_across_a_crash(syncs_before_crash: bool) -> (Cluster, u64) {
    let mut cluster = Cluster::new(&[1], &[2], Config::default());
    cluster.node(1).syncs = syncs_before_crash;
    cluster.campaign(1);
    assert_eq!(cluster.write(1, 1), syncs_before_crash);
    cluster.restart(1);
    cluster.campaign(1);
    assert!(cluster.write(1, 0));
    let term = cluster.node(1).raft.node().raft.term;
    (cluster, term)
}

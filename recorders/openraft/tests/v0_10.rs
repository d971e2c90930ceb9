//! Storages for openraft 0.10, with and without bugs.

use proofmark_openraft::Simulation;
use proofmark_openraft::disk::Change;
use proofmark_openraft::v0_10::openraft::Config;
use proofmark_openraft::v0_10::sample::{Contents, Sample, Write};
use proofmark_raft_runs::sim::assert_named;

/// The name of a bug, how it changes what is written, and the evidence that must name it.
const BUGS: [(&str, Change<Contents>, &str); 3] = [
    ("a vote is not synced", |write| !matches!(write, Write::Vote(_)), "current_term"),
    ("entries are not synced", |write| !matches!(write, Write::Append(_)), "last_log_index"),
    ("a snapshot forgets the members", forgets_members, "latest_voters"),
];

fn forgets_members(write: &mut Write) -> bool {
    if let Write::Snapshot(meta, _) = write {
        meta.last_membership = openraft_0_10::StoredMembership::default();
    }
    true
}

#[test]
fn each_bug_is_named_by_its_evidence() {
    for (bug, change, expected) in BUGS {
        assert_named(&bug, expected, 100, &|seed| Simulation::new().run_0_10(Sample::with(change), seed).finding());
    }
}

#[test]
fn a_store_that_syncs_late_raises_no_alarm() {
    for enable_pre_vote in [Some(false), Some(true)] {
        let (config, directory) = (Config { enable_pre_vote, ..Config::default() }, tempfile::tempdir().unwrap());
        let simulation = Simulation::new().seeds(20);
        simulation.assert_store_0_10(Sample::default, &config, directory.path().join("raft.jsonl"));
        let run = |seed| simulation.run_store_0_10(Sample::default(), &config, seed).trace;
        assert!((0..3).all(|seed| run(seed) == run(seed)));
    }
}

#[test]
fn each_bug_of_a_store_is_named_by_its_evidence() {
    for (bug, change, expected) in BUGS {
        let finding = |seed| Simulation::new().run_store_0_10(Sample::with(change), &Config::default(), seed).finding;
        assert_named(&bug, expected, 100, &finding);
    }
}

//! Bugs around openraft 0.10, and a defect of its own.

use proofmark_openraft::Simulation;
use proofmark_openraft::disk::Change;
use proofmark_openraft::v0_10::sample::{Contents, Sample, Write};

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
        let evidence =
            |seed| Simulation::new().run_0_10(Sample::with(change), seed).finding().map(|found| found.evidence);
        let found: Vec<_> = (0..100).map(evidence).take_while(|found| found.as_deref() != Some(expected)).collect();
        let others: Vec<_> = found.iter().flatten().collect();
        println!("{bug}: {expected} with seed {}, before it {others:?}", found.len());
        assert!(found.len() < 100, "{bug}: does not show as {expected}, but as {found:?}");
    }
}

/// `docs/reference/defects.md` describes this.
#[test]
fn a_leader_leads_on_without_entries_that_it_has_sent() {
    let finding = |seed| Simulation::new().leads_on().run_0_10(Sample::default(), seed).finding();
    assert!((0..100).filter_map(finding).any(|found| found.evidence == "has-led"));
}

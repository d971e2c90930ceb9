//! Defects of openraft 0.9 itself, which the simulation has found. `docs/reference/defects.md` describes them.

use proofmark_openraft::Simulation;
use proofmark_openraft::v0_9::sample::Sample;

/// With one leader for each term, two candidates may ask for votes at the same time again and again.
#[test]
fn an_election_may_be_tied_for_ever() {
    let finding = |seed| Simulation::fail_over().run(Sample::default(), seed).finding();
    let found: Vec<_> = (0..100).filter_map(finding).map(|finding| finding.evidence).collect();
    println!("{} of 100 failovers never end", found.len());
    assert!(found.iter().all(|evidence| evidence == "liveness"), "{found:?}");
    assert_eq!(found.is_empty(), !cfg!(feature = "single-term-leader"));
}

#[cfg(not(feature = "single-term-leader"))]
mod with_several_leaders_in_a_term {
    use super::*;

    fn evidence(seed: u64) -> Option<String> {
        Simulation::new().removes_leaders().run(Sample::default(), seed).finding().map(|finding| finding.evidence)
    }

    #[test]
    fn a_snapshot_makes_a_node_delete_entries_that_it_has_acknowledged() {
        assert_eq!(evidence(1175).as_deref(), Some("entry-conflicts"));
    }

    #[test]
    fn a_deposed_leader_sends_entries_of_the_next_leader_as_its_own() {
        assert_eq!(evidence(778).as_deref(), Some("last_log_term"));
    }

    #[test]
    fn a_leader_that_removed_itself_panics_at_the_next_change() {
        assert!((0..300).filter_map(evidence).any(|evidence| evidence == "panic"));
    }

    #[test]
    fn a_cluster_may_wait_for_ever_for_the_leader_that_removed_itself() {
        assert_eq!(evidence(399).as_deref(), Some("liveness"));
    }
}

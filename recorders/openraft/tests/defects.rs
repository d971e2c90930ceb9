//! Defects of openraft itself, each on a fixed schedule. `DEFECTS.md` describes them.
//!
//! Each test asserts what a client sees and what our checks name. It then runs a control: the same schedule without
//! the decisive event. A test fails once the library has fixed its defect. Where a version does not have a defect,
//! the test asserts that it withstands the schedule.

mod cluster;
mod network;
mod panics;
mod schedules;
#[cfg(feature = "v0_10")]
mod v0_10;
#[cfg(feature = "v0_9")]
mod v0_9;

use cluster::{Node, run};

#[cfg(feature = "v0_9")]
mod in_0_9 {
    use super::v0_9::V0_9;
    use super::{run, schedules};

    #[test]
    fn a_deposed_leader_makes_the_cluster_lose_an_acknowledged_write() {
        run(schedules::deposed_leader::<V0_9>(true)).assert(Some(0), &["last_log_term", "linearizability"]);
        run(schedules::deposed_leader::<V0_9>(false)).assert(Some(1), &[]);
    }

    #[test]
    fn truncation_before_a_snapshot_splits_the_cluster() {
        super::assert_truncation_splits_the_cluster::<V0_9>();
    }

    #[test]
    fn a_purge_before_the_snapshot_prevents_a_restart() {
        let outcome = run(schedules::purge_before_snapshot::<V0_9>(true, false));
        // The node has lost its configuration, and its log ends at an entry that it never stored.
        outcome.assert(None, &["latest_voters"]);
        let error = "when Read LogIndex(0): Failed to get log entries, expected index: [0, 2), got [None, None)";
        assert_eq!(outcome.failure.unwrap(), error);
        run(schedules::purge_before_snapshot::<V0_9>(false, false)).assert(Some(3), &[]);
    }

    #[test]
    fn a_purge_before_the_snapshot_causes_a_panic_at_restart() {
        let outcome = run(schedules::purge_before_snapshot::<V0_9>(true, true));
        outcome.assert(None, &["last_log_index"]);
        // The rest of the message depends on openraft's features and on the path of its source.
        let panic = outcome.failure.unwrap();
        assert!(panic.starts_with("valid.rs: invalid state: expect: self.purge_upto()("), "{panic}");
        assert!(panic.contains("index: 4 })) <= self.snapshot_last_log_id()("), "{panic}");
        run(schedules::purge_before_snapshot::<V0_9>(false, true)).assert(Some(3), &[]);
    }

    #[test]
    fn no_leader_is_elected_after_a_removed_leader_restarts() {
        run(schedules::removed_leader_restarts::<V0_9>(false)).assert(None, &["liveness"]);
        run(schedules::removed_leader_restarts::<V0_9>(true)).assert(Some(0), &[]);
    }

    #[test]
    fn a_removed_leader_panics_at_the_next_membership_change() {
        let outcome = run(schedules::removed_leader_adds_learner::<V0_9>(1));
        outcome.assert(Some(0), &["panic"]);
        let message = "Only leader is allowed to call update_effective_membership()";
        assert_eq!(outcome.failure.unwrap(), format!("engine/handler/replication_handler/mod.rs: {message}"));
        run(schedules::removed_leader_adds_learner::<V0_9>(1000)).assert(Some(0), &[]);
    }

    /// Each node draws its timeout when it starts. About half of all pairs fall on the same tick.
    #[test]
    fn votes_are_split_forever_only_with_single_term_leader() {
        let mut failovers = (0..20).map(|_| run(schedules::failover::<V0_9>(false)));
        if cfg!(feature = "single-term-leader") {
            failovers.find(|outcome| outcome.answer.is_none()).expect("a tie").assert(None, &["liveness"]);
        } else {
            failovers.for_each(|outcome| outcome.assert(Some(0), &[]));
        }
        run(schedules::failover::<V0_9>(true)).assert(Some(0), &[]);
    }

    #[test]
    fn a_snapshot_that_ends_inside_the_log_is_harmless() {
        run(schedules::snapshot_behind_log::<V0_9>(true)).assert(Some(0), &[]);
    }
}

#[cfg(feature = "v0_10")]
mod in_0_10 {
    use super::v0_10::V0_10;
    use super::{run, schedules};

    #[test]
    fn a_restarted_leader_loses_no_acknowledged_write() {
        for restores_leader in [false, true] {
            run(schedules::leader_restarts::<V0_10>(restores_leader)).assert(Some(1), &[]);
        }
    }

    #[test]
    fn truncation_before_a_snapshot_splits_the_cluster() {
        super::assert_truncation_splits_the_cluster::<V0_10>();
    }

    #[test]
    fn a_removed_leader_withstands_the_next_membership_change() {
        for pause in [1, 1000] {
            run(schedules::removed_leader_adds_learner::<V0_10>(pause)).assert(Some(0), &[]);
        }
    }

    #[test]
    fn a_snapshot_that_ends_inside_the_log_is_harmless() {
        for is_ahead in [false, true] {
            run(schedules::snapshot_behind_log::<V0_10>(is_ahead)).assert(Some(0), &[]);
        }
    }

    #[test]
    fn the_purge_waits_for_the_snapshot() {
        for has_own_snapshot in [false, true] {
            run(schedules::purge_before_snapshot::<V0_10>(true, has_own_snapshot)).assert(Some(3), &[]);
        }
    }

    #[test]
    fn a_leader_is_elected_after_a_removed_leader_restarts() {
        run(schedules::removed_leader_restarts::<V0_10>(false)).assert(Some(0), &[]);
    }
}

fn assert_truncation_splits_the_cluster<N: Node>() {
    let (outcome, leaders) = run(schedules::truncation_before_snapshot::<N>(true));
    outcome.assert(Some(1), &["entry-conflicts", "linearizability"]);
    assert_eq!(leaders, [1, 2]);
    // Without the crash, the truncation breaks the rule too, but no client notices.
    let (outcome, leaders) = run(schedules::truncation_before_snapshot::<N>(false));
    outcome.assert(Some(2), &["entry-conflicts"]);
    assert_eq!(leaders, [1]);
}

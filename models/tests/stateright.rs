//! The recorded counts, by a checker that is not ours: Stateright's own finds as many states.

use proofmark_models::failover::Failover;
use proofmark_models::failure_detector::FailureDetector;
use proofmark_models::locks::lease::LeaseLock;
use proofmark_models::locks::naive::NaiveLock;
use proofmark_models::locks::service::LockService;
use proofmark_models::locks::table::LockTable;
use proofmark_models::multi_paxos::MultiPaxos;
use proofmark_models::paxos::Paxos;
use proofmark_models::paxos_commit::PaxosCommit;
use proofmark_models::problems::{
    consensus::Consensus, mutual_exclusion::MutualExclusion, ownership::Ownership, register::Register,
    replicated_log::ReplicatedLog, transaction_commit::TransactionCommit, voting::Voting,
};
use proofmark_models::raft::Raft;
use proofmark_models::raft_rules::RaftRules;
use proofmark_models::serializable_transactions::SerializableTransactions;
use proofmark_models::sharding::Sharding;
use proofmark_models::single_decree_paxos::SingleDecreePaxos;
use proofmark_models::transactions::Transactions;
use proofmark_models::two_phase::TwoPhase;
use proofmark_models::two_phase_resources::TwoPhaseResources;
use proofmark_vocabulary::{Bound, Catalogued, Constants, Counts, Profile};
use stateright::Checker;

/// Stateright stops once every property has an example or a counterexample, so it is asked only where none
/// is expected to fail: there the `always` properties keep it going.
fn holds<M: Catalogued>() {
    holds_up_to::<M>(u64::MAX);
}

/// Recounts the bounds with at most `max_states`, since this checker is slow. Without `PROOFMARK_DEEP`, it recounts only
/// the smallest one and those up to `MAX_QUICK_STATES`.
fn holds_up_to<M: Catalogued>(max_states: u64) {
    let states = |bound: &Bound| bound.counts.expect("each bound of the profile `ci` has counts").distinct;
    let mut bounds = M::bounds();
    bounds.retain(|bound| bound.profile == Profile::Ci && bound.expected.is_empty() && states(bound) <= max_states);
    let smallest = bounds.iter().map(states).min().unwrap_or_else(|| panic!("{} has no bound to recount", M::NAME));

    if !crate::is_deep() {
        let large = bounds.extract_if(.., |bound| states(bound) > smallest.max(MAX_QUICK_STATES)).count();
        if large > 0 {
            proofmark_test_support::leave_to_deep(&[format!("the largest {large} of the bounds of {}", M::NAME)]);
        }
    }

    for bound in bounds {
        let constants = Constants::choose(&M::constants(), &bound.constants, []).unwrap();
        let found = M::new(&constants, None).unwrap().checker().spawn_bfs().join();
        let [generated, distinct, depth] =
            [found.state_count(), found.unique_state_count(), found.max_depth()].map(|n| u64::try_from(n).unwrap());
        assert_eq!(bound.counts, Some(Counts { generated, distinct, depth }), "{} at {}", M::NAME, bound.name);
        found.assert_properties();
    }
}

#[test]
fn problems_have_the_recorded_counts() {
    holds::<Consensus>();
    holds::<Voting>();
    holds::<TransactionCommit>();
    holds::<MutualExclusion>();
    holds::<ReplicatedLog>();
    holds::<Register>();
    holds::<Ownership>();
}

#[test]
fn algorithms_have_the_recorded_counts() {
    holds::<TwoPhase>();
    holds::<TwoPhaseResources>();
    holds_up_to::<Transactions>(100_000);
    holds_up_to::<SerializableTransactions>(100_000);
    holds_up_to::<PaxosCommit>(100_000);
    holds::<SingleDecreePaxos>();
    holds::<Paxos>();
    holds_up_to::<MultiPaxos>(100_000);
    holds::<NaiveLock>();
    holds::<LockTable>();
    holds_up_to::<LeaseLock>(30_000);
    holds_up_to::<LockService>(30_000);
    holds_up_to::<Sharding>(30_000);
    holds_up_to::<FailureDetector>(30_000);
    holds_up_to::<Failover>(30_000);
}

#[test]
fn raft_has_the_recorded_counts() {
    holds_up_to::<Raft>(500_000);
    holds_up_to::<RaftRules>(500_000);
}

const MAX_QUICK_STATES: u64 = 20_000;

//! The tables of each model that `quickstart` lacks, and tests of its particular results.

mod distributed_transactions;
mod failover;
mod failure_detector;
mod lease_lock;
mod lock_service;
mod naive_lock;
mod paxos;
mod paxos_commit;
mod problems;
mod raft_rules;
mod serializable_transactions;
mod sharding;
mod two_phase_resources;

pub(super) const ALL: &[crate::claims::Claims] = &[
    distributed_transactions::CLAIMS,
    failover::CLAIMS,
    failure_detector::CLAIMS,
    lease_lock::CLAIMS,
    lock_service::CLAIMS,
    naive_lock::CLAIMS,
    paxos::CLAIMS,
    paxos_commit::CLAIMS,
    problems::CONSENSUS,
    problems::MUTUAL_EXCLUSION,
    problems::OWNERSHIP,
    problems::REGISTER,
    problems::REPLICATED_LOG,
    problems::TRANSACTION_COMMIT,
    problems::VOTING,
    raft_rules::CLAIMS,
    serializable_transactions::CLAIMS,
    sharding::CLAIMS,
    two_phase_resources::CLAIMS,
];

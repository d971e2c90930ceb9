//! The registry: one row for each model and each system.

use proofmark_harness::registry::Registry;
use proofmark_mapping_raft_traces::RaftTraces;
use proofmark_models::locks;
use proofmark_models::problems::{
    consensus, mutual_exclusion, ownership, register, replicated_log, transaction_commit, voting,
};
use proofmark_models::{
    failover, failure_detector, multi_paxos, paxos, paxos_commit, raft, raft_rules, sharding, single_decree_paxos,
    transactions, two_phase,
};

/// Returns every model and every system of this repository.
pub fn registry() -> Registry {
    Registry::new()
        .row(consensus::row())
        .row(voting::row())
        .row(single_decree_paxos::row())
        .row(replicated_log::row())
        .row(register::row())
        .row(paxos::row())
        .row(multi_paxos::row())
        .row(raft::row())
        .row(raft_rules::row())
        .row(transaction_commit::row())
        .row(two_phase::row())
        .row(transactions::row())
        .row(paxos_commit::row())
        .row(mutual_exclusion::row())
        .row(locks::naive::row())
        .row(locks::lease::row())
        .row(locks::service::row())
        .row(locks::table::row())
        .row(ownership::row())
        .row(sharding::row())
        .row(failure_detector::row())
        .row(failover::row())
        .system_row(proofmark_mapping_two_phase_commit::row())
        .system_row(proofmark_mapping_lock_table::row())
        .system_row(proofmark_mapping_raft::row())
        .system_row(proofmark_mapping_paxos::row())
        .system_row(proofmark_mapping_lock_service::row())
        .system_row(proofmark_mapping_sharding::row())
        .system_row(proofmark_mapping_failure_detector::row())
        .service_row(proofmark_mapping_kv::row())
        .service_row(proofmark_mapping_kv::lock_row())
        .traces("raft", RaftTraces)
        .traces("raft-rules", RaftTraces)
}

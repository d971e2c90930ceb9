//! The registry: one row for each model and each system.

use proofmark_harness::registry::Registry;
use proofmark_mapping_raft_traces::RaftTraces;
use proofmark_mapping_services::monitors::MonitoredTraces;
use proofmark_models::locks;
use proofmark_models::problems::{
    consensus, mutual_exclusion, ownership, register, replicated_log, transaction_commit, voting,
};
use proofmark_models::{
    failover, failure_detector, multi_paxos, paxos, paxos_commit, raft, raft_rules, serializable_transactions,
    sharding, single_decree_paxos, transactions, two_phase, two_phase_resources,
};

/// Returns every model and every system of this repository.
pub fn registry() -> Registry {
    let mut registry = Registry::new();
    for (title, script) in proofmark_models::STORIES {
        registry = registry.story(title, script);
    }
    registry
        .model_entry(consensus::row())
        .model_entry(voting::row())
        .model_entry(single_decree_paxos::row())
        .model_entry(replicated_log::row())
        .model_entry(register::row())
        .model_entry(paxos::row())
        .model_entry(multi_paxos::row())
        .model_entry(raft::row())
        .model_entry(raft_rules::row())
        .model_entry(transaction_commit::row())
        .model_entry(two_phase::row())
        .model_entry(two_phase_resources::row())
        .model_entry(transactions::row())
        .model_entry(serializable_transactions::row())
        .model_entry(paxos_commit::row())
        .model_entry(mutual_exclusion::row())
        .model_entry(locks::naive::row())
        .model_entry(locks::lease::row())
        .model_entry(locks::service::row())
        .model_entry(locks::table::row())
        .model_entry(ownership::row())
        .model_entry(sharding::row())
        .model_entry(failure_detector::row())
        .model_entry(failover::row())
        .system_entry(proofmark_mapping_two_phase_commit::row())
        .system_entry(proofmark_mapping_services::two_phase_resources::row())
        .system_entry(proofmark_mapping_lock_table::row())
        .system_entry(proofmark_mapping_raft::row())
        .system_entry(proofmark_mapping_paxos::row())
        .system_entry(proofmark_mapping_services::lock_service::row())
        .system_entry(proofmark_mapping_services::sharding::row())
        .system_entry(proofmark_mapping_services::failure_detector::row())
        .system_entry(proofmark_mapping_services::distributed_transactions::row())
        .service_entry(proofmark_mapping_kv::row())
        .service_entry(proofmark_mapping_kv::lock_row())
        .service_entry(proofmark_mapping_kv::shards_row())
        .traces("raft", RaftTraces)
        .traces("raft-rules", RaftTraces)
        .traces("replicated-log", MonitoredTraces::LOG)
        .traces("transaction-commit", MonitoredTraces::COMMITMENT)
        .traces("mutual-exclusion", MonitoredTraces::LOCK)
}

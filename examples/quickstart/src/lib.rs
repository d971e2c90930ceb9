//! The main models and systems, which the README's two commands check and test.

use proofmark_harness::registry::Registry;

/// Returns the models of Paxos, Raft, two-phase commit and the lock table, and the code that is linked to them.
pub fn registry() -> Registry {
    Registry::new()
        .model_entry(proofmark_model_single_decree_paxos::row())
        .model_entry(proofmark_model_multi_paxos::row())
        .model_entry(proofmark_model_raft::row())
        .model_entry(proofmark_model_two_phase_commit::row())
        .model_entry(proofmark_model_lock_table::row())
        .system_entry(proofmark_mapping_paxos::row())
        .system_entry(proofmark_mapping_raft::row())
        .system_entry(proofmark_mapping_two_phase_commit::row())
        .system_entry(proofmark_mapping_lock_table::row())
}

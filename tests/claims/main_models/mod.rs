//! The tables of each model of `quickstart`, and tests of its particular results.

mod lock_table;
mod multi_paxos;
mod raft;
mod single_decree_paxos;
mod two_phase_commit;

pub(super) const ALL: &[crate::claims::Claims] =
    &[lock_table::CLAIMS, multi_paxos::CLAIMS, raft::CLAIMS, single_decree_paxos::CLAIMS, two_phase_commit::CLAIMS];

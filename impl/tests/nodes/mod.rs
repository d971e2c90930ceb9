//! Our protocols, tested through `proofmark_testing::nodes` as a user would: without their models and mappings.
//!
//! With `PROOFMARK_DEEP` and `--nocapture`, these tests print the steps after which each mutant is found.

mod host;
mod lock_service;
mod log;
mod mutants;
mod paxos;
mod raft;
mod two_phase;

use proofmark_test_support::is_deep;
use proofmark_testing::nodes::Nodes;

/// Requires that correct nodes pass. Only with `PROOFMARK_DEEP` does the search have its default length.
fn assert_passes<N, S>(test: Nodes<N, S>) {
    let test = if is_deep() { test } else { test.steps(20_000) };
    test.assert_ok();
}

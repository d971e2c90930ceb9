//! The bugs of the code, with the evidence that must catch each.

use super::history::{ANSWERED, LINEARIZABLE, SETTLES};
use super::properties::{FRESH, HEARS_ABORT, KEPT, ONE_HOLDER};
use proofmark_conform::links::{CodeMutant, Link};
use proofmark_conform::steps::{REFINES, TAKES_ALL};
use proofmark_impl::sharding::Bug;

const EXPLORED: (Link, &str) = (Link::L1, REFINES);
const SIMULATED: (Link, &str) = (Link::L2, REFINES);
const WRONG_ANSWER: (Link, &str) = (Link::L5, LINEARIZABLE);
const STUCK: (Link, &str) = (Link::L5, SETTLES);

pub(super) const MUTANTS: &[CodeMutant<Bug>] = &[
    CodeMutant {
        name: "redis-slot-owner-divergence",
        bug: Bug::NumberTaken,
        bound: "ci",
        expected: &[EXPLORED, SIMULATED, STUCK],
        lesson: "two views under one number leave shards in disagreement (redis/redis#3776)",
    },
    CodeMutant {
        name: "redis-new-owner-forgets-slot",
        bug: Bug::InstallInMemory,
        bound: "ci",
        expected: &[EXPLORED, SIMULATED, STUCK],
        lesson: "a receiver writes that it has the arc before the donor lets go (redis/redis#6339)",
    },
    CodeMutant {
        name: "valkey-old-primary-retakes-slots",
        bug: Bug::OldOwnerReturns,
        bound: "ci",
        expected: &[EXPLORED, (Link::L1, ONE_HOLDER), SIMULATED, WRONG_ANSWER, STUCK],
        lesson: "a restart gives an old owner no claim, whatever its identifier (valkey-io/valkey#974)",
    },
    CodeMutant {
        name: "scylla-cleanup-deletes-new-range",
        bug: Bug::CleansIncoming,
        bound: "back",
        expected: &[EXPLORED, (Link::L1, KEPT), SIMULATED, WRONG_ANSWER],
        lesson: "a clean-up spares an arc that is on its way here (scylladb/scylladb#5212)",
    },
    CodeMutant {
        name: "writes-unlogged",
        bug: Bug::WritesUnlogged,
        bound: "keys",
        expected: &[EXPLORED, (Link::L1, KEPT), WRONG_ANSWER],
        lesson: "a key that is written behind the cursor must be copied again",
    },
    CodeMutant {
        name: "stale-receipt-counts",
        bug: Bug::StaleReceiptCounts,
        bound: "ci",
        expected: &[EXPLORED, (Link::L1, KEPT), SIMULATED, WRONG_ANSWER],
        lesson: "a receipt is for one version of a key",
    },
    CodeMutant {
        name: "switch-in-memory",
        bug: Bug::SwitchInMemory,
        bound: "ci",
        expected: &[EXPLORED, (Link::L1, ONE_HOLDER), SIMULATED, WRONG_ANSWER, STUCK],
        lesson: "a donor writes its switch before it sends it",
    },
    CodeMutant {
        name: "copies-in-memory",
        bug: Bug::CopiesInMemory,
        bound: "ci",
        expected: &[EXPLORED, (Link::L1, KEPT), SIMULATED, (Link::L3, "Copy"), WRONG_ANSWER],
        lesson: "a copy is on disk before its receipt leaves",
    },
    CodeMutant {
        name: "abort-in-memory",
        bug: Bug::AbortInMemory,
        bound: "abort-crash",
        expected: &[EXPLORED],
        lesson: "a donor writes its abort before it sends it",
    },
    CodeMutant {
        name: "writes-while-frozen",
        bug: Bug::WritesWhileFrozen,
        bound: "ci",
        expected: &[EXPLORED, SIMULATED],
        lesson: "without a freeze, a busy key can delay the switch for ever",
    },
    CodeMutant {
        name: "view-ignored",
        bug: Bug::ViewIgnored,
        bound: "back",
        expected: &[EXPLORED, SIMULATED],
        lesson: "a shard serves a request only in the view that it names",
    },
    CodeMutant {
        name: "old-copy-applies",
        bug: Bug::OldCopyApplies,
        bound: "ci",
        expected: &[EXPLORED, (Link::L1, KEPT), SIMULATED, WRONG_ANSWER],
        lesson: "copies overtake one another",
    },
    CodeMutant {
        name: "frozen-for-good",
        bug: Bug::FrozenForGood,
        bound: "back",
        expected: &[(Link::L1, TAKES_ALL), (Link::L3, "Abort")],
        lesson: "a donor that is frozen for a dead receiver must be able to serve again",
    },
    CodeMutant {
        name: "switch-not-repeated",
        bug: Bug::SwitchNotRepeated,
        bound: "ci",
        expected: &[STUCK],
        lesson: "a lost switch leaves an arc without an owner",
    },
    CodeMutant {
        name: "abort-unsaid",
        bug: Bug::AbortUnsaid,
        bound: "back",
        expected: &[(Link::L1, HEARS_ABORT), STUCK],
        lesson: "a receiver that is not told of an abort keeps its copies for ever",
    },
    CodeMutant {
        name: "never-cleans-up",
        bug: Bug::NeverCleansUp,
        bound: "ci",
        expected: &[(Link::L1, TAKES_ALL), (Link::L3, "CleanUp"), STUCK],
        lesson: "a donor deletes what it has given away",
    },
    CodeMutant {
        name: "old-owner-reads",
        bug: Bug::OldOwnerReads,
        bound: "reads",
        expected: &[(Link::L1, FRESH), WRONG_ANSWER],
        lesson: "after the switch, the donor's keys are stale",
    },
    CodeMutant {
        name: "repeats-apply",
        bug: Bug::RepeatsApply,
        bound: "ci",
        expected: &[(Link::L1, KEPT), SIMULATED, WRONG_ANSWER],
        lesson: "a write that a router repeats takes effect once",
    },
    CodeMutant {
        name: "routes-ignored",
        bug: Bug::RoutesIgnored,
        bound: "ci",
        expected: &[(Link::L5, ANSWERED)],
        lesson: "a router that ignores refusals asks an old owner for ever",
    },
    CodeMutant {
        name: "tickets-reused",
        bug: Bug::TicketsReused,
        bound: "ci",
        expected: &[WRONG_ANSWER, (Link::L5, ANSWERED)],
        lesson: "after a restart, a new command must not look like a repeated one",
    },
];

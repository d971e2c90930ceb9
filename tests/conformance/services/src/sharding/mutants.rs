//! The bugs of the code, with the evidence that must catch each.

use super::history::{ANSWERED, HANDOFFS_END, LINEARIZABLE};
use super::properties::{CAN_LEARN_OF_ABORT, NOT_LOST_OR_REPEATED, ONE_HOLDER, READS_MISS_NO_WRITE};
use proofmark_conform::links::{CodeMutant, Link};
use proofmark_conform::steps::{REFINES, TAKES_ALL};
use proofmark_impl::sharding::Bug;

const EXPLORED: (Link, &str) = (Link::Refinement, REFINES);
const SIMULATED: (Link, &str) = (Link::TraceValidation, REFINES);
const WRONG_ANSWER: (Link, &str) = (Link::ClientHistories, LINEARIZABLE);
const STUCK: (Link, &str) = (Link::ClientHistories, HANDOFFS_END);

pub(super) const MUTANTS: &[CodeMutant<Bug>] = &[
    CodeMutant::new("redis-slot-owner-divergence", Bug::NumberTaken)
        .killed_by(&[EXPLORED, SIMULATED, STUCK])
        .lesson("two views under one number leave shards in disagreement (redis/redis#3776)"),
    CodeMutant::new("redis-new-owner-forgets-slot", Bug::InstallInMemory)
        .killed_by(&[EXPLORED, SIMULATED, STUCK])
        .lesson("a receiver must persist its ownership before the donor releases the arc (redis/redis#6339)"),
    CodeMutant::new("valkey-old-primary-retakes-slots", Bug::OldOwnerReturns)
        .killed_by(&[EXPLORED, (Link::Refinement, ONE_HOLDER), SIMULATED, WRONG_ANSWER, STUCK])
        .lesson("an old owner that restarts must not regain the arc by a tie-break on node IDs (valkey-io/valkey#974)"),
    CodeMutant::new("scylla-cleanup-deletes-new-range", Bug::CleansIncoming)
        .killed_by(&[EXPLORED, (Link::Refinement, NOT_LOST_OR_REPEATED), SIMULATED, WRONG_ANSWER])
        .at("back")
        .lesson("clean-up must not delete an arc that the shard is receiving (scylladb/scylladb#5212)"),
    CodeMutant::new("writes-unlogged", Bug::WritesUnlogged)
        .killed_by(&[EXPLORED, (Link::Refinement, NOT_LOST_OR_REPEATED), WRONG_ANSWER])
        .at("keys")
        .lesson("a key that is written after it was copied must be copied again"),
    CodeMutant::new("stale-receipt-counts", Bug::StaleReceiptCounts)
        .killed_by(&[EXPLORED, (Link::Refinement, NOT_LOST_OR_REPEATED), SIMULATED, WRONG_ANSWER])
        .lesson("a receipt covers only the version of the key that was copied"),
    CodeMutant::new("switch-in-memory", Bug::SwitchInMemory)
        .killed_by(&[EXPLORED, (Link::Refinement, ONE_HOLDER), SIMULATED, WRONG_ANSWER, STUCK])
        .lesson("a donor must persist the switch before it sends it"),
    CodeMutant::new("copies-in-memory", Bug::CopiesInMemory)
        .killed_by(&[
            EXPLORED,
            (Link::Refinement, NOT_LOST_OR_REPEATED),
            SIMULATED,
            (Link::ModelDrivenTests, "Copy"),
            WRONG_ANSWER,
        ])
        .lesson("a copy must be durable before its receipt is sent"),
    CodeMutant::new("abort-in-memory", Bug::AbortInMemory)
        .killed_by(&[EXPLORED])
        .at("abort-crash")
        .lesson("a donor must persist an abort before it sends it"),
    CodeMutant::new("writes-while-frozen", Bug::WritesWhileFrozen)
        .killed_by(&[EXPLORED, SIMULATED])
        .lesson("without a freeze, a busy key can delay the switch for ever"),
    CodeMutant::new("view-ignored", Bug::ViewIgnored)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("back")
        .lesson("a shard must refuse a request that names another view than the arc's"),
    CodeMutant::new("old-copy-applies", Bug::OldCopyApplies)
        .killed_by(&[EXPLORED, (Link::Refinement, NOT_LOST_OR_REPEATED), SIMULATED, WRONG_ANSWER])
        .lesson("copies can be reordered, so an older one must not overwrite a newer one"),
    CodeMutant::new("frozen-for-good", Bug::FrozenForGood)
        .killed_by(&[(Link::Refinement, TAKES_ALL), (Link::ModelDrivenTests, "Abort")])
        .at("back")
        .lesson("a frozen donor whose receiver is dead must be able to abort and serve again"),
    CodeMutant::new("switch-not-repeated", Bug::SwitchNotRepeated)
        .killed_by(&[STUCK])
        .lesson("a lost switch leaves an arc without an owner"),
    CodeMutant::new("abort-unsaid", Bug::AbortUnsaid)
        .killed_by(&[(Link::Refinement, CAN_LEARN_OF_ABORT), STUCK])
        .at("back")
        .lesson("a receiver that is not told of an abort keeps its copies for ever"),
    CodeMutant::new("never-cleans-up", Bug::NeverCleansUp)
        .killed_by(&[(Link::Refinement, TAKES_ALL), (Link::ModelDrivenTests, "CleanUp"), STUCK])
        .lesson("a donor must delete the data of an arc that it has handed off"),
    CodeMutant::new("old-owner-reads", Bug::OldOwnerReads)
        .killed_by(&[(Link::Refinement, READS_MISS_NO_WRITE), WRONG_ANSWER])
        .at("reads")
        .lesson("after the switch, the donor's keys are stale"),
    CodeMutant::new("repeats-apply", Bug::RepeatsApply)
        .killed_by(&[(Link::Refinement, NOT_LOST_OR_REPEATED), SIMULATED, WRONG_ANSWER])
        .lesson("a write that a router retries must take effect only once"),
    CodeMutant::new("routes-ignored", Bug::RoutesIgnored)
        .killed_by(&[(Link::ClientHistories, ANSWERED)])
        .lesson("a router that ignores refusals asks an old owner for ever"),
    CodeMutant::new("tickets-reused", Bug::TicketsReused)
        .killed_by(&[WRONG_ANSWER, (Link::ClientHistories, ANSWERED)])
        .lesson("after a restart, a new command must not look like a repeated one"),
];

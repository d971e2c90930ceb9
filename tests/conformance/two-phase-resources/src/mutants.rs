//! The bugs of the code, and what each link must say of them. A link that is not named must miss the bug.

use crate::clients::{ATOMIC, FINISHED};
use proofmark_conform::links::{CodeMutant, Link};
use proofmark_conform::steps::{REFINES, TAKES_ALL};
use proofmark_protocols::two_phase::resources::Bug;

/// The evidence of a step that the model forbids, and that splits a transaction.
const SPLITS: &[(Link, &str)] = &[(Link::L1, REFINES), (Link::L2, REFINES), (Link::L5, ATOMIC)];
/// The evidence of a step that the model forbids, and whose harm the runs do not show.
const DIVERGES: &[(Link, &str)] = &[(Link::L1, REFINES), (Link::L2, REFINES)];
/// The evidence of a commit that ends before it is durable. A checkpoint then releases a call that no log justifies.
const ENDS_EARLY: &[(Link, &str)] =
    &[(Link::L1, REFINES), (Link::L2, REFINES), (Link::L3, "Checkpoint"), (Link::L5, ATOMIC)];
/// The evidence of a wrong checkpoint: the code lacks the right one.
const LOSES: &[(Link, &str)] =
    &[(Link::L1, TAKES_ALL), (Link::L2, REFINES), (Link::L3, "Checkpoint"), (Link::L5, ATOMIC)];

pub(super) const MUTANTS: &[CodeMutant<Bug>] = &[
    CodeMutant::new("no-counts-as-yes", Bug::NoCountsAsYes).killed_by(SPLITS).lesson("one no aborts the transaction"),
    CodeMutant::new("unknown-counts-as-yes", Bug::UnknownCountsAsYes)
        .killed_by(SPLITS)
        .lesson("a prepare that has failed may have had no effect"),
    CodeMutant::new("begins-before-sync", Bug::BeginsBeforeSync)
        .killed_by(DIVERGES)
        .lesson("an incarnation is durable before its first ID leaves the coordinator"),
    CodeMutant::new("resends-before-sync", Bug::ResendsBeforeSync)
        .killed_by(ENDS_EARLY)
        .lesson("a retransmission waits for the sync like the first message"),
    CodeMutant::new("aborts-listed-undecided", Bug::AbortsListedUndecided)
        .killed_by(SPLITS)
        .lesson("a listing also shows transactions that still collect votes"),
    CodeMutant::new("aborts-listed-commit", Bug::AbortsListedCommit)
        .killed_by(SPLITS)
        .lesson("a listing also shows commits that are on their way"),
    CodeMutant::new("aborts-foreign", Bug::AbortsForeign)
        .killed_by(DIVERGES)
        .lesson("only a transaction's own coordinator may presume its abort"),
    CodeMutant::new("unlisted-counts-as-committed", Bug::UnlistedCountsAsCommitted)
        .killed_by(ENDS_EARLY)
        .lesson("a listing may be older than the prepare"),
    CodeMutant::new("lists-once", Bug::ListsOnce)
        .killed_by(&[(Link::L5, FINISHED)])
        .at("two-incarnations")
        .lesson("a prepare can take effect after the listing that follows a restart"),
    CodeMutant::new("never-resends", Bug::NeverResends)
        .killed_by(&[(Link::L5, FINISHED)])
        .at("two-incarnations")
        .lesson("a commit is sent until it is acknowledged"),
    CodeMutant::new("checkpoint-drops-partial-commits", Bug::CheckpointDropsPartialCommits)
        .killed_by(LOSES)
        .lesson("a checkpoint keeps a commit until the last resource has acknowledged it"),
    CodeMutant::new("checkpoint-drops-incarnation", Bug::CheckpointDropsIncarnation)
        .killed_by(LOSES)
        .lesson("a checkpoint keeps the incarnation, even if no transaction is in doubt"),
];

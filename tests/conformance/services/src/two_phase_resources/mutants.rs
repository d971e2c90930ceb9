//! The bugs of the code, with the evidence that must catch each. A link that is not listed must miss the bug.

use crate::two_phase_resources::clients::{ATOMIC, NONE_IN_DOUBT};
use proofmark_conform::links::{CodeMutant, Link};
use proofmark_conform::steps::{REFINES, TAKES_ALL};
use proofmark_protocols::two_phase::resources::Bug;

/// The evidence of a step that the model forbids, and after which only some resources commit.
const BREAKS_ATOMICITY: &[(Link, &str)] =
    &[(Link::Refinement, REFINES), (Link::TraceValidation, REFINES), (Link::ClientHistories, ATOMIC)];
/// The evidence of a step that the model forbids, but whose harm no client history shows.
const DIVERGES: &[(Link, &str)] = &[(Link::Refinement, REFINES), (Link::TraceValidation, REFINES)];
/// The evidence of a commit that ends before it is durable. A checkpoint then releases its waiting messages,
/// although the log has no record of it.
const ENDS_EARLY: &[(Link, &str)] = &[
    (Link::Refinement, REFINES),
    (Link::TraceValidation, REFINES),
    (Link::ModelDrivenTests, "Checkpoint"),
    (Link::ClientHistories, ATOMIC),
];
/// The same evidence, for a bug that breaks atomicity only after two listings and a crash before the sync. The sample
/// of client histories does not reach that.
const ENDS_EARLY_WITH_RARE_HARM: &[(Link, &str)] =
    &[(Link::Refinement, REFINES), (Link::TraceValidation, REFINES), (Link::ModelDrivenTests, "Checkpoint")];
/// The evidence of a wrong checkpoint. The exhaustive search reports that the code never takes the correct one.
const WRONG_CHECKPOINT: &[(Link, &str)] = &[
    (Link::Refinement, TAKES_ALL),
    (Link::TraceValidation, REFINES),
    (Link::ModelDrivenTests, "Checkpoint"),
    (Link::ClientHistories, ATOMIC),
];
/// The same evidence, for a bug whose harm the history of commits repairs.
const WRONG_CHECKPOINT_BUT_RECOVERS: &[(Link, &str)] =
    &[(Link::Refinement, TAKES_ALL), (Link::TraceValidation, REFINES), (Link::ModelDrivenTests, "Checkpoint")];

pub(super) const MUTANTS: &[CodeMutant<Bug>] = &[
    CodeMutant::new("no-counts-as-yes", Bug::NoCountsAsYes)
        .killed_by(BREAKS_ATOMICITY)
        .lesson("a single no vote aborts the transaction"),
    CodeMutant::new("unknown-counts-as-yes", Bug::UnknownCountsAsYes)
        .killed_by(BREAKS_ATOMICITY)
        .lesson("a prepare with an unknown result is not a yes vote, since it may have had no effect"),
    CodeMutant::new("begins-before-sync", Bug::BeginsBeforeSync)
        .killed_by(DIVERGES)
        .lesson("an incarnation is durable before its first ID leaves the coordinator"),
    CodeMutant::new("resends-before-sync", Bug::ResendsBeforeSync)
        .killed_by(ENDS_EARLY)
        .lesson("a retransmitted commit waits for the sync, like the first one"),
    CodeMutant::new("aborts-listed-undecided", Bug::AbortsListedUndecided)
        .killed_by(BREAKS_ATOMICITY)
        .lesson("a listed transaction must not be aborted while it still collects votes"),
    CodeMutant::new("aborts-listed-commit", Bug::AbortsListedCommit)
        .killed_by(BREAKS_ATOMICITY)
        .lesson("a listed transaction must not be aborted while its commit is in flight"),
    CodeMutant::new("aborts-foreign", Bug::AbortsForeign)
        .killed_by(DIVERGES)
        .lesson("only a transaction's own coordinator may presume its abort"),
    CodeMutant::new("unlisted-counts-as-committed", Bug::UnlistedCountsAsCommitted)
        .killed_by(ENDS_EARLY_WITH_RARE_HARM)
        .lesson("a listing that lacks a transaction proves no commit, since it may precede the prepare"),
    CodeMutant::new("lists-once", Bug::ListsOnce)
        .killed_by(&[(Link::ClientHistories, NONE_IN_DOUBT)])
        .at("two-incarnations")
        .lesson("listings must be repeated, since a prepare can take effect after the first one"),
    CodeMutant::new("never-resends", Bug::NeverResends)
        .killed_by(&[(Link::ClientHistories, NONE_IN_DOUBT)])
        .at("two-incarnations")
        .lesson("a commit is sent until it is acknowledged"),
    CodeMutant::new("checkpoint-drops-partial-commits", Bug::CheckpointDropsPartialCommits)
        .killed_by(WRONG_CHECKPOINT_BUT_RECOVERS)
        .lesson("a checkpoint keeps a commit until the last resource has acknowledged it"),
    CodeMutant::new("checkpoint-drops-incarnation", Bug::CheckpointDropsIncarnation)
        .killed_by(WRONG_CHECKPOINT)
        .lesson("a checkpoint keeps the incarnation, even if no transaction is in doubt"),
    CodeMutant::new("presumes-abort", Bug::PresumesAbort)
        .killed_by(BREAKS_ATOMICITY)
        .at("losses")
        .lesson("a commit that has ended can reappear, so a missing commit record proves no abort"),
    CodeMutant::new("forgets-silently", Bug::ForgetsSilently)
        .killed_by(BREAKS_ATOMICITY)
        .at("losses")
        .lesson("a commit that is dropped from the history becomes unknown, not aborted"),
    CodeMutant::new("never-recommits", Bug::NeverRecommits)
        .killed_by(&[(Link::ClientHistories, NONE_IN_DOUBT)])
        .at("losses")
        .lesson("a commit that reappears is sent again, although its resource has acknowledged it"),
];

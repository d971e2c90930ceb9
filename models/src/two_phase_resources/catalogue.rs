//! The model's bugs, mutants and bounds.

use super::properties::{
    AGREEMENT, ANNOUNCED_COMMIT_IS_DURABLE, COMMIT_VALIDITY, NO_ABORT_IF_COMMIT_POSSIBLE, NO_ID_USED_TWICE, TERMINATION,
};
use super::{Guard, TwoPhaseResources};
use proofmark_model_parts::declare::{number, switch};
use proofmark_vocabulary::{Bound, BoundRow, Catalogued, Constant, ConstantError, Constants, Counts, Mutant};

/// Bugs that can be planted in the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// A guard is dropped.
    Drop(Guard),
    /// A guard never holds.
    Never(Guard),
    /// A resource's no counts as a yes.
    NoCountsAsYes,
    /// No resource ever lists its prepared transactions.
    NeverLists,
    /// A checkpoint lacks the commits that some resource has acknowledged.
    CheckpointDropsPartialCommits,
    /// A checkpoint lacks the incarnation.
    CheckpointDropsIncarnation,
    /// As in the paper, a listed transaction is aborted unless it is undecided or awaits an acknowledgement.
    PresumesAbort,
    /// The history still counts as complete when commits have been dropped from it.
    ForgetsSilently,
    /// The history of a checkpoint always counts as complete.
    CheckpointDropsDoubt,
    /// A restored log does not show that it is a copy.
    CopyUnnoticed,
}

impl Catalogued for TwoPhaseResources {
    type Bug = Bug;

    const NAME: &'static str = "two-phase-resources";
    const ABOUT: &'static str = "Two-phase commit across passive resources, such as PostgreSQL: listings of \
                                 prepared transactions, late prepares, group commit and checkpoints.";
    const STEPPING: &'static str = "transactions=2 crashes=2";
    const MUTANTS: &'static [Mutant<Bug>] = &[
        Mutant::new("no-counts-as-yes", Bug::NoCountsAsYes)
            .killed_by(COMMIT_VALIDITY)
            .lesson("a no vote must not count as a yes"),
        Mutant::new("never-lists", Bug::NeverLists)
            .killed_by(TERMINATION)
            .lesson("only a listing finds a prepared transaction that was undecided at a crash"),
        Mutant::new("checkpoint-drops-partial-commits", Bug::CheckpointDropsPartialCommits)
            .killed_by(ANNOUNCED_COMMIT_IS_DURABLE)
            .lesson("a checkpoint keeps a commit until the last resource has acknowledged it"),
        Mutant::new("checkpoint-drops-incarnation", Bug::CheckpointDropsIncarnation)
            .killed_by(NO_ID_USED_TWICE)
            .lesson("a checkpoint keeps the incarnation, even if no transaction is in doubt"),
        Mutant::new("presumes-abort-after-failover", Bug::PresumesAbort)
            .at("failover")
            .killed_by(AGREEMENT)
            .lesson("a resource can lose a commit that it has acknowledged, so the coordinator must not forget it"),
        Mutant::new("presumes-abort-after-wrong-server", Bug::PresumesAbort)
            .at("wrong-server")
            .killed_by(AGREEMENT)
            .lesson("any server acknowledges a commit that it does not have, so an acknowledgement proves nothing"),
        Mutant::new("presumes-abort-after-restore", Bug::PresumesAbort)
            .at("older-log")
            .killed_by(AGREEMENT)
            .lesson("a backup of the log lacks later commits, so a missing record proves no abort"),
        Mutant::new("forgets-silently", Bug::ForgetsSilently)
            .at("forgetful")
            .killed_by(AGREEMENT)
            .lesson("a commit that is dropped from the history becomes unknown, not aborted"),
        Mutant::new("checkpoint-drops-doubt", Bug::CheckpointDropsDoubt)
            .at("older-log")
            .killed_by(AGREEMENT)
            .lesson("a restored log lacks commits for ever, not only at its first start"),
        Mutant::new("copy-unnoticed", Bug::CopyUnnoticed)
            .at("older-log")
            .killed_by(AGREEMENT)
            .lesson("an older log that cannot be told from the current one defeats the protocol"),
        Mutant::new("acknowledgement-ignored", Bug::Never(Guard::CommittedSent))
            .killed_by(TERMINATION)
            .lesson("a coordinator that ignores acknowledgements can never forget a commit"),
        Mutant::new("never-votes", Bug::Never(Guard::VotesOnce))
            .killed_by("can abort by vote")
            .lesson("a resource must be able to vote no"),
        Mutant::new("drop-start-durable", Bug::Drop(Guard::StartDurable))
            .killed_by(NO_ID_USED_TWICE)
            .lesson("an incarnation must be durable before any of its IDs is sent"),
        Mutant::new("drop-yes-sent", Bug::Drop(Guard::YesSent))
            .killed_by(COMMIT_VALIDITY)
            .lesson("a prepare with an unknown result must not count as a yes"),
        Mutant::new("drop-every-vote-counted", Bug::Drop(Guard::EveryVoteCounted))
            .killed_by(COMMIT_VALIDITY)
            .lesson("a commit needs every vote"),
        Mutant::new("drop-commit-durable", Bug::Drop(Guard::CommitDurable))
            .killed_by(ANNOUNCED_COMMIT_IS_DURABLE)
            .lesson("a retransmitted commit must wait for the sync, like the first message"),
        Mutant::new("drop-listed-is-decided", Bug::Drop(Guard::ListedIsDecided))
            .killed_by(AGREEMENT)
            .lesson("a listed transaction must not be aborted while its votes are being collected"),
        Mutant::new("drop-listed-is-not-committed", Bug::Drop(Guard::ListedIsNotCommitted))
            .killed_by(AGREEMENT)
            .lesson("a listed transaction must not be aborted if the coordinator has committed it"),
        Mutant::new("drop-history-is-complete", Bug::Drop(Guard::HistoryIsComplete))
            .at("forgetful")
            .killed_by(NO_ABORT_IF_COMMIT_POSSIBLE)
            .lesson("a transaction that is older than the history stays in doubt"),
        Mutant::new("drop-listed-is-committed", Bug::Drop(Guard::ListedIsCommitted))
            .killed_by(AGREEMENT)
            .lesson("presuming a commit is a guess too"),
        Mutant::new("drop-listed-is-acknowledged", Bug::Drop(Guard::ListedIsAcknowledged))
            .killed_by(ANNOUNCED_COMMIT_IS_DURABLE)
            .lesson("a commit in the history may still wait for its sync"),
        Mutant::new("drop-committed-sent", Bug::Drop(Guard::CommittedSent))
            .killed_by(ANNOUNCED_COMMIT_IS_DURABLE)
            .lesson("a commit keeps its record, however old, until it is acknowledged"),
        Mutant::new("drop-prepare-sent", Bug::Drop(Guard::PrepareSent))
            .killed_by(AGREEMENT)
            .lesson("only the resources that were asked take part"),
        Mutant::new("drop-votes-once", Bug::Drop(Guard::VotesOnce))
            .killed_by("AC2 stability")
            .lesson("a resource keeps no outcomes, so a prepare must never be retried"),
        Mutant::new("drop-commit-sent", Bug::Drop(Guard::CommitSent))
            .killed_by(COMMIT_VALIDITY)
            .lesson("a prepared resource does not commit on its own"),
        Mutant::new("drop-abort-sent", Bug::Drop(Guard::AbortSent))
            .killed_by(AGREEMENT)
            .lesson("a prepared resource does not abort on its own"),
    ];

    fn constants() -> Vec<Constant> {
        vec![
            number("resources", 1, 4, "how many resources there are"),
            number("transactions", 1, 4, "how many transactions there may be"),
            number("crashes", 1, 3, "how many times the coordinator may crash"),
            switch("forget", "whether the coordinator may drop commits from its history, and doubt it"),
            switch("reappear", "whether a finished transaction may be prepared again at a resource"),
            switch("wrong_server", "whether another server may acknowledge the commits of a resource"),
            switch("restore", "whether the coordinator may start from a backup of its log"),
        ]
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&Self::constants(), DEFAULTS, BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        let [resources, transactions, crashes] =
            ["resources", "transactions", "crashes"].map(|name| constants.number(name));
        let [forget, reappear, wrong_server, restore] =
            ["forget", "reappear", "wrong_server", "restore"].map(|name| constants.is(name));
        Ok(Self { resources, transactions, crashes, forget, reappear, wrong_server, restore, bug })
    }
}

const DEFAULTS: &str =
    "resources=2 transactions=1 crashes=1 forget=false reappear=false wrong_server=false restore=false";

const BOUNDS: &[BoundRow] = &[
    BoundRow::new("ci")
        .counts(Counts { generated: 6_316, distinct: 894, depth: 18 })
        .about("one transaction, and a crash"),
    BoundRow::new("two-transactions")
        .set("resources=1 transactions=2 crashes=2")
        .counts(Counts { generated: 53_044, distinct: 8_030, depth: 22 })
        .about("two transactions and two crashes, for delayed end records and the IDs of several incarnations"),
    BoundRow::new("failover")
        .set("reappear=true")
        .counts(Counts { generated: 20_836, distinct: 2_738, depth: 20 })
        .about("a committed or aborted transaction is prepared again"),
    BoundRow::new("wrong-server")
        .set("wrong_server=true")
        .counts(Counts { generated: 17_532, distinct: 1_974, depth: 19 })
        .about("another server acknowledges a commit"),
    BoundRow::new("older-log")
        .set("restore=true")
        .counts(Counts { generated: 42_238, distinct: 5_651, depth: 21 })
        .about("a backup of the log is restored, before or after a crash"),
    BoundRow::new("forgetful")
        .set("forget=true reappear=true wrong_server=true")
        .counts(Counts { generated: 259_478, distinct: 23_331, depth: 22 })
        .about("both faults of resources, with a history that drops commits"),
    BoundRow::new("deep").set("transactions=2").fingerprints().about("two transactions of two resources, and a crash"),
    BoundRow::new("all-faults")
        .set("resources=1 transactions=2 forget=true reappear=true wrong_server=true restore=true")
        .deep()
        .fingerprints()
        .about("two transactions, and every fault"),
];

//! Two-phase commit's bugs and mutants, and its bounds.

use super::{ANNOUNCES_DECISION, CRASHED_TAKES_NO_STEPS, FORGETS_SAFELY, Guard, TwoPhase};
use proofmark_model_parts::declare::{number, switch};
use proofmark_vocabulary::{Bound, BoundRow, Catalogued, Constant, ConstantError, Constants, Counts, Mutant};

/// Bugs that can be planted in the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// A guard is dropped.
    Drop(Guard),
    /// A guard never holds.
    Never(Guard),
    /// The coordinator commits on the votes of a majority.
    CommitOnMajority,
    /// A vote is sent before it is durable.
    VoteBeforeDurable,
    /// A prepared participant aborts on its own.
    HeuristicDecision,
    /// A rollback leaves no record, so a prepare that comes after it is obeyed.
    ForgottenRollback,
    /// Commit and abort have separate records, so the coordinator can abort after it has committed.
    TwoRecords,
    /// The coordinator keeps its decision only in memory.
    StateInMemory,
    /// A participant recovers a prepared transaction, but not its outcome.
    OrphanPrepared,
    /// An abort that arrives before the prepare is acknowledged, but not recorded.
    EmptyCancel,
    /// The coordinator answers as if it had forgotten a commit that every participant has carried out.
    AnswersBeforeTheEnd,
}

/// The liveness properties, whose check keeps the state graph in memory.
const LIVENESS: &[&str] = &["AC4 non-triviality", "AC5 termination", NON_BLOCKING];

/// Name of the property that a single coordinator violates.
const NON_BLOCKING: &str = "non-blocking";

impl Catalogued for TwoPhase {
    type Bug = Bug;

    const NAME: &'static str = "two-phase-commit";
    const ABOUT: &'static str = "Two-phase commit (Gray and Lamport, Consensus on Transaction Commit, section 3): one \
                                 coordinator commits when every participant has voted yes.";
    const STEPPING: &'static str = "participants=3";
    const MUTANTS: &'static [Mutant<Bug>] = &[
        Mutant::new("2pc-heuristic-decision", Bug::HeuristicDecision)
            .killed_by("AC1 agreement")
            .lesson("a prepared participant must not decide on its own (scalar-labs/btm#59)"),
        Mutant::new("2pc-late-prepare-after-rollback", Bug::ForgottenRollback)
            .killed_by("a vote is stable")
            .lesson("a rollback leaves a record, or a late prepare undoes it (tikv/tikv#921)"),
        Mutant::new("2pc-lazy-recovery-vs-groupcommit", Bug::TwoRecords)
            .killed_by("AC1 agreement")
            .lesson("commit and abort must compete for one record (scalar-labs/scalardb#2135)"),
        Mutant::new("2pc-prepared-state-in-memory", Bug::StateInMemory)
            .killed_by("AC1 agreement")
            .lesson("a decision must be durable before it is sent (MartinKalema/horizontal-scaling-convex#101)"),
        Mutant::new("2pc-orphan-prepared-after-checkpoint", Bug::OrphanPrepared)
            .killed_by("AC2 stability")
            .lesson("recovery restores the outcome together with the vote (greenplum-db/gpdb#10987)"),
        Mutant::new("2pc-suspended-try", Bug::EmptyCancel)
            .killed_by("AC5 termination")
            .lesson("an early cancel needs a record, or a late prepare waits for ever (apache/incubator-seata#2711)"),
        Mutant::new("commit-on-majority", Bug::CommitOnMajority)
            .killed_by("AC3 commit validity")
            .at("crash-free")
            .lesson("atomic commitment is unanimous; consensus is not"),
        Mutant::new("vote-before-durable", Bug::VoteBeforeDurable)
            .killed_by("AC3 abort validity")
            .lesson("a yes vote is binding once it is sent, so it must be durable first"),
        Mutant::new("answers-before-the-end", Bug::AnswersBeforeTheEnd)
            .killed_by(ANNOUNCES_DECISION)
            .lesson("the coordinator must not answer with an abort while it has a record of the commit"),
        Mutant::new("vote-ignored", Bug::Never(Guard::VoteSent))
            .killed_by("AC4 non-triviality")
            .lesson("a coordinator that ignores the votes can only abort"),
        Mutant::new("commit-ignored", Bug::Never(Guard::CommitSent))
            .killed_by("AC5 termination")
            .lesson("a participant that ignores the commit is in doubt for ever"),
        Mutant::new("abort-ignored", Bug::Never(Guard::AbortSent))
            .killed_by("AC5 termination")
            .lesson("a prepared participant that ignores the abort is in doubt for ever"),
        Mutant::new("never-refuses", Bug::Never(Guard::WorkingToAbort))
            .killed_by("can abort by vote")
            .lesson("a participant may abort on its own until it has voted yes"),
        Mutant::new("drop-open-to-count", Bug::Drop(Guard::OpenToCount))
            .killed_by("late messages are harmless")
            .lesson("the coordinator counts no votes after its decision"),
        Mutant::new("drop-vote-sent", Bug::Drop(Guard::VoteSent))
            .killed_by("AC3 commit validity")
            .lesson("a missing vote must not count as a yes"),
        Mutant::new("drop-open-to-commit", Bug::Drop(Guard::OpenToCommit))
            .killed_by("AC1 agreement")
            .at("crash-free")
            .lesson("a coordinator that has aborted must not commit, even if every vote is yes"),
        Mutant::new("drop-every-vote-counted", Bug::Drop(Guard::EveryVoteCounted))
            .killed_by("AC3 commit validity")
            .lesson("a commit needs every vote"),
        Mutant::new("drop-open-to-abort", Bug::Drop(Guard::OpenToAbort))
            .killed_by("AC2 stability")
            .lesson("a timeout after the commit must not abort the transaction"),
        Mutant::new("drop-working-to-prepare", Bug::Drop(Guard::WorkingToPrepare))
            .killed_by("AC2 stability")
            .lesson("a participant that has committed or aborted must not prepare again"),
        Mutant::new("drop-working-to-abort", Bug::Drop(Guard::WorkingToAbort))
            .killed_by("AC2 stability")
            .lesson("only a participant that has not voted yes may abort on its own"),
        Mutant::new("drop-commit-sent", Bug::Drop(Guard::CommitSent))
            .killed_by("AC3 commit validity")
            .lesson("a participant commits only when the coordinator tells it to"),
        Mutant::new("drop-abort-sent", Bug::Drop(Guard::AbortSent))
            .killed_by("AC3 abort validity")
            .lesson("a prepared participant must wait for the coordinator's decision"),
        Mutant::new("drop-not-committed", Bug::Drop(Guard::NotCommitted))
            .killed_by("AC2 stability")
            .lesson("a participant that has committed must ignore a presumed abort"),
        Mutant::new("drop-every-commit-acknowledged", Bug::Drop(Guard::EveryCommitAcknowledged))
            .killed_by(FORGETS_SAFELY)
            .lesson("a coordinator that forgets a commit too early answers an inquiry with an abort"),
        Mutant::new("drop-nothing-on-record", Bug::Drop(Guard::NothingOnRecord))
            .killed_by("AC1 agreement")
            .lesson("the coordinator must not presume that an undecided transaction is aborted"),
        Mutant::new("drop-up", Bug::Drop(Guard::Up))
            .killed_by(CRASHED_TAKES_NO_STEPS)
            .lesson("a crashed node takes no steps"),
        Mutant::new("drop-down", Bug::Drop(Guard::Down))
            .killed_by(CRASHED_TAKES_NO_STEPS)
            .lesson("only a crashed node restarts"),
    ];

    fn constants() -> Vec<Constant> {
        vec![
            number("participants", 1, 16, "how many participants there are"),
            switch("crashes", "whether nodes crash and restart, and the coordinator forgets what has ended"),
        ]
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&Self::constants(), DEFAULTS, BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        let crashes = constants.is("crashes");
        Ok(Self { participants: constants.number("participants"), crashes, bug })
    }
}

const DEFAULTS: &str = "participants=3 crashes=false";

const BOUNDS: &[BoundRow] = &[
    BoundRow::new("ci")
        .set("participants=2 crashes=true")
        .expect_failures(&[NON_BLOCKING])
        .counts(Counts { generated: 1_641, distinct: 348, depth: 13 })
        .about("crashes, restarts and presumed abort"),
    BoundRow::new("textbook")
        .skip(LIVENESS)
        .counts(Counts { generated: 1_146, distinct: 288, depth: 11 })
        .about("the published bound, safety alone"),
    BoundRow::new("crash-free")
        .counts(Counts { generated: 1_146, distinct: 288, depth: 11 })
        .about("the published bound, liveness included"),
    BoundRow::new("five")
        .set("participants=5")
        .skip(LIVENESS)
        .counts(Counts { generated: 58_146, distinct: 8_832, depth: 17 })
        .about("the published bound of five participants"),
    BoundRow::new("three")
        .set("crashes=true")
        .expect_failures(&[NON_BLOCKING])
        .counts(Counts { generated: 15_009, distinct: 2_344, depth: 17 })
        .about("crashes among three participants"),
    BoundRow::new("deep")
        .set("participants=9")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 123_558_402, distinct: 10_340_352, depth: 29 })
        .about("nine participants, safety alone"),
];

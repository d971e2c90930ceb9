//! The bugs and mutants of failover, and its bounds.

use super::properties::{
    CRASHED_LOCK_FREED, CRASHED_TAKES_NO_STEPS, EXCLUSION_AT_RESOURCE, EXCLUSION_AT_SERVER, GRANT_IS_VALID,
    GRANT_NEVER_LOST, GRANTS_ONLY_TO_WAITERS, LIVENESS, MASTER_REPLACED, NON_BLOCKING, RELEASED_LOCK_FREED,
    SEQUENCERS_INCREASE, SEQUENCERS_KEPT, STEPS_DOWN, TERMINATION, WRONG_SUSPICION_IS_SAFE,
};
use super::{Failover, Guard};
use proofmark_model_parts::declare::number;
use proofmark_vocabulary::{Bound, BoundRow, Catalogued, Constant, ConstantError, Constants, Counts, Mutant};

/// Bugs that can be planted in the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// A guard is dropped.
    Drop(Guard),
    /// A master tells a client of its grant before the log has it.
    AsyncFailover,
    /// A master treats a grant as committed although the log has refused it.
    IgnoresTheRefusal,
    /// A master that restarts continues in its term, with no state.
    ResumesItsTerm,
    /// Any earlier release by a client counts as the release of its current grant.
    ReleaseNamesNoHolding,
    /// A coordinator announces a decision before the log has it.
    TellsBeforeTheLog,
    /// A coordinator that has not read the log announces an abort.
    PresumesAbort,
    /// A master numbers its grants from its own memory, and not from the log.
    SequencerFromMemory,
    /// A new coordinator decides no transaction that began under another.
    CoordinatorCrashBlocks,
    /// A master announces a grant again after the client has released it.
    OldGrantRepeated,
    /// A master does not step down when the log refuses its entry.
    RefusalIgnored,
    /// Clients and participants ignore the messages of all nodes but the first master.
    LaterMasterIgnored,
    /// The resource forgets the last sequencer when another node becomes the master.
    ResourceForgets,
    /// A guard never holds.
    Never(Guard),
}

impl Catalogued for Failover {
    type Bug = Bug;

    const NAME: &'static str = "failover";
    const ABOUT: &'static str = "Failover of a lock's master and of a transaction's coordinator over a replicated log \
                                 (Burrows, Chubby, sections 2.4 and 2.9; Gray and Lamport, section 4): both stay safe \
                                 even if the failure detector suspects a running node.";
    const STEPPING: &'static str = "clients=2 participants=2 requests=2 wrong=2 crashes=1";
    const MUTANTS: &'static [Mutant<Bug>] = &[
        Mutant::new("lock-async-failover-loses-lock", Bug::AsyncFailover)
            .killed_by(EXCLUSION_AT_RESOURCE)
            .at("lock-crash")
            .lesson(
                "a grant that is not in the log is lost in a failover, and the lock is granted twice \
                 (mike-marcacci/node-redlock#16)",
            ),
        Mutant::new("ignores-the-refusal", Bug::IgnoresTheRefusal)
            .killed_by(EXCLUSION_AT_RESOURCE)
            .at("lock")
            .lesson("a deposed master that grants from memory can grant a lock that another client holds"),
        Mutant::new("resumes-its-term", Bug::ResumesItsTerm)
            .killed_by(EXCLUSION_AT_SERVER)
            .at("lock")
            .lesson("a master that restarts has lost its state, so it must begin a new term and read the log"),
        Mutant::new("release-names-no-holding", Bug::ReleaseNamesNoHolding)
            .killed_by("only the owner releases")
            .at("lock")
            .lesson("a late release must not end a later grant to the same client"),
        Mutant::new("sequencer-from-memory", Bug::SequencerFromMemory)
            .killed_by(SEQUENCERS_INCREASE)
            .at("lock")
            .lesson("a new master must continue from the last sequencer in the log, or it issues one twice"),
        Mutant::new("tells-before-the-log", Bug::TellsBeforeTheLog)
            .killed_by("AC1 agreement")
            .at("transaction")
            .lesson("if a decision is announced before it is logged, the next coordinator may decide differently"),
        Mutant::new("presumes-abort", Bug::PresumesAbort)
            .killed_by("AC1 agreement")
            .at("transaction")
            .lesson("a new coordinator must read the log before it presumes an abort"),
        Mutant::new("2pc-coordinator-crash-blocks", Bug::CoordinatorCrashBlocks)
            .killed_by(NON_BLOCKING)
            .at("transaction-crash")
            .lesson("a new coordinator must finish the transactions of its predecessor (atomix/atomix#360)"),
        Mutant::new("old-grant-repeated", Bug::OldGrantRepeated)
            .killed_by(GRANT_IS_VALID)
            .at("lock")
            .lesson("a master must not announce a grant that has ended, even though the client would ignore it"),
        Mutant::new("refusal-ignored", Bug::RefusalIgnored)
            .killed_by(STEPS_DOWN)
            .at("lock")
            .lesson("a master whose entry is refused has been deposed, and must step down"),
        Mutant::new("resource-forgets-sequencer", Bug::ResourceForgets)
            .killed_by(SEQUENCERS_KEPT)
            .at("wrong")
            .lesson("a resource that forgets the last sequencer accepts a deposed holder again"),
        Mutant::new("later-grant-ignored", Bug::LaterMasterIgnored)
            .killed_by(GRANT_NEVER_LOST)
            .at("lock-crash")
            .lesson("a client must accept its grant from a new master"),
        Mutant::new("later-outcome-ignored", Bug::LaterMasterIgnored)
            .killed_by(NON_BLOCKING)
            .at("transaction-crash")
            .lesson("a participant must accept the outcome from a new coordinator"),
        Mutant::new("never-takes-over", Bug::Never(Guard::MasterSuspected))
            .killed_by(MASTER_REPLACED)
            .at("lock-crash")
            .lesson("without a takeover, the crash of the master stops the service"),
        Mutant::new("never-revokes", Bug::Never(Guard::HolderSuspected))
            .killed_by(CRASHED_LOCK_FREED)
            .at("lock-crash")
            .lesson("a crashed holder cannot release its lock, so the master must revoke it"),
        Mutant::new("release-ignored", Bug::Never(Guard::GivenBack))
            .killed_by(RELEASED_LOCK_FREED)
            .lesson("a release must free the lock, since a running client may never be suspected"),
        Mutant::new("appends-ignored", Bug::Never(Guard::TermCurrent))
            .killed_by(TERMINATION)
            .lesson("a log that accepts no entry is safe, but nothing is ever granted or decided"),
        Mutant::new("drop-master-suspected", Bug::Drop(Guard::MasterSuspected))
            .killed_by("only a suspected master is replaced")
            .at("lock")
            .lesson("a takeover without a suspicion needlessly deposes a working master"),
        Mutant::new("drop-log-read", Bug::Drop(Guard::LogRead))
            .killed_by(EXCLUSION_AT_SERVER)
            .at("lock")
            .lesson("a new master that has not read the log grants a lock that is held"),
        Mutant::new("drop-lock-free", Bug::Drop(Guard::LockFree))
            .killed_by(EXCLUSION_AT_SERVER)
            .at("lock")
            .lesson("a master must not grant a lock that is held"),
        Mutant::new("drop-asked", Bug::Drop(Guard::Asked))
            .killed_by(GRANTS_ONLY_TO_WAITERS)
            .at("lock")
            .lesson("a client that has not requested the lock does not know that it must release it"),
        Mutant::new("drop-given-back", Bug::Drop(Guard::GivenBack))
            .killed_by("only the owner releases")
            .at("lock")
            .lesson("only the holder may release the lock"),
        Mutant::new("drop-holder-suspected", Bug::Drop(Guard::HolderSuspected))
            .killed_by("only a suspected holder loses the lock")
            .at("lock")
            .lesson("a master revokes the lock only from a suspected holder"),
        Mutant::new("drop-every-vote-yes", Bug::Drop(Guard::EveryVoteYes))
            .killed_by("AC3 commit validity")
            .at("transaction")
            .lesson("every coordinator needs a yes from all participants to commit"),
        Mutant::new("drop-refused-or-suspected", Bug::Drop(Guard::RefusedOrSuspected))
            .killed_by("AC3 abort validity")
            .at("transaction")
            .lesson("an abort needs a no vote or a suspected participant"),
        Mutant::new("drop-term-current", Bug::Drop(Guard::TermCurrent))
            .killed_by(WRONG_SUSPICION_IS_SAFE)
            .at("wrong")
            .lesson("the log must fence off a deposed master, which still believes that it is the master"),
        Mutant::new("drop-term-past", Bug::Drop(Guard::TermPast))
            .killed_by("only a deposed master is refused")
            .at("lock")
            .lesson("the log must not refuse the current master, which would then step down"),
        Mutant::new("drop-grant-on-record", Bug::Drop(Guard::GrantOnRecord))
            .killed_by(EXCLUSION_AT_SERVER)
            .at("lock")
            .lesson("a master announces a grant only once it is in the log"),
        Mutant::new("drop-decision-on-record", Bug::Drop(Guard::DecisionOnRecord))
            .killed_by("AC3 commit validity")
            .at("transaction")
            .lesson("a coordinator announces a decision only once it is in the log"),
        Mutant::new("drop-grant-told", Bug::Drop(Guard::GrantTold))
            .killed_by(EXCLUSION_AT_SERVER)
            .at("lock")
            .lesson("a client may use the lock only after it has received a grant"),
        Mutant::new("drop-new-to-client", Bug::Drop(Guard::NewToClient))
            .killed_by(EXCLUSION_AT_SERVER)
            .at("lock")
            .lesson("a client must ignore a late copy of a grant that has ended"),
        Mutant::new("drop-sequencer-not-past", Bug::Drop(Guard::SequencerNotPast))
            .killed_by(EXCLUSION_AT_RESOURCE)
            .at("lock")
            .lesson("a wrongly suspected holder keeps working, so the resource must check its sequencer"),
        Mutant::new("drop-working-to-prepare", Bug::Drop(Guard::WorkingToPrepare))
            .killed_by("AC2 stability")
            .at("transaction")
            .lesson("a participant that has decided must not vote again"),
        Mutant::new("drop-working-to-abort", Bug::Drop(Guard::WorkingToAbort))
            .killed_by("AC2 stability")
            .at("transaction")
            .lesson("a participant that has committed must not abort"),
        Mutant::new("drop-outcome-told", Bug::Drop(Guard::OutcomeTold))
            .killed_by("AC3 commit validity")
            .at("transaction")
            .lesson("a participant in doubt must wait for a coordinator's decision"),
        Mutant::new("drop-up", Bug::Drop(Guard::Up))
            .killed_by(CRASHED_TAKES_NO_STEPS)
            .at("lock")
            .lesson("a crashed process takes no steps"),
        Mutant::new("drop-down", Bug::Drop(Guard::Down))
            .killed_by(CRASHED_TAKES_NO_STEPS)
            .at("lock")
            .lesson("only a crashed process restarts"),
    ];

    fn constants() -> Vec<Constant> {
        vec![
            number("nodes", 1, 3, "how many nodes may be the master"),
            number("clients", 0, 3, "how many clients use the lock; 0 for no lock"),
            number("participants", 0, 3, "how many participants the transaction has; 0 for no transaction"),
            number("requests", 0, 3, "how many requests for the lock there may be"),
            number("wrong", 0, 3, "how many times a running process may be suspected"),
            number("crashes", 0, 2, "how many crashes there may be"),
        ]
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&Self::constants(), DEFAULTS, BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        let [nodes, clients, participants] = ["nodes", "clients", "participants"].map(|name| constants.number(name));
        let [requests, wrong, crashes] =
            ["requests", "wrong", "crashes"].map(|name| u8::try_from(constants.number(name)).unwrap_or(u8::MAX));
        if clients == 0 && participants == 0 {
            return Err(ConstantError::new(
                "there is neither a lock nor a transaction: set `clients` or `participants` to at least 1",
            ));
        }
        if (clients == 0) != (requests == 0) {
            return Err(ConstantError::new(format!(
                "{clients} clients cannot ask for the lock {requests} times: set both `clients` and `requests` to 0, \
                 or neither"
            )));
        }
        Ok(Self { nodes, clients, participants, requests, wrong, crashes, bug })
    }
}

const DEFAULTS: &str = "nodes=2 clients=0 participants=0 requests=0 wrong=0 crashes=0";

const BOUNDS: &[BoundRow] = &[
    BoundRow::new("ci")
        .set("clients=1 participants=1 requests=1 wrong=1")
        .counts(Counts { generated: 15_380, distinct: 3_607, depth: 23 })
        .about("a lock and a transaction, and a wrong suspicion"),
    BoundRow::new("crash")
        .set("clients=1 participants=1 requests=1 wrong=1 crashes=1")
        .fingerprints()
        .counts(Counts { generated: 483_401, distinct: 104_725, depth: 31 })
        .about("the same, and any process may crash"),
    BoundRow::new("lock")
        .set("clients=2 requests=2 wrong=1 crashes=1")
        .fingerprints()
        .counts(Counts { generated: 355_833, distinct: 114_267, depth: 33 })
        .about("two clients compete for the lock"),
    BoundRow::new("transaction")
        .set("participants=2 wrong=2 crashes=1")
        .counts(Counts { generated: 146_852, distinct: 32_887, depth: 21 })
        .about("a transaction with two participants"),
    BoundRow::new("lock-crash")
        .set("clients=2 requests=2 crashes=1")
        .counts(Counts { generated: 10_769, distinct: 4_108, depth: 25 })
        .about("the lock, and only a crashed process is suspected"),
    BoundRow::new("transaction-crash")
        .set("participants=2 crashes=1")
        .counts(Counts { generated: 2_396, distinct: 740, depth: 14 })
        .about("the transaction, and only a crashed process is suspected"),
    BoundRow::new("wrong")
        .set("clients=2 requests=2 wrong=2")
        .counts(Counts { generated: 180_040, distinct: 58_056, depth: 34 })
        .about("every suspicion is wrong"),
    BoundRow::new("three-nodes")
        .set("nodes=3 clients=2 requests=2 wrong=1 crashes=1")
        .fingerprints()
        .counts(Counts { generated: 1_126_449, distinct: 323_023, depth: 33 })
        .about("either of two nodes may take over"),
    BoundRow::new("single")
        .set("nodes=1 participants=2 crashes=1")
        .expect_failures(&[NON_BLOCKING])
        .counts(Counts { generated: 1_366, distinct: 456, depth: 12 })
        .about("a single node, so no other can take over"),
    BoundRow::new("restart")
        .set("participants=2 wrong=1 crashes=2")
        .expect_failures(&[NON_BLOCKING])
        .counts(Counts { generated: 260_359, distinct: 57_072, depth: 23 })
        .about("both nodes may crash"),
    BoundRow::new("both")
        .set("clients=2 participants=2 requests=1 wrong=1 crashes=1")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 5_328_148, distinct: 912_927, depth: 33 })
        .about("a lock with two clients, and a transaction with two participants"),
    BoundRow::new("deep")
        .set("clients=2 requests=3 wrong=2 crashes=1")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 50_463_927, distinct: 14_470_594, depth: 49 })
        .about("three requests, two wrong suspicions"),
    BoundRow::new("deep-both")
        .set("clients=2 participants=2 requests=2 wrong=1 crashes=1")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 60_445_110, distinct: 9_903_628, depth: 41 })
        .about("a lock with two requests, and a transaction"),
];

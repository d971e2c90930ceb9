//! Paxos Commit's bugs and mutants, and its bounds.

use super::properties::{
    CAN_STILL_DECIDE, CRASHED_MANAGER_BLOCKS_NONE, CRASHED_TAKES_NO_STEPS, LIVENESS, NON_BLOCKING,
    PROMISED_BALLOTS_STARTED,
};
use super::{Guard, Messages, PaxosCommit};
use proofmark_model_parts::declare::{number, switch};
use proofmark_vocabulary::{Bound, BoundRow, Catalogued, Constant, ConstantError, Constants, Counts, Mutant};

/// Bugs that can be planted in the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// A guard is dropped.
    Drop(Guard),
    /// A leader of a later ballot proposes `Aborted`, whatever the promises report.
    PresumesAbort,
    /// A leader proposes the value reported with the lowest ballot.
    AdoptsLowestReport,
    /// A promise reports nothing.
    ReportsNothing,
    /// A leader proposes nothing while a resource manager that has not voted is down.
    WaitsForTheManager,
    /// A leader treats a value that a minority has accepted as chosen.
    MinorityDecides,
    /// A leader aborts after a timeout, although no instance has chosen `Aborted`.
    AbortsOnSilence,
    /// A resource manager that is prepared aborts on its own.
    HeuristicDecision,
    /// An acceptor restarts with an empty disk.
    AcceptorForgets,
    /// An acceptor makes its votes durable, but not its promises.
    PromiseInMemory,
    /// A resource manager that is prepared restarts as one that is working.
    VoteInMemory,
    /// An acceptor that has accepted a value ignores phase 1a messages.
    LaterLeaderIgnored,
    /// A leader treats a value as chosen only when all acceptors have accepted it.
    WaitsForAllAcceptors,
    /// Only the first leader announces a commit.
    OnlyFirstLeaderCommits,
    /// A guard never holds.
    Never(Guard),
}

impl Catalogued for PaxosCommit {
    type Bug = Bug;

    const NAME: &'static str = "paxos-commit";
    const ABOUT: &'static str = "Paxos Commit (Gray and Lamport, Consensus on Transaction Commit, section 4): each \
                                 resource manager's vote is the value of a Paxos instance, so a leader's crash does \
                                 not block the transaction.";
    const STEPPING: &'static str = "managers=2 ballots=3 crashes=2";
    const MUTANTS: &'static [Mutant<Bug>] = &[
        Mutant::new("presumes-abort", Bug::PresumesAbort)
            .killed_by("agreement")
            .lesson("a leader may propose Aborted on its own only if no promise reports a vote"),
        Mutant::new("adopts-lowest-report", Bug::AdoptsLowestReport)
            .killed_by("agreement")
            .at("three-ballots")
            .lesson("a leader must propose the value that is reported with the highest ballot"),
        Mutant::new("reports-nothing", Bug::ReportsNothing)
            .killed_by("agreement")
            .lesson("a promise must report the accepted value, or a later ballot can choose another"),
        Mutant::new("waits-for-the-manager", Bug::WaitsForTheManager)
            .killed_by(CRASHED_MANAGER_BLOCKS_NONE)
            .at("pair")
            .lesson("a leader proposes Aborted for a manager that crashed before voting, or the prepared ones block"),
        Mutant::new("minority-decides", Bug::MinorityDecides)
            .killed_by("AC1 agreement")
            .at("bundled")
            .lesson("a value is chosen only by a majority, since the next leader may not hear from a minority"),
        Mutant::new("aborts-on-silence", Bug::AbortsOnSilence)
            .killed_by("AC1 agreement")
            .at("bundled")
            .lesson("after a timeout a leader must start a new ballot; it must not abort on its own"),
        Mutant::new("2pc-heuristic-decision", Bug::HeuristicDecision)
            .killed_by("AC1 agreement")
            .at("bundled")
            .lesson("a prepared resource manager must not decide on its own (scalar-labs/btm#59)"),
        Mutant::new("paxos-acceptor-log-loss", Bug::AcceptorForgets)
            .killed_by("agreement")
            .lesson("an acceptor that has lost its log must not vote again (palantir/atlasdb#1504)"),
        Mutant::new("promise-in-memory", Bug::PromiseInMemory)
            .killed_by("agreement")
            .lesson("a promise must be durable before it is sent"),
        Mutant::new("2pc-prepared-state-in-memory", Bug::VoteInMemory)
            .killed_by("agreement")
            .lesson("a vote must be durable before it is sent (MartinKalema/horizontal-scaling-convex#101)"),
        Mutant::new("later-leader-ignored", Bug::LaterLeaderIgnored)
            .killed_by(NON_BLOCKING)
            .lesson("an acceptor that has accepted a value must still answer later leaders"),
        Mutant::new("waits-for-all-acceptors", Bug::WaitsForAllAcceptors)
            .killed_by(NON_BLOCKING)
            .lesson("a majority must suffice, or one crashed acceptor blocks the transaction"),
        Mutant::new("only-first-leader-commits", Bug::OnlyFirstLeaderCommits)
            .killed_by(CAN_STILL_DECIDE)
            .lesson("any leader must be able to announce a commit that is chosen"),
        Mutant::new("proposals-ignored", Bug::Never(Guard::AcceptSent))
            .killed_by("AC4 non-triviality")
            .lesson("acceptors that accept nothing are safe, but no vote is ever chosen"),
        Mutant::new("drop-working-to-prepare", Bug::Drop(Guard::WorkingToPrepare))
            .killed_by("AC2 stability")
            .lesson("a resource manager that has committed or aborted must not prepare again"),
        Mutant::new("drop-working-to-abort", Bug::Drop(Guard::WorkingToAbort))
            .killed_by("a vote is stable")
            .lesson("a resource manager proposes only one value in ballot 0"),
        Mutant::new("drop-commit-sent", Bug::Drop(Guard::CommitSent))
            .killed_by("AC3 commit validity")
            .lesson("a resource manager commits only when a leader tells it to"),
        Mutant::new("drop-abort-sent", Bug::Drop(Guard::AbortSent))
            .killed_by("AC3 abort validity")
            .lesson("a prepared resource manager must wait for a leader to announce the outcome"),
        Mutant::new("drop-prepare-sent", Bug::Drop(Guard::PrepareSent))
            .killed_by(PROMISED_BALLOTS_STARTED)
            .lesson("an acceptor promises a ballot only in answer to a phase 1a message"),
        Mutant::new("drop-above-promise", Bug::Drop(Guard::AbovePromise))
            .killed_by("agreement")
            .at("three-ballots")
            .lesson("a late phase 1a message must not lower an acceptor's promise"),
        Mutant::new("drop-nothing-proposed", Bug::Drop(Guard::NothingProposed))
            .killed_by("agreement")
            .lesson("a leader proposes only one value in each ballot of an instance"),
        Mutant::new("drop-majority-promised", Bug::Drop(Guard::MajorityPromised))
            .killed_by("agreement")
            .lesson("without promises from a majority, a leader can miss a value that was chosen"),
        Mutant::new("drop-accept-sent", Bug::Drop(Guard::AcceptSent))
            .killed_by("validity")
            .lesson("an acceptor accepts only a value that was proposed"),
        Mutant::new("drop-not-below-promise", Bug::Drop(Guard::NotBelowPromise))
            .killed_by("agreement")
            .lesson("an acceptor must not accept a proposal below the ballot that it has promised"),
        Mutant::new("drop-every-instance-prepared", Bug::Drop(Guard::EveryInstancePrepared))
            .killed_by("AC3 commit validity")
            .lesson("a commit needs every vote"),
        Mutant::new("drop-some-instance-aborted", Bug::Drop(Guard::SomeInstanceAborted))
            .killed_by("AC3 abort validity")
            .lesson("a leader announces an abort only if some instance has chosen Aborted"),
        Mutant::new("drop-up", Bug::Drop(Guard::Up))
            .killed_by(CRASHED_TAKES_NO_STEPS)
            .lesson("a crashed node takes no steps"),
        Mutant::new("drop-down", Bug::Drop(Guard::Down))
            .killed_by(CRASHED_TAKES_NO_STEPS)
            .lesson("only a crashed node restarts"),
    ];

    fn constants() -> Vec<Constant> {
        vec![
            number("managers", 1, 3, "how many resource managers there are"),
            number("acceptors", 1, 5, "how many acceptors there are"),
            number("ballots", 2, 4, "how many ballots there are, from 0"),
            switch("bundled", "whether phases 1a, 1b and 2a cover all instances at once"),
            number("crashes", 0, 3, "how many crashes there may be"),
        ]
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&Self::constants(), DEFAULTS, BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        let [managers, acceptors] = ["managers", "acceptors"].map(|name| constants.number(name));
        let [ballots, crashes] =
            ["ballots", "crashes"].map(|name| u8::try_from(constants.number(name)).unwrap_or(u8::MAX));
        let model = Self { managers, acceptors, ballots, bundled: constants.is("bundled"), crashes, bug };
        let messages = model.message_count();
        if messages <= Messages::CAPACITY {
            return Ok(model);
        }
        Err(ConstantError::new(format!(
            "{managers} resource managers, {acceptors} acceptors and {ballots} ballots make {messages} messages, and \
             the model has room for {}: take fewer of one of them",
            Messages::CAPACITY
        )))
    }
}

const DEFAULTS: &str = "managers=2 acceptors=3 ballots=2 bundled=false crashes=0";

const BOUNDS: &[BoundRow] = &[
    BoundRow::new("ci")
        .set("managers=1 crashes=1")
        .counts(Counts { generated: 76_411, distinct: 10_227, depth: 17 })
        .about("one instance, and any node may crash"),
    BoundRow::new("textbook")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 15_242_979, distinct: 1_321_761, depth: 28 })
        .about("the published bound"),
    BoundRow::new("bundled")
        .set("bundled=true")
        .fingerprints()
        .counts(Counts { generated: 2_158_572, distinct: 221_865, depth: 23 })
        .about("one promise covers both instances"),
    BoundRow::new("three-ballots")
        .set("managers=1 ballots=3")
        .skip(LIVENESS)
        .counts(Counts { generated: 499_251, distinct: 66_893, depth: 23 })
        .about("three ballots, so that promises can report different values"),
    BoundRow::new("pair")
        .set("acceptors=2 bundled=true crashes=1")
        .expect_failures(&[NON_BLOCKING])
        .counts(Counts { generated: 172_796, distinct: 21_777, depth: 20 })
        .about("two instances and two acceptors, so one crashed acceptor leaves no majority"),
    BoundRow::new("crash")
        .set("bundled=true crashes=1")
        .deep()
        .fingerprints()
        .counts(Counts { generated: 19_389_408, distinct: 1_774_920, depth: 25 })
        .about("two instances, and any node may crash"),
    BoundRow::new("majority-down")
        .set("managers=1 crashes=2")
        .expect_failures(&[NON_BLOCKING])
        .counts(Counts { generated: 267_188, distinct: 33_603, depth: 19 })
        .about("two of three acceptors may crash"),
    BoundRow::new("five-acceptors")
        .set("managers=1 acceptors=5 crashes=2")
        .skip(LIVENESS)
        .deep()
        .fingerprints()
        .counts(Counts { generated: 31_906_215, distinct: 2_960_390, depth: 25 })
        .about("two of five acceptors may crash"),
    BoundRow::new("three-managers")
        .set("managers=3 bundled=true")
        .skip(LIVENESS)
        .deep()
        .fingerprints()
        .counts(Counts { generated: 597_106_342, distinct: 43_610_697, depth: 31 })
        .about("three instances"),
    BoundRow::new("deep")
        .set("bundled=true crashes=2")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 74_358_284, distinct: 6_655_950, depth: 27 })
        .about("two instances and two crashes"),
];

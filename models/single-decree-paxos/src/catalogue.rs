//! Paxos's bugs and mutants, and its bounds.

use super::{Guard, Messages, PROMISES_NEVER_DECREASE, SingleDecreePaxos, VOTED_BALLOTS_STARTED};
use proofmark_model_parts::declare::number;
use proofmark_model_parts::{QUORUM, quorum_of};
use proofmark_vocabulary::{Bound, BoundRow, Catalogued, Constant, ConstantError, Constants, Counts, Mutant};

/// Bugs that can be planted in the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// A guard is dropped.
    Drop(Guard),
    /// A promise does not say which ballot it is for, so one for an earlier ballot is counted.
    StalePromiseCounted,
    /// An acceptor restarts with an empty log.
    LogLost,
    /// An acceptor's record has one place for `maxBal` and `maxVBal`, and the second overwrites the first.
    BalOverwritten,
    /// The prepare quorum is so small that it need not intersect an accept quorum.
    SmallPrepareQuorum,
    /// An acceptor accepts only in the ballot that it has promised.
    AcceptNeedsEqualBallot,
    /// A promise reports nothing.
    ReportsNothing,
    /// A proposer adopts any reported value, not only that of the highest ballot.
    AdoptsAnyReport,
    /// An acceptor accepts only in a ballot above the one that it has promised.
    AcceptNeedsHigherBallot,
    /// An acceptor that has promised a ballot promises no other.
    PromisesOnce,
}

/// The liveness property, whose check keeps the state graph in memory.
const LIVENESS: &[&str] = &["a lone proposer gets a value chosen"];

impl Catalogued for SingleDecreePaxos {
    type Bug = Bug;

    const NAME: &'static str = "single-decree-paxos";
    const ABOUT: &'static str = "Paxos (Lamport, Paxos.tla; Paxos Made Simple, section 2.2): one value is chosen by \
                                 acceptors that exchange messages.";
    const STEPPING: &'static str = "ballots=3";
    const MUTANTS: &'static [Mutant<Bug>] = &[
        Mutant::new("paxos-stale-promise-counted", Bug::StalePromiseCounted)
            .killed_by("agreement")
            .lesson("a promise must name its ballot, and counts only for that ballot (luohaha/MyPaxos#18)"),
        Mutant::new("paxos-acceptor-log-loss", Bug::LogLost)
            .killed_by("agreement")
            .lesson("an acceptor that has lost its log must not vote under its old identity (palantir/atlasdb#1504)"),
        Mutant::new("paxos-bal-overwritten-by-vbal", Bug::BalOverwritten).killed_by(PROMISES_NEVER_DECREASE).lesson(
            "the promised ballot and the accepted ballot must be stored separately \
                 (specula-org, epaxos bug family 5)",
        ),
        Mutant::new("paxos-ballot-not-persisted", Bug::Drop(Guard::NothingProposed))
            .killed_by("one value per ballot")
            .lesson("a proposer that forgets its ballot proposes a second value in it (haraldng/omnipaxos#117)"),
        Mutant::new("dpaxos-quorum-safety", Bug::SmallPrepareQuorum)
            .killed_by("agreement")
            .lesson("every prepare quorum must intersect every accept quorum (Whittaker et al., JSys 2021)"),
        Mutant::new("paxos-accept-needs-equal-ballot", Bug::AcceptNeedsEqualBallot)
            .killed_by("a lone proposer gets a value chosen")
            .lesson("an acceptor must also accept a ballot above the one that it has promised (luohaha/MyPaxos#19)"),
        Mutant::new("accept-needs-higher-ballot", Bug::AcceptNeedsHigherBallot)
            .killed_by("a lone proposer gets a value chosen")
            .lesson("a promise excludes lower ballots, not the promised one"),
        Mutant::new("promises-once", Bug::PromisesOnce)
            .killed_by("a lone proposer gets a value chosen")
            .lesson("a higher ballot must override a promise, or two proposers can block each other"),
        Mutant::new("reports-nothing", Bug::ReportsNothing)
            .killed_by("agreement")
            .lesson("a promise that omits the acceptor's vote lets a second value be chosen"),
        Mutant::new("adopts-any-report", Bug::AdoptsAnyReport)
            .killed_by("agreement")
            .at("three-ballots")
            .lesson("of the reported values, only that of the highest ballot can have been chosen"),
        Mutant::new("drop-prepare-sent", Bug::Drop(Guard::PrepareSent))
            .killed_by(VOTED_BALLOTS_STARTED)
            .lesson("an acceptor promises only a ballot that a proposer has begun"),
        Mutant::new("drop-above-promise", Bug::Drop(Guard::AbovePromise))
            .killed_by(PROMISES_NEVER_DECREASE)
            .lesson("a late prepare must not lower the promised ballot"),
        Mutant::new("drop-nothing-proposed", Bug::Drop(Guard::NothingProposed))
            .killed_by("agreement")
            .lesson("a ballot proposes one value"),
        Mutant::new("drop-quorum-promised", Bug::Drop(Guard::QuorumPromised))
            .killed_by("agreement")
            .lesson("without the promises of a quorum, a proposer can miss a chosen value"),
        Mutant::new("drop-highest-accepted", Bug::Drop(Guard::HighestAccepted))
            .killed_by("agreement")
            .lesson("a proposer must adopt the reported value of the highest ballot"),
        Mutant::new("drop-accept-sent", Bug::Drop(Guard::AcceptSent))
            .killed_by("validity")
            .lesson("an acceptor accepts only a value that was proposed"),
        Mutant::new("drop-not-below-promise", Bug::Drop(Guard::NotBelowPromise))
            .killed_by("agreement")
            .lesson("an acceptor must not accept a ballot below its promise"),
    ];

    fn constants() -> Vec<Constant> {
        vec![
            number("acceptors", 1, 5, "how many acceptors there are"),
            number("values", 1, 3, "how many values there are to propose"),
            number("ballots", 1, 4, "how many ballots there are, from 0"),
            QUORUM,
        ]
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&Self::constants(), DEFAULTS, BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        let [acceptors, values, ballots] = ["acceptors", "values", "ballots"].map(|name| constants.number(name));
        let model = Self { acceptors, values, ballots, quorum: quorum_of(acceptors, constants)?, bug };
        let messages = model.first_of(acceptors);
        if messages <= Messages::CAPACITY {
            return Ok(model);
        }
        Err(ConstantError::new(format!(
            "{acceptors} acceptors can send {messages} messages about {values} values in {ballots} ballots, and the \
             model has room for {}: take fewer of one of them",
            Messages::CAPACITY
        )))
    }
}

const DEFAULTS: &str = "acceptors=3 values=2 ballots=2 quorum=majority";

const BOUNDS: &[BoundRow] = &[
    BoundRow::new("ci")
        .counts(Counts { generated: 22_995, distinct: 3_921, depth: 17 })
        .about("the published bound, liveness included"),
    BoundRow::new("textbook")
        .skip(LIVENESS)
        .counts(Counts { generated: 22_995, distinct: 3_921, depth: 17 })
        .about("the published bound, safety alone"),
    BoundRow::new("three-ballots")
        .set("ballots=3")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 1_316_584, distinct: 185_369, depth: 25 })
        .about("a chosen value must survive two later ballots"),
    BoundRow::new("deep")
        .set("ballots=4")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 67_903_141, distinct: 8_220_065, depth: 33 })
        .about("four ballots"),
];

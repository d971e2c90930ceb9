//! The bugs of the code, with the evidence that must catch each.

use super::properties::{ACCURACY, COMPLETENESS, ONLY_FORWARD};
use proofmark_conform::links::{CodeMutant, Link};
use proofmark_conform::steps::{REFINES, TAKES_ALL};
use proofmark_impl::failure_detector::Bug;

const EXPLORED: (Link, &str) = (Link::L1, REFINES);
const GOES_BACK: (Link, &str) = (Link::L1, ONLY_FORWARD);
const SIMULATED: (Link, &str) = (Link::L2, REFINES);
const INACCURATE: (Link, &str) = (Link::L5, ACCURACY);
const INCOMPLETE: (Link, &str) = (Link::L5, COMPLETENESS);

pub(super) const MUTANTS: &[CodeMutant<Bug>] = &[
    CodeMutant {
        name: "swim-suspicion-not-per-incarnation",
        bug: Bug::TimerOutlivesSuspicion,
        bound: "pair",
        expected: &[EXPLORED, SIMULATED],
        lesson: "the timer of a suspicion ends with its incarnation (daos-stack/daos#18547)",
    },
    CodeMutant {
        name: "swim-mass-restart-false-dead",
        bug: Bug::DeadNotTold,
        bound: "pair",
        expected: &[INACCURATE],
        lesson: "a member that is held dead must be told, or it cannot refute (hashicorp/memberlist#311)",
    },
    CodeMutant {
        name: "swim-suspect-before-indirect",
        bug: Bug::SuspectsBeforeIndirect,
        bound: "ci",
        expected: &[EXPLORED, SIMULATED],
        lesson: "a member is suspected only after the indirect probes fail (daos-stack/daos#10378)",
    },
    CodeMutant {
        name: "swim-suspect-readds-removed",
        bug: Bug::SuspicionAdds,
        bound: "gossip",
        expected: &[EXPLORED, GOES_BACK, SIMULATED],
        lesson: "a suspicion does not bring a removed member back (atomix/atomix#962)",
    },
    CodeMutant {
        name: "refutes-in-place",
        bug: Bug::RefutesInPlace,
        bound: "pair",
        expected: &[EXPLORED, SIMULATED, INACCURATE],
        lesson: "only a later incarnation overrides an accusation",
    },
    CodeMutant {
        name: "earlier-life-ignored",
        bug: Bug::EarlierLifeIgnored,
        bound: "restart",
        expected: &[EXPLORED, SIMULATED, INACCURATE],
        lesson: "a restarted node must pass the incarnation that the others remember",
    },
    CodeMutant {
        name: "equal-alive-refutes",
        bug: Bug::EqualAliveRefutes,
        bound: "pair",
        expected: &[EXPLORED, GOES_BACK, SIMULATED],
        lesson: "an old rumour that a member is alive does not end a suspicion",
    },
    CodeMutant {
        name: "old-death-applies",
        bug: Bug::OldDeathApplies,
        bound: "gossip",
        expected: &[EXPLORED, GOES_BACK, SIMULATED],
        lesson: "a death is about one incarnation",
    },
    CodeMutant {
        name: "no-tombstone",
        bug: Bug::NoTombstone,
        bound: "pair",
        expected: &[EXPLORED, GOES_BACK, SIMULATED, (Link::L3, "Remove"), INACCURATE],
        lesson: "the incarnation of a removed member keeps old rumours out",
    },
    CodeMutant {
        name: "asks-nobody",
        bug: Bug::AsksNobody,
        bound: "ci",
        expected: &[EXPLORED, SIMULATED],
        lesson: "one bad connection must not make a member suspect",
    },
    CodeMutant {
        name: "old-ack-counts",
        bug: Bug::OldAckCounts,
        bound: "pair",
        expected: &[EXPLORED, SIMULATED],
        lesson: "an answer belongs to one probe",
    },
    CodeMutant {
        name: "heard-suspicion-untimed",
        bug: Bug::HeardSuspicionUntimed,
        bound: "gossip",
        expected: &[EXPLORED, SIMULATED, INCOMPLETE],
        lesson: "every node times a suspicion, since the accuser may crash",
    },
    CodeMutant {
        name: "never-removes",
        bug: Bug::NeverRemoves,
        bound: "pair",
        expected: &[(Link::L1, TAKES_ALL), (Link::L3, "Remove"), INCOMPLETE],
        lesson: "dead members leave the list",
    },
    CodeMutant {
        name: "never-reconnects",
        bug: Bug::NeverReconnects,
        bound: "pair",
        expected: &[INACCURATE],
        lesson: "after a partition, both sides hold the other dead, so one must still call",
    },
];

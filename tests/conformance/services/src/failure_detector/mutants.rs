//! The bugs of the code, with the evidence that must catch each.

use super::properties::{ACCURACY, COMPLETENESS, NO_EARLIER_STATE};
use proofmark_conform::links::{CodeMutant, Link};
use proofmark_conform::steps::{REFINES, TAKES_ALL};
use proofmark_impl::failure_detector::Bug;

const EXPLORED: (Link, &str) = (Link::Refinement, REFINES);
const GOES_BACK: (Link, &str) = (Link::Refinement, NO_EARLIER_STATE);
const SIMULATED: (Link, &str) = (Link::TraceValidation, REFINES);
const INACCURATE: (Link, &str) = (Link::ClientHistories, ACCURACY);
const INCOMPLETE: (Link, &str) = (Link::ClientHistories, COMPLETENESS);

pub(super) const MUTANTS: &[CodeMutant<Bug>] = &[
    CodeMutant::new("swim-suspicion-not-per-incarnation", Bug::TimerOutlivesSuspicion)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("pair")
        .lesson("a refutation must cancel the timer of the suspicion (daos-stack/daos#18547)"),
    CodeMutant::new("swim-mass-restart-false-dead", Bug::DeadNotTold).killed_by(&[INACCURATE]).at("pair").lesson(
        "a member that is considered dead must be told so, or it cannot refute that (hashicorp/memberlist#311)",
    ),
    CodeMutant::new("swim-suspect-before-indirect", Bug::SuspectsBeforeIndirect)
        .killed_by(&[EXPLORED, SIMULATED])
        .lesson("a member is suspected only after the indirect probes fail (daos-stack/daos#10378)"),
    CodeMutant::new("swim-suspect-readds-removed", Bug::SuspicionAdds)
        .killed_by(&[EXPLORED, GOES_BACK, SIMULATED])
        .at("gossip")
        .lesson("a suspicion does not bring a removed member back (atomix/atomix#962)"),
    CodeMutant::new("refutes-in-place", Bug::RefutesInPlace)
        .killed_by(&[EXPLORED, SIMULATED, INACCURATE])
        .at("pair")
        .lesson("only a later incarnation overrides an accusation"),
    CodeMutant::new("earlier-life-ignored", Bug::EarlierLifeIgnored)
        .killed_by(&[EXPLORED, SIMULATED, INACCURATE])
        .at("restart")
        .lesson("a restarted node must raise its incarnation above the one that the others remember"),
    CodeMutant::new("equal-alive-refutes", Bug::EqualAliveRefutes)
        .killed_by(&[EXPLORED, GOES_BACK, SIMULATED])
        .at("pair")
        .lesson("an old rumour that a member is alive does not end a suspicion"),
    CodeMutant::new("old-death-applies", Bug::OldDeathApplies)
        .killed_by(&[EXPLORED, GOES_BACK, SIMULATED])
        .at("gossip")
        .lesson("a late rumour of a death must not override a later incarnation"),
    CodeMutant::new("no-tombstone", Bug::NoTombstone)
        .killed_by(&[EXPLORED, GOES_BACK, SIMULATED, (Link::ModelDrivenTests, "Remove"), INACCURATE])
        .at("pair")
        .lesson("a node must remember a removed member's incarnation in order to ignore old rumours"),
    CodeMutant::new("asks-nobody", Bug::AsksNobody)
        .killed_by(&[EXPLORED, SIMULATED])
        .lesson("one bad connection must not make a member suspect"),
    CodeMutant::new("old-ack-counts", Bug::OldAckCounts)
        .killed_by(&[EXPLORED, SIMULATED])
        .at("pair")
        .lesson("a late acknowledgement of an earlier probe must not count for the current one"),
    CodeMutant::new("heard-suspicion-untimed", Bug::HeardSuspicionUntimed)
        .killed_by(&[EXPLORED, SIMULATED, INCOMPLETE])
        .at("gossip")
        .lesson("every node must start a timer for a suspicion, since the accuser may crash"),
    CodeMutant::new("never-removes", Bug::NeverRemoves)
        .killed_by(&[(Link::Refinement, TAKES_ALL), (Link::ModelDrivenTests, "Remove"), INCOMPLETE])
        .at("pair")
        .lesson("dead members must eventually be removed from the list"),
    CodeMutant::new("never-reconnects", Bug::NeverReconnects)
        .killed_by(&[INACCURATE])
        .at("pair")
        .lesson("after a partition, each side considers the other dead, so nodes must keep trying to reconnect"),
];

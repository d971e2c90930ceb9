//! Mutants of the failure detector, and the properties that kill them.

use super::Guard;
use super::properties::{
    ACCURACY, ALIVE_AGAIN, COMPLETENESS, CRASHED_IS_REMOVED, CRASHED_TAKES_NO_STEPS, DEAD_IS_FINAL, DEATH_SPREADS,
    INCARNATIONS_HAVE_CAUSES, INCARNATIONS_NEVER_DECREASE, LIVE_NODES_AGREE, NO_LATER_INCARNATION, OLD_RUMOURS_IGNORED,
    ONE_PROBE, ONLY_CRASHED_RESTARTS, ONLY_DEAD_REMOVED, ONLY_SUSPECTS_DIE, PROBES_ALIVE, RUMOURS_ONLY_TO_MEMBERS,
    SUSPECT_AFTER_INDIRECT, SUSPICION_ENDS,
};
use proofmark_vocabulary::Mutant;

/// Bugs that can be planted in the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// A guard is dropped.
    Drop(Guard),
    /// A node that is considered dead gets no rumour about itself, even if it reports that it is alive.
    DeadNotTold,
    /// A node suspects another as soon as its direct ping times out, and only then asks the helpers.
    SuspectsBeforeIndirect,
    /// A node asks no helpers, and suspects another after the direct ping alone.
    AsksNobody,
    /// A suspicion adds a removed member to the list again.
    SuspectAdds,
    /// A suspicion's timer keeps running after the member has refuted it in a later incarnation.
    TimerOfMember,
    /// A node refutes a suspicion without raising its incarnation.
    RefutesInPlace,
    /// An alive rumour overrides a suspicion of the same incarnation.
    EqualAlive,
    /// A node ignores rumours about an incarnation of its own that it cannot remember.
    EarlierLifeIgnored,
    /// A rumour of a death overrides every incarnation.
    DeathOfAny,
    /// A node restarts in the incarnation that is on its disk.
    RestartsInPlace,
    /// A node raises the incarnation of the node that it suspects, so that the suspicion prevails.
    AccuserRaises,
    /// A node ignores a later incarnation of a member that it considers alive.
    LaterAliveIgnored,
    /// A node ignores rumours of deaths.
    DeathIgnored,
    /// A suspicion has no timer, so it never becomes a death.
    SuspicionNeverExpires,
}

pub(super) const MUTANTS: &[Mutant<Bug>] = &[
    Mutant::new("swim-mass-restart-false-dead", Bug::DeadNotTold).killed_by(ACCURACY).at("restart").lesson(
        "a node that is considered dead must be told so, or it cannot refute that (hashicorp/memberlist#311, fix \
         proposed in #345)",
    ),
    Mutant::new("swim-suspect-before-indirect", Bug::SuspectsBeforeIndirect)
        .killed_by(SUSPECT_AFTER_INDIRECT)
        .lesson("a node is suspected only after the indirect probes have failed too (daos-stack/daos#10378)"),
    Mutant::new("asks-nobody", Bug::AsksNobody)
        .killed_by(SUSPECT_AFTER_INDIRECT)
        .lesson("without indirect probes, one bad connection makes a node suspect"),
    Mutant::new("swim-suspect-readds-removed", Bug::SuspectAdds)
        .killed_by(CRASHED_IS_REMOVED)
        .at("rejoin")
        .lesson("a suspicion must not add a removed member again (atomix/atomix#962)"),
    Mutant::new("swim-suspicion-not-per-incarnation", Bug::TimerOfMember)
        .killed_by(ACCURACY)
        .at("final-restart")
        .lesson("a suspicion and its timer apply to one incarnation (daos-stack/daos#18547)"),
    Mutant::new("refutes-in-place", Bug::RefutesInPlace)
        .killed_by(ACCURACY)
        .lesson("a refutation needs a higher incarnation number to override the suspicion"),
    Mutant::new("equal-alive-refutes", Bug::EqualAlive)
        .killed_by(COMPLETENESS)
        .lesson("an alive rumour of the same incarnation must not end a suspicion"),
    Mutant::new("earlier-life-ignored", Bug::EarlierLifeIgnored)
        .killed_by(ALIVE_AGAIN)
        .at("two-restarts")
        .lesson("a restarted node must also refute rumours about incarnations that it has forgotten"),
    Mutant::new("death-of-any-incarnation", Bug::DeathOfAny)
        .killed_by(OLD_RUMOURS_IGNORED)
        .at("restart-durable")
        .lesson("a late rumour of a death must not override a later incarnation"),
    Mutant::new("restarts-in-place", Bug::RestartsInPlace)
        .killed_by(INCARNATIONS_NEVER_DECREASE)
        .at("restart-durable")
        .lesson("a restart must begin a new incarnation"),
    Mutant::new("accuser-raises", Bug::AccuserRaises)
        .killed_by(NO_LATER_INCARNATION)
        .lesson("only the node itself raises its incarnation"),
    Mutant::new("later-alive-ignored", Bug::LaterAliveIgnored)
        .killed_by(LIVE_NODES_AGREE)
        .lesson("a node must record a later incarnation even of a member that it considers alive"),
    Mutant::new("death-ignored", Bug::DeathIgnored)
        .killed_by(DEATH_SPREADS)
        .lesson("a node must accept a death that another node has detected"),
    Mutant::new("suspicion-never-expires", Bug::SuspicionNeverExpires)
        .killed_by(SUSPICION_ENDS)
        .lesson("a crashed node refutes nothing, so only a timer ends its suspicion"),
    Mutant::new("drop-up", Bug::Drop(Guard::Up))
        .killed_by(CRASHED_TAKES_NO_STEPS)
        .lesson("a crashed node takes no steps"),
    Mutant::new("drop-receiver-up", Bug::Drop(Guard::ReceiverUp))
        .killed_by(CRASHED_TAKES_NO_STEPS)
        .lesson("a crashed node receives no messages"),
    Mutant::new("drop-down", Bug::Drop(Guard::Down))
        .killed_by(ONLY_CRASHED_RESTARTS)
        .at("restart")
        .lesson("only a crashed node restarts"),
    Mutant::new("drop-idle", Bug::Drop(Guard::Idle))
        .killed_by(ONE_PROBE)
        .lesson("a node that abandons each probe for the next one detects no crash"),
    Mutant::new("drop-held-alive", Bug::Drop(Guard::HeldAlive))
        .killed_by(PROBES_ALIVE)
        .lesson("a node probes only members that it considers alive, and not one that it already suspects"),
    Mutant::new("drop-target-up", Bug::Drop(Guard::TargetUp))
        .killed_by(COMPLETENESS)
        .lesson("a crashed node answers neither direct nor indirect probes"),
    Mutant::new("drop-helpers-failed", Bug::Drop(Guard::HelpersFailed))
        .killed_by(SUSPECT_AFTER_INDIRECT)
        .lesson("a node must wait for its indirect probes before it suspects the target"),
    Mutant::new("drop-suspected", Bug::Drop(Guard::Suspected))
        .killed_by(ONLY_SUSPECTS_DIE)
        .lesson("a node is suspected before it is declared dead, so that it can refute the suspicion"),
    Mutant::new("drop-dead", Bug::Drop(Guard::Dead))
        .killed_by(ONLY_DEAD_REMOVED)
        .at("rejoin")
        .lesson("only dead members are removed"),
    Mutant::new("drop-told", Bug::Drop(Guard::Told))
        .killed_by(RUMOURS_ONLY_TO_MEMBERS)
        .at("rejoin")
        .lesson("rumours are not sent to removed members"),
    Mutant::new("drop-later", Bug::Drop(Guard::Later))
        .killed_by(DEAD_IS_FINAL)
        .lesson("an old alive rumour must not revive a dead member"),
    Mutant::new("drop-member", Bug::Drop(Guard::Member))
        .killed_by(OLD_RUMOURS_IGNORED)
        .at("reconnects")
        .lesson("a rumour that a node is suspect or dead must not add it to the member list"),
    Mutant::new("drop-not-older", Bug::Drop(Guard::NotOlder))
        .killed_by(OLD_RUMOURS_IGNORED)
        .at("restart-durable")
        .lesson("an accusation of an earlier incarnation has already been refuted"),
    Mutant::new("drop-worse", Bug::Drop(Guard::Worse))
        .killed_by(DEAD_IS_FINAL)
        .lesson("a suspicion must not override a death of the same incarnation"),
    Mutant::new("drop-accused", Bug::Drop(Guard::Accused))
        .killed_by(INCARNATIONS_HAVE_CAUSES)
        .lesson("a node raises its incarnation only to refute a rumour"),
];

//! Mutants of the failure detector, and the properties that kill them.

use super::Guard;
use super::properties::{
    ACCURACY, AFTER_INDIRECT, AGREE, ALIVE_AGAIN, COMPLETENESS, CONFIRMED, DOWN, EARNED, FINAL, GROW, LEAVES,
    LIFE_AFTER_CRASH, MEMBERS_TOLD, NEVER_LATER, NOT_AHEAD, ONE_PROBE, PROBES_ALIVE, REMOVED, SPREADS, SUSPICION_ENDS,
};
use proofmark_vocabulary::Mutant;

/// Bugs that can be planted in the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// A guard is dropped.
    Drop(Guard),
    /// A node that is considered dead gets no rumour about itself, even if it reports that it is alive.
    DeadNotTold,
    /// A node suspects another one as soon as its own ping is in vain, and only then asks the helpers.
    SuspectsBeforeIndirect,
    /// A node asks no helpers, and its own ping is all that a suspicion needs.
    AsksNobody,
    /// A suspicion adds a removed member to the list again.
    SuspectAdds,
    /// The timer of a suspicion is one of the member: it goes on when the member is alive in a later incarnation.
    TimerOfMember,
    /// A node refutes and keeps its incarnation.
    RefutesInPlace,
    /// That a node is alive overrides that it is suspect in the same incarnation.
    EqualAlive,
    /// A node ignores rumours about an incarnation of its own that it cannot remember.
    EarlierLifeIgnored,
    /// That a node is dead overrides whatever is held of it.
    DeathOfAny,
    /// A node restarts in the incarnation that is on its disk.
    RestartsInPlace,
    /// A node raises the incarnation of the node that it suspects, so that the suspicion prevails.
    AccuserRaises,
    /// A node ignores that a member which it holds alive is alive in a later incarnation.
    LaterAliveIgnored,
    /// A node ignores that another one has found a member dead.
    DeathIgnored,
    /// A suspicion has no timer, so it never becomes a death.
    SuspicionNeverExpires,
}

pub(super) const MUTANTS: &[Mutant<Bug>] = &[
    Mutant::new("swim-mass-restart-false-dead", Bug::DeadNotTold).killed_by(ACCURACY).at("restart").lesson(
        "who is held dead is told so when it says that it is alive, or it cannot refute \
             (hashicorp/memberlist#311, fix proposed in #345)",
    ),
    Mutant::new("swim-suspect-before-indirect", Bug::SuspectsBeforeIndirect)
        .killed_by(AFTER_INDIRECT)
        .lesson("one ping in vain says little: suspicion waits for the helpers (daos-stack/daos#10378)"),
    Mutant::new("asks-nobody", Bug::AsksNobody)
        .killed_by(AFTER_INDIRECT)
        .lesson("that no helper has answered says nothing if none was asked"),
    Mutant::new("swim-suspect-readds-removed", Bug::SuspectAdds)
        .killed_by(LEAVES)
        .at("rejoin")
        .lesson("a suspicion of somebody who has left is no news (atomix/atomix#962)"),
    Mutant::new("swim-suspicion-not-per-incarnation", Bug::TimerOfMember)
        .killed_by(ACCURACY)
        .at("final-restart")
        .lesson("a suspicion is of an incarnation, and so is its timer (daos-stack/daos#18547)"),
    Mutant::new("refutes-in-place", Bug::RefutesInPlace)
        .killed_by(ACCURACY)
        .lesson("a refutation is of a later incarnation, or it is none"),
    Mutant::new("equal-alive-refutes", Bug::EqualAlive)
        .killed_by(COMPLETENESS)
        .lesson("only the node itself can refute: an old alive is no news"),
    Mutant::new("earlier-life-ignored", Bug::EarlierLifeIgnored)
        .killed_by(ALIVE_AGAIN)
        .at("two-restarts")
        .lesson("a node answers for incarnations that it has forgotten"),
    Mutant::new("death-of-any-incarnation", Bug::DeathOfAny)
        .killed_by(NEVER_LATER)
        .at("restart-durable")
        .lesson("a late death is of an earlier life"),
    Mutant::new("restarts-in-place", Bug::RestartsInPlace)
        .killed_by(GROW)
        .at("restart-durable")
        .lesson("a life is an incarnation of its own"),
    Mutant::new("accuser-raises", Bug::AccuserRaises)
        .killed_by(NOT_AHEAD)
        .lesson("only the node itself raises its incarnation"),
    Mutant::new("later-alive-ignored", Bug::LaterAliveIgnored)
        .killed_by(AGREE)
        .lesson("a later incarnation is news, also of a member that is held alive"),
    Mutant::new("death-ignored", Bug::DeathIgnored)
        .killed_by(SPREADS)
        .lesson("a node need not find out itself what another one has found out"),
    Mutant::new("suspicion-never-expires", Bug::SuspicionNeverExpires)
        .killed_by(SUSPICION_ENDS)
        .lesson("a crashed node refutes nothing, so only a timer ends its suspicion"),
    Mutant::new("drop-up", Bug::Drop(Guard::Up)).killed_by(DOWN).lesson("a crash stops everything"),
    Mutant::new("drop-receiver-up", Bug::Drop(Guard::ReceiverUp)).killed_by(DOWN).lesson("who is down hears nothing"),
    Mutant::new("drop-down", Bug::Drop(Guard::Down))
        .killed_by(LIFE_AFTER_CRASH)
        .at("restart")
        .lesson("who is up has nothing to begin again"),
    Mutant::new("drop-idle", Bug::Drop(Guard::Idle))
        .killed_by(ONE_PROBE)
        .lesson("a probe that is given up for the next finds nobody"),
    Mutant::new("drop-held-alive", Bug::Drop(Guard::HeldAlive))
        .killed_by(PROBES_ALIVE)
        .lesson("a node probes only members that it considers alive, and not one that it already suspects"),
    Mutant::new("drop-target-up", Bug::Drop(Guard::TargetUp))
        .killed_by(COMPLETENESS)
        .lesson("who is down answers nobody, nor through helpers"),
    Mutant::new("drop-helpers-failed", Bug::Drop(Guard::HelpersFailed))
        .killed_by(AFTER_INDIRECT)
        .lesson("helpers that are not waited for help nobody"),
    Mutant::new("drop-suspected", Bug::Drop(Guard::Suspected))
        .killed_by(CONFIRMED)
        .lesson("nobody dies without a suspicion that it could have refuted"),
    Mutant::new("drop-dead", Bug::Drop(Guard::Dead)).killed_by(REMOVED).at("rejoin").lesson("only the dead leave"),
    Mutant::new("drop-told", Bug::Drop(Guard::Told))
        .killed_by(MEMBERS_TOLD)
        .at("rejoin")
        .lesson("who has left is told nothing"),
    Mutant::new("drop-later", Bug::Drop(Guard::Later)).killed_by(FINAL).lesson("an alive that is old raises the dead"),
    Mutant::new("drop-member", Bug::Drop(Guard::Member))
        .killed_by(NEVER_LATER)
        .at("reconnects")
        .lesson("an accusation adds nobody"),
    Mutant::new("drop-not-older", Bug::Drop(Guard::NotOlder))
        .killed_by(NEVER_LATER)
        .at("restart-durable")
        .lesson("an accusation of an earlier incarnation has been refuted"),
    Mutant::new("drop-worse", Bug::Drop(Guard::Worse))
        .killed_by(FINAL)
        .lesson("a suspicion comes before a death, never after"),
    Mutant::new("drop-accused", Bug::Drop(Guard::Accused))
        .killed_by(EARNED)
        .lesson("who is not accused has nothing to refute"),
];

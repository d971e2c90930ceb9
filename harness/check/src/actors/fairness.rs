//! The fairness options of actor models. Each distinct action is a class of its own.

use super::local::Local;
use super::{Action, Actors, CheckableActor, CheckableHistory};
use proofmark_vocabulary::{ActionFairness, ClassIds, Strength};
use stateright::actor::{Actor, ActorModel, ActorModelAction, ActorModelState};

impl<A: CheckableActor, C, H: CheckableHistory> Actors<A, C, H> {
    /// Assumes fair-loss links for `eventually`: a message that can be delivered again and again is delivered. This is
    /// strong fairness for each distinct envelope, so a lossy network cannot drop every retransmission.
    ///
    /// It does not assume that a message arrives at a good moment. If the receiver is down or would ignore the message
    /// again and again, the message may always arrive then.
    #[must_use]
    pub fn fair_delivery(self) -> Self {
        self.assume(Kind::Delivery)
    }

    /// Assumes for `eventually` that a timer fires if it stays set. This is weak fairness for each actor and timer.
    ///
    /// Setting a timer again postpones it. So a timer that is set or cancelled again and again need never fire.
    #[must_use]
    pub fn fair_timers(self) -> Self {
        self.assume(Kind::Timer)
    }

    /// Assumes for `eventually` that each outcome of a random choice is selected if it stays on offer, or is offered
    /// again and again. This is strong fairness for each actor, key and outcome. A crash may always come first.
    #[must_use]
    pub fn fair_random(self) -> Self {
        self.assume(Kind::Random)
    }

    /// Assumes for `eventually` that a crashed actor recovers. This is weak fairness for each actor; it may crash
    /// again.
    #[must_use]
    pub fn fair_recovery(self) -> Self {
        self.assume(Kind::Recovery)
    }

    fn assume(mut self, kind: Kind) -> Self {
        self.fairness.assumed.push(kind);
        self
    }
}

/// The fairness that an actor model assumes.
pub(super) struct Assumptions<A: Actor> {
    assumed: Vec<Kind>,
    ids: ClassIds<Action<A>>,
}

/// A kind of action that can be fair.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Delivery,
    Timer,
    Random,
    Recovery,
}

impl<A: Actor> Assumptions<A> {
    pub(super) fn none() -> Self {
        Self { assumed: Vec::new(), ids: ClassIds::default() }
    }

    /// Returns whether no fairness is assumed.
    pub(super) fn is_empty(&self) -> bool {
        self.assumed.is_empty()
    }

    pub(super) fn of(&self, action: &Action<A>) -> ActionFairness {
        let (kind, strength, option) = match action {
            ActorModelAction::Deliver { .. } => (Kind::Delivery, Strength::Strong, "Actors::fair_delivery"),
            ActorModelAction::Timeout(..) => (Kind::Timer, Strength::Weak, "Actors::fair_timers"),
            ActorModelAction::SelectRandom { .. } => (Kind::Random, Strength::Strong, "Actors::fair_random"),
            ActorModelAction::Recover(_) => (Kind::Recovery, Strength::Weak, "Actors::fair_recovery"),
            // Progress must not depend on a fault.
            ActorModelAction::Drop(_) | ActorModelAction::Crash(_) => return ActionFairness::NONE,
        };
        if self.assumed.contains(&kind) {
            ActionFairness::NONE.assume(strength, self.ids.of(action))
        } else {
            ActionFairness::NONE.offer(strength, option)
        }
    }
}

/// Implements [`Describe::excuses`](proofmark_vocabulary::Describe::excuses), by the rules of Stateright's runtime:
///
/// - An event can occur while it has no effect, and has then had its turn. The model has no step for it, or a stutter.
/// - A handler that sets a running timer postpones it.
/// - A crash can come between the offer of a random choice and its selection.
///
/// `Packed` has the same rules for packed states.
pub(super) fn excuses<A: CheckableActor, C, H: CheckableHistory>(
    model: &ActorModel<A, C, H>,
    before: &ActorModelState<A, H>,
    action: &Action<A>,
    after: Option<&ActorModelState<A, H>>,
    excused: &mut Vec<Action<A>>,
) {
    if after.is_none_or(|after| after == before) {
        excused.push(action.clone());
    }
    let actor = match *action {
        ActorModelAction::Drop(_) | ActorModelAction::Recover(_) => return,
        ActorModelAction::Crash(actor) => return excused.extend(Local::of(before, actor.into()).selections()),
        ActorModelAction::Deliver { dst: actor, .. }
        | ActorModelAction::Timeout(actor, _)
        | ActorModelAction::SelectRandom { actor, .. } => usize::from(actor),
    };
    if let Some(handled) = after.and_then(|_| Local::of(before, actor).step(&model.actors[actor], action, false)) {
        excused.extend(handled.postponed);
    }
}

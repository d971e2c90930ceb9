//! The fairness options of actor models. Each distinct action is a class of its own.

use super::{Action, Actors, CheckableActor, CheckableHistory};
use proofmark_vocabulary::{ActionFairness, ClassIds, Strength};
use stateright::actor::{Actor, ActorModelAction};

impl<A: CheckableActor, C, H: CheckableHistory> Actors<A, C, H> {
    /// Assumes fair-loss links for `eventually`: a message that can be delivered again and again is delivered. This is
    /// strong fairness for each distinct envelope, so a lossy network cannot drop every retransmission.
    ///
    /// Stateright disables a delivery that the actor would ignore. So this also assumes that a message arrives while it
    /// has an effect, if that is so again and again.
    #[must_use]
    pub fn fair_delivery(self) -> Self {
        self.assume(Kind::Delivery)
    }

    /// Assumes for `eventually` that a timer fires if it stays set. This is weak fairness for each actor and timer.
    #[must_use]
    pub fn fair_timers(self) -> Self {
        self.assume(Kind::Timer)
    }

    /// Assumes for `eventually` that each outcome of a random choice is selected if it stays on offer, or is offered
    /// again and again. This is strong fairness for each actor, key and outcome.
    #[must_use]
    pub fn fair_random(self) -> Self {
        self.assume(Kind::Random)
    }

    /// Assumes for `eventually` that a crashed actor recovers. This is weak fairness for each actor; it may crash again.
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

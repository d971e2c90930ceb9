//! Liveness properties; clients are symmetric, so the first stands for all.

use super::{Action, LockService, Master, Phase, State};
use proofmark_model_parts::Map;
use proofmark_vocabulary::{Fairness, Temporal};

pub(super) const CRASHED_HOLDERS_LOCK_IS_FREED: &str = "a crashed holder's lock is freed";
pub(super) const RELEASED_LOCK_IS_FREED: &str = "a released lock is freed";
pub(super) const WAITER_IS_GRANTED_OR_LEAVES: &str = "waiter 0 is granted, times out or is cancelled";
pub(super) const CAN_BECOME_FREE: &str = "the lock can always become free";

/// The liveness properties, whose check keeps the state graph in memory.
pub(super) const LIVENESS: &[&str] =
    &[CRASHED_HOLDERS_LOCK_IS_FREED, RELEASED_LOCK_IS_FREED, WAITER_IS_GRANTED_OR_LEAVES, CAN_BECOME_FREE];

pub(super) fn claims(m: &LockService) -> Vec<Temporal<LockService>> {
    let release_fairness = delivers(0).into_iter().chain([ticks()]).chain(m.expires(0)).collect();
    let mut claims = vec![
        Temporal::leads_to(RELEASED_LOCK_IS_FREED, |_, s| is_released(s), |_, s| !s.cell.holds(0), release_fairness),
        Temporal::leads_to(WAITER_IS_GRANTED_OR_LEAVES, |_, s| waits(s), |_, s| !waits(s), m.service_fairness()),
        Temporal::always_can(CAN_BECOME_FREE, |_, s| is_free(s), Some(Box::new(is_request_or_fault))),
    ];
    if m.crashes > 0 {
        claims.push(Temporal::leads_to(
            CRASHED_HOLDERS_LOCK_IS_FREED,
            |_, s| is_gone(s),
            |_, s| !s.cell.holds(0),
            m.expires(0).into_iter().chain([ticks()]).collect(),
        ));
    }
    claims
}

/// Returns whether client 0 holds the lock, but has crashed or lost its session.
fn is_gone(s: &State) -> bool {
    s.cell.holds(0) && !s.phase.get(0).is_alive()
}

/// Returns whether client 0 holds the lock, but is releasing it or believes that it has released it.
fn is_released(s: &State) -> bool {
    s.cell.holds(0) && matches!(s.phase.get(0), Phase::Idle | Phase::Releasing)
}

fn waits(s: &State) -> bool {
    s.phase.get(0) == Phase::Waiting
}

fn is_free(s: &State) -> bool {
    s.cell.sequencer == Map::default() && s.cell.line.first().is_none() && !s.cell.delayed
}

/// Returns whether an action is a client's own choice or a fault.
fn is_request_or_fault(action: &Action) -> bool {
    matches!(
        action,
        Action::Request(..)
            | Action::AcquireAgain(..)
            | Action::LoseRequest(_)
            | Action::LoseGrant(_)
            | Action::Failover
            | Action::Crash(_)
    )
}

/// Returns the fairness of delivery: requests arrive, because they are repeated.
fn delivers(c: usize) -> [Fairness<LockService>; 2] {
    [
        Fairness::weak(format!("Receive({c})"), move |a| *a == Action::Receive(c)),
        Fairness::weak(format!("Resend({c})"), move |a| *a == Action::Resend(c)),
    ]
}

/// Returns the fairness that time passes.
fn ticks() -> Fairness<LockService> {
    Fairness::weak("Tick", |a| *a == Action::Tick)
}

impl LockService {
    /// Returns the fairness that the master ends a session whose lease has expired. With limited failovers, the last
    /// master stays in office, so weak fairness suffices. With endless failovers, a master may be replaced before each
    /// commit. Strong fairness then says that a commit which is possible infinitely often happens.
    fn expires(&self, c: usize) -> Vec<Fairness<Self>> {
        let (ends, checkpoint) = (format!("Expire({c})"), format!("Checkpoint({c})"));
        let is_end = move |a: &Action| *a == Action::Expire(c, Master::Newest);
        if !self.endless_failovers {
            return vec![Fairness::weak(ends, is_end)];
        }
        vec![Fairness::strong(ends, is_end), Fairness::strong(checkpoint, move |a| *a == Action::Checkpoint(c))]
    }

    /// Returns the fairness of the whole service: in addition, clients receive their messages and holders release. A
    /// waiter that has lost its session learns so. Grace periods and sleeps need not end, and nobody has to cancel.
    fn service_fairness(&self) -> Vec<Fairness<Self>> {
        let mut fairness = vec![ticks(), Fairness::weak("LearnEnd(0)", |a| *a == Action::LearnEnd(0))];
        for c in 0..self.clients {
            fairness.extend(self.expires(c));
            fairness.extend(delivers(c));
            fairness.push(Fairness::weak(format!("Release({c})"), move |a| *a == Action::Release(c)));
            if self.watch {
                fairness.push(Fairness::weak(format!("Look({c})"), move |a| *a == Action::Look(c)));
                fairness.push(Fairness::weak(format!("Notify({c})"), move |a| *a == Action::Notify(c)));
            } else {
                fairness.push(Fairness::weak(format!("LearnGrant({c})"), move |a| *a == Action::LearnGrant(c)));
            }
        }
        if self.lock_delay {
            fairness.push(Fairness::weak("EndDelay", |a| *a == Action::EndDelay));
        }
        fairness
    }
}

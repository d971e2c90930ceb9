//! Properties of the lock service.

use super::refinement::{ExcludesMutually, MastersCommit};
use super::{
    Action, Call, Guard, LockService, Phase, Resource, Session, State, Watch, Wire, answers, liveness, picture, scene,
};
use proofmark_model_parts::{drawn, guarded, kinds, worded};
use proofmark_model_problems::mutual_exclusion::Mode;
use proofmark_vocabulary::{Describe, Picture, Property, Temporal};

pub(super) const CAN_RECOVER_IN_GRACE: &str = "a session can recover in its grace period";

pub(super) const EXCLUSION_AT_SERVER: &str = "mutual exclusion at the server";
pub(super) const EXCLUSION_AT_RESOURCE: &str = "mutual exclusion at the resource";
pub(super) const COMPATIBLE_MODES_ONLY: &str = "compatible modes only";
pub(super) const HEAD_IS_INCOMPATIBLE: &str = "the first waiter waits only for a conflict or a lock-delay";
pub(super) const GRANT_IS_NEVER_LOST: &str = "a grant is never lost";
pub(super) const LEASE_IS_WITHIN_MASTERS: &str = "a client's lease is within the master's";
pub(super) const SHARED_HOLDERS_SHARE_GENERATION: &str = "shared holders share a generation";
pub(super) const CELL_IS_RESULT_OF_LOG: &str = "the cell's state is the result of its log";
pub(super) const REFINES_REPLICATED_LOG: &str = "refines replicated-log";
pub(super) const SEQUENCERS_INCREASE: &str = "sequencers increase between conflicting grants";
pub(super) const ONLY_OWNER_RELEASES: &str = "only the owner releases";
pub(super) const NO_EARLY_EXPIRY: &str = "no early expiry";
pub(super) const NO_GRANT_DURING_LOCK_DELAY: &str = "nobody is granted the lock during a lock-delay";
pub(super) const ONLY_EXPIRY_STARTS_LOCK_DELAY: &str = "only a holder's expiry starts the lock-delay";
pub(super) const RESPONSE_IS_CORRECT: &str = "a response is correct when it is sent";
pub(super) const WAKES_AT_MOST_ONE_WAITER: &str = "deleting a node wakes at most one waiter";
pub(super) const RELEASE_IS_IDEMPOTENT: &str = "release is idempotent";
pub(super) const EXPIRED_STAYS_EXPIRED: &str = "an expired session stays expired";
pub(super) const NO_BARGING: &str = "no one barges past the queue";

pub(super) fn of_states(m: &LockService) -> Vec<Property<LockService>> {
    let mut properties: Vec<Property<LockService>> = vec![
        Property::always(EXCLUSION_AT_SERVER, |m, s| m.pairs().all(|(c, d)| excludes(s, c, d))),
        Property::always(COMPATIBLE_MODES_ONLY, |m, s| m.pairs().all(|(c, d)| compatible(s, c, d))),
        Property::always(HEAD_IS_INCOMPATIBLE, head_is_incompatible),
        Property::always(GRANT_IS_NEVER_LOST, |m, s| (0..m.clients).all(|c| is_grant_accounted_for(m, s, c))),
        Property::always(LEASE_IS_WITHIN_MASTERS, |m, s| (0..m.clients).all(|c| is_lease_within_masters(s, c))),
        Property::sometimes("can hold", |m: &LockService, s: &State| (0..m.clients).any(|c| s.believes(c))),
    ];
    if m.resource != Resource::None {
        properties.push(Property::always(EXCLUSION_AT_RESOURCE, |_, s: &State| !s.crossed));
    }
    if m.shared && m.attempts > 0 {
        properties.push(Property::always(SHARED_HOLDERS_SHARE_GENERATION, |m, s| {
            m.pairs().all(|(c, d)| same_generation(s, c, d))
        }));
    }
    if m.commands > 0 {
        properties
            .push(Property::always(CELL_IS_RESULT_OF_LOG, |m: &LockService, s: &State| m.replay(s.log) == s.cell));
    }
    properties.extend(m.reachability());
    properties
}

impl LockService {
    /// Returns the `can` properties that the constants allow.
    fn reachability(&self) -> Vec<Property<Self>> {
        let has_contention = self.clients > 1;
        let mut properties = Vec::new();
        if self.lease > 0 {
            properties.push(Property::sometimes(CAN_RECOVER_IN_GRACE, recovers_in_grace_period));
        }
        if has_contention {
            properties.push(Property::sometimes("can be granted after a wait", granted_after_wait));
        }
        // An election waits until the master lease has expired, and a session lease of one tick expires before that.
        if self.fails_over() && (!self.stalled || self.lease_at_client() > 1) {
            let name = "can fail over while the lock is held";
            properties.push(Property::sometimes(name, fails_over_while_held));
        }
        if has_contention && self.resource == Resource::Sequencers {
            let name = "can fence off a former holder's late request";
            properties.push(Property::sometimes(name, fences_off));
        }
        if has_contention && self.lock_delay {
            properties.push(Property::sometimes("can wait for the lock-delay", waits_for_delay));
        }
        if has_contention && self.shared {
            let is_shared = |m: &Self, s: &State| m.pairs().any(|(c, d)| both_hold(s, c, d));
            properties.push(Property::sometimes("can share", is_shared));
        }
        if self.shared && self.clients > 2 {
            let name = "a writer can wait for several readers";
            properties.push(Property::sometimes(name, writer_waits_for_readers));
            let name = "a writer can be granted while a reader waits";
            properties.push(Property::sometimes(name, writer_granted_before_reader));
        }
        if has_contention && self.watch {
            properties.push(Property::sometimes("a waiter can be notified before it sleeps", |m: &Self, s: &State| {
                (0..m.clients).any(|c| s.fired.contains(c) && s.watch.get(c) == Watch::Set)
            }));
        }
        properties
    }

    /// Returns all pairs of clients, with the smaller number first.
    fn pairs(&self) -> impl Iterator<Item = (usize, usize)> {
        let clients = self.clients;
        (0..clients).flat_map(move |c| (c + 1..clients).map(move |d| (c, d)))
    }
}

/// Returns whether the two clients do not both believe that they hold the lock in conflicting modes.
pub(super) fn excludes(s: &State, c: usize, d: usize) -> bool {
    let shares = |c| s.mode(c, s.attempt.get(c)) == Mode::Shared;
    !s.believes(c) || !s.believes(d) || shares(c) && shares(d)
}

fn both_hold(s: &State, c: usize, d: usize) -> bool {
    s.cell.holds(c) && s.cell.holds(d)
}

pub(super) fn compatible(s: &State, c: usize, d: usize) -> bool {
    !both_hold(s, c, d) || s.cell.shared.contains(c) && s.cell.shared.contains(d)
}

pub(super) fn same_generation(s: &State, c: usize, d: usize) -> bool {
    let shared = both_hold(s, c, d) && s.cell.shared.contains(c) && s.cell.shared.contains(d);
    !shared || s.cell.sequencer.get(c) == s.cell.sequencer.get(d)
}

/// The first waiter is never one that could be granted.
fn head_is_incompatible(m: &LockService, s: &State) -> bool {
    (0..m.clients).all(|c| is_blocked_if_first(m, s, c))
}

pub(super) fn is_blocked_if_first(m: &LockService, s: &State, c: usize) -> bool {
    s.cell.line.first() != Some(c) || s.cell.delayed || !s.cell.is_compatible(m, c)
}

/// Returns whether the client's grant, if it has one, is sure to be used or ended. Its session must be live. The client
/// must know of the grant, be about to learn of it, or be releasing it. If the client is gone, the lease ends the
/// grant.
pub(super) fn is_grant_accounted_for(m: &LockService, s: &State, c: usize) -> bool {
    let of_present_attempt = s.attempt.get(c) == s.cell.handled.get(c);
    let owned = match s.phase.get(c) {
        Phase::Waiting if m.watch => of_present_attempt && (s.watch.get(c) == Watch::Looking || s.fired.contains(c)),
        Phase::Waiting | Phase::Holding | Phase::Releasing => of_present_attempt,
        Phase::Fresh | Phase::Idle => false,
        Phase::Over | Phase::Crashed => true,
    };
    !s.cell.holds(c) || s.cell.session.get(c) == Session::Live && owned
}

pub(super) fn is_lease_within_masters(s: &State, c: usize) -> bool {
    let lives = s.cell.session.get(c) == Session::Live;
    s.lease.get(c) == 0 || lives && s.granted.get(c) >= Some(s.lease.get(c))
}

/// Returns whether a holder is in jeopardy, and the answer to its `KeepAlive` is in flight.
fn recovers_in_grace_period(m: &LockService, s: &State) -> bool {
    let saved = |c| s.lease.get(c) == 0 && matches!(s.call.get(c), Call::Answered(_));
    (0..m.clients).any(|c| s.phase.get(c) == Phase::Holding && saved(c))
}

/// A queued client is granted the lock, and will learn of it.
fn granted_after_wait(m: &LockService, s: &State) -> bool {
    (0..m.clients).any(|c| s.served.contains(c) && s.cell.holds(c))
}

/// A client that knowingly held the lock under the last master keeps that grant, with a lease from the new master.
fn fails_over_while_held(m: &LockService, s: &State) -> bool {
    (0..m.clients).any(|c| s.carried.contains(c) && s.believes(c) && s.cell.holds(c))
}

/// Returns whether the resource will refuse a request in flight, because it has seen a later holder's sequencer.
fn fences_off(m: &LockService, s: &State) -> bool {
    (0..m.clients).any(|c| s.operation.get(c).is_some() && m.accept(s, c).is_err())
}

fn waits_for_delay(m: &LockService, s: &State) -> bool {
    s.cell.delayed && (0..m.clients).any(|c| s.cell.line.first() == Some(c) && s.cell.is_compatible(m, c))
}

/// Two readers hold the lock while a writer waits.
fn writer_waits_for_readers(m: &LockService, s: &State) -> bool {
    let writes = |c: usize| !s.cell.shared.contains(c);
    s.cell.line.first().is_some_and(writes) && m.pairs().any(|(c, d)| both_hold(s, c, d))
}

/// A writer's grant is in flight, while a reader is first in the queue.
fn writer_granted_before_reader(m: &LockService, s: &State) -> bool {
    let is_told = |c| s.cell.holds(c) && !s.cell.shared.contains(c) && s.phase.get(c) == Phase::Waiting;
    s.cell.line.first().is_some_and(|next| s.cell.shared.contains(next)) && (0..m.clients).any(is_told)
}

/// A new grant has a greater sequencer than every earlier grant that it conflicts with.
fn sequencers_increase(m: &LockService, before: &State, _: &Action, after: &State) -> bool {
    new_holders(m, before, after).all(|c| {
        let new = after.cell.sequencer.get(c);
        let shared = if after.cell.shared.contains(c) { None } else { before.last_shared };
        new > before.last_exclusive.max(shared)
    })
}

/// Returns the clients that acquire the lock in a step.
fn new_holders(m: &LockService, before: &State, after: &State) -> impl Iterator<Item = usize> {
    let old = before.cell;
    let new = after.cell;
    (0..m.clients).filter(move |&c| new.holds(c) && !old.holds(c))
}

/// A grant ends only by the release of its own attempt, or with its session.
fn only_owner_releases(m: &LockService, before: &State, action: &Action, after: &State) -> bool {
    let ended = |&c: &usize| before.cell.holds(c) && !after.cell.holds(c);
    (0..m.clients).filter(ended).all(|c| match *action {
        Action::Receive(owner) => owner == c && before.wire.get(c) == Wire::Release,
        Action::ReleaseAgain(owner, attempt) => owner == c && before.cell.handled.get(c) == attempt,
        Action::Expire(owner, _) => owner == c,
        _ => false,
    })
}

/// A session ends only after its lease has expired at the client, even by the slowest clock.
fn no_early_expiry(m: &LockService, before: &State, _: &Action, after: &State) -> bool {
    let ends = |&c: &usize| before.cell.session.get(c) == Session::Live && after.cell.session.get(c) == Session::Ended;
    (0..m.clients).filter(ends).all(|c| before.lease.get(c) == 0)
}

/// Nothing is granted before a tick has passed since a holder's session ended.
fn no_grant_during_lock_delay(m: &LockService, before: &State, _: &Action, after: &State) -> bool {
    !after.settling || new_holders(m, before, after).next().is_none()
}

/// Burrows, section 2.4: a lock that is released in the normal way is available at once.
fn only_expiry_starts_lock_delay(_: &LockService, before: &State, action: &Action, after: &State) -> bool {
    let lost = matches!(*action, Action::Expire(c, _) if before.cell.holds(c));
    lost || before.cell.delayed || !after.cell.delayed
}

/// Hunt et al., section 2.4: locks without herd effect.
fn wakes_at_most_one_waiter(_: &LockService, before: &State, _: &Action, after: &State) -> bool {
    after.fired.iter().filter(|&c| !before.fired.contains(c)).count() <= 1
}

/// The release of an ended grant changes neither holders nor queue.
fn release_idempotent(_: &LockService, before: &State, action: &Action, after: &State) -> bool {
    let (c, attempt) = match *action {
        Action::Receive(c) if before.wire.get(c) == Wire::Release => (c, before.attempt.get(c)),
        Action::ReleaseAgain(c, attempt) => (c, attempt),
        _ => return true,
    };
    let is_due = before.cell.has_node(c) && before.cell.handled.get(c) <= attempt;
    is_due || before.cell.sequencer == after.cell.sequencer && before.cell.line == after.cell.line
}

fn expired_stays_expired(m: &LockService, before: &State, _: &Action, after: &State) -> bool {
    let ended = |s: &State, c| s.cell.session.get(c) == Session::Ended;
    (0..m.clients).all(|c| !ended(before, c) || ended(after, c))
}

/// No grant passes a waiter.
fn no_barging(m: &LockService, before: &State, _: &Action, after: &State) -> bool {
    new_holders(m, before, after).all(|c| {
        let mut ahead = before.cell.line.iter().take_while(|&other| other != c);
        ahead.all(|other| !after.cell.line.contains(other))
    })
}

impl Describe for LockService {
    kinds! {
        Action:
        KeepAlive, OpenSession, Answer, Renew, LearnEnd, GiveUp, Request, Cancel, Release, Resend, Receive,
        AcquireAgain, ReleaseAgain, LoseRequest, LoseGrant, LearnGrant, Look, Sleep, Notify, LearnRelease, Expire,
        EndDelay, Operate, Accept, Reject, Tick, Failover, Crash, RenewMaster, Checkpoint,
    }

    worded!();
    guarded!();
    drawn!();

    fn picture(&self, s: &State) -> Option<Picture> {
        Some(picture::of(self, s))
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        let mut claims = vec![
            Temporal::step(RESPONSE_IS_CORRECT, answers::are_correct),
            Temporal::step(ONLY_OWNER_RELEASES, only_owner_releases),
            Temporal::step(NO_EARLY_EXPIRY, no_early_expiry),
            Temporal::step(RELEASE_IS_IDEMPOTENT, release_idempotent),
            Temporal::step(EXPIRED_STAYS_EXPIRED, expired_stays_expired),
            Temporal::step(NO_BARGING, no_barging),
            Temporal::refinement("refines mutual-exclusion", ExcludesMutually::of(self)),
        ];
        if self.lock_delay {
            claims.push(Temporal::step(NO_GRANT_DURING_LOCK_DELAY, no_grant_during_lock_delay));
            claims.push(Temporal::step(ONLY_EXPIRY_STARTS_LOCK_DELAY, only_expiry_starts_lock_delay));
        }
        if self.watch {
            claims.push(Temporal::step(WAKES_AT_MOST_ONE_WAITER, wakes_at_most_one_waiter));
        }
        if self.attempts > 0 {
            claims.push(Temporal::step(SEQUENCERS_INCREASE, sequencers_increase));
        }
        if self.commands > 0 {
            claims.push(Temporal::refinement(REFINES_REPLICATED_LOG, MastersCommit::of(self)));
        }
        claims.extend(liveness::claims(self));
        claims
    }
}

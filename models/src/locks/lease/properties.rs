//! Properties of the lease lock.

use super::refinement::HoldsAtTheResource;
use super::{Action, By, Client, Key, LeaseLock, Operation, Phase, State, picture, scene};
use crate::locks::lease::Guard;
use proofmark_model_parts::{drawn, guarded, kinds, worded};
use proofmark_vocabulary::{Describe, Fairness, Picture, Property, Temporal};

/// At most one client has a lease that is valid by its own clock, however many servers grant it.
pub(super) const EXCLUSION_AT_SERVER: &str = "mutual exclusion at the server";
/// Once the resource has accepted an operation of a later grant, it accepts none of an earlier grant.
pub(super) const EXCLUSION_AT_RESOURCE: &str = "mutual exclusion at the resource";
pub(super) const RESPONSE_IS_CORRECT: &str = "a response is correct when it is sent";
pub(super) const ONLY_HOLDERS_OPERATE: &str = "only holders operate";
pub(super) const SEQUENCERS_INCREASE: &str = "sequencers increase between conflicting grants";
pub(super) const ONLY_OWNER_RELEASES: &str = "only the owner releases";
pub(super) const NO_EARLY_EXPIRY: &str = "no early expiry";
pub(super) const RELEASE_IS_IDEMPOTENT: &str = "release is idempotent";
pub(super) const PAUSED_TAKES_NO_STEPS: &str = "a paused or crashed client takes no steps";
pub(super) const CRASHED_SERVER_ONLY_RESTARTS: &str = "a crashed server only restarts, and no other does";
pub(super) const REJECTS_ONLY_STALE: &str = "the resource rejects only stale requests";
pub(super) const CRASHED_HOLDERS_LOCK_IS_FREED: &str = "a crashed holder's lock is freed";
pub(super) const RELEASED_LOCK_IS_FREED: &str = "a released lock is freed";
pub(super) const EXPIRED_LEASE_IS_FREED: &str = "an expired lease is freed";
/// The key is deleted even if no time passes.
pub(super) const DELETE_FREES_LOCK: &str = "a delete that arrives frees the lock";
pub(super) const WAITER_IS_GRANTED_OR_LEAVES: &str = "waiter 0 is granted, times out or is cancelled";
pub(super) const CAN_BECOME_FREE: &str = "the lock can become free";
/// The liveness properties, whose check keeps the state graph in memory.
pub(super) const LIVENESS: &[&str] = &[
    CRASHED_HOLDERS_LOCK_IS_FREED,
    RELEASED_LOCK_IS_FREED,
    EXPIRED_LEASE_IS_FREED,
    DELETE_FREES_LOCK,
    WAITER_IS_GRANTED_OR_LEAVES,
    CAN_BECOME_FREE,
];

pub(super) fn of_states(m: &LeaseLock) -> Vec<Property<LeaseLock>> {
    let mut properties: Vec<Property<LeaseLock>> = vec![
        Property::always(EXCLUSION_AT_SERVER, |m: &LeaseLock, s: &State| m.holders(s).count() <= 1),
        Property::always(EXCLUSION_AT_RESOURCE, |_: &LeaseLock, s: &State| {
            s.resource.served.iter().all(|served| served <= s.resource.last.into())
        }),
        Property::always(ONLY_HOLDERS_OPERATE, |_: &LeaseLock, s: &State| {
            s.all_requests().all(|by| s.operates_by_grant(by))
        }),
    ];
    properties.extend(reachability(m));
    properties
}

/// Returns the `can` properties that the constants allow.
fn reachability(m: &LeaseLock) -> Vec<Property<LeaseLock>> {
    let has_contention = m.clients > 1 && m.requests > 1;
    let budget = m.budget;

    let mut properties = vec![Property::sometimes("can hold", is_held)];
    if has_contention {
        let name = "the resource can serve two different clients";
        properties.push(Property::sometimes(name, has_served_two_clients));
    }
    properties
        .push(Property::sometimes("can grant a request that its client has abandoned", |m: &LeaseLock, s: &State| {
            (0..m.servers).any(|i| s.has_abandoned_key(i))
        }));
    if m.watchdog {
        properties.push(Property::sometimes("can renew", can_renew));
    }
    if budget.pauses > 0 {
        properties.push(Property::sometimes("can lose the lease while paused", lost_while_paused));
    }
    if budget.pauses > 0 && has_contention && m.sequencer {
        let name = "a paused holder's operation can be refused";
        properties.push(Property::sometimes(name, fenced_off));
    }
    if budget.delays > 0 {
        let name = "an operation can arrive after its lease ends";
        properties.push(Property::sometimes(name, arrives_late));
    }
    if budget.crashes > 0 {
        let has_crashed = |m: &LeaseLock, s: &State| crashed(m, s).next().is_some();
        properties.push(Property::sometimes("can crash while holding", has_crashed));
    }
    if budget.server_crashes > 0 && m.servers > 1 {
        let survives = |m: &LeaseLock, s: &State| !s.down.is_empty() && is_held(m, s);
        properties.push(Property::sometimes("can hold while a server is down", survives));
    }
    properties
}

fn is_held(m: &LeaseLock, s: &State) -> bool {
    m.holders(s).next().is_some()
}

impl LeaseLock {
    /// Returns the clients whose lease is valid by their own clock, including paused ones.
    pub(super) fn holders(&self, s: &State) -> impl Iterator<Item = usize> {
        let clients = s.clients;
        (0..self.clients).filter(move |&c| {
            let client = clients[c];
            client.left > 0 && (client.phase == Phase::Holding || client.phase.is_paused())
        })
    }

    /// Returns whether the client's lease, if it is valid, is backed by a majority of servers that have its key or are
    /// down.
    pub(super) fn has_its_keys(&self, s: &State, c: usize) -> bool {
        let keeps = |&i: &usize| s.keys[i].request == s.clients[c].request || s.down.contains(i);
        !self.holders(s).any(|holder| holder == c) || (0..self.servers).filter(keeps).count() >= self.majority()
    }
}

impl State {
    /// Returns whether the server has a key whose client neither waits for it nor holds it.
    fn has_abandoned_key(&self, i: usize) -> bool {
        let request = self.keys[i].request;
        let owner = self.clients[usize::from(self.requests[usize::from(request)].client)];
        request > 0 && (owner.request != request || owner.phase == Phase::Idle)
    }

    /// Returns whether the operation in flight to the resource is of a request that a majority has granted.
    pub(super) fn operates_by_grant(&self, by: By) -> bool {
        let request = self.requests[by.request];
        request.operation == Operation::Nothing || request.generation > 0
    }

    /// Returns the owner of the request that set the server's key.
    pub(super) fn owner(&self, i: usize) -> Option<usize> {
        let request = usize::from(self.keys[i].request);
        if request == 0 { None } else { Some(self.requests[request].client.into()) }
    }
}

/// Returns the servers that have the key of a crashed client.
pub(super) fn crashed(m: &LeaseLock, s: &State) -> impl Iterator<Item = usize> {
    let s = *s;
    (0..m.servers).filter(move |&i| s.owner(i).is_some_and(|c| s.clients[c].phase == Phase::Crashed))
}

/// Returns the servers whose key was released, or belongs to a running client that has moved on from that request.
pub(super) fn released(m: &LeaseLock, s: &State) -> impl Iterator<Item = usize> {
    let s = *s;
    (0..m.servers).filter(move |&i| {
        let request = s.keys[i].request;
        let has_moved_on = |client: Client| client.phase != Phase::Crashed && client.request != request;
        s.requests[usize::from(request)].released || s.owner(i).is_some_and(|c| has_moved_on(s.clients[c]))
    })
}

/// Returns the servers whose key backs no valid lease, because the lease has expired, was released or never began.
pub(super) fn expired(m: &LeaseLock, s: &State) -> impl Iterator<Item = usize> {
    let s = *s;
    (0..m.servers).filter(move |&i| {
        s.owner(i).is_some_and(|c| s.clients[c].request != s.keys[i].request || s.clients[c].left == 0)
    })
}

/// Returns the running servers that have a released key.
pub(super) fn to_delete(m: &LeaseLock, s: &State) -> impl Iterator<Item = usize> {
    let down = s.down;
    released(m, s).filter(move |&i| !down.contains(i))
}

/// Returns whether the resource has served two different clients.
fn has_served_two_clients(_: &LeaseLock, s: &State) -> bool {
    let mut served = s.all_requests().filter(|by| s.resource.served.contains(s.requests[by.request].generation.into()));
    served.next().is_some_and(|first| served.any(|by| by.client != first.client))
}

fn can_renew(m: &LeaseLock, s: &State) -> bool {
    m.holders(s).any(|c| s.clients[c].renewers.len() >= m.majority() && s.clients[c].renewed > s.clients[c].left)
}

fn lost_while_paused(_: &LeaseLock, s: &State) -> bool {
    s.clients.iter().any(|client| client.phase.is_paused() && client.left == 0)
}

/// Returns whether the resource will refuse the operation that a paused client is about to send.
fn fenced_off(m: &LeaseLock, s: &State) -> bool {
    let is_paused = |by: &By| s.clients[by.client].phase.is_paused() && s.request(by.client) == Some(by.request);
    s.all_requests()
        .filter(is_paused)
        .any(|by| m.resume(s, by.client).is_ok_and(|resumed| m.accept(&resumed, by).is_err()))
}

fn arrives_late(m: &LeaseLock, s: &State) -> bool {
    let in_flight = |by: &By| s.requests[by.request].operation != Operation::Nothing;
    s.all_requests().filter(in_flight).any(|by| !m.holders(s).any(|c| c == by.client))
}

/// Each grant has a greater sequencer than all earlier ones. This includes the grant of a duplicate, which may change
/// only the key.
fn sequencers_increase(_: &LeaseLock, before: &State, action: &Action, after: &State) -> bool {
    let greatest = before.requests.iter().map(|request| request.sequencer).max();
    let is_granted = |at: usize| match *action {
        Action::Grant(i, by) | Action::GrantCopy(i, by) => {
            by.request == at && before.waits_for(by) && before.keys[i] != after.keys[i]
        }
        _ => false,
    };
    let pairs = before.requests.iter().zip(&after.requests).enumerate();
    pairs
        .filter(|(at, (old, new))| is_granted(*at) || (old.granted, old.sequencer) != (new.granted, new.sequencer))
        .all(|(_, (_, new))| Some(new.sequencer) > greatest)
}

/// A server that confirms a grant or a renewal has the client's key, with a full time to live. Clients also check their
/// own clocks, which hides most false responses from the other properties.
fn response_is_correct(m: &LeaseLock, _: &State, action: &Action, after: &State) -> bool {
    let (i, request) = match *action {
        Action::Grant(i, by) | Action::GrantCopy(i, by) => (i, by.request),
        Action::Extend(i, c) => (i, usize::from(after.clients[c].request)),
        _ => return true,
    };
    usize::from(after.keys[i].request) == request && after.keys[i].left >= m.ttl
}

/// A server deletes only the key of the request that is released.
fn only_owner_releases(_: &LeaseLock, before: &State, action: &Action, after: &State) -> bool {
    let Action::Delete(i, by) = *action else { return true };
    after.keys[i] == before.keys[i] || usize::from(before.keys[i].request) == by.request
}

/// Unless its owner deletes a key, a client with a valid lease keeps a majority of the servers.
fn no_early_expiry(m: &LeaseLock, before: &State, action: &Action, after: &State) -> bool {
    let ends = before.keys != after.keys || before.down != after.down;
    !ends || matches!(action, Action::Delete(..)) || (0..m.clients).all(|c| m.has_its_keys(after, c))
}

/// Deleting a missing key, or another client's, changes nothing.
fn release_is_idempotent(_: &LeaseLock, before: &State, action: &Action, after: &State) -> bool {
    !matches!(*action, Action::Delete(i, by) if usize::from(before.keys[i].request) != by.request) || before == after
}

impl Action {
    /// Returns the client that takes this step. A crash is not a step of the client.
    fn actor(self) -> Option<usize> {
        match self {
            Action::Ask(c, _)
            | Action::Acquire(c)
            | Action::GiveUp(c)
            | Action::Operate(c, _)
            | Action::Pause(c, _)
            | Action::Resume(c)
            | Action::Release(c)
            | Action::Renew(c, _)
            | Action::Extended(c) => Some(c),
            _ => None,
        }
    }

    /// Returns the server that takes this step.
    pub(super) fn server(self) -> Option<usize> {
        match self {
            Action::Grant(i, _)
            | Action::GrantCopy(i, _)
            | Action::Delete(i, _)
            | Action::Extend(i, _)
            | Action::CrashServer(i)
            | Action::Restart(i) => Some(i),
            _ => None,
        }
    }

    /// Returns whether the action is a fault.
    fn is_fault(self) -> bool {
        matches!(
            self,
            Action::GrantCopy(..)
                | Action::Pause(..)
                | Action::AcceptCopy(_)
                | Action::HoldUp(_)
                | Action::Crash(_)
                | Action::CrashServer(_)
                | Action::Jump(_)
        )
    }
}

fn paused_takes_no_steps(_: &LeaseLock, before: &State, action: &Action, _: &State) -> bool {
    action.actor().is_none_or(|c| match before.clients[c].phase {
        Phase::PausedToWrite | Phase::PausedToRead => matches!(action, Action::Resume(_)),
        phase => phase != Phase::Crashed,
    })
}

fn crashed_server_only_restarts(_: &LeaseLock, before: &State, action: &Action, _: &State) -> bool {
    action.server().is_none_or(|i| before.down.contains(i) == matches!(action, Action::Restart(_)))
}

/// The resource refuses an operation only if it has accepted one of a later holder.
fn rejects_only_stale(_: &LeaseLock, before: &State, action: &Action, _: &State) -> bool {
    let Action::Refuse(by) = *action else { return true };
    let generation = usize::from(before.requests[by.request].generation);
    before.resource.served.iter().any(|served| served > generation)
}

impl LeaseLock {
    /// Returns the fairness that time passes and operations are answered. Repeated operations cannot stop time.
    fn time_passes(&self) -> Vec<Fairness<Self>> {
        let arrives = |request: usize| {
            let of = move |by: By| by.request == request;
            Fairness::strong(
                format!("Arrive({request})"),
                move |action| matches!(*action, Action::Accept(by) | Action::Refuse(by) if of(by)),
            )
        };
        let mut fairness: Vec<_> = (1..=usize::from(self.requests)).map(arrives).collect();
        fairness.push(Fairness::strong("Tick", |action| *action == Action::Tick));
        fairness
    }

    /// No client has to give up. There is no queue, so a server must eventually grant a request that is grantable
    /// infinitely often, and a holder must release. Clients are symmetric: the first stands for all.
    fn waiter_is_granted_or_leaves(&self) -> Temporal<Self> {
        let first = |_: &Self, s: &State| s.clients[0].phase == Phase::Waiting;
        let grants = |i: usize| {
            Fairness::strong(
                format!("Grant({i})"),
                move |action| matches!(*action, Action::Grant(at, by) if at == i && by.client == 0),
            )
        };
        let releases =
            |c: usize| Fairness::strong(format!("Release({c})"), move |action| *action == Action::Release(c));
        let mut fairness = self.time_passes();
        fairness.extend((0..self.servers).map(grants));
        fairness.push(Fairness::weak("Acquire(0)", |action| *action == Action::Acquire(0)));
        fairness.extend((1..self.clients).map(releases));
        if self.budget.server_crashes > 0 {
            let restarts =
                |i: usize| Fairness::strong(format!("Restart({i})"), move |action| *action == Action::Restart(i));
            fairness.extend((0..self.servers).map(restarts));
        }
        Temporal::leads_to(WAITER_IS_GRANTED_OR_LEAVES, first, move |m, s| !first(m, s), fairness)
    }

    /// Returns the fairness that deletes arrive. Time need not pass.
    fn deletes(&self) -> Vec<Fairness<Self>> {
        let at = |i: usize| {
            Fairness::weak(format!("Delete({i})"), move |action| matches!(*action, Action::Delete(at, _) if at == i))
        };
        (0..self.servers).map(at).collect()
    }
}

impl Describe for LeaseLock {
    kinds! {
        Action:
        Ask, Grant, GrantCopy, Acquire, GiveUp, Operate, Pause, Resume, Release, Delete, Renew, Extend, Extended,
        Accept, AcceptCopy, Refuse, HoldUp, Crash, CrashServer, Restart, Jump, Tick,
    }

    fn picture(&self, s: &State) -> Option<Picture> {
        Some(picture::of(self, s))
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        let is_crashed = |m: &Self, s: &State| crashed(m, s).next().is_some();
        let is_released = |m: &Self, s: &State| released(m, s).next().is_some();
        let is_expired = |m: &Self, s: &State| expired(m, s).next().is_some();
        let has_to_delete = |m: &Self, s: &State| to_delete(m, s).next().is_some();
        let free = |_: &Self, s: &State| s.keys.iter().all(|key| *key == Key::default());
        let mut claims = vec![
            Temporal::step(RESPONSE_IS_CORRECT, response_is_correct),
            Temporal::step(ONLY_OWNER_RELEASES, only_owner_releases),
            Temporal::step(NO_EARLY_EXPIRY, no_early_expiry),
            Temporal::step(RELEASE_IS_IDEMPOTENT, release_is_idempotent),
            Temporal::step(PAUSED_TAKES_NO_STEPS, paused_takes_no_steps),
            Temporal::leads_to(RELEASED_LOCK_IS_FREED, is_released, move |m, s| !is_released(m, s), self.time_passes()),
            Temporal::leads_to(EXPIRED_LEASE_IS_FREED, is_expired, move |m, s| !is_expired(m, s), self.time_passes()),
            Temporal::leads_to(DELETE_FREES_LOCK, has_to_delete, move |m, s| !has_to_delete(m, s), self.deletes()),
            self.waiter_is_granted_or_leaves(),
            Temporal::always_can(CAN_BECOME_FREE, free, Some(Box::new(|action: &Action| action.is_fault()))),
        ];
        if self.budget.crashes > 0 {
            let freed = move |m: &Self, s: &State| !is_crashed(m, s);
            claims.push(Temporal::leads_to(CRASHED_HOLDERS_LOCK_IS_FREED, is_crashed, freed, self.time_passes()));
        }
        if self.budget.server_crashes > 0 {
            claims.push(Temporal::step(CRASHED_SERVER_ONLY_RESTARTS, crashed_server_only_restarts));
        }
        if self.sequencer {
            claims.push(Temporal::step(SEQUENCERS_INCREASE, sequencers_increase));
            claims.push(Temporal::step(REJECTS_ONLY_STALE, rejects_only_stale));
            claims.push(Temporal::refinement("refines mutual-exclusion", HoldsAtTheResource::new(self)));
        }
        claims
    }

    worded!();
    drawn!();
    guarded!();
}

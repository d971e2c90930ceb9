//! The leader's checks of the rights that depend on the state: those to leases, and to the data of locks.
//!
//! The log has no roles, so the leader must check a revocation against exactly the state to which it will be applied.
//! It holds later writes back until all its entries are committed and applied, checks the keys of the lease, and
//! proposes the revocation as the next entry. If that entry is ever committed, no other one can be before it, in Raft
//! as in Multi-Paxos. Replicas apply a plain `LeaseRevoke`, so they need not know the roles.
//!
//! The other requests delete nothing. They are checked against the applied state, without a wait.

use super::{Entry, Node, Reply};
use crate::kv::keyspace::{Keys, positions};
use crate::kv::{Call, Command, KeyRange, Rejection, Request, RestrictedRequest};
use crate::locks::service;
use crate::replicated::{Operation, ReplicatedLog, Service, SessionCommand, Status};
use proofmark_core::{Effects, Time};
use std::collections::VecDeque;
use std::time::Duration;

/// The restricted revocations that wait until the leader has applied its whole log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Revocations {
    /// Invariant: there are at most `MAX_WAITING`.
    waiting: VecDeque<Revocation>,
    /// The writes that have arrived since. They follow the next decision into the log, so a series of revocations
    /// delays each of them by only one commit.
    ///
    /// Invariant: there are none unless a revocation waits.
    held: Vec<ForLog>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Revocation {
    id: u64,
    session: Option<(u64, u64)>,
    lease: u64,
    restricted: RestrictedRequest,
    deadline: Time,
}

type ForLog = Operation<SessionCommand<Command>>;

impl<L: ReplicatedLog<Entry>> Node<L> {
    /// Handles a restricted request at the leader, or returns its inner request for the log.
    pub(super) fn route_restricted(
        &mut self,
        now: Time,
        id: u64,
        session: Option<(u64, u64)>,
        restricted: &RestrictedRequest,
        effects: &mut Effects<Self>,
    ) -> Option<ForLog> {
        let reply = match *restricted.request {
            Request::LeaseRevoke(_) if self.revocations.waiting.len() >= MAX_WAITING => Reply::Busy { id },
            Request::LeaseRevoke(lease) => {
                let restricted = restricted.clone();
                self.revocations.waiting.push_back(Revocation { id, session, lease, restricted, deadline: now + WAIT });
                return None;
            }
            // The store of a new leader may lack keys that were acknowledged long ago.
            _ if self.inherited_index.is_some() => Reply::Busy { id },
            _ if let Some(action) = self.forbidden_action(restricted) => denial(id, restricted, &action),
            _ => {
                let command = Call { session, request: restricted.request.clone() };
                return self.route(now, Operation { id, command }, effects);
            }
        };
        effects.push_early_reply(reply);
        None
    }

    /// Keeps a write out of the log while a revocation waits. Returns any other operation.
    pub(super) fn hold_back(&mut self, operation: ForLog) -> Option<ForLog> {
        if self.revocations.waiting.is_empty() || !self.server.writes(&operation.command) {
            return Some(operation);
        }
        self.revocations.held.push(operation);
        None
    }

    /// Refuses waiting revocations until it can propose one, and then releases the writes behind them.
    pub(super) fn decide_revocations(&mut self, now: Time, effects: &mut Effects<Self>) {
        if self.revocations.waiting.is_empty() {
            return;
        }
        let Status { last_index, commit_index, .. } = self.status();
        let is_applied = last_index == commit_index && !self.must_configure;
        let is_due = |revocation: &mut Revocation| is_applied || !self.leads || revocation.deadline <= now;

        let waiting_before = self.revocations.waiting.len();
        let mut operations = Vec::new();
        while operations.is_empty()
            && let Some(Revocation { id, session, lease, restricted, .. }) =
                self.revocations.waiting.pop_front_if(is_due)
        {
            if !self.leads {
                effects.push_early_reply(self.not_leader(id));
            } else if !is_applied {
                effects.push_early_reply(Reply::Busy { id });
            } else if are_all_within(&self.store().leases.keys(lease), &restricted.writable) {
                operations.push(Operation { id, command: self.command(Call { session, request: restricted.request }) });
            } else {
                let action = "revoke this lease, which has a key that it may not write";
                effects.push_early_reply(denial(id, &restricted, action));
            }
        }

        if self.revocations.waiting.len() < waiting_before {
            operations.append(&mut self.revocations.held);
            self.with_server(now, effects, |server, inner| server.submit(now, operations, inner));
        }
    }

    /// Returns the part of a request that its role does not allow, if any.
    ///
    /// A role may renew a lease, or attach a key to it, only if it may write all its keys. If one key were enough, a
    /// role could keep the keys of a dead client alive, and nobody would notice.
    fn forbidden_action(&self, RestrictedRequest { writable, request, .. }: &RestrictedRequest) -> Option<String> {
        if let Request::Lock(service::Request::Write { ticket, .. }) = **request {
            let name = self.store().locks().lock_of(ticket)?;
            let is_writable = writable.iter().any(|range| range.contains(name.as_bytes()));
            return (!is_writable).then(|| "write the data of this lock".to_owned());
        }
        let is_foreign = |lease: &u64| !are_all_within(&self.store().leases.keys(*lease), writable);
        let lease = request.used_leases().into_iter().find(is_foreign)?;
        Some(format!("use lease {lease}, which has a key that it may not write; grant a lease of its own"))
    }
}

/// Returns whether each key is in one of the ranges. The time depends only on the number of ranges.
fn are_all_within(keys: &Keys, ranges: &[KeyRange]) -> bool {
    let mut next = 0;
    while let Some((key, _)) = keys.at(next) {
        let Some(range) = ranges.iter().find(|range| range.contains(key)) else { return false };
        next = positions(keys, range).end;
    }
    true
}

/// Returns a denial. It names no key, since the client may not be allowed to read it.
fn denial(id: u64, restricted: &RestrictedRequest, action: &str) -> Reply {
    let reason = format!("the certificate of {} may not {action}", restricted.names);
    Reply::Done { id, output: Err(Rejection::Denied(reason)) }
}

/// The number of waiting revocations at which more are refused as busy.
const MAX_WAITING: usize = 64;
/// The time after which a revocation is refused as busy, so that the writes behind it can go on.
const WAIT: Duration = Duration::from_secs(2);

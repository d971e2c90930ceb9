//! Runs the leases of keys and of the lock service's sessions.
//!
//! An entry can be committed long after it was proposed. So a leader proposes an expiry only right after a commit: the
//! lease's time was then over while its client could have renewed it.

use super::clock::TICK;
use super::{Entry, Node};
use crate::kv::{Bug, Command};
use crate::locks::service::Master;
use crate::replicated::{ReplicatedLog, Service, Status};
use proofmark_core::{Effects, Time};

impl<L: ReplicatedLog<Entry>> Node<L> {
    /// Advances the clock of the leases. A leader also ends those whose time is over.
    pub(super) fn run_leases(&mut self, now: Time, effects: &mut Effects<Self>) {
        let is_needed = self.store().leases.len() > 0 || self.next_lock_deadline().is_some();
        let progress = self.clock.tick(now, &self.status(), self.leads, is_needed);
        self.stop_master_while_stalled(now, progress);
        self.run_master(now, effects);
        let (store, time) = (self.server.machine().machine(), self.clock.estimate(now));
        if progress.has_resumed {
            mutate!(self, ElectionRestartsLeases => self.expiry.forget());
            self.expiry.begin_grace(time, &store.leases);
        }
        self.expiry.update(time, &store.leases);
        mutate!(self, ExpiredLeaseServed if !self.leads => self.expiry.take(time, store));
        if !self.leads {
            return;
        }
        let expired = if progress.has_commit { self.expiry.expired(time, store) } else { Vec::new() };
        let mut commands: Vec<_> = expired.into_iter().map(Command::Expire).collect();
        mutate!(self, RevokesRenewedLease => self.revoke_instead(&mut commands));
        if commands.is_empty() && self.must_probe(now) {
            commands.push(PROBE);
        }
        self.propose(now, commands, effects);
    }

    /// Returns whether the leader needs a commit by the next tick, and has no entry that could be it.
    fn must_probe(&self, now: Time) -> bool {
        let Status { last_index, commit_index, .. } = self.status();
        // Ticks can be late, and the master's commands are due between them.
        let horizon = 2 * TICK;
        let is_deadline_near = self.expiry.next().is_some_and(|next| next <= self.clock.estimate(now) + horizon)
            || self.next_lock_deadline().is_some_and(|next| next <= now + horizon);
        // If the log has room for few entries, a probe would take that of the master's command, at each retry.
        let is_master_next =
            self.clock.has_quorum(now) && self.next_lock_deadline().is_some_and(|next| next < now + TICK);
        let may_probe = last_index == commit_index && !self.is_disk_full && !is_master_next;
        may_probe && (is_deadline_near || self.clock.needs_probe(now))
    }

    fn next_lock_deadline(&self) -> Option<Time> {
        self.master.as_ref().and_then(Master::next_deadline)
    }
}

/// A command that changes nothing in any version of the store, since renewals are numbered from 1.
const PROBE: Command = Command::Expire(0);

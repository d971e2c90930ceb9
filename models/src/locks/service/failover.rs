//! Failover of the master (Burrows, section 2.9), and its two extensions: checkpoints and a stalled master.

use super::{Bug, Cell, Command, Guard, LockService, MASTER_LEASE, Session, State};
use proofmark_model_parts::{Few, Map, mutate};
use proofmark_model_problems::replicated_log::Prefix;

impl LockService {
    /// A new master takes over in a new term. It reads sessions and locks from the log, but the timers were in the old
    /// master's memory. So it assumes the longest leases that the old master may have granted, and a full lock-delay.
    ///
    /// The paper's stages of recovery are one step here, and there are no client epochs. `actions` lists this action at
    /// most `failovers` times, unless `endless_failovers` is set.
    pub(super) fn fail_over(&self, s: &State) -> Result<State, Guard> {
        // Extension (stalled master): the replicas elect no new master during the old one's master lease.
        self.require(s.master_left == 0, Guard::OldMasterLeaseOver)?;

        let mut after = *s;
        if !self.endless_failovers {
            after.term += 1;
        }
        mutate!(self, GenerationsInMemory => after.cell.began = 0);
        mutate!(self, FailoverLosesCommand => self.lose_last_command(&mut after));
        mutate!(self, ForwardsRevokes => after.revokes = Few::NONE);

        // If time is not modelled, leases do not restart, since a crashed client's lease would then never expire.
        if self.lease > 0 {
            after.granted = Map::default();
            for c in (0..self.clients).filter(|&c| s.cell.session.get(c) == Session::Live) {
                after.granted.set(c, Some(self.recovered_lease(s, c)));
                mutate!(self, FailoverForgetsSessions => after.granted.set(c, None));
            }
        }

        // Extension (lock-delay).
        after.delay = u8::from(s.cell.delayed);
        mutate!(self, FailoverForgetsDelay => after.delay = 0);

        // Extension (stalled master): the old master lives on with its memory.
        if self.stalled {
            after.stalled = s.granted;
            after.stalled_left = s.master_left;
            after.master_left = MASTER_LEASE;
        }

        self.record_failover(s, &mut after);
        Ok(after)
    }

    /// Returns the number of ticks for which a new master keeps a session.
    fn recovered_lease(&self, s: &State, c: usize) -> u8 {
        let full_lease = self.lease_at_master();
        mutate!(self, FailoverGivesNoLease => return 0);

        // Extension (checkpoints): the lease continues from its checkpoint, if it has one.
        mutate!(self, FailoverForgetsCheckpoints => return full_lease);
        s.cell.checkpoints.get(c).unwrap_or(full_lease)
    }

    /// Returns the cell that results from these commands.
    pub(super) fn replay(&self, log: Prefix) -> Cell {
        log.iter().fold(Cell::start(self), |cell, value| cell.apply(self, Command::of_value(value)))
    }
}

/// Extension: checkpoints of leases, as in etcd (`LeaseCheckpoint` in `server/lease/lessor.go`).
///
/// Without them, each failover restarts all leases, so frequent elections keep a crashed holder's lock for ever
/// (etcd-io/etcd#9888). Here a checkpoint is due after every tick, and in etcd after five minutes.
impl LockService {
    /// Returns whether less of the lease remains than the log says. An expired lease is ended instead.
    pub(super) fn is_checkpoint_due(&self, s: &State, c: usize) -> bool {
        mutate!(self, NoCheckpoints => return false);
        let logged = s.cell.checkpoints.get(c).unwrap_or(self.lease_at_master());
        s.granted.get(c).is_some_and(|left| left > 0 && left < logged)
    }

    /// The master commits the remaining time of a session's lease.
    ///
    /// `session_actions` lists this action only for a live session, and only if `is_checkpoint_due`.
    pub(super) fn checkpoint(s: &State, c: usize) -> State {
        let checkpoints = s.cell.checkpoints.with(c, s.granted.get(c));
        State { cell: Cell { checkpoints, ..s.cell }, ..*s }
    }
}

/// Extension: a stalled master, and master leases (section 2.2).
///
/// The master of the previous term is still running, and does not know of its successor. It tries to answer
/// `KeepAlive`s and to end sessions from its old memory. Its master lease prevents the first, and its term the second.
/// Without this extension, a failover stops the old master, and master leases are not modelled.
impl LockService {
    /// The replicas renew the master lease of the newest master.
    ///
    /// `actions` lists this action only if less than a full master lease remains.
    pub(super) fn renew_master_lease(s: &State) -> State {
        State { master_left: MASTER_LEASE, ..*s }
    }

    /// The stalled master answers a `KeepAlive` of a session that it knows, if its master lease is still valid.
    pub(super) fn answer_as_stalled(&self, s: &State, c: usize) -> Result<State, Guard> {
        self.require(s.stalled.get(c).is_some(), Guard::SessionLive)?;
        self.require(s.stalled_left > 0 || !self.stalled, Guard::MasterLease)?;

        let mut after = State { stalled: self.extend_lease(s.stalled, c), ..*s };
        after.answer_call(c);
        Ok(after)
    }
}

//! Extension: check-quorum, which is etcd's name for two rules.
//!
//! A leader steps down if it does not hear from a majority (section 6.2), and a server that hears from a leader ignores
//! candidates (section 4.2.3).

use super::{Bug, Guard, Raft, Role, Servers, State};
use proofmark_model_parts::mutate;

impl Raft {
    /// Steps down unless a majority has responded since the leader's last check (section 6.2).
    pub(super) fn check_quorum(&self, s: &mut State, i: usize) {
        let active = s.active.get(i);

        // A leader whose disk has stalled answers no clients, so it steps down too.
        let is_disk_idle = self.async_disk && self.synced_to(s, i) == s.log[i].last_index();
        let is_disk_stalled = self.async_disk && !is_disk_idle && !active.contains(i);

        let mut stays_leader = self.is_quorum(s, i, active.with(i)) && !is_disk_stalled;
        mutate!(self, LeadsUnheard => stays_leader = true);
        if stays_leader {
            s.active.set(i, if is_disk_idle { Servers::one(i) } else { Servers::NONE });
        } else {
            Self::change_role(s, i, Role::Follower);
        }
    }

    /// Records for a leader's next check that it has heard from a follower or, if `j` is the leader, from its own disk.
    #[inline]
    pub(super) fn mark_active(&self, s: &mut State, i: usize, j: usize) {
        if self.check_quorum {
            s.active.set(i, s.active.get(i).with(j));
        }
    }

    /// Returns whether a server is the leader, or has heard from one within the minimum election timeout. It then
    /// ignores candidates of later terms. Section 4.2.3 also withholds the vote from a candidate of the current term.
    pub(super) fn has_recent_leader(&self, s: &State, i: usize) -> bool {
        self.check_quorum && (s.fresh.contains(i) || s.role.get(i) == Role::Leader)
    }

    /// Stops ignoring candidates, because the minimum election timeout has passed without a message from a leader.
    pub(super) fn expire(&self, s: &mut State, i: usize) -> Result<(), Guard> {
        // The model assumes that a leader's lease ends before the promise on which it depends.
        let is_lease_over = !self.leases || self.all().all(|leader| !Self::has_lease_from(s, leader, i));
        self.require(is_lease_over, Guard::LeaseOver)?;

        s.fresh = s.fresh.without(i);
        Ok(())
    }
}

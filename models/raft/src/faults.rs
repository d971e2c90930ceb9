//! Faults: crashes and a partition; and the sync of a disk, which decides the state after a crash.

use super::{Bug, CRASHES, Message, PARTITIONS, Proposal, Raft, Role, State};

impl Raft {
    /// Stops a server. It loses what is not on disk, and messages that were held back are never sent.
    pub(super) fn crash(&self, s: &mut State, i: usize) {
        if self.async_disk {
            s.current_term.set(i, s.disk.current_term.get(i));
            s.voted_for.set(i, s.disk.voted_for.get(i));
            s.log[i] = s.disk.log[i];
            s.snapshot_configuration.set(i, s.disk.snapshot_configuration.get(i));
            s.network = s.network.iter().filter(|message| !(message.is_held() && message.from() == i)).collect();
        }
        if self.bug == Some(Bug::VoteNotPersisted) {
            s.current_term.set(i, 0);
            s.voted_for.set(i, None);
        }
        Self::become_idle(s, i, Role::Down);
        let snapshot = s.log[i].snapshot_index();
        if !self.at_apply {
            s.commit_index.set(i, snapshot);
        }
        if self.apply_lag {
            s.applied.set(i, snapshot);
        }
        self.reconfigure(s, i);
        s.proposals.set(i, Proposal::default());
        // A promise to a leader not to vote survives the crash, because the leader's lease may depend on it.
        if !self.leases || self.bug == Some(Bug::RestartForgetsLease) {
            s.fresh = s.fresh.without(i);
        }
        Self::spend(s, CRASHES);
    }

    /// Cuts the network: one server, the bridge, reaches all others, and they reach only their own side and the bridge.
    pub(super) fn partition(&self, s: &mut State) {
        Self::spend(s, PARTITIONS);
        s.network = s.network.iter().filter(|message| self.linked(s, message.from()).contains(message.to())).collect();
    }

    /// Restarts a server as a follower.
    pub(super) fn restart(s: &mut State, i: usize) {
        s.role.set(i, Role::Follower);
    }

    /// Makes a server's writes durable and sends the messages that waited for that. A leader that checks its quorum takes
    /// this for a sign of life of its own disk.
    pub(super) fn sync(&self, s: &mut State, i: usize) {
        if self.check_quorum && s.role.get(i) == Role::Leader {
            s.active.set(i, s.active.get(i).with(i));
        }
        s.disk.current_term.set(i, s.current_term.get(i));
        s.disk.voted_for.set(i, s.voted_for.get(i));
        s.disk.log[i] = s.log[i];
        s.disk.snapshot_configuration.set(i, s.snapshot_configuration.get(i));
        let release = |message: Message| if message.from() == i { message.held(false) } else { message };
        s.network = s.network.iter().map(release).collect();
    }
}

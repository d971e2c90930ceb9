//! The leader: phase 2a, and the count of votes.

use super::{Batch, Bug, Message, Outbox, Paxos, Progress, Reads, Reply, Role, Timer, Value, Values};
use proofmark_core::{NodeId, Part};

/// The state of a leader. Its members never change.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Leader {
    /// Invariant: its own comes first. The voters among them are those of the server's current members.
    pub(super) progress: Vec<Progress>,
    accept_quorum: usize,
    /// The last slot that an earlier ballot may have chosen.
    ///
    /// Invariant: `recovered <= log.accepted()`.
    recovered: u64,
    pub(super) reads: Reads,
    /// The target of the leadership transfer in progress.
    ///
    /// Invariant: it is another server.
    pub(super) transferee: Option<NodeId>,
}

/// The treatment of a member for which there are no values to send, or whose window is full.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum IfNoValues {
    Skip,
    /// The member gets an empty message, with the ballot, the chosen slots and the round of reads.
    SendEmpty,
}

impl Leader {
    /// Returns the progress of the leader itself, and then that of the other members.
    pub fn progress(&self) -> &[Progress] {
        &self.progress
    }

    /// Returns the last slot that an earlier ballot may have chosen.
    pub fn recovered(&self) -> u64 {
        self.recovered
    }

    /// Returns the reads that it confirms.
    pub fn reads(&self) -> &Reads {
        &self.reads
    }

    /// Whether something is true for an accept quorum.
    #[inline]
    pub(super) fn is_quorum(&self, holds: impl Fn(&Progress) -> bool) -> bool {
        self.progress.iter().filter(|peer| peer.is_voter && holds(peer)).count() >= self.accept_quorum
    }

    #[inline]
    pub(super) fn position(&self, id: NodeId) -> Option<usize> {
        self.progress.iter().position(|peer| peer.id == id)
    }
}

impl<C: Part> Paxos<C> {
    /// Becomes the leader, and proposes the values that phase 1 has found.
    pub(super) fn become_leader(&mut self, mut values: Batch<Value<C>>, out: &mut Outbox<C>) {
        let id = self.config.id;
        let members = self.members();
        let chosen = self.log.chosen();
        let others = members.voters().union(members.learners()).copied().filter(|&other| other != id);
        let is_voter = |id| {
            let mut is_voter = members.voters().contains(&id);
            mutate!(self.config, LearnersCount => is_voter = true);
            is_voter
        };
        self.role = Role::Leader(Leader {
            progress: [id].into_iter().chain(others).map(|id| Progress::new(id, is_voter(id), chosen)).collect(),
            accept_quorum: members.accept_quorum(),
            recovered: chosen + values.len() as u64,
            reads: Reads::default(),
            transferee: None,
        });
        self.leader = Some(id);
        out.arm(Timer::Heartbeat, self.config.heartbeat);
        if self.config.pre_vote {
            out.arm(Timer::Election, self.config.election);
        } else {
            out.disarm(Timer::Election);
        }
        if values.is_empty() && self.unsettled().is_some() {
            // Once it is chosen, a quorum of the new voters has the whole log, and the old ones can go.
            values.push(Value::NoOp);
        }
        if !values.is_empty() {
            self.vote(chosen, values.into_vec().into(), out);
        }
        self.acknowledge(id, out);
        self.broadcast_accept(IfNoValues::SendEmpty, out);
    }

    pub(super) fn propose_commands(&mut self, commands: Batch<C>, out: &mut Outbox<C>) {
        let Role::Leader(leader) = &self.role else {
            return out.reply(Reply::NotLeader { commands, leader: self.leader });
        };
        if leader.transferee.is_some() || !leader.progress[0].is_voter {
            return out.reply(Reply::NotLeader { commands, leader: leader.transferee });
        }
        if commands.is_empty() {
            return;
        }
        let limits = &self.config.limits;
        let (chosen, last) = (self.log.chosen(), self.log.accepted());
        let mut is_stopping = self.is_stopping();
        mutate!(self.config, ProposesAfterStop => is_stopping = false);
        if last - chosen >= limits.uncommitted_entries
            || self.log.bytes(chosen, last) >= limits.uncommitted_bytes
            || is_stopping
        {
            return out.reply(Reply::Busy(commands));
        }
        // Both ways allocate only once.
        let values = match commands.into_inner() {
            Ok([command]) => [Value::Command(command)].into(),
            Err(commands) => commands.into_vec().into_iter().map(Value::Command).collect(),
        };
        self.propose(values, out);
    }

    /// Phase 2a for the next slots.
    #[inline]
    pub(super) fn propose(&mut self, values: Values<C>, out: &mut Outbox<C>) {
        self.vote(self.log.accepted(), values, out);
        self.acknowledge(self.config.id, out);
        self.broadcast_accept(IfNoValues::Skip, out);
    }

    pub(super) fn broadcast_heartbeat(&mut self, out: &mut Outbox<C>) {
        let Role::Leader(leader) = &mut self.role else { return };
        leader.progress[1..].iter_mut().for_each(Progress::allow_probe);
        self.rearm_heartbeat(out);
        self.broadcast_accept(IfNoValues::SendEmpty, out);
        self.maybe_send_take_over(out);
    }

    fn rearm_heartbeat(&self, out: &mut Outbox<C>) {
        mutate!(self.config, HeartbeatsEnd => return);
        out.arm(Timer::Heartbeat, self.config.heartbeat);
    }

    /// Calls [`Self::send_accept`] for each other member.
    #[inline]
    pub(super) fn broadcast_accept(&mut self, if_no_values: IfNoValues, out: &mut Outbox<C>) {
        let Role::Leader(leader) = &self.role else { return };
        for position in 1..leader.progress.len() {
            self.send_accept(position, if_no_values, out);
        }
    }

    /// Sends values until the window is full. They need not wait for the disk: a leader that crashes never uses its
    /// ballot again.
    pub(super) fn send_accept(&mut self, position: usize, if_no_values: IfNoValues, out: &mut Outbox<C>) {
        let Role::Leader(leader) = &mut self.role else { return };
        let peer = &mut leader.progress[position];
        let log = &self.log;
        let limits = &self.config.limits;
        let ballot = log.promised();
        let chosen = log.chosen();
        let round = leader.reads.round();
        if peer.sent < log.start() {
            Self::send_parts(peer, log, limits, out);
        }
        let mut always = if_no_values == IfNoValues::SendEmpty;
        while peer.sent < log.accepted() || always {
            let after = peer.sent;
            let count = peer.take_batch(log, limits);
            if count == 0 && !always {
                return;
            }
            let values = log.values(after, after + count as u64);
            out.send_early(peer.id, Message::Accept { ballot, after, values, chosen, round });
            always = false;
        }
    }

    pub(super) fn handle_accepted(
        &mut self,
        from: NodeId,
        accepted: u64,
        mut gap: bool,
        round: u64,
        out: &mut Outbox<C>,
    ) {
        let Role::Leader(leader) = &mut self.role else { return };
        let Some(position) = leader.position(from) else { return };
        let peer = &mut leader.progress[position];
        // The sender may know chosen slots beyond this leader's stop sign.
        let accepted = accepted.min(self.log.accepted());
        mutate!(self.config, NeverResends => gap = false);
        let is_new = peer.acknowledge(accepted, gap);
        peer.is_active = self.config.pre_vote;
        peer.is_alive = self.target.is_some() && !peer.is_voter;
        peer.round = peer.round.max(round);
        let lacks = position > 0 && peer.sent < self.log.accepted();
        let has_reads = leader.reads.round() > 0;
        let is_leaving = leader.transferee.is_some() || !leader.progress[0].is_voter;
        if is_new && accepted > self.log.chosen() && self.learn_from_quorum(out) {
            return self.end_ballot(out);
        }
        if lacks {
            self.send_accept(position, IfNoValues::Skip, out);
        }
        if has_reads {
            self.continue_reads(out);
        }
        if self.target.is_some() {
            self.continue_change(out);
        }
        if is_leaving && is_new {
            self.maybe_send_take_over(out);
        }
    }

    /// Learns the slots that an accept quorum has accepted. Returns whether the members have changed.
    #[inline]
    fn learn_from_quorum(&mut self, out: &mut Outbox<C>) -> bool {
        let Role::Leader(leader) = &self.role else { return false };
        let has_accepted = |peer: &Progress, slot: u64| {
            let mut has_accepted = peer.accepted >= slot;
            mutate!(self.config, UnsyncedCounted if peer.id == self.config.id => has_accepted = true);
            has_accepted
        };
        let mut chosen = self.log.chosen();
        for slot in leader.progress.iter().map(|peer| peer.accepted) {
            if slot > chosen && leader.is_quorum(|peer| has_accepted(peer, slot)) {
                chosen = slot;
            }
        }
        self.learn(chosen, out)
    }

    /// Steps down unless a quorum and its own disk have answered since the last check.
    pub(super) fn check_quorum(&mut self, out: &mut Outbox<C>) {
        let Role::Leader(leader) = &mut self.role else { return };
        if !leader.progress[0].is_active || !leader.is_quorum(|peer| peer.is_active) {
            return self.step_down(out);
        }
        for peer in &mut leader.progress {
            peer.is_active = peer.id == self.config.id && peer.accepted == self.log.accepted();
        }
        out.arm(Timer::Election, self.config.election);
    }
}

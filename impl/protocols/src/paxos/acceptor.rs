//! The acceptor and the learner: phases 1b and 2b, and the report of chosen values.

use super::{Ballot, Bug, Message, Outbox, Paxos, Record, Reply, Role, Timer, Values};
use proofmark_core::{NodeId, Part, Wait};

impl<C: Part> Paxos<C> {
    pub(super) fn handle_prepare(&mut self, from: NodeId, ballot: Ballot, after: u64, out: &mut Outbox<C>) {
        if ballot < self.log.promised() {
            return out.send(from, Message::Rejected(self.log.promised()));
        }
        let is_new = ballot > self.log.promised();
        self.become_follower(ballot, out);
        let mut is_trimmed = after < self.log.start();
        mutate!(self.config, PromisesTrimmed => is_trimmed = false);
        if is_trimmed {
            // The candidate may be unable to win. If this server waited for its timeout, the candidate's next ballots
            // could defeat each of its own.
            if is_new {
                self.campaign(out);
            }
            return;
        }
        if self.leader.is_none() {
            // The candidate needs time if the votes take many messages.
            out.arm(Timer::Election, self.config.election);
        }
        let mut votes = self.log.page(after, &self.config.limits);
        mutate!(self.config, MergeOffset => votes = self.log.page(self.log.start(), &self.config.limits));
        out.send(from, Message::Promise { ballot, after, votes, last: self.log.last() });
    }

    /// Promises another server's ballot, if it is higher than the promised one.
    pub(super) fn become_follower(&mut self, ballot: Ballot, out: &mut Outbox<C>) {
        if ballot > self.log.promised() {
            self.step_down(out);
            self.promise(ballot);
            out.write(self.log.promise_record());
        }
    }

    /// Sets the promise in memory. Its record must include the chosen prefix, or [`Log::accepted`] could fall in a
    /// crash after it was acknowledged.
    ///
    /// [`Log::accepted`]: super::Log::accepted
    pub(super) fn promise(&mut self, ballot: Ballot) {
        let mut keep = self.log.chosen();
        mutate!(self.config, OldVotesCount if ballot.proposer() != self.config.id => keep = self.log.accepted());
        self.log.promise(ballot, keep);
        // The snapshots of two leaders may differ, although they have the same slot.
        self.incoming = None;
    }

    /// Follows the sender of a leader's message and returns true, or rejects the message.
    #[inline]
    pub(super) fn follow_leader(&mut self, from: NodeId, ballot: Ballot, out: &mut Outbox<C>) -> bool {
        let mut is_stale = ballot < self.log.promised();
        mutate!(self.config, AcceptsBelowPromise => is_stale = false);
        if is_stale {
            out.send(from, Message::Rejected(self.log.promised()));
            return false;
        }
        if ballot > self.log.promised() {
            mutate!(self.config, AcceptNeedsEqualBallot => return false);
            self.become_follower(ballot, out);
        } else if !matches!(self.role, Role::Follower) {
            self.step_down(out);
        }
        self.leader = Some(from);
        let election = self.config.election;
        out.arm(Timer::Election, if self.config.pre_vote { Wait::of(election.least) } else { election });
        true
    }

    /// Votes for values in any order, but no more than a window ahead, since gaps take memory.
    #[inline]
    pub(super) fn handle_accept(
        &mut self,
        from: NodeId,
        after: u64,
        mut values: Values<C>,
        chosen: u64,
        round: u64,
        out: &mut Outbox<C>,
    ) {
        let had = self.log.accepted();
        let last = after.saturating_add(values.len() as u64);
        if last > after.max(had) && after.saturating_sub(had) < self.config.limits.window_entries {
            if had > after {
                values = values[(had - after) as usize..].into();
            }
            self.vote(after.max(had), values, out);
        }
        self.learn(chosen.min(self.log.accepted()), out);
        let mut accepted = self.log.accepted();
        mutate!(self.config, AcknowledgesPastGap => accepted = last);
        let answer = Message::Accepted { ballot: self.log.promised(), accepted, gap: after > had, round };
        mutate!(self.config, AcknowledgesBeforeSync => return out.send_early(from, answer));
        out.send(from, answer);
    }

    /// Votes in the promised ballot, in memory and on disk.
    #[inline]
    pub(super) fn vote(&mut self, after: u64, values: Values<C>, out: &mut Outbox<C>) {
        let ballot = self.log.promised();
        self.log.vote(ballot, after, &values);
        out.write(Record::Accepted { ballot, after, values, chosen: self.log.chosen() });
    }

    /// Acknowledges all votes so far, once they are durable.
    #[inline]
    pub(super) fn acknowledge(&self, to: NodeId, out: &mut Outbox<C>) {
        let ballot = self.log.promised();
        let accepted = self.log.accepted();
        out.send(to, Message::Accepted { ballot, accepted, gap: false, round: 0 });
    }

    /// Learns that the slots up to one are chosen, and reports them. Returns whether the members have changed.
    #[inline]
    pub(super) fn learn(&mut self, slot: u64, out: &mut Outbox<C>) -> bool {
        let known = self.log.chosen();
        if slot <= known {
            return false;
        }
        assert!(slot <= self.log.accepted(), "a value would be learned from the vote of an earlier ballot");
        self.log.learn(slot);
        out.reply(Reply::Committed { first: known + 1, commands: self.log.commands(known) });
        let has_stopped = self.log.stop().is_some_and(|stop| stop.slot > known);
        if has_stopped {
            // After a crash, the old voters may no longer be there to choose the stop sign again.
            out.write(self.log.promise_record());
        }
        has_stopped
    }
}

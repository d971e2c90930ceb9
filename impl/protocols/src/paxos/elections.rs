//! Leader changes: pre-votes, and phase 1 for the whole log.

use super::{Ballot, Batch, Bug, Message, Outbox, Paxos, Reply, Role, Timer, Value, Vote};
use proofmark_core::{NodeId, Part, Wait};
use std::collections::BTreeMap;
use std::time::Duration;

/// An acceptor's promise, as far as it has arrived.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Report<C> {
    /// The votes for the slots after those that the candidate knows to be chosen.
    pub votes: Vec<Vote<C>>,
    /// The last slot of the acceptor's log.
    pub last: u64,
}

impl<C: Part> Paxos<C> {
    /// With pre-vote, a follower's timeout has two stages. After the shortest timeout it forgets its leader, so that
    /// it grants the pre-vote of whichever server times out first.
    pub(super) fn handle_election_timeout(&mut self, out: &mut Outbox<C>) {
        let Wait { least, most } = self.config.election;
        if matches!(self.role, Role::Leader(_)) {
            self.check_quorum(out);
        } else if self.leader.take().is_some() && self.config.pre_vote {
            out.arm(Timer::Election, Wait { least: Duration::ZERO, most: most.saturating_sub(least) });
        } else {
            self.campaign(out);
        }
    }

    pub(super) fn campaign(&mut self, out: &mut Outbox<C>) {
        if !self.promotable() {
            return;
        }
        if !self.config.pre_vote {
            return self.prepare(out);
        }
        let ballot = self.next_ballot();
        self.role = Role::PreCandidate([].into());
        out.arm(Timer::Election, self.config.election);
        for voter in self.other_voters() {
            out.send_early(voter, Message::PreVote { ballot, chosen: self.log.chosen() });
        }
        self.handle_pre_vote_granted(self.config.id, ballot, out);
    }

    /// Agrees unless it hears from another leader or knows more chosen slots. So promises stay short, and removed
    /// servers are ignored.
    pub(super) fn handle_pre_vote(&self, from: NodeId, ballot: Ballot, chosen: u64, out: &mut Outbox<C>) {
        if ballot < self.log.promised() {
            out.send(from, Message::Rejected(self.log.promised()));
        } else if chosen >= self.log.chosen() && self.leader.is_none_or(|leader| leader == from) {
            out.send_early(from, Message::PreVoteGranted(ballot));
        }
    }

    /// A ballot is of use only if its proposer reaches a quorum of each kind.
    pub(super) fn handle_pre_vote_granted(&mut self, from: NodeId, ballot: Ballot, out: &mut Outbox<C>) {
        let counts = ballot == self.next_ballot() && self.members().voters().contains(&from);
        let needed = self.members().prepare_quorum().max(self.members().accept_quorum());
        if let Role::PreCandidate(granted) = &mut self.role
            && counts
            && granted.insert(from)
            && granted.len() >= needed
        {
            self.prepare(out);
        }
    }

    /// Phase 1a. The ballot is durable before others hear of it, so it is never used twice.
    pub(super) fn prepare(&mut self, out: &mut Outbox<C>) {
        let ballot = self.next_ballot();
        let after = self.log.chosen();
        self.role = Role::Candidate(BTreeMap::new());
        self.leader = None;
        self.promise(ballot);
        self.persist_ballot(out);
        out.arm(Timer::Election, self.config.election);
        // Its own votes are in its log.
        out.send(self.config.id, Message::Promise { ballot, after, votes: Vec::new(), last: after });
        for voter in self.other_voters() {
            out.send(voter, Message::Prepare { ballot, after });
        }
    }

    fn persist_ballot(&self, out: &mut Outbox<C>) {
        mutate!(self.config, BallotNotPersisted => return);
        out.write(self.log.promise_record());
    }

    pub(super) fn handle_promise(
        &mut self,
        from: NodeId,
        ballot: Ballot,
        after: u64,
        page: Report<C>,
        out: &mut Outbox<C>,
    ) {
        let chosen = self.log.chosen();
        let members = self.members();
        let mut is_current = ballot == self.log.promised();
        mutate!(self.config, StalePromiseCounted => is_current = true);
        let counts = is_current && members.voters().contains(&from);
        let mut needed = members.prepare_quorum();
        mutate!(self.config, SmallPrepareQuorum => needed -= 1);
        let Role::Candidate(reports) = &mut self.role else { return };
        let reached = |report: &Report<C>| chosen + report.votes.len() as u64;
        if !counts || after != reports.get(&from).map_or(chosen, reached) {
            return;
        }
        let report = reports.entry(from).or_insert(Report { votes: Vec::new(), last: page.last });
        let has_grown = !page.votes.is_empty();
        report.votes.extend(page.votes);
        let is_complete = |report: &Report<C>| {
            let mut has_all_votes = reached(report) >= report.last;
            mutate!(self.config, PartialPromiseCounted => has_all_votes = true);
            has_all_votes
        };
        if !is_complete(report) && has_grown {
            out.arm(Timer::Election, self.config.election);
            // Voters that have reported all are asked again, or they would time out and depose this candidate.
            for (&voter, report) in reports.iter().filter(|(voter, _)| **voter != self.config.id) {
                if voter == from || is_complete(report) {
                    out.send(voter, Message::Prepare { ballot, after: reached(report) });
                }
            }
        } else if reports.values().filter(|report| is_complete(report)).count() >= needed {
            let reports = std::mem::take(reports).into_values().filter(is_complete);
            self.become_leader(self.values_to_adopt(reports), out);
        }
    }

    /// Returns the values that a new leader must propose: for each slot that of the highest ballot, or a no-op for a
    /// gap. They end with the first stop sign.
    fn values_to_adopt(&self, reports: impl Iterator<Item = Report<C>>) -> Batch<Value<C>> {
        let mut highest = self.log.after(self.log.chosen());
        for report in reports {
            highest.resize(highest.len().max(report.votes.len()), Vote::NONE);
            for (adopted, vote) in highest.iter_mut().zip(report.votes) {
                let mut is_higher = vote.ballot > adopted.ballot;
                mutate!(self.config, AdoptsFirstReport if adopted.ballot != Ballot::NONE => is_higher = false);
                if is_higher {
                    *adopted = vote;
                }
            }
        }
        let mut values = Batch::new();
        for Vote { value, .. } in highest {
            match value.stop() {
                None => values.push(value),
                Some(stop) if stop.number == self.next_stop_number() => {
                    values.push(value);
                    break;
                }
                // Another stop sign was chosen in its place. It would bring back members that are gone.
                Some(_) => values.push(Value::NoOp),
            }
        }
        values
    }

    /// Becomes a follower without a leader.
    pub(super) fn step_down(&mut self, out: &mut Outbox<C>) {
        self.leader = None;
        self.target = None;
        if let Role::Leader(leader) = std::mem::replace(&mut self.role, Role::Follower) {
            out.disarm(Timer::Heartbeat);
            out.disarm(Timer::Transfer);
            let reads: Vec<_> = leader.reads.pending().collect();
            if !reads.is_empty() {
                out.reply(Reply::ReadRefused { reads, leader: leader.transferee });
            }
        }
        out.arm(Timer::Election, self.config.election);
    }

    fn next_ballot(&self) -> Ballot {
        Ballot::new(self.log.promised().round() + 1, self.config.id)
    }

    fn other_voters(&self) -> impl Iterator<Item = NodeId> {
        self.members().voters().iter().copied().filter(|&voter| voter != self.config.id)
    }
}

//! How a leader is elected and how it steps down.

use super::replication::SendIf;
use super::{Bug, Entry, Message, Outbox, Payload, Raft, Role, Timer};
use proofmark_core::{NodeId, Part, Wait};
use std::collections::BTreeSet;
use std::time::Duration;

impl<C: Part> Raft<C> {
    /// A server that hears from no leader starts an election. A leader checks whether it has a quorum.
    pub(super) fn election_timeout(&mut self, out: &mut Outbox<C>) {
        if matches!(self.role, Role::Leader(_)) {
            return self.check_quorum(out);
        }
        if !self.may_stand() {
            self.leader = None;
            self.refuse_reads(out);
            return out.arm(Timer::Election, self.election_wait());
        }
        self.leave_leader(out);
        if self.config.pre_vote { self.pre_campaign(out) } else { self.campaign(out) }
    }

    /// Gives up on the leader, in order to stand for election.
    pub(super) fn leave_leader(&mut self, out: &mut Outbox<C>) {
        self.hears_leader = false;
        out.disarm(Timer::Silence);
        self.step_down(out);
    }

    /// Section 9.6: before a server increments its term, it asks whether it would be elected.
    fn pre_campaign(&mut self, out: &mut Outbox<C>) {
        self.role = Role::PreCandidate(self.own_vote());
        if self.has_votes() {
            return self.campaign(out);
        }
        let (term, last, last_term) = (self.term + 1, self.log.last(), self.log.last_term());
        out.arm(Timer::Election, self.election_wait());
        self.voters().for_each(|other| out.send_early(other, Message::PreVote { term, last, last_term }));
    }

    /// Section 3.4: a candidate increments its term and votes for itself. It asks for votes when that is durable.
    pub(super) fn campaign(&mut self, out: &mut Outbox<C>) {
        self.term += 1;
        self.voted_for = Some(self.config.id);
        self.role = Role::Candidate(self.own_vote());
        self.when_durable(out);
        out.arm(Timer::Election, self.election_wait());
        if self.config.planted.is(Bug::AsksBeforeSync) {
            self.voters().for_each(|other| out.send_early(other, self.vote_request()));
        }
    }

    /// Its own vote counts only if it is a voter by its latest members (section 4.2.2).
    fn own_vote(&self) -> BTreeSet<NodeId> {
        Some(self.config.id).filter(|&id| self.membership().is_voter(id)).into_iter().collect()
    }

    /// Whether a candidate or pre-candidate has the votes of a quorum.
    fn has_votes(&self) -> bool {
        let (Role::PreCandidate(votes) | Role::Candidate(votes)) = &self.role else { return false };
        self.is_quorum(|server| votes.contains(&server))
    }

    /// The other servers that are asked for votes.
    pub(super) fn voters(&self) -> impl Iterator<Item = NodeId> + use<C> {
        let id = self.config.id;
        self.membership().all_voters().into_iter().filter(move |&other| other != id)
    }

    pub(super) fn vote_request(&self) -> Message<C> {
        let (last, last_term) = (self.log.last(), self.log.last_term());
        Message::RequestVote { term: self.term, last, last_term, transfer: self.is_successor }
    }

    /// A pre-vote changes nothing at the server that grants it.
    pub(super) fn handle_pre_vote(&mut self, from: NodeId, term: u64, last: (u64, u64), out: &mut Outbox<C>) {
        let is_later = term > self.term;
        if is_later && self.keeps_to_leader() || !is_later && self.config.planted.is(Bug::OldPreVoteDropped) {
            return;
        }
        let granted = is_later && self.is_up_to_date(last);
        if granted && self.config.planted.is(Bug::PreVoteIsVote) {
            self.follow(term, out);
            self.voted_for = Some(from);
        }
        out.send(from, Message::PreVoteResponse { term: if granted { term } else { self.term }, granted });
    }

    /// A refusal tells the sender's term, so that a server with a longer log and an earlier term does not block others.
    pub(super) fn handle_pre_vote_response(&mut self, from: NodeId, term: u64, granted: bool, out: &mut Outbox<C>) {
        if !granted && term > self.term && !self.config.planted.is(Bug::RefusedTermIgnored) {
            return self.follow(term, out);
        }
        if let Role::PreCandidate(votes) = &mut self.role
            && granted
            && term == self.term + 1
        {
            votes.insert(from);
            if self.has_votes() {
                self.campaign(out);
            }
        }
    }

    /// One vote in a term, and only for a candidate whose log is as up-to-date as the server's own (section 3.6.1).
    pub(super) fn handle_request_vote(
        &mut self,
        from: NodeId,
        term: u64,
        last: (u64, u64),
        transfer: bool,
        out: &mut Outbox<C>,
    ) {
        let (planted, is_later) = (self.config.planted, term > self.term);
        if is_later && self.keeps_to_leader() && !transfer {
            return;
        }
        if is_later {
            self.follow(term, out);
        }
        let is_free = self.voted_for.is_none_or(|candidate| candidate == from) || planted.is(Bug::VotesAgain);
        let is_up_to_date = self.is_up_to_date(last)
            || planted.is(Bug::LogsNotCompared)
            || planted.is(Bug::SeenVoteGranted) && self.voted_for == Some(from);
        // A server may be a voter and not know it yet.
        let refuses = planted.is(Bug::LearnerRefuses) && !self.members().is_voter(self.config.id);
        let granted = term == self.term && is_free && is_up_to_date && !refuses && (transfer || !self.has_promised());
        out.send(from, Message::RequestVoteResponse { term: self.term, granted });
        if granted || is_later && planted.is(Bug::SeenVoteGranted) {
            self.voted_for = Some(from);
        }
        if granted && !self.hears_leader {
            out.arm(Timer::Election, self.election_wait());
        }
    }

    /// Whether a log whose last entry has this term and index is as up-to-date as the server's own.
    fn is_up_to_date(&self, (term, index): (u64, u64)) -> bool {
        if self.config.planted.is(Bug::ComparesCommitIndex) {
            return index >= self.commit;
        }
        (term, index) >= (self.log.last_term(), self.log.last())
    }

    pub(super) fn handle_vote_response(&mut self, from: NodeId, term: u64, granted: bool, out: &mut Outbox<C>) {
        if term > self.term {
            return self.follow(term, out);
        }
        let counts = granted && (term == self.term || self.config.planted.is(Bug::StaleVoteCounted));
        let mut others = self.voters();
        if let Role::Candidate(votes) = &mut self.role
            && counts
        {
            if !votes.insert(from) && self.config.planted.is(Bug::RepeatedVoteCounted) {
                votes.extend(others.find(|other| !votes.contains(other)));
            }
            self.lead_if_elected(out);
        }
    }

    /// A new leader appends an entry without a command: once that is committed, so is all before it.
    pub(super) fn lead_if_elected(&mut self, out: &mut Outbox<C>) {
        if !self.has_votes() {
            return;
        }
        self.lead_members(self.log.last() + 1);
        self.leader = Some(self.config.id);
        self.is_successor = false;
        self.append([Entry { term: self.term, payload: Payload::Blank }].into(), out);
        if self.config.check_quorum {
            out.arm(Timer::Election, self.election_wait());
        } else {
            out.disarm(Timer::Election);
        }
        out.arm(Timer::Heartbeat, self.config.heartbeat);
        self.replicate(SendIf::LacksEntries, out);
    }

    /// Section 6.2: a leader that has not heard from a quorum since the last check steps down. So does one whose disk
    /// has not synced since: its clients get no answers.
    fn check_quorum(&mut self, out: &mut Outbox<C>) {
        let id = self.config.id;
        let is_active = |server| self.progress(server).is_some_and(|known| known.active);
        let is_synced = self.progress(id).is_some_and(|own| own.matched >= self.log.last());
        let stalls = !is_synced && !is_active(id) && !self.config.planted.is(Bug::StalledDiskIgnored);
        let is_heard = self.is_quorum(|server| server == id || is_active(server));
        match &mut self.role {
            Role::Leader(progress) if is_heard && !stalls || self.config.planted.is(Bug::LeadsUnheard) => {
                for known in progress {
                    known.active = known.id == id && is_synced;
                }
                out.arm(Timer::Election, self.election_wait());
            }
            _ => self.step_down(out),
        }
    }

    /// A new random election timeout for every campaign, so that servers that have stood at the same time do not do so
    /// again.
    pub(super) fn election_wait(&self) -> Wait {
        let Wait { least, .. } = self.config.election;
        if self.config.planted.is(Bug::FixedElectionTimeout) { Wait::of(least) } else { self.config.election }
    }

    /// Follows a later term.
    pub(super) fn follow(&mut self, term: u64, out: &mut Outbox<C>) {
        self.term = term;
        self.voted_for = None;
        self.drop_old_parts();
        self.step_down(out);
    }

    /// Becomes a follower, in the same term or in a new one. The election timeout of a server that did not lead goes
    /// on.
    pub(super) fn step_down(&mut self, out: &mut Outbox<C>) {
        self.leader = None;
        self.is_successor = false;
        self.target = None;
        self.yielded = false;
        if self.transferee.take().is_some() {
            out.disarm(Timer::Transfer);
        }
        self.refuse_reads(out);
        if let Role::Leader(_) = std::mem::replace(&mut self.role, Role::Follower) {
            out.disarm(Timer::Heartbeat);
            out.arm(Timer::Election, self.election_wait());
        }
    }

    /// The server has heard from the leader of its term, which it follows.
    pub(super) fn hear(&mut self, from: NodeId, term: u64, out: &mut Outbox<C>) {
        if term != self.term {
            self.follow(term, out);
            if self.config.planted.is(Bug::RollsBack) {
                self.replace(self.commit, super::Batch::new(), out);
            }
        } else if !matches!(self.role, Role::Follower) {
            if self.config.planted.is(Bug::VoteResetInSameTerm) {
                self.voted_for = None;
            }
            self.step_down(out);
        }
        self.leader = Some(from);
        if self.config.check_quorum {
            self.keep_to_leader(out);
        } else {
            out.arm(Timer::Election, self.election_wait());
        }
    }

    /// Ignores candidates for the shortest election timeout. Meanwhile, the election timer is not set.
    pub(super) fn keep_to_leader(&mut self, out: &mut Outbox<C>) {
        if !std::mem::replace(&mut self.hears_leader, true) {
            out.disarm(Timer::Election);
        }
        out.arm(Timer::Silence, Wait::of(self.config.election.least));
    }

    /// The shortest election timeout is over: the server votes again, and waits for the rest of a random timeout before
    /// it starts an election.
    pub(super) fn expire(&mut self, out: &mut Outbox<C>) {
        self.hears_leader = false;
        let rest = self.election_wait().most.saturating_sub(self.config.election.least);
        out.arm(Timer::Election, Wait { least: Duration::ZERO, most: rest });
    }

    /// Section 4.2.3: a server that has heard from a leader recently, or leads, takes no part in an election, unless
    /// the leader hands over.
    fn keeps_to_leader(&self) -> bool {
        self.config.check_quorum && (self.hears_leader || matches!(self.role, Role::Leader(_)))
    }
}

//! How a leader is elected and how it steps down.

use super::leases::Lease;
use super::node::Effects;
use super::replication::SendIf;
use super::{Bug, Entry, Message, Payload, Progress, Raft, Role, Timer};
use proofmark_core::{NodeId, Part, Wait};
use std::collections::BTreeSet;
use std::time::Duration;

impl<C: Part> Raft<C> {
    /// A server that hears from no leader starts an election. A leader checks whether it has a quorum.
    pub(super) fn election_timeout(&mut self) -> Effects<C> {
        if matches!(self.role, Role::Leader(_)) {
            return self.check_quorum();
        }
        if !self.may_stand() {
            return Effects::none().arm(Timer::Election, self.election_wait());
        }
        self.hears_leader = false;
        let refused = self.refuse_reads(Effects::none());
        let effects = if self.config.pre_vote { self.pre_campaign() } else { self.campaign() };
        refused.then(effects).disarm(Timer::Silence)
    }

    /// Section 9.6: before a server increments its term, it asks whether it would be elected.
    fn pre_campaign(&mut self) -> Effects<C> {
        let votes = self.own_vote();
        let is_elected = self.is_quorum(|server| votes.contains(&server));
        self.role = Role::PreCandidate(votes);
        self.leader = None;
        self.is_successor = false;
        if is_elected {
            return self.campaign();
        }
        let (term, last, last_term) = (self.term + 1, self.log.last(), self.log.last_term());
        let effects = Effects::none().arm(Timer::Election, self.election_wait());
        self.voters().fold(effects, |all, other| all.send_early(other, Message::PreVote { term, last, last_term }))
    }

    /// Section 3.4: a candidate increments its term and votes for itself. It asks for votes when that is durable.
    pub(super) fn campaign(&mut self) -> Effects<C> {
        self.term += 1;
        self.voted_for = Some(self.config.id);
        self.role = Role::Candidate(self.own_vote());
        self.leader = None;
        self.is_successor = false;
        let effects = self.when_durable().arm(Timer::Election, self.election_wait());
        if self.config.planted.is(Bug::AsksBeforeSync) {
            return self.voters().fold(effects, |all, other| all.send_early(other, self.vote_request()));
        }
        effects
    }

    /// Its own vote counts only if it is a voter by its latest members (section 4.2.2).
    fn own_vote(&self) -> BTreeSet<NodeId> {
        Some(self.config.id).filter(|&id| self.membership().is_voter(id)).into_iter().collect()
    }

    /// The other servers that are asked for votes.
    pub(super) fn voters(&self) -> impl Iterator<Item = NodeId> + use<C> {
        let id = self.config.id;
        self.membership().all_voters().into_iter().filter(move |&other| other != id)
    }

    pub(super) fn request_votes(&self) -> Effects<C> {
        self.voters().fold(Effects::none(), |all, other| all.send(other, self.vote_request()))
    }

    fn vote_request(&self) -> Message<C> {
        let (last, last_term) = (self.log.last(), self.log.last_term());
        Message::RequestVote { term: self.term, last, last_term, transfer: self.is_successor }
    }

    /// A pre-vote changes nothing at the server that grants it.
    pub(super) fn handle_pre_vote(&mut self, from: NodeId, term: u64, last: (u64, u64)) -> Effects<C> {
        if self.keeps_to_leader() && term > self.term {
            return Effects::none();
        }
        let granted = term > self.term && last >= (self.log.last_term(), self.log.last());
        let answered = if granted { term } else { self.term };
        if granted && self.config.planted.is(Bug::PreVoteIsVote) {
            let followed = self.follow(term);
            self.voted_for = Some(from);
            return followed.send(from, Message::PreVoteResponse { term, granted });
        }
        Effects::none().send(from, Message::PreVoteResponse { term: answered, granted })
    }

    /// A refusal tells the sender's term, so that a server with a longer log and an earlier term does not block others.
    pub(super) fn handle_pre_vote_response(&mut self, from: NodeId, term: u64, granted: bool) -> Effects<C> {
        if !granted {
            let is_later = term > self.term && !self.config.planted.is(Bug::RefusedTermIgnored);
            return if is_later { self.follow(term) } else { Effects::none() };
        }
        let is_next = term == self.term + 1;
        match &mut self.role {
            Role::PreCandidate(votes) if is_next => {
                votes.insert(from);
            }
            _ => return Effects::none(),
        }
        let Role::PreCandidate(votes) = &self.role else { return Effects::none() };
        if self.is_quorum(|server| votes.contains(&server)) { self.campaign() } else { Effects::none() }
    }

    /// One vote in a term, and only for a candidate whose log is as up-to-date as the server's own (section 3.6.1).
    pub(super) fn handle_request_vote(
        &mut self,
        from: NodeId,
        term: u64,
        last: (u64, u64),
        transfer: bool,
    ) -> Effects<C> {
        if self.keeps_to_leader() && term > self.term && !transfer {
            return Effects::none();
        }
        let effects = if term > self.term { self.follow(term) } else { Effects::none() };
        let is_free =
            self.voted_for.is_none_or(|candidate| candidate == from) || self.config.planted.is(Bug::VotesAgain);
        let is_up_to_date =
            last >= (self.log.last_term(), self.log.last()) || self.config.planted.is(Bug::LogsNotCompared);
        // A server may be a voter and not know it yet.
        let refuses = self.config.planted.is(Bug::LearnerRefuses) && !self.members().is_voter(self.config.id);
        let granted = term == self.term && is_free && is_up_to_date && !refuses;
        let effects = effects.send(from, Message::RequestVoteResponse { term: self.term, granted });
        if !granted {
            return effects;
        }
        self.voted_for = Some(from);
        if self.hears_leader { effects } else { effects.arm(Timer::Election, self.election_wait()) }
    }

    pub(super) fn handle_vote_response(&mut self, from: NodeId, term: u64, granted: bool) -> Effects<C> {
        if term > self.term {
            return self.follow(term);
        }
        let counts = granted && (term == self.term || self.config.planted.is(Bug::StaleVoteCounted));
        let counted_again = self.config.planted.is(Bug::RepeatedVoteCounted);
        let others: Vec<_> = if counted_again { self.voters().collect() } else { Vec::new() };
        match &mut self.role {
            Role::Candidate(votes) if counts => {
                let missing = others.into_iter().find(|other| !votes.contains(other));
                let counted = if votes.contains(&from) { missing.unwrap_or(from) } else { from };
                votes.insert(counted);
                self.lead_if_elected()
            }
            _ => Effects::none(),
        }
    }

    /// A new leader appends an entry without a command: once that is committed, so is all before it.
    pub(super) fn lead_if_elected(&mut self) -> Effects<C> {
        let Role::Candidate(votes) = &self.role else { return Effects::none() };
        if !self.is_quorum(|server| votes.contains(&server)) {
            return Effects::none();
        }
        let new = Progress::new(self.log.last() + 1);
        let members = self.members().members().into_iter().chain([self.config.id]);
        self.role = Role::Leader(members.map(|member| (member, new)).collect());
        self.leader = Some(self.config.id);
        self.is_successor = false;
        let appended = self.append(vec![Entry { term: self.term, payload: Payload::Blank }]);
        let effects = if self.config.check_quorum {
            appended.arm(Timer::Election, self.election_wait()).disarm(Timer::Silence)
        } else {
            appended.disarm(Timer::Election)
        };
        self.replicate(SendIf::LacksEntries, effects.arm(Timer::Heartbeat, self.config.heartbeat))
    }

    /// Section 6.2: a leader that has not heard from a quorum since the last check steps down. So does one whose disk has
    /// not synced since: its clients get no answers.
    fn check_quorum(&mut self) -> Effects<C> {
        let (id, last) = (self.config.id, self.log.last());
        let Role::Leader(progress) = &mut self.role else { return Effects::none() };
        let active: BTreeSet<_> = progress.iter().filter(|(_, known)| known.active).map(|(&other, _)| other).collect();
        let is_synced = progress.get(&id).is_some_and(|own| own.matched >= last);
        for (other, known) in progress {
            known.active = *other == id && is_synced;
        }
        let stalls = !is_synced && !active.contains(&id) && !self.config.planted.is(Bug::StalledDiskIgnored);
        let is_heard = self.is_quorum(|server| server == id || active.contains(&server));
        if is_heard && !stalls || self.config.planted.is(Bug::LeadsUnheard) {
            return Effects::none().arm(Timer::Election, self.election_wait());
        }
        self.step_down()
    }

    /// A new random election timeout for every campaign, so that servers that have stood at the same time do not do so
    /// again.
    pub(super) fn election_wait(&self) -> Wait {
        let Wait { least, .. } = self.config.election;
        if self.config.planted.is(Bug::FixedElectionTimeout) { Wait::of(least) } else { self.config.election }
    }

    /// Follows a later term.
    pub(super) fn follow(&mut self, term: u64) -> Effects<C> {
        self.term = term;
        self.voted_for = None;
        self.step_down()
    }

    /// Becomes a follower, in the same term or in a new one. The election timeout of a server that did not lead goes
    /// on.
    pub(super) fn step_down(&mut self) -> Effects<C> {
        self.leader = None;
        self.is_successor = false;
        self.target = None;
        self.lease = Lease::default();
        let effects =
            if self.transferee.take().is_some() { Effects::none().disarm(Timer::Transfer) } else { Effects::none() };
        let effects = self.refuse_reads(effects);
        match std::mem::replace(&mut self.role, Role::Follower) {
            Role::Leader(_) => effects.disarm(Timer::Heartbeat).arm(Timer::Election, self.election_wait()),
            _ => effects,
        }
    }

    /// The server has heard from the leader of its term, which it follows.
    pub(super) fn hear(&mut self, from: NodeId, term: u64) -> Effects<C> {
        let effects = if term != self.term {
            self.follow(term)
        } else if matches!(self.role, Role::Follower) {
            Effects::none()
        } else {
            if self.config.planted.is(Bug::VoteResetInSameTerm) {
                self.voted_for = None;
            }
            self.step_down()
        };
        self.leader = Some(from);
        if !self.config.check_quorum {
            return effects.arm(Timer::Election, self.election_wait());
        }
        let silence = Wait::of(self.config.election.least);
        // While the server hears from a leader, the election timer is not set.
        let is_set = !std::mem::replace(&mut self.hears_leader, true);
        let effects = if is_set { effects.disarm(Timer::Election) } else { effects };
        effects.arm(Timer::Silence, silence)
    }

    /// The shortest election timeout is over: the server votes again, and waits for the rest of a random timeout before
    /// it starts an election.
    pub(super) fn expire(&mut self) -> Effects<C> {
        self.hears_leader = false;
        let rest = self.election_wait().most.saturating_sub(self.config.election.least);
        let rest = Wait { least: Duration::ZERO, most: rest };
        Effects::none().arm(Timer::Election, rest)
    }

    /// Section 4.2.3: a server that has heard from a leader recently, or leads, takes no part in an election, unless the
    /// leader hands over.
    fn keeps_to_leader(&self) -> bool {
        self.config.check_quorum && (self.hears_leader || matches!(self.role, Role::Leader(_)))
    }
}

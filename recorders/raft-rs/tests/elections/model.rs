//! Raft's elections among three servers, after Figure 2 and sections 5.1, 5.2 and 5.4.1 of Ongaro and Ousterhout, *In
//! Search of an Understandable Consensus Algorithm*. A new leader appends and sends one empty entry (section 8).
//!
//! Omitted: clients, heartbeats, retransmissions and the answers to `AppendEntries`, so nothing is committed; snapshots
//! and changes of members; and raft-rs's pre-votes, quorum checks, priorities and transfers of leadership. A step is
//! atomic, so no server crashes between a write and a send. A lost message is one that is never delivered.
//!
//! In this part, raft-rs differs from Figure 2 in three rules. The model follows raft-rs, and marks each rule.
//!
//! | Case | Figure 2 | raft-rs |
//! | --- | --- | --- |
//! | a request has an old term | it is rejected with the current term | it gets no answer |
//! | a majority rejects a candidate | it stays a candidate | it becomes a follower |
//! | a server has not voted, but knows the term's leader | it may vote | it rejects all candidates |

use proofmark_testing::stateright::Expectation;
use proofmark_testing::stateright::actor::{Actor, ActorModel, ActorModelState, Id, Network, Out};
use proofmark_testing::stateright::actor::{majority, model_peers, model_timeout};
use std::borrow::Cow;

pub(super) type Elections = ActorModel<Server, Bound>;
pub(super) type State = ActorModelState<Server>;
pub(super) type Term = u64;

/// The constants of the model.
#[derive(Clone, Copy, Default)]
pub(super) struct Bound {
    /// The terms of each server's initial entries. All servers start in the highest of these terms.
    pub(super) logs: [&'static [Term]; SERVERS],
    /// The servers that may campaign in each of the following terms. Later terms are outside the boundary.
    pub(super) candidates: &'static [&'static [usize]],
    /// Number of servers that may be down at a time.
    pub(super) max_crashes: usize,
    /// Whether a message may arrive more than once. Messages always arrive in any order.
    pub(super) duplicates: bool,
}

impl Bound {
    pub(super) fn model(self) -> Elections {
        let initial =
            |log: &[Term]| Persistent { current_term: self.initial_term(), voted_for: None, log: log.to_vec() };
        let network = if self.duplicates {
            Network::new_unordered_duplicating([])
        } else {
            Network::new_unordered_nonduplicating([])
        };

        ActorModel::new(self, ())
            .actors(self.logs.map(|log| Server { initial: initial(log) }))
            .init_network(network)
            .max_crashes(self.max_crashes)
            .within_boundary(Self::contains)
            .property(Expectation::Always, "Election Safety", |_, state| {
                terms_of_leaders(state).all(|term| terms_of_leaders(state).filter(|&other| other == term).count() == 1)
            })
            .property(Expectation::Sometimes, "the last term has a leader", |model, state| {
                let last_term = model.cfg.initial_term() + model.cfg.candidates.len() as Term;
                terms_of_leaders(state).any(|term| term == last_term)
            })
    }

    fn initial_term(&self) -> Term {
        self.logs.into_iter().map(last_term).max().unwrap_or(0)
    }

    fn contains(&self, state: &State) -> bool {
        let mut candidates = state.actor_states.iter().enumerate().filter(|(_, server)| server.role == Role::Candidate);
        candidates.all(|(index, server)| {
            let election = server.persistent.current_term - self.initial_term() - 1;
            self.candidates.get(election as usize).is_some_and(|allowed| allowed.contains(&index))
        })
    }
}

fn terms_of_leaders(state: &State) -> impl Iterator<Item = Term> {
    state.actor_states.iter().filter(|server| server.role == Role::Leader).map(|server| server.persistent.current_term)
}

#[derive(Clone)]
pub(super) struct Server {
    initial: Persistent,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct ServerState {
    pub(super) persistent: Persistent,
    pub(super) role: Role,
    /// The leader of the current term, if it is known.
    pub(super) leader: Option<Id>,
    /// Each server's first answer to this candidate. Other roles have none.
    votes: [Option<bool>; SERVERS],
}

/// The state that is "updated on stable storage before responding to RPCs".
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Persistent {
    pub(super) current_term: Term,
    pub(super) voted_for: Option<Id>,
    /// The term of each entry. The first has the index 1.
    pub(super) log: Vec<Term>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Role {
    Follower,
    Candidate,
    Leader,
}

/// A message. `AppendEntries` carries one entry, of the term `term`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Rpc {
    RequestVote { term: Term, last_log_index: usize, last_log_term: Term },
    Vote { term: Term, granted: bool },
    AppendEntries { term: Term, prev_log_index: usize, prev_log_term: Term },
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct ElectionTimer;

impl Actor for Server {
    type Msg = Rpc;
    type Timer = ElectionTimer;
    type State = ServerState;
    type Storage = Persistent;
    type Random = ();

    fn on_start(&self, _: Id, stored: &Option<Persistent>, out: &mut Out<Self>) -> ServerState {
        out.set_timer(ElectionTimer, model_timeout());
        let persistent = stored.as_ref().unwrap_or(&self.initial).clone();
        ServerState { persistent, role: Role::Follower, leader: None, votes: [None; SERVERS] }
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<ServerState>, _: &ElectionTimer, out: &mut Out<Self>) {
        state.to_mut().start_election(id, out);
        out.save(state.persistent.clone());
    }

    fn on_msg(&self, id: Id, state: &mut Cow<ServerState>, from: Id, rpc: Rpc, out: &mut Out<Self>) {
        let (Rpc::RequestVote { term, .. } | Rpc::Vote { term, .. } | Rpc::AppendEntries { term, .. }) = rpc;
        // raft-rs: a request of an old term gets no answer.
        if term < state.persistent.current_term {
            return;
        }
        if term > state.persistent.current_term {
            state.to_mut().enter_term(term, out);
        }

        match rpc {
            Rpc::RequestVote { last_log_index, last_log_term, .. } => {
                let granted = state.to_mut().handle_request_vote(from, last_log_index, last_log_term);
                out.send(from, Rpc::Vote { term, granted });
            }
            Rpc::Vote { granted, .. } if state.role == Role::Candidate => {
                state.to_mut().handle_vote(id, from, granted, out);
            }
            Rpc::Vote { .. } => {}
            Rpc::AppendEntries { prev_log_index, prev_log_term, .. } => {
                state.to_mut().handle_append_entries(from, prev_log_index, prev_log_term);
            }
        }

        if let Cow::Owned(changed) = state {
            out.save(changed.persistent.clone());
        }
    }
}

impl ServerState {
    fn start_election(&mut self, id: Id, out: &mut Out<Server>) {
        let term = self.persistent.current_term + 1;
        self.enter_term(term, out);
        self.role = Role::Candidate;
        self.persistent.voted_for = Some(id);
        self.votes[usize::from(id)] = Some(true);

        let log = &self.persistent.log;
        let request = Rpc::RequestVote { term, last_log_index: log.len(), last_log_term: last_term(log) };
        out.broadcast(&model_peers(id.into(), SERVERS), &request);
    }

    /// Returns whether the vote is granted.
    fn handle_request_vote(&mut self, candidate: Id, last_log_index: usize, last_log_term: Term) -> bool {
        let can_vote = match self.persistent.voted_for {
            Some(voted_for) => voted_for == candidate,
            // raft-rs: a server that knows the leader casts no new vote.
            None => self.leader.is_none(),
        };
        let log = &self.persistent.log;
        let is_up_to_date = (last_log_term, last_log_index) >= (last_term(log), log.len());

        let granted = can_vote && is_up_to_date;
        if granted {
            self.persistent.voted_for = Some(candidate);
        }
        granted
    }

    fn handle_vote(&mut self, id: Id, voter: Id, granted: bool, out: &mut Out<Server>) {
        self.votes[usize::from(voter)].get_or_insert(granted);

        let count = |answer| self.votes.iter().filter(|&&vote| vote == Some(answer)).count();
        if count(true) >= majority(SERVERS) {
            self.become_leader(id, out);
        } else if count(false) >= majority(SERVERS) {
            // raft-rs: a candidate that cannot win gives up.
            self.become_follower(None);
        }
    }

    fn handle_append_entries(&mut self, leader: Id, prev_log_index: usize, prev_log_term: Term) {
        self.become_follower(Some(leader));

        let log = &mut self.persistent.log;
        if log.get(..prev_log_index).map(last_term) == Some(prev_log_term) {
            // A leader sends only one entry, so any later entries conflict with it or are that entry itself.
            log.truncate(prev_log_index);
            log.push(self.persistent.current_term);
        }
    }

    fn enter_term(&mut self, term: Term, out: &mut Out<Server>) {
        self.persistent.current_term = term;
        self.persistent.voted_for = None;
        self.become_follower(None);
        out.set_timer(ElectionTimer, model_timeout());
    }

    fn become_follower(&mut self, leader: Option<Id>) {
        self.role = Role::Follower;
        self.leader = leader;
        self.votes = [None; SERVERS];
    }

    fn become_leader(&mut self, id: Id, out: &mut Out<Server>) {
        self.role = Role::Leader;
        self.leader = Some(id);
        self.votes = [None; SERVERS];
        out.cancel_timer(ElectionTimer);

        let term = self.persistent.current_term;
        let log = &mut self.persistent.log;
        let request = Rpc::AppendEntries { term, prev_log_index: log.len(), prev_log_term: last_term(log) };
        log.push(term);
        out.broadcast(&model_peers(id.into(), SERVERS), &request);
    }
}

fn last_term(log: &[Term]) -> Term {
    log.last().copied().unwrap_or(0)
}

const SERVERS: usize = 3;

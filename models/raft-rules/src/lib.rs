//! The rules that keep Raft safe: Ongaro and Ousterhout, *In Search of an Understandable Consensus Algorithm* (extended
//! version, 2014), Figure 2; membership changes as in Ongaro's thesis, chapter 4, in force when they are appended, or
//! only when they are applied, as in etcd.
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! The model `raft` also specifies when a leader sends each message, and holds only short logs. This one has only the
//! rules that every implementation must follow, and no limits, so it can check the trace of a long run.
//!
//! A message may arrive at any time, repeatedly or never. So only the set of messages sent in a term matters, and
//! [`Term`] stores a summary of it.
//!
//! Left out: crashes that lose unsynced writes, pre-votes, reads, and when a timeout elapses. None of these matters to
//! safety if a server answers only after its disk has synced. Snapshots are entries from the start of the log.
//!
//! It refines [`replicated_log`](proofmark_model_problems::replicated_log).

#![forbid(unsafe_code)]

mod catalogue;
mod log;
mod picture;
mod properties;
mod rules;
mod scene;

pub use catalogue::Bug;
pub use log::Log;
pub use scene::{variables, words};

use proofmark_model_parts::guards;
use proofmark_row::ModelEntry;
use proofmark_vocabulary::{BitSet, Model, Property};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The constants, and the bug planted in the model, if any.
#[derive(Clone, Debug)]
pub struct RaftRules {
    /// Number of servers, at most 64.
    pub servers: usize,
    /// The initial configuration.
    pub initial: Configuration,
    /// The greatest term that a search explores.
    pub terms: u64,
    /// The greatest index that a search explores.
    pub entries: u64,
    /// Whether a search explores changes of the configuration.
    pub changes: bool,
    /// Whether a configuration is in force when it is appended, and not only when it is applied.
    pub at_once: bool,
    /// Number of servers that stand for election in a search.
    pub candidates: usize,
    /// The bug.
    pub bug: Option<Bug>,
}

/// The variables. A state shares its unchanged parts with its predecessor.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct State {
    /// The servers.
    pub servers: Vec<Arc<Server>>,
    /// The messages of each term.
    pub terms: BTreeMap<u64, Arc<Term>>,
}

/// A server, with the variables of Figure 2 under their names.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Server {
    /// The server's role.
    pub role: Role,
    /// The latest term that it has seen.
    pub current_term: u64,
    /// The candidate that it voted for in that term.
    pub voted_for: Option<usize>,
    /// The server's log.
    pub log: Log,
    /// The index up to which it knows its log to be committed.
    pub commit_index: u64,
    /// The votes that a candidate has received.
    pub votes: BitSet,
    /// The index up to which a leader knows the log of each server to match its own. Empty if it is no leader.
    pub match_index: Vec<u64>,
    /// The index of the entry with the configuration in force, or 0 for the initial one.
    pub configuration: u64,
}

/// The role of a server.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Role {
    /// The server only answers requests.
    #[default]
    Follower,
    /// The server asks for votes.
    Candidate,
    /// The server replicates its log.
    Leader,
}

/// The messages of a term, combined.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Term {
    /// `RequestVote`: term and index of the last entry of each candidate.
    pub candidates: Vec<Option<(u64, u64)>>,
    /// The servers that voted for each candidate.
    pub votes: Vec<BitSet>,
    /// The leaders: at most one.
    pub leaders: BitSet,
    /// `AppendEntries`: the log of the leader.
    pub log: Log,
    /// `leaderCommit`: the commit index of the leader.
    pub commit_index: u64,
    /// The index up to which each server has told the leader that their logs match.
    pub matched: Vec<u64>,
}

/// The voters.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Configuration {
    /// Servers of which a majority must agree.
    pub voters: BitSet,
    /// In a joint configuration, the voters of the old one. A majority of them must agree too.
    pub outgoing: BitSet,
}

/// The actions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// A server's election timeout elapses, and it starts an election in a later term.
    Timeout(usize, u64),
    /// A server votes for a candidate of a term.
    Vote(usize, usize, u64),
    /// A candidate counts the vote of a server.
    CountVote(usize, usize),
    /// A candidate with a quorum of votes becomes leader.
    BecomeLeader(usize),
    /// A leader appends an entry.
    Append(usize),
    /// A leader appends a configuration.
    ChangeConfiguration(usize, Configuration),
    /// A server appends the entries of a term's leader that follow one index, up to another index.
    Accept(usize, u64, u64, u64),
    /// A server deletes an entry that conflicts with its leader's, and all that follow it.
    DeleteConflict(usize, u64),
    /// A leader learns up to which index the log of a server matches its own.
    CountMatch(usize, usize, u64),
    /// A leader commits its log up to an index.
    AdvanceCommit(usize, u64),
    /// A follower learns from its leader that its log is committed up to an index.
    LearnCommit(usize, u64),
    /// A server applies the configuration at an index, which puts it in force.
    ApplyConfiguration(usize, u64),
    /// A server hears of a later term.
    SeeTerm(usize, u64),
    /// A candidate or leader becomes a follower, also by restarting.
    StepDown(usize),
    /// A server that has led its term leads it again.
    Resume(usize),
}

guards! {
    RaftRules:
    /// The candidate's term is not less than `currentTerm`.
    VoteInCurrentTerm = "vote-in-current-term",
    /// A server votes for one candidate in a term at most.
    OneVote = "one-vote",
    /// The log of the candidate is at least as up-to-date as that of the voter.
    UpToDate = "up-to-date",
    /// A leader has the votes of a majority.
    QuorumVoted = "quorum-voted",
    /// Only a leader appends entries of its own.
    IsLeader = "is-leader",
    /// A configuration is changed only once the one before is in force.
    NothingPending = "nothing-pending",
    /// Any majorities of two successive configurations have a server in common.
    MajoritiesOverlap = "majorities-overlap",
    /// The leader's term is not less than `currentTerm`.
    AppendInCurrentTerm = "append-in-current-term",
    /// The log has an entry at `prevLogIndex` whose term is `prevLogTerm`.
    PreviousMatches = "previous-matches",
    /// `matchIndex[i] >= N` for a majority.
    StoredByQuorum = "stored-by-quorum",
    /// `log[N].term == currentTerm`.
    OfOwnTerm = "of-own-term",
    /// A follower commits only entries that it has from the leader of its term.
    CommitMatches = "commit-matches",
    /// A configuration is applied only once it is committed.
    ConfigurationCommitted = "configuration-committed",
    /// A server deletes only entries that differ from those of its leader.
    EntryConflicts = "entry-conflicts",
}

impl Configuration {
    /// Returns a configuration of these voters.
    pub fn of(voters: BitSet) -> Self {
        Self { voters, outgoing: BitSet::new() }
    }

    /// Returns whether the servers are a quorum: a majority of the voters and, if it is joint, of the old ones.
    pub fn is_quorum(&self, servers: &BitSet) -> bool {
        let has_majority = |voters: &BitSet| 2 * voters.intersection(servers).len() > voters.len();
        has_majority(&self.voters) && (self.outgoing.is_empty() || has_majority(&self.outgoing))
    }

    /// Returns whether a set of its voters and one of the next configuration have no disjoint majorities. Every quorum
    /// then has a server in common with every quorum of the next configuration.
    pub fn overlaps(&self, next: &Self) -> bool {
        let majority = |voters: &BitSet| voters.len() / 2 + 1;
        let overlap = |old: &BitSet, new: &BitSet| {
            let servers = old.union(new).len();
            // A cluster without voters gets its first ones one at a time.
            if old.is_empty() || new.is_empty() { servers <= 1 } else { majority(old) + majority(new) > servers }
        };
        self.parts().iter().any(|old| next.parts().iter().any(|new| overlap(old, new)))
    }

    /// Returns whether a quorum of either configuration has a majority of the same voters.
    pub(crate) fn shares_part(&self, next: &Self) -> bool {
        self.parts().iter().any(|part| next.parts().contains(part))
    }

    /// Returns the sets of which a quorum has a majority. They are equal unless the configuration is joint.
    fn parts(&self) -> [BitSet; 2] {
        [self.voters, if self.outgoing.is_empty() { self.voters } else { self.outgoing }]
    }
}

impl Role {
    /// Returns the name of the role.
    pub const fn name(self) -> &'static str {
        match self {
            Role::Follower => "follower",
            Role::Candidate => "candidate",
            Role::Leader => "leader",
        }
    }
}

impl Term {
    /// Returns a term without messages.
    pub fn new(servers: usize) -> Self {
        Self {
            candidates: vec![None; servers],
            votes: vec![BitSet::new(); servers],
            leaders: BitSet::new(),
            log: Log::default(),
            commit_index: 0,
            matched: vec![0; servers],
        }
    }
}

impl Model for RaftRules {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![self.start()]
    }

    fn actions(&self, s: &State, actions: &mut Vec<Action>) {
        for i in 0..self.servers {
            self.actions_of(s, i, actions);
        }
    }

    fn next_state(&self, s: &State, action: Action) -> Option<State> {
        let mut after = s.clone();
        self.act(&mut after, action).is_ok().then_some(after)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        properties::of_states(self)
    }
}

impl RaftRules {
    /// Lists a server's candidate actions. Actions that only repeat one of these are omitted.
    fn actions_of(&self, s: &State, i: usize, actions: &mut Vec<Action>) {
        let server = &s.servers[i];
        let (term, last) = (server.current_term, server.log.last_index());
        if server.role != Role::Leader && term < self.terms && i < self.candidates {
            actions.push(Action::Timeout(i, term + 1));
        }
        if last < self.entries {
            actions.push(Action::Append(i));
        }
        match server.role {
            Role::Follower => match s.terms.get(&term) {
                Some(said) if said.leaders.contains(i) => actions.push(Action::Resume(i)),
                Some(said) if !said.leaders.is_empty() => {
                    actions.extend((1..=last).map(|index| Action::DeleteConflict(i, index)));
                }
                _ => {}
            },
            Role::Candidate => {
                actions.push(Action::BecomeLeader(i));
                let voters = s.terms.get(&term).map_or_else(BitSet::new, |said| said.votes[i]);
                let new = voters.iter().filter(|&j| !server.votes.contains(j));
                actions.extend(new.map(|j| Action::CountVote(i, j)));
            }
            Role::Leader => self.actions_of_leader(s, i, actions),
        }
        for (&term, said) in &s.terms {
            if term > server.current_term {
                actions.push(Action::SeeTerm(i, term));
            }
            let candidates = (0..self.servers).filter(|&j| said.candidates[j].is_some() && !said.votes[j].contains(i));
            actions.extend(candidates.map(|j| Action::Vote(i, j, term)));
            if !said.leaders.without(i).is_empty() {
                let sent =
                    (0..=said.log.last_index()).flat_map(|last| (0..=last).map(move |previous| (previous, last)));
                actions.extend(sent.map(|(previous, last)| Action::Accept(i, term, previous, last)));
            }
        }
        if server.role != Role::Leader
            && let Some(said) = s.terms.get(&term)
        {
            let told = said.commit_index.min(last);
            actions.extend((server.commit_index + 1..=told).map(|index| Action::LearnCommit(i, index)));
        }
        let is_new = |index: u64| !self.at_once && index > server.configuration;
        let new = server.log.configurations().iter().filter(|(index, _)| is_new(*index));
        actions.extend(new.map(|&(index, _)| Action::ApplyConfiguration(i, index)));
    }

    fn actions_of_leader(&self, s: &State, i: usize, actions: &mut Vec<Action>) {
        let server = &s.servers[i];
        let last = server.log.last_index();
        // A candidate can do all that a follower can.
        actions.push(Action::StepDown(i));
        for j in 0..self.servers {
            let matched = match s.terms.get(&server.current_term) {
                Some(said) if j != i => said.matched[j],
                _ => last,
            };
            if matched > server.match_index[j] {
                actions.push(Action::CountMatch(i, j, matched));
            }
        }
        actions.extend((server.commit_index + 1..=last).map(|index| Action::AdvanceCommit(i, index)));
        if self.changes && last < self.entries {
            let any = (1..1_usize << self.servers).map(|set| (0..self.servers).filter(|j| set >> j & 1 == 1).collect());
            actions.extend(any.map(|voters| Action::ChangeConfiguration(i, Configuration::of(voters))));
        }
    }
}

/// Returns the model as a row of a registry.
pub fn row() -> ModelEntry {
    ModelEntry::of::<RaftRules>()
}

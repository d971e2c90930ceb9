//! Follows the events of a trace through the model, one at a time.
//!
//! An event is a point in the library's code and not a whole step. `Replicate`, `ChangeConf`, `ApplyConfChange` and
//! every receipt show the state before their effect. Their effect is taken at the server's next event, which shows it.

use super::census::Census;
use super::event::{Event, Id, Message, Name, StateType};
use super::members::{History, Membership, Proposed};
use super::network::Network;
use super::requests::Response;
use super::start::{Origin, Phase};
use super::storage::Storage;
use crate::follower::{Follower, Unexplained};
use crate::names::Names;
use proofmark_conform::external_trace::Place;
use proofmark_model_raft_rules::{Action, Configuration, Log, Role, Server, Term};
use proofmark_vocabulary::{BitSet, Value};
use std::collections::{BTreeSet, HashMap};

/// The cluster after the events so far.
pub(super) struct Run {
    pub(super) follower: Follower,
    pub(super) census: Census,
    /// The IDs in ascending order. A server's number in the model is its position here.
    pub(super) ids: Vec<Id>,
    pub(super) nodes: Vec<Node>,
    pub(super) network: Network,
    pub(super) history: History,
    pub(super) origin: Origin,
    /// The entries that any server has committed.
    pub(super) committed: Log,
    /// Promises that were received although a crash has lost them, with the place at which that showed. If the sender
    /// makes the same promise again, the receiver may have got that one: files do not show which came first.
    pub(super) broken_promises: HashMap<Message, Place>,
    /// The place of the current event.
    pub(super) place: Place,
}

/// The state of the library at one server, as far as the model has no variables for it.
#[derive(Default)]
pub(super) struct Node {
    pub(super) phase: Phase,
    /// Number of its events that were followed.
    pub(super) events: usize,
    /// The term of its first start in the trace.
    pub(super) first_term: u64,
    pub(super) is_pre_candidate: bool,
    /// The message that it has received and not yet acted on.
    pub(super) request: Option<Message>,
    /// The response that it sends next.
    pub(super) response: Option<Response>,
    /// The entries that it has announced and not yet appended.
    pub(super) proposed: Proposed,
    pub(super) membership: Membership,
    /// A lower bound on each `match_index`, while it leads. The library resets that of a server that is removed, and
    /// the trace does not show when a learner is.
    pub(super) least_match: Vec<u64>,
    pub(super) storage: Storage,
    /// Other logs that it may have than the model's. A restart shows only the length of the log.
    pub(super) other_logs: Vec<Log>,
}

impl Run {
    pub(super) fn new(census: Census) -> Self {
        let ids: Vec<_> = census.servers.keys().copied().collect();
        let names = Names::of(ids.iter().map(|id| Value::Text(id.to_string())), BTreeSet::new());
        Self {
            follower: Follower::new(names, false).keeping_messages(),
            nodes: ids.iter().map(|_| Node::default()).collect(),
            census,
            ids,
            network: Network::default(),
            history: History::default(),
            origin: Origin::default(),
            committed: Log::default(),
            broken_promises: HashMap::new(),
            place: Place::default(),
        }
    }

    /// Follows one event.
    pub(super) fn take(&mut self, place: Place, event: &Event) -> Result<(), Unexplained> {
        let i = self.number(event.node);
        let term = self.nodes[i].request.map_or(0, |request| request.term).max(event.state.term);
        let term = term.max(event.received().map_or(0, |message| message.term));
        self.place = place;
        let result = match self.start(i, event) {
            Ok(true) => Ok(()),
            Ok(false) => self.step(i, event),
            Err(unexplained) => Err(unexplained),
        };
        self.nodes[i].events += 1;
        result.map_err(|unexplained| self.origin.qualify(self.follower.unless_forgotten(term, unexplained)))
    }

    /// Returns the first promise that a crash has broken. This is certain only at the end of the trace.
    pub(super) fn broken_promise(&self) -> Option<(Place, Unexplained)> {
        let promises = self.broken_promises.iter();
        let (message, place) = promises.min_by_key(|(message, place)| (**place, message.term, message.index))?;
        let Message { from, to, .. } = message;
        let why = format!(
            "server {to} has received {message} from server {from}, which lost that write in a crash; a server must \
             sync a `Ready` before it sends the responses in it"
        );
        Some((*place, self.origin.qualify(Unexplained::new("durable", why))))
    }

    /// Returns the number of a server in the model.
    pub(super) fn number(&self, id: Id) -> usize {
        self.ids.partition_point(|&other| other < id)
    }

    pub(super) fn set(&self, ids: &[Id]) -> BitSet {
        ids.iter().map(|&id| self.number(id)).collect()
    }

    /// Returns the configuration that an event shows.
    pub(super) fn configuration(&self, event: &Event) -> Configuration {
        Configuration { voters: self.set(&event.conf[0]), outgoing: self.set(&event.conf[1]) }
    }

    /// Returns the vote that an event shows.
    pub(super) fn vote(&self, event: &Event) -> Option<usize> {
        (event.state.vote != Id::NONE).then(|| self.number(event.state.vote))
    }

    /// Follows an event of a server that has started.
    fn step(&mut self, i: usize, event: &Event) -> Result<(), Unexplained> {
        self.finish_applying(i, event)?;
        self.append_proposed(i, event)?;
        let restores_snapshot = self.handle_request(i, event)?;
        match event.name {
            Name::BecomeFollower => self.become_follower(i, event)?,
            Name::BecomeCandidate => self.become_candidate(i)?,
            Name::BecomeLeader => self.become_leader(i)?,
            Name::Commit => self.commit(i, event)?,
            _ => self.become_pre_candidate(i, event)?,
        }
        self.nodes[i].is_pre_candidate = event.role == StateType::PreCandidate;
        self.compare(i, event)?;
        if !restores_snapshot {
            self.check_response(i, event)?;
        }
        match (event.name, event.sent(), event.received()) {
            (Name::Replicate | Name::ChangeConf, ..) => self.propose(i, event),
            (Name::ApplyConfChange, ..) => self.begin_applying(i, event, restores_snapshot),
            (Name::Ready, ..) => {
                // Its entries can reach others from now on. The model has no other use for a leader's own `matched`.
                if event.role == StateType::Leader {
                    self.follower.term_mut(event.state.term).matched[i] = event.last_index;
                }
                self.write(i);
                Ok(())
            }
            (_, Some(message), _) => self.send(i, message),
            (_, _, Some(message)) => self.receive(i, message),
            _ => Ok(()),
        }
    }

    /// Compares the state that an event shows with the model, and checks State Machine Safety.
    pub(super) fn compare(&mut self, i: usize, event: &Event) -> Result<(), Unexplained> {
        let server = self.follower.server(i);
        let (role, term, vote) = (server.role, server.current_term, server.voted_for);
        let (commit, last_index) = (server.commit_index, server.log.last_index());
        let (shown_vote, shown, in_force) = (self.vote(event), self.configuration(event), self.follower.in_force(i));
        let follower = &mut self.follower;
        follower.compare("current_term", &event.state.term, &term);
        follower.compare_as("voted_for", shown_vote, vote, Names::vote);
        follower.compare("commit_index", &event.state.commit, &commit);
        follower.compare("role", &event.role.role().name(), &role.name());
        follower.compare("log", &event.last_index, &last_index);
        follower.compare_as("configuration", shown, in_force, Names::voters);
        follower.compared()?;

        // The model's rules imply this only if no crash loses a write.
        let (log, known) = (&self.follower.server(i).log, self.committed.last_index());
        if log.term(commit.min(known)) != self.committed.term(commit.min(known)) {
            let why = format!("another server has committed a different entry at index {}", commit.min(known));
            return Err(Unexplained::new("state-machine-safety", why));
        }
        self.committed.take(log, known, commit);
        Ok(())
    }

    /// Hands the state of a server to its disk.
    pub(super) fn write(&mut self, i: usize) {
        let (server, Node { storage, other_logs, .. }) = (self.follower.server(i), &mut self.nodes[i]);
        storage.write((server.current_term, server.voted_for), std::iter::once(&server.log).chain(&*other_logs));
    }

    /// Keeps those of a server's possible logs that fit an event. If none fits, all stay, and the model rejects the
    /// event.
    pub(super) fn choose_log(&mut self, i: usize, fits: impl Fn(&Log) -> bool) {
        self.nodes[i].other_logs.retain(&fits);
        if !self.nodes[i].other_logs.is_empty() && !fits(&self.follower.server(i).log) {
            self.follower.server_mut(i).log = self.nodes[i].other_logs.remove(0);
            self.update_configuration(i);
        }
    }

    fn become_follower(&mut self, i: usize, event: &Event) -> Result<(), Unexplained> {
        let (server, term) = (self.follower.server(i), event.state.term);
        if term <= server.current_term {
            return match server.role {
                // A pre-candidate that loses may have had no event as such.
                Role::Follower if self.nodes[i].is_pre_candidate || self.is_voter(i) => Ok(()),
                _ => self.follower.take(Action::StepDown(i)),
            };
        }
        // The library does not trace `MsgPreVoteResp`, `MsgTimeoutNow`, `MsgTransferLeader` and `MsgReadIndexResp`.
        // Each has the term of its sender.
        let mut others = self.census.servers.iter().filter(|(id, _)| **id != event.node);
        if self.nodes[i].request.is_none() && !others.any(|(_, other)| other.latest_term >= term) {
            let unknown = || Unexplained::new("current_term", format!("no other server reaches term {term}"));
            return Err(self.census.missing_servers().map_or_else(unknown, Unexplained::undecided));
        }
        self.follower.begin_term(term);
        self.follower.take(Action::SeeTerm(i, term))?;
        self.follower.forget_old_terms();
        Ok(())
    }

    /// The library has no event for this step. It shows in the role of the next one.
    fn become_pre_candidate(&mut self, i: usize, event: &Event) -> Result<(), Unexplained> {
        match (self.nodes[i].is_pre_candidate, event.role) {
            (true, StateType::Follower) => Err(Unexplained::new("role", "a pre-candidate has no `BecomeFollower`")),
            (false, StateType::PreCandidate) if !self.is_voter(i) => Err(not_a_voter()),
            (false, StateType::PreCandidate) if self.follower.server(i).role == Role::Candidate => {
                self.follower.take(Action::StepDown(i))
            }
            _ => Ok(()),
        }
    }

    fn become_candidate(&mut self, i: usize) -> Result<(), Unexplained> {
        if !self.is_voter(i) {
            return Err(not_a_voter());
        }
        self.has_applied_all(i)?;
        self.follower.take(Action::Timeout(i, self.follower.server(i).current_term + 1))?;
        // Its own vote counts only once it is on its disk, which the server tells itself by a message.
        self.follower.server_mut(i).votes = BitSet::new();
        self.follower.forget_old_terms();
        Ok(())
    }

    /// With asynchronous storage writes, a candidate asks for votes, and can win, before its term is on its disk. After
    /// a crash it can stand in that term again, with a shorter log. The model has no such crash, so this checks what
    /// follows.
    fn become_leader(&mut self, i: usize) -> Result<(), Unexplained> {
        let term = self.follower.server(i).current_term;
        let earlier = self.follower.state().terms.get(&term).filter(|said| !said.leaders.is_empty()).cloned();
        self.follower.take(Action::BecomeLeader(i))?;
        if !std::mem::take(&mut self.nodes[i].other_logs).is_empty() {
            let id = self.ids[i];
            self.origin.assume(format!("the trace does not show which entries server {id} has kept in a crash"));
        }
        self.nodes[i].least_match = vec![0; self.ids.len()];
        let (terms, log) = (&self.follower.state().terms, &self.follower.server(i).log);
        let latest_commit = terms.range(..term).map(|(_, said)| said).max_by_key(|said| said.commit_index);
        if let Some(said) = latest_commit.filter(|said| !log.agrees(&said.log, said.commit_index)) {
            let why = format!("the new leader lacks entry {}, which is committed", said.commit_index);
            return Err(Unexplained::new("leader-completeness", why));
        }
        earlier.map_or(Ok(()), |earlier| self.lead_again(i, &earlier))
    }

    /// Checks a second leadership in one term. It is harmless if the first has sent at most its empty entry, and the
    /// second appends that at the same index.
    fn lead_again(&mut self, i: usize, earlier: &Term) -> Result<(), Unexplained> {
        let Server { current_term: term, ref log, .. } = *self.follower.server(i);
        if earlier.leaders != BitSet::new().with(i) {
            return Err(Unexplained::new(
                "election-safety",
                format!("another server has been the leader of term {term}"),
            ));
        }
        let (sent, mut repeated) = (earlier.matched[i], log.clone());
        repeated.append(term, 1);
        if !repeated.agrees(&earlier.log, sent) {
            let why = format!(
                "the server has led term {term} before a crash, and has lost entries up to {sent} that it sent \
                 then; it can now append different ones with the same index and term"
            );
            return Err(Unexplained::new("has-led", why));
        }
        let said = self.follower.term_mut(term);
        said.log.take(&earlier.log, 0, sent);
        said.commit_index = said.commit_index.max(earlier.commit_index);
        Ok(())
    }

    /// The leader commits all that a quorum is known to have.
    fn commit(&mut self, i: usize, event: &Event) -> Result<(), Unexplained> {
        let (server, in_force) = (self.follower.server(i), self.follower.in_force(i));
        if server.role != Role::Leader {
            return Err(Unexplained::new("is-leader", "only a leader has the event `Commit`"));
        }
        let least = &self.nodes[i].least_match;
        let have = |index: u64| (0..least.len()).filter(|&j| least[j] >= index).collect();
        let stored = least.iter().copied().filter(|&index| in_force.is_quorum(&have(index))).max();
        let due = stored.filter(|&index| server.log.term(index) == server.current_term);
        let index = event.state.commit.max(due.unwrap_or(0));
        if index > server.commit_index { self.follower.take(Action::AdvanceCommit(i, index)) } else { Ok(()) }
    }

    fn is_voter(&self, i: usize) -> bool {
        let in_force = self.follower.in_force(i);
        in_force.voters.contains(i) || in_force.outgoing.contains(i)
    }
}

fn not_a_voter() -> Unexplained {
    Unexplained::new("role", "the server stands for election, but is not a voter in its configuration")
}

//! Events of any Raft implementation, in the format of `docs/reference/traces.md`.
//!
//! An implementation chooses when to send each message, and a trace need not have every variable. So each event is
//! explained from its contents: the message received, the variables afterwards, and the messages sent.

use crate::disk::Disk;
use crate::follower::{Follower, Unexplained};
use crate::message::{Kind, Message};
use crate::names::Names;
use crate::shown::MOST;
use crate::variables::{KNOWN, Variables, Vote};
use digests::Digests;
use proofmark_conform::external_trace::{
    Causality, Event, FileError, GeneralFormat, Input, Ordered, Stream, TraceResult, in_words,
};
use proofmark_model_raft_rules::{Action, Role, Server, State};
use proofmark_vocabulary::Scene;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Instant;
use survey::Survey;

mod digests;
mod stored;
mod survey;

/// An event whose contents were read.
struct Read {
    node: usize,
    kind: Option<Step>,
    received: Option<Message>,
    variables: Variables,
    sent: Vec<Message>,
}

/// Steps that an event can name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Step {
    /// The server starts, for the first time or after a crash.
    Start,
    /// The server writes all its changes so far, without a sync.
    Write,
    /// The server's writes so far are durable.
    Sync,
    /// The server writes the state that the event shows. The trace need not have the message that caused it.
    Store,
    /// The server has changed in a way that its recorder could not follow.
    Gap,
}

/// The names of the steps.
const STEPS: [(&str, Step); 5] =
    [("Start", Step::Start), ("Write", Step::Write), ("Sync", Step::Sync), ("Store", Step::Store), ("Gap", Step::Gap)];

/// Returns whether an event is the start of a server.
pub(crate) fn is_start(event: &Event) -> bool {
    event.action.as_deref().is_some_and(|action| action.eq_ignore_ascii_case("Start"))
}

/// Checks a trace.
pub(crate) fn judge(inputs: &[Input<'_>]) -> Result<TraceResult, FileError> {
    let (started, mut survey) = (Instant::now(), Survey::new());
    let format = GeneralFormat::new(STEPS.map(|(name, _)| name), KNOWN);
    let stream = Stream::scan(format, inputs, |_, event| survey.add(&event))?;
    let names = survey.names()?;
    let syncs = survey.syncing().filter_map(|node| names.number(node)).collect();
    let mut run = Run::new(names.clone(), survey.at_once, &syncs);
    // The events that can be shown, and the number of those before them.
    let (mut latest, mut dropped, mut end) = (VecDeque::new(), 0, None);
    // The server that receives a message which nobody sends, and the sender for which each server waits from then on.
    let (mut unsent, mut awaited) = (None, BTreeMap::new());
    for (before, ordered) in stream.events().enumerate() {
        let Ordered { place, event, causality, .. } = ordered?;
        let read = Read::of(&event, &names);
        let read = read.map_err(|why| FileError::new(format!("{}: {why}", place.in_inputs(inputs))))?;
        // The rest is still read, since a damaged event anywhere is an error and may be the cause.
        if end.is_some() || causality == Causality::NeverSent {
            awaited.entry(read.node).or_insert(read.received.as_ref().map(|message| message.from));
        }
        if end.is_some() {
            continue;
        }
        unsent = (causality == Causality::NeverSent).then_some(read.node);
        match run.take(&read, causality) {
            Ok(()) => run.follower.explained(before, read.node),
            Err(why) => end = Some((place.in_inputs(inputs), before, why)),
        }
        if latest.len() > MOST {
            latest.pop_front();
            dropped += 1;
        }
        latest.push_back((event, read));
    }
    if let (Some((_, _, why)), Some(server)) = (&mut end, unsent.and_then(|at| ends_too_early(at, &awaited))) {
        let server = names.node(server);
        *why = Unexplained::undecided(format!(
            "the message is never sent, and server {server} has no further events; pass the whole files of all servers"
        ));
    }
    let show = |at: usize| {
        let (event, read) = &latest[at - dropped];
        (event.to_string(), scene(event, read), event.state.clone())
    };
    let is_at_start = end.is_some() && latest.back().is_some_and(|(_, read)| read.kind == Some(Step::Start));
    let mut followed = run.follower.finish(stream.count(), end, survey.missing(), show);
    followed.is_at_start = is_at_start;
    followed.found.seconds = started.elapsed().as_secs_f64();
    followed.skipped = stream.skipped();

    let unsynced = stream.nodes().filter(|node| names.number(node).is_some_and(|server| !syncs.contains(&server)));
    let unsynced: Vec<_> = unsynced.map(ToString::to_string).collect();
    if !unsynced.is_empty() {
        let servers = unsynced.join(", ");
        let clause = format!("writes are durable at once on servers that record no Sync ({servers})");
        followed.assumptions.push(("syncs", clause));
    }
    Ok(followed)
}

/// Returns the server without further events for which `receiver` waits, directly or through others. If they wait in a
/// cycle, no missing event can explain the message.
fn ends_too_early(receiver: usize, awaited: &BTreeMap<usize, Option<usize>>) -> Option<usize> {
    let chain = std::iter::successors(Some(receiver), |server| *awaited.get(server)?);
    chain.take(awaited.len() + 1).find(|server| !awaited.contains_key(server))
}

/// Returns an event as a diagram shows it.
fn scene(event: &Event, read: &Read) -> Scene {
    let sent = event.sent.iter().zip(&read.sent);
    let scene = sent.fold(Scene::at(read.node), |scene, (text, message)| scene.sends(message.to, in_words(text)));
    match event.received.as_ref().zip(read.received.as_ref()) {
        Some((text, message)) => scene.receives(message.from, in_words(text)),
        None => scene,
    }
}

impl Step {
    /// Returns the step that an event names.
    fn of(event: &Event) -> Result<Option<Self>, String> {
        let Some(action) = &event.action else { return Ok(None) };
        let step = STEPS.iter().find(|(name, _)| name == action).map(|&(_, step)| Some(step));
        step.ok_or_else(|| {
            format!("field `action`: `{action}` is unknown; use `Start`, `Write`, `Sync`, `Store` or `Gap`, or omit it")
        })
    }
}

impl Read {
    fn of(event: &Event, names: &Names) -> Result<Self, String> {
        Ok(Self {
            node: names.number(&event.node).ok_or("the node is unknown")?,
            kind: Step::of(event)?,
            received: event.received.as_ref().map(|message| Message::read(message, names)).transpose()?,
            variables: Variables::read(&event.state, names)?,
            sent: event.sent.iter().map(|message| Message::read(message, names)).collect::<Result<_, _>>()?,
        })
    }
}

/// The cluster, as far as the trace was followed.
struct Run {
    follower: Follower,
    nodes: Vec<Node>,
    digests: Digests,
}

/// Facts about a server that the model has no variables for.
struct Node {
    has_started: bool,
    /// Whether the trace records the server's writes, instead of the messages that it receives.
    has_stored: bool,
    /// The commit index that the server may have learned from leaders, if the trace lacks the messages that it
    /// receives.
    heard: u64,
    /// The last entry that it has sent as leader.
    sent: u64,
    disk: Disk,
}

impl Run {
    fn new(names: Names, at_once: bool, syncs: &BTreeSet<usize>) -> Self {
        let nodes = (0..names.len()).map(|i| Node {
            has_started: false,
            has_stored: false,
            heard: 0,
            sent: 0,
            disk: Disk::new(syncs.contains(&i)),
        });
        let nodes = nodes.collect();
        // A server that crashes before a sync returns to an earlier term, whose messages can still arrive.
        let follower = Follower::new(names, at_once);
        let follower = if syncs.is_empty() { follower } else { follower.keeping_messages() };
        Self { nodes, follower, digests: Digests::default() }
    }

    fn take(&mut self, read: &Read, causality: Causality) -> Result<(), Unexplained> {
        let before = self.follower.server(read.node).current_term;
        let result = self.explain(read, causality).map_err(|unexplained| {
            // A restart is compared with the disk, which is never forgotten.
            if read.kind == Some(Step::Start) && read.sent.is_empty() && read.received.is_none() {
                return unexplained;
            }
            let messages = read.sent.iter().chain(&read.received).filter(|message| message.has_term_of_sender());
            let own = read.variables.current_term.unwrap_or(before);
            self.follower.unless_forgotten(messages.map(|message| message.term).fold(own, u64::min), unexplained)
        });
        self.follower.forget_old_terms();
        result
    }

    fn explain(&mut self, read: &Read, causality: Causality) -> Result<(), Unexplained> {
        let is_sent = match causality {
            Causality::Holds => true,
            Causality::NeverSent => false,
            Causality::Unknown(limit) => return Err(Unexplained::undecided(limit)),
        };
        let i = read.node;
        self.nodes[i].disk.note_match(self.follower.state(), i);
        match read.kind {
            Some(Step::Start) => self.start(i, &read.variables)?,
            _ if !self.nodes[i].has_started => {
                return Err(Unexplained::undecided(
                    "the trace lacks the start of this server (`\"action\":\"Start\"`)",
                ));
            }
            Some(Step::Gap) => {
                return Err(Unexplained::undecided("the server has changed in a way that its recorder cannot follow"));
            }
            Some(Step::Write) => self.nodes[i].disk.write(self.follower.state(), i, read.variables.write),
            Some(Step::Sync) => self.sync(i, read.variables.write)?,
            Some(Step::Store) => {
                self.nodes[i].has_stored = true;
                self.store(i, &read.variables)?;
            }
            None => {}
        }
        if let Some(received) = &read.received {
            if !is_sent {
                return Err(Unexplained::new("message-sent", "no event sends this message"));
            }
            if received.to != i {
                let to = self.follower.id(received.to);
                return Err(Unexplained::new("message-addressed", format!("the message is for server {to}")));
            }
            self.receive(i, received, read)?;
        }
        self.reach(i, read)?;
        self.follower.note_committed(i);
        if !read.sent.is_empty() && self.nodes[i].has_stored {
            self.match_leader(i);
        }
        read.sent.iter().try_for_each(|message| self.send(i, message))?;
        self.agrees(i, &read.variables)?;
        if read.kind == Some(Step::Store) {
            self.nodes[i].disk.write(self.follower.state(), i, read.variables.write);
        }
        Ok(())
    }

    /// Starts a server from its disk. At its first start, the trace supplies that state.
    fn start(&mut self, i: usize, variables: &Variables) -> Result<(), Unexplained> {
        if self.nodes[i].has_started {
            let before = Arc::clone(&self.follower.state().servers[i]);
            let mut server = self.nodes[i].disk.recover(variables, &before);
            server.stop();
            // The server may have forgotten its commit index.
            let commit = variables.commit_index.unwrap_or(server.commit_index);
            server.commit_index = commit.min(before.commit_index).min(server.log.last_index());
            *self.follower.server_mut(i) = server;
            if let Some(voters) = variables.voters {
                self.follower.return_to(i, voters);
            }
            return Ok(());
        }
        if variables.log.is_none() && variables.last_log_index.unwrap_or(0) > 0 {
            return Err(Unexplained::undecided(
                "this server starts with entries, and the trace lacks their terms (`log`)",
            ));
        }
        let server = self.follower.server_mut(i);
        server.log = variables.log.clone().unwrap_or_default();
        server.current_term = variables.current_term.unwrap_or(0);
        server.voted_for = variables.voted_for.and_then(|Vote(vote)| vote);
        server.commit_index = variables.commit_index.unwrap_or(0);
        let voters = variables.voters.or(variables.latest_voters);
        let voters = voters.ok_or_else(|| Unexplained::undecided("the start of a server needs its `voters`"))?;
        self.follower.begin(i, voters)?;
        if let Some(term) = variables.current_term.filter(|term| *term > 0) {
            self.follower.begin_term(term);
        }
        self.nodes[i].has_started = true;
        self.nodes[i].disk.begin(&self.follower.state().servers[i]);
        Ok(())
    }

    /// A leader counts its own entries once they are synced.
    fn sync(&mut self, i: usize, number: Option<u64>) -> Result<(), Unexplained> {
        let durable = self.nodes[i].disk.sync(self.follower.state(), i, number);
        self.counts_itself(i, durable)
    }

    fn counts_itself(&mut self, i: usize, last: u64) -> Result<(), Unexplained> {
        let server = self.follower.server(i);
        let is_new = server.role == Role::Leader && server.match_index[i] < last;
        if is_new { self.follower.take(Action::CountMatch(i, i, last)) } else { Ok(()) }
    }

    /// Changes the server as the message asks, unless the event shows that the server ignores it.
    fn receive(&mut self, i: usize, message: &Message, read: &Read) -> Result<(), Unexplained> {
        let (server, from, term) = (self.follower.server(i), message.from, message.term);
        let is_current = term == server.current_term;
        match message.kind {
            Kind::RequestVoteResponse { granted: true } if is_current && server.role == Role::Candidate => {
                self.follower.take(Action::CountVote(i, from))
            }
            Kind::AppendEntriesResponse { success: true, matched } if is_current && server.role == Role::Leader => {
                self.follower.take(Action::CountMatch(i, from, matched))
            }
            Kind::AppendEntries { previous, entries, .. } => {
                self.accept(i, term, (previous.0, previous.0 + entries), read)
            }
            Kind::InstallSnapshot { last } => self.accept(i, term, (0, last.0), read),
            _ => Ok(()),
        }
    }

    fn accept(&mut self, i: usize, term: u64, (previous, last): (u64, u64), read: &Read) -> Result<(), Unexplained> {
        let mut answers = read.sent.iter().filter_map(|sent| match sent.kind {
            Kind::AppendEntriesResponse { success, .. } => Some(success),
            _ => None,
        });
        match answers.next_back() {
            Some(true) => self.follower.take(Action::Accept(i, term, previous, last)),
            Some(false) => Ok(()),
            None => {
                // The server answers later, or never. The log shows whether it has taken the entries.
                let before: State = self.follower.state().clone();
                let taken = self.follower.attempt(Action::Accept(i, term, previous, last)).is_ok();
                if taken && !read.variables.fits_log(self.follower.server(i)) {
                    self.follower.take_back(before);
                }
                let commit = self.follower.server(i).commit_index;
                if commit > 0 && read.variables.current_term == Some(term) {
                    // The server may acknowledge the entries that it knows to be committed. If the leader lacks them,
                    // that response is refused when it is sent.
                    self.follower.attempt(Action::Accept(i, term, commit, commit)).ok();
                }
                Ok(())
            }
        }
    }

    /// Takes the steps that lead to the state that the event shows.
    fn reach(&mut self, i: usize, read: &Read) -> Result<(), Unexplained> {
        let shown = &read.variables;
        self.votes(i, read)?;
        let sent: Vec<_> = self.sent_now(i, read).collect();
        let leads = shown.role == Some(Role::Leader) || sent.iter().any(|sent| sent.is_leaders() && !self.led(i, sent));
        let stands = shown.role == Some(Role::Candidate)
            || sent.iter().any(|sent| matches!(sent.kind, Kind::RequestVote { .. }));
        let term = sent.iter().map(|sent| sent.term).max();
        if let Some(term) = shown.current_term.max(term) {
            self.enter(i, term, stands || leads || shown.voted_for == Some(Vote(Some(i))))?;
        }
        if leads && self.follower.server(i).role != Role::Leader {
            if self.has_led(i, self.follower.server(i).current_term) {
                self.follower.forget_entries(i, self.nodes[i].sent);
                self.follower.take(Action::Resume(i))?;
                self.counts_itself(i, self.nodes[i].disk.last_index())?;
            } else {
                self.follower.take(Action::BecomeLeader(i))?;
                self.nodes[i].sent = 0;
            }
        }
        if shown.role == Some(Role::Follower) && self.follower.server(i).role != Role::Follower {
            self.follower.take(Action::StepDown(i))?;
        }
        if self.follower.server(i).role == Role::Leader {
            self.append(i, read)?;
        }
        let told = sent.iter().filter_map(|sent| match sent.kind {
            Kind::AppendEntries { commit, .. } => Some(commit),
            _ => None,
        });
        let commit = shown.commit_index.max(told.max()).unwrap_or(0);
        if let Some(voters) = shown.voters {
            // A new configuration may commit more entries. If it is not committed itself yet, it is applied after the
            // commit.
            self.follower.apply(i, voters).ok();
        }
        if commit > self.follower.server(i).commit_index {
            self.commit(i, commit, read.received.as_ref())?;
        }
        match shown.voters {
            Some(voters) => self.follower.apply(i, voters),
            None => Ok(()),
        }
    }

    /// Returns the messages that a server does not send late: those of its current term or a later one.
    fn sent_now<'a>(&self, i: usize, read: &'a Read) -> impl Iterator<Item = &'a Message> + use<'a> {
        let current = self.follower.server(i).current_term;
        read.sent.iter().filter(move |sent| sent.has_term_of_sender() && sent.term >= current)
    }

    /// Returns whether a server has led the term of a message.
    fn led(&self, i: usize, message: &Message) -> bool {
        self.has_led(i, message.term)
    }

    fn has_led(&self, i: usize, term: u64) -> bool {
        self.follower.state().terms.get(&term).is_some_and(|said| said.leaders.contains(i))
    }

    /// Follows a vote that the server shows in its state, or sends.
    fn votes(&mut self, i: usize, read: &Read) -> Result<(), Unexplained> {
        let shown = read.variables.voted_for.and_then(|Vote(vote)| vote).zip(read.variables.current_term);
        if let Some((candidate, term)) = shown.filter(|(candidate, _)| *candidate != i) {
            let server = self.follower.server(i);
            if (server.voted_for, server.current_term) != (Some(candidate), term) {
                self.follower.take(Action::Vote(i, candidate, term))?;
            }
        }
        let sent = read.sent.iter().filter(|sent| matches!(sent.kind, Kind::RequestVoteResponse { granted: true }));
        for vote in sent.filter(|vote| vote.to != i) {
            let said = self.follower.state().terms.get(&vote.term);
            let is_known = said.is_some_and(|said| said.votes[vote.to].contains(i));
            // A candidate that has left the term cannot use it.
            if !is_known && self.follower.server(vote.to).current_term <= vote.term {
                self.follower.take(Action::Vote(i, vote.to, vote.term))?;
            }
        }
        Ok(())
    }

    /// Advances a server's commit index.
    fn commit(&mut self, i: usize, index: u64, received: Option<&Message>) -> Result<(), Unexplained> {
        let server = self.follower.server(i);
        if server.role == Role::Leader {
            if !self.nodes[i].disk.has_syncs {
                self.counts_itself(i, server.log.last_index())?;
            }
            let advanced = self.follower.take(Action::AdvanceCommit(i, index));
            if advanced.is_err() && index <= self.nodes[i].heard {
                self.follower.set_commit(i, index);
                return Ok(());
            }
            return advanced;
        }
        let learnt = self.follower.take(Action::LearnCommit(i, index));
        let is_told = received.is_some_and(|message| message.commit >= index);
        if learnt.is_err() && is_told { self.follower.learn_commit(i, index) } else { learnt }
    }

    /// Moves a server to a later term, by an election timeout or because it has seen that term.
    fn enter(&mut self, i: usize, term: u64, stands: bool) -> Result<(), Unexplained> {
        if self.follower.server(i).current_term >= term {
            return Ok(());
        }
        if !stands {
            return self.follower.take(Action::SeeTerm(i, term));
        }
        self.follower.has_applied_all(i)?;
        self.follower.take(Action::Timeout(i, term))
    }

    /// Appends the entries that a leader shows or sends.
    fn append(&mut self, i: usize, read: &Read) -> Result<(), Unexplained> {
        let sent = self.sent_now(i, read).filter_map(|sent| match sent.kind {
            Kind::AppendEntries { previous, entries, .. } => Some(previous.0 + entries),
            _ => None,
        });
        let last = read.variables.last_log_index.max(sent.max()).unwrap_or(0);
        if let Some(next) = read.variables.latest_voters
            && next != self.follower.latest(i)
        {
            while self.follower.server(i).log.last_index() + 1 < last {
                self.follower.take(Action::Append(i))?;
            }
            self.follower.has_applied_all(i)?;
            self.follower.take(Action::ChangeConfiguration(i, next))?;
        }
        while self.follower.server(i).log.last_index() < last {
            self.follower.take(Action::Append(i))?;
        }
        Ok(())
    }

    /// Checks a message against the state of its sender. A message that is sent late must match the sender's state in
    /// the message's term, unless no server can use it any more.
    fn send(&mut self, i: usize, message: &Message) -> Result<(), Unexplained> {
        if !message.has_term_of_sender() {
            return Ok(());
        }
        if message.from != i {
            let from = self.follower.id(message.from);
            return Err(Unexplained::new("message-from", format!("the message says that it is from server {from}")));
        }
        let server = Arc::clone(&self.follower.state().servers[i]);
        let said = self.follower.state().terms.get(&message.term).cloned();
        let is_late = message.term < server.current_term;
        let disk = &self.nodes[i].disk;
        let follower = &mut self.follower;
        if !is_late {
            follower.expect_term("term", message.term, server.current_term);
        }
        follower.expect("commit_index", &message.commit.max(server.commit_index), &server.commit_index);
        if message.is_leaders() && disk.has_syncs && !disk.has_vote(message.term, i) {
            // After a crash, there could be another leader of this term.
            return Err(Unexplained::new("vote-synced", "the server leads before the disk has its vote for itself"));
        }
        match message.kind {
            Kind::RequestVote { last: (index, term) } => {
                let stood = said.and_then(|said| said.candidates[i]);
                let own = (server.log.last_term(), server.log.last_index());
                if let Some((last_term, last_index)) = stood.or((!is_late).then_some(own)) {
                    follower.expect("last_log_index", &index, &last_index);
                    follower.expect_term("last_log_term", term, last_term);
                }
            }
            Kind::RequestVoteResponse { granted: true }
                if disk.has_syncs && message.to != i && !disk.has_vote(message.term, message.to) =>
            {
                return Err(Unexplained::new("vote-synced", "the vote is sent before the disk has it"));
            }
            Kind::AppendEntries { previous: (index, term), entries, commit } => {
                let Some(said) = said.filter(|said| said.leaders.contains(i)) else {
                    return Err(Unexplained::new("is-leader", "this server has not led the term of the message"));
                };
                let last = said.log.last_index();
                follower.expect_term("prev_log_term", term, said.log.term(index));
                follower.expect("last entry", &(index + entries).max(last), &last);
                self.nodes[i].sent = self.nodes[i].sent.max(index + entries);
                if !is_late || said.commit_index > 0 {
                    follower.expect("leader_commit", &commit.max(said.commit_index), &said.commit_index);
                }
            }
            Kind::AppendEntriesResponse { success: true, matched } if message.to != i => {
                let leader = said.as_ref().map(|said| &said.log);
                if disk.has_syncs && !disk.has_matched(message.term, leader, matched) {
                    return Err(Unexplained::new(
                        "entries-synced",
                        "entries are acknowledged before the disk has them",
                    ));
                }
                return self.acknowledges(i, message.term, matched);
            }
            Kind::InstallSnapshot { last: (index, term) } => {
                follower.expect_term("last_included_term", term, server.log.term(index));
                follower.expect("last_included_index", &index.max(server.commit_index), &server.commit_index);
            }
            _ => {}
        }
        self.follower.compared()
    }

    /// A server may acknowledge the entries that it has from the leader, and those that it knows to be committed.
    fn acknowledges(&mut self, i: usize, term: u64, matched: u64) -> Result<(), Unexplained> {
        let state = self.follower.state();
        let known = state.terms.get(&term).map_or(0, |said| said.matched[i]);
        let Server { current_term, commit_index, .. } = *self.follower.server(i);
        // A crash can return a deposed leader to its term, as a follower. The model has forgotten the matches by then.
        let leads = |server: &Server| server.current_term == term && server.role == Role::Leader;
        let is_led = state.terms.get(&term).is_some_and(|said| said.leaders.iter().any(|j| leads(&state.servers[j])));
        if term < current_term && !is_led {
            return Ok(());
        }
        if matched > known && matched <= commit_index {
            return self.follower.take(Action::Accept(i, term, matched, matched));
        }
        self.follower.expect("match_index", &matched.max(known), &known);
        self.follower.compared()
    }

    /// Compares the event's variables with the model.
    fn agrees(&mut self, i: usize, shown: &Variables) -> Result<(), Unexplained> {
        shown.compare(&mut self.follower, i);
        self.follower.compared()?;
        let Some(applied) = shown.last_applied else { return Ok(()) };
        let commit = self.follower.server(i).commit_index;
        if applied > commit {
            let why = format!("entry {applied} is applied, and the server knows only {commit} to be committed");
            return Err(Unexplained::new("applied-committed", why));
        }
        let Some(digest) = &shown.digest else { return Ok(()) };
        let (first, other) = self.digests.first(applied, digest, i)?;
        if first == digest {
            return Ok(());
        }
        let why = format!(
            "after entry {applied}, the state machine is {digest}, and at server {} it was {first}",
            self.follower.id(*other)
        );
        Err(Unexplained::new("state-machine-safety", why))
    }
}

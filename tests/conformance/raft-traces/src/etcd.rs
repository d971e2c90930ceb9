//! Traces of etcd's raft library, which it writes if built with the tag `with_tla`: see `tla/README.md` in its
//! repository. Each line has an `event`; what the logger adds is ignored.
//!
//! An event is a point in the library's code and not a whole step, so some lines show the state before their effect
//! (`Replicate`, `ChangeConf`, `ApplyConfChange` and everything that is received), and others the state after it. A
//! message has the number of its entries, and the entries are those of its sender.

use crate::follower::{Follower, Unexplained};
use crate::names::Names;
use proofmark_conform::outside::{FileError, Followed, Place, Source, in_causal_order};
use proofmark_model_raft_rules::{Action, Configuration, Role, Server};
use proofmark_vocabulary::{BitSet, Scene, Value};
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::fmt;

/// A line of the log.
#[derive(Debug, Deserialize)]
struct Logged {
    event: Event,
}

#[derive(Clone, Debug, Deserialize)]
struct Event {
    name: String,
    #[serde(rename = "nid")]
    node: String,
    state: HardState,
    role: String,
    /// Index of the last entry.
    log: u64,
    /// The voters and, in a joint configuration, the old ones.
    conf: [Vec<String>; 2],
    msg: Option<Message>,
    #[serde(default)]
    prop: Properties,
}

#[derive(Clone, Debug, Deserialize)]
struct HardState {
    term: u64,
    vote: String,
    commit: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize)]
struct Message {
    #[serde(rename = "type")]
    kind: String,
    term: u64,
    from: String,
    to: String,
    /// Number of entries; of a snapshot, its index.
    entries: u64,
    #[serde(rename = "logTerm")]
    log_term: u64,
    index: u64,
    commit: u64,
    reject: bool,
}

#[derive(Clone, Debug, Default, Deserialize)]
struct Properties {
    cc: Option<ConfigurationChange>,
}

#[derive(Clone, Debug, Deserialize)]
struct ConfigurationChange {
    #[serde(default)]
    changes: Vec<Change>,
    #[serde(default)]
    newconf: Vec<String>,
}

#[derive(Clone, Debug, Deserialize)]
struct Change {
    #[serde(rename = "nid")]
    node: String,
    action: String,
}

impl Event {
    fn receives(&self) -> Option<&Message> {
        self.msg.as_ref().filter(|_| self.name.starts_with("Receive"))
    }

    fn sends(&self) -> Option<&Message> {
        self.msg.as_ref().filter(|_| self.name.starts_with("Send"))
    }

    /// Returns all servers that the event names.
    fn named(&self) -> impl Iterator<Item = &String> {
        let messages = self.msg.iter().flat_map(|message| [&message.from, &message.to]);
        let members = self.prop.cc.iter().flat_map(|cc| {
            let changed = cc.changes.iter().map(|change| &change.node);
            cc.newconf.iter().chain(changed)
        });
        self.conf.iter().flatten().chain([&self.node]).chain(messages).chain(members)
    }
}

impl Event {
    /// Returns the event as a diagram shows it.
    fn scene(&self, numbers: &BTreeMap<String, usize>) -> Scene {
        let scene = Scene::at(numbers[&self.node]);
        let message = |message: &Message| (numbers[&message.from], numbers[&message.to], message.to_string());
        match (self.sends().map(message), self.receives().map(message)) {
            (Some((_, to, text)), _) => scene.sends(to, text),
            (_, Some((from, _, text))) => scene.receives(from, text),
            _ => scene,
        }
    }

    /// Returns the variables that the event has, by the names of the model.
    fn variables(&self) -> BTreeMap<String, Value> {
        let HardState { term, vote, commit } = &self.state;
        let number = |number: u64| Value::from(number as usize);
        let all = [
            ("role", role_of(&self.role).into()),
            ("current_term", number(*term)),
            ("voted_for", vote.as_str().into()),
            ("commit_index", number(*commit)),
            ("last_log_index", number(self.log)),
        ];
        all.into_iter().map(|(name, value)| (name.to_owned(), value)).collect()
    }
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Message { kind, term, index, log_term, entries, reject, .. } = self;
        write!(f, "{kind} of term {term}, index {index}, log term {log_term}, {entries} entries")?;
        if *reject { write!(f, ", reject") } else { Ok(()) }
    }
}

/// The event as a reader of the trace knows it.
impl fmt::Display for Event {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let HardState { term, vote, commit } = &self.state;
        write!(f, "{} at server {}", self.name, self.node)?;
        if let Some(message) = &self.msg {
            write!(f, ", from {} to {}: {message}", message.from, message.to)?;
        }
        write!(f, "; {} in term {term}, vote {vote}, commit {commit}, last index {}", self.role, self.log)
    }
}

/// Returns whether a text has events of this format.
pub(crate) fn recognises(text: &str) -> bool {
    let events = text.lines().filter(|line| line.contains("\"event\""));
    events.take(1).any(|line| serde_json::from_str::<Logged>(line).is_ok())
}

/// Checks a trace.
pub(crate) fn judge(sources: &[Source<'_>]) -> Result<Followed, FileError> {
    let mut events = Vec::new();
    for (file, source) in sources.iter().enumerate() {
        let lines: Vec<(usize, Logged)> = source.read(|line| line.contains("\"event\""))?;
        events.extend(lines.into_iter().map(|(line, logged)| (Place { file, line }, logged.event)));
    }
    let names: BTreeSet<_> = events.iter().flat_map(|(_, event)| event.named()).cloned().collect();
    // Numbers in their order.
    let mut names: Vec<_> = names.into_iter().collect();
    names.sort_by_key(|name| (name.len(), name.clone()));
    if names.len() > BitSet::<1>::CAPACITY {
        return Err(FileError::new(format!(
            "the trace has {} servers; the limit is {}",
            names.len(),
            BitSet::<1>::CAPACITY
        )));
    }
    let numbers: BTreeMap<_, _> = names.iter().cloned().zip(0..).collect();
    let events = in_causal_order(
        events,
        |(_, event)| numbers[&event.node],
        |(_, event)| event.sends().cloned().into_iter().collect(),
        |(_, event)| event.receives().cloned(),
    );
    let mut run = Run {
        nodes: names.iter().map(|_| Node::default()).collect(),
        follower: Follower::new(Names::of_nodes(names.into_iter().map(Value::Text)), false),
        numbers,
        sent: HashSet::new(),
    };
    let end = events.iter().enumerate().find_map(|(before, (place, event))| {
        let why = run.take(event).err();
        if why.is_none() {
            run.follower.explained(before, run.numbers[&event.node]);
        }
        Some((place.of(sources), before, why?))
    });
    // These follow from the messages.
    let missing = vec!["votes".to_owned(), "match_index".to_owned()];
    let numbers = run.numbers;
    let show = |at: usize| {
        let (_, event) = &events[at];
        (event.to_string(), event.scene(&numbers), event.variables())
    };
    Ok(run.follower.finish(events.len(), end, missing, show))
}

/// The cluster, as far as the trace was followed.
struct Run {
    follower: Follower,
    nodes: Vec<Node>,
    numbers: BTreeMap<String, usize>,
    /// The messages that were sent.
    sent: HashSet<Message>,
}

/// The progress of the library at a server, for which the model has no variables.
#[derive(Default)]
struct Node {
    stage: Stage,
    /// The request that it handles.
    handles: Option<Message>,
    /// The index of its answer, and whether it refuses.
    answer: Option<(u64, bool)>,
    /// Whether it has just replaced its log by a snapshot.
    has_restored: bool,
    /// Whether it asks for pre-votes. The model has no such role.
    is_pre_candidate: bool,
    /// Entries that it is about to append.
    appends: Vec<Option<Configuration>>,
    /// The state on its disk.
    durable: Server,
}

/// The stages in which the library starts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Stage {
    #[default]
    Unknown,
    /// It has read its log, and not its term and vote.
    Starting,
    /// It appends the initial members, of which it has applied so many.
    Bootstrapping(usize),
    Running,
}

impl Run {
    fn take(&mut self, event: &Event) -> Result<(), Unexplained> {
        let i = self.numbers[&event.node];
        if let Some(message) = event.receives()
            && !self.sent.contains(message)
        {
            let why = format!("no event of server {} sends this message", message.from);
            return Err(Unexplained::new("message-sent", why));
        }
        self.sent.extend(event.sends().cloned());
        match (event.name.as_str(), self.nodes[i].stage) {
            ("InitState", _) => return self.start(i, event),
            (_, Stage::Unknown) => {
                return Err(Unexplained::undecided("the trace lacks the start of this server (`InitState`)"));
            }
            ("ApplyConfChange", Stage::Starting) => return self.recover_configuration(i, event),
            ("BecomeFollower", Stage::Starting) => return self.recover(i, event),
            ("BecomeFollower", Stage::Running) if self.is_bootstrap(i, event) => {
                self.nodes[i].stage = Stage::Bootstrapping(0);
                self.follower.server_mut(i).current_term = 1;
                return self.agrees(i, event);
            }
            ("ApplyConfChange", Stage::Bootstrapping(applied)) => return self.bootstrap(i, applied, event),
            (_, Stage::Bootstrapping(applied)) => {
                if applied as u64 != self.follower.server(i).log.last_index() {
                    return Err(Unexplained::new("configuration", "not all initial members were applied"));
                }
                self.nodes[i].stage = Stage::Running;
            }
            _ => {}
        }
        self.handle(i, event)
    }
}

impl Run {
    /// The library has read its log; its term and its vote follow later. What was not synced is lost.
    fn start(&mut self, i: usize, event: &Event) -> Result<(), Unexplained> {
        if self.nodes[i].stage == Stage::Unknown && event.log > 0 {
            return Err(Unexplained::undecided("this server starts with a log, whose entries the trace does not have"));
        }
        let durable = self.nodes[i].durable.clone();
        self.nodes[i] = Node { stage: Stage::Starting, durable: durable.clone(), ..Node::default() };
        *self.follower.server_mut(i) = durable;
        self.has_read_log(i, event)
    }

    fn recover_configuration(&mut self, i: usize, event: &Event) -> Result<(), Unexplained> {
        self.has_read_log(i, event)?;
        let voters = self.new_configuration(event);
        let server = self.follower.server(i);
        let known = server.log.configurations().iter().filter(|(index, _)| *index <= server.commit_index);
        let known = known.rev().find(|(_, known)| known.voters == voters).map(|(index, _)| *index);
        let index = known.or(voters.is_empty().then_some(0)).ok_or_else(|| no_configuration(event))?;
        self.follower.server_mut(i).configuration = index;
        Ok(())
    }

    fn has_read_log(&mut self, i: usize, event: &Event) -> Result<(), Unexplained> {
        let server = self.follower.server(i).clone();
        self.follower.compare("current_term", &event.state.term, &0);
        self.follower.compare("voted_for", &event.state.vote.as_str(), &"0");
        self.follower.compare("log", &event.log, &server.log.last_index());
        // It is the index of the snapshot.
        self.follower.compare("commit_index", &event.state.commit.max(server.commit_index), &server.commit_index);
        self.follower.compared()
    }

    fn recover(&mut self, i: usize, event: &Event) -> Result<(), Unexplained> {
        self.nodes[i].stage = Stage::Running;
        self.agrees(i, event)
    }

    /// Whether the library begins a cluster: it makes up a term in which the initial members were appended.
    fn is_bootstrap(&self, i: usize, event: &Event) -> bool {
        let server = self.follower.server(i);
        let is_new = server.current_term == 0 && server.log.last_index() == 0;
        is_new && event.state.term == 1 && self.nodes[i].handles.is_none()
    }

    fn bootstrap(&mut self, i: usize, applied: usize, event: &Event) -> Result<(), Unexplained> {
        let server = self.follower.server_mut(i);
        if applied == 0 {
            server.log.append(1, event.log);
            server.commit_index = event.log;
        }
        self.agrees(i, event)?;
        let index = applied as u64 + 1;
        let next = Configuration::of(self.new_configuration(event));
        self.follower.server_mut(i).log.configure(index, next);
        self.follower.take(Action::ApplyConfiguration(i, index))?;
        self.nodes[i].stage = Stage::Bootstrapping(applied + 1);
        self.nodes[i].durable = self.follower.server(i).clone();
        Ok(())
    }

    fn handle(&mut self, i: usize, event: &Event) -> Result<(), Unexplained> {
        let name = event.name.as_str();
        if name != "BecomeFollower" {
            self.answer(i)?;
        }
        if !matches!(name, "Replicate" | "ChangeConf") {
            self.append(i, event)?;
        }
        match name {
            "BecomeFollower" => self.become_follower(i, event)?,
            "BecomeCandidate" => self.follower.take(Action::Timeout(i, self.follower.server(i).current_term + 1))?,
            "BecomeLeader" => self.follower.take(Action::BecomeLeader(i))?,
            "Commit" => self.commit(i)?,
            _ => {}
        }
        self.agrees(i, event)?;
        self.nodes[i].is_pre_candidate = event.role == "StatePreCandidate";
        match (name, &event.msg) {
            ("Replicate", _) => self.nodes[i].appends.push(None),
            ("ChangeConf", _) => {
                let next = self.changed(i, event)?;
                self.nodes[i].appends.push(Some(next));
            }
            ("ApplyConfChange", _) => self.apply_configuration(i, event)?,
            ("Ready", _) => self.nodes[i].durable = self.follower.server(i).clone(),
            (_, Some(message)) if event.receives().is_some() => self.receive(i, message)?,
            (_, Some(message)) if event.sends().is_some() => self.send(i, message)?,
            ("BecomeFollower" | "BecomeCandidate" | "BecomeLeader" | "Commit" | "ReduceNextIndex", _) => {}
            _ => return Err(Unexplained::undecided(format!("unknown event `{name}`"))),
        }
        Ok(())
    }

    /// Compares what the event shows with the model.
    fn agrees(&mut self, i: usize, event: &Event) -> Result<(), Unexplained> {
        let server = self.follower.server(i);
        let (term, commit, last) = (server.current_term, server.commit_index, server.log.last_index());
        let (role, vote) = (server.role, server.voted_for.map_or_else(|| "0".to_owned(), |j| self.id(j)));
        let in_force = self.follower.model().in_force(server);
        let names = |voters: BitSet| voters.iter().map(|j| self.id(j)).collect::<Vec<_>>().join(" ");
        let in_force = [names(in_force.voters), names(in_force.outgoing)];
        let follower = &mut self.follower;
        follower.compare("current_term", &event.state.term, &term);
        follower.compare("voted_for", &event.state.vote, &vote);
        follower.compare("commit_index", &event.state.commit, &commit);
        follower.compare("role", &role_of(&event.role), &role.name());
        follower.compare("log", &event.log, &last);
        for (found, in_force) in event.conf.iter().zip(&in_force) {
            follower.compare("configuration", &found.join(" "), in_force);
        }
        follower.compared()
    }

    fn id(&self, i: usize) -> String {
        self.follower.id(i)
    }

    fn become_follower(&mut self, i: usize, event: &Event) -> Result<(), Unexplained> {
        let (server, term) = (self.follower.server(i), event.state.term);
        if term > server.current_term {
            let seen = self.nodes[i].handles.as_ref().map(|message| message.term);
            if seen != Some(term) {
                return Err(Unexplained::new("current_term", format!("no message of term {term} has arrived")));
            }
            return self.follower.take(Action::SeeTerm(i, term));
        }
        match server.role {
            Role::Follower if self.nodes[i].is_pre_candidate => Ok(()),
            Role::Follower => Err(Unexplained::new("current_term", format!("it follows in term {term} already"))),
            _ => self.follower.take(Action::StepDown(i)),
        }
    }

    /// The server handles the request that it has received, unless that is of an earlier term.
    fn answer(&mut self, i: usize) -> Result<(), Unexplained> {
        let Some(message) = self.nodes[i].handles.take() else { return Ok(()) };
        let server = self.follower.server(i);
        let (term, commit) = (server.current_term, server.commit_index);
        if message.term != term {
            return Ok(());
        }
        let (previous, last) = match message.kind.as_str() {
            "MsgHeartbeat" => return self.learn_commit(i, message.commit),
            "MsgApp" => (message.index, message.index + message.entries),
            "MsgSnap" => (0, message.entries),
            _ => return Ok(()),
        };
        // What is committed is not looked at again.
        let is_known = if message.kind == "MsgSnap" { last <= commit } else { previous < commit };
        if is_known {
            self.nodes[i].answer = Some((commit, false));
            return self.follower.take(Action::Accept(i, term, commit, commit));
        }
        if self.follower.attempt(Action::Accept(i, term, previous, last)) == Err("previous-matches") {
            self.nodes[i].answer = Some((message.index, true));
            return Ok(());
        }
        self.follower.take(Action::Accept(i, term, previous, last))?;
        self.nodes[i].answer = Some((last, false));
        self.nodes[i].has_restored = message.kind == "MsgSnap";
        self.learn_commit(i, if message.kind == "MsgSnap" { last } else { message.commit.min(last) })
    }

    fn learn_commit(&mut self, i: usize, commit: u64) -> Result<(), Unexplained> {
        let is_new = commit > self.follower.server(i).commit_index;
        if is_new { self.follower.take(Action::LearnCommit(i, commit)) } else { Ok(()) }
    }

    /// The leader appends what it has announced. It drops a change of members if too much is not committed yet.
    fn append(&mut self, i: usize, event: &Event) -> Result<(), Unexplained> {
        let entries = std::mem::take(&mut self.nodes[i].appends);
        if entries.iter().all(Option::is_some) && event.log == self.follower.server(i).log.last_index() {
            return Ok(());
        }
        let action =
            |entry: Option<Configuration>| entry.map_or(Action::Append(i), |next| Action::ChangeConfiguration(i, next));
        entries.into_iter().try_for_each(|entry| self.follower.take(action(entry)))
    }

    /// The leader commits all that it may.
    fn commit(&mut self, i: usize) -> Result<(), Unexplained> {
        let server = self.follower.server(i);
        let in_force = self.follower.model().in_force(server);
        let has = |index: u64| (0..self.nodes.len()).filter(|&j| server.match_index[j] >= index).collect();
        let stored = server.match_index.iter().copied().filter(|&index| in_force.is_quorum(&has(index))).max();
        match stored.filter(|&index| index > server.commit_index && server.log.term(index) == server.current_term) {
            Some(index) => self.follower.take(Action::AdvanceCommit(i, index)),
            None => Ok(()),
        }
    }

    fn receive(&mut self, i: usize, message: &Message) -> Result<(), Unexplained> {
        let (server, from) = (self.follower.server(i), self.numbers[&message.from]);
        let counts = message.term == server.current_term && !message.reject;
        let action = match (message.kind.as_str(), server.role) {
            ("MsgAppResp", Role::Leader) if counts => Some(Action::CountMatch(i, from, message.index)),
            ("MsgVoteResp", Role::Candidate) if counts => Some(Action::CountVote(i, from)),
            _ => None,
        };
        self.nodes[i].handles = Some(message.clone());
        action.map_or(Ok(()), |action| self.follower.take(action))
    }

    /// Checks what a message says of its sender.
    fn send(&mut self, i: usize, message: &Message) -> Result<(), Unexplained> {
        let (server, to) = (self.follower.server(i).clone(), self.numbers[&message.to]);
        let Message { term, index, log_term, commit, entries, reject, .. } = *message;
        let follower = &mut self.follower;
        follower.expect("term", &term, &server.current_term);
        match message.kind.as_str() {
            "MsgVote" => {
                follower.expect("index", &index, &server.log.last_index());
                follower.expect("log term", &log_term, &server.log.last_term());
            }
            "MsgApp" => {
                follower.expect("log term", &log_term, &server.log.term(index));
                let last = server.log.last_index();
                follower.expect("last entry", &(index + entries).max(last), &last);
                follower.expect("commit index", &commit, &server.commit_index);
            }
            "MsgHeartbeat" | "MsgSnap" => {
                let told = if message.kind == "MsgSnap" { entries } else { commit };
                let known = server.commit_index;
                follower.expect("commit index", &told.max(known), &known);
            }
            "MsgAppResp" if i == to => follower.expect("index", &index, &server.log.last_index()),
            "MsgAppResp" => {
                let (expected, refuses) = self.nodes[i].answer.take().unwrap_or_default();
                follower.expect("index", &index, &expected);
                follower.expect("reject", &reject, &refuses);
            }
            "MsgVoteResp" if i != to && !reject => follower.take(Action::Vote(i, to, term))?,
            _ => {}
        }
        follower.compared()
    }

    /// The configuration after a change of members.
    fn changed(&self, i: usize, event: &Event) -> Result<Configuration, Unexplained> {
        let changes = event.prop.cc.as_ref().map_or(&[][..], |cc| &cc.changes);
        let [change] = changes else {
            return Err(Unexplained::undecided("joint configurations of etcd cannot be followed yet"));
        };
        let (voters, j) = (self.follower.model().in_force(self.follower.server(i)).voters, self.numbers[&change.node]);
        Ok(Configuration::of(if change.action == "AddNewServer" { voters.with(j) } else { voters.without(j) }))
    }

    fn new_configuration(&self, event: &Event) -> BitSet {
        let voters = event.prop.cc.iter().flat_map(|cc| &cc.newconf);
        voters.map(|name| self.numbers[name]).collect()
    }

    /// The server acts by the next configuration in its log or, after a snapshot, by the latest. After a start, programs
    /// apply again what is in force already.
    fn apply_configuration(&mut self, i: usize, event: &Event) -> Result<(), Unexplained> {
        let (server, voters) = (self.follower.server(i), self.new_configuration(event));
        let mut new = server
            .log
            .configurations()
            .iter()
            .filter(|(index, next)| *index > server.configuration && next.voters == voters);
        let next = if self.nodes[i].has_restored { new.next_back() } else { new.next() };
        let Some(&(index, _)) = next else {
            let is_in_force = self.follower.model().in_force(server).voters == voters;
            return if is_in_force { Ok(()) } else { Err(no_configuration(event)) };
        };
        self.nodes[i].has_restored = false;
        self.follower.take(Action::ApplyConfiguration(i, index))
    }
}

fn no_configuration(event: &Event) -> Unexplained {
    let new = event.prop.cc.as_ref().map_or_else(String::new, |cc| cc.newconf.join(" "));
    Unexplained::new("configuration", format!("the log has no such configuration: {new}"))
}

fn role_of(name: &str) -> &str {
    match name {
        "StateLeader" => "leader",
        "StateCandidate" => "candidate",
        // A pre-candidate has not changed anything yet.
        "StateFollower" | "StatePreCandidate" => "follower",
        other => other,
    }
}

//! The lines of a trace: `TracingEvent` of the library's `state_trace.go`, in the field `event`.

use proofmark_conform::external_trace::{Format, Line, Wrong, json_object, parse_line};
use proofmark_model_raft_rules::Role;
use serde::Deserialize;
use serde::de::{Deserializer, Error, Unexpected, Visitor};
use std::cell::OnceCell;
use std::collections::HashMap;
use std::fmt;

/// The format of the lines.
#[derive(Default)]
pub(super) struct EtcdFormat<'a> {
    /// For each snapshot that no event provides, the one to wait for instead. It is known only after the first pass.
    pub(super) substitutes: Option<&'a OnceCell<HashMap<Dependency, Dependency>>>,
}

/// An event, with the state of its server at that point of the library's code.
#[derive(Clone, Debug, Deserialize)]
pub(super) struct Event {
    pub(super) name: Name,
    #[serde(rename = "nid")]
    pub(super) node: Id,
    pub(super) state: HardState,
    pub(super) role: StateType,
    #[serde(rename = "log", deserialize_with = "number")]
    pub(super) last_index: u64,
    /// The voters and, in a joint configuration, the outgoing ones.
    pub(super) conf: [Vec<Id>; 2],
    #[serde(rename = "msg")]
    pub(super) message: Option<Message>,
    #[serde(default)]
    prop: Properties,
    #[serde(skip)]
    provides: Option<Dependency>,
    #[serde(skip)]
    awaits: Option<Dependency>,
}

/// The points at which the library traces.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub(super) enum Name {
    InitState,
    BecomeCandidate,
    BecomeFollower,
    BecomeLeader,
    Commit,
    Replicate,
    ChangeConf,
    ApplyConfChange,
    Ready,
    SendAppendEntriesRequest,
    SendAppendEntriesResponse,
    SendRequestVoteRequest,
    SendRequestVoteResponse,
    ReceiveAppendEntriesRequest,
    ReceiveAppendEntriesResponse,
    ReceiveRequestVoteRequest,
    ReceiveRequestVoteResponse,
}

/// The ID of a server, which the trace has as a decimal string.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Id(u64);

#[derive(Clone, Copy, Debug, Deserialize)]
pub(super) struct HardState {
    #[serde(deserialize_with = "number")]
    pub(super) term: u64,
    pub(super) vote: Id,
    #[serde(deserialize_with = "number")]
    pub(super) commit: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub(super) enum StateType {
    #[serde(rename = "StateFollower")]
    Follower,
    #[serde(rename = "StatePreCandidate")]
    PreCandidate,
    #[serde(rename = "StateCandidate")]
    Candidate,
    #[serde(rename = "StateLeader")]
    Leader,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize)]
pub(super) struct Message {
    #[serde(rename = "type")]
    pub(super) kind: Kind,
    #[serde(deserialize_with = "number")]
    pub(super) term: u64,
    pub(super) from: Id,
    pub(super) to: Id,
    /// Number of entries, or the index of a snapshot.
    #[serde(deserialize_with = "number")]
    pub(super) entries: u64,
    #[serde(rename = "logTerm", deserialize_with = "number")]
    pub(super) log_term: u64,
    #[serde(deserialize_with = "number")]
    pub(super) index: u64,
    #[serde(deserialize_with = "number")]
    pub(super) commit: u64,
    pub(super) reject: bool,
    #[serde(rename = "rejectHint", deserialize_with = "number")]
    pub(super) reject_hint: u64,
}

/// The types of message that the library traces, without their prefix `Msg`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize)]
pub(super) enum Kind {
    #[serde(rename = "MsgApp")]
    App,
    #[serde(rename = "MsgAppResp")]
    AppResp,
    #[serde(rename = "MsgHeartbeat")]
    Heartbeat,
    #[serde(rename = "MsgHeartbeatResp")]
    HeartbeatResp,
    #[serde(rename = "MsgSnap")]
    Snap,
    #[serde(rename = "MsgVote")]
    Vote,
    #[serde(rename = "MsgVoteResp")]
    VoteResp,
}

#[derive(Clone, Debug, Default, Deserialize)]
struct Properties {
    #[serde(default)]
    cc: ConfChange,
}

#[derive(Clone, Debug, Default, Deserialize)]
struct ConfChange {
    #[serde(default)]
    changes: Vec<Change>,
    #[serde(default)]
    newconf: Vec<Id>,
}

/// A proposed change of one server.
#[derive(Clone, Copy, Debug, Deserialize)]
pub(super) struct Change {
    #[serde(rename = "nid")]
    pub(super) node: Id,
    pub(super) action: ChangeAction,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub(super) enum ChangeAction {
    AddNewServer,
    RemoveServer,
    AddLearner,
}

/// A fact that one event establishes and that an event of another server must wait for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Dependency {
    Message(Message),
    /// A leader can send a snapshot at this index. Applications replace the library's snapshot by a later one, as
    /// etcd's server does, so a snapshot that is received need not equal one that was sent.
    Snapshot {
        leader: Id,
        term: u64,
        index: u64,
    },
}

#[derive(Deserialize)]
struct Logged {
    event: Event,
}

impl Format for EtcdFormat<'_> {
    type Event = Event;
    type Node = Id;
    type Message = Dependency;

    const EXPECTED: &'static str =
        "expected lines of JSON whose field `event` is a `TracingEvent` of etcd's raft library";

    fn read(&self, line: &str) -> Result<Line<Event>, Wrong> {
        let mut event = match parse_line::<Logged>(line) {
            Ok(logged) => logged.event,
            // `trace --shrink` writes this before the events.
            Err(_) if line.starts_with("{\"trace\":3,") => return Ok(Line::Header),
            Err(wrong) => {
                let fields = json_object(line, &["nid"])?.unwrap_or_default();
                // Even if one name is misspelt, an event has most of its fields.
                let is_event = |value: &serde_json::Value| {
                    ["name", "nid", "state", "role", "log", "conf"].iter().filter_map(|name| value.get(name)).count()
                        > 3
                };
                let is_damaged = fields.values().any(is_event) || is_event(&fields.into());
                return if is_damaged { Err(wrong) } else { Ok(Line::Other) };
            }
        };
        if let Some(problem) = event.problem() {
            return Err(Wrong::new("this line of the trace cannot be read", problem, 0..line.len()));
        }
        event.provides = event.sent().map(Message::dependency).or_else(|| {
            let (leader, HardState { term, commit: index, .. }) = (event.node, event.state);
            let is_leaders = (event.name, event.role) == (Name::Ready, StateType::Leader);
            is_leaders.then_some(Dependency::Snapshot { leader, term, index })
        });
        let substitute = |awaited| *self.substitutes.and_then(|all| all.get()?.get(&awaited)).unwrap_or(&awaited);
        event.awaits = event.received().map(Message::dependency).map(substitute);
        Ok(Line::Event(event))
    }

    fn node(event: &Event) -> &Id {
        &event.node
    }

    fn sent(event: &Event) -> &[Dependency] {
        event.provides.as_slice()
    }

    fn received(event: &Event) -> Option<&Dependency> {
        event.awaits.as_ref()
    }
}

impl Event {
    pub(super) fn sent(&self) -> Option<Message> {
        self.message.filter(|message| message.kind.events().0 == self.name)
    }

    pub(super) fn received(&self) -> Option<Message> {
        self.message.filter(|message| message.kind.events().1 == self.name)
    }

    /// Returns the changes that a `ChangeConf` proposes. The library ignores those of node 0.
    pub(super) fn changes(&self) -> impl Iterator<Item = &Change> {
        self.prop.cc.changes.iter().filter(|change| change.node != Id::NONE)
    }

    /// Returns the voters after an `ApplyConfChange`. The outgoing ones show only in the server's next event.
    pub(super) fn new_voters(&self) -> &[Id] {
        &self.prop.cc.newconf
    }

    /// Returns all servers that the event names.
    pub(super) fn servers(&self) -> impl Iterator<Item = Id> {
        let ends = self.message.iter().flat_map(|message| [message.from, message.to]);
        let members = self.conf.iter().flatten().chain(self.new_voters()).copied();
        let changed = self.changes().map(|change| change.node);
        let vote = Some(self.state.vote).filter(|&vote| vote != Id::NONE);
        members.chain([self.node]).chain(ends).chain(changed).chain(vote)
    }

    /// Returns the reason why the library cannot have written this event, if its fields contradict each other.
    fn problem(&self) -> Option<String> {
        let name = self.name;
        let has_message = Kind::ALL.iter().any(|kind| <[Name; 2]>::from(kind.events()).contains(&name));
        let own_end = self.sent().map(|message| message.from).or(self.received().map(|message| message.to));
        match (self.message, own_end) {
            (None, _) if has_message => Some(format!("the event `{name:?}` lacks its field `msg`")),
            (Some(message), None) => Some(format!("the event `{name:?}` cannot have a `Msg{:?}`", message.kind)),
            (_, Some(end)) if end != self.node => Some(format!("the message is that of server {end}, not of `nid`")),
            _ => None,
        }
    }
}

impl Id {
    /// The vote of a server that has not voted.
    pub(super) const NONE: Self = Self(0);
}

impl StateType {
    /// Returns the role in the model. A pre-candidate has changed nothing yet, so it is a follower.
    pub(super) const fn role(self) -> Role {
        match self {
            Self::Follower | Self::PreCandidate => Role::Follower,
            Self::Candidate => Role::Candidate,
            Self::Leader => Role::Leader,
        }
    }
}

impl Message {
    /// Returns whether its sender must have synced its disk first: it grants a vote or acknowledges entries.
    pub(super) fn is_promise(&self) -> bool {
        !self.reject && (self.kind == Kind::VoteResp || self.kind == Kind::AppResp && self.index > 0)
    }

    /// Returns the numbers that the library leaves at 0 in a message of this kind, with their names.
    pub(super) fn unused_fields(&self) -> impl Iterator<Item = (&'static str, u64)> {
        let (kind, is_hint) = (self.kind, self.kind == Kind::AppResp && self.reject);
        let fields = [
            ("index", self.index, matches!(kind, Kind::App | Kind::AppResp | Kind::Vote)),
            ("log term", self.log_term, is_hint || matches!(kind, Kind::App | Kind::Vote)),
            ("number of entries", self.entries, matches!(kind, Kind::App | Kind::Snap)),
            ("commit index", self.commit, matches!(kind, Kind::App | Kind::Heartbeat)),
            ("hint", self.reject_hint, is_hint),
        ];
        fields.into_iter().filter(|(.., is_used)| !is_used).map(|(name, value, _)| (name, value))
    }

    pub(super) fn dependency(self) -> Dependency {
        match self.kind {
            Kind::Snap => Dependency::Snapshot { leader: self.from, term: self.term, index: self.entries },
            _ => Dependency::Message(self),
        }
    }
}

impl Kind {
    const ALL: [Self; 7] =
        [Self::App, Self::AppResp, Self::Heartbeat, Self::HeartbeatResp, Self::Snap, Self::Vote, Self::VoteResp];

    /// Returns whether only a leader sends it.
    pub(super) const fn is_leaders(self) -> bool {
        matches!(self, Self::App | Self::Heartbeat | Self::Snap)
    }

    /// Returns the events that send and that receive it.
    const fn events(self) -> (Name, Name) {
        match self {
            Self::App | Self::Heartbeat | Self::Snap => {
                (Name::SendAppendEntriesRequest, Name::ReceiveAppendEntriesRequest)
            }
            Self::AppResp | Self::HeartbeatResp => {
                (Name::SendAppendEntriesResponse, Name::ReceiveAppendEntriesResponse)
            }
            Self::Vote => (Name::SendRequestVoteRequest, Name::ReceiveRequestVoteRequest),
            Self::VoteResp => (Name::SendRequestVoteResponse, Name::ReceiveRequestVoteResponse),
        }
    }
}

impl<'de> Deserialize<'de> for Id {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Decimal;

        impl Visitor<'_> for Decimal {
            type Value = Id;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a server's ID as a string of digits")
            }

            fn visit_str<E: Error>(self, text: &str) -> Result<Id, E> {
                text.parse().map(Id).map_err(|_| E::invalid_value(Unexpected::Str(text), &self))
            }
        }

        deserializer.deserialize_str(Decimal)
    }
}

impl fmt::Display for Id {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { kind, term, index, log_term, entries, commit, reject, .. } = self;
        write!(f, "Msg{kind:?} of term {term}")?;
        match kind {
            Kind::App => write!(f, ", index {index}, log term {log_term}, {entries} entries, commit {commit}")?,
            Kind::AppResp => write!(f, ", index {index}")?,
            Kind::Heartbeat => write!(f, ", commit {commit}")?,
            Kind::Snap => write!(f, ", index {entries}")?,
            Kind::Vote => write!(f, ", index {index}, log term {log_term}")?,
            Kind::HeartbeatResp | Kind::VoteResp => {}
        }
        if *reject { write!(f, ", reject") } else { Ok(()) }
    }
}

impl fmt::Display for Event {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let HardState { term, vote, commit } = self.state;
        write!(f, "{:?} at server {}", self.name, self.node)?;
        if let Some(message) = &self.message {
            write!(f, ", from {} to {}: {message}", message.from, message.to)?;
        }
        write!(f, "; State{:?} in term {term}, vote {vote}, commit {commit}, last index {}", self.role, self.last_index)
    }
}

/// Reads a term or an index. The limit keeps their sums from overflowing.
fn number<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
    let number = u64::deserialize(deserializer)?;
    if number >> 62 != 0 {
        return Err(D::Error::invalid_value(Unexpected::Unsigned(number), &"a number below 2^62"));
    }
    Ok(number)
}

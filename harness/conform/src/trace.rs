//! Records traces of runs, and validates them against a model.
//!
//! A trace is a file of JSON lines, which any process can write without knowing the model's code:
//!
//! ```text
//! {"trace":1,"system":"two-phase-commit","constants":{"participants":2,…}}
//! {"node":1,"seq":0,"event":{"Receive":{"from":0,"to":1,"message":…}},"sent":[…],"instances":[…]}
//! …
//! {"end":{"events":812,"nodes":{"0":301,"1":511},"checksum":"3f…"}}
//! ```
//!
//! `seq` counts the events of one node from 0, and `nodes` has the total for each node, so lost lines show as a gap.
//! `sent` has the messages that the event released once its records were durable. `instances` has the instances that
//! the event concerns, each with the fields of the model's state that this node determines. The checksum is the sum of
//! the SHA-256 hashes of all earlier lines. It detects damaged or missing lines but ignores their order, so the traces
//! of several processes can be merged in any order that keeps causes before effects.

mod read;
mod validate;

pub use crate::mismatch::{AllowedState, Difference};
pub use read::{header, in_header};
pub(crate) use read::{read, read_lines, settings};
pub(crate) use validate::{TraceCoverage, TraceMismatch, validate};

use crate::cluster::{Envelope, Event, Member};
use crate::mapping::{Field, Mapping, MessageOf, SpecState, initial};
use proofmark_check::counterexample_file::hex;
use proofmark_check::internal::compact;
use proofmark_core::{Core, NodeId};
use proofmark_vocabulary::{Constants, Describe, Value};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet};

/// The version of the format for systems whose whole states are compared.
pub const SCHEMA: u32 = 1;
/// The versions that are read. Version 2 is for code that is checked step by step (`crate::steps`).
pub(crate) const VERSIONS: [u32; 2] = [SCHEMA, 2];

/// The first line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Header {
    /// The version of the format.
    pub trace: u32,
    /// The system that was running.
    pub system: String,
    /// Its constants.
    pub constants: BTreeMap<String, Value>,
}

impl Header {
    pub(crate) fn new(version: u32, system: &str, constants: &Constants) -> Self {
        let constants = compact::collect(constants.iter().map(|(name, value)| (name.to_owned(), value.clone())));
        Self { trace: version, system: system.to_owned(), constants }
    }
}

/// One event at one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, bound(serialize = "I: Serialize", deserialize = "I: Deserialize<'de>"))]
pub(crate) struct Line<C: Core, I> {
    /// The node at which the event happened.
    pub node: NodeId,
    /// Number of events that the node had recorded before.
    pub seq: u64,
    /// The event.
    pub event: Event<C>,
    /// The messages that the node sent.
    pub sent: Vec<Envelope<C::Message>>,
    /// The instances that the event concerns, with their fields after it.
    pub instances: Vec<OfInstance<I>>,
}

/// The fields of one instance that a node determines.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct OfInstance<I> {
    /// The instance.
    pub instance: I,
    /// The fields of the model's state.
    pub fields: BTreeMap<String, Value>,
}

/// The last line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Footer {
    end: End,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct End {
    events: u64,
    nodes: BTreeMap<NodeId, u64>,
    checksum: String,
}

/// A line of a mapping's code.
pub(crate) type LineOf<M> = Line<<M as Mapping>::Core, <M as Mapping>::Instance>;

/// Converts the events of one or several nodes into lines of a trace.
pub(crate) struct Recorder<'a, M: Mapping> {
    mapping: &'a M,
    /// State of each instance with only the messages that were sent.
    said: BTreeMap<M::Instance, SpecState<M>>,
    seqs: BTreeMap<NodeId, u64>,
}

impl<'a, M: Mapping> Recorder<'a, M> {
    /// Returns a recorder for a new run.
    pub(crate) const fn new(mapping: &'a M) -> Self {
        Self { mapping, said: BTreeMap::new(), seqs: BTreeMap::new() }
    }

    /// The line of an event that left `node` as `after` and made it send `sent`.
    pub(crate) fn line(
        &mut self,
        event: &Event<M::Core>,
        node: NodeId,
        after: &Member<M::Core>,
        sent: &[Envelope<MessageOf<M>>],
    ) -> LineOf<M> {
        for envelope in sent {
            if let Some(instance) = self.mapping.of_message(&envelope.message) {
                let state = self.said.entry(instance).or_insert_with(|| initial(self.mapping));
                self.mapping.said(state, envelope);
            }
        }
        let concerned = self.concerned(event, sent).into_iter();
        let instances = concerned.map(|instance| self.of_instance(instance, node, after)).collect();
        let due = self.seqs.entry(node).or_default();
        let seq = *due;
        *due += 1;
        Line { node, seq, event: event.clone(), sent: sent.to_vec(), instances }
    }

    /// A crash or a restart concerns every instance; another event those that it names.
    fn concerned(&self, event: &Event<M::Core>, sent: &[Envelope<MessageOf<M>>]) -> BTreeSet<M::Instance> {
        // `collect` would compile a sort for each system.
        let mut concerned = BTreeSet::new();
        match event {
            Event::Crash(_) | Event::Restart(_) | Event::Torn { .. } => {
                concerned.extend(self.said.keys().cloned().chain(self.mapping.only()));
            }
            _ => concerned.extend(named(self.mapping, event, sent)),
        }
        concerned
    }

    fn of_instance(&self, instance: M::Instance, node: NodeId, member: &Member<M::Core>) -> OfInstance<M::Instance> {
        let mut state = self.said.get(&instance).cloned().unwrap_or_else(|| initial(self.mapping));
        self.mapping.holds(&mut state, &instance, node, member);
        let value = self.mapping.spec().value(&state);
        OfInstance { instance, fields: values_of(&self.mapping.fields(node), &value) }
    }
}

/// Returns the values of some fields of a state, by name.
fn values_of(fields: &[Field], state: &Value) -> BTreeMap<String, Value> {
    compact::collect(fields.iter().filter_map(|field| Some((field.name(), field.of(state)?))))
}

/// Returns the instances that an event and its outgoing messages refer to.
fn named<M: Mapping>(
    mapping: &M,
    event: &Event<M::Core>,
    sent: &[Envelope<MessageOf<M>>],
) -> impl Iterator<Item = M::Instance> {
    let of_event = match event {
        Event::Receive(envelope) => mapping.of_message(&envelope.message),
        Event::Fire(_, timer) => mapping.of_timer(timer),
        Event::Request(..) | Event::Crash(_) | Event::Restart(_) | Event::Torn { .. } => mapping.only(),
    };
    of_event.into_iter().chain(sent.iter().filter_map(|envelope| mapping.of_message(&envelope.message)))
}

/// The whole text of a trace.
pub(crate) fn write<C: Core, I: Serialize>(header: &Header, lines: &[Line<C, I>]) -> String {
    let nodes = compact::collect(lines.iter().map(|line| (line.node, line.seq + 1)));
    write_lines(header, lines, nodes)
}

/// The whole text of a trace. `nodes` says how many events each node has recorded.
pub(crate) fn write_lines(header: &Header, lines: &[impl Serialize], nodes: BTreeMap<NodeId, u64>) -> String {
    join_lines(header, &mut lines.iter().map(serde_json::to_string), nodes)
}

/// Puts the serialised lines between the header and the footer.
fn join_lines(
    header: &Header,
    lines: &mut dyn Iterator<Item = serde_json::Result<String>>,
    nodes: BTreeMap<NodeId, u64>,
) -> String {
    // The reader refuses such a line and shows it.
    let unwritable = |error| serde_json::json!({ "error": format!("not writable as JSON: {error}") }).to_string();
    let json = |line: serde_json::Result<String>| line.unwrap_or_else(unwritable) + "\n";
    let mut text = json(serde_json::to_string(header));
    for line in lines {
        text += &json(line);
    }
    let footer = footer(&text, nodes);
    text + &footer + "\n"
}

/// The last line of a trace, for the text of all lines before it and how many events each node has recorded.
pub fn footer(text: &str, nodes: BTreeMap<NodeId, u64>) -> String {
    let events = text.lines().count().saturating_sub(1) as u64;
    serde_json::to_string(&Footer { end: End { events, nodes, checksum: checksum(text.lines()) } }).unwrap_or_default()
}

/// The events of a trace, and how many each node has recorded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Trace<C: Core, I> {
    /// The events, in the order of the file.
    pub lines: Vec<Line<C, I>>,
    /// Number of events that each node recorded, including lost ones.
    pub nodes: BTreeMap<NodeId, u64>,
}

/// A trace of a mapping's code.
pub(crate) type TraceOf<M> = Trace<<M as Mapping>::Core, <M as Mapping>::Instance>;

/// The sum of the hashes of the lines, byte by byte with carry: their order is no part of it.
fn checksum<'a>(lines: impl Iterator<Item = &'a str>) -> String {
    let mut sum = [0_u8; 32];
    for line in lines {
        let mut carry = 0;
        for (byte, hashed) in sum.iter_mut().zip(Sha256::digest(line)) {
            let total = u16::from(*byte) + u16::from(hashed) + carry;
            (*byte, carry) = (total as u8, total >> 8);
        }
    }
    hex(&sum)
}

//! Recorded runs of code that is checked step by step: version 2 of the trace format.
//!
//! A trace has the events of each node, and what the node sent. To judge them, the code takes the same events again, so
//! a trace needs no state of the model. The lines of several nodes may stand in any order.

use super::links::build;
use super::node::{Step, sent};
use super::nodes::Nodes;
use super::runs::fault;
use super::{Cluster, Event, Node, Protocol, Scenario};
use crate::cluster::Envelope;
use crate::links::{Link, Plan, Tally};
use crate::outcome::{Conformance, FoundDivergence};
use crate::trace::{Header, in_header, read_lines, settings, write_lines};
use proofmark_base::Verdict;
use proofmark_check::internal::compact;
use proofmark_core::{Core, NodeId, Time};
use proofmark_input::excerpt::{FileError, Wrong};
use proofmark_vocabulary::Constants;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt::{self, Debug};
use std::time::Instant;

/// The version of the format.
pub(super) const VERSION: u32 = 2;

/// The name of the property that the code does the same when it takes the recorded events again.
const REPEATS: &str = "the code is deterministic";

/// An event that a node has recorded.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, bound = "")]
pub(super) struct Line<C: Core> {
    node: NodeId,
    /// The number of events that the node had recorded before.
    seq: u64,
    /// The time that its clock showed.
    clock: Time,
    pub(super) event: Event<C>,
    /// The messages that left for other nodes.
    sent: Vec<Envelope<C::Message>>,
}

/// Records the events of nodes, to be judged later with `conform --trace`.
#[derive(Clone, Debug)]
pub struct Recorder<C: Core> {
    lines: Vec<Line<C>>,
    recorded: BTreeMap<NodeId, u64>,
}

impl<C: Core> Default for Recorder<C> {
    fn default() -> Self {
        Self { lines: Vec::new(), recorded: BTreeMap::new() }
    }
}

impl<C: Core> Recorder<C> {
    /// Returns a recorder without events.
    pub fn new() -> Self {
        Self::default()
    }

    /// Records an event: what the node's clock showed, and the messages that then left for other nodes. The first event
    /// of a node is its start, [`Event::Restart`].
    pub fn record(&mut self, clock: Time, event: Event<C>, sent: Vec<Envelope<C::Message>>) {
        let node = event.node();
        let seq = self.recorded.entry(node).or_default();
        self.lines.push(Line { node, seq: *seq, clock, event, sent });
        *seq += 1;
    }

    /// Returns the text of the trace. The constants are those of the protocol that maps the code to its model.
    pub fn finish(self, system: &str, constants: &Constants) -> String {
        write_lines(&Header::new(VERSION, system, constants), &self.lines, self.recorded)
    }
}

/// A trace that was read.
pub(super) struct Trace<P: Protocol> {
    cluster: Cluster<P>,
    lines: Vec<Line<P::Core>>,
    /// The indices of the lines, by node and then in the order of its events.
    order: Vec<usize>,
}

type See<'a, C> = dyn FnMut(&Line<C>, &Node<C>, &Step<C>) -> bool + 'a;

/// Reads a trace. `shown` is the name of its file.
pub(super) fn read<P: Protocol>(shown: &str, text: &str) -> Result<Trace<P>, FileError> {
    let refuse = |wrong: Wrong| wrong.show(shown, text);
    let set = settings(text, P::NAME, VERSION).map_err(refuse)?;
    let (cluster, _) = build::<P>(&Plan { set: &set, ..Plan::default() }, Vec::new())
        .map_err(|error| refuse(in_header(text, "constants", &error.to_string())))?;
    let scenario = cluster.scenario();
    let read = read_lines(text, |line| is_of_cluster(line, scenario), |line: &Line<P::Core>| (line.node, line.seq));
    let (lines, recorded) = read.map_err(refuse)?;
    let places: Vec<_> = lines.iter().map(|line| (line.node, line.seq)).collect();
    Ok(Trace { cluster, order: order(shown, &places, &recorded)?, lines })
}

/// Returns the indices of the lines by node and number. Refuses a trace that lacks a recorded event.
fn order(shown: &str, places: &[(NodeId, u64)], recorded: &BTreeMap<NodeId, u64>) -> Result<Vec<usize>, FileError> {
    let mut order: Vec<_> = (0..places.len()).collect();
    compact::sort_by_key(&mut order, |&index| places[index]);

    let is_missing = |place: &(NodeId, u64)| order.binary_search_by_key(place, |&index| places[index]).is_err();
    let mut expected = recorded.iter().flat_map(|(&node, &count)| (0..count).map(move |seq| (node, seq)));
    if let Some((node, seq)) = expected.find(is_missing) {
        return Err(FileError::new(format!(
            "{shown}: event {seq} of node {node} is missing, so the events after it cannot be judged"
        )));
    }
    Ok(order)
}

/// Refuses a line that names a node that the cluster does not have.
fn is_of_cluster<C: Core>(line: &Line<C>, scenario: &Scenario<C>) -> Result<(), String> {
    if line.event.node() != line.node {
        return Err(format!("field `node`: this is an event of node {}", line.event.node()));
    }
    let received = if let Event::Receive(message) = &line.event { Some(message) } else { None };
    let nodes = scenario.configs.len();
    let messages = || line.sent.iter().chain(received);
    let senders = messages().map(|message| message.from).chain([line.node]).filter(|node| node.index() >= nodes);
    let receivers = messages().map(|message| message.to).filter(|node| node.index() >= nodes + scenario.absent);
    match senders.chain(receivers).next() {
        Some(node) => Err(format!("there is no node {node}: the constants say that there are {nodes} nodes")),
        None => Ok(()),
    }
}

impl<P: Protocol> Trace<P> {
    pub(super) fn cluster(&self) -> &Cluster<P> {
        &self.cluster
    }

    /// Lets the code take the recorded events again. `see` gets each event with the node before it and the step, and
    /// returns whether to go on. Ends at the first event with which the code does something else than was recorded.
    ///
    /// # Errors
    /// That event, and what the code does.
    pub(super) fn replay(&self, see: &mut See<'_, P::Core>) -> Result<(), (&Line<P::Core>, String)> {
        let mut nodes = Nodes::down(self.cluster.scenario());
        for line in self.order.iter().map(|&index| &self.lines[index]) {
            let Some((before, step)) = nodes.take(line.clock, &line.event) else {
                return Err((line, "the event cannot happen in the current state of the node".to_owned()));
            };
            let again = messages(sent(line.node, &step.outputs));
            let recorded = messages(line.sent.iter().cloned());
            if again != recorded {
                let why = format!("the node sends {:?}, but the trace has {:?}", as_set(&again), as_set(&recorded));
                return Err((line, why));
            }
            if !see(line, &before, &step) {
                break;
            }
        }
        Ok(())
    }

    /// Judges the trace.
    pub(super) fn judge(&self) -> Conformance {
        let started = Instant::now();
        let (mut judged, mut last) = (Tally::default(), (NodeId(0), 0));
        let replayed = self.replay(&mut |line, before, step| {
            let verdict = self.cluster.judge().decide(before, &line.event, step);
            judged.step(self.cluster.judge(), &line.event, verdict.as_ref());
            last = (line.node, line.seq);
            judged.divergences.is_empty()
        });
        let unrepeated = replayed.err().map(|(line, why)| {
            last = (line.node, line.seq);
            fault(REPEATS, judged.steps + 1, line.event.in_words(), why)
        });
        conclude(P::NAME, judged, unrepeated, last, started)
    }
}

/// Returns the verdict on a trace that was replayed up to the event `seq` of `node`. `unrepeated` is that event if the
/// code did something else than was recorded.
fn conclude(
    system: &str,
    mut judged: Tally,
    unrepeated: Option<FoundDivergence>,
    (node, seq): (NodeId, u64),
    started: Instant,
) -> Conformance {
    let mut found = Conformance::new(system, Link::TraceValidation, 1, judged.steps);
    let divergence = judged.divergences.remove(&Link::TraceValidation).or(unrepeated);
    found.divergence = divergence.map(|found| FoundDivergence { at: format!("event {seq} of node {node}"), ..found });
    found.verdict = match (&found.divergence, found.steps) {
        (Some(_), _) => Verdict::Diverged,
        (None, 0) => Verdict::Vacuous,
        (None, _) => Verdict::Ok,
    };
    found.left_out = judged.left_out();
    found.witnessed = judged.validated.witnessed;
    found.seconds = started.elapsed().as_secs_f64();
    found
}

/// Returns messages sorted and without repetitions, since the order in which a node sends them does not matter.
fn messages<M: Ord>(sent: impl Iterator<Item = M>) -> Vec<M> {
    let mut sorted = Vec::new();
    for message in sent {
        if let Err(index) = sorted.binary_search(&message) {
            sorted.insert(index, message);
        }
    }
    sorted
}

fn as_set(messages: &[impl Debug]) -> impl Debug {
    fmt::from_fn(move |f| f.debug_set().entries(messages).finish())
}

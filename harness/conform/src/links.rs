//! The links between code and its model, in addition to exhaustive refinement: trace validation and client
//! histories of simulated runs, and model-driven tests.
//!
//! All use the system's [`Mapping`]. A diverging run is shrunk and stored as a counterexample of the system's cluster,
//! with the properties of [`claims`], so `replay` treats it like any other.

mod alignment;
mod drive;
mod guide;
mod runs;
mod seeds;
mod shrink;
mod tally;

pub use crate::mutant::{CodeMutant, GuardMutation};
pub use guide::steps_to_kill;
pub(crate) use guide::{Features, feature, variants};
pub use proofmark_vocabulary::Link;
pub use runs::links_of;
pub use runs::{LinkResult, Links, Plan};
pub(crate) use runs::{find_violation, options};
pub use seeds::judge_seeds;
pub(crate) use shrink::shrink_events;
pub(crate) use tally::{Seeds, Shrunk, Tally};

use crate::cluster::{Cluster, Envelope, Event, Member, State, System};
use crate::interleave::Interleavings;
use crate::mapping::{Mapping, MessageOf};
use crate::mismatch::{FoundDivergence, Mismatch};
use crate::trace::{self, LineOf, Recorder, TraceCoverage, TraceMismatch};
use proofmark_core::{Core, NodeId, Output};
use proofmark_history::{
    Drawing, History, Linearizability, Obstacle, OperationId, Sequential, Stuck, linearize, minimise,
};
use proofmark_vocabulary::{Catalogued, Temporal, Value};
use std::collections::BTreeMap;
use std::fmt::Debug;

/// A system whose whole state is mapped to a model. For new code, implement [`Protocol`](crate::steps::Protocol).
pub trait Linked: System {
    /// The mapping from the code to its model.
    type Mapping: Mapping<Core = Self::Core>;
    /// The sequential specification that clients rely on.
    type Service: Sequential<Operation = RequestOf<Self>, Response = ReplyOf<Self>> + Send + Sync;

    /// The mapping, with the model's constants.
    fn mapping(&self) -> Self::Mapping;

    /// Returns the system with a bug planted in its model.
    #[must_use]
    fn with_model_bug(self, bug: ModelBug<Self>) -> Self;

    /// Returns the names of the model's guards, each with a bug that drops it and one that makes it always false.
    fn guards() -> Vec<(&'static str, [ModelBug<Self>; 2])>;

    /// Returns the sequential specification that clients rely on.
    fn service(&self) -> Self::Service;

    /// Returns whether a reply can answer a request. It is matched with the latest such request that is pending.
    fn answers(request: &RequestOf<Self>, reply: &ReplyOf<Self>) -> bool;

    /// The constants with which the model's paths are driven on the code, as changes to those of the first bound.
    fn driven() -> Vec<(&'static str, Value)>;

    /// Returns the names of the constants that shrinking tries to reduce.
    fn sizes() -> &'static [&'static str];

    /// Returns the cases of the system's concurrent code, if it has any.
    fn interleavings() -> Option<&'static dyn Interleavings> {
        None
    }
}

/// A client's request to a system.
pub type RequestOf<S> = <<S as System>::Core as Core>::Request;
/// A system's reply to a client.
pub type ReplyOf<S> = <<S as System>::Core as Core>::Reply;
/// The model of a system.
pub(crate) type SpecOf<S> = <<S as Linked>::Mapping as Mapping>::Spec;
/// A bug of a system's model.
pub type ModelBug<S> = <<<S as Linked>::Mapping as Mapping>::Spec as Catalogued>::Bug;

/// The claim that trace validation makes of a run.
pub const EXPLAINED: &str = "the model allows every event";
/// The claim that the check of client histories makes of a run.
pub const LINEARIZABLE: &str = "the history is linearizable";

/// The claim that the check of client histories makes of a run's end: the system becomes quiescent after the last fault
/// and request.
pub const QUIESCENCE: &str = "the system becomes quiescent";

/// Returns the properties of single runs. A simulated system adds them to its own claims.
pub fn claims<S: Linked>(system: &S) -> Vec<Temporal<Cluster<S>>> {
    let (mapping, service) = (system.mapping(), system.service());
    vec![
        Temporal::run(EXPLAINED, "trace", move |model, states, events| {
            let observation = observe::<S>(model, &mapping, states, events);
            judge_trace::<S>(&mapping, &observation).map(drop).map_err(|mismatch| mismatch.why())
        }),
        Temporal::run(LINEARIZABLE, "history", move |model: &Cluster<S>, states, events| {
            let observation = observe::<S>(model, &model.system().mapping(), states, events);
            judge_history::<S>(&service, &observation).map_err(|failure| failure.why)
        }),
    ]
}

/// The trace and the client history of a run.
pub(crate) struct Observation<S: Linked> {
    pub(crate) lines: Vec<LineOf<S::Mapping>>,
    pub(crate) history: History<RequestOf<S>, ReplyOf<S>>,
}

/// Watches a run, event by event.
pub(crate) struct Observer<'a, S: Linked> {
    recorder: Recorder<'a, S::Mapping>,
    /// The operations without a response, in the order of their invocation.
    open: Vec<(RequestOf<S>, OperationId)>,
    pub(crate) observation: Observation<S>,
}

impl<'a, S: Linked> Observer<'a, S> {
    /// Watches from the start: the nodes have recovered from nothing, which is an event of each.
    pub(crate) fn new(mapping: &'a S::Mapping, start: &State<S::Core>) -> Self {
        let observation = Observation { lines: Vec::new(), history: History::new() };
        let mut observer = Self { recorder: Recorder::new(mapping), open: Vec::new(), observation };
        for (node, member) in (0..).map(NodeId).zip(&start.nodes) {
            let sent: Vec<_> = start.network.iter().filter(|sent| sent.from == node).cloned().collect();
            observer.on_event(&Event::Restart(node), node, member, &sent, &[]);
        }
        observer
    }

    /// Records an event with its effects.
    pub(crate) fn on_event(
        &mut self,
        event: &Event<S::Core>,
        node: NodeId,
        after: &Member<S::Core>,
        sent: &[Envelope<MessageOf<S::Mapping>>],
        replies: &[ReplyOf<S>],
    ) {
        self.observation.lines.push(self.recorder.line(event, node, after, sent));
        // A node was given its request even if it has crashed over it.
        if let Event::Request(_, request) = event.trigger() {
            let id = self.observation.history.invoke(request.clone());
            self.open.push((request.clone(), id));
        }
        for reply in replies {
            if let Some(place) = self.open.iter().rposition(|(request, _)| S::answers(request, reply)) {
                let (_, id) = self.open.remove(place);
                self.observation.history.respond(id, reply.clone());
            }
        }
    }
}

/// Returns the trace and the client history of a behaviour of the cluster.
fn observe<S: Linked>(
    cluster: &Cluster<S>,
    mapping: &S::Mapping,
    states: &[State<S::Core>],
    events: &[Event<S::Core>],
) -> Observation<S> {
    let mut observer = Observer::<S>::new(mapping, &states[0]);
    for (event, around) in events.iter().zip(states.windows(2)) {
        let [before, after] = around else { continue };
        let node = event.node();
        let (mut sent, mut replies) = (Vec::new(), Vec::new());
        cluster.apply(before, event.clone(), |output| match output {
            Output::Send { to, message } => sent.push(Envelope { from: node, to: *to, message: message.clone() }),
            Output::Reply(reply) => replies.push(reply.clone()),
            Output::Arm { .. } | Output::Disarm(_) => {}
        });
        observer.on_event(event, node, after.node(node), &sent, &replies);
    }
    observer.observation
}

/// The reason why no order of a history's operations was found.
struct NoOrder {
    why: String,
    /// Whether there is none. Otherwise the search has reached its limit.
    certain: bool,
}

/// Checks that the history is linearizable.
fn judge_history<S: Linked>(service: &S::Service, observation: &Observation<S>) -> Result<(), NoOrder> {
    let (why, certain) = match linearize(service, &observation.history, BUDGET) {
        Linearizability::Linearizable(_) => return Ok(()),
        Linearizability::NotLinearizable { stuck } => (why_not_linearizable(&stuck, &observation.history), true),
        Linearizability::Unknown => ("the search for an order of the operations reached its limit".to_owned(), false),
    };
    Err(NoOrder { why, certain })
}

/// Draws a minimal violation of linearizability, if there is one.
fn draw_history<S: Linked>(service: &S::Service, observation: &Observation<S>) -> Option<Drawing> {
    let violation = minimise(service, &observation.history, BUDGET)?;
    Some(Drawing::of(&violation.history, &Linearizability::NotLinearizable { stuck: violation.stuck }))
}

/// Explains why a history is not linearizable.
pub(crate) fn why_not_linearizable<O: Debug, R: Debug>(stuck: &Stuck, history: &History<O, R>) -> String {
    let describe = |id: OperationId| match (history.operation(id), history.response(id)) {
        (Some(operation), Some(response)) => format!("{operation:?} -> {response:?}"),
        (Some(operation), None) => format!("{operation:?} (pending)"),
        _ => String::new(),
    };
    let next = |wanted| stuck.next.iter().filter(|(_, obstacle)| *obstacle == wanted).map(|&(id, _)| id).collect();
    let title =
        if stuck.prefix.is_empty() { "impossible as the first operation" } else { "impossible after the order below" };
    let sections = [
        (title, next(Obstacle::Refused)),
        ("the longest valid order", stuck.prefix.clone()),
        ("could come next, but no valid order continues from there", next(Obstacle::Fruitless)),
    ];

    let mut lines = vec!["no order of the operations explains the responses".to_owned()];
    for (title, operations) in sections.into_iter().filter(|(_, operations)| !operations.is_empty()) {
        lines.push(format!("  {title}:"));
        lines.extend(operations.into_iter().map(|id| format!("    {}", describe(id))));
    }
    lines.join("\n")
}

/// Whether the model explains a trace.
fn judge_trace<S: Linked>(
    mapping: &S::Mapping,
    observation: &Observation<S>,
) -> Result<TraceCoverage, Box<TraceMismatch>> {
    trace::validate(mapping, &observation.lines, &BTreeMap::new(), None)
}

/// Returns the divergence at an event of a trace, without its place.
fn divergence_of(mismatch: TraceMismatch) -> FoundDivergence {
    let found = FoundDivergence::new(EXPLAINED, mismatch.event.clone(), mismatch.why());
    FoundDivergence { evidence: mismatch.evidence, mismatch: Mismatch::Nearest(mismatch.nearest), ..found }
}

/// Maximum number of configurations in a linearizability check.
pub(crate) const BUDGET: u64 = 1_000_000;

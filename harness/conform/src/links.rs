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

pub use guide::steps_to_kill;
pub(crate) use guide::{Features, feature, variants};
pub use proofmark_vocabulary::Link;
pub use runs::links_of;
pub(crate) use runs::options;
pub use runs::{LinkResult, Links, Plan};
pub(crate) use seeds::in_order;
pub use seeds::judge_seeds;
pub(crate) use shrink::shrink_events;
pub(crate) use tally::{Seeds, Shrunk, Tally};

use crate::cluster::{Cluster, Envelope, Event, Member, State, System};
use crate::history::{
    Drawing, History, Linearizability, Obstacle, OperationId, Sequential, Stuck, linearize, minimise,
};
use crate::interleave::Interleavings;
use crate::mapping::{Mapping, MessageOf};
use crate::mismatch::Alternative;
use crate::trace::{self, LineOf, Recorder, TraceCoverage};
use proofmark_core::{Core, NodeId, Output};
use proofmark_input::names::InputError;
use proofmark_vocabulary::{Catalogued, Temporal, Value};
use serde::Serialize;
use std::collections::BTreeMap;
use std::fmt::Debug;

/// A planted bug in a system's code, with the expected result of each link.
#[derive(Clone, Copy, Debug)]
pub struct CodeMutant<B: 'static> {
    /// The name; a real bug bears the slug of its entry in the list of bugs.
    pub name: &'static str,
    /// The bug.
    pub bug: B,
    /// The bound at which refinement explores it: the smallest that shows it.
    pub bound: &'static str,
    /// The evidence by which each link must report the bug. If a link is listed several times, any of these suffices. A
    /// link that is not listed must miss the bug.
    pub expected: &'static [(Link, &'static str)],
    /// Description of the bug in one sentence, with the source if it is a real one.
    pub lesson: &'static str,
}

impl<B: Copy> CodeMutant<B> {
    /// Returns a mutant at the bound `ci`, which every link must miss. Complete it with [`killed_by`](Self::killed_by)
    /// and [`lesson`](Self::lesson()).
    pub const fn new(name: &'static str, bug: B) -> Self {
        Self { name, bug, bound: "ci", expected: &[], lesson: "" }
    }

    /// Names the links that must report the bug, each with its evidence.
    #[must_use]
    pub const fn killed_by(self, expected: &'static [(Link, &'static str)]) -> Self {
        Self { expected, ..self }
    }

    /// Names the smallest bound at which refinement shows the bug, if that is not `ci`.
    #[must_use]
    pub const fn at(self, bound: &'static str) -> Self {
        Self { bound, ..self }
    }

    /// Describes the bug in one sentence, with the source of a real one.
    #[must_use]
    pub const fn lesson(self, lesson: &'static str) -> Self {
        Self { lesson, ..self }
    }
}

/// Returns the bug of the mutant of that name.
///
/// # Errors
/// If there is no such mutant. The message lists the valid names.
pub(crate) fn planted<B: Copy>(
    system: &str,
    mutants: &[CodeMutant<B>],
    name: Option<&str>,
) -> Result<Option<B>, InputError> {
    let Some(name) = name else { return Ok(None) };
    let found = mutants.iter().find(|mutant| mutant.name == name);
    let names = mutants.iter().map(|mutant| mutant.name);
    let found = found.ok_or_else(|| InputError::unknown(&format!("mutant of {system}"), name, names))?;
    Ok(Some(found.bug))
}

/// A change that makes a guard of the model wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum GuardMutation {
    /// The guard is dropped, so the model allows more than the code does.
    Loosened,
    /// The guard never holds, so the model allows less than the code does.
    Tightened,
}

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

    /// Returns whether a run becomes quiescent after the last fault and request. Code with heartbeats does not.
    fn comes_to_rest() -> bool {
        true
    }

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
            judge_trace::<S>(&mapping, &observation).map(drop).map_err(|failure| failure.why)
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
        if let Some(request) = request_in(event) {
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

/// The request that a node was given, also if it stopped over it.
fn request_in<C: Core>(event: &Event<C>) -> Option<&C::Request> {
    match event {
        Event::Request(_, request) => Some(request),
        Event::Torn { cause, .. } => request_in(cause),
        _ => None,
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

/// A failure that one link found in a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Failure {
    pub(crate) link: Link,
    /// The evidence by name.
    pub(crate) evidence: String,
    /// Index of the diverging line of the trace; `None` if the run fails as a whole.
    pub at: Option<usize>,
    /// The event, in words.
    pub(crate) event: Option<String>,
    /// Explanation in terms of the model or the sequential specification.
    pub(crate) why: String,
    /// The steps of the model that `why` describes, if any.
    pub(crate) nearest: Vec<Alternative>,
    /// Whether the failure is certain. It is not if a search reached its limit.
    pub(crate) certain: bool,
}

/// Checks that the history is linearizable.
fn judge_history<S: Linked>(service: &S::Service, observation: &Observation<S>) -> Result<(), Failure> {
    let failure = |why: String, certain| Failure {
        link: Link::ClientHistories,
        evidence: LINEARIZABLE.to_owned(),
        at: None,
        event: None,
        why,
        nearest: Vec::new(),
        certain,
    };
    match linearize(service, &observation.history, BUDGET) {
        Linearizability::Linearizable(_) => Ok(()),
        Linearizability::NotLinearizable { stuck } => {
            Err(failure(why_not_linearizable(&stuck, &observation.history), true))
        }
        Linearizability::Unknown => {
            Err(failure("the search for an order of the operations reached its limit".to_owned(), false))
        }
    }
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
fn judge_trace<S: Linked>(mapping: &S::Mapping, observation: &Observation<S>) -> Result<TraceCoverage, Failure> {
    trace::validate(mapping, &observation.lines, &BTreeMap::new()).map_err(|mismatch| Failure {
        link: Link::TraceValidation,
        evidence: mismatch.evidence.clone(),
        at: Some(mismatch.at),
        event: Some(mismatch.event.clone()),
        why: mismatch.why(),
        nearest: mismatch.nearest,
        certain: mismatch.certain,
    })
}

/// Maximum number of configurations in a linearizability check.
pub(crate) const BUDGET: u64 = 1_000_000;

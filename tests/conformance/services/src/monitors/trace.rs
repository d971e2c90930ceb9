//! Passes the events of a trace to a monitor, and reports the first that it refuses.

use crate::monitors::MonitoredTraces;
use crate::monitors::fields::Fields;
use proofmark_base::monitors::Violation;
use proofmark_conform::alignment::{AlignedEvent, AlignedInstance, AlignedRun, AlignmentVerdict};
use proofmark_conform::external_trace::{
    Causality, Event, FileError, GeneralFormat, Input, Ordered, Stream, TraceResult,
};
use proofmark_conform::links::Link;
use proofmark_conform::outcome::{ConformVerdict, Conformance, FoundDivergence};
use proofmark_vocabulary::{Scene, Value};
use std::collections::VecDeque;
use std::time::Instant;

/// A trace whose lines are valid. Its events are observations of type `O`.
pub(crate) struct Trace<'a, O> {
    kind: MonitoredTraces,
    inputs: &'a [Input<'a>],
    read: fn(&Fields<'_>) -> Result<O, String>,
    stream: Stream<'a, GeneralFormat>,
    /// The nodes that have events, in ascending order.
    nodes: Vec<Value>,
    started: Instant,
}

/// The reason why a check ends at an event.
pub(crate) enum Refusal {
    Broken(Violation),
    Undecided(String),
}

impl<'a, O> Trace<'a, O> {
    /// Validates all lines, and shows each observation with its node to `preview`.
    pub(crate) fn scan(
        kind: MonitoredTraces,
        inputs: &'a [Input<'a>],
        read: fn(&Fields<'_>) -> Result<O, String>,
        mut preview: impl FnMut(&Value, O),
    ) -> Result<Self, FileError> {
        let started = Instant::now();
        let stream = Stream::scan(kind.format(), inputs, |_, event| {
            if let Some(fields) = Fields::of(&event, &kind)? {
                preview(&event.node, read(&fields)?);
            }
            Ok(())
        })?;
        let nodes = stream.nodes().cloned().collect();
        Ok(Self { kind, inputs, read, stream, nodes, started })
    }

    pub(crate) fn has_events_of(&self, node: &Value) -> bool {
        self.nodes.binary_search(node).is_ok()
    }

    /// Passes each observation with its node to `observe`, in causal order.
    pub(crate) fn follow<'t>(
        &'t self,
        mut observe: impl FnMut(&'t Value, O) -> Result<(), Refusal>,
    ) -> Result<TraceResult, FileError> {
        let mut found = Conformance::new(self.kind.model, Link::TraceValidation, 1, self.stream.count() as u64);
        let mut latest = VecDeque::new();
        let mut accepted = 0;
        let mut events = self.stream.events();

        while found.divergence.is_none()
            && let Some(ordered) = events.next()
        {
            let Ordered { place, event, causality, .. } = ordered?;
            let mut outcome = Ok(());
            if let Causality::Unknown(reason) = causality {
                outcome = Err(Refusal::Undecided(reason));
            } else if let Some(fields) = Fields::of(&event, &self.kind).map_err(FileError::new)? {
                let observation = (self.read)(&fields).map_err(FileError::new)?;
                outcome = observe(&self.nodes[self.index_of(&event.node)], observation);
                *found.witnessed.entry(fields.action).or_default() += u64::from(outcome.is_ok());
            }

            if let Err(refusal) = outcome {
                let refusal = events.doubt().map_or(refusal, Refusal::Undecided);
                refusal.record(&mut found, &event, place.in_inputs(self.inputs), accepted);
            } else {
                accepted += 1;
            }
            if latest.len() == MAX_SHOWN {
                latest.pop_front();
            }
            latest.push_back(event);
        }

        if found.verdict == ConformVerdict::Ok && !found.witnessed.contains_key(self.kind.witness) {
            found.verdict = ConformVerdict::Vacuous;
            found.unwitnessed.push(self.kind.witness);
        }
        found.seconds = self.started.elapsed().as_secs_f64();

        let mut result = TraceResult::new(found, Vec::new());
        result.beside = Some(self.show(&latest, &result.found));
        result.skipped = self.stream.skipped();
        Ok(result)
    }

    /// Returns the latest events for the report and the page. The state of a monitor is too large to show.
    fn show(&self, latest: &VecDeque<Event>, found: &Conformance) -> AlignedRun {
        let last = latest.len().saturating_sub(1);
        let verdict = match found.divergence.as_ref().and_then(|divergence| divergence.explanation.clone()) {
            None => AlignmentVerdict::Explained,
            Some(reason) if found.verdict == ConformVerdict::Diverged => AlignmentVerdict::Diverges(last, reason),
            Some(reason) => AlignmentVerdict::Undecided(Some(last), reason),
        };

        let mut events = Vec::new();
        for (index, event) in latest.iter().enumerate() {
            let code = event.state.clone();
            let mut step = AlignedInstance { instance: 0, code, actions: Vec::new(), model: None, allowed: Vec::new() };
            if index < last || found.divergence.is_none() {
                step.actions.extend(event.action.clone());
                step.model = Some(Value::record([]));
            }
            let scene = Scene::at(self.index_of(&event.node));
            events.push(AlignedEvent { event: event.to_string(), scene, instances: vec![step] });
        }

        let nodes = self.nodes.iter().map(ToString::to_string).collect();
        AlignedRun { nodes, instances: vec![("monitor".to_owned(), Value::record([]))], events, verdict }
    }

    fn index_of(&self, node: &Value) -> usize {
        self.nodes.binary_search(node).expect("a stream returns only events of its nodes")
    }
}

impl Refusal {
    fn record(self, found: &mut Conformance, event: &Event, at: String, accepted: usize) {
        let (verdict, rule, reason) = match self {
            Self::Broken(violation) => (ConformVerdict::Diverged, violation.rule(), violation.detail().to_owned()),
            Self::Undecided(reason) => (ConformVerdict::Incomplete, "every event is explained", reason),
        };
        found.verdict = verdict;
        let divergence = FoundDivergence::new(rule, event.to_string(), reason);
        found.divergence = Some(FoundDivergence { at, events: accepted, ..divergence });
    }
}

impl From<Violation> for Refusal {
    fn from(violation: Violation) -> Self {
        Self::Broken(violation)
    }
}

/// Number of events on the page of a trace.
const MAX_SHOWN: usize = 400;

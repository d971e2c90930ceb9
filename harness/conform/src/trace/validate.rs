//! Checks whether a trace is a behaviour of the model.
//!
//! Each instance is tracked separately, as the set of the model's states that it may be in. The set has one member
//! unless something was not recorded. An event must be a stuttering step or match one of the mapping's explanations.
//! Afterwards, the fields that its node determines must equal those in the line, and the model must have sent the same
//! messages. In a gap in a node's lines, that node may have taken any number of its own actions.

use super::{LineOf, named};
use crate::cluster::{Envelope, Event};
use crate::mapping::{Field, Mapping, MessageOf, SpecAction, SpecState, crash_of, explanations, initial, take};
use crate::mismatch::{AllowedState, Alternative, Difference};
use proofmark_check::distinct::Distinct;
use proofmark_check::internal::compact;
use proofmark_core::NodeId;
use proofmark_vocabulary::{Describe, Model, Value};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

/// Coverage of a trace that the model explains.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct TraceCoverage {
    /// Number of events that each kind of the model's actions explained.
    pub witnessed: BTreeMap<&'static str, u64>,
    /// The fields of the model's state that were compared, and how often each.
    pub compared: BTreeMap<&'static str, u64>,
}

impl TraceCoverage {
    /// Adds what another trace shows.
    pub(crate) fn add(&mut self, other: &Self) {
        for (counts, others) in [(&mut self.witnessed, &other.witnessed), (&mut self.compared, &other.compared)] {
            for (&name, times) in others {
                *counts.entry(name).or_default() += times;
            }
        }
    }
}

/// The first event that no behaviour of the model explains.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct TraceMismatch {
    /// Whether the mismatch is certain. It is not if lost lines left too many possible states to check.
    pub certain: bool,
    /// Index of the event in the trace.
    pub at: usize,
    /// The event in words.
    pub event: String,
    /// The instance that diverges, if the mismatch concerns one.
    pub instance: Option<String>,
    /// The evidence by name: the field that differs, or `sent`, `received` or `order`.
    pub evidence: String,
    /// The few nearest steps that the model allows, or else the reason why the line cannot be where it is.
    pub nearest: Vec<Alternative>,
    /// The nearest allowed states, field by field.
    pub allowed: Vec<AllowedState>,
}

/// An event of one instance that the model explains.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ExplainedEvent {
    /// Index of the event in the trace.
    pub at: usize,
    /// The instance.
    pub instance: String,
    /// The actions that explain the event; empty for a stuttering step.
    pub actions: Vec<String>,
    /// A state that the model may be in afterwards: the only one, unless something was not recorded.
    pub value: Value,
}

impl TraceMismatch {
    /// Explains why the model does not allow the event.
    pub(crate) fn why(&self) -> String {
        self.nearest.iter().map(ToString::to_string).collect::<Vec<_>>().join(", or ")
    }
}

/// Checks that the model explains every event of a trace. `nodes` has the number of events that each node recorded, if
/// known. `explained` receives the explanation of each event up to the first mismatch.
///
/// # Errors
/// The first event that no behaviour explains.
pub(crate) fn validate<M: Mapping>(
    mapping: &M,
    lines: &[LineOf<M>],
    nodes: &BTreeMap<NodeId, u64>,
    explained: Option<&mut Vec<ExplainedEvent>>,
) -> Result<TraceCoverage, Box<TraceMismatch>> {
    let mut validator = Validator {
        mapping,
        instances: BTreeMap::new(),
        down: BTreeSet::new(),
        sent: BTreeSet::new(),
        gaps: Gaps::of(&lines.iter().map(|line| (line.node, line.seq)).collect::<Vec<_>>(), nodes),
        seqs: BTreeMap::new(),
        found: TraceCoverage::default(),
        cut: false,
        explained,
    };
    for (at, line) in lines.iter().enumerate() {
        validator.follow(at, line)?;
    }
    Ok(validator.found)
}

struct Validator<'a, M: Mapping> {
    mapping: &'a M,
    instances: BTreeMap<M::Instance, InstanceStates<M>>,
    down: BTreeSet<NodeId>,
    sent: BTreeSet<Envelope<MessageOf<M>>>,
    gaps: Gaps,
    seqs: BTreeMap<NodeId, u64>,
    found: TraceCoverage,
    /// Whether the states that lost lines may have led to exceeded the limit.
    cut: bool,
    explained: Option<&'a mut Vec<ExplainedEvent>>,
}

/// One instance.
struct InstanceStates<M: Mapping> {
    /// The states that it may be in.
    states: Vec<SpecState<M>>,
    /// The first event that these states do not know of.
    since: usize,
}

/// The gaps of each node, as sorted ranges of indices between which its lost lines belong. They are looked up by binary
/// search, since there may be as many gaps as lines.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Gaps(BTreeMap<NodeId, Vec<RangeInclusive<usize>>>);

impl Gaps {
    /// Returns the gaps of a trace, given the node and the number of each line.
    fn of(lines: &[(NodeId, u64)], nodes: &BTreeMap<NodeId, u64>) -> Self {
        let mut due: BTreeMap<NodeId, (usize, u64)> = BTreeMap::new();
        let mut gaps = Self::default();
        let mut lost = |node, among| gaps.0.entry(node).or_default().push(among);
        for (at, &(node, seq)) in lines.iter().enumerate() {
            let (from, expected) = due.get(&node).copied().unwrap_or_default();
            if seq > expected {
                lost(node, from..=at);
            }
            due.insert(node, (at + 1, seq.saturating_add(1)));
        }
        for (&node, &recorded) in nodes {
            let (from, seq) = due.get(&node).copied().unwrap_or_default();
            if recorded > seq {
                lost(node, from..=lines.len());
            }
        }
        gaps
    }

    /// Returns the nodes that may have lost lines between two events.
    fn nodes_between(&self, since: usize, at: usize) -> Vec<NodeId> {
        self.0.keys().copied().filter(|&node| self.is_between(node, since, at)).collect()
    }

    /// Whether a node may have lost lines between two events.
    fn is_between(&self, node: NodeId, since: usize, at: usize) -> bool {
        let gaps = self.0.get(&node).map_or(&[][..], Vec::as_slice);
        let new_instance = gaps.partition_point(|among| *among.start() <= at);
        // Gaps of one node do not overlap, so the last to begin is the last to end.
        new_instance.checked_sub(1).is_some_and(|last| *gaps[last].end() >= since)
    }
}

impl<M: Mapping> Validator<'_, M> {
    fn follow(&mut self, at: usize, line: &LineOf<M>) -> Result<(), Box<TraceMismatch>> {
        self.in_order(at, line)?;
        if !matches!(line.event, Event::Restart(_)) {
            // Who does something is up, whether or not its restart was recorded.
            self.down.remove(&line.node);
        }
        let of_all = matches!(line.event, Event::Crash(_) | Event::Restart(_) | Event::Torn { .. });
        // `collect` would compile a sort for each system.
        let mut concerned = BTreeSet::new();
        concerned.extend(line.instances.iter().map(|of| of.instance.clone()));
        concerned.extend(named(self.mapping, &line.event, &line.sent));
        if of_all {
            concerned.extend(self.instances.keys().cloned());
        }
        for instance in concerned {
            self.follow_instance(at, line, &instance)?;
        }
        match line.event {
            Event::Crash(node) => drop(self.down.insert(node)),
            Event::Torn { .. } => drop(self.down.insert(line.node)),
            Event::Restart(node) => drop(self.down.remove(&node)),
            Event::Receive(_) | Event::Request(..) | Event::Fire(..) => {}
        }
        Ok(())
    }

    /// A node's lines are in order, and nothing is received before it was sent.
    fn in_order(&mut self, at: usize, line: &LineOf<M>) -> Result<(), Box<TraceMismatch>> {
        let mismatch = |evidence: &str, why: String| {
            Box::new(TraceMismatch {
                certain: true,
                at,
                event: line.event.in_words(),
                instance: None,
                evidence: evidence.to_owned(),
                nearest: vec![Alternative { step: why, ..Alternative::default() }],
                allowed: Vec::new(),
            })
        };
        if self.seqs.insert(line.node, line.seq).is_some_and(|before| before >= line.seq) {
            let why = format!("the lines of node {} are out of order: a later one comes before this one", line.node);
            return Err(mismatch("order", why));
        }
        self.sent.extend(line.sent.iter().cloned());
        match &line.event {
            Event::Receive(envelope) if !self.sent.contains(envelope) && !self.may_have_sent(at, envelope.from) => {
                Err(mismatch("received", format!("node {} has not sent this message yet", envelope.from)))
            }
            _ => Ok(()),
        }
    }

    fn may_have_sent(&self, at: usize, node: NodeId) -> bool {
        self.gaps.is_between(node, 0, at)
    }

    fn follow_instance(
        &mut self,
        at: usize,
        line: &LineOf<M>,
        instance: &M::Instance,
    ) -> Result<(), Box<TraceMismatch>> {
        let InstanceStates { states, since } = self.instances.remove(instance).unwrap_or_else(|| self.new_instance(at));
        let lossy = self.gaps.nodes_between(since, at);
        let states = if lossy.is_empty() { states } else { self.closure(states, &lossy) };

        let candidates = explanations(self.mapping, &line.event);
        let mut candidates: Vec<_> = std::iter::once(Vec::new()).chain(candidates).collect();
        if matches!(line.event, Event::Restart(_)) {
            // Who restarts may have crashed without a line.
            let crash = crash_of(self.mapping, line.node);
            let unseen: Vec<_> =
                candidates[1..].iter().map(|restart| [crash.clone(), restart.clone()].concat()).collect();
            candidates.extend(unseen);
        }
        let decided = line.instances.iter().find(|of| of.instance == *instance).map(|of| &of.fields);
        let fields: Vec<_> = self.mapping.fields(line.node).into_iter().map(|field| (field.name(), field)).collect();
        let (mut next, mut near): (Vec<SpecState<M>>, Vec<AllowedState>) = (Vec::new(), Vec::new());
        let mut explained: Option<&[SpecAction<M>]> = None;
        for state in &states {
            for explanation in &candidates {
                let Ok(after) = take(self.mapping.spec(), state, explanation) else { continue };
                let differences = self.differences(&after, line, instance, decided, &fields);
                if differences.is_empty() {
                    explained = explained.or(Some(explanation));
                    if !next.contains(&after) {
                        next.push(after);
                    }
                } else {
                    near.push(AllowedState {
                        actions: self.words(explanation),
                        value: self.mapping.spec().value(&after),
                        differences,
                    });
                }
            }
        }
        let Some(explanation) = explained else {
            return Err(mismatch(at, line.event.in_words(), instance.to_string(), near, !self.cut));
        };
        let actions = self.explained.is_some().then(|| self.words(explanation));
        if let (Some(explained), Some(actions), Some(state)) = (&mut self.explained, actions, next.first()) {
            let value = self.mapping.spec().value(state);
            explained.push(ExplainedEvent { at, instance: instance.to_string(), actions, value });
        }
        for action in explanation {
            let spec = self.mapping.spec();
            if let Some(kind) = spec.action_kinds().get(spec.action_kind(action)) {
                *self.found.witnessed.entry(kind).or_default() += 1;
            }
        }
        if decided.is_some() {
            for (_, field) in &fields {
                *self.found.compared.entry(field.variable()).or_default() += 1;
            }
        }
        self.instances.insert(instance.clone(), InstanceStates { states: next, since: at + 1 });
        Ok(())
    }

    /// Returns the possible states of a new instance. Nodes that are down have crashed in it, but one with lost lines
    /// may be up again.
    fn new_instance(&self, at: usize) -> InstanceStates<M> {
        let mut states = vec![initial(self.mapping)];
        for &node in &self.down {
            let crash = crash_of(self.mapping, node);
            let down = states.iter().filter_map(|state| take(self.mapping.spec(), state, &crash).ok()).collect();
            let up = std::mem::replace(&mut states, down);
            if self.gaps.is_between(node, at, at) {
                states.extend(up);
            }
        }
        // Whatever is lost may have been about it.
        InstanceStates { states, since: 0 }
    }

    /// The states that actions of these nodes lead to.
    fn closure(&mut self, states: Vec<SpecState<M>>, nodes: &[NodeId]) -> Vec<SpecState<M>> {
        let mut states = Distinct::of(states);
        let (spec, mut at, mut actions) = (self.mapping.spec(), 0, Vec::new());
        while let Some(state) = states.all().get(at).cloned().filter(|_| states.all().len() < MAX_CLOSURE) {
            spec.actions(&state, &mut actions);
            for action in actions.drain(..).filter(|action| nodes.contains(&self.mapping.actor(action))) {
                if let Some(next) = spec.next_state(&state, action) {
                    states.insert(next);
                }
            }
            at += 1;
        }
        self.cut |= at < states.all().len();
        states.into_vec()
    }

    /// Returns the differences between a line and a state of the model.
    fn differences(
        &self,
        state: &SpecState<M>,
        line: &LineOf<M>,
        instance: &M::Instance,
        decided: Option<&BTreeMap<String, Value>>,
        fields: &[(String, Field)],
    ) -> Vec<Difference> {
        let mut differences = Vec::new();
        if let Some(decided) = decided {
            let value = self.mapping.spec().value(state);
            for (name, field) in fields {
                if let (Some(found), Some(allowed)) = (decided.get(name), field.of(&value))
                    && *found != allowed
                {
                    differences.push(Difference {
                        variable: field.variable().to_owned(),
                        field: name.clone(),
                        code: Some(found.clone()),
                        model: Some(allowed),
                        to: None,
                    });
                }
            }
        }
        for envelope in &line.sent {
            let mut said = state.clone();
            if self.mapping.of_message(&envelope.message).as_ref() == Some(instance) {
                self.mapping.said(&mut said, envelope);
            }
            if said != *state {
                differences.push(Difference {
                    variable: "sent".to_owned(),
                    field: format!("{:?}", envelope.message),
                    code: None,
                    model: None,
                    to: Some(envelope.to),
                });
            }
        }
        differences
    }

    fn words(&self, explanation: &[SpecAction<M>]) -> Vec<String> {
        explanation.iter().map(|action| self.mapping.spec().action_in_words(action)).collect()
    }
}

fn mismatch(
    at: usize,
    event: String,
    instance: String,
    mut near: Vec<AllowedState>,
    certain: bool,
) -> Box<TraceMismatch> {
    compact::sort_by_key(&mut near, |near| near.differences.len());
    let evidence = near.first().and_then(|near| near.differences.first()).map(|difference| difference.variable.clone());
    let alternative = |near: &AllowedState| {
        let step = match near.actions.as_slice() {
            [] => "if nothing happened".to_owned(),
            actions => format!("if {}", actions.join(", and ")),
        };
        Alternative { step, differences: near.differences.clone(), remarks: Vec::new() }
    };
    let mut nearest: Vec<_> = near.iter().map(alternative).collect();
    nearest.dedup();
    nearest.truncate(MAX_SHOWN);
    if let Some(first) = nearest.first_mut() {
        first.step = format!("in {instance}, {}", first.step);
    }
    near.dedup();
    near.truncate(MAX_ALLOWED);
    Box::new(TraceMismatch {
        certain,
        at,
        event,
        instance: Some(instance),
        evidence: evidence.unwrap_or_else(|| "state".to_owned()),
        nearest,
        allowed: near,
    })
}

/// Maximum number of nearest states that are described in text.
const MAX_SHOWN: usize = 3;

/// Maximum number of nearest states that are kept field by field.
const MAX_ALLOWED: usize = 24;

/// Maximum number of states that are explored for lost lines.
const MAX_CLOSURE: usize = 20_000;

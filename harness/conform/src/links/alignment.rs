//! Aligns a recorded trace with the model.

use super::Linked;
use crate::alignment::{AlignedEvent, AlignedInstance, AlignedRun, AlignmentVerdict};
use crate::cluster::{Cluster, Envelope, Event};
use crate::mapping::{Mapping, MessageOf, initial};
use crate::trace::{self, LineOf};
use proofmark_core::NodeId;
use proofmark_vocabulary::{Describe, Fault, Message, Scene, Value};
use std::collections::BTreeMap;

/// Aligns the lines of a trace with the model.
pub(super) fn align<S: Linked>(
    cluster: &Cluster<S>,
    mapping: &S::Mapping,
    lines: &[LineOf<S::Mapping>],
    nodes: &BTreeMap<NodeId, u64>,
) -> AlignedRun {
    let mut explained = Vec::new();
    let judged = trace::explain(mapping, lines, nodes, &mut explained);
    let initial_value = mapping.spec().value(&initial(mapping));
    let mut aligned = AlignedRun {
        nodes: (0..cluster.configs.len()).map(|node| format!("node {node}")).collect(),
        instances: Vec::new(),
        events: lines.iter().map(|line| event::<S>(line)).collect(),
        verdict: AlignmentVerdict::Explained,
    };
    for step in explained {
        let instance = aligned.instance(&step.instance, &initial_value);
        let code = fields::<S>(&lines[step.at], &step.instance);
        let (actions, model) = (step.actions, Some(step.value));
        aligned.events[step.at].instances.push(AlignedInstance { instance, code, actions, model, allowed: Vec::new() });
    }
    if let Err(mismatch) = judged {
        let (at, why) = (mismatch.at, mismatch.why());
        if let Some(name) = &mismatch.instance {
            let instance = aligned.instance(name, &initial_value);
            let code = fields::<S>(&lines[at], name);
            let (actions, model, allowed) = (Vec::new(), None, mismatch.allowed);
            aligned.events[at].instances.push(AlignedInstance { instance, code, actions, model, allowed });
        }
        let certain = mismatch.certain;
        aligned.verdict =
            if certain { AlignmentVerdict::Diverges(at, why) } else { AlignmentVerdict::Undecided(Some(at), why) };
    }
    aligned
}

fn event<S: Linked>(line: &LineOf<S::Mapping>) -> AlignedEvent {
    let message = |envelope: &Envelope<MessageOf<S::Mapping>>| Message {
        from: envelope.from.index(),
        to: Some(envelope.to.index()),
        text: format!("{:?}", envelope.message),
    };
    let received = match &line.event {
        Event::Receive(envelope) => vec![message(envelope)],
        Event::Torn { cause, .. } => match &**cause {
            Event::Receive(envelope) => vec![message(envelope)],
            _ => Vec::new(),
        },
        _ => Vec::new(),
    };
    let fault = match &line.event {
        Event::Crash(_) | Event::Torn { .. } => Some(Fault::Crash),
        Event::Restart(_) => Some(Fault::Restart),
        Event::Receive(_) | Event::Request(..) | Event::Fire(..) => None,
    };
    let sent = line.sent.iter().map(message).collect();
    let scene = Scene { process: Some(line.node.index()), sent, received, lost: Vec::new(), fault };
    AlignedEvent { event: line.event.in_words(), scene, instances: Vec::new() }
}

fn fields<S: Linked>(line: &LineOf<S::Mapping>, instance: &str) -> BTreeMap<String, Value> {
    let of = line.instances.iter().find(|of| of.instance.to_string() == instance);
    of.map_or_default(|of| of.fields.clone())
}
